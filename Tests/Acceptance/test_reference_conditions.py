"""A condition on a reference finds the same records by the id and by the key of the record that it names."""

import random
import re

import pytest
from harness.clients import Client, Stream
from harness.manual import blocks
from test_expand_keys import POSTS, PROFILES, declare
from test_rights import ADMIN, batch, serving, staff, user

PATIENTS = {"fields": {"card": "string", "name": "string"}, "key": ["card"], "history": "1h"}
VISITS = {"fields": {"patient": {"type": "string", "references": "patients"}, "fee": "integer"}}
[JOIN] = re.findall(r"sql: (.*)", "".join(blocks("queries.md", "References")))


@pytest.fixture(scope="module")
def clinic():
    """Each patient has one visit by card, and one by id."""
    with serving({"patients": PATIENTS, "visits": VISITS}, {"named_visits": {"sql": JOIN}}) as [node]:
        admin, ids = Client(node, ADMIN), {}
        for card in ["K-1", "K-2", "K-3"]:
            ids[card] = admin.expect(201, "POST /api/patients", {"card": card, "name": card.lower()}).json["id"]
            admin.expect(201, f"PUT /api/visits/{card}-card", {"patient": card, "fee": 1})
            admin.expect(201, f"PUT /api/visits/{card}-id", {"patient": ids[card], "fee": 10})
        yield admin, ids


def visits_of(*cards):
    return [f"{card}-{spelling}" for card in cards for spelling in ["card", "id"]]


@pytest.mark.parametrize("by_id", [False, True], ids=["key", "id"])
def test_lists_counts_and_totals_find_both_spellings(clinic, by_id):
    admin, ids = clinic
    one, two = (ids[card] if by_id else card for card in ["K-1", "K-2"])
    for query, cards in {
        f"patient={one}": ["K-1"], f"patient:eq={two}": ["K-2"], f"patient={one}&patient={two}": ["K-1", "K-2"],
        f"patient:in={one},{two},nobody": ["K-1", "K-2"], f"patient:ne={one}": ["K-2", "K-3"],
        f"patient:ne={one}&patient:in=K-1,K-2": ["K-2"], "patient=nobody": [],
    }.items():
        assert admin.get(f"/api/visits?{query}").ids == visits_of(*cards)
        assert admin.get(f"/api/visits?{query}&limit=1&count=true").headers["X-Total-Count"] == str(2 * len(cards))
        assert admin.get(f"/api/visits?{query}&total=sum:fee").json[0]["sum_fee"] == (11 * len(cards) or None)
    first = admin.get(f"/api/visits?patient={one}&limit=1")
    assert first.ids + admin.get(first.next).ids == visits_of("K-1")


def test_the_join_of_the_manual_finds_both_spellings(clinic):
    assert clinic[0].get("/api/named_visits?name=k-2").ids == visits_of("K-2")


def test_a_path_with_a_key_is_told_the_id(clinic):
    admin, ids = clinic
    for request, body in [
        ("GET /api/patients/K-1", None), ("PATCH /api/patients/K-1", {}), ("DELETE /api/patients/K-1", None),
        ("GET /api/patients/K-1/history", None), ("POST /api/patients/K-1/undo", {"to": "1s"}),
        ("POST /api/_batch", batch(("DELETE /api/patients/K-1", None))),
    ]:
        text = admin.expect(404, request, body).text
        assert ids["K-1"] in text and "GET /api/patients?card:eq=K-1 " in text, request
    assert admin.get("/api/patients?card:eq=K-1").ids == [ids["K-1"]]
    assert admin.expect(404, "GET /api/visits/K-1").json["detail"] == "record not found"


def test_a_live_query_finds_both_spellings_also_of_a_record_that_comes_later():
    with serving({"patients": PATIENTS, "visits": VISITS}) as [node]:
        admin, path = Client(node, ADMIN), "/events/visits?snapshot=true&patient="
        with Stream(admin, path + "K-1") as early:
            derived = admin.expect(201, "POST /api/patients", {"card": "K-1"}).json["id"]
            admin.expect(201, "PUT /api/visits/a", {"patient": "K-1"})
            admin.expect(201, "PUT /api/visits/b", {"patient": derived})
            with Stream(admin, path + derived) as late:
                for key, patient in [("a", derived), ("b", "K-1"), ("a", "K-2"), ("z", "K-1")]:
                    admin.send(f"PUT /api/visits/{key}", {"patient": patient})
                for stream in [early, late]:
                    stream.await_event("created z")
                    events = [event for event in stream.summary if " " in event]
                    assert sorted(events[:2]) == ["created a", "created b"]
                    assert events[2:] == ["updated a", "updated b", "left a", "created z"]


