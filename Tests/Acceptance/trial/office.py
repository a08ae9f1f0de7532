"""The work of the office, as docs/sites.md describes it."""

import json
import random
import sys

from harness.clients import Record, same
from harness.files import query
from harness.importing import has
from harness.manual import blocks
from harness.nodes import executable, run

from .cashier import PRODUCTS
from .machine import WORK, Machine
from .notes import FIRST_STOCK, Notes

DECLARATIONS = WORK / "collections.yaml"
# Gives the manual's job its token.
PRELUDE = """
import os, sys
os.environ.update(API_TOKEN=sys.stdin.read(), no_proxy="*")
"""


def write_declarations(added: list[tuple[str, str]]) -> None:
    """`added` has a collection and a name for each further field. It comes first, so the nodes rebuild the table."""
    collections = {
        "products": {"fields": {"price": "integer", "stock": "counter"}, "history": "7d"},
        "sales": {"fields": {"receipt": "string"}, "history": "7d"},
    }
    for name, field in added:
        collections[name]["fields"] = {field: "string"} | collections[name]["fields"]
        collections[name]["indexes"] = [[field]]
    lines = [f"  {name}: {json.dumps(declaration)}\n" for name, declaration in collections.items()]
    DECLARATIONS.write_text("collections:\n" + "".join(lines))


class Office:
    def __init__(self, machine: Machine, notes: Notes, chance: random.Random) -> None:
        self.machine = machine
        self.notes = notes
        self.chance = chance
        self.added: list[tuple[str, str]] = []
        self.prices: dict[str, int] = {}
        self.slow_link_count = 0

    def command(self, *words: object, text: str = "") -> str:
        self.machine.await_state("ready", path="/health/ready")
        clock = [f"{name}={value}" for name, value in self.machine.environment.items()]
        target = ["--url", "http://127.0.0.1:8080", "--token-file", self.machine.folder / "admin-tokens"]
        with self.machine.inside():
            return run("env", *clock, executable(), *words, *target, text=text)

    def import_products(self) -> None:
        rows = "".join(f"{product},{FIRST_STOCK}\n" for product in PRODUCTS)
        self.command("import", "--collection", "products", text="id,stock\n" + rows)

    def import_prices(self) -> None:
        self.prices = {product: self.prices.get(product, 0) + self.chance.randint(1, 999) for product in PRODUCTS}
        rows = "".join(f"{product},{price}\n" for product, price in self.prices.items())
        self.command("import", "--collection", "products", "--update", text="id,price\n" + rows)

    def add_field(self, collection: str) -> None:
        self.added.append((collection, f"note{len(self.added)}"))
        write_declarations(self.added)
        has(self.command("apply", DECLARATIONS, "--yes"), "Applied")

    def is_followed(self, records: dict[str, list[Record]]) -> bool:
        """Whether the records of these collections have the last prices, and all fields."""
        has_fields = all(field in record for name, field in self.added for record in records[name])
        return has_fields and {record["id"]: record["price"] for record in records["products"]} == self.prices

    def records(self, collection: str) -> list[Record]:
        """Runs the manual's nightly job, and returns its copy."""
        job = blocks("history.md", "What is new since the last time")[1]
        file = WORK / f"books-{collection}.db"
        job = job.replace("products", collection).replace("copy.db", str(file)).replace("localhost", "127.0.0.1")
        if self.slow_link_count:
            # The job would wait for that shop's backlog, which takes longer than a day of this week.
            job = job.replace(', "Sync-Token": "latest"', "")
        with self.machine.inside():
            run(sys.executable, "-c", PRELUDE + job, text=self.machine.token)
        return [json.loads(record) for record in query(file, f"SELECT record FROM {collection}")]

    def feed_books(self) -> None:
        """A new field makes all records come again, which would hide a missed sale. So each run is checked."""
        listed = {sale["receipt"] for sale in self.machine.records("sales")}
        booked = {sale["receipt"] for sale in self.records("sales")}
        self.notes.seen |= booked
        same(listed - booked, set(), "the office's sales that the books lack")
        self.records("products")
