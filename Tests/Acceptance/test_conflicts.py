"""Every collection lists its conflicts. Nodes that never run together are cut off."""

import contextlib
import time
from collections.abc import Iterator
from typing import Any

from harness import files
from harness.clients import Client, cluster
from harness.nodes import Node, await_settled, eventually
from test_idempotency import keyed
from test_idempotency_apart import alone, meet
from test_owners import moment
from test_rights import ADMIN, serving, user

FIELDS = {"name": "string", "price": "integer", "stock": "counter"}
TEA = "/api/products/tea"
DAY = 86_400_000


@contextlib.contextmanager
def stopped(count: int = 2, **collections: dict[str, Any]) -> Iterator[list[Node]]:
    """Nodes that have `tea` in each collection, and do not run."""
    declared = {name: {"fields": FIELDS, **more} for name, more in (collections or {"products": {}}).items()}
    with cluster(count, {"collections": declared}) as nodes:
        for name in declared:
            Client(nodes[0]).expect(201, f"PUT /api/{name}/tea", {"name": "Tea", "price": 350, "stock": 10})
        await_settled(nodes)
        for node in nodes:
            node.settings["cluster"]["join_timeout"] = 0.3
            node.stop()
        yield nodes


def listed(client: Client, query: str = "") -> list[tuple[Any, ...]]:
    return sorted(
        (one["id"], one["field"], one["lost"], one["kept"]) for one in client.get(f"/api/_conflicts{query}").json)


def test_the_defaults_list_what_loses_to_a_write_or_a_delete() -> None:
    with stopped() as [clinic, office]:
        with alone(clinic) as client:
            client.expect(200, f"PATCH {TEA}", {"price": 400, "stock": {"$add": -7}})
            for key in ["merged", "unseen", "noted"]:
                client.expect(201, f"PUT /api/products/{key}", {"name": "clinic"})
        with alone(office) as client:
            client.expect(204, f"DELETE {TEA}")
            for key in ["merged", "unseen", "noted"]:
                client.expect(201, f"PUT /api/products/{key}", {"name": "office"})
            for key in ["unseen", "noted"]:
                client.expect(204, f"DELETE /api/products/{key}")
        with alone(clinic) as client:
            client.expect(200, "PATCH /api/products/noted", {"price": 1})
        client = meet(clinic, office)
        others = [
            ("merged", "name", "clinic", "office"), ("noted", "name", "clinic", None), ("noted", "price", 1, None),
            ("unseen", "name", "clinic", None),
        ]
        tea = [("tea", "price", 400, None), ("tea", "stock", 3, None)]
        for node in [clinic, office]:
            assert listed(Client(node), "?collection=products") == sorted(others + tea)
            assert node.total("acs_store_conflicts_total") == 6
        client.expect(204, "POST /api/_conflicts/dismiss?w=all", {"collection": "products", "id": "tea"})
        eventually("the other node follows", lambda: listed(Client(office)) == others)


def test_overwrites_are_no_conflicts_for_a_node_that_has_missed_them() -> None:
    with stopped(3) as [a, b, late]:
        for node in [a, b]:
            node.start_ready()
        for price, node in enumerate([a, b, a, b]):
            Client(node).expect(200, f"PATCH {TEA}?w=2", {"price": price, "stock": 5})
            Client(node).expect(200, f"PATCH {TEA}?w=2", {"stock": {"$add": 1}})
        late.start()
        await_settled([a, b, late])
        assert [listed(Client(node)) for node in [a, b, late]] == [[], [], []]


def test_a_conflict_lasts_as_long_as_the_history_or_a_week_and_no_longer_than_the_ttl() -> None:
    declared = {
        "plain": {}, "kept": {"history": "30d"}, "lasting": {"ttl": "30d"}, "brief": {"ttl": "1d"},
        "both": {"history": "30d", "ttl": "2d"},
    }
    with stopped(**declared) as nodes:
        for price, node in enumerate(nodes):
            with alone(node) as client:
                for name in declared:
                    client.expect(200, f"PATCH /api/{name}/tea", {"price": price})
        meet(*nodes)
        ends = "SELECT presence_time FROM acs_records WHERE extern_id GLOB 'acs_conflicts/{}:*'"
        days = {
            name: [round((end - 1000 * time.time()) / DAY) for end in files.query(nodes[0].database, ends.format(name))]
            for name in declared
        }
        assert days == {"plain": [7], "kept": [30], "lasting": [7], "brief": [1], "both": [2]}


