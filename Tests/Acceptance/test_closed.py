"""Each shipped way to start a node is closed to other machines, and only the settings open it.

The hosts are network namespaces of the test. test_package.py puts the same proxy before the installed package.
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import socket
import ssl
import struct
import subprocess
from collections.abc import Iterator

import jwt
import pytest
from harness import shops, starts
from harness.importing import has
from harness.nodes import NO_ANSWER, PATIENCE_SECONDS, ROOT, admin_token_beside, eventually, executable, run
from harness.sites import Host, Site, stop
from harness.visitors import PROXY_PORT, Visitor, admin_routes, plain_nginx
from test_admin_token import tls
from test_container import VARIABLES

isolated = pytest.mark.isolated("net")

# The probes, and the page's own files.
OPEN = r"(GET|HEAD) /(health/live|health/ready|client\.js)?"
# `make run` lets everybody read this collection. The two common routes show no other.
GUESTBOOK = r"(GET|HEAD) /(api|api/_changes|api/guestbook|api/guestbook/1|events/guestbook)"
TOKEN, ADMIN, TILL = (f"the-token-of-the-{name}" for name in ["clients", "operators", "tills"])
SECRET = "the secret of the login service, of 32 bytes or more"
RECORD = "a-name-that-only-the-shop-knows"
NOTES = {"fields": {"text": "string"}, "history": "1d"}
# A port mapping as a container's engine makes it: the node sees the client's own address.
MAP_PORT = """
echo 1 >/proc/sys/net/ipv4/conf/eth0/route_localnet
nft add table ip mapping
nft add chain ip mapping arriving '{ type nat hook prerouting priority dstnat; }'
nft add rule ip mapping arriving tcp dport 8080 dnat to 127.0.0.1
"""
EVERY_PROTOCOL, SOL_PACKET, PACKET_STATISTICS = 3, 263, 6


def visitor(client: Host, address: str, port: int = 8080, trust: ssl.SSLContext | None = None) -> Visitor:
    host = f"[{address}]" if ":" in address else address
    return Visitor(f"{'https' if trust else 'http'}://{host}:{port}", client.inside, trust)


def beyond(pattern: str, admitted: dict[str, int]) -> dict[str, int]:
    return {request: status for request, status in admitted.items() if not re.fullmatch(pattern, request)}


class Declared(starts.Way):
    """A file that only declares data. A bare node has no routes of collections and views."""

    def install(self) -> None:
        views = {"texts": {"sql": "SELECT id, text FROM notes"}}
        (self.hosts[0].disk / "config.yaml").write_text(json.dumps({"collections": {"notes": NOTES}, "views": views}))


class Image(starts.Bare):
    def install(self) -> None:
        assert '\nENTRYPOINT ["auto-cluster-sync"]\n' in (ROOT / "deploy/Dockerfile").read_text()
        self.hosts[0].prefix = list(VARIABLES)


class Init(starts.Init):
    """`init` runs on a further host. Copying a folder and its `start` stand in for `install`, which needs ssh."""

    host_names = [("office",), ("till",)]
    options = "--hosts office,till"

    def install(self) -> None:
        self.desk, self.running = self.site.add("desk"), {}
        for host in [self.desk, *self.hosts]:
            (host.directory / "auto-cluster-sync").symlink_to(executable())
        (self.desk.disk / "people.csv").write_text(f"id,name\nann,{RECORD}\n")
        self.printed = shell(self.desk, f"auto-cluster-sync init shop {self.options} --from people.csv")
        self.folder = self.desk.disk / "shop"
        for host in self.hosts:
            shutil.copytree(self.folder / host.name if self.options else self.folder, host.disk, dirs_exist_ok=True)
            # Each stop would take 10 s.
            run("sed", "-i", "/drain:/d", host.disk / "config.yaml")

    def commands(self) -> list[str]:
        """Those that talk to a node, with the suggested ones."""
        found = re.findall(r"(?m)^(?:#   |#.*: )?((?:auto-cluster-sync|curl) .*)", self.printed)
        assert [line.split()[1] for line in found[:-1]] == ["probe", "import", "backup", "status"], self.printed
        return [line.replace("curl ", "curl --fail --noproxy '*' ") for line in found]


class LocalInit(Init):
    host_names, options = [("office",)], ""


class Hub(Init):
    options = "--hub office --hosts till"

    def start(self, host: Host) -> None:
        shell(host, "mount -t tmpfs tmpfs /run; mount -t tmpfs tmpfs /etc/wireguard; ./tunnel")
        super().start(host)


def shell(host: Host, script: str) -> str:
    return run(*host.command("env", f"PATH={host.directory}:{os.environ['PATH']}", "bash", "-ec", script))


@contextlib.contextmanager
def started(kind: type[starts.Way], folder: pathlib.Path) -> Iterator[starts.Way]:
    if kind is Hub:
        shops.skip_without_tunnels()
    with contextlib.ExitStack() as ends:
        way = kind(Site(folder, ends, versions=(4,)), "udp")
        for host in way.hosts:
            way.start(host)
        for host in way.hosts:
            visitor(host, "127.0.0.1").await_ready()
        yield way


@contextlib.contextmanager
def proxied(host: Host, client: Host) -> Iterator[Visitor]:
    with plain_nginx(host.enter, host.directory / "nginx"):
        proxy = visitor(client, host.addresses[0], PROXY_PORT)
        proxy.await_ready()
        yield proxy


def map_port(host: Host, stranger: Visitor) -> None:
    """The node listens only on loopback."""
    with pytest.raises(ConnectionRefusedError):
        stranger.status()
    host.shell(MAP_PORT)


@isolated
@pytest.mark.parametrize(
    "kind",
    [starts.Bare, Declared, starts.MakeRun, starts.Package, Image, LocalInit, Init, Hub],
    ids=lambda kind: kind.__name__,
)
def test_a_stranger_gets_only_the_probes_and_the_page_and_a_proxy_nothing_of_admin(kind, tmp_path):
    public = f"{OPEN}|{GUESTBOOK}" if kind is starts.MakeRun else OPEN
    with started(kind, tmp_path) as way:
        outside = way.site.add("stranger")
        for host in way.hosts:
            own, stranger = visitor(host, "127.0.0.1"), visitor(outside, host.addresses[0])
            token = (host.disk / "tokens").read_text().strip() if issubclass(kind, Image | Init) else None
            routes = (own.showing(token) if token else own).routes()
            if kind in (starts.MakeRun, starts.Package, LocalInit):
                map_port(host, stranger)
            strangers = [stranger, stranger.showing("a-token-of-another-cluster")]
            if kind in (Init, Hub):
                trust = ssl.create_default_context(cafile=way.folder / "ca.pem")
                # The certificate has the host's name, and the visitor calls its address.
                trust.check_hostname = False
                strangers.append(visitor(outside, host.addresses[0], trust=trust))
                assert strangers[-1].showing(token).status() == 200
            if kind is Hub and host.name == "till":
                strangers.append(visitor(way.hosts[0], "10.79.46.2"))
            for each in strangers:
                admitted = each.admitted(routes)
                assert beyond(public, admitted) == {}
                assert admitted["GET /health/live"] == admitted["GET /health/ready"] == 200
            if kind is starts.MakeRun:
                assert [each["name"] for each in stranger.send("GET /api").json] == ["guestbook"]
                assert stranger.status("GET /api/_changes?collection=products") == 401

            with proxied(host, outside) as proxy:
                # Nothing tells such a proxy from a client on the node's machine, which needs only a configured token.
                assert beyond(OPEN, proxy.admitted(routes if token else admin_routes(routes))) == {}
                client = proxy.showing(token or TOKEN)
                assert client.status() == 200
                assert client.admitted(admin_routes(routes)) == {}


@isolated
@pytest.mark.extended
def test_the_routes_of_the_library_are_closed_like_those_of_the_program(tmp_path):
    """Examples/sessions has no description, so a node with the same collections gives the list."""
    with network(tmp_path) as (host, near, _):
        own, stranger = visitor(host, "127.0.0.1"), visitor(near, host.addresses[0])
        with serving(host, collections={"sessions": {}, "carts": {}}):
            routes = own.routes()
        host.start(ROOT / ".build/release/sessions", 8080, "127.0.0.1:7946")
        own.await_ready()
        map_port(host, stranger)
        admitted = beyond(OPEN, stranger.admitted(routes))
        assert set(admitted.values()) == {404}
        assert [route for route in admitted if re.search(" /(api|events/|health|metrics)", route)] == []
        for request in "GET /health/info", "GET /metrics":
            assert own.status(request) == 200
            has(stranger.send(request).text, "node.http.allow_open")
        with proxied(host, near) as proxy:
            assert {proxy.status(route) for route in admin_routes(routes)} == {404}


def capture(host: Host, client: Host, commands: list[str]) -> bytes:
    """All packets at the host's port of the switch while the client runs the commands."""
    with host.site.switch.inside():
        tap = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    with tap:
        tap.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
        tap.bind((host.port, EVERY_PROTOCOL))
        traffic = b""
        for command in commands:
            shell(client, command)
            with contextlib.suppress(BlockingIOError):
                for _ in range(10_000):
                    traffic += tap.recv(1 << 17, socket.MSG_DONTWAIT)
        count, dropped = struct.unpack("II", tap.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))
        assert count > 0 and dropped == 0
        return traffic


