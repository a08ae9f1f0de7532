"""An office and its tills, each process with a wall clock of its own. The machine's clock is the true time."""

import contextlib
import datetime
import json
import pathlib
import struct
import tempfile
import time
from collections.abc import Callable, Iterator

import jwt
import pytest
from harness.clients import Client, Record
from harness.files import query
from harness.nodes import ROOT, Node, await_settled, eventually, executable, run, start_cluster
from harness.provocations import await_shown

MINUTE = 60
HOUR = 3_600
DAY = 86_400
NIGHT = 14 * HOUR
YEAR = 365 * DAY
# The error of a clock that shows the first minutes of 1970.
EPOCH = MINUTE - time.time()
SECRET = "a secret of the login service, of 32 bytes or more"
COLLECTIONS = {
    "notes": {"fields": {"changed": {"type": "timestamp", "auto": "updated"}}},
    "orders": {"fields": {"sold": "counter"}, "ttl": "30d", "history": "7d"},
    "products": {"fields": {"price": "integer"}, "history": "7d"},
    "carts": {"fields": {"item": "string"}, "ttl": "30m"},
    "wages": {"fields": {"amount": "integer"}, "access": {"read": ["authenticated"]}},
}


def seconds(timestamp: str) -> float:
    return datetime.datetime.fromisoformat(timestamp).timestamp()


def timestamp(moment: float) -> str:
    return datetime.datetime.fromtimestamp(moment, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3] + "Z"


class Machine(Node):
    """A node with a false clock. A preloaded library adds the offset in a file to the true time."""

    def __init__(self, directory: pathlib.Path, name: str, transport: str, library: pathlib.Path) -> None:
        super().__init__(directory, name, transport)
        self.client = Client(self)
        self.clock = directory / f"{name}.clock"
        self.clock.write_bytes(bytes(8))
        self.environment = {"LD_PRELOAD": str(library), "CLOCK_OFFSET_FILE": str(self.clock)}
        secret = directory / "secret"
        secret.write_text(SECRET)
        self.settings["node"]["http"] |= {"token": None, "jwt": {"secret_file": str(secret)}}
        self.settings["cluster"]["join_timeout"] = 1
        self.settings["collections"] = COLLECTIONS

    def set_clock(self, error: float) -> None:
        """Writes in place, since a running process has the file mapped."""
        with self.clock.open("r+b") as file:
            file.write(struct.pack("q", round(error * 1_000)))

    def boot(self, error: float) -> None:
        self.set_clock(error)
        self.start_ready()

    def has_time(self, error: float = 0, tolerance: float = 2) -> bool:
        """Whether a new record's `created_at`, id and automatic field are all so far ahead of the true time."""
        before = time.time()
        note = self.ask("POST", "/api/notes", {})
        times = [seconds(note["created_at"]), seconds(note["changed"]), int(note["id"][:13].replace("-", ""), 16) / 1e3]
        return all(before - tolerance <= each - error <= time.time() + tolerance for each in times)

    def await_time(self, error: float = 0) -> None:
        eventually(f"{self.name} has the time with the error {error}", lambda: self.has_time(error), pause=0.2)

    def life(self, path: str) -> float:
        """The true seconds until a record expires; 0: the node does not show it."""
        answer = self.client.send(f"GET {path}")
        return seconds(answer.json["expires_at"]) - time.time() if answer.status == 200 else 0

    def end_a_cart(self) -> None:
        self.client.expect(201, "PUT /api/carts/ended?ttl=1s", {})
        eventually("the cart expires", lambda: not self.life("/api/carts/ended"))

    def admits(self, begin: float, end: float) -> bool:
        """Whether the node takes a JWT that is valid between these seconds from now."""
        now = int(time.time())
        token = jwt.encode({"sub": "ann", "iat": now + begin, "nbf": now + begin, "exp": now + end}, SECRET, "HS256")
        status = Client(self, token).send("GET /api/wages").status
        assert status in (200, 401)
        return status == 200

    def await_status(self, *words: str) -> str:
        eventually(f"{self.name} tells of {words}", lambda: all(each in self.stalls() for each in words), pause=0.1)
        text = run(executable(), "status", "--url", self.url)
        assert all(each in text for each in words) and "No warnings" not in text
        return text

    def await_calm(self) -> None:
        eventually(f"nothing waits on {self.name}", lambda: not self.stalls(), pause=0.1)
        assert "clock" not in self.info() and self.total("acs_trouble|acs_replication_clock_error_seconds") == 0

    def stalls(self) -> str:
        kinds = ["clock", "unconfirmed_time", "member_clock", "sweep", "no_majority"]
        return "\n".join(each["message"] for each in self.info()["warnings"] if each["kind"] in kinds)

    def rows(self, collection: str) -> int:
        return query(self.database, f"SELECT count(*) FROM {collection}")[0]


