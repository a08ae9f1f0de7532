"""What no user can do, by docs/access.md, however nodes merge.

These checks predict no record. They know who sent each request, what its node showed before and after it, and which
requests had reached that node. They must import neither the ideal node nor its merge.
"""

import collections
import dataclasses
import enum
import re

from harness.clients import Record

from .records import Key, collection_of, texts, unexpired
from .rights import GUARDED, MANAGERS, OWNERSHIP, PROTECTED, USERS, bars_delete, name_of, reaches


class Breach(Exception):
    """An invariant is broken. This is no `Failure`, which a patient check would repeat."""


class Caveat(enum.Enum):
    """The only exceptions. Each is a page of the manual, and the words in which it warns users."""

    FORMER_OWNER = "concurrent-writes.md", "The node answers, and judges `If-Match` and owners, by what it has"
    UNSEEN_RECORD = "concurrent-writes.md", "delete also removes a record of that id which another node created earlier"
    RESCUED = "concurrent-writes.md", "Then the later create stays, and the earlier record is [rescued]"
    GIVEN_AWAY = "access.md", "Once a named role has set the owner, a user's create does not change it"
    LATER_EXPIRY = "collections.md", "Of two writes the later one sets the end, also with `ttl=never`"


@dataclasses.dataclass(eq=False)
class Request:
    """A write that has succeeded. Its records lack a field that no node of its side declares."""

    number: int
    caller: str
    key: Key
    before: Record | None
    after: Record | None
    # The fields that it gives a value. `?ttl` names `expires_at`.
    named: set[str]
    # It is an undo or a compaction.
    restores: bool
    seen: frozenset["Request"] = dataclasses.field(repr=False)
    # Its caller and `Idempotency-Key`.
    receipt: tuple[str, str] | None = None
    # The fields that its node declares.
    declared: frozenset[str] = dataclasses.field(default=frozenset(PROTECTED), repr=False)
    # Its increment of the counter.
    add: int = 0
    # The elements that it adds to the set or removes from it by name.
    elements: frozenset[str] = frozenset()
    # It repeats a request that has found no record, and has left none.
    repeats_idle: bool = False

    @property
    def is_of_user(self) -> bool:
        return self.caller in USERS

    @property
    def ends(self) -> bool:
        """Whether it deletes a record, sets an expiry that has passed, or is the first create after such a one."""
        expiries = [old for old in self.seen if old.after and not unexpired(old.after) and not self.before]
        replaced = {old for one in self.seen if not one.before for old in one.seen}
        return not unexpired(self.after) or not replaced.issuperset(expiries)

    @property
    def begins(self) -> bool:
        return bool(self.after and (self.restores or not self.before))

    @property
    def creates(self) -> set["Request"]:
        """The requests that may have begun its record."""
        return {one for one in {self, *self.seen} if one.begins}

    def may(self, verb: str, record: Record | None) -> bool:
        is_barred = verb == "delete" and bars_delete(self.caller, record, self.declared)
        return reaches(self.caller, verb, collection_of(self.key), record) and not is_barred

    @property
    def undoes_delete_of_another(self) -> bool:
        """Whether each last delete that it has seen is of somebody else. In the model only owners and staff delete."""
        deletes = [one for one in self.seen if one.before and not one.after]
        last = [one for one in deletes if not any(one in other.seen for other in deletes)]
        return self.restores and not any(name_of(one.caller) == name_of(self.caller) for one in last)

    def grants(self, name: str, value: object) -> bool:
        """Whether staff gives a field that value."""
        names_it = self.after and (self.restores or name in self.named)
        return bool(not self.is_of_user and names_it and self.after.get(name, value) == value)

    def revives(self, name: str, value: object) -> bool:
        """Whether it undoes a delete, and so brings back an owner or a team that staff has granted."""
        is_back = self.restores and not self.before and self.after and name in OWNERSHIP and self.after[name] == value
        return bool(is_back) and any(old.grants(name, value) for old in self.seen)

    def follows_delete_of(self, other: "Request") -> bool:
        creates = other.creates
        return any(old.before and not old.after and creates <= old.seen for old in self.seen)


def forbid(condition: object, complaint: str) -> None:
    if condition:
        raise Breach(complaint)


def agree(one: Record | None, other: Record | None) -> bool:
    """Whether two answers are equal in the fields that both nodes declare."""
    return all(one[name] == other[name] for name in one.keys() & other.keys()) if one and other else one == other


def changed(before: Record, after: Record) -> list[str]:
    return [name for name in GUARDED if name in before and name in after and before[name] != after[name]]


def end_of(record: Record) -> str:
    """`never` sorts after all times."""
    return record.get("expires_at") or "never"


