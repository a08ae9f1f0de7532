"""Steps in `products`, which declares only its fields. The ledger judges its merges."""

import json

from harness.clients import Record, same
from harness.nodes import await_equal, require

from .admin import Backup
from .consent import Result, consent_to, require_consent
from .hosts import PRODUCTS
from .ideal import Change, Ideal
from .records import EMPTY, PRODUCT_KEYS, TEXTS, Key, fields
from .steps import Refused, Skipped, Turn, step
from .world import patiently, shown
from .writes import TAGS, run_sql

NAMES = [*TEXTS, "hits", "tags"]


def stored(turn: Turn) -> dict[Key, Record]:
    return {key: record for key in PRODUCT_KEYS if (record := turn.ideal.observed.get(key))}


def note(turn: Turn, changes: dict[Key, Change]) -> None:
    """The nodes of this side must show these changes, and no others."""
    for key, change in changes.items():
        before = turn.ideal.observed.get(key)
        after = turn.ideal.observed[key] = change.applied(before)
        turn.world.note(key, after)
        change.receipt = turn.receipt
        turn.world.acknowledge(turn.host, turn.caller, key, before, after, change)
    if any(change.by == "sql" for change in changes.values()):
        patiently(lambda: await_sql(turn, *changes))
    await_equal(turn.world.side(turn.host))
    for host in turn.world.side(turn.host):
        same(shown(host, PRODUCTS), stored(turn), f"{PRODUCTS} on {host.name}")


def await_sql(turn: Turn, key: Key) -> None:
    answer = turn.host.client().send(f"GET /api/{key}")
    same(fields(answer.json) if answer.status == 200 else None, stored(turn).get(key), f"{key} after SQL")


def write(turn: Turn, key: Key, method: str, change: Change) -> None:
    """A PATCH creates a missing record. A PUT names all plain fields and the set."""
    turn.caller, turn.reach = "office", []
    body = dict(change.values) | ({"hits": {"$add": change.add}} if change.add else {})
    if change.elements:
        body["tags"] = {
            verb: [tag for tag, is_in in change.elements.items() if is_in == adds]
            for verb, adds in [("$add", True), ("$remove", False)]
        }
    request = f"{method} /api/{key}" + "?create=true" * (method == "PATCH")
    status = 204 if change.deletes else 200 if key in stored(turn) else 201
    turn.send(request, None if change.deletes else body, expect=status)
    note(turn, {key: change})
    if turn.receipt:
        turn.ideal.receipts[turn.receipt] = frozenset()
        turn.world.outputs["keyed products"].append((turn.receipt, key, method, change))


def some_values(turn: Turn) -> Record:
    """No user is barred from these texts, so they differ from those of `Turn.text`."""
    values = {name: f"p{next(turn.world.numbers)}" for name in TEXTS if turn.one_in(2)}
    return values | ({"tags": sorted(turn.chance.sample(TAGS, 2))} if turn.one_in(4) else {})


def some_patch(turn: Turn) -> Change:
    change = Change(some_values(turn) | ({"title": None} if turn.one_in(8) else {}))
    if turn.one_in(5):
        change.values["hits"] = next(turn.world.numbers) * 1_000
    elif not turn.one_in(3):
        change.add = turn.chance.randrange(-30, 100) or 1
    if "tags" not in change.values and turn.one_in(2):
        change.elements = dict(zip(turn.chance.sample(TAGS, 2), [True, False], strict=True))
    return change


@step(weight=10)
def write_product(turn: Turn) -> None:
    key = turn.pick([key for key in PRODUCT_KEYS if turn.world.only_follows(turn.host, key)] or PRODUCT_KEYS)
    kind = turn.pick(["patch"] * 5 + ["put", *(["delete", "sql"] if key in stored(turn) else [])])
    if kind != "sql" and turn.one_in(2):
        turn.receipt = "office", f"product-{next(turn.world.numbers)}"
    if kind == "patch":
        write(turn, key, "PATCH", some_patch(turn))
    elif kind == "put":
        write(turn, key, "PUT", Change({"title": None, "text": None, "tags": []} | some_values(turn)))
    elif kind == "delete":
        write(turn, key, "DELETE", Change(deletes=True))
    else:
        change = Change({"text": f"p{next(turn.world.numbers)}"}, turn.chance.randrange(1, 100), by="sql")
        update = f"UPDATE {PRODUCTS} SET text = '{change.values['text']}', hits = hits + {change.add}"
        turn.world.tell(f"{turn.host.name} {update} in {key}")
        run_sql(turn.host, f"{update} WHERE id = '{key.partition('/')[2]}'")
        note(turn, {key: change})


