"""Starts the folders of `init --hub` without the package, as "Sites behind NAT" in docs/transports.md says. The hosts
are network namespaces. test_sites.py runs `install`.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import socket
import sys
import time
from typing import Any

import pytest
from harness import shops
from harness.manual import blocks
from harness.nodes import eventually, executable, keep_logs, require, run
from harness.shops import HUB, HUB_ADDRESS, Internet, ip
from harness.sites import in_network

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
    sender.sendto(bytes(1200), ("10.79.46.4", 7947))
"""
# To a machine beside the hub, and then to another shop.
SEND_PAST_THE_HUB: str = """
wg set wg0 peer "$key" allowed-ips 10.79.46.0/24,192.0.2.3/32
ip route add 192.0.2.3 dev wg0
echo >/dev/udp/192.0.2.3/7947
echo >/dev/udp/10.79.46.4/7947
ip route delete 192.0.2.3
"""


def make_network(layout: dict[str, list[str]]) -> Internet:
    run("mount", "-t", "tmpfs", "tmpfs", HOMES)
    ip("link add internet up type bridge")
    internet = Internet("internet", layout)
    for host in internet.hosts:
        (HOMES / host / "sockets").mkdir(parents=True)
        (HOMES / host / "wireguard").mkdir()
        (HOMES / host / "hosts").write_text(internet.names(host))
    for folder in ["wireguard", "bin"]:
        (HOMES / folder).mkdir()
    (HOMES / "bin/auto-cluster-sync").symlink_to(executable())
    os.environ["PATH"] = f"{HOMES}/bin:{os.environ['PATH']}"
    return internet


def on(host: str, line: str) -> str:
    """Runs a line of the shell with a host's network and names, in its folder."""
    setup = f"cd {HOMES / host}; mount --bind hosts /etc/hosts; mount --bind sockets /run/wireguard"
    setup += "; mount --bind wireguard /etc/wireguard"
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
    internet = make_network(SHOPS)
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

    reach_only_the_nodes()
    show_tokens_only_where_they_are_encrypted()

    internet.change_address("south", 33)
    eventually("the hub follows a shop's new address", lambda: "192.0.2.33:" in on(HUB, "wg show wg0 endpoints"))
    write_everywhere("moved")

    internet.set_link("north", is_up=False)
    assert ask("north-1", "POST /todos", {"extern_id": "offline", "todo": "Sell tea."})[0] == 201
    eventually("the other till has the sale", lambda: ask("north-2", "GET /todos/by-extern-id/offline")[0] == 200)
    assert ask(HUB, "GET /todos/by-extern-id/offline")[0] == 404
    internet.set_link("north", is_up=True)
    close_a_shop(internet)


def reach_only_the_nodes() -> None:
    """Each host has a further service. A till reaches none, whether it asks the hub, a neighbour or another shop."""
    with contextlib.ExitStack() as ends:
        for host in HOSTS:
            with in_network(f"/run/netns/{host}"):
                ends.enter_context(socket.create_server(("", 2222)))
        addresses = ["10.79.46.1", "10.79.46.3", "10.79.46.4"]
        assert all(shops.reaches(HUB, address, 2222) for address in addresses)
        assert all(shops.reaches("north-1", address, 8080) for address in addresses)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            assert not any(pool.map(lambda address: shops.reaches("north-1", address, 2222), addresses))
    # The hub forwards, but not into its own network.
    before = counter("south-router", "Udp", "NoPorts"), counter("south", "Udp", "NoPorts")
    on("north-1", "key=$(wg show wg0 allowed-ips | awk '/0\\/24/ { print $1 }')\n" + SEND_PAST_THE_HUB)
    eventually("the later packet has arrived", lambda: counter("south", "Udp", "NoPorts") > before[1])
    assert counter("south-router", "Udp", "NoPorts") == before[0]


