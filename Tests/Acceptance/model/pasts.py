"""What happens to a node. Steps run at each `yield`, and all nodes are together again at the end.

A `yield` with a cue runs that one step. It supplies what chance brings too rarely for a short run.
"""

import json
import random
import time
from collections.abc import Callable, Iterator
from typing import Any

from harness.clients import same
from harness.nodes import await_equal, eventually, executable, require, run

from .admin import Backup, exported
from .changes import catch_up_all
from .history import judge_conflicts, require_conflicts
from .hosts import Host
from .ideal import Ideal
from .rights import USERS
from .steps import Cue, Skipped, Step
from .transfers import toggle_weight
from .world import COLLECTIONS, World, patiently, read

PASTS: dict[str, Step] = {}
# The clock of a node that starts from a killed node's file, or from a backup, can be this far ahead of that moment.
CLOCK_LEAD_SECONDS = 1.1


def past(*covers: str) -> Callable[[Any], Any]:
    def add(function: Any) -> Any:
        PASTS[function.__name__] = Step(function, covers)
        return function

    return add


def part(world: World, host: Host, how: str) -> None:
    if host.is_up:
        await_equal(world.side(host))
    world.tell(f"-- {host.name} {how}")
    host.ideal = Ideal(host.ideal)


def cut(world: World, host: Host) -> None:
    part(world, host, "is cut off")
    host.set_cut(True)


def stop(world: World, host: Host, kills: bool = False) -> None:
    part(world, host, "is killed" if kills else "stops")
    if kills:
        host.kill()
    else:
        host.stop()
    host.clock_is_right = time.monotonic() + CLOCK_LEAD_SECONDS


def start(world: World, host: Host) -> None:
    time.sleep(max(0, host.clock_is_right - time.monotonic()))
    world.tell(f"-- {host.name} starts")
    host.launch()
    host.await_state("ready")
    for collection in COLLECTIONS if host.is_cut else []:
        world.compare(host, collection)


def rejoin(world: World, host: Host) -> None:
    world.tell(f"-- {host.name} comes back")
    host.set_cut(False)
    if not host.is_up:
        start(world, host)
    world.settle()
    for member in world.running:
        if not member.is_cut:
            catch_up_all(world, member)
        patiently(require_conflicts, member)
        for caller in ["office", *USERS]:
            judge_conflicts(world, member, caller)


def come_back(world: World, host: Host, is_cut: bool) -> Iterator[None]:
    if is_cut:
        cut(world, host)
        start(world, host)
        yield
    rejoin(world, host)


def other_than(world: World, host: Host, chance: random.Random) -> Host:
    return chance.choice([other for other in world.hosts if other is not host])


def operate(world: World, host: Host, *words: str, text: str = "") -> str:
    def attempt() -> str:
        result = host.command(*words, text=text)
        require(result.returncode == 0, f"{words[0]} failed: {result.stderr}")
        return result.stdout

    world.tell(f"-- {host.name} $ {' '.join(words)}")
    return patiently(attempt)


@past()
def cut_off(world: World, host: Host, chance: random.Random) -> Iterator[None]:
    """A third node may be down while the two sides meet."""
    cut(world, host)
    yield
    if chance.randrange(3) == 0:
        stop(world, third := other_than(world, host, chance))
        rejoin(world, host)
        yield
        host = third
    rejoin(world, host)


@past("check")
def returned(world: World, host: Host, chance: random.Random) -> Iterator[None]:
    stop(world, host, kills=bool(chance.randrange(2)))
    yield
    run(executable(), "check", host.database)
    yield from come_back(world, host, chance.randrange(3) == 0)


@past()
def backed_up_by_schedule(world: World, host: Host, chance: random.Random) -> Iterator[None]:
    """A backup is due when the node returns. It must have the writes that the node has missed."""
    stop(world, host, kills=bool(chance.randrange(2)))
    yield
    directory = world.folder / f"backups-{next(world.numbers)}"
    host.settings["node"]["backup"] = {"directory": str(directory)}
    rejoin(world, host)
    del host.settings["node"]["backup"]
    eventually(f"{host.name} has made a good backup", lambda: host.info()["backup"].get("file"))
    [path] = directory.glob("*.db")
    world.tell(f"-- {host.name} has made {path.name}")
    for collection in COLLECTIONS:
        text = run(executable(), "export", "--from", path, "--collection", collection)
        same(exported(collection, text), host.ideal.records(collection), f"{collection} in the scheduled backup")
    world.outputs["backups"].append(Backup(path, Ideal(host.ideal)))


