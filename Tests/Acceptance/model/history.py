"""Steps for history, undo and conflicts."""

import itertools

from harness.clients import Record, same
from harness.nodes import Failure, await_equal, require

from .consent import consent_to, require_consent
from .differences import Row
from .hosts import Host
from .ideal import Change, Write, first_executions
from .ledger import RareCase
from .losses import (
    logs_with_late_repeats,
    logs_without_forgotten_lives,
    logs_without_rescued_writes,
    logs_without_silent_losses,
)
from .merging import COUNTS, outcomes, undone
from .records import EMPTY, KEYS, TEXTS, Key, fields, keys_of, texts, unexpired
from .rights import GUARDED, PROTECTED, reaches
from .steps import Skipped, Turn, step
from .world import COLLECTIONS, World, read, shown
from .writes import check_writer


def names_its_node(world: World, entry: Record) -> bool:
    """A node keeps its name after it was replaced or has left. The writes from before a `detach` have only an id."""
    return entry["origin"] in [*world.detached, *(host.name for host in world.hosts)]


def admitted(turn: Turn) -> list[int]:
    """The statuses of a request for the past of a record."""
    return [200] if turn.visible else [404] if turn.record else [200, 404]


def without_repeats(records: list[Record | None]) -> list[Record | None]:
    return [record for record, _ in itertools.groupby(records)]


def judge_version(turn: Turn, record: Record | None) -> None:
    if record:
        is_readable = reaches(turn.caller, "read", turn.collection, record)
        require(is_readable, f"{turn.caller} got a version of {turn.key}: {record}")
        require(texts(record) <= turn.ideal.kept_texts(turn.key), f"{turn.key} has a dropped version: {record}")


@step("GET /api/{name}/{id}/history", weight=4)
def history(turn: Turn) -> None:
    entries = turn.send(f"GET {turn.path}/history", expect=admitted(turn)).json
    found = [fields(entry["record"]) for entry in entries]
    for record in found:
        judge_version(turn, record)
    require(all(names_its_node(turn.world, entry) for entry in entries), f"a version names no node: {entries}")
    same(unexpired(found[0]) if found else None, turn.record, f"the newest version of {turn.key}")
    turn.world.outputs["versions"] += [(turn.key, entry) for entry in turn.chance.sample(entries, min(3, len(entries)))]
    kept = turn.ideal.kept(turn.key)
    ideal = without_repeats([write.after for write in reversed(kept) if write.after])
    found = without_repeats([record for record in found if record])
    if found == (ideal[: len(found)] if turn.owner else ideal):
        return
    complaint = f"the history of {turn.key} is {found}, not {ideal}"
    if not turn.ideal.concurrent(turn.key).intersection(kept):
        remaining = iter(ideal)
        require(all(record in remaining for record in found), complaint)
    # A node may notice several edits by SQL as one.
    require(not turn.host.has_seen_all or any(write.change.by == "sql" for write in kept), complaint)
    turn.world.excuse(Row.OWN_HISTORY)


@step("GET /api/_history", weight=2)
def recent_changes(turn: Turn) -> None:
    entries = turn.send(f"GET /api/_history?collection={turn.collection}").json
    require(len({entry["id"] for entry in entries}) == len(entries), f"a record comes twice: {entries}")
    found = [fields(one["record"]) for entry in entries if entry["id"] == turn.id for one in entry["versions"]]
    for record in found:
        judge_version(turn, record)
    if found:
        same(unexpired(found[0]), turn.record, f"the newest version of {turn.key}")


@step(weight=2)
def history_pages(turn: Turn) -> None:
    """A cursor goes to any node. A sweep may add a version to `sessions` at any time, so this reads `notes`."""
    turn.aim_at(lambda key: key in turn.ideal.records("notes") and len(turn.ideal.kept(key)) > 2)
    turn.caller = "office"
    first = turn.send(f"GET {turn.path}/history?limit=2")
    if not first.next:
        raise Skipped
    whole = [entry["record"] for entry in turn.send(f"GET {turn.path}/history").json]
    source, turn.host = turn.host, turn.pick(turn.world.running)
    statuses = [200] if turn.host is source else [200, 410] if turn.host.ideal.record(turn.key) else [200, 404, 410]
    pages = first.json + turn.send(f"GET {first.next}", expect=statuses).json
    same([entry["record"] for entry in pages], whole[:4], f"two pages of the history of {turn.key}")


