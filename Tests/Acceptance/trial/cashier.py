"""The program of a till. A sale is a batch without an id, so only its key makes a repeat safe."""

import concurrent.futures
import datetime
import json
import math
import random
import threading
import time
from collections.abc import Iterator

from harness.nodes import NO_ANSWER

from .machine import Machine
from .notes import KEY_SECONDS, NOT_LISTENING, SALES_PER_PRODUCT, UNANSWERED, Attempt, Notes, Period, Sale
from .repeats import Repeat, Repeats

PRODUCTS = [f"p{number:03}" for number in range(600)]
# So few products sell at a time that each counter is changed by all tills, and over several days.
SHELF_SIZE = 30
PAUSE_SECONDS = 0.4
# The share of new sales whose answer is lost.
LOST_SHARE = 0.1
# The hub passes a sale on within 5 s. So another shop has seldom heard of it after the first, and often after the last.
REPEAT_SECONDS = [0, 2, 6]


def customers(chance: random.Random) -> Iterator[Sale]:
    """All possible sales. Threads may share the iterator."""
    sales = []
    for first in range(0, len(PRODUCTS), SHELF_SIZE):
        shelf = [Sale(name, digit) for name in PRODUCTS[first:][:SHELF_SIZE] for digit in range(SALES_PER_PRODUCT)]
        sales += chance.sample(shelf, len(shelf))
    return iter(sales)


class Cashier:
    """Sells from the start of the till's process to its end, and asks no probe."""

    def __init__(
        self, till: Machine, shop: list[str], sales: Iterator[Sale], repeats: Repeats, notes: Notes, seed: float
    ) -> None:
        """`shop` has the names of the tills of its shop."""
        self.till = till
        self.shop = shop
        self.sales = sales
        self.repeats = repeats
        self.notes = notes
        self.chance = random.Random(seed)
        self.is_time_wrong = False
        self.pause_seconds: float = PAUSE_SECONDS
        # When the request began that is under way.
        self.waiting_since = math.inf
        self.hurry = threading.Event()
        self.thread = concurrent.futures.ThreadPoolExecutor(1)
        self.shift = Period(till.name, 0, 0)
        self.work: concurrent.futures.Future[None] | None = None

    def begin_shift(self) -> None:
        self.hurry.clear()
        self.is_time_wrong = abs(self.till.clock() - self.repeats.now()) > KEY_SECONDS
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
            if repeat := self.repeats.take(self.till.name):
                self.repeat(repeat)
            self.serve_customer()
            self.hurry.wait(self.pause_seconds)

    def serve_customer(self) -> None:
        now = self.repeats.now()
        attempt = self.attempt(next(self.sales))
        self.notes.attempts.append(attempt)
        if attempt.is_in_doubt or (attempt.is_taken and self.chance.random() < LOST_SHARE):
            self.hand_over(attempt.sale, now)

    def repeat(self, repeat: Repeat) -> None:
        attempt = self.attempt(repeat.sale)
        self.notes.attempts.append(attempt)
        # A refusal does not prove that the first try has failed.
        if not attempt.is_taken:
            self.hand_over(repeat.sale, repeat.first_sent)

    def hand_over(self, sale: Sale, first_sent: float) -> None:
        due = self.repeats.now() + self.chance.choice(REPEAT_SECONDS)
        self.repeats.add(Repeat(sale, first_sent, due, self.chance.choice([[self.till.name], self.shop])))

    def attempt(self, sale: Sale) -> Attempt:
        requests = [
            {"method": "POST", "url": "/api/sales", "body": {"receipt": sale.receipt}},
            {"method": "PATCH", "url": f"/api/products/{sale.product}", "body": {"stock": {"$add": -sale.quantity}}},
        ]
        key = {"Idempotency-Key": sale.key}
        began = self.waiting_since = time.monotonic()
        created_at, problem, is_replayed = "", "", False
        try:
            status, headers, content = self.till.exchange("POST", "/api/_batch", {"requests": requests}, key)
        except NO_ANSWER as error:
            status = NOT_LISTENING if isinstance(error, ConnectionRefusedError) else UNANSWERED
            problem = repr(error)
        else:
            if status != 200:
                problem = content.decode()
            elif not (is_replayed := headers["Idempotent-Replayed"] == "true"):
                created_at = json.loads(content)["responses"][0]["body"]["created_at"]
                created = datetime.datetime.strptime(created_at, "%Y-%m-%dT%H:%M:%S.%f%z").timestamp()
                self.is_time_wrong = abs(created - self.repeats.now()) > KEY_SECONDS
        ended = time.monotonic()
        self.waiting_since = math.inf
        return Attempt(sale, self.shift, began, ended, status, created_at, problem, is_replayed, self.is_time_wrong)
