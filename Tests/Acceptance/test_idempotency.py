"""A request with an `Idempotency-Key` on nodes that have its first execution."""

import concurrent.futures
import json
import subprocess
import uuid

import pytest
from harness import files
from harness.clients import Client, Stream, cluster
from harness.nodes import PATIENCE_SECONDS, Node, await_equal, eventually, executable, run, start_cluster
from test_owners import moment
from test_reload import reload
from test_rights import ADMIN, FORM, batch, locations, serving, staff, user

SHOP = {
    "products": {"fields": {"name": "string", "price": "integer", "stock": "counter", "tags": "set"}, "history": "1d"},
    "sales": {"fields": {"note": "string", "count": "counter"}, "history": "1d", "ttl": "never"},
}
TEA = "/api/products/tea"
SELL = {"stock": {"$add": -2}}
SALE = batch(("POST /api/sales", {"note": "two teas"}), (f"PATCH {TEA}", SELL))
NOTES = {
    "fields": {"author": "string", "text": "string", "likes": "counter"},
    "owner": "author",
    "access": {"read": ["owner", "staff"], "create": ["owner", "form", "staff"], "update": ["owner", "staff"]},
}


def keyed(key=None):
    return {"Idempotency-Key": key or str(uuid.uuid4())}


def is_replay(answer):
    assert answer.headers.get("Idempotent-Replayed") in (None, "true")
    return "Idempotent-Replayed" in answer.headers


def stock(client):
    return client.get(TEA).json["stock"]


@pytest.fixture(scope="module")
def shared_pair():
    with cluster(2, {"collections": SHOP}) as nodes:
        yield nodes


@pytest.fixture
def pair(shared_pair):
    for name in SHOP:
        Client(shared_pair[0]).expect(200, f"POST /admin/collections/{name}/drop", {})
    Client(shared_pair[0]).expect(201, f"PUT {TEA}", {"name": "Tea", "stock": 100})
    await_equal(shared_pair)
    return shared_pair


@pytest.mark.parametrize(
    ("status", "request_line", "body"),
    [
        (201, "POST /api/sales", {"note": "a"}),
        (201, "POST /api/sales", {"id": "chosen"}),
        (201, "PUT /api/sales/new", {}),
        (201, "PATCH /api/sales/new?create=true", {"count": {"$add": 1}}),
        (200, f"PATCH {TEA}", SELL),
        (200, f"PATCH {TEA}", {}),
        (204, f"DELETE {TEA}", None),
        (200, "POST /api/_batch", SALE),
        (200, "POST /api/_batch", batch((f"DELETE {TEA}", None), (f"PUT {TEA}", {}), (f"PATCH {TEA}", SELL))),
        (200, f"POST {TEA}/undo", {"to": "1ms"}),
    ],
)
def test_a_repeat_gets_the_first_answer_on_each_node_and_writes_nothing(pair, status, request_line, body):
    key = keyed()
    first = Client(pair[0]).expect(status, request_line, body, key)
    assert not is_replay(first) and first.headers["Idempotency-Key"] == key["Idempotency-Key"]
    await_equal(pair)
    fingerprint = pair[0].info()["fingerprint"]
    for node in pair:
        again = Client(node).expect(status, request_line, body, key)
        assert is_replay(again) and again.headers["Location"] == first.headers["Location"]
        if "_batch" in request_line:
            shown = [[(r["status"], (r["body"] or {}).get("id")) for r in a.json["responses"]] for a in (first, again)]
            assert shown[0] == shown[1]
        else:
            assert (again.text, again.headers["ETag"]) == (first.text, first.headers["ETag"])
        assert node.info()["fingerprint"] == fingerprint


def test_parallel_repeats_count_once(pair):
    key = keyed()
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        answers = list(pool.map(lambda n: Client(pair[n % 2]).expect(200, "POST /api/_batch", SALE, key), range(32)))
    assert len({answer.json["responses"][0]["body"]["id"] for answer in answers}) == 1
    eventually("the stock is 98", lambda: [stock(Client(node)) for node in pair] == [98, 98])
    await_equal(pair)
    assert stock(Client(pair[0])) == 98 and len(Client(pair[1]).get("/api/sales").ids) == 1


