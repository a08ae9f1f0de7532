"""The shared declarations on a node that catches up, has a new database, or has an edit in its own files."""

import json
import subprocess
import sys

import pytest
from harness.clients import Client
from harness.files import prose, query
from harness.importing import has
from harness.live_page import LivePage
from harness.manual import blocks
from harness.network import HostedNode, make_hosts
from harness.nodes import await_settled, eventually, executable, run, start_cluster
from test_apply import (
    ADMIN,
    BUYER,
    CLERK,
    FIRST,
    OWN,
    SECOND,
    TEA,
    apply,
    configure,
    nodes,  # noqa: F401
    operate,
    warnings,
)
from test_init import new_desk
from test_init_clusters import NORTH, OFFICE, SOUTH, Firm
from test_reload import hang_up

NEWER = "A newer file may exist"


def accounts(*readers):
    """In the order of keys, this collection comes before the record of the declarations."""
    return {"accounts": {"fields": {"text": "string"}, "access": {"read": list(readers), "write": ["clerk"]}}}


@pytest.mark.extended
@pytest.mark.isolated("net")
@pytest.mark.parametrize("transport", ["udp", "zmq"])
@pytest.mark.parametrize("past", ["cut off", "switched off", "new"])
def test_a_till_shows_no_later_record_by_a_withdrawn_right(tmp_path, transport, past):
    key = run(executable(), "-keygen").strip()
    office, till = (configure(HostedNode(tmp_path, host, transport, key)) for host in make_hosts("office", "till"))
    with office, till:
        for node in [office, till]:
            node.settings["collections"] = accounts("buyer", "clerk")
            # With `wan`, a till serves during its first sync. With `lan`, a cut is noticed within seconds.
            node.settings["cluster"]["profile"] = "lan" if past == "cut off" else "wan"
        start_cluster([office, till], executable())
        apply(office, accounts("buyer", "clerk"), "--yes")
        await_settled([office, till])
        if past != "cut off":
            till.stop()
        office.machine.filter(f"ip saddr {till.host} drop")
        till.machine.filter(f"ip saddr {office.host} drop")
        if past == "cut off":
            eventually("both are cut off", lambda: all("cut_off" in node.info() for node in [office, till]))
        if past == "new":
            for file in tmp_path.glob("till.db*"):
                file.unlink()
        apply(office, accounts("clerk"), "--yes")
        Client(office, ADMIN).load("accounts", [{"id": f"a{n}", "text": prose(n, 12)} for n in range(2_000)])
        if past == "new":
            till.found_alone()
        if past != "cut off":
            till.start_ready()
        assert Client(till, BUYER).get("/api/accounts").json == []
        run(*office.machine.enter, "tc", *"qdisc add dev eth0 root tbf rate 1mbit burst 4kb latency 200ms".split())
        for node in [office, till]:
            node.machine.filter()

        def is_withdrawn():
            answer = Client(till, BUYER).send("GET /api/accounts?limit=1")
            assert answer.status != 200 or answer.json == []
            return answer.status == 403

        eventually("the right has ended", is_withdrawn, pause=0.005)
        eventually("the till has the records", lambda: till.info().get("record_count", 0) >= 2_000)


def test_a_reinstalled_office_does_not_speak_for_its_cluster(nodes, tmp_path):  # noqa: F811
    office, north = nodes[:2]
    start_cluster([office, north], executable())
    assert NEWER not in apply(office, FIRST, "--yes")
    Client(office, CLERK).expect(201, f"PUT {TEA}?w=all", {"name": "Tea"})
    code = blocks("history.md", "What is new since the last time")[1].replace("localhost:8080", office.url[7:])

    def run_job():
        words = [sys.executable, "-c", code.replace('"latest"}, 100', '"latest"}, 2')]
        done = subprocess.run(words, cwd=tmp_path, env={"API_TOKEN": CLERK}, capture_output=True, timeout=90)
        assert query(tmp_path / "copy.db", "SELECT id FROM products") == ["tea"]
        return done.returncode

    assert run_job() == 0
    for node in [north, office]:
        node.stop()
    office.start_ready()
    assert operate(office, "declare")[1] == "" and NEWER not in apply(office, SECOND)

    office.stop()
    for file in tmp_path.glob("office.db*"):
        file.unlink()
    office.settings["collections"] = FIRST
    office.found_alone()
    for _ in range(2):
        office.start_ready()
        has(operate(office, "declare")[1], NEWER, "unknown members")
        has(apply(office, SECOND), NEWER)
        Client(office, CLERK).send("PUT /api/products/own", {"name": "Own"})
        assert run_job() != 0
        office.stop()

    office.start()
    north.start()
    await_settled([office, north])
    Client(office, CLERK).expect(204, "DELETE /api/products/own")
    assert operate(office, "declare")[1] == "" and run_job() == 0


