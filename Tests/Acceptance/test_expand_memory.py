"""`expand` with large records."""

import contextlib
import pathlib
import re

import pytest
from harness.clients import Client
from harness.nodes import eventually
from test_rights import ADMIN, serving, user
from test_rights_reload import begin, rest_of

FIELDS = [f"file{number}" for number in range(16)]
ACCESS = {"read": ["public"]}
COLLECTIONS = {
    "files": {"fields": {f"part{number}": "string" for number in range(16)}, "access": ACCESS},
    "pins": {"fields": {name: {"type": "string", "references": "files"} for name in FIELDS}, "access": ACCESS},
}
EXPAND = "expand=" + ",".join(FIELDS)


def fill(node, count):
    """Files of 1 MB. The pin of the same id refers to its file in all fields."""
    admin = Client(node, ADMIN)
    for name in [f"z{number}" for number in range(count)]:
        admin.load("files", [dict.fromkeys(COLLECTIONS["files"]["fields"], "x" * 62_500) | {"id": name}])
        admin.load("pins", [dict.fromkeys(["id", *FIELDS], name)])
    return admin


def peak_mebibytes(node):
    return int(re.findall(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{node.process.pid}/status").read_text())[0]) >> 10


def test_a_list_that_breaks_off_gives_its_reason():
    with serving(COLLECTIONS) as [node], contextlib.ExitStack() as ends:
        admin = fill(node, 3)
        reason = admin.expect(422, f"GET /api/pins?{EXPAND}").json["errors"][0]["message"]
        admin.load("pins", [{"id": f"a{number}"} for number in range(128)])
        text, is_whole = rest_of(begin(ends, admin, f"GET /api/pins?{EXPAND}").getresponse())
        assert not is_whole
        assert text.decode().splitlines()[1:] == [f"error: the list is incomplete: {reason}"]


def test_the_only_request_of_a_user_may_exceed_the_share():
    """Each field takes two pages. The last of the 34 files passes both the share and the bound of 32 MiB."""
    with serving(COLLECTIONS) as [node]:
        fill(node, 17)
        pins = user(node, "ann").get("/api/pins?expand=file0,file1").json
        assert [file["id"] == pin["id"] for pin in pins for file in pin["_expand"].values()] == [True] * 34


@pytest.mark.parametrize("path", ["/api/pins", "/api/pins/z0"])
def test_expansions_that_nobody_reads_stay_within_the_budget_for_answers(path, is_measured):
    with serving(COLLECTIONS) as [node]:
        admin = fill(node, 1)
        idle = peak_mebibytes(node)
        with contextlib.ExitStack() as ends:
            connections = [begin(ends, admin, f"GET {path}?{EXPAND}") for _ in range(40)]
            answers = [connection.getresponse() for connection in connections]
            assert not is_measured or peak_mebibytes(node) - idle < 256
            assert {(answer.status, answer.headers["Retry-After"]) for answer in answers} == {(200, None), (503, "1")}
        eventually("the room is free again", lambda: admin.send(f"GET {path}?{EXPAND}").status == 200)
