"""`apply` stores declarations in the cluster, and nodes follow them without anybody at their hosts."""

import copy
import json
import os
import re
import subprocess

import pytest
from harness import files
from harness.clients import Client, Stream
from harness.importing import command, has
from harness.nodes import (
    PATIENCE_SECONDS,
    Node,
    await_equal,
    await_settled,
    eventually,
    executable,
    run,
    start_cluster,
)
from test_clocks import YEAR, Machine, library  # noqa: F401
from test_creates import collect_delete, switch
from test_reload import hang_up

ADMIN, BUYER, CLERK = (
    "the-token-of-the-operator",
    "the-token-of-the-buyer",
    "the-token-of-the-clerk",
)
OWN = {"pages": {"fields": {"name": "string"}}}
PRODUCTS = {
    "fields": {"name": "string", "price": "integer"},
    "history": "1h",
    "access": {"read": ["buyer", "clerk"], "write": ["buyer", "clerk"]},
}
FIRST = OWN | {"products": PRODUCTS}
# A new field, and a withdrawn right.
SECOND = OWN | {
    "products": PRODUCTS
    | {
        "fields": {"unit": "string"} | PRODUCTS["fields"],
        "access": {"read": ["clerk"], "write": ["clerk"]},
    }
}
TEA = "/api/products/tea"


def configure(node):
    node.settings["collections"] = copy.deepcopy(OWN)
    node.settings["cluster"]["join_timeout"] = 1
    node.settings["node"]["database"] |= {"collection_interval": 1, "tombstone_retention": 1}
    node.settings["node"]["http"] |= {
        "token": None,
        "admin_token": ADMIN,
        "roles": {"buyer": {"token": BUYER}, "clerk": {"token": CLERK}},
    }
    node.log.with_name("admin").write_text(ADMIN)
    return node


@pytest.fixture
def nodes(tmp_path, request):
    transport = getattr(request, "param", "udp")
    with (
        Node(tmp_path, "office", transport) as office,
        Node(tmp_path, "north", transport) as north,
        Node(tmp_path, "south", transport) as south,
    ):
        yield [configure(node) for node in [office, north, south]]


def operate(node, *words, **more):
    return command(node, *words, "--token-file", node.log.with_name("admin"), **more)


def apply(node, collections, *flags):
    return operate(node, "apply", "-", *flags, text=json.dumps({"collections": collections}))[0]


def in_force(node):
    return operate(node, "declare")[0]


def warnings(node):
    return "\n".join(each["message"] for each in node.info()["warnings"])


def await_followed(nodes, text):
    for node in nodes:
        eventually(f"{node.name} has {text}", lambda node=node: text in in_force(node))
    for node in nodes:
        eventually(
            f"{node.name} waits for nobody",
            lambda node=node: "to confirm" not in warnings(node),
        )


@pytest.mark.parametrize("nodes", ["udp", "zmq"], indirect=True)
def test_running_returning_and_new_nodes_follow(nodes):
    office, north, south = nodes
    start_cluster([office, north], executable())
    has(apply(office, FIRST), "products: a new collection", "Nothing is changed yet")
    assert office.request("GET", "/api/products")[0] == 404
    has(apply(office, FIRST, "--yes"), "Applied.")
    await_followed([office, north], "products")
    Client(north, BUYER).expect(201, f"PUT {TEA}?w=all", {"name": "Tea"})
    north.stop()
    has(
        apply(office, SECOND, "--yes"),
        "adds the field unit: string",
        "the right to read",
        "north: out of reach",
    )
    has(
        operate(office, "status")[0],
        "for north to confirm the shared declarations: out of reach",
    )

    north.start()
    north.await_synced()
    Client(north, BUYER).expect(403, f"PATCH {TEA}", {"price": 1})
    await_followed([office, north], "unit")
    Client(north, CLERK).expect(200, f"PATCH {TEA}?w=all", {"unit": "kg"})

    south.settings["cluster"]["seeds"] = [office.address]
    south.start_ready()
    assert Client(south, CLERK).get(TEA).json["unit"] == "kg"
    assert in_force(south) == in_force(office)
    has(
        operate(office, "apply", "-", text=in_force(south))[0],
        "changes no declaration",
    )


