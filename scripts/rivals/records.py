"""The records that all systems get."""
import base64
import hashlib
import json
import random
from collections.abc import Iterator
from dataclasses import dataclass

Fields = dict[str, str | int]

PAGE_SIZE = 100
CATEGORY_SIZE = 2 * PAGE_SIZE


def fields(category: str, price: int) -> Fields:
    return {"name": f"Green tea no. {price}", "category": category, "price": price,
            "note": "Loose leaves from the first harvest, in a tin of 100 g."}


def sale(shop: int, chance: random.Random) -> Fields:
    return {"shop": shop, "product": f"Green tea no. {chance.randrange(100, 1000)}", "quantity": chance.randint(1, 5),
            "price": chance.randrange(100, 5000),
            "note": f"Paid by card at the first till, receipt {chance.randrange(10**12):012}."}


def encode(value: object) -> bytes:
    return json.dumps(value, separators=(",", ":")).encode()


# The record of every timed write. No page has its category.
NEW = fields("new", 350)
# A record whose name changes. Its note has 16,000 random characters, so compression gains little.
LARGE: Fields = {**NEW, "note": base64.b85encode(random.Random(1).randbytes(12_800)).decode()}


@dataclass(frozen=True)
class Catalogue:
    """The records that are loaded before the timed work. Records of one category are not neighbours by id."""

    count: int
    # The number of the first record.
    first: int = 0
    # Otherwise they ascend.
    has_random_ids: bool = False

    def batches(self, size: int) -> Iterator[dict[str, Fields]]:
        end = self.first + self.count
        for start in range(self.first, end, size):
            yield {self._id(index): self._record(index) for index in range(start, min(start + size, end))}

    def category(self, index: int) -> str:
        return f"c{index % self.category_count:06}"

    def page(self, index: int) -> list[Fields]:
        """The cheapest records of `category(index)`."""
        first = index % self.category_count
        return [self._record(first + rank * self.category_count) for rank in range(PAGE_SIZE)]

    @property
    def category_count(self) -> int:
        return self.count // CATEGORY_SIZE

    def _id(self, index: int) -> str:
        return hashlib.sha256(str(index).encode()).hexdigest()[:16] if self.has_random_ids else f"r{index:08}"

    def _record(self, index: int) -> Fields:
        return fields(self.category(index), 100 + index // self.category_count)
