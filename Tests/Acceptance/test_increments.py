"""An increment counts once: by SQL, through backups and imports, and on nodes that have missed writes."""

import contextlib
import json
import os
import pathlib
import pty
import sqlite3
import subprocess
import threading
from collections.abc import Iterator

import pytest
from harness.clients import cluster, same
from harness.nodes import PATIENCE_SECONDS, Node, await_equal, await_settled, executable, require, run

DECLARATIONS = {"collections": {"hits": {"fields": {"name": "string", "n": "counter", "m": "counter"}}}}


@pytest.fixture
def pair() -> Iterator[list[Node]]:
    """Two nodes with the record `home`, whose counter is 100."""
    with cluster(2, DECLARATIONS) as nodes:
        add(nodes[0], "home", 100)
        await_equal(nodes)
        yield nodes


def add(node: Node, key: str, amount: int) -> None:
    node.ask("PATCH", f"/api/hits/{key}?create=true", {"n": {"$add": amount}})


def counts(node: Node) -> dict[str, int]:
    return {record["id"]: record["n"] for record in node.ask("GET", "/api/hits")}


def settled(nodes: list[Node]) -> dict[str, int]:
    await_settled(nodes)
    return counts(nodes[0])


def sql(path: pathlib.Path, script: str) -> None:
    with contextlib.closing(sqlite3.connect(path, timeout=PATIENCE_SECONDS)) as database:
        database.executescript(script)


def command(node: Node, *words: object, status: int = 0, stdin: int = subprocess.DEVNULL) -> tuple[str, str]:
    """The output and the errors of a command on the collection. With a terminal as `stdin`, the errors go there."""
    line = [executable(), *map(str, words), "--collection", "hits", "--url", node.url]
    errors = subprocess.PIPE if stdin == subprocess.DEVNULL else stdin
    done = subprocess.run(line, stdin=stdin, stdout=subprocess.PIPE, stderr=errors, text=True, timeout=PATIENCE_SECONDS)
    same(done.returncode, status, f"the status of {words}, after {done.stderr}")
    return done.stdout, done.stderr


def lose_disk(node: Node) -> None:
    node.kill()
    for path in node.database.parent.glob(node.database.name + "*"):
        path.unlink()


@pytest.mark.parametrize("recursion", ["OFF", "ON"])
def test_updates_count_after_any_write_that_sets(pair: list[Node], recursion: str) -> None:
    upsert = "INSERT INTO hits (id, n) VALUES ('upsert', 1) ON CONFLICT (id) DO UPDATE SET n = n + 1;"
    script = f"""PRAGMA recursive_triggers = {recursion};
        INSERT OR IGNORE INTO hits (id, n) VALUES ('zero', 0), ('ten', 10), ('null', NULL), ('before', 20);
        INSERT INTO hits (id) VALUES ('omitted');
        UPDATE hits SET n = NULL WHERE id = 'home';
        UPDATE hits SET id = 'moved' WHERE id = 'before';
        UPDATE hits SET n = n + 2, m = NULL;
        UPDATE hits SET n = n + 3;
        {upsert * 3}"""
    for node in pair:
        node.stop()
        sql(node.database, script)
    for node in pair:
        node.start()
    expected = {"zero": 10, "ten": 20, "null": 10, "omitted": 10, "home": 10, "moved": 30, "upsert": 5}
    same(settled(pair), expected, "the counters")


def test_the_triggers_of_0_4_0_are_replaced_and_their_edits_count(pair: list[Node]) -> None:
    node = pair[0]
    node.stop()
    with contextlib.closing(sqlite3.connect(node.database)) as database:
        triggers = database.execute("SELECT name, sql FROM sqlite_master WHERE name GLOB 'acs:hits:time *'").fetchall()
    for name, text in triggers:
        former = "\n".join(line for line in text.split("\n") if "ISNULL" not in line and "'counters'" not in line)
        sql(node.database, f'DROP TRIGGER "{name}"; {former}')
    sql(node.database, "UPDATE hits SET n = n + 1, name = 'earlier'; INSERT INTO hits (id, n) VALUES ('old', 7)")
    add(pair[1], "home", 10)
    pair[1].ask("PATCH", "/api/hits/home", {"name": "later"})
    node.start_ready()
    sql(node.database, "BEGIN; INSERT INTO hits (id) VALUES ('new'); UPDATE hits SET n = n + 5 WHERE id = 'new'; END")
    add(node, "old", 1)
    same(settled(pair), {"home": 111, "old": 8, "new": 5}, "the counters")
    same(node.ask("GET", "/api/hits/home")["name"], "later", "the name")


@pytest.mark.parametrize("writes_todos", [False, True], ids=["records", "todos too"])
def test_a_backup_beside_a_busy_program_has_no_pending_increments(
    pair: list[Node], tmp_path: pathlib.Path, writes_todos: bool
) -> None:
    node, is_over = pair[0], threading.Event()

    def count() -> None:
        with contextlib.closing(sqlite3.connect(node.database, timeout=0, isolation_level=None)) as database:
            while not is_over.wait(0.0002):
                with contextlib.suppress(sqlite3.OperationalError):
                    database.executescript("PRAGMA synchronous = OFF")
                    database.execute("UPDATE hits SET n = n + 1")
                    if writes_todos:
                        database.execute("REPLACE INTO todos (id, extern_id, todo) VALUES (1, 'a', random())")

    writer = threading.Thread(target=count)
    writer.start()
    backups = [tmp_path / f"{number}.db" for number in range(10)]
    try:
        for backup in backups:
            run(executable(), "backup", backup, "--url", node.url)
    finally:
        is_over.set()
        writer.join()
    for backup in backups:
        total = json.loads(run(executable(), "export", "--from", backup, "--collection", "hits"))["n"]
        with contextlib.closing(sqlite3.connect(backup)) as database:
            found = database.execute("SELECT n, (SELECT count(*) FROM acs_edits) FROM hits").fetchall()
        same(found, [(total, 0)], "the row and the pending edits")
    require(total > 100, "the program has not counted")


