"""Gives the systems the same work in turns, and checks that they did it."""
import random
import statistics
import sys
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from typing import TypeVar

from .cluster import JOINER, NODES, Cluster, MajorityCluster, rest
from .load import LoadClient, Request
from .machine import loopback_bytes
from .ours import Ours
from .processes import Failure, wait_until
from .records import LARGE, PAGE_SIZE, Catalogue
from .results import Row

PAGE_CONNECTIONS = 16
# With fewer categories, a system could repeat an answer that it has just given.
MIN_CATEGORIES = 2 * PAGE_CONNECTIONS
WARM_UP_SECONDS = 0.5
# The changes of a turn whose bytes are counted.
COUNTED_CHANGES = 500
ROWS = ["create", "majority", "change", "visible", "page", "sync", "memory"]

SomeCluster = TypeVar("SomeCluster", bound=Cluster)


@dataclass(frozen=True)
class Settings:
    round_count: int
    turn_seconds: float
    record_count: int
    # Some of `ROWS`.
    rows: Sequence[str]


class Measurements:
    def __init__(self, ours: Ours, rivals: Sequence[Cluster], client: LoadClient, settings: Settings) -> None:
        self._ours, self._rivals = ours, rivals
        self._client, self._settings = client, settings
        self._catalogue = Catalogue(settings.record_count)
        self._clusters = [ours, *rivals]
        self._patience_seconds = 120 + settings.record_count / 500

    def run(self) -> list[Row]:
        """The creates follow the reads, since they leave each system with another number of records."""
        chosen = self._settings.rows
        memory = self._memory("idle and empty") if "memory" in chosen else []
        for cluster in self._clusters:
            print(f"loading {self._catalogue.count:,} records into {cluster.name}", file=sys.stderr)
            cluster.fill(self._catalogue)
            cluster.drain(self._catalogue.count, self._patience_seconds)
        steps = {"sync": self._first_sync, "page": self._pages, "visible": self._visible}
        others = [measure() for name, measure in steps.items() if name in chosen]
        creates = [self._creates(count, is_majority=name == "majority")
                   for name in ["create", "majority"] if name in chosen for count in [1, 64]]
        if memory:
            memory += self._memory("after the work")
        # etcd keeps each version of the large record, which must not count as its memory.
        changes = self._changes() if "change" in chosen else []
        return [*creates, *changes, *reversed(others), *memory]

    def _turns(self, row: Row, clusters: Sequence[SomeCluster]) -> Iterator[tuple[int, SomeCluster]]:
        """Each round begins with another system."""
        print(f"measuring {row.name}", file=sys.stderr)
        for round_index in range(self._settings.round_count):
            for offset in range(len(clusters)):
                cluster = clusters[(round_index + offset) % len(clusters)]
                cluster.prepare()
                self._rest()
                yield round_index, cluster

    def _rest(self) -> None:
        rest(self._clusters, self._patience_seconds)

    def _memory(self, moment: str) -> list[Row]:
        total, private = Row(f"memory per node, {moment}", "MB"), Row(f"private memory per node, {moment}", "MB")
        self._rest()
        for cluster in self._clusters:
            total.add(cluster.name, statistics.mean(cluster.servers[node].resident_megabytes() for node in NODES))
            private.add(cluster.name, statistics.mean(cluster.servers[node].private_megabytes() for node in NODES))
        return [total, private]

    def _creates(self, connection_count: int, is_majority: bool) -> Row:
        connections = "1 connection" if connection_count == 1 else f"{connection_count} connections"
        row = Row(f"create on {'a majority' if is_majority else 'one disk'}, {connections}", "creates/s")
        rivals = [rival for rival in self._rivals if rival.waits_for_majority == is_majority]
        for round_index, cluster in self._turns(row, [self._ours, *rivals]):
            request = self._ours.majority_request() if is_majority and cluster is self._ours else (
                cluster.create_request())
            if round_index == 0:
                self._write(cluster, request, connection_count, WARM_UP_SECONDS)
                self._rest()
            row.add(cluster.name, self._write(cluster, request, connection_count, self._settings.turn_seconds))
        return row

    def _write(self, cluster: Cluster, request: Request, connection_count: int, seconds: float) -> float:
        before = cluster.count(0) or 0
        answer_count = self._client.run([request], connection_count, seconds).answer_count
        cluster.drain(before + answer_count, self._patience_seconds)
        return answer_count / seconds

    def _changes(self) -> list[Row]:
        traffic = Row("one field of a 16 kB record on a majority, between nodes", "bytes")
        rate = Row("one field of a 16 kB record on a majority, 1 connection", "changes/s")
        clusters = [cluster for cluster in self._clusters if isinstance(cluster, MajorityCluster)]
        for cluster in clusters:
            cluster.put_large()
        for _, cluster in self._turns(traffic, clusters):
            traffic.add(cluster.name, self._bytes_of_change(cluster))
        for _, cluster in self._turns(rate, clusters):
            load = self._client.run([cluster.rename_request()], 1, self._settings.turn_seconds)
            rate.add(cluster.name, load.answer_count / self._settings.turn_seconds)
            self._settle_large(cluster)
        return [traffic, rate]

    def _bytes_of_change(self, cluster: MajorityCluster) -> float:
        """All that passes the loopback interface until the servers rest, except for the client's own connection."""
        self._settle_large(cluster)
        client = cluster.rename_large("first")
        self._rest()
        before = loopback_bytes() - client.packet_bytes()
        for number in range(COUNTED_CHANGES):
            cluster.rename_large(f"{number:012}")
        self._rest()
        after = loopback_bytes() - client.packet_bytes()
        if not self._all_have_large(cluster, f"{COUNTED_CHANGES - 1:012}"):
            raise Failure(f"{cluster.name} rests, and a node lacks the last change")
        return (after - before) / COUNTED_CHANGES

    def _settle_large(self, cluster: MajorityCluster) -> None:
        # A request of the last turn may still be under way.
        self._rest()
        cluster.rename_large("settled")
        cluster.wait("all nodes have the large record", partial(self._all_have_large, cluster, "settled"))

    @staticmethod
    def _all_have_large(cluster: MajorityCluster, name: str) -> bool:
        return all(cluster.large(node) == {**LARGE, "name": name} for node in NODES)

    def _visible(self) -> Row:
        row = Row("POST until visible on all three, p50", "ms")
        for round_index, cluster in self._turns(row, self._clusters):
            times: list[float] = []
            end = time.monotonic() + self._settings.turn_seconds
            while not times or time.monotonic() < end:
                times.append(self._seconds_until_visible(cluster, f"v{round_index:03}-{len(times):06}"))
                # The rest of one write's replication must not delay the next write.
                time.sleep(0.02)
            row.add(cluster.name, statistics.median(times) * 1000)
        return row

    @staticmethod
    def _seconds_until_visible(cluster: Cluster, record_id: str) -> float:
        start = time.perf_counter()
        cluster.create(record_id)
        # The answer says that the record is visible on node 0.
        for node in NODES[1:]:
            wait_until(f"a write is visible ({cluster.name})", partial(cluster.has, node, record_id), 30, 0.0002)
        return time.perf_counter() - start

    def _pages(self) -> Row:
        # The records of neighbouring categories are neighbours in a file, so an ascending order would favour caches.
        indexes = list(range(self._catalogue.category_count))
        random.Random(1).shuffle(indexes)
        row = Row(f"filtered page of {PAGE_SIZE}, {PAGE_CONNECTIONS} connections", "pages/s")
        for round_index, cluster in self._turns(row, self._clusters):
            requests: list[Request] = []
            sizes: list[int] = []
            for index in indexes:
                category = self._catalogue.category(index)
                records, page_bytes = cluster.page(category)
                if records != self._catalogue.page(index):
                    raise Failure(f"{cluster.name} answered with a wrong page for the category {category}")
                requests.append(cluster.page_request(category))
                sizes.append(page_bytes)
            if round_index == 0:
                self._client.run(requests, PAGE_CONNECTIONS, WARM_UP_SECONDS)
            load = self._client.run(requests, PAGE_CONNECTIONS, self._settings.turn_seconds)
            if load.body_bytes < load.answer_count * min(sizes):
                raise Failure(f"{cluster.name} answered with short pages under load")
            row.add(cluster.name, load.answer_count / self._settings.turn_seconds)
        return row

    def _first_sync(self) -> Row:
        row = Row(f"first sync of {self._catalogue.count:,} records", "s")
        for _, cluster in self._turns(row, self._clusters):
            cluster.announce_joiner()
            start = time.perf_counter()
            cluster.start_joiner()
            cluster.wait("the new node serves all records", partial(self._has_all, cluster), self._patience_seconds)
            row.add(cluster.name, time.perf_counter() - start)
            cluster.remove_joiner()
        return row

    def _has_all(self, cluster: Cluster) -> bool:
        return cluster.count(JOINER) == self._catalogue.count
