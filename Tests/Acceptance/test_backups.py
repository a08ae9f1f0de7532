"""Runs real nodes that make backups by schedule. Full disks are mounted in a namespace of their test."""

import contextlib
import functools
import json
import math
import os
import pathlib
import sqlite3
import tempfile
import time
from collections.abc import Iterator

import pytest
from harness.clients import same
from harness.nodes import Node, await_equal, eventually, executable, require, run, start_cluster


@contextlib.contextmanager
def scheduled(count: int, keep: int, interval: str = "1s") -> Iterator[tuple[list[Node], pathlib.Path]]:
    """Nodes that have not started, and the directory into which the first one backs up."""
    with tempfile.TemporaryDirectory(prefix="acs-backups-") as name, contextlib.ExitStack() as ends:
        nodes = [ends.enter_context(Node(pathlib.Path(name), f"node-{number}")) for number in range(count)]
        directory = pathlib.Path(name, "backups")
        nodes[0].settings["node"]["backup"] = {"directory": str(directory), "interval": interval, "keep": keep}
        yield nodes, directory


def start(node: Node) -> None:
    node.start()
    node.await_synced()


def names(directory: pathlib.Path, pattern: str = "*.db") -> list[str]:
    return sorted(path.name for path in directory.glob(pattern))


def add(node: Node, key: str) -> None:
    node.ask("POST", "/todos", {"extern_id": key, "todo": "Buy milk"})


def await_backups(node: Node, count: int) -> None:
    """Waits for this many further good backups. The second one has begun after this call."""
    seen = {None, node.info()["backup"].get("file")}
    goal = len(seen) + count
    eventually(f"{count} more backups", lambda: seen.add(node.info()["backup"].get("file")) or len(seen) >= goal)


def await_file(node: Node) -> str:
    eventually("there is a backup", lambda: "file" in node.info()["backup"])
    return str(node.info()["backup"]["file"])


def await_fault(node: Node, words: str) -> None:
    eventually(f"the fault is {words!r}", lambda: words in node.info()["backup"].get("fault", ""))
    require(words in run(executable(), "status", "--url", node.url), f"status lacks {words!r}")


def test_the_newest_backups_stay_and_an_empty_database_displaces_none() -> None:
    with scheduled(1, keep=2) as ([node], directory):
        start(node)
        add(node, "milk")
        await_backups(node, 3)
        eventually("two backups stay", lambda: len(names(directory, "*")) == 2)
        node.stop()
        good = names(directory)
        same(directory.stat().st_mode & 0o777, 0o700, "the mode of the directory")
        for name in good:
            same((directory / name).stat().st_mode & 0o777, 0o600, "the mode of a backup")
            same(json.loads(run(executable(), "verify", "--json", directory / name))["todo_count"], 1, "the todos")
        for path in node.database.parent.glob(node.database.name + "*"):
            path.unlink()
        start(node)
        await_fault(node, "the database is empty")
        same(names(directory), good, "the backups after the loss of the database")


def test_a_node_that_begins_again_from_an_old_backup_keeps_the_later_ones(tmp_path: pathlib.Path) -> None:
    with scheduled(1, keep=2) as ([node], directory):
        start(node)
        add(node, "bread")
        run(executable(), "backup", tmp_path / "old.db", "--url", node.url)
        add(node, "milk")
        await_backups(node, 3)
        node.stop()
        good = set(names(directory))
        for path in node.database.parent.glob(node.database.name + "*"):
            path.unlink()
        run(executable(), "restore", tmp_path / "old.db", node.database)
        start(node)
        add(node, "tea")
        await_backups(node, 5)
        eventually("the new database keeps two", lambda: len(set(names(directory)) - good) == 2)
        require(good <= set(names(directory)), "backups of the lost database are gone")


def test_a_restored_database_gets_a_backup_at_once() -> None:
    with scheduled(1, keep=2, interval="1h") as ([node], _):
        schedule = node.settings["node"].pop("backup")
        start(node)
        add(node, "milk")
        node.stop()
        node.settings["node"]["backup"] = schedule
        start(node)
        first = await_file(node)
        node.stop()
        for path in node.database.parent.glob(node.database.name + "*"):
            path.unlink()
        run(executable(), "restore", first, node.database)
        start(node)
        eventually("there is a new backup", lambda: node.info()["backup"].get("file") not in (None, first))


def test_a_standalone_node_backs_up_once_it_has_data() -> None:
    with scheduled(1, keep=2, interval="1h") as ([node], directory):
        del node.settings["cluster"], node.settings["node"]["transport"]
        node.start_ready()
        # The schedule looks once a second after the start.
        time.sleep(2.5)
        add(node, "milk")
        file = await_file(node)
        same(json.loads(run(executable(), "verify", "--json", file))["todo_count"], 1, "the todos")
        same(len(names(directory, "*")), 1, "the number of backups")


def test_a_restart_keeps_the_schedule_and_the_age() -> None:
    with scheduled(1, keep=2, interval="1h") as ([node], directory):
        directory.write_text("not a directory")
        start(node)
        await_fault(node, "backups")
        same(node.total("acs_backup_age_seconds"), math.inf, "the age without a backup")
        node.stop()
        directory.unlink()
        start(node)
        eventually("there is a backup", lambda: "file" in node.info()["backup"])
        node.stop()
        [name] = names(directory)
        start(node)
        eventually("the node knows its backup", lambda: node.info()["backup"].get("age", 0) >= 3)
        same(names(directory, "*"), [name], "the backups after a restart")
        require(3 <= node.total("acs_backup_age_seconds") < 3_600, "the metric lacks the age")
        same(node.total("acs_backup_interval_seconds"), 3_600, "the metric of the interval")
        status = run(executable(), "status", "--url", node.url)
        require(f" ago, {directory / name}" in status, f"status lacks the age: {status}")


