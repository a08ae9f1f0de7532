"""Each sale that reached a surviving disk is in the books and in the stock exactly once, and a till with disk space
refused none after its first 5 s. Both functions return their complaints.
"""

import collections

from .notes import BASE, FIRST_STOCK, Attempt, Ledger, Notes, Sale

START_SECONDS = 5
# A till that keeps its customer waiting for longer has refused the sale.
ANSWER_SECONDS = 5


def refusals(notes: Notes) -> list[str]:
    complaints = []
    for attempt in notes.attempts:
        shift = attempt.shift
        due = shift.began + START_SECONDS
        is_refused = not attempt.is_taken and due < attempt.ended < shift.ended
        is_late = min(attempt.ended, shift.ended) - max(attempt.began, due) > ANSWER_SECONDS
        if (is_refused or is_late) and not attempt.overlaps(*notes.full_disks):
            complaints.append(
                f"refused: {attempt.sale.receipt} by {shift.till}, {attempt.began - shift.began:.1f} s after its "
                f"start, with {attempt.status} after {attempt.ended - attempt.began:.1f} s {attempt.problem}"
            )
    return complaints


def miscounts(notes: Notes, ledger: Ledger) -> list[str]:
    attempts: dict[Sale, list[Attempt]] = collections.defaultdict(list)
    for attempt in notes.attempts:
        attempts[attempt.sale].append(attempt)
    receipts = collections.Counter(ledger.receipts)
    sold = collections.Counter({product: FIRST_STOCK - stock for product, stock in ledger.stock.items()})
    unexplained = sold.copy()
    complaints = []
    for sale, own in attempts.items():
        listed = receipts.pop(sale.receipt, 0)
        counted = sold[sale.product] // sale.quantity % BASE
        unexplained[sale.product] -= counted * sale.quantity
        if listed != counted or listed not in allowed_counts(notes, own):
            kind = "doubled" if max(listed, counted) > 1 else "lost" if min(listed, counted) == 0 else "invented"
            card = " on the erased card" if own[-1].overlaps(*notes.erased) else ""
            complaints.append(
                f"{kind}: {sale.receipt} is {listed} times in the sales and {counted} times in the stock; "
                f"{own[-1].shift.till} answered {own[-1].status}{card}, {own[-1].created_at}"
            )
    complaints += [f"invented: the receipt {receipt}" for receipt in receipts]
    return complaints + [f"invented: {count} sold items of {name}" for name, count in unexplained.items() if count]


def allowed_counts(notes: Notes, attempts: list[Attempt]) -> set[int]:
    """How often the sale of these attempts may count."""
    if not any(each.is_taken or each.is_in_doubt for each in attempts):
        return {0}
    is_on_own_disk = any(each.is_taken and not each.overlaps(*notes.erased) for each in attempts)
    return {1} if is_on_own_disk or attempts[0].sale.receipt in notes.seen else {0, 1}
