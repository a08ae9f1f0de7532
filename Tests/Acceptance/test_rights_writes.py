"""A user's write leaves alone what staff has decided, and a key holds for records with any id."""

import contextlib
import sqlite3

import pytest
from harness.clients import Client
from test_owners import moment
from test_reload import reload
from test_rights import ADMIN, TEAM, batch, serving, staff, user, values
from test_undo import bring_back

ACCESS = {"read": ["owner", "staff"], "write": ["owner", "staff"]}
NOTES = {"fields": {"author": "string", "memo": "string"}, "owner": "author", "history": "1h", "access": ACCESS}
BOARDS = {
    "fields": NOTES["fields"], "team": TEAM | {"field": "author"}, "history": "1h",
    "access": {"read": ["team", "staff"], "write": ["team", "staff"]},
}
COLLECTIONS = {
    "sessions": NOTES | {"ttl": "1h"},
    "orders": NOTES | {"ttl": "1h", "access": ACCESS | {"delete": ["staff"]}},
    "trials": NOTES | {"ttl": "never", "limits": {"records": 9}},
    "inbox": NOTES | {"ttl": "1d", "access": ACCESS | {"create": ["public"]}},
    "signups": {"fields": {"email": "string"}, "key": ["email"], "access": {"create": ["public"]}},
    "likes": NOTES | {"ttl": "never", "key": ["author", "memo"]},
}


@pytest.fixture(scope="module")
def node():
    with serving(COLLECTIONS) as [node]:
        yield node


def end(client, request, body=None):
    return client.expect(200, request, body or {}).json["expires_at"]


def test_an_undo_of_a_delete_neither_loses_nor_wins_a_handover():
    with serving({"notes": NOTES, "boards": BOARDS}, count=2) as [a, b]:
        taken, given = ([f"/api/{name}/eva:{number}" for name in ["notes", "boards"]] for number in [1, 2])
        b.stop()
        tom = user(a, "tom", "tom")
        for path in taken + given:
            user(a, "eva", "eva").expect(201, f"PUT {path}", {})
            staff(a).expect(200, f"PATCH {path}", {"author": "tom"})
            tom.expect(200, f"PATCH {path}", {"memo": "secret"})
        then = moment()
        for path in taken + given:
            tom.expect(204, f"DELETE {path}")
        for path in taken:
            tom.expect(200, f"POST {path}/undo", {"to": then})
        a.stop()
        b.start_ready()
        for old, new in zip(taken, given, strict=True):
            user(b, "eva", "eva").expect(201, f"PUT {old}", {})
            staff(b).expect(201, f"PUT {new}", {"author": "cat"})
        b.stop()
        a.start_ready()
        for path in given:
            tom.expect(200, f"POST {path}/undo", {"to": then})
        bring_back([a, b], b)
        for node in [a, b]:
            for path in taken:
                user(node, "eva", "eva").expect(404, f"GET {path}")
                assert user(node, "tom", "tom").get(path).json["memo"] == "secret"
            assert [staff(node).get(path).json["author"] for path in given] == ["cat", "cat"]


@pytest.mark.parametrize("role", ["owner", "authenticated"])
def test_an_undo_keeps_the_fields_that_its_node_does_not_declare(role):
    plain = NOTES | {"access": {"read": [role, "staff"], "write": [role, "staff"]}}
    moderated = plain | {"fields": NOTES["fields"] | {"banned": {"type": "boolean", "write": ["staff"]}}}
    with serving({"notes": moderated}) as [node]:
        ann, path, versions = user(node, "ann"), "/api/notes/ann:1", {}
        for memo in ["earlier life", "this life"]:
            ann.send(f"DELETE {path}")
            ann.expect(201, f"PUT {path}", {"memo": memo})
            versions[memo] = moment()
        staff(node).expect(200, f"PATCH {path}", {"banned": True, "memo": "banned"})
        for memo, then in versions.items():
            ann.expect(403, f"POST {path}/undo", {"to": then})
            node.settings["collections"]["notes"] = plain
            reload(node)
            ann.expect(200, f"POST {path}/undo", {"to": then})
            node.settings["collections"]["notes"] = moderated
            reload(node)
            assert values(ann.get(path), "memo", "banned") == (memo, True)


