"""No acknowledged value goes without a trace.

Each is shown, or was replaced by a write that had seen it or by an equal value, or is listed as a conflict or as
rescued, or has expired.
The ledger knows only what clients were told, and which requests had reached each node. A write on a lost disk reaches
none. Even a forced command leaves conflicts or rescued records of what it ends.

Like invariants.py, this must import neither the ideal node nor its merge.
"""

import collections
import dataclasses
import enum
import itertools
from collections.abc import Callable, Collection, Iterable, Iterator

from harness.clients import Record

from .invariants import Breach, Request
from .records import EMPTY, Key, unexpired
from .rights import GUARDED

COUNTER, SET = "hits", "tags"
# The node chooses these.
AUTOMATIC = ["id", "created_at", "expires_at", "changed_by"]


class Fate(enum.Enum):
    """How a value has gone that no write had seen."""

    CONFLICT = "conflict"
    RESCUED = "rescued"
    EXPIRED = "expired"
    EQUAL = "replaced by an equal value"
    EMPTY = "deleted with a count that had come back to 0"
    BEFORE_DROP = "written before a drop that lacked its record"


class RareCase(enum.Enum):
    """The only exceptions, in the words of docs/rare-cases.md."""

    SURVIVOR = "A record that only an absent node has survives a `drop`"
    ASSIGNED_AGAIN = "The nodes may remove that conflict once the counter has the assigned value again"
    SURPLUS_CONFLICT = "a repeat can leave one too many"
    MISCOUNTED = "can be off by an increment"


@dataclasses.dataclass(frozen=True)
class Value:
    """What a request has changed in a field, or in one element of the set."""

    request: Request
    field: str
    # For an element, whether it is in the set.
    content: object
    element: str | None = None
    is_increment: bool = False

    def __str__(self) -> str:
        verb = "+=" if self.is_increment else "=" if self.element is None else f"has {self.element}:"
        return f"{self.field} {verb} {self.content!s:.20} (request {self.request.number} of {self.request.caller})"

    @property
    def is_absence(self) -> bool:
        return self.content is None or (self.field in [SET, COUNTER] and not self.content)

    def is_in(self, content: object) -> bool:
        if self.element is not None:
            return (self.element in (content or [])) == self.content
        # `World.observe` reads a null in this field as its default.
        return (bool(content) if self.field == "banned" else content) == self.content


@dataclasses.dataclass
class Trace:
    """A field's value that a node has listed, after the request with this number."""

    number: int
    fate: Fate
    field: str
    content: object
    is_of_delete: bool = False


def values_of(request: Request) -> Iterator[Value]:
    """A write that repeats what its node shows adds no value, and neither does a default."""
    before = request.before or EMPTY | {"banned": False}
    for field, content in (request.after or {}).items():
        if field in AUTOMATIC or (field in GUARDED and request.is_of_user):
            continue
        if field == SET:
            yield from (Value(request, SET, tag in content, tag) for tag in sorted({*content} ^ {*before[SET]}))
        elif field == COUNTER:
            if content - request.add != before[COUNTER]:
                yield Value(request, COUNTER, content - request.add)
            if request.add:
                yield Value(request, COUNTER, request.add, is_increment=True)
        elif content != before.get(field):
            yield Value(request, field, content)


def standing(requests: frozenset[Request]) -> list[Value]:
    """The values that no write has replaced after it had seen them, or another execution of their request."""
    values = [value for request in sorted(requests, key=lambda one: one.number) for value in values_of(request)]
    ended = {old for one in requests if not one.before or not one.after for old in one.seen}
    replaced: dict[tuple[str, str | None], set[Request]] = collections.defaultdict(set)
    for value in values:
        if not value.is_increment:
            replaced[value.field, value.element] |= value.request.seen
    # Staff's undo also restores a field that its node does not declare, and so does not show.
    for undo in [one for one in requests if one.restores and one.after and not one.is_of_user]:
        for field in {value.field for value in values} - undo.after.keys():
            replaced[field, None] |= undo.seen
    # A repeat may name the value that its node shows. That value then goes with the other execution.
    for repeat in [one for one in requests if len(executions_of(one, requests)) > 1]:
        for part in [*((field, None) for field in repeat.named), *((SET, tag) for tag in repeat.elements)]:
            replaced[part] |= repeat.seen

    def is_replaced(value: Value) -> bool:
        executions = executions_of(value.request, requests)
        return not ended.isdisjoint(executions) or not replaced[value.field, value.element].isdisjoint(executions)

    # An undo may create its record anew, as a compaction does, and what a create leaves out is no value.
    copied = {old for one in requests if one.restores for old in {one, *one.seen}}
    values = [value for value in values if not (value.request in copied and value.is_absence)]
    return [value for value in values if is_first(value.request, requests) and not is_replaced(value)]


def is_first(request: Request, requests: frozenset[Request]) -> bool:
    """A request counts once, so a repeat has no values of its own."""
    return not request.repeats_idle and request.number == min(one.number for one in executions_of(request, requests))


