"""A schema cannot say that each request needs a new `Idempotency-Key`. Keys that break its pattern stay as they are."""

import itertools
import re

import schemathesis

numbers = itertools.count()


@schemathesis.hook
def before_call(context, case, **_):
    key = (case.headers or {}).get("Idempotency-Key")
    if isinstance(key, str) and re.fullmatch(r'.{1,255}|".{1,255}"', key):
        case.headers["Idempotency-Key"] = f"{case.id}-{next(numbers)}"
