"""Ordinary nodes in a temporary folder, which reach each other only over one link."""

import contextlib
import json
import pathlib
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass

from .link import HOST, Link

# Ports are taken from here on, above those of `make run`.
FIRST_PORT = 8180
PRODUCTS = {"fields": {"price": "integer", "stock": "counter"}, "history": "7d"}


@dataclass
class Node:
    name: str
    port: int
    process: subprocess.Popen[bytes]
    log: pathlib.Path

    @property
    def address(self) -> str:
        return f"localhost:{self.port}"


def free_ports() -> Iterator[int]:
    for port in range(FIRST_PORT, FIRST_PORT + 1_000):
        try:
            with socket.create_server((HOST, port)), socket.socket(type=socket.SOCK_DGRAM) as datagrams:
                datagrams.bind((HOST, port))
        except OSError:
            continue
        yield port


def relayed_transport(kind: str, link: Link, ports: Iterator[int]) -> dict[str, str]:
    """The settings of a node behind mapped ports, as for a container. `udp` ignores those for publishing."""
    settings = {"kind": kind}
    for bound, advertised in [("bind_addr", "advertise_addr"), ("publish_addr", "publish_advertise_addr")]:
        inner, outer = next(ports), next(ports)
        link.relay(outer, inner)
        settings[bound] = f"{HOST}:{inner}"
        settings[advertised] = f"{HOST}:{outer}"
    return settings


@contextlib.contextmanager
def started(program: str, folder: pathlib.Path, name: str, port: int) -> Iterator[Node]:
    log = folder / f"{name}.log"
    # The kernel ends the node if this script is killed.
    command = ["setpriv", "--pdeathsig", "KILL", program, "-config", f"{name}.yaml"]
    with log.open("wb") as file:
        process = subprocess.Popen(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
    try:
        yield Node(name, port, process, log)
    finally:
        # The databases are thrown away, so no node has to hand its writes over.
        process.kill()
        process.wait()


@contextlib.contextmanager
def cluster(program: str, kind: str, link: Link, names: list[str]) -> Iterator[list[Node]]:
    """Starts a node for each name, without waiting for it. Ends them and removes their files afterwards."""
    ports = free_ports()
    http_ports = [next(ports) for _ in names]
    transports = [relayed_transport(kind, link, ports) for _ in names]
    with contextlib.ExitStack() as ends:
        folder = pathlib.Path(ends.enter_context(tempfile.TemporaryDirectory(prefix="auto-cluster-sync-demo-")))
        nodes = []
        for name, port, transport in zip(names, http_ports, transports, strict=True):
            node = {
                "name": name,
                "transport": transport,
                "http": {"host": HOST, "port": port},
                "database": {"path": f"{name}.db"},
            }
            seeds = [each["advertise_addr"] for each in transports]
            settings = {"node": node, "cluster": {"seeds": seeds}, "collections": {"products": PRODUCTS}}
            (folder / f"{name}.yaml").write_text(json.dumps(settings))
            nodes.append(ends.enter_context(started(program, folder, name, port)))
        yield nodes
