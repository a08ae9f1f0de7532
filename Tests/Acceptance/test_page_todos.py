"""The live page in Chromium: the list of todos."""
import json, subprocess

import pytest
from harness.browser import element
from harness.checks import check, expect
from harness.live_page import LivePage, row
from harness.nodes import executable
from harness.walk import new_node

pytestmark = pytest.mark.extended

MANY = 20_000


def unanswered(page):
    """The ids of the page's requests for single todos that are still on their way."""
    asked = {one["requestId"] for one in page.events_named("Network.requestWillBeSent")
             if "/by-extern-id/" in one["request"]["url"]}
    ended = page.events_named("Network.responseReceived") + page.events_named("Network.loadingFailed")
    return asked - {one["requestId"] for one in ended}


def test_writes_reach_the_page_of_another_node(walk):
    page, other = walk.first, walk.second
    page.fill("#page-new", "🛒" * 500)
    page.expect("a long text has a counter", ".length", "500 of 500 characters")
    page.add("x" * 540)
    page.expect("a text beyond the limit is told so", ".length", "At most 500 characters; this has 540.")
    check("it is not sent, and stays", page.text("#page-trouble") == "" and len(page.value("#page-new")) == 540)
    page.audit("long")
    page.add("Buy milk")
    expect("an added todo is at the top", lambda: page.todos()[0], "Buy milk")
    check("its own page does not mark it", not page.says(".todo.remote", "Buy milk"))
    expect("the field is empty again", lambda: page.value("#page-new"), "")
    page.click(row("Buy milk", "input"))
    check("a tick reaches the other page", other.wait(element(row("Buy milk", ":checked"))))
    page.edit("Buy milk", "Buy oat milk")
    page.click("#page-save")
    other.expect("an edit reaches the other page", ".todo:has(:checked)", "Buy oat milk")
    expect("the editor closes", lambda: page.shown("dialog"), [])

    expect("its own page shows the edit", lambda: page.todos()[0], "Buy oat milk")
    everything = page.todos()
    for value, wanted in [("true", everything[:1]), ("false", everything[1:]), ("", everything)]:
        page.click(f"#page-kinds [value='{value}']")
        expect(f"the kind completed={value} shows its todos", page.todos, wanted)
    page.fill("#page-filter", "PLUMBER the")
    expect("the filter leaves the todos with all words", page.todos, ["Call the plumber"])
    page.fill("#page-filter", "nothing like this")
    page.expect("an empty result is explained", "#page-empty", "No todo matches.")
    page.fill("#page-filter", "")

    page.click(row("Call the plumber", ".remove"))
    page.expect("a delete offers an undo", row("Call the plumber", ".remove"), "Undo")
    page.click(row("Call the plumber", ".remove"))
    counts = other.watch("#page-count")
    page.click(row("Buy oat milk", ".remove"))
    page.audit("deleting")
    # The undone delete was due before the other one.
    expect("a delete reaches the other page, and an undone one does not", other.todos, everything[1:])
    expect("the other page tells of the delete", counts,
           lambda texts: any(f"{page.node.name} deleted “Buy oat milk”" in text for text in texts))
    page.check_quiet("status of 404")
    other.check_quiet()


def test_a_todo_arrives_by_its_event(walk):
    """The other page cannot read lists here. So only the event can bring the todo, and no poll."""
    page, other = walk.first, walk.second
    other.call("Network.setBlockedURLs", urls=["*/todos*"])
    texts = other.watch("#page-todos")
    page.add("Passage")
    expect("a todo appears in the other page by its event, marked with its origin", texts,
           lambda texts: any(f"Passagefrom {page.node.name}" in text for text in texts))
    other.call("Network.setBlockedURLs", urls=[])
    page.node.delete("Passage")
    expect("and goes from both pages", lambda: "Passage" in page.todos() + other.todos(), False)
    page.check_quiet("status of 404")
    other.check_quiet()


def test_an_edit_replaces_no_other_one_unasked(walk):
    page, other = walk.first, walk.second
    page.edit("Call the plumber", "Call the plumber today")
    other.edit("Call the plumber", "Call the roofer")
    other.press("Enter")
    page.expect("an open edit shows another's edit", "#page-conflict",
                f"changed on {other.node.name} to: Call the roofer")
    check("the draft stays", page.value("#page-draft") == "Call the plumber today", page.value("#page-draft"))
    page.press("Enter")
    page.audit("conflict")
    check("Enter does not replace the other text", page.node.todo("Call the roofer") and page.shown("dialog"))
    page.click("#page-force")
    other.expect("the button replaces it", ".todo", "Call the plumber today")
    expect("the editor closes", lambda: page.shown("dialog"), [])

    page.edit("Call the plumber today", "Call the plumber now")
    other.node.delete("Call the plumber today")
    page.expect("an open edit shows another's delete", "#page-conflict", f"deleted on {other.node.name}")
    page.click("#page-force")
    other.expect("the button creates the todo again", ".todo", "Call the plumber now")

    deaf = LivePage(walk.stage, page.node, blocked=["*/events"])
    deaf.expect("a page without events polls", "#page-link", "Polling")
    deaf.edit("Call the plumber now", "Call nobody")
    page.node.change("Call the plumber now", todo="Call the plumber")
    deaf.press("Enter")
    deaf.expect("its save meets the edit that it has missed", "#page-conflict",
                "changed meanwhile to: Call the plumber")
    deaf.click("#page-cancel")
    expect("the other text stands", deaf.todos,
           lambda todos: "Call the plumber" in todos and "Call nobody" not in todos)
    page.node.add("Stay")
    deaf.click(row("Stay", ".remove"))
    page.node.change("Stay", todo="Stay, edited")
    deaf.expect("its delete spares an edit that it has missed", "#page-trouble", "and so was not deleted")
    page.node.delete("Stay, edited")
    deaf.check_quiet("status of 412", "status of 404")
    deaf.close()
    page.check_quiet("status of 404")
    other.check_quiet()


