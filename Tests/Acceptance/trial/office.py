"""The work of the office, as docs/sites.md describes it."""

import json
import random
import re
import subprocess
import sys
import time

from harness.clients import Record, same
from harness.files import query
from harness.importing import has
from harness.manual import blocks
from harness.nodes import require, run

from .cashier import PRODUCTS
from .machine import WORK, Machine
from .notes import FIRST_STOCK, Books, Ledger, Notes

DECLARATIONS = WORK / "collections.yaml"
CURRENCY = "EUR"
SHELVES = {product: number for number, product in enumerate(PRODUCTS, 1)}
READING_FIELDS = {"at": "timestamp", **dict.fromkeys(["power", "wind", "expected_power", "direction"], "number")}
# The office stays open for so long if a run of its nightly job has to wait.
JOB_SECONDS = 20
# Gives the manual's job its token.
PRELUDE = """
import os, sys
os.environ.update(API_TOKEN=sys.stdin.read(), no_proxy="*")
"""


def write_declarations(added: list[tuple[str, str]], is_revised: bool) -> None:
    """`added` has a collection and a name for each further field. It comes first, so the nodes rebuild the table.

    The revision changes a type and adds a default.
    """
    shelf = {"shelf": "integer" if is_revised else "string"}
    currency = {"currency": {"type": "string", "default": CURRENCY}} if is_revised else {}
    collections = {
        "products": {"fields": {"price": "integer", "stock": "counter", **shelf}, "history": "7d"},
        "sales": {"fields": {"receipt": "string", **currency}, "history": "7d"},
        "readings": {"fields": READING_FIELDS},
    }
    for name, field in added:
        collections[name]["fields"] = {field: "string"} | collections[name]["fields"]
        collections[name]["indexes"] = [[field]]
    lines = [f"  {name}: {json.dumps(declaration)}\n" for name, declaration in collections.items()]
    DECLARATIONS.write_text("collections:\n" + "".join(lines))


def ledger_of(records: dict[str, list[Record]]) -> Ledger:
    receipts = [sale["receipt"] for sale in records["sales"]]
    return Ledger(receipts, {product["id"]: product["stock"] for product in records["products"]})


class Office:
    def __init__(self, machine: Machine, notes: Notes, chance: random.Random) -> None:
        self.machine = machine
        self.notes = notes
        self.chance = chance
        self.added: list[tuple[str, str]] = []
        self.prices: dict[str, int | None] = dict.fromkeys(PRODUCTS)
        self.is_revised = False
        self.migrated_counts = {"products": 0, "sales": 0}

    def command(self, *words: object, text: str = "", statuses: tuple[int, ...] = (0,)) -> str:
        self.machine.await_state("ready", path="/health/ready")
        with self.machine.inside():
            return run(*self.machine.admin_command(*words), text=text, statuses=statuses)

    def import_products(self) -> None:
        rows = "".join(f"{product},{FIRST_STOCK},{shelf}\n" for product, shelf in SHELVES.items())
        self.command("import", "--collection", "products", text="id,stock,shelf\n" + rows)

    def import_prices(self) -> None:
        self.prices = {product: (price or 0) + self.chance.randint(1, 999) for product, price in self.prices.items()}
        rows = "".join(f"{product},{price}\n" for product, price in self.prices.items())
        self.command("import", "--collection", "products", "--update", text="id,price\n" + rows)

    def add_field(self, collection: str) -> None:
        self.added.append((collection, f"note{len(self.added)}"))
        self.apply()

    def revise(self) -> None:
        self.is_revised = True
        self.apply()

    def apply(self) -> None:
        write_declarations(self.added, self.is_revised)
        has(self.command("apply", DECLARATIONS, "--yes"), "Applied")

    def migrate(self) -> None:
        """Status 1 means that records may be left, as on a till that is away. A later run gets those."""
        for name in self.migrated_counts:
            result = json.loads(self.command("migrate", "--collection", name, "--yes", "--json", statuses=(0, 1)))
            same(result["unconvertible"], 0, f"the values of {name} that cannot be converted")
            self.migrated_counts[name] += result["changed"]
            print(f"It changes {result['changed']} {name}")

    def is_migrated(self, records: dict[str, list[Record]]) -> bool:
        has_default = all(sale.get("currency") == CURRENCY for sale in records["sales"])
        return has_default and {record["id"]: record["shelf"] for record in records["products"]} == SHELVES

    def is_followed(self, records: dict[str, list[Record]]) -> bool:
        """Whether the records of these collections have the last prices, and all fields."""
        has_fields = all(field in record for name, field in self.added for record in records[name])
        return has_fields and {record["id"]: record["price"] for record in records["products"]} == self.prices

    def run_job(self, collection: str, seconds: float | None = None) -> tuple[list[Record], set[str]]:
        """The copy of the manual's nightly job, and the names in `Sync-Missing`."""
        job = blocks("history.md", "What is new since the last time")[1]
        file = WORK / f"books-{collection}.db"
        job = job.replace("products", collection).replace("copy.db", str(file)).replace("localhost", "127.0.0.1")
        with self.machine.inside():
            command = [sys.executable, "-c", PRELUDE + job]
            result = subprocess.run(command, input=self.machine.token, capture_output=True, text=True, timeout=seconds)
        require(result.returncode == 0, f"the nightly job has failed: {result.stderr}")
        missing = {name for names in re.findall("not in reach: (.*)", result.stdout) for name in names.split(", ")}
        return [json.loads(record) for record in query(file, f"SELECT record FROM {collection}")], missing

    def records(self, collection: str) -> list[Record]:
        return self.run_job(collection)[0]

    def feed_books(self) -> None:
        """A new field makes all records come again, which would hide a missed sale. So each run is checked."""
        self.machine.await_state("ready", path="/health/ready")
        listed = {sale["receipt"] for sale in self.machine.records("sales")}
        began = time.monotonic()
        try:
            sales, missing = self.run_job("sales", JOB_SECONDS)
            products, also_missing = self.run_job("products", JOB_SECONDS)
        except subprocess.TimeoutExpired:
            print("The job still waits, and is interrupted")
            self.notes.books.append(Books(began, time.monotonic(), set(), None))
            return
        ledger = ledger_of({"sales": sales, "products": products})
        books = Books(began, time.monotonic(), missing | also_missing, ledger)
        print(f"It takes {books.ended - began:.0f} s, and lacks:", *sorted(books.missing) or ["nobody"])
        self.notes.books.append(books)
        self.notes.seen.update(ledger.receipts)
        self.notes.stocks.append(ledger.stock)
        same(listed - set(ledger.receipts), set(), "the office's sales that the books lack")