@pytest.mark.parametrize("kind", ["string", "integer"])
def test_a_condition_agrees_with_expand_where_ids_and_keys_collide(kind):
    chance, typed = random.Random(1), {"string": str, "integer": int}[kind]
    posts = {"fields": {"town": {"type": kind, "references": "towns"}}}
    with serving({"towns": {"fields": {"code": kind}}, "posts": posts}) as [node]:
        admin = Client(node, ADMIN)
        ids = [*map(str, chance.sample(range(40), 20)), "07", "a", "b"]
        admin.load("towns", [{"id": key, "code": typed(chance.randrange(40))} for key in ids] + [{"id": "bare"}])
        admin.load("posts", [{"town": typed(value)} for value in [*range(42), *(ids[-3:] if kind == "string" else [])]])
        declare(node, "towns", key=["code"])
        posts = admin.get("/api/posts?expand=town").json
        named = {post["id"]: (post["_expand"]["town"] or {}).get("id", (post["town"],)) for post in posts}
        for post in posts:
            same = [key for key, town in named.items() if town == named[post["id"]]]
            assert admin.get(f"/api/posts?town={post['town']}").ids == same
            assert admin.get(f"/api/posts?town:ne={post['town']}").ids == [key for key in named if key not in same]


def test_a_condition_reveals_no_key_and_widens_no_reach():
    depots = {"fields": {"code": "string"}, "key": ["code"], "access": {"read": ["staff"], "write": ["staff"]}}
    stock = {
        "fields": {"depot": {"type": "string", "references": "depots"}}, "team": {"field": "depot", "claim": "groups"},
        "access": {"read": ["team", "staff"], "write": ["staff"]},
    }
    with serving({"depots": depots, "stock": stock}) as [node]:
        derived = staff(node).expect(201, "POST /api/depots", {"code": "north"}).json["id"]
        staff(node).expect(201, "PUT /api/stock/a", {"depot": "north"})
        staff(node).expect(201, "PUT /api/stock/b", {"depot": derived})
        assert staff(node).get(f"/api/stock?depot={derived}").ids == ["a", "b"]
        for mia in [user(node, "mia", "north"), user(node, "mia", "north", "west")]:
            assert mia.get("/api/stock?depot=north").ids == ["a"]
            assert mia.get(f"/api/stock?depot={derived}").ids == []
            with Stream(mia, "/events/stock?snapshot=true&depot=north") as stream:
                staff(node).expect(200, "PATCH /api/stock/b", {"depot": derived})
                staff(node).expect(200, "PATCH /api/stock/a", {"depot": "north"})
                stream.await_event("updated a")
                assert stream.summary == ["reset", "created a", "ready", "updated a"]
        tag = {"If-None-Match": mia.get(f"/api/stock?depot={derived}").headers["ETag"]}
        declare(node, "depots", access={"read": ["authenticated"], "write": ["staff"]})
        assert mia.expect(200, f"GET /api/stock?depot={derived}", None, tag).ids == ["a"]


def test_an_owner_has_only_one_spelling():
    with serving({"profiles": PROFILES | {"key": ["user"]}, "posts": POSTS}) as [node]:
        ann = user(node, "ann")
        derived = ann.expect(201, "POST /api/profiles", {}).json["id"]
        own = ann.expect(201, "POST /api/posts", {}).json["id"]
        user(node, derived).expect(201, "POST /api/posts", {})
        assert ann.get("/api/posts?author=ann").ids == [own]


def test_the_keys_that_a_condition_looks_up_have_a_bound():
    with serving({"patients": PATIENTS, "visits": VISITS}) as [node]:
        admin = Client(node, ADMIN)
        ids = [admin.expect(201, "POST /api/patients", {"card": mark * 65_000}).json["id"] for mark in "abcdef"]
        admin.expect(201, "PUT /api/visits/a", {"patient": "a" * 65_000})
        assert admin.get(f"/api/visits?patient:in={','.join(ids[:4])}").ids == ["a"]
        assert "256 KiB" in admin.expect(422, f"GET /api/visits?patient:in={','.join(ids)}").text
