"""A database is moved, replaced or removed under its node, and other programs try to checkpoint it."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator

import pytest
from harness import files
from harness.clients import Client, same
from harness.files import back_up, connected, execute, query
from harness.nodes import Node, await_settled, eventually, executable, require, run, start_cluster

IDS = [f"n{number:03}" for number in range(101)]
COLLECTIONS = {"notes": {"fields": {"text": "string"}}}


def fill(node: Node) -> pathlib.Path:
    """Returns a backup that has only the first record."""
    node.ask("PUT", f"/api/notes/{IDS[0]}", {"text": "x"})
    backup = back_up(node)
    for key in IDS[1:]:
        node.ask("PUT", f"/api/notes/{key}", {"text": "x"})
    return backup


@contextlib.contextmanager
def serving(folder: pathlib.Path) -> Iterator[Node]:
    """The database has a directory of its own, whose name a shell would split."""
    with Node(folder, "node") as node:
        node.database = folder / "the data" / "todos.db"
        node.database.parent.mkdir()
        node.settings["node"]["database"]["path"] = str(node.database)
        node.settings["collections"] = COLLECTIONS
        node.start_ready()
        yield node


@contextlib.contextmanager
def paused(node: Node) -> Iterator[None]:
    assert node.process
    node.process.send_signal(signal.SIGSTOP)
    os.waitpid(node.process.pid, os.WUNTRACED)
    yield
    node.process.send_signal(signal.SIGCONT)


def ids(node: Node) -> list[str]:
    return Client(node).get("/api/notes?sort=id&limit=1000").ids


def await_log(node: Node, text: str) -> None:
    eventually(f"the log says '{text}'", lambda: text in node.log.read_text())


def refusal(node: Node) -> str:
    """The output of a start that has to fail."""
    before = node.log.stat().st_size
    node.start()
    process = node.process
    assert process
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(10)
    require(process.returncode not in (None, 0), "the node has started")
    return node.log.read_bytes()[before:].decode()


def follow(message: str) -> None:
    [command] = re.findall(r"run: (mv .*)", message)
    run("sh", "-ec", command)


def rename(node: Node, _: pathlib.Path) -> None:
    node.database.rename(f"{node.database}.old")


def rename_with_log(node: Node, _: pathlib.Path) -> None:
    for suffix in ["", "-wal", "-shm"]:
        os.rename(f"{node.database}{suffix}", f"{node.database}.old{suffix}")


def rename_directory(node: Node, _: pathlib.Path) -> None:
    node.database.parent.rename(node.log.with_name("away"))


def remove_directory(node: Node, _: pathlib.Path) -> None:
    shutil.rmtree(node.database.parent)


def replace(node: Node, backup: pathlib.Path) -> None:
    os.rename(shutil.copy(backup, f"{backup}.copy"), node.database)


def rename_and_copy(node: Node, backup: pathlib.Path) -> None:
    rename(node, backup)
    shutil.copy(backup, node.database)


def overwrite(node: Node, backup: pathlib.Path) -> None:
    """This database is so small that the node's log and cache have all of it."""
    shutil.copy(backup, node.database)


@pytest.mark.parametrize("end", ["stop", "kill"])
@pytest.mark.parametrize(
    "change", [rename, rename_with_log, rename_directory, remove_directory, replace, rename_and_copy, overwrite]
)
def test_the_command_of_the_next_start_brings_all_writes_back(tmp_path, change, end):
    with serving(tmp_path) as node:
        backup = fill(node)
        assert node.process
        with paused(node):
            change(node, backup)
            if end == "stop":
                node.process.send_signal(signal.SIGTERM)
        if end == "stop":
            node.await_end()
        else:
            await_log(node, "has saved its data")
            node.kill()
        has_other = node.database.exists()
        node.database.parent.mkdir(exist_ok=True)
        message = refusal(node)
        same(node.database.exists(), has_other, "a file at the path")
        follow(message)
        node.start_ready()
        same(ids(node), IDS, "the records")
        if has_other:
            other = pathlib.Path(f"{node.database}.other")
            require(other.read_bytes() == backup.read_bytes(), "the other file changed")
        same(list(tmp_path.rglob("*-acs-*")), [], "the node's copies")


def test_a_repeat_overwrites_no_file(tmp_path):
    with serving(tmp_path) as node:
        backup = fill(node)
        mine = pathlib.Path(f"{node.database}-acs-saved")
        for number in range(2):
            mine.write_text(f"mine {number}")
            replace(node, backup)
            # A write gets its answer only after the copy.
            Client(node).expect(503, "PUT /api/notes/refused", {})
            node.kill()
            follow(refusal(node))
            node.start_ready()
        same(ids(node), IDS, "the records")
        kept = sorted(file.read_bytes() for file in node.database.parent.glob("*.other*"))
        require(kept == [backup.read_bytes()] * 2 + [b"mine 0", b"mine 1"], "a file is lost")


@pytest.mark.parametrize("is_stopped", [False, True])
def test_a_database_that_is_moved_back_needs_nothing_more(tmp_path, is_stopped):
    with serving(tmp_path) as node:
        rename(node, fill(node))
        Client(node).expect(503, "PUT /api/notes/refused", {})
        if is_stopped:
            node.stop()
        os.rename(f"{node.database}.old", node.database)
        if is_stopped:
            node.start_ready()
        node.ask("PUT", "/api/notes/z", {})
        node.kill()
        node.start_ready()
        same(ids(node), [*IDS, "z"], "the records")


