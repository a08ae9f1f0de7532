"""Draws two declarations of a collection and a view that differ in one point."""

import dataclasses
import random
from typing import Any

# What clients write into a field of each type. The first value is the stored one. Each rule below refuses some value.
VALUES: dict[str, list[Any]] = {
    "string": ["ann@example.org", "bob@example.org", "a:b", "https://example.org/a/rather/long/path"],
    "integer": [7, 8, -5, 500],
    "number": [7.5, 8, -5.5, 500.5],
    "boolean": [True, False],
    "timestamp": ["2020-01-02T03:04:05.000Z", "2021-01-02T03:04:05.000Z"],
    "json": [{"a": 1}, [2], "text", 3],
    "counter": [7, 8, -5, 500, {"$add": 1}],
    "set": [["red"], ["blue"], {"$add": ["green"]}],
}
NUMBERS = ["integer", "number", "counter"]
RIGHTS = [
    [], ["public"], ["authenticated"], ["owner"], ["team"], ["till"], ["staff"], ["owner", "staff"], ["team", "till"],
    ["owner", "team"], ["public", "till"], ["staff", "till"],
]  # fmt: skip
SQL = [
    "SELECT id, who, alt, board, crew, note FROM {}",
    "SELECT id, who, alt, board, crew, note, cost FROM {}",
    "SELECT id, who, alt, board, crew, upper(cost) AS note FROM {}",
    "SELECT id, who, alt, board, crew, note FROM {} WHERE who = 'ann'",
    "SELECT * FROM {}",
    "SELECT who AS id, who, group_concat(note) AS note FROM {} WHERE who NOTNULL GROUP BY who",
    "SELECT id, who, alt, board, crew, (SELECT group_concat(cost) FROM {0}) AS note FROM {0}",
]
# The values of each key. `None` leaves the key out. The other names stand for what has no key: whether something is
# declared, and the name of the field under test.
CHOICES: dict[str, list[Any]] = {
    "collection": [True, None],
    "collection.fields": ["x", "renamed", None],
    "collection.indexes": [None, [["note"]], [["who", "cost"]]],
    "collection.ttl": [None, "never", "1h", "30d"],
    "collection.write_concern": [None, "1", "2", "majority", "all"],
    "collection.history": [None, "1h", "7d"],
    "collection.history_size": [None, "1MiB", "2GiB"],
    "collection.access": [True, None],
    "collection.access.read": RIGHTS,
    **{f"collection.access.{verb}": [None, *RIGHTS] for verb in ["write", "create", "update", "delete"]},
    "collection.owner": [None, "who", "alt"],
    "collection.search": [None, True, ["note"], ["note", "cost"]],
    "collection.team": [True, None],
    "collection.team.field": ["board", "crew"],
    "collection.team.claim": ["groups", "units"],
    "collection.key": [None, ["note"], ["cost"], ["note", "cost"]],
    "collection.limits": [True, None],
    "collection.limits.records": [None, 1, 1000],
    "collection.limits.record_size": [None, "1KiB", "64KiB"],
    "collection.limits.writes": [None, "90/d", "1000/d"],
    "field.type": list(VALUES),
    "field.required": [None, True],
    # An index into `VALUES`.
    "field.default": [None, 0, 1],
    "field.min_length": [None, 1, 5],
    "field.max_length": [None, 20, 100],
    "field.enum": [None, VALUES["string"][:2], VALUES["string"]],
    "field.minimum": [None, -10, 0],
    "field.maximum": [None, 100, 1000],
    "field.stored_as": [None, "gone", "unused"],
    "field.format": [None, "email", "uri"],
    # A string gets `user` in its place.
    "field.auto": [None, "updated"],
    "field.write": [None, *RIGHTS],
    "field.references": [None, "people", "firms"],
    "view": [True, None],
    "view.sql": SQL,
    "view.access": [True, None],
    "view.access.read": RIGHTS,
    "view.owner": [None, "who", "alt"],
    "view.team": [True, None],
    "view.team.field": ["board", "crew"],
    "view.team.claim": ["groups", "units"],
}
# The types that take a key, unless all do.
TYPES: dict[str, list[str]] = {
    **{f"field.{key}": ["string"] for key in ["min_length", "max_length", "enum", "format"]},
    "field.minimum": NUMBERS,
    "field.maximum": NUMBERS,
    "field.auto": ["timestamp", "string"],
    "field.references": ["string", "integer"],
}
# Harm hides best in these, so they come more often.
POINTS = [*CHOICES, *["collection", "collection.fields", "collection.ttl", "field.type", "view", "view.sql"] * 2]
PLAIN_FIELDS = dict.fromkeys(["who", "alt", "board", "crew", "note", "cost"], "string")

