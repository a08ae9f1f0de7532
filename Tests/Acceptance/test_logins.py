"""Logins as a deployment has them: keys over https from a server on 127.0.0.1, and several users at one address."""

import contextlib
import http.client
import http.server
import json
import os
import pathlib
import signal
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import Any

import jwt
import pytest
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from harness.clients import Client, Record, same
from harness.nodes import PATIENCE_SECONDS, TETHERED, Node, eventually, executable, require, run
from harness.ports import free_port

OLD, NEW = (ec.generate_private_key(ec.SECP256R1()) for _ in range(2))


def public(key: Any, algorithm: str = "ES256") -> Record:
    """Without a `kid`, so no token causes a fetch once the node has keys."""
    return jwt.get_algorithm_by_name(algorithm).to_jwk(key.public_key(), as_dict=True)


def user(node: Node, subject: str = "ann", key: Any = OLD, **claims: object) -> Client:
    return Client(node, jwt.encode({"sub": subject, "exp": 2**32, **claims}, key, "ES256"))


def make_node(folder: pathlib.Path, readers: str = "authenticated", **settings: str) -> Node:
    node = Node(folder, "node")
    if "jwks_url" not in settings:
        (folder / "keys").write_text(json.dumps(public(OLD)))
        settings["jwks_file"] = str(folder / "keys")
    node.settings["node"]["http"] |= {"token": None, "jwt": settings}
    access, limits = {"read": [readers], "write": ["public"]}, {"record_size": "64KiB", "writes": "1000/m"}
    node.settings["collections"] = {"notes": {"fields": {"text": "string"}, "access": access, "limits": limits}}
    return node


def await_log(node: Node, text: str, count: int = 1) -> None:
    eventually(f"the log has {text!r}", lambda: node.log.read_text().count(text) >= count)


def reload(node: Node, outcome: str) -> None:
    count = node.log.read_text().count(outcome)
    node.process.send_signal(signal.SIGHUP)
    await_log(node, outcome, count + 1)


def certificate(path: pathlib.Path, name: str = "IP:127.0.0.1") -> pathlib.Path:
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj",
        f"/CN={path.name}", "-addext", f"subjectAltName={name}", "-keyout", f"{path}.key", "-out", str(path))
    return path


class KeyHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        text = json.dumps({"keys": self.server.keys})
        self.server.requests += 1
        self.server.is_awake.wait(PATIENCE_SECONDS)
        self.wfile.write(f"HTTP/1.1 200 OK\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())


@contextlib.contextmanager
def key_server(pem: pathlib.Path | None = None) -> Iterator[Any]:
    with http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), KeyHandler) as server:
        server.keys, server.requests, server.is_awake = [public(OLD)], 0, threading.Event()
        server.url = f"{'https' if pem else 'http'}://127.0.0.1:{server.server_port}/keys"
        server.is_awake.set()
        if pem:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(pem, f"{pem}.key")
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        try:
            yield server
        finally:
            server.is_awake.set()
            server.shutdown()


@pytest.mark.parametrize("name, trusted, outcome", [
    ("IP:127.0.0.1", "server", "Fetched the keys"),
    ("IP:127.0.0.1", "missing", "install the package ca-certificates"),
    ("DNS:other.example", "server", "for another host"),
])
def test_ssl_cert_file_is_trusted_and_the_log_has_the_cause(tmp_path, monkeypatch, name, trusted, outcome) -> None:
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / trusted))
    with key_server(certificate(tmp_path / "server", name)) as keys:
        with make_node(tmp_path, jwks_url=keys.url).running() as node:
            await_log(node, outcome)
            same(node.total("acs_jwks_keys"), int(outcome == "Fetched the keys"), "the number of keys")


def test_a_private_ca_replaces_all_others_and_is_reloaded(tmp_path, monkeypatch) -> None:
    pem, ca = certificate(tmp_path / "server"), certificate(tmp_path / "ca")
    monkeypatch.setenv("SSL_CERT_FILE", str(pem))
    with key_server(pem) as keys, make_node(tmp_path, jwks_url=keys.url, jwks_ca=str(ca)).running() as node:
        await_log(node, "no CA in node.http.jwt.jwks_ca")
        ca.write_text(pem.read_text())
        reload(node, "Fetched the keys")
        user(node).get("/api/notes")
        ca.write_text("damaged")
        reload(node, "Fetched the keys")
        await_log(node, "node.http.jwt.jwks_ca: cannot use")


