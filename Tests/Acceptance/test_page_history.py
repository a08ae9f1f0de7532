"""Counters, sets, history and conflicts on the live page."""
from typing import Any

import pytest
from harness.browser import element
from harness.checks import MARKUP, check, expect
from harness.live_page import IDS, LivePage, glance
from harness.nodes import Failure, await_equal, await_settled
from harness.walk import declared, new_node

pytestmark = pytest.mark.extended

FIELDS = {"name": {"type": "string", "required": True}, "price": "integer", "tags": "set",
          "stock": {"type": "counter", "minimum": 0}}
TEA, CAKE = "/api/products/tea", "/api/products/cake"
SAVE = "#page-record-form .primary"
VERSIONS, DISPUTES = "#page-history-versions li", "#page-conflicts-list li"
CHANGES = "#page-changes-list li"


def member(stage: Any, name: str, seeds: list[Any], collections: tuple[str, ...] = ("products",)) -> Any:
    node = new_node(stage, name, seeds=seeds)
    node.settings["collections"] = dict.fromkeys(collections, {"fields": FIELDS, "history": "7d"})
    return node.running()


def test_the_page_edits_counters_undoes_writes_and_settles_conflicts(stage: Any) -> None:
    with member(stage, "north", []) as north, member(stage, "south", [north]) as south:
        expect("the nodes take records", lambda: stocks(north), True)
        page = LivePage(stage, north)
        counters_and_sets(page, north)
        undo(page, north)
        conflicts(page, north, south)
        page.check_quiet("status of 422", "status of 503", "net::ERR_")
        reference(page, north)
        page.close()


def stocks(node: Any) -> bool:
    """A new cluster takes increments only when its members know each other."""
    try:
        node.ask("PUT", CAKE, {"name": "Cake", "price": 400})
        node.ask("PATCH", f"{TEA}?create=true", {"name": "Tea", "price": 250, "stock": {"$add": 100}, "tags": ["new"]})
        return True
    except (Failure, OSError):
        return False


def values(node: Any, path: str, *names: str) -> list[Any]:
    records = [record for record in node.ask("GET", "/api/products") if path.endswith(f"/{record['id']}")]
    return [record[name] for record in records for name in names]


def counters_and_sets(page: Any, node: Any) -> None:
    expect("the table has the records", lambda: sorted(page.shown(IDS)), ["cake", "tea"])
    page.fill('[aria-label="Filter by tags"]', "new")
    expect("a set is filtered by an element", lambda: page.shown(IDS), ["tea"])
    page.click(IDS)
    node.ask("PATCH", TEA, {"stock": {"$add": -30}, "tags": {"$add": [MARKUP]}})
    page.fill("#page-field-stock", "20")
    page.press("Enter")
    page.expect("a counter's minimum is named", "#page-fault-stock", "expected a result >= 0")
    page.fill("#page-field-stock", "80")
    page.fill("#page-field-tags", "new\ngreen")
    page.expect("the form tells the increment", "#page-hint-stock", "subtracts 20")
    glance(page, "counter")
    page.run(f"[1, 2].forEach(() => document.querySelector('{SAVE}').click())")
    page.expect("the table shows the elements", "#page-grid-rows .element", "green")
    seen = values(node, TEA, "stock", "tags")
    check("two presses save once, and the changes of others stay", seen == [50, [MARKUP, "green", "new"]], seen)

    # The caller has too many keys, so the write goes without one. Its answer is lost.
    page.run("""window.realFetch = fetch, window.fetch = async (url, options) => {
        if (!options.body?.includes("$add")) return realFetch(url, options);
        const detail = "too many requests with an Idempotency-Key";
        if (options.headers.has("Idempotency-Key")) return Response.json({ detail }, { status: 429 });
        window.fetch = realFetch;
        await realFetch(url, options);
        throw new TypeError();
    }""")
    page.click(IDS)
    page.fill("#page-field-stock", "55")
    page.press("Enter")
    page.expect("a lost answer is named", "#page-hint-stock", "may have counted")
    page.fill("#page-field-price", "260")
    page.press("Enter")
    expect("and its increment is not sent again", lambda: values(node, TEA, "stock", "price"), [55, 260])
    page.wait("!document.querySelector('dialog[open]')")


