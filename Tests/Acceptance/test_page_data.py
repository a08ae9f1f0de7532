"""References, the selection, the cards of a telephone, the tokens of a tab, and rights on the live page."""
import pathlib
import time

import jwt
import pytest
from harness.browser import element
from harness.checks import MARKUP, check, expect
from harness.live_page import IDS, TELEPHONE, LivePage, glance
from harness.walk import declared

pytestmark = pytest.mark.extended

NODE, ADMIN, SECRET = (f"the-{name}-0123456789-0123456789-0123456789" for name in ["node", "admin", "secret"])
SAVE, LINKS, CHOICES = "#page-record-form .primary", "#page-grid-rows a", "[role=option] bdi"
COLLECTIONS = "#page-collections a"
MUSIC = {
    "albums": {"fields": {"title": "string", "artist": {"type": "string", "references": "artists"},
                          **{f"note_{n}": "string" for n in range(10)}}},
    "artists": {"fields": {"artist_id": "integer", "name": "string"}},
}
CARDS = {
    "fields": {"title": "string", "board": "string", "author": "string", "text": "string",
               "rank": {"type": "integer", "default": 0, "write": ["staff"]}},
    "owner": "author", "team": {"field": "board", "claim": "groups"}, "key": ["board", "author", "title"],
    "access": {"read": ["team"], "create": ["team"], "update": ["team", "staff"], "delete": ["owner"]},
}


def submit(page, selector, text):
    page.middle(selector)
    page.fill(selector, text)
    page.press("Enter")


def create(page, field, text):
    page.click("#page-record-new")
    submit(page, f"#page-field-{field}", text)


def test_records_refer_to_each_other_by_name(stage):
    with declared(stage, MUSIC).running() as node:
        artists = [{"id": f"{n}", "artist_id": n, "name": f"Band {n}", "created_at": "2020-01-01T00:00:00Z"}
                   for n in range(1, 1_101)]
        for part in artists[:600], artists[600:]:
            node.ask("POST", "/admin/import/artists", {"records": part})
        page = LivePage(stage, node)
        submit(page, "#page-find", "ART")
        expect("the sidebar finds a table, newest first", lambda: page.shown(IDS)[:2], ["1100", "1099"])
        check("its ids show once", page.shown("#page-grid-head button") == ["id", "name", "created_at"])
        references(page, node)
        selection(page, node)
        telephone(page)
        page.check_quiet("status of 404")
        page.close()


def references(page, node):
    page.click("#page-record-new")
    page.fill("#page-field-id", "a/b?c")
    submit(page, "#page-field-name", MARKUP)
    expect("a new record comes first", lambda: page.shown(IDS)[:1], ["a/b?c"])
    page.click('#page-tabs [href="#/albums"]')
    page.expect("an empty table says so", "#page-records-empty", "No records yet")
    create(page, "artist", "Nobody")
    page.expect("a typed word does not pass for an id", "#page-fault-artist", "choose a record of artists")
    page.fill("#page-field-artist", "band 109")
    expect("the closest name comes first", lambda: page.shown(CHOICES)[:2], ["Band 109", "Band 1099"])
    page.fill("#page-field-artist", "quoted")
    expect("the picker finds a name", lambda: page.shown(CHOICES), [MARKUP])
    glance(page, "picker")
    page.press("Enter")
    submit(page, "#page-field-title", "Debut")
    expect("the table shows the name", lambda: page.shown(LINKS), [MARKUP])
    check("and the record has the id", node.ask("GET", "/api/albums")[0]["artist"] == "a/b?c")
    node.ask("POST", "/api/albums", {"title": "Orphan", "artist": "gone"})
    page.expect("a missing record shows as its id", f"{LINKS}.unknown", "gone")
    page.click(f"{LINKS}:not(.unknown)")
    page.expect("the link opens the record, under its name", "#page-record-title", MARKUP)
    page.click("#page-record-referrers a")
    expect("which leads to the records that refer to it", lambda: page.shown(LINKS), [MARKUP])
    create(page, "title", "Second")
    expect("a new one there refers to it too", lambda: page.shown(LINKS), [MARKUP] * 2)


def selection(page, node):
    page.run("location.hash = '#/artists?name=Band&_sort=id'")
    expect("ids sort as the numbers that they were", lambda: page.shown(IDS)[:3], ["1", "2", "3"])
    page.click('[aria-label="Select 2"]')
    page.run(element('[aria-label="Select 5"]')
             + '.dispatchEvent(new MouseEvent("click", { shiftKey: true, bubbles: true }))')
    page.expect("Shift selects a range", "#page-selection-count", "4 selected")
    glance(page, "selection")
    page.click("#page-selection-all")
    page.expect("a selection has a limit", "#page-selection-count", "1,000 selected, the most")
    node.ask("DELETE", "/api/artists/3")
    page.click("#page-selection-delete")
    page.click("#page-purge-confirm")
    page.expect("a record that is gone already stops no delete", "#page-records-remark", "999 records are deleted")
    left = {record["id"] for record in node.ask("GET", "/api/artists")}
    check("the others stay", left == {"a/b?c", *map(str, range(1_001, 1_101))}, left)
    node.ask("PATCH", "/api/artists/1001", {"artist_id": 7})
    page.expect("a field that differs from the id gets its column", "#page-grid-head button", "artist_id")


