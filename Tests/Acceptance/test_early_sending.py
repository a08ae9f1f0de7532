"""Some writes go to the peers while their own node still syncs them."""

import contextlib
import pathlib
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.nodes import ROOT, Node, await_equal, eventually, executable, run, start_cluster

SALES = "/api/sales"
# The commit that raises the bound of the clock, once a second, always waits for its sync.
TRY_COUNT = 10


@contextlib.contextmanager
def started(directory: pathlib.Path, shim: str, **environment: str) -> Iterator[tuple[Node, Node]]:
    """A till with a preloaded shim, and an office."""
    library = directory / "shim.so"
    run("cc", "-shared", "-fPIC", "-O1", "-o", library, ROOT / "Tests/ProcessTests/Shims" / shim)
    with Node(directory, "till") as till, Node(directory, "office") as office:
        till.environment = {"LD_PRELOAD": str(library), **environment}
        for node in till, office:
            node.settings["collections"] = {"sales": {"fields": {"note": "string", "count": "counter"}}}
        start_cluster([till, office], executable())
        yield till, office


def has(node: Node, note: str) -> bool:
    return node.ask("GET", f"{SALES}?note={note}") != []


def gets(node: Node, note: str) -> bool:
    end = time.monotonic() + 0.5
    while not has(node, note) and time.monotonic() < end:
        time.sleep(0.01)
    return has(node, note)


class HangingTill:
    def __init__(self, till: Node, office: Node, hang: pathlib.Path) -> None:
        self.till, self.office, self.hang = till, office, hang
        self.count = 0

    def sends_early(self, method: str, path: str, values: dict, headers: dict[str, str]) -> bool:
        """Whether the office gets this write while the till's sync hangs. ID stands for a record that exists."""
        self.count += 1
        note, key = f"n{self.count}", f"k{self.count}"
        self.till.ask("PUT", f"{SALES}/{key}?w=all", {})
        body = {name: value.replace("NEW", note) if isinstance(value, str) else value for name, value in values.items()}
        body["note"] = note
        headers = {name: value.replace("NEW", note) for name, value in headers.items()}
        with ThreadPoolExecutor(1) as pool:
            self.hang.touch()
            try:
                answer = pool.submit(self.till.exchange, method, path.replace("ID", key), body, headers)
                eventually("the sync hangs", lambda: self.hang.stat().st_size > 0)
                is_early = gets(self.office, note)
                assert not answer.done() and not has(self.till, note)
            finally:
                self.hang.unlink()
            assert answer.result()[0] in (200, 201)
        assert has(self.till, note)
        return is_early


@pytest.fixture(scope="module")
def hanging(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HangingTill]:
    directory = tmp_path_factory.mktemp("early")
    with started(directory, "hang.c", HANG_FILE=str(directory / "hang")) as (till, office):
        yield HangingTill(till, office, directory / "hang")


@pytest.mark.parametrize("method, path", [("POST", f"{SALES}?w=all"), ("PATCH", f"{SALES}/ID")])
def test_a_peer_has_the_write_before_its_node_shows_or_answers_it(hanging: HangingTill, method: str, path: str) -> None:
    assert any(hanging.sends_early(method, path, {}, {}) for _ in range(TRY_COUNT))


@pytest.mark.parametrize("method, path, values, headers", [
    ("PATCH", f"{SALES}/ID", {"count": {"$add": 1}}, {}),
    ("PATCH", f"{SALES}/ID", {}, {"Idempotency-Key": "NEW"}),
    ("PATCH", f"{SALES}/ID", {}, {"If-Match": "*"}),
    ("POST", SALES, {"id": "NEW"}, {}),
    ("PUT", f"{SALES}/ID", {}, {}),
])
def test_a_write_that_its_node_must_not_forget_leaves_after_the_sync(
    hanging: HangingTill, method: str, path: str, values: dict, headers: dict[str, str]
) -> None:
    assert not any(hanging.sends_early(method, path, values, headers) for _ in range(3))


def test_a_write_whose_sync_fails_gets_503_and_comes_back_from_the_peer(tmp_path: pathlib.Path) -> None:
    fault = tmp_path / "fault"
    with started(tmp_path, "bad_disk.c", FAULT_FILE=str(fault), IS_THIN="1") as (till, office):
        def is_only_on_peer(note: str) -> bool:
            eventually("the till takes writes", lambda: till.request("POST", SALES, {})[0] == 201)
            fault.write_text(".db-wal")
            status, headers, _ = till.exchange("POST", SALES, {"note": note})
            assert (status, headers["Retry-After"], has(till, note)) == (503, None, False)
            fault.unlink()
            return gets(office, note)

        note = next(note for note in (f"n{number}" for number in range(TRY_COUNT)) if is_only_on_peer(note))
        eventually("the till has the write", lambda: has(till, note))
        await_equal([till, office])
