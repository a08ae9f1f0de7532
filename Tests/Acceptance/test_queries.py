"""Asks three real nodes 300 seeded random searches, totals and queries of views, and compares each answer with one that
this test computes without SQL. Then it changes records and searches again. All of it runs with and without `search`.

The data is a generated music shop in the shape of Chinook. `--seed=N` gives other data and queries.
`--chinook=FOLDER` takes the real ChinookData.json or ChinookData.json.gz.
"""

import collections
import concurrent.futures
import contextlib
import dataclasses
import datetime
import functools
import gzip
import json
import math
import operator
import pathlib
import random
import sqlite3
import time
import unicodedata
import urllib.parse
from collections.abc import Callable
from typing import Any

import pytest
from harness.clients import Client, Record, cluster, same
from harness.nodes import PATIENCE_SECONDS, Failure, Node, await_equal, eventually, require

Tables = dict[str, list[Record]]

QUERY_COUNT = 300
FIELDS: dict[str, dict[str, str]] = {
    "genre": {"Name": "string"},
    "artist": {"Name": "string"},
    "album": {"Title": "string", "ArtistId": "integer"},
    "track": {
        "Name": "string", "AlbumId": "integer", "GenreId": "integer", "Composer": "string", "Milliseconds": "integer",
        "UnitPrice": "number",
    },
    "customer": {
        "FirstName": "string", "LastName": "string", "Company": "string", "Address": "string", "City": "string",
        "Country": "string", "SupportRepId": "integer",
    },
    "invoice": {
        "CustomerId": "integer", "InvoiceDate": "timestamp", "BillingCity": "string", "BillingCountry": "string",
        "Total": "number",
    },
    "invoiceline": {"InvoiceId": "integer", "TrackId": "integer", "UnitPrice": "number", "Quantity": "integer"},
}
# A join of an integer with an id, which is a text, can use only an index on the integer.
INDEXES = {
    "album": [["ArtistId"]], "track": [["GenreId", "Milliseconds"], ["AlbumId"], ["Composer"]],
    "invoice": [["CustomerId"], ["InvoiceDate"]], "invoiceline": [["TrackId"]],
}
# The SQL of each view, and the types of its columns besides `id`.
VIEWS: dict[str, tuple[str, dict[str, str]]] = {
    "revenue": (
        """SELECT g.id, g.Name AS genre, round(sum(l.UnitPrice * l.Quantity), 2) AS amount, count(*) AS lines
           FROM invoiceline l JOIN track t ON t.id = l.TrackId JOIN genre g ON g.id = t.GenreId GROUP BY g.id""",
        {"genre": "string", "amount": "number", "lines": "integer"},
    ),
    "catalogue": (
        """SELECT t.id, t.Name, t.Composer, a.Title, r.Name AS artist, t.Milliseconds / 60000 AS minutes
           FROM track t JOIN album a ON a.id = t.AlbumId JOIN artist r ON r.id = a.ArtistId""",
        {"Name": "string", "Composer": "string", "Title": "string", "artist": "string", "minutes": "integer"},
    ),
    "spending": (
        """SELECT c.id, c.FirstName || ' ' || c.LastName AS name, c.Country, count(i.id) AS invoices,
             round(sum(i.Total), 2) AS spent, max(i.InvoiceDate) AS latest
           FROM customer c LEFT JOIN invoice i ON i.CustomerId = c.id GROUP BY c.id;""",
        {"name": "string", "Country": "string", "invoices": "integer", "spent": "number", "latest": "string"},
    ),
}
TYPES = FIELDS | {name: columns for name, (_, columns) in VIEWS.items()}
WORDS = """Love love LOVER glove night Night's São Paulo sao Straße STRASSE Köhler Ångström Bjørn Łódź Æon cœur Água
    Ελλάδα ΟΔΟΣ Ёлка Москва 東京 100% a_b "live" (remix) Rock&Roll Smith, O'Brien 1979 007 x+y the of
    blue Édith""".split()
