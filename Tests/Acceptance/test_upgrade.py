"""Upgrades three real nodes with a key from a release, one by one under writes, over each transport.
The clients write todos, and records with tokens and write concern.
A client also changes the counter and the set of a large record. Both releases send deltas and compact throughout,
and a node can always go back.
A till sends each sale with an `Idempotency-Key`, and repeats it on all nodes. Stock and books stay exact.

    --release=VERSION            a release from 0.8.0 on; default: the last one
    AUTO_CLUSTER_SYNC            the new executable; default: that of `make build`
    AUTO_CLUSTER_SYNC_RELEASED   the old executable; default: the one that scripts/build-released makes of VERSION

After a failure the nodes' logs and databases stay in the directory that the output names.
"""
import base64, contextlib, json, os, pathlib, shutil, sqlite3, tempfile, time
from collections.abc import Iterator

import pytest
from harness import races
from harness.apart import apart
from harness.clients import Client
from harness.writers import Clients
from harness.record_client import COLLECTIONS
from harness.returns import BACKFILL_LINE, return_far_behind
from harness.tally_client import TallyClient
from harness.upgrade_till import SHOP, UpgradeTill
from harness.nodes import (
    Node, await_equal, await_settled, await_whole, build_released, eventually, executable, require, run, start_cluster,
    todo_path)

pytestmark = pytest.mark.on_demand

PAGES = {"pages": {"fields": {"views": "counter", "tags": "set", "text": "string"}, "history": "1h"}}
PASSERS = 300
VISIT = {"views": {"$add": 1}, "tags": {"$add": ["seen"]}}


def file_format(path: pathlib.Path) -> int:
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as database:
        return database.execute("PRAGMA user_version").fetchone()[0]


def stored_records(path: pathlib.Path) -> list[bytes]:
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as database:
        return [record for record, in database.execute("SELECT bytes FROM acs_records")]


def check_receipts_hidden(node: Node) -> None:
    texts = {path: node.request("GET", path) for path in ["/api", "/api/_conflicts", "/health/info", "/openapi.json"]}
    texts |= {path: node.request("GET", path) for path in ["/admin/collections", "/admin/export", "/admin/rescued"]}
    texts["status"] = 200, run(executable(), "status", "--url", node.url, statuses=(0, 3)).encode()
    for source, (_, text) in texts.items():
        require(b"acs_receipts" not in text, f"{node.name} shows receipts in {source}: {text[:2_000]!r}")
    require(node.request("GET", "/api/acs_receipts")[0] == 404, f"{node.name} lists receipts")
    conflicts = [one for one in node.ask("GET", "/api/_conflicts") if one["collection"] in SHOP]
    require(not conflicts, f"{node.name} lists repeats as conflicts: {conflicts}")


