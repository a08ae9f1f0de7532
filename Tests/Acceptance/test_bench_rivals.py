"""The rows of scripts/bench-rivals that count a site's bytes, with our nodes alone."""

import json
import pathlib
import subprocess

import pytest
from harness.namespaces import denial, in_namespaces
from harness.nodes import ROOT, TETHERED, executable

pytestmark = pytest.mark.extended

SCRIPT: pathlib.Path = ROOT / "scripts/bench-rivals"
SALES_A_DAY: int = 12 * 8_640


def figures(directory: pathlib.Path, *arguments: str) -> dict[str, float]:
    executable()
    if cause := denial(*in_namespaces("net"), "true"):
        pytest.skip(f"needs namespaces: {cause}")
    report = directory / "report.json"
    command = [*TETHERED, SCRIPT, "--rivals", "--directory", directory, "--json", report, *arguments]
    result = subprocess.run(command, capture_output=True, text=True, timeout=600)
    assert result.returncode == 0, result.stderr
    return {row["name"]: row["medians"].get("auto-cluster-sync") for row in json.loads(report.read_text())["rows"]}


def test_a_link_carries_every_sale_in_a_tunnel(tmp_path: pathlib.Path) -> None:
    found = figures(tmp_path, "--rows", "link", "--warm-up", "0", "--window", "10")
    packet_count = found["selling, packets"] * 1e3
    assert packet_count > SALES_A_DAY
    # The smallest packet has 32 bytes with its padding, and the tunnel adds 60.
    assert 92 <= found["selling, both directions"] * 1e6 / packet_count <= 1480


def test_a_returning_node_fetches_compressed_rows(tmp_path: pathlib.Path, transport: str) -> None:
    found = figures(tmp_path, "--rows", "return", "--records", "6400", "--rounds", "1", "--transport", transport)
    assert 0 < found["first sync of 6,400, ascending ids, between nodes"] * 1e6 < 6_400 * 130
    assert found["return 6,400 behind, random ids, between nodes"] > 0


def test_a_return_writes_little_more_than_a_first_sync(tmp_path: pathlib.Path) -> None:
    found = figures(tmp_path, "--rows", "return", "--records", "30000", "--rounds", "1")
    if not found["first sync of 30,000, random ids, written"]:
        pytest.skip("needs a temporary directory on a disk")
    assert found["return divided by first sync, ascending ids, bytes written"] <= 1.5
    assert found["return divided by first sync, random ids, bytes written"] <= 2


def test_the_slow_disk_delays_each_write(tmp_path: pathlib.Path) -> None:
    found = figures(tmp_path, "--rows", "slow", "--rounds", "1", "--seconds", "0.5")
    assert 0 < found["create on a majority, 1 connection"] < 200


@pytest.mark.parametrize(
    "arguments",
    ["--window 15", "--window 0", "--warm-up -10", "--write-docs --rows link", "--write-docs --transport zmq"],
)
def test_bad_options_are_refused(arguments: str) -> None:
    result = subprocess.run([SCRIPT, *arguments.split()], capture_output=True, text=True, timeout=60)
    assert result.returncode == 2 and f"error: {arguments.split()[0]}" in result.stderr
