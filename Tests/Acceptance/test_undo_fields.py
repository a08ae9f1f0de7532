"""An undo says when it takes increments back, and `--field` confines it to some fields."""

import json

import pytest
from harness.clients import Client
from harness.importing import command, has, values
from test_owners import moment
from test_rights import ADMIN, serving, user
from test_undo import TEA, bring_back, compact, products


def undo(node, to, *options, status=0):
    return command(node, "undo", "--collection", "products", "--to", to, *options, status=status)


def test_a_wrong_price_list_is_undone_without_the_sales():
    with products(1) as [node]:
        for name in ["chai", "gone", "mate"]:
            node.ask("PUT", f"/api/products/{name}", {"stock": 100})
        then = moment()
        node.ask("PATCH", TEA, {"name": "Green", "price": 9, "stock": {"$add": -3}, "tags": ["sale"]})
        node.ask("PATCH", "/api/products/chai", {"stock": {"$add": -2}})
        node.ask("PATCH", "/api/products/mate", {"price": 9, "stock": 50})
        node.ask("DELETE", "/api/products/gone")
        node.ask("PUT", "/api/products/new", {"price": 9})
        has(undo(node, then)[0], "increments of stock in 2 records", "+5", "--field")
        counted = json.loads(undo(node, then, "--json")[0])["increments"]
        assert counted == [{"field": "stock", "records": 2, "change": 5}]
        compact(node, "chai")
        has(undo(node, then, "--field", "stock")[0], "increments of stock in 2 records")
        before = node.info()["fingerprint"]
        planned = undo(node, then, "--field", "price", "--field", "tags")[0]
        has(planned, "change 2 records: 'mate', 'tea'")
        assert "increments" not in planned and "delete" not in planned and node.info()["fingerprint"] == before
        undo(node, then, "--field", "price", "--field", "tags", "--yes")
        assert [row[:5] for row in values(node, "products")] == [
            ["chai", None, None, 98, []], ["mate", None, None, 50, []], ["new", None, 9, 0, []],
            ["tea", "Green", 1, 97, []],
        ]
        has(undo(node, then, "--field", "price", "--field", "tags")[0], "change 0 records")
        has(undo(node, then, "--yes")[0], "increments of stock in 2 records", "--field")


def test_fields_have_to_be_declared():
    with products(1) as [node]:
        then = moment()
        node.ask("PATCH", TEA, {"price": 2})
        has(undo(node, then, "--field", "price", "--field", "prize", "--yes", status=1)[1], "no field 'prize'", "price")
        for path in [f"{TEA}/undo", "/admin/collections/products/undo"]:
            for fields in [["prize"], ["id"], ["expires_at"], [], None, "price", [1]]:
                has(Client(node).expect(422, f"POST {path}", {"to": then, "fields": fields}).text, "body.fields")
        assert node.ask("GET", TEA)["price"] == 2


def test_the_undo_of_a_record_takes_fields():
    with products(1) as [node]:
        then, [first] = moment(), node.ask("GET", f"{TEA}/history")
        for target in [{"to": then}, {"version": first["version"]}]:
            edited = node.ask("PATCH", f"{TEA}?ttl=1h", {"price": 9, "stock": {"$add": -1}})
            assert node.ask("POST", f"{TEA}/undo", target | {"fields": ["price"]}) == edited | {"price": 1}
        body = {"to": then, "fields": ["price"]}
        new = node.ask("PUT", "/api/products/new", {"price": 9})
        assert node.ask("POST", "/api/products/new/undo", body) == new
        for price in [1, 5]:
            assert Client(node).expect(200, f"POST {TEA}/undo", body, {"Idempotency-Key": "k"}).json["price"] == price
            node.ask("PATCH", TEA, {"price": 5})
        node.ask("DELETE", TEA)
        for target in [{"to": then}, {"version": first["version"]}]:
            assert node.ask("POST", f"{TEA}/undo", target | {"fields": ["price"]}) is None
        Client(node).expect(404, f"GET {TEA}")


