"""Each fault begins, yields while it lasts, and ends. It fails unless it has had its effect."""

import filecmp
import re
import shutil
import signal
import time
from collections.abc import Iterator

from harness.files import query
from harness.nodes import eventually, require, run

from .firm import HOSTS, Firm
from .notes import Attempt, Period
from .verdict import NAMING_SECONDS


def attempts_in(firm: Firm, period: Period) -> list[Attempt]:
    return [attempt for attempt in firm.notes.attempts if attempt.overlaps(period)]


def power_cut(firm: Firm, *tills: str) -> Iterator[None]:
    require(firm.running(list(tills)) == list(tills), "a till is off before the power cut")
    firm.switch_off(list(tills), "power", signal.SIGKILL)
    yield
    require(all(firm.machines[till].process.returncode == -signal.SIGKILL for till in tills), "a till was not killed")
    firm.switch_on(list(tills), "power")


def await_names(firm: Firm, *tills: str) -> None:
    """Lets the faults of these tills last until the office names them, or for long enough that the verdict objects."""
    began = time.monotonic()

    def is_over() -> bool:
        looks = [look for look in firm.notes.looks[-1:] if look.at > began]
        return any(look.named.issuperset(tills) or look.at > began + NAMING_SECONDS + 1 for look in looks)

    eventually("the office answers", is_over, pause=0.2)


def boots_in_1970_with_only_ipv4(firm: Firm, *tills: str) -> Iterator[None]:
    """It holds for each boot meanwhile. At its end, a time server sets the clocks."""
    for till in tills:
        firm.machines[till].has_battery = False
        firm.machines[till].set_ipv6(False)
    yield
    for till in tills:
        lags = re.findall(r"ahead_ms=-(\d+)", firm.machines[till].log.read_text())
        require(any(int(lag) / 1_000 > time.time() - 3_600 for lag in lags), f"{till} has never seen a clock in 1970")
        require(not run("ip", "-n", till, "-6", "address"), f"{till} has IPv6")
        firm.machines[till].has_battery = True
        firm.machines[till].set_clock(firm.now())
        firm.machines[till].set_ipv6(True)


def narrow_lines(firm: Firm, kilobits: dict[str, int]) -> Iterator[None]:
    """`kilobits` has the rates of some shops."""
    for shop, rate in kilobits.items():
        firm.set_line(shop, rate)
    before = {shop: firm.internet.delay_count(shop) for shop in kilobits}
    yield
    for shop, count in before.items():
        require(firm.internet.delay_count(shop) > count, f"the link of {shop} has delayed no packet")
        firm.set_line(shop)


def slow_link(firm: Firm, shop: str) -> Iterator[None]:
    period = Period(shop, time.monotonic())
    firm.notes.slow_links.append(period)
    yield from narrow_lines(firm, {shop: 64})
    period.ended = time.monotonic()


def full_disk(firm: Firm, till: str) -> Iterator[None]:
    period = Period(till, time.monotonic())
    firm.notes.full_disks.append(period)
    firm.machines[till].fill_disk()
    yield
    firm.machines[till].free_disk()
    period.ended = time.monotonic()
    require(any(attempt.status == 507 for attempt in attempts_in(firm, period)), f"{till} has never lacked space")


def old_card(firm: Firm, till: str) -> Iterator[None]:
    """It begins with an image of the card. At its end the card dies, and the till gets the image."""
    machine = firm.machines[till]
    firm.switch_off([till], "card", firm.chance.choice([signal.SIGTERM, signal.SIGKILL]))
    image = shutil.copytree(machine.data, machine.home / "image")
    period = Period(till, time.monotonic())
    firm.switch_on([till], "card")
    yield
    firm.switch_off([till], "card", signal.SIGKILL)
    period.ended = time.monotonic()
    firm.notes.erased.append(period)
    for host in firm.running(HOSTS):
        firm.machines[host].await_state("ready", path="/health/ready")
        firm.notes.seen |= {sale["receipt"] for sale in firm.machines[host].records("sales")}
        firm.notes.stocks.append({each["id"]: each["stock"] for each in firm.machines[host].records("products")})
    machine.put_back(image)
    require(filecmp.cmp(image / "todos.db", machine.data / "todos.db", shallow=False), f"{till} lacks the old file")
    taken = {attempt.sale.receipt for attempt in attempts_in(firm, period) if attempt.is_taken}
    forgotten = taken - set(query(image / "todos.db", "SELECT receipt FROM sales"))
    require(forgotten, f"{till} has forgotten no sale")
    print(f"{till} forgets {len(forgotten)} sales, of which {len(forgotten & firm.notes.seen)} were seen elsewhere")
    firm.switch_on([till], "card")
