"""The manual's "Replacing a database", on files with destroyed pages."""

import json
import os
import pathlib
import shlex
from collections.abc import Iterator

import pytest
from harness.clients import Client
from harness.files import back_up, execute, query
from harness.manual import blocks
from harness.nodes import Node, await_settled, eventually, executable, run, start_cluster

COLLECTIONS = {"products": {"fields": {"price": "integer", "stock": "counter", "memo": "string"}, "history": "1d"}}
FILLERS = [{"id": f"filler-{number:03}", "memo": "x" * 300} for number in range(300)]
PAGE_BYTES = 4_096


@pytest.fixture
def nodes(tmp_path: pathlib.Path) -> Iterator[list[Node]]:
    (tmp_path / "a").mkdir()
    with Node(tmp_path, "a") as a, Node(tmp_path, "b") as b:
        a.database = tmp_path / "a" / "todos.db"
        a.settings["node"]["database"]["path"] = str(a.database)
        for node in [a, b]:
            node.settings["collections"] = COLLECTIONS
            node.settings["cluster"]["join_timeout"] = 0.3
        yield [a, b]


@pytest.fixture
def lone(nodes: list[Node]) -> Node:
    """A stopped node without a cluster."""
    node = nodes[0]
    del node.settings["cluster"], node.settings["node"]["transport"]
    node.start_ready()
    stock(node)
    sell(node)
    return node


def stock(node: Node) -> None:
    for name in ["tea", "mate", "chai"]:
        node.ask("PUT", f"/api/products/{name}", {"price": 350, "stock": 100})
    Client(node).load("products", FILLERS)
    node.add("old")


def sell(node: Node) -> None:
    node.ask("PATCH", "/api/products/tea", {"price": 400, "stock": {"$add": -5}})
    node.ask("DELETE", "/api/products/mate")
    node.ask("PUT", "/api/products/sencha", {"price": 500, "stock": 1})
    node.add("new")
    node.delete("old")


def shown(node: Node) -> tuple[dict[str, tuple[int, int]], int, list[str]]:
    """Price and stock of the products, the number of fillers, and the todos."""
    records = node.ask("GET", "/api/products?limit=1000")
    products = {each["id"]: (each["price"], each["stock"]) for each in records if not each["memo"]}
    return products, len(records) - len(products), [todo["todo"] for todo in node.ask("GET", "/todos")]


def destroy(file: pathlib.Path, *places: int) -> int:
    """Overwrites these leaves of the table of records, and returns the number of rows on them."""
    leaves = "FROM dbstat WHERE name = 'acs_records' AND pagetype = 'leaf' ORDER BY path"
    pages, counts = query(file, f"SELECT pageno {leaves}"), query(file, f"SELECT ncell {leaves}")
    with file.open("r+b") as content:
        for place in places:
            content.seek((pages[place] - 1) * PAGE_BYTES)
            content.write(b"\xee" * PAGE_BYTES)
    assert "The file is damaged" in run(executable(), "check", file, statuses=(1,))
    return sum(counts[place] for place in places)


def replace_database(node: Node) -> str:
    """Follows the manual, and returns the output of its first commands, which lose rows."""
    def follow(code: str, status: int = 0) -> str:
        code = code.replace("auto-cluster-sync", shlex.quote(executable())).replace("http://localhost:8080", node.url)
        return run("bash", "-ec", f"cd {shlex.quote(str(node.database.parent))}; exec 2>&1\n{code}", statuses=(status,))

    restore, probe = blocks("troubleshooting.md", "Replacing a database")
    output = follow(restore, 3)
    assert sorted(path.name for path in node.database.parent.iterdir()) == ["damaged", "todos.db"]
    node.start()
    follow(probe)
    return output


@pytest.mark.parametrize("retention", [0.2, "7d"])
def test_writes_of_an_outage_merge_and_deleted_records_stay_deleted(nodes: list[Node], retention: object) -> None:
    a, b = nodes
    for node in nodes:
        node.settings["node"]["database"] |= {"collection_interval": 0.2, "tombstone_retention": retention}
    start_cluster(nodes, executable())
    stock(a)
    # The watermark then covers the rows that get lost.
    a.ask("PUT", "/api/products/brief", {})
    a.ask("DELETE", "/api/products/brief")
    if retention != "7d":
        eventually("the delete is collected", lambda: all("floor" in node.info()["collection"] for node in nodes))
    await_settled(nodes)
    b.stop()
    sell(a)
    a.stop()
    destroy(a.database, 3, 5, 6)
    b.start_ready()
    b.ask("PATCH", "/api/products/tea", {"stock": {"$add": -20}})
    b.ask("DELETE", "/api/products/chai")
    assert "rows cannot be read" in replace_database(a)
    await_settled(nodes)
    for node in nodes:
        assert shown(node) == ({"tea": (400, 75), "sencha": (500, 1)}, len(FILLERS), ["new"])
        assert node.info()["collection"]["rescued"] == 0


def test_a_lone_node_loses_only_the_rows_on_the_destroyed_pages(lone: Node) -> None:
    products, fillers, todos = shown(lone)
    lone.stop()
    execute(lone.database, "UPDATE products SET price = 1 WHERE id = 'chai'")
    lost = destroy(lone.database, 2, *range(4, 20))
    assert "writes by SQL" in replace_database(lone)
    assert shown(lone) == (products, fillers - lost, todos)


def test_the_log_of_a_killed_node_counts(lone: Node) -> None:
    lone.stop()
    lone.start_ready()
    lone.ask("PATCH", "/api/products/tea", {"stock": {"$add": -1}})
    lone.kill()
    destroy(lone.database, 5)
    replace_database(lone)
    assert shown(lone)[0]["tea"] == (400, 94)


def test_a_truncated_file_gives_its_first_rows(lone: Node, tmp_path: pathlib.Path) -> None:
    lone.stop()
    last = query(lone.database, "SELECT max(pageno) FROM dbstat WHERE name = 'acs_records'")[0]
    os.truncate(lone.database, (last - 1) * PAGE_BYTES)
    result = json.loads(run(executable(), "restore", lone.database, tmp_path / "new.db", "--json", statuses=(3,)))
    assert 250 < result["record_count"] < 303 and "cannot be read" in result["warning"]


def test_a_damaged_backup_a_sound_database_and_rubbish_are_refused(lone: Node, tmp_path: pathlib.Path) -> None:
    backup, rubbish = back_up(lone), tmp_path / "rubbish"
    lone.stop()
    destroy(backup, 3)
    rubbish.write_bytes(b"\xee" * PAGE_BYTES)
    for file in [backup, lone.database, rubbish]:
        run(executable(), "restore", file, tmp_path / "new.db", statuses=(1,))
    assert not list(tmp_path.glob("new.db*"))
