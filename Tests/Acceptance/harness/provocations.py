"""Ways to give a till each kind of warning, and to take it away again. They need a test that is `isolated("net")`."""

import contextlib
import copy
import dataclasses
import json
import pathlib
import re
import shutil
import signal
import struct
from collections.abc import Callable, Iterator
from typing import Any

from . import files
from .nodes import ROOT, Node, await_equal, await_settled, eventually, executable, run, start_cluster

COLLECTIONS: dict[str, Any] = {
    "notes": {"fields": {"text": "string", "tags": "set"}, "history": "7d", "history_size": "1MiB"},
    "carts": {"fields": {"item": "string"}, "ttl": "30m"},
}
DISK_MEGABYTES: int = 128
SHORT_RETENTION: dict[str, Any] = {"collection_interval": 1, "tombstone_retention": 1}


@dataclasses.dataclass
class Sites:
    office: Node
    till: Node

    def settle(self) -> None:
        await_settled([self.office, self.till])


@dataclasses.dataclass(frozen=True)
class Provocation:
    """The warnings last while the context of `cause` is open."""

    cause: Callable[[Sites], contextlib.AbstractContextManager[None]]
    # The kinds that the till has, and that the office shows as the till's.
    announced: list[str]
    # Those that only the till shows.
    local: list[str]
    # Those that the office has because of the till.
    of_office: list[str]


PROVOCATIONS: dict[str, Provocation] = {}
Cause = Callable[[Sites], Iterator[None]]


def provokes(announced: str = "", local: str = "", of_office: str = "") -> Callable[[Cause], Cause]:
    def register(cause: Cause) -> Cause:
        kinds = announced.split(), local.split(), of_office.split()
        PROVOCATIONS[cause.__name__] = Provocation(contextlib.contextmanager(cause), *kinds)
        return cause

    return register


def member(node: Node, name: str) -> dict[str, Any]:
    return next((each for each in node.info()["members"] if each["name"] == name), {})


def warnings(node: Node, of: Node | None = None) -> list[dict[str, str]] | None:
    """The node's own, or those that it shows of a peer. `None`: they are unknown."""
    found: list[dict[str, str]] | None = (member(node, of.name) if of else node.info()).get("warnings")
    return found


def status(node: Node) -> str:
    return run(executable(), "status", "--url", node.url)


def metric_kinds(node: Node, of: Node | None = None) -> set[str]:
    series = f'acs_peer_warning{{peer="{of.name}",' if of else "acs_warning{"
    return set(re.findall(rf'^{re.escape(series)}kind="(\w+)"}} 1$', node.metrics(), re.MULTILINE))


def without_numbers(text: str) -> str:
    """A message may have an age, which grows between two looks."""
    return re.sub(r"\d+", "", text)


def await_shown(node: Node, kinds: list[str], of: Node | None = None) -> None:
    """Waits until /health/info, the metrics and `status` all show these kinds."""

    def are_shown() -> bool:
        found = [each for each in warnings(node, of) or [] if each["kind"] in kinds]
        if {each["kind"] for each in found} != set(kinds) or not metric_kinds(node, of) >= set(kinds):
            return False
        text = without_numbers(status(node))
        return all(without_numbers(each["message"]) in text for each in found)

    if kinds:
        eventually(f"{node.name} shows {kinds} of {(of or node).name}", are_shown, pause=0.2)


def await_well(nodes: list[Node]) -> None:
    """Waits until each node has no warning, and knows that the others have none."""

    def is_well(node: Node) -> bool:
        info = node.info()
        lists = [each.get("warnings") for each in info["members"] if each["status"] != "left"]
        if info["warnings"] or lists != [[]] * len(nodes):
            return False
        return node.total("acs_warning|acs_peer_warning") == 0 and "No warnings." in status(node)

    for node in nodes:
        eventually(f"{node.name} shows no warning", lambda node=node: is_well(node), pause=0.2)  # type: ignore[misc]


