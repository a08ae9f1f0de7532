"""The search, the widths, the download and the views of the live page."""
import csv
import io
import json
import pathlib
import signal
from typing import Any

import pytest
from harness.checks import check, expect
from harness.live_page import DESK, IDS, TELEPHONE, LivePage, glance
from harness.walk import declared

pytestmark = pytest.mark.extended

CITIES = {
    "1": {"name": "São Paulo", "country": "Brazil", "people": 11_451_999},
    "2": {"name": "São Luís do Maranhão", "country": "Brazil", "people": 1_037_775},
    "3": {"name": "Lyon", "country": "France", "people": 520_774},
}
COLLECTIONS = {"cities": {"fields": {"name": "string", "country": "string", "people": "integer"}}}
VIEWS = {"by_country": {"sql": "SELECT country AS id, sum(people) AS people FROM cities GROUP BY country"}}
ROWS = "#page-grid-rows [role=row]"


def test_a_table_is_searched_and_downloaded_and_a_view_gets_a_tab(stage: Any) -> None:
    with declared(stage, COLLECTIONS).running() as node:
        for key, city in CITIES.items():
            node.ask("PUT", f"/api/cities/{key}", city)
        page = LivePage(stage, node, tab="#/cities?country=Bra&_sort=people")
        expect("a link has its filter and its order", lambda: page.shown(IDS), ["2", "1"])
        widths(page)
        failed_read(page)
        search(page, node)
        download(page, pathlib.Path(stage.directory))
        views(page, node)
        page.check_quiet()
        page.close()


def widths(page: Any) -> None:
    cells = f"[...document.querySelectorAll('{ROWS} > *')]"
    for device, size in [("telephone", TELEPHONE), ("desk", DESK)]:
        page.size(*size)
        cut = page.run(f"{cells}.filter(cell => cell.scrollWidth > cell.clientWidth).map(cell => cell.textContent)")
        check(f"{device}: no value is cut", cut == [], cut)
    key, name = page.run(f"{cells}.slice(0, 2).map(cell => cell.offsetWidth)")
    check("a short id leaves the room to a long name", 2 * key < name, (key, name))


def failed_read(page: Any) -> None:
    """The first read in each order fails, and no event follows."""
    page.expect_live()
    page.run("""window.realFetch = fetch, window.failed = new Set(), window.fetch = (url, options) =>
        !url.includes("/api/cities?") || failed.has(url) ? realFetch(url, options)
            : (failed.add(url), Promise.reject(new TypeError()))""")
    for clicks, ids in [(1, ["1", "2"]), (2, ["2", "1"])]:
        for _ in range(clicks):
            page.click('[title="people: integer"]')
        expect("a failed read is repeated", lambda: page.shown(IDS), ids)
    page.run("window.fetch = realFetch")


def search(page: Any, node: Any) -> None:
    page.fill('[aria-label="Filter by country"]', "")
    page.run("document.activeElement.blur()")
    page.press("/")
    # The page also looks at its URL when it has read the declarations again, which may be during the typing.
    page.run("addEventListener('input', () => dispatchEvent(new Event('hashchange')), { once: true })")
    page.type("SAO brazil")
    expect("the URL has the search", lambda: page.run("location.hash"), "#/cities?_q=SAO+brazil&_sort=people")
    node.ask("PUT", "/api/cities/4", {"name": "São Gonçalo", "country": "Brazil", "people": 896_744})
    expect("it finds words in any field, also in new records", lambda: page.shown(IDS), ["4", "2", "1"])
    page.expect_live()
    page.click('#page-tabs [href="#/"]')
    page.run("history.back()")
    expect("the way back keeps the search", lambda: (page.shown(IDS), page.value("#page-search")),
           (["4", "2", "1"], "SAO brazil"))


def download(page: Any, directory: pathlib.Path) -> None:
    page.browser.call("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(directory)})
    page.click("#page-csv")
    file = directory / "cities.csv"

    def names() -> list[str]:
        text = file.read_text("utf-8-sig") if file.exists() else ""
        return [row["name"] for row in csv.DictReader(io.StringIO(text))]

    expect("the CSV has the table's records", names, ["São Gonçalo", "São Luís do Maranhão", "São Paulo"])


def views(page: Any, node: Any) -> None:
    node.configuration.write_text(json.dumps(json.loads(node.configuration.read_text()) | {"views": VIEWS}))
    node.process.send_signal(signal.SIGHUP)
    expect("a new view gets a tab", lambda: page.shown("#page-tabs a"), ["cities", "by_country", "Todos", "Cluster"])
    page.click('#page-tabs [href="#/by_country"]')
    page.click('[title="people: any"]')
    expect("its rows are sorted", lambda: page.shown(ROWS), ["France 520774", "Brazil 13386518"])
    page.click(ROWS)
    check("they cannot be edited", page.shown("dialog, #page-record-new") == [])
    node.ask("PATCH", "/api/cities/3", {"people": 1})
    expect("they follow the records", lambda: page.shown(ROWS), ["France 1", "Brazil 13386518"])
    glance(page, "view")
