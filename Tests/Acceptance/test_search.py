"""The fields that `q` reads, its folding, its time limit, and the index of an older release."""

import json
import pathlib
import shutil
import time
import unicodedata
import urllib.parse

import pytest
from harness import files
from harness.clients import Client, Stream, cluster
from harness.files import execute, query
from harness.nodes import Node, eventually, executable, run
from test_reload import reload
from test_rights_declarations import TOKEN, check, named

RELEASES = pathlib.Path(__file__).parents[1] / "Releases"
FIELDS = {"author": "string", "title": "string", "tags": "set"}
LISTED = {"collections": {"notes": {"fields": FIELDS, "search": ["title", "tags"]}}}
NOTES = [
    {"id": "a", "author": "maple|7", "title": "Rake leaves", "tags": ["Garden", "fall"]},
    {"id": "b", "author": "maple|7", "title": "Maple syrup", "tags": ['6"pan', "new\nline", "x\0Crêpe"]},
    {"id": "c", "author": "birch|8"},
]
# Each text, and the searches that find only it.
TYPED = {
    "Lyon, by the river": ["river.", '"the river"', "River, Lyon!", "« lyon »", "¿lyon?", "„river“…", "river。"],
    "L'Aquila": ["l’aquila", "lʼaquila", "l´aquila", "l`aquila", "‘l＇aquila’"],
    "O’Neill": ["o'neill"],
    "ＪＲ２東日本": ["jr2", "2東日", "日本"],
    "ﾃﾞｰﾀﾍﾞｰｽ": ["データ"],
    unicodedata.normalize("NFD", "ぶどう 한국어"): ["ぶどう", "한국", "한국어"],
    "ふとう 하구": ["ふ", "하"],
    "إسبانيا": ["اسبانيا"],
    "waﬄe 𝐁𝐨𝐥𝐝": ["waffle", "BOLD"],
    "น\u0e48\u0e38ม": ["น\u0e38\u0e48ม"],
    "C++": ["C++", "c++,"],
    "C# 3.14": ["c#", "3.14."],
    "C 314 ?!": ["?!", "314"],
    "1≠0": ["≠", "=\u0338"],
    "1=1": ["="],
    "Donau\u00addampf\u200eschiff": ["donaudampfschiff", "dampf\u00adschiff", "\u202bdonau\u202c"],
    "می\u200cخواهم": ["میخواهم", "می خواهم"],
    "مُحَمَّد كتـــاب": ["محمد", "كِتَاب"],
    "שָׁלוֹם": ["שלום", "שָלום"],
    "葛\U000e0100飾区": ["葛飾区"],
}


def found(node, text, collection="notes"):
    return Client(node).get(f"/api/{collection}?sort=id&q={urllib.parse.quote(text)}").ids


def await_index(node):
    eventually("the search index is complete", lambda: files.has_search_index(node.database))


def entries(node, trigram, collection="notes"):
    return len(query(node.database, f"""SELECT rowid FROM "acs_search:{collection}:index"('{trigram}')"""))


@pytest.mark.parametrize("search", [False, True])
def test_ordinary_typing_finds_its_text(search):
    with cluster(1, {"collections": {"notes": {"fields": FIELDS, "search": search}}}) as [node]:
        Client(node).load("notes", [{"id": str(number), "title": text} for number, text in enumerate(TYPED)])
        expected = {text: [str(number)] for number, texts in enumerate(TYPED.values()) for text in texts}
        assert {text: found(node, text) for text in expected} == expected


