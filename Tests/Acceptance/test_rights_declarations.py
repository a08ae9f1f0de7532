"""What `check-config` says of rights, teams, keys, limits and references, and how `GET /api` shows them."""

import json
import re
import subprocess

from harness.clients import Client
from harness.nodes import PATIENCE_SECONDS, executable
from test_rights import ADMIN, CARDS, TEAM, TITLES, serving

FIELDS = {"author": "string", "board": "string", "size": "integer", "hits": "counter", "tags": "set"}
LIMITS = {"limits": {"writes": "60/m"}}
TOKEN = "the-token-of-the-server"


def check(folder, collections, has_jwt=True, **http):
    """The exit status and the messages. The node has the role `staff`, and takes no roles from JWTs."""
    http |= {"host": "127.0.0.1", "roles": {"staff": {"token": "the-token-of-the-staff"}}}
    http |= {"jwt": {"secret_file": str(folder / "secret")}} if has_jwt else {}
    declared = {name: {"fields": FIELDS} | declaration for name, declaration in collections.items()}
    settings = {"node": {"http": http}, "collections": declared}
    for name, text in {"secret": "s" * 32, "node.yaml": json.dumps(settings)}.items():
        (folder / name).write_text(text)
        (folder / name).chmod(0o600)
    command = [executable(), "check-config", folder / "node.yaml"]
    result = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    return result.returncode, result.stderr


def named(text, word):
    """The collections in the lines with this word."""
    return {name for line in text.splitlines() if word in line for name in re.findall(r"collections\.(\w+)", line)}


def field(**keys):
    return {"fields": {"a": {"type": "string", **keys}}}


# The key that the message must name, and the declaration.
FAULTS = [
    ("access", {"access": {"remove": ["staff"]}}),
    *(("access", {"access": {verb: ["stuff"]}}) for verb in ["write", "create", "update", "delete"]),
    ("access", {"access": {"delete": ["owner"]}}),
    ("access", {"access": {"read": ["team"]}}),
    ("fields.a", field(write=["stuff"])),
    ("fields.a", field(write=["owner"])),
    ("fields.a", field(references="nothing")),
    ("fields.a", field(references="bad", type="boolean")),
    *(("team", {"team": team}) for team in [
        "board", {"field": "board"}, {"claim": "groups"}, TEAM | {"field": "nothing"}, TEAM | {"field": "size"},
    ]),
    *(("key", {"key": key}) for key in [[], ["nothing"], ["size", "size"], ["hits"], ["tags"]]),
    ("key", {"key": ["size"], "owner": "author"}),
    ("key", {"key": ["author"], "owner": "author", "team": TEAM}),
    ("limits", {"limits": {"records": 5}}),
    *(("limits", {"owner": "author", "limits": limits}) for limits in [
        {"records": -1}, {"record_size": "large"}, {"writes": 60}, {"writes": "60/y"}, {"writes": "0/m"},
        {"writes": f"{2 ** 64}/s"}, {"reads": "60/m"},
    ]),
]


def test_each_fault_is_named_by_its_key(tmp_path):
    results = [(key, declaration, *check(tmp_path, {"bad": declaration})) for key, declaration in FAULTS]
    missed = [
        f"{declaration} ended with {status}: {text}"
        for key, declaration, status, text in results if status != 2 or f"collections.bad.{key}" not in text
    ]
    assert not missed, "\n".join(missed)
    assert all("stuff" in text for _, declaration, _, text in results if "stuff" in str(declaration))


def test_a_team_needs_jwts(tmp_path):
    status, text = check(tmp_path, {"cards": {"team": TEAM, "access": {"read": ["team"]}}}, has_jwt=False)
    assert (status, named(text, "jwt")) == (2, {"cards"})


def test_what_is_open_beside_jwts_gets_a_warning(tmp_path):
    collections = {"forgotten": {}, "guarded": {"access": {"read": ["public"], "write": ["staff"]}}}
    status, text = check(tmp_path, collections)
    assert (status, named(text, "warning"), "todos" in text) == (0, {"forgotten"}, True), text
    for status, text in [check(tmp_path, collections, token=TOKEN), check(tmp_path, collections, has_jwt=False)]:
        assert (status, named(text, "warning"), "todos" in text) == (0, set(), False), text


def test_what_strangers_may_write_without_limits_gets_a_warning(tmp_path):
    unlimited = {
        "of_visitors": {"access": {"create": ["public"]}},
        "of_users": {"access": {"update": ["authenticated"]}},
        "of_owners": {"owner": "author", "access": {"write": ["owner"]}},
        "of_teams": {"team": TEAM, "access": {"create": ["team", "staff"]}},
    }
    limited = {f"limited_{name}": declaration | LIMITS for name, declaration in unlimited.items()}
    status, text = check(tmp_path, unlimited | limited, token=TOKEN)
    assert status == 0, text
    assert named(text, "limits") == named(text, "warning") == set(unlimited)


def test_the_api_shows_the_declarations():
    limits = {"records": 9, "record_size": "16KiB", "writes": "60/m"}
    collections = {"cards": CARDS | {"key": ["board", "author"], "limits": limits}, "old": {"access": {"read": []}}}
    with serving(collections, {"titles": TITLES}) as [node]:
        cards, old, titles = Client(node, ADMIN).get("/api").json
    assert all(sorted(cards["access"][verb]) == sorted(roles) for verb, roles in CARDS["access"].items())
    assert cards["team"] == titles["team"] == TEAM
    assert (cards["key"], cards["limits"]) == (["board", "author"], limits | {"record_size": 16_384})
    assert (cards["fields"]["paid"]["write"], cards["fields"]["parent"]["references"]) == (["staff"], "cards")
    assert not {"team", "key", "limits", "create", "update", "delete"} & {*old, *old["access"]}
