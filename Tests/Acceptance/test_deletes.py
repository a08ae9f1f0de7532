"""Deleted values never return, on real nodes. Nodes that never run together stand for a partition."""

import contextlib
import json
import pathlib
from collections.abc import Iterator

import pytest
from harness.clients import Client
from harness.nodes import Node, await_settled, eventually, executable, run, start_cluster

ORDER = "/api/orders/1"
FIELDS = {"customer": "string", "memo": "string", "paid": {"type": "boolean", "default": False}, "items": "counter"}
# The interval does not shorten the retention.
LONG = {"collection_interval": 0.2}
SHORT = LONG | {"tombstone_retention": 0.2}


@contextlib.contextmanager
def shops(folder: pathlib.Path, count: int, database: dict[str, object]) -> Iterator[list[Node]]:
    with contextlib.ExitStack() as ends:
        nodes = [ends.enter_context(Node(folder, f"node-{number}")) for number in range(count)]
        for node in nodes:
            node.settings["collections"] = {"orders": {"fields": FIELDS, "history": "1d"}, "drafts": {"fields": FIELDS}}
            node.settings["node"]["database"] |= database
        start_cluster(nodes, executable())
        for node in nodes:
            node.settings["cluster"] |= {"join_timeout": 0.3, "seeds": [each.address for each in nodes]}
        yield nodes


def wipe(node: Node) -> None:
    node.stop()
    for path in node.database.parent.glob(f"{node.database.name}*"):
        path.unlink()


def rescued_memos(node: Node) -> list[str]:
    return [json.loads(line)["memo"] for line in run(executable(), "rescued", "list", "--url", node.url).splitlines()]


@pytest.mark.parametrize("database", [SHORT, LONG], ids=["short", "long"])
def test_a_backup_brings_no_deleted_values_into_a_new_record(tmp_path: pathlib.Path, database: dict) -> None:
    with shops(tmp_path, 2, database) as [a, b]:
        a.ask("PATCH", f"{ORDER}?create=true", {"customer": "tom", "memo": "old", "paid": True, "items": {"$add": 5}})
        run(executable(), "backup", tmp_path / "old.db", "--url", a.url)
        a.ask("DELETE", f"{ORDER}?w=all")
        if database is SHORT:
            eventually("the delete is collected", lambda: all("floor" in n.info()["collection"] for n in [a, b]))
        wipe(b)
        a.stop()
        b.found_alone()
        b.start_ready()
        b.ask("PATCH", f"{ORDER}?create=true", {"customer": "eva", "items": {"$add": 1}})
        a.start()
        await_settled([a, b])
        wipe(a)
        run(executable(), "restore", tmp_path / "old.db", a.database)
        a.start()
        await_settled([a, b])
        for node in [a, b]:
            order = node.ask("GET", ORDER)
            assert [order[name] for name in FIELDS] == ["eva", None, False, 1]
            assert node.ask("GET", "/api/_conflicts") == []
        assert [rescued_memos(a), rescued_memos(b)] == [["old"] if database is SHORT else [], []]


def test_only_overdue_tombstones_wait_for_a_member(tmp_path: pathlib.Path) -> None:
    def warnings(node: Node) -> list[bool]:
        return [
            "tombstone" in run(executable(), "status", "--url", node.url, statuses=(0, 1)),
            "acs_replication_holdup_start_time_seconds{" in Client(node).get("/metrics").text,
            "Tombstones wait" in node.log.read_text(),
        ]

    with shops(tmp_path, 2, {}) as [a, b]:
        b.stop()
        a.ask("PUT", ORDER, {})
        a.ask("DELETE", ORDER)
        eventually("the member is missed", lambda: a.info()["collection"]["held_up_by"])
        assert not any(warnings(a))
        a.stop()
        a.settings["node"]["database"] |= SHORT
        a.start_ready()
        eventually("all warnings show", lambda: all(warnings(a)))


def test_a_drop_frees_disk_space_while_its_tombstones_stay(tmp_path: pathlib.Path) -> None:
    def size(node: Node) -> int:
        return sum(path.stat().st_size for path in node.database.parent.glob(f"{node.database.name}*"))

    with shops(tmp_path, 1, {}) as [node]:
        Client(node).load("drafts", [{"id": str(number), "memo": "x" * 2_000} for number in range(1_500)])
        assert size(node) > 3_000_000
        run(executable(), "drop", "--collection", "drafts", "--yes", "--url", node.url)
        eventually("the file shrinks", lambda: size(node) < 1_000_000)
        assert node.info()["collection"]["tombstones"] >= 1_500
