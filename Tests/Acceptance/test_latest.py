"""`Sync-Token: latest`: a read that first fetches what the replicas in reach have stored."""

import contextlib
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.clients import Client
from harness.files import connected, execute, prose
from harness.network import HostedNode, make_hosts
from harness.nodes import PATIENCE_SECONDS, Node, await_settled, eventually, executable, run, start_cluster

LATEST = {"Sync-Token": "latest"}
DECLARATIONS = {
    "collections": {"sales": {"fields": {"item": "string"}, "history": "1d"}},
    "views": {"totals": {"sql": "SELECT 'all' AS id, count(*) AS sold FROM sales"}},
}
WALKS = "acs_replication_started_walks_total"
transports = pytest.mark.parametrize("transport", ["udp", "zmq"])


@contextlib.contextmanager
def running(directory, transport="udp", names=("office", "shop")):
    with contextlib.ExitStack() as ends:
        nodes = [ends.enter_context(Node(directory, f"node-{number}", transport)) for number in range(len(names))]
        for node, name in zip(nodes, names, strict=True):
            node.name = node.settings["node"]["name"] = name
            node.settings.update(DECLARATIONS)
        start_cluster(nodes, executable())
        yield nodes


def latest(node, request, body=None):
    """Follows `Retry-After`, since a busy machine may need over 5 s."""
    end = time.monotonic() + PATIENCE_SECONDS
    while (answer := Client(node).send(request, body, LATEST)).status == 503 and time.monotonic() < end:
        time.sleep(int(answer.headers["Retry-After"]))
    return answer


@transports
def test_each_kind_of_read_shows_what_a_peer_has_stored(tmp_path, transport):
    reads = ["/api/sales/{}", "/api/sales", "/api/_changes?collection=sales", "/api/sales/{}/history"]
    with running(tmp_path, transport) as [office, shop]:
        # A node notices a write by SQL only after a while, so no broadcast has brought these.
        for number, path in enumerate([*reads, "/admin/export/sales"]):
            execute(shop.database, f"INSERT INTO sales (id, item) VALUES ('s{number}', 'tea {number}')")
            answer = latest(office, "GET " + path.format(f"s{number}"))
            assert (answer.status, answer.headers["Sync-Missing"]) == (200, None), answer.text
            assert f"tea {number}" in answer.text
        execute(shop.database, "INSERT INTO sales (id, item) VALUES ('last', 'tea')")
        assert latest(office, "GET /api/totals").json[0]["sold"] == 6
        shop.add("milk")
        assert [todo["todo"] for todo in latest(office, "GET /todos").json] == ["milk"]


def test_a_write_fetches_first_and_gets_an_ordinary_token(tmp_path):
    with running(tmp_path) as [office, shop]:
        execute(shop.database, "INSERT INTO sales (id, item) VALUES ('s', 'tea')")
        answer = latest(office, "PATCH /api/sales/s", {"item": "mate"})
        assert answer.status == 200
        read = Client(shop).expect(200, "GET /api/sales/s", headers={"Sync-Token": answer.headers["Sync-Token"]})
        assert read.json["item"] == "mate"


@transports
@pytest.mark.parametrize("end", [signal.SIGKILL, signal.SIGSTOP, signal.SIGTERM], ids=lambda end: end.name)
def test_a_replica_that_has_just_gone_is_only_named(tmp_path, transport, end):
    with running(tmp_path, transport, ["office", "north", 'south, "100%"']) as [office, north, south]:
        south.process.send_signal(end)
        if end == signal.SIGTERM:
            south.await_end()
        north.ask("PUT", "/api/sales/s", {"item": "tea"})
        for status, request in [
            (200, "GET /api/sales/s"), (404, "GET /api/sales/other"), (200, "GET /events/sales"), (200, "GET /events"),
            (204, "DELETE /api/sales/s"),
        ]:
            answer = Client(office).expect(status, request, headers=LATEST)
            assert answer.headers.get_all("Sync-Missing") == ["south%2C %22100%25%22"], request
        assert "Sync-Missing" not in Client(office).get("/api/sales").headers


@pytest.mark.isolated("net")
def test_a_peer_that_takes_no_connections_is_named_although_it_is_alive(tmp_path):
    key = run(executable(), "-keygen").strip()
    office, shop = (HostedNode(tmp_path, host, "udp", key) for host in make_hosts("office", "shop"))
    with office, shop:
        start_cluster([office, shop], executable())
        shop.machine.filter("tcp dport 7946 drop")
        assert latest(office, "GET /todos").headers["Sync-Missing"] == "shop"
        shop.machine.filter()
        eventually("the shop answers", lambda: "Sync-Missing" not in latest(office, "GET /todos").headers)


@transports
@pytest.mark.isolated("net")
def test_after_an_outage_on_a_slow_link_no_answer_claims_too_much(tmp_path, transport):
    key = run(executable(), "-keygen").strip()
    office, shop = (HostedNode(tmp_path, host, transport, key) for host in make_hosts("office", "shop"))
    with office, shop:
        for node in [office, shop]:
            node.settings.update(DECLARATIONS)
        start_cluster([office, shop], executable())
        office.machine.filter(f"ip saddr {shop.host} drop")
        shop.machine.filter(f"ip saddr {office.host} drop")
        eventually("both are cut off", lambda: all("cut_off" in node.info() for node in [office, shop]))
        for start in range(0, 1_500, 15):
            lines = [{"item": prose(number, 120)} for number in range(start, start + 15)]
            requests = [{"method": "POST", "url": "/api/sales", "body": line} for line in lines]
            shop.ask("POST", "/api/_batch", {"requests": requests})
        run(*shop.machine.enter, "tc", *"qdisc add dev eth0 root tbf rate 1mbit burst 4kb latency 200ms".split())
        for node in [office, shop]:
            node.machine.filter()
        answers = []

        def is_whole():
            answers.append(Client(office).send("GET /api/totals", headers=LATEST))
            return answers[-1].status == 200 and "Sync-Missing" not in answers[-1].headers

        eventually("the office has asked the shop", is_whole, pause=0.02)
        assert answers[-1].json[0]["sold"] == 1_500
        assert {answer.status for answer in answers} == {200, 503}