def note_undo(turn: Turn, key: Key, record: Record | None, is_of_user: bool = False) -> None:
    """A user's undo writes no guarded field. If it creates the record, they are as in any create of a user."""
    guarded = {name: record[name] for name in GUARDED if name in record} if record and is_of_user else {}
    values = {name: value for name, value in (record or {}).items() if name not in guarded}
    # An undo that finds nothing to do is still the first execution of its request.
    if record or turn.ideal.stored[key] or turn.receipt:
        turn.wrote(Change(values, creator=guarded, deletes=not record, by="undo"), key)


def judge_undo(turn: Turn, key: Key, to: str, found: Record | None, names: list[str] | None = None) -> None:
    """The record must be that of the time `to`, by all writes that this side has. With `names`, only these fields."""
    log, present = [write for write in turn.ideal.log(key) if write.at <= to], turn.ideal.record(key)
    require(texts(found) <= turn.ideal.kept_texts(key), f"{key} is back from a drop: {found}")
    is_dropped = any(write.change.by == "drop" and write.at > to for write in turn.ideal.writes[key])
    if is_dropped and found == (present if names else None):
        return

    keeps_expiry = turn.has_kept_expiry(key)

    def result(then: Record | None) -> Record | None:
        then = unexpired(then, to)
        if names:
            return present | {name: then[name] for name in names} if then and present else present
        return undone(then, present, keeps_expiry)

    def results(writes: list[Write], count: int) -> list[Record | None]:
        return [result(outcome.stored) for outcome in outcomes(writes, turn.world.rescued_until[key], [count])]

    try:
        turn.world.explain(key, log, found, result)
    except Failure:
        allowed: list[Record | None] = []
        whole = turn.ideal.log(key)
        # Each further choice multiplies the outcomes, so all excuses are tried with few choices first.
        for count in COUNTS:
            # Each field is as with the dismissed writes, or as without them.
            allowed += results(log, count)
            for lost in dismissed_writes(turn, key, to):
                allowed += results([write for write in log if write is not lost and lost not in write.seen], count)
                fits = found and all(any(one and one[name] == found[name] for one in allowed) for name in found)
                if fits or found in allowed:
                    return turn.world.excuse(Row.DISMISSED_WRITE, lost)
            for row, logs in [
                (Row.FORGOTTEN_DELETE, logs_without_forgotten_lives(whole, to)),
                (Row.RESCUED, logs_without_rescued_writes(whole, to, turn.world.rescued_until[key])),
                (Row.SILENT_LOSS, logs_without_silent_losses(whole, to)),
                (Row.REPEAT, logs_with_late_repeats(whole, to)),
            ]:
                if any(found in results(writes, count) for writes in logs):
                    return turn.world.excuse(row)
        raise


def dismissed_writes(turn: Turn, key: Key, to: str) -> list[Write]:
    """The losers of dismissed conflicts, and the writes that led to them on their side."""
    log, found = turn.ideal.log(key), set()
    for at in {name[2] for name in turn.ideal.dismissed if name[0] == key}:
        for lost in [write for write in log if write.at <= at][-1:]:
            for rival in [write for write in log if write not in {lost, *lost.seen} and lost not in write.seen]:
                found |= {lost, *lost.seen} - rival.seen
    return [write for write in log if write in found and write.at <= to]


def undo_record(turn: Turn, body: Record, refusals: list[int]) -> Record | None:
    """Without `refusals`, it has to succeed for a caller who may update the record."""
    statuses = admitted(turn) + refusals + ([403] if turn.owner and refusals else [])
    statuses += [] if turn.may("update") and (turn.may("delete") or not refusals) else [404]
    answer = turn.send(f"POST {turn.path}/undo", body, expect=statuses).json
    check_writer(turn, answer)
    found = fields(answer)
    judge_version(turn, found)
    return found


