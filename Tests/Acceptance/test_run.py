"""Runs `make run` over each transport in a copy of its files, and types the commands of the README and the tour.

The nodes have the README's ports, so all this happens in a network namespace of its own.
"""

import contextlib
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
from collections.abc import Iterator
from typing import Any

import pytest
from harness.nodes import PATIENCE_SECONDS, ROOT, eventually, executable, keep_logs, require, run

pytestmark = pytest.mark.isolated("net")

README: str = (ROOT / "README.md").read_text()
TOUR: str = (ROOT / "docs/tour.md").read_text()
NOTES: str = "echo '  notes: {fields: {text: string}}'"


def block(language: str, words: str, page: str = README) -> str:
    """The page's only block that has these words."""
    blocks = re.findall(rf"^```{language}\n(.*?)^```", page, re.MULTILINE | re.DOTALL)
    found = [text for text in blocks if words in text]
    require(len(found) == 1, f"the page has {len(found)} blocks of {language} with '{words}'")
    return found[0]


def default_signals() -> None:
    """A job in the background of a shell inherits that SIGINT is ignored, and one under nohup that SIGHUP is."""
    for number in [signal.SIGINT, signal.SIGHUP]:
        signal.signal(number, signal.SIG_DFL)


def listeners() -> str:
    return run("ss", "--listening", "--tcp", "--no-header")


class Checkout:
    """What `make run` needs of this repository, after its build. The README names the ports of `udp`."""

    def __init__(self, directory: pathlib.Path, transport: str) -> None:
        run("ip", "link", "set", "lo", "up")
        self.directory, self.ports = directory, {"udp": "localhost:808", "zmq": "localhost:809"}[transport]
        self.make = ["make", "--assume-old=build", "run", *([] if transport == "udp" else [f"TRANSPORT={transport}"])]
        program = ".build/release/auto-cluster-sync"
        self.environment = {**os.environ, "no_proxy": "*", "AUTO_CLUSTER_SYNC": "" if transport == "udp" else program}
        for folder in ["scripts", ".build/release"]:
            (directory / folder).mkdir(parents=True)
        (directory / program).symlink_to(executable())
        for file in [".gitignore", "Makefile", "scripts/run-cluster", "scripts/demo"]:
            shutil.copy(ROOT / file, directory / file)
        for folder in ["configs", "scripts/outage"]:
            shutil.copytree(ROOT / folder, directory / folder)
        self.log = directory / ".build/make.log"
        self.type("git init --quiet && git add .")
        declared = directory / "configs/collections.yaml"
        require(block("yaml", "collections:") in declared.read_text(), "the README shows another declaration")

    @contextlib.contextmanager
    def running(self, *launcher: str) -> Iterator[str]:
        """Yields the greeting, and then presses Ctrl-C."""
        log = self.log
        with log.open("w") as file:
            make = subprocess.Popen(
                [*launcher, *self.make],
                cwd=self.directory,
                env=self.environment,
                stdout=file,
                stderr=file,
                start_new_session=True,
                preexec_fn=default_signals,
            )
        try:
            eventually("make run says something", lambda: make.poll() is not None or "Ctrl-C" in log.read_text())
            require(make.poll() is None, f"make run has ended: {log.read_text()}")
            yield log.read_text()
            os.killpg(make.pid, signal.SIGINT)
            eventually("Ctrl-C ends make run", lambda: make.poll() is not None)
            require(not listeners(), "a node has outlived Ctrl-C")
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(make.pid, signal.SIGKILL)
            make.wait()
            keep_logs(*self.directory.glob("run/*.log"))

    def type(self, commands: str) -> str:
        result = subprocess.run(
            ["bash", "-e", "-o", "pipefail", "-c", commands.replace("localhost:808", self.ports)],
            cwd=self.directory,
            env=self.environment,
            capture_output=True,
            text=True,
            timeout=PATIENCE_SECONDS,
        )
        require(result.returncode == 0, f"{commands} ended with {result.returncode}: {result.stderr}")
        return result.stdout

    def refusal(self) -> str:
        """What a start prints that has to fail."""
        output = self.type(f"! {shlex.join(self.make)} 2>&1")
        require(not listeners(), "a failed start has left a node")
        return output

    def await_each_node(self, words: str) -> None:
        eventually(f"three nodes report '{words}'", lambda: self.log.read_text().count(f": {words}") == 3)

    def write(self, command: str) -> Any:
        """The first try must create something."""
        answer = json.loads(self.type(command))
        require("created_at" in answer, f"{command} gave {answer}")
        return answer

    def await_list(self, command: str, field: str, values: list[object]) -> None:
        def shown() -> list[object]:
            answer = json.loads(self.type(command))
            require(isinstance(answer, list), f"{command} gave {answer}")
            return [entry[field] for entry in answer]

        eventually(f"{command} shows {values}", lambda: shown() == values)


