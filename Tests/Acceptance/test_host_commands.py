"""Commands without flags on a host of the Debian package. Each test has its own /etc, /var/lib and network."""

import http.server
import os
import pathlib
import shutil
import subprocess
import threading

import pytest
from harness.namespaces import is_isolated, is_root
from harness.nodes import PATIENCE_SECONDS, eventually, executable, keep_logs, run

pytestmark = [pytest.mark.skipif(not is_root(), reason="needs root, for other users"), pytest.mark.isolated("net")]

NAME = "auto-cluster-sync"
ETC, DATA = pathlib.Path("/etc", NAME), pathlib.Path("/var/lib", NAME)
# Other users may not reach the folder of the build.
PROGRAM = pathlib.Path("/var/lib/program")
SERVICE, STRANGER = 900, 901
TOKEN = "token-of-clients-0123456789"
TLS = "tls: {cert: node.pem, key: node.key}"


def put(name: str, text: str) -> None:
    (ETC / name).write_text(text)
    os.chown(ETC / name, 0, SERVICE)
    (ETC / name).chmod(0o640)


def make_certificate(name: str) -> None:
    request = f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN={name}.example"
    both = run(*request.split(), "-config", "/dev/null", "-keyout", "-")
    start = both.index("-----BEGIN CERTIFICATE")
    put(f"{name}.key", both[:start])
    put(f"{name}.pem", both[start:])


def make_host(*http_lines: str) -> str:
    """Returns the text of the configuration."""
    assert is_isolated()
    run("ip", "link", "set", "lo", "up")
    for folder in [ETC, DATA]:
        run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", folder.parent)
        folder.mkdir(0o750)
    os.chown(ETC, 0, SERVICE)
    os.chown(DATA, SERVICE, SERVICE)
    PROGRAM.touch()
    run("mount", "--bind", executable(), PROGRAM)
    pathlib.Path("/etc/passwd").write_text(f"{NAME}:x:{SERVICE}:{SERVICE}::/:/bin/false\n")
    pathlib.Path("/etc/hosts").write_text("127.0.0.1 localhost\n")
    os.environ.pop("AUTO_CLUSTER_SYNC_URL", None)
    make_certificate("node")
    put("tokens", f"# Clients\n{TOKEN}\n")
    put("admin-tokens", "token-of-operators-0123456789\n")
    lines = ["tokens_file: tokens", "admin_tokens_file: admin-tokens", *http_lines]
    text = "collections:\n  notes: {fields: {text: string}, access: {read: [public]}}\nnode:\n  name: shop\n  http:\n"
    text += "".join(f"    {line}\n" for line in lines)
    put("config.yaml", text)
    return text


def command(line: str, status: int = 0, user: int = 0) -> str:
    options = {"cwd": "/", "user": user, "group": user, "extra_groups": [], "timeout": PATIENCE_SECONDS}
    result = subprocess.run([PROGRAM, *line.split()], capture_output=True, text=True, **options)
    assert result.returncode == status, result.stdout + result.stderr
    return result.stdout + result.stderr


def start_service() -> subprocess.Popen:
    """The node ends with the test's namespaces."""
    log = DATA.parent / "log"
    with log.open("w") as file:
        options = {"cwd": DATA, "user": SERVICE, "group": SERVICE, "extra_groups": []}
        node = subprocess.Popen([PROGRAM, "-config", ETC / "config.yaml"], stderr=file, **options)
    keep_logs(log)
    eventually("the node is ready or has ended", lambda: node.poll() is not None or "Node is ready" in log.read_text())
    assert node.poll() is None
    return node


def test_commands_find_address_and_tokens_also_in_a_faulty_configuration():
    text = make_host("port: 8443", "base_path: /shop", TLS)
    start_service()
    assert "synced" in command("probe --synced")
    assert "Added" in command("todos add Milk")
    command('records put notes a {"text":"Tea"}')
    command("backup /var/lib/backup.db")
    assert "401" in command(f"export --token-file {ETC}/tokens", status=1)
    put("node.pem", "a failed renewal")
    for right, wrong in [("access", "acess"), ("[public]}}", "[public]"), (" tokens_file", " token_file")]:
        put("config.yaml", text.replace(right, wrong))
        assert "1 todo" in command("status")


