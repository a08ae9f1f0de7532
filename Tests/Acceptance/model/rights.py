"""The callers, and the records that each of them reaches."""

import dataclasses
from collections.abc import Collection

from harness.clients import Record


@dataclasses.dataclass
class User:
    sub: str
    groups: list[str]


OWNERS = ["ann", "ben"]
TEAMS = ["red", "blue"]
# The holders of JWTs. The last two have left the team red. The callers `office` and `admin` reach all records.
USERS = {
    "ann": User("ann", ["red"]), "ben": User("ben", TEAMS),
    "former-ann": User("ann", []), "former-ben": User("ben", ["blue"]),
}
# Their JWTs also have the role `manager`, which only `transfers` names.
MANAGERS = {"mia": User("mia", ["red"]), "max": User("max", [])}
OF_OWNERS = {"read": ["owner", "office"], "write": ["owner", "office"]}
OF_TEAMS = {"read": ["owner", "team", "office"], "write": ["team", "office"], "delete": ["owner", "office"]}
ACCESS = {
    "notes": OF_OWNERS, "sessions": OF_OWNERS, "cards": OF_TEAMS,
    "orders": OF_OWNERS | {"delete": ["office"]}, "posts": OF_TEAMS,
    "transfers": {"read": ["owner", "team", "office"], "write": ["manager", "office"]},
}
OWNERSHIP = ["author", "board"]
# The fields with a `write` of their own.
PROTECTED = ["paid", "banned"]
# No user changes these fields.
GUARDED = OWNERSHIP + PROTECTED


def name_of(caller: str) -> str:
    """What a field with `auto: user` gets."""
    user = (USERS | MANAGERS).get(caller)
    return user.sub if user else caller


def bars_delete(caller: str, record: Record | None, declared: Collection[str] = PROTECTED) -> bool:
    """Whether the record has a protected field that is set. A node knows only those that it declares."""
    return caller in USERS and any((record or {}).get(name) for name in PROTECTED if name in declared)


def reaches(caller: str, verb: str, collection: str, record: Record | None) -> bool:
    user, roles = (USERS | MANAGERS).get(caller), ACCESS[collection].get(verb, ACCESS[collection]["write"])
    if not record or not user or (caller in MANAGERS and "manager" in roles):
        return bool(record)
    return ("owner" in roles and record["author"] == user.sub) or ("team" in roles and record["board"] in user.groups)
