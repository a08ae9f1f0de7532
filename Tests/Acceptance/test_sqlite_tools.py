"""Ordinary tools read and rewrite the whole file of a running node, also in the middle of its work in parts."""

import functools
import json
import pathlib
import sqlite3
import sys
import time

import pytest
from harness import files
from harness.clients import Client, cluster
from harness.files import await_sound, connected, execute, query
from harness.nodes import PATIENCE_SECONDS, Node, eventually, run
from test_reload import APPLIED, hang_up, results

# Few letters make few trigrams, which are quick to verify.
prose = functools.partial(files.prose, alphabet="abcdefghij")
FIELDS = {"text": "string", "likes": "counter", "padding": "json"}
SEARCHED = {"collections": {"notes": {"fields": FIELDS, "search": True}}}


def load(node, numbers, padding=None):
    notes = [{"id": f"n{n:04}", "text": prose(n, 1), "likes": n, "padding": padding} for n in numbers]
    Client(node).load("notes", notes)


def expect_notes(node, numbers, increment=0):
    files.await_taken_over(node)
    eventually("the search index is complete", lambda: files.has_search_index(node.database))
    client = Client(node)
    expected = [{"id": f"n{number:04}", "likes": number + increment} for number in numbers]
    assert client.get("/api/notes?fields=likes&sort=id").json == expected
    for number in numbers[:: len(numbers) // 10]:
        assert client.get(f"/api/notes?q={prose(number, 1)}").ids == [f"n{number:04}"]
    await_sound(node.database)


def loaded(node, dump, statuses=(0,)):
    """A node whose file is made from the dump. It takes the place of `node`."""
    node.kill()
    copy = Node(node.database.parent, "copy")
    copy.settings["collections"] = node.settings["collections"]
    run("sqlite3", copy.database, text=dump, statuses=statuses)
    return copy.running()


def sqlite_utils(*arguments):
    return run(str(pathlib.Path(sys.executable).with_name("sqlite-utils")), *arguments)


def shell_dump(file):
    return run("sqlite3", file, ".dump")


def iterdump(file):
    with connected(file, "ro") as connection:
        return "\n".join(connection.iterdump())


@pytest.mark.parametrize("dump", [shell_dump, iterdump])
def test_a_node_starts_from_a_dump(dump):
    with cluster(1, SEARCHED) as [node]:
        load(node, range(100))
        node.ask("DELETE", "/api/notes/n0000")
        # For any FTS5 table, Python writes some statements that fail. The shell goes on after them.
        with loaded(node, dump(node.database), statuses=(0, 1) if dump is iterdump else (0,)) as copy:
            await_sound(copy.database)
            load(copy, [100])
            expect_notes(copy, range(1, 101))


@pytest.mark.extended
def test_sqlite_utils_reads_and_tidies_the_file():
    with cluster(1, SEARCHED) as [node]:
        load(node, range(100))
        assert {"table": "notes", "count": 100} in json.loads(sqlite_utils("tables", node.database, "--counts"))
        assert prose(99, 1) in sqlite_utils("dump", node.database)
        for command in ["analyze", "optimize", "rebuild-fts"]:
            sqlite_utils(command, node.database)
        load(node, [100])
        expect_notes(node, range(101))


def test_the_next_write_notices_a_search_index_that_a_tool_has_emptied():
    with cluster(1, SEARCHED) as [node]:
        load(node, range(10))
        index = '"acs_search:notes:index"'
        execute(node.database, f"INSERT INTO {index} ({index}) VALUES ('rebuild')")
        load(node, [10])
        assert Client(node).get(f"/api/notes?q={prose(3, 1)}").ids == ["n0003"]


@pytest.mark.parametrize("is_running", [True, False], ids=["running", "stopped"])
def test_an_early_analyze_leaves_no_statistics_that_mislead(is_running):
    """SQLite scans a table that it believes to have three rows, in place of looking the search's candidates up."""
    with cluster(1, SEARCHED) as [node]:
        load(node, range(3))
        if not is_running:
            node.stop()
        execute(node.database, "ANALYZE")
        if not is_running:
            node.start_ready()
        load(node, range(3, 500))
        stale = "SELECT 1 FROM sqlite_stat1 WHERE tbl IN ('acs_records', 'notes') AND CAST(stat AS INTEGER) < 100"
        eventually("the old statistics are gone", lambda: not query(node.database, stale))
        expect_notes(node, range(500))


def table_build(node):
    node.settings["collections"]["notes"]["fields"] = {"first": "integer", **FIELDS}
    hang_up(node)
    return 'SELECT count(*) > 0 FROM "acs_next:notes"'


def index_build(node):
    node.settings["collections"]["notes"]["search"] = True
    hang_up(node)
    return "SELECT count(*) FROM acs_searches WHERE last_id BETWEEN 1 AND 1e9"


def take_over(node):
    execute(node.database, "UPDATE notes SET likes = likes + 1")
    return "SELECT count(DISTINCT record_id) BETWEEN 1 AND (SELECT count(*) - 1 FROM notes) FROM acs_edits"


def lock_between_parts(connection, is_midway):
    """Ends with the write lock. SQLite's own wait for a lock would sleep through the pauses between the parts."""
    connection.execute("PRAGMA busy_timeout = 0")
    end = time.monotonic() + PATIENCE_SECONDS
    while True:
        try:
            connection.execute("BEGIN IMMEDIATE")
            if connection.execute(is_midway).fetchone()[0]:
                break
        except sqlite3.OperationalError as error:
            assert "locked" in str(error) or "no such table" in str(error)
        connection.rollback()
        assert time.monotonic() < end, "the work was never seen midway"
        time.sleep(0.002)
    connection.execute(f"PRAGMA busy_timeout = {PATIENCE_SECONDS * 1_000:.0f}")


@pytest.mark.measured
@pytest.mark.parametrize("begin", [table_build, index_build, take_over])
def test_tools_are_safe_between_the_parts_of_long_work(begin):
    with cluster(1, {"collections": {"notes": {"fields": FIELDS, "search": begin is not index_build}}}) as [node]:
        load(node, range(8_000), padding=None if begin is take_over else ["x" * 600])
        # The gap lets VACUUM and a dump renumber rows.
        node.ask("DELETE", "/api/notes/n0000")
        with connected(node.database) as connection:
            lock_between_parts(connection, begin(node))
            dump = shell_dump(node.database)
            assert prose(7_999, 1) in iterdump(node.database)
            for statement in ["ANALYZE", "COMMIT", "VACUUM"]:
                connection.execute(statement)
        if begin is not take_over:
            eventually("the reload ends", lambda: results(node))
            assert APPLIED in results(node)[-1]
        increment = int(begin is take_over)
        expect_notes(node, range(1, 8_000), increment)
        with loaded(node, dump) as copy:
            expect_notes(copy, range(1, 8_000), increment)
            assert query(copy.database, "SELECT name FROM sqlite_schema WHERE name GLOB 'acs_next:*'") == []
