"""Increments count once after a disk was copied or put back. Nodes that never run together stand for a partition."""

import contextlib
import pathlib
import shutil
from collections.abc import Iterator

import pytest
from harness.files import query
from harness.nodes import Node, await_settled, eventually, executable, start_cluster

TEA = "/api/products/tea"


@pytest.fixture
def nodes(tmp_path: pathlib.Path) -> Iterator[list[Node]]:
    with contextlib.ExitStack() as ends:
        nodes = [ends.enter_context(Node(tmp_path, name)) for name in ["office", "north", "south"]]
        for node in nodes:
            node.settings["collections"] = {
                "products": {"fields": {"sold": "counter"}},
                "markers": {"fields": {"note": "string"}, "ttl": "1s"},
            }
        yield nodes


def found(nodes: list[Node]) -> None:
    start_cluster(nodes, executable())
    for node in nodes:
        node.settings["cluster"]["join_timeout"] = 0.3
    nodes[0].ask("PUT", TEA, {})
    await_settled(nodes)


def sell(node: Node, amount: int, options: str = "") -> None:
    node.ask("PATCH", TEA + options, {"sold": {"$add": amount}})


def sold(nodes: list[Node]) -> int:
    await_settled(nodes)
    return int(nodes[0].ask("GET", TEA)["sold"])


def await_sweep(nodes: list[Node]) -> None:
    """A sweep removes what has expired, and then adds up older shares. The marker expires after all sales so far."""

    def stored() -> int:
        return sum(int(query(node.database, "SELECT count(*) FROM markers")[0]) for node in nodes)

    nodes[0].ask("POST", "/api/markers?w=all", {})
    eventually("a sweep has removed the marker", lambda: stored() == 0)
    await_settled(nodes)


def swap_disk(node: Node, image: pathlib.Path) -> None:
    """Stops the node. Its file and the image change places."""
    node.stop()
    spare = node.database.rename(image.with_suffix(".spare"))
    image.rename(node.database)
    spare.rename(image)


def make_image(node: Node) -> pathlib.Path:
    node.stop()
    image = shutil.copy(node.database, node.database.with_suffix(".image"))
    node.start_ready()
    return pathlib.Path(image)


def test_a_reverted_disk_that_is_synced_erases_nothing(nodes: list[Node]) -> None:
    office, north, south = nodes
    found(nodes)
    sell(office, 5, "?w=all")
    images = [make_image(node) for node in [office, north]]
    await_settled(nodes)
    south.stop()
    sell(office, 1_000, "?w=majority")
    # The images prove each other complete, while north's real disk is away.
    for node, image in zip([office, north], images, strict=True):
        swap_disk(node, image)
    for node in nodes:
        node.start()
    await_settled(nodes)
    sell(office, 1, "?w=all")
    swap_disk(north, images[1])
    north.start_ready()
    assert sold(nodes) == 1_006


def test_two_clones_that_sell_apart_count_each_sale(nodes: list[Node]) -> None:
    pair = office, till = nodes[:2]
    found(pair)
    image = make_image(till)
    await_settled(pair)
    office.kill()
    sell(till, 5)
    swap_disk(till, image)
    office.start_ready()
    till.start_ready()
    await_settled(pair)
    sell(till, 30, "?w=all")
    swap_disk(till, image)
    till.start_ready()
    assert sold(pair) == 35


@pytest.mark.extended
def test_a_clone_counts_after_its_twin_has_started_several_times(nodes: list[Node]) -> None:
    pair = office, till = nodes[:2]
    found(pair)
    image = make_image(till)
    await_settled(pair)
    office.kill()
    sell(till, 1_000)
    swap_disk(till, image)
    office.start_ready()
    for _ in range(5):
        till.start_ready()
        sell(till, 1, "?w=all")
        await_sweep(pair)
        till.stop()
    till.start_ready()
    swap_disk(till, image)
    till.start_ready()
    assert sold(pair) == 1_005


def test_the_shares_of_a_lone_node_are_added_up(nodes: list[Node]) -> None:
    def size() -> int:
        return int(query(node.database, "SELECT length(bytes) FROM acs_records")[0])

    node = nodes[0]
    del node.settings["cluster"], node.settings["node"]["transport"]
    sizes = []
    for _ in range(16):
        node.start_ready()
        sell(node, 1, "?create=true")
        sizes.append(size())
        node.stop()
    node.start_ready()
    sell(node, 1)
    eventually("the record shrinks", lambda: size() < sizes[0] + 12 * (sizes[1] - sizes[0]))
    assert node.ask("GET", TEA)["sold"] == 17