@isolated
@pytest.mark.parametrize("kind", [Init, Hub], ids=lambda kind: kind.__name__)
def test_the_commands_of_init_show_the_network_no_token_and_no_record(kind, tmp_path):
    with started(kind, tmp_path) as way:
        office, till = way.hosts
        secrets = [*((office.disk / name).read_text().strip() for name in ["tokens", "admin-tokens"]), RECORD]

        def seen(traffic: bytes) -> list[str]:
            return [secret for secret in secrets if secret.encode() in traffic]

        assert seen(capture(office, way.desk, way.commands())) == []
        assert RECORD.encode() in (way.desk.disk / "imported.db").read_bytes()
        if kind is Hub:
            curl = f"curl --fail --noproxy '*' --oauth2-bearer {secrets[0]} http://10.79.46.1:8080/api/people"
            assert seen(capture(office, till, [f"{curl} | grep {RECORD}"])) == []

        way.stop(office)
        run("sed", "-i", r"/allow_clear: \[/d; s/^  http:/&\n    allow_clear: true/", office.disk / "config.yaml")
        starts.Init.start(way, office)
        (way.desk.disk / "imported.db").unlink()
        in_clear = [command.replace("https:", "http:") for command in way.commands()]
        assert seen(capture(office, way.desk, in_clear)) == secrets


