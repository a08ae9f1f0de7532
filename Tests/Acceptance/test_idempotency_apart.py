"""A request with an `Idempotency-Key` runs on two nodes that are apart, and counts once when they have met."""

import contextlib
import functools
import shutil
import time

import pytest
from harness import files
from harness.clients import Client, cluster
from harness.nodes import await_settled, eventually, executable, run
from test_clocks import DAY, Machine, library, seconds  # noqa: F401
from test_idempotency import SALE, SELL, SHOP, TEA, is_replay, keyed, stock
from test_increments import lose_disk
from test_owners import moment
from test_rights import CARDS, batch, serving, user


@contextlib.contextmanager
def stopped_shop(count):
    """Nodes that have 100 of tea, and do not run."""
    with cluster(count, {"collections": SHOP}) as nodes:
        Client(nodes[0]).expect(201, f"PUT {TEA}", {"name": "Tea", "stock": 100})
        await_settled(nodes)
        for node in nodes:
            node.settings["cluster"]["join_timeout"] = 1
            node.stop()
        yield nodes


@pytest.fixture
def pair():
    with stopped_shop(2) as nodes:
        yield nodes


@contextlib.contextmanager
def alone(node):
    with node.running():
        yield Client(node)
        node.stop()


def meet(*nodes):
    for node in nodes:
        node.start()
    await_settled(list(nodes))
    return Client(nodes[0])


def test_sales_count_once_and_crowd_no_record(pair):
    keys, ids = [keyed() for _ in range(1_030)], []
    for node in pair:
        with alone(node) as client:
            answers = [client.expect(200, "POST /api/_batch", SALE, key) for key in keys]
            assert not any(map(is_replay, answers))
            ids.append({answer.json["responses"][0]["body"]["id"] for answer in answers})
    # A sweep leaves the last 3 s out. The corrections that it misses stay as long as their receipts.
    last_sale = seconds(answers[-1].json["responses"][0]["body"]["created_at"])
    eventually("a sweep may take the last sale", lambda: time.time() > last_sale + 3)
    client = meet(*pair)
    assert stock(client) == -1_960 and set(client.get("/api/sales").ids) == ids[0] == ids[1]
    assert client.get("/api/_conflicts").json == []
    size = "SELECT length(bytes) FROM acs_records WHERE extern_id = 'products/tea'"
    eventually("the corrections are added up", lambda: files.query(pair[0].database, size)[0] < 1_000)
    assert is_replay(client.expect(200, "POST /api/_batch", SALE, keys[0]))
    await_settled(pair)
    assert [stock(Client(node)) for node in pair] == [-1_960] * 2


def test_different_requests_with_one_key_both_count(pair):
    key = keyed()
    for node, amount in zip(pair, [-2, -3], strict=True):
        with alone(node) as client:
            client.expect(200, f"PATCH {TEA}", {"stock": {"$add": amount}}, key)
    client = meet(*pair)
    assert is_replay(client.expect(200, f"PATCH {TEA}", {"stock": {"$add": -3}}, key)) and stock(client) == 95


@pytest.mark.parametrize("side", [0, 1], ids=["after the first", "after the repeat"])
@pytest.mark.parametrize(("between", "expected"), [("assignment", 50), ("undo", 100), ("compact", 98), ("new", 5)])
def test_an_increment_beside_another_write(pair, side, between, expected):
    key = keyed()
    for index, node in enumerate(pair):
        with alone(node) as client:
            then = moment()
            client.expect(200, f"PATCH {TEA}", SELL, key)
            if index != side:
                continue
            if between == "assignment":
                client.expect(200, f"PATCH {TEA}", {"stock": 50})
            elif between == "undo":
                client.expect(200, f"POST {TEA}/undo", {"to": then})
            elif between == "compact":
                client.expect(200, "POST /admin/collections/products/compact", {"id": "tea", "force": True})
            else:
                client.expect(204, f"DELETE {TEA}")
                client.expect(201, f"PUT {TEA}", {"stock": 5})
    client = meet(*pair)
    assert stock(client) == expected and client.get("/api/_conflicts").json == []


