"""The tab of a collection on the live page."""
import json
import pathlib
import signal
import subprocess
from typing import Any

import pytest
from harness.checks import MARKUP, check, check_looks, check_names, expect
from harness.live_page import DESK, IDS, TELEPHONE, LivePage
from harness.nodes import executable
from harness.walk import declared

pytestmark = pytest.mark.extended

COUNT = 50_000
FIELDS = {
    "name": {"type": "string", "required": True},
    "order": {"type": "integer", "minimum": 0},
    "status": {"type": "string", "enum": ["draft", "live"], "default": "draft"},
    "details": "json",
}
TABS = "#page-collections a"
TOKENS = {name: f"the-token-of-{name}-0123456789" for name in ["till", "office", "node", "nobody"]}
GUARDED = {
    "menu": {"fields": {"name": "string"}, "access": {"read": ["public"], "write": ["office"]}},
    "notes": {"fields": {"name": "string"}},
    "orders": {"fields": {"name": "string"}, "access": {"read": ["till", "office"], "write": ["office"]}},
    "wages": {"fields": {"name": "string"}, "access": {"read": ["office"], "write": ["office"]}},
}


def requested(page: Any, part: str) -> list[str]:
    urls = [event["request"]["url"] for event in page.events_named("Network.requestWillBeSent")]
    return [url for url in urls if part in url]


def start(stage: Any) -> Any:
    """A node with many records."""
    node = stage.enter_context(declared(stage, {"products": {"fields": FIELDS}}).running())
    for first in range(0, COUNT, 1_000):
        rows = [{"id": f"{n:05}", "name": f"Tea {n}" if n else MARKUP, "order": n} for n in range(first, first + 1_000)]
        node.ask("POST", "/admin/import/products", {"records": rows})
    return node


def test_a_collection_has_a_live_table_and_a_form(stage: Any) -> None:
    node = start(stage)
    page = LivePage(stage, node)
    page.expect("the collection has a tab", "#page-tabs a", "products")
    page.expect("which the page shows first", "#page-records-title", "products")
    page.expect("markup stays text", "#page-grid-rows .string", "<img src=x")
    page.run("document.getElementById('page-grid').scrollTop = 1e9")
    page.expect("the table scrolls to its last record", IDS, f"{COUNT - 1}")
    scroll_back(page, node)
    page.fill('[aria-label="Filter by order"]', "< 3")
    page.click('[title="order: integer"]')
    page.click('[title="order: integer"]')
    expect("it filters and sorts", lambda: page.shown(IDS), ["00002", "00001", "00000"])
    expect("it follows the filter", lambda: requested(page, "/events/products")[-1:],
           [f"{node.url}/events/products?order%3Alt=3"])
    page.expect_live()
    check("the URL keeps both", page.run("location.hash") == "#/products?order=%3C+3&_sort=-order")
    # Without the health, only the live query can tell the page of changes.
    page.run("""window.realFetch = fetch, window.fetch = (url, options) =>
        url.endsWith("/health/info") ? new Promise((go) => { window.resume = () => go(realFetch(url)); })
            : realFetch(url, options)""")
    page.wait("window.resume")
    node.ask("PATCH", "/api/products/00001", {"order": 7})
    expect("a record that matches no longer goes", lambda: page.shown(IDS), ["00002", "00000"])
    node.ask("PATCH", "/api/products/00001", {"order": 1})
    expect("and comes back", lambda: page.shown(IDS), ["00002", "00001", "00000"])
    page.run("window.fetch = realFetch, resume()")
    node.ask("DELETE", "/api/products/00001")
    expect("a write of another client shows", lambda: page.shown(IDS), ["00002", "00000"])
    node.ask("PATCH", "/api/products/00002", {"details": {"old": 1}})
    page.expect("JSON shows as text", "#page-grid-rows .json", '{"old":1}')
    page.click(IDS)
    page.fill("#page-field-order", "-1")
    page.press("Enter")
    page.expect("a fault stands beside its field", "#page-fault-order", "expected number >= 0")
    look(stage, page, "record-form")
    page.fill("#page-field-details", '{"new": 2}')
    page.fill("#page-field-order", str(2**53 + 1))
    page.press("Enter")
    expect("the form writes exact values", lambda: [node.ask("GET", "/api/products/00002")[name] for name in FIELDS],
           ["Tea 2", 2**53 + 1, "draft", {"new": 2}])
    expect("the form closes", lambda: page.run("document.getElementById('page-record').open"), False)
    page.fill('[aria-label="Filter by order"]', ">= 49990")
    expect("another filter shows other records", lambda: len(page.shown(IDS)), 11)
    page.expect("the table shows exact values", "#page-grid-rows .integer", str(2**53 + 1))
    look(stage, page, "records")
    page.click("#page-record-new")
    page.fill("#page-field-id", "00000")
    page.press("Enter")
    page.expect("a missing field is named", "#page-fault-name", "expected required")
    page.fill("#page-field-name", "Again")
    page.press("Enter")
    page.expect("a taken id is named", "#page-fault-id", "already exists")
    page.click("#page-record-cancel")
    node.kill()
    node.start_ready()
    node.ask("DELETE", "/api/products/00002")
    expect("the table outlasts a restart", lambda: page.shown(IDS)[:1], [f"{COUNT - 1}"])
    page.expect_live()
    resumed = [event for event in page.events_named("Network.requestWillBeSent")
               if "/events/" in event["request"]["url"] and "Last-Event-ID" in event["request"]["headers"]]
    check("the page never asks for the whole collection", not resumed and not requested(page, "snapshot"), resumed)
    node.add("Added behind the table")
    page.click("#page-todos")
    expect("the todos catch up", page.todos, ["Added behind the table"])
    page.check_quiet("422", "409", "503", "net::ERR_")
    page.close()
    node.kill()