# Only changed records have these words.
NEW_WORDS = ["Donaudampfschifffahrtsgesellschaft", "Crème", 'say"when', "東京都庁", "القاهرة", "🎸🎹🎺", "NEAR(a*"]
SEARCHES = [*WORDS, *NEW_WORDS, "a", "ß", "æo", "京", '"', '"""', "cre\u0300me", "of LOVE", "AND", "l_v", "l%e", "lov*"]
COMPARISONS = {"ne": operator.ne, "lt": operator.lt, "lte": operator.le, "gt": operator.gt, "gte": operator.ge}
PERIODS = {"day": 10, "month": 7, "year": 4}
FUNCTIONS: dict[str, Callable[[list[Any]], Any]] = {
    "sum": sum, "avg": lambda values: sum(values) / len(values), "min": min, "max": max,
}


def generated(rng: random.Random) -> Tables:
    """Tables as Chinook's file has them. Some values are missing, and some customers have no invoice."""
    counts = {"genre": 20, "artist": 60, "album": 120, "track": 1_500, "customer": 60, "invoice": 400}
    counts["invoiceline"] = 2_000
    places = [" ".join(rng.sample(WORDS, 2)) for _ in range(12)]

    def value(name: str, kind: str) -> object:
        if name in ["Composer", "Company", "GenreId", "BillingCity", "Total"] and rng.random() < 0.15:
            return "" if kind == "string" and rng.random() < 0.3 else None
        if name.endswith(("City", "Country")):
            return rng.choice(places)
        if name.endswith("Id"):
            return rng.randint(1, counts.get(name[:-2].lower(), 9) - 5)
        if kind == "timestamp":
            return (datetime.datetime(2021, 1, 1) + datetime.timedelta(hours=rng.randrange(20_000))).isoformat()
        if kind == "number":
            return round(0.99 * rng.randint(1, 20 if name == "Total" else 2), 2)
        if kind == "integer":
            return rng.randint(1, 3 if name == "Quantity" else 600_000)
        return " ".join(rng.sample(WORDS, rng.randint(1, 3)))

    return {
        table: [
            {"id": number} | {name: value(name, kind) for name, kind in fields.items()}
            for number in range(1, counts[table] + 1)
        ]
        for table, fields in FIELDS.items()
    }


def chinook(folder: pathlib.Path) -> Tables:
    plain = folder / "ChinookData.json"
    data = plain.read_bytes() if plain.exists() else gzip.decompress((folder / "ChinookData.json.gz").read_bytes())
    tables = json.loads(data).items()
    return {name.lower(): [row | {"id": row.get(f"{name}Id")} for row in rows] for name, rows in tables}


def records(tables: Tables) -> Tables:
    """The rows as a node shows them."""
    return {
        table: [
            {"id": str(row["id"]), "created_at": "2026-01-02T03:04:05.678Z"}
            | {name: row[name] + ".000Z" if kind == "timestamp" else row[name] for name, kind in fields.items()}
            for row in tables[table]
        ]
        for table, fields in FIELDS.items()
    }


def views(tables: Tables) -> Tables:
    by_id = {table: {int(row["id"]): row for row in rows} for table, rows in tables.items()}
    sales, bills = collections.defaultdict(list), collections.defaultdict(list)
    for line in tables["invoiceline"]:
        sales[by_id["track"][line["TrackId"]]["GenreId"]].append(line["UnitPrice"] * line["Quantity"])
    for invoice in tables["invoice"]:
        bills[invoice["CustomerId"]].append(invoice)
    found: Tables = {name: [] for name in VIEWS}
    for key, genre in by_id["genre"].items():
        if amounts := sales[key]:
            row = {"id": genre["id"], "genre": genre["Name"], "amount": round(sum(amounts), 2), "lines": len(amounts)}
            found["revenue"].append(row)
    for track in tables["track"]:
        album = by_id["album"][track["AlbumId"]]
        found["catalogue"].append({
            "id": track["id"], "Name": track["Name"], "Composer": track["Composer"], "Title": album["Title"],
            "artist": by_id["artist"][album["ArtistId"]]["Name"], "minutes": track["Milliseconds"] // 60_000,
        })
    for key, customer in by_id["customer"].items():
        spent = aggregate("sum:Total", bills[key])
        found["spending"].append({
            "id": customer["id"], "name": f"{customer['FirstName']} {customer['LastName']}",
            "Country": customer["Country"], "invoices": len(bills[key]), "spent": spent and round(spent, 2),
            "latest": aggregate("max:InvoiceDate", bills[key]),
        })
    return found


