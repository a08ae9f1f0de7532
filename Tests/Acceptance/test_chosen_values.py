"""`migrate` changes no null, count or end that somebody chose, by whichever way the record has come."""

import contextlib
import json
import pathlib
import sqlite3
from collections.abc import Iterator

import pytest
from harness.clients import Client, Record, cluster
from harness.importing import command, has
from harness.nodes import Node, await_settled
from test_declaration_losses import sql
from test_migrate import apart, declare, end_of, items, migrate, results
from test_owners import moment

PLAIN: Record = {"name": "string", "vat": "integer", "stock": "counter", "tags": "set"}
DEFAULTS: Record = {"vat": 19, "stock": 10, "tags": ["new"]}
FILLING: Record = PLAIN | {name: {"type": PLAIN[name], "default": value} for name, value in DEFAULTS.items()}
EMPTY: Record = {"vat": None, "stock": 0, "tags": []}


def load(node: Node, text: str, *options: str) -> str:
    return command(node, "import", "--collection", "items", *options, text=text)[0]


def lines(*records: Record) -> str:
    return "".join(json.dumps(record) + "\n" for record in records)


def export(node: Node, *options: str) -> str:
    return command(node, "export", "--collection", "items", *options)[0]


def migrated(node: Node) -> dict[str, Record]:
    """The records after the defaults were declared and filled in."""
    if node.settings["collections"]["items"]["fields"] != FILLING:
        declare([node], FILLING)
    migrate(node, "--yes")
    assert migrate(node)["changed"] == 0
    return {each["id"]: {name: each[name] for name in EMPTY} for each in node.ask("GET", "/api/items")}


def taxes(node: Node) -> dict[str, int | None]:
    return {name: each["vat"] for name, each in migrated(node).items()}


@pytest.fixture(params=[PLAIN, FILLING], ids=["later default", "present default"])
def node(request: pytest.FixtureRequest) -> Iterator[Node]:
    with items(request.param) as [node]:
        yield node


def test_an_import_keeps_a_written_null(node: Node, tmp_path: pathlib.Path) -> None:
    load(node, lines({"id": "replace", "vat": None}), "--replace")
    load(node, lines({"id": "lines", "vat": None}, {"id": "unnamed"}))
    load(node, json.dumps([{"id": "array", "vat": None}]))
    load(node, lines({"id": "update", "vat": None}), "--update")
    Client(node).load("items", [{"id": "route", "vat": None}])
    with contextlib.closing(sqlite3.connect(tmp_path / "shop.db")) as database:
        database.executescript(
            "CREATE TABLE items (id TEXT PRIMARY KEY, vat INTEGER); INSERT INTO items VALUES ('sqlite', NULL)"
        )
    command(node, "import", tmp_path / "shop.db")
    assert taxes(node) == dict.fromkeys(["array", "lines", "replace", "route", "sqlite", "update"]) | {"unnamed": 19}


def test_each_write_keeps_what_it_leaves_empty(node: Node) -> None:
    node.ask("POST", "/api/items", {"id": "post", "tags": None, "vat": None, "stock": 0})
    node.ask("PUT", "/api/items/put", EMPTY)
    load(node, lines({"id": "import"} | EMPTY))
    assert migrated(node) == dict.fromkeys(["import", "post", "put"], EMPTY)


def test_an_update_keeps_a_null_that_the_record_has_only_shown() -> None:
    with items(PLAIN) as [node]:
        for name in ["import", "patch", "put", "exported", "table", "sql"]:
            node.ask("PUT", f"/api/items/{name}", {"name": "a"})
        declare([node], FILLING)
        before = node.info()["fingerprint"]
        for text in [export(node), export(node, "--format", "csv")]:
            has(load(node, text, "--update"), "updated 0")
        assert node.info()["fingerprint"] == before
        for summary in ["updated 1", "updated 0"]:
            has(load(node, lines({"id": "import"} | EMPTY), "--update"), summary)
        node.ask("PATCH", "/api/items/patch", EMPTY)
        node.ask("PUT", "/api/items/put", {"name": "a"} | EMPTY)
        for value in ["7", "NULL"]:
            sql(node, f"UPDATE items SET vat = {value} WHERE id = 'sql'")
        expected = dict.fromkeys(["import", "patch", "put"], EMPTY) | dict.fromkeys(["exported", "table"], DEFAULTS)
        assert migrated(node) == expected | {"sql": DEFAULTS | {"vat": None}}


def test_an_update_keeps_a_null_before_there_is_a_default() -> None:
    with items(PLAIN) as [node]:
        node.ask("PUT", "/api/items/a", {})
        for summary in ["updated 1", "updated 0"]:
            has(load(node, lines({"id": "a"} | EMPTY), "--update"), summary)
        assert migrated(node) == {"a": EMPTY}


@pytest.mark.parametrize("fields", [PLAIN, FILLING], ids=["later default", "present default"])
def test_a_record_that_is_put_back_chooses_no_empty_value(fields: Record) -> None:
    with items(PLAIN) as [node]:
        for name in ["edited", "same"]:
            node.ask("PUT", f"/api/items/{name}", {})
        if fields != PLAIN:
            declare([node], fields)
        for name, edit in [("edited", {"name": "a"}), ("same", {})]:
            node.ask("PUT", f"/api/items/{name}", node.ask("GET", f"/api/items/{name}") | edit)
        assert migrated(node) == dict.fromkeys(["edited", "same"], DEFAULTS)


