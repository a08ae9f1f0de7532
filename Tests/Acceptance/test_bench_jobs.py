"""scripts/bench-jobs, with few records."""

import json
import pathlib
import subprocess

import pytest
from harness.nodes import ROOT, TETHERED, executable

SCRIPT = ROOT / "scripts/bench-jobs"


def run(directory, *arguments):
    executable()
    report = directory / "report.json"
    command = [*TETHERED, SCRIPT, "--directory", directory, "--json", report, *arguments]
    result = subprocess.run(command, capture_output=True, text=True, timeout=600)
    assert result.returncode == 0, result.stderr
    return json.loads(report.read_text())


def test_a_given_file_is_measured_at_two_sizes(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "teas.csv"
    file.write_text("Name,Price (EUR)\n" + "".join(f'"Tea, number {number}",{number}.5\n' for number in range(200)))
    report = run(tmp_path, "--file", file, "--jobs", "price")
    sizes = {(row["table"], row["record_count"]) for row in report["rows"]}
    assert sizes == {("teas", 20), ("teas", 200)}
    assert report["ratios"]["one row by import --update as CSV, of JSON"]["teas"] > 0
    assert report["ratios"]["the worst job at ten times the size: time"]["teas"] > 0


def test_a_job_pays_for_its_own_checkpoint(tmp_path: pathlib.Path) -> None:
    """Only the larger size fills the log enough for a checkpoint. Each of its pages is written twice."""
    report = run(tmp_path, "--records", "20000", "--shapes", "long", "--jobs", "update")
    small, large = (row["cost"]["written_bytes"] for row in report["rows"] if row["name"].startswith("import --update"))
    if not report["rows"][0]["floor"]["written_bytes"]:
        pytest.skip("a tmpfs counts no bytes")
    assert large / small < 11


@pytest.mark.extended
def test_every_job_has_a_cost_and_a_floor(tmp_path: pathlib.Path) -> None:
    report = run(tmp_path, "--records", "600", "--shapes", "narrow", "--one-size")
    assert {row["table"] for row in report["rows"]} == {"narrow", "routes", "commands", "150 collections"}
    assert all(row["cost"]["cpu_seconds"] > 0 and row["floor"]["cpu_seconds"] > 0 for row in report["rows"])
    assert len([name for name in report["ratios"] if not name.startswith("bytes")]) == 6


@pytest.mark.parametrize(
    ("arguments", "text"),
    [("--records 10", "--records must be at least"), ("--file FILE", "rows of equal length")],
)
def test_bad_input_is_refused(tmp_path: pathlib.Path, arguments: str, text: str) -> None:
    executable()
    (tmp_path / "FILE").write_text("a,b\n1\n")
    command = [SCRIPT, "--directory", tmp_path, *arguments.split()]
    result = subprocess.run(command, capture_output=True, text=True, timeout=60, cwd=tmp_path)
    assert result.returncode != 0 and text in result.stderr and "Traceback" not in result.stderr
