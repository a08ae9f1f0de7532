"""Clients that write to all nodes of a cluster, and know what each todo must be afterwards."""
import collections, concurrent.futures, json, random, threading, time

from .nodes import NO_ANSWER, Node, require, todo_path
from .record_client import RecordClient
from .tally_client import TallyClient
from .upgrade_till import UpgradeTill

# Text and tick of a todo; `None`: there is no such todo.
State = tuple[str, bool] | None


class Client:
    """Creates, changes and deletes todos of its own, on any node.

    The client changes a todo only on a node that shows its last acknowledged state. So each write has a later stamp than
    the one before, and the last one must stand. After a write without an acknowledgement the client leaves that todo alone.
    """

    MAX_LIVING: int = 40
    KINDS: list[str] = ["POST", "PUT", "DELETE"]

    def __init__(self, name: str, nodes: list[Node]) -> None:
        self.name, self.nodes, self.random = name, nodes, random.Random(name)
        self.allowed: dict[str, list[State]] = {}
        self.living: list[str] = []
        # By the name of the node and the method.
        self.acknowledged: collections.Counter[tuple[str, str]] = collections.Counter()
        self.count = 0

    def step(self) -> None:
        self.count += 1
        node, choice = self.random.choice(self.nodes), self.random.random()
        # One text of five is too large for a datagram.
        text = f"{self.count} ü " + "日" * (490 if self.count % 5 == 0 else 1)
        if not self.living or (choice < 0.4 and len(self.living) < self.MAX_LIVING):
            key = f"{self.name}-{self.count}"
            self.write(node, "POST", "/todos", {"extern_id": key, "todo": text}, key, None, (text, False))
            return
        key = self.random.choice(self.living)
        before = self.allowed[key][0]
        if not before or self.read(node, key) != before:
            return
        self.living.remove(key)
        if choice < 0.7:
            after = (text, not before[1])
            self.write(node, "PUT", todo_path(key), {"todo": text, "completed": after[1]}, key, before, after)
        else:
            self.write(node, "DELETE", todo_path(key), None, key, before, None)

    def read(self, node: Node, key: str) -> State:
        try:
            status, content = node.request("GET", todo_path(key))
        except NO_ANSWER:
            return None
        return (json.loads(content)["todo"], json.loads(content)["completed"]) if status == 200 else None

    def write(self, node: Node, method: str, path: str, body: object, key: str, before: State, after: State) -> None:
        self.allowed[key] = [before, after]
        try:
            status, content = node.request(method, path, body)
        except NO_ANSWER:
            return
        if status == 503:
            return
        require(status < 300, f"{node.name} answered {method} of {key} with {status}: {content!r}")
        self.allowed[key] = [after]
        self.acknowledged[node.name, method] += 1
        if after:
            self.living.append(key)

    def check(self, node: Node) -> None:
        shown = {todo["extern_id"]: (todo["todo"], todo["completed"]) for todo in node.ask("GET", "/todos")}
        for key, allowed in self.allowed.items():
            require(shown.get(key) in allowed, f"{node.name} shows {key} as {shown.get(key)}, expected {allowed}")


AnyClient = Client | RecordClient | TallyClient | UpgradeTill


class Clients:
    """Three clients of todos, two of records, `tally` and `till`. They write during each `with` statement."""

    def __init__(self, nodes: list[Node], tally: TallyClient, till: UpgradeTill) -> None:
        self.clients: list[AnyClient] = [Client(f"client{number}", nodes) for number in range(3)]
        self.clients += [*(RecordClient(f"writer{number}", nodes) for number in range(2)), tally, till]
        self.kinds = {kind for client in self.clients for kind in client.KINDS}
        self.is_resting = threading.Event()
        self.pool = concurrent.futures.ThreadPoolExecutor(len(self.clients))
        self.running: list[concurrent.futures.Future[None]] = []

    def __enter__(self) -> None:
        self.is_resting.clear()
        self.running = [self.pool.submit(self.keep_writing, client) for client in self.clients]

    def __exit__(self, *_: object) -> None:
        self.is_resting.set()
        for future in self.running:
            future.result()

    def keep_writing(self, client: AnyClient) -> None:
        while not self.is_resting.is_set():
            client.step()
            time.sleep(0.02)

    def acknowledged(self, node: Node, kind: str) -> int:
        """Raises the failure of a client, which would otherwise look like a node that takes no writes."""
        for future in self.running:
            if future.done():
                future.result()
        return sum(client.acknowledged[node.name, kind] for client in self.clients)

    def total(self) -> int:
        return sum(sum(client.acknowledged.values()) for client in self.clients)

    def check(self, node: Node) -> None:
        """The node shows the last acknowledged state of each todo and record. Call this while the clients rest."""
        for client in self.clients:
            client.check(node)