@pytest.mark.parametrize(("seen", "conflicts"), [(0, []), (1, []), (2, [400])], ids=["first", "repeat", "neither"])
def test_a_repeated_value_is_a_conflict_only_if_the_later_write_has_not_seen_it(seen, conflicts):
    with stopped_shop(3) as nodes:
        key = keyed()
        for node in nodes[:2]:
            with alone(node) as client:
                client.expect(200, f"PATCH {TEA}", {"price": 400}, key)
        with alone(nodes[seen]) as client:
            client.expect(200, f"PATCH {TEA}", {"price": 450})
        client = meet(*nodes)
        assert client.get(TEA).json["price"] == 450
        assert [conflict["lost"] for conflict in client.get("/api/_conflicts").json] == conflicts


def test_a_repeated_create_beats_no_edit_and_no_delete(pair):
    new = {"name": "Mate", "price": 300, "stock": 10, "tags": ["green", "loose"]}
    edit = {"price": 350, "stock": 7, "tags": {"$remove": ["green"]}}
    creates = [(new | named, keyed()) for named in [{}, {}, {"id": "edited"}, {"id": "deleted"}]]
    with alone(pair[0]) as client:
        ids = [client.expect(201, "POST /api/products", body, key).json["id"] for body, key in creates]
        for edited, deleted in [ids[:2], ids[2:]]:
            client.expect(200, f"PATCH /api/products/{edited}", SELL)
            client.expect(200, f"PATCH /api/products/{edited}", edit)
            client.expect(204, f"DELETE /api/products/{deleted}")
    with alone(pair[1]) as client:
        assert [client.expect(201, "POST /api/products", body, key).json["id"] for body, key in creates] == ids
        client.expect(200, "PATCH /api/products/edited", {"name": "Yerba"})
    client = meet(*pair)
    shown = {each["id"]: [each[name] for name in new] for each in client.get("/api/products?id:ne=tea").json}
    assert shown == {ids[0]: ["Mate", 350, 7, ["loose"]], "edited": ["Yerba", 350, 7, ["loose"]]}
    assert client.get("/api/_conflicts").json == []


@pytest.mark.parametrize(
    ("write", "expected"),
    [
        ((f"PATCH {TEA}", SELL), [None, 97]),
        ((f"PATCH {TEA}", {"price": 7}), [7, 99]),
        ((f"DELETE {TEA}", None), None),
    ],
    ids=["increment", "assignment", "delete"],
)
def test_a_node_with_half_of_the_first_execution_makes_the_rest(pair, write, expected):
    """The file of an interrupted catch-up has the receipt and the sale, but the earlier product."""

    def tea(client):
        answer = client.send(f"GET {TEA}")
        return [answer.json["price"], answer.json["stock"]] if answer.status == 200 else None

    key, old, requests = keyed(), pair[1].database.with_name("old.db"), batch(("POST /api/sales", {}), write)
    shutil.copyfile(pair[1].database, old)
    client = meet(*pair)
    sale = client.expect(200, "POST /api/_batch?w=all", requests, key).json["responses"][0]["body"]["id"]
    for node in pair:
        node.stop()
    files.execute(
        pair[1].database,
        f"""ATTACH '{old}' AS old; UPDATE acs_tables SET is_stale = 1;
        DELETE FROM acs_tombstones WHERE extern_id = 'products/tea';
        REPLACE INTO acs_records SELECT * FROM old.acs_records WHERE extern_id = 'products/tea'""",
    )
    with alone(pair[1]) as half:
        assert half.expect(200, f"PATCH {TEA}", {"stock": {"$add": -1}}).json["stock"] == 99
        answer = half.expect(200, "POST /api/_batch", requests, key)
        assert is_replay(answer) and answer.json["responses"][0]["body"]["id"] == sale and tea(half) == expected
    assert tea(meet(*pair)) == expected and client.get("/api/sales").ids == [sale]


