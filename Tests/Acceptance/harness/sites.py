"""Hosts on one switch, each with its own network, name service, host name and disk.

Only for tests with the marker `isolated("net")`. Several sites can exist at once, and all end with the test.
"""

import contextlib
import ctypes
import http.client
import os
import pathlib
import socket
import subprocess
from collections.abc import Iterator

from .namespaces import is_isolated
from .nodes import PATIENCE_SECONDS, Endpoint, eventually, executable, keep_logs, require, run

CLONE_NEWNET: int = 0x40000000
LIBC: ctypes.CDLL = ctypes.CDLL(None, use_errno=True)
LOCALHOST: str = "127.0.0.1 localhost\n::1 localhost\n"


@contextlib.contextmanager
def in_network(namespace: str) -> Iterator[None]:
    """Sockets and processes that this thread opens meanwhile belong to the network namespace with this path."""
    with open("/proc/thread-self/ns/net") as own, open(namespace) as other:
        require(LIBC.setns(other.fileno(), CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno()))
        try:
            yield
        finally:
            LIBC.setns(own.fileno(), CLONE_NEWNET)


class Namespaces:
    """New namespaces for the network, the mounts and the host name."""

    def __init__(self, ends: contextlib.ExitStack) -> None:
        require(is_isolated(), 'the test needs the marker isolated("net")')
        command: list[str] = ["unshare", "--net", "--mount", "--uts", "sh", "-c", "echo; exec cat"]
        self.keeper = ends.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        require(self.keeper.stdout and self.keeper.stdout.readline(), "no namespaces were made")
        # The start of a command that runs in them.
        self.enter: list[str] = ["nsenter", f"--target={self.keeper.pid}", "--net", "--mount", "--uts"]

    def shell(self, script: str) -> str:
        return run(*self.enter, "sh", "-ec", script)

    def inside(self) -> contextlib.AbstractContextManager[None]:
        return in_network(f"/proc/{self.keeper.pid}/ns/net")


class Site:
    """A switch, and the names of the hosts at it."""

    def __init__(self, directory: pathlib.Path, ends: contextlib.ExitStack, versions: tuple[int, ...] = (4, 6)) -> None:
        """`versions`: those of IP that the hosts have beyond loopback."""
        self.directory, self.ends, self.versions = directory, ends, versions
        self.hosts: list[Host] = []
        self.switch = Namespaces(ends)
        self.switch.shell("ip link add switch up type bridge mcast_snooping 0")

    def add(self, name: str, *aliases: str) -> "Host":
        self.hosts.append(Host(self, name, aliases, len(self.hosts) + 1))
        self.publish_names()
        return self.hosts[-1]

    def publish_names(self) -> None:
        lines = [f"{address} {' '.join(host.names)}\n" for host in self.hosts for address in host.addresses]
        for host in self.hosts:
            (host.directory / "hosts").write_text(LOCALHOST + ("".join(lines) if host.has_names else ""))


class Host(Namespaces):
    """A machine with the interface eth0. Its programs run in `disk`, a small file system of its own."""

    def __init__(self, site: Site, name: str, aliases: tuple[str, ...], number: int) -> None:
        self.site, self.name, self.names, self.port = site, name, (name, *aliases), f"port{number}"
        self.directory: pathlib.Path = site.directory / name
        self.disk: pathlib.Path = self.directory / "disk"
        self.disk.mkdir(parents=True)
        run("mount", "-t", "tmpfs", "-o", "size=256m", "tmpfs", self.disk)
        site.ends.callback(run, "umount", "--lazy", self.disk)
        super().__init__(site.ends)
        self.has_names: bool = True
        self.number: int | None = None
        # What stands before each program of this host, such as a limit.
        self.prefix: list[str] = []
        (self.directory / "hosts").touch()
        (self.directory / "resolv.conf").write_text("nameserver 127.0.0.1\n")
        site.switch.shell(f"ip link add {self.port} up master switch type veth peer eth0 netns {self.keeper.pid}")
        self.shell(f"""
            hostname {name}
            mount --bind {self.directory}/hosts /etc/hosts
            mount --bind {self.directory}/resolv.conf /etc/resolv.conf
            echo {int(6 not in site.versions)} >/proc/sys/net/ipv6/conf/eth0/disable_ipv6
            ip link set lo up
            ip link set eth0 up""")
        self.set_number(number)

    @property
    def addresses(self) -> list[str]:
        every: dict[int, str] = {4: f"192.0.2.{self.number}", 6: f"2001:db8::{self.number}"}
        return [every[version] for version in self.site.versions if self.number]

    def set_number(self, number: int | None) -> None:
        """Replaces the host's addresses by those that end with this number. The name service follows."""
        self.number = number
        options: list[str] = [f"{each}/64 nodad" if ":" in each else f"{each}/24" for each in self.addresses]
        additions: list[str] = [f"ip address add dev eth0 {each}" for each in options]
        self.shell("\n".join(["ip address flush dev eth0 scope global", *additions]))
        self.site.publish_names()

    def set_carrier(self, is_on: bool) -> None:
        """Without a carrier an interface keeps its fixed IPv4 address, and has no link-local one."""
        self.site.switch.shell(f"ip link set {self.port} {'up' if is_on else 'down'}")
        self.shell("ip link set eth0 down; ip link set eth0 up")
        if is_on:
            self.set_number(self.number)

    def set_names(self, are_known: bool) -> None:
        self.has_names = are_known
        self.site.publish_names()

    def silence_name_service(self) -> None:
        """Each name that the host does not know is then asked of a server that never answers."""
        with self.inside():
            server = self.site.ends.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        server.bind(("127.0.0.1", 53))

    def throttle(self, rate: str | None) -> None:
        """Limits both directions of the host's link, to a rate such as 64kbit."""
        for side, device in [(self, "eth0"), (self.site.switch, self.port)]:
            limit: str = f"replace dev {device} root tbf rate {rate} burst 4kb latency 1s"
            side.shell("tc qdisc " + (limit if rate else f"delete dev {device} root"))

    def command(self, *words: object) -> list[str]:
        return [*self.enter, "env", f"--chdir={self.disk}", *self.prefix, *map(str, words)]

    def start(self, *words: object, log: str = "log") -> subprocess.Popen[bytes]:
        """Starts a program. Its output goes to a file in `directory`."""
        with (self.directory / log).open("a") as file:
            process = subprocess.Popen(self.command(*words), stdin=subprocess.DEVNULL, stdout=file, stderr=file)
        keep_logs(self.directory / log)
        self.site.ends.enter_context(process)
        self.site.ends.callback(stop, process)
        return process

    def probe(self, *options: object) -> None:
        """Waits until the host's node is ready."""
        run(*self.command(executable(), "probe", "--wait", PATIENCE_SECONDS - 5, *options))


def stop(process: subprocess.Popen[bytes]) -> int:
    process.terminate()
    try:
        return process.wait(PATIENCE_SECONDS)
    finally:
        process.kill()


class LocalEndpoint(Endpoint):
    """The API of a node, as a program on the node's own host reaches it."""

    def __init__(self, machine: Host, port: int = 8080, token: str | None = None) -> None:
        super().__init__(port, machine.name, token)
        self.machine: Host = machine

    def exchange(
        self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None
    ) -> tuple[int, http.client.HTTPMessage, bytes]:
        with self.machine.inside():
            return super().exchange(method, path, body, headers)

    def await_todo(self, text: str) -> None:
        # Many sites wait at once.
        eventually(f"{self.name} has the todo '{text}'", lambda: self.todo(text), pause=0.25)
