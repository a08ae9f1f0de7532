"""Repeats reads with h2load, which speaks both HTTP/1.1 and the HTTP/2 of gRPC."""
import re
from collections import Counter
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from .grpc import REQUEST_HEADERS
from .processes import HOST, Failure, output_of


@dataclass(frozen=True)
class Request:
    port: int
    path: str
    # The only status that counts as a success.
    status: int
    body: bytes = b""
    is_grpc: bool = False


@dataclass(frozen=True)
class Load:
    answer_count: int
    body_bytes: int
    per_second: float


@dataclass(frozen=True)
class LoadClient:
    program: str
    directory: Path

    def version(self) -> str:
        return output_of([self.program, "--version"]).strip().rpartition("/")[2]

    def run_apart(self, cycles: Sequence[Sequence[Request]], seconds: float) -> Load:
        """Each cycle gets a connection of its own. h2load has one body, so only the paths of a cycle count."""
        with ThreadPoolExecutor(len(cycles)) as pool:
            runs = [pool.submit(self._run, cycle, seconds, f"h2load-{index}") for index, cycle in enumerate(cycles)]
        loads = [run.result() for run in runs]
        answer_count = sum(load.answer_count for load in loads)
        return Load(answer_count, sum(load.body_bytes for load in loads), answer_count / seconds)

    def _run(self, cycle: Sequence[Request], seconds: float, name: str) -> Load:
        """One request is under way at a time. Fails unless every answer has the request's status."""
        request, log, body = cycle[0], self.directory / f"{name}.log", self.directory / f"{name}.body"
        log.unlink(missing_ok=True)
        command = [self.program, "--clients=1", "--max-concurrent-streams=1",
                   f"--duration={round(seconds * 1000)}ms", f"--log-file={log}"]
        if request.body:
            body.write_bytes(request.body)
            command.append(f"--data={body}")
        if request.is_grpc:
            command += [f"--header={name}: {value}" for name, value in REQUEST_HEADERS.items()]
        else:
            command += ["--h1", "--header=content-type: application/json"]
        summary = output_of([*command, *(f"http://{HOST}:{each.port}{each.path}" for each in cycle)], seconds + 30)
        statuses = Counter(int(line.split()[1]) for line in log.read_text().splitlines())
        body_bytes = re.search(r"\((\d+)\) data", summary)
        if set(statuses) != {request.status} or " 0 failed, 0 errored, 0 timeout" not in summary or not body_bytes:
            raise Failure(f"{request.path} should answer {request.status}, and answered {dict(statuses)}:\n{summary}")
        return Load(statuses.total(), int(body_bytes[1]), statuses.total() / seconds)