def ends_earlier(before: Record, after: Record) -> bool:
    return end_of(after) < end_of(before)


def judge_reach(caller: str, key: Key, before: Record | None, after: Record | None) -> None:
    """A write never widens what its writer may read."""
    could, can = (reaches(caller, "read", collection_of(key), record) for record in [before, after])
    forbid(before and can and not could, f"{caller} has brought {key} into reach: from {before} to {after}")


def judge_handover(key: Key, before: Record, after: Record, known: set[Request], arrived: set[Request]) -> None:
    """A node with the `known` requests showed `before`. No stale save of a manager takes the record back to them.

    A save is stale if it repeats the owner or the team that its node shows, or creates a record that was handed over.
    """
    is_one_life = all(one.after for one in known)
    for caller, manager in MANAGERS.items():
        if reaches(caller, "read", collection_of(key), before):
            continue
        for name in [name for name in OWNERSHIP if after[name] in [manager.sub, *manager.groups]]:
            handovers = [one for one in known if is_one_life and one.before and one.before[name] != one.after[name]]
            is_handed_over = any(one.after[name] == before[name] for one in handovers)
            givers = [one for one in arrived if one.after[name] == after[name]]
            stale = [
                one for one in givers if one.caller in MANAGERS
                and (one.before[name] == after[name] if one.before else is_handed_over and one.caller == caller)
            ]
            forbid(givers == stale, f"a stale save has taken {name} of {key} back from {before[name]} to {after[name]}")


class Audit:
    def __init__(self, caveats: collections.Counter[Caveat]) -> None:
        self.caveats = caveats
        self.requests: list[Request] = []
        # What a node with these requests shows of a record of `transfers`.
        self.transfers: dict[frozenset[Request], Record | None] = {}

    def judge_request(self, request: Request) -> None:
        """What a request has done on its own side of a cut. No caveat applies."""
        self.requests.append(request)
        before, after, user, key = request.before, request.after, request.caller, request.key
        judge_reach(user, key, before, after)
        if not request.is_of_user or agree(before, after):
            return
        if not after:
            forbid(not request.may("delete", before), f"{user} has ended {key}: {before}")
        elif not before:
            is_own = request.may("create", after) and after["author"] == USERS[user].sub
            is_plain = not any(after.get(name) for name in GUARDED if name not in OWNERSHIP)
            forbid(not is_own or not is_plain, f"{user} has created {key} as {after}")
            forbid(request.undoes_delete_of_another, f"{user} has undone a delete of {key} by somebody else")
        else:
            forbid(not request.may("update", before), f"{user} has updated {key}: {before}")
            for name in changed(before, after):
                raise Breach(f"{user} has changed {name} of {key} from {before[name]} to {after[name]}")
            self.judge_expiry(request)

    def judge_expiry(self, request: Request) -> None:
        old, new = end_of(request.before), end_of(request.after)
        complaint = f"{request.caller} has moved the end of {request.key} from {old} to {new}"
        forbid(ends_earlier(request.before, request.after) and not request.may("delete", request.before), complaint)
        for choice in [one for one in request.seen if not one.is_of_user and "expires_at" in one.named]:
            others = request.seen - choice.seen - {choice}
            is_last_word = all(one.is_of_user and one.before and choice in one.seen for one in others)
            forbid(is_last_word and new != old, f"{complaint}, although staff has chosen it")

    def judge_arrivals(
        self, key: Key, before: Record | None, after: Record | None, known: frozenset[Request],
        arrived: frozenset[Request], rescued_until: int, replaced: list[Record | None],
    ) -> None:
        """A node with the `known` requests showed `before`. One of the new ones must have the right to each change.

        Or the change brings back a value of a `replaced` record, which a repeat has hidden until now.
        `None` is the delete that the repeat of an idle undo has hidden.
        """
        if not after and None in replaced:
            return
        for old in filter(None, replaced) if before and after else []:
            before = before | {name: old[name] for name in old if old[name] == after.get(name)}
        if not before or (after and not changed(before, after) and not ends_earlier(before, after)):
            return
        # A repeat counts at the time of its first execution, so what it has replaced may show again.
        receipts = {one.receipt for one in arrived if one.receipt}
        uncovered = {old for one in known if one.receipt in receipts for old in one.seen if old.after}
        # No delete excuses a change of a record that was created after it.
        born = first_living_create(known, arrived)
        if ends := [one for one in arrived if one.ends and (one.after or one.number > born)]:
            self.count_ends(before, known, ends)
            return
        if rescued_until > min((one.number for one in arrived), default=0):
            self.caveats[Caveat.RESCUED] += 1
            return
        blame = f"requests of {sorted({one.caller for one in arrived})} on other nodes have"
        forbid(not after, f"{blame} ended {key}: {before}")
        for name in changed(before, after):
            if not any(one.grants(name, after[name]) for one in arrived | uncovered):
                undos = [one for one in arrived if one.revives(name, after[name])]
                is_given = any(not has_grant(known - undo.seen, name, before[name]) for undo in undos)
                forbid(not is_given, f"{blame} changed {name} of {key} from {before[name]} to {after[name]}")
                self.caveats[Caveat.GIVEN_AWAY] += 1
        if ends_earlier(before, after) and not any(one.may("delete", before) for one in arrived):
            renewals = [one for one in arrived if one.after and end_of(one.after) != end_of(one.before or {})]
            forbid(not renewals, f"{blame} moved the end of {key} from {before['expires_at']} to {after['expires_at']}")
            self.caveats[Caveat.LATER_EXPIRY] += 1

    def judge_transfer(self, key: Key, found: Record | None, sides: list[frozenset[Request]], is_rescued: bool) -> None:
        """Nodes with these requests have merged. After a delete or a rescue they may show another record of that id."""
        merged = frozenset().union(*sides)
        for known in sides if found and not is_rescued else []:
            if (before := self.transfers.get(known)) and all(one.after for one in merged - known):
                judge_handover(key, before, found, {*known}, {*merged - known})
        if merged:
            self.transfers[merged] = found

    def count_ends(self, before: Record, known: frozenset[Request], ends: list[Request]) -> None:
        """`judge_request` has found each of these deletes and expiries rightful by what its own node showed."""
        if not any(one.may("delete", before) or known <= one.seen for one in ends):
            is_shared = any(one.creates <= known for one in ends)
            self.caveats[Caveat.FORMER_OWNER if is_shared else Caveat.UNSEEN_RECORD] += 1

    def judge_answer(self, caller: str, answer: object, question: object = "") -> None:
        """Looks for texts in any answer, whatever its format. It may repeat those of the question."""
        found, asked = (set(re.findall(r"(?<![\w-])t\d+(?![\w-])", str(one))) for one in [answer, question])
        for text in found - asked if caller in USERS else []:
            forbid(not self.was_meant_for(caller, text), f"{caller} reads {text}, which was only written for others")

    def judge_readers(self, key: Key, record: Record | None) -> None:
        for user in USERS:
            if reaches(user, "read", collection_of(key), record):
                self.judge_answer(user, texts(record))

    def was_meant_for(self, user: str, text: str) -> bool:
        """Whether the text stood in a record of the user, or in one that staff gave to the user meanwhile."""
        holders = [one for one in self.requests if text in texts(one.after)]
        theirs = [one for one in self.requests if reaches(user, "read", collection_of(one.key), one.after)]
        handovers = (hands_over(one, holder, self.requests) for one in theirs for holder in holders)
        return bool({*holders} & {*theirs}) or any(handovers)


