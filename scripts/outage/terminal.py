"""Types commands for the viewer, shows their real answers, and checks them."""

import json
import os
import subprocess
import sys
import textwrap
import time
from collections.abc import Callable
from typing import Any

from .nodes import Node

PATIENCE_SECONDS = 90
READING_SECONDS = 2
BOLD, CYAN = 1, 36


class WrongAnswer(Exception):
    """The story has not gone as it is told."""


def has(value: Any, wanted: Any) -> bool:
    """Whether the values are equal, apart from further keys of objects."""
    if isinstance(wanted, dict):
        return isinstance(value, dict) and all(key in value and has(value[key], wanted[key]) for key in wanted)
    if isinstance(wanted, list):
        return isinstance(value, list) and len(value) == len(wanted) and all(map(has, value, wanted))
    return bool(value == wanted)


def is_json_with(answer: str, wanted: Any) -> bool:
    try:
        return has(json.loads(answer), wanted)
    except ValueError:
        return False


class Terminal:
    def __init__(self, nodes: list[Node], waits_for_enter: bool) -> None:
        self._nodes = nodes
        self._waits_for_enter = waits_for_enter
        self._is_watched = sys.stdout.isatty()

    def heading(self, text: str) -> None:
        print("\n" + self._painted(text, BOLD), flush=True)

    def say(self, text: str) -> None:
        print("\n" + textwrap.fill(text, 100), flush=True)

    def pause(self, next_step: str) -> None:
        if self._waits_for_enter:
            print(f"\nPress Enter to {next_step}.", flush=True)
            sys.stdin.readline()
        elif self._is_watched:
            time.sleep(READING_SECONDS)

    def answer(self, command: str) -> str:
        """Runs the command without showing it."""
        for node in self._nodes:
            if node.process.poll() is not None:
                raise WrongAnswer(f"{node.name} has stopped:\n{node.log.read_text()[-2_000:]}")
        environment = {**os.environ, "no_proxy": "*"}
        result = subprocess.run(
            command, shell=True, env=environment, capture_output=True, text=True, timeout=PATIENCE_SECONDS
        )
        return result.stdout.strip()

    def wait(self, command: str, is_right: Callable[[str], bool]) -> str:
        """Repeats a command that only reads, without showing it, until its answer is right."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not is_right(answer := self.answer(command)):
            if time.monotonic() > deadline:
                raise WrongAnswer(f"after {PATIENCE_SECONDS} s, {command} still answers: {answer}")
            time.sleep(0.1)
        return answer

    def show(self, command: str, answer: str) -> None:
        print(f"  {self._painted('$ ' + command, CYAN)}\n  {answer}", flush=True)

    def type(self, command: str, wanted: Any) -> None:
        """Runs the command once."""
        answer = self.answer(command)
        self.show(command, answer)
        if not is_json_with(answer, wanted):
            raise WrongAnswer(f"expected an answer with {json.dumps(wanted)}")

    def type_when_replicated(self, command: str, wanted: Any) -> None:
        self.show(command, self.wait(command, lambda answer: is_json_with(answer, wanted)))

    def _painted(self, text: str, style: int) -> str:
        return f"\x1b[{style}m{text}\x1b[0m" if self._is_watched and not os.environ.get("NO_COLOR") else text