def test_a_list_names_the_strings_and_sets_that_are_read():
    with cluster(1, LISTED) as [node]:
        client = Client(node)
        client.load("notes", NOTES)
        expected = {"maple": ["b"], "rake garden": ["a"], '6"p': ["b"], "crepe": ["b"], "ga": ["a"]}
        # Neither the author nor the JSON of a set counts.
        expected |= {text: [] for text in ["birch", "7", "[", ",", "\\", "nline", "u0000", "gardenfall"]}
        assert {text: found(node, text) for text in expected} == expected
        assert client.get("/api/notes?q=maple&total=count").json == [{"count": 1}]
        assert client.get("/api").json[0]["search"] == ["title", "tags"]
        assert "`title` or `tags`" in json.dumps(client.get("/openapi.json").json)
        with Stream(client, "/events/notes?q=garden") as stream:
            known = len(stream.summary)
            node.ask("PATCH", "/api/notes/c", {"author": "garden"})
            node.ask("PATCH", "/api/notes/b", {"tags": {"$add": ["gardening"]}})
            stream.await_event("created b")
            node.ask("PATCH", "/api/notes/a", {"tags": {"$remove": ["Garden"]}})
            stream.await_event("left a")
            assert stream.summary[known:] == ["created b", "left a"]
        assert entries(node, "gar") == 1
        # The lock keeps the node from taking the write over.
        with files.connected(node.database) as connection:
            connection.executescript("""UPDATE notes SET tags = '[ "G\\u0061rden" ]' WHERE id = 'c'; BEGIN IMMEDIATE""")
            assert found(node, "garden") == ["b", "c"]
        files.await_taken_over(node)
        assert found(node, "garden") == ["b", "c"]
        assert "The file is sound." in run(executable(), "check", node.database)


def test_a_reload_changes_the_list_and_its_index():
    with cluster(1, LISTED) as [node]:
        Client(node).load("notes", NOTES)
        for search, maple, garden in [(["author"], ["a", "b"], []), (["tags"], [], ["a"]), (True, ["a", "b"], [])]:
            node.settings["collections"]["notes"]["search"] = search
            with Stream(Client(node), "/events/notes?q=maple") as stream:
                reload(node)
                stream.await_end()
            assert (found(node, "maple"), found(node, "garden")) == (maple, garden)
            await_index(node)
            assert (entries(node, "map"), entries(node, "gar")) == (len(maple), len(garden))
            assert (found(node, "maple"), found(node, "garden")) == (maple, garden)


def test_a_wrong_list_names_its_fault(tmp_path):
    wrong = {"unknown": ["x"], "number": ["size"], "own": ["id"], "empty": [], "twice": ["tags"] * 2, "bare": "tags"}
    status, text = check(tmp_path, {name: {"search": search} for name, search in wrong.items()})
    assert status != 0
    assert named(text, "of the type string or set") == {"unknown", "number", "own"}
    assert named(text, "one or more different fields") == {"empty", "twice"}
    assert named(text, "or a list of fields") == {"bare"}


def test_true_gets_a_warning_where_it_reads_ids(tmp_path):
    declared = {
        "owned": {"owner": "author", "access": {"read": ["owner"]}},
        "shared": {"team": {"field": "board", "claim": "groups"}, "access": {"read": ["team"]}},
        "linked": {"fields": {"link": {"type": "string", "references": "plain"}}},
        "numbered": {"fields": {"link": {"type": "integer", "references": "plain"}}},
        "listed": {"owner": "author", "search": ["author"], "access": {"read": ["owner"]}},
        "off": {"owner": "author", "search": False, "access": {"read": ["owner"]}},
        "plain": {},
    }
    status, text = check(tmp_path, {name: {"search": True} | keys for name, keys in declared.items()}, token=TOKEN)
    assert (status, named(text, "q match")) == (0, {"owned", "shared", "linked"}), text
    assert "ids in author; list the fields to read, as in search: [board]" in text


