"""Each sale that reached a surviving disk is in the books and in the stock exactly once, and a till with disk space
refused none after its first 5 s. Both functions return their complaints.

A sale is a batch. If its card is destroyed, the receipt and the increment are judged each by itself.
"""

import collections

from .notes import FIRST_STOCK, Attempt, Ledger, Notes, Sale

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
    unexplained = collections.Counter({product: FIRST_STOCK - stock for product, stock in ledger.stock.items()})
    complaints = []
    for sale, own in attempts.items():
        listed = receipts.pop(sale.receipt, 0)
        counted = sale.count_in(ledger.stock)
        unexplained[sale.product] -= counted * sale.quantity
        if (listed, counted) not in allowed_counts(notes, own):
            kind = "doubled" if max(listed, counted) > 1 else "lost" if min(listed, counted) == 0 else "invented"
            card = " on the erased card" if own[-1].overlaps(*notes.erased) else ""
            complaints.append(
                f"{kind}: {sale.receipt} is {listed} times in the sales and {counted} times in the stock; "
                f"{own[-1].shift.till} answered {own[-1].status}{card}, {own[-1].created_at}"
            )
    complaints += [f"invented: the receipt {receipt}" for receipt in receipts]
    return complaints + [f"invented: {count} sold items of {name}" for name, count in unexplained.items() if count]


def allowed_counts(notes: Notes, attempts: list[Attempt]) -> set[tuple[int, int]]:
    """How often the sale of these attempts may count, in the sales and in the stock."""
    sale = attempts[0].sale
    stored = [each for each in attempts if each.is_taken or each.is_in_doubt]
    if not stored:
        return {(0, 0)}
    if any(each.is_taken and not each.overlaps(*notes.erased) for each in stored):
        return {(1, 1)}
    counts = {(0, 0), (1, 1)}
    if any(each.overlaps(*notes.erased) for each in stored):
        # docs/api.md: "peers can keep a part of a batch if the node that took it is lost".
        counts |= {(0, 1), (1, 0)}
    was_listed, was_counted = sale.receipt in notes.seen, any(sale.count_in(stock) for stock in notes.stocks)
    return {(listed, counted) for listed, counted in counts if listed >= was_listed and counted >= was_counted}