def test_a_doubtful_backup_displaces_no_good_one() -> None:
    with scheduled(2, keep=1) as ([node, peer], directory):
        start_cluster([node, peer], executable())
        add(node, "milk")
        await_equal([node, peer])
        await_backups(node, 1)
        same(peer.total("acs_backup_age_seconds"), 0, "the age without a schedule")
        peer.stop()
        eventually("there is a doubtful backup", lambda: names(directory, "*.doubtful"))
        good, first = node.info()["backup"]["file"], names(directory, "*.doubtful")[-1]
        eventually("a later one replaces it", lambda: first not in names(directory, "*.doubtful"))
        await_fault(node, "the node ")
        same([str(directory / name) for name in names(directory)], [good], "the good backups")
        start(peer)
        eventually("a good one replaces both", lambda: not names(directory, "*.doubtful") and not os.path.exists(good))
        eventually("the fault has ended", lambda: "fault" not in node.info()["backup"])


@pytest.mark.parametrize("is_copy", [False, True], ids=["new", "renamed copy"])
def test_a_namesake_in_another_cluster_has_its_own_backups(tmp_path: pathlib.Path, is_copy: bool) -> None:
    with scheduled(1, keep=2) as ([shop], directory), Node(tmp_path, shop.name) as staging:
        start(shop)
        add(shop, "milk")
        await_backups(shop, 3)
        shop.stop()
        of_shop = set(names(directory))
        staging.settings["node"]["backup"] = dict(shop.settings["node"]["backup"])
        if is_copy:
            run(executable(), "restore", directory / max(of_shop), staging.database)
            staging.settings["cluster"]["name"] = "staging"
        start(staging)
        add(staging, "test")
        await_backups(staging, 4)
        eventually("staging keeps two", lambda: len(set(names(directory)) - of_shop) == 2)
        require(of_shop <= set(names(directory)), "staging has removed backups of the shop")
        shop.settings["node"]["backup"]["interval"] = "1h"
        start(shop)
        eventually("the shop knows a backup", lambda: "file" in shop.info()["backup"])
        same(shop.info()["backup"]["file"], str(directory / max(of_shop)), "the shop's last backup")
        shop.stop()
        shop.settings["node"]["backup"]["interval"] = "1s"
        start(shop)
        eventually("the shop replaces its backups", lambda: not of_shop & set(names(directory)))


def fill(directory: pathlib.Path, free_bytes: int, node: Node) -> bool:
    """Fills the disk, and tells whether a backup has found it so. One that was under way may have freed room."""
    room = os.statvfs(directory)
    with contextlib.suppress(OSError), (directory / "filler").open("ab", buffering=0) as filler:
        filler.write(bytes(max(0, room.f_bavail * room.f_frsize - free_bytes)))
    return "too full" in node.info()["backup"].get("fault", "")


@pytest.mark.isolated
@pytest.mark.parametrize(("is_shared", "free_bytes"), [(False, 0), (True, 1_200 << 10)], ids=["own", "shared"])
def test_a_full_disk_harms_no_node(is_shared: bool, free_bytes: int) -> None:
    """The backups have a disk of their own, or share that of the database."""
    with scheduled(1, keep=2) as ([node], directory):
        directory.mkdir()
        run("mount", "-t", "tmpfs", "-o", "size=48m", "tmpfs", directory)
        try:
            if is_shared:
                node.settings["node"]["database"]["path"] = str(directory / "database")
            start(node)
            await_backups(node, 1)
            eventually("the disk stays full", functools.partial(fill, directory, free_bytes, node))
            await_fault(node, "too full")
            add(node, "milk")
            require(node.info()["ready"], "the node is not ready")
            run(executable(), "verify", node.info()["backup"]["file"])
            (directory / "filler").unlink()
            await_backups(node, 1)
        finally:
            node.kill()
            run("umount", directory)


def test_a_backup_has_no_dropped_value(tmp_path: pathlib.Path) -> None:
    """The ballast keeps the node from shrinking its file, which would remove the free pages."""
    with Node(tmp_path, "node") as node:
        node.settings["collections"] = {"notes": {"fields": {"text": "string"}, "indexes": [["text"]], "history": "1d"}}
        start(node)
        with contextlib.closing(sqlite3.connect(node.database, timeout=90)) as database:
            database.execute("CREATE TABLE ballast AS SELECT zeroblob(2000000)")
        for number in range(30):
            node.ask("POST", "/api/notes", {"text": "pin 73914628 " * (1 + number**2)})
        run(executable(), "backup", tmp_path / "before.db", "--url", node.url)
        run(executable(), "drop", "--collection", "notes", "--yes", "--url", node.url)
        run(executable(), "backup", tmp_path / "after.db", "--url", node.url)
    before, after = ((tmp_path / name).read_bytes().count(b"73914628") for name in ["before.db", "after.db"])
    assert before > 0
    assert after == 0