def scroll_back(page: Any, node: Any) -> None:
    """The middle of the long table has left the page's memory."""
    page.run("document.getElementById('page-grid').scrollTop /= 2")
    expect("and back to its middle", lambda: page.shown(IDS),
           lambda ids: 10 < len(ids) < 40 and abs(int(ids[0]) - COUNT / 2) < 40)
    ids = page.shown(IDS)
    page.run(f"document.querySelectorAll('{IDS}')[10].focus()")
    page.press("ArrowDown")
    check("an arrow moves to the next record", page.focus() == ids[11], page.focus())
    place = "document.activeElement.getBoundingClientRect().top"
    before = page.run(place)
    node.ask("DELETE", f"/api/products/{ids[0]}")
    page.expect("a delete above the reader is counted", "#page-records-count", f"{COUNT - 1:,} records")
    check("and moves neither the rows nor the focus", (page.focus(), page.run(place)) == (ids[11], before))


def test_a_record_goes_when_it_expires(stage: Any) -> None:
    with declared(stage, {"carts": {"fields": {"name": "string"}, "ttl": "30m"}}).running() as node:
        record = node.ask("PUT", "/api/carts/kept", {"name": "Anna"})
        page = LivePage(stage, node)
        page.expect("the table shows the expiry", "#page-grid-rows .timestamp", record["expires_at"])
        page.expect_live()
        node.ask("PUT", "/api/carts/brief", {"name": "Ben"})
        expect("a new record comes", lambda: sorted(page.shown(IDS)), ["brief", "kept"])
        look(stage, page, "expiry")
        node.ask("PATCH", "/api/carts/brief?ttl=1s", {"name": "Benno"})
        expect("and goes when it expires", lambda: page.shown(IDS), ["kept"])
        page.click(IDS)
        page.expect("the form tells the time to live", "#page-record-expiry", "lasts 30 min")
        page.fill("#page-field-name", "Anne")
        page.press("Enter")
        expect("a save renews the record", lambda: node.ask("GET", "/api/carts/kept")["expires_at"],
               lambda moment: moment > record["expires_at"])
        page.check_quiet()
        page.close()


def guarded(stage: Any, token: str | None) -> Any:
    """A node with two roles. The walk asks it as the office."""
    roles = {}
    for role in ["till", "office"]:
        file = pathlib.Path(stage.directory, f"{role}.tokens")
        file.touch(0o600)
        file.write_text(TOKENS[role])
        roles[role] = {"tokens_file": str(file)}
    node = declared(stage, GUARDED, token, roles=roles)
    node.token = TOKENS["office"]
    return node


def enter(page: Any, field: str, owner: str) -> None:
    page.click(field)
    page.fill(field, TOKENS[owner])
    page.press("Enter")


