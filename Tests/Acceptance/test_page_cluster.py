"""The live page in Chromium: loading, the members, a kill, and a node with a token."""
import contextlib, datetime, re, sqlite3
from typing import Any

import pytest
from harness.browser import PATIENCE_SECONDS
from harness.checks import check, expect
from harness.live_page import DESK, TELEPHONE, LivePage, expect_agreement
from harness.nodes import ROOT, Endpoint
from harness.ports import free_port
from harness.walk import new_node

pytestmark = pytest.mark.extended

TOKEN = "a-token-for-the-walk"
WARNINGS = "#page-health [data-kind]"


def test_the_page_is_one_file_and_reaches_no_other_host(walk):
    node = walk.nodes[0]
    page = LivePage(walk.stage, node, blocked=["*/health/*", "*/api", "*/events"])
    check("the first answer alone shows the members", set(page.members()) == {one.name for one in walk.nodes},
          page.members())
    check("and the plots", len(page.shown("figure")) == 3, page.shown("figure"))
    files = [event["request"]["url"] for event in page.events_named("Network.requestWillBeSent")
             if event["type"] != "Fetch" and not event["request"]["url"].startswith("data:")]
    check("the page is one file", files == [node.url + "/"], files)
    page.check_quiet()

    policies = [re.sub("sha256-[^']+", "", node.exchange("GET", path)[1]["Content-Security-Policy"])
                for path in ["/", "/docs"]]
    check("the policy is that of /docs", policies[0] == policies[1] and "default-src 'none'" in policies[0], policies)
    page.run(f"""
        window.refused = [];
        addEventListener("securitypolicyviolation", (event) => refused.push(event.effectiveDirective));
        fetch("{walk.nodes[1].url}/health/live").catch(() => {{}});
        new Image().src = "{walk.nodes[1].url}/picture";
        try {{ document.body.innerHTML = "<b>"; }} catch {{}}""")
    expect("the browser refuses other hosts and markup from scripts", lambda: sorted(page.run("refused")),
           ["connect-src", "img-src", "require-trusted-types-for"])
    page.close()


def test_the_page_shows_each_member(walk):
    page, nodes = walk.first, walk.nodes
    page.expect("the page names its node", "h1", nodes[0].name)
    page.expect("and the transport, the todos and the backups", "#page-node dl",
                "Transport udp Todos 3 Last backup no schedule")
    page.expect("and counts the members", "#page-state .good", "3 of 3 nodes")
    expect_agreement(page, nodes)
    shown = [page.members()[node.name] for node in nodes]
    check("each member has its address", [one["address"] for one in shown] == [node.address for node in nodes], shown)
    check("the others link to their pages",
          [one["link"] for one in shown] == [None] + [node.url + "/" for node in nodes[1:]], shown)
    expect("the others have round trip, lag and clock offset",
           lambda: [figure for node in nodes[1:] for figure in page.members()[node.name]["figures"]],
           lambda figures: all(re.fullmatch(r"[-+]?[\d.]+\sm?s", figure) for figure in figures))
    expect("all are well", lambda: page.shown("#page-tally, #page-warnings"), ["3 well"])
    page.run("""window.realFetch = fetch, window.fetch = (url, options) => realFetch(url, options).then(async (one) =>
        url.endsWith("/health/info") ? new Response((await one.text()).replaceAll('"alive"', '"suspect"')) : one)""")
    expect("a suspect keeps its link", lambda: [page.members()[nodes[1].name][cell] for cell in ["state", "link"]],
           ["suspect", nodes[1].url + "/"])
    page.run("window.fetch = realFetch")
    expect_agreement(page, nodes)
    page.size(*TELEPHONE)
    check("a telephone shows all members without scrolling",
          page.run("document.querySelector('#page-health > :last-child').getBoundingClientRect().bottom < innerHeight"))
    page.size(*DESK)
    walk.check_quiet()


