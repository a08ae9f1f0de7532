"""The search indexes, teams and keys in the files of a release, and the requests that `ReleaseTests` repeats."""

import base64
import contextlib
import hmac
import json
import sqlite3
import urllib.parse
from typing import Any

from harness.clients import Client, same
from harness.nodes import Node, await_equal

SECRET: str = "signs the JWTs of these files, and no others"
TEAMS: dict[str, list[str]] = {"ann": ["red"], "bob": ["red", "blue"], "cem": ["blue"], "dan": []}
COLLECTIONS: dict[str, Any] = {
    "articles": {"fields": {"title": "string", "body": "string"}, "search": True},
    "cards": {
        "fields": {"board": "string", "author": "string", "title": "string"},
        "owner": "author",
        "team": {"field": "board", "claim": "groups"},
        "access": {"read": ["team"], "create": ["team"], "update": ["team"], "delete": ["owner"]},
        "limits": {"records": 2},
        "search": True,
    },
    "bookings": {
        "fields": {"user": "string", "place": "string", "day": "timestamp", "room": "integer"},
        "owner": "user",
        "key": ["user", "place", "day", "room"],
        "access": {"read": ["public"], "write": ["owner"]},
    },
}
ARTICLES: dict[str, dict[str, str]] = {
    "city": {"title": "São Paulo", "body": "Coffee and rain"},
    "scripts": {"title": "Αθήνα, Москва", "body": "日本語の本"},
    "edited": {"title": "First draft"},
    "deleted": {"title": "Coffee that is gone"},
}
BOOKING: dict[str, Any] = {"place": "Zürich", "day": "2026-03-01", "room": -1}
PENDING: str = """
    UPDATE articles SET body = 'Mate and sun' WHERE id = 'city';
    INSERT INTO articles (id, created_at, title) VALUES ('inserted', '2026-02-03T04:05:06.789Z', 'Coffee by SQL');
"""
QUERIES: list[str] = [f"/api/articles?q={word}" for word in ["coffee", "mate", "paulo"]]
# In this order: the user, the request, its body, the status, and the ids of a list.
REQUESTS: list[tuple[str | None, str, object, int, list[str] | None]] = [
    (None, "GET /api/articles?q=sao+PAULO", None, 200, ["city"]),
    (None, "GET /api/articles?q=αθηνα+моск+日本語", None, 200, ["scripts"]),
    (None, "GET /api/articles?q=offe&sort=id", None, 200, ["city", "late"]),
    (None, "GET /api/articles?q=first", None, 200, []),
    (None, "GET /api/articles?q=second", None, 200, ["edited"]),
    (None, "PATCH /api/articles/edited", {"title": "Coffee draft"}, 200, None),
    (None, "DELETE /api/articles/city", None, 204, None),
    (None, "GET /api/articles?q=coffee&sort=id", None, 200, ["edited", "late"]),
    (None, "GET /api/cards", None, 401, None),
    ("ann", "GET /api/cards?sort=id", None, 200, ["ann:red:1", "bob:red:1"]),
    ("bob", "GET /api/cards?q=plan&sort=id", None, 200, ["ann:red:1", "bob:blue:1", "bob:red:1"]),
    ("cem", "GET /api/cards?q=plan", None, 200, ["bob:blue:1"]),
    ("dan", "GET /api/cards", None, 200, []),
    ("cem", "GET /api/cards/ann:red:1", None, 404, None),
    ("cem", "PATCH /api/cards/ann:red:1", {"title": "Of another team"}, 404, None),
    ("cem", "POST /api/cards", {"board": "red"}, 403, None),
    ("ann", "PATCH /api/cards/bob:red:1", {"title": "Of the same team"}, 200, None),
    ("ann", "DELETE /api/cards/bob:red:1", None, 404, None),
    # Bob's two cards in the file count towards his limit.
    ("bob", "POST /api/cards", {"board": "red"}, 403, None),
    ("bob", "DELETE /api/cards/bob:red:1", None, 204, None),
    ("bob", "POST /api/cards", {"board": "red"}, 201, None),
    # A node that derived another id from a key would answer 201.
    ("ann", "POST /api/bookings", BOOKING, 409, None),
    ("bob", "POST /api/bookings", BOOKING | {"day": "2026-03-01T01:00:00+01:00"}, 409, None),
    ("ann", "POST /api/bookings", BOOKING | {"room": 2}, 201, None),
    ("cem", "POST /api/bookings", BOOKING, 201, None),
]


def token(user: str) -> str:
    """A JWT that is valid until 2106."""

    def encoded(content: bytes) -> bytes:
        return base64.urlsafe_b64encode(content).rstrip(b"=")

    parts = [{"alg": "HS256", "typ": "JWT"}, {"sub": user, "groups": TEAMS[user], "exp": 2**32}]
    signed = b".".join(encoded(json.dumps(part).encode()) for part in parts)
    return (signed + b"." + encoded(hmac.digest(SECRET.encode(), signed, "sha256"))).decode()


def accept_tokens(node: Node) -> None:
    file = node.database.with_name("jwt.secret")
    file.touch(0o600)
    file.write_text(SECRET)
    node.settings["node"]["http"] |= {"token": None, "jwt": {"secret_file": str(file)}}


def write(first: Node, second: Node) -> None:
    for number, (key, fields) in enumerate(ARTICLES.items()):
        [first, second][number % 2].ask("PUT", f"/api/articles/{key}", fields)
    for node, user in [(first, "ann"), (second, "bob")]:
        client = Client(node, token(user))
        client.expect(201, "POST /api/bookings", BOOKING)
        for team in TEAMS[user]:
            client.expect(201, f"PUT /api/cards/{user}:{team}:1", {"board": team, "title": f"The plan of {user}"})
    await_equal([first, second])
    second.ask("PATCH", "/api/articles/edited", {"title": "Second draft"})
    second.ask("DELETE", "/api/articles/deleted")
    await_equal([first, second])


def write_alone(first: Node) -> None:
    """Leaves a part of an index in the log of the database. A search uses only an index that is complete."""
    first.ask("PUT", "/api/articles/late", {"title": "Late coffee"})
    with contextlib.closing(sqlite3.connect(first.database)) as connection:
        complete = connection.execute("SELECT name FROM acs_searches WHERE last_id = ? ORDER BY 1", [2**63 - 1])
        same([name.split()[0] for (name,) in complete], ["articles", "cards"], "the complete indexes")


def exchanges(node: Node) -> list[dict[str, Any]]:
    """Checks that the release answers as `REQUESTS` says, and returns them for expected.json."""
    result = []
    for user, request, body, status, ids in REQUESTS:
        method, path = urllib.parse.quote(request, safe=" /?=&+:").split()
        jwt = token(user) if user else None
        answer = Client(node, jwt).expect(status, f"{method} {path}", body)
        if ids is not None:
            same(answer.ids, ids, request)
        text = None if body is None else json.dumps(body)
        exchange = dict(user=user, token=jwt, method=method, path=path, body=text, status=status, ids=ids)
        result.append({name: value for name, value in exchange.items() if value is not None})
    return result
