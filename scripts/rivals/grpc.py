"""A small gRPC client: one unary call at a time, over HTTP/2 without TLS (RFC 9113)."""
import io

from .connection import Connection, receive, send
from .processes import HOST, Failure

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
REQUEST_HEADERS = {"content-type": "application/grpc", "te": "trailers"}
MAX_FRAME_BYTES = 16_384
FIRST_WINDOW_BYTES = 65_535


def with_prefix(message: bytes) -> bytes:
    """The body of a request or an answer: a byte for "not compressed", the length and the message."""
    return b"\0" + len(message).to_bytes(4, "big") + message


def repeated_call(path: str, body: bytes) -> bytes:
    """The frames for load.c. As with gRPC's libraries, later calls refer to the header fields of the first one."""
    fields = _header_fields(path)
    # Literal fields with indexing, and indexed fields, of which the newest is number 62 (RFC 7541, section 6).
    first = b"".join(b"\x40" + field for field in fields)
    later = bytes(0x80 | 62 + age for age in reversed(range(len(fields))))
    headers = [_frame(HEADERS, END_HEADERS, 0, block) for block in [first, later]]
    return b"".join([*headers, _frame(DATA, END_STREAM, 0, body)])


class GRPCClient:
    """Requests and answers must fit a stream's first window of 64 KiB."""

    def __init__(self, port: int) -> None:
        self.connection = Connection(port)
        self._stream_id = -1
        self._send_window_bytes = FIRST_WINDOW_BYTES
        self._received_bytes = 0

    def call(self, path: str, message: bytes) -> bytes:
        body = with_prefix(message)
        is_new = not self.connection.is_open
        with self.connection.exchange() as stream:
            if is_new:
                self._stream_id, self._send_window_bytes, self._received_bytes = -1, FIRST_WINDOW_BYTES, 0
                send(stream, PREFACE + _frame(SETTINGS, 0, 0, b""))
            self._stream_id += 2
            while self._send_window_bytes < len(body):
                self._read_frame(stream)
            self._send_window_bytes -= len(body)
            send(stream, self._request(path, body))
            answer, is_last = b"", False
            while not is_last:
                data, is_last = self._read_frame(stream)
                answer += data
                if len(answer) >= FIRST_WINDOW_BYTES:
                    raise Failure(f"the answer to {path} does not fit the window of {FIRST_WINDOW_BYTES} bytes")
        if not answer:
            # The client decodes no headers, so the status of the error is unknown.
            raise ConnectionError(f"the server refused {path}")
        return answer[5:]

    def _request(self, path: str, body: bytes) -> bytes:
        # Literal fields without indexing (RFC 7541, section 6.2.2).
        block = b"".join(b"\0" + field for field in _header_fields(path))
        frames = [_frame(HEADERS, END_HEADERS, self._stream_id, block)]
        for start in range(0, len(body), MAX_FRAME_BYTES):
            end = start + MAX_FRAME_BYTES
            frames.append(_frame(DATA, END_STREAM if end >= len(body) else 0, self._stream_id, body[start:end]))
        if self._received_bytes:
            frames.insert(0, _frame(WINDOW_UPDATE, 0, 0, self._received_bytes.to_bytes(4, "big")))
            self._received_bytes = 0
        return b"".join(frames)

    def _read_frame(self, stream: io.BufferedRWPair) -> tuple[bytes, bool]:
        """Returns the frame's part of the answer, and whether the answer has ended."""
        head = receive(stream, 9)
        payload = receive(stream, int.from_bytes(head[:3], "big"))
        kind, flags, stream_id = head[3], head[4], int.from_bytes(head[5:], "big")
        if kind == GOAWAY:
            raise ConnectionError("the server closed the connection")
        if kind in (SETTINGS, PING) and not flags & ACK:
            send(stream, _frame(kind, ACK, 0, payload if kind == PING else b""))
        if kind == WINDOW_UPDATE and stream_id == 0:
            self._send_window_bytes += int.from_bytes(payload, "big")
        data = payload if kind == DATA else b""
        self._received_bytes += len(data)
        is_last = kind == RST_STREAM or (kind in (DATA, HEADERS) and bool(flags & END_STREAM))
        return data, is_last and stream_id == self._stream_id


def _header_fields(path: str) -> list[bytes]:
    headers = {":method": "POST", ":scheme": "http", ":path": path, ":authority": HOST, **REQUEST_HEADERS}
    return [f"{chr(len(name))}{name}{chr(len(value))}{value}".encode() for name, value in headers.items()]


def _frame(kind: int, flags: int, stream_id: int, payload: bytes) -> bytes:
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream_id.to_bytes(4, "big") + payload
