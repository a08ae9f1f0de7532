"""A stopping node answers each write that it has committed."""

import contextlib
import signal
import time

import pytest
from harness.clients import Client
from harness.files import connected, query
from harness.nodes import NO_ANSWER, ROOT, Node, eventually, executable, run, start_cluster

COLLECTIONS = {"sales": {"fields": {"item": "string"}, "history": "1d"}}
# Requests have 2 s in a stop.
FAULT_SECONDS = 2.5


@pytest.fixture
def pair(tmp_path):
    with Node(tmp_path, "till") as till, Node(tmp_path, "office") as office:
        for node in [till, office]:
            node.settings["collections"] = COLLECTIONS
        yield till, office


def status(connection):
    """`None` without an answer."""
    with contextlib.closing(connection), contextlib.suppress(*NO_ANSWER):
        return connection.getresponse().status


def sales(node):
    return query(node.database, "SELECT id FROM sales ORDER BY id")


def test_writes_that_wait_for_replicas_get_202(pair):
    till, office = pair
    start_cluster([till, office], executable())
    office.kill()
    put = {"method": "PUT", "url": "/api/sales/b", "body": {}}
    waiting = [
        Client(till).begin("PUT /api/sales/a?w=all", {}),
        Client(till).begin("POST /api/_batch?w=majority", {"requests": [put]}),
        Client(till).begin("POST /todos?w=2", {"extern_id": "c", "todo": "milk"}),
    ]
    eventually("the writes are committed", lambda: sales(till) == ["a", "b"] and till.has("c"))
    till.stop()
    answers = [connection.getresponse() for connection in waiting]
    assert [(answer.status, answer.headers["Sync-Replicas"]) for answer in answers] == [(202, "1")] * 3


def test_requests_that_wait_before_they_write_get_503(pair):
    till, office = pair
    start_cluster([till, office], executable())
    till.ask("PUT", "/api/sales/a?w=all", {"item": "tea"})
    [first] = till.ask("GET", "/api/sales/a/history")
    till.ask("PUT", "/api/sales/a?w=all", {"item": "mate"})
    office.process.send_signal(signal.SIGSTOP)
    walks = till.total("acs_replication_started_walks_total")
    undo = Client(till).begin("POST /api/sales/a/undo", {"version": first["version"]})
    eventually("the undo asks the office", lambda: till.total("acs_replication_started_walks_total") > walks)
    till.stop()
    # On a busy machine the office may have failed first, and the undo then goes ahead.
    assert (status(undo), query(till.database, "SELECT item FROM sales")) in [(503, ["mate"]), (200, ["tea"])]


def test_a_write_that_gets_the_lock_too_late_for_an_answer_is_not_committed(pair):
    till, _ = pair
    with till.running(), connected(till.database) as other:
        other.execute("BEGIN IMMEDIATE")
        write = Client(till).begin("PUT /api/sales/a", {})
        till.ask("GET", "/health/ready")
        till.process.send_signal(signal.SIGTERM)
        time.sleep(FAULT_SECONDS)
        other.execute("ROLLBACK")
        till.await_end()
        assert (status(write), sales(till)) in [(None, []), (503, []), (201, ["a"])]


def test_a_write_whose_commit_is_slow_gets_its_answer(pair, tmp_path):
    till, _ = pair
    library, hang = tmp_path / "hang.so", tmp_path / "hang"
    run("cc", "-shared", "-fPIC", "-O1", "-o", library, ROOT / "Tests/ProcessTests/Shims/hang.c")
    till.environment = {"LD_PRELOAD": str(library), "HANG_FILE": str(hang)}
    del till.settings["cluster"], till.settings["node"]["transport"]
    with till.running():
        till.ask("PUT", "/api/sales/a", {})
        hang.touch()
        write = Client(till).begin("PUT /api/sales/b", {})
        eventually("the commit waits for the disk", lambda: hang.stat().st_size > 0)
        till.process.send_signal(signal.SIGTERM)
        time.sleep(FAULT_SECONDS)
        hang.unlink()
        till.await_end()
        assert (status(write), sales(till)) == (201, ["a", "b"])