class Upgrade:
    """The upgrade of one cluster."""

    def __init__(self, directory: pathlib.Path, transport: str, old: str, new: str) -> None:
        self.directory, self.transport, self.old, self.new = directory, transport, old, new
        self.key = base64.b64encode(os.urandom(32)).decode()
        self.ends = contextlib.ExitStack()
        self.nodes = [self.make_node(f"node-{number}") for number in range(1, 4)]
        self.tally = TallyClient(self.nodes)
        self.till = UpgradeTill(self.nodes)
        self.clients = Clients(self.nodes, self.tally, self.till)
        self.kept: list[str] = []

    def make_node(self, name: str) -> Node:
        node = self.ends.enter_context(Node(self.directory, name, self.transport, self.key))
        node.settings["node"]["database"] |= {"collection_interval": 1, "tombstone_retention": 1}
        node.settings["collections"] = COLLECTIONS | PAGES | SHOP
        return node

    def run(self) -> None:
        with self.ends:
            start_cluster(self.nodes, self.old)
            page = {"views": 40, "tags": ["old"]}
            eventually("a page is taken", lambda: self.nodes[0].request("PUT", "/api/pages/home", page)[0] == 201)
            past = self.write_history()
            self.tally.create()
            self.till.create()
            self.pass_elements(self.tally)
            self.prove("three old nodes")
            self.check_new_form(self.tally)
            self.visit("new", self.new)
            for count, node in enumerate(self.nodes, 1):
                if count == 3:
                    self.visit("old", self.old)
                    self.check_mixed_deltas(self.tally)
                    self.go_back(self.nodes[0])
                    self.upgrade(self.nodes[0])
                self.upgrade(node)
                self.prove(f"{count} of 3 nodes are new")
            self.pass_elements(self.tally)
            self.check_new_form(self.tally)
            self.visit("old", self.old)
            self.count_visits()
            self.undo_into(past)
            self.go_back(self.nodes[0])
            for node in self.nodes:
                node.stop()

    def upgrade(self, node: Node) -> None:
        others = [other for other in self.nodes if other is not node]
        with self.clients:
            self.await_writes(self.nodes)
            self.check_counts(node)
            node.ask("PUT", f"/api/brief/{node.name}", {})
            node.stop()
            self.await_writes(others)
            missed = self.spread(others[0], others)
            require(all(map(self.has_format_9, others)), "release 0.8.0 cannot open a file")
            node.start(self.new)
            node.await_synced()
            require(node.has(missed), f"{node.name} says that it is synced, and lacks a write that it has missed")
            goal = self.clients.acknowledged(node, "repeat") + 5
            eventually(f"{node.name} takes repeats", lambda: self.clients.acknowledged(node, "repeat") >= goal)

    def has_format_9(self, node: Node) -> bool:
        return file_format(node.database) == 9

    def go_back(self, node: Node) -> None:
        with self.clients:
            self.await_writes(self.nodes)
            node.stop()
        self.write_standalone(node)
        with self.clients:
            node.start(self.old)
            node.await_synced()
        self.prove(f"{node.name} has gone back to the old release")

    def write_standalone(self, node: Node) -> None:
        """A member's file keeps the old format even without its cluster."""
        alone = {name: node.settings["node"][name] for name in ["http", "database"]}
        node.start(self.new, json.dumps({"node": alone, "collections": node.settings["collections"]}))
        node.await_state("ready")
        require(not node.info()["cluster_mode"], f"{node.name} does not run standalone")
        node.ask("PUT", "/api/pages/alone", {})
        node.ask("PATCH", "/api/pages/alone", VISIT)
        node.stop()
        require(self.has_format_9(node), "release 0.8.0 cannot open the file of a standalone start")

    def bytes_of_increment(self, tally: TallyClient, writer: Node, reader: Node) -> float:
        """What the reader receives or fetches for an increment on the writer."""
        metrics = "acs_transport_received_bytes_total|acs_replication_exchange_bytes_total"
        before = reader.total(metrics)
        for _ in range(20):
            tally.increment(writer)
            await_equal(self.nodes)
        return (reader.total(metrics) - before) / 20

    def passed_elements(self, node: Node) -> int:
        """The elements of `pass_elements` that the node's records still name."""
        return sum(record.count(b"passer-") for record in stored_records(node.database))

    def pass_elements(self, tally: TallyClient) -> None:
        for operation in ["$add", "$remove"]:
            self.nodes[0].ask("PATCH", tally.PATH, {"tags": {operation: [f"passer-{n}" for n in range(PASSERS)]}})
        await_equal(self.nodes)

    def check_new_form(self, tally: TallyClient) -> None:
        with self.clients:
            # An old node that has left counts as evicted, so only a crowded set drops its removals.
            self.nodes[0].ask("PATCH", tally.PATH, {"tags": {"$remove": [f"crowd-{n}" for n in range(1_024)]}})
            for node in self.nodes:
                eventually(f"{node.name} compacts the set", lambda: self.passed_elements(node) == 0)
                require(file_format(node.database) == 9, f"{node.name} has a compacted set in a file of the old format")
        self.prove("the set is compacted")
        self.check_delta(tally, *self.nodes[:2])

    def check_delta(self, tally: TallyClient, writer: Node, reader: Node) -> None:
        size = self.bytes_of_increment(tally, writer, reader)
        require(size < len(tally.TEXT) / 4, f"an increment on {writer.name} takes {size:.0f} bytes")
        print(f"{self.transport}: an increment takes {size:.0f} bytes from {writer.name} to {reader.name}", flush=True)

    def check_mixed_deltas(self, tally: TallyClient) -> None:
        """The first two nodes are new, and the third is old."""
        self.pass_elements(tally)
        self.check_new_form(tally)
        self.check_delta(tally, self.nodes[0], self.nodes[2])
        self.check_delta(tally, self.nodes[2], self.nodes[0])

    def count_visits(self) -> None:
        """Each node adds to what the page had before the last upgrade."""
        page = self.nodes[0].ask("GET", "/api/pages/home")
        for node in self.nodes:
            eventually(f"{node.name} takes $add", lambda: node.request("PATCH", "/api/pages/home", VISIT)[0] == 200)
        self.await_page({"views": page["views"] + 3, "tags": [*page["tags"], "seen"]})
        print(f"{self.transport}: a counter and a set go on from their earlier values", flush=True)

    def write_history(self) -> list[dict]:
        """The versions of a page that an old node has written and deleted, as that node lists them."""
        for method, body in [("PUT", {"views": 1}), ("PATCH", VISIT), ("DELETE", None)]:
            time.sleep(0.01)
            self.nodes[0].ask(method, "/api/pages/past?w=all", body)
        return self.nodes[0].ask("GET", "/api/pages/past/history")

    def undo_into(self, past: list[dict]) -> None:
        """The old release's times hold on its node, and the names of its versions on another one."""
        versions = self.nodes[0].ask("GET", "/api/pages/past/history")
        for old, new in zip(past, versions, strict=True):
            for node, body in [(self.nodes[0], {"to": old["at"]}), (self.nodes[1], {"version": new["version"]})]:
                record = node.ask("POST", "/api/pages/past/undo?w=all", body)
                require(record == old["record"], f"{node.name} has undone {body} to {record}, not to {old}")
                print(f"{self.transport}: an undo with {body} reaches into the old history", flush=True)

    def await_page(self, fields: dict[str, object]) -> None:
        for node in self.nodes:
            eventually(f"{node.name} shows {fields}", lambda: fields.items() <= node.ask("GET", "/api/pages/home").items())

    def visit(self, age: str, visitor: str) -> None:
        """An empty node of one release gets its data from nodes of the other release, writes, and leaves for good."""
        node = self.make_node(f"{age}-visitor-{len(self.kept)}")
        node.settings["cluster"]["seeds"] = [seed.address for seed in self.nodes]
        node.start(visitor)
        node.await_synced()
        self.check_data(node)
        self.spread(node, self.nodes)
        self.check_concern(node, [node, *self.nodes])
        self.check_counts(node)
        run(visitor, "leave", "--url", node.url)
        node.await_end()
        self.prove(f"an empty {age} node has joined and left")

    def prove(self, state: str) -> None:
        """Under writes, each node reaches each other one, and tombstones are collected. Then all nodes have all writes."""
        with self.clients:
            await_whole(self.nodes)
            for node in self.nodes:
                self.spread(node, self.nodes)
                self.check_concern(node, self.nodes)
            self.await_writes(self.nodes)
            for node in self.nodes:
                floor = node.info()["collection"].get("floor")
                eventually(f"{node.name} collects", lambda: node.info()["collection"].get("floor") != floor)
        eventually("the rows of expired records go", lambda: all(map(self.shows_all_records, self.nodes)))
        eventually("no tombstone is left", lambda: not any(n.info()["collection"]["tombstones"] for n in self.nodes))
        await_equal(self.nodes)
        for node in self.nodes:
            self.check_data(node)
            self.check_counts(node)
            check_receipts_hidden(node)
            require(node.info()["synced"], f"{node.name} is not synced")
        print(f"{self.transport}: {state}; all {self.clients.total()} acknowledged writes are there", flush=True)

    def check_concern(self, writer: Node, replicas: list[Node]) -> None:
        """Nodes of both releases confirm a write with `w=all`, and have it at its answer."""
        path = f"/api/products/by-{writer.name}"

        def is_confirmed() -> bool:
            name = os.urandom(8).hex()
            status, headers, content = writer.exchange("PUT", f"{path}?w=all", {"name": name})
            require(status in [200, 201, 202], f"{writer.name} answered w=all with {status}: {content!r}")
            if status == 202:
                return False
            for node in replicas:
                require(node.ask("GET", path)["name"] == name, f"{node.name} lacks a write with w=all of {writer.name}")
            return headers["Sync-Replicas"] == str(len(replicas))

        eventually(f"{len(replicas)} replicas confirm a write of {writer.name}", is_confirmed)

    def shows_all_records(self, node: Node) -> bool:
        counts = {collection["name"]: collection.get("count") for collection in node.ask("GET", "/api")}
        lasting = [counts[name] for name in ["products", "pages", *SHOP]]
        return None not in lasting and node.total("acs_store_records") == sum(lasting)

    def spread(self, writer: Node, readers: list[Node]) -> str:
        """Creates a todo that stays, and returns its key once the readers have it."""
        key = f"kept-{len(self.kept)}"
        writer.ask("POST", "/todos", {"extern_id": key, "todo": writer.name})
        self.kept.append(key)
        for reader in readers:
            eventually(f"a write to {writer.name} reaches {reader.name}", lambda: reader.has(key))
        return key

    def await_writes(self, nodes: list[Node]) -> None:
        """Waits until each node has acknowledged five more writes of each kind."""
        goals = {(node, kind): self.clients.acknowledged(node, kind) + 5 for node in nodes for kind in self.clients.kinds}
        for (node, kind), goal in goals.items():
            eventually(f"{node.name} takes {kind}", lambda: self.clients.acknowledged(node, kind) >= goal)

    def check_data(self, node: Node) -> None:
        self.clients.check(node)
        for key in self.kept:
            require(node.has(key), f"{node.name} has lost {key}")

    def check_counts(self, node: Node) -> None:
        """Walks would hide broadcasts that a node cannot read."""
        require(node.total(r"acs_\w*malformed\w*") == 0, f"{node.name} got messages that it cannot read")
        require(node.info()["collection"]["rescued"] == 0, f"{node.name} has set rows aside")


