"""`restore` finds the intact rows that SQLite cannot reach, and takes none from a free page."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator

import pytest
from harness.clients import Client
from harness.files import back_up, connected, execute, query
from harness.nodes import PATIENCE_SECONDS, Failure, Node, await_settled, eventually, executable, run, start_cluster
from test_clocks import DAY, YEAR, library, shop, timestamp  # noqa: F401 (two are fixtures)

COLLECTIONS = {"sales": {"fields": {"memo": "string", "count": "counter"}}}
# With pages so small, a few hundred rows make a tree of three levels.
PAGE_BYTES = 512
SALES = [f"sale-{number:03}" for number in range(400)]
DELETED = SALES[100:250]
COPY_RECORDS = """
    CREATE TABLE copy (id INTEGER PRIMARY KEY, extern_id, bytes, checksum, presence_time);
    INSERT INTO copy SELECT * FROM acs_records
"""
TABLES = ["acs_records", "acs_tombstones", "todos", "stamps", "tombstones"]


def declared(directory, name="till"):
    node = Node(directory, name)
    node.settings["collections"] = COLLECTIONS
    node.settings["cluster"]["join_timeout"] = 0.3
    return node


def use_small_pages(node):
    node.database.touch()
    execute(node.database, f"PRAGMA page_size = {PAGE_BYTES}; VACUUM")


def content(node):
    todos = {todo["extern_id"]: (todo["todo"], todo["completed"]) for todo in node.ask("GET", "/todos")}
    return {sale["id"]: sale for sale in node.ask("GET", "/api/sales")}, todos


class Original:
    """The file of a killed node, whose log has the last writes. Free pages have rows whose deletes are collected."""

    def __init__(self, node):
        use_small_pages(node)
        node.settings["node"]["database"] |= {"collection_interval": 0.2, "tombstone_retention": 0.2}
        node.start_ready()
        client = Client(node)
        client.load("sales", [{"id": name, "memo": "old " * 20} for name in SALES])
        node.ask("PUT", "/api/sales/long", {"memo": "long " * 2_000})
        for number in range(40):
            node.add(f"todo-{number}")
        node.ask("POST", "/todos", {"extern_id": "odd", "todo": "a\0b\r\n'" + "c" * 490})
        node.ask("PUT", "/api/sales/last", {"count": 1})
        node.stop()
        # A node leaves old rows on few of the pages that it frees. A dropped copy leaves all of them.
        execute(node.database, COPY_RECORDS)
        node.start_ready()
        requests = [{"method": "DELETE", "url": f"/api/sales/{name}"} for name in DELETED]
        for start in range(0, len(requests), 50):
            client.expect(200, "POST /api/_batch", {"requests": requests[start : start + 50]})
        tombstones = "SELECT 1 FROM acs_tombstones"
        eventually("the deletes are collected", lambda: not query(node.database, tombstones))
        node.stop()
        node.settings["node"]["database"]["tombstone_retention"] = "7d"
        node.start_ready()
        for number in range(20):
            node.delete(f"todo-{number}")
        for name in SALES[:12]:
            node.ask("DELETE", f"/api/sales/{name}")
        node.stop()
        execute(node.database, "PRAGMA secure_delete = OFF; DROP TABLE copy")
        node.start_ready()
        node.ask("PATCH", f"/api/sales/{SALES[50]}", {"memo": "new " * 20})
        node.ask("PATCH", "/api/sales/last", {"count": {"$add": 1}})
        self.content, self.file = content(node), node.database
        node.kill()

    def copy(self, directory, has_log):
        (directory / "damaged disk").mkdir()
        file = directory / "damaged disk" / "todos.db"
        for suffix in ["", "-wal"]:
            shutil.copyfile(f"{self.file}{suffix}", f"{file}{suffix}")
        if not has_log:
            execute(file, "PRAGMA wal_checkpoint(TRUNCATE)")
        return file


@pytest.fixture(scope="module")
def original(tmp_path_factory) -> Iterator[Original]:
    with declared(tmp_path_factory.mktemp("original")) as node:
        yield Original(node)


def pages(file, table, condition):
    found = query(file, f"SELECT pageno FROM dbstat WHERE name = '{table}' AND {condition} ORDER BY path")
    assert found
    return found


def root(file, table):
    return pages(file, table, "path = '/' AND pagetype = 'internal'")


def free_trunk(file):
    number = int.from_bytes(file.read_bytes()[32:36], "big")
    assert number
    return [number]


def destroy(file, numbers, byte=b"\xee"):
    with file.open("r+b") as bytes_of_file:
        for number in numbers:
            bytes_of_file.seek((number - 1) * PAGE_BYTES)
            bytes_of_file.write(byte * PAGE_BYTES)


def restore(file, node, status=0):
    """Returns the result. The damaged files must stay as they are."""
    files = [each for suffix in ["", "-wal", "-journal"] if (each := pathlib.Path(f"{file}{suffix}")).exists()]
    before = [each.read_bytes() for each in files]
    result = json.loads(run(executable(), "restore", file, node.database, "--json", statuses=(status,)))
    assert [each.read_bytes() for each in files] == before
    assert "The file is sound." in run(executable(), "check", node.database)
    node.start_ready()
    return result


def cluster_of(file):
    return query(file, "SELECT name || key0 || key1 FROM cluster")


DAMAGE = {
    "root of the records": lambda file: root(file, "acs_records"),
    "inner page of the records": lambda file: pages(file, "acs_records", "path <> '/' AND pagetype = 'internal'")[:1],
    "all inner pages": lambda file: [each for table in TABLES for each in pages(file, table, "pagetype = 'internal'")],
    "schema": lambda file: pages(file, "sqlite_schema", "pageno > 1"),
    "header": lambda file: [1],
}


@pytest.mark.parametrize("has_log", [False, True])
@pytest.mark.parametrize("damage", DAMAGE)
def test_each_intact_row_is_saved_and_no_other(original, tmp_path, damage, has_log):
    file = original.copy(tmp_path, has_log)
    destroy(file, DAMAGE[damage](file), b"\0" if has_log else b"\xee")
    with declared(tmp_path) as node:
        # Without a schema, no index shows that these are all rows.
        result = restore(file, node, 3 if damage == "schema" else 0)
        assert content(node) == original.content
        assert (result["record_count"], result["todo_count"]) == tuple(map(len, original.content))
        assert result["rescued_count"] == 0 and "seed" not in result.get("warning", "")
        assert cluster_of(node.database) == cluster_of(original.file)
        assert deletes(node.database) == deletes(original.file)


@pytest.mark.parametrize("damage", [free_trunk, lambda file: [1]], ids=["trunk", "header"])
def test_without_a_free_list_the_rows_below_a_destroyed_root_are_rescued(original, tmp_path, damage):
    file = original.copy(tmp_path, has_log=False)
    destroy(file, damage(file) + root(file, "acs_records") + root(file, "todos"))
    with declared(tmp_path) as node:
        result = restore(file, node, 3)
        assert content(node) == ({}, {})
        rescued = [json.loads(line) for line in run(executable(), "rescued", "list", "--url", node.url).splitlines()]
        assert len(rescued) == result["rescued_count"]
        run(executable(), "rescued", "restore", "--all", "--url", node.url)
        sales, todos = content(node)
        if damage is free_trunk:
            assert set(sales) & set(DELETED)
        assert ({name: sale for name, sale in sales.items() if name not in DELETED}, todos) == original.content


def overwrite(file, page, offset, change):
    content_of_file = bytearray(file.read_bytes())
    start = (page - 1) * PAGE_BYTES + offset
    content_of_file[start : start + len(change)] = change
    file.write_bytes(content_of_file)


def deletes(file):
    return query(file, "SELECT extern_id FROM tombstones UNION SELECT extern_id FROM acs_tombstones")


def full_leaf(file, table):
    return pages(file, table, "pagetype = 'leaf' AND ncell > 1")


EMPTY_LEAF = b"\x0d\0\0\0\0" + PAGE_BYTES.to_bytes(2, "big") + b"\0"
# The page, the offset, and the new bytes. The number of cells is at offset 3.
MISCOUNTS = {
    "root with one cell": (root, 3, b"\0\1"),
    "empty root": (root, 0, EMPTY_LEAF),
    "leaf with one cell": (full_leaf, 3, b"\0\1"),
    "leaf with too many cells": (full_leaf, 3, b"\x08"),
}


@pytest.mark.parametrize("damage", MISCOUNTS)
@pytest.mark.parametrize("tables", [["acs_records", "acs_tombstones", "todos", "tombstones"], ["stamps"]], ids=len)
def test_a_wrong_number_of_cells_hides_no_row(original, tmp_path, tables, damage):
    file = original.copy(tmp_path, has_log=False)
    find, offset, change = MISCOUNTS[damage]
    for page in [find(file, table)[0] for table in tables]:
        overwrite(file, page, offset, change)
    with declared(tmp_path) as node:
        assert "warning" not in restore(file, node)
        assert content(node) == original.content and deletes(node.database) == deletes(original.file)


def test_a_leaf_that_looks_empty_gets_a_warning_and_a_destroyed_index_none(original, tmp_path):
    file = original.copy(tmp_path, has_log=False)
    leaf, before = full_leaf(file, "acs_records")[0], file.read_bytes()
    destroy(file, root(file, "sqlite_autoindex_acs_records_1"))
    assert "warning" not in json.loads(run(executable(), "restore", file, tmp_path / "whole.db", "--json"))
    file.write_bytes(before)
    overwrite(file, leaf, 0, EMPTY_LEAF)
    assert "rows cannot be read" in run(executable(), "restore", file, tmp_path / "partial.db", "--json", statuses=(3,))


def test_without_a_free_list_the_deletes_below_a_destroyed_root_are_kept(original, tmp_path):
    file = original.copy(tmp_path, has_log=False)
    destroy(file, [1] + root(file, "acs_tombstones") + root(file, "tombstones"))
    with declared(tmp_path) as node:
        assert restore(file, node, 3)["rescued_count"] == 0
        assert content(node) == original.content and set(deletes(node.database)) >= set(deletes(original.file))


@pytest.mark.parametrize("tables", [["acs_tombstones"], ["acs_tombstones", "acs_records"]], ids=len)
def test_an_outdated_delete_does_not_end_a_later_life(tmp_path, tables):
    with declared(tmp_path) as node:
        use_small_pages(node)
        node.start_ready()
        Client(node).load("sales", [{"id": name} for name in SALES[:50]])
        requests = [{"method": "DELETE", "url": f"/api/sales/{name}"} for name in SALES[:50]]
        Client(node).expect(200, "POST /api/_batch", {"requests": requests})
        node.stop()
        execute(node.database, COPY_RECORDS.replace("acs_records", "acs_tombstones"))
        node.start_ready()
        Client(node).load("sales", [{"id": name, "count": 1} for name in SALES[:25]])
        before = content(node)
        node.stop()
        file = node.database.rename(tmp_path / "damaged.db")
        expected = deletes(file)
        destroy(file, [1] + [root(file, table)[0] for table in tables])
        restore(file, node, 3)
        run(executable(), "rescued", "restore", "--all", "--url", node.url)
        assert content(node) == before and deletes(node.database) == expected


def test_a_delete_from_before_a_restamping_is_left_out(shop, tmp_path):  # noqa: F811
    [till] = shop(1, error=YEAR)
    till.ask("PUT", "/api/products/tea", {})
    till.ask("DELETE", "/api/products/tea")
    till.add("kept")
    till.stop()
    execute(till.database, COPY_RECORDS.replace("acs_records", "acs_tombstones"))
    run(executable(), "clock", till.database, "--restamp", "--at", timestamp(time.time() - 2 * DAY))
    lost = pages(till.database, "acs_tombstones", "path = '/'")[0]
    scale = query(till.database, "PRAGMA page_size")[0] // PAGE_BYTES
    destroy(till.database, [1, (lost - 1) * scale + 1])
    run(executable(), "restore", till.database, tmp_path / "new.db", statuses=(3,))
    assert not deletes(tmp_path / "new.db")


def test_the_messages_name_the_next_command(original, tmp_path):
    file = original.copy(tmp_path, has_log=False)
    destroy(file, [1] + root(file, "acs_records"))
    check = subprocess.run([executable(), "check", file], capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    assert check.returncode == 1 and "auto-cluster-sync restore" in check.stderr
    output = run(executable(), "restore", file, tmp_path / "new.db", statuses=(3,))
    assert "set aside" in output and "auto-cluster-sync rescued restore --all" in output


def test_a_destroyed_leaf_brings_no_older_version_of_its_rows_back(original, tmp_path):
    file = original.copy(tmp_path, has_log=False)
    leaves = pages(file, "acs_records", "pagetype = 'leaf'")[::2]
    lost = sum(query(file, f"SELECT ncell FROM dbstat WHERE pageno IN {tuple(leaves)}"))
    destroy(file, leaves + root(file, "acs_records"))
    with declared(tmp_path) as node:
        assert "rows cannot be read" in restore(file, node, 3)["warning"]
        sales = content(node)[0]
        assert len(sales) == len(original.content[0]) - lost and sales.items() <= original.content[0].items()


def test_a_table_of_another_program_gives_no_rows(original, tmp_path):
    file = original.copy(tmp_path, has_log=False)
    execute(file, f"{COPY_RECORDS}; DELETE FROM acs_records WHERE extern_id = 'sales/last'")
    destroy(file, root(file, "acs_records"))
    with declared(tmp_path) as node:
        restore(file, node)
        assert set(content(node)[0]) == set(original.content[0]) - {"last"}


def test_a_transaction_that_the_log_has_in_part_does_not_count(original, tmp_path):
    file = original.copy(tmp_path, has_log=False)
    lost, log = root(file, "acs_records"), pathlib.Path(f"{file}-wal")
    with connected(file) as connection:
        connection.execute("UPDATE acs_records SET checksum = 0")
        before, frames = file.read_bytes(), log.read_bytes()
    file.write_bytes(before)
    log.write_bytes(frames[:-1] + bytes([frames[-1] ^ 1]))
    destroy(file, lost)
    with declared(tmp_path) as node:
        # A damaged commit looks the same.
        restore(file, node, 3)
        assert content(node) == original.content


def test_a_till_without_a_schema_returns_to_its_cluster(tmp_path):
    with declared(tmp_path, "office") as office, declared(tmp_path) as till:
        use_small_pages(till)
        start_cluster([office, till], executable())
        till.add("first")
        await_settled([office, till])
        backup = back_up(till)
        office.stop()
        Client(till).load("sales", [{"id": name, "count": 1} for name in SALES])
        sold = content(till)
        till.stop()
        file = till.database.rename(tmp_path / "damaged.db")
        for each in [file, backup]:
            destroy(each, [1])
        run(executable(), "restore", backup, till.database, statuses=(1,))
        till.settings["cluster"]["seeds"] = []
        restore(file, till)
        office.start()
        await_settled([office, till])
        assert content(office) == sold


def test_a_collected_delete_loses_against_a_life_that_only_a_peer_has(tmp_path):
    with declared(tmp_path, "office") as office, declared(tmp_path) as till:
        nodes = [office, till]
        use_small_pages(till)
        start_cluster(nodes, executable())
        for name in SALES[:20]:
            till.ask("PUT", f"/api/sales/{name}", {"count": 5})
            till.ask("DELETE", f"/api/sales/{name}")
        till.add("kept")
        await_settled(nodes)
        for node in nodes:
            node.stop()
            node.settings["node"]["database"] |= {"collection_interval": 0.2, "tombstone_retention": 0.2}
        execute(till.database, COPY_RECORDS.replace("acs_records", "acs_tombstones"))
        for node in nodes:
            node.start()
        eventually("the deletes are collected", lambda: not any(deletes(node.database) for node in nodes))
        till.stop()
        office.ask("PUT", f"/api/sales/{SALES[0]}", {"count": 1})
        before, file = content(office), till.database.rename(tmp_path / "damaged.db")
        trees = ["acs_tombstones", "sqlite_autoindex_acs_tombstones_1"]
        destroy(file, [1] + [pages(file, tree, "path = '/'")[0] for tree in trees])
        assert "20 deletes" in run(executable(), "restore", file, till.database, statuses=(3,))
        till.start_ready()
        await_settled(nodes)
        assert content(office) == content(till) == before


def log_of(file):
    return pathlib.Path(f"{file}-wal")


def leave_hot_journal(file):
    """Another program has died while it removed all records. The file has a part of that."""
    journal = pathlib.Path(f"{file}-journal")
    with connected(file) as connection:
        connection.executescript("""
            PRAGMA journal_mode = DELETE; PRAGMA cache_size = 1; BEGIN;
            PRAGMA user_version = 1; DELETE FROM acs_records; DELETE FROM sales
        """)
        # Another process reads them, since closing a file would end the locks of this one.
        run("cp", file, journal, file.parent.parent)
    for each in [file, journal]:
        (file.parent.parent / each.name).replace(each)


def copy_with(original, directory, companion):
    file = original.copy(directory, has_log=companion in ("-wal", "-shm"))
    if companion == "-shm":
        shutil.copyfile(f"{original.file}-shm", f"{file}-shm")
    if companion == "-journal":
        leave_hot_journal(file)
    return file


def starts(file, directory):
    """Whether a node serves on a copy of the files."""
    shutil.copytree(file.parent, directory / "copy")
    with declared(directory, "trial") as node:
        node.settings["node"]["database"]["path"] = str(directory / "copy" / file.name)
        with contextlib.suppress(Failure):
            node.start_ready()
        return node.process.poll() is None


# The offset and the new bytes.
HEADERS = {
    "zeros": (0, bytes(PAGE_BYTES)),
    "magic": (3, b"?"),
    "larger pages": (16, b"\x10\0"),
    "impossible pages": (16, b"\0\3"),
    "write version": (18, b"\7"),
    "reserved bytes": (20, b"\x10"),
    "schema format": (44, b"\0\0\0\x77"),
    "user version": (60, b"\x77"),
}


@pytest.mark.parametrize("companion", ["", "-wal", "-shm", "-journal"])
@pytest.mark.parametrize("damage", HEADERS)
def test_check_and_adopt_refuse_the_header_that_a_node_refuses_and_restore_repairs_it(
    original, tmp_path, damage, companion
):
    file = copy_with(original, tmp_path, companion)
    overwrite(file, 1, *HEADERS[damage])
    if starts(file, tmp_path):
        assert companion, "only another file can supply the header"
        assert "The file is sound." in run(executable(), "check", file)
        run(executable(), "adopt", file)
        return
    assert "sound" not in run(executable(), "check", file, statuses=(1,))
    with declared(tmp_path) as node:
        assert "warning" not in restore(file, node)
        assert content(node) == original.content
    run(executable(), "adopt", file, statuses=(1,))


@pytest.mark.parametrize("size", [0, 1, 99, 40 * PAGE_BYTES + 1])
def test_the_log_beside_a_truncated_file_stays_and_gives_its_rows(original, tmp_path, size):
    file = original.copy(tmp_path, has_log=True)
    os.truncate(file, size)
    assert not starts(file, tmp_path)
    for command in ["check", "adopt"]:
        run(executable(), command, file, statuses=(1,))
    assert log_of(file).read_bytes() == log_of(original.file).read_bytes()
    with declared(tmp_path) as node:
        restore(file, node, 3)
        run(executable(), "rescued", "restore", "--all", "--url", node.url)
        assert content(node)[0]["last"] == original.content[0]["last"]


def test_a_column_with_a_damaged_name_is_a_fault(original, tmp_path):
    file = original.copy(tmp_path, has_log=False)
    file.write_bytes(file.read_bytes().replace(b"stream_start", b"stream_stert"))
    assert not starts(file, tmp_path)
    assert "node.stream_start is missing" in run(executable(), "check", file, statuses=(1,))
    with declared(tmp_path) as node:
        restore(file, node)
        assert content(node) == original.content


@pytest.mark.parametrize("has_trunks", [True, False])
@pytest.mark.parametrize("page", [root, full_leaf], ids=["root", "leaf"])
def test_zeros_in_place_of_the_free_list_revive_no_record(original, tmp_path, page, has_trunks):
    file = original.copy(tmp_path, has_log=False)
    lost = page(file, "acs_records")[:1]
    while not has_trunks and file.read_bytes()[32:36] != bytes(4):
        [trunk] = free_trunk(file)
        overwrite(file, 1, 32, file.read_bytes()[(trunk - 1) * PAGE_BYTES :][:4])
        destroy(file, [trunk], b"\0")
    overwrite(file, 1, 32, bytes(8))
    destroy(file, lost)
    with declared(tmp_path) as node:
        restore(file, node, 3)
        assert not set(content(node)[0]) & set(DELETED)


def test_a_pointer_to_a_free_page_revives_no_record(original, tmp_path):
    file = original.copy(tmp_path, has_log=False)
    used, content_of_file = set(query(file, "SELECT pageno FROM dbstat")), file.read_bytes()
    free = next(
        number
        for number, start in enumerate(range(0, len(content_of_file), PAGE_BYTES), 1)
        if number not in used
        and content_of_file[start] == EMPTY_LEAF[0]
        and f"sales/{DELETED[70]}".encode() in content_of_file[start : start + PAGE_BYTES]
    )
    # The last child of an inner page is at offset 8.
    inner = pages(file, "acs_records", "pagetype = 'internal'")[-1]
    overwrite(file, inner, 8, free.to_bytes(4, "big"))
    with declared(tmp_path) as node:
        restore(file, node, 3)
        assert content(node) == original.content


@pytest.mark.parametrize("offset", [0, 100], ids=["header", "frame"])
def test_a_delete_behind_damage_in_the_log_counts(tmp_path, offset):
    with declared(tmp_path) as node:
        use_small_pages(node)
        node.start_ready()
        Client(node).load("sales", [{"id": name} for name in SALES[:50]])
        node.stop()
        node.start_ready()
        node.add("first")
        node.ask("DELETE", f"/api/sales/{SALES[0]}")
        node.kill()
        file = node.database.rename(tmp_path / "damaged.db")
        log_of(node.database).rename(log_of(file))
        for suffix in ["-shm", "-lock"]:
            os.remove(f"{node.database}{suffix}")
        overwrite(log_of(file), 1, offset, b"\xee" * 8)
        overwrite(file, 1, 0, b"?")
        restore(file, node, 3)
        assert set(content(node)[0]) == set(SALES[1:50])
