"""An import writes nothing if its input has a fault, or if it would lose data. An export asks about hidden values."""

import contextlib
import json
import pathlib
import sqlite3
from collections.abc import Iterator

import pytest
from harness.clients import Client, Record
from harness.importing import command, has, node_with
from harness.nodes import Node
from test_import_faults import FORMS, write

DECLARATIONS = """collections:
  products:
    fields: {name: {type: string, required: true}, price: integer}
  empty:
    fields: {name: string, price: integer, weight: number, tags: set}
  kept:
    history: 1h
    history_size: 1MiB
    fields: {text: string}
  tagged:
    fields: {tags: set}
  votes:
    key: [name]
    fields: {name: string}
"""
PRODUCTS: list[Record] = [{"id": f"p{number:04}", "name": "P", "price": 1} for number in range(3_000)]


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    """A test changes only the collections that no other one reads."""
    with node_with(DECLARATIONS) as (node, _):
        Client(node).load("products", PRODUCTS)
        yield node


def refused(node: Node, *words: object, text: str = "") -> str:
    """The error of an import that has changed nothing."""
    before = node.info()["fingerprint"]
    errors = command(node, "import", *words, text=text, status=1)[1]
    assert node.info()["fingerprint"] == before
    has(errors, "Nothing is changed")
    return errors


def loses(node: Node, cause: str, *words: object, text: str = "") -> str:
    """The same for an import whose dry run lists this loss."""
    output = command(node, "import", *words, "--dry-run", "--json", text=text)[0]
    assert {loss["cause"] for line in output.splitlines() for loss in json.loads(line).get("losses", [])} == {cause}
    errors = refused(node, *words, "--yes", text=text)
    has(errors, "409", "--force")
    return errors


def database(file: pathlib.Path, script: str) -> pathlib.Path:
    with contextlib.closing(sqlite3.connect(file)) as connection:
        connection.executescript(script)
    return file


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("last", [{"id": "p2999", "price": "high"}, {"id": "unknown", "price": 2}], ids=["own", "node"])
def test_a_fault_in_the_last_row_keeps_all_out(node: Node, form: str, last: Record, tmp_path: pathlib.Path) -> None:
    rows: list[Record] = [{"id": row["id"], "price": 2} for row in PRODUCTS[:-1]]
    has(refused(node, write(tmp_path, form, [*rows, last]), "--collection", "products", "--update"), "300")


@pytest.mark.parametrize("options", [["--collection", "empty", "--force"], []], ids=["records", "todos"])
def test_a_pipe_that_is_cut_off_writes_nothing(node: Node, options: list[str]) -> None:
    text = json.dumps([{"extern_id": f"t{number}", "todo": "T", "name": "N"} for number in range(30_000)])
    has(refused(node, *options, text=text[:-20]), "cut off")


@pytest.mark.parametrize("cut", [1, 10, 1_000])
def test_a_database_that_is_cut_off_in_its_last_page_writes_nothing(
    node: Node, cut: int, tmp_path: pathlib.Path
) -> None:
    script = "CREATE TABLE empty (id TEXT, name, price); INSERT INTO empty VALUES ('a', 'A', 1872)"
    file = database(tmp_path / "a.db", script)
    file.write_bytes(file.read_bytes()[:-cut])
    has(command(node, "import", file, "--force", status=1)[1], "cut off")
    assert node.ask("GET", "/api/empty") == []


def test_a_table_that_is_cut_off_in_its_last_cell_needs_force(node: Node) -> None:
    words = ["--collection", "products", "--replace"]
    text = "id,name,price\n" + "".join(f"{row['id']},P,1\n" for row in PRODUCTS[:2_000])
    has(loses(node, "omitted_values", *words, text=text[:-2]), "seems cut off")
    assert "losses" not in json.loads(command(node, "import", *words, "--dry-run", "--json", text=text[:-1])[0])


def test_a_fault_in_a_later_table_keeps_the_first_out(node: Node, tmp_path: pathlib.Path) -> None:
    file = database(tmp_path / "a.db", """
        CREATE TABLE empty (id TEXT PRIMARY KEY, name); INSERT INTO empty VALUES ('a', 'A');
        CREATE TABLE products (id TEXT PRIMARY KEY, name); INSERT INTO products VALUES ('new', NULL)""")
    has(refused(node, file), "Table 'products'")


