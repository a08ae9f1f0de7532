"""Another program's log, which runs wild."""

import contextlib
import pathlib
import threading


class Filler:
    """Takes each byte that becomes free. A node would otherwise sell for days in the space that its own log had."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.end = threading.Event()
        self.thread = threading.Thread(target=self.grow)
        self.thread.start()

    def grow(self) -> None:
        block = bytes(64 << 20)
        with self.path.open("wb", buffering=0) as file:
            while not self.end.is_set():
                with contextlib.suppress(OSError):
                    file.write(block)
                self.end.wait(0.1)

    def remove(self) -> None:
        self.end.set()
        self.thread.join()
        self.path.unlink()
