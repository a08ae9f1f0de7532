"""A till boots an old image of its disk, sells without a link, and goes on selling while it meets the office."""

# ruff: noqa: F811

import concurrent.futures
import itertools
import pathlib
import threading
import time

import pytest
from harness.nodes import eventually
from test_clocks import DAY, EPOCH, HOUR, Machine, Shop, library, settle, shop  # noqa: F401


def boot_image(nodes: list[Machine], deleted: str, in_1970: bool) -> None:
    """The till runs alone on an image of a day ago. Since then, the cluster has collected the deletes of its later
    sale and of the product `deleted`."""
    office, till, *_ = nodes
    office.ask("PUT", "/api/orders/tea", {"sold": 0})
    till.ask("PUT", "/api/products/old", {})
    settle(nodes)
    for node in nodes:
        node.stop()
        node.settings["node"]["database"] |= {"collection_interval": 1, "tombstone_retention": 1}
    image, stopped = till.database.read_bytes(), time.time()
    for node in nodes:
        node.boot(DAY)
    settle(nodes)
    till.ask("PUT", "/api/products/later", {})
    for name in {"later", deleted}:
        till.client.expect(204, f"DELETE /api/products/{name}")
    # The delete counts as late for the nodes that have been off.
    for node in nodes:
        node.set_clock(DAY + HOUR)
    eventually("the deletes are collected", lambda: all(node.rows("acs_tombstones") == 0 for node in nodes))
    for node in nodes:
        node.stop()
    till.database.write_bytes(image)
    till.boot(EPOCH if in_1970 else stopped - time.time())


def sell(till: Machine, name: str) -> None:
    till.ask("PUT", f"/api/products/{name}", {})
    till.ask("PATCH", "/api/orders/tea", {"sold": {"$add": 1}})


def await_sales(office: Machine, count: int, others: int) -> None:
    def has_all() -> bool:
        return (office.rows("products"), office.ask("GET", "/api/orders/tea")["sold"]) == (count + others, count)

    eventually(f"the office has {count} sales", has_all, pause=0.2)


@pytest.mark.extended
@pytest.mark.parametrize(("transport", "in_1970"), [("udp", True), ("zmq", False)])
def test_the_sales_while_the_link_returns_reach_the_office(shop: Shop, transport: str, in_1970: bool) -> None:
    office, till = nodes = shop(2, transport)
    boot_image(nodes, "later", in_1970)
    numbers, is_closed = itertools.count(), threading.Event()

    def keep_selling() -> None:
        while not is_closed.is_set():
            sell(till, f"sale-{next(numbers)}")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        cashiers = [pool.submit(keep_selling) for _ in range(4)]
        try:
            office.start_ready()
            eventually("the office has a sale", lambda: office.rows("products") > 1)
        finally:
            is_closed.set()
    for cashier in cashiers:
        cashier.result()
    await_sales(office, next(numbers), others=1)
    settle(nodes)
    assert till.info()["collection"]["rescued"] == 0


@pytest.mark.extended
def test_the_sales_beside_a_new_till_reach_the_office(shop: Shop, library: pathlib.Path) -> None:
    office, till = nodes = shop(2)
    boot_image(nodes, "later", in_1970=True)
    with Machine(till.log.parent, "new", "udp", library) as new:
        new.settings["cluster"]["seeds"] = [till.address]
        new.boot(EPOCH)
        for number in range(10):
            sell(till, f"sale-{number}")
        await_sales(new, 10, others=1)
        office.start_ready()
        await_sales(office, 10, others=1)
        assert till.info()["collection"]["rescued"] == 0


@pytest.mark.extended
@pytest.mark.parametrize(("count", "transport"), [(2, "udp"), (3, "zmq")])
def test_a_record_that_was_deleted_since_holds_no_sale_back(shop: Shop, count: int, transport: str) -> None:
    office, till, *_ = nodes = shop(count, transport)
    boot_image(nodes, "old", in_1970=True)
    for number in range(10):
        sell(till, f"sale-{number}")
    office.start_ready()
    await_sales(office, 10, others=0)
    assert till.info()["collection"]["rescued"] == 1 and till.rows("products") == 10