def test_make_run_serves_the_commands_of_the_readme(transport: str, tmp_path: pathlib.Path) -> None:
    checkout = Checkout(tmp_path, transport)
    declare = block("bash", " declare ", TOUR)
    set_path = declare.splitlines()[0]
    import_cities, list_cities = block("bash", " import ", TOUR).splitlines()
    create_product, list_products = block("bash", "8080/api/products").splitlines()
    with checkout.running():
        tea = checkout.write(create_product)
        checkout.await_list(list_products, "id", [tea["id"]])
        checkout.type(declare)
        checkout.await_each_node("Reloaded")
        checkout.type(f"{set_path}\n{import_cities}" + ("" if transport == "udp" else " --url http://localhost:8080"))
        checkout.await_list(list_cities, "name", ["Oslo", "Bern"])
    with checkout.running() as greeting:
        assert f"over {transport}" in greeting and "configs/" not in greeting
        checkout.await_list(list_cities, "name", ["Oslo", "Bern"])
        checkout.await_list(list_products, "id", [tea["id"]])
        hints = re.findall(r"^ +(curl .*)", greeting, re.MULTILINE)
        require(any("/api/products" in hint for hint in hints), "the greeting has no request for a product")
        for hint in hints:
            checkout.type(hint.replace("curl", "curl --fail-with-body", 1))
    assert checkout.type("git ls-files --modified --others --exclude-standard") == ""
    assert not list(tmp_path.glob("run/*.pid"))


@pytest.mark.parametrize("past", ["true", "cp -r configs run"], ids=["new", "with copies that have no secret"])
def test_the_first_user_of_the_manual_needs_two_commands(past: str, tmp_path: pathlib.Path) -> None:
    checkout = Checkout(tmp_path, "udp")
    page = (ROOT / "docs/access.md").read_text()
    make_token, create = block("bash", "guestbook", page).splitlines()
    checkout.type(past)
    with checkout.running():
        assert checkout.write(f"{make_token}\n{create}")["author"] == "ann"
        bens = checkout.type(".build/release/" + block("bash", "--claim", page)).strip()
        headers = checkout.type("curl -i -H 'Origin: http://localhost:8000' localhost:8081/api/guestbook")
        assert "access-control-allow-origin: http://localhost:8000" in headers.lower()
        checkout.type(".build/release/auto-cluster-sync backup run/backup.db || [ $? = 3 ]")
        request = """curl -o /dev/null -w '%{http_code}' localhost:8082/admin/rescued/restore -d '{"all": true}'"""
        assert checkout.type(request) == "401"
        assert checkout.type(request + ' --oauth2-bearer "$(head -n 1 run/*3.db-admin-token)"') == "200"
        (tmp_path / "run/fourth").write_text(block("yaml", "node-4.db", (ROOT / "docs/cluster.md").read_text()))
        checkout.type("cp run/fourth 4.yaml && .build/release/auto-cluster-sync check-config 4.yaml && rm 4.yaml")
    assert "warning" not in checkout.type(".build/release/auto-cluster-sync check-config run/local_1.yaml 2>&1")
    assert "Check the configuration" not in checkout.type("cat run/*.log")
    assert checkout.type("stat -c %a run/local.secret; git ls-files --modified --others --exclude-standard") == "600\n"
    files = checkout.type("cat run/*.yaml")
    assert block("yaml", "guestbook", page) in files and block("yaml", "local.secret", page) in files
    with checkout.running():
        assert checkout.write(f"token={bens}\n{create.replace('8080', '8082')}")["author"] == "ben"
    assert checkout.type("cat run/*.yaml") == files


