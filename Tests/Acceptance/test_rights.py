"""Tries each route of a team's collection as each kind of caller. Then tries rights by verb and by field one by one."""

import contextlib
import json
import re
import signal
import urllib.parse

import pytest
from harness.clients import Client, Stream, cluster
from harness.nodes import eventually
from test_owners import Login, moment

LOGIN = Login("HS256")
ADMIN, FORM = "the-token-of-the-operator", "the-token-of-the-form"
TEAM = {"field": "board", "claim": "groups"}
PAID = {"type": "boolean", "default": False, "write": ["staff"]}
CARDS = {
    "fields": {
        "board": "string", "author": "string", "title": "string", "paid": PAID,
        "likes": {"type": "counter", "write": ["staff"]}, "labels": {"type": "set", "write": ["staff"]},
        "review": {"type": "json", "write": ["staff"]}, "memo": {"type": "string", "write": ["owner"]},
        "parent": {"type": "string", "references": "cards"},
    },
    "owner": "author", "team": TEAM, "history": "1h", "ttl": "1d", "search": True,
    "access": {
        "read": ["owner", "team", "staff"], "create": ["team", "form", "staff"],
        "update": ["team", "staff"], "delete": ["owner", "staff"],
    },
}
TITLES = {"sql": "SELECT id, board, title FROM cards", "team": TEAM, "access": {"read": ["team", "staff"]}}
PINS = {
    "fields": {"card": {"type": "string", "references": "cards"}, "row": {"type": "string", "references": "titles"}},
    "access": {"read": ["public"]},
}
ID = "ann:red:a"
CARD = f"/api/cards/{ID}"


@contextlib.contextmanager
def serving(collections, views=None, count=1):
    """Nodes that know JWTs, the admin token, and tokens for the roles `form` and `manager`."""
    roles = {"form": {"token": FORM}, "manager": {"token": "the-token-of-the-manager"}}
    tokens = {"admin_token": ADMIN, "roles": roles}
    declarations = {"collections": collections} | ({"views": views} if views else {})
    with cluster(count, declarations, lambda folder: LOGIN.settings(folder) | tokens) as nodes:
        for node in nodes:
            # A node that starts again without its peer waits this long.
            node.settings["cluster"]["join_timeout"] = 1
        yield nodes


def user(node, name, *teams):
    return Client(node, LOGIN.token(name, groups=teams))


def staff(node):
    return Client(node, LOGIN.token("eve", "staff"))


def batch(*requests):
    """The body of a batch. Each request is a pair such as `("PUT /api/a/b", {})`."""
    return {"requests": [
        dict(zip(["method", "url"], request.split(), strict=True)) | ({} if body is None else {"body": body})
        for request, body in requests
    ]}


def values(answer, *names):
    return tuple(answer.json[name] for name in names)


def locations(answer):
    return [error["location"] for error in answer.json["errors"]]


@pytest.fixture(scope="module")
def shared_node():
    with serving({"cards": CARDS, "pins": PINS}, {"titles": TITLES}) as [node]:
        Client(node, ADMIN).expect(201, "PUT /api/pins/a", {"card": ID, "row": ID})
        yield node


@pytest.fixture
def node(shared_node):
    """A node whose only card is Ann's, in the team red."""
    Client(shared_node, ADMIN).expect(200, "POST /admin/collections/cards/drop", {})
    user(shared_node, "ann", "red").expect(201, f"PUT {CARD}", {"title": "secret"})
    return shared_node