@contextlib.contextmanager
def network(folder: pathlib.Path) -> Iterator[tuple[Host, Host, Host]]:
    """The node's host and two others. Their addresses end with 1, 2 and 130."""
    with contextlib.ExitStack() as ends:
        host, near, far = map(Site(folder, ends).add, ["node", "near", "far"])
        far.set_number(130)
        yield host, near, far


@contextlib.contextmanager
def serving(host: Host, /, collections: dict[str, object] | None = None, **http: object) -> Iterator[None]:
    log = host.directory / "log"
    log.write_text("")
    (host.disk / "config.yaml").write_text(json.dumps({"node": {"http": http}, "collections": collections}))
    process = host.start(executable(), "-config", "config.yaml")

    def is_ready() -> bool:
        assert process.poll() is None
        return all(line in log.read_text() for line in ["Listening for HTTP", "Node is ready"])

    eventually("the node is ready", is_ready)
    yield
    assert stop(process) == 0


def made_token(host: Host) -> str:
    token = admin_token_beside(host.disk / "todos.db")
    assert token
    return token


@isolated
def test_allow_open_serves_other_machines_but_lifts_no_other_rule(tmp_path):
    with network(tmp_path) as (host, near, _):
        others = [visitor(near, address) for address in host.addresses]
        for settings in {}, {"allow_open": False}, {"allow_clear": True}, {"token": None}:
            with serving(host, **settings):
                for other in others:
                    refusal = other.send("POST /todos", '{"extern_id": "a", "todo": "tea"}')
                    assert refusal.status == 401 and "node.http.allow_open" in refusal.text
                assert visitor(host, "127.0.0.1").send("GET /todos").json == []
        with serving(host, allow_open=True):
            assert others[0].send("POST /todos", '{"extern_id": "a", "todo": "tea"}').status == 201
            for other in others:
                assert [todo["todo"] for todo in other.send("GET /todos").json] == ["tea"]
                assert other.admitted(admin_routes(other.routes())) == {}
                assert other.showing(made_token(host)).status("GET /admin/export") == 403
        with serving(host, allow_open=True, token=TOKEN):
            assert [others[0].status(), others[0].showing(TOKEN).status()] == [401, 403]


