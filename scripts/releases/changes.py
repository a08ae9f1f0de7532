"""The cursors of `GET /api/_changes` that a release has given out, and the changes that it lists after them."""

from typing import Any

from harness.clients import same
from harness.nodes import Node, require

PATH: str = "/api/_changes?collection=products"


def cursors(node: Node) -> list[str]:
    """One from the middle of the first listing, and one from its end. Call this before `counters.write_alone`."""
    pages = [node.ask("GET", f"{PATH}&limit=2"), node.ask("GET", PATH)]
    same([page["more"] for page in pages], [True, False], "whether more changes follow")
    return [page["cursor"] for page in pages]


def after(node: Node, cursor: str) -> dict[str, Any]:
    """The cursor, and all changes after it, for expected.json."""
    changes: list[dict[str, Any]] = []
    page: dict[str, Any] = {"cursor": cursor, "more": True}
    while page["more"]:
        page = node.ask("GET", f"{PATH}&after={page['cursor']}")
        changes += page["changes"]
    require(any(change["id"] == "chai" for change in changes), f"the last write is not among {changes}")
    return {"cursor": cursor, "changes": changes}
