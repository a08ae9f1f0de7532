"""Links that work only in part: what the operator is told, and what clients still get."""

import os
import pathlib
import re
import signal
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.network import HostedNode, make_hosts
from harness.nodes import Node, await_settled, eventually, executable, run, start_cluster, todo_path

isolated = pytest.mark.isolated("net")
PROMISED_SECONDS: float = 30
WARNING: str = "The link to a member is not direct"
WORDS: dict[str, str] = {
    "only_tcp": "only TCP", "publisher_out_of_reach": "publisher out of reach", "through_others": "through others",
    "other_transport": "other transport",
}


def make_nodes(directory: pathlib.Path, transport: str) -> list[HostedNode]:
    key = run(executable(), "-keygen").strip()
    nodes = [HostedNode(directory, host, transport, key) for host in make_hosts("a", "b", "c")]
    for node in nodes:
        node.settings["cluster"]["seeds"] = [seed.address for seed in nodes]
    return nodes


def status(node: Node) -> str:
    return run(executable(), "status", "--url", node.url)


def links(node: Node) -> dict[str, str]:
    return {link["name"]: link["state"] for link in node.info().get("links", [])}


def soon(claim: str, condition: Callable[[], object], is_measured: bool) -> None:
    began = time.monotonic()
    # The pause spares the nodes' processor time.
    eventually(claim, lambda: condition() or time.sleep(0.3))
    seconds = time.monotonic() - began
    print(f"{claim}: {seconds:.1f} s")
    assert not is_measured or seconds < PROMISED_SECONDS, claim


def check_shown(node: Node, other: Node, state: str, address: str) -> None:
    info, text = node.info(), status(node)
    [advice] = [link["advice"] for link in info["links"] if link["name"] == other.name]
    assert ("node.transport.kind" if state == "other_transport" else address) in advice
    assert re.search(rf"^{other.name} .* {WORDS[state]} ", text, re.MULTILINE), text
    assert advice in text and "faulty link" in text
    assert "evict" not in text.replace("evict none", ""), text
    assert {"kind": "link", "message": f"{advice}."} in info["warnings"] and node.total("acs_warning") > 0
    assert advice in node.log.read_text()
    assert f'acs_membership_link{{peer="{other.name}",state="{state}",address="{address}"}} 1' in node.metrics()
    shown = next((member for member in info["members"] if member["name"] == other.name), {})
    assert not {"fingerprint", "differs_since"} & set(shown)
    assert ("rtt" in shown) == (state == "publisher_out_of_reach")


def cure(nodes: list[HostedNode], is_measured: bool) -> None:
    for node in nodes:
        node.machine.filter()
    soon("direct", lambda: all(list(links(node).values()) == ["direct"] * 2 for node in nodes), is_measured)
    await_settled(nodes)
    assert not any("faulty link" in status(node) for node in nodes)
    eventually("the figures are back", lambda: all(
        {"rtt", "fingerprint"} <= set(member) for member in nodes[0].info()["members"][1:]))


def check_write(writer: Node, reader: Node, concern: str, is_measured: bool) -> None:
    """A node waits 5 s for replicas, and then answers 202, or 503 to a token. A busy machine may take longer."""

    def is_confirmed() -> bool:
        key = os.urandom(8).hex()
        code, headers, _ = writer.exchange("POST", f"/todos?w={concern}", {"extern_id": key, "todo": "x"})
        assert code in ([201] if is_measured else [201, 202])
        read = reader.exchange("GET", todo_path(key), headers={"Sync-Token": headers["Sync-Token"]})[0]
        assert read in ([200] if is_measured else [200, 503])
        return (code, read) == (201, 200)

    eventually(f"w={concern} on {writer.name} is confirmed, and {reader.name} takes its token", is_confirmed)


def test_a_whole_cluster_has_direct_links(tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, "a") as a, Node(tmp_path, "b") as b:
        start_cluster([a, b], executable())
        eventually("the link is direct", lambda: links(a) == {"b": "direct"})
        eventually("status shows it", lambda: re.search(rf"^b +{b.address} +alive +direct ", status(a), re.MULTILINE))


@isolated
@pytest.mark.parametrize("since", ["start", "later"])
def test_only_tcp_7946_is_open(tmp_path: pathlib.Path, transport: str, since: str, is_measured: bool) -> None:
    a, b, c = nodes = make_nodes(tmp_path, transport)
    if since == "later":
        start_cluster(nodes, executable())
    for node in nodes:
        node.machine.filter("ip saddr 192.0.2.254 accept", "tcp dport 7946 accept", "tcp sport 7946 accept", "drop")
    if since == "start":
        for node in nodes:
            node.start()
        for node in nodes:
            node.await_state("live", path="/health/live")
    state = "only_tcp" if transport == "udp" else "publisher_out_of_reach"
    soon(state, lambda: all(list(links(node).values()) == [state] * 2 for node in nodes), is_measured)
    listening = set(re.findall(rf"{b.host}:\d+", run(*b.machine.enter, "ss", "-Hltn")))
    [address] = [b.address] if transport == "udp" else listening - {b.address, f"{b.host}:{b.port}"}
    check_shown(a, b, state, address)
    await_settled(nodes)
    assert address in run(executable(), "probe", "--synced", "--url", a.url)
    eventually("equal data is not behind", lambda: "behind" not in status(a))
    for writer, reader in (a, b), (b, c), (c, a):
        check_write(writer, reader, "majority", is_measured)
    cure(nodes, is_measured)