def provoke(sites: Sites, names: list[str], *displays: Callable[[Node, list[str], Node | None], None]) -> None:
    """Takes the provocations of these names in turn. Each display waits as `await_shown` does."""
    office, till = sites.office, sites.till
    await_well([office, till])
    for name in names:
        print(name)
        provocation = PROVOCATIONS[name]
        with provocation.cause(sites):
            for display in displays:
                display(till, provocation.announced + provocation.local, None)
                display(office, provocation.announced, till)
                display(office, provocation.of_office, None)
        await_well([office, till])


def new_node(folder: pathlib.Path, name: str, transport: str, profile: str) -> Node:
    node = Node(folder, name, transport)
    node.settings["collections"] = COLLECTIONS
    node.settings["cluster"] |= {"join_timeout": 1, "profile": profile}
    return node


@contextlib.contextmanager
def office_and_till(folder: pathlib.Path, transport: str = "udp", profile: str = "lan") -> Iterator[Sites]:
    """The till has a small disk and a clock of its own."""
    run("ip", "link", "set", "lo", "up")
    office, till = (new_node(folder, name, transport, profile) for name in ["office", "till"])
    run("cc", "-shared", "-fPIC", "-o", folder / "clock.so", ROOT / "Tests/ProcessTests/Shims/clock.c", "-ldl")
    clock = till.log.with_suffix(".clock")
    clock.write_bytes(bytes(8))
    till.environment = {"LD_PRELOAD": str(folder / "clock.so"), "CLOCK_OFFSET_FILE": str(clock)}
    with office, files.on_disk(till, DISK_MEGABYTES):
        start_cluster([office, till], executable())
        office.ask("PUT", "/api/notes/first?w=all", {"text": "Open at nine"})
        apply(office, COLLECTIONS)
        yield Sites(office, till)


def apply(node: Node, collections: dict[str, Any], *flags: str) -> str:
    text = json.dumps({"collections": collections})
    return run(executable(), "apply", "-", "--yes", *flags, "--url", node.url, text=text)


def restart(*nodes: Node) -> None:
    for node in nodes:
        node.stop()
    for node in nodes:
        node.start()
    for node in nodes:
        node.await_state("ready")


def reload(node: Node, text: str | None = None) -> None:
    draft = node.configuration.with_suffix(".new")
    draft.write_text(text or json.dumps(node.settings))
    draft.chmod(0o600)
    draft.replace(node.configuration)
    assert node.process
    node.process.send_signal(signal.SIGHUP)


@contextlib.contextmanager
def restarted(nodes: list[Node], path: str, settings: dict[str, Any]) -> Iterator[None]:
    """Runs the nodes with further settings in the section at `path`."""
    former = [copy.deepcopy(node.settings) for node in nodes]
    for node in nodes:
        section = node.settings
        for key in path.split("."):
            section = section[key]
        section |= settings
    restart(*nodes)
    yield
    for node, old in zip(nodes, former, strict=True):
        node.settings = old
    restart(*nodes)


@provokes("cannot_store disk_space")
def full_disk(sites: Sites) -> Iterator[None]:
    filler = sites.till.database.with_name("filler")
    with contextlib.suppress(OSError):
        filler.write_bytes(bytes(DISK_MEGABYTES << 20))
    yield
    filler.unlink()


@provokes("reload")
def bad_file(sites: Sites) -> Iterator[None]:
    reload(sites.till, "a: fault")
    yield
    reload(sites.till)


@provokes("kept_declarations")
def shorter_ttl(sites: Sites) -> Iterator[None]:
    sites.till.ask("PUT", "/api/carts/a", {})
    sites.till.settings["collections"] = COLLECTIONS | {"carts": COLLECTIONS["carts"] | {"ttl": "1m"}}
    with restarted([sites.till], "cluster", {"declarations": "local"}):
        yield
    sites.till.settings["collections"] = COLLECTIONS