@isolated
def test_a_token_counts_without_tls_only_from_the_networks_of_allow_clear(tmp_path):
    with network(tmp_path) as (host, near, far):
        clients = {
            f"{client.name} {version}": visitor(client, address)
            for client in [near, far]
            for version, address in zip([4, 6], host.addresses, strict=True)
        }
        for networks, allowed in [
            (None, []),
            (False, []),
            (["192.0.2.0/25"], ["near 4"]),
            (["2001:db8::/120"], ["near 6"]),
            (["10.0.0.0/8", "192.0.2.130", "2001:db8::130"], ["far 4", "far 6"]),
            (["0.0.0.0/0"], ["near 4", "far 4"]),
            (True, list(clients)),
        ]:
            with serving(host, token=TOKEN, allow_clear=networks):
                statuses = {name: client.showing(TOKEN).status() for name, client in clients.items()}
                assert statuses == {name: 200 if name in allowed else 403 for name in clients}, networks
                assert {client.status() for client in clients.values()} == {401}
        # A socket of IPv6 has given the node these addresses in another form.
        with serving(host, host="0.0.0.0", token=TOKEN, allow_clear=["192.0.2.0/25"]):
            assert clients["near 4"].showing(TOKEN).status() == 200
            claiming = clients["far 4"].showing(TOKEN).sending({"X-Forwarded-For": near.addresses[0]})
            assert claiming.status() == claiming.sending({"X-Forwarded-Proto": "https"}).status() == 403


@isolated
def test_each_kind_of_token_needs_tls_and_a_public_collection_needs_neither(tmp_path):
    (tmp_path / "secret").write_text(SECRET)
    collections = {
        "notes": NOTES | {"access": {"read": ["till", "authenticated"]}},
        "menu": NOTES | {"access": {"read": ["public"], "write": ["public"]}},
    }
    http = {"token": TOKEN, "admin_token": ADMIN, "roles": {"till": {"token": TILL}}}
    http["jwt"] = {"secret_file": str(tmp_path / "secret")}
    user = jwt.encode({"sub": "ann", "exp": 2**32}, SECRET)
    requests = {TOKEN: "GET /todos", ADMIN: "GET /admin/export", TILL: "GET /api/notes", user: "GET /api/notes"}
    with network(tmp_path) as (host, near, far):
        own, allowed, other = (visitor(client, host.addresses[0]) for client in [host, near, far])
        with serving(host, collections, **http):
            for token, request in requests.items():
                refusal = other.showing(token).send(request)
                assert refusal.status == 403 and "node.http.allow_clear" in refusal.text
            assert other.showing(user).status("PUT /api/menu/refused") == 403
            assert other.status("PUT /api/menu/tea") == 201
            assert other.send("GET /api/menu").ids == ["tea"]

        with serving(host, collections, **http, tls=tls(tmp_path), allow_clear=[near.addresses[0]]):
            secure = visitor(far, host.addresses[0], trust=ssl.create_default_context(cafile=tmp_path / "ca.pem"))
            for token, request in requests.items():
                for client in secure, allowed, own, visitor(host, "127.0.0.1"):
                    assert [client.showing(token).status(request), client.status(request)] == [200, 401]
                refusal = other.showing(token).send(request)
                assert refusal.status == 403 and "https" in refusal.text and "node.http.allow_clear" in refusal.text
            assert [secure.status("GET /api/menu"), other.status("GET /api/menu")] == [200, 403]


@isolated
def test_a_client_certificate_opens_the_data_but_not_admin(tmp_path):
    files = tls(tmp_path)
    anonymous, certified = (ssl.create_default_context(cafile=files["cert"]) for _ in range(2))
    certified.load_cert_chain(files["cert"], files["key"])
    with network(tmp_path) as (host, near, _):
        address = host.addresses[0]
        client = visitor(near, address, trust=certified)
        with serving(host, tls=files):
            assert client.status() == 401
        with serving(host, tls=files | {"client_ca": files["cert"]}, allow_clear=True):
            assert client.status() == 200
            assert client.admitted(admin_routes(client.routes())) == {}
            assert client.showing(made_token(host)).status("GET /admin/export") == 200
            for other in visitor(near, address, trust=anonymous), visitor(near, address), visitor(host, "127.0.0.1"):
                with pytest.raises(NO_ANSWER):
                    other.status()