def test_root_finds_the_admin_token_that_the_service_has_made_and_a_stranger_does_not():
    put("config.yaml", make_host(TLS).replace("    admin_tokens_file: admin-tokens\n", ""))
    file = DATA / "todos.db-admin-token"
    # As after a start by root.
    file.touch(0o600)
    node = start_service()
    assert (file.stat().st_uid, file.stat().st_mode & 0o777) == (SERVICE, 0o600)
    command("backup /var/lib/backup.db")
    command("export", user=SERVICE)
    node.kill()
    node.wait()
    put("config.yaml", "node: {name: shop}")
    start_service()
    refusal = command("export", status=1, user=STRANGER)
    assert str(file) in refusal and "sudo" in refusal and "--token-file" in refusal


def test_the_token_goes_only_to_the_service(monkeypatch):
    text = make_host()
    node = start_service()
    assert "ready" in command("status")
    assert "ready" in command("probe", user=STRANGER)
    refusal = command("status", status=1, user=STRANGER)
    assert "401" in refusal and f"cannot read {ETC}/config.yaml" in refusal
    seen = []

    class Other(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            seen.append(self.headers["Authorization"])
            self.send_error(401)

    def listen(port: int) -> http.server.HTTPServer:
        server = http.server.HTTPServer(("127.0.0.1", port), Other)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return server

    listen(8081)
    command("status --port 8081", status=1)
    with monkeypatch.context() as patch:
        patch.setenv("AUTO_CLUSTER_SYNC_URL", "127.0.0.1:8081")
        command("status", status=1)
    node.kill()
    node.wait()
    other = listen(8080)
    command("status", status=1)
    assert seen == [None] * 3
    # Its socket goes on listening. An answer in plain HTTP could end the handshake before the check.
    other.shutdown()
    put("config.yaml", f"{text}    {TLS}\n")
    assert "not this host's service" in command(f"status --token-file {ETC}/tokens", status=1)


@pytest.mark.parametrize("host", ["0.0.0.0", "::1", "localhost", "192.0.2.1"])
def test_commands_reach_each_address_and_a_node_that_wants_certificates(host):
    tls = "tls: {cert: node.pem, key: node.key, client_ca: clients.pem}"
    make_host(f'host: "{host}"', "admin: 127.0.0.1:9090", "base_path: /shop", tls)
    for address in ["192.0.2.1/32", "2001:db8::1/128"]:
        run("ip", "address", "add", address, "dev", "lo")
    make_certificate("clients")
    node = start_service()
    assert "ready" in command("status")
    assert "no answer" in command("export", status=1)
    command(f"export --cert {ETC}/clients.pem --key {ETC}/clients.key --cacert {ETC}/node.pem")
    node.kill()
    node.wait()
    put("clients.pem", (ETC / "node.pem").read_text())
    start_service()
    command("export")
    make_certificate("other")
    # The handshake may fail before or after the command has checked the listener.
    for _ in range(20):
        assert "TLS failed" in command(f"export --cacert {ETC}/other.pem", status=1)


def test_check_config_sees_what_the_service_sees():
    make_host(TLS)
    assert f"{ETC}/config.yaml is valid" in command("check-config")
    shutil.copyfile(ETC / "tokens", DATA / "tokens")
    os.chown(DATA / "tokens", SERVICE, SERVICE)
    command("check-config")
    (DATA / "tokens").write_text("another-token-0123456789")
    assert f"{DATA}/tokens is another file" in command(f"check-config etc/{NAME}/config.yaml", status=1)
    (DATA / "tokens").unlink()
    os.chown(ETC / "node.key", 0, 0)
    refusal = command("check-config", status=1)
    assert f"{ETC}/node.key: cannot open the file: Permission denied" in refusal and f"user {NAME}" in refusal
