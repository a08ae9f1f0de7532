"""Runs deploy/rollout against harness/kubectl, a stand-in.

Time passes only when the script calls `sleep`.
"""
import os
import pathlib
import subprocess
import tempfile
from dataclasses import astuple, dataclass

import pytest

pytestmark = pytest.mark.extended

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


def check(action: str, pods: list[Pod], *, status: int, deleted: list[int],
          successor: tuple[int, int] = (2, NEVER), observed_from: int = 0,
          http: str = "tokens_file: tokens, allow_clear: [10.244.0.0/16]") -> None:
    """`successor`: after how many seconds a new pod is synced, and for how many. `observed_from`: when the controller
    takes up the new template. `http`: the settings below node.http."""
    with tempfile.TemporaryDirectory() as name:
        scene = pathlib.Path(name)
        lines = {f"pod-{number}": astuple(pod) for number, pod in enumerate(pods)}
        lines |= {"clock": (0,), "controller": (observed_from, *successor), "deleted": (), "steady": (), "http": (http,)}
        for file, values in lines.items():
            (scene / file).write_text(" ".join(map(str, values)) + "\n")
        (scene / "sleep").write_text('#!/bin/sh\nread -r now <"$SCENE/clock"\necho $((now + $1)) >"$SCENE/clock"\n')
        (scene / "sleep").chmod(0o755)
        (scene / "kubectl").symlink_to(HERE / "harness/kubectl")
        result = subprocess.run(
            [HERE.parents[1] / "deploy/rollout", action, "--namespace", "todos"], capture_output=True, text=True,
            env={"PATH": f"{name}:{os.environ['PATH']}", "SCENE": name, "ROLLOUT_TRIES": "25"})
        numbers, steady = ([int(word) for word in (scene / file).read_text().split()] for file in ("deleted", "steady"))
    if result.returncode != status or numbers != deleted or any(seconds < STEADY_SECONDS for seconds in steady):
        pytest.fail(f"status {result.returncode}, deleted {numbers}, the others synced for "
                    f"{steady} s\n{result.stdout}{result.stderr}")


def test_an_upgrade_replaces_each_pod_also_from_an_executable_without_the_flag_synced() -> None:
    check("upgrade",
          [Pod(knows_flag=False) for _ in range(3)], status=0, deleted=[2, 1, 0], observed_from=12)


def test_an_upgrade_stops_at_a_new_pod_that_is_ready_and_not_synced() -> None:
    check("upgrade", [Pod(), Pod(), Pod()],
          status=1, deleted=[2], successor=(NEVER, 0))


def test_an_upgrade_stops_at_a_new_pod_that_fails_after_some_seconds() -> None:
    check("upgrade", [Pod(), Pod(), Pod()],
          status=1, deleted=[2], successor=(0, 5))


def test_an_upgrade_takes_no_pod_while_another_one_is_on_its_way_out() -> None:
    check("upgrade", [Pod(is_terminating=True), Pod(), Pod()],
          status=1, deleted=[])


def test_an_upgrade_takes_no_pod_while_two_are_not_synced() -> None:
    check("upgrade",
          [Pod(synced_from=NEVER, knows_flag=False), Pod(), Pod(synced_from=NEVER)], status=1, deleted=[])


def test_an_upgrade_begins_with_the_one_pod_that_a_bad_image_has_broken() -> None:
    check("upgrade",
          [Pod("new"), Pod("bad", synced_from=NEVER), Pod()], status=0, deleted=[1, 2])


@pytest.mark.parametrize("http", ["tokens_file: tokens", "token: secret, allow_open: true", "admin_token: secret"])
def test_an_upgrade_takes_no_pod_if_its_successor_would_refuse_the_clients(http: str) -> None:
    check("upgrade", [Pod(), Pod(), Pod()], status=1, deleted=[], http=http)


def test_a_wait_fails_for_one_pod_that_is_not_synced() -> None:
    check("wait", [Pod(), Pod(synced_from=NEVER), Pod()],
          status=1, deleted=[])


def test_a_wait_replaces_no_pod() -> None:
    check("wait", [Pod(), Pod(synced_from=2), Pod()], status=0, deleted=[])
