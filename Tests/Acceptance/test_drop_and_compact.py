"""`drop` and `compact` refuse while a replica is away. With --force, that replica rescues what it loses."""

import contextlib
import json
import pathlib
from collections.abc import Iterator

import pytest
from harness.clients import Client, cluster
from harness.importing import command, has
from harness.nodes import Node, await_settled, eventually, executable, start_cluster

COLLECTIONS = {"products": {"fields": {"price": "integer", "stock": "counter", "tags": "set"}}, "notes": {"fields": {}}}
TEA: str = "/api/products/tea"
DROP: list[str] = ["drop", "--collection", "products", "--yes"]
COMPACT: list[str] = ["compact", "--collection", "products", "--id", "tea"]


def part(office: Node, depot: Node, *others: Node) -> None:
    """The depot stops with a sale of `tea` that no other node has. It also lacks the office's new price of `mate`."""
    for key in ["mate", "tea"]:
        office.ask("PUT", f"/api/products/{key}?w=all", {"price": 1, "stock": 100})
    for node in [office, *others]:
        node.stop()
    depot.ask("PATCH", TEA, {"stock": {"$add": -5}})
    depot.stop()
    office.start_ready()
    office.ask("PATCH", "/api/products/mate", {"price": 2})


@pytest.fixture
def sites() -> Iterator[list[Node]]:
    with cluster(2, {"collections": COLLECTIONS}) as nodes:
        part(*nodes)
        yield nodes


def rescued(node: Node) -> dict[str, int]:
    return {each["id"]: each["stock"] for each in map(json.loads, command(node, "rescued", "list")[0].splitlines())}


def test_a_refusal_names_the_replica_and_writes_nothing(sites: list[Node]) -> None:
    office, depot = sites
    before = office.info()["fingerprint"]
    for words in [DROP, COMPACT, [*COMPACT, "--yes"]]:
        has(command(office, *words, status=1)[1], "409", depot.name, "--force")
    for route, body in [("drop", {}), ("drop", {"after": ""}), ("drop", {"after": "mate"}), ("compact", {"id": "tea"})]:
        answer = Client(office).expect(409, f"POST /admin/collections/products/{route}", body).json
        assert [loss["cause"] for loss in answer["losses"]] == ["absent_replicas"]
    for words in [DROP[:-1], [*COMPACT, "--dry-run"]]:
        has(command(office, *words)[0], depot.name, "--force")
        result = json.loads(command(office, *words, "--json")[0])
        assert result["not_asked"] == [depot.name] and len(result["losses"]) == 1
    # No record is crowded.
    assert command(office, *COMPACT[:-2]) == ("Compacted 0 records.\n", "")
    Client(office).expect(404, "POST /admin/collections/products/compact", {"id": "none"})
    # Only the depot may have such records, whose history and conflicts would go.
    has(command(office, "drop", "--collection", "notes", "--yes", status=1)[1], depot.name, "--force")
    assert office.info()["fingerprint"] == before


@pytest.mark.parametrize("steps", ["drop", "drop create", "delete drop"])
def test_a_forced_drop_leaves_only_the_unseen_writes(sites: list[Node], steps: str) -> None:
    office, depot = sites
    for step in steps.split():
        if step == "drop":
            has(command(office, *DROP, "--force")[0], depot.name, "rescued")
        else:
            office.ask("PUT" if step == "create" else "DELETE", TEA, {"stock": 7} if step == "create" else None)
    depot.start()
    await_settled(sites)
    command(office, *DROP)
    await_settled(sites)
    assert depot.ask("GET", "/api/products") == depot.ask("GET", "/api/_conflicts") == []
    assert rescued(depot) == {"tea": 95} and rescued(office) == {}
    eventually("status warns", lambda: "1 rescued row" in json.dumps(depot.info()["warnings"]))
    command(depot, "rescued", "restore", "--all")
    await_settled(sites)
    assert office.ask("GET", TEA)["stock"] == 95


