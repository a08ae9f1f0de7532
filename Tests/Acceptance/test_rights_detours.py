"""An undo, or a create that may merge on another node, changes nothing that a plain write may not change."""

import pytest
from harness.clients import Client
from test_owners import moment
from test_rights import CARDS, FORM, TEAM, locations, serving, staff, user, values
from test_rights_limits import NOTES

COLLECTIONS = {
    "cards": CARDS,
    "shared": CARDS | {"access": {"read": ["team"], "write": ["team"]}},
    "lasting": NOTES | {"access": NOTES["access"] | {"delete": ["staff"]}},
    "limited": NOTES | {"access": {"read": ["public"], "write": ["authenticated", "staff"]}, "limits": {"records": 9}},
    "votes": {
        "fields": {"author": "string", "board": "string", "topic": "string"}, "ttl": "1h",
        "owner": "author", "team": TEAM, "key": ["author", "board", "topic"],
        "access": {"read": ["owner", "team"], "create": ["authenticated", "form"]},
    },
}


@pytest.fixture(scope="module")
def node():
    with serving(COLLECTIONS) as [node]:
        yield node


def test_a_create_that_may_merge_needs_the_right_to_delete_for_a_shorter_ttl(node):
    ann = user(node, "ann", "red")
    ann.expect(201, "POST /api/lasting?ttl=30m", {})
    ann.expect(201, "PUT /api/cards/ann:red:brief?ttl=30m", {})
    for request, body in [
        ("PUT /api/lasting/ann:a?", {}), ("PATCH /api/lasting/ann:b?create=true&", {}),
        ("POST /api/lasting?", {"id": "ann:c"}), ("POST /api/votes?", {"board": "red", "topic": "ttl"}),
    ]:
        ann.expect(403, f"{request}ttl=30m", body)
        ann.expect(201, f"{request}ttl=1h", body)


def test_a_key_binds_owner_and_team_to_the_token(node):
    ann, vote = user(node, "ann", "red"), {"author": "ann", "board": "red", "topic": "tea"}
    for foreign in [{"author": "bob"}, {"board": "blue"}]:
        ann.expect(403, "POST /api/votes", vote | foreign)
        Client(node, FORM).expect(201, "POST /api/votes", vote | foreign)
    ann.expect(201, "POST /api/votes", vote)


def test_a_user_with_a_quota_chooses_only_own_ids(node):
    ann = user(node, "ann")
    ann.expect(201, "PUT /api/limited/ann:a", {})
    for name in ["a", "bob:a"]:
        assert locations(ann.expect(422, "POST /api/limited", {"id": name})) == ["body.id"]
        ann.expect(404, f"PUT /api/limited/{name}", {})
        staff(node).expect(201, f"PUT /api/limited/{name}", {"author": "bob"})
        assert ann.expect(200, f"PUT /api/limited/{name}", {}).json["author"] == "bob"


def test_null_in_a_patch_that_may_create_means_no_owner(node):
    ann, request = user(node, "ann", "red"), "PATCH /api/cards/ann:red:null?create=true"
    ann.expect(403, request, {"author": None})
    ann.expect(201, request, {})
    assert staff(node).expect(200, request, {"author": None}).json["author"] is None
    assert staff(node).expect(201, "PATCH /api/cards/null?create=true", {"author": None}).json["author"] is None


def test_a_member_needs_the_right_to_delete_to_restore_the_card_of_another(node):
    ann = user(node, "ann", "red")
    for path, status, afterwards in [("/api/shared/ann:red:gone", 200, 200), ("/api/cards/ann:red:gone", 403, 404)]:
        ann.expect(201, f"PUT {path}", {})
        then = moment()
        ann.expect(204, f"DELETE {path}")
        user(node, "bob", "red").expect(status, f"POST {path}/undo", {"to": then})
        ann.expect(afterwards, f"GET {path}")
        assert ann.expect(200, f"POST {path}/undo", {"to": then}).json["author"] == "ann"


def test_an_undo_to_an_earlier_life_is_an_update(node):
    ann, office = user(node, "ann", "red"), staff(node)
    for was_paid, paid, status, title in [
        (False, False, 200, "first"), (True, True, 200, "first"), (False, True, 403, "second"),
        (True, False, 403, "second"),
    ]:
        path, card = f"/api/cards/ann:red:{was_paid}-{paid}", {"author": "ann", "board": "red", "paid": paid}
        office.expect(201, f"PUT {path}", card | {"title": "first", "paid": was_paid})
        then = moment()
        office.expect(204, f"DELETE {path}")
        created = office.expect(201, f"PUT {path}", card | {"title": "second"}).json["created_at"]
        ann.expect(status, f"POST {path}/undo", {"to": then})
        assert values(ann.get(path), "title", "author", "paid", "created_at") == (title, "ann", paid, created)


@pytest.mark.parametrize(("collection", "ttl"), [("lasting", "30m"), ("limited", "30d")])
def test_an_undo_keeps_an_expiry_that_the_user_may_not_set(node, collection, ttl):
    office, path = staff(node), f"/api/{collection}/ann:expiry"
    first = office.expect(201, f"PUT {path}?ttl={ttl}", {"author": "ann", "title": "first"})
    then = moment()
    second = office.expect(200, f"PATCH {path}?ttl=1h", {"title": "second"})
    for client, version in [(user(node, "ann"), second), (office, first)]:
        undone = client.expect(200, f"POST {path}/undo", {"to": then})
        assert values(undone, "title", "expires_at") == ("first", version.json["expires_at"])
