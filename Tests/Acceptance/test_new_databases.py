"""A node with a new database neither serves nor applies declarations before it has met its cluster."""

import json
import pathlib
import time

import pytest
from harness.clients import Client
from harness.importing import has
from harness.nodes import Node, await_settled, eventually, executable, run, start_cluster
from test_apply import BUYER, CLERK, FIRST, SECOND, TEA, apply, await_followed, in_force, nodes, operate  # noqa: F401
from test_increments import lose_disk, sql
from test_init import new_desk
from test_init_clusters import NORTH, OFFICE, SOUTH, Firm
from test_reload import hang_up

WAY_OUT = "cluster.bootstrap"


def await_waiting(*new: Node) -> None:
    """The log warns once `join_timeout` is over. Then the nodes stay closed for two more heartbeats."""
    for node in new:
        eventually(f"{node.name} warns", lambda node=node: "serves no data until" in node.log.read_text())
    end = time.monotonic() + 2
    while time.monotonic() < end:
        for node in new:
            for path in ["/health/ready", "/api/products"]:
                status, text = node.request("GET", path)
                assert status in [401, 503] and (status == 401 or WAY_OUT in text.decode())
            assert not node.info()["ready"]
        time.sleep(0.1)


def start_anew(node: Node) -> None:
    node.log.write_text("")
    node.start()


def withdraw_the_right_and_stop(members: list[Node], own: dict[str, object]) -> None:
    for node in members:
        node.settings["collections"] = own
    start_cluster(members, executable())
    apply(members[0], SECOND, "--yes")
    await_followed(members, "unit")
    Client(members[0], CLERK).expect(201, f"PUT {TEA}?w=all", {"name": "Tea"})
    for node in members:
        node.stop()


@pytest.mark.parametrize("nodes", ["udp", "zmq"], indirect=True)
def test_two_wiped_nodes_wait_for_the_member_with_the_data(nodes):  # noqa: F811
    office, north, south = nodes
    withdraw_the_right_and_stop(nodes, FIRST)
    for node in [office, north]:
        lose_disk(node)
        start_anew(node)
    await_waiting(office, north)
    has(operate(office, "status")[0], south.address, WAY_OUT)
    has(operate(office, "apply", "-", "--yes", text=json.dumps({"collections": FIRST}), status=1)[1], WAY_OUT)
    south.start()

    def is_withdrawn(node: Node) -> bool:
        status = Client(node, BUYER).send(f"GET {TEA}").status
        assert status in [403, 503]
        return status == 403

    for node in [office, north]:
        eventually("the right stays withdrawn", lambda node=node: is_withdrawn(node), pause=0.002)
        node.await_state("ready")
        Client(node, BUYER).expect(403, f"GET {TEA}")
        assert Client(node, CLERK).get(TEA).json["name"] == "Tea"


def test_neither_a_restart_nor_a_row_ends_the_wait_but_one_member_does(nodes):  # noqa: F811
    office, north, south = nodes
    withdraw_the_right_and_stop(nodes, FIRST)
    for node in [office, south]:
        lose_disk(node)
    start_anew(south)
    office.settings["cluster"]["profile"] = "wan"
    for number in range(2):
        start_anew(office)
        await_waiting(office, south)
        sql(office.database, f"INSERT INTO pages (id) VALUES ('{number}')")
        eventually("the row is taken over", lambda number=number: office.info().get("record_count", 0) > number)
        office.stop()
    office.start()
    north.start()
    office.await_state("ready")
    for node in nodes:
        node.stop()
    office.start_ready()
    Client(office, BUYER).expect(403, f"GET {TEA}")


def test_a_new_cluster_opens_with_its_last_seed_or_by_bootstrap(nodes):  # noqa: F811
    office, north, south = nodes
    for node in nodes:
        node.settings["cluster"]["seeds"] = [seed.address for seed in nodes]
    for node in [office, north]:
        node.start()
    await_waiting(office, north)
    south.start()
    await_settled(nodes)
    for node in nodes:
        node.stop()
    # An empty database is not new once it has met its cluster.
    office.start_ready()
    lose_disk(office)
    office.settings["cluster"]["bootstrap"] = True
    office.start_ready()
    lose_disk(north)
    north.start_ready()


def test_a_node_whose_only_seed_is_its_own_name_founds_a_cluster(nodes):  # noqa: F811
    node = nodes[0]
    node.settings["cluster"]["seeds"] = [node.address.replace("127.0.0.1", "localhost")]
    node.start_ready()
    has(apply(node, FIRST, "--yes"), "Applied.")


def test_a_wiped_node_with_only_todos_serves_them_and_takes_no_declarations(nodes):  # noqa: F811
    office, north, south = nodes
    withdraw_the_right_and_stop(nodes, {})
    for node in [office, north]:
        lose_disk(node)
    for _ in range(2):
        for node in [office, north]:
            node.start_ready()
        office.add("Open at nine")
        for flags in [[], ["--yes"]]:
            errors = operate(office, "apply", "-", *flags, text=json.dumps({"collections": FIRST}), status=1)[1]
            has(errors, "has not met its cluster", WAY_OUT, "Nothing is changed")
        north.kill()
        office.stop()
    office.start_ready()
    office.settings["collections"] = FIRST
    hang_up(office)
    eventually("the reload fails", lambda: "has not met its cluster" in office.log.read_text())
    Client(office, BUYER).expect(404, "GET /api/products")
    south.start()
    eventually("the office follows", lambda: "unit" in in_force(office))


def test_an_unknown_role_is_a_fault_until_shared_declarations_replace_the_file(nodes):  # noqa: F811
    node = nodes[0]
    node.settings["collections"] = FIRST
    start_cluster([node], executable())
    del node.settings["node"]["http"]["roles"]["buyer"]
    file: pathlib.Path = node.log.with_name("next.yaml")
    file.write_text(json.dumps(node.settings))
    run(executable(), "check-config", file, statuses=(2,))
    apply(node, SECOND, "--yes")
    await_followed([node], "unit")
    run(executable(), "check-config", file)
    node.stop()
    node.start_ready()


@pytest.mark.isolated("net")
def test_only_the_first_start_of_the_first_host_serves_alone() -> None:
    with new_desk() as desk:
        firm = Firm(desk, [OFFICE, NORTH, SOUTH])
        desk.type("for file in firm/*/collections.yaml; do echo '  pages: {fields: {}}' >>$file; done")

        def start_waiting(host: str) -> None:
            log = desk.folder / f"firm/{host}/node.log"
            log.unlink(missing_ok=True)
            desk.type(f"firm/{host}/start")
            eventually(f"{host} warns", lambda: "serves no data until" in log.read_text())
            assert not firm.info(host)["ready"]

        start_waiting(NORTH)
        firm.stop(NORTH)
        firm.start(OFFICE)
        firm.stop(OFFICE)
        for host in OFFICE, NORTH:
            firm.start(host)
        desk.stop_all()
        firm.lose_disk(OFFICE)
        start_waiting(OFFICE)
        firm.start(NORTH)
        firm.command("probe --wait 60")