def test_fields_give_a_user_no_further_right():
    fields = {"author": "string", "text": "string", "paid": {"type": "boolean", "write": ["staff"]}}
    notes = {"fields": fields, "owner": "author", "history": "1h", "access": {"read": ["owner"], "write": ["owner"]}}
    with serving({"notes": notes}) as [node]:
        ann, admin, path = user(node, "ann"), Client(node, ADMIN), "/api/notes/ann:1"
        admin.expect(201, f"PUT {path}", {"author": "ann", "text": "a", "paid": True})
        then = moment()
        admin.expect(200, f"PATCH {path}", {"text": "b", "paid": False})
        ann.expect(403, f"POST {path}/undo", {"to": then, "fields": ["paid"]})
        user(node, "ben").expect(404, f"POST {path}/undo", {"to": then, "fields": ["text"]})
        found = ann.expect(200, f"POST {path}/undo", {"to": then, "fields": ["text"]}).json
        assert (found["text"], found["paid"]) == ("a", False)


def outage(nodes, steps):
    """Each step is a node and its patch of tea, made while no other node runs. `None` takes the returned time."""
    for node in nodes:
        node.stop()
    for step in steps:
        if step is None:
            then = moment()
            continue
        node, body = step
        node.start_ready()
        node.ask("PATCH", TEA, body)
        node.stop()
    bring_back(nodes, *nodes)
    return then


SALE = {"stock": {"$add": -1}}


def test_prices_are_undone_after_an_outage_of_two_shops():
    with products(3) as nodes:
        office, north, south = nodes
        sales = [(north, SALE), (south, SALE)]
        then = outage(nodes, [(office, {"price": 2}), *sales, None, (office, {"price": 9}), *sales])
        for options in [[], ["--field", "stock"], ["--field", "price", "--field", "stock"]]:
            has(undo(office, then, *options, "--yes", status=1)[1], "cannot tell")
        has(undo(north, then, "--field", "price", "--yes", status=1)[1], f"try {office.name}")
        assert north.ask("POST", f"{TEA}/undo", {"to": then, "fields": ["name"]})["name"] == "Tea"
        undo(office, then, "--field", "price", "--yes")
        assert [office.ask("GET", TEA)[name] for name in ["price", "stock"]] == [2, 96]
        office.ask("PATCH", TEA, {"price": 7})
        assert office.ask("POST", f"{TEA}/undo", {"to": then, "fields": ["price"]})["price"] == 2


@pytest.mark.parametrize("later", [
    ["shop 6"], ["office 9", "shop sale"], ["shop 6", "office 9", "shop sale"], ["shop 9", "office 9"],
], ids=["replaced", "lost", "replaced and lost", "replaced by the same value"])
def test_a_price_that_only_a_shop_has_seen_is_not_guessed(later):
    with products(2) as nodes:
        named = dict(zip(["office", "shop"], nodes, strict=True))
        steps = [(named[who], SALE if what == "sale" else {"price": int(what)}) for who, what in map(str.split, later)]
        then = outage(nodes, [(named["shop"], {"price": 5}), None, *steps])
        body = {"to": then, "fields": ["price"]}
        has(Client(named["office"]).expect(410, f"POST {TEA}/undo", body).text, named["shop"].name)
        assert named["shop"].ask("POST", f"{TEA}/undo", body)["price"] == 5


def test_a_conflict_in_another_field_hinders_no_undo_of_a_price():
    with products(2) as [office, branch]:
        steps = [(branch, {"name": "A"}), None, (branch, {"name": "B"}), (office, {"name": "C", "price": 9})]
        then = outage([office, branch], steps)
        Client(office).expect(410, f"POST {TEA}/undo", {"to": then, "fields": ["name"]})
        found = office.ask("POST", f"{TEA}/undo", {"to": then, "fields": ["price"]})
        assert (found["name"], found["price"]) == ("C", 1)
