"""Runs `declare` and `import` against a real node: databases, dry runs, the question of --replace, and large files."""

import contextlib
import json
import os
import pathlib
import pty
import sqlite3
import subprocess
import sys
import tempfile

import pytest
from harness.clients import Client, same
from harness.importing import command, has, node_with, values
from harness.nodes import PATIENCE_SECONDS, eventually, executable, require, run

SHOP = """
    CREATE TABLE "Order Lines" (
        OrderId INTEGER NOT NULL REFERENCES orders, sku TEXT NOT NULL, price NUMERIC CHECK (price > 0),
        PRIMARY KEY (OrderId, sku));
    CREATE TABLE orders (id INTEGER PRIMARY KEY, email TEXT NOT NULL UNIQUE, paid BOOLEAN, scan BLOB, created_at);
    CREATE INDEX by_state ON orders (paid, id);
    CREATE INDEX by_domain ON orders (lower(email));
    CREATE TABLE members (note, "weight kg" REAL);
    CREATE TABLE unused (code TEXT PRIMARY KEY, n INT) WITHOUT ROWID;
    CREATE VIEW paid AS SELECT * FROM orders WHERE paid;
    INSERT INTO orders VALUES (1, 'a@b.c', 1, x'00', '2026-01-02 03:04:05'), (2, 'd@e.f', 0, NULL, '2026-01-03');
    INSERT INTO "Order Lines" VALUES (1, 'a:b', 3.3), (2, 'tea', 5);
    INSERT INTO members VALUES ('007', 0.1 + 0.2), (x'ff', NULL);
"""
SHOP_YAML = """collections:
  order_lines:  # 'Order Lines'
    search: [sku]
    fields:
      OrderId: {type: string, required: true, references: orders}
      sku: {type: string, required: true}
      price: number
    indexes: [[OrderId, sku]]
  members_2:  # 'members'
    search: [note]
    fields:
      note: string
      weight_kg: number  # 'weight kg'
  orders:
    search: [email]
    fields:
      email: {type: string, required: true}
      paid: boolean
    indexes: [[paid, id], [email]]
  unused:
    fields:
      code: string
      "n": integer
    indexes: [[code]]
"""
ITEMS = "collections: {items: {fields: {name: {type: string, required: TRUE}, n: integer, tree: json}}}"
# A child begins with the peak of its parent, and that of pytest would hide the command's own.
PRINT_PEAK = """
import resource, subprocess, sys
subprocess.run(sys.argv[1:], stdout=subprocess.DEVNULL, check=True)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)
"""


def test_a_database_is_declared_and_imported() -> None:
    with tempfile.TemporaryDirectory(prefix="acs-files-") as name:
        file = pathlib.Path(name, "shop.db")
        with contextlib.closing(sqlite3.connect(file)) as database:
            database.executescript("PRAGMA journal_mode = WAL;" + SHOP)
        before = file.read_bytes()
        declarations, notes = command(None, "declare", file)
        same(declarations, SHOP_YAML, "the declarations")
        has(notes, "unique constraint on 'email'", "Left out 'scan'", "index 'by_domain'", "view 'paid'", "rowids")
        has(notes, "references the ids of orders", "CHECK", "Left out 1 value of 'note', the first in row 2")
        with node_with(declarations) as (node, _):
            output = command(node, "import", file, "--force")[0]
            has(output, "order_lines: Created 2 records", "unused: Created 0 records")
            same(values(node, "order_lines"), [["1:a%3Ab", "1", "a:b", 3.3], ["2:tea", "2", "tea", 5]], "the lines")
            same(values(node, "members_2"), [["0000000001", "007", 0.1 + 0.2], ["0000000002", None, None]], "members")
            same(values(node, "orders"), [["1", "a@b.c", True], ["2", "d@e.f", False]], "the orders")
            same(Client(node).get("/api/orders/1").json["created_at"], "2026-01-02T03:04:05.000Z", "the time")
            output = command(node, "import", file, "--replace", "--force", "--json")[0]
            again = [json.loads(line) for line in output.splitlines()]
            same([each["skipped"] for each in again], [2, 2, 2, 0], "the equal records of a second import")
            has(command(node, "import", file, "--collection", "orders", "--force")[0], "Created 0 records, skipped 2")
            has(command(None, "declare", node.database, status=1)[1], "only a backup carries declarations")
            has(command(node, "import", node.database, status=1)[1], "export --from")
        with node_with("collections: {order_lines: {fields: {sku: string}}}") as (node, _):
            has(command(node, "import", file, status=1)[1], "declares no collection 'members_2'")
            same(values(node, "order_lines"), [], "the records after a refusal")
        same((file.read_bytes(), os.listdir(name)), (before, ["shop.db"]), "the database after all that")


