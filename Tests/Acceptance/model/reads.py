"""Steps in which clients read the present."""

import csv
import json

from harness.clients import Record, Stream, same
from harness.nodes import require

from .hosts import ENTRIES, PARTS, PRODUCTS, TARGETS, TRANSFERS, Host
from .records import TEXTS, Key, by_key, collection_of, fields, texts
from .rights import reaches
from .steps import Skipped, Turn, step
from .world import COLLECTIONS, UNEQUAL_COLLECTIONS, patiently, read


def searched(host: Host, collection: str) -> list[str]:
    declared = host.settings["collections"][collection].get("search")
    return declared if isinstance(declared, list) else [*TEXTS, "author", "board", "link", "changed_by"]


def is_found(turn: Turn, record: Record, word: str) -> bool:
    values = [record.get(name) or "" for name in searched(turn.host, turn.collection)]
    return any(word in text for value in values for text in (value if isinstance(value, list) else [value]))


def some_query(turn: Turn) -> tuple[str, dict[Key, Record]]:
    """A condition, and the records that the caller finds by it."""
    query, holds = turn.pick([
        ("author:null=false", lambda record: True),
        ("author=ben", lambda record: record["author"] == "ben"),
        ("hits:gte=40", lambda record: record["hits"] >= 40),
        ("tags:has=a", lambda record: "a" in record["tags"]),
        ("q=1", lambda record: is_found(turn, record, "1")),
        ("q=BEN", lambda record: is_found(turn, record, "ben")),
        ("q=c", lambda record: is_found(turn, record, "c")),
    ])
    # The ideal node lacks `changed_by`, which a search reads too.
    listed = read(turn.host, f"/api/{turn.collection}").json
    writers = {f"{turn.collection}/{one['id']}": one.get("changed_by") for one in listed}
    records = turn.ideal.records(turn.collection, turn.caller)
    return query, {key: one for key, one in records.items() if holds(one | {"changed_by": writers.get(key)})}


def scores(turn: Turn, collection: str) -> dict[str, int]:
    records = turn.ideal.records(collection, turn.caller).values()
    authors = {record["author"] for record in records}
    return {author: sum(record["hits"] for record in records if record["author"] == author) for author in authors}


@step("GET /api/{name}/{id}", weight=2)
def get(turn: Turn) -> None:
    answer = turn.send(f"GET {turn.path}", expect=200 if turn.visible else 404)
    same(fields(answer.json), turn.record, turn.key)
    turn.world.outputs["bodies"].append((turn.key, answer.json, answer.headers["ETag"]))


@step()
def get_with_token(turn: Turn) -> None:
    key, token, write = turn.pick(turn.world.outputs["tokens"])
    turn.aim(key)
    statuses = [410, 422, 200 if turn.visible else 404]
    answer = turn.send(f"GET {turn.path}", None, {"Sync-Token": token}, expect=statuses)
    require(write in turn.ideal.writes[key] or write.before == write.after, f"{key} lacks the write of the token")
    same(fields(answer.json), turn.record, key)


@step("GET /api/{name}")
def list_pages(turn: Turn) -> None:
    """Each page comes from any node of the side that searches the same fields."""
    names = searched(turn.host, turn.collection)
    hosts = [host for host in turn.world.side(turn.host) if searched(host, turn.collection) == names]
    query, expected = some_query(turn)
    path, found = f"/api/{turn.collection}?{query}&sort=hits&limit=2&count=true", []
    while path and len(found) <= len(expected):
        answer = turn.send(f"GET {path}")
        same(int(answer.headers["X-Total-Count"]), len(expected), "the count")
        found += by_key(turn.collection, answer.json).items()
        path, turn.host = answer.next, turn.pick(hosts)
    same(found, sorted(expected.items(), key=lambda item: (item[1]["hits"], item[0])), "the pages")


@step()
def search(turn: Turn) -> None:
    """Looks for a text that the record has, or once had."""
    word = turn.pick(sorted({text for write in turn.ideal.writes[turn.key] for text in texts(write.after)}) or ["t10"])
    word = word[:20]
    records = turn.ideal.records(turn.collection, turn.caller)
    expected = {key: one for key, one in records.items() if is_found(turn, one, word)}
    same(by_key(turn.collection, turn.send(f"GET /api/{turn.collection}?q={word}").json), expected, "the search")