def test_the_plots_show_requests_and_changes(walk):
    walk.first.node.add("Buy milk")
    for page, title in [(walk.first, "Requests"), (walk.first, "Changes here"), (walk.second, "From others")]:
        expect(f"the plot “{title}” of {page.node.name} has a peak and a curve", lambda: page.run(f"""(() => {{
            const plot = [...document.querySelectorAll("figure")].find(one => one.textContent.startsWith("{title}"));
            const peak = parseFloat(plot.lastChild.textContent.replace("peak ", "")) || 0;
            return [peak, plot.querySelector(".area")?.getBBox().height];
        }})()"""), all)
    walk.first.audit("cluster")
    walk.check_quiet()


def is_recent(text, words, since):
    """Whether `text` is `words` and a time of day between `since` and now."""
    seconds = range(-1, int((datetime.datetime.now() - since).total_seconds()) + 2)
    return any(text == f"{words} {since + datetime.timedelta(seconds=second):%H:%M:%S}" for second in seconds)


def test_a_member_that_differs_stands_out(walk):
    """A node leaves a spoilt row as it is. So its fingerprint differs until the walk repairs the row."""
    page, odd = walk.first, walk.second.node
    expect("no tombstone is left", lambda: {
        node.ask("GET", "/health/info")["collection"]["tombstones"] for node in walk.nodes}, {0})
    expect_agreement(page, walk.nodes)
    start = datetime.datetime.now()

    def run(statement):
        with contextlib.closing(sqlite3.connect(odd.database, timeout=PATIENCE_SECONDS)) as database, database:
            database.execute(f"{statement} WHERE todo = 'Call the plumber'")

    run("UPDATE todos SET created_at = 'x' || created_at")
    walk.second.expect("a spoilt row is held back", WARNINGS, "holds back 1 row: another program")
    page.expect("another node sees the difference", "#page-verdict", "1 member differs")
    shown = page.members()
    check("only that member stands out", [name for name in shown if shown[name]["standsOut"]] == [odd.name], shown)
    check("it has another emblem", shown[odd.name]["emblem"] != shown[page.node.name]["emblem"], shown)
    check("the page tells since when", is_recent(shown[odd.name]["remark"], "differs since", start), shown)
    walk.second.expect("the node with the spoilt row lags", WARNINGS, f"Changes of {page.node.name} are missing")
    page.audit("differing")
    run("UPDATE todos SET created_at = substr(created_at, 2)")
    expect("the repair frees the row", lambda: walk.second.shown("#page-tally, #page-warnings"), ["3 well"])
    expect_agreement(page, walk.nodes)
    walk.check_quiet()


def test_the_pages_show_a_kill_and_catch_up_after_the_restart(walk):
    for page in [walk.first, walk.second]:
        expect_agreement(page, walk.nodes)
    walk.second.click("#page-todos")
    expect("the second page shows the todos", lambda: len(walk.second.todos()), 3)
    kill(walk)
    recovery(walk)


def kill(walk):
    watcher, orphan, (survivor, victim, _) = walk.first, walk.second, walk.nodes
    known = orphan.todos()
    victim.kill()
    killed = datetime.datetime.now()
    orphan.expect("the page of a killed node says so", "#page-banner", f"{victim.name} does not answer.")
    check("its title says so too", orphan.run("document.title").startswith("No answer"), orphan.run("document.title"))
    check("it keeps the todos", orphan.todos() == known, orphan.todos())
    check("it links to the other nodes", orphan.says("#page-banner a", survivor.name), orphan.shown("#page-banner"))
    orphan.add("Typed at a dead node")
    orphan.expect("a write is not confirmed", "#page-record-fault", "did not answer")
    check("its text stays in the form", orphan.value("#page-field-todo") == "Typed at a dead node")
    check("the page keeps the last state of the cluster", orphan.text("#page-verdict") == "Last known state")
    orphan.audit("away")

    survivor.add("Missed by the dead node")
    survivor.delete("Water the plants")
    expect("another page shows the member as failed", lambda: watcher.members()[victim.name]["state"], "failed")
    watcher.expect("the verdict says so", "#page-verdict", "1 member failed")
    expect("it tells when it last heard the member", lambda: watcher.members()[victim.name]["remark"],
           lambda remark: is_recent(remark, "last heard", since=killed - datetime.timedelta(seconds=10)))
    watcher.expect("the member holds up the deleted todo", WARNINGS, f"tombstones waits for {victim.name}")
    watcher.audit("failed")


