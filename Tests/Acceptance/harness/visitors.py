"""Clients that ask a node for all its routes, from any network namespace, and a proxy without any options."""

import contextlib
import dataclasses
import http.client
import pathlib
import re
import shutil
import ssl
import subprocess
import urllib.parse
from collections.abc import Callable, Iterable, Iterator

from .clients import Answer
from .nodes import NO_ANSWER, PATIENCE_SECONDS, ROOT, eventually, keep_logs, require

# The routes that /openapi.json may leave out.
UNLISTED: list[str] = ["/", "/client.js", "/docs", "/events", "/metrics", "/openapi.json", "/openapi.yaml"]
PROXY_PORT: int = 80
# As root, nginx gives its folders to `user`, and a user namespace has no other.
NGINX: str = f"""
user root root; daemon off; master_process off; pid nginx.pid; error_log stderr crit;
events {{}}
http {{
    access_log off;
    client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; scgi_temp_path temp; uwsgi_temp_path temp;
    server {{
        listen {PROXY_PORT};
        location / {{ proxy_pass http://127.0.0.1:8080; }}
    }}
}}
"""


@dataclasses.dataclass(frozen=True)
class Visitor:
    """A request is a method and a path, such as `GET /api`."""

    url: str
    # Enters the visitor's network namespace.
    inside: Callable[[], contextlib.AbstractContextManager[None]] = contextlib.nullcontext
    trust: ssl.SSLContext | None = None
    headers: dict[str, str] = dataclasses.field(default_factory=dict)

    def sending(self, headers: dict[str, str]) -> "Visitor":
        return dataclasses.replace(self, headers=self.headers | headers)

    def showing(self, token: str) -> "Visitor":
        return self.sending({"Authorization": f"Bearer {token}"})

    def send(self, request: str, body: str = "{}") -> Answer:
        """Of a stream, only the head is read. Raises one of `NO_ANSWER`."""
        method, path = request.split()
        url = urllib.parse.urlsplit(self.url)
        connection = http.client.HTTPConnection(url.netloc, timeout=PATIENCE_SECONDS)
        if url.scheme == "https":
            connection = http.client.HTTPSConnection(url.netloc, timeout=PATIENCE_SECONDS, context=self.trust)
        with contextlib.closing(connection):
            with self.inside():
                connection.connect()
            content = body.encode() if method in ("POST", "PUT", "PATCH") else None
            connection.request(method, path, content, {"Content-Type": "application/json"} | self.headers)
            with connection.getresponse() as answer:
                is_stream = answer.headers.get_content_type() == "text/event-stream"
                text = "" if is_stream else answer.read().decode(errors="replace")
                return Answer(answer.status, answer.headers, text)

    def status(self, request: str = "GET /todos") -> int:
        return self.send(request).status

    def await_ready(self) -> None:
        def is_ready() -> bool:
            with contextlib.suppress(*NO_ANSWER):
                return self.status("GET /health/ready") == 200
            return False

        eventually(f"{self.url} is ready", is_ready)

    def routes(self) -> list[str]:
        """A request for each operation of the node's description, and for each route beside it."""
        paths = self.send("GET /openapi.json").json["paths"]
        found = {f"GET {path}" for path in UNLISTED}
        found |= {
            f"{method.upper()} {re.sub(r'{[^}]*}', '1', path)}"
            for path, operations in paths.items()
            for method in operations.keys() - {"parameters"}
        }
        require({"DELETE /todos/1", "POST /admin/backup"} < found, f"the description has only {found}")
        return sorted(found | {each.replace("GET", "HEAD") for each in found})

    def admitted(self, requests: Iterable[str]) -> dict[str, int]:
        """The status of each request that is not refused for its caller. A 404 or 422 has passed the guard."""
        statuses = {request: self.status(request) for request in requests}
        return {request: status for request, status in statuses.items() if status not in (401, 403)}


def admin_routes(routes: list[str]) -> list[str]:
    return [route for route in routes if " /admin/" in route]


@contextlib.contextmanager
def plain_nginx(enter: list[str], folder: pathlib.Path) -> Iterator[None]:
    """Passes `PROXY_PORT` of a host on to its node. `enter` is the start of a command that runs on that host."""
    folder.mkdir()
    (folder / "nginx.conf").write_text(NGINX)
    program = shutil.which(ROOT / ".build/tools/nginx") or "/usr/sbin/nginx"
    command = [*enter, str(program), "-p", f"{folder}/", "-c", "nginx.conf"]
    with (folder / "log").open("w") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        keep_logs(folder / "log")
        try:
            yield
        finally:
            process.kill()