Shop = Callable[..., list[Machine]]


@pytest.fixture(scope="module")
def library() -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(prefix="acs-clock-") as folder:
        path = pathlib.Path(folder, "clock.so")
        run("cc", "-shared", "-fPIC", "-O1", "-o", path, ROOT / "Tests/ProcessTests/Shims/clock.c", "-ldl")
        yield path


@pytest.fixture
def shop(tmp_path: pathlib.Path, library: pathlib.Path) -> Iterator[Shop]:
    """Starts so many new nodes with one error of their clocks. A single one stands alone."""

    def start(count: int, transport: str = "udp", error: float = 0, backup: Record | None = None) -> list[Machine]:
        names = ["office", "north", "south"][:count]
        nodes = [ends.enter_context(Machine(tmp_path, name, transport, library)) for name in names]
        for node in nodes:
            node.set_clock(error)
            node.settings["node"] |= {"backup": backup} if backup else {}
        if count == 1:
            del nodes[0].settings["cluster"], nodes[0].settings["node"]["transport"]
            nodes[0].start_ready()
            return nodes
        start_cluster(list(nodes), executable())
        for node in nodes:
            eventually("the clocks agree", lambda node=node: "The wall clock agrees" in node.log.read_text())
        return nodes

    with contextlib.ExitStack() as ends:
        yield start


def settle(nodes: list[Machine]) -> None:
    await_settled(list(nodes))


def cases(*all_values: tuple[object, ...]) -> list[object]:
    """Only the first case runs in `make test`."""
    first, *others = all_values
    return [pytest.param(*first), *(pytest.param(*values, marks=pytest.mark.extended) for values in others)]


@pytest.mark.parametrize("end", cases(("kill",), ("stop",)))
def test_a_start_never_goes_back(shop: Shop, end: str) -> None:
    [till] = shop(1)
    till.end_a_cart()
    ended = time.time()
    assert till.has_time()
    getattr(till, end)()
    till.boot(EPOCH)
    assert ended - 1 <= seconds(till.ask("POST", "/api/notes", {})["changed"]) <= time.time() + 2
    assert not till.life("/api/carts/ended")
    assert not till.admits(-101 * DAY, -100 * DAY) and till.admits(0, HOUR)
    till.await_status("this machine's clock", "days behind", "to confirm the time")
    assert till.total("acs_replication_clock_error_seconds") < EPOCH + HOUR
    assert till.info()["clock"]["confirmed"] is False
    assert "wall clock is wrong" in till.log.read_text()
    till.set_clock(0)
    till.await_time()
    till.await_calm()


def test_a_till_that_is_a_minute_slow_takes_a_fresh_jwt(shop: Shop) -> None:
    [till] = shop(1, error=-MINUTE)
    assert till.admits(0, HOUR)
    assert not till.admits(5 * MINUTE, HOUR) and not till.admits(-HOUR, -MINUTE - 2)


