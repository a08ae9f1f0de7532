"""The floor of the jobs: the program sqlite3 on a table with the same indexes and syncs, and without history."""
from pathlib import Path

from .costs import Cost, run_program
from .shapes import COLLECTION, Shape

TYPES: dict[str, str] = {"string": "TEXT", "timestamp": "TEXT", "integer": "INTEGER", "number": "REAL"}


def run_sql(database: Path, script: str) -> Cost:
    return run_program(["sqlite3", "-bail", str(database)], f".timeout 60000\nPRAGMA synchronous = FULL;\n{script}\n")


class Plain:
    def __init__(self, shape: Shape, directory: Path) -> None:
        self.database: Path = directory / "plain.db"
        self._shape: Shape = shape
        self._output: Path = directory / "plain.out"
        self._names: list[str] = [f'"{name}"' for name in shape.fields]
        self._columns: str = ", ".join(f'"{name}" {TYPES[kind]}' for name, kind in shape.fields.items())
        self.run(f"PRAGMA journal_mode = WAL; CREATE TABLE {COLLECTION} (id TEXT PRIMARY KEY, {self._columns});")
        for index in shape.indexes:
            self.add_index(*index)

    def run(self, script: str) -> Cost:
        return run_sql(self.database, script)

    def add_index(self, *fields: str) -> Cost:
        """As the node's indexes, it ends with the id."""
        columns = ", ".join(f'"{name}"' for name in fields)
        return self.run(f'CREATE INDEX "by {" ".join(fields)}" ON {COLLECTION} ({columns}, id);')

    def read(self, file: Path) -> Cost:
        return self.run(self._reading(file))

    def load(self, file: Path) -> Cost:
        script = f"BEGIN;\n.import --csv --skip 1 '{file}' {COLLECTION}\n"
        if self._shape.search:
            text = " || ' ' || ".join(self._shape.search)
            script += ("CREATE VIRTUAL TABLE search USING fts5(text, content = '', columnsize = 0, detail = none, "
                       "tokenize = 'trigram');\n"
                       f"INSERT INTO search (rowid, text) SELECT rowid, {text} FROM {COLLECTION};\n")
        return self.run(script + "COMMIT;")

    def update(self, file: Path, deletes: bool = False) -> Cost:
        """Writes the rows that differ."""
        names, given = ", ".join(self._names), ", ".join(f"excluded.{name}" for name in self._names)
        script = (f"{self._reading(file)}BEGIN; INSERT INTO {COLLECTION} SELECT * FROM given WHERE true "
                  f"ON CONFLICT (id) DO UPDATE SET ({names}) = ({given}) WHERE ({names}) IS NOT ({given});")
        if deletes:
            script += f"DELETE FROM {COLLECTION} WHERE id NOT IN (SELECT id FROM given);"
        return self.run(script + "COMMIT;")

    def export(self, mode: str) -> Cost:
        return self.run(f".mode {mode}\n.once '{self._output}'\nSELECT * FROM {COLLECTION} ORDER BY id;")

    def copy(self) -> Cost:
        self._output.unlink(missing_ok=True)
        return self.run(f"VACUUM INTO '{self._output}';")

    def check(self) -> Cost:
        return self.run("PRAGMA integrity_check;")

    def drop(self) -> Cost:
        return self.run(f"BEGIN; DELETE FROM {COLLECTION} WHERE rowid > 0; DROP TABLE IF EXISTS search; COMMIT;")

    def _reading(self, file: Path) -> str:
        return (f"CREATE TEMP TABLE given (id TEXT, {self._columns});\n"
                f".import --csv --skip 1 --schema temp '{file}' given\n")
