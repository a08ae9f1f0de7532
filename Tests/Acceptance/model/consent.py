"""Commands that can lose data. They refuse and write nothing, until `--force` accepts the loss."""

import dataclasses
import json

from harness.clients import same
from harness.nodes import require

from .hosts import Host
from .steps import Refused, Turn
from .world import shown


@dataclasses.dataclass
class Result:
    output: str
    is_forced: bool
    # The records of the collection before the command, and those that it has deleted.
    count: int
    deleted: int


def absent(turn: Turn) -> list[Host]:
    """The members that this node cannot ask. An outsider need not know them."""
    others = [host for host in turn.world.hosts if host not in turn.world.side(turn.host) and not host.is_outside]
    return [] if turn.host.is_outside else others


def require_named(turn: Turn, output: str) -> None:
    for host in absent(turn):
        require(host.name in json.loads(output).get("not_asked", []), f"{host.name} is not named in {output}")


def consent_to(turn: Turn, collection: str, *words: object, text: str = "", refusal: str | None = None) -> Result:
    """Runs a command, and mostly forces it after a refusal. `refusal` is a further one, which ends the step."""
    before, is_forced = shown(turn.host, collection), False
    try:
        output = turn.command(*words, "--collection", collection, text=text, refusal=["--force", refusal])
    except Refused as error:
        same(shown(turn.host, collection), before, f"{collection} after a refused {words[0]}")
        if "--force" not in str(error) or (refusal and refusal in str(error)) or turn.gives_up():
            raise
        output = turn.command(*words, "--collection", collection, "--force", text=text, refusal=refusal)
        is_forced = True
    if words[0] == "drop":
        turn.world.ledger.drops[collection].append((next(turn.world.numbers), set(before)))
    return Result(output, is_forced, len(before), len(before.keys() - shown(turn.host, collection).keys()))


def require_consent(turn: Turn, result: Result, ends_records: bool, replaces: bool = False) -> None:
    """`replaces`: it is an `import --replace`."""
    names = [host.name for host in absent(turn)]
    require(result.is_forced or not names or not ends_records, f"the command has ended records without {names}")
    is_most = replaces and result.deleted * 2 > result.count
    require(result.is_forced or not is_most, f"the import has deleted {result.deleted} of {result.count} records")
