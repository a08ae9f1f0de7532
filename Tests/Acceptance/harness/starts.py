"""Each shipped way to start a node, on the hosts of a site. Only the paths in the shipped files are replaced."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import textwrap

from .nodes import ROOT, eventually, executable, keep_logs, require, run
from .sites import Host, LocalEndpoint, Site, stop

TOKEN: str = "a-token-for-the-pods-of-the-test"
SERVICE: str = "auto-cluster-sync-peers"
PODS: list[str] = [f"auto-cluster-sync-{number}" for number in range(3)]


class Way:
    """Nodes that are set up, and not started yet. A test disturbs the first host."""

    host_names: list[tuple[str, ...]] = [("till",)]
    # The REST API of each node on a host.
    ports: list[int] = [8080]

    def __init__(self, site: Site, transport: str) -> None:
        self.site, self.transport = site, transport
        self.hosts: list[Host] = [site.add(*names) for names in self.host_names]
        self.token: str | None = None
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.install()
        self.nodes = [LocalEndpoint(host, port, self.token) for host in self.hosts for port in self.ports]

    def install(self) -> None:
        """Writes the files."""

    def words(self, host: Host) -> list[object]:
        return [executable(), "-config", "config.yaml"]

    def start(self, host: Host) -> None:
        self.processes[host.name] = host.start(*self.words(host))

    def stop(self, host: Host) -> None:
        status: int = stop(self.processes[host.name])
        require(status == 0, f"the node of {host.name} has ended with {status}")

    def await_ready(self, host: Host) -> None:
        for port in self.ports:
            host.probe("--port", port)

    def write(self, text: str, index: int = 0) -> None:
        self.nodes[index].add(text)

    def await_everywhere(self, text: str) -> None:
        for node in self.nodes:
            node.await_todo(text)


class Bare(Way):
    def words(self, host: Host) -> list[object]:
        return [executable()]


class Package(Way):
    def install(self) -> None:
        text: str = (ROOT / "deploy/debian/config.yaml").read_text()
        (self.hosts[0].disk / "config.yaml").write_text(text.replace("/var/lib/auto-cluster-sync/", ""))


class MakeRun(Way):
    def install(self) -> None:
        self.ports = [{"udp": 8080, "zmq": 8090}[self.transport] + offset for offset in range(3)]
        (self.hosts[0].disk / "scripts").mkdir()
        shutil.copy(ROOT / "scripts/run-cluster", self.hosts[0].disk / "scripts")
        shutil.copytree(ROOT / "configs", self.hosts[0].disk / "configs")

    def words(self, host: Host) -> list[object]:
        return ["env", f"AUTO_CLUSTER_SYNC={executable()}", "scripts/run-cluster", self.transport]


class Init(Way):
    host_names = [("till",), ("office",)]

    def install(self) -> None:
        folder: pathlib.Path = self.site.directory / "shop"
        run(executable(), "init", folder, "--hosts", "till,office", "--transport", self.transport)
        self.token = (folder / "till/tokens").read_text().strip()
        for host in self.hosts:
            shutil.copytree(folder / host.name, host.disk, dirs_exist_ok=True)
            (host.directory / "auto-cluster-sync").symlink_to(executable())
        self.running: dict[str, contextlib.ExitStack] = {}

    def start(self, host: Host) -> None:
        run(*host.command("env", f"PATH={host.directory}:{os.environ['PATH']}", "./start"))
        keep_logs(host.disk / "node.log")
        self.running[host.name] = self.site.ends.enter_context(contextlib.ExitStack())
        self.running[host.name].callback(end_orphan, int((host.disk / "node.pid").read_text()))

    def stop(self, host: Host) -> None:
        self.running[host.name].close()


def end_orphan(pid: int) -> None:
    """An isolated test is process 1, so a node that has left its script is the test's child."""
    os.kill(pid, signal.SIGTERM)
    eventually("the node ends", lambda: os.waitpid(pid, os.WNOHANG)[0])


class Compose(Way):
    host_names = [("node-1",), ("node-2",), ("node-3",)]
    file, key = "compose.yaml", "content"

    def install(self) -> None:
        block = re.search(rf"^( +){self.key}: \|\n((?:\1 .*\n)+)", (ROOT / "deploy" / self.file).read_text(), re.M)
        assert block
        text: str = re.sub(r"/data/|/run/secrets/(auto-cluster-sync/)?", "", textwrap.dedent(block[2]))
        files: dict[str, str] = {
            "config.yaml": text.replace("kind: udp", f"kind: {self.transport}"),
            "cluster-key": run(executable(), "-keygen"),
            "tokens": TOKEN,
            "admin-tokens": f"admin-{TOKEN}",
        }
        self.token = TOKEN
        for host in self.hosts:
            for name, content in files.items():
                (host.disk / name).touch(0o600)
                (host.disk / name).write_text(content)


class Kubernetes(Compose):
    host_names = [(pod, f"{pod}.{SERVICE}", SERVICE) for pod in PODS]
    file, key = "kubernetes.yaml", r"config\.yaml"

    def await_ready(self, host: Host) -> None:
        host.probe("--port", 9090)


class Library(Way):
    """Two processes with the manual's example. Each writes one product when it starts, and prints all."""

    ports = []
    addresses: list[str] = ["127.0.0.1:7946", "127.0.0.1:7947"]

    def start(self, host: Host) -> None:
        example: pathlib.Path = ROOT / ".build/release/ACSReadmeExample"
        for number, arguments in enumerate([self.addresses, self.addresses[::-1]]):
            host.start("stdbuf", "-oL", example, *arguments, log=f"{number}.log")

    def write(self, text: str, index: int = 0) -> None:
        """The program has its own write."""

    def await_everywhere(self, text: str) -> None:
        logs: list[pathlib.Path] = [self.hosts[0].directory / f"{number}.log" for number in range(2)]
        products: list[str] = [f"tea from {address}" for address in self.addresses]
        eventually("both show both products", lambda: all(one in log.read_text() for log in logs for one in products))
