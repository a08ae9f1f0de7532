"""A limit refuses a new write, and undoes no merge: a node takes back the values that a merge has taken beyond it."""

import json
import pathlib
import tempfile
from collections.abc import Iterator

import jwt
import pytest
from harness.clients import Client, Record, cluster
from harness.importing import command, has, node_with
from harness.nodes import Node, await_settled
from test_owners import moment

FIELDS = {"title": "string", "members": "set", "stock": {"type": "counter", "minimum": 0}}
LISTS = {"fields": FIELDS, "history": "1h"}
PATH = "/api/lists/big"


def addresses(site: str, count: int = 1_200) -> list[str]:
    return [f"{site}.customer.number.{number:05}@example.org" for number in range(count)]


def shown(node: Node) -> Record:
    record: Record = node.ask("GET", PATH)
    return record


@pytest.fixture(scope="module")
def merged() -> Iterator[pathlib.Path]:
    """Exports and a backup. Two nodes were apart, and each has filled most of one set and sold the last item."""
    with cluster(2, {"collections": {"lists": LISTS}}) as nodes, tempfile.TemporaryDirectory() as name:
        north, south = nodes
        for key in ["a", "big", "z"]:
            north.ask("PUT", f"/api/lists/{key}", {"title": key, "stock": 1})
        await_settled(nodes)
        south.stop()
        north.ask("PATCH", PATH, {"members": {"$add": addresses("north")}, "stock": {"$add": -1}})
        north.stop()
        south.start_ready()
        south.ask("PATCH", PATH, {"members": {"$add": addresses("south")}, "stock": {"$add": -1}})
        north.start_ready()
        await_settled(nodes)
        assert (len(shown(north)["members"]), shown(north)["stock"]) == (2_400, -1)
        folder = pathlib.Path(name)
        for form in ["jsonl", "csv"]:
            command(north, "export", folder / form, "--collection", "lists", "--format", form)
        command(north, "backup", folder / "backup.db")
        lines, _ = command(None, "export", "--from", folder / "backup.db", "--collection", "lists")
        (folder / "undelete").write_text(lines)
        (folder / "record").write_text(json.dumps(shown(north)))
        yield folder


def load(node: Node, file: pathlib.Path, *options: str) -> list[int]:
    result = json.loads(command(node, "import", file, "--collection", "lists", "--json", *options)[0])
    return [result[name] for name in ["created", "updated", "skipped"]]


@pytest.mark.parametrize("form", ["jsonl", "csv", "undelete"])
def test_a_node_takes_its_own_export(merged: pathlib.Path, form: str) -> None:
    record = json.loads((merged / "record").read_text())
    with cluster(2, {"collections": {"lists": LISTS}}) as nodes:
        node = nodes[0]
        assert load(node, merged / form, "--dry-run") == load(node, merged / form) == [3, 0, 0]
        for options in [[], ["--update"], ["--replace"]]:
            assert load(node, merged / form, *options) == [0, 0, 3]
        node.ask("PATCH", PATH, {"members": ["other"]})
        assert load(node, merged / form, "--update") == [0, 1, 2]
        assert shown(node) == record
        node.ask("DELETE", PATH)
        assert load(node, merged / form) == [1, 0, 2]
        await_settled(nodes)
        assert shown(nodes[1]) == record


@pytest.mark.parametrize("members", [{}, {"members": "json"}], ids=["removed", "json"])
def test_a_large_set_survives_another_declaration(merged: pathlib.Path, members: Record) -> None:
    with cluster(1, {"collections": {"lists": {"fields": {"title": "string"} | members}}}) as [node]:
        assert load(node, merged / "jsonl") == [3, 0, 0]
        node.ask("PUT", PATH, shown(node))
        lines, _ = command(node, "export", "--collection", "lists", "--hidden", "keep")
    with cluster(1, {"collections": {"lists": LISTS}}) as [node]:
        command(node, "import", "--collection", "lists", text=lines)
        assert shown(node) == json.loads((merged / "record").read_text())


