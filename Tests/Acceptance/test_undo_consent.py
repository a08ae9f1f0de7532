"""The undo of a collection refuses to lose data, and writes nothing then."""

import json

from harness.clients import Client, cluster
from harness.importing import has
from test_conflicts_of_record import patch_all
from test_owners import moment
from test_undo import TEA, products
from test_undo_fields import undo

ROUTE = "POST /admin/collections/products/undo"


def causes(answer):
    return [loss["cause"] for loss in answer.get("losses", [])]


def test_an_absent_replica_stops_only_an_undo_that_writes():
    with products(2) as [office, depot]:
        Client(office).load("products", [{"id": f"a{number}", "price": 1} for number in range(1_001)])
        then = moment()
        # The first page has no price to take back.
        patch_all(office, [f"a{number}" for number in range(1_001)], {"name": "New"})
        office.ask("PATCH", f"{TEA}?w=all", {"price": 9})
        depot.stop()
        before = office.info()["fingerprint"]
        for options in [[], ["--field", "price"]]:
            errors = undo(office, then, *options, "--yes", status=1)[1]
            has(errors, depot.name, "--force")
            assert "may be undone" not in errors
        has(undo(office, then)[0], depot.name, "--force")
        for page in [{}, {"after": "b"}]:
            assert causes(Client(office).expect(409, ROUTE, {"to": then} | page).json) == ["absent_replicas"]
        idle = json.loads(undo(office, then, "--field", "stock", "--yes", "--json")[0])
        assert (causes(idle), idle["not_asked"]) == ([], [depot.name])
        assert office.info()["fingerprint"] == before
        forced = json.loads(undo(office, then, "--yes", "--force", "--json")[0])
        assert (causes(forced), forced["updated"]) == (["absent_replicas"], 1_002)


def test_an_undo_that_the_history_could_not_take_back_needs_force():
    declaration = {"fields": {"name": "string", "price": "integer"}, "history": "1h", "history_size": "1MiB"}
    with cluster(1, {"collections": {"products": declaration}}) as [node]:
        node.ask("PUT", TEA, {"price": 1})
        then = moment()
        # No page of the undo is too large by itself.
        Client(node).load("products", [{"id": f"a{number}", "name": "x" * 500} for number in range(2_500)])
        node.ask("PATCH", TEA, {"price": 9})
        before = node.info()["fingerprint"]
        has(undo(node, then, "--yes", status=1)[1], "history_size", "--force")
        assert causes(Client(node).expect(409, ROUTE, {"to": then}).json) == ["beyond_history"]
        assert causes(Client(node).expect(200, ROUTE, {"to": then, "dry_run": True}).json) == ["beyond_history"]
        assert node.info()["fingerprint"] == before
        undo(node, then, "--field", "price", "--yes")
        undo(node, then, "--yes", "--force")
        assert [(record["id"], record["price"]) for record in node.ask("GET", "/api/products")] == [("tea", 1)]
