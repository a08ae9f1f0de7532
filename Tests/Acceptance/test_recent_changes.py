"""`GET /api/_history`: the records that were lately changed or deleted, without knowing their ids."""

import time

from harness.clients import Client
from harness.nodes import await_equal, eventually
from test_changes import put, serving
from test_rights import ADMIN, CARDS, staff, user
from test_rights import serving as serving_rights

PRODUCTS = "/api/_history?collection=products"


def pages(client, path):
    found = [client.get(path)]
    while found[-1].next:
        assert len(found) < 20
        found.append(client.get(found[-1].next))
    return [page.ids for page in found]


def test_each_record_comes_once_with_its_last_two_versions_on_every_node():
    with serving(2) as nodes:
        first, second = map(Client, nodes)
        assert pages(first, PRODUCTS) == [[]]
        put(nodes[0], "a", "b", "c", "d")
        for request in ["DELETE b", "DELETE c", "PUT c", "PATCH a", "DELETE d"]:
            await_equal(nodes)
            method, name = request.split()
            nodes[0].ask(method, f"/api/products/{name}", None if method == "DELETE" else {"name": request})
        await_equal(nodes)
        for client in [first, second]:
            assert pages(client, f"{PRODUCTS}&limit=3") == [["d", "a", "c"], ["b"]]
            assert pages(client, f"{PRODUCTS}&deleted=true&limit=1") == [["d"], ["b"]]
            for entry in client.get(PRODUCTS).json:
                assert entry["versions"] == client.get(f"/api/products/{entry['id']}/history?limit=2").json
        [latest] = second.get(f"{PRODUCTS}&deleted=true&limit=1").json
        second.expect(200, "POST /api/products/d/undo", {"version": latest["versions"][1]["version"]})
        assert pages(second, f"{PRODUCTS}&deleted=true") == [["b"]]

        own = first.get(f"{PRODUCTS}&limit=1").next
        assert "no cursor of this node" in second.expect(410, f"GET {own}").text
        prefix = own.rpartition("-")[0]
        for path in [f"{PRODUCTS}&cursor=x", f"{prefix}--{2**63}", f"{prefix}-{2**63}"]:
            first.expect(410, f"GET {path}")
        for status, query, words in [
            (422, "", "name of a collection"), (422, "?collection=plain", "keeps no history"),
            (404, "?collection=none", "collection"), (422, "?collection=products&limit=1001", "limit"),
        ]:
            assert words in first.expect(status, f"GET /api/_history{query}").text


def test_a_page_searches_only_a_part_of_a_large_history():
    with serving() as [node]:
        put(node, "old", "gone")
        node.ask("DELETE", "/api/products/gone")
        for number in range(290):
            node.ask("PUT", "/api/products/busy", {"name": f"{number:03}" * 20_000})
        assert pages(Client(node), PRODUCTS) == [["busy"], ["gone", "old"]]
        assert pages(Client(node), f"{PRODUCTS}&deleted=true") == [[], ["gone"]]


def test_changes_leave_the_list_with_their_history():
    with serving(history="2s") as [node]:
        start = time.monotonic()
        put(node, "a")
        eventually("the list is empty", lambda: pages(Client(node), PRODUCTS) == [[]])
        assert time.monotonic() - start >= 1.9


def test_a_user_sees_only_what_the_history_of_each_record_shows():
    with serving_rights({"cards": CARDS}) as [node]:
        ann, cat = user(node, "ann", "red"), user(node, "cat", "blue")
        for name in ["kept", "gone", "moved", "moved-and-gone"]:
            ann.expect(201, f"PUT /api/cards/ann:red:{name}", {"title": "secret"})
        for name in ["moved", "moved-and-gone"]:
            move = {"author": "cat", "board": "blue", "title": "open"}
            Client(node, ADMIN).expect(200, f"PATCH /api/cards/ann:red:{name}", move)
        for name in ["gone", "moved-and-gone"]:
            staff(node).expect(204, f"DELETE /api/cards/ann:red:{name}")
        path = "/api/_history?collection=cards"
        assert pages(ann, f"{path}&limit=1") == [["ann:red:gone"], ["ann:red:kept"]]
        assert pages(ann, f"{path}&deleted=true") == [["ann:red:gone"]]
        answer = cat.get(path)
        assert answer.ids == ["ann:red:moved-and-gone", "ann:red:moved"] and "secret" not in answer.text
        assert len(staff(node).get(path).ids) == 4