@pytest.mark.parametrize(("delay", "expected"), [(0, 100), (60_000, 101)], ids=["of the node", "of the backup"])
def test_a_backup_of_0_4_0_keeps_only_edits_of_itself(
    pair: list[Node], tmp_path: pathlib.Path, delay: int, expected: int
) -> None:
    backup = tmp_path / "old.db"
    run(executable(), "backup", backup, "--url", pair[0].url)
    script = f"""UPDATE hits SET n = n + 1;
        CREATE TEMP TABLE label AS SELECT fingerprint, at - {delay} AS made_at, doubt FROM acs_backup, acs_times;
        DROP TABLE acs_backup;
        CREATE TABLE acs_backup AS SELECT * FROM label"""
    sql(backup, script)
    pair[1].stop()
    lose_disk(pair[1])
    run(executable(), "restore", backup, pair[1].database)
    pair[1].start()
    same(settled(pair), {"home": expected}, "the counters")


@pytest.mark.parametrize("past", ["lagging", "new"])
def test_an_export_is_refused_where_it_could_count_twice(pair: list[Node], tmp_path: pathlib.Path, past: str) -> None:
    first, second = pair
    second.stop()
    add(first, "home", 400)
    files = [tmp_path / kind for kind in ["jsonl", "csv"]]
    for file in files:
        words = ["export", file, "--format", file.name, "--collection", "hits", "--url", first.url]
        run(executable(), *words, statuses=(0, 3))
    first.stop()
    if past == "new":
        lose_disk(second)
        second.found_alone()
    second.settings["cluster"]["join_timeout"] = 1
    second.start_ready()
    before, missing = counts(second), "unknown members" if past == "new" else first.name
    for file in files:
        _, errors = command(second, "import", file, "--update", status=1)
        require(f"could not ask {missing}" in errors, errors)
    same(counts(second), before, "the counters after a refusal")
    first.start()
    await_settled(pair)
    for file in files:
        command(second, "import", file, "--update")
    same(settled(pair), {"home": 500}, "the counters")


@pytest.mark.parametrize("key", ["home", "new"])
def test_an_export_with_increments_of_an_evicted_node_is_refused(
    pair: list[Node], tmp_path: pathlib.Path, key: str
) -> None:
    first, second = pair
    shared, unshared = tmp_path / "shared", tmp_path / "unshared"
    add(second, "home", 1)
    await_equal(pair)
    command(second, "export", shared)
    first.stop()
    add(second, key, 400)
    expected = counts(second)
    run(executable(), "export", unshared, "--collection", "hits", "--url", second.url, statuses=(0, 3))
    second.stop()
    first.start_ready()
    run(executable(), "evict", second.name, "--force", "--url", first.url)
    _, errors = command(first, "import", unshared, "--update", status=1)
    require("an evicted node" in errors and "--force" in errors, errors)
    command(first, "import", unshared, "--update", "--force", "--dry-run")
    add(first, "home", 5)
    command(first, "import", shared, "--update")
    same(counts(first), {"home": 101}, "the counters after an export that the cluster knows")
    second.start()
    same(settled(pair), expected, "the counters after the return")
    add(first, key, 5)
    command(first, "import", unshared, "--update")
    same(settled(pair), expected, "the counters after the import")


def test_other_imports_work_while_a_member_is_down(pair: list[Node], tmp_path: pathlib.Path) -> None:
    first, second = pair
    exported, new = tmp_path / "exported", tmp_path / "new"
    command(first, "export", exported)
    new.write_text("id,n\nnew,7\n")
    second.stop()
    command(first, "import", exported, "--update")
    first.ask("DELETE", "/api/hits/home")
    command(first, "import", exported)
    same(json.loads(command(first, "import", new, "--json")[0]).get("not_asked"), [second.name], "the names")
    add(first, "home", 1)
    command(first, "import", exported, "--update", "--force")
    second.start()
    same(settled(pair), {"home": 100, "new": 7}, "the counters")


def test_drop_and_compact_name_a_member_that_is_down(pair: list[Node]) -> None:
    first, second = pair
    same(command(first, "compact", "--id", "home", "--json"), ('{"compacted":1}\n', ""), "a whole cluster's answer")
    second.stop()
    for words in [["drop"], ["compact"], ["compact", "--id", "home", "--dry-run"]]:
        output, _ = command(first, *words, "--json")
        same(json.loads(output).get("not_asked"), [second.name], f"the names after {words}")
    before = first.info()["fingerprint"]
    keys, terminal = pty.openpty()
    with open(keys, "wb"), open(terminal, "rb"):
        os.write(keys, b"y\n")
        command(first, "compact", "--id", "home", status=1, stdin=terminal)
        same(first.info()["fingerprint"], before, "the data before a consent")
        command(first, "compact", "--id", "home", "--force", stdin=terminal)
    require(first.info()["fingerprint"] != before, "nothing was compacted")
