"""What writes with a key have replaced is only an aid: it stays within its size, and its damage stops nothing."""

import uuid

import pytest
from harness.clients import Client, cluster
from harness.files import await_sound, execute, query
from harness.nodes import Node, await_settled, executable, run

DECLARATIONS = {"collections": {"notes": {"fields": {"text": "string"}}}}
MAX_BYTES: int = 64 << 20
PAGE_BYTES: int = 4_096
TIMES: str = "SELECT time FROM acs_displaced ORDER BY time"


def rewrite(node: Node, count: int) -> None:
    """Each write but the first of all displaces 10 kB."""
    for _ in range(count):
        key = str(uuid.uuid4())
        answer = Client(node).send("PUT /api/notes/a", {"text": key.ljust(10_000, "x")}, {"Idempotency-Key": key})
        assert answer.status in (200, 201), answer.text


def test_the_size_is_bounded_after_the_clock_has_gone_back():
    with cluster(2, DECLARATIONS) as nodes:
        node = nodes[0]
        await_settled(nodes)
        rewrite(node, 3)
        first, last = query(node.database, TIMES)
        # The last one was written an hour ahead, and has nearly filled the table.
        change = f"time = time + (3600000 << 16), total = total + {MAX_BYTES - 35_000}"
        execute(node.database, f"UPDATE acs_displaced SET {change} WHERE time = {last}")
        rewrite(node, 1)
        assert first in query(node.database, TIMES)
        rewrite(node, 2)
        assert first not in query(node.database, TIMES)


@pytest.mark.parametrize("is_written", [False, True], ids=["idle", "written"])
def test_a_damaged_page_costs_only_the_versions(is_written):
    with cluster(2, DECLARATIONS) as nodes:
        node = nodes[0]
        await_settled(nodes)
        rewrite(node, 3)
        node.stop()
        [root] = query(node.database, "SELECT rootpage FROM sqlite_schema WHERE name = 'acs_displaced'")
        with node.database.open("r+b") as file:
            file.seek((root - 1) * PAGE_BYTES)
            file.write(bytes(PAGE_BYTES))
        assert "acs_displaced); a node empties it" in run(executable(), "check", node.database, statuses=(1,))
        node.start_ready()
        if is_written:
            rewrite(node, 2)
        await_sound(node.database)
        rewrite(node, 1)
        assert query(node.database, TIMES)
