"""Steps of an operator."""

import concurrent.futures
import contextlib
import dataclasses
import json
import pathlib
import signal

from harness.clients import Record, same
from harness.nodes import eventually, executable, require, run

from .consent import consent_to, require_consent, require_named
from .hosts import Host
from .ideal import Change, Ideal
from .records import KEYS, Key, by_key, fields, keys_of
from .steps import Refused, Skipped, Turn, step
from .world import rescued, rescued_copies
from .writes import await_sql, run_sql

RELOADED = 'reloaded="collections'


@dataclasses.dataclass
class Backup:
    path: pathlib.Path
    ideal: Ideal


def exported(collection: str, text: str) -> dict[Key, Record]:
    return by_key(collection, list(map(json.loads, text.splitlines())))


def keep_export(turn: Turn, text: str, ideal: Ideal) -> None:
    found = exported(turn.collection, text)
    same(found, ideal.records(turn.collection), "the export")
    if found:
        turn.world.outputs["exports"].append((turn.collection, text, Ideal(ideal), turn.start))


@step("export", "GET /admin/export/{collection}", weight=2)
def export(turn: Turn) -> None:
    keep_export(turn, turn.command("export", "--collection", turn.collection), turn.ideal)


@step(
    "import", "POST /admin/import/{collection}", "GET /admin/collections", "GET /admin/collections/{collection}/ids",
    "POST /admin/export/{collection}", weight=2,
)
def import_export(turn: Turn) -> None:
    collection, text, source, made = turn.pick(turn.world.outputs["exports"][-3:])
    turn.aim(keys_of(collection)[0])
    turn.aim_at_collection()
    options = turn.pick([[], [], ["--update"], ["--replace"], ["--replace", "--dry-run"]])
    turn.world.tell(f"-- the next input is the export of {made}")
    # With `--force`, an exported counter could count twice.
    result = consent_to(turn, collection, "import", *options, text=text, refusal="could count twice")
    require_consent(turn, result, bool(result.deleted), replaces=True)
    for key in [] if "--dry-run" in options else keys_of(collection):
        line, present = source.record(key), turn.ideal.record(key)
        if line and (not present or options):
            # Only in these two cases may the increments in the export count on top of it.
            is_plain = not turn.host.settings["cluster"]["seeds"] or (turn.ideal.writes[key] and not present)
            turn.wrote(Change(line, by="import", includes=frozenset() if is_plain else source.writes[key]), key)
        elif present and not line and "--replace" in options:
            turn.wrote(Change(deletes=True, by="import"), key)


@step("backup", "verify", "POST /admin/backup")
def backup(turn: Turn) -> None:
    """Another program counts by SQL meanwhile. The backup may have any first part of its increments."""
    if turn.host.is_outside:
        raise Skipped
    turn.aim_at(turn.ideal.record)
    path, count = turn.world.folder / f"backup-{turn.text()}.db", 0
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        command = pool.submit(turn.command, "backup", path)
        while count < 20 and concurrent.futures.wait([command], 0.005).not_done:
            run_sql(turn.host, f"UPDATE {turn.collection} SET hits = hits + 1 WHERE id = '{turn.id}'")
            count += 1
    command.result()
    run(executable(), "verify", path, statuses=(0, 3))
    text = run(executable(), "export", "--from", path, "--collection", turn.collection, statuses=(0, 3))
    saved = exported(turn.collection, text).get(turn.key)
    states, told = [Ideal(turn.ideal)], len(turn.world.story)
    for _ in range(count):
        turn.wrote(Change(add=1, by="sql"))
        states.append(Ideal(turn.ideal))
    turn.world.story[told:-1] = [f"{'':18}{count} increments by SQL meanwhile; the backup has {saved}"]
    await_sql(turn)
    ideal = next((state for state in states if state.record(turn.key) == saved), None)
    require(ideal, f"the backup has {turn.key} as {saved}")
    keep_export(turn, text, ideal)
    turn.world.outputs["backups"].append(Backup(path, ideal))