def some_time(turn: Turn) -> str:
    return turn.pick(turn.world.outputs["times"][-turn.pick([5, 20, 60]) :])


def undo_to(turn: Turn, to: str) -> None:
    log = turn.ideal.log(turn.key)
    is_known = log and turn.host.has_seen_all and all(write.change.by in ["api", "undo"] for write in log)
    found = undo_record(turn, {"to": to}, [] if is_known and not turn.owner else [410])
    judge_undo(turn, turn.key, to, found)
    note_undo(turn, turn.key, found, bool(turn.owner))


@step("POST /api/{name}/{id}/undo", weight=3)
def undo_to_time(turn: Turn) -> None:
    undo_to(turn, some_time(turn))


@step(weight=2)
def undo_to_listed_time(turn: Turn) -> None:
    key, entry = turn.pick(turn.world.outputs["versions"][-12:])
    turn.aim(key)
    earlier = [write for write in turn.ideal.log(key) if write.at <= entry["at"]]
    # The test does not know the times of the single statements in a step.
    undo_to(turn, some_time(turn) if earlier and earlier[-1].change.by == "sql" else entry["at"])


@step(weight=3)
def undo_to_version(turn: Turn) -> None:
    key, entry = turn.pick([one for one in turn.world.outputs["versions"][-12:] if "version" in one[1]])
    turn.aim(key)
    listed = turn.host.client(turn.caller).send(f"GET {turn.path}/history")
    then = fields(entry["record"])
    expected = undone(then, turn.record, keeps_expiry=False)
    must_work = expected and listed.status == 200 and entry["version"] in [one["version"] for one in listed.json]
    if must_work and turn.owner:
        must_work = turn.may("update") and all(then.get(name) == turn.record.get(name) for name in GUARDED)
    found = undo_record(turn, {"version": entry["version"]}, [] if must_work else [410])
    same(found, undone(then, turn.record, turn.has_kept_expiry(key)), f"the restored version of {key}")
    note_undo(turn, key, found, bool(turn.owner))


@step("undo", "POST /admin/collections/{collection}/undo", weight=2)
def undo_collection(turn: Turn) -> None:
    turn.aim_at_collection()
    to, is_dry = some_time(turn), turn.one_in(5)
    result = consent_to(turn, turn.collection, "undo", "--to", to, *["--yes"] * (not is_dry), refusal="history")
    found = shown(turn.host, turn.collection)
    require_consent(turn, result, ends_records=found.keys() != turn.ideal.records(turn.collection).keys())
    for key in [] if is_dry else keys_of(turn.collection):
        judge_undo(turn, key, to, found.get(key))
        if found.get(key) or turn.ideal.record(key):
            note_undo(turn, key, found.get(key))


@step(weight=2)
def undo_fields(turn: Turn) -> None:
    undo_fields_to(turn, some_time(turn), turn.chance.sample([*TEXTS, "hits", "tags"], turn.pick([1, 2])))


def undo_fields_to(turn: Turn, to: str, names: list[str]) -> None:
    turn.aim_at_collection()
    options = [word for name in names for word in ["--field", name]]
    consent_to(turn, turn.collection, "undo", "--to", to, *options, "--yes", refusal="history")
    found = shown(turn.host, turn.collection)
    for key in keys_of(turn.collection):
        judge_undo(turn, key, to, found.get(key), names)
        if found.get(key) != turn.ideal.record(key):
            turn.wrote(Change({name: found[key][name] for name in names}), key)


def conflicts_on(host: Host, caller: str = "office") -> dict[tuple[str, ...], Record]:
    listed = [one for one in read(host, "/api/_conflicts", caller).json if one["collection"] in COLLECTIONS]
    return {(f"{one['collection']}/{one['id']}", one["field"], one["at"], str(one["lost"])): one for one in listed}


