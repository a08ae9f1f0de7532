"""Follows each advice that the readers of text files give."""

import bz2
import gzip
import lzma
import re
import shutil
import subprocess

import pytest
from harness.clients import Client, cluster
from harness.nodes import PATIENCE_SECONDS, executable

TABLE = b"id,a\n1,x\n"
# A file, a part of its advice, the options that follow the advice, and a field that they give.
OPTIONS = [
    (b'id\ta\n1\t"Heroes" live\n2\tLow\n', "--no-quotes", "--no-quotes", "a: string"),
    (b'id\ta\n1\t"open\n2\tLow\n', "--no-quotes", "--no-quotes", "a: string"),
    (b'id\ta\n1\t"open\n2\t12"\n', "--no-quotes", "--no-quotes", "a: string"),
    (b'id,"a" b\n1,2\n', "--no-quotes", "--no-quotes", "a_b: integer"),
    (b'"a" b\n', "--no-quotes", "--no-quotes", "a_b: string"),
    (b"id,a\n1,K\xf6ln\n", "--encoding windows-1252", "--encoding windows-1252", "a: string"),
    (b'{"id": 1, "a": "K\xf6ln"}', "--encoding windows-1252", "--encoding windows-1252", "a: string"),
    ("id\ta\r\n1\tKöln\r\n".encode("utf-16"), "--encoding utf-16", "--encoding utf-16", "a: string"),
    (b"1,Oslo\n2,Bern\n", "--header none", "--header none", "column_2: string"),
    (b"Report,2026-01-02\nid,a\n1,2\n", "--header", "--header 2", "a: integer"),
    (b"---\nid,a\n1,2\n", "--header", "--header 2", "a: integer"),
    (b"id,a\n1,2\nid,a\n", "With --header", "--header 1", "a: string"),
    (b"id,a\n1,2\na,id\n", "With --header", "--header 1", "a: string"),
    (b"id:a\n1:2\n", "--separator", "--separator :", "a: integer"),
    (b"a;b,c\nx;y,2\n", "--separator", "--separator ,", "c: integer"),
    (b"id;a\n1;1.250\n", "--decimal-mark", "--decimal-mark comma", "a: integer"),
    (b"id,a\n1,x\n1,y\n", "--new-ids", "--new-ids", "id_2: integer"),
    (b"id,a\n1,x\n,y\n", "--id names another column, and", "--id a", "id_2: integer"),
    (b'{"b": [{"x": 1}], "c d": [{"a": 1}]}', "--collection", "--collection c_d", "a: integer"),
]
# A file, a part of its advice, and the file after that edit.
EDITS = [
    (b'id,a\n1,"x" y\n', "write each quote inside it twice", b'id,a\n1,"""x"" y"\n'),
    (TABLE + b"2,y,z\n3,y\n", "needs double quotes", TABLE + b'2,"y,z"\n3,y\n'),
    (TABLE + b"2", "add a line end", TABLE + b"2\n"),
    (b"id,a\nx,1\nTotal,1\n", "remove it", b"id,a\nx,1\n"),
    (b"\xef\xbb\xbfid,a\n1,\xf6\n", "Correct this line", "\ufeffid,a\n1,ö\n".encode()),
]
# A file, and a field that the first advised command gives.
COMMANDS = [
    (b'{"about": "trees", "kinds": ["oak", "elm"]}', "value: string"),
    (b'{"data": {"it\'s $x \\"\\u00e9": [1, 2]}, "n": 2}', "value: integer"),
    (b'{"2026": [[1, 2], [3, 4]]}', "value: json"),
    (b'{"rows": [{"a": 1}, "oak"]}', "a: integer"),
    (b'["oak", "elm"]', "value: string"),
    (b"[1,\n2.5]\n", "value: number"),
    (b'[null, {"a": 1}]', "a: integer"),
    (b'[{"page": 1, "rows": [{"a": 1}, {"a": 2}]}]', "a: integer"),
    (b'{"old-rows": [{"a": 1}], "new-rows": [{"b": 1}]}', "a: integer"),
    (gzip.compress(TABLE), "a: string"),
    (bz2.compress(TABLE), "a: string"),
    (lzma.compress(TABLE), "a: string"),
]


def run(file: bytes, *words: str) -> tuple[str, str]:
    result = subprocess.run([executable(), *words], input=file, capture_output=True, timeout=PATIENCE_SECONDS)
    return result.stdout.decode(), result.stderr.decode()


def test_advised_options_work() -> None:
    for file, advice, options, field in OPTIONS:
        assert advice in run(file, "declare")[1], file
        declaration, notes = run(file, "declare", *options.split())
        assert f" {field}" in declaration and advice not in notes, (file, notes)


def test_advised_edits_work() -> None:
    for file, advice, edited in EDITS:
        assert advice in run(file, "declare")[1], file
        declaration, notes = run(edited, "declare")
        assert " a: " in declaration and advice not in notes, (file, notes)


@pytest.mark.parametrize(("file", "field"), COMMANDS, ids=range(len(COMMANDS)))
def test_an_advised_command_works(file: bytes, field: str) -> None:
    command = re.findall(r"jq '[^']*'|\w+cat\b", run(file, "declare")[1])[0]
    if not shutil.which(command.split()[0]):
        pytest.skip(f"needs {command}")
    declaration, notes = run(subprocess.check_output(command, shell=True, input=file), "declare")
    assert f" {field}" in declaration and "jq" not in notes, (command, notes)


def test_an_import_keeps_quotes_on_request_and_advises_only_what_it_takes() -> None:
    with cluster(1, {"collections": {"songs": {"fields": {"title": "string"}}}}) as [node]:
        words = ["import", "--url", node.url, "--collection", "songs"]
        run(b'id\ttitle\n1\t"Heroes" live\n2\t"Low"\n3\t"\n', *words, "--no-quotes")
        assert [song["title"] for song in Client(node).get("/api/songs").json] == ['"Heroes" live', '"Low"', '"']
        twice = b"id,title\n8,a\n8,a\n"
        assert "too; --id names another column\n" in run(twice, *words, "--update")[1]
        assert "--new-ids without --id" in run(twice, *words, "--id", "title")[1]