def test_a_restart_keeps_the_tables_and_the_history(nodes):
    node = nodes[0]
    start_cluster([node], executable())
    apply(node, FIRST, "--yes")
    clerk = Client(node, CLERK)
    clerk.expect(201, f"PUT {TEA}", {"price": 1})
    clerk.expect(200, f"PATCH {TEA}", {"price": 2})
    versions = clerk.get(f"{TEA}/history").json
    node.kill()
    # These would open the collection, and destroy its history.
    node.settings["collections"]["products"] = {"fields": {"name": "string"}}
    node.start_ready()
    Client(node).expect(401, f"GET {TEA}")
    assert clerk.get(f"{TEA}/history").json == versions

    node.settings["collections"]["more"] = {"fields": {}}
    node.settings["node"]["http"]["roles"].pop("buyer")
    hang_up(node)
    eventually(
        "the token is withdrawn",
        lambda: Client(node, BUYER).send(f"GET {TEA}").status == 401,
    )
    has(node.log.read_text(), "ignores its changed ones")
    assert "more" not in in_force(node)

    node.stop()
    node.settings["cluster"]["declarations"] = "local"
    node.start_ready()
    Client(node).expect(200, f"GET {TEA}")
    has(
        warnings(node),
        "has not followed the shared declarations: cluster.declarations is local",
    )
    # The node's own file would take the history from all nodes that follow.
    has(operate(node, "apply", "-", text=in_force(node))[0], "The history is hidden, and ages out")
    has(apply(node, OWN | {"products": {"fields": {}}}), "read from [buyer, clerk] to every client")


def test_a_withdrawal_ends_a_live_query_and_a_missing_role_admits_nobody(nodes):
    office, north = nodes[:2]
    del north.settings["node"]["http"]["roles"]["clerk"]
    start_cluster([office, north], executable())
    apply(office, FIRST, "--yes")
    await_followed([office, north], "products")
    with Stream(Client(north, BUYER), "/events/products") as stream:
        apply(office, SECOND, "--yes")
        stream.await_end()
    await_followed([office, north], "unit")
    for token, status in [(None, 401), (CLERK, 401), (BUYER, 403)]:
        Client(north, token).expect(status, "GET /api/products")
    has(north.log.read_text(), "That role admits nobody on north")
    for role in ["owner", "authenticated", "team"]:
        has(
            apply(north, {"products": PRODUCTS | {"access": {"read": [role]}}}, "--yes"),
            "admits nobody",
        )
        Client(north).expect(401, "GET /api/products")
        north.ask("GET", "/openapi.json")


BAD_FILES = [
    ("\n", "found none"),
    ("collections:\n", "found none"),
    ("collections: {acs_declarations: {fields: {}}}", "needs this name"),
    ("#" * (1 << 20) + "\ncollections: {}", "1048576"),
]


def test_a_bad_file_changes_nothing(nodes):
    node = nodes[0]
    start_cluster([node], executable())
    before = node.info()["fingerprint"]
    for text, cause in BAD_FILES:
        errors = operate(node, "apply", "-", "--yes", text=text, status=1)[1]
        assert cause in errors and "a-secret" not in errors
    assert node.info()["fingerprint"] == before


def test_only_apply_reaches_the_record(nodes):
    office, north = nodes[:2]
    start_cluster([office, north], executable())
    operate(
        office,
        "apply",
        "-",
        "--yes",
        text="# a-secret-in-a-comment\n" + json.dumps({"collections": FIRST}),
    )
    await_followed([office, north], "products")
    await_equal([office, north])
    before, admin = office.info()["fingerprint"], Client(office, ADMIN)
    for token in [None, CLERK]:
        Client(office, token).expect(401, "PUT /admin/declarations", {"yaml": "collections: {}"})
        Client(office, token).expect(401, "GET /admin/declarations")
    admin.expect(404, "DELETE /api/acs_declarations/cluster")
    admin.expect(404, "POST /admin/import/acs_declarations", {"records": [{"id": "cluster"}]})
    admin.expect(422, "POST /admin/collections/acs_declarations/drop", {})
    assert not files.query(office.database, "SELECT 1 FROM acs_records WHERE instr(bytes, 'a-secret')")
    for statement in [
        "CREATE TABLE acs_declarations (id, part0); INSERT INTO acs_declarations VALUES ('cluster', '')",
        "UPDATE acs_records SET bytes = CAST(replace(bytes, 'buyer', 'admin') AS BLOB)",
        "DELETE FROM acs_records",
    ]:
        office.stop()
        files.execute(office.database, statement)
        office.start()
        await_settled([office, north])
        assert office.info()["fingerprint"] == before and "buyer" in in_force(office)