def test_neither_executor_has_to_survive():
    with stopped_shop(4) as (first, second, left, right):
        key = keyed()
        for node, witness in [(first, left), (second, right)]:
            with node.running(), witness.running():
                sell = functools.partial(Client(node).send, f"PATCH {TEA}?w=2", SELL, key)
                eventually("a peer confirms", lambda sell=sell: sell().status == 200)
        with left.running(), right.running():
            eventually("they have met", lambda: left.info()["fingerprint"] == right.info()["fingerprint"])
            assert [stock(Client(node)) for node in [left, right]] == [98, 98]


@pytest.mark.parametrize("way", ["restore", "old file"])
def test_a_disk_that_goes_back_corrects_nothing_twice(pair, way):
    key, copy = keyed(), pair[1].database.with_name("copy.db")
    for node in pair:
        with alone(node) as client:
            client.expect(200, "POST /api/_batch", SALE, key)
            if node is pair[1] and way == "restore":
                run(executable(), "backup", copy, "--url", node.url, statuses=(0, 3))
    if way == "old file":
        shutil.copyfile(pair[1].database, copy)
    assert stock(meet(*pair)) == 98
    pair[1].stop()
    lose_disk(pair[1])
    if way == "restore":
        run(executable(), "restore", copy, pair[1].database, statuses=(0, 3))
    else:
        shutil.copyfile(copy, pair[1].database)
    pair[1].start()
    await_settled(pair)
    assert stock(Client(pair[1])) == 98 and len(Client(pair[1]).get("/api/sales").ids) == 1


@pytest.mark.parametrize("is_met", [False, True], ids=["apart", "met"])
@pytest.mark.parametrize("days", [3, 9])
def test_a_receipt_lasts_a_week_and_a_sale_with_a_record_needs_none(tmp_path, library, days, is_met):  # noqa: F811
    with Machine(tmp_path, "office", "udp", library) as office, Machine(tmp_path, "till", "udp", library) as till:
        for node in [office, till]:
            node.settings["collections"] = SHOP
            node.settings["cluster"]["seeds"] = [office.address, till.address]
        client, sale, increment = meet(office, till), keyed(), keyed()
        client.expect(201, f"PUT {TEA}?w=all", {"stock": 100})
        if not is_met:
            till.stop()
        client.expect(200, "POST /api/_batch", SALE, sale)
        client.expect(200, f"PATCH {TEA}", {"stock": {"$add": -10}}, increment)
        office.stop()
        if is_met:
            till.stop()
        office.set_clock(days * DAY)
        till.boot(days * DAY)
        if is_met:
            office.start()
            await_settled([office, till])
        is_new = days > 7 or not is_met
        again = functools.partial(till.client.expect, 200, f"PATCH {TEA}", {"stock": {"$add": -10}}, increment)
        eventually("the increment is judged by its age", lambda: is_replay(again()) != is_new)
        assert is_replay(till.client.expect(200, "POST /api/_batch", SALE, sale)) == is_met
        if not is_met:
            office.start()
        await_settled([office, till])
        assert (stock(client), len(client.get("/api/sales").ids)) == (78 if is_met and is_new else 88, 1)


def test_a_repeat_with_the_token_of_another_team_moves_no_record():
    key, create = keyed(), "POST /api/cards"
    with serving({"cards": CARDS}, count=2) as nodes:
        for node in nodes:
            node.stop()
        with alone(nodes[0]):
            first = user(nodes[0], "ann", "red").expect(201, create, {}, key).json["id"]
            user(nodes[0], "ben", "red").expect(200, f"PATCH /api/cards/{first}", {"title": "secret"})
            assert is_replay(user(nodes[0], "ann", "blue").expect(201, create, {}, key))
        with alone(nodes[1]):
            user(nodes[1], "ann", "blue").expect(201, create, {}, key)
        meet(*nodes)
        for team, titles in {"red": ["secret"], "blue": [None]}.items():
            assert [card["title"] for card in user(nodes[0], "ida", team).get("/api/cards").json] == titles
