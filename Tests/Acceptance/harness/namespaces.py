"""Namespaces for tests that mount disks or build networks, and probes for the privileges that they need."""

import os
import pathlib
import re
import subprocess

from .nodes import PATIENCE_SECONDS, TETHERED, require

INSIDE = "AUTO_CLUSTER_SYNC_IS_ISOLATED"
# unshare reports a limit of zero namespaces as a lack of space.
DENIED = r"operation not permitted|permission denied|unshare failed: no space left"


def in_namespaces(*kinds: str) -> list[str]:
    """The start of a command that runs as root, and whose processes and mounts end with this process."""
    user = ["--map-root-user"] if os.geteuid() != 0 else []
    further = [f"--{kind}" for kind in kinds]
    return [*TETHERED, "unshare", *user, "--mount", "--pid", "--mount-proc", "--kill-child", *further]


def isolated_environment() -> dict[str, str]:
    return {**os.environ, INSIDE: "1"}


def is_isolated() -> bool:
    return INSIDE in os.environ and os.getpid() == 1


def is_root() -> bool:
    """The root of a namespace with a single user does not count: it can give no file to another user."""
    ranges = pathlib.Path("/proc/self/uid_map").read_text().split()[2::3]
    return os.geteuid() == 0 and sum(map(int, ranges)) > 1


def denial(*command: str) -> str | None:
    """The complaint of a command that lacks a privilege, or `None` if it succeeds. Any other error is a failure."""
    environment = {**os.environ, "LC_ALL": "C"}
    result = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    if result.returncode == 0:
        return None
    complaint = " ".join(result.stderr.split())
    is_denied = re.search(DENIED, complaint, re.IGNORECASE)
    require(is_denied, f"{' '.join(command)} ended with {result.returncode}: {complaint}")
    return complaint


def hosts_denial() -> str | None:
    """`ip netns exec` mounts /sys, which a container may forbid although it allows namespaces."""
    return denial(*in_namespaces("net"), "sh", "-ec", "mount -t tmpfs tmpfs /run; ip netns add a; ip netns exec a true")


def enter_group(group: pathlib.Path) -> None:
    (group / "cgroup.procs").write_text("0")
