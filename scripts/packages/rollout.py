"""The part of scripts/check-deployment that runs deploy/rollout, against the stand-in for kubectl beside this file.

Time passes only when the script calls `sleep`.
"""
import os
import pathlib
import subprocess
import sys
import tempfile
from dataclasses import astuple, dataclass

HERE = pathlib.Path(__file__).resolve().parent
NEVER = 10**6
# The seconds between the first and the last of the ten looks that deploy/rollout takes before it replaces a pod.
STEADY_SECONDS = 9


@dataclass
class Pod:
    revision: str = "old"
    synced_from: int = -NEVER
    synced_until: int = NEVER
    is_terminating: bool = False
    knows_flag: bool = True


def check(claim: str, action: str, pods: list[Pod], *, status: int, deleted: list[int],
          successor: tuple[int, int] = (2, NEVER), observed_from: int = 0) -> None:
    """`successor`: after how many seconds a new pod is synced, and for how many. `observed_from`: when the controller
    takes up the new template."""
    with tempfile.TemporaryDirectory() as name:
        scene = pathlib.Path(name)
        lines = {f"pod-{number}": astuple(pod) for number, pod in enumerate(pods)}
        lines |= {"clock": (0,), "controller": (observed_from, *successor), "deleted": (), "steady": ()}
        for file, values in lines.items():
            (scene / file).write_text(" ".join(map(str, values)) + "\n")
        (scene / "sleep").write_text('#!/bin/sh\nread -r now <"$SCENE/clock"\necho $((now + $1)) >"$SCENE/clock"\n')
        (scene / "sleep").chmod(0o755)
        (scene / "kubectl").symlink_to(HERE / "kubectl")
        result = subprocess.run(
            [HERE.parents[1] / "deploy/rollout", action, "--namespace", "todos"], capture_output=True, text=True,
            env={"PATH": f"{name}:{os.environ['PATH']}", "SCENE": name, "ROLLOUT_TRIES": "25"})
        numbers, steady = ([int(word) for word in (scene / file).read_text().split()] for file in ("deleted", "steady"))
    if result.returncode != status or numbers != deleted or any(seconds < STEADY_SECONDS for seconds in steady):
        sys.exit(f"  FAULT not true: {claim}\nstatus {result.returncode}, deleted {numbers}, the others synced for "
                 f"{steady} s\n{result.stdout}{result.stderr}")


def main() -> None:
    check("an upgrade replaces each pod, also from an executable without --synced", "upgrade",
          [Pod(knows_flag=False) for _ in range(3)], status=0, deleted=[2, 1, 0], observed_from=12)
    check("it stops at a new pod that is ready and not synced", "upgrade", [Pod(), Pod(), Pod()],
          status=1, deleted=[2], successor=(NEVER, 0))
    check("it stops at a new pod that fails after some seconds", "upgrade", [Pod(), Pod(), Pod()],
          status=1, deleted=[2], successor=(0, 5))
    check("it takes no pod while another one is on its way out", "upgrade", [Pod(is_terminating=True), Pod(), Pod()],
          status=1, deleted=[])
    check("it takes no pod while two are not synced", "upgrade",
          [Pod(synced_from=NEVER, knows_flag=False), Pod(), Pod(synced_from=NEVER)], status=1, deleted=[])
    check("it begins with the one pod that a bad image has broken", "upgrade",
          [Pod("new"), Pod("bad", synced_from=NEVER), Pod()], status=0, deleted=[1, 2])
    check("a wait fails for one pod that is not synced", "wait", [Pod(), Pod(synced_from=NEVER), Pod()],
          status=1, deleted=[])
    check("a wait replaces no pod", "wait", [Pod(), Pod(synced_from=2), Pod()], status=0, deleted=[])
    print("deploy/rollout replaces a pod only while all others are synced")


main()
