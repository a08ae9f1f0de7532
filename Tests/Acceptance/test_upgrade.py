"""Upgrades three real nodes with a key from a release, one by one under writes, over each transport.
The clients write todos, and records with tokens and write concern. After 0.2.0, which has no records, the test writes
the cluster's first one. After 0.3.0, which has no counters, an integer becomes one, and the last upgrade admits `$add`.

    --release=VERSION            a release from 0.2.0 on; default: the last one
    AUTO_CLUSTER_SYNC            the new executable; default: that of `make build`
    AUTO_CLUSTER_SYNC_RELEASED   the old executable; default: the one that scripts/build-released makes of VERSION

After a failure the nodes' logs and databases stay in the directory that the output names.
"""
import base64, contextlib, os, pathlib, shutil, tempfile, time

import pytest
from harness.writers import Clients
from harness.record_client import COLLECTIONS
from harness.nodes import (
    Node, await_equal, await_whole, build_released, eventually, executable, require, run, start_cluster)

pytestmark = pytest.mark.on_demand

# Releases up to 0.3.0 have the first declaration, and later ones the second.
PLAIN_PAGES = {"pages": {"fields": {"views": "integer", "tags": "json"}}}
PAGES = {"pages": {"fields": {"views": "counter", "tags": "set"}, "history": "1h"}}
VISIT = {"views": {"$add": 1}, "tags": {"$add": ["seen"]}}


