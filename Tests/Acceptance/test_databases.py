"""Runs `declare` and `import` on SQLite databases of other programs, and follows their advice."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import re
import shlex
import sqlite3
import subprocess
import threading
from collections.abc import Iterator

import pytest
from harness.clients import Client, same
from harness.importing import command, has, node_with, values
from harness.nodes import PATIENCE_SECONDS, eventually, executable, require, run

BANK = """
    PRAGMA journal_mode = WAL;
    CREATE TABLE "bank_checking" ("id" integer NOT NULL PRIMARY KEY AUTOINCREMENT, "balance" integer, "note" text);
    CREATE TABLE "bank_savings" ("id" integer NOT NULL PRIMARY KEY AUTOINCREMENT, "balance" integer, "note" text);
    WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100)
        INSERT INTO bank_checking SELECT i, 100, printf('%.300c', 'x') FROM n;
    INSERT INTO bank_savings SELECT * FROM bank_checking;
"""
KEYS = """
    CREATE TABLE Artist (ArtistId INTEGER PRIMARY KEY, code INT UNIQUE, mentor INT REFERENCES ARTIST (artistid));
    CREATE TABLE album (
        id INTEGER PRIMARY KEY, Artist REAL, code INT REFERENCES artist (code), gone INT REFERENCES nowhere,
        label_id INT, FOREIGN KEY (ARTIST) REFERENCES artist);
    CREATE INDEX by_artist ON album (Artist);
    CREATE TABLE track (place INT, album INT NOT NULL REFERENCES album, PRIMARY KEY (album, place));
    CREATE TABLE play (id INTEGER PRIMARY KEY, album INT, place INT, FOREIGN KEY (album, place) REFERENCES track);
    INSERT INTO Artist VALUES (1, 50, NULL), (2, 60, 1), (3, 70, 99);
    INSERT INTO album VALUES (7, 2, 60, 4, 5);
    INSERT INTO track VALUES (3, 7);
    INSERT INTO play VALUES (1, 7, 3);
"""
KEYS_YAML = """collections:
  artist:  # 'Artist'
    fields:
      ArtistId: integer
      code: integer
      mentor: {type: integer, references: artist}
    indexes: [[code], [ArtistId]]
  album:
    fields:
      Artist: {type: integer, references: artist}
      code: integer
      gone: integer
      label_id: integer
  play:
    fields:
      album: string
      place: integer
  track:
    fields:
      place: integer
      album: {type: string, required: true, references: album}
    indexes: [[album, place]]
"""
TIMES = """
    CREATE TABLE orders (
        id INTEGER PRIMARY KEY, created_at DATETIME, rails datetime(6), sequelize TIMESTAMP, plain TEXT, never DATETIME,
        day DATE, odd DATETIME, german DATETIME, epoch DATETIME);
    INSERT INTO orders VALUES
        (1, '2025-03-01 09:00:00.123456', '2025-03-01 09:05:00.654321', '2025-03-01 11:00:00.000 +01:00',
         '2025-03-01 09:07:00', NULL, '2025-03-02', '2025-03-01 09:08:00', '02.03.2025 10:00', 1740819600),
        (2, NULL, NULL, '', NULL, NULL, NULL, 'soon', NULL, NULL);
"""
SETTINGS = """
    CREATE TABLE settings (id TEXT PRIMARY KEY, value JSON NOT NULL);
    INSERT INTO settings VALUES ('a', '5'), ('b', '"dark"'), ('c', 'false'), ('d', '["a"]'), ('e', '"[1]"'),
        ('f', 'null');
    CREATE TABLE items (
        id INTEGER PRIMARY KEY, specs JSON, "Extra" text CHECK ((JSON_VALID("Extra") OR "Extra" IS NULL)), torn JSON);
    INSERT INTO items VALUES (1, '{"size": 2}', '7', '{"a"'), (2, NULL, NULL, 'true');
"""
SEARCH = """
    CREATE TABLE users (id INTEGER PRIMARY KEY, name TEXT);
    INSERT INTO users VALUES (1, 'Ann');
    CREATE VIRTUAL TABLE pages USING fts5(body);
    INSERT INTO pages VALUES ('the only copy');