@pytest.fixture(scope="module")
def old(pytestconfig: pytest.Config) -> str:
    version = (pytestconfig.option.release,) if pytestconfig.option.release else ()
    require(not version or version >= ("0.8.0",), "older releases upgrade through 0.8.0: see docs/upgrading.md")
    old = os.environ.get("AUTO_CLUSTER_SYNC_RELEASED")
    old = os.path.abspath(old) if old else build_released(*version)
    found = run(old, "--version").strip()
    require(version in [(), (found,)], f"{old} has the version {found}")
    return old


def test_a_cluster_upgrades_node_by_node_and_loses_no_write(transport: str, old: str) -> None:
    for name, path in [("old", old), ("new", executable())]:
        print(f"{name}: {path}, version {run(path, '--version').strip()}", flush=True)
    directory = pathlib.Path(tempfile.mkdtemp(prefix=f"acs-upgrade-{transport}-"))
    print(f"logs and databases: {directory}")
    Upgrade(directory, transport, old, executable()).run()
    shutil.rmtree(directory)


def test_a_till_returns_far_behind_to_an_old_office(tmp_path: pathlib.Path, transport: str, old: str) -> None:
    log = return_far_behind(tmp_path, transport, on_till=executable(), on_office=old)
    require(BACKFILL_LINE in log, "the till has only compared")


