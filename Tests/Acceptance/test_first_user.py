"""The command `token`, and the messages for a newcomer's mistakes."""

import json
import pathlib
import subprocess
from typing import Any

import jwt
import pytest
from harness.nodes import PATIENCE_SECONDS, Endpoint, Node, executable, run

SECRET = "a secret of more than thirty-two bytes"
FIELDS = {"author": "string", "board": "string", "price": "integer"}


def configured(folder: pathlib.Path, collections: dict[str, Any], **settings: object) -> Node:
    """A lone node, with its secret beside its configuration."""
    node = Node(folder, "node")
    del node.settings["cluster"], node.settings["node"]["transport"]
    (folder / "secret").touch(0o600)
    (folder / "secret").write_text(SECRET + "\n")
    node.settings["node"]["http"] |= {"token": None, "jwt": {"secret_file": str(folder / "secret"), **settings}}
    node.settings["collections"] = {name: {"fields": FIELDS} | keys for name, keys in collections.items()}
    node.configuration.write_text(json.dumps(node.settings))
    return node


def user(node: Node, **claims: object) -> Endpoint:
    return Endpoint(node.port, "ben", jwt.encode({"sub": "ben", "exp": 2**32, **claims}, SECRET))


def test_a_token_has_its_claims_and_opens_teams_and_roles(tmp_path: pathlib.Path) -> None:
    url = "https://shop.example/groups"
    team = {"field": "board", "claim": url}
    cards = {"owner": "author", "team": team, "access": {"create": ["team"], "read": ["staff"]}}
    settings = {"issuer": "login", "audience": "the shop", "roles_claim": "realm.roles", "secret_file": "secret"}
    node = configured(tmp_path, {"cards": cards}, **settings)
    command = [executable(), "token", "--config", str(node.configuration), "--sub", "änn"]
    pairs = [f"{url}=red", "realm.roles=staff", f"{url}=blue", 'realm.note=a="b"', f"{url}=7"]
    [token] = run(*command, *(f"--claim={pair}" for pair in pairs)).splitlines()
    claims = jwt.decode(token, SECRET, ["HS256"], audience="the shop")
    assert claims.pop("exp") - claims.pop("iat") == 3_600
    realm = {"roles": "staff", "note": 'a="b"'}
    assert claims == {"sub": "änn", "iss": "login", "aud": "the shop", url: ["red", "blue", "7"], "realm": realm}
    longer = jwt.decode(run(*command, "--ttl", "2d").strip(), SECRET, ["HS256"], audience="the shop")
    assert longer["exp"] - longer["iat"] == 2 * 86_400
    with node.running():
        ann = Endpoint(node.port, "ann", token)
        assert [ann.request("POST", "/api/cards", {"board": board})[0] for board in ["blue", "green"]] == [201, 403]
        assert [card["author"] for card in ann.ask("GET", "/api/cards")] == ["änn"]


def test_token_names_the_cause_of_each_refusal(tmp_path: pathlib.Path) -> None:
    (tmp_path / "short").write_text("short")
    cases: list[tuple[dict[str, Any], str, int, str]] = [
        ({}, "--sub " + "a" * 256, 2, "1 to 255 bytes"),
        ({}, "--claim groups", 2, "NAME=VALUE"),
        ({}, "--claim a..b=1", 2, "expected a name"),
        ({}, "--claim a.a.a.a.a.a.a.a.a=1", 2, "up to 8"),
        ({}, "--claim exp=1", 2, "use --ttl"),
        ({}, "--claim a=1 --claim a.b=2", 2, "a text and an object"),
        ({}, "--claim a.b=1 --claim a=2", 2, "a text and an object"),
        ({}, "--claim a=" + "x" * 16_000, 2, "header_field_bytes"),
        *(({}, f"--ttl {ttl}", 2, "1s to 365d") for ttl in ["0", "366d", "soon"]),
        ({"secret_file": None}, "", 1, "has no node.http.jwt.secret_file"),
        ({"secret_file": None, "jwks_file": "keys.json"}, "", 1, "only your login service"),
        ({"secret_file": "short"}, "", 1, "at least 32 bytes"),
        ({"secret_file": "lost"}, "", 1, "No such file"),
        ({"audience": ["a"] * 101}, "", 2, "up to 100 audiences"),
        ({"audience": ["a", ""]}, "", 2, "audience[1]"),
    ]
    for settings, arguments, status, words in cases:
        file = configured(tmp_path, {}, **settings).configuration
        command = [executable(), "token", "--config", str(file), "--sub", "ann", *arguments.split()]
        result = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
        assert (result.returncode, result.stdout, words in result.stderr) == (status, "", True), (words, result.stderr)


