"""The live page in Chromium shows the warnings of all members, and tells each reader when its node is cut off."""

import json
import pathlib
import signal
from typing import Any

import pytest
from harness import files
from harness.checks import MARKUP, check, expect
from harness.live_page import IDS, TELEPHONE, LivePage, glance
from harness.nodes import await_settled, run
from harness.walk import Walk, new_node

pytestmark = pytest.mark.extended

GENERAL, CLERK = "the-token-of-the-operator", "the-token-of-the-clerk"
TILES = "#page-health > li"


def announced(node: Any, name: str) -> Any:
    return next(member for member in node.info()["members"] if member["name"] == name)


def messages(info: Any) -> list[str]:
    return [warning["message"] for warning in info["warnings"]]


def test_all_pages_show_a_failed_reload_until_a_good_one(walk: Walk) -> None:
    pages, node = [walk.first, walk.second], walk.nodes[1]
    good = node.configuration.read_text()
    node.configuration.write_text("a: fault")
    node.process.send_signal(signal.SIGHUP)
    for page in pages:
        expect("the member comes first, with the node's words and its version",
               lambda page=page: (list(page.health().items())[0], announced(page.node, node.name)),
               lambda seen: seen[0][0] == node.name and seen[0][1]["warnings"] == messages(seen[1])
               and "reload" in str(seen[0][1]["warnings"]) and seen[1]["version"] in seen[0][1]["facts"])
        expect("the top bar counts the warning, and has nothing green",
               lambda page=page: page.shown("#page-warnings, .bar .good"), ["1 warning"])
    walk.first.audit("warning")
    node.configuration.write_text(good)
    node.process.send_signal(signal.SIGHUP)
    for page in pages:
        expect("all are well again", lambda page=page: page.shown("#page-tally, #page-warnings"), ["3 well"])
    walk.check_quiet()


def test_the_page_shows_the_last_backup_and_its_failure(stage: Any) -> None:
    node = new_node(stage, "office")
    disk, mount, broken = (pathlib.Path(stage.directory, name) for name in ["disk", "mount", "broken"])
    (disk / "backups").mkdir(parents=True)
    mount.symlink_to(disk)
    broken.write_text("no folder")
    node.settings["node"]["backup"] = {"directory": str(mount / "backups"), "interval": "1s"}
    with node.running():
        node.add("milk")
        page = LivePage(stage, node)
        page.expect("the page has the last backup", "#page-node dl", "Last backup just now")
        broken.replace(mount)
        page.expect("a failed backup is a warning", "#page-health [data-kind=backup]", "Backups")
        check("and nothing is green", page.shown(".bar .good, .health .good") == [])
        page.check_quiet()


def new_site(stage: Any, name: str, seeds: list[Any]) -> Any:
    tokens = pathlib.Path(stage.directory, "clerk.tokens")
    tokens.write_text(CLERK)
    node = new_node(stage, name, seeds=seeds, token=GENERAL)
    node.settings["node"]["http"]["roles"] = {"clerk": {"tokens_file": str(tokens)}}
    node.settings["collections"] = {
        "visits": {"fields": {"name": "string"}, "access": {"read": ["clerk"], "write": ["clerk"]}}}
    return node


def site(stage: Any, name: str, seeds: list[Any]) -> Any:
    return new_site(stage, name, seeds).running()


def signed_in(stage: Any, node: Any, token: str) -> LivePage:
    page = LivePage(stage, node)
    page.click("#page-token")
    page.fill("#page-token", token)
    page.press("Enter")
    page.expect("the page is live", "#page-link .good", "Live")
    return page


def test_staff_and_operator_see_that_their_node_is_cut_off(stage: Any) -> None:
    with site(stage, "office", []) as office, site(stage, "clinic", [office]) as clinic:
        await_settled([office, clinic])
        staff, operator = signed_in(stage, clinic, CLERK), signed_in(stage, clinic, GENERAL)
        office.kill()
        staff.expect("staff see the cut", "#page-banner", "This node is cut off.")
        check("and no green word", staff.shown("#page-state, .bar .good") == ["Cut off"], staff.shown(".bar .pill"))
        for name in ["Ann", "Ben"]:
            staff.click("#page-record-new")
            staff.fill("#page-field-name", name)
            staff.press("Enter")
            staff.expect("they go on working", "#page-grid-rows", name)
        count = clinic.info()["cut_off"]["unshared_writes"]
        check("the node counts these writes", count == 2, count)
        operator.expect("the operator sees that number", "#page-banner", f" {count} writes exist only here")
        expect("and that the other has failed", lambda: operator.health()["office"]["word"], "failed")
        glance(staff, "cut-off-staff")
        glance(operator, "cut-off")
        office.start_ready()
        for page in [staff, operator]:
            page.expect("the link has returned", "#page-link .good", "Live")
            check("and the banner is gone", page.text("#page-banner") == "", page.text("#page-banner"))
        office.stop()
        expect("a stopped member is not well", lambda: operator.health()["office"]["word"],
               lambda word: word in ["stopped", "down"])
        check("and still counts", operator.shown("#page-state .good, #page-state .calm") == [])
        clinic.stop()
        clinic.start_ready()
        expect("a replica that is no member has the time since it is missed", lambda: operator.health()["office"],
               lambda tile: tile["word"] == "down" and tile["facts"].startswith("missed since "))
        clinic.kill()
        staff.expect("staff see that their node has stopped", "#page-banner", "does not answer")
        check("and keep their rows", len(staff.shown(IDS)) == 2)
        staff.check_quiet("status of 401", "status of 403", "status of 503", "net::ERR_")


