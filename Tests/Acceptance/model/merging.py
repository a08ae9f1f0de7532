"""What a record may be after writes that have not all seen each other.

Each exception from their plain order is an excuse: a row of differences.md, and the one write that it concerns.

A request with a key is one write, its first execution. A repeat only stands for it on another node. It leaves a trace
in no other way than by `overrules`, or by a choice of the row `repeat`.
"""

import collections
import dataclasses
import itertools
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from harness.clients import Record

from .differences import Row
from .ideal import Write, first_executions
from .records import EMPTY, unexpired
from .rights import OWNERSHIP

Excuse = tuple[Row, Write]
# Where differences.md says "may": what happens to which write.
Choice = tuple[str, Write]
ROWS = {
    "begins anew": Row.WRITTEN_ANEW, "displaces": Row.RESCUED, "is set aside": Row.RESCUED,
    "ends only what it saw": Row.FORGOTTEN_DELETE, "finds no row": Row.RENEWAL,
    "meets an unexpired create": Row.TWO_CREATES, "misses the expiry": Row.LATE_EXPIRY,
    "is swept": Row.FORGOTTEN_DELETE, "does its own part": Row.REPEAT, "counts at its own time": Row.REPEAT,
    "gives way to a repeat": Row.REPEAT,
}
MOST_CHOICES = 4
# The plainest outcome comes first.
COUNTS = range(MOST_CHOICES + 1)


@dataclasses.dataclass
class Outcome:
    # The record, expired or not.
    stored: Record | None
    excuses: set[Excuse]


@dataclasses.dataclass
class Case:
    """One way in which a log may have merged."""

    chosen: set[Choice] = dataclasses.field(default_factory=set)
    # For each repeat, the first execution of its request.
    firsts: dict[Write, Write] = dataclasses.field(default_factory=dict)
    # Each PUT that has outlived the repeated create of its record.
    heirs: set[Write] = dataclasses.field(default_factory=set)


def outcomes(log: list[Write], rescued_until: int, counts: Iterable[int] = COUNTS) -> Iterator[Outcome]:
    """Those with so many choices. A node has listed the key as rescued after the write `rescued_until`."""
    log = since_last_common_delete(log)
    possible = list(dict.fromkeys(choices(log, rescued_until)))
    for count in counts:
        for chosen in itertools.combinations(possible, count):
            yield from outcomes_by(set(chosen), log)


def outcomes_by(chosen: set[Choice], log: list[Write]) -> Iterator[Outcome]:
    # A sweep waits for no outsider, however long deletes are remembered.
    rows = ROWS if any(write.is_beyond for write in log) else ROWS | {"is swept": Row.RENEWAL}
    excuses = {(rows[what], write) for what, write in chosen}
    firsts = first_executions(log)
    case = Case(chosen, {one: first for one, first in firsts.items() if ("counts at its own time", one) not in chosen})
    life = last_life(log, case, excuses)
    if not life:
        yield Outcome(None, excuses)
        return
    for found in itertools.product(*(candidates(life, name, case) for name in EMPTY)):
        values, further = zip(*found, strict=True)
        yield Outcome(dict(zip(EMPTY, values, strict=True)), excuses.union(*further))


def since_last_common_delete(log: list[Write]) -> list[Write]:
    for index, write in reversed(list(enumerate(log))):
        is_common = write.seen.issuperset(log[:index]) and all(write in later.seen for later in log[index + 1 :])
        if is_common and write.change.deletes and write.before:
            return log[index + 1 :]
    return log


def choices(log: list[Write], rescued_until: int) -> Iterator[Choice]:
    firsts = first_executions(log)
    for index, write in enumerate(log):
        unseen = [old for old in log[:index] if old not in write.seen]
        is_concurrent = unseen or any(write not in later.seen for later in log[index + 1 :])
        creates = [old for old in unseen if begins(old) or may_begin_anew(old)]
        meets_outsider = any(old.is_outside or write.is_outside for old in creates)
        meets_late = any(old.is_beyond or write.is_beyond for old in creates)
        is_rescued = write.number <= rescued_until
        if write in firsts:
            yield from choices_of_repeat(write, firsts[write], log)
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


