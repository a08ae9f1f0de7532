"""The JavaScript client in Chromium, against a real node of another origin."""
import functools
import http.server
import pathlib
import threading
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from harness.browser import Tab
from harness.checks import check, expect
from harness.nodes import Node

pytestmark = pytest.mark.extended

FIELDS = {"name": "string", "n": "integer", "at": "timestamp", "parent": {"type": "string", "references": "things"}}
THINGS = {
    "a": {"name": "x", "n": 1, "at": "2026-03-01"},
    "b": {"name": "x,y", "n": 2, "at": "2026-03-03", "parent": "a"},
    "c": {"name": ""},
    "d": {},
}
FOUND = {
    "id: []": "", "'id:in': []": "", "'name:in': []": "", "n: []": "", "at: []": "",
    "id: ['a', 'b']": "ab", "'id:in': ['a', 'b']": "ab", "'n:in': [1n, 2]": "ab", "'name:in': ['']": "c",
    "'name:in': ['x,y', '']": "bc", "'name:in': ['x,y'], name: 'x'": "", "name: 'x,y'": "b",
    "'id:ne': ['a', 'b']": "cd", "'id:ne': []": "abcd", "name: null": "d", "'name:ne': null": "abc",
    "'at:gt': new Date('2026-03-02')": "b", "'at:in': [new Date('2026-03-01')]": "a",
}


@pytest.fixture
def open_tab(stage: Any, tmp_path: pathlib.Path) -> Iterator[Callable[[], Any]]:
    """Opens a page in which `things` is a collection of the node."""
    (site := tmp_path / "site").mkdir()
    (site / "index.html").write_text("<!doctype html><title>Client</title>")
    files = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(site))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), files) as server, Node(tmp_path, "one") as node:
        origin = f"http://127.0.0.1:{server.server_port}"
        node.settings["node"]["http"]["cors"] = {"origins": [origin]}
        node.settings["collections"] = {"things": {"fields": FIELDS}}
        del node.settings["cluster"], node.settings["node"]["transport"]
        node.start_ready()
        for key, thing in THINGS.items():
            node.ask("PUT", f"/api/things/{key}", thing)

        def opened() -> Any:
            tab = Tab(stage.browser)
            tab.open(origin)
            tab.run(f"""import("{node.url}/client.js").then(({{ Client }}) => {{
                window.things = new Client("{node.url}").collection("things");
            }})""")
            return tab

        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        yield opened
        server.shutdown()


def test_queries_mean_what_they_look_like(open_tab: Callable[[], Any]) -> None:
    tab = open_tab()
    for query, ids in FOUND.items():
        listed = tab.run(f"things.list({{ {query} }}).then((all) => all.map((one) => one.id).join(''))")
        live = tab.run(f"""new Promise((resolve) => things.live({{ {query} }}, (list) => {{
            if (list.isLive || list.error) resolve(list.error?.message ?? [...list.records.keys()].sort().join(""));
            if (list.isLive) list.close();
        }}))""")
        check(f"{query} finds [{ids}]", listed == live == ids, (listed, live))
    check("a total of no records is 0", tab.run("things.list({ id: [], _total: ['count'] })") == [{"count": 0}])

    # The second round finds the first answers in the browser's cache.
    for name in ["first", "second"]:
        tab.run(f"things.patch('a', {{ name: '{name}' }})")
        expanded = [tab.run("things.list({ id: 'b', expand: ['parent'] })")[0],
                    tab.run("things.page({ id: 'b', limit: 1, expand: 'parent' })")["records"][0],
                    tab.run("things.get('b', { expand: 'parent' })")]
        check("list, page and get expand", [one["_expand"]["parent"]["name"] for one in expanded] == [name] * 3)
    requests = [event["request"] for event in tab.events_named("Network.requestWillBeSent")]
    preflights = [one["url"] for one in requests if one["method"] == "OPTIONS" and "/things/b?" in one["url"]]
    check("the browser keeps a preflight", len(preflights) == 1, preflights)
    tab.close()


def test_live_lists_of_many_tabs_leave_room_for_writes(open_tab: Callable[[], Any]) -> None:
    def states() -> list[str]:
        """For each list, its value if it is live, and `-` if it says why it waits."""
        return [tab.run("""lists.map(({ isLive, records, error }) =>
            isLive ? records.get("a").n : /use https/.test(error?.message) ? "-" : "?").join("")""") for tab in tabs]

    tabs = [open_tab() for _ in range(3)]
    for tab in tabs:
        tab.run("void (window.lists = [1, 2, 3].map(() => things.live({}, () => {})))")
    expect("the latest tabs have five lists", states, ["---", "11-", "111"])
    for value, tab in enumerate(tabs, 2):
        tab.run(f"things.patch('a', {{ n: {value} }})")
    expect("each tab can write", states, ["---", "44-", "444"])
    tabs[0].run("dispatchEvent(new Event('focus'))")
    expect("the tab in use catches up", states, ["444", "---", "44-"])
    tabs.pop().close()
    expect("a closed tab makes room", states, ["444", "44-"])
    tabs[0].run("lists.pop().close()")
    expect("so does a closed list", states, ["44", "444"])
    for tab in tabs:
        tab.close()
