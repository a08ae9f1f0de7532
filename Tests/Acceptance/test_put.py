"""A write does what its caller meant: a PUT changes only what differs, and no property of a body is ignored."""

import datetime
import json
import subprocess
import time
import uuid
from collections.abc import Iterator
from typing import Any

import pytest
from harness.clients import Client, Record
from harness.nodes import PATIENCE_SECONDS, Node, await_equal, executable
from test_conflicts import listed
from test_idempotency import is_replay, keyed
from test_idempotency_apart import alone, meet
from test_rights import ADMIN, FORM, LOGIN, batch, locations, serving, user, values

OPEN = {"read": ["staff"], "write": ["staff", "form"]}
PARTS = {
    "name": "string", "price": "number", "details": "json", "stock": "counter", "tags": "set",
    "status": {"type": "string", "default": "live"},
}
SIGNED = {
    "text": "string", "changed": {"type": "timestamp", "auto": "updated"},
    "changed_by": {"type": "string", "auto": "user"},
}
COLLECTIONS = {
    "parts": {"fields": PARTS, "access": OPEN},
    "bins": {"fields": {"code": "string", "stock": "counter"}, "key": ["code"], "access": OPEN},
    "notes": {"fields": SIGNED, "access": OPEN},
    "carts": {"fields": {"text": "string"}, "ttl": "30m", "access": OPEN},
    "offers": {"fields": {"text": "string"}, "ttl": "never", "access": OPEN},
    "drafts": {
        "fields": {"author": "string", "text": "string"}, "owner": "author", "ttl": "30m",
        "access": {"read": ["owner"], "write": ["owner"]},
    },
}
BOLT = {"name": "Bolt", "price": 3, "details": {"a": 1.5, "b": [1]}, "stock": 100, "tags": ["m8"]}
PAST, FUTURE = "2001-01-01T00:00:00.000Z", "2099-01-01T00:00:00.000Z"


@pytest.fixture(scope="module")
def pair() -> Iterator[list[Node]]:
    with serving(COLLECTIONS, count=2) as nodes:
        yield nodes


@pytest.fixture
def client(pair: list[Node]) -> Client:
    return Client(pair[0], ADMIN)


def new(collection: str) -> str:
    return f"/api/{collection}/{uuid.uuid4()}"


def sold(client: Client) -> tuple[str, Record]:
    """The path of a part, and the part as it was read before 20 of its 100 were sold."""
    path = new("parts")
    read = client.expect(201, f"PUT {path}", BOLT).json
    client.expect(200, f"PATCH {path}", {"stock": {"$add": -20}})
    return path, read


def later(seconds: int) -> str:
    moment = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def test_a_stale_put_beats_no_concurrent_change() -> None:
    with serving({"parts": {"fields": PARTS, "access": {"read": ["public"], "write": ["public"]}}}, count=2) as [a, b]:
        read = Client(a).expect(201, "PUT /api/parts/bolt?w=all", BOLT | {"name": None}).json
        a.stop()
        b.stop()
        with alone(a) as first:
            changes = {"name": "Bolt", "price": 4, "details": {"a": 2}, "stock": {"$add": -20}, "tags": ["m10"]}
            first.expect(200, "PATCH /api/parts/bolt", changes)
        with alone(b) as second:
            del read["name"]
            second.expect(200, "PUT /api/parts/bolt", read | {"status": "old", "details": {"b": [1.0], "a": 15e-1}})
        merged = meet(a, b)
        shown = values(merged.get("/api/parts/bolt"), *PARTS)
        assert shown == ("Bolt", 4, {"a": 2, "b": [1]}, 80, ["m10"], "old")
        assert listed(Client(a, ADMIN)) == listed(Client(b, ADMIN)) == []


