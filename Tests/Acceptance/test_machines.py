"""Each shipped way to start a node, on each kind of ordinary machine.

A pair mostly waits, so the pairs run side by side, each at a site of its own. `--pair TEXT` chooses some by name.
"""

import concurrent.futures
import contextlib
import dataclasses
import errno
import os
import pathlib
import re
import traceback
from collections.abc import Callable

import pytest
from harness import starts
from harness.nodes import eventually, executable, require, run
from harness.sites import Host, Site

pytestmark = [pytest.mark.extended, pytest.mark.isolated("net")]

PAIRS_AT_ONCE = 16
Step = Callable[[Host], object]


def nothing(_: Host) -> None:
    pass


@dataclasses.dataclass(frozen=True)
class Machine:
    name: str
    versions: tuple[int, ...] = (4, 6)
    # For each host, before its first start.
    prepare: Step = nothing
    # What the first host lacks at a start, and how that ends.
    outage: Step | None = None
    mend: Step = nothing
    # For each host, while its nodes run.
    check: Step = nothing
    # Whether the machine differs in its network. Only then are both transports tried.
    is_about_network: bool = True


def limited(name: str, *prefix: str, **more) -> Machine:
    return Machine(name, prepare=lambda host: host.prefix.extend(prefix), is_about_network=False, **more)


def forget_own_name(host: Host) -> None:
    host.shell("hostname " + "unknown-" + host.name.rjust(56, "x"))


def lock_down(host: Host) -> None:
    host.shell(f"for path in / /tmp /var/tmp {host.directory}; do mount -o remount,bind,ro $(stat -c %m $path); done")
    host.prefix += ["unshare", "--map-user=54321", "--map-group=54321", "env", "-i", "PATH=/usr/bin:/bin"]


def fits_in_memory(host: Host) -> None:
    """The peaks of the host's processes together. The kernel ends none for memory that it has never used."""
    network, kibibytes = os.readlink(f"/proc/{host.keeper.pid}/ns/net"), 0
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if os.readlink(process / "ns/net") == network:
                kibibytes += sum(map(int, re.findall(r"VmHWM:\s*(\d+)", (process / "status").read_text())))
    require(4 << 10 < kibibytes < 256 << 10, f"{host.name} has used {kibibytes} KiB")


def fill_disk(host: Host) -> None:
    with (host.disk / "filler").open("wb", buffering=0) as file, pytest.raises(OSError) as refusal:
        while True:
            file.write(bytes(1 << 20))
    require(refusal.value.errno == errno.ENOSPC and os.statvfs(host.disk).f_bavail == 0, "the disk is not full")


def silence_names(host: Host) -> None:
    host.set_names(False)
    host.silence_name_service()


FULL_DISK = Machine(
    "a disk without a free byte",
    outage=fill_disk,
    mend=lambda host: (host.disk / "filler").unlink(),
    is_about_network=False,
)
MACHINES = [
    Machine("no name service", outage=lambda host: host.set_names(False), mend=lambda host: host.set_names(True)),
    Machine("a name service that never answers", outage=silence_names, mend=lambda host: host.set_names(True)),
    Machine("no carrier", outage=lambda host: host.set_carrier(False), mend=lambda host: host.set_carrier(True)),
    Machine("a late address", outage=lambda host: host.set_number(None), mend=lambda host: host.set_number(1)),
    Machine("changing addresses", outage=lambda host: host.set_number(11), mend=lambda host: host.set_number(21)),
    FULL_DISK,
    Machine("only IPv4", versions=(4,)),
    Machine("only IPv6", versions=(6,)),
    Machine(
        "IPv6 switched off",
        versions=(4,),
        prepare=lambda host: host.shell("echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6"),
    ),
    Machine("IPv6 sockets without IPv4", prepare=lambda host: host.shell("echo 1 >/proc/sys/net/ipv6/bindv6only")),
    Machine("a long host name that does not resolve", prepare=forget_own_name, is_about_network=False),
    Machine("a user without a name or home, on a read-only root", prepare=lock_down, is_about_network=False),
    limited("256 MiB of memory", check=fits_in_memory),
    limited("1,024 descriptors", "prlimit", "--nofile=1024"),
    limited("one core", "taskset", "--cpu-list", str(min(os.sched_getaffinity(0)))),
]
# The slowest come first: a pod that reaches nobody waits for 45 s.
WAYS = [starts.Kubernetes, starts.Compose, starts.Init, starts.MakeRun, starts.Library, starts.Package, starts.Bare]


