"""Child processes, their ports and their use of the machine, and waits with a deadline."""
import contextlib
import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from types import FrameType

HOST = "127.0.0.1"
STOP_SIGNALS = [signal.SIGINT, signal.SIGTERM, signal.SIGHUP]


class Failure(Exception):
    """The run cannot give a true figure. The message names the cause."""


def exit_on_signals() -> None:
    """The first signal raises `SystemExit`. A second one must not cut the cleanup short."""
    def interrupt(number: int, _frame: FrameType | None) -> None:
        for one in STOP_SIGNALS:
            signal.signal(one, signal.SIG_IGN)
        sys.exit(128 + number)

    for number in STOP_SIGNALS:
        signal.signal(number, interrupt)


def wait_until(what: str, condition: Callable[[], bool], seconds: float, pause_seconds: float = 0.05) -> None:
    """A server that refuses the connection has not met the condition yet."""
    deadline = time.monotonic() + seconds
    while True:
        cause = ""
        try:
            if condition():
                return
        except (ConnectionError, TimeoutError) as error:
            cause = f": {error}"
        if time.monotonic() > deadline:
            raise Failure(f"waited {seconds:.0f} s in vain until {what}{cause}")
        time.sleep(pause_seconds)


def output_of(command: Sequence[str], seconds: float = 30, given: bytes = b"") -> str:
    """Runs a command to its end. `subprocess.run` kills the command at the deadline, and on Ctrl-C."""
    try:
        result = subprocess.run(command, input=given, capture_output=True, timeout=seconds)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise Failure(f"{command[0]}: {error}") from error
    if result.returncode != 0:
        cause = result.stderr.decode(errors="replace").strip()
        raise Failure(f"{command[0]} ended with status {result.returncode}: {cause}")
    return result.stdout.decode()


_given_ports: set[int] = set()


def free_port() -> int:
    """A port of the loopback interface that is free for TCP and UDP, and that no earlier call has returned."""
    for _ in range(1000):
        with socket.socket() as stream, socket.socket(type=socket.SOCK_DGRAM) as datagrams:
            stream.bind((HOST, 0))
            port: int = stream.getsockname()[1]
            with contextlib.suppress(OSError):
                datagrams.bind((HOST, port))
                if port not in _given_ports:
                    _given_ports.add(port)
                    return port
    raise Failure("found no free port")


class Server:
    """A server with its own directory and log. It inherits no settings from the environment."""

    def __init__(self, command: Sequence[str], directory: Path, variables: Mapping[str, str] | None = None) -> None:
        self._log = directory / "log"
        inherited = {name: os.environ[name] for name in ["PATH", "LD_LIBRARY_PATH"] if name in os.environ}
        environment = {**inherited, "HOME": str(directory), **(variables or {})}
        with self._log.open("wb") as log:
            # In a session of its own, the server does not get the terminal's Ctrl-C.
            self._process = subprocess.Popen(
                command, cwd=directory, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                start_new_session=True)

    @property
    def pid(self) -> int:
        return self._process.pid

    def require_running(self) -> None:
        if (status := self._process.poll()) is not None:
            tail = self._log.read_text(errors="replace")[-1500:]
            raise Failure(f"{self._log.parent.name} ended with status {status}:\n{tail}")

    def resident_megabytes(self) -> float:
        return sum(int(fields[21]) for fields in self._family().values()) * os.sysconf("SC_PAGE_SIZE") / 1e6

    def private_megabytes(self) -> float:
        """The resident memory without the pages of files, such as the executable, which the kernel can take back."""
        lines = [line for pid in self._family() for line in Path(f"/proc/{pid}/status").read_text().splitlines()]
        return sum(int(line.split()[1]) for line in lines if line.startswith("RssAnon:")) * 1024 / 1e6

    def cpu_seconds(self) -> float:
        return sum(int(fields[11]) + int(fields[12]) for fields in self._family().values()) / os.sysconf("SC_CLK_TCK")

    def written_bytes(self) -> int:
        """The bytes that the server has sent to a disk; 0 in a tmpfs. `wchar` would include sockets."""
        counts = dict(line.split(": ") for line in Path(f"/proc/{self._process.pid}/io").read_text().splitlines())
        return int(counts["write_bytes"])

    def is_asleep(self) -> bool:
        """Whether no thread runs, or waits for a core or a disk."""
        for path in Path(f"/proc/{self._process.pid}/task").glob("*/stat"):
            with contextlib.suppress(OSError):
                if path.read_text(errors="replace").rpartition(")")[2].split()[0] != "S":
                    return False
        return True

    def shut_down(self) -> None:
        """Asks the server to end, as an operator would, and waits for that."""
        self._process.terminate()
        wait_until(f"{self._log.parent.name} has ended", lambda: self._process.poll() is not None, 60)

    def stop(self) -> None:
        """Kills the server and its descendants. Their data is thrown away, so they need no clean shutdown."""
        if self._process.poll() is None:
            for pid in self._family():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            self._process.wait(30)

    def _family(self) -> dict[int, list[str]]:
        """For the server and each descendant, the fields of /proc/PID/stat that follow the name (proc(5))."""
        everyone = {}
        for path in Path("/proc").glob("[0-9]*/stat"):
            with contextlib.suppress(OSError):
                everyone[int(path.parent.name)] = path.read_text(errors="replace").rpartition(")")[2].split()
        pids = [self._process.pid]
        for parent in pids:
            pids += [pid for pid, fields in everyone.items() if fields and int(fields[1]) == parent]
        return {pid: everyone[pid] for pid in pids if everyone.get(pid)}
