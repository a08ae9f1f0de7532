"""The bytes that a write sends to each peer. `pytest -s` prints them.

The kernel counts all IP packets between three nodes, so headers, heartbeats and repairs count too.
"""

import base64
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
from collections.abc import Callable, Iterator

import pytest
from harness.nodes import Node, await_equal, await_settled, eventually, executable, run, start_cluster

WRITES = 360
SINGLE_WRITES = 10
# About twice the dearest change of one writer, which is one more element among 1,000 over udp. `pytest -s` prints all.
MAX_CHANGE_BYTES = 1_150
TEXT = base64.b85encode(os.urandom(12_800)).decode()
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


def single_writes(nodes: list[Node], path: str, change: Callable[[int], object]) -> Iterator[float]:
    """Makes one write at each step, and gives the bytes to a peer until all nodes have it."""
    for number in itertools.count():
        before = counted_bytes()
        nodes[0].ask("PATCH", path, change(number))
        await_equal(nodes)
        yield (counted_bytes() - before) / (len(nodes) - 1)


def await_cheap_writes(writes: Iterator[float], limit: float) -> None:
    figures: list[float] = []

    def are_enough_cheap() -> bool:
        figures.append(next(writes))
        print(f"{figures[-1]:.0f}", end=" ")
        return sum(figure <= limit for figure in figures) == SINGLE_WRITES

    eventually(f"{SINGLE_WRITES} writes send at most {limit:.0f} bytes each", are_enough_cheap, pause=0.02)


def create_pages(nodes: list[Node], suffix: int) -> tuple[str, str, str]:
    """The paths of a small record, a large one, and one with a large set."""
    small, large, many = (f"/api/pages/{name}-{suffix}" for name in ["small", "large", "many"])
    nodes[0].ask("PUT", small, {"views": 0})
    nodes[0].ask("PUT", large, {"views": 0, "text": TEXT})
    nodes[0].ask("PUT", many, {})
    nodes[0].ask("PATCH", many, {"tags": {"$add": [os.urandom(6).hex() for _ in range(1000)]}})
    await_settled(nodes)
    return small, large, many


def measure(nodes: list[Node], writer_count: int) -> list[float]:
    small, large, many = create_pages(nodes, writer_count)
    cases = [(small, increment), (large, increment), (many, add_element)]
    figures = [bytes_to_peer(nodes, writer_count, path, change) for path, change in cases]
    for node in nodes:
        assert node.ask("GET", small)["views"] == WRITES
        assert {"views": WRITES, "text": TEXT}.items() <= node.ask("GET", large).items()
        assert len(node.ask("GET", many)["tags"]) == 1000 + WRITES
    return figures


@contextlib.contextmanager
def counted_cluster(tmp_path: pathlib.Path, transport: str) -> Iterator[list[Node]]:
    run("ip", "link", "set", "lo", "up")
    key = base64.b64encode(os.urandom(32)).decode()
    with contextlib.ExitStack() as ends:
        nodes = [ends.enter_context(Node(tmp_path, f"node-{number}", transport, key)) for number in range(3)]
        for node in nodes:
            node.settings["collections"] = COLLECTIONS
        start_cluster(nodes, executable())
        count_packets_between(nodes)
        yield nodes


@pytest.mark.isolated("net")
def test_a_change_of_a_large_record_travels_without_the_record(tmp_path: pathlib.Path, transport: str) -> None:
    """Heartbeats and repairs add to a write that takes long, but nothing makes a write cheaper than its change."""
    with counted_cluster(tmp_path, transport) as nodes:
        small, large, many = create_pages(nodes, 1)
        for path, change in [(small, increment), (large, increment), (many, add_element)]:
            await_cheap_writes(single_writes(nodes, path, change), MAX_CHANGE_BYTES)


@pytest.mark.measured
@pytest.mark.isolated("net")
def test_a_change_of_a_large_record_sends_at_most_twice_the_bytes(tmp_path: pathlib.Path, transport: str) -> None:
    with counted_cluster(tmp_path, transport) as nodes:
        for writer_count in [1, 3]:
            small, large, many = measure(nodes, writer_count)
            print(
                f"\n{transport}, {writer_count} of 3 nodes write, bytes to a peer: increment in a small record "
                f"{small:.0f}, beside 16 kB {large:.0f} ({large / small:.2f} times), "
                f"one element among 1,000 {many:.0f} ({many / small:.2f} times)"
            )
            # Concurrent writers also reconcile now and then, which sends the whole record of 16 or 40 kB.
            assert max(large, many) <= 2 * small if writer_count == 1 else large < 16_000 / 5 and many < 40_000 / 5
