"""The examples of docs/javascript.md, as they are written."""

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess

import pytest
from harness.browser import Tab
from harness.checks import MARKUP, Stage, expect
from harness.nodes import ROOT, TETHERED, Endpoint, eventually, run
from test_run import Checkout, listeners

pytestmark = pytest.mark.extended

# What the short examples take from earlier ones, or from the reader's program.
SURROUNDINGS: str = """
type Records = import("./client.mjs").Collection<Record<string, any>>;
declare const client: import("./client.mjs").Client, Client: typeof import("./client.mjs").Client;
declare const products: Records, albums: Records, cards: Records, urls: string[], cart: string[];
declare function draw(records: Map<string, object>, isLive: boolean, error?: Error): void;
"""
TYPED: str = """
const product = await client.collection<{ price: number }>("products").get("chai");
new Date(product.created_at);
// @ts-expect-error
product.prize;
"""


def blocks(language: str) -> list[str]:
    page = (ROOT / "docs/javascript.md").read_text()
    found = re.findall(rf"^```{language}\n(.*?)^```", page, re.MULTILINE | re.DOTALL)
    assert found, f"the manual has no block of {language}"
    return found


def test_the_examples_pass_the_strict_check_of_typescript(tmp_path: pathlib.Path) -> None:
    shutil.copy(ROOT / "Sources/Web/client/client.js", tmp_path / "client.mjs")
    (tmp_path / "surroundings.ts").write_text(SURROUNDINGS)
    scripts = [re.split(r"</?script.*>", page)[1] for page in blocks("html")]
    for number, text in enumerate([*scripts, *blocks("js"), TYPED]):
        local = text.replace("http://localhost:8080/client.js", "./client.mjs")
        (tmp_path / f"example-{number}.ts").write_text(local + "export {};\n")
    options = "--allowJs --strict --noEmit --skipLibCheck --target es2022 --module es2022 --moduleResolution node"
    assert run("tsc", *options.split(), "--typeRoots", "none", *tmp_path.glob("*.ts"), statuses=(0, 2)) == ""


@pytest.mark.isolated("net")
def test_the_first_screen_outlasts_a_kill_and_shows_a_changed_name(tmp_path: pathlib.Path) -> None:
    checkout = Checkout(tmp_path, "udp")
    reloading, serving = blocks("sh")
    *preparing, serve = serving.splitlines()
    with checkout.running(), contextlib.ExitStack() as stack:
        with (tmp_path / "run/collections.yaml").open("a") as file:
            file.write(blocks("yaml")[0])
        checkout.type(reloading)
        checkout.await_each_node("Reloaded")
        (tmp_path / "run/site/index.html").write_text(blocks("html")[0])
        url = checkout.type("\n".join(preparing)).split()[-1]
        server = stack.enter_context(subprocess.Popen([*TETHERED, *shlex.split(serve)], cwd=tmp_path))
        stack.callback(server.kill)
        eventually("the page is served", lambda: ":8000 " in listeners())
        tab = Tab(stack.enter_context(Stage(None)).browser)
        tab.open(url)
        other = checkout.type(preparing[0].replace("--sub ann", "--sub google-7") + '\necho "$token"').strip()
        use_the_screen(tab, Endpoint(8082, "Ann", url.split("#")[1]), Endpoint(8082, "Ben", other))


def use_the_screen(tab: Tab, ann: Endpoint, ben: Endpoint) -> None:
    def shows(claim: str, *posts: str) -> None:
        expect(claim, lambda: tab.run("[...document.querySelectorAll('output, li')].map((one) => one.textContent)"),
               ["", *posts])

    def post(text: str) -> None:
        tab.fill("form input", text)
        tab.press("Enter")

    post("I google tea")
    shows("a post has its author's name", "Ann: I google tea")
    ben.ask("POST", "/api/posts", {"text": MARKUP})
    shows("a post of another node comes first", f"google-7: {MARKUP}", "Ann: I google tea")
    ben.ask("POST", "/api/profiles", {"name": "Ben"})
    shows("a new profile shows", f"Ben: {MARKUP}", "Ann: I google tea")
    tab.fill("[type=search]", "google")
    shows("a search reads only the texts", "Ann: I google tea")

    eventually("the last node has Ann's records", lambda: ann.ask("GET", "/api/posts?author=ann")
               and ann.ask("GET", "/api/profiles?user=ann"))
    # The namespace has only this test's processes.
    [pid] = re.findall(r"pid=(\d+)", run("ss", "--listening", "--tcp", "--processes", "sport = 8080"))
    os.kill(int(pid), signal.SIGKILL)
    [profile] = ann.ask("GET", "/api/profiles?user=ann")
    ann.ask("PATCH", f"/api/profiles/{profile['id']}", {"name": "Anna"})
    shows("a changed name shows after the kill", "Anna: I google tea")
    post("Still here")
    tab.fill("[type=search]", "")
    shows("the page still writes", "Anna: Still here", f"Ben: {MARKUP}", "Anna: I google tea")
    eventually("an idle list gets 304 from another origin", lambda: any(
        event["response"]["status"] == 304 for event in tab.events_named("Network.responseReceived")))
    assert tab.events_named("Runtime.exceptionThrown") == []
