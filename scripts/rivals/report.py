"""The results as text: for the terminal, as JSON, and for the manual."""
import json
import textwrap
from dataclasses import asdict
from pathlib import Path

from .processes import Failure
from .results import MAIN_TABLE, Results, number

RATIOS = "A ratio above 1 means that auto-cluster-sync is ahead by that factor."
UNEQUAL = ("etcd is called through gRPC. Its page is a range of keys with a limit, since it has no filters. "
           "CouchDB's page comes from a view, which its writes do not update.")


def terminal(results: Results) -> str:
    tables = [columns(table) for table in _tables(results)]
    promises = [_wrap(f"{one.name} {one.version}: {one.promise}".replace("`", ""), "  ") for one in results.systems]
    behind = [f"  {row.name}, against {rival}" for row in results.rows for rival in results.rivals
              if (ratio := row.ratio(rival)) is not None and ratio <= 1]
    verdict = ["Not ahead in:", *behind] if behind else ["Ahead in every row."]
    blocks = [["At the answer to a write:", *promises], *tables, [RATIOS, *verdict]] if results.rivals else tables
    if results.rivals and any(row.table == MAIN_TABLE for row in results.rows):
        blocks.append([_wrap(UNEQUAL)])
    blocks.append(_notes(results))
    return "\n\n".join("\n".join(block) for block in blocks)


def as_json(results: Results) -> str:
    document = asdict(results)
    for entry, row in zip(document["rows"], results.rows, strict=True):
        entry["medians"] = {system: row.median(system) for system in row.samples}
        entry["ratios"] = {rival: row.ratio(rival) for rival in results.rivals if rival in row.samples}
    return json.dumps(document, indent=2) + "\n"


def blocks(results: Results, plot: Path) -> list[str]:
    """All figures, the plot and the systems' promises, as Markdown."""
    promises = [[one.name, one.version, one.promise] for one in results.systems]
    return [
        f"![auto-cluster-sync beside CouchDB and etcd]({plot.name})",
        *(_markdown(table, "---:") for table in _tables(results)), RATIOS, *_notes(results),
        _markdown([["system", "version", "at the answer to a write"], *promises], "---"),
    ]


def split_page(page: Path) -> tuple[str, str]:
    """The page up to the end of the first mark, and from the beginning of the second one."""
    start_mark, end_mark = "<!-- rivals -->", "<!-- /rivals -->"
    before, start, rest = page.read_text(encoding="utf-8").partition(start_mark)
    _, end, after = rest.partition(end_mark)
    if not start or not end:
        raise Failure(f"{page} lacks the marks {start_mark} and {end_mark}")
    return before + start, end + after


def fill_page(page: Path, content: list[str]) -> None:
    before, after = split_page(page)
    page.write_text("\n\n".join([before, *content, after]), encoding="utf-8")


def _tables(results: Results) -> list[list[list[str]]]:
    """The cells of each table. A table has no columns for a rival that is in none of its rows."""
    tables: list[list[list[str]]] = []
    for heading in dict.fromkeys(row.table for row in results.rows):
        rows = [row for row in results.rows if row.table == heading]
        rivals = [rival for rival in results.rivals if any(rival in row.samples for row in rows)]
        names = [results.systems[0].name, *rivals]
        cells = [
            [f"{row.name} ({row.unit})", *(number(row.median(name)) for name in names),
             *(number(row.ratio(rival)) for rival in rivals)]
            for row in rows
        ]
        tables.append([[heading, *names, *(f"ratio to {rival}" for rival in rivals)], *cells])
    return tables


def columns(table: list[list[str]]) -> list[str]:
    widths = [max(map(len, column)) for column in zip(*table, strict=True)]
    return ["  ".join([name.ljust(widths[0]), *map(str.rjust, cells, widths[1:])]) for name, *cells in table]


def _notes(results: Results) -> list[str]:
    return [_wrap(results.origin), *(_wrap(f"Warning: {warning}") for warning in results.warnings)]


def _markdown(table: list[list[str]], alignment: str) -> str:
    rule = ["---", *[alignment] * (len(table[0]) - 1)]
    return "\n".join(f"| {' | '.join(cells)} |" for cells in [table[0], rule, *table[1:]])


def _wrap(text: str, indent: str = "") -> str:
    return textwrap.fill(text, 120, initial_indent=indent, subsequent_indent=indent * 2, break_on_hyphens=False)
