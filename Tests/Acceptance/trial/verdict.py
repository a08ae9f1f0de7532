"""Each sale that reached a surviving disk is in the books and in the stock exactly once, a till with disk space
refused none after its first 5 s, and the office has named each till that could not sell. Each host
has all imported readings, and no probe has asked for a restart.

A sale is a batch. If its card is destroyed, the receipt and the increment are judged each by itself.
"""

import bisect
import collections

from .notes import FIRST_STOCK, UNANSWERED, Attempt, Books, Ledger, Notes, Sale

# A till that keeps its customer waiting for longer has refused the sale. A node has as long for its start.
ANSWER_SECONDS = 5
# A node that answers no request for so long hangs, however busy the machine is. The package's watchdog waits as long.
HANG_SECONDS = 30
# docs/cluster.md: with the profile `wan`, "a crash takes about a minute to show".
NAMING_SECONDS = 75


def refusals(notes: Notes, seconds: float = ANSWER_SECONDS) -> list[str]:
    complaints = []
    for attempt in notes.attempts:
        shift = attempt.shift
        due = shift.began + seconds
        is_refused = not attempt.is_taken and due < attempt.ended < shift.ended
        is_late = min(attempt.ended, shift.ended) - max(attempt.began, due) > seconds
        if is_late or is_refused and not attempt.overlaps(*notes.full_disks):
            complaints.append(
                f"refused: {attempt.sale.receipt} by {shift.till}, {attempt.began - shift.began:.1f} s after its "
                f"start, with {attempt.status} after {attempt.ended - attempt.began:.1f} s {attempt.problem}"
            )
    return complaints


def false_alarms(notes: Notes, seconds: float = ANSWER_SECONDS) -> list[str]:
    """A restart would mend none of the trial's faults, so a running node is always live."""
    complaints = []
    for probe in notes.probes:
        life = probe.life
        due = life.began + seconds
        has_failed = probe.status != 200 and (due if probe.status == UNANSWERED else life.began) < probe.ended
        is_late = min(probe.ended, life.ended) - max(probe.began, due) > seconds
        if is_late or has_failed and probe.ended < life.ended:
            complaints.append(
                f"dead: {life.till}, {probe.began - life.began:.1f} s after its start, with {probe.status} "
                f"after {probe.ended - probe.began:.1f} s {probe.text}"
            )
    return complaints


def shortfalls(notes: Notes) -> list[str]:
    complaints = []
    for host, copy in notes.copies.items():
        wrong = sorted(key for key in {*notes.readings, *copy} if copy.get(key) != notes.readings.get(key))
        if wrong:
            complaints.append(f"unequal: {len(wrong)} readings on {host}, such as {wrong[0]}: {copy.get(wrong[0])}")
    return complaints


def silences(notes: Notes) -> list[str]:
    """One complaint for each long time without a sale in which the running office has shown the till as well."""
    complaints: dict[tuple[str, float], str] = {}
    for till in sorted({attempt.shift.till for attempt in notes.attempts}):
        # A full disk still replays.
        sold = sorted(each.ended for each in notes.attempts if each.shift.till == till and each.is_executed)
        for look in notes.looks:
            count = bisect.bisect(sold, look.at)
            since = max(look.since, sold[count - 1]) if count else look.since
            if look.at - since > NAMING_SECONDS and till not in look.named:
                complaints[till, since] = f"unnamed: {till} seems well after {look.at - since:.0f} s without a sale"
    return list(complaints.values())


def gaps(notes: Notes, books: Books) -> list[str]:
    """The sales that are not whole, although a till that was asked for the latest had taken them before."""
    if not books.ledger:
        # docs/sites.md: "The answer is 503 while the office still fetches", and a slow link has no limit for that.
        is_slow = any(each.began < books.ended and books.began < each.ended for each in notes.slow_links)
        return [] if is_slow else [f"unfinished: the books have waited for {books.ended - books.began:.0f} s"]
    receipts = set(books.ledger.receipts)
    erased = [period for period in notes.erased if period.ended < books.ended]
    complaints = []
    for attempt in notes.attempts:
        sale, till = attempt.sale, attempt.shift.till
        is_due = attempt.is_taken and attempt.ended < books.began and till not in books.missing
        listed, counted = int(sale.receipt in receipts), sale.count_in(books.ledger.stock)
        if is_due and not (listed and counted) and not attempt.overlaps(*erased):
            complaints.append(
                f"incomplete: {sale.receipt} is {listed} times in the sales and {counted} times in the stock of books "
                f"that began {books.began - attempt.ended:.1f} s after {till} took it, {attempt.created_at}"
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
            complaints.append(
                f"{kind}: {sale.receipt} is {listed} times in the sales and {counted} times in the stock; "
                + "; ".join(describe(notes, each) for each in own if each.is_taken or each.is_in_doubt)
            )
    complaints += [f"invented: the receipt {receipt}" for receipt in receipts]
    return complaints + [f"invented: {count} sold items of {name}" for name, count in unexplained.items() if count]


def describe(notes: Notes, attempt: Attempt) -> str:
    answer = "replayed" if attempt.is_replayed else f"answered {attempt.status}"
    card = " on the erased card" if attempt.overlaps(*notes.erased) else ""
    return f"{attempt.shift.till} {answer}{card} {attempt.created_at}".strip()


def allowed_counts(notes: Notes, attempts: list[Attempt]) -> set[tuple[int, int]]:
    """How often the sale of these attempts may count, in the sales and in the stock."""
    sale = attempts[0].sale
    stored = [each for each in attempts if each.is_taken or each.is_in_doubt]
    if not stored:
        return {(0, 0)}
    counts = {(1, 1)}
    executions = [each for each in stored if not each.is_replayed]
    # docs/rare-cases.md: a request that two nodes have taken counts twice after a lost disk, or by a wrong time.
    # The notes cannot tell whether only a part of it had left that disk.
    repeated = range(2, len(executions) + 1)
    if any(each.overlaps(*notes.erased) for each in executions):
        counts |= {(1, count) for count in repeated}
    if any(each.is_time_wrong for each in executions):
        # A key that seems to have expired also gives the record another id.
        counts |= {(listed, count) for count in repeated for listed in range(1, count + 1)}
    if any(each.is_taken and not each.overlaps(*notes.erased) for each in stored):
        return counts
    counts.add((0, 0))
    if any(each.overlaps(*notes.erased) for each in stored):
        # docs/api.md: "peers can keep a part of a batch if the node that took it is lost".
        counts |= {(0, 1), (1, 0)}
    was_listed, was_counted = sale.receipt in notes.seen, any(sale.count_in(stock) for stock in notes.stocks)
    return {(listed, counted) for listed, counted in counts if listed >= was_listed and counted >= was_counted}
