"""A disk whose syncs take longer. strace delays them, since a preloaded library would not reach a program in Go."""
from .processes import Failure
from .results import Row

DELAY_MILLISECONDS: int = 5
TABLE: str = f"each sync {DELAY_MILLISECONDS} ms slower"
# The rows of `Measurements` that wait for a sync.
MEASURED_ROWS: list[str] = ["create", "majority", "visible"]


def launcher(strace: str) -> list[str]:
    """With the kernel's filter, no other system call stops in strace."""
    return [strace, "--follow-forks", "--seccomp-bpf", "--quiet=all", "--output=/dev/null", "--trace=fsync,fdatasync",
            f"--inject=fsync,fdatasync:delay_exit={DELAY_MILLISECONDS * 1000}"]


def require_delay(rows: list[Row]) -> None:
    """One connection cannot get more answers than the disk makes syncs."""
    for row in rows:
        for system, rates in row.samples.items():
            if row.name.endswith("1 connection") and max(rates) > 1000 / DELAY_MILLISECONDS:
                raise Failure(f"{system} answers faster than the slow disk syncs")