def test_a_client_may_send_a_large_set_back_or_shrink_it_but_not_grow_it(merged: pathlib.Path) -> None:
    with cluster(1, {"collections": {"lists": LISTS}}) as [node]:
        load(node, merged / "jsonl")
        client, record = Client(node), shown(node)
        members = record["members"]
        for body in [record, record | {"title": "new", "members": members[::-1]}]:
            assert client.expect(200, f"PUT {PATH}", body).json == body | {"members": members}
        client.expect(200, "POST /api/_batch", {"requests": [{"method": "PUT", "url": PATH, "body": record}]})
        client.expect(422, f"PUT {PATH}", record | {"members": [*members, "more"]})
        client.expect(422, f"PUT {PATH}", record | {"members": ["x" * 1_025, *members[100:]]})
        client.expect(409, f"PATCH {PATH}", {"members": {"$add": ["more"]}})
        for path in ["/api/lists/a", "/api/lists/new"]:
            client.expect(422, f"PUT {path}", {"created_at": record["created_at"], "members": members})
        client.expect(422, "POST /api/lists", {"members": members})
        client.expect(422, "PUT /api/lists/new", {"stock": -1, "_stored": "table"})
        assert client.expect(200, f"PATCH {PATH}", {"members": members[1:]}).json["members"] == members[1:]
        client.expect(422, f"PUT {PATH}", record)


def test_an_owner_takes_the_delete_of_a_large_set_back(merged: pathlib.Path) -> None:
    secret, claims = "s" * 48, {"iss": "https://login.example", "aud": "shop", "sub": "big", "exp": 2**32}

    def http(folder: pathlib.Path) -> Record:
        (folder / "secret").write_text(secret)
        login = {"issuer": claims["iss"], "audience": claims["aud"], "secret_file": str(folder / "secret")}
        return {"token": None, "jwt": login}

    with cluster(1, {"collections": {"lists": LISTS}}, http) as [node]:
        load(node, merged / "jsonl")
        node.stop()
        node.settings["collections"]["lists"] |= {"owner": "title", "access": {"read": ["owner"], "write": ["owner"]}}
        node.start_ready()
        client = Client(node, jwt.encode(claims, secret))
        record = client.expect(200, f"PUT {PATH}", client.get(PATH).json).json
        version = client.get(f"{PATH}/history").json[0]["version"]
        client.expect(204, f"DELETE {PATH}")
        assert client.expect(200, f"POST {PATH}/undo", {"version": version}).json == record


def test_only_the_copy_of_a_record_may_have_more_than_a_write_can() -> None:
    with node_with(json.dumps({"collections": {"lists": LISTS}})) as (node, _):
        words, time = ["import", "--collection", "lists"], "2026-01-02T03:04:05.678Z"
        members = sorted(str(number) for number in range(20_000))
        has(command(node, *words, text=json.dumps({"id": "big", "members": members}), status=1)[1], "line 1, members")
        has(command(node, *words, text=f"id,created_at,stock\nbig,{time},-1\n", status=1)[1], "line 2, stock")
        command(node, *words, text=json.dumps({"id": "big", "created_at": time, "members": members}))
        assert node.ask("PUT", PATH, shown(node))["members"] == members
        table, _ = command(node, "export", "--collection", "lists", "--format", "csv")
        has(command(node, *words, "--update", text=table)[0], "skipped 1")
        has(command(node, *words, "--update", text=table.replace(",0\n", ",-5\n"), status=1)[1], "line 2, stock")
        too_many = {"id": "huge", "created_at": time, "members": [str(number) for number in range(262_145)]}
        command(node, *words, text=json.dumps(too_many), status=1)
        Client(node).expect(404, "GET /api/lists/huge")


def test_an_undo_of_one_field_restores_a_large_set(merged: pathlib.Path) -> None:
    with cluster(1, {"collections": {"lists": LISTS}}) as [node]:
        load(node, merged / "jsonl")
        then = moment()
        node.ask("PATCH", PATH, {"members": ["a"], "title": "new"})
        command(node, "undo", "--collection", "lists", "--to", then, "--field", "members", "--yes")
        assert (len(shown(node)["members"]), shown(node)["title"]) == (2_400, "new")
