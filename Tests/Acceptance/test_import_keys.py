"""Imports into a collection with a `key`."""

import json

import pytest
from harness.clients import Client, cluster
from harness.importing import command, has, values
from test_databases import execute
from test_reload import reload

VOTES = {"fields": {"voter": "string", "poll": "integer", "answer": "string"}, "key": ["voter", "poll"]}
HEADER = "voter,poll,answer\n"


@pytest.fixture
def node():
    with cluster(1, {"collections": {"polls": {"fields": {"title": "string"}}, "votes": VOTES}}) as nodes:
        yield nodes[0]


def take(node, text, *options):
    """The counts of an import, which its dry run has foreseen."""
    words = ["import", "--collection", "votes", "--json", *options]
    before = values(node, "votes")
    foreseen = json.loads(command(node, *words, "--dry-run", text=text)[0])
    assert values(node, "votes") == before
    counts = json.loads(command(node, *words, text=text)[0])
    assert foreseen == counts | {"dry_run": True}
    return {name: count for name, count in counts.items() if count and name != "losses"}


def refusal(node, text, *options):
    """The message of an import that changes nothing, and of its dry run."""
    words = ["import", "--collection", "votes", *options]
    before = values(node, "votes")
    [message] = {command(node, *words, *more, text=text, status=1)[1].split("\n")[0] for more in [["--dry-run"], []]}
    assert values(node, "votes") == before
    return message


def take_without_key(node, text):
    del node.settings["collections"]["votes"]["key"]
    reload(node)
    take(node, text)
    node.settings["collections"]["votes"]["key"] = VOTES["key"]
    reload(node)


def test_two_rows_of_one_key_fail_before_any_write(node, tmp_path):
    for first, second, options in [("a", "b", []), ("a", "", ["--update"]), ("", "b", ["--replace"]), ("", "", [])]:
        text = f"id,{HEADER}{first},ann,1,yes\nc,bob,1,yes\n{second},ann,1.0,no\n"
        has(refusal(node, text, *options), "line 4", "line 2", "voter 'ann', poll '1'")
    file = execute(tmp_path / "polls.db", """
        CREATE TABLE polls AS SELECT 'Tea?' AS title;
        CREATE TABLE votes AS SELECT 'ann' AS voter, 1 AS poll UNION ALL SELECT 'ann', 1;
    """)
    has(command(node, "import", file, status=1)[1], "'votes'", "row 1", "row 2")
    twins = [{"id": name, "voter": "ann", "poll": 1} for name in "ab"]
    has(Client(node).expect(422, "POST /admin/import/votes", {"records": twins}).text, "records[0]", "records[1]")
    assert values(node, "polls") == values(node, "votes") == []
    assert take(node, HEADER + "\xe9,1,a\ne\u0301,1,b\n\xc9,1,c\n") == {"created": 3}, "keys compare bytes"


def test_an_imported_primary_key_holds(node, tmp_path):
    sql = "CREATE TABLE votes (voter TEXT, poll INT, PRIMARY KEY (voter, poll)); INSERT INTO votes VALUES ('ann', 1)"
    command(node, "import", execute(tmp_path / "polls.db", sql))
    assert "ann:1" in Client(node).expect(409, "POST /api/votes", {"voter": "ann", "poll": 1}).text


def test_a_row_without_an_id_finds_a_record_from_before_the_key(node):
    take_without_key(node, f"id,{HEADER}a,ann,1,yes\nb,bob,1,yes\nb2,bob,1,yes\nc,cat,1,yes\n")
    assert take(node, HEADER + "ann,1,no\n") == {"skipped": 1}
    text = HEADER + "ann,1,no\ncat,1,yes\ndan,1,no\n"
    assert take(node, text, "--update") == {"created": 1, "updated": 1, "skipped": 1}
    assert take(node, HEADER + "ann,1,no\nbob,1,no\n", "--replace", "--force") == {"created": 2, "deleted": 5}
    assert sorted(row[1:] for row in values(node, "votes")) == [["ann", 1, "no"], ["bob", 1, "no"]]


def test_only_replace_gives_a_key_to_another_id(node):
    take(node, f"id,{HEADER}a,ann,1,yes\n")
    export = command(node, "export", "--collection", "votes")[0]
    text = f"id,{HEADER}b,bob,1,no\nz,ann,1,no\n"
    has(refusal(node, text, "--update"), '"z" has the unique key of the record "a"')
    has(refusal(node, f"id,{HEADER}b,bob,1,no\na,ann,2,no\n", "--update"), '"a"', "poll")
    assert take(node, text) == {"created": 1, "skipped": 1}
    has(refusal(node, text + "c,cat,many,no\n", "--replace"), "line 4")
    assert take(node, text, "--replace") == {"created": 1, "deleted": 1, "skipped": 1}
    assert values(node, "votes") == [["b", "bob", 1, "no"], ["z", "ann", 1, "no"]]
    assert take(node, export, "--replace", "--force") == {"created": 1, "deleted": 2}
    assert command(node, "export", "--collection", "votes")[0] == export


def test_a_replace_that_fails_deletes_nothing(node):
    take(node, f"id,{HEADER}a,ann,1,yes\nb,bob,1,yes\n")
    has(refusal(node, f"id,{HEADER}a,bob,1,yes\n", "--replace"), "voter")
    assert values(node, "votes") == [["a", "ann", 1, "yes"], ["b", "bob", 1, "yes"]]


def test_an_export_with_old_duplicates_has_a_way_back(node):
    take_without_key(node, f"id,{HEADER}a,ann,,yes\nb,ann,,yes\nc,bob,1,yes\nd,bob,1,no\n")
    export = command(node, "export", "--collection", "votes")[0]
    for name in "abcd":
        node.ask("DELETE", f"/api/votes/{name}")
    has(refusal(node, export), "line 3", "line 4", "take 'key' out of the node's declaration")
    take_without_key(node, export)
    assert command(node, "export", "--collection", "votes")[0] == export
