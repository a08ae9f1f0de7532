"""A failed reload, little disk space and repeated crashes show before clients notice them."""

import json
import os
import pathlib
import re
import signal
import subprocess

import jwt
import pytest
from harness.clients import Client, cluster
from harness.nodes import (
    PATIENCE_SECONDS,
    TETHERED,
    Endpoint,
    Node,
    await_settled,
    eventually,
    executable,
    run,
)
from harness.ports import free_port

TOKEN: str = "a-token-of-the-operator"
SECRET: str = "a-secret-of-the-login-service-0123456789"


def alone(folder: pathlib.Path) -> Node:
    node = Node(folder, "node")
    del node.settings["cluster"], node.settings["node"]["transport"]
    node.settings["collections"] = {"notes": {"fields": {"text": "string"}}}
    return node


def warnings(node: Endpoint) -> str:
    return "\n".join(each["message"] for each in node.ask("GET", "/health/info")["warnings"])


def status(node: Endpoint) -> str:
    return run(executable(), "status", "--url", node.url)


def troubles(node: Endpoint) -> list[str]:
    series = re.findall(r'^acs_trouble{cause="(\w+)"} (\d)', node.request("GET", "/metrics")[1].decode(), re.MULTILINE)
    assert len(series) == 5
    return [cause for cause, value in series if value == "1"]


def expect_trouble(node: Endpoint, cause: str, words: str) -> None:
    eventually(f"the node tells of {words!r}", lambda: troubles(node) == [cause] and words in warnings(node))
    text = status(node)
    assert words in text and ": ready, synced" in text and "No warnings" not in text


def reload(node: Node, file: pathlib.Path, text: str) -> None:
    # An earlier reload may still be reading.
    draft = file.with_suffix(".new")
    draft.write_text(text)
    draft.replace(file)
    node.process.send_signal(signal.SIGHUP)


def misspell(node: Node) -> None:
    reload(node, node.configuration, json.dumps(node.settings).replace('"fields"', '"acess": {}, "fields"'))


def test_a_failed_reload_of_each_file_shows_until_a_good_one(tmp_path: pathlib.Path) -> None:
    node, probes = alone(tmp_path), Endpoint(free_port(), "probes")
    tokens, secret, cert, key, declared = (tmp_path / name for name in ["tokens", "secret", "cert", "key", "declared"])
    tokens.write_text(TOKEN)
    secret.write_text(SECRET)
    declared.write_text(json.dumps({"collections": node.settings.pop("collections")}))
    options = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=node"
    run("openssl", *options.split(), "-keyout", key, "-out", cert)
    node.settings["collections_file"] = str(declared)
    node.settings["node"]["http"] |= {
        "admin": f"127.0.0.1:{probes.port}",
        "tokens_file": str(tokens),
        "jwt": {"secret_file": str(secret)},
        "tls": {"cert": str(cert), "key": str(key)},
    }
    with node:
        node.start()
        eventually("the node is ready", lambda: "Node is ready" in node.log.read_text())
        for file in [node.configuration, declared, tokens, secret, cert]:
            good = file.read_text()
            reload(node, file, "a: fault")
            expect_trouble(probes, "reload", str(file))
            reload(node, file, good)
            eventually("the good reload counts", lambda: not troubles(probes))
        assert "No warnings" in status(probes)


@pytest.mark.parametrize("token", [TOKEN, None])
def test_only_operators_see_why_a_reload_has_failed(tmp_path: pathlib.Path, token: str | None) -> None:
    node = alone(tmp_path)
    (tmp_path / "secret").write_text(SECRET)
    node.token = token
    node.settings["node"]["http"] |= {"token": token, "jwt": {"secret_file": str(tmp_path / "secret")}}
    with node.running():
        misspell(node)
        eventually("the reload fails", lambda: troubles(node) == ["reload"])
        assert ("acess" if token else "the log has the cause") in warnings(node)
        for other in [None, jwt.encode({"sub": "ann", "exp": 2**32}, SECRET)]:
            for path in ["/", "/health/info", "/metrics"]:
                assert b"acess" not in Endpoint(node.port, "stranger", other).request("GET", path)[1]


@pytest.mark.isolated("net")
def test_probes_beyond_loopback_do_not_see_why_a_reload_has_failed(tmp_path: pathlib.Path) -> None:
    run("ip", "link", "set", "lo", "up")
    node, probes = alone(tmp_path), Endpoint(free_port(), "probes")
    node.settings["node"]["http"]["admin"] = f"0.0.0.0:{probes.port}"
    with node.running():
        node.settings["node"]["http"]["roles"] = {"office": {"tokens_file": TOKEN}}
        reload(node, node.configuration, json.dumps(node.settings))
        eventually("the reload fails", lambda: troubles(probes) == ["reload"])
        assert TOKEN not in warnings(probes) and "the log has the cause" in warnings(probes)