@pytest.mark.parametrize("launcher", ["env", "nohup"])
def test_the_printed_command_reloads_and_a_broken_edit_stops_no_node(launcher: str, tmp_path: pathlib.Path) -> None:
    checkout = Checkout(tmp_path, "udp")
    with checkout.running(launcher) as greeting:
        [reload] = re.findall(r"kill -HUP .*", greeting)
        assert "Port 8080 is in use" in checkout.type("! scripts/run-cluster 2>&1")
        checkout.type(f"{NOTES} | sed s/string/strung/ >>run/collections.yaml; {reload}")
        checkout.await_each_node("Could not reload")
        assert "collections.notes.fields.text" in checkout.log.read_text()
        checkout.type(f"sed -i s/strung/string/ run/collections.yaml; {reload}")
        checkout.await_each_node("Reloaded")
        checkout.write("curl localhost:8082/api/notes -d {}")


def test_a_start_follows_the_copies_and_explains_their_faults(tmp_path: pathlib.Path) -> None:
    checkout = Checkout(tmp_path, "udp")
    with checkout.running():
        tea = checkout.write("""curl localhost:8080/api/products -d '{"name": "Tea"}'""")
    for edit, words in [
        ("s/port: 8081/prot: 8081/", "node.http.prot"),
        ("s/port: 8081/port: 8080/", "port 8080 of another node"),
        ("s/port: 8081/port: 0/", "needs a fixed number"),
        ("s/kind: udp/kind: zmq/", "run/local_2.yaml has zmq"),
        ("s|./todos-node2.db|/dev/null/a.db|", "node-2 has stopped"),
    ]:
        checkout.type(f"sed '{edit}' configs/local_2.yaml >run/local_2.yaml")
        assert words in checkout.refusal()
    checkout.type("sed '/host:/d; /^ *port:/d; s/^  http:/& {port: 9000}/' configs/local_2.yaml >run/local_2.yaml")
    checkout.type(f"sed -i 's/kind: udp/kind: zmq/' run/local_?.yaml; {NOTES} >>configs/collections.yaml")
    with checkout.running() as greeting:
        assert "over zmq" in greeting and "node-2   http://127.0.0.1:9000/" in greeting
        assert re.findall(r"(\S+) has changed", greeting) == ["configs/collections.yaml"]
        mate = checkout.write("""curl localhost:8080/api/products -d '{"name": "Mate"}'""")
        checkout.await_list("curl localhost:9000/api/products?sort=name", "id", [mate["id"], tea["id"]])
        assert json.loads(checkout.type("curl localhost:9000/api/notes"))["status"] == 404


@pytest.mark.parametrize("prefix", ["", "exec"], ids=["below a shell", "as the terminal's program"])
def test_a_closed_terminal_leaves_no_node(prefix: str, tmp_path: pathlib.Path) -> None:
    """A shell sends SIGHUP to the whole job. The kernel sends it only to make, which then waits for the script."""
    checkout = Checkout(tmp_path, "udp")
    checkout.log.touch()
    master, terminal = os.openpty()
    shell = subprocess.Popen(
        ["setsid", "--ctty", "bash", "--norc", "+o", "history", "-i"],
        cwd=tmp_path,
        env=checkout.environment | {"HISTFILE": ""},
        stdin=terminal,
        stdout=terminal,
        stderr=terminal,
        preexec_fn=default_signals,
    )
    os.close(terminal)
    with open(master, "wb", buffering=0) as keyboard:
        keyboard.write(f"{prefix} {shlex.join(checkout.make)} >{checkout.log}\n".encode())
        eventually("make run greets", lambda: "Ctrl-C" in checkout.log.read_text())
        checkout.type(f"{NOTES} >>run/collections.yaml; kill -HUP $(cat run/local.pid)")
        checkout.await_each_node("Reloaded")
    eventually("the nodes end", lambda: not listeners())
    shell.wait(PATIENCE_SECONDS)
    assert not list(tmp_path.glob("run/*.pid"))


def test_a_killed_script_leaves_no_node(tmp_path: pathlib.Path) -> None:
    checkout = Checkout(tmp_path, "udp")
    with checkout.running():
        checkout.type("kill -KILL $(cat run/local.pid)")
        eventually("the nodes end", lambda: not listeners())