def executions_of(request: Request, requests: frozenset[Request]) -> set[Request]:
    return {one for one in requests if one.receipt == request.receipt} if request.receipt else {request}


def follows(request: Request, other: Request, requests: frozenset[Request]) -> bool:
    """Whether an execution of the one has seen an execution of the other."""
    return any(not one.seen.isdisjoint(executions_of(other, requests)) for one in executions_of(request, requests))


def gives_way_to_equal(value: Value, requests: frozenset[Request]) -> bool:
    """Whether the value can have lost to a version that shows the same, which is no conflict. A delete shows nothing.

    A node may receive each version of the other side by itself, so that one need not be the last. A write that
    has seen it must then have changed the value.
    """
    own, part = value.request, (value.field, value.element)
    apart = requests - executions_of(own, requests)
    apart = {one for one in apart if one not in own.seen and not follows(one, own, requests)}
    # A delete from before the create of its record takes nothing from it.
    creates = [one for one in {own, *own.seen} if one.after and not one.before]
    born = max((min(twin.number for twin in executions_of(one, requests)) for one in creates), default=0)

    def wins(one: Request) -> bool:
        writes_it = value.element in one.elements if value.element else value.field in one.named
        writes_it |= any((other.field, other.element) == part and not other.is_increment for other in values_of(one))
        return one.number > born if not one.after or one.restores else writes_it and one.number > own.number

    def shows_it(one: Request) -> bool:
        return value.is_in((one.after or EMPTY).get(value.field))

    def is_outdated(version: Request) -> bool:
        """What a delete or a new record leaves empty gives way to any create."""
        is_unwritten = value.is_absence and (not version.after or version.restores)
        return is_unwritten or any(not shows_it(one) and follows(one, version, requests) for one in requests)

    winners = set(filter(wins, apart))
    versions = [one for one in apart if shows_it(one) and not winners.isdisjoint({one, *one.seen})]
    return not value.is_increment and any(map(is_outdated, versions))


def is_total_of(total: int, base: Request | None, values: list[Value], requests: frozenset[Request]) -> bool:
    """Whether the total shows these values, as what `base` has left plus increments that it had not seen."""
    past = {base, *base.seen} if base else set()
    # The executions of one request count once.
    increments = {one.receipt or one: one for one in requests - past if one.add}
    needed = [
        increments.pop(name) for name in {one.request.receipt or one.request for one in values if one.is_increment}
        if name in increments and past.isdisjoint(executions_of(increments[name], requests))
    ]
    # An assignment shows as it is if the increments on top of it add up to 0.
    for value in [value for value in values if not value.is_increment and value.content != total]:
        # Another node may have assigned the same value.
        others = past - value.request.seen
        equal = [one for one in others if one.after and one.after[COUNTER] - one.add == value.content]
        if all(sum(one.add for one in needed if not follows(one, assignment, requests)) for assignment in equal):
            return False
    totals = {(base.after[COUNTER] if base else 0) + sum(one.add for one in needed)}
    for request in increments.values():
        totals |= {other + request.add for other in totals}
    return total in totals


