"""A random run: steps are drawn from a deck, while the nodes go through one past after another."""

import collections
import itertools
import random
import shutil
import time
import traceback
from collections.abc import Iterator

import pytest

from . import (  # noqa: F401 (they add steps)
    admin,
    changes,
    declarations,
    entries,
    history,
    migrations,
    products,
    reads,
    repeats,
    transfers,
    unequal,
    writes,
)
from .differences import Row
from .hosts import Host
from .invariants import Caveat
from .ledger import Fate, RareCase
from .pasts import PASTS
from .records import KEYS, PRODUCT_KEYS, UNEQUAL_KEYS, Key
from .steps import STEPS, Cue, Refused, Skipped, Turn, Unknown
from .world import COLLECTIONS, Tally, World

STEPS_IN_A_PHASE = 30
# A narrow run takes only some kinds of steps. It spends its time on merges.
STEPS_IN_A_NARROW_PHASE = 8
# A run goes on until each step has succeeded, but for no more than so many further clusters.
FURTHER_CLUSTERS = 12
LAST_STEPS = 6
# The steps that write the key of their cue.
RIVALS = ["patch"] * 5 + ["put", "put", "post", "delete", "sql", "undo_to_time"]
RIVAL_ATTEMPTS = 4
# What happens to a record beside two executions of one request.
BETWEEN = ["patch"] * 4 + ["put", "put", "post", "delete", "delete", "set_counter", "set_counter", "edit_and_put"]
BETWEEN += ["sql", "undo_to_time", "compact_this"]
# The steps of the narrow runs, by a word in the names of their tests.
NARROW = {
    "alone": ["write_product", "repeat_product", "back_up_products"],
    "nothing": [*BETWEEN, "write_with_key", "repeat_elsewhere", "repeat_any", "back_up_products"],
}


