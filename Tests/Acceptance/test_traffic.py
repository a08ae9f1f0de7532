"""The bytes that a write sends to each peer. `pytest -s` prints them.

The kernel counts all IP packets between three nodes, so headers, heartbeats and repairs count too.
"""

import base64
import concurrent.futures
import contextlib
import json
import os
import pathlib
from collections.abc import Callable

import pytest
from harness.nodes import Node, await_equal, await_settled, executable, run, start_cluster

WRITES = 360
COLLECTIONS = {"pages": {"fields": {"views": "counter", "tags": "set", "text": "string"}}}


def increment(_: int) -> object:
    return {"views": {"$add": 1}}


def add_element(number: int) -> object:
    return {"tags": {"$add": [f"new-{number:04}"]}}


def count_packets_between(nodes: list[Node]) -> None:
    ports = "{" + ", ".join(str(node.port) for node in nodes) + "}"
    rules = f"type filter hook input priority 0; tcp sport {ports} accept; tcp dport {ports} accept; counter name peers"
    run("nft", "-f", "-", text=f"table ip test {{\ncounter peers {{}}\nchain arriving {{\n{rules}\n}}\n}}\n")


def counted_bytes() -> int:
    return json.loads(run("nft", "--json", "list counter ip test peers"))["nftables"][-1]["counter"]["bytes"]


def bytes_to_peer(nodes: list[Node], writer_count: int, path: str, change: Callable[[int], object]) -> float:
    """Each writer has a node of its own, and one request under way."""

    def write(index: int) -> None:
        for number in range(index, WRITES, writer_count):
            nodes[index].ask("PATCH", path, change(number))

    before = counted_bytes()
    with concurrent.futures.ThreadPoolExecutor(writer_count) as pool:
        list(pool.map(write, range(writer_count)))
    await_equal(nodes)
    return (counted_bytes() - before) / WRITES / (len(nodes) - 1)


def measure(nodes: list[Node], writer_count: int) -> list[float]:
    small, large, many = (f"/api/pages/{name}-{writer_count}" for name in ["small", "large", "many"])
    text = base64.b85encode(os.urandom(12_800)).decode()
    nodes[0].ask("PUT", small, {"views": 0})
    nodes[0].ask("PUT", large, {"views": 0, "text": text})
    nodes[0].ask("PUT", many, {})
    nodes[0].ask("PATCH", many, {"tags": {"$add": [os.urandom(6).hex() for _ in range(1000)]}})
    await_settled(nodes)
    cases = [(small, increment), (large, increment), (many, add_element)]
    figures = [bytes_to_peer(nodes, writer_count, path, change) for path, change in cases]
    for node in nodes:
        assert node.ask("GET", small)["views"] == WRITES
        assert {"views": WRITES, "text": text}.items() <= node.ask("GET", large).items()
        assert len(node.ask("GET", many)["tags"]) == 1000 + WRITES
    return figures


@pytest.mark.measured
@pytest.mark.isolated("net")
def test_a_change_of_a_large_record_sends_at_most_twice_the_bytes(tmp_path: pathlib.Path, transport: str) -> None:
    run("ip", "link", "set", "lo", "up")
    key = base64.b64encode(os.urandom(32)).decode()
    with contextlib.ExitStack() as ends:
        nodes = [ends.enter_context(Node(tmp_path, f"node-{number}", transport, key)) for number in range(3)]
        for node in nodes:
            node.settings["collections"] = COLLECTIONS
        start_cluster(nodes, executable())
        count_packets_between(nodes)
        for writer_count in [1, 3]:
            small, large, many = measure(nodes, writer_count)
            print(
                f"\n{transport}, {writer_count} of 3 nodes write, bytes to a peer: increment in a small record "
                f"{small:.0f}, beside 16 kB {large:.0f} ({large / small:.2f} times), "
                f"one element among 1,000 {many:.0f} ({many / small:.2f} times)"
            )
            # Concurrent writers also reconcile now and then, which sends the whole record of 16 or 40 kB.
            assert max(large, many) <= 2 * small if writer_count == 1 else large < 16_000 / 5 and many < 40_000 / 5
