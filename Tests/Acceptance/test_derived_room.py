"""Dropped texts leave each copy and free their room, and a search index never locks a small disk."""

import contextlib
import itertools
import pathlib
import time

import pytest
from harness import files
from harness.clients import Client, cluster
from harness.files import SECRET, await_sound, back_up, drop, execute, prose, query, traces, used_bytes
from harness.nodes import Node, await_settled, eventually
from test_reload import reload


def collections(**notes):
    return {"notes": {"fields": {"text": "string"}, **notes}, "others": {"fields": {"text": "string"}}}


def secret_notes(count):
    return [{"id": f"n{number}", "text": f"{prose(number, 200)} {SECRET}"} for number in range(count)]


def insert_by_sql(node, count):
    numbers = f"WITH numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers LIMIT {count})"
    rows = f"SELECT 'sql' || n, '{SECRET} ' || hex(randomblob(40)) FROM numbers"
    execute(node.database, f"{numbers} INSERT INTO notes (id, text) {rows}")


def expect_no_traces(nodes):
    for node in nodes:
        assert traces(back_up(node)) == [], f"the backup of {node.name}"
    for node in nodes:
        node.stop()
        execute(node.database, "VACUUM")
        assert traces(node.database) == [], node.name


def test_a_drop_purges_the_node_its_peer_and_a_node_that_was_away():
    with cluster(3, {"collections": collections(search=True, history="7d", indexes=[["text"]])}) as nodes:
        node, _, away = nodes
        node.ask("PUT", "/api/others/kept", {})
        empty_bytes = used_bytes(node.database)
        Client(node).load("notes", secret_notes(200))
        node.ask("PATCH", "/api/notes/n0", {"text": "The secret is in the history."})
        await_settled(nodes)
        away.stop()
        assert traces(away.database)
        drop(node, "notes", "--force")
        away.start()
        await_settled(nodes)
        # The index alone had over 300 KiB. The tombstones may still be there.
        eventually("the pages are free", lambda: all(used_bytes(n.database) < empty_bytes + 100_000 for n in nodes))
        node.ask("PUT", "/api/notes/new?w=all", {"text": "green tea"})
        await_settled(nodes)
        for each in nodes:
            assert Client(each).get("/api/notes?q=green").ids == ["new"]
            assert Client(each).get("/api/others").ids == ["kept"]
        expect_no_traces(nodes)


@pytest.mark.parametrize("is_deleted", [False, True], ids=["living", "deleted before"])
def test_a_drop_purges_a_single_text(is_deleted):
    with cluster(1, {"collections": collections(search=True)}) as [node]:
        node.ask("PUT", "/api/notes/pin", {"text": SECRET})
        assert traces(back_up(node))
        if is_deleted:
            node.ask("DELETE", "/api/notes/pin")
        drop(node)
        expect_no_traces([node])


def test_a_drop_covers_the_writes_by_sql_that_wait():
    with cluster(1, {"collections": collections(search=True, history="7d")}) as [node]:
        insert_by_sql(node, 5_000)
        drop(node)
        files.await_taken_over(node)
        assert query(node.database, "SELECT id FROM notes") == []
        expect_no_traces([node])


def fill(client):
    """Creates notes until the node refuses even a single one."""
    numbers = itertools.count()
    for at_once in [60, 1]:
        status = 200
        while status == 200:
            requests = [
                {"method": "PUT", "url": f"/api/notes/n{number}", "body": {"text": prose(number, 62)}}
                for number in itertools.islice(numbers, at_once)
            ]
            status = client.send("POST /api/_batch", {"requests": requests}).status
        assert status == 507


@contextlib.contextmanager
def full_node(folder):
    with Node(folder, "node") as node, files.on_disk(node, 4):
        node.settings["collections"] = collections(search=True)
        node.start_ready()
        fill(Client(node))
        assert used_bytes(node.database) > 2 << 20
        yield node


def expect_room_after_drop(node):
    drop(node)
    Client(node).expect(201, "PUT /api/notes/new", {"text": prose(0, 1_000)})
    eventually("the pages are free", lambda: used_bytes(node.database) < 1 << 20)
    node.stop()
    node.start_ready()
    assert Client(node).get(f"/api/notes?q={prose(0, 1)}").ids == ["new"]
    await_sound(node.database)


@pytest.mark.isolated
def test_a_full_node_with_search_drops(tmp_path):
    with full_node(tmp_path) as node:
        expect_room_after_drop(node)


