"""Repeats and assignments on two nodes that are apart end as they would on one."""

import pytest
from harness import races
from harness.apart import apart
from harness.clients import Client, cluster
from test_owners import moment

RACES = races.RACES | races.OWN_WRITES


@pytest.fixture(scope="module")
def nodes():
    with cluster(2, {"collections": races.ORDERS}) as pair:
        races.play(RACES, *pair)
        yield pair


@pytest.mark.parametrize("name", RACES)
def test_the_end_of(nodes, name):
    for node in nodes:
        found, right = races.ends(name, RACES[name], node)
        assert found == right


def test_each_origin_is_a_node(nodes):
    for client in map(Client, nodes):
        listed = client.get("/api/_conflicts").json
        for name in RACES:
            listed += client.get(f"{races.path_of(name)}/history").json
        assert {one["origin"] for one in listed} == {node.name for node in nodes}


def test_the_history_has_no_version_that_only_a_repeat_has_made(nodes):
    versions = Client(nodes[0]).get(f"{races.path_of('a refund')}/history").json
    assert [one["record"]["status"] for one in versions] == ["refunded", "paid", "new"]


def test_an_undo_to_a_time_after_a_repeated_delete_keeps_the_new_record(nodes):
    path, times = "/api/orders/again", []

    def work(node):
        Client(node).expect(204, f"DELETE {path}", None, {"Idempotency-Key": "away"})
        if node is nodes[0]:
            Client(node).expect(201, f"PUT {path}", {"status": "second"})
        times.append(moment())

    Client(nodes[0]).expect(201, f"PUT {path}", {"status": "first"})
    apart((nodes[0], work), (nodes[1], work))
    assert Client(nodes[0]).expect(200, f"POST {path}/undo", {"to": times[1]}).json["status"] == "second"


def test_the_first_execution_of_an_undo_counts(nodes):
    path, times = "/api/orders/undone", []

    def work(node):
        Client(node).expect(200, f"PATCH {path}", {"status": "paid"}, {"Idempotency-Key": "one"})
        times.append(moment())
        Client(node).expect(200, f"PATCH {path}", {"status": "sent"}, {"Idempotency-Key": "two"})
        Client(node).expect(200, f"POST {path}/undo", {"to": times[0]}, {"Idempotency-Key": "back"})

    Client(nodes[0]).expect(201, f"PUT {path}", {"status": "unpaid"})
    apart((nodes[0], work), (nodes[1], work))
    assert [Client(node).get(path).json["status"] for node in nodes] == ["paid"] * 2


def test_a_repeat_takes_no_chosen_life_back(nodes):
    path, ends = "/api/orders/kept", []

    def pay(node):
        Client(node).expect(200, f"PATCH {path}?ttl=1h", {"status": "paid"}, {"Idempotency-Key": "pay"})
        if node is nodes[0]:
            ends.append(Client(node).expect(200, f"PATCH {path}?ttl=90d", {}).json["expires_at"])

    Client(nodes[0]).expect(201, f"PUT {path}", {})
    apart((nodes[0], pay), (nodes[1], pay))
    assert [Client(node).get(path).json["expires_at"] for node in nodes] == ends * 2


def test_a_restored_element_that_a_new_record_removes_is_a_conflict(nodes):
    path = "/api/orders/restored"
    Client(nodes[0]).expect(201, f"PUT {path}", {"tags": ["c", "d"]})
    before = moment()
    Client(nodes[0]).expect(204, f"DELETE {path}")
    apart(
        (nodes[0], lambda node: Client(node).expect(200, f"POST {path}/undo", {"to": before})),
        (nodes[1], lambda node: Client(node).expect(201, f"PATCH {path}?create=true", {"tags": {"$remove": ["d"]}})),
    )
    listed = Client(nodes[1]).get("/api/_conflicts?collection=orders&id=restored").json
    assert [(one["lost"], one["kept"]) for one in listed] == [(["c", "d"], ["c"])]
