"""Runs the commands `records`, `export --format csv`, `import` and `check-config` against real nodes."""

import csv
import io
import json
import subprocess

from harness.clients import Client, Record, cluster, same
from harness.nodes import PATIENCE_SECONDS, Node, executable, require

COLLECTION: Record = {
    "fields": {
        "name": "string", "price": "integer", "weight": "number", "live": "boolean", "added": "timestamp",
        "details": "json", "tags": "set", "stock": "counter", "changed": {"type": "timestamp", "auto": "updated"},
    },
    "ttl": "never",
}
DECLARATIONS: Record = {
    "collections": {name: COLLECTION for name in ["products", "copy", "saved"]},
    "views": {"dear": {"sql": "SELECT id, 2 * price AS twice FROM products WHERE price > 1098"}},
}
FORMULAS = ["=1+1", "+49 30", "-x", "@SUM(A1)", "\t=1", "\n=1", "  =1", "'=1", "''+1", "＝1", '=HYPERLINK("a","b")']
TEXTS = [*FORMULAS, "", " ", "'", "'quoted'", "O'Brien", 'a,"b";c', "two\nlines", "007", "null", "a=b", " 東 ", None]
DETAILS = [{"a": [1, "=2", None]}, "=text", "", "7", -7, True, [], None]


def command(node: Node, *arguments: object, text: str = "", status: int = 0) -> tuple[str, str]:
    """The two outputs of a command, with their line ends as they are."""
    words = [executable(), *map(str, arguments)]
    environment = {"AUTO_CLUSTER_SYNC_URL": node.url}
    result = subprocess.run(words, input=text.encode(), capture_output=True, env=environment, timeout=PATIENCE_SECONDS)
    require(result.returncode == status, f"{words[1:]} ended with {result.returncode}: {result.stderr.decode()}")
    return result.stdout.decode(), result.stderr.decode()


def test_records_lists_gets_puts_and_deletes() -> None:
    with cluster(1, DECLARATIONS) as [node]:
        client = Client(node)

        def lines(*arguments: str) -> list[Record]:
            return [json.loads(line) for line in command(node, "records", *arguments, "--json")[0].splitlines()]

        client.load("products", [{"id": f"p{number:04}", "price": number} for number in range(1_100)])
        command(node, "records", "put", "products", "a/b c?", '{"name": "Grüner Tee & \\u001b[2J", "tags": ["x"]}')
        command(node, "records", "put", "products", "mate", text='{"name": "Mate"}')
        same(lines("get", "products", "a/b c?"), [client.get("/api/products/a%2Fb%20c%3F").json], "one record")
        same(lines("list", "products"), client.get("/api/products").json, "a list of two pages")
        same(len(lines("list", "products", "--limit", "1001")), 1_001, "the length of a limited list")
        same([each["id"] for each in lines("list", "products", "q=gruner &", "tags:has=x")], ["a/b c?"], "a search")
        same(lines("list", "products", "total=sum:price", "price:lt=4"), [{"sum_price": 6}], "a total")
        same(lines("list", "dear"), [{"id": "p1099", "twice": 2_198}], "a view")
        for arguments in [["list", "products", "q=tee"], ["get", "products", "a/b c?"]]:
            table = command(node, "records", *arguments)[0]
            require("Grüner Tee" in table and "\x1b" not in table, f"the table is {table!r}")
        for status, arguments, cause in [
            (1, ["get", "products", "none"], "not found"),
            (1, ["list", "products", "prize=1"], "prize"),
            (2, ["list", "products", "tea"], "expected name=value"),
            (1, ["put", "products", "mate", '{"price": "x"}'], "price"),
            (1, ["put", "products", "mate", "{"], "JSON"),
            (1, ["rm", "products", "none", "mate", "a/b c?"], "no such record in products: none"),
        ]:
            complaint = command(node, "records", *arguments, status=status)[1]
            require(cause in complaint, f"{arguments} says {complaint}")
        same(client.get("/api/products?name:null=false").ids, [], "the records after rm")


