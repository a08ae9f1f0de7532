"""A day on a shop's link, extrapolated from a steady window. All systems run at the same time."""
import contextlib
import random
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass

from .network import Meter
from .processes import Failure
from .records import sale
from .results import Row
from .shops import SHOPS, Shops

LINK_ROWS: list[str] = ["link", "card", "idle"]
TABLE: str = "a day on a shop's link"
# Each shop sells once in a period.
PERIOD_SECONDS: int = 10
DAY_SECONDS: int = 86_400
# In the row `card` this shop sells nothing.
RECEIVING_SHOP: int = SHOPS[0]


@dataclass(frozen=True)
class Use:
    """The mean of a system's shops since the start."""

    line_bytes: float
    packet_count: float
    cpu_seconds: float
    # Of the receiving shop alone.
    written_bytes: float


class Day:
    def __init__(self, systems: Sequence[Shops], warm_up_seconds: int, window_seconds: int) -> None:
        """The systems run already. Both times are multiples of the period."""
        self._systems: Sequence[Shops] = systems
        self._warm_up_seconds: int = warm_up_seconds
        self._window_seconds: int = window_seconds
        self._random: random.Random = random.Random(1)
        self._phases: list[tuple[float, int]] = sorted(
            (self._random.uniform(0, PERIOD_SECONDS), shop) for shop in SHOPS)
        self._meters: dict[str, Meter] = {}
        self._sale_count: int = 0

    def run(self, chosen: Sequence[str]) -> list[Row]:
        with contextlib.ExitStack() as stack:
            for system in self._systems:
                meter = Meter([system.sites[shop] for shop in system.real_shops])
                self._meters[system.name] = stack.enter_context(contextlib.closing(meter))
            rows = self._link_rows("selling", self._phases) if "link" in chosen else []
            rows += [self._card_row()] if "card" in chosen else []
            return rows + (self._link_rows("idle", []) if "idle" in chosen else [])

    def _measure(self, state: str, phases: Sequence[tuple[float, int]]) -> tuple[dict[str, Use], dict[str, Use]]:
        """The uses before and after the window."""
        print(f"measuring {TABLE}, {state}", file=sys.stderr)
        start = time.monotonic()
        uses = [self._uses()]
        for offset in range(0, self._warm_up_seconds + self._window_seconds, PERIOD_SECONDS):
            for phase, shop in phases:
                _sleep_until(start + offset + phase)
                self._sell(shop)
            _sleep_until(start + offset + PERIOD_SECONDS)
            uses.append(self._uses())
            # These lines show whether the warm-up was long enough.
            figures = ", ".join(f"{name} {use.line_bytes - uses[-2][name].line_bytes:,.0f}"
                                for name, use in uses[-1].items())
            stage = "warm-up" if offset < self._warm_up_seconds else "window"
            print(f"  {stage}, bytes in {PERIOD_SECONDS} s: {figures}", file=sys.stderr)
        for system in self._systems:
            system.await_sales(self._sale_count)
        return uses[self._warm_up_seconds // PERIOD_SECONDS], uses[-1]

    def _card_row(self) -> Row:
        phases = [(phase, shop) for phase, shop in self._phases if shop != RECEIVING_SHOP]
        before, after = self._measure("receiving", phases)
        sale_count = len(phases) * self._window_seconds / PERIOD_SECONDS
        row = Row("written by a till for another shop's sale", "kB", TABLE)
        for name, last in after.items():
            row.add(name, (last.written_bytes - before[name].written_bytes) / sale_count / 1e3)
        return row

    def _link_rows(self, state: str, phases: Sequence[tuple[float, int]]) -> list[Row]:
        before, after = self._measure(state, phases)
        traffic = Row(f"{state}, both directions", "MB a day", TABLE)
        packets = Row(f"{state}, packets", "thousands a day", TABLE)
        cpu = Row(f"{state}, CPU time of the shop", "s a day", TABLE)
        windows_a_day = DAY_SECONDS / self._window_seconds
        for name, last in after.items():
            first = before[name]
            traffic.add(name, (last.line_bytes - first.line_bytes) * windows_a_day / 1e6)
            packets.add(name, (last.packet_count - first.packet_count) * windows_a_day / 1e3)
            cpu.add(name, (last.cpu_seconds - first.cpu_seconds) * windows_a_day)
        return [traffic, packets, cpu]

    def _sell(self, shop: int) -> None:
        record = sale(shop, self._random)
        for system in self._systems:
            system.sell(shop, record)
        self._sale_count += 1

    def _uses(self) -> dict[str, Use]:
        # The packets come first, since reading the CPU times takes a while.
        sizes = {name: meter.sizes() for name, meter in self._meters.items()}
        uses: dict[str, Use] = {}
        for system in self._systems:
            for server in system.servers.values():
                server.require_running()
            shops = system.real_shops
            line_bytes = sum(system.line_bytes(size) * count for size, count in sizes[system.name].items())
            cpu_seconds = sum(system.servers[shop].cpu_seconds() for shop in shops)
            uses[system.name] = Use(
                line_bytes / len(shops), sizes[system.name].total() / len(shops), cpu_seconds / len(shops),
                system.servers[RECEIVING_SHOP].written_bytes())
        return uses


def _sleep_until(moment: float) -> None:
    """Late sales would come in bunches, and share their packets."""
    seconds = moment - time.monotonic()
    if seconds < -PERIOD_SECONDS / 2:
        raise Failure(f"the sales are {-seconds:.0f} s late: the machine is too busy")
    time.sleep(max(seconds, 0))
