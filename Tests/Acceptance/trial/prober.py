"""A supervisor on each host, which notes what /health/live says."""

import concurrent.futures
import threading
import time

from harness.nodes import NO_ANSWER

from .machine import Machine
from .notes import UNANSWERED, Notes, Probe

PAUSE_SECONDS = 1


class Prober:
    """It asks during a `with` statement."""

    def __init__(self, machine: Machine, notes: Notes) -> None:
        self.machine = machine
        self.notes = notes
        self.end = threading.Event()

    def __enter__(self) -> None:
        self.work = concurrent.futures.ThreadPoolExecutor(1).submit(self.watch)

    def __exit__(self, *_: object) -> None:
        self.end.set()
        self.work.result()

    def watch(self) -> None:
        while not self.end.wait(PAUSE_SECONDS):
            life, began = self.machine.life, time.monotonic()
            try:
                status, content = self.machine.request("GET", "/health/live")
                text = content.decode()
            except NO_ANSWER as error:
                status, text = UNANSWERED, repr(error)
            self.notes.probes.append(Probe(life, began, time.monotonic(), status, text))
