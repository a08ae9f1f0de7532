"""Divides the simulator's campaigns into four quarters, and chooses the one for a run."""

import contextlib
import hashlib
import re
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path

QUARTERS: range = range(1, 5)


def source_hash(root: Path) -> str:
    """The hash of the commit. An unpacked archive has none, so its Swift sources are hashed instead."""
    if (root / ".git").exists():
        with contextlib.suppress(FileNotFoundError, subprocess.CalledProcessError):
            return subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=root, text=True, stderr=subprocess.DEVNULL)
    return hashlib.sha256(b"".join(map(Path.read_bytes, sorted(root.glob("Sources/**/*.swift"))))).hexdigest()


def default_quarter(root: Path) -> int:
    return QUARTERS[int(source_hash(root), 16) % len(QUARTERS)]


def quarter_of(lines: Iterable[str], quarter: int) -> Iterator[str]:
    """Narrows the simulator's command lines to one quarter. Each seed and each scene is in exactly one."""
    parts, index = len(QUARTERS), QUARTERS.index(quarter)
    for number, line in enumerate(lines):
        if line.startswith("mutations"):
            # A scene may need all of its seeds to miss its mechanism.
            yield f"{line} --stride {parts} --offset {index}"
        elif seeds := re.search(r"--seeds (\d+)\.\.(\d+)", line):
            first, count = int(seeds[1]), int(seeds[2]) - int(seeds[1]) + 1
            # The line's number decides which quarters get the remainder, so that all take about equally long.
            start, end = (first + (count * edge + number % parts) // parts for edge in (index, index + 1))
            if start < end:
                yield line.replace(seeds[0], f"--seeds {start}..{end - 1}")
        elif not line.startswith("shops"):
            raise SystemExit(f"campaigns.txt: expected --seeds FIRST..LAST in: {line}")
