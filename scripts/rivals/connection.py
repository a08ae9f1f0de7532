"""A TCP connection that opens at its first use, and again after an error."""
import contextlib
import io
import socket
from collections.abc import Iterator

from .processes import HOST

TIMEOUT_SECONDS = 120


class Connection:
    def __init__(self, port: int) -> None:
        self.port = port
        self._stream: io.BufferedRWPair | None = None

    @property
    def is_open(self) -> bool:
        return self._stream is not None

    @contextlib.contextmanager
    def exchange(self) -> Iterator[io.BufferedRWPair]:
        if self._stream is None:
            with socket.create_connection((HOST, self.port), TIMEOUT_SECONDS) as plain:
                plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                # The file keeps the socket open.
                self._stream = plain.makefile("rwb")
        try:
            yield self._stream
        except OSError:
            self.close()
            raise

    def close(self) -> None:
        if self._stream is not None:
            with contextlib.suppress(OSError):
                self._stream.close()
        self._stream = None


def send(stream: io.BufferedRWPair, data: bytes) -> None:
    stream.write(data)
    stream.flush()


def receive(stream: io.BufferedRWPair, byte_count: int) -> bytes:
    data = stream.read(byte_count)
    if len(data) < byte_count:
        raise ConnectionError("the server closed the connection")
    return data
