"""A till that sends each sale with an `Idempotency-Key`, to a cluster with nodes of two releases."""

import collections
import json
import random
import uuid
from typing import Any

from .clients import Record, same
from .nodes import NO_ANSWER, Node, eventually, require

SHOP: dict[str, Any] = {"goods": {"fields": {"stock": "counter"}}, "sales": {"fields": {"number": "integer"}}}
TEA: str = "/api/goods/tea"
STOCK: int = 1_000_000


class UpgradeTill:
    """A sale creates a record in the books and takes one from the stock."""

    KINDS: list[str] = []

    def __init__(self, nodes: list[Node]) -> None:
        self.nodes = nodes
        self.random = random.Random(1)
        # By the name of the node, and `sale` or `repeat`.
        self.acknowledged: collections.Counter[tuple[str, str]] = collections.Counter()
        self.keys: list[str] = []
        # The id of each sale that a node has acknowledged, by its number.
        self.ids: dict[int, str] = {}

    def create(self) -> None:
        self.nodes[0].ask("PUT", f"{TEA}?w=all", {"stock": STOCK})

    def new_sale(self) -> int:
        self.keys.append(str(uuid.uuid4()))
        return len(self.keys) - 1

    def step(self) -> None:
        """Repeats a sale at once on all nodes, so that some have not heard of it."""
        number = self.new_sale()
        first, *others = self.random.sample(self.nodes, len(self.nodes))
        for node in [first, *others, first]:
            self.send(node, number)

    def send(self, node: Node, number: int) -> bool | None:
        """Whether the answer is a replay; `None`: the node has not acknowledged the sale."""
        requests: list[Record] = [
            {"method": "POST", "url": "/api/sales", "body": {"number": number}},
            {"method": "PATCH", "url": TEA, "body": {"stock": {"$add": -1}}},
        ]
        key = {"Idempotency-Key": self.keys[number]}
        try:
            status, headers, content = node.exchange("POST", "/api/_batch", {"requests": requests}, key)
        except NO_ANSWER:
            return None
        if status == 503:
            return None
        require(status == 200, f"{node.name} answered sale {number} with {status}: {content!r}")
        created, changed = json.loads(content)["responses"]
        same([created["status"], changed["status"]], [201, 200], f"the statuses of sale {number} on {node.name}")
        self.acknowledged[node.name, "repeat" if number in self.ids else "sale"] += 1
        name = created["body"]["id"]
        same(name, self.ids.setdefault(number, name), f"the id of sale {number} on {node.name}")
        return headers["Idempotent-Replayed"] == "true"

    def check(self, node: Node) -> None:
        """The books have each acknowledged sale, and no sale twice. The stock agrees with them."""
        books: list[Record] = []
        while page := node.ask("GET", f"/api/sales?sort=id&id:gt={books[-1]['id'] if books else 0}"):
            books += page
        ids = {sale["number"]: sale["id"] for sale in books}
        same(len(books), len(ids), f"the number of sales on {node.name}")
        same(sorted(self.ids.items() - ids.items()), [], f"the sales that {node.name} has lost")
        eventually(
            f"the stock on {node.name} is short of {len(books)} sales",
            lambda: node.ask("GET", TEA)["stock"] == STOCK - len(books),
        )
