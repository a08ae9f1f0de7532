"""A start that lacks its configuration, a declaration or its arguments destroys nothing."""

import contextlib
import pathlib
import shutil
import sqlite3
import subprocess

import pytest
from harness.clients import Record, cluster, same
from harness.importing import command, has
from harness.namespaces import denial, in_namespaces
from harness.nodes import PATIENCE_SECONDS, ROOT, Node, await_settled, eventually, executable, require, run

RELEASES: pathlib.Path = ROOT / "Tests/Releases"
NOTE: str = "/api/notes/a"
READY: str = "Node is ready"
PRELOAD: str = '#include <stdlib.h>\n__attribute__((constructor)) static void load(void) { setenv("NEW", "1", 1); }'


def start_in(folder: pathlib.Path, *words: str) -> tuple[int | None, str]:
    """Status and output of a start; no status if a node came up. That listens everywhere, hence the namespace."""
    if cause := denial(*in_namespaces("net"), "true"):
        pytest.skip(f"needs namespaces: {cause}")
    log: pathlib.Path = folder / "log"
    with log.open("w") as output:
        process = subprocess.Popen([*in_namespaces("net"), *words], cwd=folder, stdout=output, stderr=output)
    try:
        eventually("the start has a result", lambda: process.poll() is not None or READY in log.read_text())
        return process.poll(), log.read_text()
    finally:
        process.kill()
        process.wait()


def sql(node: Node, statement: str) -> list[tuple[object, ...]]:
    with contextlib.closing(sqlite3.connect(node.database, timeout=PATIENCE_SECONDS)) as database:
        return database.execute(statement).fetchall()


def notes(history: str) -> Record:
    return {"notes": {"fields": {"text": "string"}, "history": history}}


def restart(node: Node, collections: Record) -> None:
    node.stop()
    node.settings["collections"] = collections
    node.start_ready()


@pytest.mark.parametrize("version", ["0.3.0", "0.4.0", "0.5.0", "0.6.0"])
@pytest.mark.parametrize("state", ["stopped", "killed"])
def test_a_file_with_collections_needs_a_configuration(tmp_path: pathlib.Path, version: str, state: str) -> None:
    files: dict[pathlib.Path, bytes] = {
        tmp_path / f"todos.db{suffix}": (RELEASES / version / f"{state}.db{suffix}").read_bytes()
        for suffix in (["", "-wal"] if state == "killed" else [""])
    }
    for path, content in files.items():
        path.write_bytes(content)
    (tmp_path / "empty.yaml").touch()
    for flags in [[], ["-port", "3000"], ["-config", "empty.yaml"]]:
        status, output = start_in(tmp_path, executable(), *flags)
        same(status, 2, "the status")
        has(output, "has declared collections", "-config")
    require(all(path.read_bytes() == content for path, content in files.items()), "the database has changed")


@pytest.mark.parametrize("version", ["0.3.0", "0.5.0"])
def test_a_named_file_starts_with_a_warning(tmp_path: pathlib.Path, version: str) -> None:
    shutil.copyfile(RELEASES / version / "stopped.db", tmp_path / "todos.db")
    has(start_in(tmp_path, executable(), "-db", "todos.db")[1], READY, "has declared collections", "-config")


# The file of 0.3.0 has records without a history, as a member has whose peers declare them.
@pytest.mark.parametrize(("version", "status_of_member"), [("0.3.0", None), ("0.5.0", 2)])
def test_a_start_without_declarations_does_not_open_the_file_to_a_bare_one(
    tmp_path: pathlib.Path, version: str, status_of_member: int | None
) -> None:
    shutil.copyfile(RELEASES / version / "stopped.db", tmp_path / "todos.db")
    (tmp_path / "node.yaml").write_text("collections:")
    has(start_in(tmp_path, executable(), "-config", "node.yaml")[1], READY)
    same(start_in(tmp_path, executable())[0], 2, "the status")
    same(start_in(tmp_path, executable(), "-bind-addr", "127.0.0.1:0")[0], status_of_member, "a member's status")


