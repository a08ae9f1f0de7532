"""History, undo and conflicts on nodes that have missed something. Nodes that never run together are cut off."""

import contextlib
import json
import sqlite3
import subprocess
import time

import pytest
from harness.clients import Client, cluster
from harness.nodes import PATIENCE_SECONDS, await_equal, await_settled, eventually, executable, run
from test_owners import moment, shop

FIELDS = {"name": "string", "price": "integer", "stock": "counter", "tags": "set"}
DECLARATIONS = {"collections": {"products": {"fields": FIELDS, "history": "1h", "ttl": "never"}}}
TEA, NOTE = "/api/products/tea", "/api/notes/ann:a"


@contextlib.contextmanager
def products(count):
    with cluster(count, DECLARATIONS) as nodes:
        tea = {"name": "Tea", "price": 1, "stock": 100}
        assert nodes[0].request("PUT", TEA, tea)[0] == 201
        await_equal(nodes)
        yield nodes


def bring_back(nodes, *stopped):
    for node in stopped:
        node.start()
    await_settled(nodes)


def undo(node, to, *options):
    command = [executable(), "undo", "--collection", "products", "--to", to, "--yes", "--json", "--url", node.url]
    return subprocess.run([*command, *options], capture_output=True, text=True, timeout=PATIENCE_SECONDS)


def compact(node, name):
    run(executable(), "compact", "--collection", "products", "--id", name, "--force", "--url", node.url)


def write_apart(nodes, path, bodies, token=None):
    """Each of the first nodes takes a patch while no other node runs. All are stopped afterwards."""
    for node in nodes:
        node.stop()
    for node, body in zip(nodes, bodies, strict=False):
        node.start_ready()
        Client(node, token).expect(200, f"PATCH {path}", body)
        node.stop()


def let_catch_up(node):
    """Waits until the history notes that the node had all writes up to now. Only a change makes such a note."""
    now = time.time() * 1_000

    def is_noted():
        node.ask("PATCH", "/api/products/other?create=true", {"stock": {"$add": 1}})
        with contextlib.closing(sqlite3.connect(node.database, timeout=PATIENCE_SECONDS)) as database:
            return database.execute('SELECT max(caught_up) FROM "acs_history:products:notes"').fetchone()[0] >= now

    eventually(f"{node.name} has noted that it is caught up", is_noted)


def remove_database(node):
    for file in node.database.parent.glob(f"{node.database.name}*"):
        file.unlink()


def test_an_undo_keeps_earlier_writes_that_arrived_late():
    with products(2) as [a, c]:
        a.ask("PUT", "/api/products/old?w=all", {"name": "Old"})
        c.stop()
        for number in range(50):
            a.ask("PUT", f"/api/products/{number}", {"name": "Good"})
        a.ask("PATCH", TEA, {"stock": {"$add": -30}, "tags": {"$add": ["sold"]}})
        a.ask("DELETE", "/api/products/old")
        right, then = a.ask("GET", "/api/products"), moment()
        a.ask("PATCH", f"{TEA}?ttl=unchanged", {"price": 9})
        bring_back([a, c], c)
        c.ask("DELETE", "/api/products/7")
        assert undo(c, then).returncode == 0
        await_equal([a, c])
        assert a.ask("GET", "/api/products") == right


def test_a_time_before_the_cluster_began_is_refused_with_the_advice_to_take_a_later_one():
    with products(2) as nodes:
        for node in nodes:
            result = undo(node, "10m")
            assert result.returncode == 1 and "reaches back only to" in result.stderr
            assert "or else a later time" in result.stderr


def test_a_node_that_never_saw_the_state_refuses_and_names_one_that_did():
    with products(2) as [a, c]:
        c.stop()
        a.ask("PATCH", TEA, {"price": 5})
        a.ask("PUT", "/api/products/unseen", {"name": "Unseen"})
        right, then = a.ask("GET", "/api/products"), moment()
        a.ask("PATCH", TEA, {"price": 9})
        a.ask("DELETE", "/api/products/unseen")
        # These fill the first page of the undo.
        Client(a).load("products", [{"id": f"a{number}"} for number in range(1_001)])
        bring_back([a, c], c)
        for path in [TEA, "/api/products/unseen"]:
            assert a.name in Client(c).expect(410, f"POST {path}/undo", {"to": then}).text
        before, result = c.ask("GET", "/api/products"), undo(c, then)
        assert result.returncode == 1 and f"try {a.name}" in result.stderr
        assert c.ask("GET", "/api/products") == before
        c.stop()
        assert json.loads(undo(a, then, "--force").stdout)["not_asked"] == [c.name]
        assert a.ask("GET", "/api/products") == right


