"""Hosts with firewalls on one switch, for tests with the marker `isolated("net")`. They end with the test."""

import pathlib
import shlex

import pytest

from .namespaces import hosts_denial, is_isolated
from .nodes import Node, executable, require, run


class Host:
    """A network namespace with the interface eth0."""

    def __init__(self, name: str, number: int) -> None:
        self.name: str = name
        self.address: str = f"192.0.2.{number}"
        # The start of a command that runs on this host.
        self.enter: list[str] = ["ip", "netns", "exec", name]
        run("ip", "netns", "add", name)
        run("ip", *f"link add port{number} up master switch type veth peer eth0 netns {name}".split())
        for command in [f"address add {self.address}/24 dev eth0", "link set eth0 up", "link set lo up"]:
            run("ip", "-n", name, *command.split())

    def filter(self, *rules: str) -> None:
        """Replaces the nftables rules for arriving packets. They see fragments before these are joined."""
        chain = "\n".join(["type filter hook prerouting priority -450", *rules])
        script = f"flush ruleset\ntable ip test {{\nchain arriving {{\n{chain}\n}}\n}}\n"
        run(*self.enter, "nft", "-f", "-", text=script)


def make_hosts(*names: str) -> list[Host]:
    """The hosts get the addresses from 192.0.2.1 on. The test reaches them from 192.0.2.254."""
    require(is_isolated(), 'the test needs the marker isolated("net")')
    if cause := hosts_denial():
        pytest.skip(f"needs namespaces: {cause}")
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    for command in ["link set lo up", "link add switch up type bridge", "address add 192.0.2.254/24 dev switch"]:
        run("ip", *command.split())
    return [Host(name, number) for number, name in enumerate(names, 1)]


class HostedNode(Node):
    """A node on a host of its own, with its transport at port 7946. It serves the test like its own machine."""

    def __init__(self, directory: pathlib.Path, machine: Host, transport: str, key: str | None = None) -> None:
        super().__init__(directory, machine.name, transport, key)
        self.machine: Host = machine
        self.host = machine.address
        self.address = f"{self.host}:7946"
        self.url = f"http://{self.host}:{self.port}"
        self.settings["node"]["http"] |= {"host": self.host, "allow_open": True, "allow_clear": True}
        self.settings["node"]["transport"]["bind_addr"] = self.address

    def start(self, program: str | None = None, text: str | None = None) -> None:
        starter = self.log.with_suffix(".sh")
        starter.write_text(f'#!/bin/sh\nexec {shlex.join([*self.machine.enter, program or executable()])} "$@"\n')
        starter.chmod(0o700)
        super().start(str(starter), text)