CALLERS = {
    "nobody": None,
    "the author": LOGIN.token("ann", groups=["red"]),
    "a member": LOGIN.token("bob", groups="red"),
    "another team": LOGIN.token("cat", groups=["blue"]),
    "a former member": LOGIN.token("bob", groups=[]),
    "the author as a former member": LOGIN.token("ann", groups=["blue"]),
    "a create-only role": FORM,
    "staff": LOGIN.token("eve", "staff"),
    "the admin": ADMIN,
}
# A status for each caller, in that order. Only the answers with a star show the card's title. `403|404` allows either.
LISTED = "401 200* 200* 200 200 200* 403 200* 200*"
READ = "401 200* 200* 404 404 200* 403 200* 200*"
CHANGED = "401 200* 200* 404 404 404 403 200* 200*"
UPSERTED = "401 200* 200* 404 403|404 404 403 200* 200*"
PROTECTED = "401 403 403 403|404 403|404 403|404 403 200* 200*"
TABLE = [
    ("GET /api/cards", None, LISTED),
    ("GET /api/cards?board=red&author=ann&sort=title&limit=1", None, LISTED),
    ("GET /api/cards?q=secr", None, LISTED),
    ("GET /api/cards?group=title", None, LISTED),
    ("GET /api/cards?format=csv", None, LISTED),
    ("GET /api/cards?expand=parent", None, LISTED),
    ("GET /events/cards?snapshot=true", None, LISTED),
    ("GET /api/cards/{id}", None, READ),
    ("GET /api/cards/{id}?expand=parent", None, READ),
    ("GET /api/cards/{id}/history", None, READ),
    ("GET /api/titles", None, "401 200* 200* 200 200 200 403 200* 200*"),
    ("GET /api/titles/{id}", None, "401 200* 200* 404 404 404 403 200* 200*"),
    ("GET /api/pins?expand=card", None, "200 200* 200* 200 200 200* 200 200* 200*"),
    ("GET /api/pins/a?expand=card", None, "200 200* 200* 200 200 200* 200 200* 200*"),
    ("GET /api/pins?expand=row", None, "200 200* 200* 200 200 200 200 200* 200*"),
    ("POST /api/cards", {}, "401 201 201 201 403 201 201 201 201"),
    ("POST /api/cards", {"board": "red"}, "401 201 201 403 403 403 201 201 201"),
    ("POST /api/cards", {"author": "ann"}, "401 201 403 403 403 201 201 201 201"),
    ("POST /api/cards", {"paid": False}, "401 201 201 201 403 201 201 201 201"),
    ("POST /api/cards", {"paid": True}, "401 403 403 403 403 403 403 201 201"),
    ("POST /api/cards", {"id": ID}, "401 409* 422 422 403|422 422 422 409* 409*"),
    ("PUT /api/cards/ann:red:new", {}, "401 201 404 404 403|404 404 403 201 201"),
    ("PATCH /api/cards/ann:red:new?create=true", {}, "401 201 404 404 403|404 404 403 201 201"),
    ("PUT /api/cards/{id}", {"title": "secret 2"}, UPSERTED),
    ("PUT /api/cards/{id}", {"title": "secret", "paid": True}, PROTECTED),
    ("PATCH /api/cards/{id}?create=true", {}, UPSERTED),
    ("PATCH /api/cards/{id}", {"title": "secret 2"}, CHANGED),
    ("PATCH /api/cards/{id}", {"paid": False}, CHANGED),
    ("PATCH /api/cards/{id}", {"paid": True}, PROTECTED),
    ("PATCH /api/cards/{id}", {"paid": None}, PROTECTED),
    ("PATCH /api/cards/{id}", {"likes": {"$add": 1}}, PROTECTED),
    ("PATCH /api/cards/{id}", {"labels": {"$add": ["top"]}}, PROTECTED),
    ("PATCH /api/cards/{id}", {"review": {"good": True}}, PROTECTED),
    ("PATCH /api/cards/{id}", {"board": "blue"}, PROTECTED),
    ("PATCH /api/cards/{id}", {"board": None}, PROTECTED),
    ("PATCH /api/cards/{id}", {"author": "bob"}, PROTECTED),
    ("PATCH /api/cards/{id}", {"memo": "new"}, "401 200* 403 404 404 404 403 403 200*"),
    ("PATCH /api/cards/{id}?ttl=1h", {}, "401 200* 403|404 404 404 404 403 200* 200*"),
    ("DELETE /api/cards/{id}", None, "401 204 404 404 404 204 403 204 204"),
    ("POST /api/cards/{id}/undo", {"version": "DRAFT"}, "401 200* 200* 404 404 403|404 403 200* 200*"),
    ("POST /api/cards/{id}/undo", {"version": "PAID"}, "401 403 403 404 404 403|404 403 200* 200*"),
    ("POST /api/cards/{id}/undo", {"version": "DELETED"}, "401 200 403|404 404 404 200 403 200 200"),
    ("GET /api/_changes?collection=cards", None, "401 403 403 403 403 403 403 200* 200*"),
    ("GET /api/_history?collection=cards", None, LISTED),
    ("GET /api/_conflicts?collection=cards", None, "401 200 200 200 200 200 403 200 200"),
    ("POST /api/_conflicts/dismiss", {"collection": "cards", "id": ID}, "401 204 204 404 404 204 403 204 204"),
]


