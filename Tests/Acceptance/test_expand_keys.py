"""`expand` finds a record by its id, or else by a key of one field."""

from harness.clients import Client
from test_reload import reload
from test_rights import ADMIN, serving, user

ACCESS = {"read": ["authenticated"], "write": ["owner"]}
PROFILES = {"fields": {"user": "string", "name": "string"}, "owner": "user", "access": ACCESS}
TO_PROFILE = {"type": "string", "references": "profiles"}
POSTS = {"fields": {"author": TO_PROFILE, "about": TO_PROFILE}, "owner": "author", "access": ACCESS}


def names(client, field):
    """The expanded name for each value of the field. The list and the single records must agree."""
    posts = client.get(f"/api/posts?expand={field}").json
    assert posts == [client.get(f"/api/posts/{post['id']}?expand={field}").json for post in posts]
    return {post[field]: (post["_expand"][field] or {}).get("name") for post in posts}


def declare(node, name, **parts):
    node.settings["collections"][name] |= parts
    reload(node)


def test_an_owner_expands_to_its_profile_within_the_rights_of_the_caller():
    with serving({"profiles": PROFILES | {"key": ["user"]}, "posts": POSTS}) as [node]:
        for name in ["ann", "ben", "cat"]:
            user(node, name).expect(201, "POST /api/posts", {})
        for name in ["ann", "ben"]:
            user(node, name).expect(201, "POST /api/profiles", {"name": name.title()})
        assert names(user(node, "ben"), "author") == {"ann": "Ann", "ben": "Ben", "cat": None}
        declare(node, "profiles", access={"read": ["owner"]})
        assert names(user(node, "ben"), "author") == {"ann": None, "ben": "Ben", "cat": None}
        declare(node, "profiles", access={"read": ["staff"]})
        assert names(user(node, "ben"), "author") == dict.fromkeys(["ann", "ben", "cat"])


def test_an_owner_never_expands_to_the_profile_of_another():
    with serving({"profiles": PROFILES, "posts": POSTS}) as [node]:
        ben = user(node, "ben")
        ben.expect(201, "PUT /api/profiles/ben:2", {"name": "Ben"})
        declare(node, "profiles", key=["user"])
        user(node, "cat").expect(422, "POST /api/profiles", {"id": "ann"})
        user(node, "cat").expect(403, "POST /api/profiles", {"user": "ann"})
        derived = user(node, "ann").expect(201, "POST /api/profiles", {"name": "Ann"}).json["id"]
        for name in ["ann", "ben", "ben:2", derived]:
            user(node, name).expect(201, "POST /api/posts", {"about": name})
        assert names(ben, "author") == {"ann": "Ann", "ben": "Ben", "ben:2": None, derived: None}
        assert names(ben, "about") == {"ann": "Ann", "ben": "Ben", "ben:2": "Ben", derived: "Ann"}


def test_the_id_comes_first_and_then_the_least_id_with_the_key():
    fields = {kind: {"type": kind, "references": "towns"} for kind in ["integer", "string"]}
    with serving({"towns": {"fields": {"code": "integer", "name": "string"}}, "posts": {"fields": fields}}) as [node]:
        admin = Client(node, ADMIN)
        codes = {"7": 1, "0": 7, "z": -3} | {f"twin{number:04}": 2 for number in reversed(range(1_100))}
        admin.load("towns", [{"id": name, "name": name, "code": code} for name, code in codes.items()])
        expected = {7: "7", 1: "7", 2: "twin0000", -3: "z", 4: None}
        admin.load("posts", [{"integer": code, "string": str(code)} for code in expected] + [{"string": "null"}])
        declare(node, "towns", key=["code"])
        assert names(admin, "integer") == expected | {None: None}
        assert names(admin, "string") == {str(code): name for code, name in expected.items()} | {"null": None}
        declare(node, "towns", key=["code", "name"])
        assert set(names(admin, "integer").values()) == {"7", None}
