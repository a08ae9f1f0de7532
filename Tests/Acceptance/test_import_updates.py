"""An import takes what a patch takes, a node takes its own exports, and R's tables are read."""

import json
import pathlib

import pytest
from harness.clients import Client, cluster
from harness.importing import command, has, node_with, values
from harness.nodes import Node

PRODUCTS = """collections:
  products:
    fields:
      name: {type: string, required: true}
      price: {type: integer, minimum: 0}
      stock: counter
      status: {type: string, enum: [draft, live], default: draft}
  articles:
    key: [code]
    fields: {code: {type: string, required: true}, name: {type: string, required: true}, price: integer}
"""
TEA = {"name": "Tea", "price": 350, "stock": 20, "status": "live"}


def update(node: Node, text: str, *options: str, collection: str = "products", status: int = 0) -> tuple[str, str]:
    return command(node, "import", "--collection", collection, "--update", *options, text=text, status=status)


@pytest.mark.parametrize("text", ["id,price\ntea,370\n", '[{"id": "tea", "price": 370}]'], ids=["csv", "json"])
def test_a_price_list_changes_only_prices(text: str) -> None:
    with node_with(PRODUCTS) as (node, _):
        node.ask("PUT", "/api/products/tea", TEA)
        has(update(node, text, "--dry-run")[0], "update 'tea'")
        assert values(node, "products") == [["tea", "Tea", 350, 20, "live"]]
        assert update(node, text) == ("Created 0 records, updated 1, deleted 0, skipped 0 that changed nothing\n", "")
        assert values(node, "products") == [["tea", "Tea", 370, 20, "live"]]
        has(update(node, text)[0], "skipped 1")


@pytest.mark.parametrize("fault, words", [("new,1", "line 7002, name: "), ("p7000,-1", "line 7002, price: ")])
def test_a_row_that_fits_no_record_stops_the_import_at_its_line(fault: str, words: str) -> None:
    with node_with(PRODUCTS) as (node, _):
        Client(node).load("products", [{"id": f"p{number}", "name": "P"} for number in range(20_000)])
        rows = [fault if number == 7_000 else f"p{number},1" for number in range(20_000)]
        text = "\n".join(["id,price", *rows, ""])
        has(update(node, text, "--dry-run", status=1)[1], words, "Nothing is changed")
        has(update(node, text, status=1)[1], words, "Nothing is changed")
        assert Client(node).get("/api/products?price=1&count=true&limit=1").headers["X-Total-Count"] == "0"
        Client(node).expect(404, "GET /api/products/new")


def test_a_price_list_goes_by_the_key_and_a_fault_keeps_all_of_it_out() -> None:
    with node_with(PRODUCTS) as (node, _):
        node.ask("POST", "/api/articles", {"code": "A1", "name": "Tea", "price": 1})
        _, errors = update(node, "code,price\nA1,2\nB2,3\n", collection="articles", status=1)
        has(errors, "line 3, name: ", "does not exist", "Nothing is changed")
        assert values(node, "articles")[0][1:] == ["A1", "Tea", 1]
        update(node, "code,price\nA1,2\n", collection="articles")
        assert [row[1:] for row in values(node, "articles")] == [["A1", "Tea", 2]]


def test_the_route_takes_partial_rows_but_no_operations() -> None:
    with node_with(PRODUCTS) as (node, _):
        node.ask("PUT", "/api/products/tea", TEA)
        client, route, first = Client(node), "POST /admin/import/products", {"id": "tea", "price": 1}
        for row, field in [
            ({"id": "new", "price": 1}, "name"), ({"id": "tea", "name": None}, "name"),
            ({"id": "tea", "stock": {"$add": 1}}, "stock"), ({"id": "tea", "status": "gone"}, "status"),
            ({"id": "tea", "price": "high"}, "price"), ({"id": "tea", "colour": "red"}, "colour"),
        ]:
            problem = client.expect(422, route, {"update": True, "records": [first, row]}).json
            assert [fault["location"] for fault in problem["errors"]] == [f"body.records[1].{field}"]
        assert values(node, "products") == [["tea", "Tea", 350, 20, "live"]]
        assert client.expect(200, route, {"update": True, "records": [first]}).json["updated"] == 1


OLD = {
    "text": "string", "whole": "integer", "real": "number", "truth": "boolean", "time": "timestamp", "tree": "json",
    "count": "counter", "tags": "set", "kind": "string", "changed": {"type": "timestamp", "auto": "updated"},
}
# Most of the records break most of these rules.
NEW = OLD | {
    "text": {"type": "string", "max_length": 3, "required": True}, "whole": {"type": "integer", "maximum": 0},
    "real": {"type": "number", "minimum": 1}, "count": {"type": "counter", "minimum": 0},
    "kind": {"type": "string", "enum": ["live"]}, "added": {"type": "boolean", "required": True},
    "time": {"type": "timestamp", "required": True}, "tree": {"type": "json", "required": True},
}
RECORDS = {
    "empty": {},
    "blank": {"text": "", "tree": "", "tags": [""], "kind": " "},
    "007": {"text": "007", "whole": 2**63 - 1, "real": 0.1 + 0.2, "truth": False, "tree": "NA", "kind": "NA"},
    "-2": {"text": '=1+2;"a",\r\nb', "whole": -(2**63), "real": -1e-300, "tree": -1.5, "count": -3, "kind": "draft"},
    "ü ": {"text": " Łódź 🛒 ", "real": 1e21, "truth": True, "time": "2026-01-02T03:04:05.678Z", "count": 2**53 + 1,
           "tree": {"a": [1, None, "=x;-y"], "b": None}, "tags": ["a,b", '"', "@c"], "kind": "live"},
}


