"""A user takes back neither a moderator's delete nor a value of a protected field."""

import pytest
from harness.clients import Client
from harness.nodes import await_equal, eventually
from test_owners import moment
from test_rights import ADMIN, FORM, LOGIN, TEAM, batch, serving, staff, user, values
from test_undo import bring_back

FIELDS = {
    "author": "string", "board": "string", "text": "string", "memo": {"type": "string", "write": ["owner"]},
    "banned": {"type": "boolean", "default": False, "write": ["staff"]},
    "strikes": {"type": "counter", "write": ["staff"]}, "flags": {"type": "set", "write": ["staff"]},
}


def posts(**access):
    rights = {"read": ["public"], "write": ["owner", "staff"]} | access
    return {"fields": FIELDS, "owner": "author", "history": "1h", "ttl": "1d", "access": rights}


COLLECTIONS = {
    "posts": posts(),
    "wiki": posts(write=["authenticated", "staff"]),
    "clubs": posts(create=["member"]),
    "boards": posts(create=["authenticated"], delete=["owner", "team", "staff"]) | {"team": TEAM},
    "tills": posts(write=["form", "staff"], delete=["form", "cleaner", "staff"]),
}


@pytest.fixture(scope="module")
def node():
    with serving(COLLECTIONS) as [node]:
        yield node


def create(client, name, **body):
    """The path of a new record, and the bodies of an undo to it."""
    path = client.expect(201, f"POST /api/{name}", {"text": "first", **body}).headers["Location"]
    return path, [{"to": moment()}, {"version": client.get(f"{path}/history").json[0]["version"]}]


@pytest.mark.parametrize("name", ["posts", "wiki", "clubs", "boards"])
def test_a_user_undoes_her_own_delete_and_not_that_of_a_moderator(node, name):
    ann = Client(node, LOGIN.token("ann", "member"))
    moderators = [staff(node), Client(node, ADMIN), *[user(node, "bob", "red")] * (name == "boards")]
    for moderator in moderators:
        path, targets = create(ann, name, board="red")
        for target in targets:
            ann.expect(200, "POST /api/_batch", batch((f"DELETE {path}", None), (f"POST /api/{name}", {})))
            assert ann.expect(200, f"POST {path}/undo", target).json["text"] == "first"
        moderator.expect(204, f"DELETE {path}")
        ann.expect(404, f"DELETE {path}")
        for target in targets:
            assert "by the same role" in ann.expect(403, f"POST {path}/undo", target).text
        assert Client(node, ADMIN).expect(200, f"POST {path}/undo", targets[0]).json["author"] == "ann"


def test_a_user_does_not_undo_the_end_that_a_moderator_has_set(node):
    ann = user(node, "ann")
    path, targets = create(ann, "posts")
    staff(node).expect(200, f"PATCH {path}?ttl=0.05", {})
    eventually("the post expires", lambda: ann.send(f"GET {path}").status == 404)
    for target in targets:
        ann.expect(403, f"POST {path}/undo", target)


@pytest.mark.parametrize("mark", [{"banned": True}, {"banned": None}, {"strikes": {"$add": 1}}, {"flags": ["spam"]}])
@pytest.mark.parametrize("name", ["posts", "wiki", "tills"])
def test_a_protected_field_that_is_set_bars_each_way_to_end_the_record(node, name, mark):
    writer, path = Client(node, FORM) if name == "tills" else user(node, "ann"), f"/api/{name}/ann:marked"
    staff(node).send(f"DELETE {path}")
    missing = {"to": moment()}
    writer.expect(201, f"PUT {path}?ttl=1h", {})
    marked = staff(node).expect(200, f"PATCH {path}", mark).json
    for request, body in [
        (f"DELETE {path}", None), (f"PATCH {path}?ttl=1s", {}), (f"PUT {path}?ttl=1s", {}),
        ("POST /api/_batch", batch((f"DELETE {path}", None), (f"PUT {path}", {}))), (f"POST {path}/undo", missing),
    ]:
        assert f"the field {next(iter(mark))} is set" in writer.expect(403, request, body).text, request
    assert values(writer.expect(200, f"PUT {path}", {}), *mark) == tuple(marked[field] for field in mark)
    staff(node).expect(200, f"PATCH {path}", {"banned": False, "strikes": 0, "flags": []})
    writer.expect(204, f"DELETE {path}")


def test_no_field_keeps_a_moderator_from_deleting(node):
    path, _ = create(user(node, "ann"), "posts", memo="only hers")
    staff(node).expect(204, f"DELETE {path}")
    path, _ = create(staff(node), "tills", banned=True)
    Client(node, LOGIN.token("cat", "cleaner")).expect(204, f"DELETE {path}")


def test_a_node_that_was_away_knows_who_has_deleted():
    with serving({"posts": posts()}, count=2) as [a, b]:
        ann = user(a, "ann")
        (own, [_, of_own]), (moderated, [_, of_moderated]), (both, [_, of_both]) = (create(ann, "posts") for _ in "abc")
        await_equal([a, b])
        ann.expect(204, f"DELETE {both}?w=all")
        b.stop()
        ann.expect(204, f"DELETE {own}")
        ann.expect(200, f"POST {both}/undo", of_both)
        for path in [moderated, both]:
            staff(a).expect(204, f"DELETE {path}")
        bring_back([a, b], b)
        user(b, "ann").expect(403, f"POST {moderated}/undo", of_moderated)
        # This node has missed a whole life of the record, so it cannot tell its last owner.
        user(b, "ann").expect(404, f"POST {both}/undo", of_both)
        user(b, "ann").expect(200, f"POST {own}/undo", of_own)
