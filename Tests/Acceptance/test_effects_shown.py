"""The warnings that an operator reads before the usual mistakes. test_effects.py draws changes at random."""

import json

import pytest
from harness.clients import Client
from harness.importing import has
from harness.nodes import eventually, executable, start_cluster
from test_apply import ADMIN, CLERK, apply, nodes, operate  # noqa: F401

SALES = {"fields": {"item": "string", "total": "integer"}, "access": {"read": ["clerk"], "write": ["clerk"]}}


@pytest.fixture
def node(nodes):  # noqa: F811
    start_cluster(nodes[:1], executable())
    return nodes[0]


def sell(node, declaration):
    apply(node, {"sales": declaration}, "--yes")
    for number in range(5):
        Client(node, CLERK).expect(201, f"PUT /api/sales/{number}", {"total": number, "item": "tea"})


def effects(node, collections, **views):
    text = json.dumps({"collections": collections, "views": views})
    found = json.loads(operate(node, "apply", "-", "--json", text=text)[0])["effects"]
    return [(each["kind"], each.get("count")) for each in found]


@pytest.mark.parametrize("ttl", ["365d", "never", None])
def test_a_longer_ttl_loses_nothing(node, ttl):
    sell(node, SALES | {"ttl": "1h"})
    assert effects(node, {"sales": SALES | {"ttl": ttl}}) == ([] if ttl else [("refuses", None)])


def test_a_misplaced_ttl_is_announced(node):
    apply(node, {"sales": SALES}, "--yes")
    has(apply(node, {"sales": SALES | {"ttl": "1h"}}), "\n\nWarning: sales: Each record that is written will expire")


def test_a_change_that_stops_the_tills_is_announced(node):
    sell(node, SALES)
    renamed = {"name": {"type": "string", "stored_as": "item"}, "total": "integer"}
    has(apply(node, {"sales": SALES | {"fields": renamed}}), "Warning: sales.item: ", "refused", "has to use name")
    required = SALES["fields"] | {"shop": {"type": "string", "required": True}}
    has(apply(node, {"sales": SALES | {"fields": required}}), "will be refused (stored records without one: 5)")
    bounded = SALES["fields"] | {"total": {"type": "integer", "minimum": 2}}
    assert effects(node, {"sales": SALES | {"fields": bounded}}) == [("refuses", 2)]


def test_a_view_that_shows_guarded_values_is_announced(node):
    sell(node, SALES)
    public = {"sql": "SELECT * FROM sales", "access": {"read": ["public"]}}
    text = json.dumps({"collections": {"sales": SALES}, "views": {"all": public}})
    has(
        operate(node, "apply", "-", "--yes", text=text)[0],
        "all: gives the right to read: [public]",
        "Warning: all: A view shows values of a guarded collection",
        "(stored records of sales: 5)",
        "callers without a token",
    )
    assert effects(node, {"sales": SALES | {"indexes": ["item"]}}, all=public) == []
    assert effects(node, {"sales": SALES | {"fields": SALES["fields"] | {"cost": "integer"}}}, all=public) == [
        ("widens", 5)
    ]
    assert effects(node, {"sales": SALES}, all=public, own=public | {"access": {"read": ["clerk"]}}) == []


@pytest.mark.parametrize(
    ("sql", "widens"),
    [
        ("SELECT item AS id, sum(total) AS total FROM sales GROUP BY item", False),
        ("SELECT s.item AS id, 2 * s.total AS total FROM sales s", False),
        ("SELECT item AS id, sum(total) AS total FROM sales", True),
        ("SELECT item AS id, sum(total) OVER () AS total FROM sales", True),
        ("SELECT a.item AS id, b.total FROM sales a, sales b", True),
    ],
)
def test_a_view_for_owners_is_announced_if_it_reaches_the_records_of_others(node, sql, widens):
    owned = {"sales": SALES | {"owner": "item", "access": {"read": ["owner"]}}}
    apply(node, owned, "--yes")
    view = {"sql": sql, "owner": "id", "access": {"read": ["owner"]}}
    assert effects(node, owned, spending=view) == [("widens", 0)] * widens


