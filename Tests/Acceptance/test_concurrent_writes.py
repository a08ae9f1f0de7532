"""Runs docs/concurrent-writes.md on two nodes across a cut. Each rule, table row and section needs a script.

A script is a generator. It runs up to its first `yield` while the nodes are together, up to its second while they are
cut apart, and to its end when they have met again. All scripts of a test share one cut, each with a record of its own.
"""

import concurrent.futures
import contextlib
import json
import re

import pytest
from harness.clients import Client
from harness.network import HostedNode, make_hosts
from harness.nodes import ROOT, await_settled, eventually, executable, run, start_cluster
from test_owners import moment

PRODUCTS = {
    "fields": {
        "name": "string", "price": "integer", "status": {"type": "string", "default": "live"},
        "stock": {"type": "counter", "minimum": 0}, "tags": "set",
    },
    "history": "7d",
}
ORDERS = {"fields": {"product": {"type": "string", "references": "products"}}}
TEA = {"name": "Tea", "price": 350, "stock": 100}
ADMIN = "the-token-of-the-operator"
MEMBERS, EVICTED = {}, {}
# The statements that the scripts run.
COVERED = []
# Those that need more than a cut, each with its test.
ELSEWHERE = {
    "Old entries": "test_compaction.py::test_a_full_set_waits_for_an_absent_replica_and_keeps_its_writes",
    "503 with `Retry-After` | The node is still fetching after 5 s. It goes on, so try again":
        "test_latest.py::test_fetching_that_takes_too_long_gets_503",
}


def statements(page):
    """The headings, the bold text that begins a paragraph or an item, other numbered items, and the rows of tables."""
    text = re.sub(r"(?ms)^```.*?^```", "", page)
    text = re.sub(r"(?m)^\|.*\n\|---.*\n", "", text)
    found = re.findall(r"(?m)^(?:##+ (.*)|(?:\d+\. |- )?\*\*(.*?)\*\*|\d+\. (.*)|\| (.*) \|$)", text)
    return sorted(re.sub(r"\[(.*?)\]\(.*?\)", r"\1", "".join(groups)) for groups in found)


def script(*covered, cut=MEMBERS):
    def add(function):
        COVERED.extend(covered)
        cut[function.__name__] = function
        return function

    return add


def operate(node, *words, text=""):
    return run(executable(), *words, "--url", node.url, "--token-file", node.database.parent / "token", text=text)


class Side(Client):
    """One node, and the record of one script."""

    def __init__(self, node, name):
        super().__init__(node, ADMIN)
        self.node, self.name, self.path = node, name, f"/api/products/{name}"

    def create(self, **values):
        return self.expect(201, "POST /api/products", {"id": self.name, **values})

    def put(self, **values):
        return self.expect(200, f"PUT {self.path}", values)

    def patch(self, **values):
        return self.expect(200, f"PATCH {self.path}", values)

    def add(self, **values):
        self.patch(**{name: {"$add": value} for name, value in values.items()})

    def delete(self):
        self.expect(204, f"DELETE {self.path}")

    def shows(self, **values):
        record = self.get(self.path).json
        assert {name: record[name] for name in values} == values

    def has_lost(self, **values):
        def lost():
            conflicts = self.get(f"/api/_conflicts?id={self.path.rpartition('/')[2]}").json
            return {conflict["field"]: conflict["lost"] for conflict in conflicts}

        eventually(f"the conflicts are {values}", lambda: lost().keys() >= values.keys())
        assert lost() == values

    def has_rescued(self, **values):
        records = map(json.loads, operate(self.node, "rescued", "list").splitlines())
        [record] = [each for each in records if each["id"] == self.name]
        assert {name: record[name] for name in values} == values

    def own_collection(self, other):
        """For a command that concerns a whole collection."""
        self.path = other.path = f"/api/{self.name}/{self.name}"

    def command(self, *words, text=""):
        return operate(self.node, *words, "--collection", self.name, "--json", text=text)


@script("The rules", "The later write wins, field by field.", "How writes merge",
        "A sets `price` to 400; B sets it to 450 | 450, and 400 as a conflict")
def later_write(a, b):
    a.create(**TEA)
    yield
    a.patch(price=400)
    b.patch(price=450)
    yield
    a.shows(price=450)
    a.has_lost(price=400)