@step(weight=2)
def repeat_product(turn: Turn) -> None:
    """Takes a request that this node has not heard of."""
    unheard = [one for one in turn.world.outputs["keyed products"] if one[0] not in turn.ideal.receipts]
    turn.receipt, key, method, change = turn.pick(unheard[-4:])
    if change.deletes and key not in stored(turn):
        raise Skipped
    write(turn, key, method, change)
    turn.world.tally.twins += 1


@step()
def back_up_products(turn: Turn) -> None:
    if turn.host.is_outside:
        raise Skipped
    path = turn.world.folder / f"backup-{next(turn.world.numbers)}.db"
    turn.command("backup", path)
    turn.world.outputs["backups"].append(Backup(path, Ideal(turn.ideal)))


def lines_of(rows: dict[Key, Record]) -> str:
    return "".join(json.dumps({"id": key.partition("/")[2], **row}) + "\n" for key, row in rows.items())


def replace_all(turn: Turn, rows: dict[Key, Record]) -> Result:
    """A row of JSON clears the fields that it lacks."""
    turn.world.tell(f"-- the next input is {rows}")
    result = consent_to(turn, PRODUCTS, "import", "--replace", text=lines_of(rows))
    deletes = {key: Change(deletes=True) for key in stored(turn) if key not in rows}
    note(turn, deletes | {key: Change(EMPTY | row) for key, row in rows.items()})
    return result


def drop_all(turn: Turn) -> Result:
    result = consent_to(turn, PRODUCTS, "drop", "--yes")
    turn.world.note_drop(PRODUCTS)
    note(turn, {key: Change(deletes=True) for key in stored(turn)})
    return result


def compact_one(turn: Turn, key: Key) -> Result:
    result = consent_to(turn, PRODUCTS, "compact", "--id", key.partition("/")[2])
    turn.world.note_compaction(key)
    note(turn, {key: Change(by="compact")})
    return result


@step(weight=2)
def replace_products(turn: Turn) -> None:
    keys = turn.chance.sample(PRODUCT_KEYS, turn.pick([1, 2, 3]))
    result = replace_all(turn, {key: {"title": f"p{next(turn.world.numbers)}"} for key in keys})
    require_consent(turn, result, bool(result.deleted), replaces=True)


@step()
def drop_products(turn: Turn) -> None:
    turn.pick(list(stored(turn)))
    require_consent(turn, drop_all(turn), ends_records=True)


@step()
def compact_product(turn: Turn) -> None:
    require_consent(turn, compact_one(turn, turn.pick(list(stored(turn)))), ends_records=True)


def require_refusal(turn: Turn, text: str, refusal: str, *options: str) -> None:
    """Only a file is checked as a whole. An import from a pipe may stop half-way."""
    path = turn.world.folder / "products.jsonl"
    path.write_text(text)
    try:
        turn.command("import", path, "--collection", PRODUCTS, *options, refusal=refusal)
    except Refused:
        return note(turn, {})
    require(False, f"the import has taken {text:.300}")


@step()
def import_faulty_products(turn: Turn) -> None:
    """The fault comes after more rows than one request holds, and `--force` does not excuse it."""
    rows = {f"{PRODUCTS}/{number}": {"title": "new"} for number in range(turn.pick([1, 2_500]))}
    text = lines_of({PRODUCT_KEYS[0]: {"title": "changed"}, **rows, f"{PRODUCTS}/last": {"hits": "many"}})
    require_refusal(turn, text, "hits", *turn.pick([[], ["--update"], ["--replace", "--force"]]))


@step()
def import_products_without_ids(turn: Turn) -> None:
    """The rows may be those that the collection has."""
    record = turn.pick(list(stored(turn).values()))
    require_refusal(turn, json.dumps({name: record[name] for name in NAMES}) + "\n", "--force")
