"""Crosses each kind of derived data with each damage, and with each event in the life of a node."""

import contextlib
import functools
import json
import pathlib
import re
import tempfile

import pytest
from harness import files
from harness.clients import Client
from harness.files import SECRET, await_sound, back_up, execute, query
from harness.nodes import Node, await_settled, eventually, executable, run

# Few letters make few trigrams, which are quick to verify.
prose = functools.partial(files.prose, alphabet="abcdefghij")
FIELDS = {"text": "string", "tag": "string"}
COLLECTIONS = {
    "notes": {"fields": FIELDS, "indexes": [["tag"]], "search": True, "history": "7d", "ttl": "30d"},
    "others": {"fields": FIELDS},
}
NOTES = {f"n{number:04}": {"text": f"{prose(number, 8)} {SECRET}", "tag": f"tag{number:04}"} for number in range(400)}
PAGE_BYTES = 4_096
# A smaller database saves no tree.
LARGE_ROW_COUNT = 50_000


def replacing(old, new):
    return lambda pages, _: {number: page.replace(old, new) for number, page in pages.items()}


def last_bit(pages, leaf):
    """Cells fill a page from its end."""
    return {leaf: pages[leaf][:-1] + bytes([pages[leaf][-1] ^ 1])}


def sector(pages, leaf):
    """The bytes lie within one blob, so the page keeps its structure."""
    return {leaf: pages[leaf][:-1_024] + bytes(512) + pages[leaf][-512:]}


def whole_page(_, leaf):
    return {leaf: bytes(PAGE_BYTES)}


SEARCH_INDEX = '"acs_search:notes:index"'
# The wrong key keeps its place in the order.
KEY = replacing(b"0200", b"020/")
# The b-trees of each kind, and how each gets a wrong value. The first meets all events, and the others a restart.
KINDS = {
    "keys": {"sqlite_autoindex_acs_records_1": KEY, "idx_todos_extern_id": KEY},
    "indexes": {
        "acs:notes:tag": KEY,
        "acs:notes:expires_at": KEY,
        "acs_expiries": last_bit,
        "acs_expiring_keys": KEY,
        "acs_history:notes:id": KEY,
    },
    "tables": {"notes": replacing(prose(200, 1).encode(), b"damaged"), "sqlite_autoindex_notes_1": KEY},
    "search": {"acs_search:notes:index_data": sector, "acs_search:notes:index_idx": last_bit},
    "tree": {"tree": sector},
    "statistics": {"sqlite_stat1": replacing(b"400 ", b"001 ")},
}


def declared(folder, name="node"):
    node = Node(folder, name)
    node.settings["collections"] = COLLECTIONS
    return node


@functools.cache
def sound_file(todo_count):
    with tempfile.TemporaryDirectory(prefix="acs-derived-") as name, declared(pathlib.Path(name)).running() as node:
        # One commit, so the statistics count all notes. A busy node commits an import in parts.
        puts = [{"method": "PUT", "url": f"/api/notes/{key}", "body": note} for key, note in NOTES.items()]
        node.ask("POST", "/api/_batch", {"requests": puts})
        for tag in ["earlier", "tag0200"]:
            node.ask("PATCH", "/api/notes/n0200", {"tag": tag})
        for start in range(0, todo_count, 400):
            todos = [{"extern_id": f"t{number:04}", "todo": "milk"} for number in range(start, start + 400)]
            node.ask("POST", "/admin/import", {"todos": todos})
        node.stop()
        # An early merge would write the damaged pages anew before the node has noticed them.
        execute(node.database, f"INSERT INTO {SEARCH_INDEX} ({SEARCH_INDEX}, rank) VALUES ('usermerge', 16)")
        return node.database.read_bytes()


