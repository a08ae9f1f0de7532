"""The checked-in counts, and the comparison with them."""
import json
import platform
import sqlite3
from collections.abc import Iterator
from dataclasses import asdict, dataclass
from pathlib import Path

from rivals.processes import output_of

FILE = Path(__file__).with_suffix(".json")
TOLERANCE_PERCENT = 10

# For each row, such as "create origin", the count of each unit.
Counts = dict[str, dict[str, int]]


def toolchain() -> str:
    """This machine's compiler, and what else changes the counts of the same source."""
    compiler = output_of(["swift", "--version"], 120).splitlines()[0]
    return f"{compiler}, SQLite {sqlite3.sqlite_version}, {platform.machine()}"


@dataclass(frozen=True)
class Budgets:
    toolchain: str
    counts: Counts

    @staticmethod
    def read() -> "Budgets":
        return Budgets(**json.loads(FILE.read_text()))

    def write(self) -> None:
        FILE.write_text(json.dumps(asdict(self), indent=2) + "\n")

    def excesses(self, counts: Counts) -> Iterator[str]:
        for row, units in counts.items():
            for unit, count in units.items():
                budget = self.counts.get(row, {}).get(unit, 0)
                if 100 * count > (100 + TOLERANCE_PERCENT) * budget:
                    yield f"{row}: {count:,} {unit} are more than {TOLERANCE_PERCENT} % over the budget of {budget:,}"
