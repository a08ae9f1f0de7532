"""Real nodes with `cluster.hub`. The first node is the hub, and the next two share a site."""

import base64
import contextlib
import json
import os
import pathlib
import re
from collections.abc import Iterator

import pytest
from harness.hubs import await_attached, is_attached
from harness.nodes import Node, await_equal, await_settled, eventually, executable, run, start_cluster

# The commit of a lone sale writes 27 kB.
MAX_BYTES_FOR_A_SALE = 10_000


@contextlib.contextmanager
def firm(folder: pathlib.Path, count: int, transport: str, profile: str) -> Iterator[list[Node]]:
    """The nodes do not run yet."""
    key = base64.b64encode(os.urandom(32)).decode()
    with contextlib.ExitStack() as stack:
        names = ["office", *(f"till-{number}" for number in range(1, count))]
        nodes = [stack.enter_context(Node(folder, name, transport, key)) for name in names]
        for node in nodes:
            node.settings["cluster"] |= {"hub": "office", "profile": profile}
            node.settings["collections"] = {"sales": {"fields": {"till": "string", "price": "integer"}}}
        for node in nodes[1:3]:
            node.settings["node"]["site"] = "north"
        yield nodes


def sell(till: Node, query: str = "") -> str:
    return "/api/sales/" + till.ask("POST", "/api/sales" + query, {"till": till.name, "price": 250})["id"]


def await_sales(nodes: list[Node], sales: list[str]) -> None:
    ids = {sale.rpartition("/")[2] for sale in sales}
    for node in nodes:
        eventually(f"{node.name} has all sales", lambda node=node: ids <= stored(node), pause=0.2)


def stored(node: Node) -> set[str]:
    return {sale["id"] for sale in node.ask("GET", "/api/sales")}


def hub_warnings(node: Node) -> list[str]:
    return [warning["message"] for warning in node.info()["warnings"] if warning["kind"] == "hub"]


def lose_the_hub_and_get_it_back(nodes: list[Node]) -> None:
    office, *tills = nodes
    await_attached(tills)
    sales = [sell(node) for node in nodes]
    await_sales(nodes, sales)

    sales += [sell(till) for till in tills]
    office.kill()
    sales += [sell(till) for till in tills]
    await_sales(tills, sales)
    eventually("the tills talk directly", lambda: not any(map(is_attached, tills)), pause=0.2)
    sales += [sell(till) for till in tills]
    await_sales(tills, sales)

    office.start()
    sales += [sell(till) for till in tills]
    await_attached(tills)
    sales += [sell(till) for till in tills]
    await_sales(nodes, sales)
    await_settled(nodes)
    assert len(stored(office)) == len(sales)


@pytest.mark.parametrize("transport", ["udp", "zmq"])
def test_tills_sell_while_the_hub_goes_and_returns(tmp_path: pathlib.Path, transport: str) -> None:
    with firm(tmp_path, 4, transport, "lan") as nodes:
        start_cluster(nodes, executable())
        lose_the_hub_and_get_it_back(nodes)
        # The last till is alone at its site.
        assert nodes[1].request("GET", sell(nodes[3], "?w=all"))[0] == 200
        _, headers, content = nodes[3].exchange("POST", "/api/sales", {"price": 1})
        path = "/api/sales/" + json.loads(content)["id"]
        assert nodes[2].exchange("GET", path, None, {"Sync-Token": headers["Sync-Token"]})[0] == 200
        eventually("no node has a warning", lambda: not any(node.info()["warnings"] for node in nodes), pause=0.2)


@pytest.mark.exhaustive
@pytest.mark.parametrize("transport", ["udp", "zmq"])
def test_forty_nodes_sell_while_the_hub_goes_and_returns(tmp_path: pathlib.Path, transport: str) -> None:
    with firm(tmp_path, 40, transport, "wan") as nodes:
        for node in nodes:
            node.settings["cluster"]["seeds"] = [nodes[0].address]
            node.start_ready()
        await_settled(nodes)
        lose_the_hub_and_get_it_back(nodes)


def written_bytes(node: Node) -> int:
    assert node.process
    return int(re.findall(r"^wchar: (\d+)", pathlib.Path(f"/proc/{node.process.pid}/io").read_text(), re.MULTILINE)[0])


@pytest.mark.extended
def test_a_till_stores_the_sales_of_another_site_in_batches(tmp_path: pathlib.Path) -> None:
    with firm(tmp_path, 4, "udp", "wan") as nodes:
        start_cluster(nodes, executable())
        await_attached(nodes[1:])
        await_sales(nodes, [sell(nodes[3])])
        before = written_bytes(nodes[1])
        sales = []
        for _ in range(20):
            sales.append(sell(nodes[3]))
            # Without batches, each sale would be a commit of its own everywhere.
            eventually("the office has the sale", lambda: nodes[0].request("GET", sales[-1])[0] == 200)
        eventually("the till has the last sale", lambda: nodes[1].request("GET", sales[-1])[0] == 200, pause=0.5)
        assert (written_bytes(nodes[1]) - before) / len(sales) < MAX_BYTES_FOR_A_SALE


def test_a_wrong_or_missing_hub_is_a_warning(tmp_path: pathlib.Path) -> None:
    with firm(tmp_path, 3, "udp", "lan") as nodes:
        office, north, south = nodes
        north.settings["cluster"]["hub"] = "ofice"
        del south.settings["cluster"]["hub"]
        start_cluster(nodes, executable())
        assert "names ofice, which is no member" in hub_warnings(north)[0]
        assert "is missing on till-1, till-2" in hub_warnings(office)[0]
        assert hub_warnings(south) == []
        sell(south)
        await_equal(nodes)

        for till in north, south:
            till.stop()
            till.settings["cluster"]["hub"] = "office"
            till.start_ready()
        await_attached([north, south])
        eventually("the warnings end", lambda: not any(map(hub_warnings, nodes)))


def settings_of_the_hub(folder: pathlib.Path) -> dict[str, list[str]]:
    return {
        path.parent.name: re.findall(r'^  (?:site|hub): "(.*)"$', path.read_text(), re.MULTILINE)
        for path in folder.glob("*/config.yaml")
    }


def test_init_names_the_hub_and_the_sites(tmp_path: pathlib.Path) -> None:
    folder = tmp_path / "firm"
    run(executable(), "init", folder, "--hub", "office", "--hosts", "north+annex,south")
    run(executable(), "init", folder, "--hosts", "annex+kiosk,east")
    assert settings_of_the_hub(folder) == {
        "office": ["office"], "south": ["south", "office"], "east": ["east", "office"],
        **{host: ["north", "office"] for host in ["north", "annex", "kiosk"]},
    }
