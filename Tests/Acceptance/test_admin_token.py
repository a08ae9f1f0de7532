"""The admin token that a node makes, and how commands find tokens and authorities."""

import contextlib
import http.server
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import threading
import urllib.parse
from collections.abc import Iterator

import pytest
from harness.clients import Client
from harness.importing import command, has
from harness.network import HostedNode, make_hosts
from harness.nodes import TETHERED, Node, eventually, executable, keep_logs, run
from harness.ports import free_port

TOKEN = "the-token-of-the-clients"
ADMIN = "the-token-of-the-operators"


def alone(node: Node, **http: object) -> Node:
    node.settings = {
        "node": {"http": node.settings["node"]["http"] | http, "database": {"path": str(node.database)}},
        "collections": {"notes": {"fields": {"text": "string"}, "access": {"read": [], "write": []}}},
    }
    return node


def token_file(node: Node) -> pathlib.Path:
    return pathlib.Path(f"{node.database}-admin-token")


def tls(folder: pathlib.Path) -> dict[str, str]:
    """Makes a certificate for 127.0.0.1 and 192.0.2.1, which is its own authority."""
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=node"
    names = ["-addext", "subjectAltName=IP:127.0.0.1,IP:192.0.2.1"]
    run(*request.split(), *names, "-keyout", folder / "node.key", "-out", folder / "ca.pem")
    return {"cert": str(folder / "ca.pem"), "key": str(folder / "node.key")}


def await_log(node: Node, text: str) -> None:
    eventually(f"the log says {text}", lambda: text in node.log.read_text())


