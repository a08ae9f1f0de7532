"""Single requests and short commands, among many records and among many collections."""
import contextlib
import itertools
import sqlite3
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from .costs import Cost, Row, run_program
from .nodes import Nodes, running
from .plain import Plain
from .shapes import COLLECTION, Shape, narrow

ROUTES: str = "routes"
COMMANDS: str = "commands"
COLLECTION_COUNT: int = 150
COLLECTIONS: str = f"{COLLECTION_COUNT} collections"
SQL_ROW: str = "a row by SQL and the next PATCH, beside a PATCH"
# A request is repeated for so long, within these counts.
SECONDS: float = 0.1
COUNTS: range = range(3, 200)
TURN_COUNT: int = 15
PATH: str = f"/api/{COLLECTION}"
VIEW: str = f"SELECT customer AS id, sum(amount) AS amount FROM {COLLECTION} GROUP BY customer"
# The routes and the commands that read no record.
FIXED_ROUTES: list[str] = [
    "/", "/client.js", "/docs", "/openapi.json", "/openapi.yaml", "/api", "/health/ready", "/health/info",
    "/health/rates", "/metrics", "/admin/collections", "/admin/declarations", "/admin/rescued",
]
FIXED_COMMANDS: list[str] = ["status", "probe", "declare", "rescued list", "todos list --limit 50"]


def mean(measure: Callable[[Callable[[], Cost]], Cost], action: Callable[[], object]) -> Cost:
    """The cost of one call, after a first one has filled the caches. An action may return a cost of its own."""
    count = 0

    def repeat() -> Cost:
        nonlocal count
        total, deadline = Cost(), time.monotonic() + SECONDS
        while count < COUNTS.start or count < COUNTS.stop and time.monotonic() < deadline:
            result = action()
            total += result if isinstance(result, Cost) else Cost()
            count += 1
        return total

    action()
    return measure(repeat) / count


def in_this_process(job: Callable[[], Cost]) -> Cost:
    start = time.process_time()
    return job() + Cost(time.process_time() - start)