class Case:
    """A stopped node with a sound file, the damage that is to come, and the notes that clients expect."""

    def __init__(self, node, kind, btree, is_zeroed):
        self.node = node
        self.kind = kind
        self.btree = btree
        self.is_zeroed = is_zeroed
        self.change = whole_page if is_zeroed else KINDS[kind][btree]
        self.notes = dict(NOTES)

    @property
    def is_fault(self):
        """Wrong statistics change no answer."""
        return self.kind != "statistics" or self.is_zeroed

    def damage(self, file):
        if self.kind == "tree" and not self.is_zeroed and not query(file, "SELECT 1 FROM tree"):
            execute(file, "INSERT INTO tree VALUES (0, zeroblob(24), 0)")
            return
        where = f"FROM dbstat WHERE name = '{self.btree}'"
        leaves = query(file, f"SELECT pageno {where} AND pagetype = 'leaf' ORDER BY path")
        numbers = query(file, f"SELECT pageno {where}")
        content = file.read_bytes()
        pages = {number: content[(number - 1) * PAGE_BYTES : number * PAGE_BYTES] for number in numbers}
        changed = self.change(pages, leaves[len(leaves) // 2]).items() - pages.items()
        assert changed
        with file.open("r+b") as output:
            for number, page in changed:
                output.seek((number - 1) * PAGE_BYTES)
                output.write(page)

    def start_with_empty_log(self):
        """A page in the log would hide the damage of its place in the file."""
        self.node.start_ready()
        self.node.ask("PUT", "/api/others/first", {})
        await_settled([self.node])
        files.await_copied_log(self.node)

    def damage_while_serving(self):
        self.start_with_empty_log()
        self.damage(self.node.database)
        # Another program's commit empties the node's caches, which have the sound page.
        execute(self.node.database, "UPDATE others SET text = 'by SQL'")

    def expect_verdict(self):
        verdict = run(executable(), "check", self.node.database, statuses=(int(self.is_fault),))
        # A wrong key may also be that of the row, which no node can tell from the index.
        assert ("rebuilds" in verdict) == (self.is_fault and self.kind != "keys"), verdict

    def expect_export(self, file):
        lines = run(executable(), "export", "--from", file, "--collection", "notes").splitlines()
        assert by_id(map(json.loads, lines)) == self.notes

    def expect_repair(self, node):
        await_sound(node.database)
        files.await_taken_over(node)
        eventually("the search index is complete", lambda: files.has_search_index(node.database))
        counts = "SELECT CAST(stat AS INTEGER) FROM sqlite_stat1 WHERE tbl = 'notes'"
        eventually("the statistics are right", lambda: min(query(node.database, counts), default=0) > 200)
        client = Client(node)
        for order in ["id", "tag", "expires_at"]:
            assert by_id(client.get(f"/api/notes?sort={order}").json) == self.notes
        for key in list(NOTES)[::40]:
            note = self.notes[key]
            assert client.get(f"/api/notes?q={note['text'][:7]}").ids == [key]
            assert client.get(f"/api/notes?tag={note['tag']}").ids == [key]
            assert by_id([client.get(f"/api/notes/{key}").json]) == {key: note}
        history = client.get("/api/notes/n0200/history").json
        tags = [version["record"] and version["record"]["tag"] for version in history]
        if self.kind == "keys" and tags == ["new200", None, "earlier", "tag0200"]:
            # A write has come before the repair, and has not found its record. The history must own up to that gap.
            client.expect(410, "POST /api/notes/n0200/undo", {"to": history[1]["at"]})
        else:
            assert tags[-3:] == ["tag0200", "earlier", "tag0200"]
        assert node.has("t0200")


def by_id(records):
    return {record["id"]: {field: record[field] for field in FIELDS} for record in records}


def restart(case):
    node = case.node
    execute(
        node.database,
        """UPDATE notes SET text = 'updated by SQL' WHERE id = 'n0000';
        DELETE FROM notes WHERE id = 'n0001';
        INSERT INTO notes (id, text, tag) VALUES ('new', 'inserted by SQL', 'new')""",
    )
    case.notes["n0000"] = {"text": "updated by SQL", "tag": "tag0000"}
    del case.notes["n0001"]
    case.notes["new"] = {"text": "inserted by SQL", "tag": "new"}
    case.damage(node.database)
    case.expect_verdict()
    node.start_ready()
    case.expect_repair(node)
    if case.is_fault:
        eventually("the log has a warning", lambda: re.search(r"(?i) warning .*(damage|rebuil)", node.log.read_text()))


def kill(case):
    node = case.node
    case.start_with_empty_log()
    node.ask("POST", "/todos", {"extern_id": "only in the log", "todo": "tea"})
    fingerprint = node.info()["fingerprint"]
    node.kill()
    case.damage(node.database)
    case.expect_verdict()
    node.start_ready()
    case.expect_repair(node)
    assert node.has("only in the log")
    assert node.info()["fingerprint"] == fingerprint


def write(case):
    """A write to all notes meets the damage, wherever that is."""
    case.damage_while_serving()
    case.notes = {key: {"text": prose(1_000 + number, 2), "tag": f"new{number}"} for number, key in enumerate(NOTES)}
    requests = [{"method": "PUT", "url": f"/api/notes/{key}", "body": note} for key, note in case.notes.items()]
    case.node.ask("POST", "/api/_batch", {"requests": requests})
    case.expect_repair(case.node)


def full_disk(case):
    node = case.node
    case.damage(node.database)
    filler = files.leave_free(node, 900 << 10)
    node.start_ready()
    Client(node).expect(204, "DELETE /api/notes/n0201")
    del case.notes["n0201"]
    files.drop(node, "others")
    filler.unlink()
    case.expect_repair(node)


def drop(case):
    node = case.node
    assert files.traces(node.database)
    case.damage_while_serving()
    files.drop(node)
    await_sound(node.database)
    assert node.ask("GET", "/api/notes") == []
    assert files.traces(back_up(node)) == []
    node.stop()
    execute(node.database, "VACUUM")
    assert files.traces(node.database) == []


def backup(case):
    """No client meets the damage, so the node has to find it by itself."""
    case.damage_while_serving()
    if case.kind == "keys":
        # A backup needs sound keys.
        await_sound(case.node.database)
    case.expect_export(back_up(case.node))
    case.expect_repair(case.node)


def restore(case):
    """The damage is in the backup."""
    case.node.start_ready()
    file = back_up(case.node)
    case.damage(file)
    with declared(file.parent, "restored") as restored:
        if case.kind == "keys":
            run(executable(), "restore", file, restored.database, statuses=(1,))
            assert not restored.database.exists()
            return
        case.expect_export(file)
        run(executable(), "restore", file, restored.database, "--new-cluster")
        restored.start_ready()
        case.expect_repair(restored)


def dump(case):
    """A dump copies a wrong value. It cannot read a zeroed page, so the node mends that first."""
    node = case.node
    case.damage(node.database)
    if case.is_zeroed:
        node.start_ready()
        await_sound(node.database)
    with declared(node.database.parent, "copy") as copy:
        run("sqlite3", copy.database, text=run("sqlite3", node.database, ".dump"))
        node.kill()
        copy.start_ready()
        case.expect_repair(copy)


def condemnation(case):
    """A destroyed page of keys is damage of the file itself."""
    case.damage(case.node.database)
    verdict = run(executable(), "check", case.node.database, statuses=(1,))
    assert "The file is damaged" in verdict and "rebuilds" not in verdict


def cells():
    for kind, btrees in KINDS.items():
        for place, btree in enumerate(btrees):
            for is_zeroed in [False, True]:
                events = [restart] if place else [restart, kill, write, full_disk, drop, backup, restore, dump]
                if kind == "search" and not place:
                    # A backup has no search index.
                    events.remove(restore)
                for event in [condemnation] if kind == "keys" and is_zeroed else events:
                    is_quick = kind != "tree" and event in [restart, kill, condemnation]
                    marks = [] if is_quick else [pytest.mark.extended]
                    marks += [pytest.mark.isolated] if event is full_disk else []
                    name = f"{kind}-{btree}-{'zeroed' if is_zeroed else 'wrong'}-{event.__name__}"
                    yield pytest.param(kind, btree, is_zeroed, event, marks=marks, id=name)


@pytest.mark.parametrize(("kind", "btree", "is_zeroed", "event"), list(cells()))
def test_derived_data_mends_itself(tmp_path, kind, btree, is_zeroed, event):
    # Only a start reads the saved tree. The other events have a small file, whose table is empty until the damage.
    is_large = kind == "tree" and event in [restart, kill]
    with declared(tmp_path) as node, files.on_disk(node, 32) if event is full_disk else contextlib.nullcontext():
        node.database.write_bytes(sound_file(LARGE_ROW_COUNT if is_large else 400))
        node.database.chmod(0o600)
        event(Case(node, kind, btree, is_zeroed))


@pytest.mark.parametrize("btree", ["acs_expiries", "acs_history:notes:id", "acs:notes:tag"])
def test_a_fault_that_only_the_check_of_pages_finds_stops_no_start(tmp_path, btree):
    """Byte 7 of a page counts its unused fragments, which no scan needs."""
    with declared(tmp_path) as node:
        node.database.write_bytes(sound_file(400))
        node.database.chmod(0o600)
        case = Case(node, "indexes", btree, is_zeroed=False)
        case.change = lambda pages, leaf: {leaf: pages[leaf][:7] + bytes([pages[leaf][7] ^ 1]) + pages[leaf][8:]}
        kill(case)


def test_each_kind_has_a_row(tmp_path):
    file = tmp_path / "sound.db"
    file.write_bytes(sound_file(400))
    [sizes] = re.findall(r"^derived +(.*)$", run(executable(), "check", file), re.MULTILINE)
    assert {size.split()[0] for size in sizes.split(", ")} == {*KINDS, "displaced"}
