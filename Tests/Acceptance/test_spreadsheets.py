"""Exports that come back from a spreadsheet, exports that meet, and files for a collection with a key."""

import contextlib
import csv
import http.client
import io
import itertools
import json
import re
import select
import socket
import subprocess
from collections.abc import Iterator

import pytest
from harness.clients import Client, Record, cluster
from harness.nodes import PATIENCE_SECONDS, Node, executable

FIELDS = {"text": {"type": "string", "required": True}, "n": "integer", "x": "number", "doc": "json", "hits": "counter"}
VISITS = {"fields": {"seen": "timestamp", "x": "number"}}
TOWNS = {"fields": {"zip": "string"}, "key": ["zip"]}
LIKES = {"fields": {"user": "string", "article": "integer", "stars": "integer"}, "key": ["user", "article"]}
TEXTS = ["-2", "'-2", "+47 555", "Bern", "Bern ", " Oslo", " ", "\t", " =1 ", "a\r\nb", "x;=1+3;y", "a\n- b", "'", "'a"]
CREATED = "2026-01-02T03:04:05.678Z"


class Table:
    """A collection that no other test uses."""

    def __init__(self, node: Node, name: str) -> None:
        self.node, self.name, self.client = node, name, Client(node)

    def fill(self, records: list[Record]) -> None:
        self.client.load(self.name, [{"created_at": CREATED, "text": "", **record} for record in records])

    def values(self, field: str = "text") -> Record:
        return {each["id"]: each[field] for each in self.client.get(f"/api/{self.name}?limit=1000").json}

    def export(self, query: str = "") -> str:
        return str(self.client.get(f"/api/{self.name}?format=csv&limit=1000{query}").text[1:])

    def words(self, command: str, *options: str) -> list[str]:
        return [executable(), command, "--url", self.node.url, "--collection", self.name, *options]

    def take(self, text: str, *options: str, status: int = 0) -> tuple[list[int], str]:
        """The numbers of created, updated and deleted records, and the warnings."""
        words = self.words("import", "--json", *options)
        result = subprocess.run(words, input=text.encode(), capture_output=True, timeout=PATIENCE_SECONDS)
        assert result.returncode == status, result.stderr
        counts = [] if status else [json.loads(result.stdout)[name] for name in ("created", "updated", "deleted")]
        return counts, result.stderr.decode()


@pytest.fixture(scope="module")
def tables() -> Iterator[list[Table]]:
    collections = {f"t{number}": {"fields": FIELDS} for number in range(20)}
    with cluster(1, {"collections": {**collections, "likes": LIKES, "visits": VISITS, "towns": TOWNS}}) as [node]:
        yield [Table(node, name) for name in collections]


@pytest.fixture
def table(tables: list[Table]) -> Table:
    return tables.pop()


def saved(export: str, separator: str = ",", numbered: bool = False, quotes_all: bool = False) -> str:
    text = io.StringIO()
    writer = csv.writer(text, delimiter=separator, quoting=csv.QUOTE_ALL if quotes_all else csv.QUOTE_MINIMAL)
    for number, row in enumerate(csv.reader(io.StringIO(export, newline=""))):
        writer.writerow([str(number or "")] * numbered + row)
    return text.getvalue()


def test_an_export_that_is_saved_without_an_edit_changes_nothing(table: Table) -> None:
    table.fill([{"id": text, "text": text, "n": -place, "doc": [text]} for place, text in enumerate(TEXTS)])
    table.fill([{"id": "empty", "x": 0.5}])
    for export in (table.export(), table.export("&fields=n,text")):
        for text in (export, saved(export), saved(export, ";", numbered=True), saved(export, "\t", quotes_all=True)):
            counts, notes = table.take(text, "--replace")
            assert counts == [0, 0, 0] and "spreadsheet" not in notes and "Kept apostrophes" not in notes, text
        assert table.take(saved(export), "--replace", "--verbatim")[0] == [0, 0, 0]
    assert table.take(saved(table.export()))[0] == [0, 0, 0]


