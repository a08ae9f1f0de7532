"""The live page in Chromium: the todos in the records' table."""
import json
import subprocess
from typing import Any

import pytest
from harness.browser import element
from harness.checks import MARKUP, check, expect
from harness.live_page import IDS, LivePage
from harness.nodes import executable
from harness.walk import new_node

pytestmark = pytest.mark.extended

MANY = 20_000
COMPLETED = '[aria-label="Filter by completed"]'


def table(stage: Any, node: Any, blocked: tuple[str, ...] = ()) -> Any:
    page = LivePage(stage, node, blocked, tab="#/todos")
    page.expect("the page shows the table of the todos", "#page-records-title", "todos")
    return page


def test_writes_reach_the_page_of_another_node(walk: Any) -> None:
    page, other = walk.first, table(walk.stage, walk.nodes[1])
    page.click("#page-todos")
    old = ["Call the plumber", MARKUP, "Water the plants"]
    expect("the sidebar leads to the todos, newest first", page.todos, old)
    check("what their API lacks is not offered", page.shown("#page-tools button, #page-grid-head button") == [])
    page.add("x" * 501)
    page.expect("a text beyond the limit is told so", "#page-fault-todo", "500")
    check("and stays", len(page.value("#page-field-todo")) == 501)
    page.audit("long")
    page.fill("#page-field-todo", "Buy milk")
    page.fill("#page-field-id", page.node.todo("Call the plumber")["extern_id"])
    page.press("Enter")
    page.expect("a taken id is named", "#page-fault-id", "already exists")
    page.fill("#page-field-id", "..")
    page.press("Enter")
    page.expect("and so is an impossible one", "#page-fault-id", "no path can hold")
    page.fill("#page-field-id", "milk/ü?")
    page.press("Enter")
    for one in [page, other]:
        expect("an added todo is at the top", one.todos, ["Buy milk", *old])
    check("its id is the one that all nodes share", other.shown(IDS)[0] == "milk/ü?", other.shown(IDS))

    page.open_todo("Buy milk")
    page.run(f"{element('#page-field-completed')}.value = 'true'")
    page.click("#page-record-form .primary")
    expect("a completed todo shows on the other page", lambda: other.shown("#page-grid-rows .boolean")[0], "true")
    page.open_todo("Buy milk")
    page.fill("#page-field-todo", "Buy oat milk")
    page.press("Enter")
    expect("an edit reaches the other page", other.todos, ["Buy oat milk", *old])
    expect("the form closes", lambda: page.shown("dialog"), [])
    page.audit("todos")
    find(page, old)

    other.run("location.hash = '#/todos/' + encodeURIComponent('milk/ü?')")
    other.expect("a link opens one todo", "#page-record-title", "Buy oat milk")
    other.click("#page-record-delete")
    other.click("#page-record-delete")
    expect("a delete reaches the other page", page.todos, old)
    page.run("location.hash = '#/todos/gone'")
    page.expect("a link to a missing todo says so", "#page-records-remark", "cannot be shown")
    page.check_quiet("status of 404", "status of 409", "status of 422")
    other.check_quiet()


def find(page: Any, open_todos: list[str]) -> None:
    page.click(COMPLETED)
    for value, wanted in [("true", ["Buy oat milk"]), ("false", open_todos)]:
        page.fill(COMPLETED, value)
        expect(f"the filter completed={value} shows its todos", page.todos, wanted)
    for value in ["maybe", "null"]:
        page.fill(COMPLETED, value)
        page.expect("another filter is refused", "#page-records-fault", "expected true or false")
        page.fill(COMPLETED, "")
        expect("without it all todos are back", page.todos, ["Buy oat milk", *open_todos])
    page.fill("#page-search", "PLUMBER the")
    expect("the search leaves the todos with all words", page.todos, ["Call the plumber"])
    page.fill("#page-search", "nothing like this")
    page.expect("an empty result is explained", "#page-records-empty", "No record matches.")
    page.fill("#page-search", "")
    expect("without a search all todos are back", page.todos, ["Buy oat milk", *open_todos])


