""".ci/run names the groups of tests itself, so that two tiers share one queue."""

import re

from harness.nodes import ROOT, run


def groups(commands: str) -> list[str]:
    return sorted(" ".join(re.findall(r"^scripts/run-tests (.*)", commands, re.MULTILINE)).split())


def test_it_runs_each_group_of_the_first_two_tiers_once() -> None:
    tiers = groups(run("make", "--directory", ROOT, "--dry-run", "test", "test-extended", "QUARTER="))
    assert "swift" in tiers and groups((ROOT / ".ci/run").read_text()) == tiers
