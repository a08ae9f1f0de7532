"""Idempotency keys of the JavaScript client and of the page's forms, in Chromium, which repeats requests by itself."""

import dataclasses
from collections.abc import Iterator

import pytest
from harness.balancer import PAGE, Balancer
from harness.browser import Tab
from harness.checks import Stage, check, expect
from harness.live_page import IDS, LivePage, glance
from harness.nodes import Node
from harness.walk import declared

pytestmark = pytest.mark.extended

COLLECTIONS = {"products": {"fields": {"name": "string", "stock": "counter"}}}
TEA = "/api/products/tea"
SALE = "products.patch('tea', { stock: { $add: -1 } })"
# Each write, and the names and stocks that it leaves.
WRITES = {
    "products.create({ name: 'Mate' })": [("Mate", 0), ("Tea", 10)],
    "products.create({ id: 'mate', name: 'Mate' })": [("Mate", 0), ("Tea", 10)],
    SALE: [("Tea", 9)],
    "client.batch([{ method: 'PATCH', url: '/api/products/tea', body: { stock: { $add: -1 } } }])": [("Tea", 9)],
    "products.put('mate', { name: 'Mate' }, { headers: { 'If-None-Match': '*' } })": [("Mate", 0), ("Tea", 10)],
    "products.delete('tea')": [],
}


@dataclasses.dataclass
class Scene:
    """A node behind a balancer, and a page with a client of that balancer."""

    node: Node
    balancer: Balancer
    tab: Tab

    def stock(self) -> list[tuple[str, int]]:
        return stock_of(self.node)

    def outcome(self, write: str) -> object:
        return self.tab.run(f"{write}.then(() => 'done', (error) => [error.isUnconfirmed, error.idempotencyKey])")


def stock_of(node: Node) -> list[tuple[str, int]]:
    return sorted((one["name"], one["stock"] or 0) for one in node.ask("GET", "/api/products"))


@pytest.fixture(params=["same-origin", "cross-origin"])
def scene(stage: Stage, request: pytest.FixtureRequest) -> Iterator[Scene]:
    node = declared(stage, COLLECTIONS)
    with Balancer([node]).running() as balancer, Balancer([node]).running() as other:
        origin = balancer.url if request.param == "same-origin" else other.url
        node.settings["node"]["http"]["cors"] = {"origins": [other.url]}
        with node.running():
            node.ask("PUT", TEA, {"name": "Tea", "stock": 10})
            tab = Tab(stage.browser)
            tab.open(origin + PAGE)
            tab.run(f"""import("/client.js").then(({{ Client }}) => {{
                window.client = new Client("{balancer.url}");
                window.products = client.collection("products");
            }})""")
            yield Scene(node, balancer, tab)


def test_a_write_whose_answer_is_lost_succeeds_and_counts_once(scene: Scene) -> None:
    scene.balancer.loses = lambda _: len(scene.balancer.writes) == 1
    for write, stock in WRITES.items():
        for product in scene.node.ask("GET", "/api/products"):
            scene.node.ask("DELETE", f"/api/products/{product['id']}")
        scene.node.ask("PUT", TEA, {"name": "Tea", "stock": 10})
        scene.balancer.writes.clear()
        seen = scene.outcome(write), scene.stock(), [one.is_replayed for one in scene.balancer.writes]
        check(f"{write} counts once", seen == ("done", stock, [False, True]), seen)


def test_a_proxy_that_drops_keys_takes_writes_and_gets_no_repeat(scene: Scene) -> None:
    scene.balancer.hides_keys = True
    assert (scene.outcome(SALE), scene.stock()) == ("done", [("Tea", 9)])
    assert scene.outcome("products.create({}, { idempotencyKey: 'own' })") == [False, None]
    # A broken connection would make the browser itself repeat the write.
    scene.tab.run("""window.realFetch = fetch, window.fetch = (url, options) => realFetch(url, options)
        .then((answer) => (options.method === "PATCH" ? Promise.reject(new TypeError()) : answer))""")
    assert (scene.outcome(SALE), scene.stock()) == ([True, None], [("Tea", 8)])


def test_a_read_takes_the_latest_data(scene: Scene) -> None:
    page = scene.tab.run("products.page({}, { latest: true })")
    assert (len(page["records"]), page["missing"]) == (1, [])


@pytest.mark.parametrize("opener, field, text, stock", [
    ("#page-record-new", "name", "Mate", [("Mate", 0), ("Tea", 10)]), (IDS, "stock", "7", [("Tea", 7)]),
])
def test_a_form_that_is_saved_again_counts_once(
    stage: Stage, opener: str, field: str, text: str, stock: list[tuple[str, int]]
) -> None:
    with declared(stage, COLLECTIONS).running() as node:
        node.ask("PUT", TEA, {"name": "Tea", "stock": 10})
        page = LivePage(stage, node)
        page.run("""window.realFetch = fetch, window.lossCount = 0, window.fetch = async (url, options) => {
            const answer = await realFetch(url, options);
            if (options.method === "GET") return answer;
            lossCount++;
            throw new TypeError();
        }""")
        page.click(opener)
        page.fill("#page-field-name", "Tea")
        page.fill(f"#page-field-{field}", text)
        page.press("Enter")
        page.expect("the form asks for another save", "#page-record-fault", "Save again: it counts only once.")
        glance(page, f"unconfirmed-{field}")
        page.fill(f"#page-field-{field}", "1")
        check("the draft is locked", page.value(f"#page-field-{field}") == text)
        page.press("Enter")
        expect("the second save is lost too", lambda: page.run("lossCount"), 6)
        page.run("window.fetch = realFetch")

        def save() -> list[str]:
            page.run("document.querySelector('dialog[open] .primary')?.click()")
            return page.shown("dialog")

        expect("a later save closes the form", save, [])
        assert stock_of(node) == stock
        page.check_quiet()
