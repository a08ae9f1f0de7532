"""One cluster, the ideal node of each of its sides, and the outputs that later steps feed back."""

import collections
import dataclasses
import itertools
import json
import pathlib
import shutil
import tempfile
import time
from collections.abc import Callable
from typing import Any

from harness.clients import Answer, Record, same
from harness.nodes import PATIENCE_SECONDS, Failure, await_equal, await_settled, require

from .differences import Row
from .hosts import ENTRIES, ENTRY, NUMBERS, PRODUCTS, TRANSFERS, WORK, Host
from .ideal import Change, Ideal, Write, first_executions
from .invariants import Audit, Caveat, Request
from .ledger import Fate, Ledger, RareCase, executions_of
from .merging import Outcome, outcomes
from .records import EMPTY, KEYS, PRODUCT_KEYS, TRANSFER_KEYS, UNEQUAL_KEYS, Key, by_key, collection_of, now, unexpired
from .rights import reaches

COLLECTIONS = list(dict.fromkeys(map(collection_of, KEYS)))
UNEQUAL_COLLECTIONS = list(dict.fromkeys(map(collection_of, UNEQUAL_KEYS)))
# A node deletes an expired record no sooner than this.
SWEEP_SECONDS = 3


def patiently(check: Callable[..., Any], *arguments: object) -> Any:
    """Repeats a check until it passes."""
    end, pause = time.monotonic() + PATIENCE_SECONDS, 0.01
    while True:
        try:
            return check(*arguments)
        except Failure:
            if time.monotonic() > end:
                raise
        time.sleep(pause := min(pause * 1.5, 0.5))


def read(host: Host, path: str, caller: str = "office", token: str | None = None) -> Answer:
    """A busy node may answer 503 for a while."""
    headers = {"Sync-Token": token} if token else {}
    return patiently(lambda: host.client(caller).expect(200, f"GET {path}", None, headers))


def shown(host: Host, collection: str) -> dict[Key, Record]:
    return by_key(collection, read(host, f"/api/{collection}").json)


def shown_entries(host: Host) -> dict[Key, Record]:
    return {
        f"{collection}/{record['id']}": {name: record[name] for name in ENTRY["fields"]}
        for collection in ENTRIES for record in read(host, f"/api/{collection}").json
    }


def rescued_copies(host: Host) -> list[tuple[Key, Record]]:
    lines = map(json.loads, read(host, "/admin/rescued", "admin").text.splitlines())
    return [(f"{line['_collection']}/{line['id']}", line) for line in lines]


def rescued(host: Host) -> dict[Key, Record]:
    """The latest copy of each record, which is listed first."""
    return dict(reversed(rescued_copies(host)))


@dataclasses.dataclass
class Tally:
    """What all clusters of a run have met."""

    excused: collections.Counter[Row] = dataclasses.field(default_factory=collections.Counter)
    caveats: collections.Counter[Caveat] = dataclasses.field(default_factory=collections.Counter)
    fates: collections.Counter[Fate] = dataclasses.field(default_factory=collections.Counter)
    rare_cases: collections.Counter[RareCase] = dataclasses.field(default_factory=collections.Counter)
    # A merge is one record on nodes that meet with different writes. In a concurrent one, no node has all of them.
    merges: int = 0
    concurrent_merges: int = 0
    # The answers of `_changes` with 200, and with 410.
    pages: int = 0
    lost_cursors: int = 0
    # The repeats that a node has executed, since it had not heard of the first write.
    twins: int = 0

    @property
    def is_thin(self) -> bool:
        return self.concurrent_merges * 2 < self.merges


