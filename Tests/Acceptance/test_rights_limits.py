"""The limits for each user. A rate for a day refills too slowly to matter in a test."""

import collections
import concurrent.futures
import contextlib
import http.client

from harness.clients import Client
from harness.nodes import eventually
from test_owners import moment
from test_reload import reload
from test_rights import ADMIN, CARD, CARDS, FORM, batch, serving, staff, user

NOTES = {
    "fields": {"author": "string", "title": "string", "text": "string", "tags": "set", "more": "json"},
    "owner": "author", "history": "1h", "ttl": "1h",
    "access": {"read": ["owner", "staff"], "write": ["owner", "staff"]},
}
CREATE, NOTE = ("POST /api/notes", {}), "/api/notes/ann:a"


@contextlib.contextmanager
def limited(**limits):
    """Gives the node and Ann, who has made one note."""
    with serving({"notes": NOTES | {"limits": limits}, "drafts": NOTES | {"limits": limits}, "free": NOTES}) as [node]:
        ann = user(node, "ann")
        ann.expect(201, f"PUT {NOTE}", {})
        yield node, ann


def statuses_of_parallel_creates(client):
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        return collections.Counter(pool.map(lambda _: client.send(*CREATE).status, range(32)))


def test_records_bounds_each_way_to_create():
    with limited(records=5) as (node, ann):
        assert ann.expect(403, "POST /api/_batch", batch(*[CREATE] * 5)).json["index"] == 4
        assert statuses_of_parallel_creates(ann) == {201: 4, 403: 28}
        for request in ["PUT /api/notes/ann:b", "PATCH /api/notes/ann:b?create=true"]:
            ann.expect(403, request, {})
        ann.expect(200, f"PUT {NOTE}", {"text": "changed"})
        then = moment()
        ann.expect(200, "POST /api/_batch", batch((f"DELETE {NOTE}", None), ("PUT /api/notes/ann:b", {})))
        ann.expect(403, f"POST {NOTE}/undo", {"to": then})
        ann.expect(200, "PATCH /api/notes/ann:b?ttl=0.05", {})
        eventually("the note expires", lambda: ann.send("GET /api/notes/ann:b").status == 404)
        ann.expect(200, f"POST {NOTE}/undo", {"to": then})
        ann.expect(403, "PUT /api/notes/ann:b", {})
        assert len(ann.get("/api/notes").ids) == 5

        ann.expect(201, "POST /api/drafts", {})
        user(node, "bob").expect(201, *CREATE)
        for client in [staff(node), Client(node, ADMIN)]:
            client.expect(201, "POST /api/notes", {"author": "ann"})


def test_records_counts_for_the_user_in_all_teams_and_under_any_name():
    shared = NOTES | {"access": {"read": ["authenticated"], "create": ["authenticated"]}}
    one = {"limits": {"records": 1}}
    with serving({"cards": CARDS | one, "notes": shared | one}) as [node]:
        user(node, "ann", "red").expect(201, f"PUT {CARD}", {})
        user(node, "ann", "blue").expect(403, "POST /api/cards", {})
        user(node, "bob", "red").expect(201, "POST /api/cards", {})
        user(node, "ann").expect(201, *CREATE)
        for body in [{}, {"author": "somebody"}, {"author": None}]:
            user(node, "ann").expect(403, "POST /api/notes", body)


def test_record_size_bounds_the_resulting_record():
    with limited(record_size="1KiB") as (node, ann):
        half = "x" * 600
        ann.expect(413, "POST /api/notes", {"text": "é" * 600})
        halves = batch((f"PATCH {NOTE}", {"text": half}), (f"PATCH {NOTE}", {"title": half}))
        assert ann.expect(413, "POST /api/_batch", halves).json["index"] == 1
        stored = ann.expect(200, f"PATCH {NOTE}", {"more": {"a": half}}).json
        for body in [{"title": half}, {"more": {"b": half}}, {"tags": {"$add": [f"{n:030}" for n in range(20)]}}]:
            ann.expect(413, f"PATCH {NOTE}", body)
        assert ann.get(NOTE).json == stored
        ann.expect(200, f"PUT {NOTE}", {"title": half})
        for status, method, body in [(200, "PATCH", {"text": None}), (204, "DELETE", None)]:
            staff(node).expect(200, f"PATCH {NOTE}", {"text": half * 10})
            ann.expect(status, f"{method} {NOTE}", body)


def test_writes_counts_each_kind_of_write():
    with limited(writes="10/d") as (node, ann):
        ann.expect(200, f"PATCH {NOTE}", {"text": "changed"})
        then = moment()
        ann.expect(204, f"DELETE {NOTE}")
        ann.expect(200, f"POST {NOTE}/undo", {"to": then})
        ann.expect(200, "POST /api/_batch", batch(CREATE, CREATE, ("POST /api/drafts", {}), ("POST /api/free", {})))
        assert statuses_of_parallel_creates(ann) == {201: 4, 429: 28}
        for request, body in [
            CREATE, (f"PUT {NOTE}", {}), (f"DELETE {NOTE}", None), (f"POST {NOTE}/undo", {"to": then}),
            ("POST /api/_batch", batch(CREATE)),
        ]:
            answer = user(node, "ann", "with another token").expect(429, request, body)
            assert 1 <= int(answer.headers["Retry-After"]) <= 86_400 / 10, request
        assert len(ann.get("/api/notes").ids) == 7

        ann.expect(201, "POST /api/drafts", {})
        bob = user(node, "bob")
        bob.expect(200, "POST /api/_batch", batch(*[CREATE] * 6))
        bob.expect(429, "POST /api/_batch", batch(*[CREATE] * 6))
        assert len(bob.get("/api/notes").ids) == 6
        for client in [staff(node), Client(node, ADMIN)]:
            client.expect(200, "POST /api/_batch", batch(*[CREATE] * 11))