def test_an_equal_put_keeps_the_version_and_waits_for_its_concern(pair: list[Node], client: Client) -> None:
    path = new("parts")
    first = client.expect(201, f"PUT {path}", BOLT)
    again = client.expect(200, f"PUT {path}?w=all", BOLT)
    assert (again.headers["ETag"], again.headers["Sync-Replicas"]) == (first.headers["ETag"], "2")
    other = Client(pair[1], ADMIN).expect(200, f"GET {path}", None, {"Sync-Token": again.headers["Sync-Token"]})
    assert other.json == first.json
    # Both numbers read as one double.
    for serial in [2**70, 2**70 + 1]:
        assert client.expect(200, f"PUT {path}", BOLT | {"details": [serial]}).json["details"] == [serial]


@pytest.mark.parametrize("stock", [100, 0, None])
def test_a_put_changes_a_counter_only_with_if_match(client: Client, stock: int | None) -> None:
    path, read = sold(client)
    body = read | {"name": "Screw", "stock": stock}
    detail = client.expect(428, f"PUT {path}", body).json["detail"]
    assert all(word in detail for word in ["stock", "leave it out", "If-Match", "PATCH"])
    client.expect(428, f"PUT {path}", body, {"If-None-Match": '"0"'})
    client.expect(412, f"PUT {path}", body, {"If-Match": '"0"'})
    both = batch((f"PUT {new('parts')}", {}), (f"PUT {path}", body))
    assert client.expect(428, "POST /api/_batch", both).json["index"] == 1
    now = client.get(path)
    assert values(now, "name", "stock") == ("Bolt", 80)
    both["requests"][1]["headers"] = {"If-Match": now.headers["ETag"]}
    client.expect(200, "POST /api/_batch", both)
    assert values(client.get(path), "name", "stock") == ("Screw", stock or 0)


def test_the_other_ways_out(client: Client) -> None:
    path, _ = sold(client)
    assert client.expect(200, f"PUT {path}", {"name": "Screw"}).json["stock"] == 80
    assert client.expect(200, f"PUT {path}", {"stock": 80}).json["name"] is None
    assert client.expect(200, f"PUT {path}", {"stock": 7}, {"If-Match": "*"}).json["stock"] == 7
    assert client.expect(200, f"PATCH {path}", {"stock": 0}).json["stock"] == 0
    client.expect(200, f"PUT {path}", {"stock": None})


def test_a_record_with_a_key_has_the_same_rule(client: Client) -> None:
    made = client.expect(201, "POST /api/bins", {"code": "a", "stock": 5})
    client.expect(428, f"PUT {made.headers['Location']}", made.json | {"stock": 6})
    client.expect(200, f"PUT {made.headers['Location']}", made.json)


def test_the_repeat_of_a_creating_put_is_replayed(pair: list[Node], client: Client) -> None:
    path, key = new("parts"), keyed()
    client.expect(201, f"PUT {path}", BOLT, key)
    client.expect(200, f"PATCH {path}", {"stock": {"$add": -20}})
    await_equal(pair)
    repeat = Client(pair[1], ADMIN).expect(201, f"PUT {path}", BOLT, key)
    assert is_replay(repeat) and repeat.json["stock"] == 80


def test_a_writer_who_may_not_read_finds_no_value_by_trying(pair: list[Node], client: Client) -> None:
    def tried(request: str, body: Record) -> tuple[Any, ...]:
        answer = Client(pair[0], FORM).send(request, body)
        return answer.status, answer.text.replace(json.dumps(next(iter(body.values()))), ""), answer.headers.keys()

    (part, read), cart, note = sold(client), new("carts"), new("notes")
    end = client.expect(201, f"PUT {cart}", {}).json["expires_at"]
    client.expect(201, f"PUT {note}", {})
    for status, path, name, right, wrong in [
        (428, part, "stock", 80, 81), (200, part, "name", "Bolt", "Nut"),
        (422, part, "created_at", read["created_at"], PAST), (422, cart, "expires_at", end, PAST),
        (422, cart, "expires_at", end, FUTURE), (422, note, "changed_by", "admin", "ann"),
    ]:
        client.expect(200, f"PUT {part}", {"name": "Bolt"})
        answers = [tried(f"PUT {path}", {name: value}) for value in [right, wrong]]
        assert answers[0] == answers[1] and answers[0][0] == status, name


