"""Repeats requests with the client of load.c, which speaks both HTTP/1.1 and gRPC."""
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from .grpc import repeated_call
from .processes import HOST, Failure, output_of

# In a request's body, this stands for a number that no other request of the run has.
NUMBER = "#" * 12
# More than one turn can use.
NUMBERS_PER_TURN = 10**8


@dataclass(frozen=True)
class Request:
    port: int
    path: str
    # The only status that counts as a success.
    status: int
    body: bytes = b""
    is_grpc: bool = False
    # Of an HTTP request with a body.
    method: str = "POST"

    def encode(self) -> bytes:
        if self.is_grpc:
            return repeated_call(self.path, self.body)
        head = f"{self.path} HTTP/1.1\r\nHost: {HOST}:{self.port}\r\n"
        if not self.body:
            return f"GET {head}\r\n".encode()
        head += f"Content-Type: application/json\r\nContent-Length: {len(self.body)}\r\n"
        return f"{self.method} {head}\r\n".encode() + self.body


@dataclass(frozen=True)
class Load:
    answer_count: int
    body_bytes: int


class LoadClient:
    def __init__(self, compiler: str, directory: Path) -> None:
        self._program = directory / "load"
        self._turn_count = 0
        output_of([compiler, "-O2", "-o", str(self._program), str(Path(__file__).with_suffix(".c"))], 120)

    def run(self, cycle: Sequence[Request], connection_count: int, seconds: float) -> Load:
        """The connections share one cycle, and each has one request under way. Fails unless all succeed."""
        first, texts = cycle[0], [request.encode() for request in cycle]
        if len(set(map(len, texts))) > 1:
            raise Failure("the requests of a cycle must have one length")
        self._turn_count += 1
        numbers = [first.port, connection_count, round(seconds * 1000), first.status,
                   self._turn_count * NUMBERS_PER_TURN, len(cycle), len(texts[0])]
        command = [str(self._program), "grpc" if first.is_grpc else "http1", *map(str, numbers)]
        return Load(*map(int, output_of(command, seconds + 30, b"".join(texts)).split()))
