"""A node starts, reads and exports without a free byte, and waiting SQL writes hold up only their collection."""

import contextlib
import json
import os
import pathlib
import subprocess
from collections.abc import Iterator

import pytest
from harness import files
from harness.clients import Client, same
from harness.files import await_sound, await_taken_over, drop, execute, leave_free, query
from harness.nodes import PATIENCE_SECONDS, Node, await_equal, eventually, executable, require, run, start_cluster

pytestmark = pytest.mark.isolated

NOTES = [{"id": f"n{number:03}", "text": "x" * 2_000} for number in range(100)]
NOTE_IDS = [note["id"] for note in NOTES]


@contextlib.contextmanager
def on_small_disk(folder: pathlib.Path, *peers: Node) -> Iterator[Node]:
    with Node(folder, "node") as node, files.on_disk(node, 16):
        for each in [node, *peers]:
            each.settings["collections"] = {
                "notes": {"fields": {"text": "string"}, "history": "1d", "search": True},
                "big": {"fields": {"text": "string", "count": "counter", "tags": "set"}},
            }
        start_cluster([node, *peers], executable())
        Client(node).load("notes", NOTES)
        node.add("milk")
        yield node


def export(collection: str, *source: object, status: int = 0) -> list[str]:
    command = [executable(), "export", "--collection", collection, *map(str, source)]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    same(
        (done.returncode, "by SQL" in done.stderr), (status, status == 3), f"the export of {collection}: {done.stderr}"
    )
    return [json.loads(line)["id"] for line in done.stdout.splitlines()]


def free_bytes(node: Node) -> int:
    room = os.statvfs(node.database.parent)
    return room.f_bavail * room.f_frsize


def remove(node: Node, *suffixes: str) -> None:
    for suffix in suffixes:
        pathlib.Path(f"{node.database}{suffix}").unlink(missing_ok=True)


def expect_full(node: Node) -> None:
    client = Client(node)
    same(node.info().get("disk_fault"), "the disk is full", "the fault")
    same(client.get("/api/notes?fields=id&limit=1000&sort=id").ids, NOTE_IDS, "the list")
    same(client.get("/api/notes/n007").json["text"], NOTES[7]["text"], "the record")
    require(node.todo("milk"), "the todo is missing")
    client.expect(507, "PUT /api/notes/new", {})
    client.expect(507, "POST /todos", {"extern_id": "tea", "todo": "tea"})
    same(export("notes", "--url", node.url), NOTE_IDS, "the export")
    same(export("notes", "--from", node.database), NOTE_IDS, "the export of the running node's file")


def expect_writes(node: Node) -> None:
    eventually("the fault has ended", lambda: "disk_fault" not in node.info())
    Client(node).expect(201, "PUT /api/notes/new", {})


@pytest.mark.parametrize("end", ["stop", "kill", "kill, and lose the log's index"])
def test_a_member_starts_without_a_free_byte_and_catches_up(tmp_path: pathlib.Path, end: str) -> None:
    with Node(tmp_path, "peer") as peer, on_small_disk(tmp_path, peer) as node:
        await_equal([node, peer])
        node.stop() if end == "stop" else node.kill()
        # Earlier releases leave no ballast.
        remove(node, "-ballast", *(["-shm"] if "index" in end else []))
        filler = leave_free(node, 0)
        same(export("notes", "--from", node.database), NOTE_IDS, "the export of the stopped node's file")
        with filler.open("ab") as more:
            more.write(bytes(free_bytes(node)))
        node.start_ready()
        expect_full(node)
        peer.add("bread")
        filler.unlink()
        expect_writes(node)
        execute(node.database, "INSERT INTO big (id) VALUES ('sql')")
        eventually("the peer has the write by SQL", lambda: Client(peer).get("/api/big").ids == ["sql"])
        await_equal([node, peer])
        require(node.todo("bread"), "the peer's todo is missing")
        node.kill()
        await_sound(node.database)