def test_an_old_till_returns_far_behind(tmp_path: pathlib.Path, transport: str, old: str) -> None:
    return_far_behind(tmp_path, transport, on_till=old, on_office=executable())


@pytest.mark.parametrize("late", ["old", "new"])
def test_late_edits_of_todos_converge(tmp_path: pathlib.Path, transport: str, old: str, late: str) -> None:
    """An old node merges a late edit into the todo's successor or tombstone. The new one takes that row as it is."""
    def race(prefix: str, programs: dict[Node, str]) -> list[tuple[str, bool]]:
        again, gone = (todo_path(f"{prefix}-{name}") for name in ["again", "gone"])

        def replace(node: Node) -> None:
            for path in [again, gone]:
                node.ask("DELETE", path)
            node.ask("POST", "/todos", {"extern_id": f"{prefix}-again", "todo": "new"})

        def edit(node: Node) -> None:
            for path in [again, gone]:
                node.ask("PUT", path, {"todo": "late", "completed": True})

        for name in ["again", "gone"]:
            replacer.ask("POST", "/todos", {"extern_id": f"{prefix}-{name}", "todo": "old"})
        apart((replacer, replace), (editor, edit), programs=programs)
        require(not any(node.has(f"{prefix}-gone") for node in nodes), "a deleted todo is back")
        return [(todo["todo"], todo["completed"]) for todo in (node.ask("GET", again) for node in nodes)]

    with Node(tmp_path, "old", transport) as old_node, Node(tmp_path, "new", transport) as new_node:
        nodes = [old_node, new_node]
        editor, replacer = nodes if late == "old" else reversed(nodes)
        for node, program in [(old_node, old), (new_node, executable())]:
            node.settings["cluster"]["seeds"] = [seed.address for seed in nodes]
            node.start(program)
        await_settled(nodes)
        mixed = race("mixed", {old_node: old})
        require(mixed[0] == mixed[1], f"the releases show {mixed}")
        before = sum(node.total("acs_replication_walk_rows_total") for node in nodes)
        time.sleep(3)
        require(sum(node.total("acs_replication_walk_rows_total") for node in nodes) == before, "rows keep travelling")
        old_node.stop()
        old_node.start()
        await_settled(nodes)
        upgraded = race("upgraded", {})
        require(upgraded == [("new", False)] * 2, f"the upgraded nodes show {upgraded}")


