"""A hub with a public address, and shops behind masquerading routers, as named network namespaces.

All shops have the same private addresses. Without WireGuard in the kernel, wg-quick takes wireguard-go.
"""

import json
from typing import Any

import pytest

from .namespaces import denial, hosts_denial
from .nodes import run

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


def ip(*commands: str) -> None:
    for command in commands:
        run("ip", *command.split())


def skip_without_tunnels() -> None:
    if cause := hosts_denial():
        pytest.skip(f"needs named network namespaces: {cause}")
    if cause := denial("sh", "-c", "ip link add probe type wireguard 2>/dev/null || true <>/dev/net/tun"):
        pytest.skip(f"needs WireGuard in the kernel, or a tunnel device: {cause}")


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
