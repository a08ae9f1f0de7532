"""Types the commands of the README's first screen into a copy of a built checkout, without any privilege."""

import os
import pathlib
import re
import signal
import subprocess

import pytest
from harness.nodes import PATIENCE_SECONDS, ROOT, eventually, executable, run
from test_run import README, TOUR, Checkout, block, default_signals, listeners

pytestmark = pytest.mark.isolated("net")

SCREEN = "".join(README.splitlines(keepends=True)[:45])
UNPRIVILEGED = "setpriv --bounding-set=-all --inh-caps=-all"
MAKE = f"{UNPRIVILEGED} make --silent --assume-old=build --assume-old=install-for-demo"


def commands(text: str) -> list[str]:
    lines = "".join(re.findall(r"^```bash\n(.*?)^```", text, re.MULTILINE | re.DOTALL)).splitlines()
    return [line.split(" #")[0].strip() for line in lines]


def built(tmp_path: pathlib.Path) -> Checkout:
    """The checkout has a temporary folder of its own."""
    checkout = Checkout(tmp_path, "udp")
    (tmp_path / ".build/tmp").mkdir()
    checkout.environment["TMPDIR"] = str(tmp_path / ".build/tmp")
    return checkout


def assert_nothing_is_left(checkout: Checkout) -> None:
    assert not listeners()
    assert checkout.type("ls -A .build/tmp; git ls-files --modified --others --exclude=.build") == ""


def test_the_screen_has_no_other_commands_than_those_below() -> None:
    makes = [command for command in commands(SCREEN) if "/todos" not in command]
    assert makes == ["make run", "make test", "make demo", "make bench"]
    assert "scripts/run-tests" in run("make", "--directory", ROOT, "--dry-run", "test")


def test_a_todo_reaches_another_node_over_each_transport_of_the_yaml(tmp_path: pathlib.Path) -> None:
    checkout = built(tmp_path)
    create, read = [command for command in commands(SCREEN) if "/todos" in command]
    with checkout.running(*UNPRIVILEGED.split()) as greeting:
        assert "over udp" in greeting
        todo = checkout.write(create)
        checkout.await_list(read, "todo", [todo["todo"]])
    assert block("yaml", "kind:", SCREEN).removeprefix("node:\n") in checkout.type("cat run/local_1.yaml")
    checkout.type("sed -i 's/kind: udp/kind: zmq/' run/local_[123].yaml")
    with checkout.running(*UNPRIVILEGED.split()) as greeting:
        assert "over zmq" in greeting
        later = checkout.write(create.replace("milk", "tea"))
        checkout.await_list(read, "todo", [later["todo"], todo["todo"]])


@pytest.mark.extended
def test_make_bench_begins_with_its_verdict(tmp_path: pathlib.Path) -> None:
    checkout = built(tmp_path)
    # A busy machine may need longer than the harness waits for one command.
    result = subprocess.run(
        [*MAKE.split(), "bench"], cwd=tmp_path, env=checkout.environment, capture_output=True, text=True, check=True
    )
    verdict, table, *_ = result.stdout.split("\n\n")
    assert "on real nodes" in " ".join(verdict.lower().split()) and table.startswith("Three real nodes")
    assert_nothing_is_left(checkout)


def test_make_demo_shows_a_cut_and_its_merge(transport: str, tmp_path: pathlib.Path) -> None:
    checkout = built(tmp_path)
    story = checkout.type(f"{MAKE} demo" + ("" if transport == "udp" else f" TRANSPORT={transport}"))
    assert f"over {transport}" in story
    assert re.findall(r'"stock":(\d+)', story) == ["100", "100", "97", "80", "97", "77", "77"]
    request, answer = block("console", "_conflicts", TOUR).splitlines()
    assert request + "\n  " + answer.split(',"at"')[0] in story
    first, second = re.findall(r"^  acs_store_fingerprint (\d+)$", story, re.MULTILINE)
    assert first == second
    assert_nothing_is_left(checkout)


def test_a_reader_can_repeat_the_requests_during_the_cut_and_press_ctrl_c(tmp_path: pathlib.Path) -> None:
    checkout = built(tmp_path)
    [command] = commands(f"```bash\n{block('bash', 'make demo', TOUR)}```")
    with checkout.log.open("w") as log:
        demo = subprocess.Popen(
            [*MAKE.split(), *command.split()[1:]],
            cwd=tmp_path,
            env=checkout.environment,
            stdin=subprocess.PIPE,
            stdout=log,
            start_new_session=True,
            preexec_fn=default_signals,
        )
    with demo:
        try:
            os.write(demo.stdin.fileno(), b"\n")
            eventually("the demo waits", lambda: "Enter to mend" in checkout.log.read_text())
            request, answer = re.findall(r"^  \$ (.*)\n  (.*)", checkout.log.read_text(), re.MULTILINE)[-1]
            assert checkout.type(request).strip() == answer and '"stock":97' in answer
        finally:
            os.killpg(demo.pid, signal.SIGINT)
            demo.wait(PATIENCE_SECONDS)
    assert_nothing_is_left(checkout)


def test_make_demo_fails_at_a_wrong_answer(tmp_path: pathlib.Path) -> None:
    checkout = built(tmp_path)
    without_counters = tmp_path / ".build/without-counters"
    without_counters.write_text(f'#!/bin/sh\nsed -i s/counter/integer/ "$2"\nexec "{executable()}" "$@"\n')
    without_counters.chmod(0o755)
    output = checkout.type(f"! AUTO_CLUSTER_SYNC={without_counters} {MAKE} demo 2>&1")
    assert 'expected an answer with {"price": 300, "stock": 97}' in output and "All answers" not in output
    assert_nothing_is_left(checkout)