def test_sighup_during_a_fetch_fetches_again_and_the_age_outlives_a_restart(tmp_path) -> None:
    with key_server() as keys, make_node(tmp_path, jwks_url=keys.url) as node:
        keys.is_awake.clear()
        node.start_ready()
        eventually("the fetch has begun", lambda: keys.requests == 1)
        keys.keys = [public(NEW)]
        reload(node, "reloaded=jwt")
        keys.is_awake.set()
        copy = tmp_path / "node.db-jwks"
        eventually("the copy has the new key", lambda: copy.exists() and public(NEW)["x"] in copy.read_text())
        eventually("the old key is refused", lambda: user(node).send("GET /api/notes").status == 401)
        node.stop()

        os.utime(copy, (time.time() - 7_200,) * 2)
        keys.keys = []
        node.start_ready()
        await_log(node, "found 0")
        user(node, key=NEW).get("/api/notes")
        require(node.total("acs_jwks_age_seconds") > 7_000, "the keys of the copy count as fresh")
        keys.keys = [public(NEW)]
        reload(node, "Fetched the keys")
        require(node.total("acs_jwks_age_seconds") < 7_000, "a fetch of the same keys has not renewed them")


def test_unusable_keys_replace_no_good_ones(tmp_path) -> None:
    short = public(rsa.generate_private_key(65537, 1024), "RS256")
    unusable = {
        "an n of 1024 bits": short,
        "a damaged n": short | {"n": "_" * 341},
        "no point of its curve": public(NEW) | {"y": public(OLD)["y"]},
        "found 0": public(NEW) | {"key_ops": ["encrypt"]},
    }
    with make_node(tmp_path).running() as node:
        for cause, key in unusable.items():
            (tmp_path / "keys").write_text(json.dumps({"keys": [key]}))
            reload(node, cause)
            user(node).get("/api/notes")
        (tmp_path / "keys").write_text(json.dumps({"keys": [short, public(NEW)]}))
        reload(node, "reloaded=jwt")
        await_log(node, "Skipped an unusable key")
        user(node).expect(401, "GET /api/notes")
        user(node, key=NEW).get("/api/notes")


def test_the_roles_may_be_below_a_name_with_dots(tmp_path) -> None:
    with make_node(tmp_path, "staff", roles_claim="access.shop.example.com.roles").running() as node:
        user(node, access={"shop": {}, "shop.example.com": {"roles": ["staff"]}}).get("/api/notes")
        user(node, access={"shop": {"roles": ["staff"]}}).expect(403, "GET /api/notes")


def test_sighup_does_not_end_a_node_that_reads_its_configuration(tmp_path) -> None:
    with Node(tmp_path, "node") as node, node.log.open("w") as log:
        os.mkfifo(node.configuration, 0o600)
        node.process = subprocess.Popen([*TETHERED, executable(), "-config", node.configuration], stderr=log)
        # This waits until the node has opened the pipe.
        with node.configuration.open("w") as pipe:
            node.process.send_signal(signal.SIGHUP)
            json.dump(node.settings, pipe)
        node.await_state("ready")


def unread(ends: contextlib.ExitStack, client: Client, path: str) -> http.client.HTTPResponse:
    """An answer of which only the head is read."""
    connection = ends.enter_context(contextlib.closing(http.client.HTTPConnection(client.host, client.port)))
    connection.sock = socket.socket()
    connection.sock.settimeout(PATIENCE_SECONDS)
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65_536)
    connection.sock.connect((client.host, client.port))
    connection.request("GET", path, headers=client.headers)
    return ends.enter_context(connection.getresponse())


def fill(node: Node, count: int) -> None:
    for _ in range(count):
        Client(node).expect(201, "POST /api/notes", {"text": "x" * 50_000})