@pytest.mark.parametrize("form", ["jsonl", "csv", "list"])
def test_a_node_takes_its_own_export_under_stricter_rules(form: str, tmp_path: pathlib.Path) -> None:
    file = tmp_path / "export"
    with cluster(1, {"collections": {"things": {"fields": OLD, "ttl": "30d"}}}) as [node]:
        for key, record in RECORDS.items():
            node.ask("POST", "/api/things", {"id": key, **record})
        node.stop()
        node.settings["collections"]["things"]["fields"] = NEW
        node.start_ready()
        if form == "list":
            file.write_text(Client(node).get("/api/things").text)
        else:
            command(node, "export", file, "--collection", "things", "--format", form)
        before, words = node.ask("GET", "/api/things"), ["import", file, "--collection", "things", "--json"]
        for options in [["--update"], ["--replace"]] + ([] if form == "list" else [[]]):
            result = json.loads(command(node, *words, *options)[0])
            assert result == {"created": 0, "updated": 0, "deleted": 0, "skipped": len(RECORDS)}
            assert node.ask("GET", "/api/things") == before


def test_an_edited_export_may_keep_an_old_value_but_not_spread_it(tmp_path: pathlib.Path) -> None:
    with cluster(1, {"collections": {"products": {"fields": {"status": "string", "price": "integer"}}}}) as [node]:
        node.ask("PUT", "/api/products/mate", {"status": "draft", "price": 1})
        node.ask("PUT", "/api/products/tea", {"status": "live", "price": 1})
        node.stop()
        node.settings["collections"]["products"]["fields"]["status"] = {"type": "string", "enum": ["live"]}
        node.start_ready()
        table, _ = command(node, "export", "--collection", "products", "--format", "csv")
        has(update(node, table.replace(",1\n", ",2\n").replace("live", "draft"), status=1)[1], "line 3, status: ")
        assert values(node, "products") == [["mate", "draft", 1], ["tea", "live", 1]]
        update(node, table.replace(",1\n", ",2\n", 1))
        assert values(node, "products") == [["mate", "draft", 2], ["tea", "live", 1]]


READINGS = "collections:\n  readings:\n    fields: {place: string, degrees: number}\n"


@pytest.mark.parametrize("separator", [",", ";", "\t", " "])
@pytest.mark.parametrize("names", [["1", "2"], ["Mazda RX4", "Fiat"]])
def test_a_table_of_r_has_no_heading_for_its_row_names(separator: str, names: list[str]) -> None:
    lines = [['"place"', '"degrees"'], [f'"{names[0]}"', '"Oslo, S"', "4.5"], [f'"{names[1]}"', '"Bern"', "NA"]]
    text = "".join(separator.join(line) + "\n" for line in lines)
    proposal, notes = command(None, "declare", "-", "--collection", "readings", text=text)
    has(proposal, "column_1: ", "place: string", "degrees: number")
    has(notes, "row names")
    with node_with(READINGS) as (node, _):
        command(node, "import", "--collection", "readings", "--id", "column 1", text=text)
        assert values(node, "readings") == sorted([[names[0], "Oslo, S", 4.5], [names[1], "Bern", None]])


def test_a_table_of_r_may_have_one_column_and_may_be_joined_to_another() -> None:
    with node_with(READINGS) as (node, _):
        command(node, "import", "--collection", "readings", text='"degrees"\n"1",4.5\n"degrees"\n"1",5\n')
        assert [row[1:] for row in values(node, "readings")] == [[None, 4.5], [None, 5]]


@pytest.mark.parametrize("text", ["place,degrees\nOslo,4,5\nBern,3,5\n", '"place","degrees"\n"Oslo",4,5\n"Bern",3\n'])
def test_other_surplus_cells_are_no_row_names(text: str) -> None:
    with node_with(READINGS) as (node, _):
        _, errors = command(node, "import", "--collection", "readings", text=text, status=1)
        has(errors, "line 2: the row has 3 fields", "double quotes", "row names")


def test_an_empty_last_column_of_r_is_not_read_one_column_off() -> None:
    text = '"degrees","place"\n"1",4.5,\n"2",5,\n'
    with node_with(READINGS) as (node, _):
        _, errors = command(node, "import", "--collection", "readings", text=text, status=1)
        has(errors, "line 1: ", "row names", "give it a heading")
        assert values(node, "readings") == []
        command(node, "import", "--collection", "readings", "--header", "1", "--dry-run", text=text)
        command(node, "import", "--collection", "readings", text='"id",' + text)
        assert values(node, "readings") == [["1", None, 4.5], ["2", None, 5]]
        spaced = text.replace(",", " ").replace("4.5", "6")
        command(node, "import", "--collection", "readings", "--update", "--id", "column 1", text=spaced)
        assert values(node, "readings") == [["1", None, 6], ["2", None, 5]]


@pytest.mark.parametrize("text", ["id,degrees\n1,4.5,\n", '"id","degrees"\n"1","4.5",\n'])
def test_rows_that_end_with_a_separator_are_read_with_a_warning(text: str) -> None:
    with node_with(READINGS) as (node, _):
        has(command(node, "import", "--collection", "readings", text=text)[1], "row names", "end the header")
        assert values(node, "readings") == [["1", None, 4.5]]
        _, notes = command(node, "import", "--collection", "readings", text=text.replace("\n", ",\n", 1))
        assert "row names" not in notes