def test_a_dry_run_tells_what_the_import_does_and_the_node_logs_that() -> None:
    with node_with(ITEMS) as (node, _):
        rows = "".join(f"k{number},x,{number}\n" for number in range(2_500))
        command(node, "import", "--collection", "items", text="id,name,n\n" + rows)
        fingerprint = node.info()["fingerprint"]
        arguments, text = ["import", "--collection", "items", "--replace"], "id,name,n\nk0,x,0\nk1,y,1\nnew,z,\n"
        told = command(node, *arguments, "--dry-run", text=text)[0]
        has(told, "Would create 1 record, update 1, delete 2498, skip 1", "create 'new'", "update 'k1'", "delete 'k10'")
        foreseen = json.loads(command(node, *arguments, "--dry-run", "--json", text=text)[0])
        todos = "extern_id,todo\na,x\na,y\n"
        has(command(node, "import", "--dry-run", text=todos)[0], "Would create 1 todo, skip 1")
        same(node.info()["fingerprint"], fingerprint, "the fingerprint after dry runs")
        done = json.loads(command(node, *arguments, "--force", "--json", text=text)[0])
        same({**done, "dry_run": True}, foreseen, "the counts of the import")
        has(command(node, *arguments, text="id,name\nk0,\n", status=1)[1], "line 2, name: the value is empty")
        for _ in range(2):
            command(node, "import", "--force", text=todos)

        def logged() -> list[str]:
            return [line for line in node.log.read_text().splitlines() if "import.created" in line]

        eventually("the log has four imports", lambda: len(logged()) >= 4)
        first, second, third, fourth = logged()
        has(first, "collection=items", "import.created=2500")
        has(second, "import.created=1", "import.updated=1", "import.deleted=2498", "import.skipped=1")
        has(third, "collection=todos", "import.created=1")
        has(fourth, "collection=todos", "import.skipped=1")


def test_replace_refuses_on_a_terminal_too() -> None:
    with node_with(ITEMS) as (node, folder):
        file = folder / "items.csv"

        def replace(ids: str, answer: str, *options: str) -> tuple[int, str, str]:
            """The status, what the terminal shows, and the ids afterwards."""
            file.write_text("id,name\n" + "".join(f"{each},x\n" for each in ids))
            words = [executable(), "import", str(file), "--collection", "items", "--replace", "--url", node.url]
            ours, theirs = pty.openpty()
            try:
                os.write(ours, answer.encode() + b"\n")
                streams = {"stdin": theirs, "stdout": theirs, "stderr": theirs}
                status = subprocess.run([*words, *options], timeout=PATIENCE_SECONDS, **streams).returncode
            finally:
                os.close(theirs)
            shown = b""
            with contextlib.suppress(OSError), open(ours, "rb", buffering=0) as terminal:
                while piece := terminal.read(4096):
                    shown += piece
            return status, shown.decode(), "".join(Client(node).get("/api/items").ids)

        for ids, answer, options, status, tells, after in [
            ("abcd", "n", [], 0, False, "abcd"),
            ("az", "", [], 1, True, "abcd"),
            ("abxy", "n", [], 0, False, "abxy"),
            ("az", "y", ["--yes"], 1, True, "abxy"),
            ("az", "n", ["--force"], 0, True, "az"),
        ]:
            found = replace(ids, answer, *options)
            same((found[0], "delete 3 of the 4 records" in found[1], found[2]), (status, tells, after), found[1])


def test_the_deepest_and_the_largest_records_are_imported() -> None:
    names = [f"f{number}" for number in range(128)]
    wide = json.dumps({"collections": {"wide": {"fields": dict.fromkeys(names, "string")}}})
    with node_with(ITEMS) as (node, _):
        tree = "[" * 63 + "5" + "]" * 63
        command(node, "import", "--collection", "items", text=f'{{"id": 1, "name": "x", "tree": {tree}}}')
        same(values(node, "items"), [["1", "x", None, json.loads(tree)]], "the deep record")
        put = Client(node).expect(201, "PUT /api/items/2", {"name": "x", "tree": json.loads(tree)}).text
        lines = command(node, "export", "--collection", "items")[0]
        Client(node).expect(204, "DELETE /api/items/2")
        command(node, "import", "--collection", "items", text=lines)
        same(Client(node).get("/api/items/2").text, put, "the deep record of an export")
    with node_with(wide) as (node, _):
        client = Client(node)
        for half in [names[:64], names[64:]]:
            client.send("PATCH /api/wide/a?create=true", dict.fromkeys(half, "x" * 65_536))
        line = command(node, "export", "--collection", "wide")[0]
        require(len(line) > 8 << 20, "the record is not full")
        client.expect(204, "DELETE /api/wide/a")
        for summary in ["Created 1 record, skipped 0", "Created 0 records, skipped 1"]:
            has(command(node, "import", "--collection", "wide", text=line)[0], summary)
        require(command(node, "export", "--collection", "wide")[0] == line, "the record has changed")


def test_a_large_wrapper_comes_through_a_pipe_in_its_order() -> None:
    rows = [{"n": number, "text": "x" * 600} for number in range(5_000)]
    text = json.dumps({"others": rows, "total": 1, "items": rows, "next": None})
    declarations, notes = command(None, "declare", "--collection", "items", text=text)
    has(notes, "ignored 'others', 'total', 'next'")
    with node_with(declarations) as (node, _):
        command(node, "import", "--collection", "items", text=text)
        same([record[1] for record in values(node, "items")], list(range(5_000)), "the order of the records")


@pytest.mark.measured
def test_a_file_ten_times_as_large_takes_no_more_memory() -> None:
    """The ids are long, so that few rows show it if a command keeps them."""
    with tempfile.TemporaryDirectory(prefix="acs-files-") as name:
        peaks = []
        for count in [8_000, 80_000]:
            file = pathlib.Path(name, "items.csv")
            with file.open("w") as lines:
                lines.write("id\n")
                lines.writelines(f"{number:0>200}\n" for number in range(count))
            peaks.append(int(run(sys.executable, "-c", PRINT_PEAK, executable(), "declare", file)) >> 10)
        require(peaks[1] < peaks[0] + 10, f"the peaks are {peaks} MiB")