@isolated
def test_a_node_serves_its_own_machine_at_each_address_unless_a_proxy_names_another(tmp_path):
    with network(tmp_path) as (host, near, _), serving(host):
        for address in ["127.0.0.1", "127.0.1.1", "::1", *host.addresses]:
            own = visitor(host, address)
            assert [own.status(), own.status("GET /admin/export")] == [200, 401], address
            assert own.showing(made_token(host)).status("GET /admin/export") == 200, address

        own, other = visitor(host, "127.0.0.1"), visitor(near, host.addresses[0])
        for name, value, status in [
            ("X-Forwarded-For", "127.0.0.1", 200),
            ("X-Real-IP", "::1", 200),
            ("X-Forwarded-For", "192.0.2.2", 401),
            ("X-Forwarded-For", "127.0.0.1, 192.0.2.2", 401),
            ("X-Forwarded-For", "192.0.2.2, 127.0.0.1", 401),
            ("X-Forwarded-For", "unknown", 401),
            ("X-Real-IP", "2001:db8::2", 401),
            ("Forwarded", "for=192.0.2.2", 401),
            ("Via", "1.1 proxy", 401),
        ]:
            assert [each.sending({name: value}).status() for each in [own, other]] == [status, 401], (name, value)
        assert other.sending({"Host": "localhost:8080"}).status() == 401
        for client, is_told in [(own, True), (other, False)]:
            refusal = client.send("GET /admin/export")
            assert ("todos.db-admin-token" in f"{refusal.headers}{refusal.text}") == is_told


def check_config(folder: pathlib.Path, http: dict[str, object], *options: str) -> tuple[int, set[str]]:
    """The status, and the settings that the warnings of refused clients ask for."""
    (folder / "config.yaml").write_text(json.dumps({"node": {"http": http}}))
    command = [executable(), "check-config", *options, "config.yaml"]
    result = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    return result.returncode, set(re.findall(r"node\.http\.(\w+): .*'\1: ", result.stderr))


def test_check_config_names_each_line_that_an_upgrade_needs(tmp_path):
    local, roles, files = {"host": "127.0.0.1"}, {"roles": {"till": {"token": TILL}}}, tls(tmp_path)
    for http, lacking in [
        ({}, {"allow_open"}),
        ({"token": TOKEN}, {"allow_clear"}),
        ({"admin_token": ADMIN}, {"allow_open", "allow_clear"}),
        (roles, {"allow_open", "allow_clear", "token"}),
        ({"tls": files}, {"allow_open"}),
        (local | {"hosts": ["shop.example"]}, {"allow_open"}),
        (local | roles, {"token"}),
        (local, set()),
        (local | {"token": TOKEN}, set()),
        ({"token": TOKEN, "tls": files}, set()),
        ({"tls": files | {"client_ca": files["cert"]}}, set()),
    ]:
        assert check_config(tmp_path, http) == (0, lacking), http
        assert check_config(tmp_path, http, "--upgrade") == (1 if lacking else 0, lacking), http
        for answer in [True, False] if lacking else []:
            lines = {key: None if key == "token" else answer for key in lacking}
            assert check_config(tmp_path, http | lines, "--upgrade") == (0, set()), http | lines


@isolated
def test_check_config_refuses_a_network_that_is_none_and_login_keys_in_clear(tmp_path):
    for networks in ["shop.example"], ["192.0.2.0/33"], ["2001:db8::/129"], ["192.0.2.0/"], [""]:
        assert check_config(tmp_path, {"allow_clear": networks})[0] == 2, networks
    for url, networks, status in [
        ("http://192.0.2.2/keys", None, 2),
        ("http://192.0.2.2/keys", ["192.0.2.128/25"], 2),
        ("http://192.0.2.2/keys", ["192.0.2.0/25"], 0),
        ("http://127.0.0.1/keys", None, 0),
        ("https://192.0.2.2/keys", None, 0),
    ]:
        assert check_config(tmp_path, {"jwt": {"jwks_url": url}, "allow_clear": networks})[0] == status, url
