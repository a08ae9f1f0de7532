"""Only a named role writes in another's name, and `auto: user` tells who has written."""

import itertools
import json

import pytest
from harness.clients import Client
from harness.nodes import executable, run
from test_owners import moment
from test_rights import ADMIN, FORM, LOGIN, batch, serving, staff, user, values
from test_undo import bring_back

FIELDS = {"author": "string", "text": "string", "likes": "counter"}
SIGNED = FIELDS | {"changed_by": {"type": "string", "auto": "user"}}


def posts(writer, reader="public", **keys):
    access = {"read": [reader, "staff"], "write": [writer, "staff", "form"]}
    return {"fields": FIELDS, "owner": "author", "history": "1h", "access": access} | keys


def with_author(**rules):
    return FIELDS | {"author": {"type": "string", **rules}}


FORMS = {
    f"{writer}_{name}": posts(writer, **keys)
    for writer, (name, keys) in itertools.product(["public", "authenticated"], {
        "plain": {}, "keyed": {"key": ["author", "text"]}, "required": {"fields": with_author(required=True)},
        "default": {"fields": with_author(default="ann")}, "field": {"fields": with_author(write=["authenticated"])},
    }.items())
}
COLLECTIONS = FORMS | {
    "private": posts("authenticated", "owner", access={"read": ["owner"], "write": ["authenticated"]}),
    "own": posts("authenticated", access={"read": ["public"], "write": ["authenticated"], "delete": ["owner"]}),
    "signed": {"fields": SIGNED, "history": "1h", "access": {"read": ["public"], "write": ["public", "staff", "form"]}},
    "open": {"fields": SIGNED, "history": "1h"},
}


@pytest.fixture(scope="module")
def node():
    with serving(COLLECTIONS) as [node]:
        yield node


def operate(node, *words, text=""):
    token = node.log.with_name("admin")
    token.write_text(ADMIN)
    return run(executable(), *words, "--url", node.url, "--token-file", token, text=text)


@pytest.mark.parametrize("name", FORMS)
def test_no_user_creates_in_another_name_or_gives_a_record_away(node, name):
    path, forged = f"/api/{name}", {"author": "ann", "text": "forged"}
    ben, strangers = user(node, "ben"), [Client(node, LOGIN.token(None)), *[Client(node)] * name.startswith("public")]
    own = ben.expect(201, f"POST {path}", {"text": "mine"}).json
    assert own["author"] == "ben"
    for client in [ben, *strangers]:
        for request in [
            f"POST {path}", f"PUT {path}/new", f"PUT {path}/ann:new", f"PATCH {path}/new?create=true",
            f"PUT {path}/{own['id']}", f"PATCH {path}/{own['id']}",
        ]:
            client.expect(403, request, forged)
            client.expect(403, "POST /api/_batch", batch((request, forged)))
    for client in strangers:
        if name.endswith(("keyed", "required")):
            client.expect(403, f"POST {path}", {"text": "nameless"})
        else:
            assert client.expect(201, f"POST {path}", {}).json["author"] is None
    assert ben.get(f"{path}?author=ann").json == []
    for client in [staff(node), Client(node, ADMIN)]:
        client.expect(201, f"POST {path}", {"author": "ann", "text": moment()})


def test_a_user_takes_no_id_of_another_and_no_record_by_a_merge(node):
    ben = user(node, "ben")
    for name, statuses in [("authenticated_plain", [201, 201, 403]), ("private", [201, 404, 404])]:
        assert [ben.send(f"PUT /api/{name}/{key}", {}).status for key in ["ben:a", "tea", "ann:a"]] == statuses
    assert Client(node).expect(201, "PUT /api/public_plain/ann:a", {}).json["author"] is None


def test_an_undo_gives_no_record_to_another(node):
    ben, path = user(node, "ben"), "/api/own/handed"
    Client(node, ADMIN).expect(201, f"PUT {path}", {"author": "ann"})
    anns = {"to": moment()}
    Client(node, ADMIN).expect(200, f"PATCH {path}", {"author": "ben"})
    ben.expect(403, f"POST {path}/undo", anns)
    ben.expect(204, f"DELETE {path}")
    for client in [ben, user(node, "ann")]:
        client.expect(403, f"POST {path}/undo", anns)


