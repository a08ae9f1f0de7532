"""Figures and advice cover records as they cover todos."""

import re

from harness.clients import Client, cluster
from harness.nodes import ROOT, await_settled, eventually, executable, run, start_cluster

PRODUCTS = {"collections": {"products": {"fields": {"stock": "counter", "tags": "set"}}}}


def test_the_rates_and_the_log_count_records():
    def changes(node, kind):
        return sum(node.ask("GET", "/health/rates")[f"{kind}_changes"])

    with cluster(2, PRODUCTS) as [a, b]:
        Client(a).load("products", [{"id": str(number)} for number in range(50)])
        eventually("both nodes show the changes", lambda: changes(a, "local") and changes(b, "remote"))
        assert changes(a, "remote") == changes(b, "local") == 0
        b.stop()
        b.start_ready()
        eventually("the log counts the records", lambda: "store.records=50" in b.log.read_text())


def test_the_advice_for_a_full_roster_keeps_all_data():
    # A roster is full only after 8,192 nodes, so the advice comes from the source.
    source = (ROOT / "Sources/Node/Logging/ReplicationLog.swift").read_text()
    [command] = re.findall(r"too many nodes.*run 'auto-cluster-sync (\w+)' on each database", source)
    with cluster(3, PRODUCTS) as [*nodes, gone]:
        for node in [*nodes, gone]:
            node.add(node.name)
            node.ask("PATCH", "/api/products/tea?create=true", {"stock": {"$add": 1}, "tags": {"$add": [node.name]}})
            await_settled([*nodes, gone])
        products = gone.ask("GET", "/api/products")
        for node in [gone, *nodes]:
            node.stop()
        for node in nodes:
            run(executable(), command, node.database)
            node.settings["node"]["database"] |= {"collection_interval": 1, "tombstone_retention": 1}
        start_cluster(nodes, executable())
        for node in nodes:
            assert node.ask("GET", "/api/products") == products
            assert len(node.ask("GET", "/todos")) == 3
            assert gone.name not in node.info()["collection"]["roster"]
        nodes[0].ask("DELETE", "/api/products/tea")
        eventually("the tombstone is collected", lambda: nodes[0].total("acs_store_tombstones") == 0)


def test_the_dashboard_counts_records_wherever_it_counts_todos():
    lines = [line for line in (ROOT / "deploy/grafana.json").read_text().splitlines() if "acs_store_todos" in line]
    assert lines and all("acs_store_records" in line for line in lines)
