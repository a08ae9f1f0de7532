"""What a job costs, and the figures that follow from that."""
import resource
from collections.abc import Sequence
from dataclasses import dataclass

from rivals.processes import output_of

COMMAND_SECONDS: int = 3600


@dataclass(frozen=True)
class Cost:
    cpu_seconds: float = 0
    written_bytes: float = 0

    def __add__(self, other: "Cost") -> "Cost":
        return Cost(self.cpu_seconds + other.cpu_seconds, self.written_bytes + other.written_bytes)

    def __sub__(self, other: "Cost") -> "Cost":
        return Cost(self.cpu_seconds - other.cpu_seconds, self.written_bytes - other.written_bytes)

    def __truediv__(self, count: int) -> "Cost":
        return Cost(self.cpu_seconds / count, self.written_bytes / count)


@dataclass(frozen=True)
class Row:
    """One job, request or command, beside the least that it could cost."""

    name: str
    # The shape of the records, or the heading of another table.
    table: str
    record_count: int
    cost: Cost
    floor: Cost
    # The size of the database that the job has filled or emptied.
    file_bytes: int = 0

    @property
    def time_ratio(self) -> float | None:
        return ratio(self.cost.cpu_seconds, self.floor.cpu_seconds)


def ratio(value: float, base: float) -> float | None:
    """`None` if there is no base, as for the bytes in a tmpfs."""
    return value / base if base > 0 else None


def run_program(command: Sequence[str], given: str = "") -> Cost:
    """Runs a program to its end. No other child of this script may end meanwhile."""
    def children() -> Cost:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return Cost(usage.ru_utime + usage.ru_stime, usage.ru_oublock * 512)

    before = children()
    output_of(command, COMMAND_SECONDS, given.encode())
    return children() - before
