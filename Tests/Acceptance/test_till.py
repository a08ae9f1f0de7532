"""A till in Chromium sells through a balancer, while nodes are killed, frozen and cut off, and answers get lost."""

import collections
import contextlib
import itertools
import pathlib
import signal
from collections.abc import Callable, Iterator

import pytest
from harness.balancer import PAGE, Balancer, Write
from harness.browser import Tab
from harness.checks import Stage, check, expect
from harness.network import HostedNode, make_hosts
from harness.nodes import Node, await_settled, eventually, executable, run, start_cluster

pytestmark = [pytest.mark.extended, pytest.mark.isolated("net")]

SALE_COUNT = 2_000
STRETCH = 100
FIRST_STOCK = 100_000
PRODUCTS = ["tea", "coffee", "cake"]
COLLECTIONS = {
    "products": {"fields": {"stock": {"type": "counter", "minimum": 0}}, "history": "1d"},
    "sales": {"fields": {"number": "integer", "product": "string", "count": "integer"}, "history": "1d"},
}
# Even sales leave the key to the client. Odd ones store their own, so they can outlast a reload.
TILL = """import("/client.js").then(({ Client, newIdempotencyKey }) => {
    const client = new Client(location.origin, { timeout: 5000, allowStale: true });
    async function sell({ number, product, count }) {
        let idempotencyKey = number % 2 ? localStorage[number] ??= newIdempotencyKey() : undefined;
        for (;;) {
            try {
                const [sale] = await client.batch([
                    { method: "POST", url: "/api/sales", body: { number, product, count } },
                    { method: "PATCH", url: `/api/products/${product}`, body: { stock: { $add: -count } } },
                ], { idempotencyKey });
                return sale.body.id;
            } catch (error) {
                if (error.status < 500 || (error.isUnconfirmed && !error.idempotencyKey)) throw error;
                idempotencyKey ??= error.idempotencyKey;
                window.errorCount++;
            }
        }
    }
    window.errorCount = 0;
    window.sellAll = async (sales) => {
        const ids = [];
        for (const sale of sales) ids.push(await sell(sale));
        return ids;
    };
})"""


def sale(number: int) -> dict[str, object]:
    return {"number": number, "product": PRODUCTS[number % 3], "count": 1 + number % 7}


def each(nth: int) -> Callable[[Write], bool]:
    """Chooses the first write, and then every nth."""
    counter = itertools.count()
    return lambda _: next(counter) % nth == 0


