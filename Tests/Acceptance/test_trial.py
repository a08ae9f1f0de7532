"""A week of an office and its shops behind NAT, with all faults at once: see trial/__init__.py.

`--seed` picks the order, overlap and places of the faults, but does not fix the nodes' timing. `-s` shows the steps.
"""

import collections
import contextlib
import dataclasses
import random
from collections.abc import Callable, Iterable, Iterator

import pytest
from harness import shops
from harness.nodes import Failure, eventually, require
from trial import plan
from trial.firm import SHOPS, Firm
from trial.notes import FIRST_STOCK, NOT_LISTENING, UNANSWERED, Attempt, Books, Ledger, Look, Notes, Period, Probe, Sale
from trial.office import ledger_of
from trial.prober import Prober
from trial.verdict import (
    ANSWER_SECONDS,
    HANG_SECONDS,
    NAMING_SECONDS,
    false_alarms,
    gaps,
    miscounts,
    refusals,
    shortfalls,
    silences,
)
from trial.watcher import Watcher

SHOWN_COMPLAINT_COUNT = 20


def audit(firm: Firm) -> list[str]:
    """Judges the books, and then what each node shows to its clients."""
    booked: dict[str, int] = {}
    for place, source in {"the books": firm.office, **firm.machines}.items():
        records = {name: source.records(name) for name in ["sales", "products"]}
        ledger = ledger_of(records)
        is_booked = source is firm.office or firm.notes.seen.issuperset(ledger.receipts)
        firm.notes.seen.update(ledger.receipts)
        if not is_booked:
            return [f"{place} has sales that the books lack"]
        if complaints := miscounts(firm.notes, ledger):
            return [f"{place}: {complaint}" for complaint in complaints]
        firm.notes.stocks.append(ledger.stock)
        booked = booked or ledger.stock
        if ledger.stock != booked:
            return [f"{place} has another stock than the books"]
        if not firm.office.is_followed(records):
            return [f"{place}: the last prices or fields are missing"]
        if firm.office.is_revised and not firm.office.is_migrated(records):
            return [f"{place}: a record is not migrated"]
    return []


def lasting_complaints(firm: Firm) -> list[str]:
    """The nodes get the usual deadline to exchange their last sales."""
    complaints: list[str] = []

    def is_clean() -> bool:
        complaints[:] = audit(firm)
        return not complaints

    try:
        eventually("the audit is clean", is_clean, pause=3)
    except Failure as failure:
        return [str(failure), *complaints]
    return []


def close_the_week(firm: Firm) -> None:
    """Tills that were away have sold by the former declaration. So the office fetches all, and migrates again."""
    require(all(firm.office.migrated_counts.values()), "migrate has had no work beside the sales")

    def has_asked_all() -> bool:
        firm.office.feed_books()
        return bool(firm.notes.books[-1].ledger) and not firm.notes.books[-1].missing

    eventually("the books lack no till", has_asked_all, pause=1)
    firm.office.migrate()


def require_hub(firm: Firm) -> None:
    firm.await_hub()
    for host, machine in firm.machines.items():
        require(all(each["kind"] != "hub" for each in machine.info()["warnings"]), f"{host} warns of its hub")


def repeat_counts(attempts: list[Attempt]) -> dict[str, int]:
    """What has become of the repeats of sales that a till had executed."""
    counts = {f"{verb} in {place} shop": 0 for verb in ["replayed", "executed"] for place in ["the same", "another"]}
    first: dict[Sale, str] = {}
    for attempt in attempts:
        till = attempt.shift.till
        if attempt.is_taken and attempt.sale in first:
            is_near = any({till, first[attempt.sale]} <= set(tills) for tills in SHOPS.values())
            verb = "replayed" if attempt.is_replayed else "executed"
            counts[f"{verb} in {'the same' if is_near else 'another'} shop"] += 1
        elif attempt.is_executed:
            first[attempt.sale] = till
    return counts


def require_slow_disks(firm: Firm) -> None:
    for attempt in firm.notes.attempts:
        least = firm.machines[attempt.shift.till].sync_milliseconds / 1_000
        require(not attempt.is_executed or attempt.ended - attempt.began >= least, f"no sync has slowed {attempt}")


@contextlib.contextmanager
def played(steps: Callable[[Firm, random.Random], Iterable[plan.Step]], transport: str, seed: int) -> Iterator[Firm]:
    """The firm after these steps, with its nodes still running."""
    shops.skip_without_tunnels()
    with contextlib.ExitStack() as ends:
        firm = Firm(transport, random.Random(f"firm {seed}"), ends)
        firm.set_up()
        with contextlib.ExitStack() as clients:
            clients.enter_context(Watcher(firm.office.machine, firm.notes))
            for machine in firm.machines.values():
                clients.enter_context(Prober(machine, firm.notes))
            plan.play(firm, steps(firm, random.Random(seed)))
        yield firm