@pytest.mark.parametrize("surviving", [{}, {"stock": {"$add": -1}}], ids=["wholly", "partly"])
def test_an_earlier_write_that_lost_on_its_way_is_not_forgotten(surviving):
    with products(2) as [a, b]:
        write_apart([a, b], TEA, [{"price": 5, **surviving}])
        then = moment()
        b.start_ready()
        b.ask("PATCH", TEA, {"price": 9})
        bring_back([a, b], a)
        assert a.name in Client(b).expect(410, f"POST {TEA}/undo", {"to": then}).text
        assert a.ask("POST", f"{TEA}/undo", {"to": then})["price"] == 5


def test_an_earlier_create_that_a_later_delete_has_ended_is_not_forgotten():
    with products(2) as [a, b]:
        b.stop()
        a.ask("PUT", "/api/products/mate", {"name": "Mate"})
        then = moment()
        a.stop()
        b.start_ready()
        b.ask("PUT", "/api/products/mate", {"name": "Another mate"})
        b.ask("DELETE", "/api/products/mate")
        bring_back([a, b], a)
        assert a.name in Client(b).expect(410, "POST /api/products/mate/undo", {"to": then}).text


def test_a_compaction_hides_no_missed_create():
    with products(2) as [a, b]:
        b.stop()
        a.ask("PUT", "/api/products/mate", {"name": "Mate"})
        then = moment()
        compact(a, "mate")
        bring_back([a, b], b)
        assert a.name in Client(b).expect(410, "POST /api/products/mate/undo", {"to": then}).text
        assert a.ask("POST", "/api/products/mate/undo", {"to": then})["name"] == "Mate"


def test_a_compaction_hides_no_missed_delete():
    with products(2) as [a, b]:
        b.stop()
        a.ask("DELETE", TEA)
        then = moment()
        a.ask("PUT", TEA, {"name": "Another tea"})
        a.stop()
        b.start_ready()
        compact(b, "tea")
        bring_back([a, b], a)
        Client(b).expect(410, f"POST {TEA}/undo", {"to": then})
        assert a.ask("POST", f"{TEA}/undo", {"to": then}) is None


def test_an_undo_between_two_creates_keeps_the_owner():
    with shop(2) as ([a, b], login, ann, _, office):
        await_equal([a, b])
        b.stop()
        ann.expect(201, "PUT /api/notes/ann:1", {"size": 1})
        then = moment()
        a.stop()
        b.start_ready()
        other = Client(b, login.token("eve", "office"))
        other.expect(201, "PATCH /api/notes/ann:1?create=true", {"author": "ann", "text": "later"})
        bring_back([a, b], a)
        assert a.name in other.expect(410, "POST /api/notes/ann:1/undo", {"to": then}).text
        record = office.expect(200, "POST /api/notes/ann:1/undo", {"to": then}).json
        assert (record["author"], record["text"], record["size"]) == ("ann", None, 1)


def test_a_node_that_missed_a_create_does_not_guess_its_replaced_owner():
    with shop(2) as ([a, b], login, ann, _, office):
        await_equal([a, b])
        b.stop()
        ann.expect(201, "PUT /api/notes/ann:1", {"size": 1})
        then = moment()
        office.expect(200, "PATCH /api/notes/ann:1", {"author": "bob"})
        # A node that runs on could still send each write by itself.
        a.stop()
        bring_back([a, b], a, b)
        other = Client(b, login.token("eve", "office"))
        assert a.name in other.expect(410, "POST /api/notes/ann:1/undo", {"to": then}).text
        assert office.expect(200, "POST /api/notes/ann:1/undo", {"to": then}).json["author"] == "ann"


def test_the_versions_and_times_of_one_node_hold_on_another():
    with products(2) as [a, b]:
        for method, body in [("PATCH", {"price": 2, "stock": {"$add": 1}}), ("DELETE", None), ("PUT", {"price": 3})]:
            moment()
            a.ask(method, f"{TEA}?w=all", body)
        versions = a.ask("GET", f"{TEA}/history")
        assert len(versions) == 4
        for name, member in [("to", "at"), ("version", "version")]:
            for version in reversed(versions):
                assert b.ask("POST", f"{TEA}/undo", {name: version[member]}) == version["record"]
        for status, body in [(410, {"version": "0"}), (422, {}), (422, {"version": "0", "to": "1s"})]:
            Client(b).expect(status, f"POST {TEA}/undo", body)


