"""A reload narrows `access` while requests are under way."""

import contextlib
import http.client
import json
import socket

from harness.clients import Client
from harness.nodes import PATIENCE_SECONDS
from test_owners import moment
from test_reload import reload
from test_rights import ADMIN, batch, serving, user

NOTES = {
    "fields": {"author": "string", "text": "string"}, "owner": "author", "history": "1h",
    "access": {"read": ["authenticated"], "write": ["authenticated"]},
}
PINS = {"fields": {"note": {"type": "string", "references": "notes"}, "text": "string"}, "access": {"read": ["public"]}}


def begin(ends, client, request, length=0):
    """Sends only the head, on a connection that buffers little of the answer."""
    connection = ends.enter_context(contextlib.closing(http.client.HTTPConnection(client.host, client.port)))
    connection.sock = socket.socket()
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65_536)
    connection.sock.settimeout(PATIENCE_SECONDS)
    connection.sock.connect((client.host, client.port))
    connection.request(*request.split(), headers=client.headers | {"Content-Length": str(length)})
    return connection


def rest_of(answer):
    """The bytes, and whether they have ended as a whole answer does."""
    parts = []
    try:
        while part := answer.read1():
            parts.append(part)
    except (http.client.IncompleteRead, ConnectionError):
        return b"".join(parts), False
    return b"".join(parts), True


def test_a_narrowed_access_ends_answers_under_way():
    """Each answer has 12 MB, which is three times what Linux buffers for a sender."""
    view = {"sql": "SELECT id, author, text FROM notes", "owner": "author", "access": {"read": ["authenticated"]}}
    with serving({"notes": NOTES, "pins": PINS}, {"texts": view}) as [node], contextlib.ExitStack() as ends:
        admin, ben = Client(node, ADMIN), user(node, "ben")
        for letter in "ab":
            admin.load("notes", [{"id": f"{letter}{number}", "text": "x" * 60_000} for number in range(100)])
        admin.load("notes", [{"id": "z", "author": "ann", "text": "secret"}])
        names = admin.get("/api/notes?fields=author").ids
        admin.load("pins", [{"id": name, "note": name, "text": "x" * 6_000} for name in names])
        lists = ["/api/notes", "/api/notes?format=csv", "/api/texts"]
        paths = [*lists, "/api/pins?expand=note", "/events/notes?snapshot=true"]
        answers = {path: begin(ends, ben, f"GET {path}").getresponse() for path in paths}
        assert {answer.status for answer in answers.values()} == {200}
        for declaration in [node.settings["collections"]["notes"], node.settings["views"]["texts"]]:
            declaration["access"]["read"] = ["owner"]
        reload(node)
        rests = {path: rest_of(answer) for path, answer in answers.items()}
        assert [path for path in paths if b"secret" in rests[path][0]] == []
        assert [path for path in lists if rests[path][1]] == [], "a cut list looks complete"
        assert ben.get("/api/notes").json == []


def test_a_write_whose_body_comes_after_the_reload_has_lost_its_right():
    changes = {
        "closed": {"access": {"read": ["authenticated"]}},
        "protected": {"fields": {"author": "string", "text": {"type": "string", "write": ["staff"]}}},
    }
    with serving(dict.fromkeys(changes, NOTES)) as [node], contextlib.ExitStack() as ends:
        ben, late, held = user(node, "ben"), {"text": "late"}, []
        for name in changes:
            path = f"/api/{name}/a"
            ben.expect(201, f"PUT {path}", {"text": "first"})
            then = moment()
            ben.expect(200, f"PUT {path}", {"text": "kept"})
            for request, body in [
                (f"POST /api/{name}", late), (f"PUT {path}", late), (f"PATCH {path}", late),
                ("POST /api/_batch", batch((f"PATCH {path}", late))), (f"POST {path}/undo", {"to": then}),
            ]:
                content = json.dumps(body).encode()
                held.append((request, begin(ends, ben, request, len(content)), content))
            node.settings["collections"][name] |= changes[name]
        ben.get("/api")
        reload(node)
        for request, connection, content in held:
            connection.send(content)
            assert connection.getresponse().status in [401, 403, 503], request
        for name in changes:
            assert [note["text"] for note in ben.get(f"/api/{name}").json] == ["kept"]
