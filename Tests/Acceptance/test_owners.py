"""Tries every route of /openapi.json as nobody, an owner, another owner and a role, with tokens that PyJWT makes. Then
looks for the records of other owners in each kind of answer, and lets a key server on 127.0.0.1 rotate, hang and stop.
"""

import base64
import concurrent.futures
import contextlib
import csv
import datetime
import hmac
import http.server
import json
import os
import pathlib
import signal
import threading
import time
from collections.abc import Iterator
from typing import Any

import jwt
import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from harness.clients import Client, Record, Stream, cluster, same
from harness.nodes import Node, await_equal, await_settled, eventually, executable, require, run
from harness.ports import free_port

CURVES = {"ES256": ec.SECP256R1(), "ES384": ec.SECP384R1(), "ES512": ec.SECP521R1()}
ALGORITHMS = ["HS256", "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", *CURVES, "EdDSA"]
CLAIMS = {"issuer": "https://login.example", "audience": "shop", "roles_claim": "realm.roles"}
DECLARATIONS: Record = {
    "collections": {
        "notes": {
            "fields": {"author": {"type": "string", "required": True}, "text": "string", "size": "integer"},
            "owner": "author", "history": "1h", "access": {"read": ["owner", "office"], "write": ["owner", "office"]},
        },
        "news": {"fields": {"text": "string"}, "access": {"read": ["authenticated"], "write": ["office"]}},
    },
    "views": {
        "sizes": {
            "sql": "SELECT author AS id, author, sum(size) AS size FROM notes GROUP BY author",
            "owner": "author", "access": {"read": ["owner", "office"]},
        },
    },
}

# For each route: the body, and the statuses for nobody, the owner ann, the owner bob, and the role office.
# `{id}` is a record of ann.
OPEN, CLOSED, ADMIN = (200, 200, 200, 200), (401, 403, 403, 403), (401, 401, 401, 401)
LISTED, OWN = (401, 200, 200, 200), (401, 200, 404, 200)
ROUTES: dict[str, tuple[object, tuple[int, int, int, int]]] = {
    "GET /health/live": (None, OPEN),
    "GET /health/ready": (None, OPEN),
    "GET /health/info": (None, CLOSED),
    "GET /health/rates": (None, CLOSED),
    "GET /events": (None, CLOSED),
    "GET /todos": (None, CLOSED),
    "POST /todos": ({}, CLOSED),
    "GET /todos/{id}": (None, CLOSED),
    "PUT /todos/{id}": ({}, CLOSED),
    "DELETE /todos/{id}": (None, CLOSED),
    "GET /todos/by-extern-id/{extern_id}": (None, CLOSED),
    "PUT /todos/by-extern-id/{extern_id}": ({}, CLOSED),
    "DELETE /todos/by-extern-id/{extern_id}": (None, CLOSED),
    "GET /api": (None, LISTED),
    "POST /api/_batch": ({"requests": [{"method": "DELETE", "url": "/api/notes/ann:a"}]}, OWN),
    "GET /api/_changes": (None, (401, 422, 422, 422)),
    "GET /api/_history": (None, (401, 422, 422, 422)),
    "GET /api/_conflicts": (None, LISTED),
    "POST /api/_conflicts/dismiss": ({"collection": "notes", "id": "ann:a"}, (401, 204, 404, 204)),
    "GET /api/notes": (None, LISTED),
    "POST /api/notes": ({"author": "ann"}, (401, 201, 403, 201)),
    "GET /api/notes/{id}": (None, OWN),
    "PUT /api/notes/{id}": ({"author": "ann"}, (401, 200, 403, 200)),
    "PATCH /api/notes/{id}": ({"text": "changed"}, OWN),
    "DELETE /api/notes/{id}": (None, (401, 204, 404, 204)),
    "GET /api/notes/{id}/history": (None, OWN),
    "POST /api/notes/{id}/undo": ({"to": "NOW"}, OWN),
    "GET /events/notes": (None, LISTED),
    "GET /api/news": (None, LISTED),
    "POST /api/news": ({}, (401, 403, 403, 201)),
    "GET /api/news/{id}": (None, LISTED),
    "PUT /api/news/{id}": ({}, (401, 403, 403, 200)),
    "PATCH /api/news/{id}": ({}, (401, 403, 403, 200)),
    "DELETE /api/news/{id}": (None, (401, 403, 403, 204)),
    "GET /events/news": (None, LISTED),
    "GET /api/sizes": (None, LISTED),
    "GET /api/sizes/{id}": (None, OWN),
    "POST /admin/backup": (None, ADMIN),
    "GET /admin/export": (None, ADMIN),
    "GET /admin/export/{collection}": (None, ADMIN),
    "POST /admin/export/{collection}": ({}, ADMIN),
    "POST /admin/import": ({}, ADMIN),
    "POST /admin/import/{collection}": ({}, ADMIN),
    "GET /admin/collections": (None, ADMIN),
    "GET /admin/collections/{collection}/ids": (None, ADMIN),
    "POST /admin/collections/{collection}/undo": ({}, ADMIN),
    "POST /admin/collections/{collection}/compact": ({}, ADMIN),
    "POST /admin/collections/{collection}/migrate": ({}, ADMIN),
    "POST /admin/collections/{collection}/drop": ({}, ADMIN),
    "GET /admin/declarations": (None, ADMIN),
    "PUT /admin/declarations": ({}, ADMIN),
    "GET /admin/rescued": (None, ADMIN),
    "POST /admin/rescued/restore": ({}, ADMIN),
    "POST /admin/rescued/drop": ({}, ADMIN),
    "POST /admin/leave": (None, ADMIN),
    "POST /admin/evict": ({}, ADMIN),
    "GET /admin/keys": (None, ADMIN),
    "POST /admin/keys/add": ({}, ADMIN),
    "POST /admin/keys/use": ({}, ADMIN),
    "POST /admin/keys/remove": ({}, ADMIN),
}