@past("apply", "declare", "GET /admin/declarations", "PUT /admin/declarations")
def follows_the_cluster(world: World, host: Host, chance: random.Random) -> Iterator[Cue | None]:
    """The node misses an `apply`, and follows it on its return. Meanwhile its reloads are further ones.

    The other nodes keep their own declarations, which unequal.py needs.
    """
    kills, member = bool(chance.randrange(2)), other_than(world, host, chance)
    toggle_weight(host)
    file = host.declarations
    # The file may undo the node's last reload, whose news is still on its way.
    eventually(
        f"{member.name} knows that {host.name} has other declarations",
        lambda: f"{host.name}: " in member.command("apply", "-", text=file).stdout,
    )
    stop(world, host, kills)
    output = operate(world, member, "apply", "-", "--yes", text=file)
    require(f"{host.name}: " in output, f"apply does not name {host.name}: {output}")
    await_equal(world.side(member))
    toggle_weight(host)
    host.settings["cluster"]["declarations"] = "shared"
    start(world, host)
    toggle_weight(host)

    def require_file() -> None:
        for text in [file, operate(world, host, "declare")]:
            changes = json.loads(operate(world, host, "apply", "-", "--json", text=text))["changes"]
            same(changes, [], f"what {host.name} has not followed")
        same("weight" in read(host, "/api").text, "weight" in file, f"whether {host.name} serves the field")

    patiently(require_file)
    rejoin(world, host)
    yield Cue(host, "reload_transfers")
    yield Cue(host, "shorten_ttl")
    yield
    stop(world, host)
    host.settings["cluster"]["declarations"] = "local"
    rejoin(world, host)


@past("adopt")
def new(world: World, host: Host, chance: random.Random) -> Iterator[None]:
    """The node gets an empty disk, or only a new identity."""
    stop(world, host)
    if chance.randrange(4):
        world.tell(f"-- {host.name} gets an empty disk")
        host.wipe()
    else:
        world.tell(f"-- {host.name} adopts its file")
        run(executable(), "adopt", host.database)
        host.identity += 1
        host.is_outside, host.has_seen_all = True, False
    yield from come_back(world, host, chance.randrange(3) > 0)


@past("restore")
def restored(world: World, host: Host, chance: random.Random) -> Iterator[Cue | None]:
    if not world.outputs["backups"]:
        yield Cue(host, "backup")
        yield
    if not world.outputs["backups"]:
        raise Skipped
    restore(world, host, chance.choice(world.outputs["backups"]))
    yield from come_back(world, host, bool(chance.randrange(2)))


def restore(world: World, host: Host, backup: Backup) -> None:
    stop(world, host)
    host.wipe()
    world.tell(f"-- {host.name} is restored from {backup.path.name}")
    run(executable(), "restore", backup.path, host.database, statuses=(0, 3))
    host.ideal = Ideal(backup.ideal)


@past()
def reverted(world: World, host: Host, chance: random.Random) -> Iterator[None]:
    """The disk goes back to a snapshot, and the node keeps its identity. The others have all that it forgets."""
    stop(world, host, kills=bool(chance.randrange(2)))
    files, ideal = {path: path.read_bytes() for path in host.files}, Ideal(host.ideal)
    rejoin(world, host)
    yield
    catch_up_all(world, host)
    stop(world, host)
    world.tell(f"-- the disk of {host.name} goes back")
    for path in host.files:
        path.unlink()
    for path, content in files.items():
        path.touch(0o600)
        path.write_bytes(content)
    host.ideal, host.has_seen_all, host.rescued_copies = ideal, False, []
    host.break_histories()
    rejoin(world, host)


def evict(world: World, host: Host, member: Host) -> None:
    cut(world, host)
    operate(world, member, "evict", "--force", host.name)
    host.is_outside = True


@past("evict", "POST /admin/evict")
def evicted(world: World, host: Host, chance: random.Random) -> Iterator[Cue | None]:
    """The cluster gets time to collect its deletes. If it is slower, the node has only less to rescue."""
    evict(world, host, member := other_than(world, host, chance))
    yield
    yield Cue(member, "delete_shared_record")
    end = time.monotonic() + 5
    while world.forgets and member.total("acs_store_tombstones") and time.monotonic() < end:
        time.sleep(0.2)
    rejoin(world, host)
    yield Cue(host, "decide_on_rescued")


@past("leave", "POST /admin/leave", "detach")
def joined_from_outside(world: World, host: Host, chance: random.Random) -> Iterator[None]:
    """The node leaves, begins a cluster of its own, and brings that cluster's records along."""
    part(world, host, "begins another cluster")
    patiently(lambda: host.client("admin").expect(200, "POST /admin/rescued/drop", {"all": True}))
    operate(world, host, "leave")
    host.await_end()
    host.wipe()
    settings = host.settings["cluster"]
    host.settings["cluster"] = {**settings, "name": "outside", "seeds": []}
    cut(world, host)
    start(world, host)
    yield
    stop(world, host)
    world.detached.append(json.loads(run(executable(), "check", host.database, "--json"))["node_id"])
    run(executable(), "detach", host.database)
    # `detach` forgets deletes, so a repeat of an earlier write to such a record is executed again.
    ended = [writes for writes in host.ideal.writes.values() if any(write.change.deletes for write in writes)]
    world.outputs["detached keys"] += {write.change.receipt for writes in ended for write in writes}
    host.identity += 1
    host.settings["cluster"] = settings
    rejoin(world, host)
