"""Starts the folders of `init --hub` without the package, as "Sites behind NAT" in docs/transports.md says. The hosts
are network namespaces. test_sites.py runs `install`.
"""

import os
import pathlib
import sys
import time
from typing import Any

import pytest
from harness import shops
from harness.manual import blocks
from harness.nodes import eventually, executable, keep_logs, require, run
from harness.shops import HUB, Internet, ip

pytestmark = pytest.mark.isolated("net")

# A file system in memory that ends with the namespaces.
HOMES: pathlib.Path = pathlib.Path("/run")
FOLDERS: pathlib.Path = HOMES / "firm"
SHOPS: dict[str, list[str]] = {"north": ["north-1", "north-2"], "south": ["south"]}
HOSTS: list[str] = [HUB, "north-1", "north-2", "south"]
# Fails where the tunnel would have to fragment the packet: 10 is IP_MTU_DISCOVER, and 2 is IP_PMTUDISC_DO.
SEND_LARGEST_PACKET: str = """
import socket
with socket.socket(type=socket.SOCK_DGRAM) as sender:
    sender.setsockopt(socket.IPPROTO_IP, 10, 2)
    sender.sendto(bytes(1200), ("10.79.46.4", 9))
"""


def make_network() -> Internet:
    run("mount", "-t", "tmpfs", "tmpfs", HOMES)
    ip("link add internet up type bridge")
    internet = Internet("internet", SHOPS)
    for host in HOSTS:
        (HOMES / host / "sockets").mkdir(parents=True)
        (HOMES / host / "hosts").write_text(internet.names(host))
    for folder in ["wireguard", "bin"]:
        (HOMES / folder).mkdir()
    (HOMES / "bin/auto-cluster-sync").symlink_to(executable())
    os.environ["PATH"] = f"{HOMES}/bin:{os.environ['PATH']}"
    return internet


def on(host: str, line: str) -> str:
    """Runs a line of the shell with a host's network and names, in its folder."""
    setup = f"cd {HOMES / host}; mount --bind hosts /etc/hosts; mount --bind sockets /run/wireguard"
    return run("ip", "netns", "exec", host, "bash", "-ec", f"{setup}; cd {FOLDERS / host}\n{line}")


def ask(host: str, request: str, body: object = None) -> tuple[int, Any]:
    return shops.ask(host, (FOLDERS / host / "tokens").read_text().strip(), request, body)


def is_whole(host: str) -> bool:
    status, info = ask(host, "GET /health/info")
    states = [member["status"] for member in info["members"]] if status == 200 else []
    return states == ["alive"] * len(HOSTS) and info["synced"]


def write_everywhere(name: str) -> None:
    """Each node needs a confirmation from all others. A write that misses one in time is followed by another."""
    def is_confirmed(host: str) -> bool:
        key = f"{name}-{host}-{time.monotonic_ns()}"
        status, answer = ask(host, "POST /todos?w=all", {"extern_id": key, "todo": "Count the tea. " * 30})
        require(status in (201, 202), f"{host} answered a write with {status}: {answer}")
        return status == 201 and all(ask(other, f"GET /todos/by-extern-id/{key}")[0] == 200 for other in HOSTS)

    for host in HOSTS:
        eventually(f"all nodes confirm a write on {host} ({name})", lambda host=host: is_confirmed(host))


def counter(host: str, protocol: str, name: str) -> int:
    lines = run("ip", "netns", "exec", host, "cat", "/proc/net/snmp").splitlines()
    names, values = (line.split() for line in lines if line.startswith(f"{protocol}:"))
    return int(values[names.index(name)])


def check() -> None:
    internet = make_network()
    # The second till comes later.
    run(executable(), "init", FOLDERS, "--hub", HUB, "--hosts", "north-1")
    run(executable(), "init", FOLDERS, "--hosts", "north-1+north-2,south")
    for host in HOSTS:
        on(host, blocks("transports.md", "Sites behind NAT")[0])
    eventually("all nodes are synced, and see each other alive", lambda: all(map(is_whole, HOSTS)), pause=0.25)
    write_everywhere("first")

    before = counter("south", "Udp", "NoPorts")
    run("ip", "netns", "exec", "north-1", sys.executable, "-c", SEND_LARGEST_PACKET)
    eventually("a packet of 1,200 bytes reaches the other shop", lambda: counter("south", "Udp", "NoPorts") > before)
    for host in [*HOSTS, *(f"{shop}-router" for shop in SHOPS)]:
        require(counter(host, "Ip", "FragCreates") == 0, f"{host} has fragmented a packet")

    ip("-n south-router address delete 192.0.2.3/24 dev wan", "-n south-router address add 192.0.2.33/24 dev wan")
    eventually("the hub follows a shop's new address", lambda: "192.0.2.33:" in on(HUB, "wg show wg0 endpoints"))
    write_everywhere("moved")

    internet.set_link("north", is_up=False)
    assert ask("north-1", "POST /todos", {"extern_id": "offline", "todo": "Sell tea."})[0] == 201
    eventually("the other till has the sale", lambda: ask("north-2", "GET /todos/by-extern-id/offline")[0] == 200)
    assert ask(HUB, "GET /todos/by-extern-id/offline")[0] == 404
    internet.set_link("north", is_up=True)
    close_a_shop(internet)


def close_a_shop(internet: Internet) -> None:
    """By the manual, as soon as the shop's link is back. A function of the shell stands in for ssh."""
    internet.set_link("south", is_up=False)
    sales = [f"unsent-{number}" for number in range(7)]
    for sale in sales:
        assert ask("south", "POST /todos", {"extern_id": sale, "todo": "Sell tea."})[0] == 201
    internet.set_link("south", is_up=True)
    leave, lock_out = blocks("sites.md", "Closing a shop")
    script = f'cd {HOMES}; ssh() {{ cat | ip netns exec "$@"; }}\n{leave}'
    eventually("the till has left", lambda: "has handed its data over" in run("bash", "-ec", script, statuses=(0, 1)))
    run("bash", "-ec", f"cd {HOMES}\n{lock_out.splitlines()[0]}")
    # This is the part of `install` that concerns the tunnel.
    on(HUB, "wg syncconf wg0 <(wg-quick strip ./wg0.conf)")
    assert len(on(HUB, "wg show wg0 peers").split()) == 2
    for sale in sales:
        eventually(f"the office has {sale}", lambda sale=sale: ask(HUB, f"GET /todos/by-extern-id/{sale}")[0] == 200)
    eventually("the till is gone", lambda: "south" not in ask(HUB, "GET /health/info")[1]["collection"]["roster"])


def test_shops_behind_nat_and_a_hub_form_a_cluster_from_their_folders() -> None:
    shops.skip_without_tunnels()
    try:
        check()
    finally:
        keep_logs(*sorted(FOLDERS.glob("*/node.log")))