class Login:
    """A login service with one key."""

    def __init__(self, algorithm: str, kid: str = "first") -> None:
        self.algorithm, self.kid = algorithm, kid
        self.key: Any = os.urandom(24).hex()
        if algorithm in CURVES:
            self.key = ec.generate_private_key(CURVES[algorithm])
        elif algorithm == "EdDSA":
            self.key = ed25519.Ed25519PrivateKey.generate()
        elif algorithm != "HS256":
            self.key = rsa.generate_private_key(65537, 2048)

    def token(self, subject: str | None, *roles: str, **changes: object) -> str:
        """A claim that is `None` is left out."""
        claims = {"iss": CLAIMS["issuer"], "aud": CLAIMS["audience"], "exp": int(time.time()) + 3_600, "sub": subject}
        claims = {name: value for name, value in (claims | changes).items() if value is not None}
        return str(jwt.encode(claims | {"realm": {"roles": roles}}, self.key, self.algorithm, {"kid": self.kid}))

    def key_set(self) -> str:
        key = jwt.get_algorithm_by_name(self.algorithm).to_jwk(self.key.public_key(), as_dict=True)
        # An RSA key that names no algorithm is one of RS256.
        if key["kty"] == "RSA" and self.algorithm != "RS256":
            key["alg"] = self.algorithm
        return json.dumps({"keys": [key | {"kid": self.kid}]})

    def settings(self, folder: pathlib.Path) -> Record:
        is_secret = self.algorithm == "HS256"
        (folder / "keys").write_text(self.key + "\n" if is_secret else self.key_set())
        return {"token": None, "jwt": CLAIMS | {"secret_file" if is_secret else "jwks_file": str(folder / "keys")}}

    def invalid_tokens(self) -> dict[str, str]:
        """Each would have the role office."""
        head, claims, _ = self.token("ann", "office").split(".")
        tokens = {
            "expired": self.token("ann", "office", exp=int(time.time()) - 1),
            "without an end": self.token("ann", "office", exp=None),
            "not valid yet": self.token("ann", "office", nbf=int(time.time()) + 600),
            "of another audience": self.token("ann", "office", aud=["bank"]),
            "without an audience": self.token("ann", "office", aud=None),
            "of another issuer": self.token("ann", "office", iss="https://other.example"),
            "of a wrong key": Login(self.algorithm).token("ann", "office"),
            "of another algorithm": Login("RS256" if self.algorithm == "ES256" else "ES256").token("ann", "office"),
            "unsigned": jwt.encode(jwt.decode(f"{head}.{claims}.", options={"verify_signature": False}), "", "none"),
            "without its signature": f"{head}.{claims}.",
            "with other claims": f"{head}.{claims}.{self.token('ann').split('.')[2]}",
        }
        if self.algorithm != "HS256":
            # PyJWT refuses to take a public key for a secret.
            form = (serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
            signed = f"{Login('HS256').token('ann').split('.')[0]}.{claims}"
            signature = hmac.digest(self.key.public_key().public_bytes(*form), signed.encode(), "sha256")
            tokens["signed with the public key"] = f"{signed}.{base64.urlsafe_b64encode(signature).decode().strip('=')}"
        return tokens


def moment() -> str:
    """A time between all earlier writes and all later ones."""
    time.sleep(0.005)
    now = datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")
    time.sleep(0.005)
    return now


def try_routes(login: Login, tokens: Record) -> list[str]:
    with cluster(1, DECLARATIONS, login.settings) as [node]:
        node.stop()
        node.settings["node"]["http"] |= tokens
        node.start_ready()
        operator = Client(node, tokens["token"])
        paths = operator.get("/openapi.json").json["paths"]
        described = {f"{method.upper()} {path}" for path, operations in paths.items() for method in operations}
        same(sorted(described ^ set(ROUTES)), [], "the routes that only the description or only the table has")
        office = Client(node, login.token(None, "office"))
        callers = [("nobody", None, 0), ("ann", login.token("ann"), 1), ("bob", login.token("bob"), 2)]
        callers += [("office", login.token("eve", "office"), 3)]
        callers += [(f"a token {name}", token, 0) for name, token in login.invalid_tokens().items()]
        failures = []
        for route, (body, statuses) in ROUTES.items():
            request = route.format(id="ann" if "sizes" in route else "ann:a", extern_id="a", collection="notes")
            for name, token, column in callers:
                if column > 0 and ("/api" in route or "/events/" in route):
                    office.send("PUT /api/notes/ann:a", {"author": "ann", "text": "mine"})
                    office.send("PUT /api/news/ann:a", {})
                client = Client(node, token)
                # Nobody must not become the operator at `/admin`.
                client.admin_headers = lambda _: {}
                answer = client.send(request, {"to": moment()} if body == {"to": "NOW"} else body)
                if route == "GET /events/notes" and answer.status == 200:
                    # `send` reads only the head of a stream.
                    with Stream(Client(node, token), "/events/notes?snapshot=true") as stream:
                        answer.text = json.dumps(stream.events)
                    require(name == "bob" or "mine" in answer.text, f"the stream of {name} lacks ann's record")
                is_leak = name == "bob" and "mine" in answer.text
                if answer.status != statuses[column] or is_leak:
                    failures.append(f"{login.algorithm}: {request} by {name} got {answer.status}: {answer.text:.200}")
        return failures


@pytest.mark.parametrize("algorithm", ALGORITHMS)
def test_an_algorithm_accepts_a_good_token_and_refuses_that_of_a_wrong_key(algorithm: str) -> None:
    login = Login(algorithm)
    with cluster(1, DECLARATIONS, login.settings) as [node]:
        record = Client(node, login.token("ann")).expect(201, "PUT /api/notes/ann:a", {}).json
        same(record["author"], "ann", "the owner")
        refusal = Client(node, Login(algorithm).token("ann")).expect(401, "GET /api/notes/ann:a").text
        require("signature" in refusal, f"the token is refused for another reason: {refusal}")


@pytest.mark.parametrize(("algorithm", "has_admin_token"), [("RS256", True), ("ES256", False), ("HS256", True)])
def test_every_route_judges_its_caller(algorithm: str, has_admin_token: bool) -> None:
    server, admin = {"token": "the-token-of-the-server"}, {"admin_token": "the-token-of-the-operator"}
    failures = try_routes(Login(algorithm), server | admin if has_admin_token else server)
    require(not failures, f"{len(failures)} answers differ from the table\n" + "\n".join(failures[:20]))


@contextlib.contextmanager
def shop(count: int = 1) -> Iterator[tuple[list[Node], Login, Client, Client, Client]]:
    """Gives the nodes, their login service, and clients of the first node for ann, bob and the office."""
    login = Login("ES256")
    with cluster(count, DECLARATIONS, login.settings) as nodes:
        ann, bob, office = (Client(nodes[0], login.token(*each)) for each in [["ann"], ["bob"], ["eve", "office"]])
        ann.expect(201, "PUT /api/notes/ann:a", {"text": "green tea", "size": 1})
        ann.expect(201, "POST /api/notes", {"id": "ann:b", "text": "mate", "size": 2})
        bob.expect(201, "PATCH /api/notes/bob:a?create=true", {"text": "black tea", "size": 40})
        yield nodes, login, ann, bob, office


def test_lists_have_only_own_records() -> None:
    with shop() as ([node], login, ann, bob, office):
        for query, ids in {
            "": ["ann:a", "ann:b"], "q=tea": ["ann:a"], "author=bob": [], "author=bob&author=ann&size=2": ["ann:b"],
            "id:in=bob:a,ann:a": ["ann:a"], "sort=-size&offset=1": ["ann:a"], "size:gt=2&fields=text": [],
        }.items():
            same(ann.get(f"/api/notes?{query}").ids, ids, f"ann's list with {query}")
        same(office.get("/api/notes").ids, ["ann:a", "ann:b", "bob:a"], "the list of the office")
        first = ann.get("/api/notes?limit=1&count=true&sort=size")
        same(first.headers["X-Total-Count"], "2", "ann's count")
        same(bob.get(str(first.next)).ids, ["bob:a"], "ann's next page with bob's token")
        same(ann.get("/api/notes?total=count,max:size").json, [{"count": 2, "max_size": 2}], "ann's totals")
        same(ann.get("/api/notes?group=author").json, [{"author": "ann", "count": 2}], "ann's groups")
        for client, count in [(ann, 2), (bob, 1), (office, 3)]:
            same(client.get("/api").json[0]["count"], count, "the count in /api")
        table = ann.expect(200, "GET /api/notes?fields=author", headers={"Accept": "text/csv"}).text
        rows = list(csv.reader(table.removeprefix("\ufeff").splitlines()))
        same(rows, [["id", "author"], ["ann:a", "ann"], ["ann:b", "ann"]], "ann's table")
        bob.expect(200, "GET /api/notes", headers={"If-None-Match": ann.get("/api/notes").headers["ETag"]})

        same(ann.get("/api/sizes").json, [{"id": "ann", "author": "ann", "size": 3}], "ann's view")
        same(bob.get("/api/sizes?total=sum:size").json, [{"sum_size": 40}], "bob's totals of the view")
        same(office.get("/api/sizes").ids, ["ann", "bob"], "the view of the office")
        for subject in ["ANN", "an", "ann' OR '1'='1", "%"]:
            for path in ["/api/notes", "/api/sizes"]:
                same(Client(node, login.token(subject)).get(path).json, [], f"{path} of {subject}")
        nameless = Client(node, login.token(None, "owner"))
        nameless.expect(403, "GET /api/notes")
        nameless.expect(200, "GET /api/news")
        for client in [ann, office]:
            client.expect(401, "GET /admin/export/notes")
            client.expect(401, "POST /admin/backup")

        token = node.log.with_name("token")
        token.write_text(login.token("bob") + "\n")
        lines = run(executable(), "records", "list", "notes", "--json", "--url", node.url, "--token-file", token)
        same([json.loads(line)["id"] for line in lines.splitlines()], ["bob:a"], "the list of the command")


def test_a_record_of_another_owner_is_like_a_missing_one() -> None:
    with shop() as (_, _, ann, bob, office):
        before, tag = office.get("/api/notes").json, bob.get("/api/notes/bob:a").headers["ETag"]
        attempts: list[tuple[str, object, dict[str, str]]] = [
            ("GET /api/notes/{}", None, {}),
            ("GET /api/notes/{}", None, {"If-None-Match": tag}),
            ("PUT /api/notes/{}", {}, {}),
            ("PUT /api/notes/{}", {}, {"If-None-Match": "*"}),
            ("PUT /api/notes/{}", {"size": "wrong"}, {}),
            ("PATCH /api/notes/{}", {"size": 40}, {"If-Match": tag}),
            ("PATCH /api/notes/{}", {"author": "ann"}, {}),
            ("PATCH /api/notes/{}?create=true", {}, {}),
            ("DELETE /api/notes/{}", None, {"If-Match": "*"}),
            ("GET /api/notes/{}/history", None, {}),
            ("POST /api/notes/{}/undo", {"to": moment()}, {}),
            ("POST /api/notes/{}/undo", {"to": "10m"}, {}),
        ]
        for request, body, headers in attempts:
            status = 422 if body == {"size": "wrong"} else 404
            other, missing = (ann.expect(status, request.format(key), body, headers) for key in ["bob:a", "bob:z"])
            same(other.json, missing.json, f"the answer to {request}")
        own = {"method": "PATCH", "url": "/api/notes/ann:a", "body": {"text": "changed"}}
        for status, method, url, body in [
            (404, "PUT", "/api/notes/bob:a", {}), (404, "PATCH", "/api/notes/bob:a", {}),
            (404, "DELETE", "/api/notes/bob:a", {}), (422, "POST", "/api/notes", {"id": "bob:a"}),
            (403, "PATCH", "/api/notes/ann:b", {"author": "bob"}), (403, "POST", "/api/news", {}),
            (405, "POST", "/api/sizes", {}),
        ]:
            batch = {"requests": [own, {"method": method, "url": url, "body": body}]}
            same(ann.expect(status, "POST /api/_batch", batch).json["index"], 1, "the failed request")
        same(office.get("/api/notes").json, before, "the records")


def test_owners_never_create_the_same_id() -> None:
    with shop() as ([node], login, ann, _, office):
        made = ann.expect(201, "POST /api/notes", {}).json
        require(made["author"] == "ann" and ":" not in made["id"], f"a new record is {made}")
        same(ann.expect(200, f"PUT /api/notes/{made['id']}", {"text": "new"}).json["author"], "ann", "the owner")
        for key in ["c", "ann", "ann:", "ann:x:c", "anne:c", "bob:a", "bob:c"]:
            ann.expect(422, "POST /api/notes", {"id": key})
            ann.expect(404, f"PUT /api/notes/{key}", {})
        Client(node, login.token("ann:x")).expect(201, "PUT /api/notes/ann:x:c", {})
        ann.expect(409, "POST /api/notes", {"id": "ann:a"})
        for author in ["bob", "", None]:
            ann.expect(403, "PATCH /api/notes/ann:a", {"author": author})
        same(office.expect(201, "POST /api/notes", {}).json["author"], "eve", "the owner of a wider role's record")
        Client(node, login.token(None, "office")).expect(422, "POST /api/notes", {})
        office.expect(201, "PUT /api/notes/ann:taken", {"author": "bob", "text": "secret"})
        require("secret" not in ann.expect(404, "POST /api/notes", {"id": "ann:taken"}).text, "the record shows")
        ann.expect(404, "PUT /api/notes/ann:taken", {})


def test_streams_have_only_own_records() -> None:
    with shop(2) as (nodes, login, ann, bob, office):
        await_settled(nodes)
        far = Client(nodes[1], login.token("bob"))
        with Stream(ann, "/events/notes?snapshot=true") as anns, Stream(far, "/events/notes?q=TEA") as bobs:
            bob.expect(200, "PATCH /api/notes/bob:a?w=all", {"text": "coffee"})
            ann.expect(200, "PATCH /api/notes/ann:a?w=all", {"size": 3})
            office.expect(200, "PATCH /api/notes/ann:a?w=all", {"author": "bob", "text": "secret tea"})
            bob.expect(204, "DELETE /api/notes/ann:a?w=all")
            ann.expect(204, "DELETE /api/notes/ann:b")
            anns.await_event("deleted ann:b")
            bobs.await_event("deleted ann:a")
            snapshot = ["reset", "created ann:a", "created ann:b", "ready"]
            same(anns.summary, [*snapshot, "updated ann:a", "deleted ann:a", "deleted ann:b"], "ann's events")
            same(anns.events[5][1], anns.events[4][1], "the record that was given away")
            same(bobs.summary, ["ready", "left bob:a", "created ann:a", "deleted ann:a"], "bob's events")


def test_a_stream_ends_with_its_token() -> None:
    with shop() as ([node], login, ann, _, _):
        end = int(time.time()) + 10
        brief = Client(node, login.token("ann", exp=end))
        with Stream(brief, "/events/notes") as stream:
            ann.expect(204, "DELETE /api/notes/ann:a")
            stream.await_event("deleted ann:a")
            eventually("the token expires", lambda: time.time() > end)
            brief.expect(401, "GET /api/notes")
            ann.expect(204, "DELETE /api/notes/ann:b")
            stream.await_end()
            same(stream.summary, ["ready", "deleted ann:a"], "the events")


def test_the_history_begins_with_the_owner() -> None:
    with shop() as (_, _, ann, bob, office):
        anns = moment()
        office.expect(200, "PATCH /api/notes/ann:a", {"author": "bob", "text": "given"})
        bobs = moment()
        bob.expect(204, "DELETE /api/notes/ann:a")
        for client, texts in [(bob, [None, "given"]), (office, [None, "given", "green tea"])]:
            versions = client.get("/api/notes/ann:a/history").json
            same([each["record"] and each["record"]["text"] for each in versions], texts, "the versions")
        path: str | None = "/api/notes/ann:a/history?limit=1"
        while path:
            page = bob.get(path)
            require("green" not in page.text, f"{path} shows ann's version")
            path = page.next
        ann.expect(404, "GET /api/notes/ann:a/history")
        ann.expect(404, "POST /api/notes/ann:a/undo", {"to": anns})
        require("green" not in bob.expect(403, "POST /api/notes/ann:a/undo", {"to": anns}).text, "the version shows")
        same(bob.expect(200, "POST /api/notes/ann:a/undo", {"to": bobs}).json["text"], "given", "the text")


def test_conflicts_are_only_those_of_own_records() -> None:
    with shop(2) as (nodes, login, ann, bob, office):
        await_equal(nodes)
        for node in nodes:
            node.kill()
        for node in nodes:
            node.settings["cluster"]["seeds"] = []
            node.start()
            node.await_state("ready")
            for key in ["ann:a", "ann:b", "bob:a"]:
                Client(node, login.token(key[:3])).expect(200, f"PATCH /api/notes/{key}", {"text": node.name})
            node.kill()
        for node in nodes:
            node.settings["cluster"]["seeds"] = [nodes[0].address]
            node.start()
        await_settled(nodes)
        same(sorted(office.get("/api/_conflicts").ids), ["ann:a", "ann:b", "bob:a"], "all conflicts")
        same(sorted(ann.get("/api/_conflicts").ids), ["ann:a", "ann:b"], "ann's conflicts")
        same(ann.get("/api/_conflicts?collection=notes&id=bob:a").ids, [], "ann's conflicts of bob's record")
        ann.expect(404, "POST /api/_conflicts/dismiss", {"collection": "notes", "id": "bob:a"})
        ids: list[str] = []
        path: str | None = "/api/_conflicts?limit=1"
        while path:
            page = bob.get(path)
            ids, path = ids + page.ids, page.next
            require("ann" not in str(path), f"bob's link names a record of ann: {path}")
        same(ids, ["bob:a"], "bob's conflicts")


def test_a_signal_renews_the_file_of_keys() -> None:
    with shop() as ([node], _, ann, _, _):
        keys, login = node.log.with_name("keys"), Login("RS256", "second")
        keys.write_text("{")
        node.process.send_signal(signal.SIGHUP)
        eventually("the log names the file", lambda: "node.http.jwt.jwks_file" in node.log.read_text())
        ann.get("/api/notes")
        keys.write_text(login.key_set())
        node.process.send_signal(signal.SIGHUP)
        eventually("the old token is refused", lambda: ann.send("GET /api/notes").status == 401)
        Client(node, login.token("ann")).get("/api/notes/ann:a")


class KeyServer:
    """Serves the key of `login` during a `with` statement, unless it hangs."""

    def __init__(self, login: Login) -> None:
        self.login, self.requests, self.is_awake = login, 0, threading.Event()
        self.is_awake.set()
        outer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                outer.requests += 1
                outer.is_awake.wait(60)
                with contextlib.suppress(OSError):
                    self.wfile.write(f"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{outer.login.key_set()}".encode())

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), Handler)
        self.settings = {"token": None, "jwt": CLAIMS | {"jwks_url": f"http://127.0.0.1:{self.server.server_port}/keys"}}

    def __enter__(self) -> "KeyServer":
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.is_awake.set()
        self.server.shutdown()
        self.server.server_close()