def test_a_listed_version_is_restored_although_it_is_older_than_the_history():
    with cluster(1, {"collections": {"products": {"fields": FIELDS}}}) as [node]:
        good = node.ask("PUT", TEA, {"name": "Tea"})
        node.stop()
        node.settings["collections"]["products"]["history"] = "1h"
        node.start_ready()
        node.ask("PUT", TEA, {"name": "Wrong"})
        version = node.ask("GET", f"{TEA}/history")[1]
        Client(node).expect(410, f"POST {TEA}/undo", {"to": version["at"]})
        assert node.ask("POST", f"{TEA}/undo", {"version": version["version"]}) == good


def test_a_cursor_gives_the_same_page_on_another_node_or_410():
    with products(2) as [a, b]:
        b.stop()
        for price in range(2, 9):
            a.ask("PATCH", TEA, {"price": price})
        bring_back([a, b], b)
        for price in range(9, 16):
            a.ask("PATCH", f"{TEA}?w=all", {"price": price})
        page, statuses = Client(a).get(f"{TEA}/history?limit=3"), []
        while page.next:
            other, page = Client(b).send(f"GET {page.next}"), Client(a).get(page.next)
            statuses.append(other.status)
            assert other.status == 410 or [each["record"] for each in other.json] == [e["record"] for e in page.json]
        assert statuses == [200, 410, 410, 410]


def test_an_undo_revives_no_expired_record():
    with products(1) as [node]:
        node.ask("PUT", f"{TEA}?ttl=1s", {"name": "Brief"})
        version = next(each for each in node.ask("GET", f"{TEA}/history") if each["record"])
        eventually("the record expires", lambda: node.request("GET", TEA)[0] == 404)
        assert node.ask("POST", f"{TEA}/undo", {"to": version["at"]}) is None
        Client(node).expect(410, f"POST {TEA}/undo", {"version": version["version"]})
        Client(node).expect(404, f"GET {TEA}")


def test_dismissed_conflicts_stay_away_when_a_node_with_the_lost_values_returns():
    with products(3) as [a, b, c]:
        paths = [f"/api/products/{number}" for number in range(20)]
        b.stop()
        for path in paths:
            a.ask("PUT", path, {"name": "Lost"})
        await_equal([a, c])
        for node in [a, c]:
            node.stop()
        b.start_ready()
        for path in paths:
            b.ask("PUT", path, {"name": "Kept"})
        a.start_ready()
        await_equal([a, b])
        conflicts = a.ask("GET", "/api/_conflicts")
        assert len(conflicts) == 20
        for conflict in conflicts:
            a.ask("POST", "/api/_conflicts/dismiss", {"collection": "products", "id": conflict["id"]})
        bring_back([a, b, c], c)
        assert [node.ask("GET", "/api/_conflicts") for node in [a, b, c]] == [[], [], []]


def test_a_node_from_an_older_backup_forgets_the_history_of_a_dropped_collection(tmp_path):
    with products(2) as [a, b]:
        a.stop()
        a.settings["node"]["database"] |= {"collection_interval": 1, "tombstone_retention": 1}
        bring_back([a, b], a)
        a.ask("PUT", "/api/products/gone?w=all", {"name": "Secret"})
        a.ask("PUT", "/api/products/again?w=all", {"name": "Secret"})
        then = moment()
        a.ask("DELETE", "/api/products/gone?w=all")
        run(executable(), "backup", tmp_path / "old.db", "--url", b.url)
        a.ask("POST", "/admin/collections/products/drop", {})
        eventually("the drop is collected", lambda: not any(n.info()["collection"]["tombstones"] for n in [a, b]))
        a.ask("PUT", "/api/products/again?w=all", {"name": "New"})
        b.stop()
        remove_database(b)
        run(executable(), "restore", tmp_path / "old.db", b.database)
        bring_back([a, b], b)
        eventually("the watermark is adopted", lambda: b.info()["collection"].get("floor"))
        for name in ["tea", "gone"]:
            Client(b).expect(404, f"GET /api/products/{name}/history")
        assert [version["record"]["name"] for version in b.ask("GET", "/api/products/again/history")] == ["New"]
        assert undo(b, then).returncode == 1 and a.ask("GET", "/api/_conflicts") == []


