"""Types the manual's recipes into a shell, against nodes with the collection of `make run`, and checks their results.

Only the ports and paths are replaced. Tests/ProcessTests/Manual follows the other procedures.
"""

import contextlib
import json
import re
import shlex
import shutil

import pytest
from harness.nodes import ROOT, Node, await_settled, eventually, executable, run, start_cluster, todo_path

PRODUCTS = "/api/products"


def block(page, heading, words):
    """The only block of code below the heading that has these words."""
    text = (ROOT / f"docs/{page}.md").read_text().partition(f"# {heading}\n")[2].partition("\n#")[0]
    [code] = [code for code in re.findall(r"^```\w+\n(.*?)^```", text, re.MULTILINE | re.DOTALL) if words in code]
    return code


def follow(node, page, heading, words=""):
    """Runs a block against the node, in the node's folder, and returns the output. Each command has to succeed."""
    code = re.sub(r"localhost:\d+", f"{node.host}:{node.port}", block(page, heading, words))
    code = code.replace("auto-cluster-sync", shlex.quote(executable()))
    setup = f"cd {shlex.quote(str(node.database.parent))}; export no_proxy='*'\n"
    return run("bash", "-e", "-o", "pipefail", "-c", setup + code)


def statuses(output):
    return [int(status) for status in re.findall(r"HTTP/1.1 (\d+)", output)]


def ids(node):
    return [record["id"] for record in node.ask("GET", PRODUCTS + "?sort=id")]


def todo_keys(node):
    return sorted(todo["extern_id"] for todo in node.ask("GET", "/todos"))


def put(node, *names):
    for name in names:
        node.ask("PUT", f"{PRODUCTS}/{name}", {"name": name, "price": 350, "stock": 10, "tags": ["new"]})


@pytest.fixture
def new_node(tmp_path):
    shutil.copytree(ROOT / "configs", tmp_path / "run")
    with contextlib.ExitStack() as stack:

        def make(name):
            node = stack.enter_context(Node(tmp_path, name))
            node.settings["collections_file"] = "run/collections.yaml"
            return node

        yield make


@pytest.fixture
def lone(new_node):
    node = new_node("lone")
    del node.settings["cluster"], node.settings["node"]["transport"]
    node.start_ready()
    return node


@pytest.fixture
def pair(new_node):
    nodes = [new_node("node-1"), new_node("node-3")]
    for node in nodes:
        node.settings["node"]["database"] |= {"collection_interval": 1, "tombstone_retention": 1}
    start_cluster(nodes, executable())
    assert nodes[0].request("PUT", PRODUCTS + "/tea?w=2", {"name": "Tea"})[0] == 201
    return nodes


def test_a_repeated_create_makes_a_second_record_only_without_an_id(pair):
    a, b = pair
    assert statuses(follow(a, "concurrent-writes", "Write concern")) == [201]
    status, headers, _ = b.exchange("POST", PRODUCTS + "?w=majority", {"id": "sencha", "name": "Sencha"})
    assert (status, headers["Sync-Replicas"]) == (409, "2")
    assert ids(a) == ids(b) == ["sencha", "tea"]
    assert len({node.ask("POST", PRODUCTS, {"name": "Mate"})["id"] for node in pair}) == 2


def test_a_repeated_increment_with_a_key_counts_once(lone):
    follow(lone, "api", "Repeating a request")
    assert lone.ask("GET", PRODUCTS + "/sencha")["stock"] == 98


def test_a_late_edit_shows_neither_in_a_new_todo_nor_in_a_new_record(pair):
    a, b = pair
    a.ask("POST", "/todos", {"extern_id": "tea", "todo": "old"})
    eventually("the todo arrives", lambda: b.has("tea"))
    b.kill()
    a.ask("DELETE", PRODUCTS + "/tea")
    a.ask("DELETE", todo_path("tea"))
    a.ask("POST", PRODUCTS, {"id": "tea", "name": "new"})
    a.ask("POST", "/todos", {"extern_id": "tea", "todo": "new"})
    a.kill()
    b.settings["cluster"]["join_timeout"] = 1
    b.start_ready()
    b.ask("PATCH", PRODUCTS + "/tea", {"name": "late"})
    b.ask("PUT", todo_path("tea"), {"todo": "late"})
    a.start()
    await_settled(pair)
    assert a.ask("GET", PRODUCTS + "/tea")["name"] == "new"
    assert a.ask("GET", todo_path("tea"))["todo"] == "new"