class World:
    def __init__(self, transport: str, retention: str, tally: Tally) -> None:
        self.forgets = retention == "short"
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=WORK))
        self.hosts = [Host(self.folder, number, transport, retention) for number in NUMBERS]
        self.tally = tally
        self.audit = Audit(tally.caveats)
        self.ledger = Ledger(tally.fates, self.note_rare_case)
        # The collections and keys whose last drop or compaction may have missed a replica, with its time.
        self.ended: dict[str, str] = {}
        # The keyed requests that have found no record, and have left none.
        self.idle_executions: set[tuple[tuple[str, str], Key]] = set()
        self.counted: set[tuple[Row | RareCase, object]] = set()
        # The key, field and time of those that a node has listed, and their lost values.
        self.conflicts: set[tuple[str, ...]] = set()
        self.lost: dict[tuple[str, ...], object] = {}
        # Those of the last meeting, as the story tells them.
        self.listed: set[str] = set()
        # The ids that nodes had in another cluster.
        self.detached: list[str] = []
        self.story: list[str] = []
        self.numbers = itertools.count(1)
        self.outputs: dict[object, list[Any]] = collections.defaultdict(list)
        self.rescued_until: dict[Key, int] = collections.defaultdict(int)
        # For each author and item.
        self.rating_keys: dict[tuple[str, str], Key] = {}

    def open(self) -> None:
        for host in self.hosts:
            host.launch()
        self.settle()

    def close(self) -> None:
        for host in self.hosts:
            host.kill()
            host.set_cut(False)

    def keep(self) -> str:
        """Copies the story and the files of the closed cluster to a folder that outlasts the test."""
        (self.folder / "story.txt").write_text("\n".join(self.story) + "\n")
        return shutil.copytree(self.folder, tempfile.mkdtemp(prefix="acs-model-"), dirs_exist_ok=True)

    def tell(self, text: str) -> None:
        self.story.append(f"{now()[11:]} {text}")

    def excuse(self, row: Row, cause: object = None) -> None:
        """Counts a difference, once for each cause."""
        if cause is None or (row, cause) not in self.counted:
            self.counted.add((row, cause))
            self.tally.excused[row] += 1

    def note_rare_case(self, case: RareCase, cause: object) -> None:
        if (case, cause) not in self.counted:
            self.counted.add((case, cause))
            self.tally.rare_cases[case] += 1
            self.tell(f"-- a rare case: {case.value}: {cause!s:.200}")

    @property
    def running(self) -> list[Host]:
        return [host for host in self.hosts if host.is_up]

    def side(self, host: Host) -> list[Host]:
        return [other for other in self.running if other.is_cut == host.is_cut]

    def lacks_writes(self, host: Host, key: Key) -> bool:
        return any(other.ideal.writes[key] - host.ideal.writes[key] for other in self.hosts)

    def only_follows(self, host: Host, key: Key) -> bool:
        """Whether the other side of a cut has all of this node's writes to the key."""
        others = [other for other in self.running if other.is_cut != host.is_cut]
        return any(host.ideal.requests[key] <= other.ideal.requests[key] for other in others)

    def write(self, host: Host, caller: str, key: Key, change: Change, at: str) -> None:
        """The step goes on to compare the nodes with this write, so the invariants get only what they have shown."""
        ideal = host.ideal
        is_beyond = host.is_outside and (self.forgets or host.settings["cluster"].get("name") == "outside")
        write = Write(
            next(self.numbers), at, change, ideal.writes[key], ideal.stored[key], host.is_outside, is_beyond, host.name
        )
        ideal.take(key, write)
        self.note(key, ideal.stored[key])
        if write.before or write.after or reaches(caller, "delete", collection_of(key), write.stored):
            named = {name for name in change.values if name != "expires_at" or change.pins}
            restores = change.by in ["undo", "compact"]
            self.note_request(host, caller, key, write.before, write.after, named, restores, change)
        elif change.receipt:
            self.idle_executions.add((change.receipt, key))
        for other in self.hosts:
            other.has_seen_all &= other.ideal is ideal

    def note(self, key: Key, record: Record | None) -> None:
        self.tell(f"    {key} = {record and ', '.join(f'{value!s:.24}' for value in record.values())}")

    def note_request(
        self, host: Host, caller: str, key: Key, before: Record | None, after: Record | None, named: set[str],
        restores: bool, change: Change | None = None,
    ) -> None:
        seen, change = host.ideal.requests[key], change or Change()
        declared = frozenset(host.settings["collections"][collection_of(key)]["fields"])
        request = Request(
            next(self.numbers), caller, key, before, after, named, restores, seen, change.receipt, declared, change.add,
            frozenset(change.elements), (change.receipt, key) in self.idle_executions,
        )
        self.audit.judge_request(request)
        host.ideal.requests[key] |= {request}

    def acknowledge(
        self, host: Host, caller: str, key: Key, before: Record | None, after: Record | None,
        change: Change | None = None,
    ) -> None:
        """Notes a write for the next merge, without judging its caller's rights."""
        seen, change = host.ideal.requests[key], change or Change()
        request = Request(
            next(self.numbers), caller, key, before, after, {*change.values}, change.by in ["undo", "compact"], seen,
            change.receipt, add=change.add, elements=frozenset(change.elements),
        )
        host.ideal.requests[key] |= {request}

    def note_drop(self, collection: str) -> None:
        self.ended[collection] = now()

    def note_compaction(self, key: Key) -> None:
        self.ended[key] = now()

    def observe(self, host: Host, collection: str) -> dict[Key, Record]:
        """The records on this node's side, with all fields that its nodes declare."""
        fullest = max(self.side(host), key=lambda one: len(one.settings["collections"][collection]["fields"]))
        records = read(fullest, f"/api/{collection}").json
        # A node that lacks the field gives its new records no default.
        records = [record | {"banned": bool(record["banned"])} if "banned" in record else record for record in records]
        return {f"{collection}/{record['id']}": record for record in records}

    def compare(self, host: Host, collection: str, unknown: tuple[Key, ...] = ()) -> None:
        found, expected = shown(host, collection), host.ideal.records(collection)
        for key in sorted({*found, *expected} - {*unknown}):
            same(found.get(key), expected.get(key), f"{key} on {host.name}")

    def compare_entries(self, host: Host) -> None:
        found, expected = shown_entries(host), host.ideal.entries
        for key in sorted({*found, *expected}):
            same(found.get(key), expected.get(key), f"{key} on {host.name}")

    def may_rescue(self, key: Key) -> bool:
        """Within the retention, and without a drop or a compaction, only `detach` and a renewal can cause that."""
        can_expire = "ttl" in self.hosts[0].settings["collections"][collection_of(key)]
        is_detached = any(write.is_beyond for host in self.hosts for write in host.ideal.writes.get(key, []))
        is_detached |= key in PRODUCT_KEYS and bool(self.detached)
        return self.forgets or can_expire or is_detached

    def excuse_rescued_entries(self, host: Host, merged: Ideal) -> None:
        found = shown_entries(host)
        for key, entry in list(merged.entries.items()):
            if self.rescued_until[key] and found.get(key) != entry:
                self.excuse(Row.RESCUED, key)
                del merged.entries[key]
                if key in found:
                    merged.entries[key] = entry | {name: found[key][name] for name in ["stars", "paid"]}

    def explain(self, key: Key, log: list[Write], found: object, view: Callable[[Any], object]) -> Outcome:
        """The outcome of these writes whose `view` is what a node shows."""
        allowed = []
        for outcome in outcomes(log, self.rescued_until[key]):
            if view(outcome.stored) == found:
                for row, write in outcome.excuses:
                    self.excuse(row, write)
                return outcome
            if view(outcome.stored) not in allowed:
                allowed.append(view(outcome.stored))
        raise Failure(f"{key} is {found}, and differences.md allows only {allowed[:6]}")

    def audit_merge(self, key: Key, hosts: list[Host], merged: Ideal, found: Record | None) -> None:
        requests, names = merged.requests[key], [host.name for host in hosts]
        firsts = first_executions(merged.log(key)) if key in KEYS else {}
        for host in hosts:
            # What a repeat has replaced comes back with its node, or with a first execution that has changed nothing.
            news = merged.writes[key] - host.ideal.writes[key] if key in KEYS else frozenset()
            replaced = [
                repeat.before for repeat, first in firsts.items()
                if (repeat.is_away and repeat.node in names and repeat.before)
                or (first in news and not (first.before or first.after) and (repeat.before or repeat.after))
            ]
            known = host.ideal.requests[key]
            before = host.ideal.record(key) if key in KEYS else host.ideal.observed.get(key)
            self.audit.judge_arrivals(key, before, found, known, requests - known, self.rescued_until[key], replaced)
        self.audit.judge_readers(key, found)
        self.count_merge(key, hosts, merged)

    def count_merge(self, key: Key, hosts: list[Host], merged: Ideal) -> None:
        is_complete = [host.ideal.requests[key] == merged.requests[key] for host in hosts]
        self.tally.merges += not all(is_complete)
        self.tally.concurrent_merges += not any(is_complete)

    def audit_losses(self, hosts: list[Host], merged: Ideal, found: dict[Key, Record | None]) -> None:
        number = next(self.numbers)
        lists = [read(host, "/api/_conflicts").json for host in hosts]
        for conflict in itertools.chain(*lists):
            self.ledger.note_conflict(number, conflict)
        listed = {" ".join(f"{part!s:.30}" for part in one.values()) for one in itertools.chain(*lists)}
        for line in sorted(listed ^ self.listed):
            self.tell(f"    {'conflict' if line in listed else 'no longer listed'}: {line}")
        self.listed = listed
        for host in hosts:
            copies = rescued_copies(host)
            for key, record in copies:
                self.ledger.note_rescued(number, key, record)
            for key, record in [copy for copy in host.rescued_copies if copy not in copies]:
                values = [item for item in record.items() if item[0] in EMPTY and item[1] != EMPTY[item[0]]]
                is_kept = any(name == key and all(item in copy.items() for item in values) for name, copy in copies)
                require(is_kept, f"{host.name} no longer lists {key} as rescued: {record}")
            host.rescued_copies = copies
        for key, requests in merged.requests.items():
            self.ledger.judge(key, requests, found.get(key))
        if hosts == self.hosts:
            try:
                self.require_kept_conflicts(lists, merged)
            except Failure:
                # An old version may arrive after the nodes agree, and raise a conflict between two of these reads.
                await_settled(hosts)
                self.require_kept_conflicts([read(host, "/api/_conflicts").json for host in hosts], merged)

    def require_kept_conflicts(self, lists: list[list[Record]], merged: Ideal) -> None:
        """Each node lists a conflict until it is dismissed, or its collection is dropped. No run lasts a day.

        The nodes withdraw a conflict once they know that only a repeat has caused it."""
        def name_of(conflict: Record) -> tuple[str, ...]:
            return f"{conflict['collection']}/{conflict['id']}", conflict["field"], conflict["at"]

        names = [{name_of(one) for one in listed if one["collection"] in [*COLLECTIONS, PRODUCTS]} for listed in lists]
        self.conflicts = self.conflicts.union(*names) - {name[:3] for name in merged.dismissed}
        self.conflicts = {name for name in self.conflicts if name[2] > self.ended.get(collection_of(name[0]), "")}
        repeated = {
            key for key, requests in merged.requests.items()
            if any(len(executions_of(one, requests)) > 1 for one in requests)
        }
        self.conflicts = {name for name in self.conflicts if name[0] not in repeated or any(name in on for on in names)}
        self.lost |= {name_of(one): one["lost"] for listed in lists for one in listed}
        for name in [name for name in self.conflicts.difference(*names) if name[1] == "hits"]:
            if sum(bool(one.after) and one.after["hits"] == self.lost[name] for one in merged.requests[name[0]]) > 1:
                self.note_rare_case(RareCase.ASSIGNED_AGAIN, name)
                self.conflicts.remove(name)
        missing = {host.name: self.conflicts - found for host, found in zip(self.hosts, names, strict=True)}
        require(not any(missing.values()), f"nodes do not list these conflicts: {missing}")

    def settle(self) -> None:
        """Waits until the nodes that are not cut off agree, and judges what they agree on."""
        hosts = [host for host in self.running if not host.is_cut]
        if hosts == self.hosts:
            await_settled(hosts)
        else:
            await_equal(hosts)
        self.tell(f"-- {', '.join(host.name for host in hosts)} agree")
        has_outsider = any(host.is_outside for host in hosts)
        for host in hosts:
            for key, line in rescued(host).items():
                if line not in self.outputs["rescued"]:
                    self.tell(f"    {host.name} has rescued {key}: {line}")
                    self.outputs["rescued"].append(line)
                    if self.may_rescue(key):
                        self.rescued_until[key] = next(self.numbers)
                    else:
                        is_ended = key in self.ended or collection_of(key) in self.ended
                        require(is_ended, f"{host.name} has rescued {key} within the retention")
            for write in [write for key in KEYS for write in host.ideal.log(key)[-1:] if has_outsider]:
                if write.after and not unexpired(write.after, now(-SWEEP_SECONDS)):
                    write.may_be_swept = True
        merged = Ideal(*(host.ideal for host in hosts))
        found = {key: record for name in COLLECTIONS for key, record in shown(hosts[0], name).items()}
        merged.observed = dict(item for name in UNEQUAL_COLLECTIONS for item in self.observe(hosts[0], name).items())
        merged.observed |= shown(hosts[0], PRODUCTS)
        for key in UNEQUAL_KEYS + PRODUCT_KEYS:
            self.note(key, merged.observed.get(key))
        for key in KEYS + UNEQUAL_KEYS:
            self.audit_merge(key, hosts, merged, (found | merged.observed).get(key))
        for key in PRODUCT_KEYS:
            self.count_merge(key, hosts, merged)
        transfers = shown(hosts[0], TRANSFERS)
        self.audit_losses(hosts, merged, found | merged.observed | transfers | shown_entries(hosts[0]))
        for key in TRANSFER_KEYS:
            sides = [host.ideal.requests[key] for host in hosts]
            self.audit.judge_transfer(key, transfers.get(key), sides, bool(self.rescued_until[key]))
        absent = {host.name: host.ideal for host in self.hosts if host not in hosts}
        for key in KEYS:
            for repeat, first in first_executions(merged.log(key)).items():
                repeat.is_away = repeat.node in absent and first not in absent[repeat.node].writes[key]
            if any(host.ideal.writes[key] != merged.writes[key] for host in hosts):
                merged.stored[key] = self.explain(key, merged.log(key), found.get(key), unexpired).stored
                self.note(key, merged.stored[key])
        self.excuse_rescued_entries(hosts[0], merged)
        for host in hosts:
            if host.is_outside and (self.forgets or not host.has_joined):
                # It has had its first sync, or may have missed a drop whose trace is collected.
                host.break_histories()
            host.ideal, host.is_outside, host.has_joined = merged, False, True
            self.compare_entries(host)
            for name in COLLECTIONS:
                self.compare(host, name)
