"""Steps in which clients and other programs write."""

import contextlib
import dataclasses
import json
import sqlite3
import time

from harness.clients import Record, same
from harness.nodes import PATIENCE_SECONDS, require

from .hosts import TARGETS, Host
from .ideal import Change
from .merging import begins
from .records import EMPTY, TEXTS, Key, fields, keys_of, now
from .rights import GUARDED, OWNERS, TEAMS, USERS, bars_delete, name_of
from .steps import Refused, Skipped, Turn, step
from .world import patiently, read

TAGS = ["a", "b", "c", "d"]


@dataclasses.dataclass
class Plan:
    """A request, the statuses that it may get, and its effect if it succeeds."""

    method: str
    url: str
    body: Record | None
    statuses: list[int]
    change: Change


def some_values(turn: Turn) -> Record:
    values = {name: turn.text() for name in TEXTS if not turn.one_in(3)}
    if "text" in values and turn.one_in(2):
        # Later changes of such a record travel as deltas.
        values["text"] += "0" * 1_100
    if turn.one_in(5):
        values["hits"] = turn.chance.randrange(1, 10) * 1_000
    if turn.one_in(4):
        values["tags"] = sorted(turn.chance.sample(TAGS, 2))
    if not turn.owner and (not turn.record or turn.one_in(2)):
        values["author"] = turn.pick(OWNERS)
    if turn.one_in(2):
        values["link"] = turn.pick(keys_of(TARGETS[turn.collection])).split("/")[1]
    if turn.team and turn.one_in(4 if turn.owner else 2):
        values["paid"] = not turn.one_in(3)
    if turn.team and not turn.owner and (not turn.record or turn.one_in(3)):
        values["board"] = turn.pick(TEAMS)
    return values if turn.may("update") else values | named_team(turn)


def named_team(turn: Turn) -> Record:
    """A user's create names the team of its id. A user with only that team may leave it out."""
    if not turn.team or not turn.owner or (USERS[turn.caller].groups == [turn.team] and turn.one_in(2)):
        return {}
    return {"board": turn.team}


def creator(turn: Turn) -> Record:
    return {"author": turn.owner, "board": turn.team} if turn.owner else {}


def change_of(turn: Turn, values: Record) -> Change:
    named = {name: value for name, value in values.items() if name not in GUARDED or not turn.owner}
    return Change({**named, "expires_at": None}, creator=creator(turn))


def is_of_other_team(turn: Turn) -> bool:
    return bool(turn.owner and turn.team) and turn.team not in USERS[turn.caller].groups


def may_name(turn: Turn) -> bool:
    return not turn.owner or (turn.id.startswith(f"{turn.owner}:") and not is_of_other_team(turn))


def is_forbidden(turn: Turn, values: Record, stored: Record | None) -> bool:
    """Whether a user changes a guarded field of the stored record, or of a new one."""
    before = stored or EMPTY | creator(turn)
    changes = any(values[name] != before[name] for name in GUARDED if name in values)
    return bool(turn.owner) and (changes or (not stored and is_of_other_team(turn)))


def write_statuses(turn: Turn, values: Record, creates: bool = True) -> list[int]:
    """For a PUT or a PATCH. A request with two faults may get the status of either."""
    if turn.may("update"):
        return [403 if is_forbidden(turn, values, turn.record) else 200]
    if is_forbidden(turn, values, None):
        return [403, 404]
    return [201 if creates and not turn.record and may_name(turn) else 404]


def plan_post(turn: Turn) -> Plan:
    return post_of(turn, some_values(turn) | named_team(turn))


def post_of(turn: Turn, values: Record) -> Plan:
    faults = {
        409: turn.record, 422: not may_name(turn), 404: turn.record and not turn.may("create"),
        403: is_forbidden(turn, values, None),
    }
    statuses = [status for status, applies in faults.items() if applies] or [201]
    return Plan("POST", f"/api/{turn.collection}", {"id": turn.id, **values}, statuses, change_of(turn, values))


def plan_put(turn: Turn) -> Plan:
    guarded = {"author": turn.owner or turn.pick(OWNERS)}
    if turn.team:
        guarded = {} if turn.owner else guarded | {"board": turn.pick(TEAMS), "paid": turn.one_in(2)}
    return put_of(turn, guarded | some_values(turn))


