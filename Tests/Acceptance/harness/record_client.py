"""A client that writes records to all nodes of a cluster, and knows what each record must be afterwards."""

import collections
import json
import random
from typing import Any

from .nodes import NO_ANSWER, Node, require

COLLECTIONS: dict[str, Any] = {
    "products": {"fields": {"name": "string", "price": "integer", "details": "json"}, "ttl": "1d"},
    "brief": {"fields": {"name": "string"}, "ttl": "1s"},
}
FIELDS: list[str] = list(COLLECTIONS["products"]["fields"])

# The fields of a record; `None`: there is no such record.
State = dict[str, Any] | None


def state(record: dict[str, Any]) -> State:
    return {name: record[name] for name in FIELDS}


class RecordClient:
    """Creates, changes and deletes records of its own, on any node, and sends its latest token with each request.

    So each node must show the client's last acknowledged write, or refuse to answer. After a write without an
    acknowledgement the client leaves those records alone.
    """

    MAX_LIVING: int = 40
    KINDS: list[str] = ["a new record", "a patch", "a delete of a record", "a batch", "w=majority"]

    def __init__(self, name: str, nodes: list[Node]) -> None:
        self.name, self.nodes, self.random = name, nodes, random.Random(name)
        self.allowed: dict[str, list[State]] = {}
        self.living: list[str] = []
        # By the name of the node and the kind.
        self.acknowledged: collections.Counter[tuple[str, str]] = collections.Counter()
        self.headers: dict[str, str] = {}
        self.count = 0

    def step(self) -> None:
        self.count += 1
        node, choice = self.random.choice(self.nodes), self.random.random()
        # One record of five is too large for a datagram.
        name = "ü" + "日" * (490 if self.count % 5 == 0 else 1)
        fields = {"name": name, "price": self.count, "details": {"tags": [self.name, self.count]}}
        key = f"{self.name}-{self.count}"
        if self.living and (choice >= 0.4 or len(self.living) >= self.MAX_LIVING):
            key = self.living.pop(self.random.randrange(len(self.living)))
            if choice < 0.6:
                patched = {**(self.allowed[key][0] or {}), "price": self.count}
                self.write(node, "a patch", "PATCH", f"/api/products/{key}", {"price": self.count}, {key: patched})
            else:
                self.write(node, "a delete of a record", "DELETE", f"/api/products/{key}", None, {key: None})
        elif choice < 0.2:
            self.write(node, "a new record", "POST", "/api/products", {"id": key, **fields}, {key: fields})
        else:
            after: dict[str, State] = {f"{key}-{part}": fields for part in "ab"}
            requests = [{"method": "PUT", "url": f"/api/products/{key}", "body": fields} for key in after]
            self.write(node, "a batch", "POST", "/api/_batch", {"requests": requests}, after)

    def write(self, node: Node, kind: str, method: str, path: str, body: object, after: dict[str, State]) -> None:
        for key, fields in after.items():
            self.allowed[key] = [*self.allowed.get(key, [None]), fields]
        wants_majority = self.count % 2 == 0
        try:
            query = "?w=majority" if wants_majority else ""
            status, headers, content = node.exchange(method, path + query, body, self.headers)
        except NO_ANSWER:
            return
        if status == 503:
            return
        require(status < 300, f"{node.name} answered {method} of {list(after)} with {status}: {content!r}")
        self.headers = {"Sync-Token": headers["Sync-Token"]}
        self.acknowledged[node.name, kind] += 1
        if wants_majority and status != 202:
            require(int(headers["Sync-Replicas"]) > len(self.nodes) / 2, f"{node.name} took a minority for a majority")
            self.acknowledged[node.name, "w=majority"] += 1
        for key, fields in after.items():
            self.allowed[key] = [fields]
            if fields:
                self.living.append(key)
            self.read(self.random.choice(self.nodes), key)

    def read(self, node: Node, key: str) -> None:
        try:
            status, _, content = node.exchange("GET", f"/api/products/{key}", None, self.headers)
        except NO_ANSWER:
            return
        require(status in [200, 404, 503], f"{node.name} answered a read of {key} with {status}: {content!r}")
        if status != 503:
            self.compare(node, key, state(json.loads(content)) if status == 200 else None)

    def check(self, node: Node) -> None:
        """The node takes the token, and shows the last acknowledged state of each record."""
        status, _, content = node.exchange("GET", "/api/products", None, self.headers)
        require(status == 200, f"{node.name} answered the token of {self.name} with {status}: {content!r}")
        shown = {record["id"]: state(record) for record in json.loads(content)}
        for key in self.allowed:
            self.compare(node, key, shown.get(key))

    def compare(self, node: Node, key: str, shown: State) -> None:
        require(shown in self.allowed[key], f"{node.name} shows {key} as {shown}, expected {self.allowed[key]}")