def test_staff_see_no_green_word_without_a_majority(stage: Any) -> None:
    with (site(stage, "office", []) as office, site(stage, "depot", [office]) as depot,
          site(stage, "desk", [office]) as desk, site(stage, "clinic", [office]) as clinic):
        await_settled([office, depot, desk, clinic])
        staff = signed_in(stage, clinic, CLERK)
        check("a healthy cluster needs no word", staff.text("#page-state") == "", staff.text("#page-state"))
        office.stop()
        depot.stop()
        staff.expect("staff see that nodes are missing", "#page-banner .calm", "Some nodes are off or out of reach.")
        check("and no green word", staff.shown("#page-state, .bar .good") == ["Partly connected"], staff.shown(".pill"))
        office.start_ready()
        staff.expect("a majority is back", "#page-link .good", "Live")


@pytest.mark.isolated("net")
def test_staff_and_operator_see_that_their_node_takes_no_writes(stage: Any) -> None:
    run("ip", "link", "set", "lo", "up")
    with site(stage, "office", []) as office:
        till = new_site(stage, "till", [office])
        with files.on_disk(till, 128), till.running():
            await_settled([office, till])
            pages = [signed_in(stage, till, token) for token in [CLERK, GENERAL]]
            filler = files.leave_free(till, 0)
            for page in pages:
                page.expect("the fault is red", "#page-link .bad", "Takes no writes")
            office.stop()
            for page in pages:
                expect("and hides no cut", lambda page=page: page.shown(".bar .bad"), ["Cut off", "Takes no writes"])
                check("each has its banner", len(page.shown("#page-banner .bad")) == 2, page.text("#page-banner"))
            pages[0].size(*TELEPHONE)
            pages[0].audit("no-writes")
            filler.unlink()
            for page in pages:
                expect("the fault ends", lambda page=page: page.shown(".bar .bad"), ["Cut off"])


def test_a_failed_read_of_the_conflicts_does_not_look_like_none(stage: Any) -> None:
    node = new_node(stage, "office", seeds=[])
    node.settings["collections"] = {"visits": {"fields": {"name": "string"}, "history": "7d"}}
    with node.running():
        page = LivePage(stage, node, blocked=["*/api/_conflicts*"])
        expect("the sidebar has a question mark", lambda: page.shown("#page-collections .badge"), ["?"])
        page.click("#page-collections a")
        page.expect("and the collection says it", "#page-conflicts-open", "Conflicts unknown")


def test_those_in_trouble_come_first_among_forty(stage: Any) -> None:
    """The answers of one real node get 39 more members."""
    well = {"addr": "10.9.0.2:7946", "status": "alive", "version": "0.8.0", "warnings": [],
            "last_seen": "2020-01-02T03:04:05.000Z"}
    others = {number: well | {"name": f"shop-{number}"} for number in range(1, 40)}
    others[37] |= {"warnings": [{"kind": "of a later release", "message": MARKUP}], "version": MARKUP}
    others[31] |= {"status": "failed"}
    others[22] |= {"status": "suspect"}
    del others[12]["warnings"], others[12]["version"]
    with new_node(stage, "office", seeds=[]).running() as node:
        page = LivePage(stage, node)
        page.run(f"""window.realFetch = fetch, window.fetch = (url, options) => realFetch(url, options).then(
            async (answer) => url.endsWith("/health/info") ? answer.json().then((info) => Response.json(
                {{ ...info, members: [...info.members, ...{json.dumps(list(others.values()))}] }})) : answer)""")
        expect("the page counts the members", lambda: page.shown("#page-tally .pill"),
               ["1 failed", "1 silent", "1 with warnings", "1 unknown", "36 well"])
        shown = page.health()
        first = [(name, one["word"]) for name, one in shown.items()][:6]
        check("the worst come first", first == [
            ("shop-31", "failed"), ("shop-22", "suspect"), ("shop-37", "1 warning"), ("shop-12", "unknown"),
            ("office", "well"), ("shop-1", "well")], first)
        check("a message is text", shown["shop-37"]["warnings"] == [MARKUP], shown["shop-37"])
        check("each has its last contact", shown["shop-31"]["facts"].endswith("d ago"), shown["shop-31"])
        bottom = f"document.querySelector('{TILES}:%s').getBoundingClientRect().bottom <= innerHeight"
        check("a desk shows all on one screen", page.run(bottom % "last-child"))
        page.size(*TELEPHONE)
        check("and a telephone those in trouble", page.run(bottom % "nth-child(4)"))
        page.audit("forty")
        page.check_quiet()
        node.kill()
        page.expect("the node does not answer", "#page-banner", "does not answer")
        check("so none is known to be well", page.shown(".health .good") == [], page.shown("#page-tally"))