def test_each_write_names_its_caller_and_takes_no_other_name(node):
    path, forged = "/api/signed/a", {"changed_by": "mallory"}
    callers = {
        "ann": user(node, "ann"), "staff": Client(node, LOGIN.token(None, "other", "staff")), "public": Client(node),
        "authenticated": Client(node, LOGIN.token(None)), "form": Client(node, FORM), "admin": Client(node, ADMIN),
    }
    user(node, "ben").expect(201, f"PUT {path}", {})
    first = {"to": moment()}
    for request, body in [
        ("POST /api/signed", forged), (f"PUT {path}", forged), (f"PATCH {path}", forged),
        (f"PATCH {path}", {"changed_by": None}), ("POST /api/_batch", batch((f"PATCH {path}", forged))),
    ]:
        assert {client.send(request, body).status for client in callers.values()} == {422}, request
    for request, body in [
        ("POST /api/signed", {}), (f"PUT {path}", {}), (f"PATCH {path}", {"likes": {"$add": 1}}),
        (f"PATCH {path}?create=true", {}), (f"POST {path}/undo", first),
        (f"POST {path}/undo", first | {"fields": ["changed_by"]}),
    ]:
        assert [client.send(request, body).json["changed_by"] for client in callers.values()] == [*callers], request
    for name, client in callers.items():
        own = {"changed_by": name}
        [response] = client.expect(200, "POST /api/_batch", batch((f"PATCH {path}", own))).json["responses"]
        assert response["body"]["changed_by"] == name
    versions = callers["ann"].get(f"{path}/history?limit={len(callers)}").json
    assert [version["record"]["changed_by"] for version in reversed(versions)] == [*callers]
    callers["ann"].expect(204, f"DELETE {path}")
    assert callers["staff"].expect(200, f"POST {path}/undo", first).json["changed_by"] == "staff"
    assert Client(node).expect(201, "POST /api/open", {}).json["changed_by"] == "public"
    assert node.ask("GET", "/api")[-1]["fields"]["changed_by"]["auto"] == "user"


def test_an_import_keeps_the_names_of_new_records_and_commands_name_the_admin(node):
    def names():
        return {record["id"]: record["changed_by"] for record in node.ask("GET", "/api/open?id:in=a,b,c")}

    ann, words = user(node, "ann"), ["--collection", "open"]
    for name in "ab":
        ann.expect(201, f"PUT /api/open/{name}", {"text": "first"})
    then, exported = moment(), operate(node, "export", *words)
    ann.expect(204, "DELETE /api/open/a")
    operate(node, "import", *words, text=exported + json.dumps({"id": "c"}))
    assert names() == {"a": "ann", "b": "ann", "c": "admin"}
    operate(node, "import", *words, "--update", text="id,text,changed_by\na,first,bob\nb,edited,ann\n")
    assert names() == {"a": "ann", "b": "admin", "c": "admin"}
    ann.expect(200, "PATCH /api/open/b", {"text": "third"})
    operate(node, "undo", *words, "--to", then, "--yes")
    assert values(ann.get("/api/open/b"), "text", "changed_by") == ("first", "admin")
    again = Client(node, ADMIN).expect(200, "POST /admin/collections/open/undo", {"to": then, "dry_run": True})
    assert again.json["records"] == []


def test_the_later_writer_is_named_without_a_conflict_and_an_api_token_is_api():
    with serving({"signed": COLLECTIONS["signed"]}, count=2) as [a, b]:
        b.stop()
        user(a, "ann").expect(201, "PUT /api/signed/a", {"text": "of ann"})
        a.stop()
        b.token = b.settings["node"]["http"]["token"] = "the-token-of-the-server"
        b.start_ready()
        b.ask("PUT", "/api/signed/a", {"text": "of a program"})
        bring_back([a, b], a)
        assert values(staff(a).get("/api/signed/a"), "text", "changed_by") == ("of a program", "api")
        assert [conflict["field"] for conflict in staff(a).get("/api/_conflicts").json] == ["text"]
