"""Sends each request that /docs proposes. The page's own scripts make the requests, in Node.js."""

import json
import pathlib
import re
import shutil
from collections.abc import Iterator
from typing import Any

import jwt
import pytest
from harness.clients import Client, Record, cluster
from harness.nodes import ROOT, Node, run

HISTORY = {"history": "1h"}
OF_OWNERS = {"owner": "user", "access": {"read": ["owner"], "write": ["owner"]}}
OF_TEAMS = {"team": {"field": "shop", "claim": "shops"}, "access": {"read": ["team"], "write": ["team"]}}
RULES = {
    "name": {"type": "string", "min_length": 9}, "letter": {"type": "string", "max_length": 1},
    "status": {"type": "string", "enum": ["draft", "live"]}, "mail": {"type": "string", "format": "email"},
    "short": {"type": "string", "format": "email", "max_length": 8},
    "link": {"type": "string", "format": "uri", "min_length": 40},
    "whole": {"type": "integer"}, "year": {"type": "integer", "minimum": 1900},
    "debt": {"type": "integer", "maximum": -5}, "share": {"type": "number", "minimum": 0.25, "maximum": 0.5},
    "stock": {"type": "counter", "minimum": 3, "maximum": 3}, "tags": {"type": "set"}, "tree": {"type": "json"},
    "open": {"type": "boolean"}, "since": {"type": "timestamp"},
}
USERS = {
    "notes": {"fields": {"user": "string", "text": "string"}, **OF_OWNERS, **HISTORY},
    "likes": {"fields": {"user": "string", "article": "string"}, "key": ["user", "article"], **OF_OWNERS},
    "tills": {"fields": {"shop": {"type": "string", "required": True}, "cash": "counter"}, **OF_TEAMS, **HISTORY},
    "reviews": {
        "fields": {
            "user": "string", "long": {"type": "string", "min_length": 2_000}, "stars": "integer",
            "approved": {"type": "boolean", "write": ["office"]},
        },
        "limits": {"records": 10, "record_size": "1KiB", "writes": "600/m"}, **OF_OWNERS,
    },
}
COLLECTIONS = {
    "plain": {"fields": RULES | {"changed": {"type": "timestamp", "auto": "updated"}}, "search": ["name"]},
    "signed": {"fields": {"name": "string", "changed_by": {"type": "string", "auto": "user"}}},
    "needed": {"fields": {name: rule | {"required": True} for name, rule in RULES.items()}, **HISTORY},
    "patients": {"fields": RULES, "key": ["name", "year"], **HISTORY},
    "visits": {
        "fields": {
            "patient": {"type": "string", "references": "patients", "required": True},
            "item": {"type": "string", "references": "plain"}, "room": {"type": "integer", "references": "plain"},
        },
    },
    "sessions": {"fields": {"cart": "json"}, "ttl": "30m", **HISTORY},
    "empty": {"fields": {}},
} | USERS
VIEWS = {"names": {"sql": "SELECT id, name FROM plain"}}
SECRET, ADMIN = "s" * 48, "admin-" + "a" * 32
CLAIMS = {"iss": "https://login.example", "aud": "shop", "sub": "ann", "shops": ["north"], "exp": 2**32}
# Only the reader knows a member, a key, a rescued record, or the id of a view's row.
UNPROPOSED = {
    "admin-evict", "admin-add-key", "admin-use-key", "admin-remove-key", "admin-restore-rescued", "admin-drop-rescued",
    "get-names-record",
}
SCRIPT = """
import { readFileSync } from "node:fs";
import { operationsOf } from "./docs-model.js";
import { RequestFault, makeRequest, proposalOf } from "./docs-request.js";

const { root, token, created } = JSON.parse(readFileSync(0));
console.log(JSON.stringify(operationsOf(root).map((operation) => {
    const { values, body } = proposalOf(operation, token, created);
    const { id, tag } = operation;
    try {
        const { method, url } = makeRequest(operation, values, undefined, "");
        return operation.body && body === undefined ? { id, tag } : { id, tag, request: `${method} ${url}`, body };
    } catch (fault) {
        if (!(fault instanceof RequestFault)) throw fault;
        return { id, tag };
    }
})));
"""


def http(folder: pathlib.Path) -> Record:
    for name, text in [("secret", SECRET), ("admin", ADMIN), ("office", "office-" + "o" * 32)]:
        (folder / name).write_text(text)
    return {
        "jwt": {"issuer": CLAIMS["iss"], "audience": CLAIMS["aud"], "secret_file": str(folder / "secret")},
        "token": None,
        "admin_tokens_file": str(folder / "admin"), "roles": {"office": {"tokens_file": str(folder / "office")}},
    }


@pytest.fixture
def nodes() -> Iterator[list[Node]]:
    with cluster(2, {"collections": COLLECTIONS, "views": VIEWS}, http) as nodes:
        yield nodes