def reset(admin, cards):
    """Replaces these cards by Ann's, and returns the new list."""
    deletes = [(f"DELETE /api/cards/{card['id']}", None) for card in cards]
    requests = batch(*deletes, (f"PUT {CARD}", {"author": "ann", "board": "red", "title": "secret"}))
    return [admin.expect(200, "POST /api/_batch", requests).json["responses"][-1]["body"]]


def make_version(admin, kind):
    """Gives Ann's card an earlier version of this kind, and returns its name."""
    card = admin.get(CARD).json
    if kind == "DELETED":
        admin.expect(204, f"DELETE {CARD}")
    else:
        admin.expect(200, f"PATCH {CARD}", {"paid": True} if kind == "PAID" else {"title": "secret draft"})
    admin.send(f"PUT {CARD}", {name: card[name] for name in CARDS["fields"]})
    return admin.get(f"{CARD}/history?limit=2").json[1]["version"]


def outcome(client, request, body, is_batched):
    """The status and the text."""
    if is_batched:
        answer = client.send("POST /api/_batch", batch((request, body)))
        return answer.json["responses"][0]["status"] if answer.status == 200 else answer.status, answer.text
    answer = client.send(request, body)
    if request.startswith("GET /events") and answer.status == 200:
        with Stream(client, request.removeprefix("GET ")) as stream:
            return 200, json.dumps(stream.events)
    return answer.status, answer.text


def test_the_table_has_every_route(node):
    paths = node.ask("GET", "/openapi.json")["paths"]
    described = {f"{method.upper()} {path}" for path in paths for method in paths[path]}
    tried = {route.partition("?")[0] for route, _, _ in TABLE}
    assert {route for route in described if re.search("/cards|/titles|/_", route)} - tried == {"POST /api/_batch"}


@pytest.mark.parametrize("is_batched", [False, True], ids=["alone", "in a batch"])
def test_every_route_judges_its_caller(node, is_batched):
    admin, failures = Client(node, ADMIN), []
    before = admin.get("/api/cards").json
    for route, body, cells in TABLE:
        if is_batched and re.search("^GET|undo|dismiss", route):
            continue
        for (name, token), cell in zip(CALLERS.items(), cells.split(), strict=True):
            sent = body
            if route.endswith("undo"):
                sent, before = {"version": make_version(admin, body["version"])}, admin.get("/api/cards").json
            status, text = outcome(Client(node, token), route.format(id=ID), sent, is_batched)
            if str(status) + "*" * ("secret" in text) not in cell.split("|"):
                failures.append(f"{route} {body} by {name} got {status}, not {cell}: {text:.200}")
            if not route.startswith("GET") and (after := admin.get("/api/cards").json) != before:
                assert status < 400, f"{route} {body} by {name} got {status}, and has written"
                before = reset(admin, after)
    assert not failures, "\n".join(failures)


def test_a_card_of_another_team_is_like_a_missing_one(node):
    tag = staff(node).get(CARD).headers["ETag"]
    requests = [(route, body) for route, body, _ in TABLE if "{id}" in route and not route.endswith("undo")]
    requests += [("POST /api/cards/{id}/undo", {"to": moment()}), ("PUT /api/cards/{id}", {"board": "red"})]
    for client in [user(node, "cat", "blue"), user(node, "cat", "blue", "green"), user(node, "bob")]:
        for route, body in requests:
            for headers in [{}, {"If-Match": tag}, {"If-None-Match": "*"}]:
                other, missing = (client.send(route.format(id=name), body, headers) for name in [ID, "ann:red:z"])
                assert (other.status, other.text) == (missing.status, missing.text), (route, body, headers)


