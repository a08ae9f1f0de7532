"""Follows "Sites behind NAT" in docs/transports.md on a hub and two shops behind masquerading routers. Only the keys
and a shop's number are replaced. The hosts are network namespaces. Without WireGuard in the kernel,
wg-quick takes wireguard-go.
"""

import json
import os
import pathlib
import re
import sys
import time
from typing import Any

import pytest
from harness.namespaces import denial, hosts_denial
from harness.nodes import ROOT, eventually, executable, keep_logs, require, run

pytestmark = pytest.mark.isolated("net")

# A file system in memory that ends with the namespaces.
HOMES: pathlib.Path = pathlib.Path("/run")
# What `init` writes.
FOLDERS: pathlib.Path = HOMES / "hub/shop"
# The last number of each host's address in the tunnel.
HOSTS: dict[str, int] = {"hub": 1, "shop2": 2, "shop3": 3}
SHOPS: list[str] = ["shop2", "shop3"]
# That of DSL with PPPoE.
LINE_MTU: int = 1492
ROUTER: str = """
table ip router {
    chain out { type nat hook postrouting priority srcnat; oifname wan masquerade random; }
    chain through { type filter hook forward priority filter; iifname wan ct state != established drop; }
}
"""
# Fails where the tunnel would have to fragment the packet: 10 is IP_MTU_DISCOVER, and 2 is IP_PMTUDISC_DO.
SEND_LARGEST_PACKET: str = """
import socket
with socket.socket(type=socket.SOCK_DGRAM) as sender:
    sender.setsockopt(socket.IPPROTO_IP, 10, 2)
    sender.sendto(bytes(1200), ("10.8.0.3", 9))
"""


def make_network() -> None:
    """Both shops have the same private addresses."""
    run("mount", "-t", "tmpfs", "tmpfs", HOMES)
    commands = ["link add internet up type bridge"]
    for host, number in HOSTS.items():
        edge = f"{host}-router" if host in SHOPS else host
        commands += [f"netns add {name}" for name in {host, edge}]
        commands += [
            f"link add port{number} up master internet type veth peer wan netns {edge}",
            f"-n {edge} address add 192.0.2.{number}/24 dev wan", f"-n {edge} link set wan up mtu {LINE_MTU}",
            f"-n {host} link set lo up",
        ]
        if host in SHOPS:
            commands += [
                f"-n {edge} link add lan up type veth peer eth0 netns {host}",
                f"-n {edge} address add 192.168.1.1/24 dev lan", f"-n {host} address add 192.168.1.2/24 dev eth0",
                f"-n {host} link set eth0 up mtu {LINE_MTU}", f"-n {host} route add default via 192.168.1.1",
            ]
        for folder in ["etc", "sockets"]:
            (HOMES / host / folder).mkdir(parents=True)
    for command in commands:
        run("ip", *command.split())
    for shop in SHOPS:
        router = ["netns", "exec", f"{shop}-router"]
        run("ip", *router, "sysctl", "net.ipv4.ip_forward=1")
        run("ip", *router, "nft", "-f", "-", text=ROUTER)
    for folder in ["wireguard", "bin"]:
        (HOMES / folder).mkdir()
    (HOMES / "bin/auto-cluster-sync").symlink_to(executable())
    os.environ["PATH"] = f"{HOMES}/bin:{os.environ['PATH']}"
    (HOMES / "hosts").write_text("127.0.0.1 localhost\n192.0.2.1 hub.example\n")
    run("mount", "--bind", HOMES / "hosts", "/etc/hosts")


def on(host: str, line: str) -> list[str]:
    """The command that runs a line of the shell with a host's network, name and files."""
    setup = f"hostname {host}; cd {HOMES / host}; mount --bind etc /etc/wireguard; mount --bind sockets /run/wireguard"
    return ["ip", "netns", "exec", host, "unshare", "--uts", "bash", "-e", "-o", "pipefail", "-c", f"{setup}\n{line}"]


