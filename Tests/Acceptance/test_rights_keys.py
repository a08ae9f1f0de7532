"""One record for each key, and rights after merges. Nodes that never run together are cut off."""

import json
import uuid

from harness.clients import Client
from harness.nodes import await_equal, executable, run
from test_reload import reload
from test_rights import ADMIN, CARD, CARDS, ID, PAID, batch, locations, serving, staff, user, values
from test_undo import bring_back, remove_database, write_apart

RATINGS = {
    "fields": {"customer": "string", "product": "string", "stars": "integer", "paid": PAID},
    "owner": "customer", "key": ["customer", "product"], "access": {"read": ["public"], "write": ["owner", "staff"]},
}
RATE, TEA = "POST /api/ratings", {"product": "tea"}


def test_a_key_has_one_record_and_cannot_change():
    with serving({"ratings": RATINGS}) as [node]:
        ann, bob, office = user(node, "ann"), user(node, "bob"), staff(node)
        name = ann.expect(201, RATE, TEA).json["id"]
        path = f"/api/ratings/{uuid.UUID(name)}"
        for client in [ann, office]:
            assert name in client.expect(409, RATE, TEA | {"customer": "ann"}).text
            assert locations(client.expect(422, RATE, {})) == ["body.product"]
            assert locations(client.expect(422, RATE, TEA | {"id": "ann:2", "customer": "ann"})) == ["body.id"]
            for method, product in [("PATCH", "mate"), ("PATCH", None), ("PUT", "mate")]:
                client.expect(422, f"{method} {path}", {"product": product})
            assert client.expect(200, f"PUT {path}", TEA | {"stars": 4}).json["customer"] == "ann"
        office.expect(422, f"PATCH {path}", {"customer": "bob"})
        for request in ["PUT /api/ratings/ann:second", "PATCH /api/ratings/ann:second?create=true"]:
            ann.expect(404, request, TEA)
            office.expect(422, request, TEA)
        assert bob.expect(409, "POST /api/_batch", batch((RATE, TEA), (RATE, TEA))).json["index"] == 1
        ann.expect(204, f"DELETE {path}")
        bob.expect(404, f"PUT {path}", TEA)
        ann.expect(201, f"PUT {path}", TEA)
        assert ann.get("/api/ratings").ids == [name]
        assert office.expect(201, RATE, TEA).json["customer"] == "eve"
        for customer, product in [("bob", "tea"), ("an", "ntea"), ("ann", "Tea"), ("a:b", "c"), ("a", "b:c")]:
            user(node, customer).expect(201, RATE, {"product": product})


def test_two_spellings_of_a_value_are_one_key():
    fields = {"day": "timestamp", "room": {"type": "integer", "default": 1}}
    with serving({"bookings": {"fields": fields, "key": ["day", "room"]}}) as [node]:
        Client(node).expect(201, "POST /api/bookings", {"day": "2026-03-01", "room": 1})
        Client(node).expect(409, "POST /api/bookings", {"day": "2026-03-01T01:00:00+01:00", "room": 1})
        Client(node).expect(409, "POST /api/bookings", {"day": "2026-03-01"})


def test_an_import_derives_ids_and_earlier_records_keep_theirs(tmp_path):
    with serving({"ratings": {name: value for name, value in RATINGS.items() if name != "key"}}) as [node]:
        ann = user(node, "ann")
        ann.expect(201, "PUT /api/ratings/ann:old", {"product": "mate"})
        node.settings["collections"]["ratings"] = RATINGS
        reload(node)
        for method in ["PUT", "PATCH"]:
            ann.expect(200, f"{method} /api/ratings/ann:old", {"product": "mate", "stars": 2})
        (tmp_path / "token").write_text(ADMIN)
        options = ["--collection", "ratings", "--url", node.url, "--token-file", tmp_path / "token"]
        for text in ["customer,product\nann,tea\n", json.dumps(TEA | {"customer": "ann"})]:
            run(executable(), "import", *options, text=text)
        ann.expect(409, RATE, TEA)
        assert len(ann.get("/api/ratings").ids) == 2


