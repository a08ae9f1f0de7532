"""A program at the office, which notes what /health/info says of the tills."""

import concurrent.futures
import json
import threading
import time

from harness.clients import Record
from harness.nodes import NO_ANSWER

from .machine import Machine
from .notes import Look, Notes

PAUSE_SECONDS = 0.5


def is_named(member: Record) -> bool:
    """Any slow member is `suspect` at times, and a warning of another kind does not tell that it cannot sell."""
    kinds = {warning["kind"] for warning in member.get("warnings") or []}
    return member["status"] not in ("alive", "suspect") or "cannot_store" in kinds


class Watcher:
    """It looks during a `with` statement."""

    def __init__(self, office: Machine, notes: Notes) -> None:
        self.office = office
        self.notes = notes
        self.end = threading.Event()

    def __enter__(self) -> None:
        self.work = concurrent.futures.ThreadPoolExecutor(1).submit(self.watch)

    def __exit__(self, *_: object) -> None:
        self.end.set()
        self.work.result()

    def watch(self) -> None:
        while not self.end.wait(PAUSE_SECONDS):
            asked = time.monotonic()
            try:
                status, content = self.office.request("GET", "/health/info")
            except NO_ANSWER:
                continue
            if status == 200:
                named = {member["name"] for member in json.loads(content)["members"] if is_named(member)}
                self.notes.looks.append(Look(self.office.life.began, asked, named))
