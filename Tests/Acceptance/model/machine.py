"""The state machine. Hypothesis chooses the steps, while the nodes go through one past after another.

A cluster outlives many of Hypothesis's examples, since a start takes longer than most examples do.
"""

import collections
import itertools
import random
import time
import traceback
from collections.abc import Iterator

import hypothesis
import pytest
from hypothesis import stateful, strategies
from hypothesis.configuration import set_hypothesis_home_dir

from . import admin, entries, history, reads, writes  # noqa: F401 (they add their steps)
from .differences import Row, rows_of_manual
from .hosts import WORK, Host
from .pasts import PASTS
from .steps import STEPS, Cue, Refused, Skipped, Turn, Unknown
from .world import COLLECTIONS, Spent, World

STEPS_IN_A_PHASE = 30
# A run goes on until each step has succeeded, but for no more than so many further clusters.
FURTHER_CLUSTERS = 12
LAST_STEPS = 6
SETTINGS = hypothesis.settings(
    max_examples=20, stateful_step_count=50, deadline=None, database=None, derandomize=False,
    phases=[hypothesis.Phase.generate], suppress_health_check=list(hypothesis.HealthCheck),
)


class Machine(stateful.RuleBasedStateMachine):
    def __init__(self, run: "Run") -> None:
        super().__init__()
        self.run = run

    @stateful.rule(card=strategies.integers(0, 255))
    def step(self, card: int) -> None:
        """Raises nothing, since Hypothesis would replay a failure on nodes that have moved on."""
        run = self.run
        try:
            if not run.has_ended and (cue := next(run.cues, None)):
                run.take(cue.step or run.draw(card), cue.host)
                return
        except Exception as error:
            run.failure = error
        run.has_ended = True


class Run:
    def __init__(self, transport: str, seed: int, minutes: float) -> None:
        self.transport, self.seed, self.deadline = transport, seed, time.monotonic() + minutes * 60
        self.results: collections.Counter[tuple[str, str]] = collections.Counter()
        self.excused: collections.Counter[Row] = collections.Counter()
        self.chance = random.Random(seed)
        self.further = itertools.count()
        self.deck: list[str] = []
        self.cues = self.schedule()
        self.world: World | None = None
        self.has_ended = False
        self.failure: Exception | None = None

    def finish(self) -> None:
        set_hypothesis_home_dir(WORK / "hypothesis")
        try:
            while not self.has_ended:
                machine = hypothesis.seed(self.chance.getrandbits(64))(lambda: Machine(self))
                stateful.run_state_machine_as_test(machine, settings=SETTINGS)
        finally:
            self.cues.close()
            print(self.summary())
        if self.failure:
            pytest.fail(self.report(self.failure), pytrace=False)
        assert not self.unproved(), "these never succeeded"
        assert {row.value for row in self.excused} <= set(rows_of_manual())

    def report(self, error: Exception) -> str:
        """The cause and the last steps come first, since the summary of a run shows only the start of a failure."""
        story, trace = self.world.story, "".join(traceback.format_exception(error, limit=-4))
        head = [f"{type(error).__name__}: {error}", f"--seed {self.seed} -k {self.transport}; the last steps:"]
        return "\n".join([*head, *story[-LAST_STEPS:], "", "All steps of this cluster:", *story, "", trace])

    def draw(self, card: int) -> str:
        """A deck keeps the steps to their weights. With a rule for each, Hypothesis mostly takes the first one."""
        if not self.deck:
            self.deck = [name for name, step in STEPS.items() for _ in range(step.weight)]
            self.chance.shuffle(self.deck)
        return self.deck.pop(card % len(self.deck))

    def take(self, name: str, host: Host) -> None:
        turn, result = Turn(self.world, host, random.Random(self.chance.getrandbits(64))), "done"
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
        return [name for name in [*STEPS, *PASTS] if not self.results[name, "done"]]

    def schedule(self) -> Iterator[Cue]:
        while time.monotonic() < self.deadline or next(self.further) <= FURTHER_CLUSTERS:
            self.world = World(self.transport, self.excused)
            try:
                self.world.open()
                yield from self.phase(self.world.hosts[0])
                for name in sorted(PASTS, key=lambda name: (self.results[name, "done"] > 0, self.chance.random())):
                    yield from self.live_through(name)
                    if time.monotonic() >= self.deadline and not self.unproved():
                        return
            except Spent:
                continue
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
        for _ in range(STEPS_IN_A_PHASE):
            yield Cue(self.chance.choice(self.world.running + [special] * special.is_up))

    def summary(self) -> str:
        kinds = ["done", "refused", "unknown", "skipped"]
        lines = [f"\n{self.transport:22}" + "".join(f"{kind:>9}" for kind in kinds)]
        lines += [f"{name:22}" + "".join(f"{self.results[name, kind]:9}" for kind in kinds) for name in STEPS | PASTS]
        return "\n".join([*lines, "excused: " + ", ".join(f"{row.value} {self.excused[row]}" for row in Row)])
