"""Steps for `migrate`."""

import json

from harness.clients import same
from harness.nodes import await_equal

from .consent import require_named
from .hosts import PARTS, Host
from .ideal import Change
from .steps import Turn, step
from .world import read, shown


@step("migrate", "POST /admin/collections/{collection}/migrate")
def migrate(turn: Turn) -> None:
    """These declarations never change. So the command may only take an end away, as `ttl: never` does."""
    turn.aim_at_collection()
    is_dry = turn.one_in(5)
    output = turn.command("migrate", "--collection", turn.collection, "--json", *["--yes"] * (not is_dry))
    found = shown(turn.host, turn.collection)
    ending = [key for key, record in turn.ideal.records(turn.collection).items() if record["expires_at"]]
    extended = [key for key in ending if key in found and not found[key]["expires_at"]]
    same(len(extended), 0 if is_dry else json.loads(output)["changed"], "the number of migrated records")
    for key in extended:
        turn.wrote(Change({"expires_at": None}), key)
    require_named(turn, output)


@step()
def migrate_a_part(turn: Turn) -> None:
    """The third node has a former declaration. The others migrate its record between two sales."""
    def is_former(host: Host) -> bool:
        return host.settings["collections"][PARTS]["fields"]["stock"] == "string"

    side, request = turn.world.side(turn.host), f"/api/{PARTS}/{next(turn.world.numbers)}"
    former = turn.pick(list(filter(is_former, side)))
    present = turn.pick([host for host in side if host is not former])
    turn.host, turn.reach, turn.caller = former, [], "admin"
    turn.send(f"PUT {request}", {"stock": "30"}, expect=201)
    await_equal(side)
    turn.host = present
    turn.send(f"PATCH {request}", {"stock": {"$add": -1}})
    for host in [host for host in side if host is not former]:
        turn.host = host
        turn.command("migrate", "--collection", PARTS, "--yes")
    turn.send(f"PATCH {request}", {"stock": {"$add": -1}})
    await_equal(side)
    record = read(present, request, "admin").json
    same((record["stock"], record["unit"]), (28, "kg"), f"the migrated {request}")
    turn.send(f"DELETE {request}", expect=204)
    await_equal(side)
