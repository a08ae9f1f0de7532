"""A name that means something to SQLite is refused, or works like any other."""

import json
import re

from harness import files
from harness.clients import Client
from harness.importing import has
from harness.nodes import ROOT, executable, run, start_cluster
from test_apply import ADMIN, apply, in_force, nodes, operate  # noqa: F401

FUNCTIONS = ["pragma_table_info", "pragma_table_xinfo", "pragma_index_list", "pragma_index_info", "pragma_index_xinfo"]
FUNCTIONS += ["json_each", "json_tree", "dbstat"]
WORDS = ["main", "temp", "new", "old", "excluded", "rowid", "oid", "rank", "value", "select", "true", "s", "c", "t"]
WORDS += ["pragma_user_version", "pragma_notes", "fts5", "fts5vocab", "generate_series", "rtree", "texts", "parts"]
# The columns of SQLite's own tables and functions.
FIELDS = ["rowid", "oid", "rank", "key", "value", "type", "atom", "json", "text", "name", "true", "new", "old"]
COLLECTION = {
    "fields": dict.fromkeys(FIELDS, "string") | {"tags": "set", "stock": "counter"},
    "indexes": ["name"], "history": "1h", "search": True, "ttl": "1d",
}  # fmt: skip
RECORD = dict.fromkeys(FIELDS, "tea") | {"tags": ["red"], "stock": 1}


def use(node, names):
    client = Client(node, ADMIN)
    for name in names:
        client.send(f"PATCH /api/{name}/a?create=true", RECORD)
        assert client.expect(200, f"PATCH /api/{name}/a", {"stock": {"$add": 1}}).json["stock"] > 1
        for query in ["q=tea", "tags:contains=red", "name=tea&sort=rowid"]:
            assert client.get(f"/api/{name}?{query}").ids == ["a"]
        assert client.get(f"/api/{name}/a/history").json


def check_the_files(node):
    backup = node.log.with_name("backup.db")
    operate(node, "backup", backup)
    run(executable(), "verify", backup)
    node.stop()
    run(executable(), "restore", backup, node.log.with_name("restored.db"))
    node.start_ready()


def test_the_names_of_table_valued_functions_are_refused(nodes):  # noqa: F811
    node = nodes[0]
    start_cluster([node], executable())
    text = json.dumps({"collections": dict.fromkeys(FUNCTIONS, COLLECTION)})
    faults = [f"collections.{name}: SQLite needs this name" for name in FUNCTIONS]
    has(operate(node, "apply", "-", "--yes", text=text, status=1)[1], *faults)


def test_other_names_work(nodes):  # noqa: F811
    node = nodes[0]
    start_cluster([node], executable())
    apply(node, dict.fromkeys(WORDS, COLLECTION), "--yes")
    use(node, WORDS)
    for name in WORDS:
        files.execute(node.database, f"""UPDATE "{name}" SET text = 'by SQL', stock = 7, tags = '["blue"]'""")
        files.execute(node.database, f"""INSERT INTO "{name}" (id) VALUES ('b'); DELETE FROM "{name}" WHERE id = 'b'""")
    files.await_taken_over(node)
    check_the_files(node)
    for name in WORDS:
        [record] = Client(node, ADMIN).get(f"/api/{name}").json
        assert (record["text"], record["stock"], record["tags"]) == ("by SQL", 7, ["blue"]), name
    use(node, WORDS)


def test_a_cluster_that_has_such_collections_starts_and_can_take_them_back(nodes):  # noqa: F811
    node = nodes[0]
    node.settings["cluster"]["declarations"] = "local"
    node.settings["collections"] = dict.fromkeys([*FUNCTIONS, "notes"], COLLECTION)
    node.settings["views"] = {"names": {"sql": "SELECT id, name FROM notes"}}
    start_cluster([node], executable())
    use(node, [*FUNCTIONS, "notes"])
    check_the_files(node)
    use(node, [*FUNCTIONS, "notes"])
    assert Client(node).get("/api/names").ids == ["a"]
    has(node.log.read_text(), "SQLite needs this name")
    node.stop()
    node.settings["cluster"]["declarations"] = "shared"
    node.start_ready()
    has(apply(node, node.settings["collections"], "--yes"), "Applied.", "SQLite needs this name")
    apply(node, {"notes": COLLECTION}, "--yes")
    operate(node, "drop", "--collection", "pragma_table_info", "--yes")
    assert "pragma" not in in_force(node)
    assert files.query(node.database, "SELECT 1 FROM sqlite_schema WHERE name GLOB 'pragma*'") == []


def test_the_store_calls_each_such_function_by_its_prefix():
    """Without `temp.` a collection's table would hide the function."""
    root = ROOT / "Sources/Store"
    calls = {
        (path.name, name)
        for path in root.rglob("*.swift")
        for name in re.findall(r"(?:FROM|JOIN|,) (pragma_\w+|json_each|json_tree|dbstat)\b", path.read_text())
    }
    # A trigger cannot name another schema. Only other programs run the triggers.
    assert calls == {("CollectionLayout+SQL.swift", "json_each")}