def test_the_other_file_can_be_read_and_chosen(tmp_path):
    with serving(tmp_path) as node:
        replace(node, fill(node))
        await_log(node, "has saved its data")
        execute(node.database, "SELECT * FROM notes")
        node.stop()
        os.rename(f"{node.database}-acs-saved", tmp_path / "kept.db")
        node.start_ready()
        same(ids(node), IDS[:1], "the records of the other file")
        same(query(tmp_path / "kept.db", "SELECT id FROM notes ORDER BY 1"), IDS, "the saved records")


def test_a_running_node_goes_on_with_its_saved_copy(tmp_path):
    with serving(tmp_path) as node:
        overwrite(node, fill(node))
        await_log(node, "has saved its data")
        os.rename(f"{node.database}-acs-saved", node.database)
        eventually("writes work", lambda: node.request("PUT", "/api/notes/z", {})[0] == 201)
        same(ids(node), [*IDS, "z"], "the records")


def test_a_large_database_that_is_overwritten_is_named_as_lost(tmp_path):
    with serving(tmp_path) as node:
        backup = fill(node)
        Client(node).load("notes", [{"id": f"big{number}", "text": "x" * 10_000} for number in range(600)])
        node.stop()
        node.start_ready()
        node.ask("PUT", "/api/notes/last", {})
        overwrite(node, backup)
        eventually("the idle node warns", lambda: "cannot_store" in str(node.info()["warnings"]))
        for request in ["GET /api/notes/last", "GET /api/notes", "GET /health/ready"]:
            Client(node).expect(503, request)
        Client(node).expect(503, "PUT /api/notes/refused", {})
        node.stop()
        require(node.database.read_bytes() == backup.read_bytes(), "the other file changed")
        message = refusal(node)
        require("could not save all" in message, message)
        follow(message)
        node.start_ready()
        same(ids(node), IDS[:1], "the records of the other file")


@pytest.mark.parametrize("change", [rename, rename_and_copy])
def test_a_kill_before_the_node_notices_leaves_its_log(tmp_path, change):
    with serving(tmp_path) as node:
        backup = fill(node)
        node.ask("PUT", "/api/notes/z", {})
        node.kill()
        change(node, backup)
        require("todos.db-wal" in refusal(node), "the log is not named")
        require(change is rename or node.database.read_bytes() == backup.read_bytes(), "the other file changed")
        os.rename(f"{node.database}.old", node.database)
        node.start_ready()
        same(ids(node), [*IDS, "z"], "the records")


def test_a_member_delivers_the_writes_that_only_it_had(tmp_path):
    with Node(tmp_path, "a") as a, Node(tmp_path, "b") as b:
        a.settings["collections"] = b.settings["collections"] = COLLECTIONS
        start_cluster([a, b], executable())
        b.stop()
        for key in IDS:
            a.ask("PUT", f"/api/notes/{key}", {})
        replace(a, pathlib.Path(shutil.copy(b.database, tmp_path / "copy.db")))
        a.stop()
        follow(refusal(a))
        a.start()
        b.start()
        await_settled([a, b])
        same(ids(b), IDS, "the records of the peer")


@pytest.mark.isolated
@pytest.mark.parametrize("change", [rename, replace])
def test_a_full_disk_delays_the_copy(tmp_path, change):
    with Node(tmp_path, "node") as node, files.on_disk(node, 32):
        node.settings["collections"] = COLLECTIONS
        node.start_ready()
        backup = pathlib.Path(shutil.copy(fill(node), node.database.with_name("backup")))
        node.stop()
        # More than the node can free by emptying its log and removing its ballast.
        execute(node.database, "CREATE TABLE large AS SELECT zeroblob(6 << 20)")
        node.start_ready()
        filler = files.leave_free(node, 0)
        rename(node, backup) if change is rename else backup.rename(node.database)
        await_log(node, "cannot save its data")
        if change is replace:
            filler.unlink()
        node.stop()
        message = refusal(node)
        if change is rename:
            filler.unlink()
            os.rename(f"{node.database}.old", node.database)
        follow(message)
        node.start_ready()
        same(ids(node), IDS, "the records")


def test_only_the_node_makes_checkpoints(tmp_path):
    with serving(tmp_path) as node, connected(node.database) as other:
        for _ in range(2):
            for mode in ["PASSIVE", "FULL", "RESTART", "TRUNCATE"]:
                same(other.execute(f"PRAGMA wal_checkpoint({mode})").fetchone(), (1, -1, -1), mode)
            # The lock outlasts a backup, and the node's own checkpoints.
            fill(node)
            files.await_copied_log(node)
        other.execute("PRAGMA wal_autocheckpoint = 1")
        other.executescript("UPDATE notes SET text = 'by SQL'; VACUUM")
        eventually("the node has the write", lambda: node.ask("GET", "/api/notes/n100")["text"] == "by SQL")
        node.kill()
        same(other.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone(), (0, 0, 0), "the checkpoint without a node")
        files.await_sound(node.database)
