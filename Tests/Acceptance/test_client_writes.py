"""What the JavaScript client's writes mean, against real nodes. The same programs run in Node.js and in Chromium."""

import json
import pathlib
import re
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from harness.browser import Tab
from harness.checks import Stage
from harness.clients import cluster
from harness.nodes import ROOT, Node, run
from harness.walk import declared

pytestmark = pytest.mark.extended

FIELDS = {"name": "string", "serial": "integer", "stock": "counter", "mass": "number", "tree": "json"}
COLLECTIONS = {
    "products": {"fields": FIELDS, "history": "1h"},
    "sales": {"fields": {"product": "string", "count": "integer"}},
    "carts": {"fields": {"note": "string", "items": "counter"}, "ttl": "30m"},
}
LARGE = 1234567890123456789
# A program is the body of an async function. Its result comes back as JSON, with each BigInt as a text.
PROGRAM = """(async () => {{
    const {{ Client, ExactJSON, newIdempotencyKey }} = await import("{module}");
    const client = new Client({urls});
    const products = client.collection("products");
    const failure = (call) => call.then(() => "none", (error) => error.status ?? error.name);
    const result = await (async () => {{ {body} }})();
    return JSON.stringify(result ?? null, (_, value) => (typeof value === "bigint" ? `${{value}}n` : value));
}})()"""
Program = Callable[[str], Any]


def in_node(nodes: list[Node], directory: pathlib.Path) -> Program:
    (directory / "client.mjs").write_bytes(nodes[-1].request("GET", "/client.js")[1])

    def program(body: str) -> Any:
        text = PROGRAM.format(module="./client.mjs", urls=json.dumps([node.url for node in nodes]), body=body)
        (directory / "program.mjs").write_text(f"console.log(await {text}); process.exit();")
        return json.loads(run("node", directory / "program.mjs"))

    return program


def in_chromium(node: Node, stage: Stage) -> Program:
    """The page has another origin than the node's URL."""
    tab = Tab(stage.browser)
    tab.open(f"http://localhost:{node.port}/client.js")
    return lambda body: json.loads(tab.run(PROGRAM.format(module="/client.js", urls=json.dumps(node.url), body=body)))


@pytest.fixture
def node(stage: Stage) -> Iterator[Node]:
    one = declared(stage, COLLECTIONS)
    one.settings["node"]["http"]["cors"] = {"origins": [f"http://localhost:{one.port}"]}
    with one.running():
        yield one


@pytest.fixture(params=["node", "chromium"])
def program(node: Node, stage: Stage, tmp_path: pathlib.Path, request: pytest.FixtureRequest) -> Program:
    return in_node([node], tmp_path) if request.param == "node" else in_chromium(node, stage)


def test_what_json_would_turn_into_null_throws(node: Node, program: Program) -> None:
    before = node.ask("PUT", "/api/products/a", {"name": "a", "serial": 1, "stock": 2, "mass": 3, "tree": [4]})
    failures = program("""
        const failures = new Set();
        for (const value of [NaN, Infinity, -Infinity, new Date(NaN)]) {
            for (const body of [{ serial: value }, { stock: value }, { mass: value }, { tree: [{ deep: value }] }]) {
                failures.add(await failure(products.patch("a", body)));
                failures.add(await failure(products.put("b", body)));
                failures.add(await failure(products.create(body)));
                failures.add(await failure(client.batch([{ method: "PATCH", url: "/api/products/a", body }])));
            }
        }
        return [...failures];
    """)
    assert failures == ["TypeError"] and node.ask("GET", "/api/products") == [before]


def test_each_integer_stays_exact_or_throws(node: Node, program: Program) -> None:
    values = {"serial": LARGE, "stock": -LARGE, "mass": 1e18, "tree": {"ids": [10**30 + 1, 1e20, str(LARGE)]}}
    node.ask("PUT", "/api/products/a", values)
    seen = program("""
        const product = await products.get("a");
        const { serial } = product;
        await products.put("a", { ...product, name: "A" });
        await products.create({ id: "b", serial: serial + 1n });
        const live = (query) => new Promise((resolve) => products.live(query, (list) => {
            if (list.isLive) resolve([...list.records.values()][0].serial);
            if (list.isLive) list.close();
        }));
        const answer = async (path) => (await client.request("GET", path)).value;
        return [
            serial, (await products.list({ serial }))[0].serial, await live({ serial }), await live({ sort: "serial" }),
            (await products.changes()).changes[0].record.serial,
            (await answer("/api/products/a/history"))[0].record.serial,
            (await products.list({ _total: "min:serial" }))[0].min_serial,
            (await products.patch("b", { stock: { $add: serial } })).stock,
            (await client.batch([{ method: "PUT", url: "/api/products/c", body: { tree: serial } }]))[0].body.tree,
            await products.create({ id: "a" }).catch((error) => error.problem.record.serial),
            await failure(products.patch("a", { serial: Number(serial) })),
            await failure(products.list({ serial: Number(serial) })),
            await failure(products.patch("a", { serial: 2n ** 63n })),
        ];""")
    assert seen == [f"{LARGE}n"] * 10 + ["TypeError", "TypeError", 422]
    stored = node.ask("GET", "/api/products/a")
    assert ({name: stored[name] for name in values}, stored["name"]) == (values, "A")
    assert isinstance(stored["tree"]["ids"][1], float)