def test_a_file_with_todos_needs_none(tmp_path: pathlib.Path) -> None:
    shutil.copyfile(RELEASES / "0.2.0/stopped.db", tmp_path / "todos.db")
    has(start_in(tmp_path, executable())[1], READY)


def test_lost_arguments_start_no_node(tmp_path: pathlib.Path) -> None:
    library: pathlib.Path = tmp_path / "preload.so"
    run("cc", "-shared", "-fPIC", "-o", library, "-x", "c", "-", text=PRELOAD)
    status, output = start_in(tmp_path, "env", f"LD_PRELOAD={library}", executable(), "--version")
    require(not (tmp_path / "todos.db").exists(), "a node has started")
    # Whether the arguments get lost depends on Swift's runtime, and on how it is linked.
    if (status, output) != (0, run(executable(), "--version")):
        same(status, 2, "the status")
        has(output, "cannot read its arguments", "LD_PRELOAD")


def test_history_and_own_indexes_outlast_a_missing_declaration() -> None:
    with cluster(2, {"collections": notes("1h")}) as nodes:
        node, peer = nodes
        node.ask("PUT", NOTE, {"text": "0"})
        sql(node, "CREATE INDEX mine ON notes (text)")
        # The second start finds no table of a collection.
        for text in ["1", "2"]:
            restart(node, {})
            await_settled(nodes)
            peer.ask("PATCH", NOTE, {"text": text})
            await_settled(nodes)
        restart(node, notes("1h"))
        await_settled(nodes)
        versions: list[Record] = node.ask("GET", f"{NOTE}/history")
        same([each["record"]["text"] for each in versions], ["2", "1", "0"], "the history")
        same(node.ask("POST", f"{NOTE}/undo", {"to": versions[1]["at"]})["text"], "1", "the undone record")
        same(sql(node, "SELECT tbl_name FROM sqlite_schema WHERE name = 'mine'"), [("notes",)], "the index")
        has(node.log.read_text(), "its history ages out")


def test_a_drop_purges_an_undeclared_history() -> None:
    count: str = 'SELECT count(*) FROM "acs_history:notes"'
    with cluster(1, {"collections": notes("1h")}) as (node,):
        node.ask("PUT", NOTE, {"text": "private"})
        node.ask("DELETE", NOTE)
        restart(node, {})
        same(sql(node, count), [(2,)], "the versions before the drop")
        command(node, "drop", "--collection", "notes", "--yes")
        same(sql(node, count), [(0,)], "the versions after the drop")


def test_an_undeclared_history_ages_out_by_its_last_limit() -> None:
    with cluster(1, {"collections": notes("1h")}) as (node,):
        node.ask("PUT", NOTE, {"text": "private"})
        node.ask("DELETE", NOTE)
        node.settings["node"]["database"]["force_declarations"] = True
        restart(node, notes("1s"))
        restart(node, {})
        tables: str = "SELECT name FROM sqlite_schema WHERE name GLOB 'acs_history:*'"
        eventually("the history is gone", lambda: not sql(node, tables))


def test_the_history_of_a_release_outlasts_a_wrong_first_start(tmp_path: pathlib.Path) -> None:
    node = Node(tmp_path, "first")
    node.settings = {"node": {key: node.settings["node"][key] for key in ["name", "http", "database"]}}
    shutil.copyfile(RELEASES / "0.5.0/stopped.db", node.database)
    with contextlib.closing(sqlite3.connect(node.database)) as database, database:
        database.execute("""UPDATE "acs_history:products" SET at = strftime('%s', 'now', '-10 days') * 1000""")
    versions: str = 'SELECT * FROM "acs_history:products"'
    before = sql(node, versions)
    require(before, "the file has no history")
    with node.running():
        node.stop()
    same(sql(node, versions)[: len(before)], before, "the versions")
    days = sql(node, "SELECT milliseconds / 86400000 FROM acs_retention WHERE name = 'products'")
    same(days, [(10 + 7,)], "the age at which a version goes")