def test_lists_have_the_union_of_own_cards_and_those_of_all_teams(node):
    for name, team in [("bob", "red"), ("bob", "old"), ("cat", "blue"), ("cat", "green")]:
        user(node, name, team).expect(201, f"PUT /api/cards/{name}:{team}:a", {"title": "same"})
    bob, ids = user(node, "bob", "red", "blue", "red"), [ID, "bob:old:a", "bob:red:a", "cat:blue:a"]
    path, paged = "/api/cards?limit=1&count=true&sort=author", []
    while path:
        page = bob.get(path)
        assert page.headers["X-Total-Count"] == "4"
        path, paged = page.next, paged + page.ids
    assert paged == bob.get("/api/cards").ids == ids
    assert bob.get("/api/cards?q=same").ids == ids[1:]
    assert bob.get("/api/cards?board:in=green,blue").ids == ["cat:blue:a"]
    assert bob.get("/api/cards?total=count").json == [{"count": 4}]
    assert bob.get("/api").json[0]["count"] == 4
    assert bob.get("/api/titles").ids == [ID, "bob:red:a", "cat:blue:a"]
    for path in ["/api/cards", "/api/titles"]:
        user(node, "bob", "red").expect(200, f"GET {path}", None, {"If-None-Match": bob.get(path).headers["ETag"]})


def test_only_the_exact_name_in_the_claim_opens_a_team(node):
    Client(node, ADMIN).load("cards", [{"id": "of no team"}, {"id": "of the empty text", "board": ""}])
    objects = [{"red": False}, {"RED": True}, {"team": "red"}]
    for claim in [None, [], "RED", "re", "%", "red,blue", "red blue", ["blue,red"], [None], True, *objects]:
        client = Client(node, LOGIN.token("cat", "team", "owner", "red", groups=claim))
        assert client.get("/api/cards").json == client.get("/api/titles").json == [], claim
        client.expect(404, f"GET {CARD}")
        client.expect(403, "POST /api/cards", {"board": "red"})


def test_a_member_of_several_teams_names_one_and_moves_no_card(node):
    bob = user(node, "bob", "red", "blue")
    bob.expect(422, "POST /api/cards", {})
    assert values(bob.expect(201, "POST /api/cards", {"board": "blue"}), "author", "board") == ("bob", "blue")
    bob.expect(422, "POST /api/cards", {"id": "bob:red:a", "board": "blue"})
    for method in ["PUT", "PATCH"]:
        bob.expect(403, f"{method} {CARD}", {"board": "blue"})
        for body in [{}, {"author": "ann", "board": "red"}]:
            assert values(bob.expect(200, f"{method} {CARD}", body), "author", "board") == ("ann", "red")


def test_streams_follow_a_card_from_team_to_team():
    with serving({"cards": CARDS}) as [node], contextlib.ExitStack() as ends:
        user(node, "ann", "red").expect(201, f"PUT {CARD}", {"title": "secret"})
        red, blue, author = (
            ends.enter_context(Stream(user(node, *who), "/events/cards"))
            for who in [("bob", "red"), ("bob", "blue"), ("ann",)]
        )
        staff(node).expect(200, f"PATCH {CARD}", {"board": "blue", "title": "moved"})
        blue.await_event(f"created {ID}")
        for team in ["red", "blue"]:
            user(node, "ann", team).expect(201, f"PUT /api/cards/ann:{team}:z", {})
        for stream, team in [(red, "red"), (blue, "blue"), (author, "blue")]:
            stream.await_event(f"created ann:{team}:z")
        assert red.summary == ["ready", f"deleted {ID}", "created ann:red:z"]
        assert blue.summary == ["ready", f"created {ID}", "created ann:blue:z"]
        assert author.summary[:2] == ["ready", f"updated {ID}"]
        assert "moved" not in str(red.events) and "secret" not in str(blue.events)


