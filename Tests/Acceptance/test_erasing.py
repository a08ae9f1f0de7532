"""What a backup keeps of a value that is gone, and the manual's way to erase a person."""

import pytest
from harness import files
from harness.clients import Client, cluster
from harness.files import SECRET, back_up, execute, query, traces
from harness.nodes import Node, await_settled, eventually, executable, run
from test_manual import block, follow
from test_reload import reload

FIELDS = {"name": "string"}
OTHERS = [{"id": f"c{number}", "name": files.prose(number, 3)} for number in range(600)]
PERSON = "/api/customers/17"


def declared(**keys):
    return {"collections": {"customers": {"fields": FIELDS, "indexes": [["name"]], **keys}}}


def aside_tables(file):
    return query(file, "SELECT name FROM sqlite_schema WHERE name GLOB '* (*)' ORDER BY 1")


def delete(node):
    node.ask("DELETE", PERSON)


def delete_by_sql(node):
    execute(node.database, "DELETE FROM customers WHERE id = '17'")
    files.await_taken_over(node)


def overwrite(node):
    node.ask("PATCH", PERSON, {"name": "nobody"})


def expire(node):
    node.ask("PATCH", PERSON + "?ttl=1s", {})
    eventually("the record is swept", lambda: not query(node.database, "SELECT 1 FROM customers WHERE id = '17'"))


@pytest.mark.parametrize("end", [delete, delete_by_sql, overwrite, expire])
def test_a_backup_has_no_trace_of_a_searched_text_and_searches_again(tmp_path, end):
    with cluster(1, declared(search=True, ttl="never")) as [node], Node(tmp_path, "restored") as restored:
        Client(node).load("customers", [*OTHERS, {"id": "17", "name": SECRET}])
        assert traces(back_up(node))
        end(node)
        backup = back_up(node)
        assert traces(backup) == []
        assert query(backup, "PRAGMA integrity_check") == ["ok"]
        run(executable(), "restore", backup, restored.database, "--new-cluster")
        restored.settings["collections"] = node.settings["collections"]
        restored.start_ready()
        search = f"/api/customers?q={OTHERS[7]['name'][:7]}"
        assert Client(restored).get(search).ids == ["c7"]
        eventually("the search index is complete", lambda: files.has_search_index(restored.database))
        assert Client(restored).get(search).ids == Client(node).get(search).ids == ["c7"]


def test_a_backup_has_no_value_that_a_write_with_a_key_has_replaced():
    with cluster(2, declared()) as [node, _]:
        node.ask("PUT", PERSON, {"name": SECRET})
        Client(node).expect(204, f"DELETE {PERSON}", None, {"Idempotency-Key": "erase"})
        assert query(node.database, "SELECT record FROM acs_displaced") == ["customers/17"]
        assert traces(back_up(node)) == []


def test_a_backup_has_no_samples_of_statistics():
    """Only some builds of SQLite write them, so this test writes them as such a build does."""
    with cluster(1, declared()) as [node]:
        node.ask("PUT", PERSON, {"name": SECRET})
        execute(
            node.database,
            """PRAGMA writable_schema = ON; CREATE TABLE IF NOT EXISTS sqlite_stat4(tbl, idx, neq, nlt, ndlt, sample);
            INSERT INTO sqlite_stat4 SELECT 'customers', 'acs:customers:name', 1, 0, 0, name FROM customers""",
        )
        delete(node)
        assert traces(back_up(node)) == []


def alter(node, table):
    execute(node.database, f"ALTER TABLE {table} ADD COLUMN note")
    eventually("the rows are set aside", lambda: any(table + " (r" in name for name in aside_tables(node.database)))


def test_a_backup_keeps_a_replaced_table_without_its_deleted_records():
    with cluster(1, declared()) as [node]:
        node.ask("PUT", PERSON, {"name": SECRET})
        node.ask("PUT", "/api/customers/18", {"name": "Ann"})
        execute(node.database, "INSERT INTO customers (id) VALUES (CAST(x'ff' AS TEXT))")
        files.await_taken_over(node)
        alter(node, "customers")
        invalid, replaced = aside_tables(node.database)
        execute(node.database, f"UPDATE [{replaced}] SET note = 'only here'")
        delete(node)
        backup = back_up(node)
        assert traces(backup) == []
        assert aside_tables(backup) == aside_tables(node.database) == [invalid, replaced]
        assert query(backup, f"SELECT id || ' ' || note FROM [{replaced}]") == ["18 only here"]
        run(executable(), "restore", backup, backup.with_name("restored.db"))
        assert query(backup.with_name("restored.db"), f"SELECT id FROM [{replaced}]") == ["18"]


def test_a_drop_takes_the_tables_that_were_set_aside():
    with cluster(2, {"collections": {name: {"fields": FIELDS} for name in ["notes", "notes_2"]}}) as nodes:
        for name in ["notes", "notes_2"]:
            nodes[0].ask("PUT", f"/api/{name}/a?w=all", {"name": "Ann"})
            for node in nodes:
                alter(node, name)
        execute(nodes[0].database, "INSERT INTO notes (id) VALUES (CAST(x'ff' AS TEXT))")
        files.await_taken_over(nodes[0])
        files.drop(nodes[0])
        await_settled(nodes)
        for node in nodes:
            [left] = aside_tables(node.database)
            assert left.startswith("notes_2 (replaced")
            assert node.info()["set_aside"] == [left]


def test_the_manual_erases_a_person():
    with cluster(2, declared(search=True, history="7d")) as nodes:
        a, b = nodes
        Client(a).load("customers", [*OTHERS, {"id": "17", "name": "Ann"}])
        await_settled(nodes)
        # Each node writes while the other is stopped, which makes a conflict.
        b.stop()
        a.ask("PATCH", PERSON, {"name": SECRET + " lost"})
        a.stop()
        b.settings["cluster"]["join_timeout"] = 1
        b.start_ready()
        b.ask("PATCH", PERSON, {"name": SECRET + " kept"})
        a.start()
        await_settled(nodes)
        assert len(a.ask("GET", "/api/_conflicts?collection=customers")) == 1

        follow(a, "backup", "Erasing a person", "DELETE")
        await_settled(nodes)
        assert traces(back_up(a)), "the history keeps the record"
        for declaration in [declared(history="0s"), declared(search=True, history="7d")]:
            for node in nodes:
                node.settings |= declaration
                reload(node)
        for node in nodes:
            assert traces(back_up(node)) == []
            node.stop()
            run("sh", "-ec", block("backup", "Erasing a person", "VACUUM").replace("todos.db", str(node.database)))
            assert [traces(file) for file in node.database.parent.glob(node.database.name + "*") if traces(file)] == []
            node.start()
            await_settled(nodes)
            assert Client(node).get(f"/api/customers?q={OTHERS[7]['name'][:7]}").ids == ["c7"]


def test_a_damaged_copy_fails_no_backup_and_leaves_no_trace():
    """The node repairs a search index by itself, but not a table that it has set aside."""
    with cluster(1, declared()) as [node]:
        Client(node).load("customers", [*OTHERS, {"id": "17", "name": SECRET}])
        alter(node, "customers")
        delete(node)
        files.await_copied_log(node)
        [root] = query(node.database, "SELECT rootpage FROM sqlite_schema WHERE name GLOB '* (replaced *'")
        with node.database.open("r+b") as file:
            file.seek((root - 1) * 4_096)
            file.write(bytes(4_096))
        assert traces(back_up(node)) == []
