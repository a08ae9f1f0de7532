"""The script's end of probe.c."""
import socket
import struct
from dataclasses import dataclass
from pathlib import Path

from rivals.processes import Failure, output_of

TIMEOUT_SECONDS = 120
ANSWER = struct.Struct("QQ")


@dataclass(frozen=True)
class Sample:
    """The work of one node during one request."""

    profile: str
    statement_count: int
    byte_count: int


def build_library(directory: Path) -> Path:
    library = directory / "probe.so"
    sources = map(str, Path(__file__).parent.glob("*.c"))
    output_of(["clang", "-O2", "-shared", "-fPIC", "-o", str(library), *sources, "-lsqlite3"], TIMEOUT_SECONDS)
    return library


class Probe:
    def __init__(self, directory: Path) -> None:
        """Listens for the node that will start in this directory."""
        self._directory = directory
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self._socket.settimeout(TIMEOUT_SECONDS)
        self._socket.bind(str(directory / "probe"))
        self._socket.listen()

    def instrument(self) -> None:
        with self._socket as listener:
            self._socket, _ = listener.accept()
        self._socket.settimeout(TIMEOUT_SECONDS)
        self._command(b"i")

    def zero(self) -> None:
        self._command(b"z")

    def sample(self) -> Sample:
        """The work since `zero`."""
        counts = self._command(b"d")
        [dump] = self._directory.glob("profile.*")
        profile = dump.read_text(errors="replace")
        dump.unlink()
        return Sample(profile, *counts)

    def _command(self, command: bytes) -> tuple[int, ...]:
        self._socket.send(command)
        if not (answer := self._socket.recv(ANSWER.size)):
            raise Failure(f"{self._directory.name} has ended")
        return ANSWER.unpack(answer)