def require_clean_verdict(firm: Firm, seed: int, answer_seconds: float) -> None:
    notes = firm.notes
    print("Attempts by status:", dict(collections.Counter(attempt.status for attempt in notes.attempts)))
    print(f"The slowest sale took {max(attempt.ended - attempt.began for attempt in notes.attempts):.1f} s")
    verdict = [
        refusals(notes, answer_seconds),
        false_alarms(notes, answer_seconds),
        silences(notes),
        shortfalls(notes),
        [complaint for books in notes.books for complaint in gaps(notes, books)],
        lasting_complaints(firm),
    ]
    shown = [line for complaints in verdict for line in complaints[:SHOWN_COMPLAINT_COUNT]]
    require(not shown, "\n".join([f"--seed {seed} has {sum(map(len, verdict))} complaints:", *shown]))
    require_hub(firm)
    require_slow_disks(firm)


@pytest.mark.extended
@pytest.mark.isolated("net")
def test_tills_keep_selling_while_the_hub_passes_an_import_on(transport: str, pytestconfig: pytest.Config) -> None:
    """The short form. It runs beside other suites, so it bounds an answer only by the time that tells a hang."""
    seed = pytestconfig.option.seed
    with played(plan.hour, transport, seed) as firm:
        require_clean_verdict(firm, seed, HANG_SECONDS)


@pytest.mark.measured
@pytest.mark.isolated("net")
def test_each_sale_counts_once_and_no_till_refuses_one(transport: str, pytestconfig: pytest.Config) -> None:
    seed = pytestconfig.option.seed
    with played(plan.week, transport, seed) as firm:
        close_the_week(firm)
        require_clean_verdict(firm, seed, ANSWER_SECONDS)
    attempts = firm.notes.attempts
    sales, repeats = {attempt.sale for attempt in attempts}, repeat_counts(attempts)
    print("Repeats:", repeats)
    print("Sales that count again:", sum(sale.count_in(firm.notes.stocks[-1]) > 1 for sale in sales))
    days = {attempt.created_at.partition("T")[0] for attempt in attempts if attempt.created_at}
    require(len(days) > plan.DAY_COUNT, f"too few days have passed: {days}")
    require(repeats["replayed in another shop"] and repeats["executed in another shop"], f"too few repeats: {repeats}")


SHIFT = Period("south", 0, 60)
FIRST, SECOND = Sale("tea", 0), Sale("tea", 1)


def attempt(sale: Sale, status: int = 200, at: float = 10, seconds: float = 0.1) -> Attempt:
    return Attempt(sale, SHIFT, at, at + seconds, status)


def judge(notes: Notes, booked: list[Sale], counted: list[Sale]) -> list[str]:
    """The first word of each complaint."""
    ledger = Ledger([sale.receipt for sale in booked], {"tea": FIRST_STOCK - sum(sale.quantity for sale in counted)})
    return [complaint.partition(":")[0] for complaint in refusals(notes) + miscounts(notes, ledger)]


@pytest.mark.parametrize(
    ("sales", "expected"),
    [
        ([FIRST, SECOND], []),
        ([FIRST], ["lost"]),
        ([FIRST, SECOND, SECOND], ["doubled"]),
        ([FIRST, FIRST], ["doubled", "lost"]),
        ([FIRST, SECOND, Sale("tea", 2)], ["invented"]),
    ],
)
def test_the_verdict_finds_a_miscount_in_the_books_and_in_the_stock(sales: list[Sale], expected: list[str]) -> None:
    notes = Notes([attempt(FIRST), attempt(SECOND)])
    assert judge(notes, sales, [FIRST, SECOND]) == expected
    assert judge(notes, [FIRST, SECOND], sales) == expected
    assert set(judge(notes, sales, sales)) == set(expected)


def test_the_verdict_excuses_a_loss_only_if_no_surviving_disk_is_known_to_have_had_the_sale() -> None:
    for notes in Notes([attempt(FIRST)], erased=[Period("south", 5, 20)]), Notes([attempt(FIRST, UNANSWERED, 60)]):
        assert judge(notes, [], []) == judge(notes, [FIRST], [FIRST]) == []
        assert judge(notes, [FIRST], []) == judge(notes, [], [FIRST]) == ([] if notes.erased else ["lost"])
        notes.seen.add(FIRST.receipt)
        assert judge(notes, [], []) == judge(notes, [], [FIRST]) == ["lost"]
        notes.stocks.append({"tea": FIRST_STOCK - FIRST.quantity})
        assert judge(notes, [FIRST], []) == ["lost"]
    assert judge(Notes([attempt(FIRST)], erased=[Period("west", 5, 20), Period("south", 11, 20)]), [], []) == ["lost"]


@pytest.mark.parametrize("status", [NOT_LISTENING, UNANSWERED, 404, 503, 507])
def test_the_verdict_excuses_a_refusal_only_in_the_first_5_s_or_on_a_full_disk(status: int) -> None:
    full_disks = [Period("south", 20, 30), Period("west", 0, 60)]
    for at, expected in {4.8: [], 5.1: ["refused"], 25: [], 30.1: ["refused"]}.items():
        assert judge(Notes([attempt(FIRST, status, at)], full_disks), [], []) == expected