@script("A node judges by what it has.", "`stock` is 1, with `minimum: 0`. A adds -1; B adds -1 | -1")
def last_item(a, b):
    tag = {"If-Match": a.create(stock=1).headers["ETag"]}
    yield
    for side in a, b:
        side.expect(200, f"PATCH {side.path}", {"stock": {"$add": -1}}, tag)
        side.expect(412, f"PATCH {side.path}", {"price": 1}, tag)
        assert side.send(f"PATCH {side.path}", {"stock": {"$add": -1}}).status in (409, 422)
    yield
    a.shows(stock=-1)


@script("Two creates of one id both succeed.", "Write concern")
def two_creates_that_wait(a, b):
    yield
    with concurrent.futures.ThreadPoolExecutor() as pool:
        bodies = [{"id": a.name, "name": "Tea"}, {"id": a.name, "price": 1}]
        answers = list(pool.map(lambda side, body: side.expect(202, "POST /api/products?w=all", body), [a, b], bodies))
    assert [answer.headers["Sync-Replicas"] for answer in answers] == ["1", "1"]
    yield
    a.shows(name="Tea", price=1)
    assert a.expect(200, f"PATCH {a.path}?w=all", {"price": 2}).headers["Sync-Replicas"] == "2"


@script("A delete wins.", "A deletes the record; B sets `price` | no record, and B's price as a conflict")
def delete_wins(a, b):
    a.create(**TEA)
    yield
    a.delete()
    b.patch(price=450)
    b.expect(201, "PUT /api/orders/1", {"product": b.name})
    yield
    a.expect(404, f"GET {a.path}")
    a.has_lost(price=450)
    assert a.get("/api/orders/1").json["product"] == a.name


@script("A node that was outside the cluster for long may not merge.", cut=EVICTED)
def rescue(a, b):
    a.create(**TEA)
    yield
    b.patch(price=450)
    a.delete()
    eventually("the cluster forgets the delete", lambda: not a.node.info()["collection"]["tombstones"])
    yield
    a.expect(404, f"GET {a.path}")
    assert '"price":450' in b.get("/admin/rescued").text
    b.expect(200, "POST /admin/rescued/restore", {"records": [f"products/{b.name}"]})
    b.shows(price=450)


@script("The same, but B sends its whole record by `PUT` | 400, since a `PUT` leaves equal values alone")
def repeated_by_put(a, b):
    a.create(**TEA)
    yield
    a.patch(price=400)
    b.put(**TEA | {"name": "Mate"})
    yield
    a.shows(name="Mate", price=400)
    a.has_lost()


@script("A adds -5 to `stock` and then sets it to 90; B sets it to 90 too | 90")
def counted_twice(a, b):
    a.create(**TEA)
    yield
    a.patch(stock={"$add": -5})
    a.patch(stock=90)
    b.patch(stock=90)
    yield
    a.shows(stock=90)
    a.has_lost()


@script("`price` is 350. A sets it to 400; B sends 350 again by `PATCH` | 350, and 400 as a conflict")
def repeated_value(a, b):
    a.create(**TEA)
    yield
    a.patch(price=400)
    tag = b.get(b.path).headers["ETag"]
    assert b.put(name="Tea", price=350).headers["ETag"] == tag
    assert b.patch(price=350).headers["ETag"] != tag
    yield
    a.shows(price=350)
    a.has_lost(price=400)


@script()
def repeated_by_import_and_undo(a, b):
    a.own_collection(b)
    a.expect(201, f"PUT {a.path}", TEA)
    yield
    a.patch(price=400)
    b.command("import", "--update", "-", text=f"id,name,price\n{b.name},Green,350\n")
    b.shows(name="Green")
    b.expect(200, f"POST {b.path}/undo", {"version": b.get(f"{b.path}/history").json[-1]["version"]})
    yield
    a.shows(name="Tea", price=400)


@script("A sets `price`; B sets `name` | both values")
def two_fields(a, b):
    a.create(**TEA)
    yield
    a.patch(price=400)
    b.patch(name="Green")
    yield
    a.shows(name="Green", price=400)
    a.has_lost()


@script("A deletes the record and creates it again; B sets `price` | A's new record, and B's price as a conflict")
def created_again(a, b):
    a.create(**TEA)
    yield
    a.delete()
    a.create(name="New")
    b.patch(price=450)
    yield
    a.shows(name="New", price=None)
    a.has_lost(price=450)