def undo(page: Any, node: Any) -> None:
    page.click(IDS)
    page.click("#page-record-delete")
    page.click("#page-record-delete")
    page.click("#page-records-remark button")
    page.expect("the history has the delete", f"{VERSIONS}:first-child", "Deleted on north")
    page.expect("under the record's name", "#page-history-title", "Versions of Tea")
    page.expect("and each change", f"{VERSIONS}:nth-child(2)", "price 250 → 260")
    glance(page, "history")
    page.click(f"{VERSIONS}:nth-child(3) button")
    expect("an undo brings a version back", lambda: values(node, TEA, "price", "stock"), [250, 55])
    page.expect("and is a version itself", f"{VERSIONS}:first-child", "Created on north")
    page.click("#page-history-close")
    page.fill('[aria-label="Filter by tags"]', "")


def choice(record: str, field: str, place: int) -> str:
    return f"""{DISPUTES}[data-key='["{record}","{field}"]'] > :nth-child({place}) button"""


def conflicts(page: Any, north: Any, south: Any) -> None:
    """The nodes run in turns, so neither sees the writes of the other."""
    expect("the other node has the undo", lambda: values(south, TEA, "price", "stock"), [250, 55])
    # The record had these values before its delete, too.
    await_equal([north, south])
    north.kill()
    south.ask("PATCH", TEA, {"price": 270, "name": MARKUP})
    south.ask("PATCH", CAKE, {"price": 450})
    south.kill()
    north.start_ready()
    expect("a collection's tab tells that its node is cut off",
           lambda: page.shown("#page-name, #page-state, #page-link .good"), ["north", "Cut off"])
    north.ask("PATCH", TEA, {"price": 290, "name": "Sencha"})
    north.ask("DELETE", CAKE)
    south.start_ready()
    page.click("#page-cluster")
    expect("the sidebar counts the conflicts", lambda: page.shown("#page-collections a"), ["products 3"])
    page.click("#page-collections a")
    page.expect("so does their collection", "#page-conflicts-open", "3 conflicts")
    page.expect("and the cluster is whole again", "#page-state", "2 of 2 nodes")
    glance(page, "conflict-count")
    page.click("#page-conflicts-open")
    page.expect("a conflict names its record, also a deleted one", DISPUTES, "price of Cake cake Versions deleted")
    glance(page, "conflicts")
    page.click(f"{DISPUTES} a")
    page.expect("a link opens the record", "#page-record-title", "Sencha")
    page.expect("whose form shows the lost value", "#page-record-conflicts", "price: 270 lost; written on south")
    glance(page, "conflicts-in-form")
    page.click("#page-record-conflicts button")
    expect("and leads to the conflicts of this record", lambda: len(page.shown(DISPUTES)), 2)
    page.click("#page-conflicts-close")
    page.click("#page-conflicts-open")
    expect("the collection has one more", lambda: len(page.shown(DISPUTES)), 3)
    page.run(f"[{element(choice('tea', 'name', 2))}, {element(choice('tea', 'price', 3))}].forEach(one => one.click())")
    expect("two conflicts go, though the second choice came before the first answer",
           lambda: len(page.shown(DISPUTES)), 1)
    page.click(choice("cake", "price", 3))
    expect("the last one goes", lambda: page.shown(DISPUTES), [])
    expect("the other node has the kept and the taken values",
           lambda: values(south, TEA, "name", "price") + values(south, CAKE, "name", "price"),
           ["Sencha", 270, "Cake", 450])
    expect("and lists no conflict", lambda: south.ask("GET", "/api/_conflicts"), [])
    check("the count is gone", page.shown("#page-collections a") == ["products"], page.shown("#page-collections a"))


def reference(page: Any, node: Any) -> None:
    page.open(f"{node.url}/docs")
    page.click("#page-schemas + details summary")
    page.expect("/docs names a record or null", '[id="schema-products.version"] .type', "products.record or null")
    page.expect("and its example is a record", '[id="schema-products.version"] pre', '"stock"')
    page.expect("and what a counter takes", '[id="schema-products.patch"] .type', "integer or object or null")
    page.check_quiet()


def test_many_conflicts_hide_neither_those_of_another_collection_nor_those_of_a_record(stage: Any) -> None:
    names = ("products", "quiet", "spares")

    def write(node: Any) -> None:
        paths = ["/api/spares/bolt", *(f"/api/products/p{number}" for number in range(120))]
        requests = [{"method": "PUT", "url": path, "body": {"name": node.name}} for path in paths]
        node.ask("POST", "/api/_batch", {"requests": requests})

    with member(stage, "north", [], names) as north, member(stage, "south", [north], names) as south:
        await_settled([north, south])
        north.kill()
        write(south)
        south.kill()
        north.start_ready()
        write(north)
        south.start_ready()
        expect("the node has all conflicts", lambda: len(north.ask("GET", "/api/_conflicts")), 121)
        oldest = north.ask("GET", "/api/_conflicts?collection=products")[-1]["id"]
        page = LivePage(stage, north, tab=f"#/products/{oldest}")
        expect("each collection has its count", lambda: page.shown("#page-collections a"),
               ["products 100+", "quiet", "spares 1"])
        page.expect("a form has a conflict beyond the first hundred", "#page-record-conflicts", "name: south lost")
        page.check_quiet()