def test_the_later_of_two_concurrent_files_wins_whole(nodes):
    office, north = nodes[:2]
    start_cluster([office, north], executable())
    apply(office, FIRST, "--yes")
    await_followed([office, north], "products")
    # Its text takes three parts of the record.
    large = {f"c{number}": {"fields": {"text": {"type": "string", "default": "é" * 20_000}}} for number in range(4)}
    for earlier, later, sign in [(large, SECOND, "unit"), (FIRST, large, "c3")]:
        north.stop()
        apply(office, earlier, "--yes")
        switch([office], [north])
        apply(north, later, "--yes")
        expected = in_force(north)
        office.start_ready()
        await_followed([office, north], sign)
        assert in_force(office) == in_force(north) == expected
        for node in [office, north]:
            eventually("the loss shows", lambda node=node: "applied on office" in warnings(node))
            assert re.search(
                "applied on office at .* have lost against those applied on north",
                warnings(node),
            )
        apply(office, later, "--yes")
        eventually("the loss is settled", lambda: "lost" not in warnings(office) + warnings(north))


def test_a_backup_and_a_merged_cluster_bring_their_declarations(nodes):
    office, north, south = nodes
    start_cluster([office], executable())
    start_cluster([north], executable())
    collect_delete(office)
    apply(office, FIRST, "--yes")
    apply(north, SECOND, "--yes")
    north.stop()
    run(executable(), "detach", north.database)
    north.settings["cluster"]["seeds"] = [office.address]
    north.start()
    await_settled([office, north])
    await_followed([office, north], "unit")
    has(warnings(office), "applied on office")

    Client(office, CLERK).expect(201, f"PUT {TEA}", {"unit": "kg"})
    backup = office.log.with_name("backup.db")
    operate(office, "backup", backup)
    run(executable(), "restore", backup, south.database)
    south.settings["cluster"]["seeds"] = [office.address]
    switch([office, north], [south])
    assert Client(south, CLERK).get(TEA).json["unit"] == "kg"
    Client(south, BUYER).expect(403, f"GET {TEA}")


@pytest.mark.parametrize("is_replaced", [False, True])
def test_the_file_of_an_evicted_node_is_merged_or_rescued(nodes, is_replaced):
    office, north = nodes[:2]
    start_cluster([office, north], executable())
    office.ask("PUT", "/api/pages/first?w=all", {})
    office.stop()
    apply(north, FIRST, "--yes")
    switch([north], [office])
    operate(office, "evict", "north")
    collect_delete(office)
    switch([office], [office])
    if is_replaced:
        apply(office, SECOND, "--yes")
    north.start()
    await_settled([office, north])
    assert north.info()["collection"]["rescued"] == is_replaced
    if is_replaced:
        operate(north, "rescued", "restore", "--all", status=1)
    await_followed([office, north], "unit" if is_replaced else "buyer")
    assert in_force(office) == in_force(north)


def test_an_apply_replaces_that_of_a_clock_that_is_ahead(tmp_path, library):  # noqa: F811
    with (
        Machine(tmp_path, "office", "udp", library) as office,
        Machine(tmp_path, "north", "udp", library) as north,
    ):
        start_cluster([configure(office), configure(north)], executable())
        north.stop()
        office.stop()
        north.boot(YEAR)
        apply(north, FIRST, "--yes")
        office.start_ready()
        await_followed([office, north], "products")
        apply(office, SECOND, "--yes")
        await_followed([office, north], "unit")
        assert "lost" not in warnings(office)


@pytest.mark.isolated
@pytest.mark.parametrize("free_kilobytes", [6_000, 700])
def test_a_node_without_room_for_the_table_obeys_the_new_rights(nodes, free_kilobytes):
    office, north = nodes[:2]
    with files.on_disk(north, 200):
        start_cluster([office, north], executable())
        apply(office, FIRST, "--yes")
        Client(office, ADMIN).load(
            "products",
            [{"id": f"p{number}", "name": "x" * 8_000} for number in range(1_000)],
        )
        await_settled([office, north])
        await_followed([office, north], "products")
        # A stop gives the room of the log back.
        switch([north], [north])
        await_settled([office, north])
        filler = files.leave_free(north, free_kilobytes << 10)
        apply(office, SECOND, "--yes")
        eventually(
            "the office knows why",
            lambda: "for north to confirm the shared declarations: no disk" in warnings(office),
        )
        for _ in range(2):
            Client(north, BUYER).expect(403, "GET /api/products/p1")
            assert "unit" not in Client(north, CLERK).get("/api/products?limit=1").json[0]
            assert in_force(north) == in_force(office)
            switch([north], [north])
        filler.unlink()
        await_followed([office, north], "unit")


