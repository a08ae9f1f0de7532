"""Asks a real node for lists while queries of a view without an end occupy it."""

import contextlib
import pathlib
import select
import socket
import tempfile
from collections.abc import Iterator

from harness.clients import Client, same
from harness.nodes import Node, eventually, require

NUMBERS: str = "WITH RECURSIVE n(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n {}) SELECT max(id) AS id FROM n"


@contextlib.contextmanager
def started(query_timeout: str) -> Iterator[Node]:
    with tempfile.TemporaryDirectory(prefix="acs-api-") as folder, Node(pathlib.Path(folder), "node") as node:
        node.settings["node"]["database"]["query_timeout"] = query_timeout
        node.settings["collections"] = {"notes": {"fields": {"text": "string"}}}
        node.settings["views"] = {
            "endless": {"sql": NUMBERS.format("")},
            "long": {"sql": NUMBERS.format("LIMIT 1000000")},
        }
        node.start()
        node.await_synced()
        yield node


def test_pages_pass_slow_queries_which_end_with_their_clients() -> None:
    with started("1h") as node:
        client = Client(node)
        client.expect(201, "PUT /api/notes/a", {})
        slow = [client.begin(f"GET /api/endless?limit={number}") for number in range(1, 21)]
        for _ in range(20):
            same(client.get("/api/notes?limit=10&count=true").ids, ["a"], "the page")
        same(client.get("/api").json[0]["count"], 1, "the count")
        for connection in slow:
            connection.close()
        same(client.get("/api/long").json, [{"id": 1_000_000}], "the next slow query")


def test_a_client_that_has_closed_only_its_sending_side_is_probed_and_gets_its_answer() -> None:
    with started("2s") as node, contextlib.closing(Client(node).begin("GET /api/endless")) as connection:
        connection.sock.shutdown(socket.SHUT_WR)
        probe = b"HTTP/1.1 100 Continue\r\n\r\n"
        same(connection.sock.recv(len(probe), socket.MSG_PEEK), probe, "the first bytes")
        require(b"took too long" in connection.getresponse().read(), "the query has not run to its limit")


def test_a_query_that_finds_no_slot_is_told_to_retry() -> None:
    with started("1h") as node, contextlib.ExitStack() as stack:
        # A node has at most four slots for slow queries.
        slow = [stack.enter_context(contextlib.closing(Client(node).begin("GET /api/endless"))) for _ in range(5)]
        by_socket = {connection.sock: connection for connection in slow}
        answered, _, _ = select.select(list(by_socket), [], [], 60)
        require(bool(answered), "the wait has no end")
        with by_socket[answered[0]].getresponse() as answer:
            same((answer.status, "Retry-After" in answer.headers), (503, True), "the answer")


def test_a_slow_query_is_logged_with_its_plan_and_without_values() -> None:
    with started("50ms") as node:
        answer = Client(node).expect(503, "GET /api/endless?id:ne=987654321")
        require("took too long" in answer.text, answer.text)
        eventually("the plan is logged", lambda: "SCAN" in node.log.read_text())
        require("987654321" not in node.log.read_text(), "the log has a value")
