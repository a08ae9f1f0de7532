"""A changed declaration hides or confuses stored records. The tests do what the warnings advise."""

import contextlib
import re
import shlex
import sqlite3

from harness.clients import Client, cluster
from harness.importing import command, values
from harness.nodes import await_equal, eventually, executable, run
from test_databases import execute
from test_reload import reload
from test_rights import ADMIN, serving, user
from test_undo import bring_back, write_apart

TASKS = {
    "fields": {"board": "string", "project": "string", "title": "string"}, "history": "1h",
    "team": {"field": "board", "claim": "groups"}, "access": {"read": ["team"], "write": ["team"]},
}


def advice(node):
    return re.findall(r'advice="([^"]*)".* Stored ', node.log.read_text())


def change(node, collection, **members):
    """Reloads, and returns the new advice."""
    count = len(advice(node))
    node.settings["collections"][collection] |= members
    reload(node)
    return advice(node)[count:]


def check_a_start_repeats_the_advice(node):
    before = advice(node)
    node.stop()
    node.start_ready()
    eventually("the start warns", lambda: advice(node) == before + before[-1:])


def test_values_of_a_former_type_are_converted():
    old = {"maker": "integer", "size": "string", "sold": "boolean", "specs": "json", "stock": "string", "gone": "json"}
    new = {"brand": {"type": "string", "stored_as": "maker"}, "size": "number", "sold": "string", "specs": "string"}
    with cluster(1, {"collections": {"items": {"fields": old}}}) as [node]:
        node.ask("PUT", "/api/items/a", dict(zip(old, [2**62 + 1, "1.5", False, {"a": 1}, "3", 4], strict=True)))
        [text] = change(node, "items", fields=new | {"stock": "counter"})
        node.ask("PUT", "/api/items/b", {"brand": "hidden"})
        check_a_start_repeats_the_advice(node)
        line = re.sub(r"auto-cluster-sync (\w+)", rf"{shlex.quote(executable())} \1 --url {node.url}", text)
        run("sh", "-c", line.split(": ", 1)[1] + " --yes")
        converted = ["a", str(2**62 + 1), 1.5, "false", '{"a":1}', 3]
        assert values(node, "items") == [converted, ["b", "hidden", None, None, None, 0]]
        assert change(node, "items", fields=new | {"gone": "json"}) == []
        assert node.ask("GET", "/api/items/a")["gone"] == 4


def test_the_command_that_an_import_advises_converts():
    with cluster(1, {"collections": {"items": {"fields": {"maker": "integer"}}}}) as [node]:
        node.ask("PUT", "/api/items/a", {"maker": 7})
        exports = [command(node, "export", "--collection", "items", "--hidden", "keep")[0]]
        change(node, "items", fields={"maker": "string"})
        exports.append(command(node, "export", "--collection", "items", "--hidden", "keep")[0])
        for export in exports:
            notes = command(node, "import", "--collection", "items", "--update", text=export)[1]
            assert values(node, "items") == [["a", None]]
            command(node, *re.findall("run: auto-cluster-sync (.*)", notes)[0].split(), "--yes")
            assert values(node, "items") == [["a", "7"]]


def test_the_ids_of_a_former_key_get_a_warning():
    likes = {"fields": dict.fromkeys(["user", "article", "comment"], "string"), "key": ["user", "article"]}
    with cluster(1, {"collections": {"likes": likes}}) as [node]:
        node.ask("POST", "/api/likes", {"user": "ann", "article": "7"})
        [text] = change(node, "likes", key=["user", "comment"])
        assert "former key" in text and "a collection of its own" in text
        check_a_start_repeats_the_advice(node)
        node.settings["collections"]["comment_likes"] = likes | {"key": ["user", "comment"]}
        assert change(node, "likes", key=["article", "user"]) == []
        Client(node).expect(201, "POST /api/comment_likes", {"user": "ann", "comment": "7"})


def test_the_duplicates_of_a_new_key_are_found():
    with cluster(1, {"collections": {"seats": {"fields": {"group": "string", "place": "integer"}}}}) as [node]:
        places = {"a": 1, "b": 2, "c": 2, "d": None, "e": None}
        Client(node).load("seats", [{"id": name, "group": "x", "place": place} for name, place in places.items()])
        [text] = change(node, "seats", key=["group", "place"])
        with contextlib.closing(sqlite3.connect(node.database)) as database:
            assert database.execute(text.split(": ")[1]).fetchall() == [("b,c",)]
        node.ask("DELETE", "/api/seats/c")
        assert change(node, "seats", key=["place", "group"]) == []


def test_records_without_the_new_team_get_one():
    with serving({"tasks": TASKS}) as [node]:
        ann = user(node, "ann", "red")
        ann.expect(201, "PUT /api/tasks/red:1", {})
        [text] = change(node, "tasks", team={"field": "project", "claim": "groups"})
        assert ann.get("/api/tasks").ids == []
        execute(node.database, text.split(": ")[1].replace("NAME", "red"))
        assert ann.get("/api/tasks").ids == ["red:1"]
        assert change(node, "tasks", team=TASKS["team"]) == []


def test_a_conflict_does_not_go_to_an_equal_name_in_another_field():
    with serving({"tasks": TASKS}, count=2) as [a, b]:
        admin, member = Client(a, ADMIN), user(a, "ann", "1")
        admin.expect(201, "PUT /api/tasks/t", {"board": "1", "project": "2"})
        await_equal([a, b])
        write_apart([a, b], "/api/tasks/t", [{"title": "first"}, {"title": "second"}], ADMIN)
        bring_back([a, b], a, b)
        admin.expect(204, "DELETE /api/tasks/t")
        change(a, "tasks", team={"field": "project", "claim": "groups"})
        assert member.get("/api/_conflicts").ids == []
        member.expect(404, "POST /api/_conflicts/dismiss", {"collection": "tasks", "id": "t"})
        assert admin.get("/api/_conflicts").ids == ["t"]
        change(a, "tasks", team=TASKS["team"])
        assert member.get("/api/_conflicts").ids == ["t"]