class Run:
    def __init__(self, kind: str, transport: str, retention: str, seed: int, minutes: float) -> None:
        self.kind, self.is_narrow = kind, kind in NARROW
        self.steps = {name: STEPS[name] for name in NARROW.get(kind, STEPS)}
        self.retention = retention
        self.transport, self.seed, self.deadline = transport, seed, time.monotonic() + minutes * 60
        self.results: collections.Counter[tuple[str, str]] = collections.Counter()
        self.tally = Tally()
        self.chance = random.Random(seed)
        self.further = itertools.count()
        self.deck: list[str] = []
        self.cues = self.schedule()
        self.world: World | None = None

    def finish(self) -> None:
        try:
            while cue := next(self.cues, None):
                self.take(cue)
        except Exception as error:
            self.cues.close()
            raise pytest.fail.Exception(self.report(error), pytrace=False) from None
        finally:
            self.cues.close()
            print(self.summary())
        assert not self.unproved(), "these never succeeded"
        assert not self.tally.is_thin, "less than half of the merges had concurrent writes"

    def report(self, error: Exception) -> str:
        """The cause and the last steps come first, since the summary of a run shows only the start of a failure."""
        story, trace = self.world.story, "".join(traceback.format_exception(error, limit=-4))
        words = [self.kind, self.transport] + [self.retention] * (self.kind != "nothing")
        options = f"--seed {self.seed} -k '{' and '.join(words)}'"
        head = [f"{type(error).__name__}: {error}", f"{options}; the files: {self.world.keep()}; the last steps:"]
        return "\n".join([*head, *story[-LAST_STEPS:], "", "All steps of this cluster:", *story, "", trace])

    def draw(self) -> str:
        """A deck keeps the steps to their weights."""
        if not self.deck:
            self.deck = [name for name, step in self.steps.items() for _ in range(step.weight)]
            self.chance.shuffle(self.deck)
        return self.deck.pop()

    def take(self, cue: Cue) -> None:
        name, host = cue.step or self.draw(), cue.host
        if name not in self.steps:
            return
        turn, result = Turn(self.world, host, random.Random(self.chance.getrandbits(64))), "done"
        if cue.key:
            turn.aim(cue.key)
        try:
            STEPS[name].take(turn)
        except (Refused, Skipped, Unknown) as end:
            result = type(end).__name__.lower()
        self.results[name, result] += 1
        if result == "unknown":
            # The write may still happen at any time. So the other keys are judged, and a new cluster takes over.
            self.world.excuse(Row.NO_ANSWER)
            for collection in COLLECTIONS:
                self.world.compare(host, collection, unknown=tuple(turn.reach))
            self.cues.close()
            self.cues = self.schedule()
        elif result != "skipped":
            turn.conclude()

    def unproved(self) -> list[str]:
        names = [name for name in [*self.steps, *PASTS] if name != "decide_on_rescued" or self.retention == "short"]
        return [name for name in names if not self.results[name, "done"]]

    def schedule(self) -> Iterator[Cue]:
        while time.monotonic() < self.deadline or next(self.further) <= FURTHER_CLUSTERS:
            if self.world:
                shutil.rmtree(self.world.folder)
            self.world = World(self.transport, self.retention, self.tally)
            try:
                self.world.open()
                yield from self.phase(self.world.hosts[0])
                if self.is_narrow:
                    yield from self.live_through("cut_off")
                for name in sorted(PASTS, key=lambda name: (self.results[name, "done"] > 0, self.chance.random())):
                    yield from self.live_through(name)
                    # A node that was down only catches up, so cuts have to make up for those pasts.
                    if self.tally.is_thin or self.is_narrow:
                        yield from self.live_through("cut_off")
                    if time.monotonic() >= self.deadline and not self.unproved() and not self.tally.is_thin:
                        return
            finally:
                self.world.close()

    def live_through(self, name: str) -> Iterator[Cue]:
        host = self.chance.choice(self.world.hosts)
        try:
            for cue in PASTS[name].take(self.world, host, self.chance):
                yield from [cue] if cue else self.phase(host)
        except Skipped:
            self.results[name, "skipped"] += 1
            return
        yield from self.phase(host)
        self.results[name, "done"] += 1

    def phase(self, special: Host) -> Iterator[Cue]:
        """The node with the special past takes half of the steps."""
        for _ in range(STEPS_IN_A_NARROW_PHASE if self.is_narrow else STEPS_IN_A_PHASE):
            yield Cue(self.chance.choice(self.world.running + [special] * special.is_up))
        if special.is_up and special.is_cut:
            yield from self.contend(special)

    def contend(self, special: Host) -> Iterator[Cue]:
        """Lets both sides of a cut write each record but one, which shows that a lone write survives."""
        for key in self.chance.sample(KEYS, len(KEYS) - 1) + UNEQUAL_KEYS:
            pair = [special, self.chance.choice([host for host in self.world.running if not host.is_cut])]
            self.chance.shuffle(pair)
            if key in KEYS and (self.is_narrow or self.chance.randrange(3)):
                yield from self.repeat_apart(key, *pair)
            for host in pair * RIVAL_ATTEMPTS:
                if self.world.only_follows(host, key):
                    yield Cue(host, self.chance.choice(RIVALS), key) if key in KEYS else Cue(host, "try_rights")
        for host in self.chance.choices([special, *self.world.running], k=2 * len(PRODUCT_KEYS)):
            yield Cue(host, "write_product")
            if self.chance.randrange(2):
                yield Cue(self.chance.choice([special, *self.world.running]), "repeat_product")

    def repeat_apart(self, key: Key, first: Host, second: Host) -> Iterator[Cue]:
        """Both sides execute a queue of requests. Both write the record before, between and after the executions."""
        count = self.chance.choice([1, 1, 2, 3])
        for cue in [Cue(first, "write_with_key", key)] * count + [Cue(second, "repeat_elsewhere", key)] * count:
            yield cue
            for _ in range(self.chance.choice([0, 1, 2, 3] if count == 1 else [0, 0, 1])):
                yield Cue(self.chance.choice([first, second]), self.chance.choice(BETWEEN), key)

    def summary(self) -> str:
        kinds = ["done", "refused", "unknown", "skipped"]
        names = [*self.steps, *PASTS]
        lines = [f"\n{self.transport:28}" + "".join(f"{kind:>9}" for kind in kinds)]
        lines += [f"{name:28}" + "".join(f"{self.results[name, kind]:9}" for kind in kinds) for name in names]
        tally = self.tally
        return "\n".join([
            *lines, f"merges: {tally.merges}, with concurrent writes: {tally.concurrent_merges}",
            f"keyed requests that two nodes have executed: {tally.twins}",
            f"pages of changes: {tally.pages}, lost cursors: {tally.lost_cursors}",
            "excused: " + ", ".join(f"{row.value} {tally.excused[row]}" for row in Row),
            "values that have lost: " + ", ".join(f"{fate.value} {tally.fates[fate]}" for fate in Fate),
            "rare cases: " + ", ".join(f"{case.name.lower()} {tally.rare_cases[case]}" for case in RareCase),
            "caveats: " + ", ".join(f"{caveat.name.lower()} {tally.caveats[caveat]}" for caveat in Caveat),
        ])
