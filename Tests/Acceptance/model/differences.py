"""The ways in which a cluster may differ from one node."""

import enum
import pathlib
import re

TABLE = pathlib.Path(__file__).with_name("differences.md")


class Row(enum.Enum):
    STALE = "stale"
    TWO_CREATES = "two-creates"
    DELETE_WINS = "delete-wins"
    ON_TOP = "on-top"
    EQUAL_VALUE = "equal-value"
    WRITTEN_ANEW = "written-anew"
    REPEAT = "repeat"
    RENEWAL = "renewal"
    LATE_EXPIRY = "late-expiry"
    RESCUED = "rescued"
    FORGOTTEN_DELETE = "forgotten-delete"
    OWN_HISTORY = "own-history"
    DISMISSED_WRITE = "dismissed-write"
    SILENT_LOSS = "silent-loss"
    NO_ANSWER = "no-answer"


def rows_of_table() -> list[str]:
    return re.findall(r"^\| `([a-z-]+)` \|", TABLE.read_text(), re.MULTILINE)
