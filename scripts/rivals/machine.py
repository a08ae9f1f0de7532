"""The machine of a run, and how busy other programs kept it."""
import os
import re
import resource
import time
from pathlib import Path


def describe(directory: Path) -> str:
    """The processor, and the file system of this directory."""
    model = re.search(r"^model name\s*: (.*)", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    processor = model[1] if model else os.uname().machine
    return f"{len(os.sched_getaffinity(0))} cores ({processor}), {file_system(directory)}, Linux {os.uname().release}"


def file_system(directory: Path) -> str:
    mounts = {Path(fields[1]): fields[2] for fields in map(str.split, Path("/proc/mounts").read_text().splitlines())}
    return next((mounts[path] for path in [directory, *directory.parents] if path in mounts), "unknown file system")


def loopback_bytes() -> int:
    """The bytes of all IP packets on the loopback interface so far."""
    lines = [line.partition(":") for line in Path("/proc/net/dev").read_text().splitlines()]
    return next(int(counts.split()[0]) for name, _, counts in lines if name.strip() == "lo")


class OtherLoad:
    """The CPU time of other programs since this object was made."""

    def __init__(self) -> None:
        self._start = time.monotonic()
        self._start_cpu_seconds = self._cpu_seconds()

    def cores(self) -> float:
        """Call it after the servers have stopped: only then does their time count as this script's."""
        return (self._cpu_seconds() - self._start_cpu_seconds) / (time.monotonic() - self._start)

    @staticmethod
    def _cpu_seconds() -> float:
        user, nice, system = map(int, Path("/proc/stat").read_text().split()[1:4])
        usages = map(resource.getrusage, [resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN])
        return (user + nice + system) / os.sysconf("SC_CLK_TCK") - sum(one.ru_utime + one.ru_stime for one in usages)