def test_the_history_begins_with_the_team(node):
    then, cat = moment(), user(node, "cat", "blue")
    staff(node).expect(200, f"PATCH {CARD}", {"board": "blue", "title": "moved"})
    assert [entry["record"]["title"] for entry in cat.get(f"{CARD}/history").json] == ["moved"]
    user(node, "bob", "red").expect(404, f"GET {CARD}/history")
    for client in [cat, user(node, "ann", "red", "blue")]:
        assert "secret" not in client.expect(403, f"POST {CARD}/undo", {"to": then}).text


def test_a_put_and_an_undo_keep_protected_fields(node):
    protected = {"paid": True, "likes": 3, "labels": ["a", "b"], "review": {"good": True, "by": "eve"}}
    ann, stored = user(node, "ann", "red"), staff(node).expect(200, f"PATCH {CARD}", protected).json
    then = moment()
    for request, body in [
        (f"PUT {CARD}", stored), (f"PUT {CARD}", {}), (f"PATCH {CARD}", protected | {"labels": ["b", "a"]}),
        (f"PATCH {CARD}?create=true", {}), (f"POST {CARD}/undo", {"to": then}),
    ]:
        assert values(ann.expect(200, request, body), *protected) == tuple(protected.values()), (request, body)
    for body in [{"paid": False}, {"likes": 0}, {"labels": {"$remove": ["a"]}}, {"review": {"by": None}}]:
        ann.expect(403, f"PATCH {CARD}", body)
    for body in [{"likes": 3}, {"labels": ["a"]}, {"review": {}}]:
        ann.expect(403, "POST /api/cards", body)
    ann.expect(403, "PATCH /api/cards/ann:red:b?create=true", {"likes": {"$add": 1}})
    made = ann.expect(201, "POST /api/cards", {"memo": "mine", "likes": 0, "labels": [], "review": None})
    assert values(made, "memo", *protected) == ("mine", False, 0, [], None)


def test_a_delete_and_an_undo_bring_back_no_earlier_protected_value(node):
    ann = user(node, "ann", "red")
    staff(node).expect(200, f"PATCH {CARD}", {"paid": True})
    paid = moment()
    staff(node).expect(200, f"PATCH {CARD}", {"paid": False})
    refunded = moment()
    ann.expect(204, f"DELETE {CARD}")
    ann.expect(403, f"POST {CARD}/undo", {"to": paid})
    assert user(node, "ann", "blue").send(f"POST {CARD}/undo", {"to": refunded}).status in [403, 404]
    assert values(ann.expect(200, f"POST {CARD}/undo", {"to": refunded}), "title", "paid") == ("secret", False)


def test_a_refused_request_takes_its_batch_along(node):
    bob = user(node, "bob", "red")
    for status, request, body in [(404, f"DELETE {CARD}", None), (403, "PATCH /api/cards/bob:red:a", {"paid": True})]:
        both = batch(("PUT /api/cards/bob:red:a", {}), (request, body))
        assert bob.expect(status, "POST /api/_batch", both).json["index"] == 1
    assert bob.get("/api/cards").ids == [ID]


def test_only_a_wider_role_chooses_the_time_of_a_create(node):
    ann, body = user(node, "ann", "red"), {"created_at": "2999-01-01T00:00:00.000Z"}
    for request in [
        "PUT /api/cards/ann:red:b", f"PUT {CARD}", "POST /api/cards", "PATCH /api/cards/ann:red:c?create=true"
    ]:
        assert locations(ann.expect(422, request, body)) == ["body.created_at"]
    assert staff(node).expect(201, "PUT /api/cards/b", body).json["created_at"] == body["created_at"]


def test_a_wider_role_creates_for_itself_and_keeps_the_owner(node):
    for request in ["POST /api/cards", "PUT /api/cards/b", "PATCH /api/cards/c?create=true"]:
        assert staff(node).expect(201, request, {}).json["author"] == "eve"
    for request in [f"PUT {CARD}", f"PATCH {CARD}?create=true"]:
        assert staff(node).expect(200, request, {}).json["author"] == "ann"