def test_a_new_owner_neither_sees_nor_dismisses_earlier_conflicts_on_a_new_disk():
    with shop(2) as (nodes, login, _, _, office):
        await_equal(nodes)
        write_apart(nodes, NOTE, [{"text": "first secret"}, {"text": "second secret"}], login.token("ann"))
        bring_back(nodes, *nodes)
        nodes[1].stop()
        office.expect(200, f"PATCH {NOTE}", {"text": None, "author": "bob"})
        remove_database(nodes[1])
        bring_back(nodes, nodes[1])
        for node in reversed(nodes):
            bob = Client(node, login.token("bob"))
            assert bob.get("/api/_conflicts").json == []
            bob.expect(204, "POST /api/_conflicts/dismiss", {"collection": "notes", "id": "ann:a"})
        assert office.get("/api/_conflicts").ids == ["ann:a"]


def test_a_former_owner_gets_nothing_from_a_node_that_missed_the_handover():
    with shop(3) as ([a, b, c], login, _, bob, office):
        await_equal([a, b, c])
        then = moment()
        c.stop()
        office.expect(200, f"PATCH {NOTE}", {"author": "bob"})
        await_equal([a, b])
        write_apart([a, b], NOTE, [{"text": "first secret"}, {"text": "second secret"}], login.token("bob"))
        for node in [a, b]:
            node.start_ready()
        await_equal([a, b])
        bob.expect(204, f"DELETE {NOTE}")
        bring_back([a, b, c], c)
        ann = Client(c, login.token("ann"))
        assert ann.get("/api/_conflicts").json == []
        ann.expect(404, f"POST {NOTE}/undo", {"to": then})
        assert Client(c, login.token("bob")).get("/api/_conflicts").ids == ["ann:a"]


def test_a_repeated_create_takes_no_record_back():
    with shop(2) as ([a, b], login, ann, bob, office):
        await_equal([a, b])
        b.stop()
        ann.expect(201, "PUT /api/notes/ann:1", {"size": 1})
        office.expect(200, "PATCH /api/notes/ann:1", {"author": "bob"})
        a.stop()
        b.start_ready()
        Client(b, login.token("ann")).expect(201, "PUT /api/notes/ann:1", {"size": 1})
        bring_back([a, b], a)
        ann.expect(404, "GET /api/notes/ann:1")
        assert bob.get("/api/notes/ann:1").json["author"] == "bob"


def test_a_node_that_was_caught_up_since_then_undoes_what_it_missed_later():
    with products(2) as [a, b]:
        then = moment()
        let_catch_up(b)
        b.stop()
        for price in [5, 9]:
            a.ask("PATCH", TEA, {"price": price})
        bring_back([a, b], b)
        assert b.ask("POST", f"{TEA}/undo", {"to": then})["price"] == 1


def test_a_node_that_was_caught_up_overlooks_no_write_of_an_evicted_one():
    # The first write of each record comes before the time of the undo.
    writes = {
        "anew": [("DELETE", None), ("PUT", {"price": 7})],
        "gone": [("DELETE", None), ("PUT", {"price": 7}), ("DELETE", None)],
        "busy": [("PATCH", {"price": price}) for price in [5, 7, 9]],
    }
    with products(3) as [a, b, evicted]:
        for name in writes:
            a.ask("PUT", f"/api/products/{name}?w=all", {"price": 1})
        evicted.stop()
        run(executable(), "evict", evicted.name, "--url", a.url)
        a.stop()
        b.stop()
        evicted.start_ready()
        for name, [(method, body), *_] in writes.items():
            evicted.ask(method, f"/api/products/{name}", body)
        then = moment()
        for name, [_, *later] in writes.items():
            for method, body in later:
                evicted.ask(method, f"/api/products/{name}", body)
        evicted.stop()
        bring_back([a, b], a, b)
        let_catch_up(a)
        bring_back([a, b, evicted], evicted)
        answers = {name: Client(a).send(f"POST /api/products/{name}/undo", {"to": then}) for name in writes}
        assert {name: answer.status for name, answer in answers.items()} == dict.fromkeys(writes, 410)
        assert all(evicted.name in answer.text for answer in answers.values())
        anew, gone, busy = (evicted.ask("POST", f"/api/products/{name}/undo", {"to": then}) for name in writes)
        assert (anew, gone, busy["price"]) == (None, None, 5)