@pytest.mark.isolated
def test_a_verification_costs_a_full_node_no_delete(tmp_path):
    """It begins a second after the start, and keeps its snapshot for long while it reads long texts."""
    with Node(tmp_path, "node") as node, files.on_disk(node, 48):
        node.settings["collections"] = collections(search=True)
        node.start_ready()
        client, count = Client(node), 60
        client.load("others", [{"id": f"o{number}", "text": "tea " * 100} for number in range(count)])
        for number in range(150):
            client.expect(201, f"PUT /api/notes/n{number}", {"text": "é" * 30_000})
        node.stop()
        node.database.with_name("database-ballast").unlink(missing_ok=True)
        files.leave_free(node, 300 << 10)
        node.start_ready()
        # The start reads the records. The checks of pages and of tables each read the file, and that of search follows.
        earlier_bytes, end = node.database.stat().st_size * 2.7, time.monotonic() + 10
        counters = pathlib.Path(f"/proc/{node.process.pid}/io")
        while int(counters.read_text().split()[1]) < earlier_bytes and time.monotonic() < end:
            time.sleep(0.003)
        for number in range(count):
            client.expect(204, f"DELETE /api/others/o{number}")


@pytest.mark.extended
@pytest.mark.isolated
@pytest.mark.parametrize(("sql_count", "keeps_search"), [(0, False), (1_200, True)])
def test_a_full_node_with_search_restarts_deletes_reloads_and_drops(tmp_path, sql_count, keeps_search):
    with full_node(tmp_path) as node:
        client = Client(node)
        node.kill()
        node.start_ready()
        node.stop()
        insert_by_sql(node, sql_count)
        node.start_ready()
        for number in range(50):
            client.expect(204, f"DELETE /api/notes/n{number}")
        node.settings["collections"] = collections(search=keeps_search)
        node.settings["views"] = {"ids": {"sql": "SELECT id FROM notes"}}
        reload(node)
        assert client.get(f"/api/notes?q={prose(50, 1)}").ids == ["n50"]
        assert len(client.get("/api/notes?id:starts_with=sql&fields=id").ids) == sql_count
        expect_room_after_drop(node)


@pytest.mark.extended
@pytest.mark.isolated
@pytest.mark.parametrize("ballast_megabytes", [0, 220])
def test_the_build_of_a_search_index_stops_before_the_reserve(tmp_path, ballast_megabytes):
    """The reserve is a third of a full database, so the ballast raises it beyond the usual size of the log."""
    with Node(tmp_path, "node") as node, files.on_disk(node, 32 + ballast_megabytes * 3 // 2):
        node.settings["collections"] = collections()
        node.start_ready()
        client = Client(node)
        for start in range(0, 1_500, 500):
            client.load("notes", [{"id": f"n{n}", "text": prose(n, 200)} for n in range(start, start + 500)])
        node.stop()
        ballast = "INSERT INTO ballast VALUES (zeroblob(1 << 20)); PRAGMA wal_checkpoint;" * ballast_megabytes
        execute(node.database, f"CREATE TABLE ballast (bytes); {ballast}")
        # About half of the index fits.
        filler = files.leave_free(node, used_bytes(node.database) // 3 + (3 << 19))
        node.start_ready()
        node.settings["collections"] = collections(search=True)
        reload(node)
        for _ in range(20):
            time.sleep(0.2)
            client.expect(201, "POST /api/others", {"text": "tea"})
        assert not files.has_search_index(node.database)
        assert client.get(f"/api/notes?q={prose(1_499, 1)}").ids == ["n1499"]
        filler.unlink()
        eventually("the build goes on to its end", lambda: files.has_search_index(node.database))
        assert client.get(f"/api/notes?q={prose(1_499, 1)}").ids == ["n1499"]


@pytest.mark.isolated
@pytest.mark.parametrize("by_restart", [False, True], ids=["reload", "restart"])
def test_a_new_index_leaves_the_reserve_alone(tmp_path, by_restart):
    with Node(tmp_path, "node") as node, files.on_disk(node, 48):
        node.settings["collections"] = collections()
        node.start_ready()
        client = Client(node)
        client.load("notes", [{"id": f"n{n}", "text": prose(n, 100)} for n in range(3_000)])
        node.stop()
        execute(node.database, "CREATE TABLE ballast AS SELECT zeroblob(12 << 20) AS bytes")
        # The index has 3 MB. The reload has room to build it, but only within the reserve. The restart has none.
        filler = files.leave_free(node, (3 << 20) if by_restart else used_bytes(node.database) // 3 + (2 << 20))
        if not by_restart:
            node.start_ready()
        node.settings["collections"] = collections(indexes=[["text"]])
        if by_restart:
            node.start_ready()
        else:
            reload(node)
        index = "SELECT 1 FROM sqlite_schema WHERE name = 'acs:notes:text'"
        assert not query(node.database, index)
        eventually("the log has a warning", lambda: "no disk space for an index" in node.log.read_text())
        client.expect(507 if by_restart else 201, "POST /api/others", {"text": "tea"})
        assert client.get(f"/api/notes?text:starts_with={prose(7, 1)}").ids == ["n7"]
        node.stop()
        filler.unlink()
        node.start_ready()
        assert query(node.database, index)
