"""What the clients have sent and seen. Times are seconds of the test's monotonic clock."""

import dataclasses
import math
import uuid

# The sales of a product take 1, 4, 16, ... items. So each digit of the missing stock tells how often one sale has
# counted, and a lost sale cannot hide a doubled one.
BASE = 4
SALES_PER_PRODUCT = 24
FIRST_STOCK = BASE**SALES_PER_PRODUCT

# docs/api.md: for so long a key makes a repeat safe.
KEY_SECONDS = 86_400

# The outcomes of an attempt that are no HTTP status.
NOT_LISTENING = 0
UNANSWERED = 1


@dataclasses.dataclass(frozen=True)
class Sale:
    product: str
    digit: int

    @property
    def quantity(self) -> int:
        return BASE**self.digit

    @property
    def receipt(self) -> str:
        return f"{self.product}-{self.digit}"

    @property
    def key(self) -> str:
        return str(uuid.uuid5(uuid.NAMESPACE_OID, self.receipt))

    def count_in(self, stock: dict[str, int]) -> int:
        return (FIRST_STOCK - stock.get(self.product, FIRST_STOCK)) // self.quantity % BASE


@dataclasses.dataclass
class Period:
    till: str
    began: float
    ended: float = math.inf


@dataclasses.dataclass(frozen=True)
class Attempt:
    sale: Sale
    # From the start of the till's process to the signal that ends it.
    shift: Period
    began: float
    ended: float
    status: int
    # That of the new record, in the answer.
    created_at: str = ""
    problem: str = ""
    is_replayed: bool = False
    # The till's time was wrong by more than a key lasts, as far as its answers tell.
    is_time_wrong: bool = False

    @property
    def is_taken(self) -> bool:
        """An answer that the cashier treats as lost counts too."""
        return self.status == 200

    @property
    def is_executed(self) -> bool:
        return self.is_taken and not self.is_replayed

    @property
    def is_in_doubt(self) -> bool:
        return self.status in (UNANSWERED, 503)

    def overlaps(self, *periods: Period) -> bool:
        own = (each for each in periods if each.till == self.shift.till)
        return any(each.began <= self.ended and self.began <= each.ended for each in own)


@dataclasses.dataclass(frozen=True)
class Ledger:
    """The sales and the stock that a client reads in one place."""

    receipts: list[str]
    stock: dict[str, int]


@dataclasses.dataclass(frozen=True)
class Books:
    """What the nightly job has after its requests with `Sync-Token: latest`."""

    began: float
    ended: float
    # The names in `Sync-Missing`.
    missing: set[str]
    # None if the job was still waiting when the office closed.
    ledger: Ledger | None


@dataclasses.dataclass(frozen=True)
class Look:
    """An answer of the office's /health/info."""

    # The start of the office's process.
    since: float
    at: float
    # The members that it shows as absent, or as unable to store.
    named: set[str]


@dataclasses.dataclass(frozen=True)
class Probe:
    """A request for /health/live."""

    # From the start of the host's last process to the signal that ends it.
    life: Period
    began: float
    ended: float
    status: int
    text: str = ""


@dataclasses.dataclass
class Notes:
    attempts: list[Attempt] = dataclasses.field(default_factory=list)
    full_disks: list[Period] = dataclasses.field(default_factory=list)
    # These have the name of a shop.
    slow_links: list[Period] = dataclasses.field(default_factory=list)
    # From the image of a card to the moment when the image replaces the card.
    erased: list[Period] = dataclasses.field(default_factory=list)
    # The receipts that a client has read from a disk that survives.
    seen: set[str] = dataclasses.field(default_factory=set)
    # Each reading of the stock from such a disk.
    stocks: list[dict[str, int]] = dataclasses.field(default_factory=list)
    books: list[Books] = dataclasses.field(default_factory=list)
    looks: list[Look] = dataclasses.field(default_factory=list)
    probes: list[Probe] = dataclasses.field(default_factory=list)
    # The fields of the readings that `import` has taken, by their ids.
    readings: dict[str, dict[str, object]] = dataclasses.field(default_factory=dict)
    # The same, as a client has read them on each host.
    copies: dict[str, dict[str, dict[str, object]]] = dataclasses.field(default_factory=dict)