@pytest.mark.isolated("net")
def test_a_first_apply_works_before_the_shops_exist_and_names_them():
    with new_desk() as desk:
        firm = Firm(desk, [OFFICE, NORTH, SOUTH])
        (desk.folder / "file.yaml").write_text(json.dumps({"collections": OWN}))
        firm.start(OFFICE)
        has(firm.command("apply file.yaml --yes"), f"never had the data of {NORTH}, {SOUTH}.", NEWER, "Applied.")
        firm.stop(OFFICE)
        firm.start(OFFICE)
        has(firm.command("declare 2>&1"), f"never had the data of {NORTH}, {SOUTH}.", "pages")
        for shop in NORTH, SOUTH:
            firm.start(shop)
        firm.command("probe --synced --wait 60")
        assert NEWER not in firm.command("declare 2>&1")
        has(firm.command("declare", SOUTH), "pages")


def test_an_ignored_edit_is_a_failed_reload_until_it_is_applied_or_taken_back(nodes, tmp_path):  # noqa: F811
    node, verdict = nodes[0], tmp_path / "verdict"
    node.environment["AUTO_CLUSTER_SYNC_RELOAD"] = str(verdict)
    start_cluster([node], executable())

    def reload(collections):
        node.settings["collections"] = collections
        eventually("the node has told its last verdict", lambda: verdict.exists() and verdict.read_text())
        verdict.write_text("")
        hang_up(node)
        eventually("the node tells its verdict", verdict.read_text)
        is_good = verdict.read_text() == "reloaded\n"
        assert is_good == ("for a good reload" not in warnings(node))
        assert is_good or "'auto-cluster-sync apply'" in verdict.read_text()
        return is_good

    assert reload(FIRST)
    apply(node, FIRST | {"more": {"fields": {}}}, "--yes")
    assert reload(FIRST)
    assert not reload(SECOND) and not reload(SECOND) and not reload({})
    assert reload(FIRST)
    assert not reload(SECOND)
    Client(node, BUYER).expect(404, f"GET {TEA}")
    apply(node, SECOND, "--yes")
    eventually("the fault has ended", lambda: "for a good reload" not in warnings(node))
    apply(node, FIRST, "--yes")
    assert reload(SECOND)
    assert not reload(FIRST | OWN | {"other": {"fields": {}}})


@pytest.mark.parametrize(
    ("declarations", "right", "wrong"), [("shared", "apply", "SIGHUP"), ("local", "SIGHUP", "apply")]
)
def test_the_advice_for_an_unknown_collection_fits_the_node(nodes, declarations, right, wrong):  # noqa: F811
    node = nodes[0]
    node.settings["cluster"]["declarations"] = declarations
    start_cluster([node], executable())
    has(Client(node).expect(404, "GET /api/missing").json["detail"], "SIGHUP")
    apply(node, FIRST, "--yes")
    answer = Client(node).expect(404, "GET /api/missing").json["detail"]
    for text in [answer, operate(node, "export", "--collection", "missing", status=1)[1]]:
        assert right in text and wrong not in text


@pytest.mark.extended
def test_the_schema_dialog_advises_apply(nodes, stage):  # noqa: F811
    node = nodes[0]
    start_cluster([node], executable())
    apply(node, OWN, "--yes")
    page = LivePage(stage, node, tab="#/pages")
    page.expect("the table is shown", "#page-schema-open", "Schema")
    page.click("#page-schema-open")
    page.expect("the dialog advises apply", "#page-schema", "“apply” that file")