class Ledger:
    def __init__(self, fates: collections.Counter[Fate], note_rare_case: Callable[[RareCase, object], None]) -> None:
        self.fates = fates
        self.note_rare_case = note_rare_case
        self.traces: dict[Key, dict[str, Trace]] = collections.defaultdict(dict)
        # What nodes with these requests have shown after they met.
        self.merges: dict[Key, list[tuple[frozenset[Request], Record]]] = collections.defaultdict(list)
        self.gone: set[Value] = set()
        # For each collection, the numbers of its drops and the records that these have deleted.
        self.drops: dict[str, list[tuple[int, set[Key]]]] = collections.defaultdict(list)

    def note_conflict(self, number: int, conflict: Record) -> None:
        key, field, lost = f"{conflict['collection']}/{conflict['id']}", conflict["field"], conflict["lost"]
        trace = Trace(number, Fate.CONFLICT, field, lost, is_of_delete=conflict["kept"] is None)
        self.traces[key].setdefault(f"{field} {conflict['at']} {lost}", trace)

    def note_rescued(self, number: int, key: Key, record: Record) -> None:
        """A rescued record leaves out its nulls."""
        for field, content in (EMPTY | record).items():
            self.traces[key].setdefault(f"{field} {record}", Trace(number, Fate.RESCUED, field, content))

    def judge(self, key: Key, requests: frozenset[Request], found: Record | None) -> None:
        """Nodes with these requests have met, and show `found`."""
        values = [value for value in standing(requests) if value not in self.gone]
        counted = [value for value in values if value.field == COUNTER]
        missing = [value for value in values if value not in counted and not is_shown(value, found)]
        if not shows_count(counted, requests, found):
            missing += counted
        fates = {value: self.fate_of(value, requests, found) for value in missing}
        lost = [value for value in missing if not fates[value] and value not in counted]
        untraced = [value for value in missing if not fates[value] and value in counted]
        if not shows_count(untraced, requests, found):
            lost += [value for value in untraced if not shows_count([value], requests, found)] or untraced
        if lost:
            listed = [(one.fate.value, one.field, f"{one.content!s:.20}") for one in self.traces[key].values()]
            raise Breach(
                f"acknowledged values of {key} are nowhere: {', '.join(map(str, lost))}. "
                f"The nodes show {found}, and list {listed[-12:]}"
            )
        self.gone |= {value for value in missing if fates[value]}
        self.fates.update(filter(None, fates.values()))
        if found:
            self.merges[key].append((requests, found))

    def fate_of(self, value: Value, requests: frozenset[Request], found: Record | None) -> Fate | None:
        executions = executions_of(value.request, requests)
        first = min(one.number for one in executions)
        totals = self.totals_with(value, requests) if value.field == COUNTER else set()
        for trace in self.traces[value.request.key].values():
            if trace.field == value.field and trace.number > first:
                is_total = value.field == COUNTER and (trace.content or 0) in totals
                if is_total or (not value.is_increment and value.is_in(trace.content)):
                    return trace.fate
        key = value.request.key
        if any(first < number and key not in ended for number, ended in self.drops[key.partition("/")[0]]):
            return Fate.BEFORE_DROP
        # A count of 0 is no value, as a null is none.
        later = [one for one in requests if one.after and not executions.isdisjoint({one, *one.seen})]
        last = [one for one in later if not any(one in other.seen for other in later)]
        if value.field == COUNTER and not found and any(one.after[COUNTER] == 0 for one in last):
            return Fate.EMPTY
        if gives_way_to_equal(value, requests):
            return Fate.EQUAL
        has_expired = any(one.after and not unexpired(one.after) for one in requests - value.request.seen)
        if has_expired:
            return Fate.EXPIRED
        short = {total - amount for total in totals for amount in erased_by_repeats(value, requests)}
        for trace in self.traces[key].values():
            if trace.field == COUNTER and trace.is_of_delete and trace.number > first and trace.content in short:
                self.note_rare_case(RareCase.MISCOUNTED, (key, trace.content))
                return trace.fate
        return None

    def totals_with(self, value: Value, requests: frozenset[Request]) -> set[int]:
        """A trace has a counter's total. These are the ones that nodes can have shown which had the value.

        While two sides meet, a node may merge any version of the one with any of the other.
        """
        def on_top(some: Collection[Request], known: Collection[Request]) -> set[int]:
            """What none of their assignments has seen counts on the other side. A repeat may be void."""
            erasers = [resets.intersection(some), (resets - repeats).intersection(some)]
            return {added(news({*some}.difference(*(one.seen for one in by)), known)) for by in erasers}

        executions = executions_of(value.request, requests)
        resets = set(filter(resets_count, requests))
        repeats = {one for one in resets if not is_first(one, requests)}
        shown = [({one, *one.seen}, one.after) for one in requests if one.after]
        shown += self.merges[value.request.key]
        own = [(known, record[COUNTER]) for known, record in shown if not executions.isdisjoint(known)]
        others = [({one, *one.seen}, one.after[COUNTER]) for one in requests if one.after]
        totals = {total for _, total in own}
        for (known, total), (other, its_total) in itertools.product(own, others):
            if executions.isdisjoint(other) and not other <= known:
                totals |= {total + amount for amount in on_top(other, known)}
                # The other side's total has nothing of an assignment on this one.
                totals |= {its_total + amount for amount in on_top(known, other) if value.is_increment}
        return totals


def resets_count(request: Request) -> bool:
    return not request.before or any(one.field == COUNTER and not one.is_increment for one in values_of(request))


def erased_by_repeats(value: Value, requests: frozenset[Request]) -> Iterator[int]:
    """For each repeated assignment under this value, the sum of the increments that only the repeat has seen."""
    resets = {one for one in requests if resets_count(one) and is_first(one, requests)}
    past = {value.request, *value.request.seen}
    for repeat in [one for one in requests if COUNTER in one.named and not is_first(one, requests)]:
        first = min(executions_of(repeat, requests), key=lambda one: one.number)
        is_replaced = any(one is not first and follows(one, repeat, requests) for one in resets & past)
        unseen = news(repeat.seen.difference(*(one.seen for one in resets & repeat.seen)), first.seen)
        if not is_replaced:
            yield added(unseen)


def added(requests: Iterable[Request]) -> int:
    """The executions of one request count once."""
    return sum({one.receipt or one: one.add for one in requests}.values())


def news(requests: Collection[Request], known: Collection[Request]) -> list[Request]:
    """Those of which no execution is known."""
    names = {one.receipt or one for one in known}
    return [one for one in requests if (one.receipt or one) not in names]


def is_shown(value: Value, found: Record | None) -> bool:
    """A node need not declare each field."""
    return bool(found and value.field not in found) or value.is_in((found or {}).get(value.field))


def shows_count(values: list[Value], requests: frozenset[Request], found: Record | None) -> bool:
    if not values or not found:
        return not values
    bases = sorted((one for one in requests if one.after), key=lambda one: -one.number)
    return any(is_total_of(found[COUNTER], base, values, requests) for base in [*bases, None])