def test_three_kills_show_and_planned_restarts_do_not(tmp_path: pathlib.Path) -> None:
    with alone(tmp_path).running() as node:
        for end in [node.stop, node.kill, node.kill, node.kill]:
            assert troubles(node) == []
            end()
            node.start_ready()
        expect_trouble(node, "restarts", "keeps restarting, after 3 crashes")
        node.stop()
        node.start_ready()
        assert troubles(node) == []


def test_old_crashes_and_a_damaged_list_of_them_do_not_count(tmp_path: pathlib.Path) -> None:
    lock = tmp_path / "node.db-lock"
    lock.write_bytes(b"1000\n" * 200 + b"\xff\n-9223372036854775808\n9223372036854775807\n")
    with alone(tmp_path).running() as node:
        assert troubles(node) == []
        assert len(lock.read_text().splitlines()) == 100


@pytest.mark.isolated
def test_an_idle_node_follows_its_disk_space(tmp_path: pathlib.Path) -> None:
    node, disk = alone(tmp_path), tmp_path / "disk"
    disk.mkdir()
    node.settings["node"]["database"]["path"] = str(disk / "database")

    def leave(free: int) -> None:
        space = os.statvfs(disk)
        with (disk / "filler").open("ab") as filler:
            filler.write(bytes(space.f_bavail * space.f_frsize - free))

    run("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", disk)
    try:
        with node.running():
            ballast = (disk / "database-ballast").stat().st_size
            assert troubles(node) == [] and 60 << 20 < node.total("acs_store_free_bytes") + ballast < 64 << 20
            leave(5_800 << 10)
            expect_trouble(node, "disk_space", "only 5 MiB are left")
            Client(node).expect(201, "POST /api/notes", {})
            leave(128 << 10)
            eventually("the disk is full", lambda: node.total("acs_store_disk_fault") == 1)
            assert "the disk is full" in status(node)
            Client(node).expect(507, "POST /api/notes", {})
            (disk / "filler").unlink()
            eventually("the fault ends without a write", lambda: node.total("acs_store_disk_fault") == 0)
            assert troubles(node) == []
    finally:
        run("umount", disk)


@pytest.mark.parametrize("is_journal", [True, False])
def test_lines_have_priorities_only_in_the_journal(tmp_path: pathlib.Path, is_journal: bool) -> None:
    node = alone(tmp_path)
    node.log.touch()
    stream = (node.log if is_journal else tmp_path).stat()
    environment = {**os.environ, "JOURNAL_STREAM": f"{stream.st_dev}:{stream.st_ino}", "LIBDISPATCH_LOG": "NO"}

    def expect(priority: int, words: str) -> None:
        lines = [line for line in node.log.read_text().splitlines() if words in line]
        assert lines and all(line[:3] == f"<{priority}>" if is_journal else line[0] != "<" for line in lines), lines

    def start(*arguments: str) -> subprocess.Popen[bytes]:
        with node.log.open("w") as log:
            command = [*TETHERED, executable(), *arguments, node.configuration]
            return subprocess.Popen(command, stderr=log, env=environment)

    node.configuration.write_text(json.dumps(node.settings))
    node.database.touch()
    node.database.chmod(0o644)
    with node:
        node.process = start("-config")
        node.await_synced()
        reload(node, node.configuration, "first: 1\nsecond: 2\n")
        eventually("the reload fails", lambda: "Could not reload" in node.log.read_text())
        node.stop()
    for priority, words in [(6, "Node is ready"), (4, "can read the database"), (3, "Could not reload")]:
        expect(priority, words)
    for command in ["-config", "check-config"]:
        assert start(command).wait(PATIENCE_SECONDS) == 2
        expect(3, "first")
        expect(3, "second")


def test_nobody_is_told_to_start_a_node_whose_name_a_new_disk_has_taken() -> None:
    """While a member is down, neither restarted node is synced. The lost database stops counting all the same."""
    with cluster(3, {"collections": {"notes": {"fields": {"text": "string"}}}}) as [first, down, renewed]:
        await_settled([first, down, renewed])
        for node in [first, down, renewed]:
            node.kill()
            node.settings["cluster"]["join_timeout"] = 1
        for file in renewed.database.parent.glob(f"{renewed.database.name}*"):
            file.unlink()
        for node in [first, renewed]:
            node.start_ready()
        eventually("two of three replicas are a majority", lambda: first.request(
            "PUT", "/api/notes/a?w=majority", {"text": "milk"})[0] in [200, 201])
        waits = json.dumps(first.info()["waits_for"]) + warnings(first)
        assert f"the member {down.name}" in waits and f"the member {renewed.name}" not in waits
        assert "old database" not in waits