@pytest.mark.isolated
@pytest.mark.parametrize("release", ["0.5.0", "0.6.0"])
def test_the_index_of_an_older_folding_is_rebuilt_while_the_node_serves(tmp_path, release):
    with Node(tmp_path, "node") as node, files.on_disk(node, 64):
        shutil.copyfile(RELEASES / release / "stopped.db", node.database)
        assert "The file is sound." in run(executable(), "check", node.database)
        # Another folding has other trigrams, so this index lacks one.
        index = '"acs_search:articles:index"'
        for row in query(node.database, f"SELECT rowid FROM {index}('pau')"):
            execute(node.database, f"INSERT INTO {index} ({index}, rowid, text) VALUES ('delete', {row}, 'pau')")
        execute(node.database, "CREATE TABLE ballast AS SELECT zeroblob(24 << 20)")
        node.settings["collections"] = {"articles": {"fields": {"title": "string", "body": "string"}, "search": True}}
        # The reserve is a third of the file. Writes go on just above it, and builds wait.
        filler = files.leave_free(node, files.used_bytes(node.database) * 39 // 100)
        node.start_ready()
        node.ask("PUT", "/api/articles/new", {"title": "Ｐａｕｌａ"})
        assert found(node, "paul.", "articles") == ["city", "new"]
        assert not files.has_search_index(node.database)
        filler.unlink()
        await_index(node)
        assert entries(node, "pau", "articles") == 2
        assert found(node, "paul.", "articles") == ["city", "new"]


def test_a_write_by_sql_does_not_restart_an_index_without_texts():
    """A build takes several transactions, and each one notes its progress."""
    with cluster(1, LISTED) as [node]:
        Client(node).load("notes", [{"id": f"n{number}", "author": "x" * 2_000} for number in range(3_000)])

        def progress_after_a_write(author):
            """Each value of the progress, until the node has taken the write over."""
            with files.connected(node.database) as connection:
                connection.execute("UPDATE notes SET author = ? WHERE id = 'n0'", [author])
                seen = set()

                def is_taken_over():
                    [(last, edits)] = connection.execute("SELECT last_id, (SELECT 1 FROM acs_edits) FROM acs_searches")
                    seen.add(last)
                    return not edits

                eventually("the write is taken over", is_taken_over, pause=0)
            await_index(node)
            return seen

        progress_after_a_write("first")
        assert set().union(*map(progress_after_a_write, "abcde")) == {2**63 - 1}
        node.ask("PATCH", "/api/notes/n1", {"title": "Rake leaves"})
        assert found(node, "rake") == ["n1"]
        files.await_sound(node.database)


@pytest.mark.measured
def test_a_large_record_is_indexed_in_little_memory():
    """Nearly all of its trigrams differ."""
    names = [f"part{number}" for number in range(100)]
    letters = "".join(map(chr, range(0x4E00, 0x9FA5)))
    record = {name: files.prose(seed, 2_000, letters) for seed, name in enumerate(names)}
    declared = {"fields": dict.fromkeys(names, "string"), "search": True, "limits": {"record_size": "8MiB"}}
    with cluster(1, {"collections": {"notes": declared}}) as [node]:

        def peak_bytes():
            status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
            return int(status.partition("VmHWM:")[2].split()[0]) << 10

        node.ask("PUT", "/api/notes/large", {})
        before = peak_bytes()
        for start in range(0, len(names), 10):
            node.ask("PATCH", "/api/notes/large", {name: record[name] for name in names[start : start + 10]})
        assert peak_bytes() - before < 100 << 20
        first, last = record[names[0]][:7], record[names[-1]][-7:]
        assert found(node, f"{first} {last}") == ["large"]
        node.ask("PATCH", "/api/notes/large", {names[0]: None})
        assert (entries(node, first[:3]), found(node, last)) == (0, ["large"])
        node.ask("DELETE", "/api/notes/large")
        assert entries(node, last[:3]) == 0


def load_long_texts(node, count, seconds):
    node.settings["collections"] = {"notes": {"fields": FIELDS}}
    node.settings["node"]["database"]["query_timeout"] = seconds
    node.start_ready()
    for number in range(count):
        node.ask("PUT", f"/api/notes/{number}", {"title": "a" * 65_000})


def test_the_time_limit_ends_a_search_of_few_but_long_texts(tmp_path):
    """SQLite takes too few steps here to call its progress handler."""
    with Node(tmp_path, "node") as node:
        load_long_texts(node, 30, seconds=0.001)
        Client(node).expect(503, f"GET /api/notes?q={'a' * 120}ba")


@pytest.mark.measured
def test_a_search_of_long_texts_ends_soon_after_its_time_limit(tmp_path):
    with Node(tmp_path, "node") as node:
        load_long_texts(node, 500, seconds=0.05)
        start = time.monotonic()
        Client(node).expect(503, f"GET /api/notes?q={'a' * 120}ba")
        assert time.monotonic() - start < 0.5
