"""A node that stands alone, or two that form a cluster, and the cost of what they are given to do."""
import contextlib
import json
import os
import sqlite3
import struct
import time
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

from rivals.http1 import Answer
from rivals.ours import TRANSPORTS, Ours
from rivals.processes import HOST, Failure
from rivals.records import encode

from .costs import COMMAND_SECONDS, Cost, run_program
from .shapes import COLLECTION

ALONE: str = """\
log_level: error
node:
  name: {name}
  http: {{host: {host}, port: {port}}}
  database: {{path: node.db, synchronous: full}}
"""
IN_CLUSTER: str = ALONE + """\
  transport: {{kind: {transport}, bind_addr: "{peer_host}:{peer_port}"}}
cluster:
  seeds: {seeds}
"""
# A node looks for work in the background once a second. A peer first waits for further rows.
QUIET_SECONDS: float = 1.1
PEER_QUIET_SECONDS: float = 3.1
STEP_SECONDS: float = 0.1
# Nodes that use more than this share of a core are at work.
IDLE_CORES: float = 0.05
LOG_HEADER_BYTES: int = 32
FRAME_HEADER_BYTES: int = 24


def _cpu_seconds(pid: int) -> float:
    # The id of a process's CPU clock, as `clock_getcpuclockid` makes it. /proc has only whole ticks.
    return time.clock_gettime(~pid << 3 | 2)


def _uncopied_bytes(database: Path) -> int:
    """What a checkpoint would write now. The layouts are in https://sqlite.org/walformat.html.

    Closing the log's index ends this process's locks on it, so no transaction of this process may be open.
    """
    with open(f"{database}-shm", "rb") as index, open(f"{database}-wal", "rb") as log:
        page_bytes, frame_count, copied_count = struct.unpack("=14xHI76xI", index.read(100))
        # Each frame begins with the number of its page.
        pages = {os.pread(log.fileno(), 4, LOG_HEADER_BYTES + frame * (FRAME_HEADER_BYTES + page_bytes))
                 for frame in range(copied_count, frame_count)}
    return int(len(pages) * page_bytes)


class Nodes(Ours):
    """The first node takes all requests and commands."""

    def __init__(self, program: str, directory: Path, count: int) -> None:
        super().__init__(program, directory, TRANSPORTS[0])
        self.nodes = range(count)
        self.configuration = ALONE if count == 1 else IN_CLUSTER
        self.directory: Path = directory
        self.database: Path = self._node_directory(0) / "node.db"
        self.configuration_file: Path = self._node_directory(0) / "node.yaml"

    @property
    def url(self) -> str:
        return f"http://{HOST}:{self._ports[0]}"

    def request(self, method: str, path: str, body: object = None) -> Answer:
        """Any answer but a success ends the run."""
        authorization = ""
        if path.startswith("/admin"):
            authorization = "Bearer " + Path(f"{self.database}-admin-token").read_text().split()[0]
        answer = self._clients[0].request(method, path, b"" if body is None else encode(body), authorization)
        return answer.require(200, 201, 204)

    def command(self, *arguments: str | Path, given: str = "") -> Cost:
        """The command's own time. Its temporary files are no writes of a node."""
        return Cost(run_program([self.program, *map(str, arguments), "--url", self.url], given).cpu_seconds)

    def apply(self, collections: Mapping[str, Any], views: Mapping[str, Any] | None = None) -> Cost:
        file = self.directory / "collections.yaml"
        file.write_text(json.dumps({"collections": collections, **({"views": views} if views else {})}))
        return self.command("apply", file, "--yes")

    def used(self) -> list[Cost]:
        """What each node has used since its start.

        A page in the log counts as copied already. Otherwise a job would pay for the checkpoint of the job before it,
        and a small job for none.
        """
        return [Cost(_cpu_seconds(server.pid),
                     server.written_bytes() + _uncopied_bytes(self._node_directory(node) / "node.db"))
                for node, server in self.servers.items()]

    def measure(self, job: Callable[[], Cost], leaves_work: bool = True) -> Cost:
        """The time of the job's programs and of all nodes, and the bytes of the node that writes most."""
        before = self.used()
        own = job()
        if leaves_work:
            self.rest()
        spent = [after - earlier for after, earlier in zip(self.used(), before, strict=True)]
        return own + Cost(sum(one.cpu_seconds for one in spent), max(one.written_bytes for one in spent))

    def rest(self) -> None:
        """Returns when the nodes have had nothing to do for a while."""
        def cpu_seconds() -> float:
            return sum(_cpu_seconds(server.pid) for server in self.servers.values())

        last, last_work = cpu_seconds(), time.monotonic()

        def is_quiet() -> bool:
            nonlocal last, last_work
            before, last = last, cpu_seconds()
            if last - before > IDLE_CORES * STEP_SECONDS:
                last_work = time.monotonic()
            return time.monotonic() - last_work >= (QUIET_SECONDS if len(self.nodes) == 1 else PEER_QUIET_SECONDS)

        self.wait("the nodes are at rest", is_quiet, COMMAND_SECONDS, STEP_SECONDS)

    def require_count(self, expected: int, condition: str = "") -> None:
        """A job that is not done on all nodes has no true cost."""
        if self.request("GET", "/health/info").json().get("waiting_edits"):
            raise Failure("the node is at rest, but has not taken over all writes by SQL")
        for node, client in self._clients.items():
            answer = client.request("GET", f"/api/{COLLECTION}?limit=1&count=true{condition and '&'}{condition}")
            found = int(answer.require(200).headers["x-total-count"])
            if found != expected:
                raise Failure(f"node {node} has {found:,} records, not {expected:,} {condition}".strip())

    def file_bytes(self) -> int:
        """With the pages that are still in the log."""
        with contextlib.closing(sqlite3.connect(self.database, timeout=60)) as database:
            [[size]] = database.execute("SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")
        return int(size)


@contextlib.contextmanager
def running(program: str, directory: Path, count: int = 1) -> Iterator[Nodes]:
    directory.mkdir()
    nodes = Nodes(program, directory, count)
    try:
        nodes.start()
        yield nodes
    finally:
        nodes.stop()
