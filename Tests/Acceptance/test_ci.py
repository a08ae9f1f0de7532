""".ci/run names the groups of tests itself, and begins some of them during the build."""

import os
import pathlib
import re
import shutil
import subprocess

import pytest
from harness.nodes import PATIENCE_SECONDS, ROOT, run

# The build ends only after the simulations have begun. All that has the word $FAILING among its arguments fails.
STAND_INS = {
    "bin/make": """[ "$1" != "$FAILING" ] || exit 2
        [ "$1" = build-tests ] || exit 0
        install /bin/true .build/linux/release/simulator
        timeout 60 sh -c 'until [ -e ran ]; do sleep 0.05; done'""",
    "bin/swift": "",
    "scripts/make-test-root": "",
    "scripts/swift-build": 'echo "$PWD/.build/linux/release"',
    "scripts/run-tests": """.build/release/simulator && echo "$@" >>ran
        case " $* " in *" $FAILING "*) echo "FAILED $FAILING"; exit 1 ;; *) echo "All have passed." ;; esac""",
}


def groups(commands: str) -> list[str]:
    return sorted(" ".join(re.findall(r"^scripts/run-tests (.*)", commands, re.MULTILINE)).split())


def run_ci(project: pathlib.Path, failing: str) -> subprocess.CompletedProcess[str]:
    shutil.copytree(ROOT / ".ci", project / ".ci")
    for name, script in STAND_INS.items():
        (project / name).parent.mkdir(exist_ok=True)
        (project / name).write_text(f"#!/bin/sh\n{script}\n")
        (project / name).chmod(0o755)
    environment = os.environ | {"PATH": f"{project}/bin:{os.environ['PATH']}", "FAILING": failing}
    return subprocess.run(
        [project / ".ci/run"], env=environment, capture_output=True, text=True, timeout=PATIENCE_SECONDS
    )


def test_it_runs_each_group_of_the_first_two_tiers_once(tmp_path: pathlib.Path) -> None:
    tiers = groups(run("make", "--directory", ROOT, "--dry-run", "test", "test-extended", "QUARTER="))
    result = run_ci(tmp_path, "nothing")
    assert result.returncode == 0, result
    assert "swift" in tiers and sorted((tmp_path / "ran").read_text().split()) == tiers


@pytest.mark.parametrize("group", ["quarter", "swift"])
def test_a_failure_in_either_queue_fails_the_run_and_shows_at_its_end(tmp_path: pathlib.Path, group: str) -> None:
    result = run_ci(tmp_path, group)
    assert result.returncode == 1 and sorted(result.stdout.splitlines()) == ["All have passed.", f"FAILED {group}"]


def test_a_failed_build_runs_no_test(tmp_path: pathlib.Path) -> None:
    assert run_ci(tmp_path, "build-tests").returncode == 2 and not (tmp_path / "ran").exists()