@pytest.mark.parametrize("way", ["unchanged", "other fields", "other collection", "edited", "put"])
def test_a_copy_gets_the_defaults_of_its_original(way: str) -> None:
    origin = "others" if way == "other collection" else "items"
    with cluster(1, {"collections": {origin: {"fields": PLAIN}}}) as [source]:
        source.ask("PUT", f"/api/{origin}/chosen", EMPTY)
        source.ask("PUT", f"/api/{origin}/unset", {})
        source.ask("PUT", f"/api/{origin}/valued", {"vat": 7})
        text = command(source, "export", "--collection", origin)[0]
    records = [json.loads(line) for line in text.splitlines()]
    expected = {"chosen": EMPTY, "unset": DEFAULTS, "valued": DEFAULTS | {"vat": None if way == "edited" else 7}}
    for fields in [PLAIN, FILLING]:
        with items(fields | ({"more": "string"} if way == "other fields" else {})) as [node]:
            if way == "put":
                for record in records:
                    node.ask("PUT", f"/api/items/{record['id']}", record)
            else:
                load(node, lines(*(each | {"name": "a", "vat": None} for each in records)) if way == "edited" else text)
            assert migrated(node) == expected


def test_an_empty_cell_is_a_choice_only_against_a_default() -> None:
    with items(PLAIN) as [node]:
        load(node, "id,vat\nbefore,\ncleared,7\n")
        load(node, "id,vat\ncleared,\n", "--update")
        declare([node], FILLING)
        load(node, "id,vat\nafter,\n")
        load(node, "id,vat\nupdate,\n", "--update")
        assert taxes(node) == {"before": 19, "cleared": None, "after": None, "update": None}


@pytest.mark.parametrize("options", [[], ["--update"], ["--replace"]], ids=["skip", "update", "replace"])
def test_an_export_tells_a_written_null_from_no_value(options: list[str]) -> None:
    with items(PLAIN) as [source]:
        source.ask("PUT", "/api/items/chosen", {"vat": None})
        source.ask("PUT", "/api/items/unset", {})
        text = export(source)
    # With other fields, the lines take another way through the import.
    for fields in [PLAIN, FILLING, PLAIN | {"more": "string"}]:
        with items(fields) as [node]:
            load(node, text, *options)
            assert taxes(node) == {"chosen": None, "unset": 19}


def test_a_new_life_keeps_the_nulls() -> None:
    with items(PLAIN) as [node]:
        for name in ["compacted", "undone"]:
            node.ask("PUT", f"/api/items/{name}", {"vat": None, "tags": []})
            for amount in [1, -1]:
                node.ask("PATCH", f"/api/items/{name}", {"stock": {"$add": amount}})
        node.ask("PUT", "/api/items/unset", {})
        for name in ["compacted", "unset"]:
            command(node, "compact", "--collection", "items", "--id", name)
        then = moment()
        node.ask("DELETE", "/api/items/undone")
        node.ask("POST", "/api/items/undone/undo", {"to": then})
        assert migrated(node) == {"compacted": EMPTY, "undone": EMPTY, "unset": DEFAULTS}


def test_a_rescued_record_keeps_its_null() -> None:
    with items(PLAIN, 2) as (office, shop):
        office.ask("PUT", "/api/items/a", {"vat": 7})
        apart(
            [shop, office], lambda node: node.ask("PATCH", "/api/items/a", {"name": "a", "vat": None}),
            lambda node: command(node, "drop", "--collection", "items", "--yes", "--force"),
        )
        command(shop, "rescued", "restore", "--all")
        assert taxes(shop) == {"a": None}


def test_a_count_gets_no_default_on_top() -> None:
    with items(PLAIN, 2) as (office, shop):
        for name in ["counted", "even", "late", "unset"]:
            office.ask("PUT", f"/api/items/{name}", {})
        for name, amount in [("counted", 40), ("even", 3), ("even", -3)]:
            office.ask("PATCH", f"/api/items/{name}", {"stock": {"$add": amount}})
        declare([office, shop], FILLING)

        def migrate_alone(node: Node) -> None:
            found = results(migrate(node, "--yes"))
            assert found["stock", "counted"] == ["counted", "even"] and found["stock", "deferred"] == ["late", "unset"]

        sale = {"stock": {"$add": 5}, "tags": {"$add": ["own"]}}
        apart([shop, office], lambda node: node.ask("PATCH", "/api/items/late", sale), migrate_alone)
        migrate(office, "--yes")
        await_settled([office, shop])
        assert [[each["stock"], each["tags"]] for each in shop.ask("GET", "/api/items")] == [
            [40, ["new"]], [0, ["new"]], [5, ["own"]], [10, ["new"]],
        ]


@pytest.mark.parametrize("form", ["export", "csv", "list"])
def test_a_copy_keeps_a_chosen_end_and_follows_a_declared_one(form: str) -> None:
    settings = {"collections": {"items": {"fields": {"name": "string"}, "ttl": "1d"}}}
    with cluster(1, settings) as [node]:
        for name in ["plain", "short?ttl=90s", "long?ttl=9d"]:
            node.ask("PUT", f"/api/items/{name}", {})
        ends = [end_of(node, name) for name in ["short", "long"]]
        if form == "list":
            text = json.dumps(node.ask("GET", "/api/items"))
        else:
            text = export(node, *["--format", "csv"] * (form == "csv"))
        command(node, "drop", "--collection", "items", "--yes")
        load(node, text)
        assert migrate(node, "--yes")["changed"] == 0
        declare([node], {"name": "string"}, ttl="never")
        migrate(node, "--yes")
        assert [end_of(node, name) for name in ["plain", "short", "long"]] == [None, *ends]
