"""No todo that another program writes keeps a node from starting, from making a backup, or from exporting."""

import json
import pathlib

import pytest
from harness.clients import same
from harness.files import back_up, execute, query
from harness.nodes import Node, eventually, executable, require, run

VALID = {"extern_id": "'key' || random()", "todo": "'text'", "completed": "0", "created_at": "'2026-01-02 03:04:05'"}
INVALID = [
    ("created_at", "'yesterday'"),
    ("created_at", "1762594211"),
    ("created_at", "x'00'"),
    ("created_at", "'2026-02-31 00:00:00'"),
    ("completed", "2"),
    ("completed", "-1"),
    ("todo", "x'ff'"),
    ("todo", "CAST(x'ff' AS TEXT)"),
    ("todo", "printf('%.262145c', 'k')"),
    ("extern_id", "randomblob(8)"),
    ("extern_id", "CAST(x'ff' AS TEXT) || random()"),
    ("extern_id", "printf('%.4097c', 'k') || random()"),
    ("id", "-1 - abs(random() / 2)"),
]


def spoil(file: pathlib.Path) -> None:
    """Writes each invalid value into a new todo and into an old one."""
    for number, (column, value) in enumerate(INVALID):
        row = {**VALID, column: value}
        execute(file, f"INSERT INTO todos ({', '.join(row)}) VALUES ({', '.join(row.values())})")
        execute(file, f"UPDATE todos SET {column} = {value} WHERE extern_id = 'old {number}'")


@pytest.mark.parametrize("moment", ["stopped", "running", "killed"])
def test_invalid_todos_are_held_back(tmp_path: pathlib.Path, moment: str) -> None:
    with Node(tmp_path, "node").running() as node:
        for key in ["sound", *(f"old {number}" for number in range(len(INVALID)))]:
            node.ask("POST", "/todos", {"extern_id": key, "todo": key})
        count = 2 * len(INVALID)
        if moment == "stopped":
            node.stop()
        spoil(node.database)
        if moment == "running":
            eventually("the node has noticed all", lambda: node.info().get("held_back") == count)
            node.stop()
        node.kill()
        node.start_ready()
        same(node.info().get("held_back"), count, "the todos that are held back")
        eventually("the log has a warning", lambda: "invalid todos" in node.log.read_text())
        same(query(node.database, "SELECT count(*) FROM todos"), [count + 1], "the rows")
        node.add("new")
        for file in [node.database, back_up(node)]:
            same(json.loads(run(executable(), "check", file, "--json"))["invalid_count"], count, "the invalid todos")
            require('"sound"' in run(executable(), "export", "--from", file), "the export lacks the sound todo")
        execute(node.database, "DELETE FROM todos WHERE extern_id <> 'sound'")
        eventually("no todo is held back", lambda: not node.info().get("held_back"))
        same([todo["todo"] for todo in node.ask("GET", "/todos")], ["sound"], "the todos")
