"""A node that was away for long. test_upgrade.py runs the same scene beside a release."""

import os
import pathlib

from harness.files import query
from harness.nodes import Node, eventually, executable, start_cluster
from harness.returns import BACKFILL_LINE, BATCH_SIZE, COLLECTIONS, INDEXES, return_far_behind, sell


def test_a_till_that_is_far_behind_says_so_and_keeps_its_sales(tmp_path: pathlib.Path, transport: str) -> None:
    assert BACKFILL_LINE in return_far_behind(tmp_path, transport, on_till=executable(), on_office=executable())


def test_a_till_builds_its_indexes_when_no_donor_is_left(tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, "office") as office, Node(tmp_path, "till") as till:
        for node in [office, till]:
            node.settings["collections"] = COLLECTIONS
            node.settings["cluster"]["profile"] = "wan"
        start_cluster([office, till], executable())
        sell(till, "mate", 10)
        indexes = sorted(query(till.database, INDEXES))
        till.stop()
        # Far more than the first batches.
        for _ in range(40):
            sell(office, os.urandom(200).hex(), BATCH_SIZE)
        till.start()
        eventually("the till drops its indexes", lambda: BACKFILL_LINE in till.log.read_text(), pause=0.002)
        office.kill()
        eventually("the till has its indexes", lambda: sorted(query(till.database, INDEXES)) == indexes)
        assert till.info()["record_count"] < 40 * BATCH_SIZE