def test_no_two_teams_or_owners_may_choose_the_same_id():
    lists = {"fields": {"board": "string"}, "team": TEAM, "access": {"read": ["team"], "write": ["team"]}}
    chosen = {
        "cards": {("a", "b"): "a:b:x", ("a:b", "c"): "a:b:c:x", ("a", "b:c"): "a:b%3Ac:x", ("b", "b"): "b:b:x"},
        "lists": {("a", "b"): "b:x", ("a", "b:c"): "b%3Ac:x", ("a", "b%3Ac"): "b%253Ac:x"},
    }
    with serving({"cards": CARDS, "lists": lists}) as [node]:
        for collection, ids in chosen.items():
            for who, own in ids.items():
                client = user(node, *who)
                for other in {*ids.values(), "x", "a:x", own[:-1], f"{own}:y"} - {own}:
                    assert locations(client.expect(422, f"POST /api/{collection}", {"id": other})) == ["body.id"]
                    client.expect(404, f"PUT /api/{collection}/{urllib.parse.quote(other)}", {})
                assert client.expect(201, f"POST /api/{collection}", {"id": own}).json["board"] == who[1]
                client.expect(204, f"DELETE /api/{collection}/{urllib.parse.quote(own)}")


def test_each_verb_replaces_write():
    access = {"read": ["authenticated"], "write": ["staff"], "create": ["public"], "delete": ["cleaner"]}
    messages = {"fields": {"text": "string"}, "history": "1h", "ttl": "1d", "access": access}
    with serving({"messages": messages, "fixed": messages | {"access": access | {"create": []}}}) as [node]:
        visitor, editor, cleaner = Client(node), staff(node), Client(node, LOGIN.token("cat", "cleaner"))
        missing = moment()
        path = visitor.expect(201, "POST /api/messages", {"text": "first"}).headers["Location"]
        first = moment()
        assert locations(visitor.expect(422, "POST /api/messages", {"id": "a"})) == ["body.id"]
        for request, body in [
            (f"PUT {path}", {}), ("PUT /api/messages/a", {}), ("PATCH /api/messages/a?create=true", {}),
            (f"DELETE {path}", None), (f"GET {path}/history", None), (f"POST {path}/undo", {"to": missing}),
        ]:
            assert visitor.send(request, body).status in [401, 403], request
            user(node, "ann").expect(403, request, body)
        editor.expect(200, f"PATCH {path}", {"text": "second"})
        editor.expect(403, f"DELETE {path}")
        editor.expect(403, f"PATCH {path}?ttl=1s", {})
        editor.expect(403, f"POST {path}/undo", {"to": missing})
        cleaner.expect(403, f"POST {path}/undo", {"to": first})
        assert editor.expect(200, f"POST {path}/undo", {"to": first}).json["text"] == "first"
        assert cleaner.expect(200, f"POST {path}/undo", {"to": missing}).json is None

        Client(node, ADMIN).expect(201, "PUT /api/fixed/a", {})
        editor.expect(200, "PUT /api/fixed/a", {})
        present = moment()
        cleaner.expect(204, "DELETE /api/fixed/a")
        editor.expect(403, "POST /api/fixed/a/undo", {"to": present})
        for request in ["POST /api/fixed", "PUT /api/fixed/a", "PATCH /api/fixed/a?create=true"]:
            editor.expect(403, request, {})


def test_team_is_an_ordinary_role_without_the_key():
    with serving({"notes": {"access": {"read": ["team"], "write": ["team"]}}, "cards": CARDS}) as [node]:
        Client(node, LOGIN.token("ann", "team")).expect(201, "PUT /api/notes/a", {})
        user(node, "bob", "red").expect(403, "GET /api/notes")


def test_the_admin_token_opens_all_collections_and_no_todos():
    with serving({"plain": {}, "closed": {"access": {"read": []}}}) as [node]:
        node.stop()
        node.settings["node"]["http"]["token"] = "the-token-of-the-server"
        node.start_ready()
        admin = Client(node, ADMIN)
        for name in ["plain", "closed"]:
            with Stream(admin, f"/events/{name}") as stream:
                admin.expect(201, f"PUT /api/{name}/a", {})
                stream.await_event("created a")
        assert {each["name"]: each["count"] for each in admin.get("/api").json} == {"plain": 1, "closed": 1}
        for request in ["GET /todos", "GET /events"]:
            assert admin.send(request).status in [401, 403]
        Client(node, LOGIN.token("admin", "admin")).expect(403, "GET /api/closed")
        for token in [None, "the-token-of-the-server"]:
            assert "admin token" in Client(node, token).expect(401, "POST /admin/backup").text


