"""Input far past a limit is refused at once and in little memory, and input at a limit is taken."""

import contextlib
import http.client
import json
import pathlib
import sqlite3
import subprocess
import tempfile

import pytest
from harness.clients import Client
from harness.importing import command, has, node_with, values
from harness.nodes import PATIENCE_SECONDS, executable

MIB = 1 << 20
# No command gets this much memory, and no temporary file of its grows so large.
CONFINED = ["timeout", str(PATIENCE_SECONDS), "prlimit", f"--data={2048 * MIB}", f"--fsize={48 * MIB}"]
DECLARATIONS = "collections: {items: {fields: {n: integer, text: string, at: timestamp}, history: 1h}}"
LONG_DURATION = "1s" * 50_000


@pytest.fixture(scope="module")
def node():
    with node_with(DECLARATIONS) as (node, _):
        yield node


def refusal(*arguments, head="", repeated=""):
    """The message of a command that fails. Its input is `head`, and then `repeated` for as long as it reads."""
    piece = repeated.encode() * (MIB // len(repeated or " "))
    words = [*CONFINED, executable(), *map(str, arguments)]
    with tempfile.TemporaryFile() as errors:
        with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=errors, stderr=errors, bufsize=0) as process:
            count = 0
            with contextlib.suppress(BrokenPipeError):
                process.stdin.write(head.encode())
                while piece and count < 48:
                    process.stdin.write(piece)
                    count += 1
        errors.seek(0)
        message = errors.read().decode()
    assert process.returncode in (1, 2), message[:1_000]
    assert count < 48, f"the command has read on: {message:.1000}"
    assert len(message) < 2_000
    return message


def aliases(size, count):
    """Declarations in which aliases repeat a text."""
    return f"collections: {{a: {{fields: {{b: {{type: string, enum: [&x {'x' * size}{', *x' * count}]}}}}}}}}"


@pytest.mark.parametrize(
    "head, repeated, cause",
    [
        ('{"text":"', "x", "a JSON value, with the space around it, is longer than 32 MiB"),
        ('{"items":[{"n":1},{"n":', "1", "a JSON value, with the space around it, is longer than 32 MiB"),
        ('{"items":[1', ", ", "a JSON value, with the space around it, is longer than 32 MiB"),
        ('{"items":', "[1,", "nested deeper than 64"),
        ('{"', "x", "the object is longer than 32 MiB"),
        ('{"n":1}', " ", "the space between two JSON values is longer than 32 MiB"),
        ('[{"n":1},', "\n", "the space between two JSON values is longer than 32 MiB"),
        ("n,text\n1,", ",", "line 2: the row has more than 262144 fields"),
        ('n,text\n1,"', "x", "line 2: a quote opens a field and is not closed within 32 MiB"),
        ("n,text\n1,a\n", "\n", "more than 2000000 lines follow without a record"),
    ],
)
def test_an_endless_pipe_is_refused(node, head, repeated, cause):
    has(refusal("import", "--collection", "items", "--url", node.url, head=head, repeated=repeated), cause)


def test_an_endless_title_is_refused():
    has(refusal("declare", "--header", 2, repeated="x"), "line 1: the line is longer than 32 MiB")


def test_a_row_has_262_144_cells():
    has(command(None, "declare", text="n,text\n1,a" + "," * 262_142 + "\n")[0], '"n": integer')
    has(refusal("declare", head="n,text\n1,a" + "," * 262_143 + "\n"), "line 2: the row has more than 262144 fields")
    has(refusal("declare", head="n," * 262_144 + "n\n1\n"), "line 1: the row has more than 262144 fields")


def test_the_empty_rows_of_a_whole_spreadsheet_are_passed_over():
    has(command(None, "declare", text="n,text\r\n1,a\r\n" + ",\r\n" * 1_048_574)[0], '"n": integer')


def test_short_rows_do_not_pay_for_a_wide_header(node):
    header = ",".join(["id", *(f"c{number}" for number in range(50_000)), "text"])
    text = header + "\n" + "".join(f"r{number}\n" for number in range(20_000))
    has(command(node, "import", "--collection", "items", "--dry-run", text=text)[0], "20000 records")


def test_a_record_with_very_many_members_is_refused_soon():
    has(refusal("declare", head=json.dumps([dict.fromkeys(range(300_000), 1)])), "at most 128 fields")


def test_a_short_row_clears_the_fields_that_it_lacks():
    with node_with(DECLARATIONS) as (node, _):
        Client(node).load("items", [{"id": name, "n": 1, "text": "old"} for name in "abc"])
        text = "id,n,other,Text\na,2,x,new\nb,3\nc\n"
        command(node, "import", "--collection", "items", "--update", "--force", text=text)
        assert values(node, "items") == [["a", 2, "new", None], ["b", 3, None, None], ["c", None, None, None]]


