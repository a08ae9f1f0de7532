"""Staff hands records over on one node. On another, which has not heard of that, their former readers save them."""

import pytest
from harness.clients import Client
from harness.nodes import await_settled
from test_rights import LOGIN, batch, serving, staff
from test_undo import bring_back

FIELDS = {"depot": "string", "keeper": "string", "target": "string", "memo": "string", "cost": "integer"}
TEAM = {"field": "depot", "claim": "groups"}
WRITERS = ["manager", "staff"]


def declaration(read, write=WRITERS):
    access = {"read": read, "write": write}
    return {"fields": FIELDS, "owner": "keeper", "team": TEAM, "history": "1h", "access": access}


COLLECTIONS = {
    "by_team": declaration(["team", "staff"]), "by_owner": declaration(["owner", "staff"]),
    "by_view": declaration(["staff"]), "by_member": declaration(["team", "staff"], ["team", "staff"]),
}
VIEWS = {
    f"incoming_{name}": {
        "sql": f"SELECT id, target, cost FROM {name}", "team": TEAM | {"field": "target"}, "access": {"read": ["team"]},
    }
    for name in ["by_view", "by_member"]
}
HERS = {"depot": "north", "keeper": "mia", "target": "north"}
SAVED = HERS | {"memo": "saved"}
HANDOVER = {"depot": "south", "keeper": "sam", "target": "south", "cost": 7}
SAVES = {}


def manager(node):
    return Client(node, LOGIN.token("mia", "manager", groups=["north"]))


def save(function):
    SAVES[function.__name__] = function
    return function


@save
def put(mia, path):
    mia.expect(200, f"PUT {path}", SAVED)


@save
def patch(mia, path):
    mia.expect(200, f"PATCH {path}", SAVED)


@save
def upsert(mia, path):
    mia.expect(200, f"PATCH {path}?create=true", SAVED)


@save
def in_batch(mia, path):
    mia.expect(200, "POST /api/_batch", batch((f"PUT {path}", SAVED), (f"PATCH {path}", SAVED)))


@save
def create_twice(mia, path):
    """Her node lacks the record."""
    mia.expect(201, f"PUT {path}", SAVED)
    mia.expect(200, f"PUT {path}", SAVED)


@save
def undo(mia, path):
    mia.expect(200, f"POST {path}/undo", {"version": mia.get(f"{path}/history").json[-1]["version"]})


@save
def undo_delete(mia, path):
    """Staff has undone the same delete."""
    undo(mia, path)


# An undo needs the right to read the record itself.
CASES = [(name, kind) for name in COLLECTIONS for kind in SAVES if name != "by_view" or "undo" not in kind]


def path_of(name, kind):
    return f"/api/{name}/mia:north:{kind}"


def post_with_key(node):
    return manager(node).expect(201, "POST /api/by_team", SAVED, {"Idempotency-Key": "one"}).json["id"]


@pytest.fixture(scope="module")
def merged():
    with serving(COLLECTIONS, VIEWS, count=2) as [office, shop]:
        for name, kind in CASES:
            if kind != "create_twice":
                staff(office).expect(201, f"PUT {path_of(name, kind)}", SAVED)
                await_settled([office, shop])
                request = ("DELETE", None) if kind == "undo_delete" else ("PATCH", {"memo": "first"})
                # A member undoes only the delete of a member.
                writer = manager(office) if (name, kind) == ("by_member", "undo_delete") else staff(office)
                assert writer.send(f"{request[0]} {path_of(name, kind)}", request[1]).status < 300
        await_settled([office, shop])
        shop.stop()
        for name, kind in CASES:
            if kind == "undo_delete":
                undo(staff(office), path_of(name, kind))
            assert staff(office).send(f"PATCH {path_of(name, kind)}?create=true", HANDOVER).status < 300
        posted = post_with_key(office)
        staff(office).expect(200, f"PATCH /api/by_team/{posted}", HANDOVER)
        office.stop()
        shop.start_ready()
        for name, kind in CASES:
            SAVES[kind](manager(shop), path_of(name, kind))
        post_with_key(shop)
        bring_back([office, shop], office)
        yield shop, posted


@pytest.mark.parametrize(("name", "kind"), CASES)
def test_a_stale_save_takes_no_record_back(merged, name, kind):
    shop, _ = merged
    record = staff(shop).get(path_of(name, kind)).json
    assert record["memo"] == "saved", "the save has not counted"
    assert manager(shop).send(f"GET {path_of(name, kind)}").status in (403, 404)
    if f"incoming_{name}" in VIEWS:
        assert record["id"] not in manager(shop).get(f"/api/incoming_{name}").ids
    else:
        assert (record["depot"], record["keeper"]) == ("south", "sam")


def test_a_repeated_post_takes_no_record_back(merged):
    shop, posted = merged
    manager(shop).expect(404, f"GET /api/by_team/{posted}")