def test_roles_with_tokens_of_their_own_read_or_write_until_the_token_is_replaced(tmp_path):
    fields = {"text": "string", "views": "counter", "stock": {"type": "counter", "minimum": 0}, "tags": "set"}
    access = {"read": ["guest", "office"], "write": ["till", "office"]}
    collections = {
        "items": {"fields": fields, "history": "1h", "access": access}, "plain": {},
        "menu": {"access": {"read": ["public"]}}, "inbox": {"access": {"write": ["public"]}},
    }
    tokens = {name: f"the-long-token-of-{name}" for name in ["stranger", "server", "till", "guest", "office"]}
    roles = {name: {"tokens_file": str(tmp_path / name)} for name in ["till", "guest", "office"]}
    for name in roles:
        (tmp_path / name).write_text(tokens[name])
    with cluster(1, {"collections": collections}, lambda _: {"roles": roles, "token": None}) as [node]:
        callers = [Client(node, token) for token in [None, *tokens.values()]]
        nobody, stranger, server, till, guest, office = callers
        office.expect(201, "PUT /api/items/a", {"text": "secret", "stock": 5})
        to = {"to": moment()}
        # These need the rights to read and to write. The bounds of a counter would reveal its value.
        for status, request, body in [
            (200, "GET /api/items/a/history", None), (200, "POST /api/items/a/undo", to),
            (200, "GET /api/_conflicts?collection=items", None),
            (204, "POST /api/_conflicts/dismiss", {"collection": "items", "id": "a"}),
            (200, "PATCH /api/items/a", {"stock": {"$add": -1}}),
        ]:
            for client, expected in [(nobody, 401), (till, 403), (guest, 403), (office, status)]:
                client.expect(expected, request, body)

        node.stop()
        node.token = tokens["server"]
        node.settings["node"]["http"]["token"] = node.token
        node.start_ready()
        with Stream(guest, "/events/items?snapshot=true") as stream:
            assert stream.summary == ["reset", "created a", "ready"]
        for request, statuses in {
            "POST /api/items": [201, 403, 201], "GET /api/items": [403, 200, 200],
            "GET /api/items/none": [403, 404, 404], "DELETE /api/items/none": [404, 403, 404],
            "POST /api/menu": [403] * 3, "GET /api/inbox": [403] * 3, "GET /events/inbox": [403] * 3,
        }.items():
            for client, expected in zip(callers, [401, 401, 403, *statuses], strict=True):
                client.expect(expected, request, {} if request.startswith("POST") else None)
        nobody.get("/api/menu")
        nobody.expect(201, "POST /api/inbox", {})
        nobody.expect(401, "GET /api/plain")
        server.get("/api/plain")
        for client, names in [(till, {"menu"}), (guest, {"items", "menu"}), (server, {"menu", "plain"})]:
            assert {each["name"] for each in client.get("/api").json} == names

        assert "secret" not in till.expect(409, "POST /api/items", {"id": "a"}).text
        for write in [
            ("PATCH /api/items/a?create=true", {"views": {"$add": 1}, "tags": {"$add": ["a"]}}),
            ("PATCH /api/items/a", {"text": "new"}), ("PUT /api/items/a", {}),
        ]:
            assert till.expect(200, *write).json == {"id": "a"}
            assert till.expect(200, "POST /api/_batch", batch(write)).json["responses"][0]["body"] == {"id": "a"}

        (tmp_path / "guest").write_text(tokens["stranger"])
        node.process.send_signal(signal.SIGHUP)
        eventually("the new token holds", lambda: stranger.send("GET /api/items").status == 200)
        guest.expect(401, "GET /api/items")
        office.get("/api/items")