def test_a_boot_a_year_ahead_loses_no_order_history_or_backup(shop: Shop, tmp_path: pathlib.Path) -> None:
    folder = tmp_path / "backups"
    [till] = shop(1, backup={"directory": str(folder), "interval": 1, "keep": 1})
    till.ask("PUT", "/api/orders/first", {"sold": 1})
    till.ask("PATCH", "/api/orders/first", {"sold": {"$add": 1}})
    history = till.ask("GET", "/api/orders/first/history")
    eventually("there is a backup", lambda: list(folder.glob("*.db")))
    till.stop()
    old, seen = set(folder.glob("*.db")), set()

    till.boot(YEAR)
    till.await_status("expired records, old history and old backups", "leapt 365 days ahead")
    assert 'acs_trouble{cause="unconfirmed_time"} 1' in till.metrics()
    await_shown(till, ["unconfirmed_time"])
    eventually("new backups rotate", lambda: seen.update(set(folder.glob("*.db")) - old) or len(seen) >= 4)
    till.stop()
    assert max(old).exists() and len(list(folder.glob("*.db"))) <= len(old) + 2

    till.boot(0)
    assert till.has_time() and till.ask("GET", "/api/orders/first")["sold"] == 2
    assert len(history) == 2 and till.ask("GET", "/api/orders/first/history") == history
    till.await_calm()


@pytest.mark.extended
def test_a_member_that_is_a_year_ahead_and_offline_replaces_no_record(shop: Shop, transport: str) -> None:
    office, till = nodes = shop(2, transport)
    till.ask("PUT", "/api/orders/tea", {"sold": 55})
    till.ask("PUT", "/api/products/tea", {"price": 1})
    till.ask("PUT", "/api/products/tea", {"price": 2})
    settle(nodes)
    for node in nodes:
        node.stop()
    till.boot(YEAR)
    till.ask("PATCH", "/api/orders/tea?create=true", {"sold": {"$add": 1}})
    till.await_status("leapt 365 days ahead")
    office.boot(0)
    settle(nodes)
    assert office.has_time() and office.ask("GET", "/api/orders/tea")["sold"] == 56
    office.await_status("the clock of north", "days ahead")
    till.set_clock(0)
    till.await_time()
    assert till.ask("GET", "/api/orders/tea")["sold"] == 56
    assert len(till.ask("GET", "/api/products/tea/history")) == 2


@pytest.mark.parametrize(
    ("transport", "error", "restarts_office"),
    cases(("udp", EPOCH, False), ("zmq", EPOCH, True), ("zmq", -NIGHT, False), ("udp", -NIGHT, True)),
    ids=["udp-1970", "zmq-1970-all", "zmq-night", "udp-night-all"],
)
def test_two_slow_tills_do_not_outvote_the_office(
    shop: Shop, transport: str, error: float, restarts_office: bool
) -> None:
    office, *tills = nodes = shop(3, transport)
    office.end_a_cart()
    for node in nodes if restarts_office else tills:
        node.kill()
    for till in tills:
        till.set_clock(error)
        till.start()
    if restarts_office:
        office.start()
    settle(nodes)
    office.await_status("the clock of north", "the clock of south", "behind")
    assert office.has_time(tolerance=0.1) and not office.life("/api/carts/ended")
    for node in nodes:
        node.await_time()
        node.ask("PUT", f"/api/carts/{node.name}", {})
        # The time of a till may differ from that of the office by 2 s.
        eventually("the cart stays expired", lambda node=node: not node.life("/api/carts/ended"))
        assert not node.admits(-101 * DAY, -100 * DAY) and node.admits(0, HOUR)
    tills[0].await_status("this machine's clock", "behind")
    assert "clock" not in office.info() and "wall clock is wrong" not in office.log.read_text()

    for till in tills:
        till.set_clock(0)
    for node in nodes:
        node.await_calm()
    settle(nodes)
    for node in nodes:
        assert node.has_time()
        assert all(28 * MINUTE < node.life(f"/api/carts/{each.name}") < 31 * MINUTE for each in nodes)


@pytest.mark.extended
def test_tills_that_resume_learn_the_time_from_an_office_that_ran(shop: Shop, transport: str) -> None:
    office, *tills = nodes = shop(3, transport)
    for till in tills:
        till.stop()
    stopped = time.time()
    # Clocks agree within 2 s, so the tills have to be off for longer.
    time.sleep(4)
    for till in tills:
        till.set_clock(stopped - time.time())
        till.start()
    settle(nodes)
    for till in tills:
        till.await_status("this machine's clock", "behind")
        assert till.has_time()
    assert office.has_time(tolerance=0.1)
    eventually("the office sees them agree", lambda: "clock" not in office.info())


