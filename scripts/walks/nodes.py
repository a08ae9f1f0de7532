"""Real nodes on 127.0.0.1."""
import functools, json, os, pathlib, random, socket, subprocess, urllib.request

from .browser import PATIENCE_SECONDS, eventually

ROOT = pathlib.Path(__file__).resolve().parents[2]
# A proxy of the environment does not reach these nodes.
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def executable():
    """$AUTO_CLUSTER_SYNC, or the executable that was built last."""
    built = [ROOT / ".build" / kind / "auto-cluster-sync" for kind in ["debug", "release"]]
    path = os.environ.get("AUTO_CLUSTER_SYNC") or max(filter(os.path.exists, built), key=os.path.getmtime, default=None)
    if not path:
        raise SystemExit("there is no executable; build it first")
    return os.path.abspath(path)


def bound(port, kind):
    """A socket that is bound to the port, or `None` if the port is in use."""
    one = socket.socket(socket.AF_INET, kind)
    try:
        one.bind(("127.0.0.1", port))
        return one
    except OSError:
        one.close()


@functools.cache
def own_ports():
    """As in Tests/ProcessTests/FreePorts.swift, a process owns a thousand ports while it binds the first one."""
    for first in random.sample(range(20_000, 32_000, 1_000), 12):
        if guard := bound(first, socket.SOCK_STREAM):
            return guard, iter(range(first + 1, first + 1_000))
    raise SystemExit("other processes use all ports from 20000 to 32000")


def free_port():
    return next(port for port in own_ports()[1] if bound(port, socket.SOCK_STREAM) and bound(port, socket.SOCK_DGRAM))


class Client:
    def __init__(self, url, name, token=None):
        self.url, self.name, self.token = url, name, token

    def open(self, method, path, body=None):
        headers = {"Content-Type": "application/json"}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        request = urllib.request.Request(self.url + path, body and json.dumps(body).encode(), headers, method=method)
        return OPENER.open(request, timeout=PATIENCE_SECONDS)

    def ask(self, method, path, body=None):
        with self.open(method, path, body) as answer:
            return json.loads(answer.read() or "null")

    def is_ready(self):
        try:
            return self.ask("GET", "/health/ready")["ready"]
        except OSError:
            return False

    def add(self, text):
        return self.ask("POST", "/todos", {"extern_id": os.urandom(8).hex(), "todo": text})

    def todo(self, text):
        """The todo with this text, or an empty dictionary."""
        return next((todo for todo in self.ask("GET", "/todos") if todo["todo"] == text), {})

    def change(self, text, **fields):
        self.ask("PUT", f"/todos/{self.todo(text)['id']}", fields)

    def delete(self, text):
        self.ask("DELETE", f"/todos/{self.todo(text)['id']}")


class Node(Client):
    """Runs during a `with` statement. A node without `seeds` stands alone. Empty `seeds` start a new cluster."""

    def __init__(self, directory, name, seeds=None, token=None):
        port = free_port()
        super().__init__(f"http://127.0.0.1:{port}", name, token)
        self.address = f"127.0.0.1:{free_port()}"
        self.database, self.configuration, self.log = (
            pathlib.Path(directory, f"{port}.{kind}") for kind in ["db", "yaml", "log"])
        settings = {"node": {
            "name": name, "http": {"host": "127.0.0.1", "port": port, "token": token},
            "database": {"path": str(self.database), "collection_interval": 1},
        }}
        if seeds is not None:
            settings["node"]["transport"] = {"bind_addr": self.address}
            settings["cluster"] = {"seeds": [seed.address for seed in seeds]}
        self.configuration.write_text(json.dumps(settings))

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.kill()

    def start(self):
        with self.log.open("a") as log:
            self.process = subprocess.Popen([executable(), "-config", self.configuration], stdout=log, stderr=log)
        eventually(lambda: self.process.poll() is not None or self.is_ready())
        if not self.is_ready():
            self.kill()
            raise SystemExit(f"{self.name} is not ready:\n{self.log.read_text()}")

    def kill(self):
        self.process.kill()
        self.process.wait()
