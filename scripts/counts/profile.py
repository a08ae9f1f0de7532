"""Reads a profile in callgrind's format."""
import re
from collections import Counter, defaultdict
from typing import NamedTuple

from rivals.processes import output_of

ALLOCATORS = {"malloc", "calloc", "realloc", "posix_memalign", "aligned_alloc", "memalign"}


class Function(NamedTuple):
    # The path of the executable or library.
    file: str
    name: str


def instruction_count(text: str) -> int:
    return int(text.rpartition("totals:")[2])


def readable(text: str) -> str:
    """The profile with Swift's names, and with the true sum: callgrind's summary includes zeroed costs."""
    text = re.sub(r"(?m)^summary: .*", f"summary: {instruction_count(text)}", text)
    return output_of(["swift", "demangle", "--simplified"], given=text.encode())


class Profile:
    def __init__(self, text: str) -> None:
        # The instructions of each function, without those of its callees.
        self.own: Counter[Function] = Counter()
        # The instructions of each function and its callees, by caller.
        self.callers: defaultdict[Function, Counter[Function]] = defaultdict(Counter)
        self.allocation_count = 0
        names: dict[tuple[str, str], str] = {}
        current: dict[str, str] = {}
        function = Function("", "")
        lines = iter(text.splitlines())
        for line in lines:
            key, _, value = line.partition("=")
            if key in ("ob", "fn", "cob", "cfn"):
                # Only the first mention has the name after the number.
                number, _, name = value.partition(" ")
                current[key] = names.setdefault((key[-2:], number), name)
                if key == "fn":
                    function = Function(current["ob"], current["fn"])
            elif key == "calls":
                callee = Function(current.pop("cob", function.file), current["cfn"])
                self.callers[callee][function] += _cost(next(lines))
                if callee.name in ALLOCATORS and function.name not in ALLOCATORS:
                    self.allocation_count += int(value.split()[0])
            elif line and line[0] in "0123456789+-*":
                self.own[function] += _cost(line)


def _cost(line: str) -> int:
    return int(line.partition(" ")[2] or 0)
