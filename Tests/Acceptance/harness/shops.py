"""A hub with a public address, and shops behind masquerading routers, as named network namespaces.

All shops have the same private addresses. Without WireGuard in the kernel, wg-quick takes wireguard-go.
"""

import json
import pathlib
import shutil
import struct
import time
from typing import Any

import pytest

from .namespaces import denial, hosts_denial
from .nodes import ROOT, require, run

HUB: str = "office.example"
HUB_ADDRESS: str = "192.0.2.1"
# That of DSL with PPPoE.
LINE_MTU: int = 1492
ROUTER: str = """
table ip router {
    chain out { type nat hook postrouting priority srcnat; oifname wan masquerade random; }
    chain through { type filter hook forward priority filter; iifname wan ct state != established drop; }
}
"""


# Before the kernel joins fragments. No ICMP message tells the sender.
NARROW_PATH: str = """
table ip narrow {
    chain path { type filter hook prerouting priority -450; ip length > 1400 drop; ip frag-off & 0x3fff != 0 drop; }
}
"""
# What WireGuard adds to the seconds since 1970, for the timestamp of a handshake.
TAI64_BASE: int = 0x400000000000000A


def ip(*commands: str) -> None:
    for command in commands:
        run("ip", *command.split())


def skip_without_tunnels() -> None:
    if cause := hosts_denial():
        pytest.skip(f"needs named network namespaces: {cause}")
    if cause := denial("sh", "-c", "ip link add probe type wireguard 2>/dev/null || true <>/dev/net/tun"):
        pytest.skip(f"needs WireGuard in the kernel, or a tunnel device: {cause}")


def make_clock_of_1970(folder: pathlib.Path, seen_as: pathlib.Path) -> dict[str, str]:
    """Writes a wg-quick whose handshakes are from 1970, and returns the environment that gives a node this time.

    No namespace has a wall clock of its own, and Go bypasses a preloaded library. So this takes a copy of wireguard-go
    with another epoch, also where the kernel has WireGuard. The host sees `folder` at the path `seen_as`.
    """
    seconds: int = int(time.time()) - 10
    program: bytes = pathlib.Path(shutil.which("wireguard-go") or "wireguard-go").read_bytes()
    epoch, earlier = struct.pack("<Q", TAI64_BASE), struct.pack("<Q", TAI64_BASE - seconds)
    script: str = pathlib.Path("/usr/bin/wg-quick").read_text()
    place: str = "# ~~ function override insertion point ~~"
    require(epoch in program and place in script, "this wireguard-go or wg-quick cannot be given another time")
    folder.mkdir(exist_ok=True)
    (folder / "wireguard-go").write_bytes(program.replace(epoch, earlier))
    (folder / "wg-quick").write_text(script.replace(place, f'add_if() {{ {seen_as}/wireguard-go "$INTERFACE"; }}'))
    for name in "wireguard-go", "wg-quick":
        (folder / name).chmod(0o755)
    run("cc", "-shared", "-fPIC", "-o", folder / "clock.so", ROOT / "Tests/ProcessTests/Shims/clock.c", "-ldl")
    (folder / "offset").write_bytes(struct.pack("q", -1_000 * seconds))
    return {"LD_PRELOAD": f"{seen_as}/clock.so", "CLOCK_OFFSET_FILE": f"{seen_as}/offset"}


def reaches(host: str, address: str, port: int) -> bool:
    """Whether a program on the host gets a TCP connection within two seconds."""
    knock: str = f"if timeout 2 bash -c ': </dev/tcp/{address}/{port}'; then echo yes; fi"
    return bool(run("ip", "netns", "exec", host, "sh", "-c", knock))


