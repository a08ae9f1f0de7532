"""A write never widens what its writer may read."""

import pytest
from harness.clients import Client
from test_owners import moment
from test_rights import LOGIN, batch, serving, staff, user
from test_undo import bring_back

STOCK = {
    "fields": {"depot": "string", "keeper": "string", "memo": "string"}, "history": "1h",
    "owner": "keeper", "team": {"field": "depot", "claim": "groups"},
    "access": {
        "read": ["owner", "team", "staff"], "write": ["manager", "staff"], "create": ["team", "manager", "staff"],
    },
}
OF_SOUTH = {"depot": "south", "keeper": "sam", "memo": "secret"}
GRABS = [{"depot": "north"}, {"keeper": "mia"}]


@pytest.fixture(scope="module")
def node():
    with serving({"stock": STOCK}) as [node]:
        yield node


def manager(node):
    return Client(node, LOGIN.token("mia", "manager", groups=["north"]))


@pytest.mark.parametrize("body", GRABS, ids=["team", "owner"])
@pytest.mark.parametrize("route", ["PATCH /api/stock/tea", "PATCH /api/stock/tea?create=true", "PUT /api/stock/tea"])
@pytest.mark.parametrize("is_batched", [False, True], ids=["alone", "in a batch"])
def test_a_manager_cannot_take_a_record_that_she_may_not_read(node, route, body, is_batched):
    before = staff(node).send("PUT /api/stock/tea", OF_SOUTH).json
    request = ("POST /api/_batch", batch((route, body))) if is_batched else (route, body)
    assert "may not read" in manager(node).expect(403, *request).text
    manager(node).expect(404, "GET /api/stock/tea")
    assert staff(node).get("/api/stock/tea").json == before


def test_a_manager_changes_and_hands_over_as_before(node):
    mia = manager(node)
    staff(node).expect(201, "PUT /api/stock/rice", OF_SOUTH)
    assert mia.expect(200, "PATCH /api/stock/rice", {"depot": "east"}).json == {"id": "rice"}
    mia.expect(200, "PUT /api/stock/rice", {"memo": "counted"})
    assert mia.expect(201, "PUT /api/stock/salt", {"depot": "north"}).json["keeper"] == "mia"
    mia.expect(200, "PATCH /api/stock/salt", {"depot": "south"})
    mia.expect(200, "PATCH /api/stock/salt", {"depot": "north", "keeper": "sam"})
    mia.expect(200, "PATCH /api/stock/salt", {"depot": "south"})
    mia.expect(404, "GET /api/stock/salt")


@pytest.mark.parametrize("is_deleted", [False, True])
def test_an_undo_takes_no_record_back(node, is_deleted):
    path = f"/api/stock/oil-{is_deleted}"
    staff(node).expect(201, f"PUT {path}", {"depot": "north", "keeper": "mia"})
    then, [first] = moment(), staff(node).get(f"{path}/history").json
    staff(node).expect(200, f"PUT {path}", OF_SOUTH)
    if is_deleted:
        manager(node).expect(204, f"DELETE {path}")
    for target in [{"to": then}, {"version": first["version"]}]:
        manager(node).expect(404, f"POST {path}/undo", target)


@pytest.mark.parametrize("body", GRABS, ids=["team", "owner"])
def test_a_create_takes_no_record_that_its_node_lacks(body):
    with serving({"stock": STOCK}, count=2) as [a, b]:
        b.stop()
        staff(a).expect(201, "PUT /api/stock/tea", OF_SOUTH)
        a.stop()
        b.start_ready()
        manager(b).expect(201, "PUT /api/stock/tea", body)
        manager(b).expect(403, "PUT /api/stock/sam:south:1", body)
        manager(b).expect(201, "PUT /api/stock/mia:north:1", {"depot": "north"})
        bring_back([a, b], a)
        for node in [a, b]:
            assert manager(node).get("/api/stock").ids == ["mia:north:1"]
            assert user(node, "sam", "south").get("/api/stock/tea").json["memo"] == "secret"
