"""Work on a few rows costs little, however much else the node has. The bounds are bytes, not times."""

import contextlib
import json
import pathlib
import random
import subprocess

import pytest
from harness.clients import Client, cluster
from harness.files import execute, query
from harness.nodes import PATIENCE_SECONDS, eventually, executable

NOTES = {"fields": {"text": "string", "size": "integer"}, "indexes": [["size"]], "search": True, "history": "1d"}
INDEX = '"acs_search:notes:index"'


def thread_of(process, name):
    for task in process.glob("task/*"):
        # Another thread may end meanwhile.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if (task / "comm").read_text().strip() == name:
                return task
    raise AssertionError(f"the node has no thread {name}")


def moved(node, counter, action, thread=None):
    """The bytes that the node or its thread reads (`rchar`) or writes (`wchar`) during the action, also on sockets."""
    folder = pathlib.Path(f"/proc/{node.process.pid}")
    if thread:
        folder = thread_of(folder, thread)

    def count():
        lines = (folder / "io").read_text().splitlines()
        return int(dict(line.split(": ") for line in lines)[counter])

    before = count()
    action()
    return count() - before


def edit(node, sql):
    """A write of the node first takes over those of other programs."""
    execute(node.database, sql)
    Client(node).expect(200, "PATCH /api/notes/other", {"size": random.getrandbits(60)})


def fill(node):
    """Afterwards the node has checked its tables, and found nothing to change."""
    Client(node).load("notes", [{"id": "tea", "text": "green tea", "size": 0}, {"id": "other"}])
    for _ in range(3):
        edit(node, "UPDATE notes SET size = size + 1 WHERE id = 'tea'")


def test_a_row_by_sql_reads_no_schema():
    others = {f"other_{number}": {**NOTES, "search": False} for number in range(60)}
    with cluster(1, {"collections": {"notes": NOTES, **others}}) as [node]:
        fill(node)
        update = "UPDATE notes SET size = size + 1 WHERE id = 'tea'"
        # The verification that follows a write by SQL reads the file on another thread.
        reads = [moved(node, "rchar", lambda: edit(node, update), "store-writer") for _ in range(9)]
        assert 0 < min(reads) < 250_000, reads
        assert Client(node).get("/api/notes/tea").json["size"] == 12


@pytest.mark.parametrize(
    ("sql", "sign"),
    [
        ('DROP TRIGGER "acs:notes:after update"', "SELECT 1 FROM sqlite_schema WHERE name = 'acs:notes:after update'"),
        ("CREATE UNIQUE INDEX mine ON notes (text)", "SELECT 1 WHERE 'mine' NOT IN (SELECT name FROM sqlite_schema)"),
        ("UPDATE acs_tables SET is_stale = 1", "SELECT 1 FROM acs_tables WHERE NOT is_stale"),
        ("UPDATE acs_histories SET complete_since = NULL", "SELECT 1 FROM acs_histories WHERE complete_since NOTNULL"),
        ("DELETE FROM acs_feeds", "SELECT 1 FROM acs_feeds"),
        ("DELETE FROM acs_retention", "SELECT 1 FROM acs_retention"),
        ("ANALYZE", "SELECT 1 WHERE 'acs_records' NOT IN (SELECT tbl FROM sqlite_stat1)"),
        (f"INSERT INTO {INDEX} ({INDEX}) VALUES ('rebuild')", None),
    ],
)
def test_more_than_rows_is_noticed_at_once_between_writes_of_rows(sql, sign):
    with cluster(1, {"collections": {"notes": NOTES}}) as [node]:
        fill(node)
        # The first time, ANALYZE also changes the schema.
        for _ in range(2):
            edit(node, sql)
            assert sign is None or query(node.database, sign)
            assert Client(node).get("/api/notes?q=green").ids == ["tea"]
            eventually("the index is built", lambda: query(node.database, "SELECT 1 FROM acs_searches WHERE last_id"))
            for _ in range(3):
                edit(node, "UPDATE notes SET size = size + 1 WHERE id = 'tea'")
        assert Client(node).get("/api/notes/tea").json["size"] == 9


def test_an_edit_of_the_schema_that_keeps_its_version_is_noticed_after_a_verification():
    with cluster(1, {"collections": {"notes": NOTES}}) as [node]:
        fill(node)
        trigger = "name = 'acs:notes:after update'"
        change = f"UPDATE sqlite_schema SET sql = replace(sql, 'BEGIN', 'begin') WHERE {trigger}"
        edit(node, f"PRAGMA writable_schema = ON; {change}")

        def is_restored() -> bool:
            edit(node, "UPDATE notes SET size = size + 1 WHERE id = 'tea'")
            return bool(query(node.database, f"SELECT 1 FROM sqlite_schema WHERE {trigger} AND sql GLOB '*BEGIN*'"))

        eventually("the trigger is restored", is_restored, pause=0.2)


def test_todos_by_sql_are_taken_over_between_writes_of_rows():
    with cluster(1, {"collections": {"notes": NOTES}}) as [node]:
        fill(node)
        client = Client(node)
        client.expect(201, "POST /todos", {"extern_id": "milk", "todo": "Milk"})
        for sql in ["UPDATE todos SET todo = 'Cream'", "DELETE FROM todos"]:
            edit(node, sql)
            assert not query(node.database, "SELECT 1 FROM acs_changes")
        assert query(node.database, "SELECT 1 FROM tombstones WHERE extern_id = 'milk'")


@pytest.fixture(scope="module")
def large():
    """10,000 records of 1 kB, whose ids have another order than their rows."""
    chance = random.Random(1)
    notes = [{"id": f"{chance.getrandbits(64):016x}", "text": "x" * 1_000, "size": size} for size in range(10_000)]
    with cluster(1, {"collections": {"notes": {**NOTES, "search": False}}}) as [node]:
        Client(node).load("notes", notes)
        yield node, notes


def test_one_row_of_a_table_fetches_few_records(large):
    node, notes = large
    command = [executable(), "import", "--url", node.url, "--collection", "notes", "--update", "--dry-run", "--json"]

    def take():
        text = f"id,size\n{notes[7]['id']},-1\n"
        assert json.loads(subprocess.check_output(command, input=text.encode(), timeout=PATIENCE_SECONDS))["updated"]

    assert min(moved(node, "wchar", take) for _ in range(3)) < 100_000


def test_a_page_of_a_narrow_range_reads_few_rows(large):
    node, _ = large
    reads = [moved(node, "rchar", lambda: Client(node).get("/api/notes?size:gte=9990&limit=50")) for _ in range(5)]
    assert min(reads) < 500_000, reads


@pytest.mark.parametrize(("low", "high"), [(9_990, 10_000), (100, 600), (100, 1_300), (0, 5_000), (0, 10_000), (5, 5)])
@pytest.mark.parametrize("order", ["id", "-id"])
def test_the_pages_of_a_range_have_its_records_in_order(large, low, high, order):
    node, notes = large
    expected = sorted((note["id"] for note in notes[low:high]), reverse=order == "-id")
    path = f"/api/notes?size:gte={low}&size:lt={high}&sort={order}&fields=size"
    first = Client(node).get(f"{path}&limit=7&count=true")
    assert first.ids == expected[:7] and int(first.headers["X-Total-Count"]) == len(expected)
    if len(expected) > 7:
        assert Client(node).get(first.headers["Link"].partition(">")[0][1:]).ids == expected[7:14]
    assert Client(node).get(f"{path}&limit=1000&offset=3").ids == expected[3:1003]
    assert Client(node).get(path).ids == expected
