"""Puts Debian's nginx in front of a real node, with the two blocks of "A proxy in front" in docs/deploy.md. Then
follows a live query through it with the JavaScript client. Only the port of the node is replaced.
"""

import contextlib
import http.client
import json
import pathlib
import re
import subprocess
import tempfile
import uuid
from collections.abc import Iterator

import pytest
from harness.manual import blocks
from harness.nodes import (
    NO_ANSWER,
    PATIENCE_SECONDS,
    ROOT,
    TETHERED,
    Node,
    eventually,
    keep_logs,
    require,
)
from harness.ports import free_port

TOKEN: str = "the-token-of-the-till"
NODE: str = """
    host: 127.0.0.1
    port: {node.port}
    roles: {{till: {{token: {token}}}}}
  database: {{path: {node.database}}}
collections:
  orders:
    fields: {{item: string, open: boolean}}
    access: {{read: [till], write: [till]}}
"""
# The block must also hold in a server that compresses JSON.
# As root, nginx gives its folders to `user`, and a user namespace has no other. Without root it ignores that setting.
NGINX: str = """
user root root; daemon off; master_process off; pid nginx.pid; error_log stderr crit;
events {{}}
http {{
    access_log access.log;
    client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; scgi_temp_path temp; uwsgi_temp_path temp;
    gzip on; gzip_types application/json; gzip_min_length 1;
    server {{
        listen 127.0.0.1:{port};
        {block}
    }}
}}
"""
FOLLOW: str = """
import { Client } from "./client.mjs";
const [url, token] = process.argv.slice(2);
new Client(url, { token }).collection("orders").live({ open: true }, ({ records, error }) => {
    if (error?.status === 401) throw error;
    console.log(JSON.stringify([...records.values()]));
});
"""


@contextlib.contextmanager
def running(command: list[str], log: pathlib.Path) -> Iterator[subprocess.Popen[bytes]]:
    with log.open("w") as file, subprocess.Popen([*TETHERED, *command], stdout=file, stderr=file) as process:
        keep_logs(log)
        try:
            yield process
        finally:
            process.kill()


class Site:
    """A node with a guarded collection and no admin token, and nginx before it."""

    def __init__(self, directory: pathlib.Path, ends: contextlib.ExitStack) -> None:
        self.directory, self.port = directory, free_port()
        self.node = ends.enter_context(Node(directory, "node"))
        self.text = blocks("deploy.md", "A proxy in front")[0] + NODE.format(node=self.node, token=TOKEN)
        self.start_node()
        location = blocks("deploy.md", "A proxy in front")[1].replace(":8080", f":{self.node.port}")
        (directory / "nginx.conf").write_text(NGINX.format(port=self.port, block=location))
        nginx = ROOT / ".build/tools/nginx"
        command = [str(nginx) if nginx.exists() else "/usr/sbin/nginx", "-p", f"{directory}/", "-c", "nginx.conf"]
        process = ends.enter_context(running(command, directory / "nginx.log"))

        def answers() -> bool:
            require(process.poll() is None, f"nginx has ended: {(directory / 'nginx.log').read_text()}")
            with contextlib.suppress(*NO_ANSWER):
                return self.ask("GET", "/health/ready")[0] == 200
            return False

        eventually("nginx answers", answers)

    def start_node(self) -> None:
        self.node.start(text=self.text)
        self.node.await_synced()

    def ask(
        self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None
    ) -> tuple[int, http.client.HTTPMessage, bytes]:
        """A request through the proxy. It has the role's token, unless there are other `headers`."""
        headers = {"Authorization": f"Bearer {TOKEN}"} if headers is None else headers
        headers = {"Host": "todos.example", "Content-Type": "application/json", **headers}
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_SECONDS)
        with contextlib.closing(connection):
            connection.request(method, "/api/v1" + path, None if body is None else json.dumps(body), headers)
            answer = connection.getresponse()
            return answer.status, answer.headers, answer.read()

    def expect(self, status: int, method: str, path: str, body: object = None) -> http.client.HTTPMessage:
        found, headers, content = self.ask(method, path, body)
        require(found == status, f"{method} {path[:50]} got {found}, not {status}: {content[:200]!r}")
        return headers

    def create(self, records: dict[str, dict[str, object]]) -> None:
        requests = [{"method": "PUT", "url": f"/api/orders/{key}", "body": body} for key, body in records.items()]
        self.expect(200, "POST", "/api/_batch", {"requests": requests})


