"""Conditions on the computed columns of views, and their pages."""

import base64
import json
import sqlite3
import urllib.parse
from collections.abc import Iterator

import pytest
from harness.clients import Client, cluster, same

TIMES = {
    "latest": "max(at)", "plain": "datetime(at)", "julian": "julianday(at)",
    "unix": "unixepoch(at)" if sqlite3.sqlite_version_info >= (3, 38) else "CAST(strftime('%s', at) AS INTEGER)",
    "seconds": "strftime('%s', at)", "minutes": "strftime('%Y-%m-%d %H:%M', at)",
    "zoned": "strftime('%Y-%m-%dT%H:%M:%S-12:00', at, '-12 hours')",
}
VIEWS = {
    "times": f"SELECT id, date(at) AS day, {', '.join(f'{sql} AS {name}' for name, sql in TIMES.items())} "
    "FROM visits GROUP BY id",
    "mixed": "SELECT id, ok AS v FROM visits UNION ALL SELECT 'n-' || id, n FROM visits",
    "flags": "SELECT id, ok FROM visits UNION ALL SELECT 'one', 1 UNION ALL SELECT 'less', 2 < 1",
    "days": "SELECT '2026-03-01' AS id, 20260301 AS day UNION ALL SELECT '2026-03-01 00:00:00', 202603",
    "due": "SELECT id, at, julianday(at) - julianday('now') AS days FROM tasks",
    "texts": "SELECT id, text FROM tasks",
}
TASKS = [
    {"id": f"{number:02}", "at": f"2026-03-0{1 + number // 4}", "text": f"{number:02}" + "x" * 1_600 * (number == 3)}
    for number in range(12)
]
IDS = [task["id"] for task in TASKS]


@pytest.fixture(scope="module")
def client() -> Iterator[Client]:
    collections = {
        "visits": {"fields": {"at": "timestamp", "ok": "boolean", "n": "integer"}},
        "tasks": {"fields": {"at": "timestamp", "text": "string"}},
    }
    views = {name: {"sql": sql} for name, sql in VIEWS.items()}
    with cluster(1, {"collections": collections, "views": views}) as [node]:
        client = Client(node)
        client.expect(201, "PUT /api/visits/ann", {"at": "2026-03-01T09:00:00Z", "ok": True, "n": 0})
        client.expect(201, "PUT /api/visits/bob", {"at": "2026-03-01T11:00:00Z", "ok": False, "n": 1})
        client.load("tasks", TASKS)
        yield client


def paged(client: Client, path: str, column: str = "id") -> list[object]:
    """Takes only the cursor from each link, as the JavaScript client does. Ends after too many rows."""
    answer = client.get(path)
    rows = answer.json
    while answer.next and len(rows) <= len(TASKS):
        answer = client.get(f"{path}&cursor={answer.next.partition('cursor=')[2]}")
        rows += answer.json
    return [row[column] for row in rows]


def cursor(value: object) -> str:
    return urllib.parse.quote(base64.b64encode(json.dumps(value).encode()))


def test_computed_times_compare_as_those_of_the_collection(client: Client) -> None:
    for condition in [
        ":gte=2026-03-01T09:00:00Z", "=2026-03-01T09:00:00Z", ":ne=2026-03-01T09:00:00Z", ":gt=2026-03-01%2010:00:00",
        ":gte=2026-03-01T12:00:00%2B02:00", ":lt=2026-03-01T12:00:00+02:00", ":in=2026-03-01T11:00:00Z,2026-03-02",
    ]:
        for name in TIMES:
            found = client.get(f"/api/times?{name}{condition}").ids
            same(found, client.get(f"/api/visits?at{condition}").ids, name + condition)
    for condition in ["day=2026-03-01", "day:gte=2026-03-01T00:00:00Z", "latest:gt=2026-03", "unix:gte=1772355600"]:
        same(client.get(f"/api/times?{condition}").ids, ["ann", "bob"], condition)


def test_computed_times_have_periods(client: Client) -> None:
    for name in [*TIMES, "day"]:
        same(client.get(f"/api/times?group={name}:month").json, [{name: "2026-03", "count": 2}], name)


def test_a_union_shows_no_integer_as_a_boolean(client: Client) -> None:
    same(client.get("/api/mixed/n-bob").text.strip(), '{"id":"n-bob","v":1}', "the row")
    same(client.get("/api/mixed?v=1").ids, ["ann", "n-bob"], "the rows")


def test_a_union_may_compute_its_booleans(client: Client) -> None:
    same(json.dumps([row["ok"] for row in client.get("/api/flags").json]), "[true, false, false, true]", "the values")


def test_ids_that_spell_the_same_time_differ(client: Client) -> None:
    same(client.get("/api/days/2026-03-01%2000:00:00").json["day"], 202603, "the row")
    same(client.get("/api/days?id:ne=2026-03-01%2000:00:00").ids, ["2026-03-01"], "the others")
    same(client.get("/api/days?id:in=2026-03-01T00:00:00Z,a").ids, [], "another spelling")


def test_a_date_as_an_integer_has_its_year(client: Client) -> None:
    same(client.get("/api/days?group=day:year").json, [{"day": "2026", "count": 2}], "the years")


def test_pages_by_a_value_of_the_clock_have_each_row_once(client: Client) -> None:
    same(paged(client, "/api/due?sort=days&limit=1"), IDS, "ascending pages")
    same(paged(client, "/api/due?sort=-days&limit=3"), IDS[8:] + IDS[4:8] + IDS[:4], "descending pages")
    same(paged(client, "/api/due?group=id&total=avg:days&sort=avg_days&limit=3"), IDS, "pages of totals")
    same(paged(client, "/api/due?group=days&sort=-days&limit=1", "count"), [4, 4, 4], "pages of groups")


def test_the_cursor_alone_leads_past_a_long_value(client: Client) -> None:
    for limit in [1, 2, 4]:
        same(paged(client, f"/api/texts?sort=text&limit={limit}"), IDS, f"pages of {limit}")


def test_links_with_an_offset_hold_and_bad_cursors_are_refused(client: Client) -> None:
    path = "/api/texts?sort=text&limit=2"
    same(client.get(f"{path}&_offset=2&cursor={cursor(['01', '01'])}").ids, IDS[4:6], "the page of an older link")
    for place in [{"skip": -1}, {"skip": 2**63 - 1}, {"skip": "1"}, {"skip": 1, "after": ["01"]}]:
        client.expect(422, f"GET {path}&offset=1&cursor={cursor(place)}")