class Internet:
    """Each host's namespace has the host's name, and each router's the name of its shop and `-router`."""

    def __init__(self, bridge: str, shops: dict[str, list[str]]) -> None:
        """`bridge` exists already. `shops` has the hosts of each shop."""
        self.bridge, self.shops = bridge, shops
        self.hosts: list[str] = [HUB, *(host for hosts in shops.values() for host in hosts)]
        self.add_edge(HUB, 1)
        for number, (shop, hosts) in enumerate(shops.items(), 2):
            router: str = f"{shop}-router"
            self.add_edge(router, number)
            ip(f"-n {router} link add lan up type bridge", f"-n {router} address add 192.168.1.1/24 dev lan")
            ip(f"netns exec {router} sysctl net.ipv4.ip_forward=1")
            run("ip", "netns", "exec", router, "nft", "-f", "-", text=ROUTER)
            for port, host in enumerate(hosts, 2):
                ip(f"netns add {host}", f"-n {host} link set lo up")
                ip(f"-n {router} link add port{port} up master lan type veth peer eth0 netns {host}")
                ip(f"-n {host} address add 192.168.1.{port}/24 dev eth0", f"-n {host} link set eth0 up mtu {LINE_MTU}")
                ip(f"-n {host} route add default via 192.168.1.1")

    def add_edge(self, name: str, number: int) -> None:
        ip(f"netns add {name}", f"-n {name} link set lo up")
        ip(f"link add port{number} up master {self.bridge} type veth peer wan netns {name}")
        ip(f"-n {name} address add 192.0.2.{number}/24 dev wan", f"-n {name} link set wan up mtu {LINE_MTU}")

    def names(self, host: str, knows_hub: bool = True) -> str:
        """The host's /etc/hosts. It knows the hosts of its own shop."""
        neighbours: list[str] = next((hosts for hosts in self.shops.values() if host in hosts), [])
        lines: list[str] = [f"192.168.1.{port} {name}" for port, name in enumerate(neighbours, 2)]
        return "\n".join(["127.0.0.1 localhost", *lines, *([f"{HUB_ADDRESS} {HUB}"] if knows_hub else []), ""])

    def port(self, shop: str) -> str:
        """The provider's end of the shop's link."""
        return f"port{list(self.shops).index(shop) + 2}"

    def set_link(self, shop: str, is_up: bool) -> None:
        ip(f"link set {self.port(shop)} {'up' if is_up else 'down'}")

    def change_address(self, shop: str, number: int) -> None:
        """The shop's router restarts, and gets another public address."""
        ip(f"-n {shop}-router address flush dev wan", f"-n {shop}-router address add 192.0.2.{number}/24 dev wan")

    def narrow(self, shop: str) -> None:
        """The shop's path takes 1,400 bytes, and no fragments."""
        run("ip", "netns", "exec", f"{shop}-router", "nft", "-f", "-", text=NARROW_PATH)

    def throttle(self, shop: str, rate: str | None) -> None:
        """Limits both directions of the shop's link, to a rate such as 64kbit."""
        for side, device in [("", self.port(shop)), (f"-n {shop}-router", "wan")]:
            limit: str = f"replace dev {device} root tbf rate {rate} burst 4kb latency 1s"
            run("tc", *side.split(), "qdisc", *(limit if rate else f"delete dev {device} root").split())

    def delay_count(self, shop: str) -> int:
        """How often the present limit has held back a packet to the shop."""
        [queue] = json.loads(run("tc", "-statistics", "-json", "qdisc", "show", "dev", self.port(shop)))
        return int(queue["overlimits"])


def ask(host: str, token: str, request: str, body: object = None) -> tuple[int, Any]:
    """The status and the JSON that a program beside the node gets. The status is 0 while the node does not listen."""
    method, path = request.split()
    data: list[str] = [] if body is None else ["--header", "Content-Type: application/json", "--data", json.dumps(body)]
    curl: list[str] = ["curl", "--silent", "--noproxy", "*", "--write-out", "\n%{http_code}", "--request", method]
    curl += ["--oauth2-bearer", token, *data, f"127.0.0.1:8080{path}"]
    content, _, status = run("ip", "netns", "exec", host, *curl, statuses=(0, 7)).rpartition("\n")
    return int(status), json.loads(content or "null")