def put_of(turn: Turn, values: Record, names_version: bool = False) -> Plan:
    cleared = {"title": None, "text": None, "tags": [], "link": None} if turn.record else {}
    change = dataclasses.replace(change_of(turn, cleared | values), is_put=True)
    sets_counter = turn.may("update") and values.get("hits", turn.record["hits"]) != turn.record["hits"]
    statuses = with_faults(write_statuses(turn, values), {428: sets_counter and not names_version})
    return Plan("PUT", turn.path, values, statuses, change)


def with_faults(statuses: list[int], faults: dict[int, object]) -> list[int]:
    found = [status for status, applies in faults.items() if applies]
    return found + [status for status in statuses if status >= 400 or not found]


def plan_patch(turn: Turn) -> Plan:
    body = some_values(turn) | ({"title": None} if turn.one_in(8) else {})
    if turn.team and turn.owner and turn.one_in(5):
        body |= turn.pick([{"author": turn.pick(OWNERS)}, {"board": turn.pick(TEAMS)}])
    change = change_of(turn, body)
    if "hits" not in body and not turn.one_in(3):
        change.add = turn.chance.randrange(-30, 100) or 1
        body["hits"] = {"$add": change.add}
    if "tags" not in body and turn.one_in(2):
        added, removed = turn.chance.sample(TAGS, 2)
        change.elements = {added: True, removed: False}
        body["tags"] = {"$add": [added], "$remove": [removed]}
    if turn.one_in(3):
        return Plan("PATCH", turn.path, body, write_statuses(turn, body, creates=False), change)
    return Plan("PATCH", f"{turn.path}?create=true", body, write_statuses(turn, body), change)


def plan_delete(turn: Turn) -> Plan:
    status = 404 if not turn.may("delete") else 403 if bars_delete(turn.caller, turn.record) else 204
    return Plan("DELETE", turn.path, None, [status], Change(deletes=True))


def check_writer(turn: Turn, record: Record | None) -> None:
    """The answer to a repeat may show a later write."""
    if record and "changed_by" in record and not turn.receipt:
        same(record["changed_by"], name_of(turn.caller), f"the last writer of {record['id']}")


def carry_out(turn: Turn, plan: Plan, headers: dict[str, str] | None = None) -> None:
    answer = turn.send(f"{plan.method} {plan.url}", plan.body, headers, expect=plan.statuses)
    turn.wrote(plan.change)
    same(fields(answer.json) if answer.text else None, turn.record, f"the answer for {turn.key}")
    check_writer(turn, answer.json if answer.text else None)
    if not turn.host.is_outside:
        turn.world.outputs["tokens"].append((turn.key, turn.token, turn.ideal.log(turn.key)[-1]))


@step("POST /api/{name}", weight=2)
def post(turn: Turn) -> None:
    carry_out(turn, plan_post(turn))


@step("PUT /api/{name}/{id}", weight=3)
def put(turn: Turn) -> None:
    carry_out(turn, plan_put(turn))


@step("PATCH /api/{name}/{id}", weight=12)
def patch(turn: Turn) -> None:
    carry_out(turn, plan_patch(turn))


def edit_tags(turn: Turn, tags: list[str], adds: bool) -> None:
    body = {"tags": {"$add" if adds else "$remove": tags}}
    change = change_of(turn, {})
    change.elements = dict.fromkeys(tags, adds)
    carry_out(turn, Plan("PATCH", turn.path, body, write_statuses(turn, body, creates=False), change))


@step("PATCH /api/{name}/{id}")
def remove_many(turn: Turn) -> None:
    """So many removals that a sweep compacts the set after the retention."""
    edit_tags(turn, [turn.pick(TAGS), *map(str, range(65))], adds=False)


@step("DELETE /api/{name}/{id}", weight=3)
def delete(turn: Turn) -> None:
    try:
        carry_out(turn, plan_delete(turn))
    except Refused:
        # The delete of an expired record gets 404, and counts.
        if turn.ideal.stored[turn.key] and not turn.record:
            turn.wrote(Change(deletes=True))
        raise


@step()
def delete_shared_record(turn: Turn) -> None:
    """Deletes a record that all nodes have from the same creates. An evicted node has to rescue it."""
    def is_shared(key: Key) -> bool:
        ideals = [host.ideal for host in turn.world.hosts]
        creates = {frozenset(filter(begins, ideal.writes[key])) for ideal in ideals}
        return len(creates) == 1 and all(ideal.record(key) for ideal in ideals)

    turn.aim_at(is_shared)
    turn.caller = "office"
    carry_out(turn, plan_delete(turn))


