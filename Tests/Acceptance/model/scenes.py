"""The verbs of a scripted history. The model judges them as it judges random steps."""

import contextlib
import itertools
import random
from collections.abc import Callable, Iterator
from typing import Any

from harness.clients import Record
from harness.nodes import eventually, require

from .hosts import Host
from .records import Key
from .repeats import begin, execution_of, repeat
from .steps import Turn
from .unequal import attempt, versions
from .world import Tally, World
from .writes import Plan, carry_out, change_of, patch_with_ttl, put_of, write_statuses

KEY = "sessions/ann:1"


def plan_of(turn: Turn, add: int, values: Record) -> Plan:
    body = values | ({"hits": {"$add": add}} if add else {})
    plan = Plan("PATCH", f"{turn.path}?create=true", body, write_statuses(turn, body), change_of(turn, values))
    plan.change.add = add
    return plan


class Scene:
    def __init__(self, world: World) -> None:
        self.world = world
        self.chance = random.Random(1)

    def take(self, host: Host, step: Callable[..., Any], *arguments: object, caller: str = "office") -> Any:
        """Takes a step for `KEY`."""
        turn = Turn(self.world, host, self.chance, is_scripted=True)
        turn.aim(KEY)
        turn.caller = caller
        result = step(turn, *arguments)
        turn.conclude()
        return result

    def write(self, host: Host, caller: str = "ann", add: int = 0, expires: bool = False, **values: object) -> str:
        """Creates or updates `KEY`. Returns a time between this write and the next."""
        def step(turn: Turn) -> None:
            plan = plan_of(turn, add, values)
            if expires:
                patch_with_ttl(turn, plan, 0.1)
            else:
                carry_out(turn, plan)

        self.take(host, step, caller=caller)
        return self.world.outputs["times"][-1]

    def put(self, host: Host, **values: object) -> None:
        self.take(host, lambda turn: carry_out(turn, put_of(turn, values)), caller="ann")

    def write_with_key(self, host: Host, add: int = 0, **values: object) -> None:
        """Creates or updates `KEY` with a new `Idempotency-Key`."""
        self.send_with_key(host, lambda turn: plan_of(turn, add, values))

    def send_with_key(self, host: Host, plan: Callable[[Turn], Plan], ttl: float | None = None) -> None:
        self.take(host, lambda turn: begin(turn, execution_of(turn, {KEY: plan(turn)}, ttl)), caller="ann")

    def repeat(self, *hosts: Host, count: int = 1) -> None:
        """Sends so many of the last requests with a key to each of these nodes."""
        for host, keyed in itertools.product(hosts, self.world.outputs["keyed"][-count:]):
            self.take(host, repeat, keyed)

    def send(self, host: Host, caller: str, method: str, key: Key, body: Record | None = None, query: str = "") -> None:
        """A request for one of `UNEQUAL_KEYS`, which has to succeed."""
        require(self.take(host, attempt, caller, method, key, body, query), f"{caller} could not {method} {key}{query}")

    def undo_last(self, host: Host, caller: str, key: Key) -> None:
        self.send(host, caller, "POST", key, {"version": self.take(host, versions, key)[1]["version"]}, "/undo")

    def await_collection(self, host: Host) -> None:
        side = self.world.side(host)
        eventually("the deletes are collected", lambda: not any(one.info()["collection"]["tombstones"] for one in side))


@contextlib.contextmanager
def scene() -> Iterator[Scene]:
    world = World("udp", "short", Tally())
    try:
        world.open()
        yield Scene(world)
    except Exception:
        print("\n".join(world.story))
        raise
    finally:
        world.close()
