"""Real nodes on small disks, and under a cap on memory. The disks are mounted in a namespace of their test."""

import contextlib
import os
import pathlib
import re
import resource
from collections.abc import Iterator

import pytest
from harness.clients import Client, cluster, same
from harness.nodes import Node, await_equal, eventually, executable, require, run, start_cluster

NOTE = {"text": "x" * 60_000}


@contextlib.contextmanager
def on_disks(folder: pathlib.Path, megabytes: list[int], **declaration: str) -> Iterator[list[Node]]:
    with contextlib.ExitStack() as ends:
        nodes = []
        for number, size in enumerate(megabytes):
            disk = folder / f"disk-{number}"
            disk.mkdir()
            run("mount", "-t", "tmpfs", "-o", f"size={size}m", "tmpfs", disk)
            ends.callback(run, "umount", disk)
            node = ends.enter_context(Node(folder, f"node-{number}"))
            node.settings["node"]["database"]["path"] = str(disk / "database")
            node.settings["collections"] = {"notes": {"fields": {"text": "string"}, **declaration}}
            nodes.append(node)
        start_cluster(nodes, executable())
        yield nodes


def batch(method: str, ids: list[str], body: object = None) -> dict[str, object]:
    return {"requests": [{"method": method, "url": f"/api/notes/{key}", "body": body} for key in ids]}


def fill(client: Client, note: object = NOTE, at_once: int = 1) -> list[str]:
    """Creates notes with scattered ids until the node refuses, and returns their ids."""
    ids: list[str] = []
    while True:
        new = [os.urandom(32).hex() for _ in range(at_once)]
        answer = client.send("POST /api/_batch", batch("PUT", new, note))
        if answer.status != 200:
            same(answer.status, 507, "the refusal")
            return ids
        ids += new


def drop(node: Node) -> None:
    run(executable(), "drop", "--collection", "notes", "--yes", "--url", node.url)
    same(Client(node).get("/api/notes").ids, [], "the notes after the drop")


@pytest.mark.isolated
def test_deletes_make_room_on_a_full_disk_also_after_a_crash(tmp_path: pathlib.Path) -> None:
    with on_disks(tmp_path, [12]) as [node]:
        client = Client(node)
        node.add("milk")
        ids = fill(client)
        require(len(ids) > 60, f"only {len(ids)} notes fit")
        node.kill()
        node.start_ready()
        client.expect(507, "PUT /api/notes/new", {})
        client.expect(507, "POST /todos", {"extern_id": "tea", "todo": "tea"})
        same(node.info()["disk_fault"], "the disk is full", "the fault")
        node.delete("milk")
        for key in ids[:20]:
            client.expect(204, f"DELETE /api/notes/{key}")
        client.expect(201, "PUT /api/notes/new", NOTE)
        same(node.info().get("disk_fault"), None, "the fault")
        require(len(fill(client)) > 15, "the free pages were not used again")


@pytest.mark.isolated
def test_a_batch_that_the_log_has_no_room_for_stops_no_later_write(tmp_path: pathlib.Path) -> None:
    with on_disks(tmp_path, [8]) as [node]:
        client = Client(node)
        # The first outgrows the disk. The second fits into the log, but then not into the file.
        for count in [80, 40]:
            client.expect(201, "POST /api/notes", NOTE)
            client.expect(507, "POST /api/_batch", batch("PUT", [str(key) for key in range(count)], NOTE))
        require(len(fill(client)) > 35, "the log has kept its room")
        node.stop()
        run(executable(), "check", node.settings["node"]["database"]["path"])


@pytest.mark.isolated
@pytest.mark.parametrize("deletes_first", [False, True])
def test_small_records_with_history_can_be_removed(tmp_path: pathlib.Path, deletes_first: bool) -> None:
    with on_disks(tmp_path, [8], history="7d") as [node]:
        client = Client(node)
        ids = fill(client, {"text": "x" * 100}, at_once=50)
        for start in range(0, len(ids) if deletes_first else 0, 10):
            client.expect(200, "POST /api/_batch", batch("DELETE", ids[start : start + 10]))
        drop(node)
        client.expect(201, "PUT /api/notes/new", NOTE)