@step(weight=2)
def put_back(turn: Turn) -> None:
    """Writes a body that some node gave earlier, with its tag or without."""
    key, body, tag = turn.pick(turn.world.outputs["bodies"][-4:])
    turn.aim(key)
    has_tag = turn.one_in(2)
    plan = dataclasses.replace(put_of(turn, fields(body), has_tag), body=body)
    obey_managed(turn, plan)
    if not has_tag:
        return carry_out(turn, plan)
    plan.statuses = [412, *(status for status in plan.statuses if status >= 400 or turn.record == fields(body))]
    carry_out(turn, plan, {"If-Match": tag})


@step(weight=3)
def edit_and_put(turn: Turn) -> None:
    """A form reads a record, changes one field, and saves all of them."""
    if not turn.may("update"):
        raise Skipped
    answer, has_tag = turn.send(f"GET {turn.path}"), turn.one_in(2)
    edit = turn.pick([{"title": turn.text()}, {"text": turn.text()}, {"hits": turn.record["hits"] + 1_000}, {}])
    body = answer.json | edit
    plan = dataclasses.replace(put_of(turn, fields(body), has_tag), body=body)
    obey_managed(turn, plan)
    carry_out(turn, plan, {"If-Match": answer.headers["ETag"]} if has_tag else None)


def obey_managed(turn: Turn, plan: Plan) -> None:
    """`created_at`, `changed_by` and `expires_at` in the body repeat the record, or are obeyed, or are refused."""
    body = plan.body
    stored = read(turn.host, turn.path).json if turn.record else {}
    repeats = {name for name in body if name in stored and body[name] == stored[name]}
    is_refused = "created_at" in body.keys() - repeats and bool(stored or turn.owner)
    is_refused |= "changed_by" in body.keys() - repeats and body["changed_by"] not in [None, name_of(turn.caller)]
    if "expires_at" in repeats:
        del plan.change.values["expires_at"]
    elif "expires_at" in body and (stored or body["expires_at"]):
        # Only staff chooses an end, and this property never shortens a life.
        end, earliest = body["expires_at"], stored["expires_at"] if stored else now()
        is_refused |= bool(turn.owner) or not end or not earliest or end <= earliest
        plan.change.values["expires_at"], plan.change.pins = end, True
    plan.statuses = with_faults(plan.statuses, {422: is_refused})


@step(weight=2)
def write_end(turn: Turn) -> None:
    """Names an `expires_at`, mostly for a record that has one."""
    ending = [key for key, record in turn.ideal.records("sessions").items() if record["expires_at"]]
    turn.aim(turn.pick(ending * 3 + keys_of("sessions")))
    ends = [None, now(-60), now(3_600), now(2 * 86_400), now(2 * 86_400), (turn.record or EMPTY)["expires_at"]]
    plan = plan_patch(turn)
    plan.body["expires_at"] = turn.pick(ends)
    obey_managed(turn, plan)
    carry_out(turn, plan)


@step("POST /api/_batch", weight=3)
def batch(turn: Turn) -> None:
    carry_out_batch(turn, plan_batch(turn))


def plan_batch(turn: Turn) -> dict[Key, Plan]:
    caller, plans = turn.caller, {}
    for key in turn.chance.sample(keys_of(turn.collection), turn.pick([2, 3])):
        turn.aim(key)
        turn.caller = caller
        plans[key] = turn.pick([plan_patch] * 4 + [plan_put, plan_delete if turn.record else plan_post])(turn)
    return plans


def carry_out_batch(turn: Turn, plans: dict[Key, Plan]) -> None:
    turn.reach = list(plans)
    requests = [
        {"method": plan.method, "url": plan.url} | ({} if plan.body is None else {"body": plan.body})
        for plan in plans.values()
    ]
    errors = [status for plan in plans.values() for status in plan.statuses if status >= 400]
    concern = "?w=2" if len(turn.world.side(turn.host)) > 1 else ""
    answer = turn.send(f"POST /api/_batch{concern}", {"requests": requests}, expect=errors or [200, 202])
    for (key, plan), response in zip(plans.items(), answer.json["responses"], strict=True):
        turn.wrote(plan.change, key)
        same(([response["status"]], fields(response.get("body"))), (plan.statuses, turn.ideal.record(key)), key)
        check_writer(turn, response.get("body"))