def test_an_old_name_brings_its_values_back(node):
    sell(node, SALES | {"history": "1h"})
    bare = {"sales": SALES | {"fields": {"total": "integer"}, "history": "1h"}}
    apply(node, bare, "--yes")
    assert effects(node, {"sales": SALES | {"history": "1h"}}) == [("reveals", 5)]
    apply(node, {}, "--yes")
    assert effects(node, bare) == [("reveals", 5)]
    assert effects(node, {"sales": SALES}) == [("reveals", 5)]
    for history in ["0s", "1m"]:
        assert effects(node, {"sales": SALES | {"history": history}}) == [("reveals", 5), ("loses", None)]
    assert effects(node, {"other": SALES}) == []


def test_a_new_key_counts_the_records_that_share_it_over_many_pages(node):
    apply(node, {"sales": SALES}, "--yes")
    Client(node, ADMIN).load("sales", [{"item": "x" * 1_000, "total": number % 2_990} for number in range(3_000)])
    assert effects(node, {"sales": SALES | {"key": ["total"]}}) == [("refuses", 0), ("refuses", None), ("mismatch", 10)]


def with_field(declaration, name, field):
    return declaration | {"fields": declaration["fields"] | {name: field}}


OWNED = {"fields": {"who": "string", "cost": "string"}, "owner": "who"}
OWNED |= {"access": {"read": ["owner"], "write": ["owner"]}}


@pytest.mark.parametrize(
    ("after", "kinds"),
    [({"write": ["clerk", "buyer"]}, ["widens"]), ({"write": []}, ["refuses"]), ({"stored_as": "other"}, ["widens"])],
)
def test_a_role_that_only_a_field_names_counts_for_an_owner(node, after, kinds):
    apply(node, {"orders": with_field(OWNED, "paid", {"type": "boolean", "write": ["clerk"]})}, "--yes")
    found = effects(node, {"orders": with_field(OWNED, "paid", {"type": "boolean"} | after)})
    assert [kind for kind, _ in found] == kinds


@pytest.mark.parametrize(
    ("end", "is_exposed"), [("GROUP BY who, id", False), ("-- group by who\n", True), ("GROUP BY who IS NULL", True)]
)
def test_a_view_keeps_owners_apart_only_by_a_plain_group(node, end, is_exposed):
    apply(node, {"orders": OWNED}, "--yes")
    sql = f"SELECT id, who, group_concat(cost) AS costs FROM orders {end}"
    found = effects(node, {"orders": OWNED}, sums={"sql": sql, "owner": "who", "access": {"read": ["owner"]}})
    assert (("widens", 0) in found) == is_exposed


def test_other_sql_a_new_counter_and_changed_defaults_are_announced(node):
    before = with_field(SALES, "stock", "counter") | {"history": "1h"}
    before = with_field(before, "state", {"type": "string", "default": "open"})
    sell(node, before)
    Client(node, CLERK).expect(200, "PATCH /api/sales/1", {"stock": {"$add": 1}})
    assert effects(node, {"sales": with_field(before, "total", "counter")}) == [("loses", None)]
    assert effects(node, {"sales": with_field(before, "state", "string")}) == [("mismatch", None)]
    assert effects(node, {"sales": with_field(before, "stock", {"type": "counter", "default": 9})}) == [("mismatch", 5)]
    view = {"sql": "SELECT id FROM sales", "access": {"read": ["clerk"]}}
    operate(node, "apply", "-", "--yes", text=json.dumps({"collections": {"sales": before}, "views": {"ids": view}}))
    assert effects(node, {"sales": before}, ids=view | {"sql": view["sql"] + " WHERE total > 9"}) == [("hides", None)]


def test_a_ttl_is_announced_for_a_collection_that_is_declared_again(node):
    sell(node, SALES)
    apply(node, {}, "--yes")
    has(apply(node, {"sales": SALES | {"ttl": "1h"}}), "sales: has the ttl", "whose life a write shortens: 5")


def test_a_shorter_ttl_needs_force_without_records_while_a_replica_is_away(nodes):  # noqa: F811
    office, north = nodes[:2]
    start_cluster([office, north], executable())
    apply(office, {"sales": SALES | {"ttl": "1h"}}, "--yes")
    assert "--force" not in apply(office, {"sales": SALES | {"ttl": "1m"}})
    north.stop()
    eventually("north is away", lambda: "north: out of reach" in apply(office, {"sales": SALES | {"ttl": "1d"}}))
    has(apply(office, {"sales": SALES | {"ttl": "1m"}}), "add --force")
    assert effects(office, {"sales": SALES | {"ttl": "1d"}}) == []