def test_another_request_cannot_use_the_key(pair):
    client, key = Client(pair[0]), keyed()
    client.expect(200, f"PATCH {TEA}", SELL | {"price": 1}, key)
    for request_line, body in [
        (f"PATCH {TEA}", {"stock": {"$add": -3}, "price": 1}),
        (f"PATCH {TEA}?create=true", SELL | {"price": 1}),
        ("PATCH /api/products/mate", SELL | {"price": 1}),
        (f"DELETE {TEA}", None),
        ("POST /api/_batch", SALE),
        (f"POST {TEA}/undo", {"to": "1ms"}),
    ]:
        assert locations(client.expect(422, request_line, body, key)) == ["header.Idempotency-Key"]
    assert is_replay(client.expect(200, f"PATCH {TEA}?w=all", {"price": 1} | SELL, key))
    assert stock(client) == 98


def test_the_form_of_a_key(pair):
    client = Client(pair[0])
    for first, again in [("k", '"k"'), ('"' + "x" * 255 + '"', "x" * 255), ('a"\\', r'"a\"\\"')]:
        assert not is_replay(client.expect(200, f"PATCH {TEA}", SELL, keyed(first)))
        assert is_replay(client.expect(200, f"PATCH {TEA}", SELL, keyed(again)))
    for wrong in ["", '""', "x" * 256]:
        refusal = client.expect(422, f"PATCH {TEA}", SELL, {"Idempotency-Key": wrong})
        assert locations(refusal) == ["header.Idempotency-Key"]
    assert stock(client) == 94


def test_a_refused_request_uses_up_no_key(pair):
    client, key = Client(pair[0]), keyed()
    client.expect(404, "PATCH /api/products/mate", SELL, key)
    client.expect(422, f"PATCH {TEA}", {"stock": "many"}, key)
    client.expect(412, f"PATCH {TEA}", SELL, key | {"If-Match": '"0"'})
    client.expect(409, "POST /api/_batch", batch((f"PATCH {TEA}", SELL), ("POST /api/products", {"id": "tea"})), key)
    assert not is_replay(client.expect(200, f"PATCH {TEA}", SELL, key))
    assert stock(client) == 98


def test_a_repeat_undoes_nothing_that_has_followed(pair):
    client = Client(pair[0])
    create, update, delete, undo = keyed(), keyed(), keyed(), keyed()
    sale = client.expect(201, "POST /api/sales", {"note": "secret"}, create).json["id"]
    client.expect(204, f"DELETE /api/sales/{sale}")
    assert client.expect(201, "POST /api/sales", {"note": "secret"}, create).json == {"id": sale}
    assert client.get("/api/sales").ids == []

    condition = update | {"If-Match": client.get(TEA).headers["ETag"]}
    client.expect(200, f"PATCH {TEA}", {"price": 400}, condition)
    client.expect(200, f"PATCH {TEA}", {"price": 450})
    assert client.expect(200, f"PATCH {TEA}", {"price": 400}, condition).json["price"] == 450

    client.expect(204, f"DELETE {TEA}", None, delete)
    then = {"to": moment()}
    assert client.expect(200, f"POST {TEA}/undo", then, undo).json is None
    client.expect(201, f"PUT {TEA}", {"stock": 7})
    client.expect(204, f"DELETE {TEA}", None, delete)
    assert is_replay(client.expect(200, f"POST {TEA}/undo", then, undo))
    assert stock(client) == 7


def test_a_repeat_brings_back_no_record_whose_tombstone_is_collected(tmp_path):
    with Node(tmp_path, "node") as node:
        node.settings["collections"] = SHOP
        node.settings["node"]["database"] |= {"tombstone_retention": 10, "collection_interval": 1}
        start_cluster([node], executable())
        client, key = Client(node), keyed()
        sale = client.expect(201, "POST /api/sales", {}, key).json["id"]
        client.expect(204, f"DELETE /api/sales/{sale}")
        eventually("the tombstone is collected", lambda: node.info()["collection"]["tombstones"] == 0)
        assert is_replay(client.expect(201, "POST /api/sales", {}, key))
        node.stop()
        node.start_ready()
        assert is_replay(client.expect(201, "POST /api/sales", {}, key)) and client.get("/api/sales").ids == []


def test_ids_ascend_with_keys_of_version_7(pair):
    client, ids = Client(pair[0]), []
    for millisecond in range(0x0190_0000_0000, 0x0190_0000_0005):
        key = keyed(str(uuid.UUID(int=millisecond << 80 | 0x7000 << 64 | 2 << 62)))
        answer = client.expect(200, "POST /api/_batch", batch(*[("POST /api/sales", {})] * 3), key)
        ids += [response["body"]["id"] for response in answer.json["responses"]]
    assert client.get("/api/sales").ids == ids and {uuid.UUID(each).version for each in ids} == {7}


