"""A client that changes the counter and the set of one large record, on all nodes of a cluster."""

import base64
import collections
import random

from .nodes import NO_ANSWER, Node, require


class TallyClient:
    """Changes of the set carry a token, so each follows the one before. Increments carry none, and may overlap."""

    KINDS: list[str] = ["an increment", "a change of a set"]
    PATH: str = "/api/pages/tally"
    TEXT: str = base64.b85encode(random.Random(1).randbytes(12_800)).decode()
    # The names repeat, since releases up to 0.5.0 let only 4,096 pass through a set.
    NAME_COUNT: int = 50
    PRESENT_COUNT: int = 10

    def __init__(self, nodes: list[Node]) -> None:
        self.nodes = nodes
        self.random = random.Random(1)
        # By the name of the node and the kind.
        self.acknowledged: collections.Counter[tuple[str, str]] = collections.Counter()
        self.headers: dict[str, str] = {}
        self.count = 0
        self.views = 0
        self.tags: set[str] = set()
        # From writes without an acknowledgement.
        self.doubtful_views = 0
        self.doubtful_tags: set[str] = set()

    def create(self) -> None:
        self.nodes[0].ask("PUT", self.PATH, {"views": 0, "tags": [], "text": self.TEXT})

    def step(self) -> None:
        self.increment(self.random.choice(self.nodes))
        self.change_set(self.random.choice(self.nodes))

    def increment(self, node: Node) -> None:
        try:
            if self.patch(node, "an increment", {"views": {"$add": 1}}, {}):
                self.views += 1
        except NO_ANSWER:
            self.doubtful_views += 1

    def change_set(self, node: Node) -> None:
        added, removed = (f"guest-{(self.count - age) % self.NAME_COUNT}" for age in [0, self.PRESENT_COUNT])
        body = {"tags": {"$add": [added], "$remove": [removed]}}
        try:
            if token := self.patch(node, "a change of a set", body, self.headers):
                self.headers = {"Sync-Token": token}
                self.tags = (self.tags | {added}) - {removed}
                self.count += 1
        except NO_ANSWER:
            self.doubtful_tags |= {added, removed}

    def patch(self, node: Node, kind: str, body: object, headers: dict[str, str]) -> str | None:
        """The write's token; `None`: the node has refused it."""
        try:
            status, answer, content = node.exchange("PATCH", self.PATH, body, headers)
        except ConnectionRefusedError:
            return None
        if status == 503:
            return None
        require(status == 200, f"{node.name} answered {body} with {status}: {content!r}")
        self.acknowledged[node.name, kind] += 1
        return str(answer["Sync-Token"])

    def check(self, node: Node) -> None:
        page = node.ask("GET", self.PATH)
        require(page["text"] == self.TEXT, f"{node.name} has changed the text")
        surplus = page["views"] - self.views
        require(0 <= surplus <= self.doubtful_views, f"{node.name} counts {page['views']} of {self.views} increments")
        wrong = (set(page["tags"]) ^ self.tags) - self.doubtful_tags
        require(not wrong, f"{node.name} shows the set {page['tags']}, which is wrong in {wrong}")