@step("compact", "POST /admin/collections/{collection}/compact")
def compact(turn: Turn) -> None:
    turn.aim_at(turn.ideal.record)
    compact_this(turn)


@step(weight=0)
def compact_this(turn: Turn) -> None:
    if not turn.record:
        raise Skipped
    result = consent_to(turn, turn.collection, "compact", "--id", turn.id, "--json")
    turn.world.note_compaction(turn.key)
    turn.wrote(Change(by="compact"))
    require_consent(turn, result, ends_records=True)
    require_named(turn, result.output)


@step("drop", "POST /admin/collections/{collection}/drop")
def drop(turn: Turn) -> None:
    # Frequent drops would leave the other steps no past.
    if any(write.change.by == "drop" for key in KEYS for write in turn.ideal.log(key)[-4:]):
        raise Skipped
    turn.aim_at_collection()
    result = consent_to(turn, turn.collection, "drop", "--yes", "--json")
    turn.world.note_drop(turn.collection)
    for key in turn.reach:
        turn.wrote(Change(deletes=True, by="drop"), key)
    require_consent(turn, result, ends_records=True)
    require_named(turn, result.output)


@step()
def reload(turn: Turn) -> None:
    """Adds or removes an index, and chooses what a search reads, on one node."""
    declaration = turn.host.settings["collections"][turn.collection]
    declaration["indexes"] = [] if declaration.get("indexes") else [["hits"]]
    declaration["search"] = turn.pick([False, True, ["title", "tags"], ["text", "title", "link"]])
    redeclare(turn, f"{turn.collection} with search: {declaration['search']}")


def follows_cluster(host: Host) -> bool:
    return host.settings["cluster"].get("declarations") == "shared"


def redeclare(turn: Turn, what: str, *options: str, refusal: str | None = None) -> None:
    """Makes the node follow its changed settings. `options` are those of `apply`."""
    host = turn.host
    if follows_cluster(host):
        turn.world.tell(f"-- the next input is {what}")
        turn.command("apply", "-", "--yes", *options, text=host.declarations, refusal=refusal)
        return
    count = host.log.read_text().count(RELOADED)
    turn.world.tell(f"{host.name} reloads {what}")
    host.configuration.write_text(json.dumps(host.settings))
    host.process.send_signal(signal.SIGHUP)
    eventually(f"{host.name} has reloaded", lambda: host.log.read_text().count(RELOADED) > count)


@step(
    "rescued list", "rescued restore", "rescued drop",
    "GET /admin/rescued", "POST /admin/rescued/restore", "POST /admin/rescued/drop", weight=2,
)
def decide_on_rescued(turn: Turn) -> None:
    turn.host = turn.pick([host for host in turn.world.side(turn.host) if rescued(host).keys() & KEYS])
    lines = rescued(turn.host)
    turn.aim_at(lambda key: key in lines)
    require(turn.id in turn.command("rescued", "list"), f"the command does not list {turn.key}")
    verb = turn.pick(["restore", "drop", "drop" if turn.record else "restore"])
    copies = [line for key, line in rescued_copies(turn.host) if key == turn.key]
    is_blocked = verb == "restore" and turn.record
    with contextlib.suppress(Refused):
        turn.command("rescued", verb, turn.id, "--collection", turn.collection, refusal="" if is_blocked else None)
    # A restore takes the latest copy, and a drop all of them.
    left = [line for key, line in rescued_copies(turn.host) if key == turn.key]
    same(left, copies if is_blocked else copies[1:] if verb == "restore" else [], f"the rescued copies of {turn.key}")
    if is_blocked:
        raise Refused
    turn.host.rescued_copies = [copy for copy in turn.host.rescued_copies if copy[0] != turn.key or copy[1] in left]
    if verb == "restore":
        turn.wrote(Change(fields(lines[turn.key]), by="import"))
