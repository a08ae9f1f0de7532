"""What `check-config` says of rights, teams, keys, limits and references, and how `GET /api` shows them."""

import json
import re
import subprocess

from harness.clients import Client
from harness.nodes import PATIENCE_SECONDS, eventually, executable
from test_rights import ADMIN, CARDS, LOGIN, TEAM, TITLES, serving

FIELDS = {"author": "string", "board": "string", "size": "integer", "hits": "counter", "tags": "set"}
TOKEN = "the-token-of-the-server"


def check(folder, collections, has_jwt=True, views=None, login=None, **http):
    """The exit status and the messages. The node has the role `staff`. `login` has further settings for JWTs."""
    http |= {"host": "127.0.0.1", "roles": {"staff": {"token": "the-token-of-the-staff"}}}
    http |= {"jwt": {"secret_file": str(folder / "secret"), **(login or {})}} if has_jwt else {}
    declared = {name: {"fields": FIELDS} | declaration for name, declaration in collections.items()}
    settings = {"node": {"http": http}, "collections": declared, "views": views or {}}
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
    ("limits", {"limits": {"records": 5}, "access": {"create": ["authenticated"], "update": ["public"]}}),
    ("owner", {"owner": "author"}),
    ("team", {"team": TEAM}),
    *(("access", {"owner": "author", "team": TEAM, "access": {verb: ["authenticated", role]}}) for verb, role in [
        ("read", "owner"), ("write", "owner"), ("delete", "team"), ("create", "team"),
    ]),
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


def test_a_view_with_an_owner_needs_access(tmp_path):
    status, text = check(tmp_path, {"notes": {}}, views={"own": {"sql": "SELECT id FROM notes", "owner": "id"}})
    assert status == 2 and "views.own.owner" in text, text


def test_a_role_of_jwts_that_reads_a_part_may_not_create_any_id(tmp_path):
    access = {"read": ["team"], "write": ["manager"]}
    for more, expected in [({}, 2), ({"create": ["team"]}, 0)]:
        declared = {"stock": {"team": TEAM, "access": access | more}}
        status, text = check(tmp_path, declared, login={"roles_claim": "roles"}, token=TOKEN)
        assert (status, "manager reads only some records" in text) == (expected, bool(expected)), text


def test_what_users_and_visitors_may_write_gets_no_warning(tmp_path):
    collections = {
        "of_visitors": {"access": {"create": ["public"]}},
        "of_users": {"access": {"update": ["authenticated"]}},
        "of_authors": {"owner": "author", "access": {"read": ["public"], "create": ["authenticated", "public"]}},
        "of_owners": {"owner": "author", "access": {"write": ["owner"], "create": ["owner", "authenticated"]}},
        "of_teams": {"team": TEAM, "access": {"create": ["team", "staff"]}},
    }
    status, text = check(tmp_path, collections, token=TOKEN)
    assert (status, named(text, "warning")) == (0, set()), text


def test_a_node_serves_shared_declarations_without_the_right_that_is_a_fault_there():
    stock = {"fields": FIELDS, "team": TEAM, "access": {"read": ["team"], "write": ["manager"]}}
    with serving({}) as [node]:
        def apply(declaration):
            text = json.dumps({"collections": {"stock": declaration}})
            return Client(node, ADMIN).send("PUT /admin/declarations", {"yaml": text})

        mia = Client(node, LOGIN.token("mia", "manager", groups=["north"]))
        assert "confines nobody" in apply({"fields": FIELDS, "owner": "author"}).text
        assert apply(stock).status == 200
        eventually("the node follows", lambda: mia.send("PUT /api/stock/tea", {"board": "south"}).status == 201)
        node.stop()
        del node.settings["node"]["http"]["roles"]["manager"]
        node.start_ready()
        mia.expect(403, "POST /api/stock", {"board": "south"})
        mia.expect(200, "PATCH /api/stock/tea", {"size": 1})
        eventually("the log names the fault", lambda: "manager may not create" in node.log.read_text())
        assert "manager reads only some records" in apply(stock).text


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