def test_fetching_that_takes_too_long_gets_503(tmp_path):
    with running(tmp_path) as [office, shop]:
        with connected(office.database) as other:
            other.execute("BEGIN IMMEDIATE")
            shop.ask("PUT", "/api/sales/s", {"item": "tea"})
            answer = Client(office).expect(503, "GET /api/sales", headers=LATEST)
            assert answer.headers["Retry-After"] == "1"
            assert answer.json["detail"] == "this node is still fetching the writes of shop"
        assert latest(office, "GET /api/sales").ids == ["s"]


def test_a_node_that_stands_alone_names_the_replicas_of_its_file(tmp_path):
    def stand_alone(node):
        del node.settings["cluster"], node.settings["node"]["transport"]
        return node.running()

    with stand_alone(Node(tmp_path, "alone")) as alone:
        assert "Sync-Missing" not in Client(alone).expect(200, "GET /todos", headers=LATEST).headers
    with running(tmp_path) as [office, _]:
        office.stop()
        with stand_alone(office):
            assert Client(office).expect(200, "GET /todos", headers=LATEST).headers["Sync-Missing"] == "shop"


def test_a_node_that_has_not_met_its_cluster_says_so(tmp_path):
    node, seed = Node(tmp_path, "till"), Node(tmp_path, "office")
    node.settings["cluster"].update(seeds=[seed.address], join_timeout=1)
    with node.running():
        assert Client(node).expect(200, "GET /todos", headers=LATEST).headers["Sync-Missing"] == "unknown members"


def test_a_loop_of_many_connections_causes_four_reconciliations_a_second(tmp_path):
    with running(tmp_path) as [office, shop], ThreadPoolExecutor(64) as pool:
        office.ask("PUT", "/api/sales/s", {"item": "tea"})
        await_settled([office, shop])
        exchanged = "acs_replication_exchange_bytes_total"
        began, walks, size = time.monotonic(), office.total(WALKS), office.total(exchanged)
        is_over = threading.Event()

        def read():
            statuses = []
            while not is_over.is_set() and len(statuses) < 10_000:
                statuses.append(latest(office, "GET /api/sales/s").status)
            return statuses

        loops = [pool.submit(read) for _ in range(64)]
        try:
            eventually("the burst is used up", lambda: office.total(WALKS) - walks >= 30, pause=0.2)
            Client(office).expect(200, "PUT /api/sales/s?w=all", {"item": "mate"})
        finally:
            is_over.set()
        statuses = [status for loop in loops for status in loop.result()]
        walks, size = office.total(WALKS) - walks, office.total(exchanged) - size
        seconds = time.monotonic() - began
        print(f"{len(statuses)} reads in {seconds:.1f} s: {walks:.0f} reconciliations, {size:.0f} bytes")
        assert set(statuses) == {200} and len(statuses) > 4 * walks
        # Beside the burst of eight, the write may cause two.
        assert walks <= 10 + 4 * seconds


def test_the_description_and_browsers_know_the_headers(tmp_path):
    node, origin = Node(tmp_path, "office"), {"Origin": "https://app.example"}
    node.settings.update(DECLARATIONS)
    node.settings["node"]["http"]["cors"] = {"origins": list(origin.values())}
    with node.running():
        paths = node.ask("GET", "/openapi.json")["paths"]
        for path in ["/todos", "/api/sales", "/api/sales/{id}", "/api/totals", "/api/_changes", "/events/sales"]:
            assert "Sync-Missing" in paths[path]["get"]["responses"]["200"]["headers"], path
        exposed = Client(node).expect(200, "GET /todos", headers=origin).headers["Access-Control-Expose-Headers"]
        assert {"Sync-Missing", "Idempotency-Key", "Idempotent-Replayed"} <= set(exposed.split(", "))
        question = origin | {"Access-Control-Request-Method": "POST"}
        allowed = Client(node).expect(204, "OPTIONS /api/sales", headers=question).headers
        assert {"Sync-Token", "Idempotency-Key"} <= set(allowed["Access-Control-Allow-Headers"].split(", "))


@transports
def test_a_node_that_is_cut_off_or_not_synced_says_so_in_each_answer_about_data(tmp_path, transport):
    requests = [
        ("PUT /api/sales/s", {"item": "tea"}), ("GET /api/sales/s", None), ("GET /api/sales/other", None),
        ("GET /api/sales", None), ("GET /api/totals", None), ("GET /api/_conflicts?collection=sales", None),
        ("GET /todos", None), ("GET /events/sales", None), ("DELETE /api/sales/s", None),
    ]

    def named():
        return {Client(office).send(*request).headers["Sync-Missing"] for request in requests}

    with running(tmp_path, transport, ["office", "north", "south"]) as [office, north, south]:
        assert named() == {None}
        north.stop()
        assert named() == {None}
        south.stop()
        eventually("the office is cut off", lambda: named() == {"north, south"})
        assert "Sync-Missing" not in Client(office).get("/health/live").headers
        office.stop()
        office.start_ready()
        south.start(executable())
        eventually("the office has met south, and is not synced", lambda: named() == {"north"})
        north.start(executable())
        eventually("the office is synced", lambda: named() == {None})
