"""Jobs that keep copies through `GET /api/_changes`: one for each node and each collection with history."""

import contextlib
import dataclasses

from harness.clients import Record, same
from harness.nodes import require

from .hosts import TRANSFERS, Host
from .ideal import Write
from .records import Key, keys_of
from .rights import USERS
from .steps import Refused, Turn, step
from .world import COLLECTIONS, UNEQUAL_COLLECTIONS, World, patiently, read

FOLLOWED = [*COLLECTIONS, *UNEQUAL_COLLECTIONS, TRANSFERS]


@dataclasses.dataclass
class Job:
    copy: dict[str, Record] = dataclasses.field(default_factory=dict)
    cursor: str | None = None
    # What the node was when it made the cursor.
    identity: int = 0
    breaks: int = 0
    writes: dict[Key, frozenset[Write]] = dataclasses.field(default_factory=dict)

    def has_met_drop(self, host: Host, collection: str) -> bool:
        """Whether a drop has arrived since the cursor, or a record that is older than a drop has come or gone."""
        for key in keys_of(collection):
            writes, known = host.ideal.writes[key], self.writes[key]
            for drop in [write for write in writes if write.change.by == "drop"]:
                survivors = [write for write in writes - drop.seen if write.number < drop.number]
                may_expire = any(write.after and write.after["expires_at"] for write in survivors)
                if drop not in known or may_expire or (survivors and writes != known):
                    return True
        return False


def job_of(world: World, host: Host, collection: str) -> Job:
    jobs = world.outputs["job", host.name, collection]
    if not jobs:
        jobs.append(Job())
    return jobs[0]


def fetch_page(world: World, host: Host, collection: str, limit: int) -> bool:
    """Returns whether more follows."""
    job = job_of(world, host, collection)
    request = f"GET /api/_changes?collection={collection}&limit={limit}" + f"&after={job.cursor}" * bool(job.cursor)
    is_foreign = bool(job.cursor) and job.identity != host.identity
    # A new database refuses an old cursor with 503 while it misses a replica. This job begins anew all the same.
    may_wait = is_foreign and (host.is_outside or len(world.side(host)) < len(world.hosts))

    def ask() -> tuple[int, Record]:
        answer = host.client().send(request)
        is_waiting = may_wait and "has never had the data" in answer.text
        require(answer.status != 503 or is_waiting, f"{host.name} answers {request} with 503: {answer.text}")
        return answer.status, answer.json

    status, page = patiently(ask)
    if status in [410, 503] and job.cursor:
        world.tell(f"-- the job for {collection} on {host.name} begins anew: {page['detail']}")
        is_allowed = is_foreign or job.breaks != host.breaks[collection] or job.has_met_drop(host, collection)
        require(is_allowed, f"{host.name} has lost the cursor of {collection} without a cause: {page['detail']}")
        world.tally.lost_cursors += 1
        job.copy, job.cursor = {}, None
        return True
    same(status, 200, f"the status of {request} on {host.name}")
    require(not is_foreign, f"{host.name} takes a cursor of its former identity")
    require(len(page["changes"]) <= limit, f"{request} got {len(page['changes'])} changes")
    for change in page["changes"]:
        job.copy.pop(change["id"], None)
        job.copy |= {change["id"]: change["record"]} if change["record"] else {}
    world.tally.pages += 1
    job.cursor, job.identity, job.breaks = page["cursor"], host.identity, host.breaks[collection]
    job.writes = dict(host.ideal.writes)
    return page["more"]


def catch_up(world: World, host: Host, collection: str, limit: int = 4) -> None:
    """Reads to the end. The copy must then be the node's list."""
    for _ in range(1_000):
        if not fetch_page(world, host, collection, limit):
            break
    listed = {record["id"]: record for record in read(host, f"/api/{collection}").json}
    copy = job_of(world, host, collection).copy
    for name in sorted({*listed, *copy}):
        same(copy.get(name), listed.get(name), f"the copy of {collection}/{name} on {host.name}")


def catch_up_all(world: World, host: Host) -> None:
    for collection in FOLLOWED:
        catch_up(world, host, collection)


@step("GET /api/_changes", weight=4)
def follow_changes(turn: Turn) -> None:
    """Some jobs stop after one page, so that writes fall between the pages."""
    for collection in FOLLOWED:
        if turn.one_in(2):
            catch_up(turn.world, turn.host, collection, turn.pick([1, 2, 500]))
        else:
            fetch_page(turn.world, turn.host, collection, 1)


@step()
def misuse_changes(turn: Turn) -> None:
    """A user asks, or staff takes a cursor to another node."""
    other = turn.pick([host for host in turn.world.hosts if host is not turn.host])
    cursor = job_of(turn.world, other, turn.collection).cursor
    request = f"GET /api/_changes?collection={turn.collection}" + f"&after={cursor}" * bool(cursor)
    turn.caller = turn.pick(["office", turn.pick(list(USERS))] if cursor else list(USERS))
    with contextlib.suppress(Refused):
        turn.send(request, expect=403 if turn.owner else 410)