def test_a_todo_arrives_by_its_event(walk: Any) -> None:
    """The other page gets no health here. So only the event can tell it of the todo, and no poll."""
    page, other = (table(walk.stage, node) for node in walk.nodes[:2])
    other.expect_live()
    other.run("""window.realFetch = fetch, window.fetch = (url, options) =>
        url.endsWith("/health/info") ? new Promise(() => { window.isDeaf = true; }) : realFetch(url, options)""")
    other.wait("window.isDeaf")
    page.add("Passage")
    expect("a todo appears in the other page", lambda: other.todos()[0], "Passage")
    page.node.delete("Passage")
    expect("and goes from both pages", lambda: "Passage" in page.todos() + other.todos(), False)
    page.check_quiet()
    other.check_quiet()


def test_a_save_after_a_lost_answer_makes_one_todo_and_the_next_one_another(stage: Any) -> None:
    with new_node(stage, "alone").running() as node:
        page = table(stage, node)
        page.run("""window.realFetch = fetch, window.fetch = (url, options) => realFetch(url, options).then(answer => {
            if (options?.method !== "POST") return answer;
            window.fetch = realFetch;
            throw new TypeError("lost");
        })""")
        page.add("Milk")
        expect("the form tells of the fault", lambda: any(page.shown("#page-record-fault")), True)
        page.press("Enter")
        expect("the form closes", lambda: page.shown("dialog"), [])
        check("the todo exists once", len(node.ask("GET", "/todos")) == 1)
        page.add("Milk")
        expect("the same text makes a second todo", page.todos, ["Milk", "Milk"])


def test_a_save_writes_only_what_the_reader_has_changed(stage: Any) -> None:
    with new_node(stage, "alone").running() as node:
        node.add("Call the plumber")
        page = table(stage, node, blocked=("*/events",))
        page.expect("a page without events polls", "#page-link", "Polling")
        page.open_todo("Call the plumber")
        page.fill("#page-field-todo", "Call the roofer")
        node.change("Call the plumber", completed=True)
        page.press("Enter")
        expect("the write of another client stays", lambda: node.todo("Call the roofer").get("completed"), True)
        node.add("Found by a poll")
        expect("a poll finds a change", page.todos, ["Found by a poll", "Call the roofer"])
        page.open_todo("Call the roofer")
        page.fill("#page-field-todo", "Call nobody")
        node.delete("Call the roofer")
        page.press("Enter")
        page.expect("a save of a deleted todo is refused", "#page-record-fault", "todo not found")
        check("the draft stays", page.value("#page-field-todo") == "Call nobody")
        page.check_quiet("status of 404")
        page.close()


def test_a_repeated_save_makes_no_second_todo(stage: Any) -> None:
    with new_node(stage, "alone").running() as node:
        page = table(stage, node)
        page.run("""window.realFetch = fetch, window.fetch = (url, options) => realFetch(url, options)
            .then((answer) => (options.method === "POST" ? Promise.reject(new TypeError("lost")) : answer))""")
        page.add("Once")
        page.expect("the answer is lost", "#page-record-fault", "did not answer")
        page.run("window.fetch = realFetch")
        page.press("Enter")
        expect("the second save closes the form", lambda: page.shown("dialog"), [])
        check("the node has one todo", [todo["todo"] for todo in node.ask("GET", "/todos")] == ["Once"])
        page.check_quiet("status of 409")
        page.close()


# Tells whether the focused control has a ring, and whether nothing covers the control.
FOCUS_IS_VISIBLE = """(() => {
    const control = document.activeElement;
    const { outlineStyle, boxShadow } = getComputedStyle(control);
    const box = control.getClientRects()[0];
    const top = document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2);
    return (outlineStyle !== "none" || boxShadow !== "none") && control.contains(top);
})()"""


