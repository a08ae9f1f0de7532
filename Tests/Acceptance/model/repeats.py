"""Steps of clients that repeat a write with its `Idempotency-Key`, or that read what other nodes have acknowledged.

A node that has heard of the first write replays its answer. Any other node executes the repeat as a new request. The
two writes are then twins, and merging.py counts the first.
"""

import copy
import dataclasses
import json
from collections.abc import Callable

from harness.clients import Answer, Record, same
from harness.nodes import require

from .entries import create, note_entry
from .history import some_time, undo_to
from .ideal import Receipt
from .records import Key, by_key, fields
from .rights import USERS
from .steps import Refused, Skipped, Turn, step
from .writes import (
    Plan,
    carry_out,
    carry_out_batch,
    change_of,
    patch_with_ttl,
    plan_batch,
    plan_delete,
    plan_patch,
    plan_post,
    plan_put,
    post_of,
    put_of,
    write_statuses,
)

# Sends a request, and judges its answer by the node of the turn.
Execution = Callable[[Turn], None]


@dataclasses.dataclass
class Keyed:
    """A request that has succeeded."""

    receipt: Receipt
    key: Key
    request: str
    body: object
    execute: Execution


def outline(request: str, answer: Answer) -> str:
    """The statuses and ids, which a replay keeps. The status of a batch tells only about its write concern."""
    if "/_batch" in request:
        return json.dumps([[one["status"], (one.get("body") or {}).get("id")] for one in answer.json["responses"]])
    return json.dumps([answer.status, answer.headers["Location"]])


def judged_again(turn: Turn, plan: Plan, was_missing: bool) -> Plan:
    """The same request, with its statuses and its effect on the node of this turn."""
    creates = plan.method != "DELETE" and (plan.method != "PATCH" or plan.url.endswith("create=true"))
    needed = ["author"] * (not turn.owner) + ["board"] * bool(turn.team)
    if creates and not turn.record and not was_missing and not all(name in plan.body for name in needed):
        # The body of an update lacks the owner or the team of a new record.
        raise Skipped
    if plan.method == "DELETE":
        if turn.ideal.stored[turn.key] and not turn.record:
            # It gets 404 for an expired record, and counts.
            raise Skipped
        return plan_delete(turn)
    if plan.method == "PATCH":
        statuses = write_statuses(turn, plan.body, creates)
        return dataclasses.replace(plan, statuses=statuses, change=copy.deepcopy(plan.change))
    if plan.method == "PUT":
        return put_of(turn, plan.body)
    return post_of(turn, {name: value for name, value in plan.body.items() if name != "id"})


def execution_of(turn: Turn, plans: dict[Key, Plan], ttl: float | None = None) -> Execution:
    """Several plans are a batch. `ttl` is for a single PATCH that may create."""
    caller, missing = turn.caller, {key for key in plans if not turn.ideal.record(key)}

    def execute(turn: Turn) -> None:
        judged = {}
        for key, plan in plans.items():
            turn.aim(key)
            turn.caller = caller
            judged[key] = judged_again(turn, plan, key in missing)
        if len(judged) > 1:
            carry_out_batch(turn, judged)
        elif ttl:
            patch_with_ttl(turn, judged[turn.key], ttl)
        else:
            carry_out(turn, judged[turn.key])

    return execute


def plan_increment(turn: Turn, amount: int) -> Plan:
    body = {"hits": {"$add": amount}}
    change = dataclasses.replace(change_of(turn, {}), add=amount)
    return Plan("PATCH", turn.path, body, write_statuses(turn, body, creates=False), change)


def some_execution(turn: Turn) -> Execution:
    if turn.one_in(8):
        to = some_time(turn)
        return lambda turn: undo_to(turn, to)
    if turn.one_in(5):
        return execution_of(turn, plan_batch(turn))
    if turn.collection == "sessions" and turn.one_in(4):
        plan = dataclasses.replace(plan_patch(turn), url=f"{turn.path}?create=true")
        return execution_of(turn, {turn.key: plan}, ttl=86_400)
    if turn.record and turn.one_in(5):
        return execution_of(turn, {turn.key: plan_increment(turn, turn.chance.randrange(1, 100))})
    plan = turn.pick([plan_patch, plan_patch, plan_put, plan_delete if turn.record else plan_post])
    return execution_of(turn, {turn.key: plan(turn)})


def execute_as_new(turn: Turn, execute: Execution) -> None:
    execute(turn)
    request, _, answer = turn.keyed
    same(answer.headers["Idempotent-Replayed"], None, f"Idempotent-Replayed of a new request to {turn.host.name}")
    turn.ideal.receipts[turn.receipt] = frozenset([outline(request, answer)])
    # Even a request that changes no record has a receipt, which the other nodes of this side must get.
    turn.has_written = True


def holder(caller: str) -> str:
    """A key belongs to the `sub` of a JWT, or else to the role."""
    return USERS[caller].sub if caller in USERS else caller


