"""A write by SQL counts from its commit on, also while it waits to be taken over."""

import contextlib
import pathlib
import sqlite3
import subprocess
import time
from collections.abc import Iterator
from typing import Any

import pytest
from harness.clients import cluster, same
from harness.nodes import PATIENCE_SECONDS, Node, await_equal, await_settled, eventually, executable, require

DECLARATIONS = {
    "collections": {"stock": {"fields": {"n": "counter"}}, "leases": {"fields": {"holder": "string"}, "ttl": 3600}}
}


@pytest.fixture
def pair() -> Iterator[list[Node]]:
    with cluster(2, DECLARATIONS) as nodes:
        # From the first record on, edits need not wait for the versions of other nodes.
        nodes[0].ask("PUT", "/api/leases/first", {})
        await_settled(nodes)
        yield nodes


def connect(path: pathlib.Path) -> contextlib.closing[sqlite3.Connection]:
    return contextlib.closing(sqlite3.connect(path, timeout=PATIENCE_SECONDS))


def column(node: Node, query: str) -> list[Any]:
    with connect(node.database) as database:
        return [row[0] for row in database.execute(query)]


def insert(node: Node, count: int, then: str = "") -> None:
    """One transaction with so many new rows, and further statements."""
    with connect(node.database) as database:
        database.executescript(f"""BEGIN IMMEDIATE;
            WITH numbers (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM numbers LIMIT {count})
            INSERT INTO stock (id, n) SELECT i, 0 FROM numbers; {then}; COMMIT""")


def test_a_stop_hands_over_or_warns(pair: list[Node]) -> None:
    heir, node = pair
    insert(node, 20_000)
    node.stop()
    [arrived] = column(heir, "SELECT count(*) FROM stock")
    require(arrived == 20_000 or "keep the database" in node.log.read_text(), f"{arrived} rows, and no warning")


@pytest.mark.measured
def test_a_stop_hands_a_small_write_over(pair: list[Node]) -> None:
    heir, node = pair
    insert(node, 10)
    node.stop()
    eventually("the rows have arrived", lambda: column(heir, "SELECT count(*) FROM stock") == [10])


def test_a_sweep_spares_a_lease_that_was_renewed_in_a_stopped_node() -> None:
    with cluster(3, DECLARATIONS) as nodes:
        sweeper, node, third = sorted(nodes, key=lambda each: column(each, "SELECT node_id FROM node")[0] % 2**64)
        # No sweep runs while a replica is down.
        third.stop()
        for key in ["kept", "ended"]:
            sweeper.ask("PUT", f"/api/leases/{key}?ttl=2", {})
        await_equal([sweeper, node])
        node.stop()
        renewal = "UPDATE leases SET expires_at = '2100-01-01T00:00:00.000Z' WHERE id = 'kept'"
        insert(node, 30_000, then=f"DELETE FROM stock; {renewal}")
        third.start_ready()
        # The node returns when the sweep is due: 3 s after the old end.
        time.sleep(5)
        node.start()
        eventually("the sweep has run", lambda: "ended" not in column(sweeper, "SELECT id FROM leases"))
        await_settled(nodes)
        same([column(each, "SELECT id FROM leases") for each in nodes], [["kept"]] * 3, "the leases")


def test_a_dump_in_the_middle_gets_no_second_node(pair: list[Node], tmp_path: pathlib.Path) -> None:
    node, copy = pair[0], tmp_path / "copy.db"
    insert(node, 50_000, then="UPDATE stock SET n = n + 1 WHERE id = '50000'")
    # A write makes the node take over the first part.
    node.add("first part")
    node.kill()
    require(0 < column(node, "SELECT count(*) FROM acs_edits")[0] < 50_000, "the node was not in the middle")
    with connect(node.database) as source, connect(copy) as target:
        target.executescript("\n".join(source.iterdump()))
    done = subprocess.run([executable(), "adopt", copy], capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    require(done.returncode == 1 and "still taking over" in done.stderr, f"the copy was not refused: {done}")