"""


def execute(file: pathlib.Path, sql: str) -> pathlib.Path:
    with contextlib.closing(sqlite3.connect(file, timeout=PATIENCE_SECONDS)) as database:
        database.executescript("PRAGMA synchronous = OFF;" + sql)
    return file


def collections(declarations: str) -> list[str]:
    return re.findall(r"^  (\w+):", declarations, re.MULTILINE)


def imported(declarations: str, file: pathlib.Path, *options: str) -> tuple[dict[str, list[list[object]]], str]:
    """The values by collection, and the notes of the import."""
    with node_with(declarations) as (node, _):
        notes = command(node, "import", file, *options)[1]
        return {each["name"]: values(node, each["name"]) for each in Client(node).get("/api").json}, notes


@contextlib.contextmanager
def transfers(file: pathlib.Path) -> Iterator[None]:
    """Connects for each transfer, as Django does. The growing notes move rows to other pages."""
    stop = threading.Event()

    def write() -> None:
        rng = random.Random(1)
        while not stop.wait(0.004):
            changes = [
                f"UPDATE {table} SET balance = balance + {amount}, note = substr(note || note, 1, 900)"
                f" WHERE id = {rng.randint(1, 100)};"
                for table, amount in [("bank_checking", -7), ("bank_savings", 7)]
            ]
            execute(file, f"BEGIN IMMEDIATE; {''.join(changes)} COMMIT")

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writer = pool.submit(write)
        try:
            yield
        finally:
            stop.set()
        writer.result()


def check_balances(written: pathlib.Path, read: pathlib.Path, runs: int) -> None:
    """The two paths lead to one file."""
    execute(written, BANK)
    with node_with(command(None, "declare", read)[0]) as (node, _):
        same(os.listdir(written.parent), [written.name], "the files after a reading at rest")
        saved = set()
        with transfers(written):
            for number in range(runs):
                command(node, "import", read, "--replace")
                checking, savings = (
                    [each["balance"] for each in Client(node).get(f"/api/{name}?fields=balance&limit=1000").json]
                    for name in ["bank_checking", "bank_savings"]
                )
                same((len(checking + savings), sum(checking + savings)), (200, 20_000), f"run {number}")
                saved.add(sum(savings))
        require(len(saved) > 1, "no transfer was made beside the imports")


def test_the_balances_add_up_beside_a_writer(tmp_path: pathlib.Path) -> None:
    check_balances(tmp_path / "bank.db", tmp_path / "bank.db", runs=20)


@contextlib.contextmanager
def read_only_view(folder: pathlib.Path) -> Iterator[tuple[pathlib.Path, pathlib.Path]]:
    """Two paths of one new file. The second one is in a read-only directory."""
    own, shown = folder / "own", folder / "shown"
    own.mkdir()
    shown.mkdir()
    run("mount", "--bind", "-o", "ro", own, shown)
    try:
        yield own / "bank.db", shown / "bank.db"
    finally:
        run("umount", shown)


@pytest.mark.isolated()
@pytest.mark.parametrize("runs", [10, pytest.param(300, marks=pytest.mark.exhaustive)])
def test_the_balances_add_up_in_a_read_only_directory(tmp_path: pathlib.Path, runs: int) -> None:
    with read_only_view(tmp_path) as (written, read):
        check_balances(written, read, runs)


def has_open(pid: int, file: pathlib.Path) -> bool:
    with contextlib.suppress(OSError):
        return any(link.readlink() == file for link in pathlib.Path(f"/proc/{pid}/fd").iterdir())
    return False


@pytest.mark.isolated()
def test_a_file_that_grows_before_its_lock_is_read_whole(tmp_path: pathlib.Path) -> None:
    with read_only_view(tmp_path) as (written, read):
        writer = sqlite3.connect(execute(written, BANK))
        writer.executescript("PRAGMA locking_mode = EXCLUSIVE; CREATE TABLE late AS SELECT * FROM bank_savings")
        with subprocess.Popen([executable(), "declare", read], stdout=subprocess.PIPE, text=True) as reader:
            # The close moves the new table from the log into the file.
            with contextlib.closing(writer):
                eventually("the reader waits for the lock", lambda: has_open(reader.pid, read))
            declarations = reader.communicate(timeout=PATIENCE_SECONDS)[0]
    same(collections(declarations), ["bank_checking", "bank_savings", "late"], "the tables")


def test_an_export_fails_if_the_file_of_a_stopped_node_changes() -> None:
    with node_with("collections: {notes: {fields: {text: string}}}") as (node, _):
        lines = "".join(json.dumps({"id": f"n{number}", "text": "x" * 1_000}) + "\n" for number in range(1_000))
        command(node, "import", "--collection", "notes", text=lines)
        node.stop()
        words = [executable(), "export", "--from", node.database, "--collection", "notes"]
        with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as export:
            # The full pipe holds the export up.
            export.stdout.readline()
            execute(node.database, "UPDATE notes SET text = 'y'")
            has(export.communicate(timeout=PATIENCE_SECONDS)[1], "changed while it was read")
        same(export.returncode, 1, "the status")


def test_foreign_keys_become_references(tmp_path: pathlib.Path) -> None:
    file = execute(tmp_path / "music.db", KEYS)
    declarations, notes = command(None, "declare", file)
    same(declarations, KEYS_YAML, "the declarations")
    has(notes, "ArtistId repeats the id", "label_id has no foreign key", "keys of 'gone', 'code'", "sort as texts")
    same(re.findall(r"field (\w+) .* the value of (\d+)", notes), [("mentor", "1")], "the values that equal no id")
    with node_with(declarations) as (node, _):
        command(node, "import", file)
        client = Client(node)
        same(client.get("/api/album/7?expand=Artist").json["_expand"]["Artist"]["code"], 60, "an old album's artist")
        artist = client.expect(201, "POST /api/artist", {"id": 4, "ArtistId": 4, "code": 80}).json
        album = client.expect(201, "POST /api/album", {"Artist": artist["ArtistId"]}).json["id"]
        same(client.get(f"/api/album/{album}?expand=Artist").json["_expand"]["Artist"], artist, "a new album's artist")
    has("".join(command(None, "declare", file, "--collection", "album")), "Artist: integer\n", "ids of 'Artist'")
    has(command(None, "declare", file, "--new-ids", status=1)[1], "--collection")
    has(command(None, "declare", file, "--new-ids", "--collection", "artist")[0], "mentor: integer")


def test_old_queries_keep_their_answers_and_indexes(tmp_path: pathlib.Path) -> None:
    more = "INSERT INTO Artist VALUES (10, 80, 2); INSERT INTO album VALUES (8, 10, 80, 4, 5)"
    file = execute(tmp_path / "music.db", KEYS + more)
    joins = [
        f"SELECT count(*) FROM {one} CROSS JOIN {other} ON {condition}"
        for tables, condition in [(["artist", "album"], "Artist = ArtistId"), (["album", "track"], "album = album.id")]
        for one, other in [tables, tables[::-1]]
    ]
    with node_with(command(None, "declare", file)[0]) as (node, _):
        command(node, "import", file)
        node.stop()
        # With statistics, SQLite may prefer to scan such small tables.
        execute(node.database, "DROP TABLE IF EXISTS sqlite_stat1")
        with (
            contextlib.closing(sqlite3.connect(file)) as old,
            contextlib.closing(sqlite3.connect(node.database)) as new,
        ):
            for query in ["SELECT max(ArtistId) FROM artist", "SELECT code FROM album WHERE Artist > 3", *joins]:
                same(new.execute(query).fetchall(), old.execute(query).fetchall(), query)
            for query in joins:
                inner = new.execute(f"EXPLAIN QUERY PLAN {query}").fetchall()[-1][3]
                require(inner.startswith("SEARCH") and "AUTOMATIC" not in inner, f"{query}: {inner}")


def test_the_proposal_of_0_5_0_still_imports(tmp_path: pathlib.Path) -> None:
    old = KEYS_YAML.replace("ArtistId: integer", "ArtistId: string").replace("type: integer", "type: string")
    same(imported(old, execute(tmp_path / "music.db", KEYS))[0]["artist"][1], ["2", "2", 60, "1"], "an artist")


def test_the_proposed_search_reads_no_ids(tmp_path: pathlib.Path) -> None:
    file = execute(tmp_path / "towns.db", """
        CREATE TABLE towns (code TEXT PRIMARY KEY, name TEXT, "no" TEXT, twin TEXT REFERENCES towns, mayor_id TEXT);
        INSERT INTO towns VALUES ('osl', 'Christiania', 'x', NULL, 'osl1'), ('rsl', 'Roslyn', 'y', 'osl', NULL),
            ('bgo', 'Bergen', 'z', 'osl', NULL);
    """)
    declarations = command(None, "declare", file)[0]
    has(declarations, 'search: [name, "no"]')
    with node_with(declarations) as (node, _):
        command(node, "import", file)
        same(Client(node).get("/api/towns?q=osl").ids, ["rsl"], "the towns found")
    has(command(None, "declare", "--id", "sku", text="sku,PAID,ShopId,n\na,cash,b,1\n")[0], "search: [PAID]")


def test_the_times_of_a_table_are_alike_or_named(tmp_path: pathlib.Path) -> None:
    file = execute(tmp_path / "shop.db", TIMES)
    declarations, notes = command(None, "declare", file)
    same(re.findall(r"(\w+): timestamp", declarations), ["rails", "sequelize", "plain", "never"], "the timestamps")
    has(notes, "day keeps its dates", "--null 'soon'", "--date-order dmy", "epoch has the type integer")
    records, import_notes = imported(declarations, file)
    times = ["2025-03-01T09:05:00.654Z", "2025-03-01T10:00:00.000Z", "2025-03-01T09:07:00.000Z"]
    same(records["orders"][0][1:4], times, "the times")
    for text in [notes, import_notes]:
        has(text, "microseconds", "created_at is null in 1 row, first in row 2", "created_at_2 as timestamp")
    options = ["--null", "soon", "--date-order", "dmy"]
    advised = command(None, "declare", file, *options)[0].replace("day: string", "day: timestamp")
    first, second = imported(advised + "      created_at_2: timestamp\n", file, *options)[0]["orders"]
    times = ["2025-03-02T00:00:00.000Z", "2025-03-01T09:08:00.000Z", "2025-03-02T10:00:00.000Z"]
    same(first[5:], [*times, 1740819600, "2025-03-01T09:00:00.123Z"], "the times after the advice")
    same(set(second[1:]), {None}, "the missing times")


@pytest.mark.parametrize("word", ["never", "don't know", "x';echo hi;'"])
def test_a_word_above_times_or_numbers_gets_advice_for_a_shell(tmp_path: pathlib.Path, word: str) -> None:
    text = word.replace("'", "''")
    file = execute(tmp_path / "visits.db", f"""
        CREATE TABLE visits (id INTEGER PRIMARY KEY, seen TEXT, n INT, due DATETIME);
        INSERT INTO visits VALUES (1, '{text}', '{text}', NULL), (2, '2025-03-01 09:07:00', 5, NULL);
    """)
    advice = re.findall(r"use (--null .*)\.$", command(None, "declare", file)[1], re.MULTILINE)
    same([shlex.split(each) for each in advice], [["--null", word]] * 2, "the advice")
    has(command(None, "declare", file, "--null", word)[0], "seen: timestamp", '"n": integer')


def test_json_columns_are_parsed_once(tmp_path: pathlib.Path) -> None:
    file = execute(tmp_path / "app.db", SETTINGS)
    declarations, notes = command(None, "declare", file)
    has(notes, "torn has the type string", "Declare it as json")
    records, notes = imported(declarations.replace("torn: string", "torn: json"), file)
    same([value for _, value in records["settings"]], [5, "dark", False, ["a"], "[1]", None], "the settings")
    same(records["items"], [["1", {"size": 2}, 7, '{"a"'], ["2", None, None, True]], "the items")
    has(notes, "Kept as text 1 value of 'torn'")


def test_only_the_tables_that_a_module_has_made_are_left_out(tmp_path: pathlib.Path) -> None:
    modules = [
        "fts5(body)", "FTS5(body, content='NAME_content', content_rowid=id)", "fts5(body, content='', columnsize=0)",
        "fts5(content, /* content='' */ tokenize=\"unicode61 tokenchars ',content='\")", "fts5(body, col = '0')",
        "fts4(body)", 'fts4(body, content="NAME_content")', "fts4(body, matchinfo=fts3)", "fts3(body, content=x)",
        "fts3", "rtree(id, a, b)", '"rtree_i32"(id, a, b)',
    ]
    file, ordinary = tmp_path / "search.db", []
    for number, module in enumerate(modules):
        name = f"v{number}"
        execute(file, f"CREATE VIRTUAL TABLE {name} USING {module.replace('NAME', name)}")
        for suffix in ["content", "docsize", "stat", "data", "segdir", "node"]:
            # SQLite refuses the names that the module has taken.
            with contextlib.suppress(sqlite3.OperationalError):
                execute(file, f"CREATE TABLE {name}_{suffix} (id INTEGER PRIMARY KEY, body TEXT)")
                ordinary.append(f"{name}_{suffix}")
    declarations, notes = command(None, "declare", file)
    same(collections(declarations), sorted(ordinary), "the collections")
    has(notes, *(f"'v{number}'" for number in range(len(modules))), "'v9_segdir'")


def test_no_table_stands_in_for_a_view_or_a_virtual_table(tmp_path: pathlib.Path) -> None:
    file = execute(tmp_path / "site.db", SEARCH + """CREATE VIEW "Ann's View" AS SELECT name FROM users""")
    has(command(None, "declare", file, "--collection", "people")[1], "'users' becomes the collection people")
    for refusal in [command(None, "declare", file, "--collection", n, status=1)[1] for n in ["pages", "ann_s_view"]]:
        execute(file, re.findall("CREATE TABLE.*;", refusal)[0])
    records, notes = imported(command(None, "declare", file)[0], file, "--force")
    same((records["pages_rows"][0][1], records["ann_s_view_rows"][0][1]), ("the only copy", "Ann"), "the copies")
    has(notes, "the virtual table 'pages'")


def test_a_wide_table_stops_no_other(tmp_path: pathlib.Path) -> None:
    file = execute(tmp_path / "wide.db", f"""
        CREATE TABLE wide (id INTEGER PRIMARY KEY, {", ".join(f"c{number} DEFAULT 5" for number in range(129))});
        CREATE TABLE narrow (id INTEGER PRIMARY KEY, wide INT REFERENCES wide);
        INSERT INTO wide (id) VALUES (1);
        INSERT INTO narrow VALUES (2, 1);
    """)
    declarations, notes = command(None, "declare", file)
    has(notes, "Declare the collection wide with the columns")
    records, notes = imported(declarations, file, "--force")
    same(records, {"narrow": [["2", "1"]]}, "the records")
    has(notes, "Table 'wide': Left out")
    records = imported(declarations + "  wide: {fields: {c128: integer}}\n", file, "--force")[0]
    same(records["wide"], [["1", 5]], "the wide table")


def test_the_advice_on_keys_and_encodings_works(tmp_path: pathlib.Path) -> None:
    file = execute(tmp_path / "towns.db", """
        CREATE TABLE towns (code TEXT PRIMARY KEY, name TEXT) WITHOUT ROWID;
        INSERT INTO towns VALUES ('', 'Tromsø'), ('k', CAST(x'4bf66c6e' AS TEXT));
    """)
    has(command(None, "declare", file, status=1)[1], "--collection", "--new-ids")
    options = ["--collection", "towns", "--new-ids"]
    has(command(None, "declare", file, *options)[1], "not UTF-8", "--encoding windows-1252")
    options += ["--encoding", "windows-1252"]
    records = imported(command(None, "declare", file, *options)[0], file, *options)[0]
    same([each[1:] for each in records["towns"]], [["", "Tromsø"], ["k", "Köln"]], "the towns")


def test_one_of_too_many_tables_can_be_named(tmp_path: pathlib.Path) -> None:
    file = execute(tmp_path / "many.db", "".join(f"CREATE TABLE t{number} (a);" for number in range(201)))
    has(command(None, "declare", file, status=1)[1], "--collection")
    has(command(None, "declare", file, "--collection", "t", status=1)[1], "only for 't0'")
    same(collections(command(None, "declare", file, "--collection", "t0")[0]), ["t0"], "the collections")


def test_a_number_in_quotes_is_not_erased(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "codes.json"
    file.write_text('[{"id": 1, "code": 4}, {"id": 2, "code": "382"}]')
    declarations, notes = command(None, "declare", file)
    has(notes, "'382' is in quotes", "declare it as number")
    require("--null" not in notes, notes)
    records = imported(declarations.replace("json", "number"), file, "--collection", "codes")[0]
    same(records["codes"], [["1", 4], ["2", 382]], "the codes")


def test_the_proposal_of_0_4_0_still_imports(tmp_path: pathlib.Path) -> None:
    file = execute(tmp_path / "old.db", SEARCH + """
        CREATE TABLE pages_stat (hits INT);
        CREATE TABLE orders (id INTEGER PRIMARY KEY, user INT REFERENCES users, paid DATETIME, specs JSON, mixed);
        INSERT INTO orders VALUES (1, 1, '2025-03-01 09:05:00.123456', '{"a": 2}', '[1]'), (2, 1, NULL, '"x"', 5);
    """)
    orders = {"user": "integer", "paid": "string", "specs": "string", "mixed": "json"}
    old = {"collections": {"orders": {"fields": orders}, "users": {"fields": {"name": "string"}}}}
    records, notes = imported(json.dumps(old), file, "--force")
    same(records["orders"], [["1", 1, "2025-03-01 09:05:00.123456", '{"a": 2}', [1]], ["2", 1, None, '"x"', 5]], "all")
    has(notes, "Table 'pages_stat': Left out")
