"""Compares what the API has done before and after a change with what the dry run has said."""

import dataclasses
from collections.abc import Iterator
from typing import Any

from .observing import Observation
from .pairs import Pair


@dataclasses.dataclass
class Harm:
    what: str
    # An effect of one of these kinds has to announce it.
    kinds: set[str]
    # The least count of that effect.
    count: int = 0


def record_count(facts: set[Any]) -> int:
    return len({fact[0] for fact in facts})


def harms(pair: Pair, before: Observation, after: Observation) -> Iterator[Harm]:
    yield from of_values(pair, before, after)
    yield from of_requests(pair, before, after)
    if before.life is not None and after.life is not None and after.life < before.life:
        yield Harm(f"a new record lives {after.life} s in place of {before.life} s", {"loses"})
    if after.life is not None and after.life > (before.life or 0) and (before.life or not before.lives):
        if early := [id for id, life in after.lives.items() if life < after.life]:
            yield Harm(f"{early} end before a new record would", {"loses"}, len(early))
    if before.is_confirmed and not after.is_confirmed:
        yield Harm("a write is not confirmed", {"delays"})
    if before.takes_values and after.takes_values is False or before.adds and after.adds is False:
        yield Harm("an update stores something else", {"loses"})
    if before.takes_values is False and after.takes_values:
        yield Harm("an update chooses a value", {"widens"})


def of_values(pair: Pair, before: Observation, after: Observation) -> Iterator[Harm]:
    for caller, had in before.values.items():
        has = after.values[caller]
        is_admin = caller == "admin"
        if lost := had - has:
            # Nobody can tell from other SQL whether it shows more or less.
            kinds = {"hides"} | ({"refuses", "widens"} if pair.point in ("view", "view.sql") else set())
            yield Harm(f"{caller} no longer reads {sorted(lost)}", kinds, record_count(lost) if is_admin else 0)
        if gained := has - had:
            kinds = {"reveals"} if is_admin else {"reveals", "widens"}
            yield Harm(f"{caller} now reads {sorted(gained)}", kinds, record_count(gained))
    if moved := before.fields - after.fields:
        yield Harm(f"fields no longer show {sorted(moved)}", {"hides", "refuses", "reveals"}, record_count(moved))
    for query, had in before.found.items():
        if had - after.found[query]:
            yield Harm(f"{query} no longer finds {sorted(had - after.found[query])}", {"hides", "refuses"})


def of_requests(pair: Pair, before: Observation, after: Observation) -> Iterator[Harm]:
    for (caller, request), old in before.statuses.items():
        new = after.statuses.get((caller, request), 422)
        what = f"{caller}: {request} gets {new} in place of {old}"
        # A write may repeat a value that it could not choose, but only while the field shows that value.
        may_repeat = {"field.stored_as": "update to", "field.type": "update to null"}.get(pair.point)
        repeats = {"hides", "reveals"} if may_repeat and request.startswith(may_repeat) else set()
        # The same holds for the default in a create. One warning tells of the old and the new one.
        repeats |= {"refuses"} if pair.point == "field.default" and request.startswith("create with") else set()
        if old == 200 and new != 200:
            kinds = {"read": {"hides", "refuses"}, "history": {"loses", "refuses"}}.get(request.split()[0], {"refuses"})
            yield Harm(what, kinds | repeats)
        if new == 200 and old in (401, 403, 404, 409) and is_wider_right(pair, request):
            yield Harm(what, {"widens"} | repeats)


def is_wider_right(pair: Pair, request: str) -> bool:
    """Whether it is harm that such a request works now."""
    # The values tell what a reader gains. A claim of a record is refused only to keep its writer from reading it.
    is_about_reading = request.split()[0] in ("read", "history", "expand") or request == "update to one's own"
    # The line of the change says just this.
    is_within_new_bound = (pair.point.startswith("collection.limits.") and pair.after[pair.point]) or (
        pair.point == "collection.ttl" and request == "update with a ttl"
    )
    return bool(pair.before["collection"]) and not is_about_reading and not is_within_new_bound


def faults(pair: Pair, before: Observation, after: Observation, answer: dict[str, Any]) -> list[str]:
    names = (pair.name, pair.view)
    effects = [effect for effect in answer["effects"] if effect["collection"] in names]
    found = list(harms(pair, before, after))
    faults = [
        f"no warning of the kinds {sorted(harm.kinds)} with a count from {harm.count}: {harm.what}"
        for harm in found
        if not any(announces(effect, harm) for effect in effects)
    ]
    if before != after and not any(line.split(":")[0] in names for line in answer["changes"]):
        faults.append("the API differs, and no line tells of a change")
    if is_harmless(pair) and effects:
        faults.append(f"a false alarm: {effects}")
    return faults


def announces(effect: dict[str, Any], harm: Harm) -> bool:
    return effect["kind"] in harm.kinds and effect.get("count", 0) >= harm.count


def is_harmless(pair: Pair) -> bool:
    """The changes that must get no warning. The probes are too few to prove that of any other."""
    old, new = pair.before[pair.point], pair.after[pair.point]
    # In the order from strict to loose, or from short to long.
    ladders: dict[str, list[Any]] = {
        "collection.history": [None, "1h", "7d"],
        "collection.history_size": ["1MiB", None, "2GiB"],
        "collection.write_concern": ["all", "majority", None],
        "collection.limits.records": [1, 1000],
        "collection.limits.record_size": ["1KiB", "64KiB"],
        "collection.limits.writes": ["90/d", "1000/d"],
        "field.required": [True, None],
        "field.min_length": [5, 1, None],
        "field.max_length": [20, 100, None],
        "field.minimum": [0, -10, None],
        "field.maximum": [100, 1000, None],
    }
    ladder = ladders.get(pair.point, [])
    is_open = pair.before["collection.access"] and "public" in pair.before["collection.access.read"]
    return bool(
        (old in ladder and new in ladder[ladder.index(old) :])
        or pair.point == "collection.indexes"
        or (pair.point == "collection.search" and new in (None, True))
        or (pair.point in ("field.enum", "field.format") and new is None)
        or (pair.point == "field.references" and old is None)
        or (pair.point == "view" and new and is_open)
        or (pair.point == "collection.ttl" and (old, new) == (None, "never") and pair.past_ttl is None)
    )
