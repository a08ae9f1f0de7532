"""The tab of a collection on the live page."""
import json
from typing import Any

from .checks import MARKUP, check_looks, check_names, expect
from .live_page import DESK, TELEPHONE, LivePage
from .nodes import Node

COUNT = 50_000
FIELDS = {
    "name": {"type": "string", "required": True},
    "order": {"type": "integer", "minimum": 0},
    "status": {"type": "string", "enum": ["draft", "live"], "default": "draft"},
    "details": "json",
}
IDS = "#page-grid-rows button"


def start(walk: Any) -> Any:
    """A node that stands alone, with many records."""
    node = Node(walk.stage.directory, "shop")
    settings = json.loads(node.configuration.read_text())
    node.configuration.write_text(json.dumps(settings | {"collections": {"products": {"fields": FIELDS}}}))
    walk.stage.enter_context(node)
    for first in range(0, COUNT, 1_000):
        rows = [{"id": f"{n:05}", "name": f"Tea {n}" if n else MARKUP, "order": n} for n in range(first, first + 1_000)]
        node.ask("POST", "/admin/import/products", {"records": rows})
    return node


def records(walk: Any) -> None:
    """A collection: its table, and its form"""
    node = start(walk)
    page = LivePage(walk.stage, node)
    page.expect("the collection has a tab", "#page-tabs a", "products")
    page.click('#page-tabs [href="#/products"]')
    page.expect("markup stays text", "#page-grid-rows .string", "<img src=x")
    page.run("document.getElementById('page-grid').scrollTop = 1e9")
    page.expect("the table scrolls to its last record", IDS, f"{COUNT - 1}")
    page.fill('[aria-label="Filter by order"]', "< 3")
    page.click('[title="order: integer"]')
    page.click('[title="order: integer"]')
    expect("it filters and sorts", lambda: page.shown(IDS), ["00002", "00001", "00000"])
    node.ask("DELETE", "/api/products/00001")
    expect("a write of another client shows", lambda: page.shown(IDS), ["00002", "00000"])
    node.ask("PATCH", "/api/products/00002", {"details": {"old": 1}})
    page.expect("JSON shows as text", "#page-grid-rows .json", '{"old":1}')
    page.click(IDS)
    page.fill("#page-field-order", "-1")
    page.press("Enter")
    page.expect("a fault stands beside its field", "#page-fault-order", "expected number >= 0")
    look(walk, page, "record-form")
    page.fill("#page-field-details", '{"new": 2}')
    page.fill("#page-field-order", str(2**53 + 1))
    page.press("Enter")
    expect("the form writes exact values", lambda: [node.ask("GET", "/api/products/00002")[name] for name in FIELDS],
           ["Tea 2", 2**53 + 1, "draft", {"new": 2}])
    expect("the form closes", lambda: page.run("document.getElementById('page-record').open"), False)
    page.fill('[aria-label="Filter by order"]', ">= 49990")
    page.expect("the table shows exact values", "#page-grid-rows .integer", str(2**53 + 1))
    look(walk, page, "records")
    page.click("#page-record-new")
    page.fill("#page-field-id", "00000")
    page.press("Enter")
    page.expect("a missing field is named", "#page-fault-name", "expected required")
    page.fill("#page-field-name", "Again")
    page.press("Enter")
    page.expect("a taken id is named", "#page-fault-id", "already exists")
    page.check_quiet("422", "409")
    page.close()


def look(walk: Any, page: Any, name: str) -> None:
    check_names(page, name)
    for device, size in [("telephone", TELEPHONE), ("desk", DESK)]:
        for scheme in ["dark", "light"]:
            page.size(*size, scheme)
            check_looks(page, f"{name}, {device}, {scheme}")
            walk.stage.picture(page, f"{name}-{device}-{scheme}")
