"""Creates of one id that meet late, on real nodes. Nodes that never run together stand for a partition."""

import contextlib
import json
import pathlib
import re
from collections.abc import Iterator

import pytest
from harness.nodes import Node, await_equal, await_settled, eventually, executable, run, start_cluster

HOME = "/api/pages/home"


@pytest.fixture
def nodes(tmp_path: pathlib.Path) -> Iterator[list[Node]]:
    with contextlib.ExitStack() as ends:
        nodes = [ends.enter_context(Node(tmp_path, f"node-{number}")) for number in range(3)]
        for node in nodes:
            fields = {"name": "string", "views": "counter", "tags": "set"}
            node.settings["collections"] = {"pages": {"fields": fields, "ttl": "never"}}
            node.settings["node"]["database"] |= {"collection_interval": 1, "tombstone_retention": 1}
            node.settings["cluster"]["join_timeout"] = 1
        yield nodes


def switch(stopped: list[Node], started: list[Node]) -> None:
    for node in stopped:
        node.stop()
    for node in started:
        node.start()
    for node in started:
        node.await_state("ready")


def count(node: Node, views: int, ttl: str = "never", **fields: object) -> None:
    node.ask("PATCH", f"{HOME}?create=true&ttl={ttl}", {"views": {"$add": views}, **fields})


def collect_delete(node: Node, path: str = "/api/pages/other") -> None:
    node.ask("PUT", path, {})
    node.ask("DELETE", path)
    eventually("the delete is collected", lambda: "floor" in node.info()["collection"])


def expect(nodes: list[Node], **fields: object) -> None:
    await_settled(nodes)
    for node in nodes:
        record = node.ask("GET", HOME)
        assert {name: record[name] for name in fields} == fields


def rescued_views(node: Node) -> list[int]:
    lines = run(executable(), "rescued", "list", "--url", node.url).splitlines()
    status = run(executable(), "status", "--url", node.url, statuses=(0, 1))
    assert bool(re.search(r"This node keeps \d+ rescued row", status)) == bool(lines)
    return [json.loads(line)["views"] for line in lines]


def isolate_last(nodes: list[Node]) -> tuple[list[Node], Node]:
    start_cluster(nodes, executable())
    nodes[0].ask("PUT", "/api/pages/first?w=all", {})
    switch(nodes[:2], [])
    return nodes[:2], nodes[2]


@pytest.mark.parametrize("restarts", [False, True])
def test_a_detached_create_merges_with_the_clusters_record(nodes: list[Node], restarts: bool) -> None:
    cluster, lone = nodes[:2], nodes[2]
    start_cluster(cluster, executable())
    count(cluster[0], 1000, name="Home")
    lone.start_ready()
    collect_delete(lone)
    if restarts:
        switch([lone], [lone])
    count(lone, 1)
    cluster[1].ask("PATCH", HOME, {"tags": {"$add": ["later"]}})
    lone.stop()
    run(executable(), "detach", lone.database)
    lone.settings["cluster"]["seeds"] = [cluster[0].address]
    lone.start()
    expect(nodes, views=1001, name="Home", tags=["later"])
    assert [rescued_views(node) for node in nodes] == [[], [], []]


@pytest.mark.parametrize(
    ("deleted", "restarts", "views", "rescued"),
    [("other", False, 341, []), ("other", True, 1, [340]), ("home", False, 1, [340])],
)
def test_an_evicted_nodes_record_is_merged_or_rescued(
    nodes: list[Node], deleted: str, restarts: bool, views: int, rescued: list[int]
) -> None:
    cluster, branch = isolate_last(nodes)
    count(branch, 340)
    switch([branch], cluster)
    run(executable(), "evict", branch.name, "--url", cluster[0].url)
    collect_delete(cluster[0], f"/api/pages/{deleted}")
    if restarts:
        switch(cluster[:1], cluster[:1])
    count(cluster[0], 1)
    # A member that gets the branch's record before this create would rescue it too.
    await_equal(cluster)
    branch.start()
    expect(nodes, views=views)
    assert [rescued_views(node) for node in nodes] == [[], [], rescued]


def test_a_create_after_an_unseen_expiry_begins_anew(nodes: list[Node]) -> None:
    cluster, branch = isolate_last(nodes)
    count(branch, 100, ttl="1s", tags={"$add": ["admin"]})
    eventually("the record expires", lambda: branch.request("GET", HOME)[0] == 404)
    switch([branch], cluster)
    count(cluster[0], 1)
    branch.start()
    expect(nodes, views=1, tags=[])
    assert [rescued_views(node) for node in nodes] == [[], [], []]
