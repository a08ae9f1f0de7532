"""`restore` finds the intact rows that SQLite cannot reach, and takes none from a free page."""

import json
import pathlib
import shutil
from collections.abc import Iterator

import pytest
from harness.clients import Client
from harness.files import back_up, connected, execute, query
from harness.nodes import Node, await_settled, eventually, executable, run, start_cluster

COLLECTIONS = {"sales": {"fields": {"memo": "string", "count": "counter"}}}
# With pages so small, a few hundred rows make a tree of three levels.
PAGE_BYTES = 512
SALES = [f"sale-{number:03}" for number in range(400)]
DELETED = SALES[100:250]
COPY_RECORDS = """
    CREATE TABLE copy (id INTEGER PRIMARY KEY, extern_id, bytes, checksum, presence_time);
    INSERT INTO copy SELECT * FROM acs_records
"""
TABLES = ["acs_records", "acs_tombstones", "todos", "stamps", "tombstones"]


def declared(directory, name="till"):
    node = Node(directory, name)
    node.settings["collections"] = COLLECTIONS
    node.settings["cluster"]["join_timeout"] = 0.3
    return node


def use_small_pages(node):
    node.database.touch()
    execute(node.database, f"PRAGMA page_size = {PAGE_BYTES}; VACUUM")


def content(node):
    todos = {todo["extern_id"]: (todo["todo"], todo["completed"]) for todo in node.ask("GET", "/todos")}
    return {sale["id"]: sale for sale in node.ask("GET", "/api/sales")}, todos


class Original:
    """The file of a killed node, whose log has the last writes. Free pages have rows whose deletes are collected."""

    def __init__(self, node):
        use_small_pages(node)
        node.settings["node"]["database"] |= {"collection_interval": 0.2, "tombstone_retention": 0.2}
        node.start_ready()
        client = Client(node)
        client.load("sales", [{"id": name, "memo": "old " * 20} for name in SALES])
        node.ask("PUT", "/api/sales/long", {"memo": "long " * 2_000})
        for number in range(40):
            node.add(f"todo-{number}")
        node.ask("POST", "/todos", {"extern_id": "odd", "todo": "a\0b\r\n'" + "c" * 490})
        node.ask("PUT", "/api/sales/last", {"count": 1})
        node.stop()
        # A node leaves old rows on few of the pages that it frees. A dropped copy leaves all of them.
        execute(node.database, COPY_RECORDS)
        node.start_ready()
        requests = [{"method": "DELETE", "url": f"/api/sales/{name}"} for name in DELETED]
        for start in range(0, len(requests), 50):
            client.expect(200, "POST /api/_batch", {"requests": requests[start : start + 50]})
        tombstones = "SELECT 1 FROM acs_tombstones"
        eventually("the deletes are collected", lambda: not query(node.database, tombstones))
        node.stop()
        node.settings["node"]["database"]["tombstone_retention"] = "7d"
        node.start_ready()
        for number in range(20):
            node.delete(f"todo-{number}")
        for name in SALES[:12]:
            node.ask("DELETE", f"/api/sales/{name}")
        node.stop()
        execute(node.database, "PRAGMA secure_delete = OFF; DROP TABLE copy")
        node.start_ready()
        node.ask("PATCH", f"/api/sales/{SALES[50]}", {"memo": "new " * 20})
        node.ask("PATCH", "/api/sales/last", {"count": {"$add": 1}})
        self.content, self.file = content(node), node.database
        node.kill()

    def copy(self, directory, has_log):
        (directory / "damaged disk").mkdir()
        file = directory / "damaged disk" / "todos.db"
        for suffix in ["", "-wal"]:
            shutil.copyfile(f"{self.file}{suffix}", f"{file}{suffix}")
        if not has_log:
            execute(file, "PRAGMA wal_checkpoint(TRUNCATE)")
        return file


@pytest.fixture(scope="module")
def original(tmp_path_factory) -> Iterator[Original]:
    with declared(tmp_path_factory.mktemp("original")) as node:
        yield Original(node)


def pages(file, table, condition):
    found = query(file, f"SELECT pageno FROM dbstat WHERE name = '{table}' AND {condition} ORDER BY path")
    assert found
    return found


def root(file, table):
    return pages(file, table, "path = '/' AND pagetype = 'internal'")


def free_trunk(file):
    number = int.from_bytes(file.read_bytes()[32:36], "big")
    assert number
    return [number]


def destroy(file, numbers, byte=b"\xee"):
    with file.open("r+b") as bytes_of_file:
        for number in numbers:
            bytes_of_file.seek((number - 1) * PAGE_BYTES)
            bytes_of_file.write(byte * PAGE_BYTES)


def restore(file, node):
    """Returns the result. The damaged files must stay as they are."""
    files = [each for each in [file, pathlib.Path(f"{file}-wal")] if each.exists()]
    before = [each.read_bytes() for each in files]
    result = json.loads(run(executable(), "restore", file, node.database, "--json"))
    assert [each.read_bytes() for each in files] == before
    assert "The file is sound." in run(executable(), "check", node.database)
    node.start_ready()
    return result


