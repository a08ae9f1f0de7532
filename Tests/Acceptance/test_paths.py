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


def test_each_file_is_found_at_both_places_and_a_different_second_one_is_a_fault(tmp_path, monkeypatch):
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

    def check(name: str, status: int = 0) -> str:
        """With a configuration that names this file."""
        login = {"jwks_url": "https://127.0.0.1:1/keys", "jwks_ca": "login.pem"}
        jwt = login if name == "login.pem" else {"secret_file": "secret"}
        settings = {"node": {"http": {**http, "jwt": jwt}}, "cluster": {"seeds": [], "encrypt_key_file": "key"}}
        (beside / "config.yaml").write_text(json.dumps({**settings, "collections_file": "shop.yaml"}))
        return check_config(beside / "config.yaml", status)

    check("secret")
    monkeypatch.chdir(tmp_path)
    check("secret")
    check("login.pem")

    shutil.copytree(beside, working)
    monkeypatch.chdir(working)
    check("secret")
    for name in [*texts, "shop.yaml", "node.pem", "node.key"]:
        content = (working / name).read_text()
        (working / name).write_text(content + "\n")
        output = check(name, 2 if name in ["key", "shop.yaml"] else 1)
        assert f"{beside / name}: {working / name} is another file" in output
        (beside / name).unlink()
        (working / name).write_text(content)
        check(name)


def test_a_reload_with_two_files_fails_and_keeps_only_the_tokens_of_both(tmp_path, monkeypatch):
    working = tmp_path / "data"
    working.mkdir()
    monkeypatch.chdir(working)
    kept = "kept-token-0123456789"
    (working / "tokens").write_text(f"{OLD}\n{kept}\n")
    node = Node(tmp_path, "a")
    node.token = kept
    node.settings["node"]["http"]["tokens_file"] = "tokens"

    def statuses() -> list[int]:
        return [Endpoint(node.port, "a", token).request("GET", "/todos")[0] for token in [OLD, kept, NEW]]

    with node.running():
        (tmp_path / "tokens").write_text(f"{kept}\n{NEW}\n")
        node.process.send_signal(signal.SIGHUP)
        eventually("the reload has failed", lambda: f"{working}/tokens is another file" in str(node.info()))
        assert statuses() == [401, 200, 401]
        (working / "tokens").unlink()
        node.process.send_signal(signal.SIGHUP)
        eventually("the fault has ended", lambda: "is another file" not in str(node.info()))
        assert statuses() == [401, 200, 200]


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
