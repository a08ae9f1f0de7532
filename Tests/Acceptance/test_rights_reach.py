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
    salt = "/api/stock/mia:north:salt"
    assert mia.expect(201, f"PUT {salt}", {"depot": "north"}).json["keeper"] == "mia"
    mia.expect(200, f"PATCH {salt}", {"depot": "south"})
    mia.expect(200, f"PATCH {salt}", {"depot": "north", "keeper": "sam"})
    mia.expect(200, f"PATCH {salt}", {"depot": "south"})
    mia.expect(404, f"GET {salt}")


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
        manager(b).expect(403, "PUT /api/stock/tea", body)
        manager(b).expect(403, "PUT /api/stock/sam:south:1", body)
        manager(b).expect(201, "PUT /api/stock/mia:north:1", {"depot": "north"})
        bring_back([a, b], a)
        for node in [a, b]:
            assert manager(node).get("/api/stock").ids == ["mia:north:1"]
            assert user(node, "sam", "south").get("/api/stock/tea").json["memo"] == "secret"


TRANSFERS = {
    "fields": {"source": "string", "target": {"type": "string", "stored_as": "goal"}, "memo": "string"},
    "team": {"field": "source", "claim": "groups"},
    "access": {"read": ["team", "staff"], "write": ["staff"], "update": ["manager", "staff"]},
}
INCOMING = "SELECT id, target AS receiver, memo FROM transfers"
OUTGOING = "SELECT 'out-' || id, source, memo FROM transfers"


@pytest.mark.parametrize("sql", [INCOMING, f"SELECT * FROM ({INCOMING}) -- all", f"{INCOMING} UNION ALL {OUTGOING}"])
@pytest.mark.parametrize(
    ("role", "column", "own"),
    [("team", {"field": "receiver", "claim": "groups"}, "north"), ("owner", "receiver", "mia")],
)
def test_a_manager_cannot_bring_a_record_into_her_part_of_a_view(sql, role, column, own):
    view = {"sql": sql, role: column, "access": {"read": [role]}}
    with serving({"transfers": TRANSFERS}, {"parcels": view}) as [node]:
        mia, grab = manager(node), ("PATCH /api/transfers/t", {"target": own})
        staff(node).expect(201, "PUT /api/transfers/t", {"source": "south", "target": "east", "memo": "secret"})
        mia.expect(403, *grab)
        mia.expect(403, "POST /api/_batch", batch(grab))
        mia.expect(200, "PATCH /api/transfers/t", {"target": "west", "memo": own})
        assert mia.get("/api/parcels").ids == []
        for readable in [{"target": own}, {"source": "north", "target": "east"}]:
            staff(node).expect(200, "PATCH /api/transfers/t", readable)
            mia.expect(200, *grab)


def test_a_create_brings_no_record_that_its_node_lacks_into_a_view():
    transfers = {"fields": TRANSFERS["fields"], "access": {"read": ["staff"], "write": ["manager", "staff"]}}
    sql = f"{INCOMING} UNION ALL SELECT 'out-' || id, source, NULL FROM transfers"
    view = {"sql": sql, "team": {"field": "receiver", "claim": "groups"}, "access": {"read": ["team"]}}
    with serving({"transfers": transfers}, {"parcels": view}, count=2) as [a, b]:
        b.stop()
        staff(a).expect(201, "PUT /api/transfers/t", {"source": "north", "target": "east", "memo": "secret"})
        manager(a).expect(403, "PATCH /api/transfers/t", {"target": "north"})
        a.stop()
        b.start_ready()
        manager(b).expect(403, "PUT /api/transfers/t", {"target": "north"})
        bring_back([a, b], a)
        assert manager(b).get("/api/parcels").ids == ["out-t"]


def test_a_role_that_reads_only_through_a_view_takes_no_id_of_another_team():
    stock = STOCK | {"access": STOCK["access"] | {"read": ["staff"]}}
    view = {"sql": "SELECT id, depot, memo FROM stock", "team": STOCK["team"], "access": {"read": ["team"]}}
    with serving({"stock": stock}, {"shelves": view}) as [node]:
        manager(node).expect(403, "PUT /api/stock/sam:south:1", {"depot": "north"})
        manager(node).expect(201, "PUT /api/stock/mia:north:1", {"depot": "north"})


def test_a_role_without_create_makes_records_only_as_a_member():
    with serving({"stock": STOCK | {"access": STOCK["access"] | {"create": ["team", "staff"]}}}) as [node]:
        manager(node).expect(404, "PUT /api/stock/tea", {"depot": "north"})
        manager(node).expect(201, "PUT /api/stock/mia:north:1", {"depot": "north"})