@step(weight=3)
def write_with_ttl(turn: Turn) -> None:
    """A short life ends within the step, so that no other step races with it."""
    turn.aim(turn.pick(keys_of("sessions")))
    patch_with_ttl(turn, plan_patch(turn), turn.pick([0.1, 0.1, 86_400]))


def patch_with_ttl(turn: Turn, plan: Plan, seconds: float) -> None:
    earliest, statuses = now(seconds - 2), write_statuses(turn, plan.body)
    answer = turn.send(f"PATCH {turn.path}?create=true&ttl={seconds}", plan.body, expect=statuses)
    end = plan.change.values["expires_at"] = answer.json["expires_at"]
    plan.change.pins = not turn.owner
    is_kept = turn.has_kept_expiry(turn.key)
    require(is_kept or earliest <= end <= now(seconds + 2), f"{turn.key} expires at {end}")
    turn.wrote(plan.change)
    same(fields(answer.json), turn.ideal.stored[turn.key], f"the answer for {turn.key}")
    time.sleep(0.002)
    turn.world.outputs["times"].append(now())
    while seconds < 1 and not is_kept and now(-0.02) <= end:
        time.sleep(0.02)
    for host in turn.world.side(turn.host):
        patiently(turn.world.compare, host, turn.collection)


@step("records put", "records patch", "records rm")
def write_by_command(turn: Turn) -> None:
    plan = plan_delete(turn) if turn.may("delete") and turn.one_in(2) else plan_put(turn)
    if turn.may("update") and turn.one_in(3):
        plan = plan_patch(turn)
    record = [turn.collection, turn.id]
    words = ["rm", *record] if plan.change.deletes else [plan.method.lower(), *record, json.dumps(plan.body)]
    is_allowed = plan.statuses[0] < 400
    turn.command("records", *words, caller=turn.caller, refusal=None if is_allowed else "")
    require(is_allowed, f"{turn.caller} has written {turn.key}")
    turn.wrote(plan.change)


def run_sql(host: Host, statements: str) -> None:
    with contextlib.closing(sqlite3.connect(host.database, timeout=PATIENCE_SECONDS)) as connection:
        connection.executescript(f"PRAGMA wal_autocheckpoint = 0; BEGIN IMMEDIATE; {statements}; COMMIT")


def has_row(turn: Turn) -> bool:
    with contextlib.closing(sqlite3.connect(turn.host.database, timeout=PATIENCE_SECONDS)) as connection:
        return bool(connection.execute(f"SELECT 1 FROM {turn.collection} WHERE id = ?", [turn.id]).fetchall())


def await_sql(turn: Turn) -> None:
    """Waits until the node has taken the edit over. A list reads the table, and shows it earlier."""
    def check(host: Host) -> None:
        answer = host.client().expect(200 if turn.record else 404, f"GET {turn.path}")
        same(fields(answer.json) if turn.record else None, turn.record, f"{turn.key} on {host.name} after SQL")

    for host in turn.world.side(turn.host):
        patiently(check, host)


@step(weight=2)
def sql(turn: Turn) -> None:
    if not turn.record and has_row(turn):
        # The row of an expired record goes at a time that the test cannot know.
        raise Skipped
    table, row, text, author = turn.collection, f"WHERE id = '{turn.id}'", turn.text(), turn.pick(OWNERS)
    add = turn.chance.randrange(1, 100)
    count = f"UPDATE {table} SET hits = hits + {add} {row}"
    new = {"author": author} | ({"board": turn.pick(TEAMS), "paid": False} if turn.team else {})
    new |= turn.pick([{}, {"hits": 0}])
    insert = f"INSERT OR IGNORE INTO {table} (id, {', '.join(new)}) VALUES {(turn.id, *new.values())}; {count}"
    statements, change = turn.pick([
        (count, Change(add=add)),
        (f"UPDATE {table} SET text = '{text}', tags = '[\"a\"]' {row}", Change({"text": text, "tags": ["a"]})),
        (f"DELETE FROM {table} {row}", Change(deletes=True)),
    ] if turn.record else [(insert, Change({**new, "expires_at": None}, add))])
    turn.world.tell(f"{turn.host.name} {statements}")
    run_sql(turn.host, statements)
    turn.wrote(dataclasses.replace(change, by="sql"))
    await_sql(turn)