def test_a_record_that_is_read_edited_and_put_loses_no_sale(node: Node, program: Program) -> None:
    node.ask("PUT", "/api/products/a", {"stock": 100})
    seen = program("""
        const sell = () => products.patch("a", { stock: { $add: -20 } });
        const save = (product, edits) => products.put("a", Object.assign(product, edits))
            .then(({ name, stock }) => [name, stock], (error) => error.status);
        const stale = await products.get("a");
        await sell();
        const seen = [await save({ ...stale }, {}), await save(stale, { name: "A" }), await save(stale, { stock: 90 })];
        const fresh = await products.get("a");
        seen.push(await save(fresh, { stock: 90 }), await save(fresh, { stock: 91 }));
        await sell();
        return [...seen, await save(fresh, { name: "B" })];""")
    assert seen == [428, ["A", 80], 412, ["A", 90], ["A", 91], ["B", 71]]


def test_a_record_with_an_end_is_saved_again_after_other_writes(program: Program) -> None:
    seen = program("""
        const carts = client.collection("carts");
        const minutesLeft = (record) => Math.round((Date.parse(record.expires_at) - Date.now()) / 60_000);
        const cart = await carts.put("a", { items: 1 }, { query: { ttl: "1m" } });
        const save = (edits) => carts.put("a", Object.assign(cart, edits))
            .then((saved) => [saved.note, saved.items, minutesLeft(saved)], (error) => error.status);
        await carts.patch("a", { items: { $add: 1 } });
        const seen = [await save({ note: "A" }), await save({ note: "B" })];
        await carts.patch("a", {}, { query: { ttl: "2h" } });
        return [...seen, await save({ note: "C" }), await save({ expires_at: new Date(Date.now() + 600_000) })];""")
    assert seen == [["A", 2, 30], ["B", 2, 30], ["C", 2, 120], 422]


def test_the_recipe_for_a_pending_sale_sends_no_key_that_may_be_forgotten(node: Node, stage: Stage) -> None:
    blocks = re.findall(r"^```js\n(.*?)^```", (ROOT / "docs/javascript.md").read_text(), re.MULTILINE | re.DOTALL)
    [recipe] = [block.split("\n", 1)[1] for block in blocks if "sendPendingSale" in block]
    node.ask("PUT", "/api/products/chai", {"stock": 100})

    def start(day: int, before: str) -> tuple[int, list[str]]:
        """Opens the till on that day of its clock. Returns the stock, and what the till has stored."""
        stored = in_chromium(node, stage)(f"""
            const {{ now }} = Date;
            Date.now = () => now() + {day} * 86_400_000;
            {before};
            await (async () => {{ {recipe} }})().catch((error) => {{ if (error !== "off") throw error; }});
            return Object.keys(localStorage).map((name) => name.split(" ")[0]);""")
        return node.ask("GET", "/api/products/chai")["stock"], stored

    # The till is switched off before it notes an answer, or before it has reached a node.
    off = "Storage.prototype.removeItem = () => { throw 'off'; }"
    unsent = "client.now = () => Promise.reject('off')"
    assert start(0, off) == (98, ["sale"])
    assert start(3, off) == (98, ["sale"])
    assert start(8, "") == (96, ["unclear"])
    assert start(8, f"localStorage.clear(); {unsent}") == (96, ["sale"])
    assert start(30, "") == (92, [])
    assert in_chromium(node, stage)("return Object.keys(await client.now())") == ["device", "node"]


def test_a_missed_write_concern_and_a_lost_sync_token_throw(tmp_path: pathlib.Path) -> None:
    with cluster(2, {"collections": {"products": {"fields": FIELDS, "write_concern": "all"}}}) as nodes:
        first, second = nodes
        program = in_node(nodes, tmp_path)
        second.kill()
        missed, allowed, token = program("""
            const [error, allowed] = await Promise.all([
                products.create({ id: "a", stock: 1 }).catch((error) => error),
                products.put("b", {}, { allowMissedConcern: true }),
            ]);
            const { status, isWritten, replicas, result } = error;
            return [[status, isWritten, replicas, result?.stock], allowed.id, client.syncToken];""")
        assert (missed, allowed) == ([202, True, 1, 1], "b")
        first.kill()
        second.start_ready()
        assert program(f"""
            client.syncToken = "{token}";
            return [await products.get("a").catch((error) => error.isStale), await failure(products.get("a"))];
        """) == [True, 404]
