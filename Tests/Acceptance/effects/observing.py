"""What the API does with a collection and its view: who reads which values, which writes pass, when records end."""

import dataclasses
import datetime
import http.client
import json
import math
import re
from typing import Any

from harness.clients import same
from harness.nodes import PATIENCE_SECONDS, Node, require
from test_owners import Login

from .pairs import VALUES, Pair

LOGIN = Login("HS256")
ADMIN, CLIENT, TILL = (f"the-token-of-the-{name}" for name in ["operator", "client", "till"])
# Each is the owner by one field, and in the team by one field and one claim.
OWNERS = {
    "first": {"who": "ann", "alt": "ben", "board": "red", "crew": "blue"},
    "second": {"who": "ben", "alt": "ann", "board": "blue", "crew": "red"},
}
# A batch that ends with this request writes nothing. Its error tells whether the node would have taken the others.
FAILING = {"method": "PATCH", "url": "/api/people/nobody", "body": {}}
# The targets of references. A node slows down each user without a role that some declaration names.
TARGET = {
    "fields": {"name": "string"}, "access": {"read": ["public"], "write": ["public", "trusted"]},
    "limits": {"writes": "1000000/s"},
}
SHARED = {"people": TARGET, "firms": TARGET}

Request = tuple[str, str, Any]


def tokens() -> dict[str, str | None]:
    return {
        "admin": ADMIN,
        "anonymous": None,
        "client": CLIENT,
        "till": TILL,
        "staff": LOGIN.token("eve", "staff"),
        "ann": LOGIN.token("ann", "trusted", groups=["red"], units=["blue"]),
        "ben": LOGIN.token("ben", "trusted", groups=["blue"], units=["red"]),
        "hasty": LOGIN.token("hasty", "trusted", groups=["red"], units=["red"]),
    }


@dataclasses.dataclass
class Observation:
    # By caller: the record and the value. A value with a mark stands for itself, in whichever row it shows.
    values: dict[str, set[tuple[str, str]]] = dataclasses.field(default_factory=dict)
    # What the admin reads: the record, the field and the value.
    fields: set[tuple[str, str, str]] = dataclasses.field(default_factory=set)
    # The records that a search or an `expand` gives.
    found: dict[str, set[str]] = dataclasses.field(default_factory=dict)
    # By caller and request; 200 if it works.
    statuses: dict[tuple[str, str], int] = dataclasses.field(default_factory=dict)
    # The seconds that a new record gets, and those that each stored one has got. `None`: no create works.
    life: float | None = None
    lives: dict[str, float] = dataclasses.field(default_factory=dict)
    is_confirmed: bool = True
    # Whether an update stores the value that it names, and whether `$add` adds. `None`: it is refused.
    takes_values: bool | None = None
    adds: bool | None = None


def seconds(start: str, end: str | None) -> float:
    if end is None:
        return math.inf
    return round((datetime.datetime.fromisoformat(end) - datetime.datetime.fromisoformat(start)).total_seconds(), -2)


