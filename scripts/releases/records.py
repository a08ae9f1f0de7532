"""The records in the files of a release."""

import contextlib
import datetime
import json
import pathlib
import shutil
import sqlite3
import tempfile
import urllib.parse
from collections.abc import Iterator
from types import ModuleType
from typing import Any

from harness.nodes import Node, await_equal, eventually, require

from . import counters, teams

FIELDS: dict[str, Any] = {
    "text": "string",
    "whole": "integer",
    "real": "number",
    "flag": "boolean",
    "time": "timestamp",
    "tree": "json",
}
# The declarations of the node whose files are kept.
NARROW: dict[str, Any] = {
    "things": {
        "fields": {**FIELDS, "mixed": "integer", "title": {"type": "string", "stored_as": "name"}},
        "indexes": [["flag", "whole"]],
    },
    "sessions": {"fields": {"user": "string"}, "ttl": "36500d"},
}
# The declarations of its peer. The first node hides the field `hidden`, the texts in `mixed`, and all notes.
WIDE: dict[str, Any] = {
    "things": {"fields": {**FIELDS, "mixed": "string", "name": "string", "hidden": "string"}},
    "sessions": NARROW["sessions"],
    "notes": {"fields": {"text": "string"}},
}
THINGS: dict[str, dict[str, Any]] = {
    "plain": {"text": "Tea", "whole": 350, "real": 2.5, "flag": True, "time": "2026-01-02T03:04:05.678Z"},
    "least": {"text": "", "whole": -(2**63), "real": -1.7976931348623157e308, "flag": False, "time": "1969-12-31"},
    "most": {"text": "ä" * 5000, "whole": 2**63 - 1, "real": 5e-324, "time": "9999-12-31T23:59:59.999Z"},
    "empty": {},
    "tree": {"tree": {"b": [1, 2.5, None, True, "日本"], "a": {"big": 2**53 + 1}}},
    "scalar": {"tree": "a text"},
    "größe/日本 🙂": {"text": "'single' \"double\" back\\slash\nnew line\ttab; DROP TABLE things"},
    "caf\u00e9": {"text": "composed \u00e9"},
    "cafe\u0301": {"text": "decomposed e\u0301"},
    "edited": {"text": "First draft", "whole": 1, "real": 0.1},
    "again": {"text": "First life", "whole": 1},
    "collected": {"text": "Deleted while both nodes run"},
    "deleted": {"text": "Deleted while one node is down"},
}
PENDING: str = """
    UPDATE things SET text = 'Edited by SQL', tree = '{"a":1}' WHERE id = 'partly';
    UPDATE things SET whole = NULL WHERE id = 'plain';
    DELETE FROM things WHERE id = 'scalar';
    INSERT INTO things (id, created_at, text, whole, real, flag, time)
        VALUES ('inserted', '2026-02-03T04:05:06.789Z', 'Inserted by SQL', 7, 0.5, 1, '2026-03-01T09:00:00.000Z');
    UPDATE sessions SET expires_at = '2999-01-01T00:00:00.000Z' WHERE id = 'endless';
    UPDATE todos SET todo = 'Edited by SQL' WHERE extern_id = 'plain';
    DELETE FROM todos WHERE extern_id = 'done';
"""


def declarations(parts: list[ModuleType]) -> list[dict[str, Any]]:
    """Those of the first node, and those of the second. `parts` are the sibling modules that fit the release."""
    further = {name: declaration for part in parts for name, declaration in part.COLLECTIONS.items()}
    return [NARROW | further, WIDE | further]


def declare(node: Node, collections: dict[str, Any]) -> None:
    node.settings["collections"] = collections
    if "cards" in collections:
        teams.accept_tokens(node)


def path(key: str) -> str:
    return "/api/things/" + urllib.parse.quote(key, safe="")


def write(first: Node, second: Node) -> None:
    """Both nodes write. They have the declarations `NARROW` and `WIDE`."""
    for node in [first, second]:
        await_first_record(node)
    for number, (key, fields) in enumerate(THINGS.items()):
        [first, second][number % 2].ask("PUT", path(key), fields)
    second.ask("PUT", path("partly"), {"mixed": "no integer", "name": "Renamed", "hidden": "Hidden"})
    second.ask("POST", "/api/notes", {"text": "Of a collection that the other node does not declare"})
    first.ask("PUT", "/api/sessions/endless?ttl=never", {"user": "b"})
    await_equal([first, second])
    first.ask("PATCH", path("edited"), {"text": "Second draft", "mixed": 5})
    second.ask("PATCH", path("edited"), {"whole": 2, "real": None})
    requests = [{"method": "DELETE", "url": path(key)} for key in ["collected", "again"]]
    second.ask("POST", "/api/_batch", {"requests": requests})
    second.ask("PUT", path("again"), {"text": "Second life"})
    await_equal([first, second])


def await_first_record(node: Node) -> None:
    eventually(
        f"{node.name} takes records", lambda: node.request("PUT", f"/api/sessions/{node.name}", {"user": "a"})[0] == 201
    )


def write_alone(first: Node) -> str:
    """Leaves a tombstone, since the peer is down. Returns the token of that write."""
    status, headers, _ = first.exchange("DELETE", path("deleted"))
    require(status == 204, f"{first.name} answered a delete with {status}")
    return str(headers["Sync-Token"])


@contextlib.contextmanager
def standalone(executable: str, file: pathlib.Path, collections: dict[str, Any]) -> Iterator[Node]:
    """A node without a cluster, on a copy of the file."""
    with tempfile.TemporaryDirectory(prefix="acs-records-") as name, Node(pathlib.Path(name), "first") as node:
        shutil.copyfile(file, node.database)
        del node.settings["cluster"], node.settings["node"]["transport"]
        declare(node, collections)
        node.start(executable)
        node.await_state("ready")
        yield node


def make_pending(executable: str, stopped: pathlib.Path, pending: pathlib.Path, parts: list[ModuleType]) -> None:
    with standalone(executable, stopped, declarations(parts)[0]) as node:
        node.ask("PUT", "/api/sessions/expired?ttl=1ms", {"user": "c"})
        node.stop()
        with contextlib.closing(sqlite3.connect(node.database)) as connection:
            connection.executescript(PENDING + "".join(part.PENDING for part in parts))
            require(connection.execute("SELECT 1 FROM sessions WHERE id = 'expired'").fetchone(), "the row has gone")
        shutil.copyfile(node.database, pending)


def views(executable: str, file: pathlib.Path, parts: list[ModuleType]) -> list[dict[str, Any]]:
    """For both declarations, the answers of a node that opens the file. They are texts, which keep each digit."""
    result = []
    opened = datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")
    for collections in declarations(parts):
        with standalone(executable, file, collections) as node:
            paths = ["/todos", "/api/things?flag=false&sort=whole"]
            paths += [f"/api/{name}" for name, declaration in collections.items() if "team" not in declaration]
            paths += [query for part in parts for query in part.QUERIES]
            entries = {"entries": counters.entries(node, opened)} if counters in parts else {}
            answers = {path: node.request("GET", path) for path in paths}
        require(all(status == 200 for status, _ in answers.values()), f"a list of {file.name} has failed: {answers}")
        texts = {path: content.decode() for path, (_, content) in answers.items()}
        result.append({"collections": json.dumps(collections), "answers": texts, **entries})
    return result
