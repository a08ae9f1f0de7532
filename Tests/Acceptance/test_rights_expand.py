"""References and `expand`. The table of test_rights.py tries it as each kind of caller."""

import pytest
from harness.clients import Client
from harness.nodes import eventually
from test_reload import reload
from test_rights import ADMIN, CARD, CARDS, ID, PINS, TITLES, serving, staff, user

PATHS = ["/api/pins?expand=card", "/api/pins?expand=row&limit=5", "/api/pins/a?expand=card", "/api/pins/a?_expand=row"]


@pytest.fixture
def node():
    menus = {"fields": {"expand": "string", "pin": {"type": "string", "references": "pins"}}}
    with serving({"cards": CARDS, "pins": PINS, "menus": menus}, {"titles": TITLES}) as [node]:
        user(node, "ann", "red").expect(201, f"PUT {CARD}", {"title": "first", "parent": ID})
        Client(node, ADMIN).expect(201, "PUT /api/pins/a", {"card": ID, "row": ID})
        yield node


def test_expand_goes_one_level_and_gives_null_for_a_missing_record(node):
    bob, targets = user(node, "bob", "red"), [ID, "cat:blue:a", "missing", "", "x" * 300, None] * 100
    user(node, "cat", "blue").expect(201, "PUT /api/cards/cat:blue:a", {})
    Client(node, ADMIN).load("pins", [{"id": f"p{n:03}", "card": one, "row": one} for n, one in enumerate(targets)])
    found = {"card": bob.get(CARD).json, "row": bob.get(f"/api/titles/{ID}").json}
    expected = [
        pin | {"_expand": found if pin["card"] == ID else dict.fromkeys(found)} for pin in bob.get("/api/pins").json
    ]
    assert bob.get("/api/pins?expand=card,row").json == expected
    assert bob.get("/api/pins?expand=card,row&sort=-id").json == expected[::-1]
    assert bob.get(bob.get("/api/pins?expand=card,row&limit=5").next).json == expected[5:10]
    assert bob.get("/api/pins/a?expand=card,row").json == expected[0]
    assert bob.get("/api/pins?expand=card&fields=row&limit=1").json[0]["_expand"] == {"card": found["card"]}


def test_expand_needs_a_reference_and_yields_to_a_field_of_its_name(node):
    client = staff(node)
    for query in ["title", "nothing", "parent.parent", "parent&format=csv", "parent&total=count", "parent&group=title"]:
        client.expect(422, f"GET /api/cards?expand={query}")
    client.expect(422, "GET /api/cards?expand=parent", None, {"Accept": "text/csv"})
    client.expect(422, f"GET {CARD}?expand=title")
    client.expect(422, "GET /events/cards?expand=parent")
    menu = client.expect(201, "POST /api/menus", {"expand": "pin", "pin": "a"}).json
    client.expect(201, "POST /api/menus", {})
    assert client.get("/api/menus?expand=pin").json == [menu]
    pin = client.get("/api/pins/a").json
    assert client.get("/api/menus?expand=pin&_expand=pin").json == [menu | {"_expand": {"pin": pin}}]


def test_no_tag_keeps_an_outdated_expansion(node):
    bob, office = user(node, "bob", "red"), staff(node)
    cache = {path: bob.get(path.partition("?")[0]) for path in PATHS}

    def titles(client):
        """What a browser shows that revalidates each answer."""
        for path, cached in cache.items():
            tag = cached.headers["ETag"]
            answer = client.send(f"GET {path}", None, {"If-None-Match": tag} if tag else None)
            cache[path] = cached if answer.status == 304 else answer
        pins = [answer.json if "/a?" in path else answer.json[0] for path, answer in cache.items()]
        return {target and target["title"] for pin in pins for target in pin["_expand"].values()}

    assert titles(bob) == {"first"}
    assert titles(user(node, "bob", "blue")) == {None}
    assert titles(bob) == {"first"}
    for change, title in [({"title": "second"}, "second"), ({"board": "blue"}, None), ({"board": "red"}, "second")]:
        office.expect(200, f"PATCH {CARD}", change)
        assert titles(bob) == {title}
    for declaration in [node.settings["collections"]["cards"], node.settings["views"]["titles"]]:
        declaration["access"]["read"] = ["staff"]
    reload(node)
    assert titles(bob) == {None}
    assert titles(office) == {"second"}
    office.expect(200, f"PATCH {CARD}?ttl=0.2", {})
    titles(office)
    eventually("the card expires", lambda: office.send(f"GET {CARD}").status == 404)
    assert titles(office) == {None}