@functools.cache
def fold(text: str) -> str:
    letters = "".join(letter for letter in unicodedata.normalize("NFD", text) if not unicodedata.combining(letter))
    return letters.casefold().translate({ord("ø"): "o", ord("ł"): "l", ord("æ"): "ae", ord("œ"): "oe"})


def meets(value: Any, operation: str, given: list[Any]) -> bool:
    if operation == "null":
        return given == [json.dumps(value is None)]
    if value is None:
        return False
    if operation in COMPARISONS:
        return bool(COMPARISONS[operation](value, given[0]))
    if operation in ["contains", "starts_with"]:
        return bool(given[0] in value if operation == "contains" else value.startswith(given[0]))
    return value in given


def aggregate(total: str, rows: list[Record]) -> Any:
    function, _, name = total.partition(":")
    values = [row[name] for row in rows if row[name] is not None] if name else rows
    return len(values) if function == "count" else FUNCTIONS[function](values) if values else None


@dataclasses.dataclass
class Query:
    source: str
    conditions: list[tuple[str, str, list[Any]]] = dataclasses.field(default_factory=list)
    words: list[str] = dataclasses.field(default_factory=list)
    groups: list[str] = dataclasses.field(default_factory=list)
    totals: list[str] = dataclasses.field(default_factory=list)
    order: list[str] = dataclasses.field(default_factory=list)
    fields: list[str] = dataclasses.field(default_factory=list)

    def parameters(self) -> list[tuple[str, object]]:
        found: list[tuple[str, object]] = []
        for name, operation, given in self.conditions:
            values = [",".join(map(str, given))] if operation == "in" else given
            found += [(f"{name}:{operation}" if operation else name, value) for value in values]
        lists = {"group": self.groups, "total": self.totals, "sort": self.order, "fields": self.fields}
        found += [(name, ",".join(items)) for name, items in lists.items() if items]
        return [*found, ("q", " ".join(self.words))] if self.words else found

    def result(self, rows: list[Record]) -> list[Record]:
        for name, operation, given in self.conditions:
            rows = [row for row in rows if meets(row[name], operation, given)]
        texts = [name for name, kind in TYPES[self.source].items() if kind == "string"]
        trimmed = [word for word in (fold(word).strip("\"'.,:;!?") for word in self.words) if word]
        for word in trimmed or self.words:
            rows = [row for row in rows if any(word in fold(row[name] or "") for name in texts)]
        keys = ["id"]
        if self.groups or self.totals:
            keys, rows = [group.partition(":")[0] for group in self.groups], self.grouped(rows)
        for key in reversed(self.order + keys):
            name = key.lstrip("-")
            rows = sorted(rows, key=lambda row: (row[name] is not None, row[name]), reverse=key[0] == "-")
        return [{name: row[name] for name in ["id", *self.fields]} for row in rows] if self.fields else rows

    def grouped(self, rows: list[Record]) -> list[Record]:
        terms = [group.partition(":")[::2] for group in self.groups]
        members: dict[tuple[tuple[str, Any], ...], list[Record]] = {} if terms else {(): []}
        for row in rows:
            key = tuple((name, row[name][: PERIODS[period]] if period else row[name]) for name, period in terms)
            members.setdefault(key, []).append(row)
        return [
            dict(key) | {total.replace(":", "_"): aggregate(total, each) for total in self.totals or ["count"]}
            for key, each in members.items()
        ]


def random_query(kind: str, tables: Tables, rng: random.Random) -> Query:
    """Its words and values come from one row, so that most queries have a result."""
    query = Query(rng.choice(list(VIEWS) if kind == "view" else ["track", "track", "customer", "invoice", "album"]))
    types, rows = TYPES[query.source], tables[query.source]
    names, model = list(types), rng.choice(rows)
    for name in rng.sample(names, rng.choice([0, 0, 1, 1, 2])):
        query.conditions.append((name, *random_condition(model[name], types[name], [row[name] for row in rows], rng)))
    if kind == "search" or rng.random() < 0.25:
        words = " ".join(model[name] or "" for name in names if types[name] == "string").split()
        for word in rng.sample(words, min(len(words), rng.choice([1, 1, 2, 3]))):
            start = rng.choice([0, rng.randrange(len(word))])
            part = word[start : start + rng.randint(2, 9)]
            query.words.append(rng.choice([part, part.upper(), fold(part)]))
    sortable = [*names, "id"]
    if kind == "totals" or kind == "view" and rng.random() < 0.3:
        sortable = add_totals(query, rng)
    elif rng.random() < 0.3:
        query.fields = rng.sample(names, 2)
    query.order = [rng.choice(["", "-"]) + name for name in rng.sample(sortable, min(len(sortable), rng.randint(0, 2)))]
    return query


