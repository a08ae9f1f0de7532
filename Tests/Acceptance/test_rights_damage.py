"""Rights hold although an index is damaged. `StoreTests.ConfinementTests` tries many more bits."""

import contextlib
import sqlite3

import pytest
from harness.clients import Client, Stream
from test_rights import ADMIN, PINS, TEAM, serving, user

RIGHTS = {"owner": "author", "team": TEAM, "access": {"read": ["owner", "team"]}}
CARDS = {"fields": {"author": "string", "board": "string", "title": "string"}, "search": True} | RIGHTS
TITLES = {"sql": "SELECT * FROM cards"} | RIGHTS
QUERIES = ["", "fields=id", "sort=-title&limit=5", "q=secret", "group=title", "board=board-5"]


def flip(node, index, text):
    """Flips the lowest bit of the last byte of `text`, in an index of one page."""
    with contextlib.closing(sqlite3.connect(node.database)) as database:
        [(page,)] = database.execute("SELECT rootpage FROM sqlite_schema WHERE name = ?", [index])
    content = bytearray(node.database.read_bytes())
    content[content.index(text, (page - 1) * 4096, page * 4096) + len(text) - 1] ^= 1
    node.database.write_bytes(content)


@pytest.mark.parametrize("part", ["value", "rowid"])
def test_a_flipped_bit_in_an_index_shows_no_record_to_another_user(part):
    with serving({"cards": CARDS, "pins": PINS}, {"titles": TITLES}) as [node]:
        for number in range(1, 10):
            name = "mine" if number == 5 else f"secret-{number}"
            card = {"author": f"author-{number}", "board": f"board-{number}", "title": name}
            Client(node, ADMIN).expect(201, f"PUT /api/cards/{name}", card)
            Client(node, ADMIN).expect(201, f"PUT /api/pins/{number}", {"card": name, "row": name})
        node.stop()
        for field in ["author", "board"]:
            flip(node, f"acs:cards:{field}", field.encode() + (b"-4" if part == "value" else b"-5mine\x05"))
        node.start_ready()
        for caller in [["author-5"], ["ann", "board-5"], ["author-5", "board-5", "other"]]:
            client = user(node, *caller)
            for path in [f"/api/{name}?count=true&{query}" for name in ["cards", "titles"] for query in QUERIES]:
                answer = client.get(path)
                assert "secret" not in answer.text and int(answer.headers["X-Total-Count"]) <= 1, (caller, path)
            assert "secret" not in str([pin["_expand"] for pin in client.get("/api/pins?expand=card,row").json])
            with Stream(client, "/events/cards?snapshot=true") as stream:
                assert "secret" not in str(stream.events)
        assert user(node, "author-8").get("/api/cards").ids == ["secret-8"]
