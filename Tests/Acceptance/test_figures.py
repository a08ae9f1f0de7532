"""What `status` and the metrics tell of the sizes and limits of collections."""

from harness.clients import cluster
from harness.nodes import Endpoint, await_equal, await_settled, eventually, executable, run
from harness.ports import free_port

TEA = "/api/products/tea"


def figures(node):
    return node.ask("GET", "/health/info")["collections"][0]


def status(node):
    return run(executable(), "status", "--url", node.url)


def test_a_restarted_peer_shows_a_crowded_record_until_it_is_compacted():
    with cluster(2, {"collections": {"products": {"fields": {"tags": "set"}}}}) as [a, b]:
        assert a.request("PUT", TEA, {})[0] == 201
        a.ask("PATCH", TEA, {"tags": {"$add": [str(number) for number in range(1100)]}})
        await_equal([a, b])
        b.stop()
        b.start()
        await_settled([a, b])
        eventually("the record is found", lambda: figures(b).get("most_entries") == 1100)
        assert "products has 1 record with up to 1100 of 4096 entries" in status(b)
        assert b.total("acs_collection_records") == b.total("acs_collection_crowded_records") == 1
        run(executable(), "compact", "--collection", "products", "--url", a.url)
        eventually("the warning ends", lambda: figures(b)["crowded_records"] == 0)


def test_status_tells_when_the_size_cuts_a_history_short():
    products = {"fields": {"name": "string"}, "history": "7d", "history_size": "1MiB"}
    with cluster(1, {"collections": {"products": products}}) as [node]:
        assert node.request("PUT", TEA, {})[0] == 201
        assert "history_size" not in status(node)
        for number in range(30):
            node.ask("PUT", TEA, {"name": f"{number:050000}"})
        eventually("the history is full", lambda: figures(node).get("history", {}).get("cut_short"))
        assert "raise history_size" in status(node)
        assert node.total("acs_collection_history_cut_short") == 1


def test_a_stranger_sees_no_figures_of_a_collection_with_access():
    products = {"fields": {"name": "string"}, "access": {"write": ["public"]}}
    port = free_port()
    with cluster(1, {"collections": {"products": products}}, lambda _: {"admin": f"127.0.0.1:{port}"}) as [node]:
        assert node.request("PUT", TEA, {})[0] == 201
        probes = Endpoint(port, "probes")
        eventually("the operator sees it", lambda: figures(probes).get("records") == 1)
        assert b'acs_collection_records{collection="products"} 1' in probes.request("GET", "/metrics")[1]
        assert "collections" not in node.ask("GET", "/health/info")
        assert 'collection="products"' not in node.metrics()


def test_init_keeps_few_backups_for_days(tmp_path):
    run(executable(), "init", tmp_path / "shop")
    [config] = tmp_path.rglob("config.yaml")
    assert "interval: 12h\n    keep: 6\n" in config.read_text()