class Observer:
    """Its clients were written for the first declaration of the pair, and send the same requests after the change."""

    def __init__(self, node: Node, pair: Pair, callers: dict[str, str | None]) -> None:
        self.node, self.pair, self.tokens = node, pair, callers
        self.path = f"/api/{pair.name}"
        self.field = pair.before["collection.fields"]
        self.choices = VALUES[pair.before["field.type"]] if self.field else []
        # What a create needs besides the plain fields.
        self.needed: dict[str, Any] = {}
        self.connection = http.client.HTTPConnection(node.host, node.port, timeout=PATIENCE_SECONDS)

    def send(self, caller: str, method: str, path: str, body: object = None) -> tuple[int, str]:
        token = self.tokens[caller]
        headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
        self.connection.request(method, path, None if body is None else json.dumps(body).encode(), headers)
        answer = self.connection.getresponse()
        text = answer.read().decode()
        require(answer.status < 500, f"{method} {path} got {answer.status}: {text}")
        return answer.status, text

    def store_records(self) -> None:
        value = VALUES[self.pair.past_type][0]
        records: list[Any] = [
            {"id": name, "note": f"mark-note-{name}", "cost": f"mark-cost-{name}", "x": value} | owners
            for name, owners in OWNERS.items()
        ]
        records[0]["gone"] = VALUES[self.pair.past_type][1]
        records.append({"id": "bare", "note": "mark-note-bare", "cost": "mark-cost-bare"})
        same(self.send("admin", "POST", f"/admin/import/{self.pair.name}", {"records": records})[0], 200, "the import")
        self.connection.close()

    def observe(self, is_first: bool) -> Observation:
        seen = Observation()
        if is_first:
            bodies = [{}] + [{self.field: value} for value in self.choices]
            taken = (body for body in bodies if self.attempt("admin", [("POST", "", self.whole("a") | body)]) == 200)
            self.needed = next(taken, {})
        for caller in self.tokens.keys() - {"hasty"}:
            self.read(caller, seen)
            for name, requests in self.writes(caller).items():
                seen.statuses[caller, name] = self.attempt(caller, requests)
        self.query(seen)
        # This probe is costly.
        if self.pair.point.startswith(("collection.access", "collection.limits")):
            burst: list[Request] = [("POST", "", {"note": f"n{n}", "cost": f"c{n}"} | self.needed) for n in range(91)]
            seen.statuses["hasty", "many creates"] = self.attempt("hasty", burst)
        self.write(seen)
        self.connection.close()
        return seen

    def whole(self, text: str) -> dict[str, Any]:
        return {"note": text, "cost": text} | OWNERS["first"] | self.needed

    def attempt(self, caller: str, requests: list[Request]) -> int:
        batch = [
            {"method": method, "url": self.path + path} | ({} if body is None else {"body": body})
            for method, path, body in requests
        ]
        status, text = self.send(caller, "POST", "/api/_batch?w=1", {"requests": [*batch, FAILING]})
        require(status >= 400, f"a batch was written: {text}")
        return 200 if status == 404 and json.loads(text).get("index") == len(batch) else status

    def writes(self, caller: str) -> dict[str, list[Request]]:
        plain = {"note": "new", "cost": "new"} | self.needed
        single: dict[str, Request] = {
            "create": ("POST", "", plain),
            "update": ("PATCH", "/first", {}),
            "delete": ("DELETE", "/first", None),
        }
        for value in self.choices if caller == "admin" else self.choices[1:2]:
            single[f"update to {value}"] = ("PATCH", "/first", {self.field: value})
        if caller in ("admin", "ann", "till"):
            single["create for ann"] = ("POST", "", self.whole("new"))
            for value in self.choices[:2]:
                single[f"create with {value}"] = ("POST", "", self.whole("new") | {self.field: value})
            single["update with a ttl"] = ("PATCH", "/first?ttl=2h", {})
            single["large create"] = ("POST", "", plain | {"cost": "x" * 2_000})
        if caller in ("ann", "staff"):
            own = {"who": "ann", "board": "red"} if caller == "ann" else {"alt": "eve"}
            single["update to one's own"] = ("PATCH", "/second", own)
        if caller == "ann":
            single |= {f"create as {id}": ("PUT", f"/{id}", plain) for id in ["ann:1", "red:1", "ann:red:1"]}
            single |= {f"update of {name}": ("PATCH", "/first", {name: "other"}) for name in OWNERS["first"]}
        batches = {name: [request] for name, request in single.items()}
        if caller == "admin":
            batches["create with an id"] = [("PUT", "/new", self.whole("new"))]
            for name in ["note", "cost"]:
                batches[f"update of {name}"] = [("PATCH", "/first", {name: "other"})]
                batches[f"same {name}"] = [("POST", "", self.whole(text) | {name: "same"}) for text in "ab"]
            batches["same record"] = [("POST", "", self.whole("new"))] * 2
            if self.field:
                batches["update to null"] = [("PATCH", "/first", {self.field: None})]
        return batches

    def read(self, caller: str, seen: Observation) -> None:
        values = seen.values[caller] = set()
        for path in [self.path, f"/api/{self.pair.view}"]:
            status, text = self.send(caller, "GET", path)
            seen.statuses[caller, f"read {path}"] = status
            for row in json.loads(text) if status == 200 else []:
                for name, value in row.items():
                    if name in ("id", "created_at", "expires_at") or value in (None, [], 0) and value is not False:
                        continue
                    marks = re.findall(r"mark-\w+-(\w+)", (shown := json.dumps(value).lower()))
                    if marks:
                        values |= set(zip(marks, re.findall(r"mark-\w+", shown), strict=True))
                    elif row["id"] in (*OWNERS, "bare"):
                        values.add((row["id"], shown))
                    if caller == "admin" and path == self.path:
                        seen.fields.add((row["id"], name, shown))
                if caller == "admin":
                    seen.statuses |= {(caller, f"member {name} of {path}"): 200 for name in row}

    def query(self, seen: Observation) -> None:
        for words in ["note", "cost", "example"]:
            status, text = self.send("admin", "GET", f"{self.path}?q={words}")
            seen.found[words] = {row["id"] for row in json.loads(text)} if status == 200 else set()
        status, text = self.send("admin", "GET", f"{self.path}/first?expand={self.field}")
        seen.statuses["admin", "expand"] = status
        seen.found["expand"] = set(re.findall(r"of-\w+", text))
        seen.statuses["admin", "history"] = self.send("admin", "GET", f"{self.path}/first/history")[0]
        status, text = self.send("admin", "GET", f"/admin/export/{self.pair.name}?hidden=keep")
        for line in text.splitlines() if status == 200 else []:
            row = json.loads(line)
            end = row.get("expires_at") or row.get("_stored", {}).get("hidden", {}).get("_expires")
            seen.lives[row["id"]] = seconds(row["created_at"], end)

    def write(self, seen: Observation) -> None:
        """Really writes a record, and deletes it again."""
        waits = "" if self.pair.point == "collection.write_concern" else "?w=1"
        status, text = self.send("admin", "POST", self.path + waits, self.whole("real"))
        if status >= 300:
            return
        record = json.loads(text)
        seen.is_confirmed, seen.life = status != 202, seconds(record["created_at"], record.get("expires_at"))
        path = f"{self.path}/{record['id']}?w=1"
        for value in self.choices[1:2] + self.choices[-1:]:
            status, text = self.send("admin", "PATCH", path, {self.field: value})
            if status == 200 and "$add" in json.dumps(value):
                seen.adds = json.loads(text)[self.field] != value
            elif status == 200 and seen.takes_values is None:
                seen.takes_values = json.loads(text)[self.field] == value
        same(self.send("admin", "DELETE", path)[0], 204, "the status of a delete")