def test_fetched_keys_rotate_and_outlive_their_server(is_measured: bool) -> None:
    old, new, unknown = Login("RS256"), Login("ES256", "second"), Login("ES256", "third")
    with contextlib.ExitStack() as serving:
        keys = serving.enter_context(KeyServer(old))
        with cluster(1, DECLARATIONS, lambda _: keys.settings) as [node]:
            before, after, stranger = (Client(node, login.token("ann")) for login in [old, new, unknown])
            before.expect(201, "PUT /api/notes/ann:a", {})
            keys.login = new
            after.get("/api/notes/ann:a")
            before.expect(401, "GET /api/notes/ann:a")

            keys.is_awake.clear()
            requests, writes = keys.requests, 0

            def seconds_until_refusal() -> float:
                start = time.monotonic()
                require("no key has its kid" in stranger.expect(401, "GET /api/notes").text, "a reason is missing")
                return time.monotonic() - start

            with concurrent.futures.ThreadPoolExecutor(20) as pool:
                waiting = [pool.submit(seconds_until_refusal) for _ in range(20)]
                while not any(each.done() for each in waiting):
                    after.expect(201, "POST /api/notes", {})
                    writes += 1
                    time.sleep(0.02)
            longest = max(each.result() for each in waiting)
            if is_measured:
                require(longest < 4.9, "requests have outwaited the fetch's time limit")
                require(writes > 3, f"only {writes} writes have ended while the key server hung")
                same(keys.requests - requests, 1, "the number of fetches")
            node.stop()

            serving.close()
            node.start()
            node.await_synced()
            after.get("/api/notes/ann:a")
            node.stop()
            node.database.with_name(node.database.name + "-jwks").unlink()
            node.start()
            node.await_synced()
            same(after.expect(503, "GET /api/notes").headers["Retry-After"], "1", "Retry-After without keys")
            Client(node).get("/todos")