def test_a_set_without_room_keeps_the_rows_before_it_out(node: Node) -> None:
    Client(node).load("tagged", [{"id": "full", "tags": ["a"]}])
    rows: list[Record] = [{"id": f"r{number}", "tags": []} for number in range(2_000)]
    rows.append({"id": "full", "tags": [str(number) for number in range(7_000)]})
    text = "".join(json.dumps(row) + "\n" for row in rows)
    has(refused(node, "--collection", "tagged", "--update", text=text), "line 2001")


def test_replace_deletes_at_most_half() -> None:
    with node_with(DECLARATIONS) as (node, folder):
        Client(node).load("products", PRODUCTS)
        words = ["--collection", "products", "--replace"]
        changed: list[Record] = [row | {"price": 2} for row in PRODUCTS]
        has(loses(node, "most_records", write(folder, "csv", changed[:1_499]), *words), "1501 of the 3000")
        has(command(node, "import", write(folder, "csv", changed[:1_500]), *words)[0], "updated 1500, deleted 1500")
        has(command(node, "import", write(folder, "csv", changed[:2]), *words, "--force")[0], "deleted 1498")
        body: Record = {"delete": ["p0000", "p0001"]}
        problem = Client(node).expect(409, "POST /admin/import/products", body).json
        assert [loss["cause"] for loss in problem["losses"]] == ["most_records"]
        assert Client(node).expect(200, "POST /admin/import/products", body | {"force": True}).json["deleted"] == 2


def test_an_update_has_to_fit_into_the_history(node: Node, tmp_path: pathlib.Path) -> None:
    def file(letter: str, count: int) -> pathlib.Path:
        return write(tmp_path, "jsonl", [{"id": f"k{number}", "text": letter * 1_000} for number in range(count)])

    words = ["--collection", "kept", "--update"]
    has(command(node, "import", file("a", 2_000), *words)[0], "Created 2000")
    has(command(node, "import", file("a", 2_000), *words)[0], "skipped 2000")
    has(loses(node, "beyond_history", file("b", 2_000), *words), "history_size")
    has(command(node, "import", file("b", 100), *words)[0], "updated 100")


def test_rows_without_ids_go_only_into_an_empty_collection(node: Node) -> None:
    text = "name\nTea\n"
    has(loses(node, "doubled_rows", "--collection", "products", text=text), "--new-ids")
    for options in [["products", "--new-ids"], ["empty"]]:
        assert "losses" not in command(node, "import", "--collection", *options, "--dry-run", "--json", text=text)[0]
    for summary in ["Created 1", "skipped 1"]:
        has(command(node, "import", "--collection", "votes", text=text)[0], summary)


def test_the_route_refuses_rows_without_ids_too() -> None:
    with node_with(DECLARATIONS) as (node, _):
        client, body = Client(node), {"records": [{"name": "Tea"}]}
        for name in ["products", "votes", "votes"]:
            client.expect(200, f"POST /admin/import/{name}", body)
        route = "POST /admin/import/products"
        for status, more in [(409, {}), (200, {"dry_run": True})]:
            losses = client.expect(status, route, body | more).json["losses"]
            assert [loss["cause"] for loss in losses] == ["doubled_rows"]
        assert len(client.get("/api/products").ids) == 1
        assert client.expect(200, route, body | {"force": True}).json["created"] == 1


@pytest.mark.parametrize("numbers, are_row_numbers", [
    ("0 1 2", True), ("1 2 3", True), ("1 1 2", False), ("0 2 3", False), ("1 0 1", False), ("0 0 0", False),
    ("1 02 3", False),
])
def test_only_row_numbers_need_no_heading(node: Node, numbers: str, are_row_numbers: bool) -> None:
    text = ",id,name\n" + "".join(f"{number},{name},A\n" for number, name in zip(numbers.split(), "abc", strict=True))
    output = command(node, "import", "--collection", "empty", "--dry-run", "--json", text=text)[0]
    assert ("column 1" not in output) == are_row_numbers