@contextlib.contextmanager
def asking_for(path: object, host: str = "127.0.0.1", port: int = 0) -> Iterator[tuple[int, list[str | None]]]:
    """A listener that is no node, and names this file. Gives its port, and the tokens that it gets."""
    seen: list[str | None] = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            seen.append(self.headers["Authorization"])
            self.send_response(401)
            self.send_header("Admin-Token-File", urllib.parse.quote(str(path)))
            self.send_header("Content-Length", "0")
            self.end_headers()

    class Server(http.server.HTTPServer):
        address_family = socket.AF_INET6 if ":" in host else socket.AF_INET

    with Server((host, port), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        try:
            yield server.server_port, seen
        finally:
            server.shutdown()


def test_admin_operations_take_only_the_token_of_the_present_start(tmp_path):
    with alone(Node(tmp_path, "node"), token=TOKEN).running() as node:
        first, inode = node.made_admin_token(), token_file(node).stat().st_ino
        for headers in [{"Authorization": ""}, {"Authorization": f"Bearer {TOKEN}"}]:
            refusal = Client(node).expect(401, "GET /admin/export", headers=headers)
            assert urllib.parse.unquote(refusal.headers["Admin-Token-File"]) == str(token_file(node))
        Client(node, first).expect(201, "PUT /api/notes/a", {})
        has(command(node, "records", "list", "notes", "--json", "--token-file", token_file(node))[0], '"a"')
        node.stop()
        node.start_ready()
        Client(node, first).expect(401, "GET /admin/export")
        Client(node, node.made_admin_token()).get("/admin/export")
        assert token_file(node).stat().st_ino == inode
        log = node.log.read_text()
        assert str(token_file(node)) in log and first not in log and node.made_admin_token() not in log


def test_a_node_with_an_admin_token_makes_none(tmp_path):
    with alone(Node(tmp_path, "node"), admin_token=ADMIN).running() as node:
        assert "Admin-Token-File" not in Client(node).expect(401, "GET /admin/export").headers
        has(command(node, "export", status=1)[1], "401", "--token-file")
        assert not token_file(node).exists()


def test_commands_find_the_token_behind_a_relative_path_and_any_port(tmp_path, monkeypatch):
    folder, log = tmp_path / "100% käse", tmp_path / "log"
    folder.mkdir()
    settings = {"node": {"http": {"host": "localhost", "port": 0, "base_path": "/v1"}, "database": {"path": "a.db"}}}
    (folder / "node.yaml").write_text(json.dumps(settings))
    words = [*TETHERED, executable(), "-config", "node.yaml"]
    with log.open("w") as file, subprocess.Popen(words, cwd=folder, stderr=file, umask=0) as process:
        try:
            keep_logs(log)
            eventually("the node is ready", lambda: "Node is ready" in log.read_text())
            monkeypatch.setenv("HOME", "/nonexistent")
            url = re.findall(r"http://localhost:\d+", log.read_text())[0] + "/v1"
            todos = "".join(json.dumps({"extern_id": f"t{n}", "todo": "x" * 400}) + "\n" for n in range(3_000))
            has(command(None, "import", "--url", url, text=todos)[0], "Created 3000 todos")
            assert (folder / "a.db-admin-token").stat().st_mode & 0o777 == 0o600
        finally:
            process.kill()


def test_a_command_with_an_api_token_takes_the_admin_token_too(tmp_path):
    (tmp_path / "tokens").write_text(TOKEN)
    with alone(Node(tmp_path, "node"), token=TOKEN).running() as node:
        options = ["--collection", "notes", "--token-file", tmp_path / "tokens"]
        has(command(node, "import", *options, text="id,text\na,tea\n")[0], "Created 1 record")
        has(command(node, "export", *options)[0], "tea")


@pytest.mark.parametrize("kind", ["symbolic link", "hard link", "open file", "pipe"])
def test_a_planted_file_gets_no_token(tmp_path, kind):
    node, other = alone(Node(tmp_path, "node")), tmp_path / "other"
    other.write_text("as it was")
    other.chmod(0o644 if kind == "open file" else 0o600)
    with other.open() as reader:
        plant = {"symbolic link": os.symlink, "hard link": os.link, "open file": os.rename}.get(kind)
        plant(other, token_file(node)) if plant else os.mkfifo(token_file(node), 0o600)
        with node.running():
            command(node, "export")
        assert reader.read() == "as it was"
    assert token_file(node).lstat().st_mode == 0o100600


def test_a_second_start_leaves_the_token_alone(tmp_path):
    with alone(Node(tmp_path, "node")).running() as node:
        before = token_file(node).read_text()
        for port in [node.port, free_port()]:
            run(executable(), "-config", node.configuration, "-port", port, statuses=(1,))
        run(executable(), "check-config", node.configuration)
        assert token_file(node).read_text() == before


def test_a_node_that_is_not_ready_has_its_token(tmp_path):
    with Node(tmp_path, "node", key=run(executable(), "-keygen").strip()) as node:
        node.settings["cluster"] |= {"seeds": [f"127.0.0.1:{free_port()}"], "join_timeout": 3_600}
        node.start()
        eventually("the node has made its token", node.made_admin_token)
        eventually("the node lists its keys", lambda: node.request("GET", "/admin/keys")[0] == 200)
        assert node.request("GET", "/health/ready")[0] == 503


def test_a_node_serves_without_the_file_and_writes_it_at_a_reload(tmp_path):
    node = alone(Node(tmp_path, "node"))
    token_file(node).mkdir()
    with node.running():
        await_log(node, "No command can find the admin token")
        has(command(node, "export", status=1)[1], str(token_file(node)))
        token_file(node).rmdir()
        has(command(node, "export", status=1)[1], str(token_file(node)), "SIGHUP")
        node.process.send_signal(signal.SIGHUP)
        eventually("the file is written", node.made_admin_token)
        command(node, "export")


def test_another_listener_gets_no_token(tmp_path):
    with alone(Node(tmp_path, "node")).running() as node:
        with asking_for(token_file(node)) as (port, seen):
            has(command(None, "export", "--port", port, status=1)[1], f"127.0.0.1:{node.port}", "--url")
            assert set(seen) == {None}
        with asking_for(token_file(node), "127.0.0.2", node.port) as (port, seen):
            command(None, "export", "--url", f"127.0.0.2:{port}", status=1)
            assert set(seen) == {None}


@pytest.mark.parametrize(("name", "mode", "is_sent"), [
    ("a-admin-token", 0o600, True), ("a-admin-token", 0o640, False), ("secret", 0o600, False),
    ("secret\0-admin-token", 0o600, False), ("link-admin-token", 0o600, False),
])
def test_a_command_reads_only_a_private_file_with_that_name(tmp_path, name, mode, is_sent):
    (tmp_path / "link-admin-token").symlink_to("secret")
    with asking_for(f"{tmp_path}/{name}") as (port, seen):
        for file in [tmp_path / "a-admin-token", tmp_path / "secret"]:
            file.write_text(f"{ADMIN}\n# listens at 127.0.0.1 {port}\n")
            file.chmod(mode)
        command(None, "export", "--url", f"127.0.0.1:{port}", status=1)
    assert set(seen) == ({None, f"Bearer {ADMIN}"} if is_sent else {None})


def test_a_node_that_ends_after_an_answer_is_not_named_with_https():
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            if "after" in json.loads(self.rfile.read(int(self.headers["Content-Length"]))):
                return
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(b'{"records": 1, "after": "a"}')

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        try:
            url = f"http://127.0.0.1:{server.server_port}"
            _, errors = command(None, "drop", "--collection", "notes", "--yes", "--url", url, status=1)
        finally:
            server.shutdown()
    has(errors, "no answer", "repeat the command")
    assert "TLS" not in errors


@pytest.mark.isolated("net")
def test_the_wildcard_of_ipv4_covers_no_listener_of_ipv6(tmp_path):
    run("ip", "link", "set", "lo", "up")
    with alone(Node(tmp_path, "node"), host="0.0.0.0").running() as node:
        command(None, "export", "--url", f"127.0.0.2:{node.port}")
        with asking_for(token_file(node), "::1", node.port) as (port, seen):
            command(None, "export", "--url", f"[::1]:{port}", status=1)
            assert set(seen) == {None}


def test_commands_trust_the_authority_beside_the_token_file(tmp_path):
    (tmp_path / "elsewhere").mkdir()
    for folder in [tmp_path, tmp_path / "elsewhere"]:
        (folder / "tokens").write_text(TOKEN)
    with alone(Node(tmp_path, "node"), token=TOKEN, tls=tls(tmp_path)) as node:
        node.start()
        url, tokens = f"https://127.0.0.1:{node.port}", ["--token-file", tmp_path / "tokens"]
        await_log(node, "Node is ready")
        for words in [["probe", "--synced"], ["export"]]:
            command(None, *words, "--url", url, *tokens)
        tls(tmp_path / "elsewhere")
        for options in [["--token-file", tmp_path / "elsewhere/tokens"], [*tokens, "--cacert", folder / "ca.pem"]]:
            has(command(None, "status", "--url", url, *options, status=1)[1], "TLS failed")


def test_a_port_that_speaks_only_tls_is_named_with_https(tmp_path):
    files = tls(tmp_path)
    with alone(Node(tmp_path, "node"), tls=files | {"client_ca": files["cert"]}) as node:
        node.start()
        await_log(node, "Node is ready")
        has(command(node, "status", status=1)[1], f"--url https://127.0.0.1:{node.port}")


@pytest.mark.isolated("net")
@pytest.mark.parametrize(("kind", "status", "words"), [
    ("plain", 1, ["node.http.allow_clear", "not sent"]), ("tls", 1, ["use https"]), ("allowed", 0, []),
])
def test_a_token_crosses_the_network_in_clear_only_to_a_node_that_takes_it(tmp_path, kind, status, words):
    [machine] = make_hosts("far")
    more = {"plain": {}, "tls": {"tls": tls(tmp_path)}, "allowed": {"allow_clear": ["192.0.2.0/24"]}}[kind]
    more = {"allow_open": False, "allow_clear": False} | more
    (tmp_path / "tokens").write_text(ADMIN)
    every_protocol = socket.htons(3)
    with (
        alone(HostedNode(tmp_path, machine, "udp"), admin_token=ADMIN, **more) as node,
        socket.socket(socket.AF_PACKET, socket.SOCK_RAW, every_protocol) as capture,
    ):
        node.start()
        await_log(node, "Node is ready")
        capture.bind(("switch", 0))
        capture.setblocking(False)
        has(command(node, "export", "--token-file", tmp_path / "tokens", status=status)[1], *words)
        if kind == "tls":
            command(None, "export", "--url", f"{node.host}:{node.port}", "--token-file", tmp_path / "tokens")
        traffic = b""
        with contextlib.suppress(BlockingIOError):
            for _ in range(10_000):
                traffic += capture.recv(1 << 16)
        assert b"GET /admin/" in traffic and (ADMIN.encode() in traffic) == (kind == "allowed")
        node.stop()
        assert "not valid" not in node.log.read_text()
