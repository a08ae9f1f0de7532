"""A week of an office and its shops behind NAT, with all faults at once: see trial/__init__.py.

`--seed` picks the order, overlap and places of the faults, but does not fix the nodes' timing. `-s` shows the steps.
"""

import collections
import contextlib
import random

import pytest
from harness import shops
from harness.nodes import Failure, eventually, require
from trial import plan
from trial.firm import Firm
from trial.notes import FIRST_STOCK, NOT_LISTENING, UNANSWERED, Attempt, Ledger, Notes, Period, Sale
from trial.verdict import miscounts, refusals

SHOWN_COMPLAINT_COUNT = 20


def audit(firm: Firm) -> list[str]:
    """Judges the books, and then what each node shows to its clients."""
    booked: dict[str, int] = {}
    for place, source in {"the books": firm.office, **firm.machines}.items():
        records = {name: source.records(name) for name in ["sales", "products"]}
        receipts = [sale["receipt"] for sale in records["sales"]]
        if not firm.notes.seen.issuperset(receipts) and source is not firm.office:
            firm.notes.seen.update(receipts)
            return [f"{place} has sales that the books lack"]
        firm.notes.seen.update(receipts)
        ledger = Ledger(receipts, {product["id"]: product["stock"] for product in records["products"]})
        if complaints := miscounts(firm.notes, ledger):
            return [f"{place}: {complaint}" for complaint in complaints]
        firm.notes.stocks.append(ledger.stock)
        booked = booked or ledger.stock
        if ledger.stock != booked:
            return [f"{place} has another stock than the books"]
        if not firm.office.is_followed(records):
            return [f"{place}: the last prices or fields are missing"]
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


@pytest.mark.measured
@pytest.mark.isolated("net")
def test_each_sale_counts_once_and_no_till_refuses_one(transport: str, pytestconfig: pytest.Config) -> None:
    shops.skip_without_tunnels()
    seed = pytestconfig.option.seed
    with contextlib.ExitStack() as ends:
        firm = Firm(transport, random.Random(f"firm {seed}"), ends)
        firm.set_up()
        plan.play(firm, random.Random(seed))
        verdict = [refusals(firm.notes), lasting_complaints(firm)]
    attempts = firm.notes.attempts
    print("Attempts by status:", dict(collections.Counter(attempt.status for attempt in attempts)))
    shown = [line for complaints in verdict for line in complaints[:SHOWN_COMPLAINT_COUNT]]
    require(not shown, "\n".join([f"--seed {seed} has {sum(map(len, verdict))} complaints:", *shown]))
    days = {attempt.created_at.partition("T")[0] for attempt in attempts if attempt.created_at}
    require(len(days) > plan.DAY_COUNT, f"too few days have passed: {days}")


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
