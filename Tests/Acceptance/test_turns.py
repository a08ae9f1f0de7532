"""An office, and two shops that alternate. `simulate shops` plays the same for years."""

import contextlib
import json
import pathlib
import time
from collections.abc import Iterator

import pytest
from harness.clients import Client
from harness.files import back_up, query
from harness.nodes import Node, await_equal, await_settled, eventually, executable, run, start_cluster

COLLECTIONS = {
    "products": {"fields": {"sold": "counter"}},
    "floors": {"fields": {"customers": "set"}},
    "sessions": {"fields": {"cart": "string"}, "ttl": "1s"},
}


class Sites:
    def __init__(self, office: Node, shops: list[Node]) -> None:
        self.office = office
        self.shops = shops
        self.sold = 0

    @contextlib.contextmanager
    def turn(self, shop: Node) -> Iterator[Client]:
        """The shop sells as soon as it is ready, and stops once the office has compared itself with it."""
        shop.start_ready()
        till = Client(shop)
        till.expect(200, "PATCH /api/products/tea", {"sold": {"$add": 1}})
        self.sold += 1
        yield till
        await_equal([self.office, shop])
        eventually("the office has compared", lambda: shop.name not in json.dumps(self.office.info().get("waits_for")))
        shop.stop()

    def pass_day(self) -> None:
        for shop in self.shops:
            with self.turn(shop):
                pass

    def size(self, collection: str) -> int:
        """The bytes of the office's encoded records."""
        figures = {}

        def is_current() -> bool:
            figures.update(line.rsplit(" ", 1) for line in self.office.metrics().splitlines() if line)
            return float(figures.get(f"acs_collection_measurement_age_seconds{label}", 1)) == 0

        label = f'{{collection="{collection}"}}'
        eventually(f"{collection} is measured", is_current)
        return int(float(figures[f"acs_collection_bytes{label}"]))


@pytest.fixture
def sites(tmp_path: pathlib.Path, transport: str) -> Iterator[Sites]:
    """All three have stopped, and the office has started alone."""
    with contextlib.ExitStack() as ends:
        nodes = [ends.enter_context(Node(tmp_path, name, transport)) for name in ["office", "north", "south"]]
        for node in nodes:
            node.settings["collections"] = COLLECTIONS
        start_cluster(nodes, executable())
        office, *shops = nodes
        office.ask("PUT", "/api/products/tea", {})
        office.ask("PUT", "/api/floors/all", {})
        await_settled(nodes)
        for node in nodes:
            node.stop()
        office.start_ready()
        assert not office.info()["synced"]
        yield Sites(office, shops)


@pytest.mark.extended
def test_the_office_becomes_synced_and_makes_a_good_backup(sites):
    sites.pass_day()
    assert sites.office.info()["synced"]
    with sites.turn(sites.shops[0]):
        await_equal([sites.office, sites.shops[0]])
        # A doubtful backup has the exit status 3.
        backup = back_up(sites.office)
    assert json.loads(run(executable(), "export", "--from", backup, "--collection", "products"))["sold"] == 3


@pytest.mark.extended
def test_an_office_that_is_off_at_night_sweeps(sites):
    with sites.turn(sites.shops[0]) as till:
        till.expect(201, "PUT /api/sessions/ann", {"cart": "tea"})
    # The record expires after 1 s, and a sweep stays 5 s behind the clocks. Only time passes here.
    time.sleep(6)
    for _ in range(3):
        sites.office.stop()
        sites.office.start_ready()
        sites.pass_day()
    eventually("the session is swept", lambda: query(sites.office.database, "SELECT count(*) FROM sessions") == [0])


@pytest.mark.extended
def test_tombstones_go_although_the_shops_never_run_together(sites):
    def tombstones(node: Node) -> int:
        return query(node.database, "SELECT count(*) FROM acs_tombstones")[0]

    def led_round(shop: Node) -> None:
        """The office restarts before each visit. Only time shows that its round has reached the shop."""
        sites.office.kill()
        sites.office.start_ready()
        with sites.turn(shop):
            time.sleep(3)

    for node in [sites.office, *sites.shops]:
        node.settings["node"]["database"] |= {"tombstone_retention": "1s", "collection_interval": 1}
    with sites.turn(sites.shops[0]) as till:
        # That is more than one proposal can list.
        for first in range(0, 1_500, 100):
            urls = [f"/api/products/old-{number}" for number in range(first, first + 100)]
            creates = [{"method": "PUT", "url": url, "body": {}} for url in urls]
            till.expect(200, "POST /api/_batch", {"requests": creates})
            till.expect(200, "POST /api/_batch", {"requests": [{"method": "DELETE", "url": url} for url in urls]})

    def are_gone() -> bool:
        for shop in sites.shops:
            led_round(shop)
        return not any(map(tombstones, [sites.office, *sites.shops]))

    eventually("the tombstones are gone", are_gone)
    assert Client(sites.office).get("/api/products").ids == ["tea"]
    assert sites.office.ask("GET", "/api/products/tea")["sold"] == sites.sold


@pytest.mark.exhaustive
def test_the_shares_of_daily_starts_do_not_pile_up(sites):
    sites.pass_day()
    first = sites.size("products")
    sites.pass_day()
    growth = sites.size("products") - first
    # Besides its nine latest shares, a shop has two notes, and up to two shares that wait for a sweep.
    for _ in range(14):
        # A sweep stays 5 s behind the clocks. If a day took less, the shares of several days would wait for it.
        time.sleep(6)
        sites.pass_day()
        assert sites.size("products") <= first + 12 * growth
    assert sites.office.ask("GET", "/api/products/tea")["sold"] == sites.sold


@pytest.mark.exhaustive
def test_sessions_and_customers_pass_and_the_size_stays_level(sites):
    def sweeps_in_a_day() -> bool:
        sites.pass_day()
        return query(sites.office.database, "SELECT count(*) FROM sessions") == [len(staying)]

    # A set that is not crowded keeps its removals for the retention, and a week takes only seconds here.
    for node in [sites.office, *sites.shops]:
        node.settings["node"]["database"]["tombstone_retention"] = "1s"
    sites.office.stop()
    sites.office.start_ready()
    staying, sizes = [], []
    for week in range(4):
        for shop in sites.shops:
            customers = [f"{shop.name}-{week}-{number}" for number in range(600)]
            staying.append(customers[0])
            with sites.turn(shop) as till:
                till.expect(200, "PATCH /api/floors/all", {"customers": {"$add": customers}})
                till.expect(200, "PATCH /api/floors/all", {"customers": {"$remove": customers[1:]}})
                till.expect(201, f"PUT /api/sessions/{customers[0]}?ttl=never", {})
                for customer in customers[1:20]:
                    till.expect(201, f"PUT /api/sessions/{customer}", {"cart": "tea " * 75})
        sizes.append(sum(map(sites.size, COLLECTIONS)))
        eventually("the expired sessions are swept", sweeps_in_a_day)
    assert sizes[-1] <= 1.2 * sizes[0]
    assert sites.office.ask("GET", "/api/floors/all")["customers"] == sorted(staying)
    assert sorted(Client(sites.office).get("/api/sessions").ids) == sorted(staying)
    assert sites.office.ask("GET", "/api/products/tea")["sold"] == sites.sold