@pytest.mark.parametrize("method", ["PUT", "PATCH"])
def test_an_equal_end_is_never_shortened(client: Client, method: str) -> None:
    for collection, ttl in [("carts", "30d"), ("carts", "90s"), ("carts", "never"), ("offers", "1h")]:
        path = new(collection)
        read = client.expect(201, f"PUT {path}?ttl={ttl}", {}).json
        for text in ["edited", "edited again"]:
            assert client.expect(200, f"{method} {path}", read | {"text": text}).json == read | {"text": text}
        assert later(200) < client.expect(200, f"{method} {path}?ttl=5m", read).json["expires_at"] < later(301)


def test_a_put_renews_a_declared_life(client: Client) -> None:
    path = new("carts")
    first = read = client.expect(201, f"PUT {path}", {}).json
    for repeats_end in [True, True, False]:
        time.sleep(0.005)
        before, read = read, client.expect(200, f"PUT {path}", read if repeats_end else {}).json
        assert read["expires_at"] > before["expires_at"]
    assert locations(client.expect(422, f"PUT {path}", first)) == ["body.expires_at"]


@pytest.mark.parametrize("request_line", ["PUT {}", "PATCH {}?create=true"])
def test_another_end_is_obeyed_or_refused(client: Client, request_line: str) -> None:
    path = new("carts")
    write = request_line.format(path)
    for end in [PAST, None]:
        assert "?ttl" in client.expect(422, write, {"expires_at": end}).text
    for status, end in [(201, later(60)), (200, later(120)), (200, FUTURE)]:
        read = client.expect(status, write, {"expires_at": end}).json
        assert read["expires_at"] == client.expect(200, write, read).json["expires_at"] == end
    for end in [later(3_600), PAST, None]:
        assert locations(client.expect(422, write, {"expires_at": end})) == ["body.expires_at"]
    client.expect(422, f"PATCH {path}?ttl=1h", {"expires_at": "2100-01-01"})
    client.expect(422, "POST /api/carts", {"expires_at": FUTURE})
    answer = client.expect(422, "POST /api/_batch", batch((write, {"expires_at": PAST})))
    assert locations(answer) == ["body.requests[0].body.expires_at"]
    assert client.get(path).json["expires_at"] == FUTURE


def test_a_copy_keeps_its_times_and_goes_on_renewing(client: Client) -> None:
    read = client.expect(201, f"PUT {new('carts')}", {}).json | {"id": "copy"}
    time.sleep(0.005)
    assert client.expect(201, "PUT /api/carts/copy", read).json == read
    assert client.expect(200, "PUT /api/carts/copy", read).json["expires_at"] > read["expires_at"]


def test_a_user_sends_its_record_back_and_chooses_no_end_by_it(pair: list[Node]) -> None:
    ann = user(pair[0], "ann")
    ann.expect(422, "PUT /api/drafts/ann:a", {"expires_at": FUTURE})
    read = ann.expect(201, "PUT /api/drafts/ann:a?ttl=1h", {}).json
    assert ann.expect(200, "PUT /api/drafts/ann:a", read | {"text": "a"}).json == read | {"text": "a"}
    ann.expect(422, "PUT /api/drafts/ann:a", read | {"expires_at": FUTURE})


def test_a_post_with_a_time_is_told_the_other_way(pair: list[Node]) -> None:
    for name, way in [("created_at", "by PUT"), ("expires_at", "by ?ttl")]:
        [fault] = user(pair[0], "ann").expect(422, "POST /api/drafts", {name: FUTURE}).json["errors"]
        assert fault["location"] == f"body.{name}" and way in fault["message"]


