"""The script `tunnel` on hosts with firewalls, without a working nft, and with dead addresses. The hosts are network
namespaces, as in test_wireguard.py. Plain listeners stand in for the nodes.
"""

import concurrent.futures
import contextlib
import re
import socket
import subprocess
from collections.abc import Iterator

import pytest
from harness import shops
from harness.nodes import PATIENCE_SECONDS, eventually, executable, run
from harness.shops import HUB, Internet, ip
from harness.sites import in_network
from harness.stand_ins import write_scripts
from test_wireguard import FOLDERS, HOMES, SHOPS, make_network, on

pytestmark = pytest.mark.isolated("net")

ADDRESSES: dict[str, str] = {HUB: "10.79.46.1", "north-1": "10.79.46.2", "north-2": "10.79.46.3", "south": "10.79.46.4"}
NODE, SSH, OTHER = 7946, 22, 2222
# The first drops by its policy, and the second by its last rule.
NFTABLES: str = """nft -f - <<END
flush ruleset
table inet filter {
    chain input { type filter hook input priority filter; policy drop; ct state established,related accept; }
    chain forward { type filter hook forward priority filter; policy drop; }
}
table ip early {
    chain arriving { type filter hook input priority raw; ct state established,related accept; reject; }
}
END"""
IPTABLES: str = """{0}-restore <<END
*filter
:INPUT DROP
:FORWARD DROP
-A INPUT -m state --state ESTABLISHED,RELATED -j ACCEPT
COMMIT
END"""
# The commands that load a firewall anew, and that list it.
FIREWALLS: dict[str, tuple[str, str]] = {
    "nftables": (NFTABLES, "nft list table inet filter; nft list table ip early"),
    **{tool: (IPTABLES.format(tool), f"{tool} -S") for tool in ["iptables-nft", "iptables-legacy"]},
}


@contextlib.contextmanager
def firm(layout: dict[str, list[str]]) -> Iterator[Internet]:
    shops.skip_without_tunnels()
    internet = make_network(layout)
    run(executable(), "init", FOLDERS, "--hub", HUB, "--hosts", ",".join(map("+".join, layout.values())))
    with contextlib.ExitStack() as ends:
        for host in internet.hosts:
            with in_network(f"/run/netns/{host}"):
                for port in NODE, SSH, OTHER:
                    ends.enter_context(socket.create_server(("", port), backlog=1_000))
        yield internet


def reached(*paths: tuple[str, str, int]) -> list[bool]:
    """Each path leads from a host to a port of another, through the tunnel."""
    with concurrent.futures.ThreadPoolExecutor(len(paths)) as pool:
        return list(pool.map(lambda path: shops.reaches(path[0], ADDRESSES[path[1]], path[2]), paths))


@pytest.mark.parametrize(
    "kind", ["nftables", *(pytest.param(kind, marks=pytest.mark.extended) for kind in list(FIREWALLS)[1:])]
)
def test_firewalls_that_drop_admit_only_the_cluster_and_only_while_the_tunnel_is_up(kind: str) -> None:
    load, show = FIREWALLS[kind]
    needed = [("south", HUB, NODE), (HUB, "south", NODE), ("south", "north-1", NODE), ("north-1", "north-2", NODE)]
    needed.append((HUB, "south", SSH))
    with firm(SHOPS) as internet:
        owners = {host: on(host, f"{load}\n{show}") for host in internet.hosts}
        for host in internet.hosts:
            on(host, "./tunnel")
        eventually("the cluster passes", lambda: all(reached(*needed)))
        assert not any(reached(("south", HUB, SSH), ("south", "north-1", SSH), (HUB, "south", OTHER)))
        assert not shops.reaches("south", shops.HUB_ADDRESS, NODE)

        opened = on(HUB, show)
        assert on(HUB, f"./tunnel; {show}") == opened
        on(HUB, load)
        eventually("the rules are back after a reload", lambda: on(HUB, show) == opened, pause=0.25)
        assert reached(("south", "north-1", NODE), ("south", HUB, OTHER)) == [True, False]

        for host in internet.hosts:
            on(host, "wg-quick down wg0")
        eventually("the firewalls are as before", lambda: all(on(each, show) == owners[each] for each in owners), 0.25)