def test_a_collection_without_history_settles_its_conflicts(stage: Any) -> None:
    north = new_node(stage, "north", seeds=[])
    south = new_node(stage, "south", seeds=[north])
    for node in [north, south]:
        node.settings["collections"] = {"products": {"fields": FIELDS}}
    with north.running(), south.running():
        await_settled([north, south])
        north.kill()
        south.ask("PUT", CAKE, {"name": "Cake"})
        south.kill()
        north.start_ready()
        north.ask("PUT", CAKE, {"name": "By mistake"})
        north.ask("DELETE", CAKE)
        south.start_ready()
        page = LivePage(stage, north, tab="#/products")
        page.expect("the collection counts the conflict", "#page-conflicts-open", "1 conflict")
        page.click("#page-conflicts-open")
        page.expect("and offers no versions", DISPUTES, "name of Cake cake deleted")
        page.click(choice("cake", "name", 3))
        expect("the record is back", lambda: values(south, CAKE, "name"), ["Cake"])
        expect("and the conflict is gone", lambda: south.ask("GET", "/api/_conflicts"), [])
        page.check_quiet("status of 404")


def test_recent_changes_and_deleted_records_open_without_an_id(stage: Any) -> None:
    with declared(stage, {"products": {"fields": FIELDS, "history": "7d"}}).running() as node:
        for number in range(25):
            node.ask("PUT", f"/api/products/p{number}", {"name": f"Tea {number}", "price": 100})
        node.ask("PATCH", "/api/products/p3", {"name": MARKUP})
        for name in ["p3", "p7"]:
            node.ask("DELETE", f"/api/products/{name}")
        node.ask("PATCH", "/api/products/p5", {"price": 120})
        page = LivePage(stage, node)
        page.click("#page-history-open")
        page.expect("the latest change comes first", f"{CHANGES}:first-child", "Tea 5 p5 Changed on shop")
        page.expect("with its values", f"{CHANGES}:first-child", "price 100 → 120")
        page.expect("a create is named", f"{CHANGES}:nth-child(4)", "Tea 24 p24 Created on shop")
        glance(page, "changes")
        page.click("#page-changes-older")
        expect("older ones follow", lambda: len(page.shown(CHANGES)), 25)
        page.click(f"{CHANGES} .versions")
        page.click(f"{VERSIONS}:nth-child(2) button")
        page.expect("an entry leads to an undo", f"{VERSIONS}:first-child", "price 120 → 100")
        page.click("#page-history-close")
        page.expect("and shows it", f"{CHANGES}:first-child", "price 120 → 100")

        page.click("#page-changes-deleted")
        expect("deleted records have their names", lambda: page.shown(f"{CHANGES} .named"),
               ["Tea 7 p7", f"{MARKUP} p3"])
        glance(page, "deleted")
        node.ask("PUT", "/api/products/p7", {"name": "Another"})
        page.click(f"{CHANGES} .restore")
        page.expect("a record that has the id again is not replaced", "#page-changes-fault", "exists again")
        page.expect("but shown", f"{CHANGES}:first-child", "Another")
        page.click(f"{CHANGES} .restore")
        expect("the other comes back", lambda: values(node, "/p3", "name", "price"), [MARKUP, 100])
        check("and the new one has stayed", values(node, "/p7", "name") == ["Another"])
        page.click(f"{CHANGES}:nth-child(2) a")
        page.expect("a link opens it", "#page-record-title", MARKUP)
        page.click("#page-record-cancel")

        page.click("#page-history-open")
        page.fill("#page-changes-id", "p9")
        page.press("Enter")
        page.expect("an id leads to its versions", "#page-history-title", "Versions of Tea 9")
        page.click("#page-history-close")
        expect("the page asks an idle node only for its health", lambda: reads_within_polls(page, 7), 0)
        page.check_quiet()


def reads_within_polls(page: Any, count: int) -> int:
    """The requests below /api during so many polls of the health."""
    def sent(path: str) -> int:
        return sum(path in one["request"]["url"] for one in page.events_named("Network.requestWillBeSent"))

    reads, polls = sent("/api/"), sent("/health/info")
    expect("the page polls", lambda: sent("/health/info"), lambda found: found >= polls + count)
    return sent("/api/") - reads