def choices_of_repeat(repeat: Write, first: Write, log: list[Write]) -> Iterator[Choice]:
    earlier = log[: log.index(repeat)]
    # An outsider's record may be rescued, or its delete forgotten, so that nothing is left of the first execution.
    is_apart = any(write.is_beyond for write in [*earlier, repeat])
    if repeat.creates and first.change.deletes and not (first.stored or repeat.stored or is_apart):
        # An undo has found nothing to do, so its repeat restores nothing.
        return
    news = [old for old in earlier if overrules(repeat, first, old)]
    last_delete = [old for old in earlier if old.change.deletes and old.stored and not old.is_twin_of(repeat)][-1:]
    if repeat.change.deletes and news:
        yield "does its own part", repeat
    if repeat.creates and (any(old in news for old in last_delete) or repeat.stored or is_apart):
        yield "does its own part", repeat
    if meets_compaction(repeat, first, log):
        yield "does its own part", repeat
    if repeat.creates or repeat.change.deletes:
        yield from (("gives way to a repeat", old) for old in news if old.change.deletes)
    is_over_delete = repeat.creates and any(old.change.deletes and not first.knows(old) for old in repeat.seen)
    if is_over_delete or changes_successor(repeat, first, log):
        yield "counts at its own time", repeat


def changes_successor(repeat: Write, first: Write, log: list[Write]) -> bool:
    """Whether the record of the first execution has ended, and the repeat changes one that has begun since."""
    if repeat.change.deletes or (repeat.creates and repeat.change.by != "undo"):
        return False

    def is_news(create: Write) -> bool:
        """Another execution of that request may have changed the old record, and begun none."""
        return create not in first.seen and not any(one.creates and one.is_twin_of(create) for one in first.seen)

    firsts = first_executions(log)
    born = max((firsts.get(old, old).number for old in {first, *first.seen} if begins(old)), default=0)
    ends = [firsts.get(one, one).number for one in log if ends_life(one) and one.number > born]
    # A write that begins a record anew ends the old one at the time of that one's create.
    ends += [born_of(one) for one in log if one.number > born and (one.change.by == "compact" or may_begin_anew(one))]
    return any(
        any(end <= old.number for end in ends) or old.is_beyond or first.is_beyond
        for old in repeat.seen if begins(old) or may_begin_anew(old)
        if old.number > first.number or (is_news(old) and any(map(first.knows, filter(begins, old.seen))))
    )


def meets_compaction(repeat: Write, first: Write, log: list[Write]) -> bool:
    """Whether the repeat creates a record that another node has compacted, and has not deleted before the repeat."""
    deleted = {old for one in log if one.change.deletes and one.number < repeat.number for old in one.seen}
    compactions = [one for one in {*log} - deleted if one.change.by == "compact" and one.knows(first)]
    return repeat.creates and any(one not in repeat.seen and repeat not in one.seen for one in compactions)


def overrules(repeat: Write, first: Write, other: Write) -> bool:
    """Whether the repeat's node has acknowledged it after a write that is concurrent with the first execution."""
    return repeat.knows(other) and not first.knows(other) and not other.knows(first)


def displaces(repeat: Write, first: Write, other: Write) -> bool:
    """Whether the other write may be gone. Only the repeat's node keeps what that replaces, and only for replicas."""
    is_apart = repeat.is_away or any(one.is_outside or one.is_beyond for one in [repeat, first])
    return is_apart and overrules(repeat, first, other)


def begins(write: Write) -> bool:
    return write.creates or write.change.by == "compact"


def ends_life(write: Write) -> bool:
    """A create does if it replaces an expired record."""
    is_over_expired = write.creates and bool(write.stored)
    return write.change.deletes or write.change.by == "compact" or may_begin_anew(write) or is_over_expired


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