def test_the_keyboard_reaches_everything(walk: Any) -> None:
    page = table(walk.stage, walk.nodes[0])
    expect("the todos are there", lambda: len(page.todos()), 3)
    ids = page.shown(IDS)
    wanted = ["API", "Todos", "Cluster", "Search", "New", "the table", "Select all", "Filter by completed",
              *(name for one in ids for name in [f"Select {one}", one, f"completed of {one}"])]
    stops = []
    for _ in wanted:
        page.press("Tab")
        is_table = page.run("document.activeElement.id") == "page-grid"
        stops.append(("the table" if is_table else page.focus(), page.run(FOCUS_IS_VISIBLE)))
    check("Tab reaches every control in order, and the focus is visible",
          stops == [(one, True) for one in wanted], stops)
    page.press("ArrowUp")
    check("an arrow moves to the next todo", page.focus() == f"completed of {ids[1]}", page.focus())
    page.run(f"document.querySelectorAll('{IDS}')[1].focus()")
    page.press("Enter")
    page.expect("Enter opens the form", "#page-record-place", ids[1])
    page.press("Escape")
    expect("Escape returns to the todo", page.focus, ids[1])
    page.node.delete(MARKUP)
    expect("the focus leaves a deleted todo for its neighbour", page.focus, ids[2])
    page.press("/")
    check("/ goes to the search", page.focus() == "Search", page.focus())
    page.check_quiet()
    page.close()


# The texts of the todos at the upper and lower edge of the table.
EDGES = """(() => {
    const [grid, head] = ["grid", "grid-head"]
        .map((name) => document.getElementById(`page-${name}`).getBoundingClientRect());
    return [head.bottom + 4, grid.bottom - 4].map((y) => document.elementFromPoint(grid.left + 60, y)
        ?.closest("[role=row]")?.querySelector("[data-title=todo]")?.textContent ?? null);
})()"""


def test_a_long_list_scrolls_fast(stage: Any) -> None:
    with new_node(stage, "crowded").running() as node:
        lines = "".join(json.dumps({"extern_id": str(n), "todo": f"Todo {n:05}"}) + "\n" for n in range(MANY))
        subprocess.run([executable(), "import", "--url", node.url], input=lines.encode(),
                       capture_output=True, check=True)
        page = table(stage, node)
        page.expect_live()
        page.expect("the page counts all todos", "#page-records-count", f"{MANY:,} records")
        wheel = dict(type="mouseWheel", deltaX=0, deltaY=1_000_000, **page.middle("#page-grid"))
        expect("the wheel reaches the oldest todo",
               lambda: (page.call("Input.dispatchMouseEvent", **wheel), page.run(EDGES)[1])[1], "Todo 00000")
        check("only the rows near the viewport are elements", len(page.todos()) < 40, len(page.todos()))
        jump(page)

        edges = page.run(EDGES)
        node.add("The newest")
        page.expect("a new todo is counted", "#page-records-count", f"{MANY + 1:,} records")
        check("and does not move the rows", page.run(EDGES) == edges, (edges, page.run(EDGES)))
        stage.picture(page, "many")
        page.fill("#page-search", "todo 0007")
        found = [f"Todo {n:05}" for n in reversed(range(MANY)) if "0007" in f"{n:05}"]
        expect("the search reads all pages", lambda: (page.todos(), page.text("#page-records-count")),
               (found, f"{len(found)} records"))
        page.click("#page-select-all")
        page.expect("only the matches are selected", "#page-selection-count", f"{len(found)} selected")
        node.delete(found[3])
        page.click("#page-selection-delete")
        page.click("#page-purge-confirm")
        page.expect("they are deleted, though one was gone", "#page-records-empty", "No record matches.")
        check("and no other todo", node.ask("GET", "/health/info")["todo_count"] == MANY + 1 - len(found))
        page.check_quiet("status of 404")
        page.close()


def jump(page: Any) -> None:
    """Stays within the rows that the table keeps in memory."""
    height = page.run(f"{element('#page-grid-rows > *')}.offsetHeight")
    page.call("Performance.enable", timeDomain="threadTicks")

    def spent() -> float:
        metrics = page.call("Performance.getMetrics")["metrics"]
        return next(one["value"] for one in metrics if one["name"] == "TaskDuration")

    before, wrong, places = spent(), [], range(MANY - 100, MANY - 900, -47)
    for index in places:
        page.run(f"{element('#page-grid')}.scrollTop = {index * height}, new Promise(requestAnimationFrame)")
        top, bottom = page.run(EDGES)
        if top != f"Todo {MANY - 1 - index:05}" or not bottom:
            wrong.append((index, top, bottom))
    check("the first frame after each jump has the right rows", wrong == [], wrong)
    cost = (spent() - before) * 1000 / len(places)
    check(f"a jump takes less than 50 ms of the processor ({cost:.0f} ms)", cost < 50)
