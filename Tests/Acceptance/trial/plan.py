"""The steps of a seed. Their times are real seconds since the first morning, and nights take none."""

import dataclasses
import functools
import random
import signal
import time
from collections.abc import Callable, Iterator

from harness.shops import HUB

from . import faults
from .firm import HOSTS, SHOPS, TILLS, Firm

# The real seconds of a working day. With the profile `wan`, nodes may take 15 s to find each other.
DAY = 24
# The days with faults. A quiet one follows.
DAY_COUNT = 5
WEEK = DAY * DAY_COUNT


@dataclasses.dataclass(frozen=True)
class Step:
    at: float
    text: str
    action: Callable[[], object]


def step(at: float, text: str, action: Callable[..., object], *arguments: object) -> Step:
    return Step(at, text, functools.partial(action, *arguments))


def routine(firm: Firm, chance: random.Random) -> Iterator[Step]:
    office = firm.office
    for morning in range(0, WEEK, DAY):
        days = chance.choice([1, 1, 3])
        yield step(morning, f"{days * 24} hours pass", firm.skip_days, days)
        for site, hosts in {"the office": [HUB], **SHOPS}.items():
            yield step(morning + chance.uniform(0, 2), f"{site} opens", firm.switch_on, hosts, "night")
        yield step(morning + chance.uniform(3, 16), "the office imports prices", office.import_prices)
        yield step(morning + 19, "the office feeds its books", office.feed_books)
        yield step(morning + 19, "the office closes", firm.switch_off, [HUB], "night", signal.SIGTERM)
        number = chance.choice([signal.SIGTERM, signal.SIGKILL])
        yield step(morning + 23, f"the shops close with {number.name}", firm.switch_off, TILLS, "night", number)
    for name in "sales", "products":
        at = chance.randrange(0, WEEK, DAY) + chance.uniform(3, 18)
        yield step(at, f"the office adds a field to {name}", office.add_field, name)
    yield step(WEEK, "24 hours pass", firm.skip_days, 1)
    yield step(WEEK, "all open", firm.switch_on, HOSTS, "night")
    yield step(WEEK + 8, "the last customer leaves", firm.stop_selling)


def trouble(firm: Firm, chance: random.Random) -> Iterator[Step]:
    # Most faults strike one till, so that they meet.
    unlucky = chance.choice(TILLS)

    def till() -> str:
        return unlucky if chance.random() < 0.6 else chance.choice(TILLS)

    def several_shops() -> list[str]:
        return sorted(each for shop in chance.sample(list(SHOPS), chance.randint(2, 3)) for each in SHOPS[shop])

    def span(least_days: float, most_days: float) -> tuple[float, float]:
        length = DAY * chance.uniform(least_days, most_days)
        begin = chance.uniform(0, WEEK - length)
        return begin, begin + length

    def steps(fault: Callable[..., Iterator[None]], times: tuple[float, float], *places: str) -> Iterator[Step]:
        course = fault(firm, *places)
        for at, verb in zip(times, ["begins", "ends"], strict=True):
            yield step(at, f"{fault.__name__} {verb}: {', '.join(places)}", next, course, None)

    for morning in chance.sample(range(0, WEEK, DAY), 2):
        at = morning + chance.uniform(3, 19)
        yield from steps(faults.power_cut, (at, at + chance.uniform(0.5, 3)), *several_shops())
    # The least lengths leave room for the effects: a boot, new prices, and sales on a card that is not full.
    yield from steps(faults.boots_in_1970_with_only_ipv4, span(1.4, 3), *several_shops())
    slow = till()
    yield from steps(faults.slow_link, span(2, 3.5), next(shop for shop in SHOPS if slow in SHOPS[shop]))
    yield from steps(faults.full_disk, span(0.5, 1.2), till())
    yield from steps(faults.old_card, span(1.6, 3.5), till())


def play(firm: Firm, chance: random.Random) -> None:
    """A slow step delays all later ones, so that a busy machine does not crowd them."""
    steps = sorted([*routine(firm, chance), *trouble(firm, chance)], key=lambda each: each.at)
    for each, following in zip(steps, [*steps[1:], steps[-1]], strict=True):
        end = time.monotonic() + following.at - each.at
        print(time.strftime("%F %T", time.gmtime(firm.now())), each.text, flush=True)
        each.action()
        time.sleep(max(0, end - time.monotonic()))
