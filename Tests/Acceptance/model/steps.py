"""The list of steps, and what a step works with."""

import dataclasses
import json
import random
import re
import time
from collections.abc import Callable
from typing import Any

from harness.clients import Answer, Record
from harness.nodes import NO_ANSWER, await_equal, require

from .differences import Row
from .hosts import Host
from .ideal import Change, Receipt
from .records import KEYS, Key, collection_of, keys_of, now
from .rights import USERS, reaches
from .world import COLLECTIONS, World, read, shown


class Refused(Exception):
    """The node has refused the step, so nothing may have changed."""


class Skipped(Exception):
    """The step lacks an input."""


class Unknown(Exception):
    """A write may or may not have happened."""


@dataclasses.dataclass
class Step:
    take: Callable[..., Any]
    covers: tuple[str, ...]
    weight: int = 1


@dataclasses.dataclass
class Cue:
    """The node of the next step, and the step's name and key unless they are drawn."""

    host: Host
    step: str | None = None
    key: Key | None = None


STEPS: dict[str, Step] = {}


def step(*covers: str, weight: int = 1) -> Callable[[Any], Any]:
    """Adds a step, which uses these routes and commands."""
    def add(function: Any) -> Any:
        STEPS[function.__name__] = Step(function, covers, weight)
        return function

    return add