def test_one_user_leaves_streams_and_connections_to_the_others_at_her_address(tmp_path) -> None:
    node = make_node(tmp_path)
    node.settings["node"]["http"]["limits"] = {"connections": 128}
    with node.running():
        ann, ben = user(node), user(node, "ben")
        fill(node, 20)
        with contextlib.ExitStack() as ends:
            same([unread(ends, ann, "/events/notes").status for _ in range(12)], [200] * 11 + [503], "her streams")
            same([unread(ends, ann, "/api/notes").status for _ in range(6)], [200] * 5 + [503], "her lists")
            ben.get("/events/notes")
            ben.get("/api/notes")
            await_log(node, "client.sub=ann")
        eventually("her places are free", lambda: ann.send("GET /api/notes").status == 200)


def test_one_user_leaves_room_for_answers_to_the_others_at_her_address(tmp_path) -> None:
    with make_node(tmp_path).running() as node, contextlib.ExitStack() as ends:
        fill(node, 40)
        statuses = (unread(ends, user(node), "/api/notes?limit=40").status for _ in range(200))
        require(503 in statuses, "her unread answers have no limit")
        same(len(user(node, "ben").get("/api/notes").json), 40, "the list of another user")
        await_log(node, "client.sub=ann")


def test_a_snapshot_ends_when_access_is_narrowed(tmp_path) -> None:
    with make_node(tmp_path, roles_claim="roles").running() as node, contextlib.ExitStack() as ends:
        fill(node, 160)
        answer = unread(ends, user(node), "/events/notes?snapshot=true")
        require(b"event: created\n" in answer, "the snapshot has no record")
        node.settings["collections"]["notes"]["access"]["read"] = ["staff"]
        node.configuration.write_text(json.dumps(node.settings))
        node.process.send_signal(signal.SIGHUP)
        eventually("she may read no longer", lambda: user(node).send("GET /api/notes?limit=1").status == 403)
        try:
            rest = answer.read()
        except http.client.IncompleteRead as cut:
            rest = cut.partial
        require(rest.count(b"event: created") < 159 and b"event: ready" not in rest, "the snapshot ran to its end")


@pytest.mark.parametrize("of_key", ["Ed25519", "EdDSA", None])
def test_both_names_of_ed25519_pass(tmp_path: pathlib.Path, of_key: str | None) -> None:
    key = ed25519.Ed25519PrivateKey.generate()
    node = make_node(tmp_path)
    (tmp_path / "keys").write_text(json.dumps(public(key, "EdDSA") | ({"alg": of_key} if of_key else {})))
    signer = jwt.PyJWS(algorithms=["EdDSA"])
    for name in "Ed25519", "Ed448":
        signer.register_algorithm(name, jwt.get_algorithm_by_name("EdDSA"))
    with node.running():
        for name, status in ("Ed25519", 200), ("EdDSA", 200), ("Ed448", 401):
            node.token = signer.encode(b'{"sub": "ann", "exp": 4294967296}', key, name)
            assert node.request("GET", "/api/notes")[0] == status, name


def test_roles_and_teams_may_be_keys_or_integers_and_issuers_a_list(tmp_path: pathlib.Path) -> None:
    def read(path: str, iss: object = "login", **claims: object) -> tuple[int, Any]:
        node.token = jwt.encode({"sub": "ann", "exp": 2**32, "iss": iss, **claims}, OLD, "ES256")
        status, content = node.request("GET", path)
        return status, json.loads(content)

    node = make_node(tmp_path, "office", roles_claim="roles")
    node.settings["node"]["http"]["jwt"]["issuer"] = ["https://login", "login"]
    node.settings["collections"]["cards"] = {
        "fields": {"board": "string"},
        "team": {"field": "board", "claim": "groups"},
        "access": {"read": ["team"], "create": ["office"]},
    }
    with node.running():
        for issuer, status in ("login", 200), ("https://login", 200), ("other", 401), ("", 401):
            assert read("/api/notes", issuer, roles="office")[0] == status
        for value in False, None, 0, "no", []:
            assert read("/api/notes", roles={"office": value})[0] == 403
        for value in True, ["north"], {"17": "shop.example"}:
            assert read("/api/notes", roles={"office": value})[0] == 200
        for board in "7", "8", "red":
            node.ask("POST", "/api/cards", {"board": board})
        for groups, boards in (7, ["7"]), ([8, "red", 7.5], ["8", "red"]), ({"red": {}, "7": False}, ["red"]):
            assert sorted(card["board"] for card in read("/api/cards", groups=groups)[1]) == boards
