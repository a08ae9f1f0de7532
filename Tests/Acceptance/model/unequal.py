"""Steps in `orders` and `posts`, whose fields and limits differ between the nodes.

No ideal node exists for unequal declarations. So any request may be refused, and the invariants judge the others.
"""

import contextlib

from harness.clients import Record
from harness.nodes import await_equal

from .invariants import agree, forbid
from .records import TEXTS, UNEQUAL_KEYS, Key, collection_of
from .rights import OWNERS, TEAMS, USERS, name_of
from .steps import Refused, Turn, step
from .world import read

STATUSES = [200, 201, 204, 403, 404, 409, 410, 413, 422]


def attempt(turn: Turn, caller: str, method: str, key: Key, body: Record | None = None, query: str = "") -> bool:
    """Whether the request has succeeded. `query` follows the record's path."""
    world, collection = turn.world, collection_of(key)
    turn.caller, turn.reach = caller, []
    before = turn.ideal.observed.get(key)
    try:
        turn.send(f"{method} /api/{key}{query}", body, expect=STATUSES)
    except Refused:
        found = world.observe(turn.host, collection).get(key)
        forbid(not agree(before, found), f"a refused request has changed {key} from {before} to {found}")
        return False
    await_equal(world.side(turn.host))
    records = world.observe(turn.host, collection)
    after = turn.ideal.observed[key] = records.get(key)
    world.note(key, after)
    forbid(after and after["changed_by"] != name_of(caller), f"a write of {caller} has left {after}")
    named = {*(body or {}), *["expires_at"] * ("ttl=" in query and "unchanged" not in query)}
    named |= {*turn.host.settings["collections"][collection]["fields"]} if method == "PUT" else set()
    if before or after:
        world.note_request(turn.host, caller, key, before, after, named, restores=query == "/undo")
    if caller in USERS and after and not before:
        count = sum(record["author"] == after["author"] for record in records.values())
        most = turn.host.settings["collections"][collection]["limits"]["records"]
        forbid(count > most, f"{caller} has {count} {collection} on {turn.host.name}, whose limit is {most}")
    return True


def versions(turn: Turn, key: Key) -> list[Record]:
    """Staff's list, so that users also try the versions of other owners."""
    answer = turn.host.client().send(f"GET /api/{key}/history")
    return answer.json if answer.status == 200 else []


def some_body(turn: Turn, key: Key, caller: str, is_whole: bool) -> Record:
    body = {name: turn.text() for name in TEXTS if turn.one_in(2)}
    guarded = {"author": turn.pick(OWNERS), "board": turn.pick(TEAMS), "banned": not turn.one_in(3)}
    if turn.one_in(4):
        body["changed_by"] = turn.pick(OWNERS)
    if caller in USERS and is_whole:
        body["board"] = (turn.ideal.observed.get(key) or {}).get("board", "red")
    for name, value in guarded.items():
        if turn.one_in(12) if caller in USERS else is_whole or turn.one_in(2):
            body[name] = value
    declared = turn.host.settings["collections"][collection_of(key)]["fields"]
    return {name: value for name, value in body.items() if name in declared}


def attempt_any(turn: Turn, key: Key) -> bool:
    record, past = turn.ideal.observed.get(key), versions(turn, key)[:4]
    owners = [one["record"]["author"] for one in past if one["record"]]
    method = turn.pick(["PATCH", "PATCH", "PUT", "DELETE", "POST"] if record else ["PUT", "POST"])
    owner = owners[0] if owners and (record or method == "POST") else "ann"
    caller = turn.pick([owner] * 4 + ["office"] * (3 if record else 1) + [turn.pick(list(USERS))] * 2)
    if method == "DELETE":
        return attempt(turn, caller, method, key)
    if method == "POST" and past:
        entry = turn.pick(past[1:] or past)
        body = {"to": entry["at"]} if turn.one_in(3) else {"version": entry["version"]}
        return attempt(turn, caller, method, key, body, "/undo")
    query = f"?ttl={turn.pick(['never', '1d', '90d', 'unchanged'])}" if turn.one_in(5 if caller in USERS else 2) else ""
    is_whole = method != "PATCH"
    return attempt(turn, caller, "PUT" if is_whole else method, key, some_body(turn, key, caller, is_whole), query)


@step(weight=12)
def try_rights(turn: Turn) -> None:
    """Several requests for one record, since a breach takes a handover, a delete and an undo in a row."""
    key = turn.pick([key for key in UNEQUAL_KEYS if turn.world.only_follows(turn.host, key)] or UNEQUAL_KEYS)
    if not sum(attempt_any(turn, key) for _ in range(turn.pick([1, 3, 5]))):
        raise Refused


@step(weight=2)
def read_as_each_user(turn: Turn) -> None:
    key = turn.pick(UNEQUAL_KEYS)
    for user in USERS:
        turn.caller = user
        turn.world.audit.judge_answer(user, read(turn.host, f"/api/{collection_of(key)}", user).text)
        with contextlib.suppress(Refused):
            turn.send(f"GET /api/{key}/history", expect=[200, 404])


@step()
def exceed_record_size(turn: Turn) -> None:
    key, record = turn.pick([(key, record) for key in UNEQUAL_KEYS if (record := turn.ideal.observed.get(key))])
    forbid(attempt(turn, record["author"], "PATCH", key, {"text": "x" * 1_025}), f"{key} exceeds its record_size")