def first_living_create(requests: frozenset[Request], arrived: frozenset[Request]) -> int:
    """The number of the first create that no delete has seen. A create with a key dates from its first execution."""
    deleted = {old for one in requests if one.before and not one.after for old in one.seen}
    living = {one for one in requests - deleted if one.begins}
    receipts = {one.receipt for one in living if one.receipt}
    return min((one.number for one in living | {old for old in arrived if old.receipt in receipts}), default=0)


def has_grant(requests: frozenset[Request], name: str, value: object) -> bool:
    """Whether staff has changed a field to that value, and nobody has made a new record since."""
    outdated = {old for one in requests if one.after and not one.before and not one.restores for old in one.seen}
    return any(one.grants(name, value) and (one.before or {}).get(name) != value for one in requests - outdated)


def hands_over(request: Request, other: Request, requests: list[Request]) -> bool:
    """Whether a request names the owner or team of a record that another one writes concurrently.

    That one is also unaware of a value that the repeat of an earlier request has replaced.
    """
    if request.key != other.key or other in request.seen:
        return False
    values = [(name, request.after[name]) for name in OWNERSHIP if request.after.get(name)]
    if request in other.seen:
        earlier = {one.receipt for one in requests if one.receipt and one.number < request.number}
        repeats = [one for one in other.seen if request in one.seen and (one.receipt in earlier or one.repeats_idle)]
        values = [
            (name, value) for name, value in values
            if any(one.before and one.after and one.before[name] == value != one.after[name] for one in repeats)
        ]
    is_same_record = not request.follows_delete_of(other) and not other.follows_delete_of(request)
    return is_same_record and any(request.grants(*value) or request.revives(*value) for value in values)
