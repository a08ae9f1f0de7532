"""The keys and fields of the records that the test writes."""

import datetime
import time
from typing import Any

from harness.clients import Record

# `notes/ann:1` is a collection and an id.
Key = str
KEYS: list[Key] = [f"{table}/{name}" for table in ["notes", "sessions"] for name in ["ann:1", "ann:2", "ben:1"]]
KEYS += ["cards/ann:red:1", "cards/ben:red:1", "cards/ben:blue:1"]
# The records of unequal.py.
UNEQUAL_KEYS: list[Key] = ["orders/ann:1", "posts/ann:red:1", "posts/ann:red:2"]
# The records of transfers.py.
TRANSFER_KEYS: list[Key] = ["transfers/ann:red:1", "transfers/ben:blue:1", "transfers/tea"]
# The records of products.py.
PRODUCT_KEYS: list[Key] = ["products/tea", "products/mate", "products/chai", "products/sencha"]
EMPTY: Record = {"author": None, "title": None, "text": None, "hits": 0, "tags": [], "link": None, "expires_at": None}
# Only cards declare these.
EMPTY |= {"board": None, "paid": False}
# The test never writes the same text twice, except by feeding an answer back. So a text names its write.
TEXTS = ["title", "text"]


def collection_of(key: Key) -> str:
    return key.split("/")[0]


def keys_of(collection: str) -> list[Key]:
    return [key for key in KEYS if key.startswith(f"{collection}/")]


def now(ahead: float = 0) -> str:
    """A time as nodes spell it. Such texts compare as their times do."""
    moment = datetime.datetime.fromtimestamp(time.time() + ahead, datetime.timezone.utc)
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def fields(record: Record | None) -> Record | None:
    return None if record is None else {name: record.get(name, empty) for name, empty in EMPTY.items()}


def by_key(collection: str, records: list[Record]) -> dict[Key, Any]:
    return {f"{collection}/{record['id']}": fields(record) for record in records}


def texts(record: Record | None) -> set[str]:
    return {record[name] for name in TEXTS if record and record[name]}


def unexpired(record: Record | None, at: str | None = None) -> Record | None:
    return None if record and record["expires_at"] and record["expires_at"] <= (at or now()) else record
