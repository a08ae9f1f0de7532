"""A balancer for browsers, which loses answers on request and notes what the nodes have said."""

import contextlib
import dataclasses
import http.client
import http.server
import threading
from collections.abc import Callable, Iterator, Sequence

from .nodes import NO_ANSWER, PATIENCE_SECONDS, Node

# The balancer itself has an empty page here.
PAGE: str = "/empty.html"
KEY: str = "Idempotency-Key"


@dataclasses.dataclass(frozen=True)
class Write:
    """A write that a node has answered with a success."""

    node: Node
    key: str | None
    is_replayed: bool


class Balancer(http.server.ThreadingHTTPServer):
    """Gives all requests to one node, until that fails or its answer is lost. As HAProxy does, it then closes the
    client's connection without a word."""

    def __init__(self, nodes: Sequence[Node], host: str = "127.0.0.1") -> None:
        super().__init__((host, 0), Relay)
        self.url: str = f"http://{host}:{self.server_port}"
        self.nodes: Sequence[Node] = nodes
        self.current: Node = nodes[0]
        # What health checks would have found.
        self.avoided: set[Node] = set()
        self.writes: list[Write] = []
        self.before_write: Callable[[Node], None] = lambda _: None
        self.loses: Callable[[Write], bool] = lambda _: False
        # Drops the header Idempotency-Key from requests.
        self.hides_keys: bool = False

    @contextlib.contextmanager
    def running(self) -> Iterator["Balancer"]:
        with self:
            threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()
            try:
                yield self
            finally:
                self.shutdown()

    def move_on(self, failed: Node) -> None:
        place = self.nodes.index(failed) + 1
        if self.current is failed:
            others = [*self.nodes[place:], *self.nodes[:place]]
            self.current = next(node for node in others if node not in self.avoided)


class Relay(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Balancer

    def handle(self) -> None:
        # The browser may have given up.
        with contextlib.suppress(ConnectionError):
            super().handle()

    def relay(self) -> None:
        if self.path == PAGE:
            return self.answer(200, [("Content-Type", "text/html")], b"<!doctype html><title>Empty</title>")
        balancer, node = self.server, self.server.current
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        is_write = self.command not in ("GET", "OPTIONS")
        if is_write:
            balancer.before_write(node)
        try:
            answer, content = self.ask(node, body)
        except NO_ANSWER:
            return self.hang_up(node)
        if is_write and answer.status < 300:
            write = Write(node, self.headers[KEY], answer.headers["Idempotent-Replayed"] == "true")
            balancer.writes.append(write)
            if balancer.loses(write):
                return self.hang_up(node)
        self.answer(answer.status, answer.getheaders(), content)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = do_OPTIONS = relay

    def ask(self, node: Node, body: bytes) -> tuple[http.client.HTTPResponse, bytes]:
        headers = {name: value for name, value in self.headers.items()
                   if not (self.server.hides_keys and name.lower() == KEY.lower())}
        with contextlib.closing(http.client.HTTPConnection(node.host, node.port, PATIENCE_SECONDS)) as connection:
            connection.request(self.command, self.path, body or None, headers)
            answer = connection.getresponse()
            return answer, answer.read()

    def hang_up(self, node: Node) -> None:
        self.server.move_on(node)
        self.close_connection = True

    def answer(self, status: int, headers: list[tuple[str, str]], content: bytes) -> None:
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)
