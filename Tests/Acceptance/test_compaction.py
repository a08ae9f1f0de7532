"""Sets compact themselves under writes, and no client notices."""

import concurrent.futures
import contextlib
import pathlib
import sqlite3

import pytest
from harness.clients import cluster
from harness.nodes import PATIENCE_SECONDS, Node, await_equal, await_settled, eventually

DECLARATIONS = {"collections": {"shops": {"fields": {"guests": "set"}, "history": "1d"}}}
SHOP = "/api/shops/north"


def edit(node: Node, operation: str, names: list[str]) -> None:
    node.ask("PATCH", f"{SHOP}?create=true", {"guests": {operation: names}})


def pass_through(node: Node, count: int, at_once: int, prefix: str = "guest") -> None:
    for start in range(0, count, at_once):
        for operation in ["$add", "$remove"]:
            edit(node, operation, [f"{prefix}-{number}" for number in range(start, start + at_once)])


def stored_bytes(node: Node) -> int:
    with contextlib.closing(sqlite3.connect(node.database, timeout=PATIENCE_SECONDS)) as database:
        return database.execute("SELECT sum(length(bytes)) FROM acs_records").fetchone()[0]


def test_a_full_set_waits_for_an_absent_replica_and_keeps_its_writes() -> None:
    with cluster(2, DECLARATIONS) as (first, second):
        edit(first, "$add", ["ann"])
        await_settled([first, second])
        first.stop()
        edit(second, "$add", ["bob", "guest-1"])
        second.stop()
        first.start_ready()
        pass_through(first, 4_095, 4_095)
        status, text = first.request("PATCH", SHOP, {"guests": {"$add": ["cleo"]}})
        assert status == 409 and f"start or evict {second.name}" in text.decode()
        second.start()
        await_settled([first, second])
        edit(first, "$add", ["cleo"])
        await_equal([first, second])
        assert second.ask("GET", SHOP)["guests"] == ["ann", "bob", "cleo"]
        assert stored_bytes(second) < 1_000


@pytest.mark.parametrize("stands_alone", [True, False])
def test_a_single_node_compacts_unnoticed(tmp_path: pathlib.Path, stands_alone: bool) -> None:
    node = Node(tmp_path, "alone")
    if stands_alone:
        del node.settings["cluster"], node.settings["node"]["transport"]
    node.settings.update(DECLARATIONS)
    names = [f"guest-{number:03}" for number in range(200)]
    node.settings["node"]["database"]["tombstone_retention"] = "1s"
    with node, node.running():
        if not stands_alone:
            await_settled([node])
        edit(node, "$add", names)
        _, headers, _ = node.exchange("PATCH", SHOP, {"guests": {"$remove": names[1:]}})
        eventually("the set is compacted", lambda: stored_bytes(node) < 1_000)
        assert node.exchange("GET", SHOP)[1]["ETag"] == headers["ETag"]
        _, before = node.ask("GET", f"{SHOP}/history")
        assert node.exchange("PATCH", SHOP, {"guests": ["ann"]}, {"If-Match": headers["ETag"]})[0] == 200
        node.ask("POST", f"{SHOP}/undo", {"to": before["at"]})
        assert node.ask("GET", SHOP)["guests"] == names


def test_a_set_near_its_record_size_does_not_wait_for_the_retention() -> None:
    shops = {"fields": {"guests": "set"}, "limits": {"record_size": "4KiB"}}
    with cluster(2, {"collections": {"shops": shops}}) as nodes:
        edit(nodes[0], "$add", ["ann"])
        await_settled(nodes)
        pass_through(nodes[0], 300, 300)
        await_equal(nodes)
        eventually("the set is compacted", lambda: all(stored_bytes(node) < 1_000 for node in nodes))
        assert [node.ask("GET", SHOP)["guests"] for node in nodes] == [["ann"], ["ann"]]


@pytest.mark.exhaustive
def test_twenty_thousand_elements_pass_through_a_set() -> None:
    with cluster(2, DECLARATIONS) as nodes, concurrent.futures.ThreadPoolExecutor() as pool:
        edit(nodes[0], "$add", ["ann"])
        await_settled(nodes)
        list(pool.map(lambda node: pass_through(node, 10_000, 500, node.name), nodes))
        await_equal(nodes)
        eventually("the sweep compacts the rest", lambda: all(stored_bytes(node) < 50_000 for node in nodes))
        assert [node.ask("GET", SHOP)["guests"] for node in nodes] == [["ann"], ["ann"]]
