"""A member with data starts while an address in its settings is missing, or while its link crawls."""

import contextlib
import json
import pathlib
import subprocess
import time
from collections.abc import Callable, Iterator

import pytest
from harness.importing import has
from harness.nodes import NO_ANSWER, PATIENCE_SECONDS, admin_token_beside, eventually, executable, require, run
from harness.sites import Host, LocalEndpoint, Site, stop

pytestmark = pytest.mark.isolated("net")

COLLECTIONS = {"sales": {"fields": {"total": "integer", "item": "string"}}}


class Member(LocalEndpoint):
    """A node with the profile `wan`, whose seeds are the addresses of both hosts."""

    def __init__(self, machine: Host, transport: str, key: str) -> None:
        super().__init__(machine)
        self.settings = {
            "node": {"transport": {"kind": transport}, "http": {}},
            "cluster": {"seeds": ["192.0.2.1:7946", "192.0.2.2:7946"], "profile": "wan", "encrypt_key": key},
            "collections": COLLECTIONS,
        }

    def made_admin_token(self) -> str | None:
        return admin_token_beside(self.machine.disk / "todos.db")

    def set(self, key: str, value: object) -> None:
        *sections, name = key.split(".")
        settings = self.settings
        for section in sections:
            settings = settings[section]
        settings[name] = value

    def start(self) -> None:
        (self.machine.disk / "config.yaml").write_text(json.dumps(self.settings))
        self.process = self.machine.start(executable(), "-config", "config.yaml")

    def stop(self) -> None:
        require(stop(self.process) == 0, f"{self.name} did not stop cleanly")

    def fault(self) -> str:
        """The last line of a node that ends by itself."""
        require(self.process.wait(PATIENCE_SECONDS) == 1, f"{self.name} has ended with {self.process.returncode}")
        return (self.machine.directory / "log").read_text().splitlines()[-1]

    def info(self):
        return self.ask("GET", "/health/info")

    def sell(self) -> None:
        def is_taken() -> bool:
            require(self.process.poll() is None, f"{self.name} has ended")
            with contextlib.suppress(*NO_ANSWER):
                return self.request("POST", "/api/sales", {"total": 1})[0] == 201
            return False

        eventually(f"{self.name} takes a sale", is_taken)


@contextlib.contextmanager
def till_and_office(directory: pathlib.Path, transport: str) -> Iterator[tuple[Member, Member]]:
    with contextlib.ExitStack() as ends:
        site, key = Site(directory, ends, versions=(4,)), run(executable(), "-keygen").strip()
        yield Member(site.add("till"), transport, key), Member(site.add("office"), transport, key)


def are_equal(*members: Member) -> bool:
    infos = [member.info() for member in members]
    return all(info["synced"] for info in infos) and len({info["fingerprint"] for info in infos}) == 1


def found_and_stop(till: Member, office: Member) -> None:
    """Gives both a sale, and stops the till."""
    for member in till, office:
        member.start()
    office.sell()
    till.machine.probe("--synced")
    eventually("both have the sale, and know each other", lambda: are_equal(till, office) and till.info()["settled"])
    till.stop()


def lose_address(host: Host) -> None:
    host.set_number(None)


def lose_names(host: Host) -> None:
    host.set_names(False)


def silence_names(host: Host) -> None:
    host.set_names(False)
    host.silence_name_service()


ADDRESS, NAME = "the address 192.0.2.1", "the name till"


@pytest.mark.parametrize(
    ("kind", "key", "value", "outage", "lack"),
    [
        ("udp", "node.transport.bind_addr", "192.0.2.1:7946", lose_address, ADDRESS),
        ("zmq", "node.transport.bind_addr", "192.0.2.1:7946", lose_address, ADDRESS),
        ("udp", "node.transport.bind_addr", "till:7946", silence_names, NAME),
        ("udp", "node.transport.advertise_addr", "till:7946", lose_names, NAME),
        ("zmq", "node.transport.advertise_addr", "till:7946", silence_names, NAME),
        ("zmq", "node.transport.publish_addr", "192.0.2.1:7947", lose_address, ADDRESS),
        ("zmq", "node.transport.publish_advertise_addr", "till:0", lose_names, NAME),
        ("udp", "node.http.admin", "192.0.2.1:9090", lose_address, ADDRESS),
        ("udp", "node.transport.rpc_addr", "till:7373", silence_names, NAME),
    ],
)
def test_a_member_serves_alone_says_what_it_lacks_and_joins_later(
    tmp_path: pathlib.Path, kind: str, key: str, value: str, outage: Callable[[Host], None], lack: str
) -> None:
    with till_and_office(tmp_path, kind) as (till, office):
        till.set(key, value)
        if key.endswith("rpc_addr"):
            till.set("node.transport.rpc_auth", "the-secret-of-serf")
        found_and_stop(till, office)
        office.sell()
        outage(till.machine)
        till.start()
        till.sell()
        till.machine.probe()
        has(run(*till.machine.command(executable(), "status"), statuses=(0, 1)), f"for {lack} in {key}")
        if key.endswith("bind_addr"):
            probe = till.machine.command(executable(), "probe", "--synced")
            has(subprocess.run(probe, capture_output=True, text=True).stderr, f"waits for {lack} in {key}")
        require(till.request("GET", "/metrics")[0] == 200, "the node has no metrics")

        till.machine.set_names(True)
        till.machine.set_number(1)
        eventually("both have all sales", lambda: are_equal(till, office) and office.info()["record_count"] == 3)
        eventually("nothing is missing", lambda: lack not in str(till.info()["warnings"]))
        till.stop()


