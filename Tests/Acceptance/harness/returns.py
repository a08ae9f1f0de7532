"""A till that returns far behind its office, with sales of its own."""

import pathlib

from .files import query
from .nodes import Node, await_settled, eventually, require

COLLECTIONS: dict[str, object] = {"sales": {"fields": {"item": "string"}, "indexes": [["item"]]}}
BATCH_COUNT: int = 12
BATCH_SIZE: int = 1_000
# What a node logs when it drops indexes for a backfill.
BACKFILL_LINE: str = "Lists do without their indexes until this node has caught up"
INDEXES: str = "SELECT name FROM sqlite_schema WHERE type = 'index' AND tbl_name = 'sales'"


def sell(node: Node, item: str, count: int) -> None:
    sale = {"method": "POST", "url": "/api/sales", "body": {"item": item}}
    node.ask("POST", "/api/_batch", {"requests": [sale] * count})


def return_far_behind(directory: pathlib.Path, transport: str, *, on_till: str, on_office: str) -> str:
    """Runs these executables, requires that both nodes end with all sales and indexes, and returns the till's log."""
    with Node(directory, "office", transport) as office, Node(directory, "till", transport) as till:
        for node, program in [(office, on_office), (till, on_till)]:
            node.settings["collections"] = COLLECTIONS
            node.settings["cluster"] |= {"seeds": [office.address, till.address], "profile": "wan"}
            node.start(program)
        await_settled([office, till])
        sell(office, "tea", BATCH_SIZE)
        await_settled([office, till])
        indexes = query(till.database, INDEXES)
        office.kill()
        sell(till, "mate", 10)
        till.kill()

        office.start(on_office)
        office.await_state("ready", path="/health/ready")
        for _ in range(BATCH_COUNT - 1):
            sell(office, "tea", BATCH_SIZE)
        till.start(on_till)
        await_settled([office, till])
        for node in office, till:
            require(node.info()["record_count"] == BATCH_COUNT * BATCH_SIZE + 10, f"{node.name} lacks sales")
        eventually("the till has its indexes", lambda: sorted(query(till.database, INDEXES)) == sorted(indexes))
        return till.log.read_text()