def random_condition(value: Any, kind: str, column: list[Any], rng: random.Random) -> tuple[str, list[Any]]:
    operation = rng.choice(["", "in", "null", *COMPARISONS] + ["contains", "starts_with"] * (kind == "string"))
    if value is None or operation == "null":
        return "null", [json.dumps(value is None)]
    if operation in ["", "in"]:
        values = [value] + [other for other in rng.sample(column, rng.randint(0, 4)) if other is not None]
        return "" if any("," in str(each) for each in values) else operation, values
    return operation, [value[1:4] if operation == "contains" else value[:2] if operation == "starts_with" else value]


def add_totals(query: Query, rng: random.Random) -> list[str]:
    """Returns the columns to sort by. A sum of fractions is none: its last bits depend on the order of its terms."""
    types = TYPES[query.source]
    names = rng.sample(list(types), rng.choice([0, 1, 1, 2]))
    query.groups = [f"{name}:{rng.choice(list(PERIODS))}" if types[name] == "timestamp" else name for name in names]
    exact = ["count"] + [f"{function}:{name}" for name in types for function in ["count", "min", "max"]]
    sums = [(f"{function}:{name}", kind) for name, kind in types.items() for function in ["sum", "avg"]]
    exact += [total for total, kind in sums if kind == "integer"]
    choices = exact + [total for total, kind in sums if kind in ["integer", "number"]] * 3
    query.totals = sorted(set(rng.sample(choices, rng.randint(0 if names else 1, 4))))
    return names + [total.replace(":", "_") for total in query.totals or ["count"] if total in exact]


def compare(found: list[Record], expected: list[Record], path: str) -> None:
    def is_close(one: Any, other: Any) -> bool:
        return one == other or isinstance(other, float) and isinstance(one, int | float) and math.isclose(one, other)

    same(len(found), len(expected), f"the number of rows of {path}")
    for number, (one, other) in enumerate(zip(found, expected, strict=True)):
        if one.keys() != other.keys() or not all(is_close(one[name], other[name]) for name in other):
            same(one, other, f"row {number} of {path}")


