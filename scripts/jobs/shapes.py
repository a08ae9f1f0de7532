"""The records of the jobs: three shapes from a seeded generator, and those of a CSV file."""
import csv
import gzip
import random
import re
import uuid
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from rivals.processes import Failure

Value = str | int | float | None
COLLECTION: str = "items"
STATUSES: list[str] = ["new", "paid", "packed", "sent", "returned"]
WIDE_FIELD_COUNT: int = 100
LONG_TEXT_BYTES: int = 8_000


@dataclass(frozen=True)
class Shape:
    name: str
    # The type of each field.
    fields: Mapping[str, str]
    # Each row has its id, and then the fields.
    rows: Sequence[Sequence[Value]]
    indexes: Sequence[Sequence[str]] = ()
    search: Sequence[str] = ()

    @property
    def edited(self) -> str:
        """The field that the jobs change: the first integer without an index."""
        indexed = {name for index in self.indexes for name in index}
        return next(name for name, kind in self.fields.items() if kind == "integer" and name not in indexed)

    def tenth(self) -> "Shape":
        return replace(self, rows=self.rows[:len(self.rows) // 10])

    def declaration(self) -> dict[str, Any]:
        lists = {"indexes": [list(index) for index in self.indexes], "search": list(self.search)}
        return {"fields": dict(self.fields), "history": "7d", **{key: items for key, items in lists.items() if items}}

    def with_edits(self, step: int) -> list[Sequence[Value]]:
        """All rows, of which one in `step` has another value in the field `edited`."""
        place = list(self.fields).index(self.edited) + 1
        return [[*row[:place], -1 - number, *row[place + 1:]] if number % step == 0 else row
                for number, row in enumerate(self.rows)]

    def write_csv(self, path: Path, rows: Iterable[Sequence[Value]]) -> Path:
        with path.open("w", newline="", encoding="utf-8") as file:
            csv.writer(file).writerows([["id", *self.fields], *rows])
        return path


def narrow(count: int) -> Shape:
    """Orders with random ids, three indexes and a search."""
    chance = random.Random(1)
    words = _words(chance)
    rows: list[list[Value]] = [
        [str(uuid.UUID(int=chance.getrandbits(128), version=4)), f"customer-{chance.randrange(5_000)}",
         chance.choice(STATUSES), chance.randrange(20_000), chance.randrange(1, 10),
         f"2026-{chance.randrange(1, 13):02}-{chance.randrange(1, 29):02}T{chance.randrange(24):02}:00:00.000Z",
         " ".join(chance.choices(words, k=4))]
        for _ in range(count)
    ]
    fields = {"customer": "string", "status": "string", "amount": "integer", "quantity": "integer",
              "placed": "timestamp", "note": "string"}
    return Shape("narrow", fields, rows, [["customer"], ["status", "placed"], ["amount"]], ["note"])


def wide(count: int) -> Shape:
    """Integers and short texts in turns."""
    chance = random.Random(2)
    words = _words(chance)
    fields = {f"field_{place}": "string" if place % 2 else "integer" for place in range(WIDE_FIELD_COUNT)}

    def value(kind: str) -> Value:
        return chance.choice(words) if kind == "string" else chance.randrange(100_000)

    return Shape("wide", fields, [[f"w{number:08}", *map(value, fields.values())] for number in range(count)])


def long(count: int) -> Shape:
    """Articles with a search."""
    chance = random.Random(3)
    words = _words(chance)
    rows: list[list[Value]] = [
        [f"a{number:08}", " ".join(chance.choices(words, k=5)), chance.randrange(1_000),
         " ".join(chance.choices(words, k=LONG_TEXT_BYTES // 5))[:LONG_TEXT_BYTES].strip()]
        for number in range(count)
    ]
    return Shape("long", {"title": "string", "views": "integer", "body": "string"}, rows, search=["title", "body"])


# Each shape with the number of narrow records that cost about as much as one of its own.
SHAPES: dict[str, tuple[Callable[[int], Shape], int]] = {"narrow": (narrow, 1), "wide": (wide, 10), "long": (long, 30)}


def from_file(path: Path) -> Shape:
    """A CSV file in UTF-8 with a header, perhaps compressed by gzip. Without a column `id`, the rows get numbers."""
    try:
        with (gzip.open if path.suffix == ".gz" else open)(path, "rt", encoding="utf-8-sig", newline="") as file:
            header, *lines = [line for line in csv.reader(file) if line]
        names = [re.sub(r"[^a-z0-9]+", "_", name.lower()).strip("_") for name in header]
        columns = dict(zip(names, zip(*lines, strict=True), strict=True))
    except (ValueError, csv.Error, EOFError) as error:
        raise Failure(f"{path} is no table with a header and rows of equal length: {error}") from error
    ids = columns.pop("id", None) or [str(number) for number in range(len(lines))]
    columns.pop("created_at", None)
    typed = {name: _typed(cells) for name, cells in columns.items()}
    if not any(kind == "integer" for kind, _ in typed.values()):
        typed["row_number"] = ("integer", list(range(len(lines))))
    rows = list(zip(ids, *(values for _, values in typed.values()), strict=True))
    return Shape(path.name.partition(".")[0], {name: kind for name, (kind, _) in typed.items()}, rows)


def _typed(cells: Sequence[str]) -> tuple[str, list[Value]]:
    whole = r"-?(0|[1-9][0-9]{0,14})"
    if any(cells) and all(re.fullmatch(whole, cell) for cell in cells if cell):
        return "integer", [int(cell) if cell else None for cell in cells]
    if any(cells) and all(re.fullmatch(whole + r"(\.[0-9]+)?", cell) for cell in cells if cell):
        return "number", [float(cell) if cell else None for cell in cells]
    return "string", [cell or None for cell in cells]


def _words(chance: random.Random) -> list[str]:
    def word() -> str:
        return "".join(chance.choice("bcdfghklmnprstvwz") + chance.choice("aeiou") for _ in range(chance.randint(2, 4)))

    return [word() for _ in range(5_000)]
