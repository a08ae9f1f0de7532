"""History and conflicts name a node that is no replica any more."""

import pytest
from harness.nodes import executable, run
from test_undo import TEA, bring_back, products, remove_database, write_apart


def origins(node):
    """Those of the present version of tea, and of the conflicts."""
    return [node.ask("GET", f"{TEA}/history")[0]["origin"], *(c["origin"] for c in node.ask("GET", "/api/_conflicts"))]


@pytest.mark.parametrize("end", ["replaced", "evicted", "left"])
def test_all_nodes_keep_the_name_and_a_new_disk_learns_it(end):
    with products(3) as nodes:
        office, other, farm = nodes
        write_apart([farm, office, other], TEA, [{"price": 2}, {"price": 3}])
        bring_back(nodes, *nodes)
        farm.ask("PATCH", f"{TEA}?w=all", {"name": "Green"})
        if end == "left":
            run(executable(), "leave", "--url", farm.url)
            farm.await_end()
        else:
            farm.stop()
        if end == "evicted":
            run(executable(), "evict", farm.name, "--force", "--url", office.url)
        running = nodes if end == "replaced" else [office, other]
        if end != "replaced":
            other.stop()
        remove_database(running[-1])
        bring_back(running, running[-1])
        office.stop()
        bring_back(running, office)
        assert [origins(node) for node in running] == [[farm.name] * 2] * len(running)


def test_a_node_keeps_the_name_of_one_that_it_has_evicted_without_a_proof():
    with products(2) as [office, farm]:
        farm.ask("PATCH", f"{TEA}?w=all", {"price": 2})
        farm.stop()
        office.stop()
        office.start_ready()
        run(executable(), "evict", farm.name, "--force", "--url", office.url)
        office.stop()
        office.start_ready()
        assert origins(office) == [farm.name]


@pytest.mark.parametrize("options", [[], ["--new-cluster"]], ids=["standalone", "new cluster"])
def test_a_restored_node_keeps_its_own_name(options, tmp_path):
    with products(1) as [node]:
        if not options:
            node.stop()
            remove_database(node)
            del node.settings["cluster"]
            for key in ["serf", "transport"]:
                node.settings["node"].pop(key, None)
            node.start_ready()
            node.ask("PUT", TEA, {"price": 1})
        run(executable(), "backup", tmp_path / "copy.db", "--url", node.url)
        node.stop()
        remove_database(node)
        run(executable(), "restore", tmp_path / "copy.db", node.database, *options)
        node.start_ready()
        assert origins(node) == [node.name]
