"""Runs `make run` over each transport in a copy of its files, and types the README's commands into a shell.

The nodes have the README's ports, so all this happens in a network namespace of its own.
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator
from typing import Any

import pytest
from harness.nodes import PATIENCE_SECONDS, ROOT, eventually, executable, keep_logs, require, run

pytestmark = pytest.mark.isolated("net")

README: str = (ROOT / "README.md").read_text()


def block(language: str, words: str) -> str:
    """The README's only block that has these words."""
    blocks = re.findall(rf"^```{language}\n(.*?)^```", README, re.MULTILINE | re.DOTALL)
    found = [text for text in blocks if words in text]
    require(len(found) == 1, f"the README has {len(found)} blocks of {language} with '{words}'")
    return found[0]


class Checkout:
    """What `make run` needs of this repository, after its build. The README names the ports of `udp`."""

    def __init__(self, directory: pathlib.Path, transport: str) -> None:
        self.directory, self.ports = directory, {"udp": "localhost:808", "zmq": "localhost:809"}[transport]
        self.make = ["make", "--assume-old=build", "run", *([] if transport == "udp" else [f"TRANSPORT={transport}"])]
        program = ".build/release/auto-cluster-sync"
        self.environment = {**os.environ, "no_proxy": "*", "AUTO_CLUSTER_SYNC": "" if transport == "udp" else program}
        for folder in ["scripts", ".build/release"]:
            (directory / folder).mkdir(parents=True)
        (directory / program).symlink_to(executable())
        for file in ["Makefile", "scripts/run-cluster"]:
            shutil.copy(ROOT / file, directory / file)
        shutil.copytree(ROOT / "configs", directory / "configs")
        # Someone may have followed the README in this clone.
        declared = directory / "configs/collections.yaml"
        declared.write_text(declared.read_text().partition("  cities:\n")[0])
        require(block("yaml", "collections:") in declared.read_text(), "the README shows another declaration")

    @contextlib.contextmanager
    def running(self) -> Iterator[str]:
        """Yields the greeting, and then presses Ctrl-C."""
        log = self.directory / "make.log"
        with log.open("w") as file:
            make = subprocess.Popen(
                self.make,
                cwd=self.directory,
                env=self.environment,
                stdout=file,
                stderr=file,
                start_new_session=True,
                # A job in the background of a shell inherits that SIGINT is ignored.
                preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
            )
        try:
            eventually("make run says something", lambda: make.poll() is not None or "Ctrl-C" in log.read_text())
            require(make.poll() is None, f"make run has ended: {log.read_text()}")
            yield log.read_text()
            os.killpg(make.pid, signal.SIGINT)
            eventually("Ctrl-C ends make run", lambda: make.poll() is not None)
            require(not run("ss", "--listening", "--tcp", "--no-header"), "a node has outlived Ctrl-C")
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
    run("ip", "link", "set", "lo", "up")
    checkout = Checkout(tmp_path, transport)
    before, after = re.split(r"^# Stop make run.*\n", block("bash", " declare "), flags=re.MULTILINE)
    create_product, list_products = block("bash", "8080/api/products").splitlines()
    with checkout.running():
        tea = checkout.write(create_product)
        checkout.await_list(list_products, "id", [tea["id"]])
        checkout.type(before)
    with checkout.running() as greeting:
        set_path, (import_cities, list_cities) = before.splitlines()[0], after.splitlines()
        checkout.type(f"{set_path}\n{import_cities}" + ("" if transport == "udp" else " --url http://localhost:8080"))
        checkout.await_list(list_cities, "name", ["Oslo", "Bern"])
        checkout.await_list(list_products, "id", [tea["id"]])
        hints = re.findall(r"^ +(curl .*)", greeting, re.MULTILINE)
        require(any("/api/products" in hint for hint in hints), "the greeting has no request for a product")
        for hint in hints:
            checkout.type(hint.replace("curl", "curl --fail-with-body", 1))
