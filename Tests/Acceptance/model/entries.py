"""Steps of callers that may only create. The node chooses the ids: freely for `messages`, and else by the key.

Nobody deletes such an entry, and its values only grow. So two copies merge to the greater value of each field.
"""

from harness.clients import Record, same
from harness.nodes import require

from .records import Key
from .rights import USERS
from .steps import Skipped, Turn, step
from .world import patiently
from .writes import run_sql


def note_entry(turn: Turn, key: Key, entry: Record) -> None:
    turn.has_written = True
    turn.world.acknowledge(turn.host, turn.caller, key, turn.ideal.entries.get(key), entry)
    turn.ideal.entries[key] = entry
    turn.world.tell(f"    {key} = {entry}")
    for host in turn.world.side(turn.host):
        patiently(turn.world.compare_entries, host)


def create(turn: Turn, collection: str, body: Record, status: int) -> Key:
    answer = turn.send(f"POST /api/{collection}", body, expect=status)
    return answer.headers["Location"].removeprefix("/api/")


@step(weight=4)
def rate(turn: Turn) -> None:
    """Prefers a key that only the other side of a cut knows."""
    turn.caller = turn.pick(list(USERS))
    known = turn.world.rating_keys
    unseen = [name for name, key in known.items() if key not in turn.ideal.entries]
    if unseen or (known and turn.one_in(4)):
        turn.caller, item = turn.pick(unseen or list(known))
    else:
        item = turn.text()
    body = {"item": item, "stars": next(turn.world.numbers)}
    key = create(turn, "ratings", body, 409 if known.get((turn.owner, item)) in turn.ideal.entries else 201)
    same(key, known.setdefault((turn.owner, item), key), f"the id of {turn.owner}'s rating of {item}")
    require(key not in turn.ideal.entries, f"two keys have the id {key}")
    note_entry(turn, key, {"author": turn.owner, **body, "paid": False})
    if turn.one_in(2):
        turn.caller = "office"
        turn.send(f"PATCH /api/{key}", {"paid": True})
        note_entry(turn, key, turn.ideal.entries[key] | {"paid": True})


@step()
def rate_after_sql(turn: Turn) -> None:
    """A row from SQL keeps its own id, and still takes its key."""
    turn.caller = turn.pick(list(USERS))
    name, entry = turn.text(), {"author": turn.owner, "item": turn.text(), "stars": 0, "paid": False}
    run_sql(turn.host, f"INSERT INTO ratings (id, {', '.join(entry)}) VALUES {(name, *entry.values())}")
    patiently(turn.host.client().get, f"/api/ratings/{name}")
    note_entry(turn, f"ratings/{name}", entry)
    patiently(turn.host.client(turn.caller).expect, 409, "POST /api/ratings", {"item": entry["item"]})


@step()
def expand_authors(turn: Turn) -> None:
    """The author of a message is the key of a profile, and not its id."""
    def profiles() -> dict[str, Key]:
        return {entry["author"]: key for key, entry in turn.ideal.entries.items() if key.startswith("profiles/")}

    turn.caller, body = turn.pick(list(USERS)), {"item": "profile", "stars": 0}
    if turn.owner not in profiles():
        note_entry(turn, create(turn, "profiles", body, 201), {"author": turn.owner, **body, "paid": False})
    turn.caller = "office"
    messages = turn.send("GET /api/messages?expand=author").json
    for message in messages:
        found = message["_expand"]["author"]
        same(found and f"profiles/{found['id']}", profiles().get(message["author"]), "the profile of an author")
    if not messages:
        raise Skipped


@step()
def send_message(turn: Turn) -> None:
    """The caller first tries to get at an entry of any node, which this node may lack."""
    turn.caller = turn.pick(list(USERS))
    client, body = turn.host.client(turn.caller), {"item": turn.text(), "stars": 0}
    keys = sorted({key for host in turn.world.hosts for key in host.ideal.entries if "profiles/" not in key})
    for key in turn.chance.sample(keys, min(1, len(keys))):
        collection, name = key.split("/")
        patiently(client.expect, 422, f"POST /api/{collection}", {"id": name, **body})
        for method in ["GET", "PUT", "PATCH", "DELETE"]:
            patiently(client.expect, 403, f"{method} /api/{key}", body if method.startswith("P") else None)
    key = create(turn, "messages", body, 201)
    require(key not in keys, f"a new message has the id of {key}")
    note_entry(turn, key, {"author": turn.owner, **body, "paid": False})
