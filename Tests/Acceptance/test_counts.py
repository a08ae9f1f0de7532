"""The work of a request stays within scripts/counts/budgets.json. This needs a release build with its symbols."""
import subprocess

import pytest
from harness.nodes import ROOT, TETHERED

pytestmark = pytest.mark.extended


def test_requests_stay_within_their_budgets():
    command = [*TETHERED, ROOT / "scripts/count-work", "--check", "--layers"]
    result = subprocess.run(command, stderr=subprocess.PIPE, text=True)
    assert result.returncode == 0, result.stderr
