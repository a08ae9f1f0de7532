"""What a node's first sync costs, and its return after the others have got as many records again."""
import sys
import time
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
    """Measures one system after the other, once each: a second round would find twice the records."""

    def __init__(self, record_count: int, has_random_ids: bool) -> None:
        self._count: int = record_count
        self._catalogue = Catalogue(record_count, has_random_ids=has_random_ids)
        self._ids: str = "random ids" if has_random_ids else "ascending ids"
        self._patience_seconds: float = 120 + record_count / 250
        self._first_syncs: dict[str, Cost] = {}
        self._returns: dict[str, Cost] = {}

    def measure(self, cluster: Cluster) -> None:
        """The cluster runs, and is empty."""
        print(f"measuring a first sync of {cluster.name}", file=sys.stderr)
        cluster.fill(self._catalogue)
        cluster.drain(self._count, self._patience_seconds)
        cluster.announce_joiner()
        self._first_syncs[cluster.name] = self._cost(cluster, cluster.start_joiner, self._count)
        print(f"measuring a return of {cluster.name}", file=sys.stderr)
        cluster.pause_joiner()
        cluster.add(replace(self._catalogue, first=self._count))
        cluster.drain(2 * self._count, self._patience_seconds)
        self._returns[cluster.name] = self._cost(cluster, cluster.resume_joiner, 2 * self._count)

    def rows(self) -> list[Row]:
        ratio = Row(f"return divided by first sync, {self._ids}, bytes written", "times", TABLE, is_compared=False)
        for name, first in self._first_syncs.items():
            # A tmpfs counts no bytes.
            if first.written_megabytes:
                ratio.add(name, self._returns[name].written_megabytes / first.written_megabytes)
        return [*_rows(f"first sync of {self._count:,}, {self._ids}", self._first_syncs),
                *_rows(f"return {self._count:,} behind, {self._ids}", self._returns), ratio]

    def growth_over(self, smaller: "Absence") -> Row:
        name = f"return of {self._count:,} divided by one of {smaller._count:,}, {self._ids}, bytes written"
        row = Row(name, "times", TABLE, is_compared=False)
        for system, cost in smaller._returns.items():
            if cost.written_megabytes:
                row.add(system, self._returns[system].written_megabytes / cost.written_megabytes)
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


def _rows(name: str, costs: dict[str, Cost]) -> list[Row]:
    written = Row(f"{name}, written", "MB", TABLE)
    line = Row(f"{name}, between nodes", "MB", TABLE)
    cpu = Row(f"{name}, CPU time", "s", TABLE)
    duration = Row(f"{name}, duration", "s", TABLE)
    for system, cost in costs.items():
        written.add(system, cost.written_megabytes)
        line.add(system, cost.line_megabytes)
        cpu.add(system, cost.cpu_seconds)
        duration.add(system, cost.seconds)
    return [written, line, cpu, duration]