def test_edits_are_written(table: Table) -> None:
    edits = {"+47 1": "'+47 2", "7": "007", "1.1": "1.10", "Bern": '"Bern "', "": "a", "01581": "1582", "TRUE": "true"}
    table.fill([{"id": f"r{place}", "text": text, "n": 2**60, "x": 1.25} for place, text in enumerate(edits)])
    rows = [f"r{place},{cell},{2**60 + 1},1.2\n" for place, cell in enumerate(edits.values())]
    assert table.take("id,text,n,x\n" + "".join(rows), "--update") == ([0, len(edits), 0], "")
    assert list(table.values().values()) == [cell.strip("'\"") for cell in edits.values()]
    assert {*table.values("n").values(), *table.values("x").values()} == {2**60 + 1, 1.2}
    assert table.take(table.export().replace("Bern ", "Bern"), "--update") == ([0, 1, 0], "")


def test_damaged_values_stay_with_a_warning(table: Table) -> None:
    cells = {"01581": "1581", "1.10": "1.1", "10115": "10115.0", "1E5": "1.00E+05", "true": "TRUE", "NA": ""}
    cells |= {"4006381333931": "4.00638E+12", "12345678901234567890": "1.23456789012346E+019", "Łodz": "?odz"}
    others = {"n": 2**53 + 1, "x": 0.1 + 0.2, "doc": True}
    table.fill([{"id": f"r{place}", "text": text, **others} for place, text in enumerate(cells)])
    rows = [f"r{place},{cell},9.00719925474099E+015,0.3,TRUE\n" for place, cell in enumerate(cells.values())]
    counts, notes = table.take("id,text,n,x,doc\n" + "".join(rows), "--replace")
    assert counts == [0, 0, 0] and "9 cells of 'text', first '1581' for '01581' in line 2" in notes
    assert "9 cells of 'n'" in notes and "9 cells of 'x'" in notes and "--verbatim" in notes
    assert table.take("id,text\nr0,1581\n", "--update", "--verbatim") == ([0, 1, 0], "")


def test_doubtful_cells_are_written_with_a_warning(table: Table) -> None:
    cells = {"2026-03-01": "3/1/26", "1-2": "2-Jan", "5%": "5.00%", "12:30": "12:30:00 PM", "1,250": "1250"}
    table.fill([{"id": f"r{place}", "text": text, "hits": 7} for place, text in enumerate(cells)])
    rows = [f"r{place},{CREATED},{cell},10\n" for place, cell in enumerate(cells.values())]
    counts, notes = table.take("id,created_at,text,hits\n" + "".join(rows), "--update")
    assert counts == [0, 5, 0] and "reformatted texts: 5 cells" in notes and "5 cells of 'hits'" in notes
    notes = table.take("id,text\n4.00638E+12,'=1\n")[1]
    assert "rounded long numbers" in notes and "Kept apostrophes" in notes


def test_damaged_ids_find_their_records(table: Table) -> None:
    table.fill([{"id": "007", "text": "a"}, {"id": "7", "text": "b"}, {"id": "01581", "text": "c"}])
    counts, notes = table.take("id,text\n7,b\n1581,c\n7,a\n", "--replace")
    assert counts == [0, 0, 0] and "2 cells of 'id', first '1581' for '01581' in line 3" in notes
    assert "can stand for each of '007', '7'" in table.take("id,text\n7,x\n7,y\n", "--replace", status=1)[1]
    assert "has rounded" in table.take("id,text\n4.00638E+12,x\n", "--replace", status=1)[1]
    table.take(f"id,created_at,text\n1581,2026-01-02 03:04:05.678000+00:00,edited\n7,{CREATED},a\n", "--update")
    assert table.values() == {"007": "a", "7": "a", "01581": "edited"}


def test_a_new_id_overwrites_no_record_that_is_like_it(table: Table) -> None:
    table.fill([{"id": "01", "text": "a"}, {"id": "02", "text": "b"}])
    text = "id,text\n1,a\n01,a\n2,new\n"
    counts, notes = table.take(text, "--replace")
    assert counts == [2, 0, 0] and "1 cell of 'id', first '2' for '02'" in notes
    assert table.take(text, "--replace", "--verbatim") == ([0, 0, 1], "")


