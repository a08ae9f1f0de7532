"""Repeats a create with the client of creates.c, which can give each request a key of its own."""
from pathlib import Path

from .grpc import repeated_call
from .load import Request
from .processes import HOST, output_of

# In a request's body, this stands for a number that no other request of the run has.
NUMBER = "#" * 12
# More than one turn can use.
NUMBERS_PER_TURN = 10**8


class CreateClient:
    def __init__(self, compiler: str, directory: Path) -> None:
        self._program = directory / "creates"
        self._turn_count = 0
        output_of([compiler, "-O2", "-o", str(self._program), str(Path(__file__).with_suffix(".c"))], 120)

    def run(self, request: Request, connection_count: int, seconds: float) -> int:
        """Returns the number of answers. Each connection has one request under way. Fails unless all succeed."""
        self._turn_count += 1
        numbers = [request.port, connection_count, round(seconds * 1000), request.status,
                   self._turn_count * NUMBERS_PER_TURN]
        command = [str(self._program), "grpc" if request.is_grpc else "http1", *map(str, numbers)]
        return int(output_of(command, seconds + 30, _encode(request)))


def _encode(request: Request) -> bytes:
    if request.is_grpc:
        return repeated_call(request.path, request.body)
    return (f"POST {request.path} HTTP/1.1\r\nHost: {HOST}:{request.port}\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(request.body)}\r\n\r\n").encode() + request.body
