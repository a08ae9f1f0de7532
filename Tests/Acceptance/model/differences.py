"""The ways in which a cluster may differ from one node."""

import enum
import re

from harness.nodes import ROOT


class Row(enum.Enum):
    STALE = "stale"
    TWO_CREATES = "two-creates"
    DELETE_WINS = "delete-wins"
    ON_TOP = "on-top"
    EQUAL_VALUE = "equal-value"
    WRITTEN_ANEW = "written-anew"
    RENEWAL = "renewal"
    LATE_EXPIRY = "late-expiry"
    RESCUED = "rescued"
    FORGOTTEN_DELETE = "forgotten-delete"
    OWN_HISTORY = "own-history"
    DISMISSED_WRITE = "dismissed-write"
    SILENT_LOSS = "silent-loss"
    NO_ANSWER = "no-answer"


def rows_of_manual() -> list[str]:
    return re.findall(r"^\| `([a-z-]+)` \|", (ROOT / "docs/differences.md").read_text(), re.MULTILINE)