def test_the_node_finds_the_ids_that_a_cell_may_stand_for(table: Table) -> None:
    groups = [
        ["7", "007", "7.0", "+7", "7e0", " 7", "'7"], ["0", "000"], ["tea", "TEA", " tea\t", "t'ea"],
        ["green tea", "'greentea"], ["Green tea"], ["12345678901234567890", "1.23456789012346E+019"],
        ["70"], ["1-2"], ["Łodz"], ["'", " "],
    ]
    table.fill([{"id": each} for group in groups for each in group])
    path = f"/admin/export/{table.name}"
    for group in groups:
        for cell in group:
            lines = table.client.expect(200, f"POST {path}", {"like": [cell]}, table.client.admin_headers(path)).text
            assert [json.loads(line)["id"] for line in lines.splitlines()] == sorted(group), cell


def test_an_empty_cell_may_stand_for_an_id_that_means_null(table: Table) -> None:
    table.fill([{"id": "NA", "text": "Namibia"}, {"id": "NO", "text": "Norway"}])
    counts, notes = table.take("id,text\n,Namibia\nNO,Norway\n", "--replace")
    assert counts == [0, 0, 0] and "for 'NA'" in notes


def test_apostrophes_inside_texts_get_a_note_and_can_be_kept(table: Table) -> None:
    texts = {"-a": "args = [\n'--force'", "b": "x;'@bob'"}
    rows = f"""'-a,{CREATED},"{texts["-a"]}"\nb,{CREATED},"{texts["b"]}"\n"""
    for header in ("id,created_at,text\n", '"id",created_at,text\n'):
        assert "--keep-apostrophes" in table.take(header + rows, "--dry-run")[1]
        assert "apostrophes" not in table.take(header + rows, "--update", "--keep-apostrophes")[1]
        assert table.values() == texts
    assert "Kept apostrophes" in table.take("""id,text\nc,"todo\n'- milk"\n""")[1]


def test_a_damaged_id_may_equal_another_stored_one(table: Table) -> None:
    table.fill([{"id": "007", "text": "a"}, {"id": "7", "text": "b", "created_at": "2025-01-01T00:00:00Z"}])
    counts, notes = table.take("id,text\n7,a\n", "--replace", "--dry-run")
    assert counts == [0, 1, 0] and "'7' for '007'" in notes
    assert "'7' for '007'" in table.take(f"id,created_at,text\n7,{CREATED},a\n", "--replace")[1]
    assert table.values() == {"007": "a"}


def test_the_day_of_creation_identifies_no_record(table: Table) -> None:
    table.fill([{"id": "2.10", "text": "Tenth", "created_at": "2026-01-02T00:00:00Z"}])
    assert "'2.1' for '2.10'" in table.take("id,created_at,text\n2.1,2026-01-02,First\n", "--update")[1]
    assert table.values() == {"2.10": "Tenth", "2.1": "First"}


def test_converted_ids_and_keys_get_a_warning(table: Table) -> None:
    cells = {"Łodz": "?odz", "1-2": "2-Jan", "2026-03-01": "3/1/26", "5%": "5.00%", "old": "new-1"}
    table.fill([{"id": text} for text in cells])
    text = "id,text\n" + "".join(f"{cell},a\n" for cell in cells.values())
    assert "4 cells of 'id', first '?odz'" in table.take(text, "--replace", "--force")[1]
    towns = Table(table.node, "towns")
    assert "spreadsheet" not in towns.take("zip\n01581\n", "--replace")[1]
    assert "1 cell of 'zip', first '1581'" in towns.take("zip\n1581\n", "--replace", "--force")[1]