@contextlib.contextmanager
def mixed_pair(directory: pathlib.Path, transport: str, old: str) -> Iterator[list[Node]]:
    """A node of the old release and a new one, with the collection of the races."""
    with Node(directory, "old", transport) as old_node, Node(directory, "new", transport) as new_node:
        nodes = [old_node, new_node]
        for node, program in [(old_node, old), (new_node, executable())]:
            node.settings["collections"] = races.ORDERS
            node.settings["cluster"]["seeds"] = [seed.address for seed in nodes]
            node.start(program)
        await_settled(nodes)
        yield nodes


@pytest.mark.parametrize("late", ["old", "new"])
def test_repeats_and_assignments_converge(tmp_path: pathlib.Path, transport: str, old: str, late: str) -> None:
    """The new node corrects by ordinary writes, which the old one merges. A PUT of 0.8.0 leaves no trace of its kind."""
    chosen = {name: race for name, race in races.RACES.items() if name != "a PUT after the repeat"}
    with mixed_pair(tmp_path, transport, old) as nodes:
        old_node = nodes[0]
        second, first = nodes if late == "old" else reversed(nodes)
        races.play(chosen, first, second, {old_node: old})
        races.await_records(chosen, nodes)
        old_node.stop()
        old_node.start()
        await_settled(nodes)
        races.await_records(chosen, nodes)


@pytest.mark.parametrize("late", ["old", "new"])
def test_the_repeat_of_an_idle_undo_restores_nothing(
    tmp_path: pathlib.Path, transport: str, old: str, late: str
) -> None:
    """The undo goes to the time of the first delete. The second node has deleted the record only later."""
    path, times = "/api/orders/tea", []

    def delete_and_undo(node: Node) -> None:
        client = Client(node)
        client.expect(204, f"DELETE {path}", None, {"Idempotency-Key": "delete"})
        times.append(node.ask("GET", f"{path}/history")[0]["at"])
        answer = client.send(f"POST {path}/undo", {"to": times[0]}, {"Idempotency-Key": "undo"})
        require(answer.status == 200 and (answer.json is None) == (len(times) == 1), f"the undo got {answer.text}")

    with mixed_pair(tmp_path, transport, old) as nodes:
        old_node = nodes[0]
        second, first = nodes if late == "old" else reversed(nodes)
        first.ask("PUT", path, {"status": "new"})
        apart((first, delete_and_undo), (second, delete_and_undo), programs={old_node: old})
        eventually("the record is gone", lambda: all(Client(node).send(f"GET {path}").status == 404 for node in nodes))
        await_equal(nodes)
