"""Follows docs/tutorial.md as it is written, with one shell and one Python session.

A `print` has to print what its comment says. The last three hosts are network namespaces behind a stand-in for ssh.
"""

import code
import contextlib
import io
import os
import pathlib
import re

import pytest
from harness.network import make_hosts
from harness.nodes import ROOT, executable, keep_logs, run

SSH = """#!/bin/sh
cd "$(dirname "$0")/../homes/$1" && exec ip netns exec "$1" sh -c "$2"
"""


class Session(code.InteractiveConsole):
    """Takes lines as Python's prompt does, and lets their errors fail the test."""

    def runcode(self, statement):
        exec(statement, self.locals)

    def showsyntaxerror(self, *_, **__):
        raise

    def paste(self, text):
        with contextlib.redirect_stdout(io.StringIO()) as output:
            is_open = [self.push(line) for line in text.splitlines()][-1]
        assert not is_open, f"the prompt waits for more after:\n{text}"
        assert output.getvalue().splitlines() == re.findall(r"(?m)^print\(.*\)  # (.*)$", text), text


def prepare_hosts(root):
    hosts = make_hosts("coast", "lake", "ridge")
    names = ["127.0.0.1 localhost\n", *(f"{host.address} {host.name}\n" for host in hosts)]
    pathlib.Path("/run/hosts").write_text("".join(names))
    run("mount", "--bind", "/run/hosts", "/etc/hosts")
    for folder in ["bin", "desk", *(f"homes/{host.name}" for host in hosts)]:
        (root / folder).mkdir(parents=True)
    (root / "bin/auto-cluster-sync").symlink_to(executable())
    (root / "bin/ssh").write_text(SSH)
    (root / "bin/ssh").chmod(0o700)


@pytest.mark.isolated("net")
def test_the_tutorial_runs_as_written(tmp_path, monkeypatch):
    prepare_hosts(tmp_path)
    monkeypatch.setenv("PATH", f"{tmp_path}/bin:{os.environ['PATH']}")
    monkeypatch.setenv("no_proxy", "*")
    monkeypatch.chdir(tmp_path / "desk")
    session, functions = Session(), ""
    page = (ROOT / "docs/tutorial.md").read_text()
    try:
        for language, text in re.findall(r"(?ms)^```(\w*)\n(.*?)^```", page):
            if language == "yaml":
                pathlib.Path("birds.yaml").write_text(text)
            elif language == "python":
                session.paste(text)
            else:
                assert language == "bash"
                run("bash", "-e", "-o", "pipefail", "-c", functions + text)
                functions += "".join(re.findall(r"(?m)^\w+\(\) \{.*\}\n", text))
    finally:
        # The nodes end with the test's namespace.
        keep_logs(*tmp_path.rglob("node.log"))
    assert len(list(tmp_path.glob("homes/*/register/todos.db"))) == 3
