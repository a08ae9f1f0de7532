"""Reads the manual's blocks of code, so that tests run them as they are written."""

import re

from .nodes import ROOT, require


def blocks(page: str, heading: str) -> list[str]:
    """The blocks between this heading and the next. `page` is a path from docs/."""
    section = (ROOT / "docs" / page).read_text().partition(f"## {heading}\n")[2].partition("\n##")[0]
    found: list[str] = re.findall(r"^```\w+\n(.*?)^```", section, re.MULTILINE | re.DOTALL)
    require(found, f"{page} has no code below '{heading}'")
    return found