@provokes("clock", of_office="member_clock")
def wrong_clock(sites: Sites) -> Iterator[None]:
    def set_error(milliseconds: int) -> None:
        with sites.till.log.with_suffix(".clock").open("r+b") as file:
            file.write(struct.pack("q", milliseconds))

    set_error(-7_200_000)
    yield
    set_error(0)


@provokes("held_back", local="lag")
def invalid_row(sites: Sites) -> Iterator[None]:
    sites.office.add("Call the plumber")
    sites.settle()
    files.execute(sites.till.database, "UPDATE todos SET created_at = 'x' || created_at")
    yield
    files.execute(sites.till.database, "UPDATE todos SET created_at = substr(created_at, 2)")


@provokes("set_aside")
def altered_table(sites: Sites) -> Iterator[None]:
    files.execute(sites.till.database, "ALTER TABLE notes ADD COLUMN remark")
    yield
    for table in sites.till.info()["set_aside"]:
        files.execute(sites.till.database, f'DROP TABLE "{table}"')


@provokes("dropped")
def unique_index(sites: Sites) -> Iterator[None]:
    files.execute(sites.till.database, "CREATE UNIQUE INDEX mine ON notes (text)")
    sites.office.ask("PUT", "/api/notes/second", {"text": "Open at nine"})
    yield
    restart(sites.till)


@provokes("damaged")
def flipped_bits(sites: Sites) -> Iterator[None]:
    till = sites.till
    sites.office.add("Sweep the cellar")
    sites.settle()
    till.stop()
    till.database.write_bytes(till.database.read_bytes().replace(b"the cellar", b"the collar"))
    till.start_ready()
    yield
    sites.settle()
    restart(till)


@provokes("copy")
def running_copy(sites: Sites) -> Iterator[None]:
    office, till = sites.office, sites.till
    kind, profile = office.settings["node"]["transport"]["kind"], office.settings["cluster"]["profile"]
    with new_node(office.log.parent, "clone", kind, profile) as clone:
        clone.settings["cluster"]["seeds"] = [office.address, till.address]
        till.stop()
        shutil.copy(till.database, clone.database)
        till.start_ready()
        sites.settle()
        # A copy opens only while its original does not answer.
        assert till.process
        till.process.send_signal(signal.SIGSTOP)
        eventually("the till is missed", lambda: member(office, till.name)["status"] == "failed", pause=0.2)
        clone.start_ready()
        till.process.send_signal(signal.SIGCONT)
        eventually("the copy stands back", lambda: not clone.info()["ready"], pause=0.2)
        await_shown(clone, ["copy"])
        assert {each["kind"] for each in warnings(clone) or []} <= {"copy", "not_synced"}, status(clone)
        assert "evict" not in status(clone) + json.dumps(clone.info())
        yield
        clone.stop()
    eventually("the copy is gone", lambda: "copy" not in metric_kinds(till) | metric_kinds(office, of=till), pause=0.2)
    # Both remember the clone as a member.
    restart(office, till)


@provokes("backup")
def lost_backup_folder(sites: Sites) -> Iterator[None]:
    folder = sites.till.log.with_name("backups")
    folder.write_text("not a folder")
    with restarted([sites.till], "node", {"backup": {"directory": str(folder), "interval": 2}}):
        yield
        folder.unlink()
        eventually("the backup works", lambda: warnings(sites.till) == [], pause=0.2)


@provokes("restarts")
def crashes(sites: Sites) -> Iterator[None]:
    for _ in range(3):
        sites.till.kill()
        sites.till.start_ready()
    yield
    restart(sites.till)


@provokes("address")
def missing_address(sites: Sites) -> Iterator[None]:
    with restarted([sites.till], "node.http", {"admin": "192.0.2.1:9090"}):
        yield
        run("ip", "address", "add", "192.0.2.1/32", "dev", "lo")
        eventually("the address counts", lambda: warnings(sites.till) == [], pause=0.2)


