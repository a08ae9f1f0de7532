"""A small HTTP/1.1 client. `http.client` would add more time to each request than the gRPC client does."""
import io
import json
import time
from dataclasses import dataclass
from typing import Any

from .connection import Connection, receive, send
from .processes import HOST, Failure

# Servers close idle connections, so the client opens a new one after a pause.
MAX_IDLE_SECONDS = 5


@dataclass(frozen=True)
class Answer:
    status: int
    headers: dict[str, str]
    body: bytes

    def require(self, *statuses: int) -> "Answer":
        if self.status not in statuses:
            raise Failure(f"a server answered {self.status}, not {statuses[0]}: {self.body[:300]!r}")
        return self

    def json(self) -> Any:
        return json.loads(self.body)


class HTTPClient:
    def __init__(self, port: int) -> None:
        self.connection = Connection(port)
        self._last_use = time.monotonic()

    def request(self, method: str, path: str, body: bytes = b"", authorization: str = "") -> Answer:
        if time.monotonic() - self._last_use > MAX_IDLE_SECONDS:
            self.connection.close()
        self._last_use = time.monotonic()
        lines = [f"{method} {path} HTTP/1.1", f"Host: {HOST}:{self.connection.port}"]
        if method != "GET":
            lines += ["Content-Type: application/json", f"Content-Length: {len(body)}"]
        if authorization:
            lines.append(f"Authorization: {authorization}")
        with self.connection.exchange() as stream:
            send(stream, "\r\n".join([*lines, "", ""]).encode() + body)
            answer = _read_answer(stream)
        if answer.headers.get("connection") == "close":
            self.connection.close()
        return answer


def _read_answer(stream: io.BufferedRWPair) -> Answer:
    status = int(_read_line(stream).split()[1])
    headers = {}
    while line := _read_line(stream):
        name, _, value = line.partition(":")
        headers[name.lower()] = value.strip()
    if headers.get("transfer-encoding") != "chunked":
        return Answer(status, headers, receive(stream, int(headers.get("content-length", 0))))
    chunks = []
    while size := int(_read_line(stream), 16):
        chunks.append(receive(stream, size + 2)[:-2])
    _read_line(stream)
    return Answer(status, headers, b"".join(chunks))


def _read_line(stream: io.BufferedRWPair) -> str:
    if not (line := stream.readline()):
        raise ConnectionError("the server closed the connection")
    return line.decode("latin-1").strip()
