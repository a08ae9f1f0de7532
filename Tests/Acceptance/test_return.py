"""A node that was away for long. test_upgrade.py runs the same scene beside a release."""

import pathlib

from harness.nodes import executable
from harness.returns import BACKFILL_LINE, return_far_behind


def test_a_till_that_is_far_behind_says_so_and_keeps_its_sales(tmp_path: pathlib.Path, transport: str) -> None:
    assert BACKFILL_LINE in return_far_behind(tmp_path, transport, on_till=executable(), on_office=executable())
