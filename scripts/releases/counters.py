"""The counters, sets, histories and conflicts in the files of a release. `ReleaseTests` goes on from these values."""

import time
from typing import Any

from harness.nodes import Node, await_equal, await_whole, eventually, require

# The longest history that is allowed. Versions and conflicts stay for a hundred years.
COLLECTIONS: dict[str, Any] = {
    "products": {
        "fields": {"name": "string", "price": "integer", "stock": "counter", "tags": "set"},
        "history": "36500d",
    }
}
KEYS: list[str] = ["chai", "counted", "contested", "dismissed", "withdrawn"]
CONFLICTS: str = "/api/_conflicts?collection=products"
QUERIES: list[str] = ["/api/products?tags:has=black", "/api/products?stock:gte=100&sort=-stock,id"]
PENDING: str = """
    UPDATE products SET stock = stock - 7, tags = '["black","by SQL"]' WHERE id = 'chai';
    UPDATE products SET stock = NULL WHERE id = 'counted';
    INSERT INTO products (id, created_at, stock, tags) VALUES ('inserted', '2026-02-03T04:05:06.789Z', 12, '["b","a"]');
"""


def patch(node: Node, key: str, **fields: object) -> None:
    node.ask("PATCH", f"/api/products/{key}", fields)


def await_conflicts(nodes: list[Node], keys: set[str]) -> None:
    eventually(
        f"the conflicts are those of {sorted(keys)}",
        lambda: all({conflict["id"] for conflict in node.ask("GET", CONFLICTS)} == keys for node in nodes),
    )


def write(first: Node, second: Node, executable: str) -> None:
    """Both nodes write: together, and then each while the other one is down."""
    nodes = [first, second]
    for key in KEYS:
        first.ask("PUT", f"/api/products/{key}", {"name": key.title(), "price": 300, "stock": 100, "tags": ["new"]})
    await_equal(nodes)
    # An undo tells versions apart by their milliseconds.
    time.sleep(0.01)
    patch(second, "counted", stock={"$add": 40})
    patch(second, "chai", stock={"$add": 2}, tags={"$add": ["日本", "sale"]})
    await_equal(nodes)

    second.stop()
    patch(first, "chai", stock={"$add": -20}, tags={"$add": ["black"], "$remove": ["sale"]})
    patch(first, "counted", stock=500)
    for key in ["contested", "dismissed", "withdrawn"]:
        patch(first, key, price=400)
    first.stop()

    second.start(executable)
    second.await_state("ready")
    patch(second, "chai", stock={"$add": -30}, tags={"$add": ["spiced"], "$remove": ["new"]})
    patch(second, "counted", stock={"$add": 3})
    for key in ["contested", "dismissed"]:
        patch(second, key, price=450)
    second.ask("DELETE", "/api/products/withdrawn")

    first.start(executable)
    await_whole(nodes)
    await_conflicts(nodes, {"contested", "dismissed", "withdrawn"})
    second.ask("POST", "/api/_conflicts/dismiss", {"collection": "products", "id": "dismissed", "field": "price"})
    await_conflicts(nodes, {"contested", "withdrawn"})
    await_equal(nodes)


def write_alone(first: Node) -> None:
    """Leaves an increment that the peer lacks, in the log of the database."""
    patch(first, "chai", stock={"$add": 1})
    stocks = [first.ask("GET", f"/api/products/{key}")["stock"] for key in ["chai", "counted"]]
    require(stocks == [53, 503], f"the counters are {stocks}")


def entries(node: Node, opened: str) -> dict[str, list[dict[str, Any]]]:
    """The histories and the conflicts, by their paths. `opened` is a time just before the node's start."""
    lists = {path: node.ask("GET", path) for path in [CONFLICTS, *(f"/api/products/{key}/history" for key in KEYS)]}
    for shown in lists.values():
        for entry in shown:
            # A write by SQL gets its time when a node finds it, so each test sees another one.
            if entry["at"] >= opened:
                del entry["at"]
    return lists
