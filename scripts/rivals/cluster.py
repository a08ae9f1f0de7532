"""What the measurements need from each of the three systems."""
import shutil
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


class Cluster(ABC):
    """Three nodes of one system. Node 0 takes all writes and serves the pages."""

    name: str
    # What holds when the system has answered a write.
    promise: str
    # Whether `create_request` is answered only when two nodes have the write.
    waits_for_majority: bool = False

    def __init__(self, program: str, directory: Path) -> None:
        self.program = program
        self.servers: dict[int, Server] = {}
        self._directory = directory

    @abstractmethod
    def start(self) -> None:
        """Returns when the three nodes take writes and replicate."""

    @abstractmethod
    def version(self) -> str: ...

    @abstractmethod
    def fill(self, catalogue: Catalogue) -> None:
        """Loads the records in batches, and returns when the pages can be read."""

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

    def prepare(self) -> None:  # noqa: B027
        """Runs before each turn, and is not timed."""

    def announce_joiner(self) -> None:  # noqa: B027
        """Runs before `start_joiner`, and is not timed."""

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
        self.servers[node] = Server([self.program, *arguments], self._node_directory(node), variables)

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
