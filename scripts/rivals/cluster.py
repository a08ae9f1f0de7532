"""What the measurements need from each of the three systems."""
import shutil
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from .connection import Connection
from .load import Request
from .processes import Server, wait_until
from .records import Catalogue, Fields

NODES = range(3)
# The index of the empty node of a first sync.
JOINER = 3
START_SECONDS = 60
# Servers are at rest when all of them together use less than this share of one core.
REST_CORES: float = 0.2


class Servers(ABC):
    """The processes of one system."""

    name: str
    # What holds when the system has answered a write.
    promise: str

    def __init__(self, program: str, directory: Path) -> None:
        self.program = program
        self.servers: dict[int, Server] = {}
        # A command that runs each server, with its arguments.
        self.launcher: Sequence[str] = []
        self._directory = directory

    @abstractmethod
    def start(self) -> None:
        """Returns when the nodes take writes and replicate."""

    @abstractmethod
    def version(self) -> str: ...

    def stop(self) -> None:
        for server in self.servers.values():
            server.stop()

    def wait(
        self, what: str, condition: Callable[[], bool], seconds: float = START_SECONDS, pause_seconds: float = 0.05
    ) -> None:
        """Like `wait_until`, but fails at once if a node has ended."""
        def is_met() -> bool:
            for server in self.servers.values():
                server.require_running()
            return condition()

        wait_until(f"{what} ({self.name})", is_met, seconds, pause_seconds)

    def _node_directory(self, node: int) -> Path:
        directory = self._directory / f"{self.name}-{node}"
        directory.mkdir(exist_ok=True)
        return directory

    def _launch(self, node: int, arguments: Sequence[str], variables: Mapping[str, str] | None = None) -> None:
        self.servers[node] = Server([*self.launcher, self.program, *arguments], self._node_directory(node), variables)


def rest(systems: Sequence[Servers], seconds: float) -> None:
    """Waits until no system has work left."""
    def cpu_seconds() -> float:
        return sum(server.cpu_seconds() for system in systems for server in system.servers.values())

    def is_at_rest() -> bool:
        before, start = cpu_seconds(), time.monotonic()
        time.sleep(0.25)
        return cpu_seconds() - before < REST_CORES * (time.monotonic() - start)

    wait_until("all servers are at rest", is_at_rest, seconds, pause_seconds=0)


class Cluster(Servers):
    """Three nodes of one system. Node 0 takes all writes and serves the pages."""

    # A measurement may choose fewer before `start`.
    nodes: range = NODES
    # Whether `create_request` is answered only when two nodes have the write.
    waits_for_majority: bool = False

    @abstractmethod
    def add(self, catalogue: Catalogue) -> None:
        """Loads the records in batches."""

    @abstractmethod
    def count(self, node: int) -> int | None:
        """The records that the node serves from its own copy; `None` while it serves none."""

    @abstractmethod
    def create(self, record_id: str) -> None:
        """Writes `records.NEW` under this id."""

    @abstractmethod
    def has(self, node: int, record_id: str) -> bool:
        """Whether the node's own copy has a record of `create`."""

    @abstractmethod
    def create_request(self) -> Request:
        """A request that raises `count` by one each time."""

    @abstractmethod
    def page_request(self, category: str) -> Request: ...

    @abstractmethod
    def page(self, category: str) -> tuple[list[Fields], int]:
        """The records that `page_request` gets, and the bytes of that answer's body."""

    @abstractmethod
    def start_joiner(self) -> None:
        """Starts an empty node, and has it fetch all records."""

    @abstractmethod
    def remove_joiner(self) -> None:
        """Leaves a cluster of three nodes."""

    @abstractmethod
    def resume_joiner(self) -> None:
        """Starts the node of `pause_joiner` with its data, and has it fetch the newer records."""

    @abstractmethod
    def joiner_connection(self) -> Connection:
        """The connection of `joiner_has`, which is new at each start of the node."""

    def fill(self, catalogue: Catalogue) -> None:
        """Loads the first records, and returns when the pages can be read."""
        self.add(catalogue)

    def pause_joiner(self) -> None:
        """Stops the node cleanly. It stays a member."""
        self.servers[JOINER].shut_down()
        del self.servers[JOINER]

    def joiner_has(self, count: int) -> bool:
        """Costs the node little, so that polling does not show in its CPU time."""
        return self.count(JOINER) == count

    def prepare(self) -> None:
        """Runs before each turn, and is not timed."""

    def announce_joiner(self) -> None:
        """Runs before `start_joiner`, and is not timed."""

    def drain(self, least_count: int, seconds: float) -> None:
        """Waits until the nodes agree. Requests that were under way at the end of a turn may add to the count."""
        def has_drained() -> bool:
            counts = {self.count(node) or 0 for node in self.nodes}
            return len(counts) == 1 and counts.pop() >= least_count

        self.wait(f"all nodes have {least_count:,} records", has_drained, seconds, pause_seconds=0.2)

    def _discard(self, node: int) -> None:
        self.servers[node].stop()
        del self.servers[node]
        shutil.rmtree(self._node_directory(node))


class MajorityCluster(Cluster):
    """A system that can change one field of `records.LARGE`, and answer when two nodes have the change."""

    @abstractmethod
    def put_large(self) -> None: ...

    @abstractmethod
    def rename_large(self, name: str) -> Connection:
        """Returns the client's connection."""

    @abstractmethod
    def rename_request(self) -> Request:
        """A request that gives the record a new name each time."""

    @abstractmethod
    def large(self, node: int) -> Fields | None:
        """The record in the node's own copy."""
