"""The sales without an answer, which the cashiers hand to each other."""

import dataclasses
import threading
from collections.abc import Callable

from .notes import KEY_SECONDS, Sale


@dataclasses.dataclass(frozen=True)
class Repeat:
    """Its times are those of the firm's calendar."""

    sale: Sale
    first_sent: float
    due: float
    # The tills that are not to take it.
    barred: list[str]


class Repeats:
    """Threads may share it."""

    def __init__(self, now: Callable[[], float]) -> None:
        self.now = now
        self.waiting: list[Repeat] = []
        self.lock = threading.Lock()

    def add(self, repeat: Repeat) -> None:
        with self.lock:
            self.waiting.append(repeat)

    def take(self, till: str) -> Repeat | None:
        """A key does not outlast a night. So a sale that still waits at closing time stays in doubt."""
        with self.lock:
            now = self.now()
            self.waiting = [each for each in self.waiting if now - each.first_sent < KEY_SECONDS]
            repeat = next((each for each in self.waiting if each.due <= now and till not in each.barred), None)
            if repeat:
                self.waiting.remove(repeat)
            return repeat