def test_a_table_comes_back_as_it_was() -> None:
    with cluster(1, DECLARATIONS) as [node]:
        client, file = Client(node), node.log.with_name("products.csv")
        for number, text in enumerate(TEXTS):
            record = {
                "id": f"={number:02}", "name": text, "price": -number, "weight": -1.25 * number, "live": number % 2 > 0,
                "added": "2026-01-02T03:04:05.678Z", "details": DETAILS[number % len(DETAILS)], "stock": number,
                "tags": ["=a", "b,c"][: number % 3],
            }
            client.expect(201, "POST /api/products" + "?ttl=1h" * (number % 2), record)
        client.expect(201, "PUT /api/products/empty", {})
        records = client.get("/api/products").json

        command(node, "export", file, "--collection", "products", "--format", "csv")
        table = file.read_bytes().decode()
        same(client.get("/api/products?format=csv").text, table, "the table of the list")
        backup = node.log.with_name("backup.db")
        command(node, "backup", backup)
        from_backup = command(node, "export", "--from", backup, "--collection", "products", "--format", "csv")[0]
        same(from_backup, table, "the table of a backup")
        require(table.startswith("\ufeff") and table.endswith("\r\n"), "the table lacks its mark or its line end")
        rows = list(csv.reader(io.StringIO(table[1:], newline="")))
        same(rows[0], list(records[0]), "the headings")
        cells = [(f"'={number:02}", "'" * (text in FORMULAS) + (text or "")) for number, text in enumerate(TEXTS)]
        same([(row[0], row[2]) for row in rows[1:-1]], cells, "the ids and the texts")

        command(node, "import", file, "--collection", "copy")
        for found, expected in zip(client.get("/api/copy").json, records, strict=True):
            same(found, expected, "an imported record")
        fingerprint = node.info()["fingerprint"]
        command(node, "import", file, "--collection", "products", "--replace")
        same(node.info()["fingerprint"], fingerprint, "the fingerprint after an import of the same table")

        # A spreadsheet saves quotes only where a cell needs them.
        saved = io.StringIO()
        csv.writer(saved).writerows(rows[: len(FORMULAS) + 1])
        command(node, "import", "--collection", "saved", text=saved.getvalue())
        same([each["name"] for each in client.get("/api/saved").json], FORMULAS, "the texts of a saved table")
        command(node, "import", "--collection", "saved", text="id,name\nown,'=1\n")
        same(client.get("/api/saved/own").json["name"], "'=1", "a text of another table")


def test_todos_come_back_from_a_table() -> None:
    with cluster(1, {}) as [node]:
        client = Client(node)
        client.expect(201, "POST /todos", {"extern_id": "-a", "todo": '=1, "two"', "completed": True})
        before, table = command(node, "export")[0], command(node, "export", "--format", "csv")[0]
        require('"\'-a","\'=1, ""two""",true,' in table, f"the table is {table!r}")
        client.expect(204, "DELETE /todos/by-extern-id/-a")
        command(node, "import", text=table)
        same(command(node, "export")[0], before, "the todos")

        file = node.log.with_name("todos.CSV")
        require("--format csv" in command(node, "export", file)[1], "a name in .csv gets no hint")
        same(file.read_text(), before, "the file without the flag")
        same(command(node, "export", file.with_stem("more"), "--format", "jsonl")[1], "", "the hint with the flag")


def test_check_config_names_faults_of_views() -> None:
    with cluster(1, {}) as [node]:
        file = node.log.with_name("views.yaml")
        start = "collections: {products: {fields: {name: string}}}\nviews:\n"
        file.write_text(start + "  good: {sql: SELECT id FROM products}\n")
        command(node, "check-config", file)
        faults = {
            "SELECT id, prize FROM products": "no such column: prize",
            "SELEC id FROM products": "syntax error",
            "SELECT name FROM products": "expected a column id",
            "SELECT id FROM todos": "no such table: todos",
        }
        file.write_text(start + "".join(f'  v{number}: {{sql: "{sql}"}}\n' for number, sql in enumerate(faults)))
        lines = command(node, "check-config", file, status=2)[1].splitlines()
        for number, cause in enumerate(faults.values()):
            place = f"views.v{number}.sql (line {number + 3})"
            require(any(place in line and cause in line for line in lines), f"no line has {place} and {cause}: {lines}")
