"""Drops collections on real nodes, and measures the memory of a node with the largest declarations."""

import contextlib
import json
import pathlib
import re
import sqlite3
import tempfile

import pytest
from harness.clients import Client, Record, cluster, same
from harness.nodes import Node, await_equal, await_settled, eventually, executable, require, run

DECLARATIONS: Record = {
    "collections": {"staff": {"fields": {"name": "string"}, "history": "1h"}, "notes": {"fields": {"text": "string"}}}
}
TYPES: list[str] = ["string", "integer", "number", "boolean", "timestamp", "json", "counter", "set"]
MAXIMUM_MIB: int = 210


def command(node: Node, *arguments: str) -> str:
    return run(executable(), *arguments, "--url", node.url)


def count(node: Node, rows: str) -> int:
    with contextlib.closing(sqlite3.connect(f"file:{node.database}?mode=ro", uri=True)) as database:
        return int(database.execute(f"SELECT count(*) FROM {rows}").fetchone()[0])


def test_a_drop_reaches_nodes_that_were_down_and_those_without_the_declaration() -> None:
    with cluster(3, DECLARATIONS) as nodes:
        (first, second, third), client = nodes, Client(nodes[1])
        client.load("staff", [{"id": str(number), "name": "Ada"} for number in range(2_500)])
        client.expect(200, "PATCH /api/staff/1", {"name": "Grace"})
        client.expect(201, "PUT /api/notes/a", {"text": "stays"})
        await_equal(nodes)
        first.stop()
        del first.settings["collections"]["staff"]
        first.start()
        await_settled(nodes)
        require("not declared: staff" in command(first, "status"), "status does not name the collection")
        require("undeclared" not in second.info(), "a declared collection counts as undeclared")
        third.stop()

        drop: list[str] = ["drop", "--collection", "staff", "--json"]
        same(json.loads(command(first, *drop))["records"], 2_500, "the count")
        same(first.info()["undeclared"], ["staff"], "the undeclared collections without --yes")
        same(json.loads(command(first, *drop, "--yes", "--force"))["records"], 2_500, "the dropped records")
        require("undeclared" not in first.info(), "status names the dropped collection")
        third.start()
        await_settled(nodes)
        for node in nodes:
            same(count(node, "acs_records"), 1, f"the records of {node.name}")
        for node in [second, third]:
            same(count(node, '"acs_history:staff"') + count(node, "staff"), 0, f"the rows of {node.name}")
        client.expect(201, "PUT /api/staff/1", {"name": "Edsger"})
        same(len(client.get("/api/staff/1/history").json), 1, "the versions of a new record")
        eventually("a new record is named again", lambda: first.info().get("undeclared") == ["staff"])


def test_a_drop_needs_a_collection_and_an_admin_token() -> None:
    guarded: Record = {"fields": {"name": "string"}, "access": {"read": ["public"], "write": []}}
    with cluster(1, {"collections": {**DECLARATIONS["collections"], "staff": guarded}}) as (node,):
        for name in ["staff", "undeclared"]:
            Client(node, "no-token-of-this-node").expect(401, f"POST /admin/collections/{name}/drop", {})
            Client(node).expect(200, f"POST /admin/collections/{name}/drop", {})
    with cluster(1, DECLARATIONS) as (node,):
        for name in ["todos", "acs_conflicts", "Notes", "a%2Fb"]:
            Client(node).expect(422, f"POST /admin/collections/{name}/drop", {})


@pytest.mark.measured
def test_the_largest_declarations_take_less_than_210_mib() -> None:
    fields: Record = {f"field_{number}": TYPES[number % len(TYPES)] for number in range(128)}
    indexed: list[str] = [name for name, kind in fields.items() if kind not in ("json", "set")][:32]
    declaration: Record = {"fields": fields, "indexes": [[name] for name in indexed]}
    with tempfile.TemporaryDirectory(prefix="acs-api-") as folder, Node(pathlib.Path(folder), "node") as node:
        node.settings["collections"] = {f"collection_{number}": declaration for number in range(200)}
        for start in ["first", "second"]:
            node.start()
            node.await_synced()
            same(len(Client(node).get("/api").json), 200, "the collections")
            if start == "first":
                paths: Record = Client(node).get("/openapi.json").json["paths"]
                names = [parameter["name"] for parameter in paths["/api/collection_199"]["get"]["parameters"]]
                require("field_120:contains" in names, "the description lacks a condition")
            assert node.process
            sizes = dict(re.findall(r"(\w+):\s*(\d+) kB", pathlib.Path(f"/proc/{node.process.pid}/status").read_text()))
            # The kernel maps more or fewer pages of the executable, as its cache has them.
            peak: int = (int(sizes["VmHWM"]) - int(sizes["RssFile"])) >> 10
            require(peak < MAXIMUM_MIB, f"the peak after the {start} start is {peak} MiB")
            node.stop()