def recovery(walk):
    watcher, orphan = walk.first, walk.second
    orphan.node.start_ready()
    orphan.expect_live()
    expect("the page has caught up without a reload", orphan.todos,
           lambda todos: "Missed by the dead node" in todos and "Water the plants" not in todos)
    expect("its banner is gone", lambda: orphan.text("#page-banner"), "")
    orphan.click("#page-record-form .primary")
    expect("a second save adds the todo", lambda: watcher.node.todo("Typed at a dead node"), bool)
    expect("and closes the form", lambda: orphan.shown("dialog"), [])
    orphan.click("#page-cluster")
    for page in [watcher, orphan]:
        expect_agreement(page, walk.nodes)
    expect("all are well again", lambda: watcher.shown("#page-tally, #page-warnings"), ["3 well"])
    watcher.check_quiet()
    orphan.check_quiet("net::ERR_", "status of 503")


def test_an_event_source_outlasts_a_slow_restart(stage: Any) -> None:
    """The node comes back with an empty database, and is not ready while it waits for a seed."""
    with new_node(stage, "restarted", seeds=[]).running() as node:
        page = LivePage(stage, node)
        page.expect("a node without todos has no fingerprint to show", "#page-members code", "empty")
        page.audit("empty")
        page.run("""window.names = [], window.source = new EventSource("/events"),
            ["ready", "reset", "created"].forEach((name) => source.addEventListener(name, () => names.push(name)))""")
        expect("an EventSource connects", lambda: page.run("names"), ["ready"])
        node.kill()
        node.settings["node"]["database"]["path"] += ".new"
        node.settings["cluster"] = {"seeds": [f"127.0.0.1:{free_port()}"], "join_timeout": 2.5}
        node.start_ready()
        expect("it outlasts a slow restart, and learns of the gap", lambda: page.run("names"), ["ready", "reset"])
        node.add("After the restart")
        expect("it gets events again", lambda: page.run("names.at(-1)"), "created")
        page.close()


def test_only_the_token_opens_a_locked_page(stage):
    with new_node(stage, "guarded", token=TOKEN).running() as node:
        node.add("A secret")
        page = LivePage(stage, node)
        source = page.run("document.documentElement.outerHTML")
        check("a locked page has no data", "A secret" not in source and "guarded" not in source)
        _, headers, content = Endpoint(node.port, node.name).exchange("GET", "/client.js")
        served = (headers.get_content_type(), headers["Access-Control-Allow-Origin"], content)
        client = (ROOT / "Sources/Web/client/client.js").read_bytes()
        check("any page may import the client without a token", served == ("text/javascript", "*", client), served[:2])
        check("it asks for the token", page.focus() == "Bearer token", page.focus())
        page.type("a-wrong-token-of-some-length")
        page.press("Enter")
        page.expect("a wrong token is refused", "#page-refusal", "does not accept this token")
        page.audit("locked")
        page.fill("#page-token", TOKEN)
        page.press("Enter")
        page.expect_live()
        page.click("#page-todos")
        page.add("Another secret")
        expect("the token opens reads, writes and events", page.todos, ["Another secret", "A secret"])
        kept = page.run("""JSON.stringify([location.href, document.cookie, localStorage,
            document.documentElement.outerHTML, document.getElementById("page-token").value])""")
        check("the token is only in the storage of the tab", TOKEN not in kept)
        page.reload()
        expect("a reload keeps it", page.todos, ["Another secret", "A secret"])
        page.click("#page-cluster")
        page.expect("a node without a cluster says so", "#page-verdict", "This node is alone")
        page.check_quiet("status of 401")
        page.close()
