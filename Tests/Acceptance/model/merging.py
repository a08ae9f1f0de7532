"""What a record may be after writes that have not all seen each other.

Each exception from their plain order is an excuse: a row of differences.md, and the one write that it concerns.
"""

import dataclasses
import itertools
from collections.abc import Iterable, Iterator
from typing import Any

from harness.clients import Record

from .differences import Row
from .ideal import Write
from .records import EMPTY, unexpired
from .rights import OWNERSHIP

Excuse = tuple[Row, Write]
# Where differences.md says "may": what happens to which write.
Choice = tuple[str, Write]
ROWS = {
    "begins anew": Row.WRITTEN_ANEW, "displaces": Row.RESCUED, "is set aside": Row.RESCUED,
    "ends only what it saw": Row.FORGOTTEN_DELETE, "finds no row": Row.RENEWAL,
    "meets an unexpired create": Row.TWO_CREATES, "misses the expiry": Row.LATE_EXPIRY,
    "is swept": Row.FORGOTTEN_DELETE,
}
# A request with a key counts once. These are ways to do so, and no exceptions.
ONCE = ["goes with its twin", "creates at its own time"]
MOST_CHOICES = 4
# The plainest outcome comes first.
COUNTS = range(MOST_CHOICES + 1)


@dataclasses.dataclass
class Outcome:
    # The record, expired or not.
    stored: Record | None
    excuses: set[Excuse]


def outcomes(log: list[Write], rescued_until: int, counts: Iterable[int] = COUNTS) -> Iterator[Outcome]:
    """Those with so many choices. A node has listed the key as rescued after the write `rescued_until`."""
    log = since_last_common_delete(log)
    possible = list(choices(log, rescued_until))
    for count in counts:
        for chosen in itertools.combinations(possible, count):
            yield from outcomes_by(set(chosen), log)


def outcomes_by(chosen: set[Choice], log: list[Write]) -> Iterator[Outcome]:
    # A sweep waits for no outsider, however long deletes are remembered.
    rows = ROWS if any(write.is_beyond for write in log) else ROWS | {"is swept": Row.RENEWAL}
    excuses = {(rows[what], write) for what, write in chosen if what not in ONCE}
    life = last_life(log, chosen, excuses)
    if not life:
        yield Outcome(None, excuses)
        return
    for found in itertools.product(*(candidates(life, name, chosen) for name in EMPTY)):
        values, further = zip(*found, strict=True)
        yield Outcome(dict(zip(EMPTY, values, strict=True)), excuses.union(*further))


def since_last_common_delete(log: list[Write]) -> list[Write]:
    for index, write in reversed(list(enumerate(log))):
        is_common = write.seen.issuperset(log[:index]) and all(write in later.seen for later in log[index + 1 :])
        if is_common and write.change.deletes and write.before:
            return log[index + 1 :]
    return log


def choices(log: list[Write], rescued_until: int) -> Iterator[Choice]:
    for index, write in enumerate(log):
        unseen = [old for old in log[:index] if old not in write.seen]
        is_concurrent = unseen or any(write not in later.seen for later in log[index + 1 :])
        creates = [old for old in unseen if begins(old) or may_begin_anew(old)]
        meets_outsider = any(old.is_outside or write.is_outside for old in creates)
        meets_late = any(old.is_beyond or write.is_beyond for old in creates)
        is_rescued = write.number <= rescued_until
        if write.change.add and any(map(write.is_twin_of, log)):
            yield "goes with its twin", write
        if (first := first_create(write, log)) and not are_plain_creates(first, write, log):
            yield "creates at its own time", write
        if is_concurrent and may_begin_anew(write):
            yield "begins anew", write
        if is_rescued and meets_late and begins(write):
            yield "displaces", write
        if is_rescued and write.is_beyond and write.after:
            yield "is set aside", write
        if begins(write) and any(old.before and old.after and not unexpired(old.after, write.at) for old in unseen):
            yield "misses the expiry", write
        if write.creates and write.stored and any(map(begins, unseen)):
            yield "meets an unexpired create", write
        if meets_late and write.change.deletes:
            yield "ends only what it saw", write
        is_apart = all(old.is_outside for old in {write, *write.seen}) if write.is_outside else meets_outsider
        is_renewed = is_rescued and any(later.is_outside and write not in later.seen for later in log[index + 1 :])
        if is_concurrent and write.may_be_swept and (is_apart or is_renewed):
            yield "is swept", write
        if is_concurrent and write.change.deletes and write.stored and not write.before:
            yield "finds no row", write