@pytest.mark.parametrize("starts_full", [False, True])
def test_the_first_write_after_a_full_disk_is_taken(tmp_path: pathlib.Path, starts_full: bool) -> None:
    with on_small_disk(tmp_path) as node:
        if starts_full:
            node.stop()
            remove(node, "-ballast")
        filler = leave_free(node, 0)
        if starts_full:
            node.start_ready()
        client = Client(node)
        eventually("the node knows of its full disk", lambda: "disk_fault" in node.info())
        client.expect(507, "PUT /api/notes/new", {})
        filler.unlink()
        client.expect(201, "PUT /api/notes/new", {})


@pytest.mark.parametrize("end", ["stop", "kill", "none"])
def test_a_node_without_a_free_byte_drops(tmp_path: pathlib.Path, end: str) -> None:
    with on_small_disk(tmp_path) as node:
        if end != "none":
            node.stop() if end == "stop" else node.kill()
        filler = leave_free(node, 0)
        if end != "none":
            node.settings["collections"]["notes"]["fields"]["title"] = "string"
            node.settings["collections"]["more"] = {"fields": {"text": "string"}, "history": "1d"}
            node.start_ready()
            expect_full(node)
            status = Client(node).send("GET /api/more/a/history").status
            require(status in (404, 503), f"the new history got {status}")
        drop(node)
        filler.unlink()
        expect_writes(node)
        eventually("the ballast is back", pathlib.Path(f"{node.database}-ballast").exists)


def test_writes_by_sql_to_a_stopped_node_wait_for_a_free_byte(tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, "peer") as peer, on_small_disk(tmp_path) as node:
        node.stop()
        todos = "INSERT INTO todos (extern_id, todo) VALUES ('sql', 'sql'); UPDATE todos SET completed = 1"
        execute(node.database, f"{todos}; INSERT INTO big (id, count) VALUES ('sql', 5)")
        filler = leave_free(node, 0)
        node.start_ready()
        expect_full(node)
        same(Client(node).get("/api/big/sql").json["count"], 5, "the waiting row")
        same(export("big", "--url", node.url, status=3), [], "the export")
        node.stop()
        node.start_ready()
        filler.unlink()
        expect_writes(node)
        peer.settings.update(collections=node.settings["collections"], cluster=node.settings["cluster"])
        peer.start_ready()
        eventually("the peer has the row", lambda: Client(peer).get("/api/big").ids == ["sql"])
        await_equal([node, peer])
        same([todo["completed"] for todo in peer.ask("GET", "/todos")], [True, True], "the peer's todos")


def test_a_member_without_a_free_byte_serves_although_it_is_behind(tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, "peer") as peer, on_small_disk(tmp_path, peer) as node:
        await_equal([node, peer])
        node.stop()
        peer.add("bread")
        filler = leave_free(node, 0)
        node.start_ready()
        require(node.todo("milk") and not node.todo("bread"), "the node does not show its own todos")
        filler.unlink()
        eventually("the node has the peer's todo", lambda: node.todo("bread"))


def insert_big(node: Node, count: int, length: int) -> None:
    numbers = f"WITH numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers LIMIT {count})"
    rows = f"""SELECT printf('b%06d', n), printf('%.{length}c', 'x'), n, '["a"]' FROM numbers"""
    execute(node.database, f"{numbers} INSERT INTO big (id, text, count, tags) {rows}")


@contextlib.contextmanager
def with_waiting_rows(folder: pathlib.Path) -> Iterator[Node]:
    """A stopped node. The records of 800 rows need twice the room that is left."""
    with on_small_disk(folder) as node:
        node.stop()
        insert_big(node, 800, 7_500)
        leave_free(node, 3 << 20)
        yield node


@pytest.mark.parametrize("change", ["notes", "big", "no big"])
def test_waiting_rows_and_a_changed_declaration_prevent_no_start(tmp_path: pathlib.Path, change: str) -> None:
    with with_waiting_rows(tmp_path) as node:
        if change == "no big":
            del node.settings["collections"]["big"]
        else:
            node.settings["collections"][change]["fields"]["title"] = "string"
        node.start_ready()
        client = Client(node)
        same(export("notes", "--url", node.url), NOTE_IDS, "the export")
        if change != "no big":
            same(client.get(f"/api/{change}?limit=1").json[0]["title"], None, "the new field")
            same(client.get("/api/big?id=b000800").ids, ["b000800"], "the last row")
        client.expect(204, "DELETE /api/notes/n000")
        run("mount", "--options-mode", "ignore", "-o", "remount,size=64m", node.database.parent)
        await_taken_over(node)
        columns = f"SELECT name FROM pragma_table_info('{change.split()[-1]}')"
        eventually("the table has changed", lambda: query(node.database, columns)[-1:] in (["title"], []))
        same(
            query(node.database, "SELECT count(*) FROM acs_records WHERE extern_id GLOB 'big/*'"), [800], "the records"
        )
        same(query(node.database, "SELECT name FROM sqlite_schema WHERE name GLOB '*replaced*'"), [], "the copies")