def test_the_api_listens_once_its_address_is_there(tmp_path: pathlib.Path) -> None:
    with till_and_office(tmp_path, "udp") as (till, office):
        found_and_stop(till, office)
        till.set("node.http.host", "192.0.2.1")
        till.host = "192.0.2.1"
        log = till.machine.directory / "log"
        for is_mended in [False, True]:
            log.write_text("")
            lose_address(till.machine)
            till.start()
            eventually("the node runs without its API", lambda log=log: "Starting as a member" in log.read_text())
            has(log.read_text(), f"{ADDRESS} in node.http.host")
            if is_mended:
                till.machine.set_number(1)
                till.sell()
            till.stop()


@pytest.mark.parametrize(
    ("key", "value", "fault"),
    [
        ("node.transport.bind_addr", "192.0.2.9:7946", "cannot listen for the cluster on 192.0.2.9:7946"),
        ("node.transport.bind_addr", "tlil:7946", "node.transport.bind_addr: the host tlil is unknown"),
        ("node.http.host", "192.0.2.9", "cannot listen for HTTP on 192.0.2.9:8080"),
        ("node.http.host", "tlil", "cannot listen for HTTP on tlil:8080: no such host"),
    ],
)
def test_a_mistake_ends_a_first_start(tmp_path: pathlib.Path, key: str, value: str, fault: str) -> None:
    with till_and_office(tmp_path, "udp") as (till, _):
        till.set(key, value)
        till.start()
        has(till.fault(), fault)
        require(not list(till.machine.disk.glob("*.db*")), "the failed start has made files")
        # The package's node has made an empty database before it gets its settings.
        alone = till.machine.start(executable())
        till.machine.probe()
        stop(alone)
        till.start()
        has(till.fault(), fault)


def test_an_empty_node_waits_for_its_name_and_says_so(tmp_path: pathlib.Path) -> None:
    with till_and_office(tmp_path, "udp") as (till, office):
        till.set("node.transport.advertise_addr", "till:7946")
        lose_names(till.machine)
        for member in till, office:
            member.start()

        def names_the_cause() -> bool:
            command = till.machine.command(executable(), "probe", "--wait", "1s")
            result = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
            require(result.returncode == 1, f"the probe has ended with {result.returncode}")
            return "an address of its own" in result.stderr and f"waits for {NAME} in" in result.stderr

        eventually("the probe names what the node waits for", names_the_cause)
        till.machine.set_names(True)
        till.machine.probe("--synced")


def test_a_port_in_use_ends_a_member_with_data(tmp_path: pathlib.Path, transport: str) -> None:
    with till_and_office(tmp_path, transport) as (till, office):
        found_and_stop(till, office)
        till.machine.start(executable(), "-port", 7946, "-db", "other.db", log="other.log")
        till.machine.probe("--port", 7946)
        till.start()
        has(till.fault(), "the address is already in use")


def fall_behind(till: Member, office: Member) -> None:
    """The till lacks 20,000 sales, which take its link minutes."""
    found_and_stop(till, office)
    for first in range(0, 20_000, 2_000):
        sales = [{"id": f"sale-{number}", "total": number, "item": "tea"} for number in range(first, first + 2_000)]
        office.ask("POST", "/admin/import/sales", {"records": sales})
    till.machine.throttle("64kbit")


@pytest.mark.parametrize(("kind", "max_staleness"), [("udp", None), ("zmq", 60)])
def test_a_till_behind_a_slow_link_sells_while_it_catches_up(
    tmp_path: pathlib.Path, kind: str, max_staleness: int | None
) -> None:
    with till_and_office(tmp_path, kind) as (till, office):
        till.set("cluster.max_staleness", max_staleness)
        till.set("cluster.join_timeout", 600)
        fall_behind(till, office)
        till.start()
        till.sell()
        eventually("the till reaches the office", lambda: till.info()["member_count"] == 2)
        info = till.info()
        require(not info["synced"] and info["record_count"] < 20_000, f"the till is not behind: {info}")
        status = 503 if max_staleness else 200
        eventually(f"the probe answers {status}", lambda: till.request("GET", "/health/ready")[0] == status)
        till.machine.throttle(None)
        eventually("both have all sales", lambda: are_equal(till, office) and office.info()["record_count"] == 20_002)
        till.machine.probe()


@pytest.mark.measured
def test_a_till_behind_a_slow_link_sells_within_5_s_and_ends_equal(tmp_path: pathlib.Path, transport: str) -> None:
    with till_and_office(tmp_path, transport) as (till, office):
        fall_behind(till, office)
        began = time.monotonic()
        till.start()
        till.sell()
        seconds = time.monotonic() - began
        require(seconds < 5, f"the first sale took {seconds:.1f} s")
        count = 20_002
        while not (are_equal(till, office) and office.info()["record_count"] == count):
            require(time.monotonic() < began + 1_200, f"the till has not caught up: {till.info()}")
            till.ask("POST", "/api/sales", {"total": 1})
            count += 1
            time.sleep(10)
        print(f"The first sale took {seconds:.1f} s, and catching up {time.monotonic() - began:.0f} s.")