def cluster_of(file):
    return query(file, "SELECT name || key0 || key1 FROM cluster")


DAMAGE = {
    "root of the records": lambda file: root(file, "acs_records"),
    "inner page of the records": lambda file: pages(file, "acs_records", "path <> '/' AND pagetype = 'internal'")[:1],
    "all inner pages": lambda file: [each for table in TABLES for each in pages(file, table, "pagetype = 'internal'")],
    "schema": lambda file: pages(file, "sqlite_schema", "pageno > 1"),
    "header": lambda file: [1],
}
# The log has a header of its own.
CASES = [(damage, has_log) for damage in DAMAGE for has_log in [False, True] if (damage, has_log) != ("header", True)]


@pytest.mark.parametrize(("damage", "has_log"), CASES)
def test_each_intact_row_is_saved_and_no_other(original, tmp_path, damage, has_log):
    file = original.copy(tmp_path, has_log)
    destroy(file, DAMAGE[damage](file), b"\0" if has_log else b"\xee")
    with declared(tmp_path) as node:
        result = restore(file, node)
        assert content(node) == original.content
        assert (result["record_count"], result["todo_count"]) == tuple(map(len, original.content))
        assert result["rescued_count"] == 0 and "seed" not in result.get("warning", "")
        assert cluster_of(node.database) == cluster_of(original.file)
        deletes = "SELECT extern_id FROM tombstones UNION SELECT extern_id FROM acs_tombstones"
        assert query(node.database, deletes) == query(original.file, deletes)


@pytest.mark.parametrize("damage", [free_trunk, lambda file: [1]], ids=["trunk", "header"])
def test_without_a_free_list_the_rows_below_a_destroyed_root_are_rescued(original, tmp_path, damage):
    file = original.copy(tmp_path, has_log=False)
    destroy(file, damage(file) + root(file, "acs_records") + root(file, "todos"))
    with declared(tmp_path) as node:
        result = restore(file, node)
        assert content(node) == ({}, {})
        rescued = [json.loads(line) for line in run(executable(), "rescued", "list", "--url", node.url).splitlines()]
        assert len(rescued) == result["rescued_count"]
        run(executable(), "rescued", "restore", "--all", "--url", node.url)
        sales, todos = content(node)
        if damage is free_trunk:
            assert set(sales) & set(DELETED)
        assert ({name: sale for name, sale in sales.items() if name not in DELETED}, todos) == original.content


def test_a_destroyed_leaf_brings_no_older_version_of_its_rows_back(original, tmp_path):
    file = original.copy(tmp_path, has_log=False)
    leaves = pages(file, "acs_records", "pagetype = 'leaf'")[::2]
    lost = sum(query(file, f"SELECT ncell FROM dbstat WHERE pageno IN {tuple(leaves)}"))
    destroy(file, leaves + root(file, "acs_records"))
    with declared(tmp_path) as node:
        assert "rows cannot be read" in restore(file, node)["warning"]
        sales = content(node)[0]
        assert len(sales) == len(original.content[0]) - lost and sales.items() <= original.content[0].items()


def test_a_table_of_another_program_gives_no_rows(original, tmp_path):
    file = original.copy(tmp_path, has_log=False)
    execute(file, f"{COPY_RECORDS}; DELETE FROM acs_records WHERE extern_id = 'sales/last'")
    destroy(file, root(file, "acs_records"))
    with declared(tmp_path) as node:
        restore(file, node)
        assert set(content(node)[0]) == set(original.content[0]) - {"last"}


def test_a_transaction_that_the_log_has_in_part_does_not_count(original, tmp_path):
    file = original.copy(tmp_path, has_log=False)
    lost, log = root(file, "acs_records"), pathlib.Path(f"{file}-wal")
    with connected(file) as connection:
        connection.execute("UPDATE acs_records SET checksum = 0")
        before, frames = file.read_bytes(), log.read_bytes()
    file.write_bytes(before)
    log.write_bytes(frames[:-1] + bytes([frames[-1] ^ 1]))
    destroy(file, lost)
    with declared(tmp_path) as node:
        restore(file, node)
        assert content(node) == original.content


def test_a_till_without_a_schema_returns_to_its_cluster(tmp_path):
    with declared(tmp_path, "office") as office, declared(tmp_path) as till:
        use_small_pages(till)
        start_cluster([office, till], executable())
        till.add("first")
        await_settled([office, till])
        backup = back_up(till)
        office.stop()
        Client(till).load("sales", [{"id": name, "count": 1} for name in SALES])
        sold = content(till)
        till.stop()
        file = till.database.rename(tmp_path / "damaged.db")
        for each in [file, backup]:
            destroy(each, [1])
        run(executable(), "restore", backup, till.database, statuses=(1,))
        till.settings["cluster"]["seeds"] = []
        restore(file, till)
        office.start()
        await_settled([office, till])
        assert content(office) == sold
