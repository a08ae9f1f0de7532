"""Drafts, the keyboard, a wide table, and references by integers and keys on the live page."""

import pytest
from harness.checks import Stage, expect
from harness.live_page import IDS, LivePage
from harness.walk import declared

pytestmark = pytest.mark.extended

LINKS = "#page-grid-rows a"
NOTES = {"notes": {"fields": {"text": "string", "rank": {"type": "integer", "default": 1}}, "history": "1d"}}


def test_escape_keeps_a_draft(stage: Stage) -> None:
    with declared(stage, NOTES).running() as node:
        node.ask("POST", "/api/notes", {"text": "Old"})
        node.add("Milk")
        page = LivePage(stage, node)
        page.click("#page-record-new")
        page.press("Escape")
        expect("a default is no draft", lambda: page.shown("dialog"), [])
        page.click(IDS)
        page.fill("#page-field-text", "Draft")
        page.press("Escape", "Escape", "Escape")
        assert page.says("#page-record-fault", "Save or cancel")
        page.click("#page-record-history")
        assert page.shown("#page-record") and page.value("#page-field-text") == "Draft"
        stage.picture(page, "draft")
        page.click("#page-record-cancel")
        page.click("#page-todos")
        page.open_todo("Milk")
        page.fill("#page-field-todo", "Oat milk")
        page.press("Escape", "Escape")
        assert page.says("#page-record-fault", "Save or cancel")
        page.check_quiet()


def test_one_key_leads_from_the_search_to_its_results(stage: Stage) -> None:
    with declared(stage, NOTES).running() as node:
        for key, text in [("a", "tea"), ("b", "tea"), ("c", "milk")]:
            node.ask("PUT", f"/api/notes/{key}", {"text": text})
        page = LivePage(stage, node, tab="#/notes?_sort=id")
        page.middle(IDS)
        for text, key, first in [("milk", "Enter", "c"), ("tea", "ArrowDown", "a")]:
            page.fill("#page-search", text)
            page.press(key)
            expect(f"{key} leads to the first result", page.focus, first)
        page.press("ArrowDown", "Enter")
        page.expect("the next one opens", "#page-record-place", "notes b")
        page.check_quiet()


def test_a_laptop_shows_all_fields_of_a_track(stage: Stage) -> None:
    text = "A text that is longer than any column should be"
    texts = dict.fromkeys(["Name", "Composer"], text)
    links = dict.fromkeys(["AlbumId", "MediaTypeId", "GenreId"], "3503")
    numbers = {"Milliseconds": 343_719, "Bytes": 11_170_334, "UnitPrice": 0.99}
    fields = dict.fromkeys(texts, "string") | dict.fromkeys(links, {"type": "string", "references": "tracks"})
    with declared(stage, {"tracks": {"fields": fields | dict.fromkeys(numbers, "number")}}).running() as node:
        node.ask("PUT", "/api/tracks/3503", texts | links | numbers)
        page = LivePage(stage, node)
        page.size(1360, 800)
        page.middle(IDS)
        stage.picture(page, "tracks")
        assert page.run("document.querySelector('[data-title=UnitPrice]').getBoundingClientRect().right") <= 1360


@pytest.mark.parametrize("kind, by", [("integer", "id"), ("integer", "code"), ("string", "code"), ("string", "id")])
def test_a_reference_holds_an_id_or_a_key(stage: Stage, kind: str, by: str) -> None:
    has_key = (kind, by) != ("integer", "id")
    collections = {
        "albums": {"fields": {"artist": {"type": kind, "references": "artists"}}},
        "artists": {"fields": {"code": kind, "name": "string"}} | ({"key": ["code"]} if has_key else {}),
    }
    typed = int if kind == "integer" else str
    with declared(stage, collections).running() as node:
        nina, miles = (
            node.ask("POST", "/api/artists", {"name": name} | ({"code": typed(code)} if has_key else {"id": str(code)}))
            for name, code in [("Nina", 0), ("Miles", 2**53 + 1)])
        for key in "ab":
            node.ask("PUT", f"/api/albums/{key}", {"artist": typed(nina[by])})
        page = LivePage(stage, node, tab="#/albums?_sort=id")
        expect("the table shows names", lambda: page.shown(LINKS), ["Nina", "Nina"])
        page.click(IDS)
        expect("so does the form", lambda: page.value("#page-field-artist"), "Nina")
        page.fill("#page-field-artist", "mil")
        expect("the picker finds a name", lambda: page.shown("[role=option] bdi"), ["Miles"])
        stage.picture(page, f"picker-{kind}-{by}")
        page.press("Enter", "Enter")
        expect("the choice is saved", lambda: page.shown(LINKS), ["Miles", "Nina"])
        assert node.ask("GET", "/api/albums/a")["artist"] == typed(miles[by])
        page.click(LINKS)
        page.expect("the link opens the record", "#page-record-title", "Miles")
        page.click("#page-record-referrers a")
        expect("which leads to its albums", lambda: page.shown(IDS), ["a"])
        page.click("#page-record-new")
        page.click("#page-record-form .primary")
        expect("a new one there refers to it too", lambda: page.shown(LINKS), ["Miles", "Miles"])
        page.fill("#page-filter-artist", "nin")
        expect("the filter finds a name", lambda: page.shown("[role=option] bdi"), ["Nina"])
        page.press("Enter")
        expect("and its albums", lambda: page.shown(IDS), ["b"])
        if kind == "string":
            node.ask("PUT", "/api/albums/c", {"artist": nina["code" if by == "id" else "id"]})
            page.click(LINKS)
            page.expect("the link opens the record", "#page-record-title", "Nina")
            page.click("#page-record-referrers a")
            expect("its albums have either spelling", lambda: sorted(page.shown(IDS)), ["b", "c"])
        page.check_quiet()