class Shop:
    def __init__(self, nodes: list[HostedNode], balancer: Balancer, tab: Tab) -> None:
        self.nodes, self.balancer, self.tab = nodes, balancer, tab
        # What the till was told, by the number of the sale.
        self.ids: list[str] = []
        for domain in ["Network", "Log"]:
            tab.call(f"{domain}.disable")
        tab.open(balancer.url + PAGE)
        tab.run(TILL)

    @contextlib.contextmanager
    def selling(self, count: int = STRETCH) -> Iterator[None]:
        sales = [sale(len(self.ids) + index) for index in range(count)]
        self.tab.run(f"void (window.sold = sellAll({sales}))")
        yield
        self.ids += self.tab.run("sold")

    def sell(self, count: int = STRETCH) -> None:
        with self.selling(count):
            pass

    def repeated(self, first: int) -> list[list[Write]]:
        """For each key that nodes have answered more than once, its writes. They count from the index `first`."""
        by_key = collections.defaultdict(list)
        for write in self.balancer.writes[first:]:
            by_key[write.key].append(write)
        return [writes for writes in by_key.values() if len(writes) > 1]

    def kill(self, victim: Node) -> None:
        """The node dies between its commit and its answer."""
        def dies(write: Write) -> bool:
            if write.node is victim:
                self.balancer.avoided.add(victim)
                victim.kill()
            return write.node is victim

        first = len(self.balancer.writes)
        self.balancer.current, self.balancer.loses = victim, dies
        self.sell()
        check(f"the last sale of {victim.name} is repeated", any(one[0].node is victim for one in self.repeated(first)))
        self.balancer.loses = each(20)
        with self.selling():
            victim.start_ready()
            self.balancer.avoided.clear()

    def freeze(self, victim: Node) -> None:
        """The node gets a sale while it is frozen, and reads it long after the till has repeated it elsewhere."""
        def freezes(node: Node) -> None:
            if node is victim:
                victim.process.send_signal(signal.SIGSTOP)
                self.balancer.avoided.add(victim)
                self.balancer.move_on(victim)

        first = len(self.balancer.writes)
        self.balancer.current, self.balancer.before_write = victim, freezes
        # A sync token could make the node refuse the sale when it wakes.
        await_settled(self.nodes)
        self.sell()
        self.balancer.before_write = lambda _: None
        with self.selling():
            victim.process.send_signal(signal.SIGCONT)
            eventually(f"{victim.name} answers the old sale", lambda: any(
                write.node is victim for writes in self.repeated(first) for write in writes))
            self.balancer.avoided.clear()

    def cut(self, victim: HostedNode) -> None:
        """The balancer reaches both sides. A repeat that crosses the cut first waits in vain for its sync token."""
        await_settled(self.nodes)
        others = [node for node in self.nodes if node is not victim]
        victim.machine.filter(*(f"ip saddr {node.host} drop" for node in others))
        for node in others:
            node.machine.filter(f"ip saddr {victim.host} drop")
        first = len(self.balancer.writes)
        self.balancer.current, self.balancer.loses = victim, each(40)
        self.sell()
        sides = [{write.node is victim for write in writes if not write.is_replayed} for writes in self.repeated(first)]
        check(f"a sale runs on both sides of the cut around {victim.name}", {True, False} in sides, sides)
        self.balancer.loses = each(20)
        with self.selling():
            for node in self.nodes:
                node.machine.filter()

    def reload(self) -> None:
        """The till gets no answer to a sale, and sends it again after a reload."""
        self.sell(1 - len(self.ids) % 2)
        first = len(self.balancer.writes)
        self.balancer.loses = lambda _: True
        self.tab.run(f"errorCount = 0, void sellAll({[sale(len(self.ids))]})")
        expect("the client gives up", lambda: self.tab.run("errorCount > 0"), True)
        eventually("a node knows the repeat", lambda: any(write.is_replayed for write in self.balancer.writes[first:]))
        self.tab.reload()
        self.tab.run(TILL)
        self.balancer.loses = each(20)
        self.sell(1)

    def faults_in_books(self, node: Node) -> list[object]:
        wanted = collections.Counter((id, *sale(number).values()) for number, id in enumerate(self.ids))
        found = collections.Counter(
            (one["id"], one["number"], one["product"], one["count"]) for first in range(0, SALE_COUNT, 250)
            for one in node.ask("GET", f"/api/sales?number:gte={first}&number:lt={first + 250}&limit=1000"))
        stock = dict.fromkeys(PRODUCTS, FIRST_STOCK)
        for _, _, product, count in wanted:
            stock[product] -= count
        return [
            *(("missing", one) for one in wanted - found), *(("surplus", one) for one in found - wanted),
            *(("stock", one, stock[one["id"]]) for one in node.ask("GET", "/api/products")
              if one["stock"] != stock[one["id"]]),
            *(("conflict", one) for one in node.ask("GET", "/api/_conflicts")),
        ]


def test_each_sale_counts_once(tmp_path: pathlib.Path, transport: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("no_proxy", "*")
    with contextlib.ExitStack() as ends:
        key = run(executable(), "-keygen").strip()
        nodes = [ends.enter_context(HostedNode(tmp_path, host, transport, key)) for host in make_hosts("a", "b", "c")]
        for node in nodes:
            node.settings["collections"] = COLLECTIONS
        start_cluster(nodes, executable())
        for product in PRODUCTS:
            nodes[0].ask("PUT", f"/api/products/{product}", {"stock": FIRST_STOCK})
        await_settled(nodes)
        balancer = ends.enter_context(Balancer(nodes, "192.0.2.254").running())
        shop = Shop(nodes, balancer, Tab(ends.enter_context(Stage(None)).browser))
        check("the page has no TLS, and so no randomUUID", shop.tab.run("!crypto.randomUUID"))

        for turn in range(3):
            shop.kill(nodes[turn])
            shop.freeze(nodes[(turn + 1) % 3])
            shop.cut(nodes[(turn + 2) % 3])
        shop.reload()
        shop.sell(SALE_COUNT - len(shop.ids))

        repeated = shop.repeated(0)
        doubled = [writes for writes in repeated if sum(not write.is_replayed for write in writes) > 1]
        print(f"{len(shop.ids)} sales, {len(repeated)} repeated, {len(doubled)} of them run on several nodes")
        check("each sale has one key", len({write.key for write in balancer.writes}) == SALE_COUNT)
        check("the ids of the sales ascend", shop.ids == sorted(set(shop.ids)))
        await_settled(nodes)
        for node in nodes:
            expect(f"stock and books are exact on {node.name}", lambda node=node: shop.faults_in_books(node), [])
        await_settled(nodes)
        faults = [shop.faults_in_books(node) for node in nodes]
        check("and stay so", faults == [[]] * 3, faults)