Draw = dict[str, Any]


@dataclasses.dataclass
class Pair:
    number: int
    point: str
    before: Draw
    after: Draw
    # The records were written under an earlier declaration, with this type of the field and this `ttl`.
    past_type: str
    past_ttl: str | None

    @property
    def name(self) -> str:
        return f"c{self.number}"

    @property
    def view(self) -> str:
        return f"v{self.number}"

    @property
    def past(self) -> dict[str, Any]:
        fields = PLAIN_FIELDS | {"x": self.past_type, "gone": self.past_type}
        return {"collections": {self.name: {"fields": fields, "ttl": self.past_ttl}}, "views": {}}

    def file(self, draw: Draw) -> dict[str, Any]:
        if not draw["collection"]:
            return {"collections": {}, "views": {}}
        collection, field, view = (mapping(draw, part) for part in ["collection", "field", "view"])
        if "default" in field:
            field["default"] = VALUES[field["type"]][field["default"]]
        if "auto" in field and field["type"] == "string":
            field["auto"] = "user"
        name = collection.pop("fields", None)
        if name == "renamed":
            field.setdefault("stored_as", "x")
        collection["fields"] = PLAIN_FIELDS | ({name: field} if name else {})
        if "key" in collection:
            bound = [collection.get("owner"), collection.get("team", {}).get("field")]
            collection["key"] = collection["key"] + [each for each in bound if each]
        view["sql"] = view["sql"].format(self.name)
        return {"collections": {self.name: collection}, "views": {self.view: view} if draw["view"] else {}}


def mapping(draw: Draw, path: str) -> dict[str, Any]:
    keys = {name.rpartition(".")[2]: name for name in draw if name.rpartition(".")[0] == path}
    return {
        key: mapping(draw, name) if subkeys(name) else draw[name]
        for key, name in keys.items()
        if draw[name] is not None
    }


def subkeys(path: str) -> set[str]:
    return {name.rpartition(".")[2] for name in CHOICES if name.rpartition(".")[0] == path}


def draw_pair(number: int, dice: random.Random) -> Pair:
    """The node may refuse its declarations."""
    point = POINTS[number % len(POINTS)]
    before = {name: dice.choice(values) for name, values in CHOICES.items()}
    before["field.type"] = dice.choice(TYPES.get(point, list(VALUES)))
    for name, values in CHOICES.items():
        if before["field.type"] not in TYPES.get(name, VALUES):
            before[name] = None
        elif name != point and None in values and dice.random() < 0.5:
            # Most rules are rare, and what has keys of its own is common.
            before[name] = values[0]
    # The point has to show in the file.
    parts = point.split(".")
    before |= {".".join(parts[:length]): True for length in range(1, len(parts)) if parts[0] != "field"}
    before["collection"] = before["collection"] if point == "collection" else True
    if parts[0] == "field":
        before["collection.fields"] = "x"
    after = before | {point: dice.choice([value for value in CHOICES[point] if value != before[point]])}
    past_type = dice.choice([before["field.type"], before["field.type"], after["field.type"], dice.choice([*VALUES])])
    past_ttl = dice.choice([None, "1h", before["collection.ttl"], before["collection.ttl"]])
    return Pair(number, point, before, after, past_type, past_ttl)