@pytest.mark.extended
def test_tills_that_resume_in_the_morning_harm_no_cart(shop: Shop, transport: str) -> None:
    office, *tills = nodes = shop(3, transport, error=-NIGHT)
    office.ask("PUT", "/api/carts/evening", {})
    settle(nodes)
    for node in nodes:
        node.stop()
    office.set_clock(0)
    for node in reversed(nodes):
        node.start()
    settle(nodes)
    office.await_status("the clock of north", "the clock of south", "14 hours behind")
    assert office.has_time() and not office.life("/api/carts/evening")
    for node in nodes:
        node.ask("PUT", f"/api/carts/{node.name}", {})
    settle(nodes)

    for till in tills:
        till.set_clock(0)
    for node in nodes:
        for path in [f"/api/carts/{each.name}" for each in nodes]:
            eventually(f"{path} has its ttl", lambda n=node, p=path: 28 * MINUTE < n.life(p) < 31 * MINUTE)
        node.await_time()
        assert not node.life("/api/carts/evening")


def fill_a_cart(tills: list[Machine]) -> list[int]:
    """The tills take turns at adding six items. Returns the number that each till then shows."""
    for till in tills * 3:
        till.ask("PATCH", "/api/orders/shared?create=true&ttl=30m&w=2", {"sold": {"$add": 1}})
    return [till.ask("GET", "/api/orders/shared")["sold"] for till in tills]


def have_one_time(slow: Machine, late: Machine) -> bool:
    """Whether a note of the slow till is no older than one that the other has written before."""
    first, second = (seconds(till.ask("POST", "/api/notes", {})["changed"]) for till in (late, slow))
    return second >= first - 2


@pytest.mark.parametrize("transport", cases(("udp",), ("zmq",)))
def test_tills_in_1970_that_stopped_an_hour_apart_share_a_cart(shop: Shop, transport: str) -> None:
    office, north, south = nodes = shop(3, transport, error=-NIGHT)
    for node in nodes:
        node.stop()
    south.boot(HOUR - NIGHT)
    south.stop()
    for till in (south, north):
        till.boot(EPOCH)
    eventually("the tills have one time", lambda: have_one_time(north, south), pause=0.2)
    assert fill_a_cart([north, south]) == [6, 6]

    office.boot(0)
    for node in nodes:
        eventually("the cart has its ttl", lambda n=node: 28 * MINUTE < n.life("/api/orders/shared") < 31 * MINUTE)
        assert node.ask("GET", "/api/orders/shared")["sold"] == 6
    assert office.has_time(tolerance=0.1)


@pytest.mark.parametrize(("transport", "south_in_1970"), cases(("udp", False), ("zmq", False), ("udp", True)))
def test_tills_that_resume_an_hour_apart_share_a_cart(shop: Shop, transport: str, south_in_1970: bool) -> None:
    office, north, south = nodes = shop(3, transport, error=-NIGHT)
    for node in nodes:
        node.stop()
    south.boot(HOUR - NIGHT)
    south.stop()
    north.boot(-NIGHT)
    north.ask("PUT", "/api/carts/alone", {})
    south.boot(EPOCH if south_in_1970 else HOUR - NIGHT)
    eventually("the other till shows the cart", lambda: south.life("/api/carts/alone"))
    assert fill_a_cart([south, north]) == [6, 6] and north.has_time(-NIGHT)

    office.boot(0)
    for till in (north, south):
        till.set_clock(0)
    for node in nodes:
        for path in ["/api/orders/shared", "/api/carts/alone"]:
            eventually(f"{path} has its ttl", lambda n=node, p=path: 28 * MINUTE < n.life(p) < 31 * MINUTE)
        assert node.ask("GET", "/api/orders/shared")["sold"] == 6