def first_create(write: Write, log: list[Write]) -> Write | None:
    """The create that this one repeats on another node."""
    twins = [old for old in log if old.is_twin_of(write) and old.number < write.number and old.creates]
    return twins[0] if twins and write.creates else None


def are_plain_creates(first: Write, repeat: Write, log: list[Write]) -> bool:
    """Whether only edits and deletes of these two have followed. The repeat has to lose to those of the first."""
    later = [write for write in log if write.number > first.number and write is not repeat]
    is_apart = any(begins(write) or may_begin_anew(write) or write.seen.isdisjoint([first, repeat]) for write in later)
    may_end = any(write.is_beyond or write.change.values.get("expires_at") for write in log)
    return repeat.change.by == "api" and not is_apart and not may_end


def begins(write: Write) -> bool:
    return write.creates or write.change.by == "compact"


def may_begin_anew(write: Write) -> bool:
    """Staff's undo does if it goes back across a second create."""
    is_whole = write.change.by == "undo" and not write.change.creator
    return is_whole and bool(write.before and write.after) and sum(map(begins, write.seen)) > 1


def is_anew(write: Write, chosen: set[Choice]) -> bool:
    return write.change.by == "compact" or ("begins anew", write) in chosen


def is_forgotten(write: Write, chosen: set[Choice]) -> bool:
    """Whether a forgotten delete has taken the write along before the other side could see it."""
    deletes = [delete for what, delete in chosen if what == "ends only what it saw"]
    return any(write in delete.seen and write.is_outside == delete.is_outside for delete in deletes)


def last_life(log: list[Write], chosen: set[Choice], excuses: set[Excuse]) -> list[Write]:
    """The writes that show in the record. Adds the repeated creates among them to `chosen`."""
    # Each write with the create that it belongs to.
    life: dict[Write, Write] = {}
    cause = Row.DELETE_WINS
    for write in log:
        end = next(candidates(list(life), "expires_at", chosen))[0]
        has_expired = bool(end) and end <= write.at
        is_alone = (has_expired and ("misses the expiry", write) not in chosen) or ("displaces", write) in chosen
        if ("is set aside", write) in chosen:
            life = {old: create for old, create in life.items() if old not in write.seen}
        elif {("ends only what it saw", write), ("is swept", write)} & chosen:
            life = {old: create for old, create in life.items() if create not in write.seen}
        elif write.change.deletes:
            if write.stored and ("finds no row", write) not in chosen:
                life, cause = {}, Row.DELETE_WINS
        elif is_anew(write, chosen) and is_forgotten(write, chosen):
            life = {old: create for old, create in life.items() if create not in write.seen} | {write: write}
        elif is_anew(write, chosen):
            # It ends the record that its node has, and merges with a later create as any create does.
            born = max(old.number for old in write.seen if old.creates or is_anew(old, chosen))
            later = {old: create for old, create in life.items() if create.number > born and not is_alone}
            excuses |= {(Row.WRITTEN_ANEW, old) for old in life if old not in write.seen}
            life, cause = later | {write: write}, Row.WRITTEN_ANEW
        elif (first := first_create(write, log)) and ("creates at its own time", write) not in chosen:
            if first in life:
                life[write] = write
                chosen.add(("repeats a create", write))
        elif write.creates:
            if ("meets an unexpired create", write) in chosen:
                life = {old: create for old, create in life.items() if create not in write.seen}
            elif is_alone:
                life = {}
            elif write.stored:
                life = {old: create for old, create in life.items() if create.at >= write.stored["expires_at"]}
            if life:
                excuses.add((Row.TWO_CREATES, write))
            life[write] = write
        elif creates := [create for create in life.values() if create in write.seen]:
            life[write] = max(creates, key=lambda create: create.number)
            if has_expired:
                excuses.add((Row.RENEWAL, write))
        else:
            excuses.add((cause, write))
    return list(life)


