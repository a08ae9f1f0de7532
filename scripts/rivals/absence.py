"""What a node's first sync costs, and its return after the others have got as many records again."""
import sys
import time
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, replace

from .cluster import JOINER, Cluster, rest
from .machine import loopback_bytes
from .records import Catalogue
from .results import Row

TABLE: str = "a node that returns"
# With the node that returns, the cluster has three.
STAYING_NODES: range = range(2)
# A checkpoint of an idle node waits for a timer.
LATE_WRITES_SECONDS: int = 3


@dataclass(frozen=True)
class Cost:
    written_megabytes: float
    line_megabytes: float
    cpu_seconds: float
    seconds: float


class Absence:
    """Gathers the costs of any number of rounds. Each needs new servers, since a return leaves twice the records."""

    def __init__(self, record_count: int, has_random_ids: bool) -> None:
        self._count: int = record_count
        self._catalogue = Catalogue(record_count, has_random_ids=has_random_ids)
        self._ids: str = "random ids" if has_random_ids else "ascending ids"
        self._patience_seconds: float = 120 + record_count / 250
        self._first_syncs: defaultdict[str, list[Cost]] = defaultdict(list)
        self._returns: defaultdict[str, list[Cost]] = defaultdict(list)

    def measure(self, cluster: Cluster) -> None:
        """The cluster runs, and is empty."""
        print(f"measuring a first sync of {cluster.name}", file=sys.stderr)
        cluster.fill(self._catalogue)
        cluster.drain(self._count, self._patience_seconds)
        cluster.announce_joiner()
        self._first_syncs[cluster.name].append(self._cost(cluster, cluster.start_joiner, self._count))
        print(f"measuring a return of {cluster.name}", file=sys.stderr)
        cluster.pause_joiner()
        cluster.add(replace(self._catalogue, first=self._count))
        cluster.drain(2 * self._count, self._patience_seconds)
        self._returns[cluster.name].append(self._cost(cluster, cluster.resume_joiner, 2 * self._count))

    def rows(self) -> list[Row]:
        ratio = Row(f"return divided by first sync, {self._ids}, bytes written", "times", TABLE, is_compared=False)
        _add_ratios(ratio, self._returns, self._first_syncs)
        return [*_rows(f"first sync of {self._count:,}, {self._ids}", self._first_syncs),
                *_rows(f"return {self._count:,} behind, {self._ids}", self._returns), ratio]

    def growth_over(self, smaller: "Absence") -> Row:
        name = f"return of {self._count:,} divided by one of {smaller._count:,}, {self._ids}, bytes written"
        row = Row(name, "times", TABLE, is_compared=False)
        _add_ratios(row, self._returns, smaller._returns)
        return row

    def _cost(self, cluster: Cluster, start_node: Callable[[], None], count: int) -> Cost:
        rest([cluster], self._patience_seconds)
        bytes_before, start = loopback_bytes(), time.perf_counter()
        start_node()
        cluster.wait(f"the node serves {count:,} records", lambda: cluster.joiner_has(count), self._patience_seconds,
                     pause_seconds=0.1)
        seconds = time.perf_counter() - start
        server = cluster.servers[JOINER]
        cpu_seconds = server.cpu_seconds()
        line_bytes = loopback_bytes() - bytes_before - cluster.joiner_connection().packet_bytes()
        # A write that the node has put off, such as a checkpoint, also counts.
        rest([cluster], self._patience_seconds)
        time.sleep(LATE_WRITES_SECONDS)
        return Cost(server.written_bytes() / 1e6, line_bytes / 1e6, cpu_seconds, seconds)


def _add_ratios(row: Row, costs: dict[str, list[Cost]], bases: dict[str, list[Cost]]) -> None:
    """Divides the written bytes, round by round."""
    for system, rounds in bases.items():
        for cost, base in zip(costs[system], rounds, strict=True):
            # A tmpfs counts no bytes.
            if base.written_megabytes:
                row.add(system, cost.written_megabytes / base.written_megabytes)


def _rows(name: str, costs: dict[str, list[Cost]]) -> list[Row]:
    written = Row(f"{name}, written", "MB", TABLE)
    line = Row(f"{name}, between nodes", "MB", TABLE)
    cpu = Row(f"{name}, CPU time", "s", TABLE)
    duration = Row(f"{name}, duration", "s", TABLE)
    for system, rounds in costs.items():
        for cost in rounds:
            written.add(system, cost.written_megabytes)
            line.add(system, cost.line_megabytes)
            cpu.add(system, cost.cpu_seconds)
            duration.add(system, cost.seconds)
    return [written, line, cpu, duration]
