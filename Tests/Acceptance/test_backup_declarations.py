"""A backup brings the application back: it carries its node's declarations, and no secret."""

import contextlib
import json
import pathlib
import signal
import sqlite3

import pytest
from harness.clients import Client, same
from harness.importing import command, has
from harness.nodes import ROOT, Node, eventually, require

SECRET: str = "keep-this-to-yourself-0123456789abcdef"
DECLARATIONS: str = r"""
collections:
  cards:  # keep-this-to-yourself
    fields:
      title: &text {type: string, stored_as: name, min_length: 1, max_length: 90}
      author: {type: string, references: "null"}
      board: string
      hits: counter
      tags: {type: set, default: [a]}
      state:
        type: string
        default: "${OFFICE_TOKEN}"
        enum: ["${OFFICE_TOKEN}", "null", "", "a\t\"b\" \\ # \u2028\u0085\u007f\uffff 日本 🍵\n"]
      extra: {type: json, default: {"<<": ["true", true, "1e3", 1e3, null, {}]}}
      price: {type: number, minimum: -0.5, maximum: 1e9, write: [cashier]}
      mail: {type: string, format: email, write: []}
      changed: {type: timestamp, auto: updated}
    indexes: [[board, hits], expires_at]
    ttl: 36h
    write_concern: 1
    history: 7200.5
    history_size: 3MiB
    search: [title, tags]
    owner: author
    team: {field: board, claim: groups}
    key: [author, board]
    limits: {records: 5, record_size: 16KiB, writes: 60/m}
    access: {read: [office, team], write: [office, owner], delete: []}
  "null": {fields: {"on": {<<: *text, required: true}}, search: true, ttl: never}
  empty: {limits: {}, access: {read: [public]}}
views:
  mine:
    sql: |
      SELECT id, author, board -- who's: #1
        FROM cards WHERE title <> '${X:-[a]}';
    owner: author
    team: {field: board, claim: groups}
    access: {read: [owner, team]}
  plain: {sql: SELECT id FROM empty}
"""


def start(node: Node, declarations: str) -> None:
    secret: pathlib.Path = node.database.with_name("jwt.secret")
    secret.write_text(f"{SECRET}-jwt")
    roles = {"office": {"token": "${OFFICE_TOKEN}"}, "cashier": {"token": f"{SECRET}-cashier"}}
    settings = node.settings["node"]
    settings["http"]["token"] = None
    settings["http"] |= {"roles": roles, "jwt": {"secret_file": str(secret)}, "admin_token": f"{SECRET}-admin"}
    node.start(text=f"node: {json.dumps(settings)}\n{declarations}")
    node.await_synced()


def digest(node: Node) -> str:
    return node.info()["members"][0]["declaration"]


def test_a_backup_alone_restores_rights_counters_and_history(
    tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("OFFICE_TOKEN", SECRET)
    backup: pathlib.Path = tmp_path / "backup.db"
    tokens: pathlib.Path = tmp_path / "admin"
    tokens.write_text(f"{SECRET}-admin")
    with Node(tmp_path, "old") as old, Node(tmp_path, "new") as new:
        start(old, DECLARATIONS)
        before = Client(old, SECRET)
        card = before.expect(201, "POST /api/cards", {"title": "Tea", "author": "ann", "board": "red"}).json
        path: str = f"/api/cards/{card['id']}"
        before.expect(200, f"PATCH {path}", {"hits": {"$add": 2}})
        command(old, "backup", backup, "--token-file", tokens)
        require(b"keep-this-to-yourself" not in backup.read_bytes(), "the backup has a secret or a comment")

        text, notes = command(None, "declare", backup)
        has(notes, "for cashier, office\n", "node.http.jwt, whose", "groups, sub", "the todos, null, plain")
        has(command(None, "declare", backup, "--collection", "cards", status=2)[1], "does not apply")
        has(command(None, "restore", backup, new.database, "--new-cluster")[0], f"declare {backup}")
        (tmp_path / "collections.yaml").write_text(text)
        start(new, "collections_file: collections.yaml")
        after = Client(new, SECRET)
        same(digest(new), digest(old), "the digest of the declarations")
        same(after.get(path).json, before.get(path).json, "the record")
        Client(new, f"{SECRET}-cashier").expect(403, f"GET {path}")
        same(after.expect(200, f"PATCH {path}", {"hits": {"$add": 1}}).json["hits"], 3, "the counter")
        same([each["record"]["hits"] for each in after.get(f"{path}/history").json], [3, 2, 0], "the history")

    with contextlib.closing(sqlite3.connect(backup)) as database, database:
        database.execute("UPDATE acs_backup SET declarations = replace(declarations, 'office', 'public')")
    for name in ["declare", "verify", "check"]:
        has("".join(command(None, name, backup, status=1)), "the declarations differ")


def test_backups_follow_reloads_and_name_undeclared_records(tmp_path: pathlib.Path) -> None:
    file: pathlib.Path = tmp_path / "collections.yaml"
    texts: list[str] = [f"collections:\n  {name}:\n    fields:\n      text: string\n" for name in ["notes", "memos"]]
    file.write_text(texts[0])
    node = Node(tmp_path, "node")
    node.settings["collections_file"] = str(file)
    node.settings["node"]["backup"] = {"directory": str(tmp_path / "backups")}
    with node.running():
        node.ask("PUT", "/api/notes/a", {})
        eventually("the schedule has made a backup", lambda: node.info()["backup"].get("file"))
        same(command(None, "declare", *tmp_path.glob("backups/*.db"))[0], texts[0], "the scheduled declarations")
        for text, outcome in [(texts[1], "collections, views, roles"), ("colections: {}", "Could not reload")]:
            file.write_text(text)
            node.process.send_signal(signal.SIGHUP)
            eventually("the reload has ended", lambda outcome=outcome: outcome in node.log.read_text())
        has(command(node, "backup", tmp_path / "a.db")[1], "records of notes")
        text, notes = command(None, "declare", tmp_path / "a.db")
        same(text, texts[1], "the declarations of the last good reload")
        has(notes, "records of notes")
        command(node, "drop", "--collection", "notes", "--yes")
        same(command(node, "backup", tmp_path / "b.db")[1], "", "the warnings after a drop")


@pytest.mark.parametrize("version", ["0.3.0", "0.4.0", "0.5.0"])
def test_a_released_backup_restores_and_tells_what_it_lacks(tmp_path: pathlib.Path, version: str) -> None:
    backup: pathlib.Path = ROOT / "Tests/Releases" / version / "backup.db"
    text, complaint = command(None, "declare", backup, status=1)
    same(text, "", "the guessed declarations")
    has(complaint, "without declarations", "does not tell access", "things had the fields {")
    has(command(None, "restore", backup, tmp_path / "node.db", status=3)[0], "which this backup lacks")


def test_a_backup_of_0_6_0_has_its_declarations() -> None:
    text, _ = command(None, "declare", ROOT / "Tests/Releases/0.6.0/backup.db")
    has(text, "shops", "guests", "cards", "access")


def test_a_released_backup_of_todos_needs_no_declarations() -> None:
    same(command(None, "declare", ROOT / "Tests/Releases/0.2.0/backup.db")[0], "collections: {}\n", "the file")
