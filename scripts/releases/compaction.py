"""The compacted sets and counters in the files of a release. `ReleaseTests` goes on from these values."""

import pathlib
import shutil
import tempfile
from typing import Any

from harness.clients import same
from harness.files import query
from harness.nodes import Node, await_equal, await_settled, eventually

COLLECTIONS: dict[str, Any] = {"shops": {"fields": {"visits": "counter", "guests": "set"}}}
KEYS: list[str] = ["north", "recounted"]
QUERIES: list[str] = ["/api/shops?guests:has=ann", "/api/shops?visits:gte=100"]
PENDING: str = """
    UPDATE shops SET visits = visits - 7, guests = '["ann","by SQL"]' WHERE id = 'north';
"""
FORMAT: int = 9
# A sweep drops the entries of a set once 64 can go.
PASSERS: list[str] = [f"passer-{number}" for number in range(100)]
# A sweep adds up all but the last eight of a node's shares, once two can go. Each amount has a process of its own.
AMOUNTS: list[list[int]] = [[1, 2, 3, 600, *[5, -5] * 4], [10, 20, 30, *[7, -7] * 4]]


def patch(node: Node, key: str, **fields: object) -> None:
    node.ask("PATCH", f"/api/shops/{key}", fields)


def is_compacted(file: pathlib.Path) -> bool:
    """Whether both records have a cut and a sum of each node, and lack the dropped entries. See `EntryNote`."""
    records = query(file, "SELECT bytes FROM acs_records WHERE instr(bytes, CAST('shops/' AS BLOB))")
    return len(records) == len(KEYS) and all(
        record.count(b"~guests-") == record.count(b"~visits+") == 2 and b"passer-" not in record for record in records
    )


def write(first: Node, second: Node, executable: str) -> None:
    """Elements pass through the sets. Each node then adds to the counters in processes that are never synced."""
    nodes = [first, second]
    for key in KEYS:
        first.ask("PUT", f"/api/shops/{key}", {"visits": 1_000})
        patch(first, key, guests={"$add": ["ann", "cem", *PASSERS]})
    await_equal(nodes)
    for key in KEYS:
        patch(second, key, guests={"$remove": PASSERS})
        # The latest entry of a set always stays.
        patch(second, key, guests={"$add": ["bob", "日本"]})
    await_settled(nodes)

    for node in nodes:
        node.stop()
    for node, amounts in zip(nodes, AMOUNTS, strict=True):
        for amount in amounts:
            node.start(executable)
            node.await_state("ready")
            same(node.info()["synced"], False, f"whether {node.name} is synced without its peer")
            for key in KEYS:
                patch(node, key, visits={"$add": amount})
            node.stop()
    for node in nodes:
        node.start(executable)
    await_settled(nodes)
    eventually("both nodes have compacted", lambda: all(is_compacted(node.database) for node in nodes))
    # An assignment stores the sums that it has seen.
    patch(second, "recounted", visits=50, guests=["ann", "dan"])
    await_equal(nodes)


def write_alone(first: Node) -> None:
    """Leaves changes of the compacted values in the log of the database."""
    patch(first, "north", visits={"$add": 1}, guests={"$add": ["eva"], "$remove": ["cem"]})
    patch(first, "recounted", visits={"$add": 3})
    shown = [[shop["visits"], shop["guests"]] for shop in first.ask("GET", "/api/shops?sort=id")]
    same(shown, [[1_667, ["ann", "bob", "eva", "日本"]], [53, ["ann", "dan"]]], "the shops")


def check(folder: pathlib.Path) -> None:
    """Reads a copy, since SQLite leaves files beside a database."""
    with tempfile.TemporaryDirectory(prefix="acs-compaction-") as name:
        copy = shutil.copytree(folder, pathlib.Path(name, "files"))
        for kind in ["stopped", "killed", "pending", "backup"]:
            file = pathlib.Path(copy, f"{kind}.db")
            same(query(file, "PRAGMA user_version"), [FORMAT], f"the format of {file.name}")
            same(is_compacted(file), True, f"whether {file.name} has compacted records")
