"""The work of the commands that read and write files, for each row."""

import contextlib
import csv
import json
import sqlite3
from pathlib import Path

from rivals.ours import TRANSPORTS, Ours
from rivals.processes import HOST, output_of
from rivals.records import Catalogue

from .budgets import Counts
from .profile import Profile

ROW_COUNT: int = 3_000
TIMEOUT_SECONDS: int = 600


class FileNodes(Ours):
    """Only the commands are counted, so these nodes run at full speed."""

    @property
    def url(self) -> str:
        return f"http://{HOST}:{self._ports[0]}"


def products(has_random_ids: bool = False) -> list[dict[str, object]]:
    [records] = Catalogue(ROW_COUNT, has_random_ids=has_random_ids).batches(ROW_COUNT)
    return [{"id": key, **fields, "created_at": "2026-01-02 03:04:05"} for key, fields in records.items()]


def write_csv(path: Path, rows: list[dict[str, object]]) -> None:
    with path.open("w", newline="") as file:
        csv.writer(file).writerows([list(rows[0]), *(row.values() for row in rows)])


def write_files(directory: Path) -> None:
    """Writes the same products as CSV, as JSON lines, and as an SQLite database. Others have ids that need sorting."""
    rows = products()
    (directory / "products.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
    write_csv(directory / "products.csv", rows)
    write_csv(directory / "unsorted.csv", products(has_random_ids=True))
    with contextlib.closing(sqlite3.connect(directory / "products.db")) as database, database:
        database.execute(f"CREATE TABLE products ({', '.join(rows[0])})")
        database.executemany(f"INSERT INTO products VALUES (:{', :'.join(rows[0])})", rows)


def count_commands(program: str, url: str, directory: Path) -> Counts:
    write_files(directory)
    node = ["--collection", "products", "--url", url]
    commands = {
        "declare CSV": ["declare", f"{directory}/products.csv"],
        "import CSV": ["import", f"{directory}/products.csv", *node],
        "import JSON": ["import", f"{directory}/products.jsonl", *node],
        "import SQLite": ["import", f"{directory}/products.db", *node],
        "export CSV": ["export", "--format", "csv", *node],
        # After the export, which would have these rows too.
        "import unsorted CSV": ["import", f"{directory}/unsorted.csv", *node],
    }
    callgrind = ["valgrind", "--tool=callgrind", "--quiet", "--vgdb=no", f"--callgrind-out-file={directory}/profile"]
    counts: Counts = {}
    for name, arguments in commands.items():
        output_of([*callgrind, program, *arguments], TIMEOUT_SECONDS)
        profile = Profile((directory / "profile").read_text(errors="replace"))
        totals = {"instructions": profile.own.total(), "allocations": profile.allocation_count}
        counts[name] = {unit: round(total / ROW_COUNT) for unit, total in totals.items()}
    return counts


def count_rows(program: str, directory: Path) -> Counts:
    directory.mkdir()
    nodes = FileNodes(program, directory, TRANSPORTS[0])
    try:
        nodes.start()
        return count_commands(program, nodes.url, directory)
    finally:
        nodes.stop()