def test_a_count_that_meets_unseen_sales_is_a_conflict_and_blocks_no_undo() -> None:
    with stopped(products={"history": "1h"}) as [farm, office]:
        with alone(farm) as client:
            client.expect(200, f"PATCH {TEA}", {"stock": {"$add": -3}})
        with alone(office) as client:
            client.expect(200, f"PATCH {TEA}", {"stock": 7})
            then = moment()
        client = meet(farm, office)
        for node in [farm, office]:
            [conflict] = Client(node).get("/api/_conflicts").json
            assert [conflict[name] for name in ["field", "lost", "kept", "origin"]] == ["stock", 7, 4, office.name]
        client.expect(200, f"PATCH {TEA}?w=all", {"price": 1, "stock": {"$add": -1}})
        assert client.expect(200, f"POST {TEA}/undo?w=all", {"to": then}).json["price"] == 350
        assert len(listed(Client(office))) == 1


def test_repeats_make_no_conflict_with_a_count_but_lose_no_other_write_unseen() -> None:
    sale, count, create = keyed(), keyed(), keyed()
    with stopped(products={}, parts={}) as [first, second]:
        with alone(first) as client:
            client.expect(200, f"PATCH {TEA}", {"stock": {"$add": -2}}, sale)
            client.expect(200, f"PATCH {TEA}", {"stock": 50})
            client.expect(200, f"PATCH {TEA}", {"stock": {"$add": -1}})
            client.expect(200, "PATCH /api/parts/tea", {"stock": 50}, count)
            client.expect(200, "PATCH /api/parts/tea", {"stock": {"$add": -1}})
            client.expect(201, "POST /api/parts", {"id": "gone", "name": "Mate"}, create)
            client.expect(204, "DELETE /api/parts/gone")
        with alone(second) as client:
            client.expect(200, f"PATCH {TEA}", {"stock": {"$add": -2}}, sale)
            client.expect(200, "PATCH /api/parts/tea", {"stock": 50}, count)
            client.expect(201, "POST /api/parts", {"id": "gone", "name": "Mate"}, create)
            client.expect(200, "PATCH /api/parts/gone", {"price": 5})
        client = meet(first, second)
        assert [client.get(f"/api/{name}/tea").json["stock"] for name in ["products", "parts"]] == [49, 49]
        assert listed(client) == [("gone", "price", 5, None)]


def test_owners_see_and_dismiss_only_their_own_conflicts() -> None:
    access = {"read": ["owner"], "write": ["owner"]}
    notes = {"fields": {"text": "string", "author": "string"}, "owner": "author", "access": access}
    with serving({"notes": notes}, count=2) as nodes:
        key = user(nodes[0], "ann").expect(201, "POST /api/notes?w=all", {"text": "start"}).json["id"]
        for node in nodes:
            node.settings["cluster"]["join_timeout"] = 0.3
            node.stop()
        for node, request, body in zip(nodes, ["PATCH", "DELETE"], [{"text": "lost"}, None], strict=True):
            with node.running():
                assert user(node, "ann").send(f"{request} /api/notes/{key}", body).status < 300
                node.stop()
        meet(*nodes)
        ann, bob, dismissal = user(nodes[0], "ann"), user(nodes[0], "bob"), {"collection": "notes", "id": key}
        assert [listed(ann), listed(bob)] == [[(key, "text", "lost", None)], []]
        bob.expect(404, "POST /api/_conflicts/dismiss", dismissal)
        ann.expect(204, "POST /api/_conflicts/dismiss", dismissal)
        assert listed(Client(nodes[0], ADMIN)) == []
