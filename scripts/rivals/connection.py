"""A TCP connection that opens at its first use, and again after an error."""
import contextlib
import io
import socket
import struct
from collections.abc import Iterator

from .processes import HOST

TIMEOUT_SECONDS = 120


class Connection:
    def __init__(self, port: int) -> None:
        self.port = port
        self._stream: io.BufferedRWPair | None = None
        self._socket: socket.socket | None = None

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
                self._socket = plain
        try:
            yield self._stream
        except OSError:
            self.close()
            raise

    def packet_bytes(self) -> int:
        """The bytes of the open connection's IP packets so far, in both directions. See Linux's `struct tcp_info`."""
        assert self._socket and self.is_open
        info = self._socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 144)
        sent, received, segments_out, segments_in = struct.unpack_from("QQII", info, 120)
        has_timestamps = info[5] & 1
        return int(sent + received + (segments_out + segments_in) * (52 if has_timestamps else 40))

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
