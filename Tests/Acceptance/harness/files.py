"""A node's file and disk, as other programs see them."""

import contextlib
import os
import pathlib
import random
import sqlite3
import string
import time
from collections.abc import Iterator
from typing import Any

from .clients import same
from .nodes import PATIENCE_SECONDS, Failure, Node, eventually, executable, run

# Two of these letters have six bytes, so no hash or timestamp spells them by chance.
SECRET: str = "龘靐齉爩鱻麤"


def prose(seed: int, word_count: int, alphabet: str = string.ascii_lowercase) -> str:
    """Words of seven random letters."""
    letters = "".join(random.Random(seed).choices(alphabet, k=7 * word_count))
    return " ".join(letters[start : start + 7] for start in range(0, len(letters), 7))


@contextlib.contextmanager
def connected(file: pathlib.Path, mode: str = "rw") -> Iterator[sqlite3.Connection]:
    connection = sqlite3.connect(f"file:{file}?mode={mode}", PATIENCE_SECONDS, isolation_level=None, uri=True)
    with contextlib.closing(connection):
        yield connection


def query(file: pathlib.Path, sql: str) -> list[Any]:
    """The first column. The log of a killed node stays."""
    with connected(file, "ro") as connection:
        return [row[0] for row in connection.execute(sql)]


def execute(file: pathlib.Path, script: str) -> None:
    with connected(file) as connection:
        connection.executescript(script)


def used_bytes(file: pathlib.Path) -> int:
    figures = "pragma_page_count, pragma_freelist_count, pragma_page_size"
    return int(query(file, f"SELECT (page_count - freelist_count) * page_size FROM {figures}")[0])


def traces(file: pathlib.Path) -> list[str]:
    """The pieces of the secret in a file's bytes. A search index may store a trigram without its first bytes."""
    content = file.read_bytes()
    pairs = [SECRET[start : start + 2] for start in range(len(SECRET) - 1)]
    return [pair for pair in pairs if pair.encode() in content]


def has_search_index(file: pathlib.Path) -> bool:
    """Whether the file's one search index is complete."""
    return query(file, "SELECT last_id FROM acs_searches") == [2**63 - 1]


def await_taken_over(node: Node) -> None:
    eventually("no write by SQL waits", lambda: not query(node.database, "SELECT 1 FROM acs_edits LIMIT 1"))


def await_copied_log(node: Node) -> None:
    """Brings all pages of a running node's log into its file. Only the node can, and it waits for a megabyte."""
    # The padding stays, since free pages would make the node vacuum the file.
    execute(node.database, "CREATE TABLE IF NOT EXISTS padding (bytes); INSERT INTO padding VALUES (zeroblob(1200000))")

    def is_copied() -> bool:
        # mxFrame and nBackfill: https://sqlite.org/walformat.html. A close in this process would end its locks.
        words = run("od", "-An", "-v", "-tu4", "-N100", f"{node.database}-shm").split()
        return words[4] == words[24]

    eventually("the log is copied", is_copied)


def await_sound(file: pathlib.Path) -> None:
    """Waits until both SQLite and `check` find no fault."""
    verdict = ""

    def is_sound() -> bool:
        nonlocal verdict
        try:
            verdict = "\n".join(query(file, "PRAGMA integrity_check(5)"))
        except sqlite3.DatabaseError as error:
            verdict = str(error)
        if verdict == "ok":
            verdict = run(executable(), "check", file, statuses=(0, 1))
        if "The file is sound." in verdict:
            return True
        # Each look reads the whole file.
        time.sleep(1)
        return False

    try:
        eventually("the file is sound", is_sound)
    except Failure as failure:
        raise Failure(f"{failure}: {verdict}") from None


def back_up(node: Node) -> pathlib.Path:
    file = node.log.with_name(f"backup-{os.urandom(4).hex()}.db")
    run(executable(), "backup", file, "--url", node.url)
    return file


def drop(node: Node, collection: str = "notes", *flags: str) -> None:
    run(executable(), "drop", "--collection", collection, "--yes", *flags, "--url", node.url)
    same(node.ask("GET", f"/api/{collection}"), [], "the records after the drop")


@contextlib.contextmanager
def on_disk(node: Node, megabytes: int) -> Iterator[None]:
    """Gives the node's database a disk of its own, in an `isolated` test. The end kills the node."""
    disk = node.log.with_suffix(".disk")
    disk.mkdir()
    run("mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "tmpfs", disk)
    node.database = disk / "database"
    node.settings["node"]["database"]["path"] = str(node.database)
    try:
        yield
    finally:
        node.kill()
        run("umount", disk)


def leave_free(node: Node, free_bytes: int) -> pathlib.Path:
    """Fills the disk of `on_disk` with another file, and returns that."""
    filler = node.log.with_suffix(".disk") / "filler"
    room = os.statvfs(filler.parent)
    # The node may take some of the room meanwhile. Without a buffer, the write then ends short, and does not fail.
    with filler.open("wb", buffering=0) as file:
        file.write(bytes(room.f_bavail * room.f_frsize - free_bytes))
    return filler
