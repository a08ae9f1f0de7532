"""Steps that change a declaration. Each has a new collection, which it removes again."""

import contextlib
import json
import time
from collections.abc import Iterator

from harness.clients import Record, same
from harness.nodes import await_equal, require

from .admin import follows_cluster, redeclare
from .hosts import Host
from .records import now
from .steps import Refused, Skipped, Turn, step
from .world import patiently, read

SHORT_LIFE_SECONDS = 2


def declare(
    turn: Turn, hosts: list[Host], name: str, declaration: Record | None, *options: str, refusal: str | None = None
) -> None:
    """`None` removes the collection. `options` are those of `apply`."""
    first = turn.host
    for turn.host in hosts:
        turn.host.settings["collections"].pop(name, None)
        if declaration is not None:
            turn.host.settings["collections"][name] = {"fields": {"title": "string"}} | declaration
        redeclare(turn, f"{name} as {declaration}", *options, refusal=refusal)
    turn.host = first


@contextlib.contextmanager
def new_collection(turn: Turn, hosts: list[Host], declaration: Record) -> Iterator[str]:
    name, turn.reach = f"trial{next(turn.world.numbers)}", []
    declare(turn, hosts, name, declaration)
    try:
        yield name
    except Skipped:
        declare(turn, hosts, name, None)
        raise
    declare(turn, hosts, name, None)
    await_equal(turn.world.side(turn.host))


@step()
def lengthen_ttl(turn: Turn) -> None:
    """No record ends by the former `ttl`, but a life that a write has chosen stays."""
    side = turn.world.side(turn.host)
    with new_collection(turn, side, {"ttl": f"{SHORT_LIFE_SECONDS}s"}) as name:
        first = turn.send(f"PUT /api/{name}/kept", {}, expect=201).json["expires_at"]
        last = turn.send(f"PUT /api/{name}/chosen?ttl={SHORT_LIFE_SECONDS}", {}, expect=201).json["expires_at"]
        declare(turn, side, name, turn.pick([{}, {"ttl": "never"}, {"ttl": "1d"}]))
        if now() >= first:
            raise Skipped
        while now(-0.02) <= last:
            time.sleep(0.02)
        for host in side:
            patiently(lambda one: same(read(one, f"/api/{name}").ids, ["kept"], f"{name} on {one.name}"), host)


@step()
def shorten_ttl(turn: Turn) -> None:
    """A reload goes on by the former `ttl`. `apply` refuses until it is forced."""
    def has_long_life() -> bool:
        return turn.send(f"PATCH /api/{name}/tea", {}).json["expires_at"] > now(86_400)

    with new_collection(turn, [turn.host], {"ttl": "30d"}) as name:
        turn.send(f"PUT /api/{name}/tea", {}, expect=201)
        with contextlib.suppress(Refused):
            declare(turn, [turn.host], name, {"ttl": "1h"}, refusal="--force")
        require(has_long_life(), f"{turn.host.name} has shortened the ttl without consent")
        if follows_cluster(turn.host):
            declare(turn, [turn.host], name, {"ttl": "1h"}, "--force")
            require(not has_long_life(), f"{turn.host.name} does not follow a forced apply")


@step()
def remove_history(turn: Turn) -> None:
    """Only `history: 0s` erases the versions at once."""
    erases = turn.one_in(2)
    with new_collection(turn, [turn.host], {"history": "1d"}) as name:
        for title, status in [("first", 201), ("second", 200)]:
            turn.send(f"PUT /api/{name}/tea", {"title": title}, expect=status)
        declare(turn, [turn.host], name, {"history": "0s"} if erases else {}, *["--force"] * erases)
        declare(turn, [turn.host], name, {"history": "1d"})
        titles = [one["record"]["title"] for one in turn.send(f"GET /api/{name}/tea/history").json]
        same(titles, ["second"] if erases else ["second", "first"], f"the versions in {name}")


@step()
def migrate_chosen_values(turn: Turn) -> None:
    """New defaults and a longer `ttl` reach only what nobody has chosen, also after an export and an import."""
    def stored() -> dict[str, list[object]]:
        records = turn.send(f"GET /api/{name}").json
        return {one["id"]: [one["title"], one["stock"], one["expires_at"] > now(2 * 86_400)] for one in records}

    side, plain = turn.world.side(turn.host), {"title": "string", "stock": "counter"}
    defaults = {"title": {"type": "string", "default": "new"}, "stock": {"type": "counter", "default": 50}}
    if len(side) < len(turn.world.hosts):
        # The default of a counter waits for an absent replica.
        raise Skipped
    with new_collection(turn, side, {"fields": plain, "ttl": "1d"}) as name:
        turn.send(f"PUT /api/{name}/silent", {}, expect=201)
        turn.send(f"PATCH /api/{name}/chosen?create=true&ttl=1d", {"title": None, "stock": {"$add": 3}}, expect=201)
        if turn.one_in(2):
            text = turn.command("export", "--collection", name)
            for record in ["silent", "chosen"]:
                turn.send(f"DELETE /api/{name}/{record}", expect=204)
            turn.command("import", "--collection", name, text=text)
        declare(turn, side, name, {"fields": defaults, "ttl": "30d"})
        turn.command("migrate", "--collection", name, "--yes")
        found = stored()
        same(found, {"chosen": [None, 3, False], "silent": ["new", 50, True]}, f"{name} after the migration")


@step()
def export_hidden_values(turn: Turn) -> None:
    with new_collection(turn, [turn.host], {"fields": {"title": "string", "secret": "string"}}) as name:
        turn.send(f"PUT /api/{name}/tea", {"title": "shown", "secret": "hidden"}, expect=201)
        declare(turn, [turn.host], name, {})
        with contextlib.suppress(Refused):
            output = turn.command("export", "--collection", name, refusal="--hidden")
            require(False, f"the export has asked no question: {output}")
        for choice in ["keep", "omit"]:
            line = json.loads(turn.command("export", "--collection", name, "--hidden", choice))
            same((line["title"], "hidden" in str(line)), ("shown", choice == "keep"), f"the export with {choice}")
