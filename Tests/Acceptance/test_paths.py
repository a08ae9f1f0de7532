"""Where a node finds the files that its configuration names by relative paths."""

import json
import os
import pathlib
import shutil
import signal
import subprocess

import pytest
from harness.nodes import PATIENCE_SECONDS, Endpoint, Node, eventually, executable, run

OLD, NEW = "old-token-0123456789", "new-token-0123456789"


def check_config(path: pathlib.Path, status: int = 0, is_reload: bool = False) -> str:
    command = ["env", f"MAINPID={os.getpid()}" if is_reload else "--unset=MAINPID", executable(), "check-config", path]
    result = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    assert result.returncode == status, result.stderr
    return result.stderr


def test_each_file_is_found_at_both_places_and_a_second_one_is_named(tmp_path, monkeypatch):
    beside, working = tmp_path / "etc", tmp_path / "data"
    beside.mkdir()
    monkeypatch.chdir(beside)
    run(*"openssl req -x509 -newkey ed25519 -nodes -subj /CN=shop -keyout node.key -out node.pem".split())
    texts = {"tokens": OLD, "admin": NEW, "till": OLD * 2, "secret": NEW * 2, "key": "A" * 42 + "E="}
    texts |= dict.fromkeys(["clients.pem", "login.pem"], (beside / "node.pem").read_text())
    for name, text in {**texts, "shop.yaml": "collections:"}.items():
        (beside / name).write_text(text)
    monkeypatch.setenv("TOKENS", "tokens")
    http = {"tokens_file": "${TOKENS}", "admin_tokens_file": "admin", "roles": {"till": {"tokens_file": "till"}}}
    http["tls"] = {"cert": "node.pem", "key": "node.key", "client_ca": "clients.pem"}

    def check_all() -> str:
        output = ""
        for jwt in [{"secret_file": "secret"}, {"jwks_url": "https://127.0.0.1:1/keys", "jwks_ca": "login.pem"}]:
            settings = {"node": {"http": {**http, "jwt": jwt}}, "cluster": {"seeds": [], "encrypt_key_file": "key"}}
            (beside / "config.yaml").write_text(json.dumps({**settings, "collections_file": "shop.yaml"}))
            output += check_config(beside / "config.yaml")
        return output

    assert "ignores" not in check_all()
    monkeypatch.chdir(tmp_path)
    assert "ignores" not in check_all()

    shutil.copytree(beside, working)
    monkeypatch.chdir(working)
    secrets = [*texts, "node.pem", "node.key"]
    for ignored in [working / "shop.yaml", *(beside / name for name in secrets)]:
        ignored.write_text("[")
    output = check_all()
    assert f"takes {beside}/shop.yaml and ignores {working}/shop.yaml" in output
    for name in secrets:
        assert f"takes {working / name} and ignores {beside / name}" in output

    shutil.move(beside / "shop.yaml", working / "shop.yaml")
    assert "shop.yaml" not in check_all()


def test_a_reload_chooses_anew_and_fails_while_an_old_file_hides_a_new_token(tmp_path, monkeypatch):
    working = tmp_path / "data"
    working.mkdir()
    monkeypatch.chdir(working)
    (working / "tokens").write_text(OLD)
    (working / "shop.yaml").write_text("collections:")
    node = Node(tmp_path, "a")
    node.settings["collections_file"] = "shop.yaml"
    node.settings["node"]["http"]["tokens_file"] = "tokens"

    def reload_until(token: str, has_failed: bool) -> None:
        def holds() -> bool:
            status, info = Endpoint(node.port, "a", token).request("GET", "/health/info")
            return status == 200 and (f"ignores {tmp_path}/tokens" in str(json.loads(info))) == has_failed

        node.process.send_signal(signal.SIGHUP)
        eventually(f"{token} is valid, and the reload has failed: {has_failed}", holds)
        assert Endpoint(node.port, "a", OLD if token == NEW else NEW).request("GET", "/todos")[0] == 401

    with node.running():
        (tmp_path / "tokens").write_text(NEW)
        shutil.copy(working / "shop.yaml", tmp_path)
        reload_until(OLD, has_failed=True)
        eventually("the log names both declarations", lambda: f"ignores {working}/shop.yaml" in node.log.read_text())
        (tmp_path / "tokens").write_text(OLD)
        reload_until(OLD, has_failed=False)
        (tmp_path / "tokens").write_text(NEW)
        (working / "tokens").unlink()
        reload_until(NEW, has_failed=False)

        (working / "tokens").write_text(OLD)
        node.kill()
        node.log.write_text("")
        node.start_ready()
        eventually("the start warns", lambda: f"takes {working}/tokens and ignores" in node.log.read_text())


@pytest.fixture
def two_places(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    """A node with OLD in its working directory, and a later file with NEW beside its configuration."""
    (tmp_path / "data").mkdir()
    monkeypatch.chdir(tmp_path / "data")
    pathlib.Path("tokens").write_text(OLD)
    (tmp_path / "tokens").write_text(NEW)
    node = Node(tmp_path, "a")
    node.token = OLD
    node.settings["node"]["http"]["tokens_file"] = "tokens"
    node.configuration.write_text(json.dumps(node.settings))
    return node


def test_a_hidden_change_fails_only_the_check_of_a_reload(two_places):
    check_config(two_places.configuration)
    assert "an older one hides it" in check_config(two_places.configuration, 3, is_reload=True)
    pathlib.Path("tokens").write_text(NEW)
    check_config(two_places.configuration, is_reload=True)


def test_a_hidden_change_shows_from_the_start(two_places, tmp_path):
    with two_places.running() as node:
        eventually("the status names the hidden file", lambda: f"ignores {tmp_path}/tokens" in str(node.info()))


def test_a_reload_warns_of_a_file_that_a_removal_uncovers(two_places, tmp_path):
    with two_places.running() as node:
        os.remove("tokens")
        node.process.send_signal(signal.SIGHUP)
        eventually("the node has reloaded", lambda: "Reloaded" in node.log.read_text())
        assert f"takes {tmp_path}/tokens instead of tokens" in node.log.read_text()


@pytest.mark.parametrize("name", ["config.yaml", "shop.yaml"])
def test_an_empty_file_fails_only_the_check_of_a_reload(tmp_path, name):
    (tmp_path / "config.yaml").write_text("collections_file: shop.yaml")
    (tmp_path / name).write_text("")
    check_config(tmp_path / "config.yaml")
    assert f"{name}: the file is empty" in check_config(tmp_path / "config.yaml", 2, is_reload=True)


@pytest.mark.parametrize("more", [{}, {"collections_file": "pipe"}])
def test_the_check_of_a_reload_skips_only_the_pipes(tmp_path, more):
    os.mkfifo(tmp_path / "pipe")
    (tmp_path / "till").write_text(OLD)
    http = {
        "tokens_file": "pipe",
        "admin_tokens_file": "pipe",
        "roles": {"office": {"tokens_file": "pipe"}, "till": {"tokens_file": "till"}},
        "tls": {"cert": "pipe", "key": "pipe"},
        "jwt": {"secret_file": "pipe"},
    }
    path = tmp_path / "config.yaml"
    path.write_text(
        json.dumps({"node": {"http": http}, "cluster": {"seeds": ["127.0.0.1:1"], "encrypt_key_file": "pipe"}, **more})
    )
    check_config(path, is_reload=True)
    (tmp_path / "till").write_text("short")
    assert "roles.till" in check_config(path, 1, is_reload=True)
    assert "nothing was checked" in check_config(tmp_path / "pipe", is_reload=True)