def test_both_sides_of_a_cut_make_one_rating_and_reset_no_protected_field():
    with serving({"ratings": RATINGS, "cards": CARDS}, count=2) as [a, b]:
        b.stop()
        name = user(a, "ann").expect(201, RATE, TEA | {"stars": 2}).json["id"]
        staff(a).expect(200, f"PATCH /api/ratings/{name}", {"paid": True})
        user(a, "ann", "red").expect(201, f"PUT {CARD}", {})
        staff(a).expect(200, f"PATCH {CARD}", {"paid": True, "likes": 5, "author": "cat", "board": "blue"})
        a.stop()
        b.start_ready()
        assert user(b, "ann").expect(201, RATE, TEA | {"stars": 5}).json["id"] == name
        for status in [201, 200]:
            body = {"paid": False, "likes": 0, "author": "ann", "board": "red"}
            user(b, "ann", "red").expect(status, f"PUT {CARD}", body)
        bring_back([a, b], a)
        for node in [a, b]:
            [rating] = Client(node).get("/api/ratings").json
            assert (rating["id"], rating["customer"], rating["paid"]) == (name, "ann", True)
            assert rating["stars"] in [2, 5]
            user(node, "ann").expect(409, RATE, TEA)
            assert values(staff(node).get(CARD), "paid", "likes", "author", "board") == (True, 5, "cat", "blue")


def test_conflicts_stay_with_their_team_also_on_a_new_disk():
    with serving({"cards": CARDS}, count=2) as [a, b]:
        user(a, "ann", "red").expect(201, f"PUT {CARD}", {})
        await_equal([a, b])
        b.stop()
        user(a, "ann", "red").expect(200, f"PATCH {CARD}", {"title": "first"})
        a.stop()
        b.start_ready()
        user(b, "bob", "red").expect(200, f"PATCH {CARD}", {"title": "second"})
        bring_back([a, b], a)
        for who, ids in {("bob", "red"): [ID], ("ann",): [ID], ("bob",): [], ("cat", "blue"): []}.items():
            assert user(a, *who).get("/api/_conflicts").ids == ids, who
        b.stop()
        staff(a).expect(200, f"PATCH {CARD}", {"board": "blue", "title": None})
        remove_database(b)
        bring_back([a, b], b)
        for node in [a, b]:
            for client, status in [(user(node, "bob", "red"), 404), (user(node, "cat", "blue"), 204)]:
                assert client.get("/api/_conflicts").ids == []
                client.expect(status, "POST /api/_conflicts/dismiss", {"collection": "cards", "id": ID})
            assert Client(node, ADMIN).get("/api/_conflicts").ids == [ID]


def test_only_who_may_write_a_field_dismisses_its_conflicts():
    dismiss, card = "POST /api/_conflicts/dismiss", {"collection": "cards", "id": ID}
    with serving({"cards": CARDS}, count=2) as [a, b]:
        user(a, "ann", "red").expect(201, f"PUT {CARD}", {})
        staff(a).expect(200, f"PATCH {CARD}", {"paid": True})
        await_equal([a, b])
        write_apart([a, b], CARD, [{"title": "first", "paid": None}, {"title": "second", "paid": False}], ADMIN)
        bring_back([a, b], a, b)
        ann = user(a, "ann", "red")

        def disputed():
            return sorted(conflict["field"] for conflict in ann.get("/api/_conflicts").json)

        assert "may not write the field paid" in ann.expect(403, dismiss, card | {"field": "paid"}).text
        assert disputed() == ["paid", "title"]
        ann.expect(204, dismiss, card)
        assert disputed() == ["paid"]
        staff(a).expect(204, dismiss, card | {"field": "paid"})
        assert disputed() == []
        ann.expect(204, dismiss, card | {"field": "paid"})
