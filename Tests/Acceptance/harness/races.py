"""Short histories of two nodes that are apart, each with its right end. All run at once, on records of their own."""

import dataclasses

from .apart import apart
from .clients import Client, Record
from .nodes import Node, await_equal, eventually, require

ORDERS = {
    "orders": {
        "fields": {"status": "string", "note": "string", "stock": "counter", "tags": "set"},
        "history": "1d",
        "ttl": "30d",
    }
}
EMPTY: Record = {"status": None, "note": None, "stock": 0, "tags": []}

# The method with its query, the body, and the key if there is one.
Request = tuple[str, Record | None, str | None]
# A record, and its lost values.
End = tuple[Record | None, list[object]]


@dataclasses.dataclass
class Race:
    first: list[Request]
    second: list[Request]
    # What differs from the start; `None`: the record is gone.
    end: Record | None
    lost: list[object] = dataclasses.field(default_factory=list)
    start: Record | None = dataclasses.field(default_factory=lambda: {"status": "new", "stock": 100, "tags": ["a"]})


def patch(key: str | None = None, **body: object) -> Request:
    return "PATCH", body, key


def put(key: str | None = None, **body: object) -> Request:
    return "PUT", body, key


def delete(key: str | None = None) -> Request:
    return "DELETE", None, key


def add(amount: int, key: str | None = None) -> Request:
    return patch(key, stock={"$add": amount})


PAID, REFUNDED, CREATE = patch("k", status="paid"), patch(status="refunded"), put("c", status="new", note="first")
QUEUE = [CREATE, PAID, patch("r", status="refunded")]
RENEWAL = [delete("d"), CREATE, add(5, "k")]
RACES = {
    "both count 90": Race([add(-5), patch(stock=90)], [patch(stock=90)], {"stock": 90}),
    "both count 90, the shop later": Race([patch(stock=90)], [add(-5), patch(stock=90)], {"stock": 90}),
    "both reset": Race([add(30), patch(stock=0)], [patch(stock=0)], {"stock": 0}),
    "a sale after both counts": Race(
        [add(-5), patch(stock=90), add(-1)], [patch(stock=80)], {"stock": 79}, [80, 89]),
    "a refund": Race([PAID, REFUNDED], [PAID], {"status": "refunded"}),
    "a refund by PUT": Race(
        [put("k", status="paid", stock=100), REFUNDED], [put("k", status="paid", stock=100)],
        {"status": "refunded", "tags": []}),
    "a removed element": Race(
        [patch("k", tags={"$add": ["b"]}), patch(tags={"$remove": ["b"]})], [patch("k", tags={"$add": ["b"]})], {}),
    "an added element": Race(
        [patch("k", tags={"$remove": ["a"]}), patch(tags={"$add": ["a"]})], [patch("k", tags={"$remove": ["a"]})], {}),
    "a second count": Race([patch("k", stock=50), patch(stock=70), add(-2)], [patch("k", stock=50)], {"stock": 68}),
    "a new record": Race(
        [delete("d"), put(note="again", stock=7), add(1)], [delete("d")], EMPTY | {"note": "again", "stock": 8}),
    "an empty new record": Race([delete("d"), put()], [delete("d")], EMPTY),
    "a queue": Race(QUEUE, QUEUE, {"status": "refunded", "note": "first"}, start=None),
    "a part of a queue": Race(QUEUE, QUEUE[:2], {"status": "refunded", "note": "first"}, start=None),
    "a queue with a delete": Race(RENEWAL, RENEWAL, EMPTY | {"status": "new", "note": "first", "stock": 5}),
    "its id in new use": Race([CREATE, delete(), put(status="other")], [CREATE], {"status": "other"}, start=None),
    "a PUT after the repeat": Race([CREATE, delete()], [CREATE, put(status="own")], {"status": "own"}, start=None),
    "a PATCH after the repeat": Race([CREATE, delete()], [CREATE, patch(note="late")], None, ["late"], start=None),
    "a true conflict": Race([CREATE, REFUNDED], [CREATE, patch(status="sent")], {"status": "sent", "note": "first"},
                            ["refunded"], start=None),
}
# The second node writes, and then takes a repeat. It has to keep what that replaces, which release 0.8.0 does not.
OWN_WRITES = {
    "a refund before the repeat": Race([PAID], [REFUNDED, PAID], {"status": "refunded"}, ["paid"]),
    "a removal before the repeat": Race(
        [patch("k", tags={"$add": ["b"]})], [patch(tags={"$remove": ["b"]}), patch("k", tags={"$add": ["b"]})], {},
        [["a", "b"]]),
    "an element before the repeat of a whole set": Race(
        [patch("k", tags=["z"])], [patch(tags={"$add": ["other"]}), patch("k", tags=["z"])], {"tags": ["other", "z"]}),
    "a note before the repeat of a PUT that has left it alone": Race(
        [put("k", status="paid", note="old")], [patch(note="late"), put("k", status="paid", note="old")],
        {"status": "paid", "note": "late"}, start={"status": "new", "note": "old"}),
    "a new record before the repeat": Race(
        [delete("d")], [delete(), put(note="again"), delete("d")], EMPTY | {"note": "again"}),
    "new records before and after the repeat": Race(
        [delete("d")], [delete(), put(), add(5), delete("d"), put(), add(7)], EMPTY | {"stock": 12}),
    "another record before the repeat": Race(
        [PAID], [delete(), put(status="other"), PAID], EMPTY | {"status": "paid"}, ["other"]),
    "an edit before the repeated delete": Race([delete("d")], [patch(note="late"), delete("d")], None, ["late"]),
    "a queue in reverse": Race(QUEUE[1:], QUEUE[:0:-1], {"status": "refunded"}),
    "a count and a sale in reverse": Race(
        [patch("k", stock=7_000), add(13, "a")], [add(13, "a"), patch("k", stock=7_000)], {"stock": 7_013}),
}


def path_of(name: str) -> str:
    return "/api/orders/" + "".join(letter if letter.isalnum() else "-" for letter in name)


def play(races: dict[str, Race], first: Node, second: Node, programs: dict[Node, str] | None = None) -> None:
    def send(node: Node) -> None:
        for name, race in races.items():
            for method, body, key in race.first if node is first else race.second:
                headers = {"Idempotency-Key": f"{name} {key}"} if key else {}
                answer = Client(node).send(f"{method} {path_of(name)}", body, headers)
                require(answer.status in (200, 201, 204), f"{name}: {method} {body} got {answer.text}")

    for name, race in races.items():
        if race.start:
            Client(first).expect(201, f"PUT {path_of(name)}", race.start)
    apart((first, send), (second, send), programs=programs)


def ends(name: str, race: Race, node: Node) -> tuple[End, End]:
    """What the node has, and what is right."""
    client, path = Client(node), path_of(name)
    answer = client.send(f"GET {path}")
    shown = {field: answer.json[field] for field in EMPTY} if answer.status == 200 else None
    lost = [one["lost"] for one in client.get(f"/api/_conflicts?collection=orders&id={path.split('/')[-1]}").json]
    return (shown, lost), (race.end if race.end is None else EMPTY | (race.start or {}) | race.end, race.lost)


def await_records(races: dict[str, Race], nodes: list[Node]) -> None:
    """Conflicts do not count here."""
    for name, race in races.items():
        def is_right(name: str = name, race: Race = race) -> bool:
            pairs = [ends(name, race, node) for node in nodes]
            return all(found[0] == right[0] for found, right in pairs)

        eventually(f"the nodes show the right end of: {name}", is_right)
    await_equal(nodes)
