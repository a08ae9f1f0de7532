"""Steps in `transfers`. Managers may write all of its records, and read only their own and those of their teams.

Any request may be refused. The invariants judge the others, and changes.py follows the collection through its reloads.
"""

import contextlib

from harness.clients import Record
from harness.nodes import await_equal

from .admin import redeclare
from .hosts import TRANSFERS, Host
from .ideal import Change
from .invariants import forbid, judge_reach
from .records import TRANSFER_KEYS, Key
from .rights import MANAGERS, OWNERS, TEAMS
from .steps import Refused, Turn, step
from .unequal import STATUSES, versions
from .world import read

IDS = [key.partition("/")[2] for key in TRANSFER_KEYS]


def listed(turn: Turn) -> dict[str, Record]:
    return {record["id"]: record for record in read(turn.host, f"/api/{TRANSFERS}").json}


def some_write(turn: Turn, name: str) -> Record:
    values = {"author": turn.pick([*OWNERS, *MANAGERS, None]), "board": turn.pick([*TEAMS, None])}
    body = {field: value for field, value in values.items() if turn.one_in(2)}
    body["title"] = f"x{next(turn.world.numbers)}"
    method, query = turn.pick([("PATCH", ""), ("PATCH", "?create=true"), ("PUT", ""), ("PUT", "")])
    return {"method": method, "url": f"/api/{TRANSFERS}/{name}{query}", "body": body}


def attempt(turn: Turn, caller: str, request: str, body: Record | None = None) -> bool:
    turn.caller, turn.reach = caller, []
    before = listed(turn)
    try:
        turn.send(request, body, expect=STATUSES)
    except Refused:
        forbid(listed(turn) != before, f"a refused request has changed {TRANSFERS} from {before} to {listed(turn)}")
        return False
    await_equal(turn.world.side(turn.host))
    after = listed(turn)
    for name, key in zip(IDS, TRANSFER_KEYS, strict=True):
        judge_reach(caller, key, before.get(name), after.get(name))
        if before.get(name) != after.get(name):
            note(turn, key, before.get(name), after.get(name), Change(by="undo" if "/undo" in request else "api"))
    return True


def note(turn: Turn, key: Key, before: Record | None, after: Record | None, change: Change) -> None:
    """For the next merge."""
    turn.world.acknowledge(turn.host, turn.caller, key, before, after, change)
    turn.world.audit.transfers[turn.host.ideal.requests[key]] = after


def attempt_any(turn: Turn) -> bool:
    name, caller = turn.pick(IDS), turn.pick([*MANAGERS, *MANAGERS, "office"])
    kind = turn.pick(["write"] * 4 + ["batch", "batch", "undo", "undo", "delete"])
    if kind == "delete":
        return attempt(turn, caller, f"DELETE /api/{TRANSFERS}/{name}")
    if kind == "batch":
        requests = [some_write(turn, one) for one in turn.chance.sample(IDS, 2)]
        return attempt(turn, caller, "POST /api/_batch", {"requests": requests})
    if kind == "undo" and (past := versions(turn, f"{TRANSFERS}/{name}")[1:5]):
        entry = turn.pick(past)
        body = {"to": entry["at"]} if turn.one_in(3) else {"version": entry["version"]}
        return attempt(turn, caller, f"POST /api/{TRANSFERS}/{name}/undo", body)
    write = some_write(turn, name)
    return attempt(turn, caller, f"{write['method']} {write['url']}", write["body"])


@step(weight=4)
def try_to_read_more(turn: Turn) -> None:
    if not sum(attempt_any(turn) for _ in range(5)):
        raise Refused


def toggle_weight(host: Host) -> None:
    """Adds or removes a field in the node's settings."""
    fields = host.settings["collections"][TRANSFERS]["fields"]
    if not fields.pop("weight", None):
        fields["weight"] = "integer"


@step()
def reload_transfers(turn: Turn) -> None:
    """Adds or removes a field on one node, or lets it write without history."""
    declaration = turn.host.settings["collections"][TRANSFERS]
    if turn.one_in(2):
        toggle_weight(turn.host)
        return redeclare(turn, f"with the fields {list(declaration['fields'])}")
    history = declaration.pop("history")
    turn.host.breaks[TRANSFERS] += 1
    redeclare(turn, f"without the history of {TRANSFERS}")
    attempt(turn, "office", f"PUT /api/{TRANSFERS}/tea", some_write(turn, "tea")["body"])
    with contextlib.suppress(Refused):
        turn.send(f"GET /api/_changes?collection={TRANSFERS}", expect=422)
    declaration["history"] = history
    redeclare(turn, f"with the history of {TRANSFERS}")