def test_a_lost_node_comes_back_and_its_rescued_data_is_restored_or_dropped(pair):
    a, b = pair
    todos = ["shopping-1", "shopping-2"]
    put(a, "chai", "mate")
    for key in ["kept", *todos]:
        a.ask("POST", "/todos", {"extern_id": key, "todo": "Buy milk"})
    eventually("all arrives", lambda: len(ids(b)) == len(todo_keys(b)) == 3)
    b.kill()
    eventually("a member has failed", lambda: "failed" in [each["status"] for each in a.info()["members"]])
    follow(a, "cluster", "Losing a node")
    for path in [*(f"{PRODUCTS}/{name}" for name in ids(a)), *map(todo_path, todos)]:
        a.ask("DELETE", path)
    eventually("the tombstones are gone", lambda: a.info()["collection"]["tombstones"] == 0)
    b.start()
    await_settled(pair)
    eventually("the deleted data is rescued", lambda: b.info()["collection"]["rescued"] == 5)
    assert (ids(b), todo_keys(b)) == ([], ["kept"])
    assert follow(b, "cluster", "A node comes back", "--collection").count('{"_collection":"products","id":') == 3
    assert follow(b, "cluster", "A node comes back", "shopping").count('"extern_id":') == 2
    assert run(executable(), "rescued", "drop", "--all", "--url", b.url) == "Dropped: 1. Still rescued: 0.\n"
    eventually("one record is back", lambda: ids(a) == ids(b) == ["tea"])
    eventually("one todo is back", lambda: todo_keys(a) == todo_keys(b) == ["kept", "shopping-1"])
    eventually("the others are dropped", lambda: b.info()["collection"]["rescued"] == 0)
    assert a.ask("GET", PRODUCTS + "/tea")["name"] == "Tea"


def test_undelete_brings_back_the_chosen_record(lone):
    put(lone, "mate", "tea")
    tea = lone.ask("GET", PRODUCTS + "/tea")
    follow(lone, "backup", "Backup and restore")
    for name in ids(lone):
        lone.ask("DELETE", f"{PRODUCTS}/{name}")
    follow(lone, "backup", "Undelete", "--collection")
    assert lone.ask("GET", PRODUCTS) == [tea]


def test_the_examples_of_requests_give_what_their_comments_say(lone):
    follow(lone, "api", "Records")
    assert statuses(follow(lone, "api", "Conditional requests")) == [200, 412]
    assert lone.ask("GET", PRODUCTS + "/assam")["price"] == 450
    assert '[{"id":"chai","stock":50,"tags":["black"]}]' in follow(lone, "concurrent-writes", "Counters and sets")


def test_a_report_replaces_a_file_but_backup_and_export_do_not(lone, tmp_path):
    file = tmp_path / "taken"
    file.write_text("kept")
    for command in [["backup"], ["export", "--collection", "products"]]:
        run(executable(), *command, file, "--url", lone.url, statuses=(1,))
        assert file.read_text() == "kept"
    run(executable(), "simulate", "plan", "--nodes", 3, "--seconds", 12, "--json", file)
    assert json.loads(file.read_text())


def test_the_manual_names_the_paths_that_need_no_token(lone):
    lone.stop()
    lone.settings["node"]["http"]["token"] = "0123456789abcdef"
    lone.start_ready()
    [sentence] = re.findall(r"Only (.*) need none", (ROOT / "docs/security.md").read_text())
    paths = ["/", "/client.js", "/docs", "/openapi.json", "/metrics", "/todos", PRODUCTS]
    paths += [f"/health/{name}" for name in ["live", "ready", "info", "rates"]]
    assert {path for path in paths if lone.request("GET", path)[0] != 401} == set(re.findall(r"/[\w./]*", sentence))


def test_a_read_sends_the_token_of_a_write(lone):
    code = block("concurrent-writes", "Read your writes", "token=")
    code = re.sub(r"localhost:\d+", f"{lone.host}:{lone.port}", code)
    output = run("bash", "-ec", f"export no_proxy='*'\n{code}" + 'test -n "$token"')
    assert json.loads(output)["name"] == "Mate"
