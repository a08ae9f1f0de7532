"""Steps in which clients and other programs write."""

import contextlib
import dataclasses
import json
import sqlite3
import time

from harness.clients import Record, same
from harness.nodes import PATIENCE_SECONDS, require

from .hosts import OWNERS, Host
from .ideal import TEXTS, Change, fields, keys_of, now
from .steps import Refused, Skipped, Turn, step
from .world import patiently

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
    if turn.one_in(5):
        values["hits"] = turn.chance.randrange(1, 10) * 1_000
    if turn.one_in(4):
        values["tags"] = sorted(turn.chance.sample(TAGS, 2))
    if not turn.owner and (not turn.record or turn.one_in(2)):
        values["author"] = turn.pick(OWNERS)
    return values


def change_of(turn: Turn, values: Record) -> Change:
    named = {name: value for name, value in values.items() if name != "author" or not turn.owner}
    return Change({**named, "expires_at": None}, creator=turn.owner)


def may_name(turn: Turn) -> bool:
    return not turn.owner or turn.id.startswith(f"{turn.owner}:")


def upsert_statuses(turn: Turn) -> list[int]:
    return [200] if turn.visible else [201] if not turn.record and may_name(turn) else [404]


def plan_post(turn: Turn) -> Plan:
    values = some_values(turn)
    statuses = [409] * bool(turn.record) + [422] * (not may_name(turn)) + [404] * (turn.record != turn.visible)
    body = {"id": turn.id, **values}
    return Plan("POST", f"/api/{turn.collection}", body, statuses or [201], change_of(turn, values))


def plan_put(turn: Turn) -> Plan:
    values = {"author": turn.owner or turn.pick(OWNERS), **some_values(turn)}
    cleared = {"title": None, "text": None, "tags": []} if turn.record else {}
    return Plan("PUT", turn.path, values, upsert_statuses(turn), change_of(turn, cleared | values))


def plan_patch(turn: Turn) -> Plan:
    body = some_values(turn) | ({"title": None} if turn.one_in(8) else {})
    change = change_of(turn, body)
    if "hits" not in body and not turn.one_in(3):
        change.add = turn.chance.randrange(-30, 100) or 1
        body["hits"] = {"$add": change.add}
    if "tags" not in body and turn.one_in(2):
        added, removed = turn.chance.sample(TAGS, 2)
        change.elements = {added: True, removed: False}
        body["tags"] = {"$add": [added], "$remove": [removed]}
    if turn.one_in(3):
        return Plan("PATCH", turn.path, body, [200 if turn.visible else 404], change)
    return Plan("PATCH", f"{turn.path}?create=true", body, upsert_statuses(turn), change)


def plan_delete(turn: Turn) -> Plan:
    return Plan("DELETE", turn.path, None, [204 if turn.visible else 404], Change(deletes=True))


def carry_out(turn: Turn, plan: Plan, headers: dict[str, str] | None = None) -> None:
    answer = turn.send(f"{plan.method} {plan.url}", plan.body, headers, expect=plan.statuses)
    turn.wrote(plan.change)
    same(fields(answer.json) if answer.text else None, turn.record, f"the answer for {turn.key}")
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


@step("DELETE /api/{name}/{id}", weight=3)
def delete(turn: Turn) -> None:
    try:
        carry_out(turn, plan_delete(turn))
    except Refused:
        # The delete of an expired record gets 404, and counts.
        if turn.ideal.stored[turn.key] and not turn.record:
            turn.wrote(Change(deletes=True))
        raise


@step(weight=2)
def put_back(turn: Turn) -> None:
    """Writes a body that some node gave earlier, with its tag or without."""
    key, body, tag = turn.pick(turn.world.outputs["bodies"][-4:])
    turn.aim(key)
    plan = Plan("PUT", turn.path, body, upsert_statuses(turn), change_of(turn, fields(body)))
    if turn.owner not in [None, body["author"]]:
        plan.statuses = [403] if turn.visible else [403, 404]
    if turn.one_in(2):
        return carry_out(turn, plan)
    plan.statuses = [412, *(status for status in plan.statuses if status >= 400 or turn.record == fields(body))]
    carry_out(turn, plan, {"If-Match": tag})


@step("POST /api/_batch", weight=3)
def batch(turn: Turn) -> None:
    caller, plans = turn.caller, {}
    for key in turn.chance.sample(keys_of(turn.collection), turn.pick([2, 3])):
        turn.aim(key)
        turn.caller = caller
        plans[key] = turn.pick([plan_patch] * 4 + [plan_put, plan_delete if turn.record else plan_post])(turn)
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


@step(weight=3)
def write_with_ttl(turn: Turn) -> None:
    """A short life ends within the step, so that no other step races with it."""
    turn.aim(turn.pick(keys_of("sessions")))
    plan, seconds = plan_patch(turn), turn.pick([0.1, 0.1, 86_400])
    earliest = now(seconds - 2)
    answer = turn.send(f"PATCH {turn.path}?create=true&ttl={seconds}", plan.body, expect=upsert_statuses(turn))
    end = plan.change.values["expires_at"] = answer.json["expires_at"]
    require(earliest <= end <= now(seconds + 2), f"{turn.key} expires at {end}")
    turn.wrote(plan.change)
    same(fields(answer.json), turn.ideal.stored[turn.key], f"the answer for {turn.key}")
    time.sleep(0.002)
    turn.world.outputs["times"].append(now())
    while seconds < 1 and now(-0.02) <= end:
        time.sleep(0.02)
    for host in turn.world.side(turn.host):
        patiently(turn.world.compare, host, turn.collection)


@step("records put", "records rm")
def write_by_command(turn: Turn) -> None:
    plan = plan_delete(turn) if turn.visible and turn.one_in(2) else plan_put(turn)
    words = ["put", turn.collection, turn.id, json.dumps(plan.body)] if plan.body else ["rm", turn.collection, turn.id]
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
    insert = f"INSERT OR IGNORE INTO {table} (id, author%s) VALUES ('{turn.id}', '{author}'%s); {count}"
    statements, change = turn.pick([
        (count, Change(add=add)),
        (f"UPDATE {table} SET text = '{text}', tags = '[\"a\"]' {row}", Change({"text": text, "tags": ["a"]})),
        (f"DELETE FROM {table} {row}", Change(deletes=True)),
    ] if turn.record else [
        (insert % ("", ""), Change({"author": author, "expires_at": None}, add)),
        (insert % (", hits", ", 0"), Change({"author": author, "expires_at": None, "hits": 0}, add)),
    ])
    turn.world.tell(f"{turn.host.name} {statements}")
    run_sql(turn.host, statements)
    turn.wrote(dataclasses.replace(change, by="sql"))
    await_sql(turn)
