"""Three nodes, two of them under callgrind, and the requests that are counted."""
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from rivals.cluster import NODES
from rivals.ours import CONFIGURATION, PATH, Ours
from rivals.processes import Failure, Server
from rivals.records import NEW, Catalogue, encode

from .probe import Probe, Sample, build_library

# The roles of nodes 0 and 1.
ROLES = ["origin", "peer"]
REQUESTS = ["create", "update", "increment", "page", "set read", "set increment"]
CATALOGUE = Catalogue(2000)
COUNTER = "/api/stocks/tea"
# A counter beside a set.
TAGGED = "/api/lists/tea"
TAG_COUNT = 1000
READS = ["page", "set read"]
# The first requests prepare statements and fill caches, on each thread that serves them.
WARM_UP_COUNT = 10
SAMPLE_COUNT = 21
CALLGRIND = [
    "valgrind", "--tool=callgrind", "--quiet", "--vgdb=no", "--instr-atstart=no", "--separate-recs=1",
    "--callgrind-out-file=profile",
]


class CountedNodes(Ours):
    # With `wan`, a node that starts slowly is not taken for a failed one.
    configuration: str = (
        CONFIGURATION.replace("cluster:\n", "cluster:\n  profile: wan\n") + "  stocks: {{fields: {{count: counter}}}}\n"
        "  lists: {{fields: {{count: counter, tags: set}}}}\n"
    )

    def __init__(self, program: str, directory: Path, transport: str) -> None:
        super().__init__(program, directory, transport)
        self._library = build_library(Path(program).parent)
        self._probes = [Probe(self._node_directory(node)) for node in NODES]

    def start(self) -> None:
        super().start()
        self.fill(CATALOGUE)
        self.wait("all nodes have the records", lambda: all(self.count(node) == CATALOGUE.count for node in NODES))
        self._write("PUT", COUNTER, {"count": 0}, 201)
        self._write("PUT", TAGGED, {"count": 0}, 201)
        self._write("PATCH", TAGGED, {"tags": {"$add": [f"tag-{number:08}" for number in range(TAG_COUNT)]}}, 200)
        # All at once, so that their clocks stay together.
        with ThreadPoolExecutor() as pool:
            list(pool.map(Probe.instrument, self._probes))

    def sample(self, request: str) -> dict[str, list[Sample]]:
        """Samples of single requests, by role. A peer has no part in a read."""
        probes = self._probes[:1 if request in READS else len(ROLES)]
        for index in range(WARM_UP_COUNT):
            self._send(request, index)
        samples = []
        with ThreadPoolExecutor() as pool:
            for index in range(WARM_UP_COUNT, WARM_UP_COUNT + SAMPLE_COUNT):
                list(pool.map(Probe.zero, probes))
                self._send(request, index)
                samples.append(list(pool.map(Probe.sample, probes)))
        return {ROLES[node]: [both[node] for both in samples] for node in range(len(probes))}

    def _send(self, request: str, index: int) -> None:
        """Returns when the nodes have also done the work that follows the answer."""
        if request == "create":
            self._write("POST", PATH, NEW, 201)
        elif request == "update":
            # No page shows the last records of the catalogue.
            self._write("PATCH", f"{PATH}/r{CATALOGUE.count - 1 - index:08}", {"price": 1000 + index}, 200)
        elif request == "increment":
            self._write("PATCH", COUNTER, {"count": {"$add": 1}}, 200)
        elif request == "set increment":
            self._write("PATCH", TAGGED, {"count": {"$add": 1}}, 200)
        elif request == "set read":
            self._clients[0].request("GET", TAGGED).require(200)
        elif self.page(CATALOGUE.category(index))[0] != CATALOGUE.page(index):
            raise Failure("a page has the wrong records")
        self.wait("the nodes are idle", lambda: all(map(Server.is_asleep, self.servers.values())), pause_seconds=0.001)

    def _write(self, method: str, path: str, body: object, status: int) -> None:
        """With `w=all`, each write is one commit on each node."""
        self._clients[0].request(method, f"{path}?w=all", encode(body)).require(status)

    def _launch(self, node: int, arguments: Sequence[str], variables: Mapping[str, str] | None = None) -> None:
        command = [*(CALLGRIND if node < len(ROLES) else []), self.program, *arguments]
        self.servers[node] = Server(command, self._node_directory(node), {"LD_PRELOAD": str(self._library)})