@provokes("declarations", local="undeclared mistyped", of_office="other_declarations")
def own_declarations(sites: Sites) -> Iterator[None]:
    sites.office.ask("PUT", "/api/carts/open?w=all", {})
    sites.till.settings["collections"] = {"notes": {"fields": {"text": "integer"}}}
    with restarted([sites.till], "cluster", {"declarations": "local"}):
        yield
    sites.till.settings["collections"] = COLLECTIONS


@provokes(local="lost_declarations", of_office="lost_declarations")
def two_applies(sites: Sites) -> Iterator[None]:
    sites.till.stop()
    apply(sites.office, COLLECTIONS | {"prices": {"fields": {}}})
    sites.office.stop()
    sites.till.start_ready()
    apply(sites.till, COLLECTIONS)
    sites.office.start_ready()
    yield
    apply(sites.office, COLLECTIONS)


@provokes(local="cut_off no_majority member_down")
def office_down(sites: Sites) -> Iterator[None]:
    sites.office.stop()
    yield
    sites.office.start_ready()


@provokes("not_synced", local="sweep tombstones", of_office="member_down")
def third_site_down(sites: Sites) -> Iterator[None]:
    office, till = sites.office, sites.till
    kind, profile = office.settings["node"]["transport"]["kind"], office.settings["cluster"]["profile"]
    with new_node(office.log.parent, "depot", kind, profile) as depot:
        depot.settings["cluster"]["seeds"] = [office.address]
        depot.start()
        await_settled([office, till, depot])
        depot.stop()
    office.ask("PUT", "/api/carts/brief?ttl=1s", {})
    office.ask("PUT", "/api/notes/deleted", {})
    office.ask("DELETE", "/api/notes/deleted")
    with restarted([office, till], "node.database", SHORT_RETENTION):
        yield
        run(executable(), "evict", depot.name, "--url", office.url)
        sites.settle()


@provokes("rescued")
def old_backup(sites: Sites) -> Iterator[None]:
    office, till = sites.office, sites.till
    with restarted([office, till], "node.database", SHORT_RETENTION):
        office.ask("PUT", "/api/notes/old", {})
        sites.settle()
        backup = files.back_up(till)
        office.ask("DELETE", "/api/notes/old")
        await_equal([office, till])
        eventually("the delete is collected", lambda: not office.info()["collection"]["tombstones"], pause=0.2)
        till.stop()
        for path in till.database.parent.iterdir():
            path.unlink()
        run(executable(), "restore", backup, till.database)
        till.start_ready()
        yield
        run(executable(), "rescued", "drop", "old", "--collection", "notes", "--url", till.url)


@provokes("history_cut_short", local="crowded", of_office="crowded")
def large_record(sites: Sites) -> Iterator[None]:
    for number in range(30):
        sites.till.ask("PUT", "/api/notes/large", {"text": f"{number:050000}"})
    sites.till.ask("PATCH", "/api/notes/large", {"tags": {"$add": [str(number) for number in range(1_100)]}})
    yield
    sites.till.ask("DELETE", "/api/notes/large")
    apply(sites.office, COLLECTIONS | {"notes": {"fields": COLLECTIONS["notes"]["fields"], "history": "0s"}}, "--force")


# This one is the last, since admin commands need a token afterwards.
@provokes("role_without_tokens")
def role_of_the_office(sites: Sites) -> Iterator[None]:
    roles = {"cashier": {"token": "the-token-of-the-cashier"}}
    sites.office.settings["node"]["http"] |= {"token": None, "roles": roles}
    restart(sites.office)
    sites.till.settings["node"]["http"]["token"] = None
    restart(sites.till)
    sites.settle()
    answer = apply(sites.office, COLLECTIONS | {"sales": {"fields": {}, "access": {"write": ["cashier"]}}})
    assert "Warning: The node till has no token for a role" in answer, answer
    yield
    sites.till.settings["node"]["http"]["roles"] = roles
    reload(sites.till)