def test_the_verdict_finds_a_late_answer_and_a_refused_sale_that_counts() -> None:
    assert judge(Notes([attempt(FIRST, seconds=6)]), [FIRST], [FIRST]) == ["refused"]
    assert judge(Notes([attempt(FIRST, 507, at=1)]), [FIRST], [FIRST]) == ["invented"]


def repeat(sale: Sale, **details: bool) -> Attempt:
    return Attempt(sale, Period("west", 0, 60), 12, 12.1, 200, **details)


def test_the_verdict_excuses_a_repeat_that_counts_again_only_by_a_wrong_time_or_a_lost_disk() -> None:
    for second, erased, expected in [
        (repeat(FIRST), [], ["doubled"]),
        (repeat(FIRST, is_time_wrong=True), [], []),
        (repeat(FIRST), [Period("south", 5, 20)], []),
        (repeat(FIRST, is_replayed=True, is_time_wrong=True), [Period("south", 5, 20)], ["doubled"]),
    ]:
        notes = Notes([attempt(FIRST), second], erased=erased)
        assert judge(notes, [FIRST], [FIRST]) == []
        assert judge(notes, [FIRST], [FIRST] * 2) == expected
        is_excused = second.is_time_wrong and not second.is_replayed
        assert judge(notes, [FIRST] * 2, [FIRST] * 2) == ([] if is_excused else ["doubled"])
        assert judge(notes, [FIRST] * 2, [FIRST]) == judge(notes, [FIRST], [FIRST] * 3) == ["doubled"]
        assert judge(notes, [], []) == judge(notes, [FIRST], []) == ["lost"]


def test_the_verdict_finds_a_sale_that_is_not_whole_in_the_latest_books() -> None:
    notes = Notes([attempt(FIRST)])
    full, sold = {"tea": FIRST_STOCK}, {"tea": FIRST_STOCK - FIRST.quantity}
    assert not gaps(notes, Books(20, 21, set(), Ledger([FIRST.receipt], sold)))
    for ledger in Ledger([], full), Ledger([], sold), Ledger([FIRST.receipt], full):
        books = Books(20, 21, {"west"}, ledger)
        assert gaps(notes, books)
        assert not gaps(notes, dataclasses.replace(books, missing={"south"}))
        assert not gaps(notes, dataclasses.replace(books, began=10))
        assert not gaps(Notes([attempt(FIRST, UNANSWERED)]), books)
        assert not gaps(Notes(notes.attempts, erased=[Period("south", 5, 15)]), books)
        assert gaps(Notes(notes.attempts, erased=[Period("south", 5, 30)]), books)


def test_the_verdict_excuses_unfinished_books_only_beside_a_slow_link() -> None:
    books = Books(20, 40, set(), None)
    assert gaps(Notes(), books) and gaps(Notes(slow_links=[Period("south", 5, 15), Period("west", 45)]), books)
    assert not gaps(Notes(slow_links=[Period("south", 5, 25)]), books)


def test_the_verdict_finds_a_till_that_cannot_sell_while_the_office_shows_it_as_well() -> None:
    late = 11 + NAMING_SECONDS
    replay = dataclasses.replace(attempt(FIRST, at=50), is_replayed=True)
    for later in [], [attempt(SECOND, 507, at=50)], [replay], [attempt(SECOND, at=late + 1)]:
        for look, count in [
            (Look(0, late, {"west"}), 1),
            (Look(0, late, {"south"}), 0),
            (Look(0, late - 2, set()), 0),
            (Look(20, late, set()), 0),
        ]:
            assert len(silences(Notes([attempt(FIRST), *later], looks=[look, look]))) == count
    assert not silences(Notes([attempt(FIRST), attempt(SECOND, at=50)], looks=[Look(0, late, set())]))
    assert silences(Notes([attempt(FIRST, 507)], looks=[Look(0, late, set())]))


def test_the_verdict_finds_a_probe_that_fails_or_waits_while_the_node_runs() -> None:
    for status, began, seconds, count in [
        (200, 10, 4.9, 0),
        (200, 10, 5.1, 1),
        (503, 1, 0.1, 1),
        (503, 60, 0.1, 0),
        (UNANSWERED, 4.8, 0.1, 0),
        (UNANSWERED, 5.1, 0.1, 1),
        (UNANSWERED, 59, 2, 0),
        (UNANSWERED, 50, 11, 1),
    ]:
        notes = Notes(full_disks=[SHIFT], slow_links=[SHIFT], probes=[Probe(SHIFT, began, began + seconds, status)])
        assert len(false_alarms(notes)) == count


def test_the_verdict_finds_a_reading_that_is_missing_changed_or_invented() -> None:
    readings = {"a": {"wind": 1}, "b": {"wind": 2}}
    assert not shortfalls(Notes(readings=readings, copies={"south": readings}))
    for copy in {"a": {"wind": 1}}, readings | {"b": {"wind": 3}}, readings | {"c": {"wind": 3}}:
        assert len(shortfalls(Notes(readings=readings, copies={"south": readings, "west": copy}))) == 1