class Upgrade:
    """The upgrade of one cluster."""

    def __init__(self, directory: pathlib.Path, transport: str, old: str, new: str) -> None:
        self.directory, self.transport, self.old, self.new = directory, transport, old, new
        self.key = base64.b64encode(os.urandom(32)).decode()
        version = run(old, "--version").strip()
        self.has_records, self.has_counters = version != "0.2.0", version not in ["0.2.0", "0.3.0"]
        self.ends = contextlib.ExitStack()
        self.nodes = [self.make_node(f"node-{number}") for number in range(1, 4)]
        self.clients = Clients(self.nodes, self.has_records)
        self.kept: list[str] = []

    def make_node(self, name: str) -> Node:
        node = self.ends.enter_context(Node(self.directory, name, self.transport, self.key))
        node.settings["node"]["database"]["collection_interval"] = 1
        if self.has_records:
            node.settings["collections"] = COLLECTIONS | (PAGES if self.has_counters else PLAIN_PAGES)
        return node

    def run(self) -> None:
        with self.ends:
            start_cluster(self.nodes, self.old)
            if self.has_records:
                page = {"views": 40, "tags": ["old"]}
                eventually("a page is taken", lambda: self.nodes[0].request("PUT", "/api/pages/home", page)[0] == 201)
            past = self.write_history() if self.has_counters else []
            self.prove("three old nodes")
            self.visit("new", self.new)
            for count, node in enumerate(self.nodes, 1):
                if count == 3 and self.has_records and not self.has_counters:
                    # After the last upgrade the writes take a form that no old node can read.
                    self.visit("old", self.old)
                self.upgrade(node)
                self.prove(f"{count} of 3 nodes are new")
            if self.has_counters or not self.has_records:
                self.visit("old", self.old)
            if self.has_records:
                self.count_visits()
                self.undo_into(past)
            else:
                self.write_first_record()
            for node in self.nodes:
                node.stop()

    def upgrade(self, node: Node) -> None:
        others = [other for other in self.nodes if other is not node]
        with self.clients:
            self.await_writes(self.nodes)
            self.check_counts(node)
            if self.has_records:
                node.ask("PUT", f"/api/brief/{node.name}", {})
            node.stop()
            self.await_writes(others)
            missed = self.spread(others[0], others)
            node.settings["collections"] = COLLECTIONS | PAGES
            node.start(self.new)
            node.await_synced()
            self.check_records_wait(node)
            if self.has_records and not self.has_counters:
                self.check_counters_wait(node)
            require(node.has(missed), f"{node.name} says that it is synced, and lacks a write that it has missed")

    def check_records_wait(self, node: Node) -> None:
        old = [other.name for other in self.nodes if "collections" not in other.settings]
        if old:
            status, answer = node.request("PUT", "/api/products/early", {"name": "Early"})
            is_refused = status == 503 and all(name.encode() in answer for name in old)
            require(is_refused, f"{node.name} answered a record beside old nodes with {status}: {answer!r}")

    def check_counters_wait(self, node: Node) -> None:
        """Beside an old node there are no operations, and all nodes can read a plain write to a counter and a set."""
        page = node.ask("GET", "/api/pages/home")
        require(page["views"] == 40 + self.nodes.index(node), f"{node.name} shows the former integer as {page}")
        old = self.nodes[self.nodes.index(node) + 1:]
        if not old:
            return

        def is_refused() -> bool:
            status, answer = node.request("PATCH", "/api/pages/home", VISIT)
            require(status == 503, f"{node.name} answered $add beside old nodes with {status}: {answer!r}")
            return [other for other in self.nodes if other.name.encode() in answer] == old

        eventually(f"{node.name} names just the old nodes", is_refused)
        page = {"views": page["views"] + 1, "tags": [node.name, "old"]}
        node.ask("PATCH", "/api/pages/home", page)
        self.await_page(page)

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
        versions = self.nodes[0].ask("GET", "/api/pages/past/history") if past else []
        for old, new in zip(past, versions, strict=True):
            for node, body in [(self.nodes[0], {"to": old["at"]}), (self.nodes[1], {"version": new["version"]})]:
                record = node.ask("POST", "/api/pages/past/undo?w=all", body)
                require(record == old["record"], f"{node.name} has undone {body} to {record}, not to {old}")
                print(f"{self.transport}: an undo with {body} reaches into the old history", flush=True)

    def await_page(self, fields: dict[str, object]) -> None:
        for node in self.nodes:
            eventually(f"{node.name} shows {fields}", lambda: fields.items() <= node.ask("GET", "/api/pages/home").items())

    def write_first_record(self) -> None:
        """An old node that comes after it is the only one that is not synced."""
        path = "/api/products/first"
        eventually("a record is taken", lambda: self.nodes[0].request("PUT", path, {"name": "First"})[0] == 201)
        for node in self.nodes:
            eventually(f"the record reaches {node.name}", lambda: node.request("GET", path)[0] == 200)
        late = self.make_node("late")
        late.settings["cluster"]["seeds"] = [seed.address for seed in self.nodes]
        late.start(self.old)
        for node in self.nodes:
            eventually(f"{node.name} sees the old node", lambda: any(m["name"] == "late" for m in node.info()["members"]))
        for _ in range(10):
            self.spread(self.nodes[1], self.nodes)
            require([node.info()["synced"] for node in [*self.nodes, late]] == [True, True, True, False],
                    "the old node is not the only one that is not synced")
            time.sleep(1)
        print(f"{self.transport}: the first record is on all new nodes, and a late old node stays apart", flush=True)

    def visit(self, age: str, visitor: str) -> None:
        """An empty node of one release gets its data from nodes of the other release, writes, and leaves for good."""
        node = self.make_node(f"{age}-visitor")
        node.settings["cluster"]["seeds"] = [seed.address for seed in self.nodes]
        node.start(visitor)
        node.await_synced()
        self.check_data(node)
        self.spread(node, self.nodes)
        if self.has_records:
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
                if self.has_records:
                    self.check_concern(node, self.nodes)
            self.await_writes(self.nodes)
            for node in self.nodes:
                floor = node.info()["collection"].get("floor")
                eventually(f"{node.name} collects", lambda: node.info()["collection"].get("floor") != floor)
        if self.has_records:
            eventually("the rows of expired records go", lambda: all(map(self.shows_all_records, self.nodes)))
        eventually("no tombstone is left", lambda: not any(n.info()["collection"]["tombstones"] for n in self.nodes))
        await_equal(self.nodes)
        for node in self.nodes:
            self.check_data(node)
            self.check_counts(node)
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
        if counts["products"] is None or counts["pages"] is None:
            return False
        return node.total("acs_store_records") == counts["products"] + counts["pages"]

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
    require(version != ("0.1.0",), "nodes of 0.1.0 do not replicate with later ones: see docs/upgrading.md")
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
