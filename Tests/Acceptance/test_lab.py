"""The executable starts auto-cluster-sync-lab for the simulator and most benchmarks."""

import json
import pathlib
import shutil
import subprocess

import pytest
from harness.nodes import PATIENCE_SECONDS, executable, run

LAB = "auto-cluster-sync-lab"
STAND_IN = '#!/bin/sh\nprintf "%s\\n" "$0" "$AUTO_CLUSTER_SYNC" "$@"\nexit 7\n'


@pytest.fixture(scope="module")
def alone(tmp_path_factory) -> pathlib.Path:
    """The executable in a directory of its own."""
    program = tmp_path_factory.mktemp("alone").resolve() / "auto-cluster-sync"
    shutil.copy(executable(), program)
    yield program
    program.unlink()


def call(program: pathlib.Path, *words: str, path: pathlib.Path) -> subprocess.CompletedProcess:
    environment = {"PATH": f"/nowhere:{path}"}
    return subprocess.run([program, *words], env=environment, capture_output=True, text=True, timeout=PATIENCE_SECONDS)


def real_lab() -> pathlib.Path:
    return pathlib.Path(executable()).resolve().with_name(LAB)


def test_the_one_beside_the_executable_comes_before_that_in_the_path(alone, tmp_path) -> None:
    words = ["bench", "shop", "-orders", "a b", ""]
    try:
        for lab in tmp_path / LAB, alone.with_name(LAB):
            lab.write_text(STAND_IN)
            lab.chmod(0o755)
            result = call(alone, *words, path=tmp_path)
            assert (result.returncode, result.stdout.splitlines()) == (7, [str(lab), str(alone), *words])
    finally:
        alone.with_name(LAB).unlink(missing_ok=True)


def test_without_it_each_of_its_commands_says_how_to_build_it(alone, tmp_path) -> None:
    commands = json.loads(run(str(real_lab()), "--experimental-dump-help"))["command"]["subcommands"]
    [benchmarks] = [command["subcommands"] for command in commands if command["commandName"] == "bench"]
    names = {benchmark["commandName"] for benchmark in benchmarks} - {"transports", "line-worker"}
    assert "shop" in names
    for words in ["simulate"], ["help", "simulate"], *(["bench", name] for name in names):
        result = call(alone, *words, path=tmp_path)
        assert result.returncode == 1 and LAB in result.stderr and "make lab" in result.stderr, words


@pytest.mark.parametrize("line", ["--help", "bench --help", "bench transports --help"])
def test_both_programs_list_the_same_commands_and_transports(alone, tmp_path, line) -> None:
    own, labs = (call(program, *line.split(), path=tmp_path) for program in [alone, real_lab()])
    assert (own.returncode, own.stdout) == (0, labs.stdout)


def test_completions_have_its_options_where_it_is_installed(alone, tmp_path) -> None:
    without = call(alone, "completions", "bash", path=tmp_path).stdout
    assert "simulate" in without and "--faults" not in without
    assert "--faults" in call(alone, "completions", "bash", path=real_lab().parent).stdout
