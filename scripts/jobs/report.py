"""The rows of a run as tables, and the ratios that sum them up."""
import json
from collections.abc import Callable, Iterator, Sequence
from dataclasses import asdict, dataclass

from rivals.report import columns
from rivals.results import number

from . import bulk, small
from .costs import Row, ratio

# A job that writes less at the larger size writes no records, and its bytes have no growth.
MIN_GROWING_BYTES: int = 1_000_000


@dataclass(frozen=True)
class Figure:
    name: str
    # By shape.
    values: dict[str, float]


class Report:
    def __init__(self, rows: Sequence[Row], shapes: Sequence[str], notes: Sequence[str]) -> None:
        self._rows: Sequence[Row] = rows
        self._shapes: Sequence[str] = shapes
        self._notes: Sequence[str] = notes

    def terminal(self) -> str:
        tables = [self._jobs(name) if name in self._shapes else self._requests(name)
                  for name in dict.fromkeys(row.table for row in self._rows)]
        if figures := self._figures():
            names = list(dict.fromkeys(name for figure in figures for name in figure.values))
            lines = [[figure.name, *(number(figure.values.get(name)) for name in names)] for figure in figures]
            tables.append([["ratios", *names], *lines])
        return "\n\n".join("\n".join(block) for block in [*map(columns, tables), self._notes])

    def as_json(self) -> str:
        figures = {figure.name: figure.values for figure in self._figures()}
        return json.dumps({"rows": list(map(asdict, self._rows)), "ratios": figures, "notes": self._notes}, indent=2)

    def _sizes(self, table: str) -> Iterator[tuple[Row, Row | None]]:
        """Each row of the larger size, with that of the smaller one."""
        rows = [row for row in self._rows if row.table == table]
        most = max((row.record_count for row in rows), default=0)
        smaller = {row.name: row for row in rows if row.record_count < most}
        return ((row, smaller.get(row.name)) for row in rows if row.record_count == most)

    def _jobs(self, shape: str) -> list[list[str]]:
        sizes = list(self._sizes(shape))
        heading = [f"{shape}, {sizes[0][0].record_count:,} records", "CPU (s)", "floor", "ratio", "written (MB)",
                   "floor", "file (MB)", "growth of CPU", "of bytes"]
        return [heading, *(
            [row.name, *map(number, [
                row.cost.cpu_seconds, row.floor.cpu_seconds, row.time_ratio, row.cost.written_bytes / 1e6 or None,
                row.floor.written_bytes / 1e6 or None, row.file_bytes / 1e6 or None, _time_growth(row, smaller),
                _byte_growth(row, smaller)])]
            for row, smaller in sizes)]

    def _requests(self, table: str) -> list[list[str]]:
        return [[table, "CPU (µs)", "floor", "ratio"], *(
            [row.name, number(row.cost.cpu_seconds * 1e6), number(row.floor.cpu_seconds * 1e6), number(row.time_ratio)]
            for row, _ in self._sizes(table))]

    def _figures(self) -> list[Figure]:
        largest = {(row.table, row.name): row for table in [*self._shapes, small.COLLECTIONS]
                   for row, _ in self._sizes(table)}

        def of(name: str, value: Callable[[Row], float | None]) -> dict[str, float]:
            return {table: found for (table, other), row in largest.items() if other == name and (found := value(row))}

        def time(row: Row) -> float | None:
            return row.time_ratio

        def written(row: Row) -> float | None:
            return ratio(row.cost.written_bytes, row.file_bytes)

        def of_mistake(row: Row) -> float | None:
            mistake = largest[row.table, bulk.SQL_UPDATE].cost + largest[row.table, bulk.TAKE_OVER].cost
            return ratio(row.cost.cpu_seconds, mistake.cpu_seconds)

        def worst(growth: Callable[[Row, Row | None], float | None]) -> dict[str, float]:
            found = {shape: [growth(*pair) or 0 for pair in self._sizes(shape)] for shape in self._shapes}
            return {shape: max(values) for shape, values in found.items() if any(values)}

        figures = [
            Figure("take-over of an SQL UPDATE, of a plain UPDATE", of(bulk.TAKE_OVER, time)),
            Figure("migrate, of a plain UPDATE", of(bulk.MIGRATE, time)),
            Figure("undo, of a plain UPDATE", of(bulk.UNDO, time)),
            Figure("undo, of the UPDATE and its take-over", of(bulk.UNDO, of_mistake)),
            Figure("bytes of an import in a cluster, of the file", of(bulk.CLUSTER_IMPORT, written)),
            Figure("bytes of a drop in a cluster, of the file", of(bulk.CLUSTER_DROP, written)),
            Figure("one row by SQL, of one by PATCH", of(small.SQL_ROW, time)),
            Figure("one row by import --update as CSV, of JSON", of(bulk.PRICE, time)),
            Figure("the worst job at ten times the size: time", worst(_time_growth)),
            Figure("the worst job at ten times the size: bytes", worst(_byte_growth)),
        ]
        return [figure for figure in figures if figure.values]


def _time_growth(row: Row, smaller: Row | None) -> float | None:
    return ratio(row.cost.cpu_seconds, smaller.cost.cpu_seconds) if smaller else None


def _byte_growth(row: Row, smaller: Row | None) -> float | None:
    if not smaller or row.cost.written_bytes < MIN_GROWING_BYTES:
        return None
    return ratio(row.cost.written_bytes, smaller.cost.written_bytes)