def last_life(log: list[Write], case: Case, excuses: set[Excuse]) -> list[Write]:
    """The writes that show in the record, and their repeats."""
    # Each write with the create that it belongs to.
    life: dict[Write, Write] = {}
    cause, chosen = Row.DELETE_WINS, case.chosen
    for write in log:
        end = next(candidates(list(life), "expires_at", case))[0]
        has_expired = bool(end) and end <= write.at
        is_alone = (has_expired and ("misses the expiry", write) not in chosen) or ("displaces", write) in chosen
        is_idle = write in case.firsts and ("does its own part", write) not in chosen
        if ("is set aside", write) in chosen:
            life = {old: create for old, create in life.items() if old not in write.seen}
        elif is_idle and (write.change.deletes or write.creates):
            if write.creates and case.firsts[write] in life:
                life[write] = life[case.firsts[write]]
        elif {("ends only what it saw", write), ("is swept", write)} & chosen:
            life = {old: create for old, create in life.items() if create not in write.seen}
        elif write.change.deletes and (write in case.firsts or ("gives way to a repeat", write) in chosen):
            life = {old: create for old, create in life.items() if not write.knows(create)}
        elif write.change.deletes:
            if write.stored and ("finds no row", write) not in chosen:
                life, cause = {}, Row.DELETE_WINS
        elif is_anew(write, chosen) and is_forgotten(write, chosen):
            life = {old: create for old, create in life.items() if create not in write.seen} | {write: write}
        elif is_anew(write, chosen):
            # It ends the record that its node has, and merges with a later create as any create does.
            born = max(case.firsts.get(old, old).number for old in write.seen if old.creates or is_anew(old, chosen))
            later = {old: create for old, create in life.items() if create.number > born and not is_alone}
            excuses |= {(Row.WRITTEN_ANEW, old) for old in life if old not in write.seen}
            life, cause = later | {write: write}, Row.WRITTEN_ANEW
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
        elif creates := [life[old] for old in life if old in write.seen and (old is life[old] or old.creates)]:
            life[write] = max(creates, key=lambda create: create.number)
            if has_expired and not is_idle:
                excuses.add((Row.RENEWAL, write))
        elif not is_idle and is_heir(write, log, case):
            case.heirs.add(write)
            borrowed = [old for old in log if old in write.seen and old in case.firsts and old.number >= born_of(write)]
            life = ({} if is_alone else life) | dict.fromkeys([*borrowed, write], write)
        else:
            excuses.add((cause, write))
    return list(life)


def born_of(write: Write) -> int:
    """The number of the last create that it has seen."""
    return max((old.number for old in write.seen if begins(old)), default=0)


def is_heir(write: Write, log: list[Write], case: Case) -> bool:
    """Whether it is a PUT that changes a record, and would have created it but for a repeat.

    A delete after that repeat wins as usual.
    """
    create = max(filter(begins, write.seen), key=lambda old: old.number, default=None)
    if create not in case.firsts or case.firsts[create] in write.seen:
        return False
    deletes = [old for old in log if old.change.deletes and old.stored and old not in case.firsts]
    is_ended = any(create.number < old.number < write.number for old in deletes)
    return write.change.is_put and write.after != write.before and not is_ended


def written(write: Write, case: Case) -> tuple[Record, Record]:
    """The values that a write names, and those that it replaces."""
    if is_anew(write, case.chosen):
        return write.after, EMPTY
    if write in case.heirs:
        return write.change.values, EMPTY
    return write.values, write.before or EMPTY


def candidates(life: list[Write], name: str, case: Case) -> Iterator[tuple[Any, set[Excuse]]]:
    """The values that a field may have."""
    if name == "tags":
        yield from distinct(found for keeps in [False, True] for found in elements(life, case, keeps))
        return
    revivals = [write for write in life if write.creates and write.change.by == "undo" and write.change.creator]
    for sources in itertools.product(*(grants(write, name) for write in revivals if name in OWNERSHIP)):
        yield from distinct(latest(sorted({*life, *filter(None, sources)}, key=lambda one: one.number), name, case))


def distinct(found: Iterable[tuple[Any, set[Excuse]]]) -> Iterator[tuple[Any, set[Excuse]]]:
    values: list[Any] = []
    for value, excuses in found:
        if value not in values:
            values.append(value)
            yield value, excuses


def grants(undo: Write, name: str) -> set[Write | None]:
    """A user's undo revives an owner or a team as of the write that gave it. `None` is the user's own create.

    The model does not know that write, so these are the weakest and the strongest one that fit.
    """
    fitting = [old for old in undo.seen if old.after and old.after[name] == undo.after[name]]
    found = [None for old in fitting if old.creates and old.change.creator and old.change.by == "api"]
    found += sorted((old for old in fitting if name in written(old, Case())[0]), key=lambda old: old.number)
    return {found[0], found[-1]} if found else {None}


def winners(
    writers: list[Write], case: Case, may_skip: Callable[[Write], bool]
) -> Iterator[tuple[Write | None, set[Excuse]]]:
    """The last of the writes to one field or element, and the others that may count in its place."""
    repeats = [write for write in writers if write in case.firsts]
    passed: set[Excuse] = set()
    rivals: list[Write] = []
    for write in [*(write for write in reversed(writers) if write not in case.firsts), None]:
        yield write, passed
        rivals += [write] if write else []
        if write and may_skip(write):
            passed = passed | {(Row.EQUAL_VALUE, write)}
        elif write and any(displaces(repeat, case.firsts[repeat], write) for repeat in repeats):
            passed = passed | {(Row.REPEAT, write)}
        else:
            break
    for repeat in repeats:
        first = case.firsts[repeat]
        if not write or write.number <= first.number or any(displaces(repeat, first, rival) for rival in rivals):
            yield repeat, {(Row.REPEAT, repeat)}


