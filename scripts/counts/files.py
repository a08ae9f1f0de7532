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

# The difference between two sizes leaves out the start of the program.
ROW_COUNTS: tuple[int, int] = (1_000, 3_000)
TIMEOUT_SECONDS: int = 600


class FileNodes(Ours):
    """Only the commands are counted, so these nodes run at full speed."""

    @property
    def url(self) -> str:
        return f"http://{HOST}:{self._ports[0]}"


def write_files(directory: Path, row_count: int) -> None:
    """Writes the same products as CSV, as JSON lines, and as an SQLite database."""
    [records] = Catalogue(row_count).batches(row_count)
    rows = [{"id": key, **fields, "created_at": "2026-01-02 03:04:05"} for key, fields in records.items()]
    (directory / "products.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
    with (directory / "products.csv").open("w", newline="") as file:
        csv.writer(file).writerows([list(rows[0]), *(row.values() for row in rows)])
    with contextlib.closing(sqlite3.connect(directory / "products.db")) as database, database:
        database.execute(f"CREATE TABLE products ({', '.join(rows[0])})")
        database.executemany(f"INSERT INTO products VALUES (:{', :'.join(rows[0])})", rows)


def count_commands(program: str, url: str, directory: Path, row_count: int) -> Counts:
    directory.mkdir()
    write_files(directory, row_count)
    node = ["--collection", "products", "--url", url]
    commands = {
        "declare CSV": ["declare", f"{directory}/products.csv"],
        "import CSV": ["import", f"{directory}/products.csv", *node],
        "import JSON": ["import", f"{directory}/products.jsonl", *node],
        "import SQLite": ["import", f"{directory}/products.db", *node],
        "export CSV": ["export", "--format", "csv", *node],
    }
    callgrind = ["valgrind", "--tool=callgrind", "--quiet", "--vgdb=no", f"--callgrind-out-file={directory}/profile"]
    counts: Counts = {}
    for name, arguments in commands.items():
        output_of([*callgrind, program, *arguments], TIMEOUT_SECONDS)
        profile = Profile((directory / "profile").read_text(errors="replace"))
        counts[name] = {"instructions": profile.own.total(), "allocations": profile.allocation_count}
    return counts


def count_rows(program: str, directory: Path) -> Counts:
    directory.mkdir()
    nodes = FileNodes(program, directory, TRANSPORTS[0])
    try:
        nodes.start()
        few, many = (count_commands(program, nodes.url, directory / str(count), count) for count in ROW_COUNTS)
    finally:
        nodes.stop()
    added = ROW_COUNTS[1] - ROW_COUNTS[0]
    return {name: {unit: round((many[name][unit] - few[name][unit]) / added) for unit in few[name]} for name in few}
