"""The steps of a seed. Their times are real seconds since the first morning, and nights take none."""

import dataclasses
import functools
import random
import signal
import time
from collections.abc import Callable, Iterable, Iterator

from harness.shops import HUB

from . import faults, readings, rollout
from .firm import HOSTS, LINE_KILOBITS, SHOPS, TILLS, Firm

# The real seconds of a working day. With the profile `wan`, nodes may take 15 s to find each other.
DAY = 24
# The days with faults. The day of the import follows.
DAY_COUNT = 4
WEEK = DAY * DAY_COUNT
# The second of a day at which the office feeds its books. It closes a second later.
EVENING = 18
# The tills sell so seldom during the import. At the week's pace, their sales would take much of the narrowest line.
CALM_PAUSE_SECONDS = 2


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
        yield step(morning + EVENING, "the office feeds its books", office.feed_books)
        yield step(morning + EVENING + 1, "the office closes", firm.switch_off, [HUB], "night", signal.SIGTERM)
        number = chance.choice([signal.SIGTERM, signal.SIGKILL])
        yield step(morning + 23, f"the shops close with {number.name}", firm.switch_off, TILLS, "night", number)
    for name in "sales", "products":
        at = chance.randrange(0, WEEK, DAY) + chance.uniform(3, 17)
        yield step(at, f"the office adds a field to {name}", office.add_field, name)
    revised = chance.randrange(0, WEEK - DAY, DAY)
    yield step(revised + chance.uniform(3, 17), "the office changes a type and a default", office.revise)
    yield step(revised + DAY + chance.uniform(8, 17), "the office migrates", office.migrate)
    yield step(WEEK, "24 hours pass", firm.skip_days, 1)
    yield step(WEEK, "all open", firm.switch_on, HOSTS, "night")
    yield step(WEEK + 6, "the office runs firm/install again", rollout.complete, firm)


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

    long_day, *others = chance.sample(range(0, WEEK, DAY), 3)
    for morning in others:
        at = morning + chance.uniform(3, 17)
        yield from steps(faults.power_cut, (at, at + chance.uniform(0.5, 3)), *several_shops())
    # The least lengths leave room for the effects: a boot, new prices, and sales on a card that is not full.
    yield from steps(faults.boots_in_1970_with_only_ipv4, span(1.4, 3), *several_shops())
    slow = till()
    yield from steps(faults.slow_link, span(1.5, 2.8), next(shop for shop in SHOPS if slow in SHOPS[shop]))
    # On one evening a shop has no power and another till no space, for as long as the office needs to tell.
    full, evening = till(), long_day + EVENING
    dark = chance.choice([tills for tills in SHOPS.values() if full not in tills])
    full_times = max(0, evening - DAY * chance.uniform(0.2, 0.7)), min(WEEK, evening + DAY * chance.uniform(0.1, 0.5))
    yield from steps(faults.full_disk, full_times, full)
    yield from steps(faults.power_cut, (evening - 0.1, evening + 0.3), *dark)
    yield step(evening + 0.1, "the office looks for tills that cannot sell", faults.await_names, firm, full, *dark)
    yield step(evening + 0.2, "the office brings a role by firm/install", rollout.bring_role, firm)
    yield from steps(faults.old_card, span(1.6, 3.5), till())


def bulk(firm: Firm, chance: random.Random, at: float, count: int, cuts_power: bool) -> Iterator[Step]:
    """One shop imports readings, and the hub passes them on while the tills sell. It lasts as long as the lines need.

    The importing shop has the widest line, and a shop with one till the narrowest: these carry the readings once.
    """
    narrowest = chance.choice([shop for shop, tills in SHOPS.items() if len(tills) == 1])
    source, other = chance.sample([shop for shop in SHOPS if shop != narrowest], 2)
    kilobits = dict(zip([source, other, narrowest], LINE_KILOBITS, strict=True))
    till = chance.choice(SHOPS[source])
    lines = faults.narrow_lines(firm, kilobits)
    yield step(at, "fewer customers come", firm.sell_every, CALM_PAUSE_SECONDS)
    yield step(at, "the tills come to rely on the hub", firm.await_hub)
    yield step(at, f"the lines get these kbit/s: {kilobits}", next, lines)
    yield step(at, f"{till} imports {count} readings", readings.import_at, firm, till, count, chance.random())
    if cuts_power:
        dark = chance.choice([other, narrowest])
        cut = faults.power_cut(firm, *SHOPS[dark])
        for verb, seconds in ("begins", chance.uniform(5, 30)), ("ends", chance.uniform(0.5, 3)):
            at += seconds
            yield step(at, f"power_cut {verb}: {', '.join(SHOPS[dark])}", next, cut, None)
    yield step(at, "the readings spread", readings.await_everywhere, firm)
    yield step(at, "the lines recover", next, lines, None)
    yield step(at, "the tills return to the hub", firm.await_hub)
    yield step(at, "the last customer leaves", firm.stop_selling)
    yield step(at, "the lines become quiet", readings.await_quiet, firm)


def week(firm: Firm, chance: random.Random) -> Iterator[Step]:
    yield from routine(firm, chance)
    yield from trouble(firm, chance)
    yield from bulk(firm, chance, WEEK + 8, 50_000, cuts_power=True)


def hour(firm: Firm, chance: random.Random) -> Iterator[Step]:
    """The short plan. Its readings still fill several of the hub's batches."""
    yield step(0, "all open", firm.switch_on, HOSTS, "night")
    yield from bulk(firm, chance, 0, 1_500, cuts_power=False)


def play(firm: Firm, plan: Iterable[Step]) -> None:
    """A slow step delays all later ones, so that a busy machine does not crowd them."""
    steps = sorted(plan, key=lambda each: each.at)
    for each, following in zip(steps, [*steps[1:], steps[-1]], strict=True):
        end = time.monotonic() + following.at - each.at
        print(time.strftime("%F %T", time.gmtime(firm.now())), each.text, flush=True)
        firm.require_answers()
        each.action()
        time.sleep(max(0, end - time.monotonic()))
