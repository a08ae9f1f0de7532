"""The jobs that read or write all records of a collection."""
import datetime
import json
from collections.abc import Callable, Collection
from pathlib import Path

from .costs import Cost, Row, run_program
from .nodes import Nodes, running
from .plain import Plain, run_sql
from .shapes import COLLECTION, Shape

JOBS: list[str] = [
    "declare", "import", "price", "update", "replace", "export", "backup", "sql", "undo", "migrate", "index", "compact",
    "drop", "cluster",
]
# The names of the rows that the figures are made of.
SQL_UPDATE: str = "SQL UPDATE with the node's triggers"
TAKE_OVER: str = "take-over of that UPDATE"
UNDO: str = "undo of that UPDATE"
MIGRATE: str = "migrate a default"
PRICE: str = "import --update of one row as CSV, beside JSON"
CLUSTER_IMPORT: str = "import on two nodes"
CLUSTER_DROP: str = "drop on two nodes"
PRICE_COUNT: int = 5
IN_COLLECTION: list[str] = ["--collection", COLLECTION]


class Jobs:
    """Runs the chosen jobs on one shape, in the order of `JOBS`. Each begins with what the last one has left."""

    def __init__(self, program: str, shape: Shape, chosen: Collection[str], directory: Path) -> None:
        self._program: str = program
        self._shape: Shape = shape
        self._chosen: Collection[str] = chosen
        self._directory: Path = directory
        self._file: Path = shape.write_csv(directory / "items.csv", shape.rows)
        self._plain: Plain = Plain(shape, directory)
        self._load_floor: Cost = self._plain.load(self._file)
        self._count: int = len(shape.rows)
        self._declaration = shape.declaration()
        self._rows: list[Row] = []

    def run(self) -> list[Row]:
        if "declare" in self._chosen:
            self._add("declare", self._offline("declare", self._file), self._plain.read(self._file))
        steps: dict[str, Callable[[Nodes], None]] = {
            "price": self._price, "update": self._update, "replace": self._replace, "export": self._export,
            "backup": self._backup, "undo" if "undo" in self._chosen else "sql": self._sql, "migrate": self._migrate,
            "index": self._index, "compact": self._compact,
        }
        drop_floor: Cost | None = None
        if not {"import", "drop", *steps}.isdisjoint(self._chosen):
            with running(self._program, self._directory / "alone") as nodes:
                self._import("import", nodes)
                for name, step in steps.items():
                    if name in self._chosen:
                        step(nodes)
                if "drop" in self._chosen:
                    drop_floor = self._plain.drop()
                    self._drop("drop", nodes, drop_floor)
        if "cluster" in self._chosen:
            with running(self._program, self._directory / "cluster", count=2) as nodes:
                self._import(CLUSTER_IMPORT, nodes)
                self._drop(CLUSTER_DROP, nodes, drop_floor or self._plain.drop())
        return self._rows

    def _add(self, name: str, cost: Cost, floor: Cost, file_bytes: int = 0) -> None:
        self._rows.append(Row(name, self._shape.name, len(self._shape.rows), cost, floor, file_bytes))

    def _offline(self, *arguments: str | Path) -> Cost:
        return run_program([self._program, *map(str, arguments)])

    def _import(self, name: str, nodes: Nodes) -> None:
        nodes.apply({COLLECTION: self._shape.declaration()})
        nodes.wait("the node has the collection", lambda: bool(nodes.request("GET", "/api").json()))
        cost = nodes.measure(lambda: nodes.command("import", self._file, *IN_COLLECTION))
        nodes.require_count(len(self._shape.rows))
        self._add(name, cost, self._load_floor, nodes.file_bytes())

    def _price(self, nodes: Nodes) -> None:
        field = self._shape.edited
        place = list(self._shape.fields).index(field) + 1
        costs: list[tuple[Cost, Cost]] = []
        for row in self._shape.rows[::max(1, self._count // PRICE_COUNT)][:PRICE_COUNT]:
            quoted = str(row[0]).replace('"', '""')
            cell = f'"{quoted}"' if set(quoted) & set('",\n') else quoted
            costs.append((self._import_text(nodes, f"id,{field}\n{cell},-7\n"),
                          self._import_text(nodes, json.dumps({"id": row[0], field: row[place]}) + "\n")))
        # The medians, since a write may meet a checkpoint that the import has left.
        csv_cost, json_cost = (sorted(column, key=lambda cost: cost.cpu_seconds)[len(costs) // 2]
                               for column in zip(*costs, strict=True))
        self._add(PRICE, csv_cost, json_cost)

    @staticmethod
    def _import_text(nodes: Nodes, text: str) -> Cost:
        return nodes.measure(lambda: nodes.command("import", *IN_COLLECTION, "--update", given=text), leaves_work=False)

    def _update(self, nodes: Nodes) -> None:
        file = self._shape.write_csv(self._directory / "update.csv", self._shape.with_edits(10))
        cost = nodes.measure(lambda: nodes.command("import", file, *IN_COLLECTION, "--update"))
        self._add("import --update, 10 % differ", cost, self._plain.update(file))

    def _replace(self, nodes: Nodes) -> None:
        rows = self._shape.with_edits(10) if "update" in self._chosen else self._shape.rows
        kept = [row for number, row in enumerate(rows) if number % 100 != 1]
        file = self._shape.write_csv(self._directory / "replace.csv", kept)
        cost = nodes.measure(lambda: nodes.command("import", file, *IN_COLLECTION, "--replace"))
        self._count = len(kept)
        nodes.require_count(self._count)
        self._add("import --replace, 1 % gone", cost, self._plain.update(file, deletes=True))

    def _export(self, nodes: Nodes) -> None:
        def export(form: str) -> Cost:
            arguments = [self._directory / f"export.{form}", "--format", form, *IN_COLLECTION]
            return nodes.measure(lambda: nodes.command("export", *map(str, arguments)), leaves_work=False)

        self._add("export as JSON lines", export("jsonl"), self._plain.export("json"))
        self._add("export as CSV", export("csv"), self._plain.export("csv"))

    def _backup(self, nodes: Nodes) -> None:
        backup, restored = self._directory / "backup.db", self._directory / "restored.db"
        copy, check = self._plain.copy(), self._plain.check()
        self._add("backup", nodes.measure(lambda: nodes.command("backup", backup), leaves_work=False), copy)
        self._add("verify", self._offline("verify", backup), check)
        self._add("restore", self._offline("restore", backup, restored), copy + check)
        self._add("check", self._offline("check", restored), check)

    def _sql(self, nodes: Nodes) -> None:
        field = self._shape.edited
        update = f'UPDATE {COLLECTION} SET "{field}" = ifnull("{field}", 0) + 1000000000;'
        floor = self._plain.run(update)
        # The last job's writes are at least this old, since the node has rested.
        nodes.rest()
        before = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=0.5)
        own: list[Cost] = []

        def write() -> Cost:
            own.append(run_sql(nodes.database, update))
            return Cost()

        cost = nodes.measure(write)
        nodes.require_count(self._count, f"{field}:gte=500000000")
        self._add(SQL_UPDATE, own[0], floor)
        self._add(TAKE_OVER, cost, floor)
        if "undo" in self._chosen:
            time = before.isoformat(timespec="milliseconds")
            cost = nodes.measure(lambda: nodes.command("undo", *IN_COLLECTION, "--to", time, "--yes", "--force"))
            nodes.require_count(0, f"{field}:gte=500000000")
            self._add(UNDO, cost, floor)

    def _migrate(self, nodes: Nodes) -> None:
        self._declaration["fields"]["new_field"] = {"type": "integer", "default": 19}
        cost = nodes.measure(lambda: nodes.apply({COLLECTION: self._declaration}))
        self._add("apply a field", cost, self._plain.run(f"ALTER TABLE {COLLECTION} ADD COLUMN new_field INTEGER;"))
        cost = nodes.measure(lambda: nodes.command("migrate", *IN_COLLECTION, "--yes"))
        nodes.require_count(self._count, "new_field=19")
        self._add(MIGRATE, cost, self._plain.run(f"UPDATE {COLLECTION} SET new_field = 19;"))

    def _index(self, nodes: Nodes) -> None:
        self._declaration.setdefault("indexes", []).append([self._shape.edited])
        cost = nodes.measure(lambda: nodes.apply({COLLECTION: self._declaration}))
        self._add("apply an index", cost, self._plain.add_index(self._shape.edited))

    def _compact(self, nodes: Nodes) -> None:
        cost = nodes.measure(lambda: nodes.command("compact", *IN_COLLECTION), leaves_work=False)
        self._add("compact, with nothing to do", cost, self._plain.run(f"SELECT max(+id) FROM {COLLECTION};"))

    def _drop(self, name: str, nodes: Nodes, floor: Cost) -> None:
        file_bytes = nodes.file_bytes()
        cost = nodes.measure(lambda: nodes.command("drop", *IN_COLLECTION, "--yes"))
        nodes.require_count(0)
        self._add(name, cost, floor, file_bytes)
