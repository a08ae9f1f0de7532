"""Whether a node relies on its hub, by its log."""

import re

from .nodes import Node, eventually

STARTED: str = "Starting as a member"
ATTACHED: str = "Node reaches other sites through the hub"
DETACHED: str = "Node talks to all members directly again"


def is_attached(till: Node) -> bool:
    return re.findall(f"{STARTED}|{ATTACHED}|{DETACHED}", till.log.read_text())[-1:] == [ATTACHED]


def await_attached(tills: list[Node]) -> None:
    eventually("all tills rely on the hub", lambda: all(map(is_attached, tills)), pause=0.2)