def gives(write: Write, field: str, text: str) -> bool:
    names_it = field in write.change.values or write.change.by == "compact"
    return names_it and bool(write.after) and write.after[field] == text


def has_unlike_twins(log: list[Write]) -> bool:
    """Whether two executions of a request have left different counters or sets."""
    pairs = [(one.after or EMPTY, other.after or EMPTY) for one, other in first_executions(log).items()]
    return any(one[name] != other[name] for one, other in pairs for name in ["hits", "tags"])


def judge_conflicts(world: World, host: Host, caller: str) -> None:
    world.audit.judge_answer(caller, read(host, "/api/_conflicts", caller).text)
    listed = conflicts_on(host, caller)
    for name, conflict in listed.items():
        key, complaint = name[0], f"{host.name} shows {caller} a conflict of {name[0]} that %s: {conflict}"
        require(name not in host.ideal.dismissed, complaint % "was dismissed")
        is_dropped = conflict["field"] in TEXTS and conflict["lost"] not in {None, *host.ideal.kept_texts(key)}
        require(not is_dropped, complaint % "was dropped")
        log, contested = host.ideal.log(key), host.ideal.contested(key)
        is_due = bool(contested)
        if conflict["field"] in TEXTS and conflict["lost"]:
            writers = {write.change.receipt or write for write in contested if gives(write, name[1], name[3])}
            is_due = sum(other[:2] == name[:2] and other[3] == name[3] for other in listed) <= len(writers)
        if not is_due and name[1] in ["hits", "tags"] and has_unlike_twins(log):
            world.excuse(Row.REPEAT, name)
        elif not is_due:
            require(first_executions(log), complaint % "has no rival, or comes twice")
            world.note_rare_case(RareCase.SURPLUS_CONFLICT, name)
        require(names_its_node(world, conflict), complaint % "names no node")


def require_conflicts(host: Host) -> None:
    """If the last two writes of a record have each changed a text without seeing the other, the loser is listed."""
    names = {*conflicts_on(host), *host.ideal.dismissed}
    for key, field in itertools.product(KEYS, TEXTS):
        firsts = first_executions(host.ideal.log(key))
        last = host.ideal.log(key)[-2:]
        are_plain = all(one.before and one.change.by == "api" and not one.is_beyond for one in last)
        are_plain &= firsts.keys().isdisjoint(last)
        if len(last) < 2 or last[0].seen != last[1].seen or not are_plain or not host.ideal.record(key):
            continue
        lost, kept = (one.change.values.get(field) for one in last)
        if lost and kept and len({lost, kept, last[0].before[field]}) == 3:
            require(any(name[3] == lost for name in names), f"{host.name} lists no conflict of {key} for {lost}")


@step("GET /api/_conflicts", weight=2)
def conflicts(turn: Turn) -> None:
    judge_conflicts(turn.world, turn.host, turn.caller)


@step("POST /api/_conflicts/dismiss", weight=3)
def dismiss(turn: Turn) -> None:
    await_equal(turn.world.side(turn.host))
    key, field, *_ = turn.pick(sorted(conflicts_on(turn.host)))
    turn.aim(key)
    dismiss_conflicts(turn, {"field": field} if turn.one_in(2) else {})


def dismiss_conflicts(turn: Turn, selection: Record) -> None:
    key, before = turn.key, conflicts_on(turn.host)
    body = {"collection": turn.collection, "id": turn.id} | selection
    own = {name for name in conflicts_on(turn.host, turn.caller) if name[:2] == (key, body.get("field", name[1]))}
    allowed = {name for name in own if not turn.owner or name[1] not in PROTECTED}
    statuses = [403] if "field" in body and allowed != own else [204] if own else [204, 404]
    turn.send("POST /api/_conflicts/dismiss", body, expect=statuses)
    same({*before} - {*conflicts_on(turn.host)}, allowed, f"the dismissed conflicts of {key}")
    turn.ideal.dismissed |= allowed
    await_equal(turn.world.side(turn.host))