@pytest.mark.extended
def test_a_till_that_resumes_shares_a_cart_with_an_office_that_was_off(shop: Shop) -> None:
    office, till = nodes = shop(2, error=-NIGHT)
    for node in nodes:
        node.stop()
    office.boot(0)
    till.boot(-NIGHT)
    office.await_status("the clock of north", "14 hours behind")
    assert fill_a_cart(nodes) == [6, 6] and office.has_time()
    assert 28 * MINUTE < office.life("/api/orders/shared") < 31 * MINUTE


@pytest.mark.parametrize(("transport", "error"), cases(("zmq", -NIGHT), ("udp", EPOCH)), ids=["zmq-night", "udp-1970"])
def test_one_slow_till_does_not_turn_the_office_back(shop: Shop, transport: str, error: float) -> None:
    office, till = nodes = shop(2, transport)
    office.ask("PUT", "/api/products/tea", {"price": 5})
    till.stop()
    office.end_a_cart()
    till.boot(error)
    office.await_status("the clock of north")
    assert office.has_time() and not office.life("/api/carts/ended")
    office.client.expect(404, "PATCH /api/carts/ended", {})
    before = timestamp(time.time() - 0.01)
    office.ask("PATCH", "/api/products/tea", {"price": 500})
    till.set_clock(0)
    office.await_calm()
    assert office.ask("POST", "/api/products/tea/undo", {"to": before})["price"] == 5
    settle(nodes)
    assert till.ask("GET", "/api/products/tea")["price"] == 5


@pytest.mark.extended
@pytest.mark.parametrize(("transport", "restarts"), [("udp", True), ("zmq", False)])
def test_a_till_that_is_two_hours_fast_takes_a_jwt_of_an_hour(shop: Shop, transport: str, restarts: bool) -> None:
    office, _, till = shop(3, transport)
    office.ask("PUT", "/api/carts/ann", {})
    if restarts:
        till.stop()
        till.boot(2 * HOUR + 10)
    else:
        till.set_clock(2 * HOUR + 10)
    till.await_status("this machine's clock", "2 hours ahead")
    office.await_status("the clock of south", "2 hours ahead")
    assert till.has_time() and till.admits(0, HOUR)
    eventually("the till shows the cart", lambda: till.life("/api/carts/ann") > 28 * MINUTE)


@pytest.mark.parametrize("boots_in_1970", cases((False,), (True,)))
def test_a_cart_of_a_slow_clock_gets_its_whole_ttl(shop: Shop, boots_in_1970: bool) -> None:
    [till] = shop(1, error=-NIGHT)
    till.stop()
    till.boot(EPOCH if boots_in_1970 else -NIGHT)
    till.ask("PUT", "/api/carts/morning", {})
    till.set_clock(0)
    eventually("the cart has its ttl", lambda: 28 * MINUTE < till.life("/api/carts/morning") < 31 * MINUTE)
    assert till.has_time()


@pytest.mark.parametrize(("count", "transport"), cases((1, "udp"), (2, "zmq")))
def test_a_night_off_does_not_delay_the_sweep(shop: Shop, count: int, transport: str) -> None:
    nodes = shop(count, transport, error=-NIGHT)
    nodes[0].ask("PUT", "/api/carts/evening", {})
    settle(nodes)
    for node in nodes:
        node.stop()
    for node in nodes:
        node.set_clock(0)
        node.start()
    settle(nodes)
    for node in nodes:
        eventually("the cart is swept", lambda node=node: node.rows("carts") == 0)
        node.await_calm()


@pytest.mark.parametrize(("count", "transport"), cases((1, "udp"), (2, "udp"), (3, "zmq")))
def test_restamping_is_the_way_back_from_a_saved_time_that_is_ahead(shop: Shop, count: int, transport: str) -> None:
    nodes = shop(count, transport, error=YEAR)
    # The single node has no row, so only its saved time is ahead.
    assert count == 1 or nodes[0].has_time(YEAR)
    settle(nodes)
    for node in nodes:
        node.stop()
    nodes[0].boot(0)
    nodes[0].await_status("days behind", "auto-cluster-sync clock")
    nodes[0].stop()

    cut = timestamp(time.time() - 2 * DAY)
    for node in nodes:
        assert "The saved time is ahead" in run(executable(), "clock", node.database)
        assert "time       saved as" in run(executable(), "check", node.database)
        run(executable(), "clock", node.database, "--restamp", "--at", cut)
        assert "in the future" not in run(executable(), "check", node.database)
    for node in nodes:
        node.set_clock(0)
        node.start()
    settle(nodes)
    for node in nodes:
        assert node.has_time()
        node.await_calm()


