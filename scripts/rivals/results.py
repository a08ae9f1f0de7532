"""The figures of a run, and how they compare."""
import statistics
from dataclasses import dataclass, field

from .ours import Ours

MAIN_TABLE: str = "three nodes"


@dataclass
class Row:
    name: str
    unit: str
    # The heading of the row's table.
    table: str = MAIN_TABLE
    # Whether a ratio to the rivals has a meaning.
    is_compared: bool = True
    # For each system in this row, the figure of each round.
    samples: dict[str, list[float]] = field(default_factory=dict)

    @property
    def is_rate(self) -> bool:
        return self.unit.endswith("/s")

    def add(self, system: str, figure: float) -> None:
        self.samples.setdefault(system, []).append(figure)

    def median(self, system: str) -> float | None:
        return statistics.median(self.samples[system]) if system in self.samples else None

    def ratio(self, rival: str) -> float | None:
        """Above 1 where auto-cluster-sync is ahead: it has the higher rate, or the lower time or size."""
        ours, theirs = self.median(Ours.name), self.median(rival)
        if not ours or not theirs or not self.is_compared:
            return None
        return ours / theirs if self.is_rate else theirs / ours


@dataclass(frozen=True)
class System:
    name: str
    version: str
    promise: str


@dataclass(frozen=True)
class Results:
    # auto-cluster-sync is the first.
    systems: list[System]
    rows: list[Row]
    # The settings of the run and its machine, as sentences.
    origin: str
    warnings: list[str]

    @property
    def rivals(self) -> list[str]:
        return [system.name for system in self.systems[1:]]


def number(value: float | None) -> str:
    """Three significant digits, as in the other benchmarks."""
    if value is None:
        return "-"
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{rounded:#.3g}"