def transports(way: type[starts.Way], machine: Machine) -> list[str]:
    """Leaves out the pairs that cannot differ from another one."""
    if way is starts.Library and machine is FULL_DISK:
        # The example begins with a write, and ends at its error.
        return []
    if way is starts.Compose and machine.is_about_network:
        return ["udp", "zmq"]
    is_on_loopback = way is starts.MakeRun
    return ["zmq" if way is starts.Init or (is_on_loopback and machine.versions != (4, 6)) else "udp"]


def outlast_full_disk(way: starts.Way) -> None:
    node = way.nodes[0]
    require(node.todo("first"), "the full node does not show its data")
    export = run(*way.hosts[0].command(executable(), "export", *admin_options(way), "--port", node.port))
    require("first" in export, f"the full node exports {export!r}")
    eventually("balancers are turned away", lambda: node.request("GET", "/health/ready?writes=true")[0] == 503)
    status = node.request("POST", "/todos", {"extern_id": "refused", "todo": "refused"})[0]
    require(status == 507, f"the full node answers a write with {status}")
    FULL_DISK.mend(way.hosts[0])
    eventually("balancers come back", lambda: node.request("GET", "/health/ready?writes=true")[0] == 200)
    way.write("second")


def admin_options(way: starts.Way) -> list[str]:
    return ["--token-file", "admin-tokens"] if isinstance(way, starts.Init | starts.Compose) else []


def play(directory: pathlib.Path, kind: type[starts.Way], transport: str, machine: Machine) -> None:
    with contextlib.ExitStack() as ends:
        way = kind(Site(directory, ends, machine.versions), transport)
        first = way.hosts[0]
        # A lone host needs no network even at its first start.
        has_outage_at_once = len(way.hosts) == 1 and machine is not FULL_DISK
        for host in way.hosts:
            machine.prepare(host)
        if machine.outage and has_outage_at_once:
            machine.outage(first)
        for host in way.hosts:
            way.start(host)
        for host in way.hosts:
            way.await_ready(host)
        way.write("first")
        way.await_everywhere("first")
        for host in way.hosts:
            machine.check(host)
        if not machine.outage or has_outage_at_once:
            return

        way.stop(first)
        machine.outage(first)
        way.start(first)
        way.await_ready(first)
        if machine is FULL_DISK:
            outlast_full_disk(way)
        else:
            way.write("second")
            machine.mend(first)
        way.write("third", index=-1)
        for text in ["first", "second", "third"]:
            way.await_everywhere(text)


def test_each_way_to_start_serves_on_each_machine(tmp_path: pathlib.Path, pytestconfig: pytest.Config) -> None:
    pairs = {
        f"{way.__name__} over {transport} with {machine.name}": (way, transport, machine)
        for way in WAYS
        for machine in MACHINES
        for transport in transports(way, machine)
    }
    chosen = [name for name in pairs if pytestconfig.option.pair in name]
    require(chosen, f"no pair has that name: {list(pairs)}")
    with concurrent.futures.ThreadPoolExecutor(PAIRS_AT_ONCE) as pool:
        runs = {name: pool.submit(play, tmp_path / re.sub(r"\W+", "-", name), *pairs[name]) for name in chosen}
    errors = {name: error for name, each in runs.items() if (error := each.exception())}
    report = [f"{name}:\n{''.join(traceback.format_exception(error)[-3:])}" for name, error in errors.items()]
    require(not errors, f"{len(errors)} of {len(chosen)} pairs failed:\n" + "\n".join(report))
