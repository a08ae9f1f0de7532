"""Runs the first example of docs/swift.md, as Tests/ReadmeExample builds it."""

from pathlib import Path

import pytest
from harness.library import check_contents, manual_example, run_cluster
from harness.nodes import ROOT

pytestmark = pytest.mark.extended

EXAMPLE = ROOT / ".build/release/ACSReadmeExample"
MAXIMUM_LINES = 20


def test_the_example_is_the_short_text_of_the_manual() -> None:
    assert manual_example() == (ROOT / "Tests/ReadmeExample/main.swift").read_text()
    assert manual_example().count("\n") <= MAXIMUM_LINES


def test_the_example_has_no_http_tls_command_line_simulator_or_second_transport() -> None:
    check_contents(EXAMPLE)


def test_each_of_two_nodes_shows_the_products_of_both(tmp_path: Path) -> None:
    run_cluster(tmp_path, EXAMPLE)
