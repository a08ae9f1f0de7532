"""Switches in the tables of the live page, and forms that meet the edits of others."""

import pathlib

import pytest
from harness.browser import element
from harness.checks import Stage, expect
from harness.live_page import IDS, LivePage, glance
from harness.walk import declared

pytestmark = pytest.mark.extended

FIELDS = {"name": "string", "price": "integer", "stock": "counter", "listed": "boolean", "details": "json"}
PRODUCTS = {"products": {"fields": FIELDS}}
TEA = "/api/products/tea"
SWITCHES = "[...document.querySelectorAll('[role=switch]')].map(one => one.checked)"


def switch(name: str) -> str:
    return f'[role=switch][aria-label="{name}"]'


def before_each_write(page: LivePage, script: str) -> None:
    """Awaits a script before the page sends a write. `original` is the browser's `fetch`."""
    page.run(f"""window.original = fetch, window.fetch = async (url, options) => {{
        if (options.method !== "GET") await ({script});
        return original(url, options);
    }}""")


def test_one_click_or_key_changes_a_boolean(stage: Stage) -> None:
    with declared(stage, PRODUCTS).running() as node:
        for key, listed in [("chai", None), ("mate", True), ("tea", False)]:
            node.ask("PUT", f"/api/products/{key}", {"name": key.title(), "price": 350, "listed": listed})
        page = LivePage(stage, node, tab="#/products?_sort=id")
        expect("each value has its word", lambda: page.shown("#page-grid-rows .boolean"), ["null", "true", "false"])
        page.click('[aria-label="Select chai"]')
        glance(page, "switches")
        page.click("#page-selection-clear")
        page.click(switch("listed of tea"))
        expect("a click writes", lambda: node.ask("GET", TEA)["listed"], True)
        assert page.shown("dialog") == [] and page.shown("#page-selection") == []
        page.press("ArrowUp", " ", "ArrowUp", " ")
        listed = [True, False, True]
        expect("so do the keys", lambda: [one["listed"] for one in node.ask("GET", "/api/products")], listed)
        expect("and the table shows it", lambda: page.run(SWITCHES), listed)
        node.ask("PATCH", TEA, {"listed": False})
        expect("also another client's write", lambda: page.run(SWITCHES), [True, False, False])
        node.add("Milk")
        page.click("#page-todos")
        page.click('[role=switch][name="completed"]')
        expect("a todo is completed", lambda: node.todo("Milk")["completed"], True)
        page.check_quiet()


def test_the_last_of_several_clicks_wins(stage: Stage) -> None:
    with declared(stage, {"products": {"fields": FIELDS, "history": "1h"}}).running() as node:
        node.ask("PUT", TEA, {"listed": False})
        page = LivePage(stage, node)
        page.run("void (window.gate = new Promise((resolve) => { window.release = resolve; }))")
        before_each_write(page, "gate")
        for _ in range(4):
            page.click(switch("listed of tea"))
        page.run("release()")
        expect("the first and the last are written",
               lambda: [one["record"]["listed"] for one in node.ask("GET", f"{TEA}/history")], [False, True, False])
        expect("the table shows the last", lambda: page.run(SWITCHES), [False])


def test_a_switch_goes_back_if_the_node_refuses(stage: Stage) -> None:
    tokens = pathlib.Path(stage.directory, "office.tokens")
    tokens.touch(0o600)
    tokens.write_text("the-token-of-the-office-0123456789")
    collections = {"products": {"fields": FIELDS, "access": {"read": ["public"], "write": ["office"]}}}
    node = declared(stage, collections, roles={"office": {"tokens_file": str(tokens)}})
    node.token = tokens.read_text()
    node.settings["views"] = {"offers": {"sql": "SELECT id, listed FROM products", "access": {"read": ["public"]}}}
    with node.running():
        node.ask("PUT", TEA, {"listed": False})
        page = LivePage(stage, node, tab="#/products")
        page.click(switch("listed of tea"))
        page.expect("the right is named", "#page-records-remark", "That is for: office")
        expect("the switch is off", lambda: page.run(SWITCHES), [False])
        stage.picture(page, "refused-switch")
        page.click("#page-records-remark button")
        page.fill("#page-role-token", node.token)
        page.press("Enter")
        page.click(switch("listed of tea"))
        expect("with the role it works", lambda: node.ask("GET", TEA)["listed"], True)
        page.run("location.hash = '#/offers'")
        page.expect("a view has its rows", "#page-records-count", "1 row")
        assert page.run(SWITCHES) == []
        page.check_quiet("status of 401", "net::ERR_ABORTED")


@pytest.mark.parametrize("field, theirs, mine", [("price", 400, 360), ("details", {"a": 1}, {})])
def test_a_form_shows_a_concurrent_edit_before_it_replaces_it(
    stage: Stage, field: str, theirs: object, mine: object
) -> None:
    with declared(stage, PRODUCTS).running() as node:
        node.ask("PUT", TEA, {"name": "Tea", "price": 350, "stock": 10})
        page = LivePage(stage, node)
        page.click(IDS)
        page.fill("#page-field-stock", "12")
        page.fill(f"#page-field-{field}", str(mine))
        other = node.ask("PATCH", TEA, {field: theirs, "name": "Green tea", "stock": {"$add": -5}})
        page.click("#page-record-form .primary")
        page.expect("the other value shows", f"#page-fault-{field}", str(theirs).replace("'", '"').replace(" ", ""))
        assert node.ask("GET", TEA) == other and page.value(f"#page-field-{field}") == str(mine)
        glance(page, f"concurrent-{field}")
        page.click("#page-record-form .primary")
        expect("a second save replaces only that", lambda: node.ask("GET", TEA), other | {field: mine, "stock": 7})
        page.check_quiet()


@pytest.mark.parametrize("tab, path, field", [("products", TEA, "name"), ("todos", "/todos/by-extern-id/tea", "todo")])
def test_an_edit_between_the_check_and_the_write_shows_too(stage: Stage, tab: str, path: str, field: str) -> None:
    with declared(stage, PRODUCTS).running() as node:
        node.ask("PUT", TEA, {"name": "Tea"})
        node.ask("POST", "/todos", {"extern_id": "tea", "todo": "Tea"})
        page = LivePage(stage, node, tab=f"#/{tab}")
        page.click(IDS)
        page.fill(f"#page-field-{field}", "Mine")
        before_each_write(page, f"""original("{path}", {{
            method: "PUT", headers: {{ "Content-Type": "application/json" }}, body: '{{"{field}": "Theirs"}}' }})""")
        page.press("Enter")
        page.expect("the other value shows", f"#page-fault-{field}", "“Theirs”")
        assert node.ask("GET", path)[field] == "Theirs"
        page.check_quiet("status of 412")


def test_a_busy_counter_keeps_no_form_from_saving(stage: Stage) -> None:
    with declared(stage, PRODUCTS).running() as node:
        node.ask("PUT", TEA, {"name": "Tea"})
        page = LivePage(stage, node)
        page.click(IDS)
        page.fill("#page-field-name", "Mine")
        before_each_write(page, f"""original("{TEA}", {{
            method: "PATCH", headers: {{ "Content-Type": "application/json" }},
            body: '{{"stock": {{"$add": 1}}}}' }})""")
        page.press("Enter")
        expect("the form closes", lambda: page.run(f"{element('#page-record')}.open"), False)
        assert node.ask("GET", TEA)["name"] == "Mine"
