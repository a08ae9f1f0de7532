"""One cluster, the ideal node of each of its sides, and the outputs that later steps feed back."""

import collections
import itertools
import json
import pathlib
import shutil
import tempfile
import time
from collections.abc import Callable
from typing import Any

from harness.clients import Answer, Record, same
from harness.nodes import PATIENCE_SECONDS, Failure, await_equal, await_settled

from .differences import Row
from .hosts import ENTRIES, ENTRY, NUMBERS, WORK, Host
from .ideal import KEYS, Change, Ideal, Key, Write, by_key, now, texts, unexpired
from .merging import Choice, Outcome, has_old_values, outcomes, outcomes_by, since_last_common_delete
from .rights import ACCESS, USERS, reaches

COLLECTIONS = list(ACCESS)
# A node deletes an expired record no sooner than this.
SWEEP_SECONDS = 3


class Spent(Exception):
    """An excused record no longer follows from its writes, so a new cluster has to take over."""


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


def rescued(host: Host) -> dict[Key, Record]:
    lines = map(json.loads, read(host, "/admin/rescued", "admin").text.splitlines())
    return {f"{line['_collection']}/{line['id']}": line for line in lines}


class World:
    def __init__(self, transport: str, excused: collections.Counter[Row]) -> None:
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=WORK))
        self.hosts = [Host(self.folder, number, transport) for number in NUMBERS]
        self.excused = excused
        self.counted: set[tuple[Row, object]] = set()
        self.story: list[str] = []
        self.numbers = itertools.count(1)
        self.outputs: dict[object, list[Any]] = collections.defaultdict(list)
        self.rescued_until: dict[Key, int] = collections.defaultdict(int)
        # The writes that nodes had when they were restored or evicted.
        self.old_copies = Ideal()
        # The texts that records have had while each user could read them.
        self.owned: dict[str, set[str]] = collections.defaultdict(set)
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
        shutil.rmtree(self.folder)

    def tell(self, text: str) -> None:
        self.story.append(f"{now()[11:]} {text}")

    def excuse(self, row: Row, cause: object = None) -> None:
        """Counts a difference, once for each cause."""
        if cause is None or (row, cause) not in self.counted:
            self.counted.add((row, cause))
            self.excused[row] += 1

    @property
    def running(self) -> list[Host]:
        return [host for host in self.hosts if host.is_up]

    def side(self, host: Host) -> list[Host]:
        return [other for other in self.running if other.is_cut == host.is_cut]

    def lacks_writes(self, host: Host, key: Key) -> bool:
        return any(other.ideal.writes[key] - host.ideal.writes[key] for other in self.hosts)

    def write(self, host: Host, key: Key, change: Change, at: str) -> None:
        ideal = host.ideal
        ideal.take(key, Write(next(self.numbers), at, change, ideal.writes[key], ideal.stored[key], host.is_outside))
        self.note(key, ideal.stored[key])
        for other in self.hosts:
            other.has_seen_all &= other.ideal is ideal

    def note(self, key: Key, record: Record | None) -> None:
        self.tell(f"    {key} = {record and list(record.values())}")
        self.note_readers(key, record)

    def note_readers(self, key: Key, record: Record | None) -> None:
        for user in USERS:
            if reaches(user, "read", key.split("/")[0], record):
                self.owned[user] |= texts(record)

    def note_handovers(self, key: Key, log: list[Write], known: frozenset[Write], chosen: set[Choice]) -> None:
        """Missed writes may arrive one by one. So a new owner gets texts that a later one of them replaces."""
        for write in set(log) - known:
            arrived = since_last_common_delete([one for one in log if one in known | write.seen | {write}])
            for choices in [set(), {choice for choice in chosen if choice[1] in arrived}]:
                self.note_readers(key, next(outcomes_by(choices, arrived)).stored)

    def compare(self, host: Host, collection: str, unknown: tuple[Key, ...] = ()) -> None:
        found, expected = shown(host, collection), host.ideal.records(collection)
        for key in sorted({*found, *expected} - {*unknown}):
            same(found.get(key), expected.get(key), f"{key} on {host.name}")

    def compare_entries(self, host: Host) -> None:
        found, expected = shown_entries(host), host.ideal.entries
        for key in sorted({*found, *expected}):
            same(found.get(key), expected.get(key), f"{key} on {host.name}")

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
        raise Failure(f"{key} is {found}, and the manual allows only {allowed[:6]}")

    def settle(self) -> None:
        """Waits until the nodes that are not cut off agree, and judges what they agree on."""
        hosts = [host for host in self.running if not host.is_cut]
        if hosts == self.hosts:
            await_settled(hosts)
        else:
            await_equal(hosts)
        self.tell(f"-- {', '.join(host.name for host in hosts)} agree")
        for host in hosts:
            for key, line in rescued(host).items():
                if line not in self.outputs["rescued"]:
                    self.tell(f"    {host.name} has rescued {key}: {line}")
                    self.outputs["rescued"].append(line)
                    self.rescued_until[key] = next(self.numbers)
            for write in [write for key in KEYS for write in host.ideal.log(key)[-1:] if host.is_outside]:
                if write.after and not unexpired(write.after, now(-SWEEP_SECONDS)):
                    write.may_be_swept = True
        merged = Ideal(*(host.ideal for host in hosts))
        found = {key: record for name in COLLECTIONS for key, record in shown(hosts[0], name).items()}
        is_spent = False
        for key in KEYS:
            if any(host.ideal.writes[key] != merged.writes[key] for host in hosts):
                try:
                    outcome = self.explain(key, merged.log(key), found.get(key), unexpired)
                except Failure:
                    pairs = [(one.ideal, old.ideal) for one, old in itertools.permutations(hosts, 2) if old.is_outside]
                    if not any(has_old_values(key, found.get(key), *pair) for pair in pairs):
                        raise
                    self.excuse(Row.OLD_VALUES)
                    outcome, is_spent = Outcome(found[key], set(), set()), True
                merged.stored[key] = outcome.stored
                self.note(key, merged.stored[key])
                for host in hosts:
                    self.note_handovers(key, merged.log(key), host.ideal.writes[key], outcome.chosen)
        self.excuse_rescued_entries(hosts[0], merged)
        for host in hosts:
            host.ideal, host.is_outside = merged, False
            self.compare_entries(host)
            for name in COLLECTIONS:
                self.compare(host, name)
        if is_spent:
            raise Spent