def latest(life: list[Write], name: str, case: Case) -> Iterator[tuple[Any, set[Excuse]]]:
    """The last value that was written, and those that it may have left alone."""
    def is_equal(write: Write) -> bool:
        values, replaced = written(write, case)
        return values[name] == replaced[name] and not (name == "expires_at" and write.change.by == "api")

    creators = [old.change.creator for old in reversed(life) if old.creates or old in case.heirs]
    unwritten = EMPTY | next(filter(None, creators), {})
    writers = [write for write in life if name in written(write, case)[0]]
    for write, excuses in winners(writers, case, is_equal):
        value = (written(write, case)[0] if write else unwritten)[name]
        if name != "hits":
            yield value, excuses
            continue
        certain = [one for one in writers if one is write or (one not in case.firsts and not is_equal(one))]
        for increments, further in uncounted(life, certain, writers, case):
            on_top = {(Row.ON_TOP, other) for other in increments if write and other.number < write.number}
            yield value + sum(other.change.add for other in increments), excuses | on_top | further


def uncounted(
    life: list[Write], certain: list[Write], assignments: list[Write], case: Case
) -> Iterator[tuple[frozenset[Write], set[Excuse]]]:
    """The increments that no assignment has seen, whichever of them wins. Only the `certain` ones must have written.

    Where one execution has gone with its record, or into a compaction, another in a surviving record may count.
    So may an increment that a repeated delete has hidden from the assignment.
    """
    def unseen_by(total: Write, increments: frozenset[Write], among: Iterable[Write]) -> frozenset[Write]:
        known = (total.seen | total.change.includes).intersection(among)
        return frozenset(one for one in increments if one not in known and not any(map(one.is_twin_of, known)))

    firsts = first_executions(life)
    possible = increments = frozenset(write for write in life if write.change.add and write not in firsts)
    for total in certain:
        deletes = [old for old in total.seen if old.change.deletes and old in case.firsts]
        hidden = {one for old in deletes if case.firsts[old] not in total.seen for one in old.seen}
        possible = unseen_by(total, possible, {*life} - hidden)
        increments = unseen_by(total, increments, total.seen | total.change.includes)
    plain = increments.difference(case.firsts)
    found: dict[frozenset[Write], set[Excuse]] = {plain: set()}
    for orphan in possible - plain:
        found |= {others | {orphan}: excuses | {(Row.REPEAT, orphan)} for others, excuses in found.items()}
    for total in assignments:
        further = {(Row.REPEAT, total)} if total in case.firsts else set()
        for others, excuses in list(found.items()):
            found.setdefault(unseen_by(total, others, life), excuses | further)
    yield from found.items()


def elements(life: list[Write], case: Case, keeps: bool) -> Iterator[tuple[list[str], set[Excuse]]]:
    """`keeps`: an empty set that is written anew leaves unseen elements alone."""
    # For each element, whether each of its writes has added it.
    edits: dict[str, dict[Write, bool]] = collections.defaultdict(dict)
    present: dict[str, bool] = {}
    excuses = set()
    for write in life:
        values, replaced = written(write, case)
        tags = values.get("tags", replaced["tags"])
        changed = {tag: tag in tags for tag in {*tags} ^ {*replaced["tags"]}}
        is_whole = is_anew(write, case.chosen) or (write.change.by == "undo" and write.creates)
        if is_whole and (write.after["tags"] or not keeps):
            changed = dict.fromkeys(edits, False) | changed
        for tag, is_in in (changed | write.change.elements).items():
            edits[tag][write] = is_in
        if write not in case.firsts:
            present |= changed
            if "tags" in values and set(filter(present.get, present)) != set(values["tags"]):
                excuses.add((Row.EQUAL_VALUE, write))
            present |= write.change.elements
    states = [
        list(distinct((adds.get(write, False), further) for write, further in winners([*adds], case, lambda _: False)))
        for adds in edits.values()
    ]
    for found in itertools.product(*states):
        tags = sorted(tag for tag, (is_in, _) in zip(edits, found, strict=True) if is_in)
        yield tags, excuses.union(*(further for _, further in found))


def undone(then: Record | None, present: Record | None, keeps_expiry: bool) -> Record | None:
    """What an undo to a version gives. Its expiry is final unless the record has outlived it."""
    if then and (keeps_expiry or not unexpired(then)):
        return {**then, "expires_at": present["expires_at"]} if present else None
    return then
