"""On a sound link, a peer shows a batch whole."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.clients import Client
from harness.files import connected
from harness.nodes import Node, await_settled, executable, start_cluster

COLLECTIONS = {"lines": {"fields": {"text": "string"}}}


def sell(node, basket, line_count):
    lines = [f"/api/lines/{basket}-{line}" for line in range(line_count)]
    requests = [{"method": "PUT", "url": url, "body": {"text": "x" * 100}} for url in lines]
    Client(node).expect(200, "POST /api/_batch", {"requests": requests})


@pytest.mark.parametrize("transport", ["udp", "zmq"])
@pytest.mark.parametrize(("basket_count", "line_count"), [(200, 16), (40, 150)])
def test_a_reader_on_a_peer_never_sees_a_part_of_a_basket(tmp_path, transport, basket_count, line_count):
    with Node(tmp_path, "till", transport) as till, Node(tmp_path, "office", transport) as office:
        for node in [till, office]:
            node.settings["collections"] = COLLECTIONS
        start_cluster([till, office], executable())
        counts = set()
        with ThreadPoolExecutor(4) as pool, connected(office.database, "ro") as reader:
            sales = [pool.submit(sell, till, basket, line_count) for basket in range(basket_count)]
            while not all(sale.done() for sale in sales):
                counts.add(reader.execute("SELECT count(*) FROM lines").fetchone()[0])
            for sale in sales:
                sale.result()
        await_settled([till, office])
        assert office.info()["record_count"] == basket_count * line_count
        assert till.total("acs_replication_sent_changes_total") <= basket_count
        assert len(counts) > 1 and [count for count in counts if count % line_count] == []
