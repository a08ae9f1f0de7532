"""The quarters of the simulator's campaigns, of which `make test-extended` runs one."""

import collections
import re
import subprocess
from pathlib import Path

import pytest
from harness.nodes import executable

ROOT = Path(__file__).resolve().parents[2]
TEXT = (ROOT / "Tests/SimulationTests/campaigns.txt").read_text()
CAMPAIGNS = [line for line in TEXT.splitlines() if line and not line.startswith("#")]


@pytest.fixture
def quarters(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "scripts")
    from runner import quarters

    return quarters


def runs(lines):
    """Counts each seed of each line, and each of 54 scenes of the mutations."""
    counts = collections.Counter()
    for line in lines:
        if match := re.fullmatch(r"(mutations.*?)(?: --stride (\d+) --offset (\d+))?", line):
            counts.update((match[1], scene) for scene in range(int(match[3] or 0), 54, int(match[2] or 1)))
        else:
            before, first, last, after = re.fullmatch(r"(.*)--seeds (\d+)\.\.(\d+)(.*)", line).groups()
            assert int(first) <= int(last)
            counts.update((before, seed, after) for seed in range(int(first), int(last) + 1))
    return counts


@pytest.mark.parametrize("lines", [CAMPAIGNS, [f"--seeds 7..{last} --nodes {last}" for last in range(7, 30)]])
def test_four_quarters_are_the_whole_campaigns_without_shops(quarters, lines):
    whole = runs(line for line in lines if not line.startswith("shops"))
    parts = [runs(quarters.quarter_of(lines, quarter)) for quarter in [1, 2, 3, 4]]
    assert sum(parts, collections.Counter()) == whole
    assert all(0.2 < part.total() / whole.total() < 0.3 for part in parts)


def test_a_line_without_seeds_is_refused(quarters):
    with pytest.raises(SystemExit, match="expected --seeds"):
        list(quarters.quarter_of(["--seed 3"], 1))


def test_the_quarter_turns_with_the_commit(quarters, tmp_path, monkeypatch):
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", "/dev/null")
    for role in ["AUTHOR", "COMMITTER"]:
        for name, value in [("NAME", "a"), ("EMAIL", "a@example.org"), ("DATE", "2020-01-01T00:00:00Z")]:
            monkeypatch.setenv(f"GIT_{role}_{name}", value)
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    chosen = set()
    for _ in range(20):
        subprocess.run(["git", "-C", tmp_path, "commit", "--quiet", "--allow-empty", "--message=a"], check=True)
        chosen.add(quarters.default_quarter(tmp_path))
    assert chosen == {1, 2, 3, 4}


@pytest.mark.parametrize("has_repository", [False, True])
def test_without_git_the_quarter_turns_with_the_sources(quarters, tmp_path, monkeypatch, has_repository):
    monkeypatch.setenv("PATH", str(tmp_path))
    for folder in ["Sources", ".git"] if has_repository else ["Sources"]:
        (tmp_path / folder).mkdir()
    chosen = set()
    for number in range(20):
        (tmp_path / "Sources/a.swift").write_text(f"let a = {number}")
        chosen.add(quarters.default_quarter(tmp_path))
    assert chosen == {1, 2, 3, 4}


def test_the_offset_chooses_the_first_scene_of_the_mutations():
    def mutations(options):
        command = [executable(), "simulate", "mutations", "--seeds", "1..1", *options.split()]
        return subprocess.run(command, capture_output=True, text=True, timeout=90)

    table = mutations("--stride 1000 --offset 3").stdout
    assert re.findall(r"^\| (\w+) +\| +(udp|zmq)", table, re.MULTILINE) == [("eagerBroadcast", "udp")]
    assert "--offset must be 0 to 3" in mutations("--stride 4 --offset 4").stderr