def test_a_change_says_what_it_does_and_its_advice_works(nodes):
    node = nodes[0]
    old = OWN | {"sales": {"fields": {"size": "integer", "gone": "string"}, "history": "1h"}}
    defaults = {
        "boolean": False,
        "string": "it's",
        "number": 1.5,
        "timestamp": "2026-01-02T03:04:05.000Z",
        "json": [1],
    }
    fields = {f"a_{kind}": {"type": kind, "default": value} for kind, value in defaults.items()}
    new = {
        "sales": {
            "fields": {"size": "string", "shop": "string"} | fields,
        }
    }
    start_cluster([node], executable())
    apply(node, old, "--yes")
    node.ask("PUT", "/api/pages/home", {})
    for name in "abc":
        node.ask("PUT", f"/api/sales/{name}", {"size": 1, "gone": "x"} if name != "c" else {})
    text = apply(node, new)
    has(
        text,
        "changes the field size from integer to string",
        "removes the field gone",
        "pages: removed",
    )
    effects = json.loads(apply(node, new, "--json"))["effects"]
    assert [(each["kind"], each.get("field"), each.get("count")) for each in effects] == [
        ("hides", None, 2),
        ("hides", "gone", 2),
        ("refuses", "gone", 2),
        ("refuses", "size", None),
        *[("mismatch", name, 3) for name in fields],
        ("hides", None, None),
        ("refuses", None, None),
        ("hides", None, 1),
        ("refuses", None, None),
    ]
    apply(node, new, "--yes")
    eventually(
        "the log has each effect",
        lambda: all(each["message"] in node.log.read_text() for each in effects),
    )
    [advice] = {each["advice"].split(": ", 1)[1] for each in [effects[0], *effects[4:9]]}
    operate(node, *advice.split()[1:], "--yes")
    assert node.ask("GET", "/api/sales/a")["size"] == "1"
    record = node.ask("GET", "/api/sales/c")
    assert {kind: record[f"a_{kind}"] for kind in defaults} == defaults


def test_nothing_advises_a_drop_of_what_another_node_may_use(nodes):
    office, north = nodes[:2]
    for node in [office, north]:
        node.settings["cluster"]["declarations"] = "local"
    office.settings["collections"]["suppliers"] = {"fields": {}}
    start_cluster([office, north], executable())
    office.ask("PUT", "/api/suppliers/a?w=all", {})
    for _ in ["the office runs", "the office is not known"]:
        status = command(north, "status")[0]
        assert "suppliers" in status and "drop" not in status
        has(
            operate(north, "drop", "--collection", "suppliers")[0],
            "may still use it: office",
        )
        office.kill()
        switch([north], [north])
    del office.settings["collections"]["suppliers"]
    office.start()
    eventually(
        "the advice comes",
        lambda: "auto-cluster-sync drop" in command(north, "status")[0],
    )
    assert "may still use" not in operate(north, "drop", "--collection", "suppliers")[0]


def test_the_services_reload_ends_with_the_nodes_verdict(nodes, tmp_path):
    node, verdict = nodes[0], tmp_path / "verdict"
    node.settings["cluster"]["declarations"] = "local"
    node.environment["AUTO_CLUSTER_SYNC_RELOAD"] = str(verdict)
    start_cluster([node], executable())

    def reload():
        verdict.write_text("")
        hang_up(node)
        variables = os.environ | node.environment | {"MAINPID": str(node.process.pid)}
        words = [executable(), "check-config", node.configuration]
        done = subprocess.run(
            words,
            env=variables,
            capture_output=True,
            text=True,
            timeout=PATIENCE_SECONDS,
        )
        return done.returncode, done.stderr

    node.settings["collections"]["more"] = {"fields": {}}
    assert reload()[0] == 0
    node.ask("GET", "/api/more")
    (tmp_path / "secret").write_text("a secret of the login service, of 32 bytes or more")
    node.settings["node"]["http"]["jwt"] = {"secret_file": str(tmp_path / "secret")}
    status, errors = reload()
    assert status == 3 and "needs a restart" in errors
