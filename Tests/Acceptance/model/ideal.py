"""One node as the manual describes it, which also remembers its writes."""

import dataclasses
import datetime
import time
from typing import Any

from harness.clients import Record

from .rights import reaches

# `notes/ann:1` is a collection and an id.
Key = str
KEYS: list[Key] = [f"{table}/{name}" for table in ["notes", "sessions"] for name in ["ann:1", "ann:2", "ben:1"]]
KEYS += ["cards/ann:red:1", "cards/ben:red:1", "cards/ben:blue:1"]
EMPTY: Record = {"author": None, "title": None, "text": None, "hits": 0, "tags": [], "link": None, "expires_at": None}
# Only cards declare these.
EMPTY |= {"board": None, "paid": False}
# The test never writes the same text twice, except by feeding an answer back. So a text names its write.
TEXTS = ["title", "text"]


def keys_of(collection: str) -> list[Key]:
    return [key for key in KEYS if key.startswith(f"{collection}/")]


def now(ahead: float = 0) -> str:
    """A time as nodes spell it. Such texts compare as their times do."""
    moment = datetime.datetime.fromtimestamp(time.time() + ahead, datetime.timezone.utc)
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def fields(record: Record | None) -> Record | None:
    return None if record is None else {name: record.get(name, empty) for name, empty in EMPTY.items()}


def by_key(collection: str, records: list[Record]) -> dict[Key, Any]:
    return {f"{collection}/{record['id']}": fields(record) for record in records}


def texts(record: Record | None) -> set[str]:
    return {record[name] for name in TEXTS if record and record[name]}


def unexpired(record: Record | None, at: str | None = None) -> Record | None:
    return None if record and record["expires_at"] and record["expires_at"] <= (at or now()) else record


@dataclasses.dataclass
class Change:
    """What a request asks for. Unless it deletes, it creates a missing record."""

    values: Record = dataclasses.field(default_factory=dict)
    add: int = 0
    elements: dict[str, bool] = dataclasses.field(default_factory=dict)
    # The guarded fields of a user's new record. They lose to any written value.
    creator: Record = dataclasses.field(default_factory=dict)
    deletes: bool = False
    # One of api, sql, undo, import, compact and drop.
    by: str = "api"
    # The writes whose increments are in the total of an exported record.
    includes: frozenset["Write"] = frozenset()

    def applied(self, record: Record | None) -> Record | None:
        if self.deletes:
            return None
        record = {**(record or EMPTY | self.creator), **self.values}
        elements = dict.fromkeys(record["tags"], True) | self.elements
        return {**record, "hits": record["hits"] + self.add, "tags": sorted(filter(elements.get, elements))}


@dataclasses.dataclass(eq=False, repr=False)
class Write:
    """A change that a node has accepted. Writes never overlap in time."""

    number: int
    at: str
    change: Change
    # The writes to this key that the node had, and its record, expired or not.
    seen: frozenset["Write"]
    stored: Record | None
    # The node was evicted, or had not joined.
    is_outside: bool
    # It is the last write of a record that its node may have swept before it joined.
    may_be_swept: bool = False

    @property
    def before(self) -> Record | None:
        return unexpired(self.stored, self.at)

    @property
    def after(self) -> Record | None:
        return self.change.applied(self.before)

    @property
    def creates(self) -> bool:
        return not self.before and not self.change.deletes


class Ideal:
    def __init__(self, *sources: "Ideal") -> None:
        """A node with the writes of all sources. It takes each record from the one with the most writes to it."""
        self.writes: dict[Key, frozenset[Write]] = {
            key: frozenset().union(*(source.writes[key] for source in sources)) for key in KEYS
        }
        self.stored: dict[Key, Record | None] = {
            key: max(sources, key=lambda source: len(source.writes[key])).stored[key] if sources else None
            for key in KEYS
        }
        # The key, field, time and origin of each dismissed conflict.
        self.dismissed: set[tuple[str, ...]] = set().union(*(source.dismissed for source in sources))
        # The records of entries.py.
        self.entries: dict[Key, Record] = {}
        for key, entry in [item for source in sources for item in source.entries.items()]:
            other = self.entries.get(key, entry)
            self.entries[key] = {name: max(value, other[name]) for name, value in entry.items()}

    def take(self, key: Key, write: Write) -> None:
        self.writes[key] |= {write}
        # The delete of an expired record may have left its row.
        if write.before or write.after:
            self.stored[key] = write.after

    def record(self, key: Key) -> Record | None:
        return unexpired(self.stored[key])

    def records(self, collection: str, caller: str = "office") -> dict[Key, Record]:
        found = {key: self.record(key) for key in keys_of(collection)}
        return {key: record for key, record in found.items() if reaches(caller, "read", collection, record)}

    def log(self, key: Key) -> list[Write]:
        return sorted(self.writes[key], key=lambda write: write.number)

    def kept(self, key: Key) -> list[Write]:
        """The writes that no drop has purged."""
        purged = {old for write in self.writes[key] if write.change.by == "drop" for old in write.seen}
        return [write for write in self.log(key) if write not in purged]

    def kept_texts(self, key: Key) -> set[str]:
        return {text for write in self.kept(key) for text in texts(write.after)}

    def concurrent(self, key: Key) -> set[Write]:
        log = self.log(key)
        pairs = [(old, new) for index, new in enumerate(log) for old in log[:index] if old not in new.seen]
        return {write for pair in pairs for write in pair}
