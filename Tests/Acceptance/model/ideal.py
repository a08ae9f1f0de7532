"""One node as the manual describes it, which also remembers its writes."""

import collections
import dataclasses
import functools

from harness.clients import Record

from .invariants import Request
from .records import EMPTY, KEYS, Key, keys_of, texts, unexpired
from .rights import reaches

# A caller and an `Idempotency-Key`.
Receipt = tuple[str, str]


@dataclasses.dataclass
class Change:
    """What a request asks for. Unless it deletes, it creates a missing record."""

    values: Record = dataclasses.field(default_factory=dict)
    add: int = 0
    elements: dict[str, bool] = dataclasses.field(default_factory=dict)
    # The guarded fields of a user's new record. They lose to any written value, unless an undo revives them.
    creator: Record = dataclasses.field(default_factory=dict)
    deletes: bool = False
    # A PUT leaves equal values alone.
    is_put: bool = False
    # Staff chooses the expiry with `?ttl` or `expires_at`.
    pins: bool = False
    # One of api, sql, undo, import, compact and drop.
    by: str = "api"
    # The writes whose increments are in the total of an exported record.
    includes: frozenset["Write"] = frozenset()
    # Its caller and `Idempotency-Key`. Two nodes that are apart may each execute such a request.
    receipt: Receipt | None = None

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
    # It was outside for longer than the retention of deletes, or is detached later.
    is_beyond: bool
    node: str
    # It is a repeat, and the nodes that have met its first execution still wait for its node.
    is_away: bool = False
    # It is the last write of a record that its side may have swept before an outsider joined.
    may_be_swept: bool = False

    @property
    def before(self) -> Record | None:
        return unexpired(self.stored, self.at)

    @functools.cached_property
    def after(self) -> Record | None:
        return self.change.applied(self.before)

    @property
    def creates(self) -> bool:
        return not self.before and not self.change.deletes

    @functools.cached_property
    def values(self) -> Record:
        """Those that it writes."""
        kept = self.before if self.change.is_put and self.before else {}
        named = self.change.values.items()
        return {name: value for name, value in named if name == "expires_at" or (name, value) not in kept.items()}

    @functools.cached_property
    def receipts(self) -> set[Receipt]:
        return {old.change.receipt for old in self.seen if old.change.receipt}

    def knows(self, other: "Write") -> bool:
        """Whether it has seen that write, or another execution of its request."""
        return other in self.seen or other.change.receipt in self.receipts

    def is_twin_of(self, other: "Write") -> bool:
        """Whether the two are executions of one request with a key."""
        return other is not self and bool(self.change.receipt) and self.change.receipt == other.change.receipt


def first_executions(log: list[Write]) -> dict[Write, Write]:
    """For each repeat among these writes, the first execution of its request."""
    firsts: dict[Receipt, Write] = {}
    keyed = {write: firsts.setdefault(write.change.receipt, write) for write in log if write.change.receipt}
    return {write: first for write, first in keyed.items() if write is not first}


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
        # For the invariants: the requests that have reached the node, and what it has last shown of other keys.
        self.requests: dict[Key, frozenset[Request]] = collections.defaultdict(frozenset)
        for key, requests in [item for source in sources for item in source.requests.items()]:
            self.requests[key] |= requests
        self.observed: dict[Key, Record | None] = dict(sources[0].observed) if sources else {}
        # The key, field, time and origin of each dismissed conflict.
        self.dismissed: set[tuple[str, ...]] = set().union(*(source.dismissed for source in sources))
        # The requests of repeats.py that the node knows, with the statuses and ids that their executions have got.
        self.receipts: dict[Receipt, frozenset[str]] = {}
        for receipt, answers in [item for source in sources for item in source.receipts.items()]:
            self.receipts[receipt] = answers | self.receipts.get(receipt, frozenset())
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

    def contested(self, key: Key) -> set[Write]:
        """The executions of the requests that are concurrent with another in the history without repeats.

        A repeat from beyond the retention may displace a record, as any create from there may.
        """
        firsts = {one: first for one, first in first_executions(self.log(key)).items() if not one.is_beyond}
        log = [write for write in self.log(key) if write not in firsts]
        pairs = [(old, new) for index, new in enumerate(log) for old in log[:index] if not new.knows(old)]
        found = {write for pair in pairs for write in pair}
        return found | {repeat for repeat, first in firsts.items() if first in found}
