"""An update that would set nothing fails, and a dry run finds all faulty rows."""

import contextlib
import json
import pathlib
import re
import sqlite3
from collections.abc import Iterator

import pytest
from harness.clients import Client, Record
from harness.importing import command, has, node_with, values
from harness.nodes import Node

DECLARATIONS = """collections:
  products:
    fields: {name: {type: string, required: true}, price: {type: integer, minimum: 0}}
  articles:
    key: [code]
    fields: {code: string, name: {type: string, required: true}, price: integer}
  posts:
    fields: {title: string, tags: set}
"""
FORMS = ["csv", "tsv", "json", "jsonl", "db"]


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    """No test changes its records."""
    with node_with(DECLARATIONS) as (node, _):
        Client(node).load("products", [{"id": f"p{number}", "name": "P", "price": 1} for number in range(3_000)])
        Client(node).load("articles", [{"id": code, "code": code, "name": "A", "price": 1} for code in "ab"])
        Client(node).load("posts", [{"id": "first", "title": "First"}])
        yield node


def write(folder: pathlib.Path, form: str, rows: list[Record], table: str = "products") -> pathlib.Path:
    file = folder / f"prices.{form}"
    if form == "db":
        with contextlib.closing(sqlite3.connect(file)) as database, database:
            columns = ", ".join(f'"{name}"' + (" TEXT PRIMARY KEY" if name == "id" else "") for name in rows[0])
            database.execute(f"CREATE TABLE {table} ({columns})")
            marks = ", ".join("?" * len(rows[0]))
            database.executemany(f"INSERT INTO {table} VALUES ({marks})", [list(row.values()) for row in rows])
    elif form in ["csv", "tsv"]:
        lines = [list(rows[0]), *(row.values() for row in rows)]
        file.write_text("".join(("," if form == "csv" else "\t").join(map(str, line)) + "\n" for line in lines))
    else:
        file.write_text(json.dumps(rows) if form == "json" else "".join(json.dumps(row) + "\n" for row in rows))
    return file


@pytest.mark.parametrize("form", FORMS)
def test_an_update_that_sets_no_field_fails(node: Node, form: str, tmp_path: pathlib.Path) -> None:
    file = write(tmp_path, form, [{"id": "p1", "Price (EUR)": 370}, {"id": "p2", "Price (EUR)": 700}])
    for options in [["--update"], ["--update", "--dry-run"], ["--replace"]]:
        _, errors = command(node, "import", file, "--collection", "products", *options, status=1)
        has(errors, "sets no field of products", "'Price (EUR)'", "'name', 'price'", "Nothing is changed")


@pytest.mark.parametrize("collection, text", [
    ("posts", "id\nfirst\nnew\n"), ("posts", "id,created_at,Heading (en)\nnew,2026-01-02,Hello\n"),
    ("articles", "code,Price (EUR)\na,370\n"),
])
def test_ids_keys_and_times_are_no_update(node: Node, collection: str, text: str) -> None:
    before = values(node, collection)
    has(command(node, "import", "--collection", collection, "--update", text=text, status=1)[1], "sets no field")
    assert values(node, collection) == before


@pytest.mark.parametrize("option, text, summary", [
    ("--update", '{"id": "first"}\n{"id": "new", "title": "New"}\n', "create 1 record"),
    ("--update", "id,title,Other\nfirst,First,x\n", "skip 1"), ("--replace", "id\nfirst\n", "delete 0"),
])
def test_one_field_is_enough_and_replace_takes_a_list_of_ids(node: Node, option: str, text: str, summary: str) -> None:
    has(command(node, "import", "--collection", "posts", option, "--dry-run", text=text)[0], summary)


@pytest.mark.parametrize("text", ["", "id,price\n"])
def test_an_input_without_records_gets_a_warning(node: Node, text: str) -> None:
    has(command(node, "import", "--collection", "products", "--update", text=text)[1], "The input has no records")


@pytest.mark.parametrize("form", FORMS)
def test_a_dry_run_names_the_first_faulty_rows_and_counts_all(node: Node, form: str, tmp_path: pathlib.Path) -> None:
    rows: list[Record] = [{"id": f"p{number}", "price": 2} for number in range(3_000)]
    # The node finds the first two kinds of faults, and the command the third.
    for index in range(5, 3_000, 10):
        rows[index] |= [{"id": f"p{index}-unknown"}, {"price": -1}, {"price": "high"}][index // 10 % 3]
    if form == "db":
        rows.sort(key=lambda row: str(row["id"]))
    faulty = [index for index, row in enumerate(rows) if row["price"] != 2 or "unknown" in row["id"]]
    words = ["import", write(tmp_path, form, rows), "--collection", "products", "--update", "--dry-run"]
    _, errors = command(node, *words, status=1)
    first = 2 if form in ["csv", "tsv"] else 1
    places = re.findall(r"(?:line|record|row) (\d+), (?:name|price): ", errors)
    assert [int(place) - first for place in places] == faulty[:10]
    has(errors, '-unknown" does not exist', "and 290 more", "faults in 300 rows", "Nothing is changed")


def test_a_dry_run_counts_the_faults_of_keys(node: Node) -> None:
    text = "id,code,price\n,unknown,2\na,other,2\nnew,b,2\n,unknown,3\n"
    _, errors = command(node, "import", "--collection", "articles", "--update", "--dry-run", text=text, status=1)
    has(errors, "line 2, name", "line 3: ", "line 4: ", "line 5: ", "faults in 4 rows", "Nothing is changed")


def test_a_dry_run_reads_on_after_a_wide_row_and_says_where_it_had_to_stop(node: Node) -> None:
    text = "id,price\n" + "".join(f"p{number},2\n" for number in range(200)) + 'p200,3,70\np201,x\np202,"2\np203,x\n'
    _, errors = command(node, "import", "--collection", "products", "--update", "--dry-run", text=text, status=1)
    has(errors, "line 202: ", "line 203, price", "line 204: ", "faults in 2 rows before that", "not check the rest")


def test_a_dry_run_counts_faulty_todos(node: Node) -> None:
    _, errors = command(node, "import", "--dry-run", text="extern_id,todo\na,Milk\nb,\nc,Tea\nd,\n", status=1)
    has(errors, "line 3, todo", "line 5, todo", "faults in 2 rows", "Nothing is changed")


@pytest.mark.parametrize("cell", ["red", '"red,green"', "5"])
def test_the_fault_of_a_set_shows_a_cell_that_works(node: Node, cell: str) -> None:
    words = ["import", "--collection", "posts", "--dry-run"]
    _, errors = command(node, *words, text=f"id,tags\nnew,{cell}\n", status=1)
    [shown] = re.findall(r"has that cell as (\S+)", errors)
    has(command(node, *words, text=f"id,tags\nnew,{shown}\n")[0], "create 1 record")