@isolated
def test_datagrams_are_lost_between_two_members_in_one_direction(tmp_path: pathlib.Path, is_measured: bool) -> None:
    a, b, c = nodes = make_nodes(tmp_path, "udp")
    start_cluster(nodes, executable())
    c.machine.filter(f"ip saddr {a.host} meta l4proto udp drop")
    soon("only_tcp", lambda: links(a).get("c") == links(c).get("a") == "only_tcp", is_measured)
    assert links(b) == {"a": "direct", "c": "direct"}
    check_shown(a, c, "only_tcp", c.address)
    cure(nodes, is_measured)


@isolated
@pytest.mark.parametrize("since", ["start", "later"])
def test_the_ends_of_a_chain_are_linked_through_others(
    tmp_path: pathlib.Path, transport: str, since: str, is_measured: bool
) -> None:
    a, b, c = nodes = make_nodes(tmp_path, transport)
    if since == "later":
        start_cluster(nodes, executable())
    a.machine.filter(f"ip saddr {c.host} drop")
    c.machine.filter(f"ip saddr {a.host} drop")
    if since == "start":
        for node in nodes:
            node.start()
        for node in nodes:
            node.await_state("live", path="/health/live")
    soon("through_others", lambda: links(a).get("c") == links(c).get("a") == "through_others", is_measured)
    assert links(b) == {"a": "direct", "c": "direct"}
    check_shown(a, c, "through_others", c.address)
    # A new cluster confirms nothing before its nodes have met their seeds.
    if since == "later":
        check_write(a, c, "majority", is_measured)
    cure(nodes, is_measured)


@isolated
def test_a_member_with_another_transport_is_not_advised_for_eviction(
    tmp_path: pathlib.Path, transport: str, is_measured: bool
) -> None:
    a, b, c = nodes = make_nodes(tmp_path, transport)
    start_cluster(nodes, executable())
    check_write(a, c, "all", is_measured)

    def restart_with(kind: str) -> None:
        c.stop()
        c.settings["node"]["transport"]["kind"] = kind
        c.start()
        c.await_state("live", path="/health/live")

    restart_with("zmq" if transport == "udp" else "udp")
    soon("other_transport", lambda: [links(a).get("c"), *links(c).values()] == ["other_transport"] * 3, is_measured)
    c.await_state("ready")
    check_shown(c, b, "other_transport", b.address)
    run(executable(), "probe", "--synced", "--url", c.url, statuses=(1,))
    eventually("a forgets the member that has left", lambda: a.info()["member_count"] == 2 or time.sleep(0.3))
    check_shown(a, c, "other_transport", c.address)
    restart_with(transport)
    cure(nodes, is_measured)


@isolated
@pytest.mark.measured
def test_load_loss_pauses_and_restarts_are_no_faulty_links(tmp_path: pathlib.Path, transport: str) -> None:
    a, b, c = nodes = make_nodes(tmp_path, transport)
    start_cluster(nodes, executable())

    def load(seconds: float) -> None:
        end = time.monotonic() + seconds

        def write(node: Node) -> None:
            while time.monotonic() < end:
                node.add("x" * 400)

        with ThreadPoolExecutor() as pool:
            list(pool.map(write, [a, a, b, b]))

    for node in nodes:
        node.machine.filter("ip saddr != 192.0.2.254 numgen random mod 100 < 5 drop")
    load(12)
    c.machine.filter("meta l4proto udp drop")
    load(3)
    for node in nodes:
        node.machine.filter()
    c.process.send_signal(signal.SIGSTOP)
    load(2)
    c.process.send_signal(signal.SIGCONT)
    for end in c.stop, c.kill:
        await_settled(nodes)
        end()
        load(2)
        c.start()
    cure(nodes, is_measured=True)
    assert not any(WARNING in node.log.read_text() for node in nodes)


@isolated
def test_large_writes_cross_a_narrow_path_without_repair(
    tmp_path: pathlib.Path, transport: str, is_measured: bool
) -> None:
    a, *_ = nodes = make_nodes(tmp_path, transport)
    for node in nodes:
        node.settings["collections"] = {"notes": {"fields": {"text": "string"}}}
        run(*node.machine.enter, "ip", "link", "set", "eth0", "mtu", 1280)
        # The length includes UDP's header of 8 bytes.
        node.machine.filter("udp length > 1208 counter", "ip frag-off & 0x3fff != 0 counter drop")
    start_cluster(nodes, executable())
    a.ask("POST", "/api/notes?w=all", {"text": "the first record changes the cluster's version"})
    await_settled(nodes)

    def repairs() -> float:
        return sum(node.total("acs_replication_(?:productive_walks|pulled_gaps)_total") for node in nodes)

    before = repairs()
    for size in [2_000] * 10 + list(range(900, 1_400, 20)):
        code, _ = a.request("POST", "/api/notes?w=all", {"text": os.urandom(size // 2).hex()})
        assert code in ([201] if is_measured else [201, 202])
    # A peer that a busy machine holds up asks for a write that is only late.
    assert not is_measured or repairs() == before
    await_settled(nodes)
    for node in nodes:
        assert re.findall(r"counter packets (\d+)", run(*node.machine.enter, "nft", "list", "ruleset")) == ["0", "0"]
