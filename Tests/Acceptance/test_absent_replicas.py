"""A command that can lose the writes of an absent replica names that replica before it writes."""

import contextlib
import http.server
import json
import os
import pathlib
import pty
import subprocess
import threading
from collections.abc import Callable, Iterator

import pytest
from harness.clients import cluster
from harness.importing import command, has
from harness.nodes import PATIENCE_SECONDS, Node, await_settled, eventually, executable, run
from test_owners import moment

COLLECTIONS = {
    "products": {"fields": {"price": "integer", "stock": "counter"}, "history": "1h"},
    "notes": {"fields": {"price": "integer"}},
}
TEA, WITHOUT_TEA = "/api/products/tea", "id,price\nchai,1\nmate,1\n"


@pytest.fixture
def sites() -> Iterator[tuple[Node, Node, str]]:
    """An office, a depot that is away with a change of `tea`, and a time before `tea` was created."""
    with cluster(2, {"collections": COLLECTIONS}) as (office, depot):
        for name in COLLECTIONS:
            for key in ["chai", "mate"]:
                office.ask("PUT", f"/api/{name}/{key}?w=all", {"price": 1})
        then = moment()
        office.ask("PUT", f"{TEA}?w=all", {"price": 1, "stock": 100})
        office.ask("PUT", "/api/notes/tea?w=all", {"price": 1})
        office.stop()
        depot.ask("PATCH", TEA, {"stock": {"$add": -5}})
        depot.stop()
        office.start_ready()
        yield office, depot, then


@contextlib.contextmanager
def proxy(node: Node, on_change: Callable[[], None]) -> Iterator[str]:
    """A URL for the node. If a request has changed the data, `on_change` runs before the client gets the answer."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            before = node.info()["fingerprint"]
            status, headers, answer = node.exchange(self.command, self.path, json.loads(body) if body else None)
            if node.info()["fingerprint"] != before:
                on_change()
            self.send_response(status)
            self.send_header("Content-Type", headers["Content-Type"])
            self.send_header("Content-Length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

        do_POST = do_GET

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


@pytest.mark.parametrize("line", [
    "import FILE --replace --collection products", "import FILE --replace --collection notes",
])
def test_a_forced_import_names_its_loss_before_the_first_write(
    sites: tuple[Node, Node, str], line: str, tmp_path: pathlib.Path
) -> None:
    office, depot, then = sites
    file, log = tmp_path / "list.csv", tmp_path / "errors"
    file.write_text(WITHOUT_TEA)
    words = [{"FILE": str(file), "THEN": then}.get(word, word) for word in line.split()]
    warnings: list[str] = []
    with proxy(office, lambda: warnings.append(log.read_text())) as url, log.open("w") as errors:
        output = subprocess.check_output(
            [executable(), *words, "--force", "--json", "--url", url], stdin=subprocess.DEVNULL, stderr=errors,
            timeout=PATIENCE_SECONDS)
    assert warnings[0].count(depot.name) == 1 and ("lost" in warnings[0] or "loses" in warnings[0])
    assert log.read_text() == warnings[0] and "on top" not in warnings[0]
    assert json.loads(output)["not_asked"] == [depot.name]


def test_a_person_can_save_the_sales_that_a_replace_would_lose(
    sites: tuple[Node, Node, str], tmp_path: pathlib.Path
) -> None:
    office, depot, _ = sites
    file = tmp_path / "list.csv"
    file.write_text(WITHOUT_TEA)
    words = ["import", str(file), "--replace", "--collection", "products"]
    has(command(office, *words, "--dry-run")[0], depot.name, "delete 1 of the 3 records", "lost")
    has(command(office, *words, "--yes", status=1)[1], "409", depot.name, "--force")
    keys, terminal = pty.openpty()
    with open(keys, "wb"), open(terminal, "rb"):
        os.write(keys, b"y\n")
        line = [executable(), *words, "--url", office.url]
        assert subprocess.run(line, stdin=terminal, stderr=terminal, timeout=PATIENCE_SECONDS).returncode == 1
    depot.start()
    await_settled([office, depot])
    assert office.ask("GET", TEA)["stock"] == 95
    assert command(office, *words) == ("Created 0 records, updated 0, deleted 1, skipped 2 that changed nothing\n", "")


def test_an_import_that_loses_nothing_says_no_more_than_is_true(sites: tuple[Node, Node, str]) -> None:
    office, depot, _ = sites
    words = ["import", "--replace", "--collection", "products"]
    assert command(office, *words, text=WITHOUT_TEA + "tea,2\n")[1] == ""
    _, errors = command(office, *words, text="id,stock\nchai,0\nmate,0\ntea,50\n")
    assert depot.name in errors and "on top" in errors and "lost" not in errors
    depot.start()
    await_settled([office, depot])
    assert [office.ask("GET", TEA)[name] for name in ["price", "stock"]] == [2, 45]


def test_an_export_names_a_replica_that_is_down() -> None:
    with cluster(3, {"collections": COLLECTIONS}) as (office, _, depot):
        words = ["export", "--collection", "products"]
        office.ask("PUT", f"{TEA}?w=all", {"price": 1})
        lines, errors = command(office, *words)
        assert errors == ""
        depot.stop()
        eventually("the depot is missed", lambda: office.info()["collection"]["held_up_by"])
        assert command(office, *words)[0] == lines
        has(command(office, *words)[1], f"could not ask {depot.name}. The export lacks")


@pytest.mark.parametrize("options", [[], ["--json"]], ids=["text", "json"])
def test_evict_warns_of_unsent_writes_and_leave_still_saves_them(sites: tuple[Node, Node, str], options: list) -> None:
    office, depot, _ = sites
    words = [executable(), "evict", depot.name, "--force", "--url", office.url, *options]
    result = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=True)
    assert "unsent writes" in result.stderr and "may be lost" in result.stderr and "'leave'" in result.stderr
    assert office.ask("GET", TEA)["stock"] == 100
    depot.start()
    depot.await_synced()
    run(executable(), "leave", "--url", depot.url)
    assert office.ask("GET", TEA)["stock"] == 95
