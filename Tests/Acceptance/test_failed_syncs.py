"""A disk that loses writes for a while, and tells of it only in the result of a sync."""

import contextlib
import json
import os
import pathlib
import subprocess
from collections.abc import Iterator

import pytest
from harness.files import connected
from harness.nodes import PATIENCE_SECONDS, ROOT, Node, eventually, executable, run

LOG, DATABASE = ".db-wal", ".db"


@pytest.fixture(scope="module")
def library(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    path = tmp_path_factory.mktemp("shim") / "bad_disk.so"
    run("cc", "-shared", "-fPIC", "-O1", "-o", path, ROOT / "Tests/ProcessTests/Shims/bad_disk.c")
    return path


class Till(Node):
    """A node without a cluster, which notes the todos that it has acknowledged."""

    def __init__(self, directory: pathlib.Path, library: pathlib.Path) -> None:
        super().__init__(directory, "till")
        del self.settings["cluster"], self.settings["node"]["transport"]
        self.fault = directory / "fault"
        self.environment = {"LD_PRELOAD": str(library), "FAULT_FILE": str(self.fault)}
        self.acknowledged: set[str] = set()

    def start_with(self, synchronous: str) -> None:
        self.settings["node"]["database"]["synchronous"] = synchronous
        self.start_ready()
        assert self.sell() == 201

    def sell(self, text: str = "tea") -> int:
        key = os.urandom(8).hex()
        status = self.request("POST", "/todos", {"extern_id": key, "todo": text})[0]
        if status == 201:
            self.acknowledged.add(key)
        return status

    def takes_writes(self) -> bool:
        return self.request("GET", "/health/ready?writes=true")[0] == 200

    @contextlib.contextmanager
    def failing(self, suffix: str) -> Iterator[None]:
        self.fault.write_text(suffix)
        yield
        self.fault.unlink()

    def expect_refusal(self) -> None:
        assert self.sell() == 503 and not self.takes_writes()
        assert "cannot_store" in json.dumps(self.info())

    def expect_all_on_disk(self) -> None:
        """Sells on, and then starts with what the disk has."""
        assert [self.sell() for _ in range(5)] == [201] * 5
        self.kill()
        for suffix in ["", "-wal"]:
            os.replace(f"{self.database}{suffix}.disk", f"{self.database}{suffix}")
        self.environment = {}
        self.start_ready()
        assert [key for key in self.acknowledged if not self.has(key)] == []
        assert "The file is sound." in run(executable(), "check", self.database)


@pytest.fixture
def till(tmp_path: pathlib.Path, library: pathlib.Path) -> Iterator[Node]:
    with Till(tmp_path, library) as node:
        yield node


@pytest.mark.parametrize("is_thin", [False, True])
@pytest.mark.parametrize("synchronous", ["normal", "full"])
def test_a_failed_sync_of_the_log_stops_writes_while_it_lasts(till: Till, synchronous: str, is_thin: bool) -> None:
    if is_thin:
        till.environment["IS_THIN"] = "1"
    till.start_with(synchronous)
    with till.failing(LOG):
        eventually("a sale is refused", lambda: till.sell() != 201, pause=0.2)
        till.expect_refusal()
    eventually("the node is ready for writes without having got one", till.takes_writes)
    till.expect_all_on_disk()


@pytest.mark.parametrize("synchronous", ["normal", "full"])
def test_a_failed_checkpoint_is_repeated_with_the_pages_of_earlier_ones(till: Till, synchronous: str) -> None:
    def fill() -> None:
        """Writes enough for a checkpoint of the upkeep."""
        for _ in range(130):
            till.sell()

    till.start_with(synchronous)
    with connected(till.database, "ro") as first, connected(till.database, "ro") as second, till.failing(DATABASE):
        first.executescript("BEGIN; SELECT count(*) FROM todos")
        fill()
        second.executescript("BEGIN; SELECT count(*) FROM todos")
        fill()
        size = till.database.stat().st_size
        first.execute("COMMIT")
        eventually("a checkpoint stops at the second reader", lambda: till.database.stat().st_size > size)
        second.execute("COMMIT")
        eventually("the node notices the fault", lambda: not till.takes_writes())
        till.expect_refusal()
        eventually("the log names it", lambda: "The disk has failed" in till.log.read_text())
    eventually("the node is ready for writes", till.takes_writes)
    till.expect_all_on_disk()


def test_a_restart_does_not_write_behind_the_gap_of_the_last_run(till: Till) -> None:
    till.start_with("full")
    with till.failing(LOG):
        assert till.sell() == 503
        till.kill()
    till.start_ready()
    till.expect_all_on_disk()


def test_a_log_that_the_system_has_dropped_is_not_copied_into_the_database(till: Till) -> None:
    till.start_with("normal")
    with till.failing(LOG):
        eventually("a sale is refused", lambda: till.sell() != 201, pause=0.2)
        with open(f"{till.database}-wal", "r+b") as log:
            log.seek(-4_096, os.SEEK_END)
            log.write(bytes(4_096))
    eventually("the node asks for a restart", lambda: "cannot be read back" in till.log.read_text())
    till.expect_refusal()
    assert till.request("GET", "/health/live")[0] == 503
    till.stop()
    assert "The file is sound." in run(executable(), "check", till.database)
    till.start_ready()
    assert till.sell() == 201


def test_a_start_fails_if_its_directory_cannot_be_synced(till: Till) -> None:
    with till.failing(till.database.parent.name):
        till.start()
        assert till.process and till.process.wait(PATIENCE_SECONDS) == 1


def test_restore_makes_no_database_if_its_log_cannot_be_synced(till: Till, tmp_path: pathlib.Path) -> None:
    till.start_with("full")
    till.stop()
    with till.database.open("r+b") as file:
        file.write(bytes(16))
    with till.failing(".partial-wal"):
        command = [executable(), "restore", str(till.database), str(tmp_path / "new")]
        result = subprocess.run(command, env=os.environ | till.environment, timeout=PATIENCE_SECONDS)
    assert result.returncode == 1 and not list(tmp_path.glob("new*"))
