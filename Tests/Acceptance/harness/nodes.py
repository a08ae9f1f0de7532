"""Real nodes of any release on 127.0.0.1."""
import contextlib, http.client, json, os, pathlib, re, signal, subprocess, time, urllib.parse
from typing import Any, Callable, Iterator, TextIO

from .ports import free_port

ROOT: pathlib.Path = pathlib.Path(__file__).resolve().parents[3]
# The one deadline for all that a test waits for. A test of promptness has the marker `measured`.
PATIENCE_SECONDS: float = 90
# A request may have been carried out or not.
NO_ANSWER: tuple[type[Exception], ...] = (OSError, http.client.HTTPException)
# The start of a command that the kernel kills when the thread that started it ends.
TETHERED: list[str] = ["setpriv", "--pdeathsig", "KILL"]
# The logs that a failed test shows. They are open, so they outlast their temporary directories.
LOGS: dict[pathlib.Path, TextIO] = {}


class Failure(Exception):
    """A promise is broken, or a step cannot be taken."""


def require(condition: object, complaint: str) -> None:
    if not condition:
        raise Failure(complaint)


def eventually(claim: str, condition: Callable[[], object], pause: float | None = None) -> None:
    """A look costs requests, so a long wait looks less often. A condition that makes a load names its own `pause`."""
    start = time.monotonic()
    while not condition():
        seconds = time.monotonic() - start
        require(seconds < PATIENCE_SECONDS, f"not within {PATIENCE_SECONDS:.0f} s: {claim}")
        time.sleep(min(max(0.02, seconds / 20), 0.1) if pause is None else pause)


def run(executable: str, *arguments: object, text: str = "", statuses: tuple[int, ...] = (0,)) -> str:
    """The standard output of a command, which has to end with one of the statuses. `text` is its input."""
    command = [executable, *map(str, arguments)]
    result = subprocess.run(command, input=text, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    require(result.returncode in statuses, f"{' '.join(command)} ended with {result.returncode}: {result.stderr}")
    return result.stdout


def executable() -> str:
    """The executable under test: $AUTO_CLUSTER_SYNC, or that of `make build`."""
    path = os.path.abspath(os.environ.get("AUTO_CLUSTER_SYNC") or ROOT / ".build/release/auto-cluster-sync")
    require(os.path.isfile(path), f"{path} is missing: run `make build`, or set AUTO_CLUSTER_SYNC")
    return path


def keep_logs(*paths: pathlib.Path) -> None:
    for path in paths:
        if path not in LOGS:
            LOGS[path] = path.open(errors="replace")


def build_released(*version: str) -> str:
    """The executable of a release, by default of the last one. The first call builds it."""
    result = subprocess.run([ROOT / "scripts" / "build-released", *version], stdout=subprocess.PIPE, text=True)
    require(result.returncode == 0, "the released executable could not be built")
    return result.stdout.strip()


def todo_path(key: str) -> str:
    return "/todos/by-extern-id/" + urllib.parse.quote(key, safe="")


def admin_token_beside(database: pathlib.Path) -> str | None:
    """The last admin token that a node has made for this database."""
    file = pathlib.Path(f"{database}-admin-token")
    return file.read_text().partition("\n")[0] if file.is_file() else None


class Endpoint:
    """The REST API of a node, whoever has started it."""

    host: str = "127.0.0.1"

    def __init__(self, port: int, name: str, token: str | None = None) -> None:
        self.port, self.name, self.token = port, name, token
        self.url = f"http://127.0.0.1:{port}"

    def made_admin_token(self) -> str | None:
        """The admin token that the node has made, if it has made one and the test can reach its files."""
        return None

    def admin_headers(self, path: str) -> dict[str, str]:
        """What an operator adds to a request for this path."""
        token = self.made_admin_token() if path.startswith("/admin/") else None
        return {"Authorization": f"Bearer {token}"} if token else {}

    def request(self, method: str, path: str, body: object = None) -> tuple[int, bytes]:
        """Status and body of the answer. Raises one of `NO_ANSWER`."""
        status, _, content = self.exchange(method, path, body)
        return status, content

    def exchange(
        self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None
    ) -> tuple[int, http.client.HTTPMessage, bytes]:
        """Status, headers and body of the answer. Raises one of `NO_ANSWER`."""
        headers = self.admin_headers(path) | (headers or {})
        if self.token:
            headers = {"Authorization": f"Bearer {self.token}", **(headers or {})}
        connection = http.client.HTTPConnection(self.host, self.port, timeout=PATIENCE_SECONDS)
        try:
            if body is None:
                connection.request(method, path, None, headers or {})
            else:
                headers = {"Content-Type": "application/json", **(headers or {})}
                connection.request(method, path, json.dumps(body).encode(), headers)
            answer = connection.getresponse()
            return answer.status, answer.headers, answer.read()
        finally:
            connection.close()

    def ask(self, method: str, path: str, body: object = None) -> Any:
        """The JSON of an answer, which has to be a success."""
        status, content = self.request(method, path, body)
        require(status < 300, f"{self.name} answered {method} {path} with {status}: {content!r}")
        return json.loads(content or "null")

    def has(self, key: str) -> bool:
        return self.request("GET", todo_path(key))[0] == 200

    def add(self, text):
        return self.ask("POST", "/todos", {"extern_id": os.urandom(8).hex(), "todo": text})

    def todo(self, text):
        """The todo with this text, or an empty dictionary."""
        return next((todo for todo in self.ask("GET", "/todos") if todo["todo"] == text), {})

    def change(self, text, **fields):
        self.ask("PUT", f"/todos/{self.todo(text)['id']}", fields)

    def delete(self, text):
        self.ask("DELETE", f"/todos/{self.todo(text)['id']}")


class Node(Endpoint):
    """One node of a cluster. Its files and ports outlive its processes. A `with` statement kills the last one."""

    # That of an earlier process. A start with an admin token in its settings, or of an older release, leaves it there.
    former_admin_token: str | None = None

    def __init__(self, directory: pathlib.Path, name: str, transport: str = "udp", key: str | None = None) -> None:
        super().__init__(free_port(), name)
        self.address = f"127.0.0.1:{free_port()}"
        self.database, self.configuration, self.log = (directory / f"{name}.{kind}" for kind in ["db", "yaml", "log"])
        self.process: subprocess.Popen[bytes] | None = None
        # Further variables for its processes.
        self.environment: dict[str, str] = {}
        # Every release has these settings.
        self.settings: dict[str, Any] = {
            "node": {
                "name": name, "http": {"host": "127.0.0.1", "port": self.port},
                "transport": {"kind": transport, "bind_addr": self.address}, "database": {"path": str(self.database)},
            },
            "cluster": {"seeds": [], "encrypt_key": key},
        }

    def __enter__(self) -> "Node":
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def made_admin_token(self) -> str | None:
        token = admin_token_beside(self.database)
        return None if token == self.former_admin_token else token

    def start(self, program: str | None = None, text: str | None = None) -> None:
        """Starts `program`, or the executable under test. Its configuration is `text`, or the settings."""
        self.configuration.write_text(json.dumps(self.settings) if text is None else text)
        self.configuration.chmod(0o600)
        self.former_admin_token = admin_token_beside(self.database)
        command = [*TETHERED, program or executable(), "-config", str(self.configuration)]
        with self.log.open("a") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=os.environ | self.environment)
        keep_logs(self.log)

    def start_ready(self) -> None:
        """Starts the node, and waits for its probe, which needs no token."""
        self.start()
        self.await_state("ready", path="/health/ready")

    def found_alone(self, program: str | None = None) -> None:
        """Makes an empty database that has founded a cluster of its own. It serves before it has met its seeds."""
        cluster = self.settings["cluster"]
        self.settings["cluster"] = cluster | {"seeds": []}
        self.start(program)
        self.await_state("ready", path="/health/ready")
        self.stop()
        self.settings["cluster"] = cluster

    @contextlib.contextmanager
    def running(self) -> Iterator["Node"]:
        with self:
            self.start_ready()
            yield self

    def stop(self) -> None:
        assert self.process
        self.process.send_signal(signal.SIGTERM)
        self.await_end()

    def await_end(self) -> None:
        process = self.process
        assert process
        eventually(f"{self.name} ends", lambda: process.poll() is not None)
        require(process.returncode == 0, f"{self.name} ended with {process.returncode}")

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def info(self) -> Any:
        return self.ask("GET", "/health/info")

    def await_synced(self) -> None:
        self.await_state("ready", "synced")

    def await_state(self, *names: str, path: str = "/health/info") -> None:
        """Returns as soon as the node's health has all these flags."""
        def holds() -> bool:
            require(self.process and self.process.poll() is None, f"{self.name} has ended: {self.log.read_text()}")
            try:
                status, content = self.request("GET", path)
            except NO_ANSWER:
                return False
            return status == 200 and all(json.loads(content)[name] for name in names)

        eventually(f"{self.name} is {' and '.join(names)}", holds)

    def metrics(self) -> str:
        return self.request("GET", "/metrics")[1].decode()

    def total(self, pattern: str) -> float:
        """The sum of all series whose names match. There has to be one."""
        values = re.findall(rf"^(?:{pattern})(?:{{.*}})? (\S+)$", self.metrics(), re.MULTILINE)
        require(values, f"{self.name} has no metric {pattern}")
        return sum(map(float, values))


