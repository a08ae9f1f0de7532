"""`bench transports --listen` and `--to`: on loopback, and between two network namespaces with a faulty link."""

import contextlib
import json
import pathlib
import shlex
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Container, Iterator
from typing import Any

import pytest
from harness.network import make_hosts
from harness.nodes import PATIENCE_SECONDS, ROOT, TETHERED, executable, run
from harness.ports import free_port

WRONG_KEY: str = "A" * 43 + "="
BRIEFLY: list[str] = ["--rounds", "1", "--seconds", "0.02"]
HOSTS: dict[str, int] = {"listener": 1, "client": 2}
# The hosts' ports on the switch.
PORTS: list[str] = ["port1", "port2"]
DROP_FRAGMENTS: str = "ip frag-off & 0x3fff != 0 drop"


@contextlib.contextmanager
def started(*command: str) -> Iterator[subprocess.Popen[str]]:
    pipe = subprocess.PIPE
    with subprocess.Popen([*TETHERED, *command], stdin=pipe, stdout=pipe, stderr=pipe, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def bench(*arguments: object, host: str = "") -> list[str]:
    return [*(["ip", "netns", "exec", host] if host else []), executable(), "bench", "transports", *map(str, arguments)]


def line_with(words: str, process: subprocess.Popen[str]) -> str:
    return next((line for line in process.stdout if words in line), None) or pytest.fail(process.stderr.read())


def printed_arguments(listener: subprocess.Popen[str]) -> list[str]:
    return shlex.split(line_with("auto-cluster-sync bench transports --to", listener))[3:]


def failure(process: subprocess.Popen[str]) -> str:
    assert process.wait(PATIENCE_SECONDS) in (1, 2, 64)
    return process.stderr.read()


def refusal(*arguments: object) -> str:
    with started(*bench(*arguments)) as process:
        return failure(process)


def free_ports() -> int:
    """The first of three consecutive ones."""
    triples = ([free_port() for _ in range(3)] for _ in range(100))
    return next(first for first, _, last in triples if last == first + 2)


def test_a_listener_serves_one_run_to_the_holder_of_its_key(tmp_path: pathlib.Path) -> None:
    port = free_ports()
    with started(*bench("--listen", f"localhost:{port}")) as listener:
        assert f"TCP and UDP {port} for udp; TCP {port + 1}, {port + 2} for zmq" in line_with("ports", listener)
        arguments = printed_arguments(listener)
        assert "in use" in refusal("--listen", f"127.0.0.1:{port}")
        assert "another key" in refusal("--to", f"127.0.0.1:{port}", "--key", WRONG_KEY)
        files = [f"--{kind}={tmp_path / kind}" for kind in ["json", "svg", "html"]]
        with socket.create_connection(("127.0.0.1", port)):
            screen = run(*bench(*arguments, *BRIEFLY, *files)).splitlines()
        assert listener.wait(PATIENCE_SECONDS) == 0
    assert len(screen) <= 24 and max(map(len, screen)) <= 120
    answer = json.loads((tmp_path / "json").read_text())["answer"]
    assert answer["faults"] == [None, None] and answer["advice"][0].startswith("Take ")
    assert min(figures(answer, "bulk")) > 0
    assert all("bulk rate" in (tmp_path / kind).read_text() for kind in ["svg", "html"])
    assert "nothing listens" in refusal(*arguments)


@pytest.mark.parametrize(
    ("arguments", "cause"),
    [
        ("--listen 127.0.0.1:0", "not a host with a port"),
        ("--listen 7950", "not a host with a port"),
        ("--listen 127.0.0.1 --json x", "--json does not go with --listen"),
        ("--listen 127.0.0.1 --rtt 1ms", "--rtt is for a run on one machine"),
        ("--to 127.0.0.1", "needs the whole --key"),
        (f"--to 0.0.0.0 --key {WRONG_KEY}", "names no host"),
        (f"--key {WRONG_KEY}", "--key needs --to"),
    ],
)
@pytest.mark.isolated("net")
def test_bad_options_are_refused(arguments: str, cause: str) -> None:
    assert cause in refusal(*arguments.split())


def test_a_listener_ends_if_no_client_comes() -> None:
    assert "no host came" in refusal("--listen", f"127.0.0.1:{free_ports()}", "--seconds", 1)


@pytest.mark.exhaustive
@pytest.mark.parametrize("victim", HOSTS)
@pytest.mark.parametrize("blow", ["SIGKILL", "SIGSTOP"])
def test_each_side_ends_without_the_other(victim: str, blow: str) -> None:
    with started(*bench("--listen", f"127.0.0.1:{free_ports()}")) as listener:
        arguments = printed_arguments(listener)
        with started(*bench(*arguments, "--rounds", 100)) as client:
            line_with("has begun", listener)
            assert "serving another run" in refusal(*arguments)
            gone, left = (listener, client) if victim == "listener" else (client, listener)
            gone.send_signal(signal.Signals[blow])
            assert "went away" in failure(left)


def test_a_wrong_key_and_a_silent_listener_fail_soon(is_measured: bool) -> None:
    with started(*bench("--listen", f"127.0.0.1:{free_ports()}")) as listener:
        arguments = printed_arguments(listener)
        for key, cause in [(WRONG_KEY, "another key"), (arguments[-1], "does not answer")]:
            start = time.monotonic()
            assert cause in refusal(*arguments[:-1], key)
            assert not is_measured or time.monotonic() - start < 10
            listener.send_signal(signal.SIGSTOP)


def make_link(rule: str = "", filtering: Container[str] = HOSTS, mtu: int = 1500) -> None:
    """Packets have their real size, so the rule sees each one."""
    for host in make_hosts(*HOSTS):
        run(*host.enter, "ip", "link", "set", "eth0", "mtu", mtu, "gso_max_segs", 1)
        if host.name in filtering:
            host.filter(rule)


def measure(address: str = "0.0.0.0:7950") -> dict[str, Any]:
    """The answer of the printed command, which has a minute."""
    with started(*bench("--listen", address, host="listener")) as listener:
        command = bench(*printed_arguments(listener), "--json", "/run/report.json", host="client")
        start = time.monotonic()
        print(run(*command))
        assert time.monotonic() - start < 60
        assert listener.wait(PATIENCE_SECONDS) == 0
    return json.loads(pathlib.Path("/run/report.json").read_text())["answer"]


def figures(answer: dict[str, Any], name: str) -> list[float]:
    return next(row["figures"] for row in answer["rows"] if row["measure"] == name)


@pytest.mark.measured
@pytest.mark.isolated("net")
def test_a_clean_link_over_ipv6_keeps_the_default() -> None:
    make_link()
    for host, number in HOSTS.items():
        run("ip", "-n", host, "address", "add", f"2001:db8::{number}/64", "dev", "eth0", "nodad")
    answer = measure("[2001:db8::1]")
    assert answer["advice"][0].startswith("Take udp, the default")
    assert figures(answer, "loss") == [0, 0] and min(figures(answer, "throughput")) > 1_000


# The MTU, a rule for arriving packets, the hosts with that rule, the faults of udp and zmq, and the advice.
LINKS: dict[str, tuple[int, str, list[str], list[str | None], str]] = {
    "no-udp": (1500, "meta l4proto udp drop", ["listener"], ["UDP is probably blocked", None], "Take zmq"),
    "lossy-udp": (1500, "meta l4proto udp numgen inc mod 4 0 drop", ["listener"], [None, None], "Take zmq: udp loses"),
    "no-router": (1500, "tcp dport 7951 drop", ["listener"], [None, "7951 is probably blocked on the l"], "Take udp"),
    "no-publisher": (1500, "tcp dport 7952 drop", ["listener"], [None, "7952 is probably blocked on the"], "Take udp"),
    "own-publisher": (1500, "tcp dport 7952 drop", ["client"], [None, "7952 is probably blocked on this"], "Take udp"),
    "one-way": (1500, "tcp dport 7950-7952 drop", ["client"], ["cannot connect back"] * 2, "No measured transport"),
    "mtu-1280": (1280, DROP_FRAGMENTS, [*HOSTS], [None, None], "Take udp"),
    "mtu-1100": (1100, DROP_FRAGMENTS, [*HOSTS], ["large packets are lost", None], "Take zmq"),
    "black-hole": (1500, "meta length > 1280 drop", [*HOSTS], ["large packets are lost"] * 2, "No measured transport"),
}


@pytest.mark.measured
@pytest.mark.isolated("net")
@pytest.mark.parametrize("link", LINKS)
def test_a_faulty_link_gets_its_cause_and_advice(link: str) -> None:
    mtu, rule, hosts, causes, advice = LINKS[link]
    make_link(rule, hosts, mtu)
    answer = measure()
    for cause, fault, rate in zip(causes, answer["faults"], figures(answer, "bulk"), strict=True):
        assert (cause in str(fault) and rate is None) if cause else (fault is None and rate > 0)
    assert answer["advice"][-1].startswith(advice)


@pytest.mark.measured
@pytest.mark.isolated("net")
@pytest.mark.parametrize(("milliseconds", "percent"), [(40, 2), (20, 7)])
def test_delay_and_loss_are_measured_and_keep_the_default(milliseconds: int, percent: int) -> None:
    """Both figures are for each direction."""
    make_link(f"numgen random mod 100 < {percent} drop")
    for port in PORTS:
        run("ip", "link", "set", port, "nomaster")
    delay = [sys.executable, str(ROOT / "Tests/ProcessTests/delay.py"), str(milliseconds)]
    with started(*delay, *PORTS, "switch") as switch:
        line_with("carrying", switch)
        answer = measure()
    assert answer["advice"][0].startswith("Take udp, the default")
    assert 0 <= figures(answer, "linkTripP50")[0] - 2 * milliseconds < 20
    assert 0 < figures(answer, "loss")[0] < 5 * percent


@pytest.mark.measured
@pytest.mark.isolated("net")
def test_the_rate_of_throttled_udp_is_near_its_limit() -> None:
    """A packet holds up to five messages."""
    make_link("meta l4proto udp limit rate over 100/second burst 5 packets drop", ["listener"])
    answer = measure()
    assert 200 < figures(answer, "throughput")[0] < 700
    assert answer["advice"][0].startswith("Take zmq")


@pytest.mark.measured
@pytest.mark.isolated("net")
def test_the_rates_of_a_slow_link_are_near_its_bandwidth() -> None:
    make_link()
    for port in PORTS:
        run("tc", "qdisc", "add", "dev", port, "root", "tbf", "rate", "256kbit", "burst", "2k", "latency", "1s")
    answer = measure()
    assert answer["faults"] == [None, None]
    assert all(16_000 < rate * 1e6 < 40_000 for rate in figures(answer, "bulk"))
    assert all(16_000 < rate * 200 < 40_000 for rate in figures(answer, "throughput"))