def written(write: Write, chosen: set[Choice]) -> tuple[Record, Record]:
    """The values that a write names, and those that it replaces."""
    if is_anew(write, chosen):
        return write.after, EMPTY
    if ("repeats a create", write) in chosen:
        return {}, EMPTY
    return write.change.values, write.before or EMPTY


def candidates(life: list[Write], name: str, chosen: set[Choice]) -> Iterator[tuple[Any, set[Excuse]]]:
    """The values that a field may have."""
    if name == "tags":
        yield from (elements(life, chosen, keeps) for keeps in [False, True])
        return
    revivals = [write for write in life if write.creates and write.change.by == "undo" and write.change.creator]
    for sources in itertools.product(*(grants(write, name) for write in revivals if name in OWNERSHIP)):
        yield from latest(sorted({*life, *filter(None, sources)}, key=lambda write: write.number), name, chosen)


def grants(undo: Write, name: str) -> set[Write | None]:
    """A user's undo revives an owner or a team as of the write that gave it. `None` is the user's own create.

    The model does not know that write, so these are the weakest and the strongest one that fit.
    """
    fitting = [old for old in undo.seen if old.after and old.after[name] == undo.after[name]]
    found = [None for old in fitting if old.creates and old.change.creator and old.change.by == "api"]
    found += sorted((old for old in fitting if name in written(old, set())[0]), key=lambda old: old.number)
    return {found[0], found[-1]} if found else {None}


def latest(life: list[Write], name: str, chosen: set[Choice]) -> Iterator[tuple[Any, set[Excuse]]]:
    """The last value that was written, and those that it may have left alone."""
    found: list[Any] = []
    passed: set[Excuse] = set()
    creators = [old.change.creator for old in reversed(life) if old.creates]
    creator = next(filter(None, creators), {})
    for write in [*(write for write in reversed(life) if name in written(write, chosen)[0]), None]:
        values, replaced = written(write, chosen) if write else (EMPTY | creator, EMPTY)
        value, excuses = values[name], set()
        if name == "hits":
            increments = uncounted(life, write, chosen)
            value += sum(other.change.add for other in increments)
            excuses = {(Row.ON_TOP, other) for other in increments if write and other.number < write.number}
        if value not in found:
            found.append(value)
            yield value, passed | excuses
        if not write or values[name] != replaced[name] or (name == "expires_at" and write.change.by == "api"):
            return
        passed = passed | {(Row.EQUAL_VALUE, write)}


def uncounted(life: list[Write], total: Write | None, chosen: set[Choice]) -> list[Write]:
    """The increments that are not a part of the total that this write has set.

    Of twins only one counts. If a delete or a compaction has taken one of them, it may have taken the other too.
    """
    counted = total.seen | total.change.includes if total else frozenset()
    found: list[Write] = []
    for write in life:
        twins = list(filter(write.is_twin_of, life))
        is_once = counted.isdisjoint(twins) and not any(twin in found for twin in twins)
        is_gone = not twins and ("goes with its twin", write) in chosen
        if write.change.add and write not in counted and is_once and not is_gone:
            found.append(write)
    return found


def elements(life: list[Write], chosen: set[Choice], keeps: bool) -> tuple[list[str], set[Excuse]]:
    """`keeps`: an empty set that is written anew leaves unseen elements alone."""
    present: dict[str, bool] = {}
    excuses = set()
    for write in [write for write in life if ("repeats a create", write) not in chosen]:
        values, replaced = written(write, chosen)
        is_whole = is_anew(write, chosen) or (write.change.by == "undo" and write.creates)
        if is_whole and (write.after["tags"] or not keeps):
            present = {}
        if "tags" in values:
            present |= {tag: tag in values["tags"] for tag in set(values["tags"]) ^ set(replaced["tags"])}
            if set(filter(present.get, present)) != set(values["tags"]):
                excuses.add((Row.EQUAL_VALUE, write))
        present |= write.change.elements
    return sorted(filter(present.get, present)), excuses


def undone(then: Record | None, present: Record | None, keeps_expiry: bool) -> Record | None:
    """What an undo to a version gives. Its expiry is final unless the record has outlived it."""
    if then and (keeps_expiry or not unexpired(then)):
        return {**then, "expires_at": present["expires_at"]} if present else None
    return then
