"""What probes, supervisors and peers learn of a node whose driver or disk stands still."""

import contextlib
import pathlib
import socket
import time
from collections.abc import Iterator

import pytest
from harness.nodes import ROOT, Node, eventually, executable, run, start_cluster

pytestmark = pytest.mark.extended


def preload(node: Node, shim: str) -> pathlib.Path:
    """Returns the file that holds the node up while it exists."""
    library, switch = (node.log.with_suffix(suffix) for suffix in [".so", f".{shim}"])
    run("cc", "-shared", "-fPIC", "-O1", "-o", library, ROOT / f"Tests/ProcessTests/Shims/{shim}.c")
    node.environment |= {"LD_PRELOAD": str(library), f"{shim.upper()}_FILE": str(switch)}
    return switch


def probes(node: Node) -> list[int]:
    return [node.request("GET", f"/health/{probe}")[0] for probe in ["live", "ready"]]


def await_probes(node: Node, statuses: list[int]) -> None:
    eventually(f"the probes answer {statuses}", lambda: probes(node) == statuses, pause=0.2)


@pytest.fixture
def pair(tmp_path: pathlib.Path) -> Iterator[list[Node]]:
    with Node(tmp_path, "office") as office, Node(tmp_path, "till") as till:
        yield [office, till]


def test_both_probes_fail_while_the_driver_stands_still(pair: list[Node]) -> None:
    office, _ = pair
    stuck = preload(office, "stuck")
    start_cluster(pair, executable())
    stuck.touch()
    await_probes(office, [503, 503])
    assert b"stopped replicating" in office.request("GET", "/health/live")[1]
    stuck.unlink()
    await_probes(office, [200, 200])


def test_a_disk_fails_probe_and_watchdog_only_after_a_minute(pair: list[Node]) -> None:
    office, _ = pair
    hang = preload(office, "hang")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as supervisor:
        name = f"acs-supervisor-{office.port}"
        supervisor.bind(f"\0{name}")
        supervisor.setblocking(False)
        office.environment["NOTIFY_SOCKET"] = f"@{name}"
        start_cluster(pair, executable())
        hang.touch()
        began = time.monotonic()
        assert office.request("POST", "/todos", {"extern_id": "a", "todo": "a"})[0] == 503
        assert probes(office) == [200, 503]

        def is_given_up() -> bool:
            with contextlib.suppress(BlockingIOError):
                return b"WATCHDOG=1" not in supervisor.recv(4_096)
            return False

        eventually("the watchdog gets no sign of life", is_given_up, pause=0.05)
        assert time.monotonic() - began > 55 and probes(office) == [503, 503]
        hang.unlink()
        await_probes(office, [200, 200])


def test_the_latest_names_a_hub_whose_disk_hangs(pair: list[Node]) -> None:
    office, till = pair
    hang = preload(office, "hang")
    for node in pair:
        node.settings["cluster"]["hub"] = "office"
    start_cluster(pair, executable())
    hang.touch()
    till.add("sale")
    await_probes(office, [200, 503])
    status, headers, _ = till.exchange("GET", "/todos", headers={"Sync-Token": "latest"})
    assert (status, headers["Sync-Missing"]) == (200, "office")