def begin(turn: Turn, execute: Execution) -> None:
    """Takes the key of a refused request or of another caller, if there is one. Neither is used up."""
    used = [keyed.receipt for keyed in turn.world.outputs["keyed"]]
    own = {name for caller, name in used if holder(caller) == holder(turn.caller)}
    free = [name for _, name in turn.world.outputs["refused keys"][-1:] + used[-1:] if name not in own]
    turn.receipt = turn.caller, turn.pick([*free, f"key-{next(turn.world.numbers)}"])
    key = turn.key
    try:
        execute_as_new(turn, execute)
    except Refused:
        turn.world.outputs["refused keys"].append(turn.receipt)
        raise
    request, body, _ = turn.keyed
    turn.world.outputs["keyed"].append(Keyed(turn.receipt, key, request.removesuffix("?w=2"), body, execute))


def resume(turn: Turn, keyed: Keyed) -> None:
    turn.aim(keyed.key)
    turn.caller, turn.receipt = keyed.receipt[0], keyed.receipt


def judge_replayed_record(turn: Turn, collection: str, shown: Record | None) -> None:
    """It is the present record, or only its id if the caller cannot read it."""
    if shown and collection in turn.world.hosts[0].settings["collections"] and collection != "messages":
        present = turn.ideal.records(collection, turn.caller).get(f"{collection}/{shown['id']}")
        same(fields(shown) if present else shown, present or {"id": shown["id"]}, "the record in a replay")


def repeat(turn: Turn, keyed: Keyed) -> None:
    if keyed.receipt in turn.world.outputs["detached keys"]:
        raise Skipped
    resume(turn, keyed)
    if keyed.receipt not in turn.ideal.receipts:
        execute_as_new(turn, keyed.execute)
        turn.world.tally.twins += 1
        return
    answer = turn.send(keyed.request, keyed.body, expect=[200, 201, 204])
    same(answer.headers["Idempotent-Replayed"], "true", f"Idempotent-Replayed of a repeat on {turn.host.name}")
    found, told = outline(keyed.request, answer), turn.ideal.receipts[keyed.receipt]
    require(found in told, f"a replay has {found}, and the executions had {sorted(told)}")
    if "/_batch" in keyed.request:
        for response in answer.json["responses"]:
            judge_replayed_record(turn, turn.collection, response.get("body"))
    elif answer.text:
        judge_replayed_record(turn, keyed.request.split("/")[2], answer.json)


@step(weight=5)
def write_with_key(turn: Turn) -> None:
    if turn.one_in(2):
        turn.caller = "office"
    begin(turn, some_execution(turn))


@step()
def send_message_with_key(turn: Turn) -> None:
    """The node chooses the id, and each node has to choose the same one."""
    turn.caller, body, ids = turn.pick(list(USERS)), {"item": turn.text(), "stars": 0}, []

    def execute(turn: Turn) -> None:
        ids.append(create(turn, "messages", body, 201))
        same(ids[-1], ids[0], "the id of a repeated create")
        note_entry(turn, ids[0], {"author": turn.owner, **body, "paid": False})

    begin(turn, execute)


@step(weight=4)
def repeat_any(turn: Turn) -> None:
    """Half of the repeats come soon, and the others after any past."""
    repeat(turn, turn.pick(turn.world.outputs["keyed"][turn.pick([0, -4]) :]))


@step(weight=2)
def repeat_elsewhere(turn: Turn) -> None:
    """Takes a request that this node has not heard of: mostly the next in the record's queue, or else the last."""
    unheard = [one for one in turn.world.outputs["keyed"] if one.receipt not in turn.ideal.receipts]
    queue = [one for one in unheard[-3:] if one.key == turn.key]
    repeat(turn, turn.pick((queue if turn.one_in(4) else queue[:1]) or unheard[-1:]))


@step()
def misuse_key(turn: Turn) -> None:
    """The same key comes with another request, which would succeed without it."""
    resume(turn, turn.pick([one for one in turn.world.outputs["keyed"] if one.receipt in turn.ideal.receipts]))
    if not turn.may("update"):
        raise Skipped
    try:
        turn.send(f"PATCH {turn.path}", {"title": turn.text()}, expect=422)
    except Refused:
        return


@step()
def set_counter(turn: Turn) -> None:
    body = {"hits": turn.chance.randrange(1, 10) * 1_000}
    turn.caller = "office"
    carry_out(turn, Plan("PATCH", turn.path, body, write_statuses(turn, body, creates=False), change_of(turn, body)))


def read_latest(turn: Turn, writer: str) -> None:
    """The answer has the writes of this side, unless it names their node as missing. It names each absent replica."""
    answer = turn.send(f"GET /api/{turn.collection}", None, {"Sync-Token": "latest"})
    missing = answer.headers.get("Sync-Missing", "").split(", ")
    side = turn.world.side(turn.host)
    for host in [] if turn.host.is_outside else turn.world.hosts:
        require(host in side or host.is_outside or host.name in missing, f"Sync-Missing lacks {host.name}: {missing}")
    if writer not in missing:
        same(by_key(turn.collection, answer.json), turn.ideal.records(turn.collection, turn.caller), "the latest list")


@step(weight=2)
def write_and_read_latest(turn: Turn) -> None:
    """A reader without the writer's token asks any node of the side, right after the answer."""
    writer, turn.caller = turn.host.name, "office"
    carry_out(turn, plan_patch(turn))
    turn.host = turn.pick(turn.world.side(turn.host))
    read_latest(turn, writer)