def test_the_token_of_a_role_opens_its_collections(stage: Any) -> None:
    """The node has roles, and no general token."""
    with guarded(stage, None).running() as node:
        node.ask("PUT", "/api/orders/first", {"name": "Tea"})
        page = LivePage(stage, node)
        expect("only open collections have tabs", lambda: page.shown(TABS), ["menu", "notes"])
        page.run("location.hash = '#/orders'")
        page.expect("a link to another one asks for a token", "#page-denied", "needs the token of a role")
        look(stage, page, "denied")
        page.click("#page-denied button")
        enter(page, "#page-role-token", "nobody")
        page.expect("a wrong token is refused", "#page-role-refusal", "does not accept this token")
        look(stage, page, "role")
        enter(page, "#page-role-token", "till")
        expect("a role's token opens its collection", lambda: page.shown(IDS), ["first"])
        check("and no other", page.shown(TABS) == ["menu", "notes", "orders"], page.shown(TABS))
        page.click(IDS)
        page.fill("#page-field-name", "Coffee")
        page.press("Enter")
        page.expect("a missing right is named", "#page-record-fault", "records of orders. That is for: office")
        look(stage, page, "forbidden")
        page.click("#page-record-fault button")
        enter(page, "#page-role-token", "office")
        expect("another token opens more", lambda: page.shown(TABS), list(GUARDED))
        page.click("#page-record-form .primary")
        page.expect("and saves the draft", "#page-grid-rows .string", "Coffee")
        kept = page.run("""JSON.stringify([location.href, document.cookie, localStorage,
            document.documentElement.outerHTML, document.getElementById("page-role-token").value])""")
        check("the tokens are only in the storage of the tab", "the-token-of" not in kept)
        pathlib.Path(stage.directory, "office.tokens").write_text(TOKENS["nobody"])
        node.process.send_signal(signal.SIGHUP)
        # Each new order makes the page read, and so meet the refusal. On this line the reads overlap.
        page.call("Network.emulateNetworkConditions", offline=False, latency=200, downloadThroughput=-1,
                  uploadThroughput=-1)
        sort = "document.querySelector('.on-collection #page-grid-head button')?.click()"
        expect("a revoked token is named", lambda: (page.run(sort), page.text("#page-denied"))[1],
               lambda text: "no longer accepts your token" in text)
        page.check_quiet("status of 401", "status of 403", "net::ERR_")
        page.close()


def test_a_locked_page_takes_the_token_of_a_role(stage: Any) -> None:
    """The node has a general token, which the reader lacks at first."""
    with guarded(stage, TOKENS["node"]).running() as node:
        page = LivePage(stage, node)
        expect("a locked page offers the public collection", lambda: page.shown(TABS), ["menu"])
        look(stage, page, "locked-public")
        enter(page, "#page-token", "till")
        expect("the lock takes a role's token", lambda: page.shown(TABS), ["menu", "orders"])
        page.click('#page-tabs [href="#/orders"]')
        page.expect("the collection is shown", "#page-records-title", "orders")
        page.expect_live()
        node.ask("PUT", "/api/orders/first", {"name": "Tea"})
        expect("its changes arrive", lambda: page.shown(IDS), ["first"])
        page.click('#page-tabs [href="#/"]')
        page.expect("the todos stay locked, with the reason", "#page-refusal", "opens collections only")
        check("and have no tab", page.shown("#page-todos") == [])
        enter(page, "#page-token", "node")
        expect("both tokens work side by side", lambda: page.shown(TABS), ["menu", "notes", "orders"])
        page.click("#page-todos")
        page.add("A secret")
        expect("the general one opens the todos", page.todos, ["A secret"])
        page.click('#page-tabs [href="#/orders"]')
        node.ask("PUT", "/api/orders/second", {"name": "Tea"})
        expect("the role's still opens its collection", lambda: sorted(page.shown(IDS)), ["first", "second"])
        page.check_quiet("status of 401", "status of 403")
        page.close()


def test_a_balanced_node_shows_all_todos_in_its_order(stage: Any) -> None:
    """All todos are of one moment, and their order by `extern_id` is not their order by `id`."""
    count = 1_300
    with declared(stage, {}, balanced=True).running() as node:
        todos = [{"extern_id": f"{n * 7 % count:04}", "todo": f"Todo {n * 7 % count:04}",
                  "created_at": "2024-01-01T00:00:00Z"} for n in range(count)]
        subprocess.run([executable(), "import", "--url", node.url], input=json.dumps(todos).encode(),
                       capture_output=True, check=True)
        page = LivePage(stage, node, tab="#/todos")
        page.expect_live()
        expect("the todos are in the node's order", lambda: page.todos()[:3], ["Todo 1299", "Todo 1298", "Todo 1297"])
        page.open_todo("Todo 1298")
        page.run("document.getElementById('page-field-completed').value = 'true'")
        page.click("#page-record-form .primary")
        expect("a change is written", lambda: node.ask("GET", "/todos/by-extern-id/1298")["completed"], True)
        expect("the node's cursors lead to the oldest todo",
               lambda: (page.run("document.getElementById('page-grid').scrollTop = 1e9"), page.todos()[-2:])[1],
               ["Todo 0001", "Todo 0000"])
        page.expect("none is missing", "#page-records-count", f"{count:,} records")
        page.check_quiet()
        page.close()


def look(stage: Any, page: Any, name: str) -> None:
    check_names(page, name)
    for device, size in [("telephone", TELEPHONE), ("desk", DESK)]:
        for scheme in ["dark", "light"]:
            page.size(*size, scheme)
            check_looks(page, f"{name}, {device}, {scheme}")
            stage.picture(page, f"{name}-{device}-{scheme}")
