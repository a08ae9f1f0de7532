"""The conflicts of one record are found without reading those of the others."""

import contextlib
import time

from harness.clients import Client
from harness.nodes import await_equal
from test_owners import moment
from test_undo import bring_back, products


def patch_all(node, names, body):
    for start in range(0, len(names), 500):
        urls = [f"/api/products/{name}" for name in names[start : start + 500]]
        part = [{"method": "PATCH", "url": url, "body": body} for url in urls]
        node.ask("POST", "/api/_batch", {"requests": part})


@contextlib.contextmanager
def conflicting(count):
    """A node with so many records, which have one conflict each, and a time before those."""
    with products(2) as nodes:
        names = [f"a{number}" for number in range(count)]
        Client(nodes[0]).load("products", [{"id": name, "price": 1} for name in names])
        await_equal(nodes)
        then = moment()
        for node in nodes:
            node.stop()
        for price, node in enumerate(nodes, 2):
            node.start_ready()
            patch_all(node, names, {"price": price})
            node.stop()
        bring_back(nodes, *nodes)
        yield nodes[0], then


def least_seconds(node, then):
    """The shortest time of each kind of request for one record."""
    times = []
    for name in [f"a{number}" for number in range(20)]:
        marks = [time.perf_counter()]
        assert [found["id"] for found in node.ask("GET", f"/api/_conflicts?id={name}")] == [name]
        marks.append(time.perf_counter())
        assert node.ask("POST", f"/api/products/{name}/undo", {"to": then})["price"] == 1
        marks.append(time.perf_counter())
        node.ask("POST", "/api/_conflicts/dismiss", {"collection": "products", "id": name})
        marks.append(time.perf_counter())
        assert node.ask("GET", f"/api/_conflicts?id={name}") == []
        times.append([end - start for start, end in zip(marks, marks[1:], strict=False)])
    return [min(column) for column in zip(*times, strict=True)]


def test_a_request_for_one_record_takes_no_longer_beside_many_conflicts():
    with conflicting(20) as (node, then):
        few = least_seconds(node, then)
    with conflicting(3_000) as (node, then):
        node.stop()
        node.start_ready()
        many = least_seconds(node, then)
        assert len(node.ask("GET", "/api/_conflicts")) == 2_980
    assert all(large < 4 * small + 0.002 for small, large in zip(few, many, strict=True)), (few, many)