def document(node: Node) -> Any:
    """As it is embedded in the page."""
    page = Client(node).get("/docs").text
    return json.loads(re.findall(r'<script[^>]*type="application/json"[^>]*>(.*?)</script>', page, re.DOTALL)[0])


def proposals(node: Node, folder: pathlib.Path, token: str = "", created: list[str] | None = None) -> list[Record]:
    for name in ["docs-model.js", "docs-request.js"]:
        shutil.copy(ROOT / "Sources/Web/docs" / name, folder)
    (folder / "package.json").write_text('{"type": "module"}')
    (folder / "propose.js").write_text(SCRIPT)
    given = json.dumps({"root": document(node), "token": token, "created": created or []})
    found: list[Record] = json.loads(run("node", folder / "propose.js", text=given))
    return found


def send_all(client: Client, chosen: list[Record]) -> list[str]:
    """Returns the paths of what was created."""
    answers = [(one, client.send(one["request"], one.get("body"))) for one in chosen]
    assert [f"{one} got {answer.text}" for one, answer in answers if answer.status >= 300] == []
    return [answer.headers["Location"] for _, answer in answers if answer.status == 201]


def walk(node: Node, folder: pathlib.Path, token: str, tags: list[str] | None = None) -> None:
    """Sends the creates, and then all other proposals. Those that remove something come last."""
    client = Client(node, token)

    def chosen(created: list[str]) -> list[Record]:
        found = proposals(node, folder, token, created)
        return [one for one in found if "request" in one and (tags is None or one["tag"] in tags)]

    def matching(pattern: str, among: list[Record]) -> list[Record]:
        return [one for one in among if re.fullmatch(pattern, one["id"])]

    creates = matching("create-.*", chosen([]))
    assert len(creates) == (len(tags) if tags else len(COLLECTIONS) + 1)
    ready = chosen(send_all(client, creates))
    last = matching("delete-.*|undo-.*|admin-leave", ready)
    send_all(client, [one for one in ready if one not in last + creates])
    send_all(client, matching("delete-.*-record|delete-todo", last) + matching("undo-.*", last))
    if tags is None:
        send_all(client, matching("create-todo", creates) + matching("delete-todo-by.*|admin-leave", last))


def test_each_proposal_works_for_an_admin(nodes: list[Node], tmp_path: pathlib.Path) -> None:
    assert {one["id"] for one in proposals(nodes[0], tmp_path, ADMIN) if "request" not in one} == UNPROPOSED
    walk(nodes[0], tmp_path, ADMIN)


def test_each_proposal_works_for_an_owner_and_a_member(nodes: list[Node], tmp_path: pathlib.Path) -> None:
    walk(nodes[0], tmp_path, jwt.encode(CLAIMS, SECRET), [f"/api/{name}" for name in USERS])


def test_the_examples_name_each_others_records(nodes: list[Node], tmp_path: pathlib.Path) -> None:
    client = Client(nodes[0], ADMIN)
    found = {one["id"]: one for one in proposals(nodes[0], tmp_path)}
    names = ["plain", "patients", "visits"]
    send_all(client, [found[f"{verb}-{name}-record"] for name in names for verb in ["create", "get", "put"]])
    [visit] = client.get("/api/visits?expand=patient,item").json
    assert None not in visit["_expand"].values()
    assert set(found["create-plain-record"]["body"]) == {"id", *RULES}


@pytest.mark.parametrize("names", [[], ["patients"]])
def test_a_node_proposes_no_collection_that_it_lacks(names: list[str], tmp_path: pathlib.Path) -> None:
    collections = {name: {"fields": RULES, "key": ["name"]} for name in names}
    with cluster(1, {"collections": collections}) as [node]:
        found, paths = proposals(node, tmp_path), "/api/_|/admin/(collections|import|export)"
        send_all(Client(node), [one for one in found if re.search(paths, one.get("request", ""))])


def test_the_document_demands_a_collection_for_changes_and_offers_no_id_beside_a_key(nodes: list[Node]) -> None:
    root = Client(nodes[0]).get("/openapi.json").json
    required = [one["name"] for one in root["paths"]["/api/_changes"]["get"]["parameters"] if one.get("required")]
    schemas = root["components"]["schemas"]
    has_id = ["id" in schemas[f"{name}.create"]["properties"] for name in ["patients", "plain"]]
    assert (required, has_id) == (["collection"], [False, True])


def test_the_document_has_no_bound_that_int64_implies(nodes: list[Node]) -> None:
    root = Client(nodes[0]).get("/openapi.json").json
    assert re.findall(r"922337203685477\d+", json.dumps(root)) == []
    fields = root["components"]["schemas"]["plain.create"]["properties"]
    bounds = [[fields[name].get(bound) for bound in ["minimum", "maximum"]] for name in ["whole", "year", "debt"]]
    assert bounds == [[None, None], [1900, None], [None, -5]]