@pytest.fixture
def site() -> Iterator[Site]:
    with tempfile.TemporaryDirectory(prefix="acs-proxy-") as name, contextlib.ExitStack() as ends:
        yield Site(pathlib.Path(name), ends)


def test_admin_operations_stay_closed(site: Site) -> None:
    require(site.ask("GET", "/api/orders", headers={})[0] == 401, "the collection is open to all")
    for method, path in [
        ("GET", "/admin/export/orders"),
        ("POST", "/admin/import/orders"),
        ("GET", "/admin/export"),
        ("POST", "/admin/backup"),
    ]:
        status = site.ask(method, path, headers={})[0]
        require(status in [401, 403], f"{method} {path} without a token got {status}")


def test_long_filters_have_pages(site: Site) -> None:
    """Both requests fill nginx's longest line. A link has three bytes for each colon of the second."""
    keys = sorted(str(uuid.uuid4()) for _ in range(215))
    site.create({key: {"item": "tea"} for key in keys})
    site.expect(200, "GET", "/api/orders?limit=1&item:ne=" + ":" * 8000)
    link = site.expect(200, "GET", "/api/orders?limit=100&id:in=" + ",".join(keys))["Link"]
    found = re.fullmatch(r'</api/v1(/api/orders\?.*)>; rel="next"', link)
    require(found, f"the link does not lead through the proxy: {link[:50]}")
    page = json.loads(site.ask("GET", found[1])[2])
    require([record["id"] for record in page] == keys[100:200], "the link does not lead to the second page")


def test_tags_stay_strong(site: Site) -> None:
    location = site.expect(201, "POST", "/api/orders", {"id": "a/b", "item": "tea"})["Location"]
    require(location == "/api/v1/api/orders/a%2Fb", f"a new record is at {location}")
    headers = {"Authorization": f"Bearer {TOKEN}", "Accept-Encoding": "gzip"}
    tag = site.ask("GET", "/api/orders/a%2Fb", headers=headers)[1]["ETag"]
    require(tag.startswith('"'), f"the tag is {tag}")
    for expected in [200, 412]:
        status = site.ask("PATCH", "/api/orders/a%2Fb", {"item": "mate"}, {**headers, "If-Match": tag})[0]
        require(status == expected, f"If-Match got {status}, not {expected}")


def test_large_batches_pass(site: Site) -> None:
    site.create({f"large-{number}": {"item": "x" * 60_000} for number in range(30)})


def test_live_queries_survive_a_restart(site: Site) -> None:
    (site.directory / "client.mjs").write_bytes(site.node.request("GET", "/client.js")[1])
    script, log = site.directory / "follow.mjs", site.directory / "follow.log"
    script.write_text(FOLLOW)
    query = "/orders?open=true"
    command = ["node", str(script), f"http://127.0.0.1:{site.port}/api/v1"]
    refused = subprocess.run([*command, "wrong"], capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    require(refused.returncode != 0 and "401" in refused.stderr, f"a wrong token is no error: {refused.stderr}")

    def await_copy(*keys: str) -> None:
        listed = json.loads(site.ask("GET", "/api" + query)[2])
        require([record["id"] for record in listed] == list(keys), f"the list is not {keys}")

        def is_equal() -> bool:
            require(client.poll() is None, f"the client has ended: {log.read_text()[-500:]}")
            lines = log.read_text().split("\n")[:-1]
            return bool(lines) and sorted(json.loads(lines[-1]), key=lambda record: record["id"]) == listed

        eventually(f"the client shows {keys}", is_equal)

    site.create({key: {"item": "a: b\n\n\u2028" + "日" * 9000, "open": True} for key in "abc"})
    with running([*command, TOKEN], log) as client:
        await_copy("a", "b", "c")
        site.create({"a": {"open": False}, "b": {"item": "changed", "open": True}, "d": {"open": True}})
        site.expect(204, "DELETE", "/api/orders/c")
        await_copy("b", "d")
        site.node.kill()
        access = site.directory / "access.log"
        eventually("the client gets 502", lambda: re.search(r'/events/.*" 502 ', access.read_text()))
        site.start_node()
        site.create({"d": {"open": False}, "e": {"open": True}})
        await_copy("b", "e")