def read_expanded(turn: Turn, is_list: bool, tag: str | None = None, cached: object = None) -> None:
    """The answer may be 304 only if the cached one is still right."""
    target = TARGETS[turn.collection]
    targets, records = (turn.ideal.records(name, turn.caller) for name in [target, turn.collection])
    expected = {
        key: (one, targets.get(f"{target}/{one['link']}")) for key, one in records.items() if is_list or key == turn.key
    }
    path = f"/api/{turn.collection}" if is_list else turn.path
    statuses = [404] if not is_list and not expected else [200, 304] if expected == cached else [200]
    answer = turn.send(f"GET {path}?expand=link", None, {"If-None-Match": tag} if tag else None, expect=statuses)
    if answer.status == 200:
        rows = answer.json if is_list else [answer.json]
        found = {f"{turn.collection}/{row['id']}": (fields(row), fields(row["_expand"]["link"])) for row in rows}
        same(found, expected, "the expanded records")
        turn.world.outputs["expanded"].append((turn.key, turn.caller, is_list, answer.headers["ETag"], found))


@step(weight=2)
def expand(turn: Turn) -> None:
    turn.aim_at(lambda key: (turn.ideal.record(key) or {}).get("link"))
    read_expanded(turn, is_list=turn.one_in(2))


@step()
def revalidate_expanded(turn: Turn) -> None:
    key, caller, *request = turn.pick(turn.world.outputs["expanded"][-2:])
    turn.aim(key)
    turn.caller = turn.pick([caller, turn.caller])
    read_expanded(turn, *request)


@step("GET /api", "GET /api/{view}", "GET /api/{view}/{id}")
def totals(turn: Turn) -> None:
    table = turn.send(f"GET /api/{turn.collection}?group=author&total=sum:hits&format=csv").text.splitlines()
    same({author: int(hits) for author, hits in csv.reader(table[1:])}, scores(turn, turn.collection), "the totals")
    counts = {one["name"]: one["count"] for one in turn.send("GET /api").json if not one.get("view")}
    readable = {name: len(turn.ideal.records(name, turn.caller)) for name in COLLECTIONS}
    readable |= {name: sum(key.startswith(name) for key in turn.ideal.entries) for name in ENTRIES if not turn.owner}
    for name in UNEQUAL_COLLECTIONS:
        records = [record for key, record in turn.ideal.observed.items() if collection_of(key) == name]
        readable[name] = sum(reaches(turn.caller, "read", name, record) for record in records)
    transfers = read(turn.host, f"/api/{TRANSFERS}").json
    readable[TRANSFERS] = sum(reaches(turn.caller, "read", TRANSFERS, record) for record in transfers)
    readable[PRODUCTS] = len(read(turn.host, f"/api/{PRODUCTS}").json)
    same(counts, readable | ({} if turn.owner else {PARTS: 0}), "the counts")
    expected = scores(turn, "sessions")
    same({row["id"]: row["hits"] for row in turn.send("GET /api/scores").json}, expected, "the view")
    row = turn.send("GET /api/scores/ann", expect=200 if "ann" in expected else 404).json
    same(row["hits"], expected["ann"], "the view's row")


@step("GET /events/{name}")
def live_query(turn: Turn) -> None:
    query, expected = some_query(turn)
    path = f"/events/{turn.collection}?{query}&snapshot=true"
    turn.world.tell(f"{turn.host.name} {turn.caller} GET {path}")
    with patiently(lambda: Stream(turn.host.client(turn.caller), path)) as stream:
        snapshot = stream.events[: stream.summary.index("ready")]
    same(by_key(turn.collection, [record for name, record in snapshot if name == "created"]), expected, "the snapshot")


@step(weight=3)
def await_sync_missing(turn: Turn) -> None:
    """A member notices a cut, and its end. From the first to the second, `Turn.send` requires the header."""
    host = turn.host
    if host.is_outside or not (host.is_cut or turn.world.side(host) == turn.world.hosts):
        raise Skipped
    expected = {other.name for other in turn.world.hosts if host.is_cut and other is not host}

    def check() -> None:
        header = read(host, f"/api/{turn.collection}").headers["Sync-Missing"]
        names = {*header.split(", ")} if header else set()
        require(names >= expected if host.is_cut else not names, f"{host.name} sends Sync-Missing: {header}")

    patiently(check)
    host.knows_of_cut = host.is_cut


@step("records get", "records list")
def read_by_command(turn: Turn) -> None:
    query, expected = some_query(turn)
    listed = turn.command("records", "list", turn.collection, query, "--json", caller=turn.caller)
    same(by_key(turn.collection, list(map(json.loads, listed.splitlines()))), expected, "the list")
    refusal = None if turn.visible else ""
    found = turn.command("records", "get", turn.collection, turn.id, "--json", caller=turn.caller, refusal=refusal)
    same(fields(json.loads(found)), turn.visible, turn.key)
