"""The program of a till. A sale is a batch whose create has an id, so the same till refuses a repeat."""

import concurrent.futures
import json
import math
import random
import threading
import time
from collections.abc import Iterator

from harness.nodes import NO_ANSWER

from .machine import Machine
from .notes import NOT_LISTENING, SALES_PER_PRODUCT, UNANSWERED, Attempt, Notes, Period, Sale

PRODUCTS = [f"p{number:03}" for number in range(600)]
# So few products sell at a time that each counter is changed by all tills, and over several days.
SHELF_SIZE = 30
PAUSE_SECONDS = 0.4


def customers(chance: random.Random) -> Iterator[Sale]:
    """All possible sales. Threads may share the iterator."""
    sales = []
    for first in range(0, len(PRODUCTS), SHELF_SIZE):
        shelf = [Sale(name, digit) for name in PRODUCTS[first:][:SHELF_SIZE] for digit in range(SALES_PER_PRODUCT)]
        sales += chance.sample(shelf, len(shelf))
    return iter(sales)


class Cashier:
    """Sells from the start of the till's process to its end, and asks no probe."""

    def __init__(self, till: Machine, sales: Iterator[Sale], notes: Notes) -> None:
        self.till = till
        self.sales = sales
        self.notes = notes
        # The sale to repeat, also after a boot.
        self.pending: Sale | None = None
        self.hurry = threading.Event()
        self.thread = concurrent.futures.ThreadPoolExecutor(1)
        self.shift = Period(till.name, 0, 0)
        self.work: concurrent.futures.Future[None] | None = None

    def begin_shift(self) -> None:
        self.hurry.clear()
        self.shift = Period(self.till.name, time.monotonic())
        self.work = self.thread.submit(self.sell)

    def end_shift(self) -> None:
        """A request may still be under way."""
        self.shift.ended = min(self.shift.ended, time.monotonic())
        self.hurry.set()

    def await_end(self) -> None:
        self.work.result()

    def sell(self) -> None:
        while self.shift.ended == math.inf:
            attempt = self.attempt(self.pending or next(self.sales))
            self.notes.attempts.append(attempt)
            self.pending = attempt.sale if attempt.is_in_doubt or attempt.status == NOT_LISTENING else None
            self.hurry.wait(PAUSE_SECONDS)

    def attempt(self, sale: Sale) -> Attempt:
        requests = [
            {"method": "POST", "url": "/api/sales", "body": {"id": sale.receipt, "receipt": sale.receipt}},
            {"method": "PATCH", "url": f"/api/products/{sale.product}", "body": {"stock": {"$add": -sale.quantity}}},
        ]
        began = time.monotonic()
        try:
            status, content = self.till.request("POST", "/api/_batch", {"requests": requests})
        except NO_ANSWER as error:
            status = NOT_LISTENING if isinstance(error, ConnectionRefusedError) else UNANSWERED
            return Attempt(sale, self.shift, began, time.monotonic(), status, problem=repr(error))
        if status != 200:
            return Attempt(sale, self.shift, began, time.monotonic(), status, problem=content.decode())
        record = json.loads(content)["responses"][0]["body"]
        return Attempt(sale, self.shift, began, time.monotonic(), status, record["created_at"])