@script("A creates the id with `name` and `price`; B creates it with another `name` | "
        "one record with A's price and B's name, and A's name as a conflict")
def two_creates(a, b):
    yield
    a.create(name="Tea", price=350)
    b.create(name="Green")
    yield
    a.shows(name="Green", price=350)
    a.has_lost(name="Tea")


@script("A creates the id with `status: draft`; B creates it with the default, `live` | `draft`")
def default_loses(a, b):
    yield
    a.create(status="draft")
    assert b.create().json["status"] == "live"
    yield
    a.shows(status="draft")


@script("Counters and sets", "`stock` is 100. A adds -20; B adds -30 | 50")
def two_increments(a, b):
    a.create(**TEA)
    yield
    a.add(stock=-20)
    b.add(stock=-30)
    yield
    a.shows(stock=50)


@script("A adds -2 to `stock`; B sets it to 100 | 98, and 100 as a conflict")
def increment_on_top(a, b):
    a.create(stock=7)
    yield
    a.add(stock=-2)
    b.patch(stock=100)
    yield
    a.shows(stock=98)
    a.has_lost(stock=100)


@script("A adds 1 to `stock`; B deletes the record and creates it again with `stock: 5` | "
        "5, and A's stock as a conflict")
def increment_of_deleted(a, b):
    a.create(**TEA)
    yield
    a.add(stock=1)
    b.delete()
    b.create(stock=5)
    yield
    a.shows(stock=5)
    a.has_lost(stock=101)


@script("A adds `green` to `tags`; B adds `loose` | both elements")
def two_elements(a, b):
    a.create(**TEA)
    yield
    a.add(tags=["green"])
    b.add(tags=["loose"])
    yield
    a.shows(tags=["green", "loose"])


@script("A adds `green` to `tags`; B removes it | no `green`, and A's tags as a conflict")
def added_and_removed(a, b):
    a.create(**TEA)
    yield
    a.add(tags=["green"])
    b.patch(tags={"$remove": ["green"]})
    yield
    a.shows(tags=[])
    a.has_lost(tags=["green"])


@script("Sets")
def whole_array(a, b):
    a.create(tags=["new", "old"])
    yield
    a.patch(tags={"$add": ["green"], "$remove": ["old"]})
    b.patch(tags=["loose", "old"])
    yield
    a.shows(tags=["green", "loose"])


@script("Counters")
def total_that_is_put_back(a, b):
    a.create(**TEA)
    yield
    a.add(stock=-20)
    b.expect(428, f"PUT {b.path}", a.get(a.path).json)
    yield
    a.shows(stock=80)


@script()
def two_counting_creates(a, b):
    yield
    for side in a, b:
        side.expect(201, f"PATCH {side.path}?create=true", {"stock": {"$add": 2}})
    yield
    a.shows(stock=4)


@script("Creates and deletes")
def delete_of_unseen_create(a, b):
    yield
    a.create(**TEA)
    b.create()
    b.delete()
    yield
    a.expect(404, f"GET {a.path}")


@script("Commands while a replica is away", "`import --replace` | the deleted records | as conflicts",
        "`undo` | the records that are deleted or brought back. Its earlier values of the fields that are set lose too"
        " | as conflicts")
def replaced_and_undone(a, b):
    a.own_collection(b)
    a.expect(201, f"PUT {a.path}", TEA)
    then = moment()
    yield
    b.add(stock=-5)
    assert '"not_asked":["b"]' in a.command("import", "--replace", "--force", "-", text="id\nmate\n")
    assert '"not_asked":["b"]' in a.command("undo", "--to", then, "--yes", "--force")
    yield
    a.shows(stock=100)
    a.has_lost(stock=95)


@script("`drop` | the deleted records | as rescued on that replica")
def dropped(a, b):
    a.own_collection(b)
    a.expect(201, f"PUT {a.path}", TEA)
    yield
    assert '"not_asked":["b"]' in a.command("drop", "--yes", "--force")
    b.patch(price=450)
    yield
    a.expect(404, f"GET {a.path}")
    b.has_rescued(price=450)


