"""Clients of a real node's REST API, for the tests of collections."""

import contextlib
import dataclasses
import http.client
import json
import pathlib
import re
import socket
import tempfile
import threading
from collections.abc import Callable, Iterator
from typing import Any

from .nodes import NO_ANSWER, PATIENCE_SECONDS, Node, eventually, executable, require, start_cluster

Record = dict[str, Any]


def same(found: object, expected: object, what: str) -> None:
    require(found == expected, f"{what}: found {found!r:.600}, expected {expected!r:.600}")


@dataclasses.dataclass
class Answer:
    status: int
    headers: http.client.HTTPMessage
    text: str

    @property
    def json(self) -> Any:
        return json.loads(self.text)

    @property
    def ids(self) -> list[str]:
        return [record["id"] for record in self.json]

    @property
    def next(self) -> str | None:
        """The path of the next page."""
        found = re.fullmatch(r'<(.*)>; rel="next"', self.headers.get("Link", ""))
        return found[1] if found else None


class Client:
    """A request is a method and a path, such as `GET /api`. A client without a token is the operator at `/admin`."""

    def __init__(self, node: Node, token: str | None = None) -> None:
        self.admin_headers = node.admin_headers
        self.host: str = node.host
        self.port: int = node.port
        self.headers = {"Authorization": f"Bearer {token}"} if token else {}

    def begin(
        self, request: str, body: object = None, headers: dict[str, str] | None = None
    ) -> http.client.HTTPConnection:
        method, path = request.split(" ")
        connection = http.client.HTTPConnection(self.host, self.port, timeout=PATIENCE_SECONDS)
        headers = {"Content-Type": "application/json", **(self.headers or self.admin_headers(path)), **(headers or {})}
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        return connection

    def send(self, request: str, body: object = None, headers: dict[str, str] | None = None) -> Answer:
        """Of a stream, only the head is read."""
        with contextlib.closing(self.begin(request, body, headers)) as connection, connection.getresponse() as answer:
            is_stream = answer.headers.get_content_type() == "text/event-stream"
            return Answer(answer.status, answer.headers, "" if is_stream else answer.read().decode(errors="replace"))

    def expect(self, status: int, request: str, body: object = None, headers: dict[str, str] | None = None) -> Answer:
        answer = self.send(request, body, headers)
        complaint = f"{request} {json.dumps(body):.200} got {answer.status}, not {status}: {answer.text:.400}"
        require(answer.status == status, complaint)
        return answer

    def get(self, path: str) -> Answer:
        return self.expect(200, f"GET {path}")

    def load(self, collection: str, records: list[Record]) -> None:
        """Imports records as an operator."""
        for start in range(0, len(records), 1_000):
            part = records[start : start + 1_000]
            path = f"/admin/import/{collection}"
            # Rows without ids could double the records that the collection has.
            force = {} if all("id" in record for record in part) else {"force": True}
            answer = self.expect(200, f"POST {path}", {"records": part, **force}, self.admin_headers(path))
            same(answer.json["created"], len(part), f"the new records of {collection}")


class Stream:
    """A live query, which has had its `ready`. A `with` statement closes it."""

    def __init__(self, client: Client, path: str) -> None:
        self.events: list[tuple[str, Record]] = []
        self.connection = client.begin(f"GET {path}")
        self.socket = self.connection.sock
        self.answer = self.connection.getresponse()
        same(self.answer.status, 200, f"the status of {path}")
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        self.await_event("ready")

    def __enter__(self) -> "Stream":
        return self

    def __exit__(self, *_: object) -> None:
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.reader.join()
        self.connection.close()

    def read(self) -> None:
        name = ""
        with contextlib.suppress(*NO_ANSWER):
            for line in self.answer:
                field, _, value = line.decode().rstrip("\n").partition(": ")
                if field == "event":
                    name = value
                elif field == "data":
                    self.events.append((name, json.loads(value).get("record", {})))

    @property
    def summary(self) -> list[str]:
        """The name of each event, and the id of its record."""
        return [f"{name} {record.get('id', '')}".strip() for name, record in self.events]

    def await_event(self, summary: str) -> None:
        eventually(f"the stream has {summary}", lambda: summary in self.summary or not self.reader.is_alive())
        require(summary in self.summary, f"the stream has ended without {summary}: {self.summary}")

    def await_end(self) -> None:
        eventually("the stream ends", lambda: not self.reader.is_alive())


@contextlib.contextmanager
def cluster(count: int, declarations: Record, http: Callable[[pathlib.Path], Record] | None = None) -> Iterator[Any]:
    """Synced nodes with these top-level settings. `http` gets their folder, and gives settings of `node.http`."""
    with tempfile.TemporaryDirectory(prefix="acs-api-") as name, contextlib.ExitStack() as ends:
        nodes = [ends.enter_context(Node(pathlib.Path(name), f"node-{number}")) for number in range(count)]
        more = http(pathlib.Path(name)) if http else {}
        for node in nodes:
            node.settings.update(json.loads(json.dumps(declarations)))
            node.settings["node"]["http"].update(more)
        start_cluster(nodes, executable())
        yield nodes