def test_the_largest_batch_has_a_receipt(pair):
    paths = [f"/api/sales/{number:04}{'%F0%9F%8D%B5' * 196}" for number in range(1_000)]
    large, key = batch(*[(f"PATCH {path}?create=true", {"count": {"$add": 1}}) for path in paths]), keyed()
    first = Client(pair[0]).expect(200, "POST /api/_batch", large, key)
    await_equal(pair)
    again = Client(pair[1]).expect(200, "POST /api/_batch", large, key)
    assert is_replay(again) and again.json == first.json


def test_a_receipt_has_no_text_and_shows_nowhere(pair):
    node, client = pair[0], Client(pair[0])
    count = node.info()["record_count"]
    with Stream(client, "/events/sales") as stream:
        sale = client.expect(201, "POST /api/sales", {"note": "a secret text"}, keyed("a secret key")).json["id"]
        stream.await_event(f"created {sale}")
    await_equal(pair)
    assert [each.info()["record_count"] for each in pair] == [count + 1] * 2
    select = "SELECT extern_id || hex(bytes) FROM acs_records WHERE extern_id GLOB 'acs_receipts/*'"
    receipts = files.query(node.database, select)
    assert receipts and not any(word in text for text in receipts for word in ["secret", b"secret".hex().upper()])
    shown = [client.get(path).text for path in ["/api", "/admin/collections", "/admin/export/sales", "/health/info"]]
    shown += [node.metrics(), run(executable(), "status", "--url", node.url)]
    assert not any("acs_receipts" in text or "acs_key" in text for text in shown)
    for path in ["/api/acs_receipts", "/admin/export/acs_receipts", "/admin/collections/acs_receipts/ids"]:
        assert client.send(f"GET {path}").status in (404, 422)


def test_a_refused_batch_writes_no_tombstone(pair):
    client = Client(pair[0])
    client.expect(201, "PUT /api/sales/cart?ttl=0.05", {})
    pair[1].stop()
    try:
        eventually("the cart expires", lambda: client.send("GET /api/sales/cart").status == 404)
        fingerprint = pair[0].info()["fingerprint"]
        for requests in [[("POST /api/sales", {})], []]:
            client.expect(404, "POST /api/_batch", batch(*requests, ("DELETE /api/sales/cart", None)))
            assert pair[0].info()["fingerprint"] == fingerprint
    finally:
        pair[1].start()
        pair[1].await_synced()


def test_a_repeat_waits_for_its_own_write_concern():
    with cluster(2, {"collections": SHOP}) as (node, peer):
        client, key = Client(node), keyed()
        client.expect(201, f"PUT {TEA}?w=all", {"stock": 100})
        peer.stop()
        client.expect(200, f"PATCH {TEA}", SELL, key)
        waiting = client.expect(202, f"PATCH {TEA}?w=all", SELL, key)
        assert is_replay(waiting) and waiting.headers["Sync-Replicas"] == "1"
        node.kill()
        for each in [node, peer]:
            each.start()
        for each in [node, peer]:
            each.await_synced()
        assert client.expect(200, f"PATCH {TEA}?w=all", SELL, key).headers["Sync-Replicas"] == "2"
        assert stock(Client(peer)) == 98


def test_a_key_belongs_to_its_caller():
    with serving({"notes": NOTES}, count=2) as nodes:
        key = keyed()
        callers = [lambda n: user(n, "ann"), lambda n: user(n, "bob"), staff, lambda n: Client(n, FORM)]
        ids = [caller(nodes[0]).expect(201, "POST /api/notes", {"text": "a"}, key).json["id"] for caller in callers]
        assert len(set(ids)) == len(callers)
        eventually("the peer has the notes", lambda: len(staff(nodes[1]).get("/api/notes").ids) == len(ids))
        again = [caller(nodes[1]).expect(201, "POST /api/notes", {"text": "a"}, key) for caller in callers]
        assert all(map(is_replay, again)) and [answer.json["id"] for answer in again] == ids
        assert user(nodes[1], "ann", "red").expect(201, "POST /api/notes", {"text": "a"}, key).json["id"] == ids[0]


def test_a_repeat_shows_only_what_the_caller_may_read_now():
    with serving({"notes": NOTES}) as [node]:
        for client in [user(node, "ann"), Client(node, FORM)]:
            key = keyed()
            note = client.expect(201, "POST /api/notes", {"text": "a"}, key).json["id"]
            client.expect(200, "POST /api/_batch", batch(("POST /api/notes", {})), other := keyed())
            for each in staff(node).get("/api/notes").ids:
                staff(node).expect(200, f"PATCH /api/notes/{each}", {"author": "bob", "text": "secret"})
            again = client.expect(201, "POST /api/notes", {"text": "a"}, key)
            assert again.json == {"id": note} and "ETag" not in again.headers
            assert "secret" not in client.expect(200, "POST /api/_batch", batch(("POST /api/notes", {})), other).text