def test_an_address_of_the_tunnel_comes_in_by_no_other_interface() -> None:
    """The nodes take tokens without TLS from these addresses."""
    with firm({"north": ["north-1"]}), contextlib.ExitStack() as ends:
        on(HUB, "sysctl net.ipv4.conf.{all,wan}.rp_filter=0; ./tunnel")
        ip("-n north-router address add 10.79.46.9/32 dev lo")
        run("ip", "netns", "exec", "north-router", "nft", "flush", "ruleset")
        with in_network(f"/run/netns/{HUB}"):
            listener = ends.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        listener.bind(("", OTHER))
        listener.settimeout(PATIENCE_SECONDS)
        for source in "10.79.46.9", "192.0.2.2":
            with in_network("/run/netns/north-router"), socket.socket(type=socket.SOCK_DGRAM) as sender:
                sender.bind((source, 0))
                sender.sendto(b"hello", (shops.HUB_ADDRESS, OTHER))
        assert listener.recvfrom(5)[1][0] == "192.0.2.2"
        assert shops.reaches(HUB, ADDRESSES[HUB], NODE)


def test_a_firewall_that_takes_no_rule_is_named() -> None:
    """Only the program that has made a table with the flag `owner` may change it."""
    table = "table inet locked { flags owner; chain input { type filter hook input priority 0; policy drop; }; }"
    with firm({"north": ["north-1"]}):
        with subprocess.Popen(["ip", "netns", "exec", HUB, "nft", "-i"], stdin=subprocess.PIPE, text=True) as owner:
            print(table, file=owner.stdin, flush=True)
            eventually("the table is there", lambda: "locked" in on(HUB, "nft list tables"))
            output = on(HUB, "./tunnel 2>&1 || echo failed")
        assert "cannot change the chain inet locked input" in output and output.endswith("failed\n")


def test_no_tunnel_runs_without_its_filter() -> None:
    with firm({"north": ["north-1"]}):
        (HOMES / "broken").mkdir()
        nft = f'[ "$1" != -f ] || [ ! -e {HOMES}/refuses ] && exec /usr/sbin/nft "$@"'
        write_scripts(HOMES / "broken", {"nft": nft})
        start = f"PATH={HOMES}/broken:$PATH ./tunnel"
        (HOMES / "refuses").touch()
        for fault, cause in [
            (start, "nft refuses it"),
            ("mount --bind /dev/null /usr/sbin/nft; ./tunnel", "install nftables"),
            ("cp -a . ../typo; sed -i 's/^# Ports.*/#ports=8080/' ../typo/wg0.conf; ../typo/tunnel", "nft refuses it"),
        ]:
            output = on(HUB, f"{fault} 2>&1 || echo failed; ip link")
            assert cause in output and "failed" in output and "wg0:" not in output

        (HOMES / "refuses").unlink()
        on(HUB, start)
        on("north-1", "./tunnel")
        paths = ("north-1", HUB, NODE), ("north-1", HUB, OTHER)
        eventually("the tunnel works", lambda: reached(*paths) == [True, False])
        # A plain word may become a keyword, as "tunnel" has in nftables 1.1.6.
        names = re.findall(r"(?:table \w+|chain) (\S+) {", on(HUB, "nft list ruleset"))
        assert names and all("_" in name for name in names)

        (HOMES / "refuses").touch()
        on(HUB, "nft flush ruleset")
        eventually("the tunnel is down", lambda: not on(HUB, "ip link show wg0 up"), pause=0.25)
        (HOMES / "refuses").unlink()
        eventually("it is back with its filter", lambda: reached(*paths) == [True, False])


@pytest.mark.extended
def test_a_site_tries_each_address_of_its_hub() -> None:
    with firm({"north": ["north-1"]}) as internet:
        ip("-n north-1 address add 2001:db8::2/64 dev eth0 nodad")
        dead = f"2001:db8::1 {HUB}\n192.0.1.77 {HUB}\n"
        (HOMES / "north-1/hosts").write_text(dead + internet.names("north-1"))
        assert not on("north-1", f"getent ahosts {HUB}").startswith(shops.HUB_ADDRESS)
        for host in internet.hosts:
            on(host, "./tunnel")
        eventually("the site reaches the hub", lambda: all(reached(("north-1", HUB, NODE))), pause=0.25)
