"""The JavaScript client in Chromium as a user with a JWT: lists with order and references, and refusals."""

import json
import pathlib
from collections.abc import Iterator

import jwt
import pytest
from harness.browser import Tab
from harness.checks import Stage, expect
from harness.nodes import Node
from harness.ports import free_port
from harness.walk import declared

pytestmark = pytest.mark.extended

ADMIN, SECRET = (f"the-{name}-0123456789-0123456789-0123456789" for name in ["admin", "secret"])
TARGETS = {"tag": "tags", "number": "tags", "author": "profiles", "label": "labels", "note": "notes", "safe": "safes"}
REFERENCES = {name: {"type": "integer" if name == "number" else "string", "references": target}
              for name, target in TARGETS.items()}
NAMED = {"fields": {"user": "string", "name": "string"}}
COLLECTIONS = {
    "tags": NAMED,
    "profiles": NAMED | {"key": ["user"]},
    "notes": NAMED | {"owner": "user", "access": {"read": ["owner"], "write": ["owner"]}},
    "cards": NAMED | {"owner": "user", "access": {"read": ["public"], "write": ["owner"]}},
    "safes": NAMED | {"access": {"read": ["staff"]}},
}


@pytest.fixture
def node(stage: Stage) -> Iterator[Node]:
    secret = pathlib.Path(stage.directory, "jwt.secret")
    secret.touch(0o600)
    secret.write_text(SECRET)
    node = declared(stage, dict(COLLECTIONS), admin_token=ADMIN, jwt={"secret_file": str(secret), "roles_claim": "r"})
    node.settings["views"] = {"labels": {"sql": "SELECT user AS id, name FROM profiles"}}
    node.settings["node"]["http"]["token"] = None
    node.token = ADMIN
    with node:
        yield node


def open_as_ann(stage: Stage, node: Node) -> Tab:
    """Starts the node. The first URL of the page's `client` is dead."""
    node.start_ready()
    tab = Tab(stage.browser)
    tab.open(f"{node.url}/health/live")
    urls = [f"http://127.0.0.1:{free_port()}", node.url]
    token = jwt.encode({"sub": "ann", "exp": 2**32}, SECRET)
    tab.run(f"""import("/client.js").then((module) => {{
        window.Client = module.Client;
        window.newClient = () => new Client({urls}, {{ token: "{token}" }});
        window.client = newClient();
    }})""")
    return tab


def test_a_live_list_has_the_order_of_the_node(stage: Stage, node: Node) -> None:
    def shows(claim: str, ids: str) -> None:
        expect(claim, lambda: tab.run("list.isLive && [...list.records.keys()].join('')"), ids)

    tab = open_as_ann(stage, node)
    assert tab.run("""new Promise((resolve) => {
        window.list = client.collection("tags").live({ q: "tea", sort: ["-name"], limit: 4 }, resolve);
    }).then(({ error }) => error?.message)""") is None
    # JavaScript's `<` has another order for the last two names.
    for key, name in zip("abcde", [None, "x", "x", "\uff5e", "🛒"], strict=True):
        node.ask("PUT", f"/api/tags/{key}", {"user": "tea", "name": name})
    shows("texts sort by their bytes, and ties by their ids", "edbc")
    node.ask("PATCH", "/api/tags/e", {"name": "A"})
    shows("a changed record moves", "dbce")
    node.ask("PATCH", "/api/tags/b", {"user": "coffee"})
    shows("the next record fills a gap", "dcea")
    tab.run("void (window.list = client.collection('tags').live({ sort: 'nmae' }, () => {}))")
    expect("a misspelt field is an error", lambda: tab.run("list.error?.status"), 422)


@pytest.mark.parametrize("count", [1, 5])
def test_live_lists_keep_their_references_current(stage: Stage, node: Node, count: int) -> None:
    """Five lists leave no connection for the referenced collections."""
    def shows(claim: str, **names: str) -> None:
        expect(claim, lambda: tab.run("""lists.map(({ isLive, records }) => isLive
            && Object.values(records.get("p")._expand).map((record) => record && record.name))"""),
               [[names.get(field) for field in TARGETS]] * count)

    def followed() -> set[str]:
        urls = [event["request"]["url"] for event in tab.events_named("Network.requestWillBeSent")]
        return {url.split("/events/")[1] for url in urls if "/events/" in url}

    node.settings["collections"]["posts"] = {"fields": REFERENCES}
    tab = open_as_ann(stage, node)
    node.ask("PUT", "/api/posts/p", dict.fromkeys(TARGETS, "7") | {"number": 7})
    tab.run(f"""void (window.lists = Array.from({{ length: {count} }},
        () => client.collection("posts").live({{ expand: {json.dumps(list(TARGETS))} }}, () => {{}})))""")
    shows("missing records are null")
    for name in ["tags", "notes", "safes"]:
        node.ask("PUT", f"/api/{name}/7", {"user": "ann", "name": "A"})
    profile = "/api/profiles/" + node.ask("POST", "/api/profiles", {"user": "7", "name": "A"})["id"]
    shows("new records show if Ann may read them", tag="A", number="A", author="A", label="A", note="A")
    tab.run("client.collection('tags').patch('7', { name: 'B' })")
    node.ask("PATCH", profile, {"name": "B"})
    node.ask("PATCH", "/api/notes/7", {"user": "ben"})
    shows("changes show, and a record of another owner goes", tag="B", number="B", author="B", label="B")
    for path in ["/api/tags/7", profile]:
        node.ask("DELETE", path)
    shows("deleted records go")
    expect("streams take only free connections", followed,
           {"posts", "tags", "profiles", "notes"} if count == 1 else {"posts"})


def test_a_refused_delete_fails_after_a_failover(stage: Stage, node: Node) -> None:
    tab = open_as_ann(stage, node)
    # Each delete loses its first answer.
    tab.run("""window.realFetch = fetch, window.count = 0, window.fetch = (url, options) => realFetch(url, options)
        .then((answer) => (options.method === "DELETE" && ++count % 2 ? Promise.reject(new TypeError()) : answer))""")
    for name in ["cards", "notes"]:
        for user, outcome in [("ben", 404), ("ann", "done")]:
            node.ask("PUT", f"/api/{name}/{user}", {"user": user})
            delete = f"newClient().collection('{name}').delete('{user}')"
            assert tab.run(f"{delete}.then(() => 'done', (error) => error.status)") == outcome
        assert [record["id"] for record in node.ask("GET", f"/api/{name}")] == ["ben"]
    # This is the state on a node that has a delete, but not its key.
    tab.run("newClient().collection('cards').delete('ann')")


def test_an_unlisted_origin_gets_a_hint(stage: Stage, node: Node) -> None:
    tab = open_as_ann(stage, node)
    read = "collection('tags').list().catch((error) => error.message)"
    assert f"node.http.cors.origins has {node.url}" in tab.run(f"new Client('http://localhost:{node.port}').{read}")
    assert tab.run(f"client.{read}") == []
    node.kill()
    assert tab.run(f"client.{read}") == "no answer from a node"