@pytest.mark.parametrize(("name", "ttl"), [
    ("orders", "never"), ("orders", "10m"), ("sessions", "never"), ("sessions", "10m"), ("trials", "14d"),
])
def test_a_user_leaves_alone_the_expiry_that_staff_has_chosen(node, name, ttl):
    ann, path = user(node, "ann"), f"/api/{name}/ann:{ttl}"
    ann.expect(201, f"PUT {path}", {"memo": "first"})
    then = moment()
    chosen = end(staff(node), f"PATCH {path}?ttl={ttl}")
    for _ in range(2):
        for request in [f"PATCH {path}", f"PUT {path}", f"PATCH {path}?create=true", f"PATCH {path}?ttl=1h"]:
            assert end(ann, request, {"memo": request}) == chosen, request
        assert end(ann, f"POST {path}/undo", {"to": then}) == chosen
        ann.expect(200, "POST /api/_batch", batch((f"PATCH {path}", {}), (f"POST /api/{name}", {})))
        assert values(ann.get(path), "memo", "expires_at") == ("first", chosen)
        Client(node, ADMIN).expect(200, f"POST /admin/collections/{name}/compact", {"id": f"ann:{ttl}"})
    released = end(staff(node), f"PATCH {path}")
    assert end(ann, f"PATCH {path}?ttl=2h") not in [chosen, released]


def test_a_user_renews_an_expiry_of_her_own(node):
    ann, path = user(node, "ann"), "/api/sessions/ann:own"
    brief = ann.expect(201, f"PUT {path}?ttl=10m", {}).json["expires_at"]
    assert end(ann, f"PATCH {path}") > brief
    assert end(ann, f"PATCH {path}?ttl=never") is None
    assert end(ann, f"PATCH {path}") > brief


def test_a_stranger_binds_no_user_to_an_expiry(node):
    name = Client(node).expect(201, "POST /api/inbox?ttl=1h", {}).json["id"]
    staff(node).expect(200, f"PATCH /api/inbox/{name}?ttl=unchanged", {"author": "ann"})
    assert end(user(node, "ann"), f"PATCH /api/inbox/{name}?ttl=never") is None


def test_a_taken_key_reveals_no_id_to_a_caller_that_may_not_read(node):
    Client(node, ADMIN).load("signups", [{"id": "customer-7", "email": "ann@example.org"}])
    answer = Client(node).expect(409, "POST /api/signups", {"email": "ann@example.org"})
    assert "customer-7" not in answer.text + str(answer.headers)


def test_no_write_brings_an_end_forward_without_the_right_to_delete(node):
    Client(node, ADMIN).load("orders", [{"id": "imported", "author": "ann", "expires_at": None}])
    for query in ["", "?ttl=2h"]:
        assert end(user(node, "ann"), f"PATCH /api/orders/imported{query}", {"memo": query}) is None


def test_a_key_holds_for_records_with_other_ids(node):
    ann, admin = user(node, "ann"), Client(node, ADMIN)
    admin.load("likes", [
        {"id": "imported", "author": "ann", "memo": "imported"},
        {"id": "expired", "author": "ann", "memo": "expired", "expires_at": "2020-01-01T00:00:00Z"},
    ])
    with contextlib.closing(sqlite3.connect(node.database, timeout=90)) as database, database:
        database.execute("INSERT INTO likes (id, author, memo) VALUES ('inserted', 'ann', 'inserted')")
    ann.expect(201, "POST /api/likes", {"memo": "expired"})
    for name in ["inserted", "imported"]:
        create = ("POST /api/likes", {"memo": name})
        answer = ann.expect(409, *create)
        assert (answer.headers["Location"], answer.json["record"]["id"]) == (f"/api/likes/{name}", name)
        user(node, "bob").expect(201, *create)
        then = moment()
        ann.expect(200, "POST /api/_batch", batch((f"DELETE /api/likes/{name}", None), create))
        ann.expect(409, f"POST /api/likes/{name}/undo", {"to": then})
    assert len(ann.get("/api/likes").ids) == 3