class Timer:
    """A request's floor is `/health/live` and the bare statements. A command's floor is `--version` and the same."""

    def __init__(self, nodes: Nodes, record_count: int, plain: sqlite3.Connection | None = None) -> None:
        self.rows: list[Row] = []
        self._nodes: Nodes = nodes
        self._record_count: int = record_count
        self._plain: sqlite3.Connection | None = plain
        self._empty_request: Cost = self.cost(lambda: nodes.request("GET", "/health/live"))
        self._empty_command: Cost = self.cost(lambda: run_program([nodes.program, "--version"]))

    def cost(self, action: Callable[[], object]) -> Cost:
        return mean(lambda job: self._nodes.measure(job, leaves_work=False), action)

    def in_turns(self, action: Callable[[], object], floor: Callable[[], object]) -> tuple[Cost, Cost]:
        """The costs of the turn with the median ratio. A slow moment of the machine meets both sides of a turn."""
        turns = [(self.cost(action), self.cost(floor)) for _ in range(TURN_COUNT)]
        return sorted(turns, key=lambda turn: turn[0].cpu_seconds / turn[1].cpu_seconds)[TURN_COUNT // 2]

    def add(self, table: str, name: str, cost: Cost, floor: Cost) -> None:
        self.rows.append(Row(name, table, self._record_count, cost, floor))

    def get(self, path: str, sql: str = "", table: str = ROUTES, name: str = "") -> None:
        self.request(f"GET {name or path}", lambda: self._nodes.request("GET", path), sql, table)

    def request(self, name: str, send: Callable[[], object], sql: str = "", table: str = ROUTES) -> None:
        self.add(table, name, self.cost(send), self._empty_request + self._statement(sql))

    def command(self, line: str, sql: str = "", table: str = COMMANDS, name: str = "") -> None:
        cost = self.cost(lambda: self._nodes.command(*line.split()))
        self.add(table, name or line, cost, self._empty_command + self._statement(sql))

    def offline(self, name: str, arguments: Callable[[], list[str]], table: str = COMMANDS) -> None:
        self.add(table, name, self.cost(lambda: run_program([self._nodes.program, *arguments()])), self._empty_command)

    def _statement(self, sql: str) -> Cost:
        """SQLite steps through all rows, and hands none of them to Python."""
        plain = self._plain
        return mean(in_this_process, lambda: plain.executescript(sql)) if plain and sql else Cost()


@contextlib.contextmanager
def _connected(database: Path) -> Iterator[sqlite3.Connection]:
    with contextlib.closing(sqlite3.connect(database, timeout=60, isolation_level=None)) as connection:
        connection.execute("PRAGMA synchronous = FULL")
        yield connection


def among_records(program: str, record_count: int, chosen: list[str], directory: Path) -> list[Row]:
    shape = narrow(record_count)
    file = shape.write_csv(directory / "items.csv", shape.rows)
    plain = Plain(shape, directory)
    plain.load(file)
    with running(program, directory / "alone") as nodes, _connected(plain.database) as connection:
        declaration = shape.declaration()
        declaration["fields"]["customer"] = {"type": "string", "references": "customers"}
        nodes.apply({COLLECTION: declaration, "customers": {"fields": {"name": "string"}}}, {"revenue": {"sql": VIEW}})
        customers = "".join(f"{key},Somebody\n" for key in {row[1] for row in shape.rows})
        nodes.command("import", "--collection", "customers", given="id,name\n" + customers)
        nodes.measure(lambda: nodes.command("import", file, "--collection", COLLECTION))
        timer = Timer(nodes, record_count, connection)
        if ROUTES in chosen:
            _reads(timer, shape)
            _writes(timer, nodes, shape)
        if COMMANDS in chosen:
            _commands(timer, nodes, shape)
        return timer.rows


def _reads(timer: Timer, shape: Shape) -> None:
    key, word = shape.rows[0][0], str(shape.rows[0][-1]).split()[0]
    select = f"SELECT * FROM {COLLECTION}"
    one, page = f"{select} WHERE id = '{key}'", f"{select} ORDER BY id LIMIT"
    timer.get(f"{PATH}/{key}", one, name=f"{PATH}/ID")
    timer.get(f"{PATH}/{key}/history", one, name=f"{PATH}/ID/history")
    trigrams = " AND ".join(word[start:start + 3] for start in range(len(word) - 2))
    found = f"{select} WHERE rowid IN (SELECT rowid FROM search('{trigrams}')) AND note LIKE '%{word}%' ORDER BY id"
    timer.get(f"{PATH}?q={word}&limit=50", f"{found} LIMIT 50", name=f"{PATH}?q=WORD&limit=50")
    for query, sql in {
        "limit=50": f"{page} 50",
        "limit=50&expand=customer": f"{page} 50; {page} 50",
        "limit=1000&format=csv": f"{page} 1000",
        "limit=50&offset=400": f"{page} 50 OFFSET 400",
        "status=paid&sort=-placed&limit=50": f"{select} WHERE status = 'paid' ORDER BY placed DESC, id DESC LIMIT 50",
        "amount:gte=19990&limit=50": f"{select} WHERE amount >= 19990 ORDER BY +id LIMIT 50",
        "amount:gte=100&limit=50": f"{select} WHERE +amount >= 100 ORDER BY id LIMIT 50",
        "quantity=77&limit=50": f"{select} WHERE quantity = 77 ORDER BY +id LIMIT 50",
        "sort=quantity&limit=50": f"{select} ORDER BY quantity, id LIMIT 50",
        "limit=1&count=true": f"SELECT count(*) FROM {COLLECTION}",
        "group=status&total=count,sum:amount": f"SELECT status, count(*), sum(amount) FROM {COLLECTION} GROUP BY 1",
    }.items():
        timer.get(f"{PATH}?{query}", sql)
    timer.get(PATH, f"{page} -1")
    timer.get(f"/admin/export/{COLLECTION}?hidden=omit", f"{page} -1")
    timer.get(f"/admin/collections/{COLLECTION}/ids", f"SELECT id FROM {COLLECTION} ORDER BY id LIMIT 1000")
    timer.get("/api/revenue?sort=-amount&limit=50", f"SELECT * FROM ({VIEW}) ORDER BY amount DESC LIMIT 50")
    timer.get(f"/api/_changes?collection={COLLECTION}", f"{page} 1000")
    timer.get(f"/api/_history?collection={COLLECTION}&limit=100", f"{page} 100")
    timer.get(f"/api/_history?collection={COLLECTION}&deleted=true&limit=100", f"{page} 100")
    timer.get(f"/api/_conflicts?collection={COLLECTION}")
    for path in FIXED_ROUTES:
        timer.get(path)


def _writes(timer: Timer, nodes: Nodes, shape: Shape) -> None:
    key = shape.rows[0][0]
    numbers = itertools.count()
    body = dict(zip(shape.fields, shape.rows[0][1:], strict=True))
    copies = f"INSERT INTO {COLLECTION} SELECT hex(randomblob(16)), {', '.join(shape.fields)} FROM {COLLECTION} LIMIT"
    update = f"UPDATE {COLLECTION} SET quantity = quantity + 1 WHERE id = '{key}'"
    batch = {"requests": [{"method": "POST", "url": PATH, "body": body}] * 100}
    others = (row[0] for row in shape.rows[1:])

    def undo() -> None:
        version = nodes.request("GET", f"{PATH}/{key}/history?limit=2").json()[1]["version"]
        nodes.request("POST", f"{PATH}/{key}/undo", {"version": version})

    def add_todo() -> None:
        nodes.request("POST", "/todos", {"extern_id": f"todo-{next(numbers)}", "todo": "Tea"})

    timer.request(f"POST {PATH}", lambda: nodes.request("POST", PATH, body), f"{copies} 1")
    timer.request(f"PUT {PATH}/ID", lambda: nodes.request("PUT", f"{PATH}/{key}", {**body, "quantity": next(numbers)}),
                  update)
    timer.request(f"PATCH {PATH}/ID", lambda: nodes.request("PATCH", f"{PATH}/{key}", {"quantity": next(numbers)}),
                  update)
    timer.request(f"POST {PATH}/ID/undo, with its version", undo, update)
    timer.request(f"DELETE {PATH}/ID", lambda: nodes.request("DELETE", f"{PATH}/{next(others)}"),
                  f"DELETE FROM {COLLECTION} WHERE rowid = (SELECT max(rowid) FROM {COLLECTION})")
    timer.request("POST /api/_batch of 100", lambda: nodes.request("POST", "/api/_batch", batch), f"{copies} 100")
    timer.request("POST /todos", add_todo, f"{copies} 1")
    timer.get("/todos?limit=50", f"SELECT * FROM {COLLECTION} ORDER BY id LIMIT 50")


def _commands(timer: Timer, nodes: Nodes, shape: Shape) -> None:
    key, page = shape.rows[0][0], f"SELECT * FROM {COLLECTION} ORDER BY id LIMIT"
    numbers = itertools.count()
    for line in FIXED_COMMANDS:
        timer.command(line)
    timer.command("todos add Tea")
    timer.command(f"records get {COLLECTION} {key}", name="records get")
    timer.command(f'records patch {COLLECTION} {key} {{"quantity":1}}', name="records patch")
    timer.command(f"records list {COLLECTION} --limit 50", f"{page} 50", name="records list --limit 50")
    timer.command(f"records list {COLLECTION} --json", f"{page} -1", name="records list --json")
    timer.command(f"records list {COLLECTION}", f"{page} -1", name="records list")
    for name in ["migrate", "drop"]:
        timer.command(f"{name} --collection {COLLECTION}", f"{page} -1", name=f"{name}, without --yes")
    timer.offline("clock", lambda: ["clock", str(nodes.database)])
    timer.offline("check-config", lambda: ["check-config", str(nodes.configuration_file)])
    timer.offline("init", lambda: ["init", str(nodes.directory / f"init-{next(numbers)}"), "--hosts", "a,b,c"])
    timer.offline("completions", lambda: ["completions", "bash"])
    timer.offline("--help", lambda: ["--help"])


def among_collections(program: str, directory: Path) -> list[Row]:
    shape = narrow(100)
    names = [COLLECTION, *(f"{COLLECTION}_{number}" for number in range(1, COLLECTION_COUNT))]
    numbers = itertools.count()
    with running(program, directory / "alone") as nodes:
        nodes.apply({name: shape.declaration() for name in names})
        file = shape.write_csv(directory / "items.csv", shape.rows)
        nodes.measure(lambda: nodes.command("import", file, "--collection", COLLECTION))
        timer = Timer(nodes, len(shape.rows))
        with _connected(nodes.database) as connection:
            def patch() -> None:
                nodes.request("PATCH", f"{PATH}/{shape.rows[0][0]}", {"quantity": next(numbers)})

            def write_both() -> None:
                """The node takes the row over before the `PATCH`, so no second has to pass."""
                connection.execute(f"UPDATE {COLLECTION} SET quantity = quantity + 1 WHERE id = ?", shape.rows[1][:1])
                patch()

            # The first write by SQL makes the node verify its derived data, which then rests for at least ten seconds.
            write_both()
            nodes.rest()
            timer.add(COLLECTIONS, SQL_ROW, *timer.in_turns(write_both, patch))
        for path in FIXED_ROUTES:
            timer.get(path, table=COLLECTIONS)
        for line in FIXED_COMMANDS:
            timer.command(line, table=COLLECTIONS)
        timer.command(f"records get {COLLECTION} {shape.rows[0][0]}", table=COLLECTIONS, name="records get")
        timer.command(f"apply {nodes.directory / 'collections.yaml'}", table=COLLECTIONS, name="apply, without --yes")
        return timer.rows