def test_a_long_cell_is_no_number(node):
    arguments = ["import", "--collection", "items", "--url", node.url]
    has(refusal(*arguments, head="n;text\n" + "1," * MIB + ";a\n"), "line 2, n: expected at most 65536 bytes")


def test_a_long_text_of_a_database_is_left_out(tmp_path: pathlib.Path):
    with contextlib.closing(sqlite3.connect(tmp_path / "a.db")) as database, database:
        database.execute("CREATE TABLE items (text TEXT)")
        database.executemany("INSERT INTO items VALUES (?)", [["x" * 65_536], ["x" * 65_537]])
    has(command(None, "declare", tmp_path / "a.db")[1], "Left out 1 value of 'text', the first in row 2", "64 KiB")


def test_an_integer_may_have_a_million_zeros_behind_its_point():
    with node_with(DECLARATIONS) as (node, _):
        connection = http.client.HTTPConnection(node.host, node.port, timeout=PATIENCE_SECONDS)
        with contextlib.closing(connection):
            connection.request("POST", "/api/items", '{"n": 7.' + "0" * MIB + "}", {"Content-Type": "application/json"})
            assert json.load(connection.getresponse())["n"] == 7


def test_a_time_or_a_duration_in_a_request_has_100_characters(node):
    client = Client(node)
    client.expect(200, "POST /admin/collections/items/undo", {"to": "1ms".zfill(100), "dry_run": True})
    for request, body in [
        ("POST /admin/collections/items/undo", {"to": "1ms".zfill(101), "dry_run": True}),
        ("POST /api/items/a/undo", {"to": "1s" * 3_000_000}),
        ("POST /api/items", {"at": "2026-01-02 03:04:05 +0100 " + "x" * MIB}),
    ]:
        answer = client.expect(422, request, body).text
        has(answer, "at most 100 characters")
        assert len(answer) < 1_000


@pytest.mark.parametrize(
    "settings",
    [
        {"node": {"database": {"query_timeout": LONG_DURATION}}},
        {"node": {"http": {"port": "80".zfill(101)}}},
        {"collections": {"a": {"ttl": LONG_DURATION}}},
        {"collections": {"a": {"history": "1h", "history_size": "1M" * 50_000}}},
    ],
    ids=["duration", "number", "ttl", "size"],
)
def test_a_quantity_in_a_file_has_100_characters(settings):
    has(refusal("check-config", "-", head=json.dumps(settings)), "expected at most 100 characters for a")


def test_a_list_is_as_long_as_any_setting():
    text = f"cluster: {{seeds: [&a {'x' * 100_000}, *a]}}"
    has(refusal("check-config", "-", head=text), "cluster.seeds (line 1): expected a value of at most 131072 bytes")


@pytest.mark.parametrize(
    "text, cause",
    [
        (aliases(60_000, 200), "expected aliases for at most 8388608 bytes"),
        (f"x-a: &a {'[' * 40}{']' * 40}\nx-b: {'[' * 40}*a{']' * 40}", "expected at most 64 levels"),
        (
            "x-a: " + "{<<: " * 60 + json.dumps(dict.fromkeys(range(2_000), 1)) + "}" * 60,
            "expected merges (<<) of at most 100000 keys",
        ),
    ],
    ids=["bytes", "levels", "merges"],
)
def test_each_reader_of_yaml_bounds_aliases_and_merges(node, tmp_path: pathlib.Path, text, cause):
    file = tmp_path / "collections.yaml"
    file.write_text(text)
    has(refusal("check-config", file), cause)
    has(refusal("apply", file, "--url", node.url), cause)
    has(refusal("init", tmp_path / "firm", "--from", file), cause)


def test_aliases_may_take_the_file_of_a_node_beyond_the_size_for_apply(node):
    text = aliases(60_000, 30)
    command(None, "check-config", "-", text=text)
    has(refusal("apply", "-", "--url", node.url, head=text), "expected at most 1048576 bytes, also without aliases")


def test_a_file_of_declarations_may_have_anchors_at_the_top(node):
    text = "x-fields: &fields {name: string}\ncollections: {shops: {fields: *fields}, tills: {fields: {<<: *fields}}}"
    has(command(node, "apply", "-", text=text)[0], "shops", "tills")
    with node_with(text) as (other, _):
        Client(other).expect(201, "POST /api/tills", {"name": "First"})
    has(refusal("apply", "-", "--url", node.url, head=text + "\nveiws: {}"), "veiws (line 3): unknown key")