def test_a_token_names_one_of_several_audiences(tmp_path: pathlib.Path) -> None:
    node = configured(tmp_path, {"cards": {"access": {"read": ["authenticated"]}}}, audience=["web", "the app"])
    with node.running():
        token = run(executable(), "token", "--config", node.configuration, "--sub", "ann").strip()
        valid = [Endpoint(node.port, "ann", token), user(node, aud="web"), user(node, aud=["bank", "the app"])]
        invalid = [user(node), user(node, aud="app"), user(node, aud=[])]
        assert [each.request("GET", "/api/cards")[0] for each in valid + invalid] == [200] * 3 + [401] * 3


@pytest.mark.parametrize("base", ["", "/shop"])
def test_an_unknown_collection_is_explained_by_what_the_caller_may_read(base: str, tmp_path: pathlib.Path) -> None:
    hidden = {"access": {"read": ["authenticated"]}}
    node = configured(tmp_path, {"cards": {}, "wages": hidden})
    node.settings["views"] = {"bonuses": {"sql": "SELECT id FROM wages"} | hidden}
    node.settings["node"]["http"]["base_path"] = base

    def detail(caller: Endpoint, path: str) -> str:
        status, body = caller.request("GET", base + path)
        assert status == 404, path
        return json.loads(body)["detail"]

    with node.running():
        [text] = {detail(node, path) for path in ["/api/crads", "/api/%ff/1", "/events/bonuses", "/api/wages/1/x"]}
        assert "only cards;" in text and "SIGHUP" in text
        assert "only cards, wages, bonuses;" in detail(user(node), "/events/crads")
        assert "is a view" in detail(user(node), "/events/bonuses")
        assert detail(node, "/api/cards/1/x") == detail(node, "/cards") == "there is nothing at this path"


def test_an_unknown_parameter_gets_examples_that_work(tmp_path: pathlib.Path) -> None:
    with configured(tmp_path, {"cards": {}}).running() as node:
        for mistake, example in [("price%3C500", "price:lt=500"), ("page=2", "limit=20&offset=40")]:
            status, body = node.request("GET", f"/api/cards?{mistake}")
            assert status == 422 and example in body.decode()
            assert node.ask("GET", f"/api/cards?{example}") == []


def test_the_log_names_an_unlisted_origin_within_bounds(tmp_path: pathlib.Path) -> None:
    node = configured(tmp_path, {"cards": {}})
    node.settings["node"]["http"]["cors"] = {"origins": ["http://localhost:1"]}
    with node.running():
        preflight = {"Origin": "http://localhost:2", "Access-Control-Request-Method": "POST"}
        node.exchange("OPTIONS", "/api/cards", headers=preflight)
        others = [f"http://localhost:{port}" for port in range(3, 40)]
        for origin in [node.url, "http://localhost:1", "http://localhost:2", 'a"\t' + "b" * 9_000, *others]:
            node.exchange("GET", "/api/cards", headers={"Origin": origin})
        node.stop()
    lines = [line for line in node.log.read_text().splitlines() if "node.http.cors.origins" in line]
    origins = [line.partition("http.origin=")[2].split()[0] for line in lines]
    assert origins == ["http://localhost:2", "a%22%09" + "b" * 197, *others[:18]]


@pytest.mark.parametrize("key", [{}, {"key": ["author"]}])
def test_an_author_that_cannot_expand_gets_a_warning(key: dict[str, Any], tmp_path: pathlib.Path) -> None:
    own = {"owner": "author", "access": {"read": ["public"], "write": ["owner"]}}
    posts = own | {"fields": {"author": {"type": "string", "references": "profiles"}}}
    with configured(tmp_path, {"posts": posts, "profiles": own | key}).running() as node:
        for name in ["profiles", "posts"]:
            user(node).ask("POST", f"/api/{name}", {})
        [post] = node.ask("GET", "/api/posts?expand=author")
        is_warned = "give profiles key: [author]" in node.log.read_text()
        assert is_warned == (post["_expand"]["author"] is None) == (not key)