@pytest.mark.parametrize("text, part", [
    ("id,name,colour\na,A,\nb,B,red\n", "'colour'"), ('{"id": "a"}\n{"id": "b", "colour": 0}\n', "'colour'"),
    ("id,weight\na,1.9\nb,1.10\n", "'1.10'"), ("id,weight\na,12345678901234567891\n", "round"),
    ('{"id": "a", "weight": 9007199254740993}\n', "round"),
])
def test_values_of_a_file_are_not_left_out(node: Node, text: str, part: str) -> None:
    has(loses(node, "omitted_values", "--collection", "empty", text=text), part)


@pytest.mark.parametrize("text", [
    "id,name,colour\na,A,\n", "id,weight\na,3.50\nb,3.5\nc,3.10\nd,3\ne,3.90\n",
    "id,weight\na,9007199254740992\nb,NA\n", "id,weight\na,0.12345678901234567891\n",
])
def test_empty_columns_and_prices_are_no_loss(node: Node, text: str) -> None:
    assert "losses" not in command(node, "import", "--collection", "empty", "--dry-run", "--json", text=text)[0]


@pytest.mark.parametrize("script, part", [
    ("UPDATE empty SET scan = x'00'", "'scan'"), ("UPDATE empty SET name = hex(zeroblob(40000))", "64 KiB"),
    ("UPDATE empty SET name = CAST(x'ff' AS TEXT)", "--encoding"),
    ("CREATE VIRTUAL TABLE pages USING fts4(body); INSERT INTO pages VALUES ('text')", "'pages'"),
])
def test_values_of_a_database_are_not_left_out(node: Node, script: str, part: str, tmp_path: pathlib.Path) -> None:
    start = "CREATE TABLE empty (id TEXT PRIMARY KEY, name, scan BLOB); INSERT INTO empty VALUES ('a', 'A', NULL)"
    file = database(tmp_path / "a.db", start)
    assert "losses" not in command(node, "import", file, "--dry-run", "--json")[0]
    has(loses(node, "omitted_values", database(file, script)), part)


def test_values_of_todos_are_not_left_out(node: Node) -> None:
    has(loses(node, "omitted_values", text="extern_id,todo,owner\na,Milk,Ann\n"), "'owner'")
    has(loses(node, "omitted_values", text="extern_id,todo\na,Milk\na,Tea\n"), "line 3")
    has(command(node, "import", text="extern_id,todo\na,Milk\na,Milk\n")[0], "Created 1 todo, skipped 1")
    has(command(node, "import", "--force", text="extern_id,todo,owner\nb,Tea,Ann\n")[0], "Created 1 todo")


def test_an_export_asks_what_to_do_with_hidden_values(tmp_path: pathlib.Path) -> None:
    with node_with("collections: {people: {fields: {name: string, wage: integer, age: string}}}") as (node, _):
        Client(node).load("people", [{"id": f"a{number}", "name": "x" * 500} for number in range(1_000)])
        Client(node).load("people", [{"id": "z", "name": "Zoe", "wage": 777777, "age": "secret"}])
        lines = command(node, "export", "--collection", "people")[0]
    with node_with("collections: {people: {fields: {name: string, age: integer}}}") as (node, _):
        command(node, "import", "--collection", "people", text=lines)
        assert set(Client(node).expect(409, "GET /admin/export/people").json["hidden_fields"]) == {"wage", "age"}
        backup, file = tmp_path / "backup.db", tmp_path / "out" / "people"
        command(node, "backup", backup)
        file.parent.mkdir()
        for source, words in [(node, []), (None, ["--from", backup])]:
            words = ["export", "--collection", "people", *words]
            for options in [[], [file], ["--format", "csv"]]:
                output, errors = command(source, *words, *options, status=1)
                has(errors, "wage", "age", "--hidden keep", "--hidden omit")
                assert output == "" and not list(file.parent.iterdir())
            has(command(source, *words, "--hidden", "keep")[0], "777777", "secret")
            for form in ["csv", "jsonl"]:
                output = command(source, *words, "--hidden", "omit", "--format", form)[0]
                assert "Zoe" in output and not any(part in output for part in ['"wage"', "secret", "hidden"])
            command(source, *words, "--hidden", "keep", "--format", "csv", status=2)
        has(command(node, "import", "--collection", "people", "--update", text=output)[0], "skipped 1001")
        kept = command(node, "export", "--collection", "people", "--hidden", "keep")[0].replace("Zoe", "Zoë")
        has(loses(node, "omitted_values", "--collection", "people", "--update", text=kept), "hidden values")
