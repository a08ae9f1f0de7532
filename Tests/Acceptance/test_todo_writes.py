"""A write to a todo does what its caller meant, whichever node takes it."""

import contextlib
import pathlib
import sqlite3

from harness.apart import apart
from harness.clients import cluster
from harness.nodes import Node, await_equal, await_settled, todo_path

PROXIES = [
    {"X-Forwarded-For": "127.0.0.1"}, {"X-Real-IP": "127.0.0.1"}, {"Forwarded": "for=127.0.0.1"}, {"Via": "1.1 front"},
    {"X-Forwarded-Proto": "https"}, {"X-Forwarded-Host": "localhost"},
]


def create(node: Node, key: str, text: str) -> None:
    node.ask("POST", "/todos", {"extern_id": key, "todo": text})


def shown(node: Node) -> dict[str, tuple[str, bool]]:
    return {todo["extern_id"]: (todo["todo"], todo["completed"]) for todo in node.ask("GET", "/todos")}


def write_by_sql(node: Node, script: str) -> None:
    with contextlib.closing(sqlite3.connect(node.database, timeout=10)) as database:
        database.executescript(script)


def test_a_late_edit_stays_with_its_todo_and_an_equal_value_beats_no_change() -> None:
    def first(node: Node) -> None:
        for key in ["again", "by-sql", "gone"]:
            node.ask("DELETE", todo_path(key))
        for key in ["again", "by-sql"]:
            create(node, key, "new")
        node.ask("PUT", todo_path("renamed"), {"todo": "new"})
        node.ask("PUT", todo_path("ticked"), {"completed": True})

    def second(node: Node) -> None:
        for key in ["again", "gone"]:
            node.ask("PUT", todo_path(key), {"todo": "late", "completed": True})
        for key, change in [("renamed", {"completed": True}), ("ticked", {"todo": "new"})]:
            node.ask("PUT", todo_path(key), node.ask("GET", todo_path(key)) | change)
        write_by_sql(node, "UPDATE todos SET todo = 'late', completed = 1 WHERE extern_id = 'by-sql'")

    with cluster(2, {}) as [a, b]:
        for key in ["again", "by-sql", "gone", "renamed", "ticked"]:
            create(a, key, "old")
        apart((a, first), (b, second))
        for node in [a, b]:
            assert shown(node) == {
                "again": ("new", False), "by-sql": ("new", False), "renamed": ("new", True), "ticked": ("new", True)}
            assert b"late" not in node.request("GET", "/admin/export")[1]


def test_an_edit_outlasts_a_later_take_over_of_another_go_database(tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, "first") as first, Node(tmp_path, "second") as second:
        for node, seconds in [(first, "05"), (second, "06")]:
            node.settings["cluster"]["seeds"] = [first.address]
            write_by_sql(node, f"""
                CREATE TABLE todos (
                    id INTEGER PRIMARY KEY AUTOINCREMENT, extern_id TEXT NOT NULL, todo TEXT NOT NULL,
                    completed BOOLEAN NOT NULL DEFAULT 0, created_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP);
                INSERT INTO todos (extern_id, todo, created_at) VALUES
                    ('early', 'old', '2024-01-02 03:04:{seconds}'), ('late', 'old', '2026-06-07 03:04:{seconds}');
                """)
        first.start_ready()
        first.ask("PUT", todo_path("early"), {"todo": "edited"})
        first.ask("PUT", todo_path("late"), {"completed": True})
        second.start()
        await_settled([first, second])
        assert shown(first) == shown(second) == {"early": ("edited", False), "late": ("old", True)}


def test_a_location_holds_on_every_node_and_a_number_is_refused_through_a_proxy() -> None:
    with cluster(2, {}, lambda _: {"allow_open": True}) as [a, b]:
        for key in ["7", "a/b c?d#e%2F+é", "..."]:
            body = {"extern_id": key, "todo": "mine"}
            location = a.exchange("POST", "/todos", body)[1]["Location"]
            await_equal([a, b])
            assert location == todo_path(key) and b.ask("GET", location)["extern_id"] == key
            assert b.exchange("POST", "/todos", body)[1]["Location"] == location
        for headers in PROXIES:
            for method, body in [("GET", None), ("PUT", {"todo": "other"}), ("DELETE", None)]:
                status, _, content = a.exchange(method, "/todos/1", body, headers)
                assert status == 422 and b"/todos/by-extern-id/" in content, (headers, method)
        assert a.ask("GET", "/todos/1")["todo"] == "mine"
        tags = {node.exchange("GET", "/todos", None, PROXIES[0])[1]["ETag"] for node in [a, b]}
        assert len(tags) == 1

        for is_balanced, headers, status in [(False, PROXIES[0], 200), (True, {}, 422)]:
            b.stop()
            b.settings["node"]["http"]["balanced"] = is_balanced
            b.start_ready()
            assert b.exchange("GET", "/todos/1", None, headers)[0] == status


def test_a_standalone_node_takes_numbers_through_a_proxy_and_refuses_a_ttl(tmp_path: pathlib.Path) -> None:
    node = Node(tmp_path, "alone")
    node.settings = {"node": {name: node.settings["node"][name] for name in ["http", "database"]}}
    with node.running():
        create(node, "milk", "Buy milk")
        assert node.exchange("GET", "/todos/1", None, PROXIES[0])[0] == 200
        assert node.request("POST", "/todos?ttl=1h", {"extern_id": "tea", "todo": "Buy tea"})[0] == 422
        assert node.request("PUT", "/todos/1?ttl=1h", {"completed": True})[0] == 422
        assert shown(node) == {"milk": ("Buy milk", False)}