class Turn:
    def __init__(self, world: World, host: Host, chance: random.Random, is_scripted: bool = False) -> None:
        self.is_scripted = is_scripted
        self.world, self.host, self.ideal, self.chance = world, host, host.ideal, chance
        self.start = now()
        self.token: str | None = None
        self.has_written = False
        # The step's writes carry this key.
        self.receipt: Receipt | None = None
        # The last request that has succeeded with it: its method and path, its body, and its answer.
        self.keyed: tuple[str, object, Answer] | None = None
        self.aim(chance.choice(KEYS))

    def aim(self, key: Key) -> None:
        """Chooses a caller too, mostly one who may reach the record."""
        self.key, self.path = key, f"/api/{key}"
        self.collection, self.id = key.split("/")
        # The keys that the step may change.
        self.reach = [key]
        rightful = self.record["author"] if self.record else self.id.split(":")[0]
        self.caller = self.chance.choice(["office"] * 5 + ["admin"] + [rightful] * 4 + list(USERS))

    def aim_at(self, condition: Callable[[Key], object]) -> None:
        self.aim(self.pick([key for key in KEYS if condition(key)]))

    def aim_at_collection(self) -> None:
        self.reach = keys_of(self.collection)

    @property
    def owner(self) -> str | None:
        return USERS[self.caller].sub if self.caller in USERS else None

    @property
    def team(self) -> str | None:
        """The team that the id of a card names."""
        return self.id.split(":")[1] if self.collection == "cards" else None

    @property
    def record(self) -> Record | None:
        return self.ideal.record(self.key)

    @property
    def visible(self) -> Record | None:
        return self.ideal.records(self.collection, self.caller).get(self.key)

    def may(self, verb: str) -> bool:
        return reaches(self.caller, verb, self.collection, self.record)

    def pick(self, among: list[Any]) -> Any:
        if not among:
            raise Skipped
        return self.chance.choice(among)

    def one_in(self, count: int) -> bool:
        return self.chance.randrange(count) == 0

    def gives_up(self) -> bool:
        """Whether the operator does without `--force` after a refusal."""
        return not self.is_scripted and self.one_in(4)

    def text(self) -> str:
        return f"t{next(self.world.numbers)}"

    def send(
        self, request: str, body: object = None, headers: dict[str, str] | None = None, *, expect: int | list[int] = 200
    ) -> Answer:
        """Returns a success, and raises `Refused` for an expected error."""
        is_keyed = self.receipt and not request.startswith("GET")
        if is_keyed:
            headers = {"Idempotency-Key": self.receipt[1], **(headers or {})}
        said = [f"{re.sub('0{100,}', '…', json.dumps(part)):.900}" for part in [body, headers] if part]
        self.world.tell(" ".join([self.host.name, self.caller, request, *said]))
        try:
            answer = self.host.client(self.caller).send(request, body, headers)
        except NO_ANSWER as error:
            require(self.host.process.poll() is None, f"{self.host.name} has ended")
            raise Refused if request.startswith("GET") else Unknown from error
        self.world.story[-1] += f" -> {answer.status}"
        self.world.audit.judge_answer(self.caller, answer.text, [request, body])
        if answer.status == 503:
            raise Refused if request.startswith("GET") else Unknown
        statuses = expect if isinstance(expect, list) else [expect]
        require(answer.status in statuses, f"{request} got {answer.status}, not {expect}: {answer.text:.600}")
        if self.host.knows_of_cut and (answer.status < 400 or answer.status in [404, 409, 412]):
            require(answer.headers["Sync-Missing"], f"{self.host.name} is cut off, and does not say so to {request}")
        self.token = answer.headers.get("Sync-Token")
        if answer.status >= 400:
            raise Refused
        if is_keyed:
            self.keyed = request, body, answer
        return answer

    def command(
        self, *words: object, caller: str = "admin", text: str = "", refusal: str | list[str | None] | None = None
    ) -> str:
        """The output of a success. Raises `Refused` for a failure whose message has the words of a `refusal`."""
        self.world.tell(f"{self.host.name} {caller} $ {' '.join(map(str, words))}")
        self.caller = caller
        result = self.host.command(*words, caller=caller, text=text)
        self.world.story[-1] += f" -> {result.returncode} {' '.join(result.stderr.split()):.300}"
        self.world.audit.judge_answer(caller, result.stdout + result.stderr, words)
        refusals = refusal if isinstance(refusal, list) else [refusal]
        if result.returncode == 1 and any(one is not None and one in result.stderr for one in refusals):
            raise Refused(result.stderr)
        if result.returncode == 1 and any(word in result.stderr for word in ["503", "not ready", "no answer"]):
            raise Unknown
        require(result.returncode in [0, 3], f"{words[0]} ended with {result.returncode}: {result.stderr}")
        return result.stdout

    def has_kept_expiry(self, key: Key) -> bool:
        """Whether the caller's update, which the ideal node still lacks, has met an expiry that staff chose."""
        end = (self.ideal.record(key) or {}).get("expires_at")
        changes = [write.change for write in self.ideal.writes[key] if write.change.values.get("expires_at") == end]
        if not self.owner or not any(change.pins for change in changes):
            return False
        # An import or an undo has repeated that time, with the pin or without.
        return len(changes) == 1 or shown(self.host, collection_of(key)).get(key, {}).get("expires_at") == end

    def wrote(self, change: Change, key: Key | None = None) -> None:
        self.has_written = True
        change.receipt = self.receipt
        if change.by != "sql" and self.has_kept_expiry(key or self.key):
            change.values.pop("expires_at", None)
        self.world.write(self.host, "admin" if change.by == "sql" else self.caller, key or self.key, change, self.start)

    def conclude(self) -> None:
        """Compares the nodes of this side with their ideal node. A token must be enough to see a write."""
        side = self.world.side(self.host)
        if self.world.lacks_writes(self.host, self.key):
            self.world.excuse(Row.STALE)
        if self.has_written and not self.token:
            await_equal(side)
        for host in side if self.has_written else [self.host]:
            if self.token and host is not self.host:
                read(host, "/api/notes?limit=1", token=self.token)
            for collection in COLLECTIONS if host is self.host else [self.collection]:
                self.world.compare(host, collection)
        if self.has_written:
            # Times have milliseconds, and this one must lie between two writes.
            time.sleep(0.002)
            self.world.outputs["times"].append(now())
            time.sleep(0.002)