def show_tokens_only_where_they_are_encrypted() -> None:
    """As "Who needs TLS" in docs/sites.md has it."""
    for client, host, url, status in [
        ("south", HUB, f"https://{HUB}", "200"), ("south", HUB, f"http://{HUB}", "403"),
        ("north-2", "north-1", "https://north-1", "200"), ("north-2", "north-1", "http://north-1", "403"),
        (HUB, "south", "https://10.79.46.4", "200"), (HUB, "south", "http://10.79.46.4", "200"),
    ]:
        curl = "curl --silent --noproxy '*' --output /dev/null --write-out '%{http_code}' --cacert ca.pem"
        assert on(client, f'{curl} --oauth2-bearer "$(cat ../{host}/tokens)" {url}:8080/todos') == status, url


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
    on(HUB, "./tunnel")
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


def check_faults(transport: str) -> None:
    internet = make_network({till: [till] for till in ["reset", "narrow", "misled"]})
    tills = internet.hosts[1:]
    (HOMES / "sales.yaml").write_text("collections: {sales: {fields: {note: string}}}")
    options = ["--hub", HUB, "--hosts", ",".join(tills), "--from", HOMES / "sales.yaml", "--transport", transport]
    run(executable(), "init", FOLDERS, *options)
    [start] = blocks("transports.md", "Sites behind NAT")
    # A router that is still offline answers each name with its own address.
    (HOMES / "misled/hosts").write_text(internet.names("misled").replace(HUB_ADDRESS, "192.168.1.1"))
    for host in internet.hosts:
        on(host, start)
    for till in "reset", "narrow":
        sell(till, f"{till}-first")
        eventually(f"{till} is in touch", lambda till=till: f"{till}-first" in arrived(), pause=0.25)
    eventually("the till has dialled", lambda: "192.168.1.1" in on("misled", "wg show wg0 endpoints"), pause=0.25)

    on("reset", "ip link delete wg0; kill -KILL $(cat node.pid); flock node.pid true")
    eventually("wireguard-go has ended", lambda: not any((HOMES / "reset/sockets").iterdir()))
    internet.change_address("reset", 33)
    clock = " ".join(map("=".join, shops.make_clock_of_1970(HOMES / "1970", HOMES / "1970").items()))
    internet.set_link("narrow", is_up=False)
    internet.narrow("narrow")
    began = time.monotonic()
    on("reset", f"PATH={HOMES}/1970:$PATH\n" + start.replace("./start", f"{clock} ./start"))
    sales = {till: [f"{till}-{number}" for number in range(20)] for till in tills}
    for till in "reset", "narrow":
        for sale in sales[till]:
            sell(till, sale)
    assert ask("misled", "GET /api/sales")[0] == 503, "a till that has never met its cluster serves"
    assert "days behind" in str(ask("reset", "GET /health/info"))
    # After a restart, only a comparison finds what the office lacks.
    on("narrow", "kill -KILL $(cat node.pid); flock node.pid true; ./start")
    (HOMES / "misled/hosts").write_text(internet.names("misled"))
    internet.set_link("narrow", is_up=True)
    for sale in sales["misled"]:
        sell("misled", sale)

    def cut_off() -> list[str]:
        found = arrived()
        return [till for till in tills if not found.issuperset(sales[till])]

    while cut_off() and time.monotonic() < began + 180:
        time.sleep(1)
    assert cut_off() == []
    print(f"All sales have arrived after {time.monotonic() - began:.0f} s")


def sell(till: str, sale: str) -> None:
    """A sale fills several packets."""
    request, record = f"PUT /api/sales/{sale}", {"note": os.urandom(8_000).hex()}
    eventually(f"{till} takes {sale}", lambda: ask(till, request, record)[0] in (200, 201), pause=0.25)


def arrived() -> set[str]:
    status, sales = ask(HUB, "GET /api/sales?limit=100")
    return {sale["id"] for sale in sales} if status == 200 else set()


@pytest.mark.parametrize(
    "kind", [pytest.param("udp", marks=pytest.mark.extended), pytest.param("zmq", marks=pytest.mark.exhaustive)]
)
def test_the_tunnel_outlasts_a_boot_in_1970_a_narrow_path_and_a_wrong_address_of_the_hub(kind: str) -> None:
    shops.skip_without_tunnels()
    try:
        check_faults(kind)
    finally:
        keep_logs(*sorted(FOLDERS.glob("*/node.log")))