def start_cluster(nodes: list[Node], executable: str) -> None:
    """Starts empty nodes that are each other's seeds, and waits until they are settled."""
    for node in nodes:
        node.settings["cluster"]["seeds"] = [seed.address for seed in nodes]
        node.start(executable)
    await_settled(nodes)


def await_settled(nodes: list[Node]) -> None:
    """The barrier after a start or a heal. The nodes are synced, see each other, have each other in their stored
    rosters, and have equal data. Their writers are idle, and have reported all changes."""
    infos: list[Any] = []

    def is_settled(info: Any) -> bool:
        names = {each["node_name"] for each in infos}
        alive = {member["name"] for member in info["members"] if member["status"] == "alive"}
        # Release 0.1.0 and a node that stands alone store no roster. Releases up to 0.5.0 do not tell `settled`.
        roster = info["collection"]["roster"] if info["cluster_mode"] and "collection" in info else names
        return bool(info["ready"] and info["synced"] and info.get("settled", True) and names <= alive & set(roster))

    def holds() -> bool:
        infos[:] = [node.info() for node in nodes]
        return all(map(is_settled, infos)) and len({info["fingerprint"] for info in infos}) == 1

    for node in nodes:
        node.await_synced()
    try:
        eventually("the nodes are settled", holds)
    except Failure as failure:
        raise Failure(f"{failure}: {infos}") from None


def await_whole(nodes: list[Node]) -> None:
    """Waits until the nodes are synced, and each sees the others alive. For nodes that clients keep writing to."""
    def alive(node: Node) -> set[str]:
        return {member["name"] for member in node.info()["members"] if member["status"] == "alive"}

    names = {node.name for node in nodes}
    for node in nodes:
        node.await_synced()
    eventually("all nodes see each other alive", lambda: all(alive(node) == names for node in nodes))


def await_equal(nodes: list[Node]) -> None:
    eventually("the fingerprints are equal", lambda: len({node.info()["fingerprint"] for node in nodes}) == 1)
