"""Writes, and parts of writes, that go without a conflict, so that an undo may not know of them."""

import dataclasses
import itertools
from collections.abc import Iterator

from .ideal import Change, Write, first_executions
from .merging import MOST_CHOICES
from .records import EMPTY

# A part of a write is this, or the name of a field, or an element of the set.
DELETE = "delete"


def logs_without_silent_losses(log: list[Write], to: str) -> Iterator[list[Write]]:
    """The writes up to that time, without some parts that have lost to writes after it."""
    early, late = [write for write in log if write.at <= to], [write for write in log if write.at > to]
    pairs = [(write, rival) for write in early for rival in late if write not in rival.seen]
    losses = dict.fromkeys((write, part) for write, rival in pairs for part in silent_parts(write, rival))
    for count in range(1, MOST_CHOICES + 1):
        for chosen in itertools.combinations(losses, count):
            parts = {write: {part for loser, part in chosen if loser is write} for write in early}
            yield rewritten({write: without(write, parts[write]) for write in early if DELETE not in parts[write]})


def logs_with_late_repeats(log: list[Write], to: str) -> Iterator[list[Write]]:
    """The writes up to that time, with the values of some repeats at their own time, as their nodes showed them.

    If that time is still to come, the request is missing. If an evicted node has taken the first execution, so may be
    all else that the repeat's node lacked.
    """
    early = [write for write in log if write.at <= to]
    firsts = {one: first for one, first in first_executions(log).items() if first.at <= to}
    repeats = [one for one, first in firsts.items() if not any({one, first} <= write.seen for write in early)]
    for count in range(1, MOST_CHOICES + 1):
        for chosen in itertools.combinations(repeats, count):
            late = {write: dataclasses.replace(write.change, receipt=None, add=0) for write in chosen}
            missing = {firsts[write] for write in chosen if write.at > to}
            yield rewritten({write: late.get(write, write.change) for write in early if write not in missing})
    for repeat in [one for one in repeats if one.at <= to and firsts[one].is_outside]:
        last = [write for write in early if repeat in {write, *write.seen}][-1]
        if all(write.is_outside for write in {*early} - {last, *last.seen}):
            yield [write for write in early if write in {last, *last.seen}]


def rewritten(changes: dict[Write, Change]) -> list[Write]:
    """A log of only these writes, with these changes."""
    copies: dict[Write, Write] = {}
    for write, change in changes.items():
        seen = frozenset(copies[old] for old in write.seen if old in copies)
        includes = frozenset(copies[old] for old in change.includes if old in copies)
        copies[write] = dataclasses.replace(write, change=dataclasses.replace(change, includes=includes), seen=seen)
    return list(copies.values())


def logs_without_forgotten_lives(log: list[Write], to: str) -> Iterator[list[Write]]:
    """The writes up to that time, without a record that a node outside the cluster has created, and deleted later."""
    early = [write for write in log if write.at <= to]
    deleted = [write.seen for write in log if write.at > to and write.is_beyond and write.change.deletes]
    for seen in deleted + [write.seen | {write} for write in log if write.may_be_swept]:
        for create in [write for write in early if write.creates and write.is_beyond and write in seen]:
            if all(write.is_beyond for write in seen if create in write.seen):
                yield [write for write in early if write is not create and create not in write.seen]


def logs_without_rescued_writes(log: list[Write], to: str, rescued_until: int) -> Iterator[list[Write]]:
    """The writes up to that time, without those of an outsider whose record was rescued and not merged."""
    early = [write for write in log if write.at <= to]
    for first in [write for write in early if write.is_beyond and write.number <= rescued_until]:
        lost = {write for write in early if first in {write, *write.seen}}
        if all(write.is_beyond for write in lost):
            yield [write for write in early if write not in lost]


def changed_elements(write: Write) -> dict[str, bool]:
    old, new = set((write.before or EMPTY)["tags"]), set(write.after["tags"])
    return {tag: tag in new for tag in sorted(old ^ new)} | write.change.elements


def silent_parts(write: Write, rival: Write) -> list[str]:
    if write.change.deletes:
        return [DELETE] if rival.change.deletes else []
    kept = rival.after or dict.fromkeys(EMPTY)
    replaced = EMPTY if rival.change.deletes or rival.change.by == "compact" else rival.values
    names = [name for name in write.values if name in replaced and name != "tags"]
    tags = changed_elements(rival).items() if rival.after else []
    return [
        *(name for name in names if name == "expires_at" or write.after[name] == kept[name]),
        *(tag for tag, is_in in changed_elements(write).items() if (tag, is_in) in tags),
    ]


def without(write: Write, parts: set[str]) -> Change:
    if not parts:
        return write.change
    values = {name: value for name, value in write.change.values.items() if name not in {*parts, "tags"}}
    elements = {tag: is_in for tag, is_in in changed_elements(write).items() if tag not in parts}
    return dataclasses.replace(write.change, values=values, elements=elements)