def test_no_limit_and_no_new_rule_refuses_a_repeat():
    with serving({"notes": NOTES | {"limits": {"writes": "2/d", "records": 2}}}) as [node]:
        ann, single, many = user(node, "ann"), keyed(), keyed()
        requests = batch(("POST /api/notes", {"text": "long"}))
        ann.expect(201, "POST /api/notes", {}, single)
        ann.expect(200, "POST /api/_batch", requests, many)
        ann.expect(429, "POST /api/notes", {}, keyed())
        assert is_replay(ann.expect(201, "POST /api/notes", {}, single))
        assert is_replay(ann.expect(200, "POST /api/_batch", requests, many))
        node.settings["collections"]["notes"] = NOTES | {"fields": NOTES["fields"] | {"text": "integer"}}
        reload(node)
        assert is_replay(ann.expect(200, "POST /api/_batch", requests, many))


def test_one_user_leaves_a_bounded_number_of_receipts():
    with serving({"notes": NOTES}) as [node]:
        ann, path = user(node, "ann"), "/api/notes/ann:" + "%F0%9F%8D%B5" * 196
        ann.expect(201, f"PUT {path}", {})
        large = batch(*[(f"PATCH {path}", {})] * 900)
        statuses = [ann.send("POST /api/_batch", large, keyed(str(number))).status for number in range(37)]
        assert statuses == sorted(statuses) and (statuses[0], statuses[-1]) == (200, 429)
        assert "Retry-After" in ann.expect(429, "POST /api/_batch", large, keyed()).headers
        assert is_replay(ann.expect(200, "POST /api/_batch", large, keyed("0")))
        assert 429 in [ann.send("POST /api/_batch", large, keyed("0")).status for _ in range(20)]
        ann.expect(200, "POST /api/_batch", large)
        user(node, "bob").expect(201, "POST /api/notes", {}, keyed())
        Client(node, ADMIN).expect(201, "POST /api/notes", {}, keyed())


@pytest.mark.isolated
def test_a_full_disk_refuses_no_repeat(tmp_path):
    with Node(tmp_path, "node") as node, files.on_disk(node, 16):
        node.settings["collections"] = SHOP
        start_cluster([node], executable())
        client, key = Client(node), keyed()
        client.expect(201, f"PUT {TEA}", {"stock": 100})
        client.expect(200, f"PATCH {TEA}", SELL, key)
        files.leave_free(node, 0)
        eventually("the disk is full", lambda: node.info().get("disk_fault"))
        client.expect(507, f"PATCH {TEA}", SELL, keyed())
        assert is_replay(client.expect(200, f"PATCH {TEA}", SELL, key))


def test_the_command_records_takes_a_key(pair):
    def records(*words):
        command = [executable(), "records", *words, "--url", pair[0].url]
        return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS)

    client, put, remove = Client(pair[0]), ["--idempotency-key", "put-1"], ["--idempotency-key", "rm-1"]
    client.expect(204, f"DELETE {TEA}")
    assert records("put", "products", "tea", json.dumps({"stock": 5}), *put).returncode == 0
    client.expect(200, f"PATCH {TEA}", SELL)
    assert records("put", "products", "tea", json.dumps({"stock": 5}), *put).returncode == 0
    assert stock(client) == 3
    assert "another request" in records("put", "products", "tea", "{}", *put).stderr
    assert [records("rm", "products", "tea", *words).returncode for words in [remove, remove, []]] == [0, 0, 1]
    assert "one id" in records("rm", "products", "a", "b", *remove).stderr


def test_the_document_has_the_header_at_each_write(pair):
    paths = Client(pair[0]).get("/openapi.json").json["paths"]
    keyed_operations = {
        f"{method} {path}"
        for path, methods in paths.items()
        for method, operation in methods.items()
        if "Idempotency-Key" in json.dumps(operation.get("parameters", []))
    }
    record = "/api/sales/{id}"
    wanted = {"post /api/sales", f"put {record}", f"patch {record}", f"delete {record}", f"post {record}/undo"}
    assert keyed_operations == wanted | {each.replace("sales", "products") for each in wanted} | {"post /api/_batch"}