def ask(query: Query, expected: list[Record], clients: list[Client], rng: random.Random) -> int:
    """Each page comes from any node. Returns the number of pages."""
    parameters, count = query.parameters(), len(expected)
    if rng.random() < 0.4:
        offset = rng.randint(0, count // 2 + 1)
        parameters, expected = [*parameters, ("offset", offset)], expected[offset:]
    limit = min(1_000, max(1, len(expected) // rng.randint(1, 6))) if rng.random() < 0.7 else None
    parameters += [("limit", limit)] * bool(limit) + [("count", "true")]
    path, pages = f"/api/{query.source}?{urllib.parse.urlencode(parameters)}", 0
    while True:
        answer = rng.choice(clients).get(path)
        compare(answer.json, expected[:limit], path)
        same(answer.headers["X-Total-Count"], str(count), f"the count of {path}")
        expected, pages = expected[limit:] if limit else [], pages + 1
        same(answer.next is not None, bool(expected), f"whether {path} has a next page")
        if answer.next is None:
            return pages
        path = answer.next


def change_tracks(tracks: list[Record], nodes: list[Node], rng: random.Random) -> list[Record]:
    """Updates, deletes and creates tracks by requests and by SQL. Returns the tracks that all nodes have then."""
    rows = {row["id"]: dict(row) for row in tracks}
    ids, client = rng.sample(sorted(rows), 80), Client(nodes[0])

    def renamed(key: str) -> Record:
        texts = {"Name": f"{rng.choice(NEW_WORDS)} {rng.choice(WORDS)}", "Composer": rng.choice([None, *NEW_WORDS])}
        rows.setdefault(key, {"id": key}).update(texts)
        return texts

    for key in ids[:20]:
        client.expect(200, f"PATCH /api/track/{key}", renamed(key))
    for key in ids[20:40]:
        client.expect(204, f"DELETE /api/track/{rows.pop(key)['id']}")
    for key in ids[20:25]:
        client.expect(201, f"PUT /api/track/{key}", renamed(key))
    with contextlib.closing(sqlite3.connect(nodes[1].database, timeout=PATIENCE_SECONDS)) as database, database:
        database.executemany("DELETE FROM track WHERE id = :id", [rows.pop(key) for key in ids[40:55]])
        for sql, keys in [
            ("UPDATE track SET Name = :Name, Composer = :Composer WHERE id = :id", ids[55:75]),
            ("REPLACE INTO track (id, Name, Composer) VALUES (:id, :Name, :Composer)", ids[75:]),
            ("INSERT INTO track (id, Name, Composer) VALUES (:id, :Name, :Composer)", ["new-1", "new-2"]),
        ]:
            database.executemany(sql, [renamed(key) | {"id": key} for key in keys])
    expected = Query("track", fields=["Name", "Composer"]).result(list(rows.values()))
    eventually("the SQL has replicated", lambda: client.get("/api/track?fields=Name,Composer").json == expected)
    await_equal(nodes)
    return expected


@pytest.mark.parametrize("options", [{}, {"search": True}], ids=["plain", "indexed"])
def test_answers_equal_an_independent_computation(pytestconfig: pytest.Config, options: Record) -> None:
    seed, folder = pytestconfig.option.seed, pytestconfig.option.chinook
    rng = random.Random(seed)
    tables = records(chinook(folder) if folder else generated(rng))
    declarations = {
        "collections": {
            name: {"fields": fields, "indexes": INDEXES.get(name, [])} | options for name, fields in FIELDS.items()
        },
        "views": {name: {"sql": sql} for name, (sql, _) in VIEWS.items()},
    }
    with cluster(3, declarations) as nodes:
        clients = [Client(node) for node in nodes]
        for number, (name, rows) in enumerate(tables.items()):
            clients[number % 3].load(name, rows)
        await_equal(nodes)
        tables |= views(tables)
        failures, results, pages = [], 0, 0
        for number in range(QUERY_COUNT):
            own = random.Random(f"{seed} {number}")
            query = random_query(["search", "totals", "view"][number % 3], tables, own)
            expected = query.result(tables[query.source])
            results += bool(expected)
            try:
                pages += ask(query, expected, clients, own)
            except Failure as failure:
                failures.append(f"query {number}: {failure}")
        require(not failures, f"{len(failures)} differ with --seed {seed}\n" + "\n".join(failures[:10]))
        tracks = change_tracks(tables["track"], nodes, rng)
        for text in SEARCHES:
            query = Query("track", words=text.split(), fields=["Name", "Composer"])
            for client in clients:
                ask(query, query.result(tracks), [client], rng)
    require(results > QUERY_COUNT / 2 and pages > 1.5 * QUERY_COUNT, f"only {results} results in {pages} pages")


def test_costly_queries_end_and_hold_up_no_write(is_measured: bool) -> None:
    numbers = "WITH RECURSIVE n(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n {}) SELECT id, -id AS other FROM n"
    declarations = {
        "collections": {"notes": {"fields": {"text": "string"}}},
        "views": {"endless": {"sql": numbers.format("")}, "million": {"sql": numbers.format("LIMIT 1000000")}},
    }
    with cluster(1, declarations) as [node], concurrent.futures.ThreadPoolExecutor() as pool:
        client = Client(node)

        def peak_bytes() -> int:
            status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
            return 1024 * int(status.split("VmHWM:")[1].split()[0])

        def lets_writes_pass(path: str) -> bool:
            start, costly, writes = time.monotonic(), pool.submit(client.send, f"GET {path}"), 0
            while not costly.done():
                client.expect(201, "POST /api/notes", {})
                writes += 1
                time.sleep(0.02)
            answer = costly.result()
            require(not is_measured or time.monotonic() - start < 10, f"{path} has taken over five times its limit")
            if answer.status == 200:
                same(answer.json, [{"other": -1_000_000, "count": 1}], path)
            else:
                require(answer.status == 503 and "took too long" in answer.text, f"{path} got {answer}")
            return writes > 3

        before = peak_bytes()
        for path in ["/api/endless", "/api/million?group=other&limit=1"]:
            require(lets_writes_pass(path) or not is_measured, f"{path} holds up writes")
        if is_measured:
            require(peak_bytes() - before < 100 << 20, f"the node has grown by {peak_bytes() - before} bytes")
