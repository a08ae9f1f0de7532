"""Writes that wait for a replica, or for their own body."""

import contextlib
import json
import pathlib
import re

import pytest
from harness.clients import Client
from harness.nodes import eventually
from test_reload import reload
from test_rights import ADMIN, FORM, batch, serving
from test_rights_reload import begin

NOTES = {"fields": {"text": "string", "turn": "integer"}, "access": {"read": ["staff"], "write": ["form"]}}


def anonymous_mib(node):
    return int(re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{node.process.pid}/status").read_text())[1]) >> 10


@pytest.mark.measured
def test_short_writes_do_not_hold_large_records_while_they_wait():
    """The 20 waiting batches change 120 MB of records, which their sender may not read."""
    with serving({"notes": NOTES}, count=2) as (node, peer), contextlib.ExitStack() as ends:
        admin, form = Client(node, ADMIN), Client(node, FORM)
        admin.expect(201, "PUT /api/notes/first?w=2", {})
        peer.kill()
        admin.load("notes", [{"id": f"n{number}", "text": "x" * 60_000} for number in range(100)])

        def patch_all(turn, concern):
            body = json.dumps(batch(*((f"PATCH /api/notes/n{number}", {"turn": turn}) for number in range(100))))
            connection = begin(ends, form, f"POST /api/_batch?w={concern}", len(body))
            connection.send(body.encode())
            eventually("the batch is committed", lambda: admin.get("/api/notes/n0").json["turn"] == turn)
            return connection

        # These fill the node's caches and queues.
        assert {patch_all(turn, 1).getresponse().status for turn in range(10)} == {200}
        before = anonymous_mib(node)
        waiting = [patch_all(turn, 2) for turn in range(10, 30)]
        assert anonymous_mib(node) - before < 60
        assert {connection.getresponse().status for connection in waiting} == {202}


def test_a_write_whose_collection_has_gone_meanwhile_gets_a_token():
    with serving({"notes": NOTES, "others": NOTES}) as [node], contextlib.ExitStack() as ends:
        form = Client(node, FORM)
        form.headers["Expect"] = "100-continue"
        connection = begin(ends, form, "PATCH /api/notes/a?w=all", 2)
        assert connection.sock.recv(100).startswith(b"HTTP/1.1 100")
        del node.settings["collections"]["notes"]
        reload(node)
        connection.send(b"{}")
        answer = connection.getresponse()
        assert (answer.status, answer.getheader("Sync-Replicas")) == (404, "1")
        assert answer.getheader("Sync-Token")