def test_the_writes_of_a_user_refill():
    with limited(writes="20/s") as (_, ann):
        eventually("Ann has made 23 notes", lambda: ann.send(*CREATE) and len(ann.get("/api/notes").ids) == 23)


def test_visitors_are_limited_by_address():
    with serving({"notes": {"access": {"create": ["public", "form"]}, "limits": {"writes": "1/d"}}}) as [node]:
        for client in [Client(node), user(node, "ann"), user(node, "127.0.0.1")]:
            client.expect(201, *CREATE)
            client.expect(429, *CREATE)
        Client(node, "a wrong token").expect(429, *CREATE)
        Client(node, FORM).expect(200, "POST /api/_batch", batch(CREATE, CREATE))
        other = http.client.HTTPConnection(node.host, node.port, source_address=("127.0.0.2", 0))
        with contextlib.closing(other):
            other.request("POST", "/api/notes", "{}")
            assert other.getresponse().status == 201


def test_public_writes_have_limits_that_a_declaration_raises():
    form = {"fields": {"text": "string"}, "access": {"write": ["public", "form"]}}
    collections = {
        "plain": form, "faster": form | {"limits": {"writes": "1000/m"}},
        "larger": form | {"limits": {"record_size": "64KiB"}},
        "of_users": form | {"access": {"write": ["public", "authenticated"]}},
    }
    with serving(collections) as [node]:
        visitor, ann = Client(node), user(node, "ann")
        for client, name, statuses in [
            (visitor, "plain", (413, 429)), (ann, "plain", (413, 429)), (Client(node, FORM), "plain", (201, 200)),
            (visitor, "faster", (413, 200)), (visitor, "larger", (201, 429)),
            (visitor, "of_users", (413, 429)), (ann, "of_users", (201, 200)),
        ]:
            large = client.send(f"POST /api/{name}", {"text": "x" * 16_384})
            many = client.send("POST /api/_batch", batch(*[(f"POST /api/{name}", {})] * 61))
            assert (large.status, many.status) == statuses, name
        visitor.expect(200, "POST /api/_batch", batch(*[("POST /api/plain", {"text": "x" * 16_000})] * 59))
        description = node.ask("GET", "/openapi.json")["tags"]
        assert "16384 bytes in a record (413), writes at 60/m" in str(description)


def test_a_limited_user_can_only_shorten_the_ttl():
    with limited(records=10) as (node, ann):
        for ttl in ["never", "61m"]:
            for request in [f"POST /api/notes?ttl={ttl}", f"PATCH {NOTE}?ttl={ttl}"]:
                ann.expect(403, request, {})
                ann.expect(403, "POST /api/_batch", batch((request, {})))
            ann.expect(201, f"POST /api/free?ttl={ttl}", {})
            staff(node).expect(201, f"POST /api/notes?ttl={ttl}", {})
        for ttl in ["1h", "30m", "unchanged"]:
            ann.expect(200, f"PATCH {NOTE}?ttl={ttl}", {})
        assert ann.expect(201, "PUT /api/notes/ann:b?ttl=unchanged", {}).json["expires_at"]


def test_a_user_has_50_streams():
    with limited(records=10) as (node, ann), contextlib.ExitStack() as ends:
        def listen(client):
            connection = ends.enter_context(contextlib.closing(client.begin("GET /events/notes")))
            answer = ends.enter_context(connection.getresponse())
            assert answer.status == 200
            return connection, answer

        for client in [staff(node)] * 51 + [ann] * 49:
            listen(client)
        last = listen(ann)
        for name in ["notes", "free"]:
            assert user(node, "ann", "with another token").expect(503, f"GET /events/{name}").headers["Retry-After"]
        listen(user(node, "bob"))
        ann.get(NOTE)
        for part in last:
            part.close()
        eventually("the closed stream frees its place", lambda: ann.send("GET /events/notes").status == 200)


def test_a_reload_changes_the_limits():
    with limited(records=1) as (node, ann):
        ann.expect(403, *CREATE)
        for limits, statuses in [
            ({"records": 2}, [201, 403]), ({"record_size": "1KiB"}, [413]), ({"writes": "1/d"}, [201, 429]),
            ({"records": 4}, [201, 403]), (None, [201]),
        ]:
            node.settings["collections"]["notes"] = NOTES | ({"limits": limits} if limits else {})
            reload(node)
            assert [ann.send("POST /api/notes", {"text": "x" * 2_000}).status for _ in statuses] == statuses, limits