# Tells whether the focused control has a ring, and whether nothing covers the control.
FOCUS_IS_VISIBLE = """(() => {
    const control = document.activeElement;
    const { outlineStyle, boxShadow } = getComputedStyle(control);
    const box = control.getClientRects()[0];
    const top = document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2);
    return (outlineStyle !== "none" || boxShadow !== "none") && control.contains(top);
})()"""


def test_the_keyboard_reaches_everything(walk):
    page = LivePage(walk.stage, walk.nodes[0])
    page.expect_live()
    wanted = ["Skip to the todos", "API", *sorted(node.name for node in walk.nodes[1:]), "All", "Filter todos",
              "New todo", "Add",
              *(f"{action}: {text}" for text in page.todos() for action in ["Done", "Edit", "Delete"])]
    stops = []
    for _ in wanted:
        page.press("Tab")
        stops.append((page.focus(), page.run(FOCUS_IS_VISIBLE)))
    check("Tab reaches every control in order, and the focus is visible",
          stops == [(one, True) for one in wanted], stops)
    spoken = page.watch("#page-spoken")
    page.press("n")
    page.type("By keys")
    page.press("Enter")
    page.expect("n, a text and Enter add a todo", ".todo", "By keys")
    expect("a screen reader hears of it", spoken, lambda texts: "Added: By keys" in texts)
    page.press("Tab", "Tab", " ")
    expect("Space ticks it", lambda: page.node.todo("By keys")["completed"], True)
    page.press("Tab", "Enter")
    check("Enter opens the editor", page.focus() == "Your text", page.focus())
    page.press("Escape")
    expect("Escape returns to the todo", page.focus, "Edit: By keys")
    page.press("Enter")
    page.type(" alone")
    page.press("Enter")
    expect("Enter saves, and returns to the todo", page.focus, "Edit: By keys alone")
    page.press("ArrowDown")
    neighbour = f"Edit: {page.todos()[1]}"
    check("an arrow moves to the next todo", page.focus() == neighbour, page.focus())
    page.press("ArrowUp", "Tab", "Enter")
    expect("Enter starts a delete", page.focus, "Undo the delete: By keys alone")
    page.press("Enter")
    expect("Enter undoes it", page.focus, "Delete: By keys alone")
    expect("the page has the answers to its requests for todos", lambda: unanswered(page), set())
    page.node.delete("By keys alone")
    expect("the focus leaves a deleted todo for its neighbour", page.focus, neighbour)
    page.press("/")
    check("/ goes to the filter", page.focus() == "Filter todos", page.focus())
    page.check_quiet()
    page.close()


# The texts of the todos at the upper and lower edge of the list.
EDGES = """(() => {
    const box = document.getElementById("page-scroller").getBoundingClientRect();
    return [box.top + 4, box.bottom - 4].map((y) => (
        document.elementFromPoint(box.left + 30, y)?.closest(".todo")?.querySelector(".text").textContent ?? null));
})()"""


def test_a_long_list_scrolls_fast(stage):
    with new_node(stage, "crowded").running() as node:
        lines = "".join(json.dumps({"extern_id": str(n), "todo": f"Todo {n:05}"}) + "\n" for n in range(MANY))
        subprocess.run([executable(), "import", "--url", node.url], input=lines.encode(),
                       capture_output=True, check=True)
        page = LivePage(stage, node)
        page.expect_live()
        scroller = element("#page-scroller")
        loaded = lambda: int(page.text("#page-count").split()[0].replace(",", ""))
        expect("the page starts with one page of todos", loaded, 100)
        page.click("#page-older")
        expect("the button loads the next page", loaded, 1100)
        wheel = dict(type="mouseWheel", deltaX=0, deltaY=1_000_000, **page.middle("#page-scroller"))
        expect("the wheel reaches the oldest todo",
               lambda: (page.call("Input.dispatchMouseEvent", **wheel), page.run(EDGES)[1])[1], "Todo 00000")
        page.expect("the page has all todos", "#page-count", f"{MANY:,} todos")
        check("only the rows near the viewport are elements", len(page.todos()) < 40, len(page.todos()))

        height = page.run(f"{element('.todo')}.offsetHeight")
        page.call("Performance.enable", timeDomain="threadTicks")
        spent = lambda: next(
            one["value"] for one in page.call("Performance.getMetrics")["metrics"] if one["name"] == "TaskDuration")
        before, wrong, places = spent(), [], range(MANY - 100, 0, -997)
        for index in places:
            page.run(f"{scroller}.scrollTop = {index * height}, new Promise(requestAnimationFrame)")
            top, bottom = page.run(EDGES)
            if top != f"Todo {MANY - 1 - index:05}" or not bottom:
                wrong.append((index, top, bottom))
        check("the first frame after each jump has the right rows", wrong == [], wrong)
        cost = (spent() - before) * 1000 / len(places)
        check(f"a jump takes less than 50 ms of the processor ({cost:.0f} ms)", cost < 50)

        edges = page.run(EDGES)
        node.add("The newest")
        page.expect("a new todo is counted", "#page-count", f"{MANY + 1:,} todos")
        check("and does not move the rows", page.run(EDGES) == edges, (edges, page.run(EDGES)))
        stage.picture(page, "many")
        page.click("#page-newest")
        expect("a button returns to it", lambda: page.run(EDGES)[0], "The newest")
        page.fill("#page-filter", "00007")
        expect("the filter searches all pages", lambda: (page.todos(), page.text("#page-count")),
               (["Todo 00007"], "1 match"))
        page.check_quiet()
        page.close()