def test_cut_times_and_fractions_stay_with_a_warning(table: Table) -> None:
    visits = Table(table.node, "visits")
    visits.take(f"id,seen,x\na,{CREATED},0.012345678912\n")
    for time in ("03:04", "03:04:05", "03:04:06"):
        counts, notes = visits.take(f"id,seen,x\na,2026-01-02 {time},0.012345679\n", "--update")
        assert counts == [0, 0, 0] and "1 cell of 'seen'" in notes and "1 cell of 'x'" in notes
    counts, notes = visits.take("id,seen,x\na,2026-01-02 03:05,0.012\n", "--update")
    assert counts == [0, 1, 0] and "spreadsheet" not in notes


def test_outer_blanks_stay_with_a_note(table: Table) -> None:
    table.fill([{"id": "a", "text": "Bern "}])
    counts, notes = table.take('id,text\na,"Bern"\n', "--update")
    assert counts == [0, 0, 0] and "blanks of stored texts: 1 cell" in notes and "as JSON" in notes
    assert table.take('[{"id": "a", "text": "Bern"}]', "--update") == ([0, 1, 0], "")


def test_no_separator_makes_a_formula_and_each_text_comes_back(table: Table, tables: list[Table]) -> None:
    texts = ["".join(parts) + "=1+2;y" for parts in itertools.product(["", *"x;\n\t\0'\" "], repeat=3)]
    table.fill([{"id": f"r{place}", "text": text, "doc": [text]} for place, text in enumerate(texts)])
    export = table.export()
    assert not re.search(r'(,"|[;\t\n]["\0 ]*)[\0 ]*=', export)
    copy = tables.pop()
    copy.take("\ufeff" + export)
    assert copy.values() == table.values() and copy.values("doc") == table.values("doc")


def test_an_export_waits_for_another(table: Table) -> None:
    table.fill([{"id": f"r{place}", "text": "x" * 60_000} for place in range(12)])
    request = f"GET /admin/export/{table.name}"
    # Small segments keep the node's buffer small too, so that this connection cannot hold the export.
    first = http.client.HTTPConnection(table.client.host, table.client.port)
    first.sock = socket.socket()
    first.sock.settimeout(PATIENCE_SECONDS)
    first.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8192)
    first.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)
    first.sock.connect((first.host, first.port))
    first.request("GET", f"/admin/export/{table.name}", headers=table.client.admin_headers("/admin/"))
    with contextlib.closing(first), first.getresponse() as running:
        with contextlib.closing(table.client.begin(request)) as second:
            table.client.get("/api")
            assert not select.select([second.sock], [], [], 0.2)[0], "the second export did not wait"
            lines = running.read()
            with second.getresponse() as waiting:
                assert waiting.status == 200 and len(waiting.read()) == len(lines)
    with subprocess.Popen(table.words("export", "--format", "csv"), stdout=subprocess.PIPE) as export:
        words = table.words("import", "--replace", "--json")
        assert json.loads(subprocess.check_output(words, stdin=export.stdout, timeout=300))["skipped"] == 12


def test_a_file_without_ids_gets_those_of_the_key(table: Table) -> None:
    likes = Table(table.node, "likes")
    made = likes.client.expect(201, "POST /api/likes", {"user": "ann", "article": 1, "stars": 1}).json["id"]
    text = "user,article,stars\nann,1.0,5\nbob,1,2\n"
    assert likes.take(text) == ([1, 0, 0], "")
    assert likes.take(text, "--new-ids") == ([0, 0, 0], "")
    counts, notes = likes.take(text + "ann,1,5\n", "--update")
    assert counts == [0, 1, 0] and "Ignored 1 record" in notes
    assert "line 4: an earlier record has the key user 'bob'" in likes.take(text + "bob,1,3\n", status=1)[1]
    assert "line 2, article" in likes.take("user,article\nann,\n", status=1)[1]
    assert likes.take(saved(likes.export()) + ",,eve,2,3\n", "--update")[0] == [1, 0, 0]
    assert likes.take('[{"user": "ann", "article": 1, "stars": 4}]', "--replace", "--force")[0] == [0, 1, 2]
    assert likes.values("stars") == {made: 4}