def telephone(page):
    def is_in_sight(selector):
        return page.run(f"""[...document.querySelectorAll("{selector}")].map((one) => {{
            const box = one.getBoundingClientRect();
            return one.contains(document.elementFromPoint(box.right - 8, box.bottom - 4));
        }})""")

    page.size(*TELEPHONE)
    page.click("#page-menu")
    page.click('#page-tabs [href="#/albums"]')
    expect("a card shows all fields", lambda: is_in_sight("#page-grid-rows > :first-child > *"), [True] * 14)
    page.click(IDS)
    expect("Save is in sight, though the form is long", lambda: is_in_sight(f"#page-field-note_9, {SAVE}"),
           [False, True])


def test_a_tab_keeps_its_token_and_the_form_knows_the_rights(stage):
    secret = pathlib.Path(stage.directory, "jwt.secret")
    secret.touch(0o600)
    secret.write_text(SECRET)
    login = {"secret_file": str(secret), "roles_claim": "roles"}
    collections = {"cards": CARDS, "notes": {"fields": {"text": "string"}}}
    with declared(stage, collections, NODE, admin_token=ADMIN, jwt=login).running() as node:
        node.token = ADMIN
        other = node.ask("POST", "/api/cards", {"title": "Bob's", "board": "red", "author": "bob"})["id"]
        page = LivePage(stage, node)
        submit(page, "#page-token", ADMIN)
        expect("the admin token opens all collections", lambda: page.shown(COLLECTIONS), ["cards", "notes"])
        page.reload()
        expect("also after a reload", lambda: page.shown(IDS), [other])
        page.click("#page-schema-open")
        page.expect("the schema names the rights", "#page-schema", "update staff, team")
        reference(page, node)
        page.open(node.url)
        claims = {"sub": "ann", "groups": ["red"], "exp": int(time.time()) + 3600}
        submit(page, "#page-token", jwt.encode(claims, SECRET))
        rights(page, node, other)
        page.check_quiet("status of 40", "net::ERR_ABORTED")
        page.close()


def reference(page, node):
    page.open(f"{node.url}/docs")
    page.click("#list-collections .primary")
    page.expect("/docs opens with the tab's token, and sends it", "#list-collections .answer", '"cards"')
    page.open(node.url)
    page.middle("#page-sign-out")
    page.reload(element("#page-sign-out") + ".click()")
    check("signing out forgets the token", page.run("sessionStorage.length") == 0)
    page.open(f"{node.url}/docs")
    submit(page, "#page-lock-token", "a-wrong-token-of-some-length")
    page.expect("/docs then asks for one", "#page-refusal", "does not accept this token")
    for accepted, kind in [("text/html", "text/html"), ("*/*", "application/problem+json")]:
        status, headers, body = node.exchange("GET", "/docs", headers={"Accept": accepted, "Authorization": ""})
        check("its 401 names no collection", (status, headers.get_content_type()) == (401, kind)
              and "WWW-Authenticate" in headers and b"/api/cards" not in body)
    submit(page, "#page-lock-token", NODE)
    page.expect("the node's token opens it too", "main h2", "Cards")


def rights(page, node, other):
    create(page, "title", "Plan")
    expect("a create takes the owner and the team of the login", lambda: len(page.shown(IDS)), 2)
    create(page, "title", "Plan")
    page.expect("a taken key is named", "#page-record-fault", "already exists")
    check("a record with a key has no id to choose", page.shown("#page-field-id") == [])
    page.run(f"location.hash = '#/cards/{other}'")
    page.expect("a link opens a record", "#page-record-title", "Bob's")
    fixed = page.run("[...document.querySelectorAll('#page-record [readonly]')].map(one => one.value)")
    check("its key cannot be edited", fixed == ["Bob's", "red", "bob"], fixed)
    submit(page, "#page-field-rank", "1")
    page.expect("a protected field is refused", "#page-record-fault", "may not write the field rank")
    glance(page, "protected")
    page.fill("#page-field-rank", "0")
    submit(page, "#page-field-text", "Seen")
    page.expect("another field is saved", "#page-grid-rows", "Seen")
    page.click("#page-select-all")
    page.click("#page-selection-delete")
    page.click("#page-purge-confirm")
    page.expect("a delete names the record beyond its right", "#page-purge-fault", f"may not delete “{other}”")
    check("and deletes none", len(node.ask("GET", "/api/cards")) == 2)