def test_a_second_rescue_keeps_the_first_copy(sites: list[Node]) -> None:
    office, depot = sites

    def stocks(*options: str) -> list[int]:
        return [json.loads(line)["stock"] for line in command(depot, "rescued", "list", *options)[0].splitlines()]

    for sale in [-7, -9, None]:
        command(office, *DROP, "--force")
        depot.start()
        await_settled(sites)
        if sale:
            office.ask("PUT", f"{TEA}?w=all", {"stock": 100})
            office.stop()
            depot.ask("PATCH", TEA, {"stock": {"$add": sale}})
            depot.stop()
            office.start_ready()
    assert stocks() == stocks("--collection", "products") == [91, 93, 95]
    assert stocks("--collection", "notes") == stocks("--collection", "product") == []
    has(command(depot, "rescued", "restore", "--all", "--force", status=1)[0], "Restored: 1. Still rescued: 2")
    assert depot.ask("GET", TEA)["stock"] == 91 and stocks() == [93, 95]
    has(command(depot, "rescued", "drop", "tea", "--collection", "products")[0], "Still rescued: 0")


def test_a_mistyped_name_is_no_drop() -> None:
    with cluster(1, {"collections": COLLECTIONS}) as [node]:
        node.ask("PUT", TEA, {})
        for options in [[], ["--yes"], ["--yes"]]:
            errors = command(node, "drop", "--collection", "product", *options, status=1)[1]
            has(errors, "no node declares", "'product'")
        command(node, "drop", "--collection", "notes", "--yes")
        node.stop()
        node.settings["collections"] = {"notes": COLLECTIONS["notes"]}
        node.start_ready()
        for records in ["1 record", "0 records"]:
            has(command(node, *DROP)[0], records)


def test_status_counts_the_conflicts(sites: list[Node]) -> None:
    office, depot = sites
    assert "conflict" not in command(office, "status")[0]
    office.ask("DELETE", TEA)
    depot.start()
    await_settled(sites)
    eventually("the conflict is counted", lambda: office.info().get("conflicts") == 1)
    office.stop()
    office.start_ready()
    eventually("status names it", lambda: "1 conflict " in command(office, "status")[0])
    office.ask("POST", "/api/_conflicts/dismiss", {"collection": "products", "id": "tea", "field": "stock"})
    assert "conflict" not in command(office, "status")[0]


def test_a_forced_compaction_leaves_the_unseen_writes(sites: list[Node]) -> None:
    office, depot = sites
    for key in ["mate", "tea"]:
        command(office, *COMPACT[:-1], key, "--force")
    depot.start()
    await_settled(sites)
    assert depot.ask("GET", TEA)["stock"] == 100 and rescued(depot) == {"tea": 95} and rescued(office) == {}
    has(command(depot, "rescued", "restore", "--all", status=1)[1], "exist already", "--force")
    command(depot, "rescued", "restore", "--all", "--force")
    await_settled(sites)
    assert office.ask("GET", TEA)["stock"] == 95 and rescued(depot) == {}


def test_a_shop_rescues_what_a_drop_at_another_shop_ends(tmp_path: pathlib.Path) -> None:
    with contextlib.ExitStack() as ends:
        nodes = [ends.enter_context(Node(tmp_path, name)) for name in ["office", "north", "south"]]
        office, north, south = nodes
        for node in nodes:
            node.settings["collections"] = COLLECTIONS
            node.settings["cluster"]["hub"] = "office"
        start_cluster(nodes, executable())
        part(office, south, north)
        north.start_ready()
        eventually("the hub is back", lambda: north.ask("GET", "/api/products/mate")["price"] == 2)
        has(command(north, *DROP, status=1)[1], south.name)
        command(north, *DROP, "--force")
        eventually("the hub has the drop", lambda: office.ask("GET", "/api/products") == [])
        south.start()
        await_settled(nodes)
        assert [rescued(node) for node in nodes] == [{}, {}, {"tea": 95}]


def test_a_replica_that_goes_away_between_two_pages_stops_the_command() -> None:
    with cluster(2, {"collections": COLLECTIONS}) as (office, depot):
        client = Client(office)
        client.load("products", [{"id": f"{number:04}", "price": 1} for number in range(3_000)])
        client.expect(201, f"PUT {TEA}", {"tags": [str(number) for number in range(1_100)]})
        page = client.expect(200, "POST /admin/collections/products/drop", {}).json
        depot.stop()
        eventually("the depot is missed", lambda: office.info()["collection"]["held_up_by"])
        before = office.info()["fingerprint"]
        for route in ["drop", "compact"]:
            client.expect(409, f"POST /admin/collections/products/{route}", {"after": page["after"]})
        assert office.info()["fingerprint"] == before
        body = {"after": page["after"], "force": True}
        assert client.expect(200, "POST /admin/collections/products/compact", body).json["ids"] == ["tea"]
        assert client.expect(200, "POST /admin/collections/products/drop", body).json["records"] > 0