@pytest.mark.parametrize("method", ["PUT", "PATCH"])
def test_what_the_node_sets_takes_no_other_value(pair: list[Node], client: Client, method: str) -> None:
    path = new("notes")
    read = client.expect(201, f"PUT {path}", {}).json
    wrong: Record = {"created_at": PAST, "changed": PAST, "changed_by": "ann"}
    assert locations(client.expect(422, f"{method} {path}", wrong)) == [f"body.{name}" for name in wrong]
    for body in [{"id": "other"}, {"changed": FUTURE}, {"_stored": {"hidden": {"size": 5}}}]:
        client.expect(422, f"{method} {path}", body)
    for stored in [{"text": "a"}, {"text": "a", "check": "0"}, {"nulls": ["text"]}, "table", 5]:
        for target in [path, new("notes")]:
            assert locations(client.expect(422, f"{method} {target}", {"_stored": stored})) == ["body._stored"]
    for name in ["changed", "changed_by"]:
        client.expect(422, "POST /api/notes", {name: wrong[name]})
        client.expect(422, f"PATCH {path}", {name: None})
    assert client.get(path).json == read
    # The second write has the time of an earlier version.
    for writer, name in [(client, "admin"), (Client(pair[0], LOGIN.token("eve", "staff")), "eve")]:
        time.sleep(0.005)
        written = writer.expect(200, f"{method} {path}", read).json
        assert written["changed"] > read["changed"] and written["changed_by"] == name


def test_a_delete_in_a_batch_takes_no_body(client: Client) -> None:
    path, _ = sold(client)
    client.expect(422, "POST /api/_batch", batch((f"DELETE {path}", {"stock": 0})))
    client.expect(200, "POST /api/_batch", batch((f"DELETE {path}", {})))


def test_a_key_is_printable_ascii(client: Client) -> None:
    for key in ["S\xfcd-1", "Süd".encode().decode("latin-1"), "a\tb", '"\xf6"', "a" * 256]:
        answer = client.expect(422, "POST /api/parts", {}, keyed(key))
        assert locations(answer) == ["header.Idempotency-Key"] and "printable ASCII" in answer.text
    for key in ["a b!~", "a" * 255]:
        client.expect(201, "POST /api/parts", {}, keyed(key))


@pytest.mark.parametrize("claim", ["client_id", "azp"])
def test_the_keys_of_a_jwt_without_sub_belong_to_its_client(pair: list[Node], claim: str) -> None:
    def sell(till: str, role: str, seconds: int) -> str:
        token = LOGIN.token(None, role, exp=int(time.time()) + seconds, **{claim: f"{claim}-{till}"})
        return str(Client(pair[0], token).expect(201, "POST /api/parts", {}, keyed("1")).json["id"])

    first = sell("north", "staff", 100)
    assert sell("north", "staff", 200) == first
    assert len({first, sell("south", "staff", 100), sell("north", "form", 100)}) == 3


def test_the_commands_set_a_counter_by_patch(pair: list[Node], client: Client, tmp_path: Any) -> None:
    def records(verb: str) -> subprocess.CompletedProcess[str]:
        options = ["--url", pair[0].url, "--token-file", str(tmp_path / "token")]
        command = [executable(), "records", verb, "parts", read["id"], '{"stock": 5}', *options]
        return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS)

    path, read = sold(client)
    (tmp_path / "token").touch(0o600)
    (tmp_path / "token").write_text(ADMIN)
    refused = records("put")
    assert refused.returncode == 1 and "records patch" in refused.stderr and "stock" in refused.stderr
    assert records("patch").returncode == 0
    assert values(client.get(path), "name", "stock") == ("Bolt", 5)


def test_the_document_has_428_where_there_is_a_counter(client: Client) -> None:
    paths = client.get("/openapi.json").json["paths"]
    assert "428" in paths["/api/parts/{id}"]["put"]["responses"]
    assert "428" in paths["/api/_batch"]["post"]["responses"]
    assert "428" not in paths["/api/carts/{id}"]["put"]["responses"]