def ask(host: str, path: str, body: object = None) -> tuple[int, Any]:
    """The status and the JSON of the answer. The status is 0 while the node does not listen."""
    data = [] if body is None else ["--header", "Content-Type: application/json", "--data", json.dumps(body)]
    token = (FOLDERS / "10.8.0.1/tokens").read_text().strip()
    curl = ["curl", "--silent", "--noproxy", "*", "--write-out", "\n%{http_code}", "--oauth2-bearer", token, *data]
    answer = run("ip", "netns", "exec", host, *curl, f"localhost:8080{path}", statuses=(0, 7))
    content, _, status = answer.rpartition("\n")
    return int(status), json.loads(content or "null")


def follow_recipe() -> None:
    section = (ROOT / "docs/transports.md").read_text().partition("## Sites behind NAT\n")[2].partition("\n## ")[0]
    blocks = re.findall(r"^```\w+\n(.*?)^```", section, re.MULTILINE | re.DOTALL)
    require(len(blocks) == 4, "the recipe should have four blocks: the key, the hub, a shop, and the start")
    make_key, hub, shop, start = blocks
    start_tunnel, init = start.splitlines()
    keys = {host.upper(): run(*on(host, make_key)).strip() for host in HOSTS}
    for host, number in HOSTS.items():
        text = hub if host == "hub" else shop.replace("10.8.0.2", f"10.8.0.{number}")
        (HOMES / host / "etc/wg0.conf").write_text(re.sub(r"KEY_OF_(\w+)", lambda name: keys[name[1]], text))
        run(*on(host, start_tunnel))
    run(*on("hub", init))
    # test_init.py tests the commands that copy these folders.
    for host, number in HOSTS.items():
        run(*on(host, f"{FOLDERS}/10.8.0.{number}/start"))


def is_whole(host: str) -> bool:
    status, info = ask(host, "/health/info")
    return status == 200 and info["synced"] and [member["status"] for member in info["members"]] == ["alive"] * 3


def write_everywhere(name: str) -> None:
    """Each node needs a confirmation from both others. A write that misses one in time is followed by another."""
    def is_confirmed(host: str) -> bool:
        key = f"{name}-{host}-{time.monotonic_ns()}"
        status, answer = ask(host, "/todos?w=all", {"extern_id": key, "todo": "Count the tea. " * 30})
        require(status in (201, 202), f"{host} answered a write with {status}: {answer}")
        return status == 201 and all(ask(other, f"/todos/by-extern-id/{key}")[0] == 200 for other in HOSTS)

    for host in HOSTS:
        eventually(f"all nodes confirm a write on {host} ({name})", lambda host=host: is_confirmed(host))


def counter(host: str, protocol: str, name: str) -> int:
    lines = run("ip", "netns", "exec", host, "cat", "/proc/net/snmp").splitlines()
    names, values = (line.split() for line in lines if line.startswith(f"{protocol}:"))
    return int(values[names.index(name)])


def check() -> None:
    make_network()
    follow_recipe()
    eventually("all nodes are synced, and see each other alive", lambda: all(map(is_whole, HOSTS)))
    write_everywhere("first")

    before = counter("shop3", "Udp", "NoPorts")
    run("ip", "netns", "exec", "shop2", sys.executable, "-c", SEND_LARGEST_PACKET)
    eventually("a packet of 1,200 bytes reaches the other shop", lambda: counter("shop3", "Udp", "NoPorts") > before)
    for host in [*HOSTS, *(f"{shop}-router" for shop in SHOPS)]:
        require(counter(host, "Ip", "FragCreates") == 0, f"{host} has fragmented a packet")

    for change in ["delete 192.0.2.2/24", "add 192.0.2.22/24"]:
        run("ip", "-n", "shop2-router", "address", *change.split(), "dev", "wan")
    show_endpoints = on("hub", "wg show wg0 endpoints")
    eventually("the hub follows a shop's new address", lambda: "192.0.2.22:" in run(*show_endpoints))
    write_everywhere("moved")


def test_two_shops_behind_nat_and_a_hub_form_a_cluster_by_the_recipe() -> None:
    if cause := hosts_denial():
        pytest.skip(f"needs named network namespaces: {cause}")
    if cause := denial("sh", "-c", "ip link add probe type wireguard 2>/dev/null || true <>/dev/net/tun"):
        pytest.skip(f"needs WireGuard in the kernel, or a tunnel device: {cause}")
    try:
        check()
    finally:
        keep_logs(*sorted(FOLDERS.glob("*/node.log")))