def test_a_full_node_reads_exports_and_drops_waiting_rows(tmp_path: pathlib.Path) -> None:
    with with_waiting_rows(tmp_path) as node:
        node.start_ready()
        client = Client(node)
        taken = export("big", "--url", node.url, status=3)
        require(0 < len(taken) < 700, f"the export has {len(taken)} records")
        same(export("big", "--from", node.database, status=3), taken, "the export of the file")
        for source in [("--url", node.url), ("--from", node.database)]:
            same(export("notes", *source), NOTE_IDS, "the export of another collection")
        waiting = query(node.database, "SELECT count(*) FROM acs_times")
        for number in range(701, 801):
            record = client.get(f"/api/big/b{number:06}").json
            same((record["count"], record["tags"], len(record["text"])), (number, ["a"], 7_500), "the row")
        same(query(node.database, "SELECT count(*) FROM acs_times"), waiting, "the waiting writes after the reads")
        same(node.ask("POST", "/admin/collections/big/drop", {"dry_run": True})["records"], 800, "the count")
        drop(node, "big")
        expect_writes(node)


def test_waiting_rows_hold_up_only_their_collection(tmp_path: pathlib.Path) -> None:
    with on_small_disk(tmp_path) as node:
        run("mount", "--options-mode", "ignore", "-o", "remount,size=512m", node.database.parent)
        client = Client(node)
        version = client.get("/api/notes/n000/history").json[0]["version"]
        node.stop()
        insert_big(node, 100_000, 1)
        execute(node.database, "UPDATE notes SET text = 'sql' WHERE id = 'n000'; INSERT INTO notes (id) VALUES ('sql')")
        node.settings["collections"]["more"] = {"fields": {"text": "string"}}
        node.start_ready()
        same(export("notes", "--url", node.url), [*NOTE_IDS, "sql"], "the export")
        same(node.ask("POST", "/api/notes/n000/undo", {"version": version})["text"], NOTES[0]["text"], "the undo")
        same(node.ask("POST", "/admin/collections/notes/drop", {}).get("not_asked"), None, "the missing replicas")
        require(node.ask("POST", "/admin/collections/big/drop", {})["records"], "the drop has deleted nothing")
        kinds = [warning["kind"] for warning in node.info()["warnings"]]
        require(node.info().get("waiting_edits"), "the requests have waited for all rows")
        assert "waiting_edits" in kinds


def test_sweeps_go_on_while_longer_lives_wait_for_room(tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, "peer") as peer, Node(tmp_path, "node") as node, files.on_disk(node, 32):
        for each in [node, peer]:
            each.settings["collections"] = {
                "orders": {"fields": {}, "ttl": "1h"}, "visits": {"fields": {}, "ttl": "3s"},
            }
        start_cluster([node, peer], executable())
        Client(node).load("orders", [{"id": f"o{number:04}"} for number in range(1_000)])
        await_equal([node, peer])
        node.stop()
        # Clients stop at the reserve of 1 MiB, and peers at half of it.
        filler = leave_free(node, 900 << 10)
        node.settings["collections"]["orders"]["ttl"] = "9d"
        node.start_ready()
        Client(node).expect(507, "PUT /api/visits/own", {})
        await_equal([node, peer])
        peer.ask("PUT", "/api/visits/a?w=all", {})
        eventually("the visit is swept", lambda: query(node.database, "SELECT count(*) FROM visits") == [0])
        short = "SELECT count(*) FROM orders WHERE expires_at < date('now', '+3 days')"
        require(query(node.database, short) != [0], "the extension has not waited")
        filler.unlink()
        eventually("all lives are extended", lambda: query(node.database, short) == [0])