@pytest.mark.isolated
@pytest.mark.parametrize("way", ["drop", "history", "declaration"])
def test_long_values_leave_a_full_disk_at_once(tmp_path: pathlib.Path, way: str) -> None:
    with on_disks(tmp_path, [64], history="7d") as [node]:
        client = Client(node)
        answers = (client.send(f"PUT /api/notes/{n % 5}", {"text": os.urandom(30_000).hex()}) for n in range(5_000))
        same(next(each.status for each in answers if each.status >= 300), 507, "the refusal")
        if way == "drop":
            drop(node)
        else:
            node.stop()
            name = "notes" if way == "history" else "others"
            node.settings["collections"] = {name: {"fields": {"text": "string"}, "history": "0s"}}
            node.start_ready()
        if way == "declaration":
            client.expect(200, "GET /api/others")
        else:
            client.expect(201, "PUT /api/notes/new", NOTE)


def test_a_deleted_long_value_is_overwritten() -> None:
    with cluster(1, {"collections": {"notes": {"fields": {"text": "string"}}}}) as [node]:
        Client(node).expect(201, "PUT /api/notes/a", {"text": "a secret " * 5_000})
        node.stop()
        require(b"a secret" in node.database.read_bytes(), "the value has not reached the file")
        node.start_ready()
        Client(node).expect(204, "DELETE /api/notes/a")
        node.stop()
        require(b"a secret" not in node.database.read_bytes(), "the file has the deleted value")


@pytest.mark.isolated
def test_a_node_that_its_peer_has_filled_takes_deletes_and_catches_up(tmp_path: pathlib.Path) -> None:
    with on_disks(tmp_path, [16, 8]) as [large, small]:
        ids = fill(Client(large))
        eventually("the small disk is full", lambda: Client(small).send("PUT /api/notes/probe", {}).status == 507)
        for key in ids[10:]:
            Client(large).expect(204, f"DELETE /api/notes/{key}")
        await_equal([large, small])
        Client(small).expect(201, "PUT /api/notes/new", NOTE)


@pytest.mark.exhaustive
@pytest.mark.isolated
def test_tombstones_that_fill_a_disk_go_before_their_retention(tmp_path: pathlib.Path) -> None:
    with on_disks(tmp_path, [4]) as [node]:
        client = Client(node)
        for _ in range(500):
            ids = [os.urandom(60).hex() for _ in range(25)]
            if client.send("POST /api/_batch", batch("PUT", ids, {})).status == 507:
                break
            client.expect(200, "POST /api/_batch", batch("DELETE", ids))
        eventually("tombstones are collected", lambda: "floor" in node.info()["collection"])
        eventually("writes succeed", lambda: client.send("POST /api/notes", NOTE).status == 201)


def kibibytes(pid: int, figure: str) -> int:
    return int(re.findall(rf"{figure}:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0])


def test_costly_requests_stay_under_a_cap_on_memory() -> None:
    with cluster(1, {"collections": {"notes": {"fields": {"tags": "set", "likes": "counter"}}}}) as [node]:
        client, pid = Client(node), node.process.pid
        tags = [f"t{number}" for number in range(250_000)]
        client.expect(201, "PUT /api/notes/a", {"tags": tags[:1_000]})
        cap = (kibibytes(pid, "VmData") << 10) + (128 << 20)
        resource.prlimit(pid, resource.RLIMIT_DATA, (cap, cap))
        for status, value in [(422, {"$add": tags}), (422, {"$remove": tags}), (409, {"$add": tags[:16_000]})]:
            client.expect(status, "POST /api/_batch", batch("PATCH", ["a"], {"tags": value}))
        status = client.send("POST /api/_batch", batch("DELETE", ["/" * 8_000_000])).status
        require(400 <= status < 500, f"a long url got {status}")
        answer = client.expect(200, "POST /api/_batch", batch("PATCH", ["a"] * 1_000, {"likes": {"$add": 1}}))
        found = [(each["body"]["likes"], len(each["body"]["tags"])) for each in answer.json["responses"]]
        same(found, [(likes, 1_000) for likes in range(1, 1_001)], "the states of the record")