@pytest.mark.extended
@pytest.mark.parametrize(("count", "transport"), [(1, "udp"), (3, "zmq")])
def test_running_nodes_go_back_when_all_their_clocks_are_set(shop: Shop, count: int, transport: str) -> None:
    nodes = shop(count, transport, error=YEAR)
    for node in nodes:
        node.set_clock(0)
    for node in nodes:
        node.await_time()
        node.await_calm()
    nodes[0].stop()
    nodes[0].boot(0)
    assert nodes[0].has_time()


@pytest.mark.extended
@pytest.mark.parametrize("command", ["adopt", "detach"])
def test_a_new_identity_keeps_the_saved_time(shop: Shop, command: str) -> None:
    [till] = shop(1)
    till.stop()
    run(executable(), command, till.database)
    assert json.loads(run(executable(), "check", till.database, "--json"))["saved_time"]
    till.boot(EPOCH)
    assert till.has_time(tolerance=MINUTE * 2)


@pytest.mark.parametrize("transport", cases(("udp",), ("zmq",)))
def test_a_spare_card_in_1970_keeps_its_sales_and_brings_no_delete_back(shop: Shop, transport: str) -> None:
    office, till = nodes = shop(2, transport)
    for node in nodes:
        node.stop()
        node.settings["node"]["database"] |= {"collection_interval": 1, "tombstone_retention": 1}
    # The image is from within an outage, and its original delivers that sale.
    till.boot(0)
    till.ask("PUT", "/api/products/delivered", {})
    till.stop()
    image = till.database.read_bytes()
    for node in nodes:
        node.boot(DAY)
    settle(nodes)
    till.ask("PUT", "/api/products/later", {})
    for name in ["delivered", "later"]:
        till.client.expect(204, f"DELETE /api/products/{name}")
    # The delete counts as late for the office, which has been off.
    for node in nodes:
        node.set_clock(DAY + HOUR)
    eventually("the deletes are collected", lambda: all(node.rows("acs_tombstones") == 0 for node in nodes))
    for node in nodes:
        node.stop()
    till.database.write_bytes(image)
    for start in ["first", "second"]:
        till.boot(EPOCH)
        till.ask("PUT", f"/api/products/{start}", {})
        till.kill()
    office.start_ready()
    till.boot(EPOCH)
    settle(nodes)
    assert sorted(office.client.get("/api/products").ids) == ["first", "second"]
    assert till.info()["collection"]["rescued"] == 1


@pytest.mark.extended
def test_a_spare_card_in_1970_counts_its_sales_after_many_starts_of_its_original(shop: Shop) -> None:
    office, till = nodes = shop(2)
    office.ask("PUT", "/api/orders/tea", {"sold": 0})
    settle(nodes)
    till.stop()
    image = till.database.read_bytes()
    for start in range(12):
        office.set_clock(HOUR * (start + 1))
        till.boot(HOUR * (start + 1))
        till.ask("PATCH", "/api/orders/tea", {"sold": {"$add": 1}})
        settle(nodes)
        till.stop()
    till.start_ready()
    has_sum = "SELECT count(*) FROM acs_records WHERE instr(bytes, CAST('~sold+' AS BLOB))"
    eventually("the oldest shares are added up", lambda: query(office.database, has_sum) == [1])
    for node in nodes:
        node.stop()
    till.database.write_bytes(image)
    for _ in range(2):
        till.boot(EPOCH)
        till.ask("PATCH", "/api/orders/tea", {"sold": {"$add": 100}})
        till.kill()
    office.start_ready()
    till.boot(EPOCH)
    settle(nodes)
    assert [node.ask("GET", "/api/orders/tea")["sold"] for node in nodes] == [212, 212]