@script("Compacting", "`compact` | the compacted records | as rescued on that replica, and as conflicts")
def compacted(a, b):
    a.own_collection(b)
    a.expect(201, f"PUT {a.path}", TEA)
    yield
    b.add(stock=-5)
    assert '"not_asked":["b"]' in a.command("compact", "--id", a.name, "--force")
    yield
    b.has_rescued(stock=95)
    a.shows(stock=100)
    a.has_lost(stock=95)


@script("Read your writes",
        "503 | After 2 s the node still cannot be sure that it has the write | Try again, best on another node",
        "422 | The sync token is garbled, forged, or of another cluster | Go on without the sync token")
def own_write(a, b):
    yield
    token = {"Sync-Token": a.create(**TEA).headers["Sync-Token"]}
    b.expect(503, f"GET {b.path}", None, token)
    b.expect(422, f"GET {b.path}", None, {"Sync-Token": token["Sync-Token"][::-1]})
    yield
    b.expect(200, f"GET {b.path}", None, token)


@script("410 | The same, and the node that took the write has left or was evicted, or the cluster was renamed | "
        "Go on without the sync token", cut=EVICTED)
def write_of_evicted(a, b):
    yield
    a.expect(410, f"GET {a.path}", None, {"Sync-Token": b.create(**TEA).headers["Sync-Token"]})
    yield
    a.shows(**TEA)


@script("Reading what the others have", "no `Sync-Missing` | Every replica was asked",
        "`Sync-Missing: north, south` | These could not be asked, so their writes may be missing or in part. "
        "`unknown members` means that the node has not met its cluster")
def latest(a, b):
    yield
    b.create(**TEA)
    assert a.expect(200, "GET /api/products", None, {"Sync-Token": "latest"}).headers["Sync-Missing"] == "b"
    yield
    assert "Sync-Missing" not in a.expect(200, f"GET {a.path}", None, {"Sync-Token": "latest"}).headers


def test_each_statement_of_the_page_has_a_script():
    assert statements((ROOT / "docs/concurrent-writes.md").read_text()) == sorted([*COVERED, *ELSEWHERE])
    for file, name in (test.split("::") for test in ELSEWHERE.values()):
        assert f"def {name}(" in (ROOT / "Tests/Acceptance" / file).read_text()


def test_a_new_statement_is_noticed():
    page = "## A\n\n**B.** x\n\n6. **C.** x\n7. D\n- **E**\n\n| x | y |\n|---|---|\n| [F](x) | G |\n```sh\n## x\n```\n"
    assert statements(page) == ["A", "B.", "C.", "D", "E", "F | G"]


def states(node):
    return [member["status"] for member in node.info()["members"]]


def advance(running):
    """Takes each script to its next `yield`."""
    for each in running:
        next(each, None)


@pytest.mark.isolated("net")
@pytest.mark.parametrize("is_evicted", [False, True], ids=["members", "evicted"])
def test_the_statements_hold_across_a_cut(tmp_path, is_evicted):
    scripts = EVICTED if is_evicted else MEMBERS
    (tmp_path / "token").touch(0o600)
    (tmp_path / "token").write_text(ADMIN)
    with contextlib.ExitStack() as ends:
        a, b = nodes = [ends.enter_context(HostedNode(tmp_path, host, "udp")) for host in make_hosts("a", "b")]
        for node in nodes:
            node.settings["collections"] = dict.fromkeys(["products", *scripts], PRODUCTS) | {"orders": ORDERS}
            node.settings["node"]["http"]["admin_token"] = ADMIN
            node.settings["cluster"]["allow_clear"] = True
            if is_evicted:
                node.settings["node"]["database"] |= {"collection_interval": 0.3, "tombstone_retention": "300ms"}
        start_cluster(nodes, executable())
        running = [function(Side(a, name), Side(b, name)) for name, function in scripts.items()]
        advance(running)
        await_settled(nodes)
        for node, other in [(a, b), (b, a)]:
            node.machine.filter(f"ip saddr {other.host} drop")
        for node in nodes:
            eventually("the node notices the cut", lambda node=node: "failed" in states(node))
        if is_evicted:
            operate(a, "evict", b.name)
        advance(running)
        for node in nodes:
            node.machine.filter()
        await_settled(nodes)
        advance(running)
        assert not any(each.gi_frame for each in running), "a script has a third yield"
