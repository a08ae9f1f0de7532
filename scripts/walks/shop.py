"""The example Examples/shop: its script, and clicks on its page between the script's steps."""
import json
import os
import subprocess
from typing import Any

from .browser import PATIENCE_SECONDS, Tab
from .checks import MARKUP, check, check_looks, expect
from .live_page import DESK
from .nodes import ROOT, Client, executable, free_port

SCREENS = ["till-1", "till-2", "kitchen"]


def free_ports(count: int) -> int:
    """The first of `count` free ports in a row."""
    ports: list[int] = []
    while len(ports) < count or ports[-1] - ports[-count] != count - 1:
        ports.append(free_port())
    return ports[-count]


def until_prompt(script: subprocess.Popen[str]) -> str:
    """What the script prints until it waits. The script has deadlines of its own."""
    text = ""
    for line in script.stdout or []:
        if line.startswith("Press Enter"):
            return text
        text += line
    raise SystemExit(f"the shop's script has ended:\n{text}")


def next_step(script: subprocess.Popen[str]) -> str:
    print(file=script.stdin, flush=True)
    return until_prompt(script)


def shop(walk: Any) -> None:
    port = free_ports(10)
    command = [str(ROOT / "Examples/shop/run"), "--port", str(port)]
    environment = os.environ | {"AUTO_CLUSTER_SYNC": executable()}
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment) as script:
        try:
            until_prompt(script)
            trade(walk, script, port)
            print(file=script.stdin, flush=True)
            check("the script ends well", script.wait(PATIENCE_SECONDS) == 0)
        finally:
            script.terminate()


def trade(walk: Any, script: subprocess.Popen[str], port: int) -> None:
    page = Tab(walk.stage.browser)
    page.size(*DESK)
    page.open(f"http://127.0.0.1:{port}/")

    def texts(selector: str) -> Any:
        return page.run(f"[...document.querySelectorAll({json.dumps(selector)})].map(one => one.textContent)")

    def cakes() -> Any:
        return texts(".stock li:has([value=cake]) b")

    def sell(till: str, *products: str) -> None:
        for product in products:
            page.click(f"#{till} [value={product}]")
        page.click(f"#{till} .sell")

    expect("three screens show the stock", cakes, ["3 left"] * 3)
    page.run("""window.realFetch = fetch, window.fetch = (url, options) => realFetch(url, options).then((answer) =>
        url.endsWith("_batch") ? (window.fetch = realFetch, Promise.reject(new TypeError())) : answer)""")
    sell("till-2", "tea", "tea")
    expect("a lost answer is named", lambda: page.text("#till-2 .fault"), "Not confirmed. Try again.")
    page.click("#till-2 .sell")
    expect("a second attempt sells nothing twice", lambda: texts("#till-2 :is(.fault, .stock li:has([value=tea]) b)"),
           ["", "18 left"])
    expect("an order reaches the kitchen", lambda: texts(".queue span"), ["till-2: 2 Tea"])
    page.click("#kitchen .queue button")
    expect("a served order leaves its queue", lambda: texts("#kitchen .queue li"), [])
    expect("and all screens know", lambda: texts(".orders span:last-child"), ["served"] * 3)

    next_step(script)
    sell("till-1", "cake", "coffee")
    sell("till-2", "cake")
    page.click("#till-2 [value=cake]")
    page.click("#till-2 [value=cake]")
    expect("in the cut, both tills sell, and each side counts its own sales", cakes, ["2 left"] * 3)
    next_step(script)
    expect("the script sells too", cakes, ["0 left"] * 3)
    page.click("#till-2 .sell")
    expect("a sale beyond the stock is refused", lambda: page.text("#till-2 .fault"), "Refused: not enough in stock.")
    page.forget_log()
    page.click("#till-2 .clear")
    page.click("#kitchen .stock [value=cake]")
    expect("a delivery reaches one side", cakes, ["10 left", "0 left", "10 left"])
    walk.stage.picture(page, "shop-cut")

    report = next_step(script)
    check("the script reports equal nodes", report.count("orders: 5   stock: cake 7, coffee 18, tea 16") == 3, report)
    expect("after the cut, all screens have the same stock", lambda: texts(".stock b"),
           ["7 left", "18 left", "16 left"] * 3)
    expect("and the same orders", lambda: [texts(f"#{name} .orders li") for name in SCREENS],
           lambda lists: len(lists[0]) == 5 and lists == [lists[0]] * 3)
    expect("and the same takings", lambda: texts(".takings"), ["Orders: 5, takings: 40.00"] * 3)
    expect("the kitchen has the orders of both sides", lambda: len(texts("#kitchen .queue li")), 4)
    check("the script reports the conflict", "the price of tea is 290, but till-1 had set 270" in report, report)
    expect("all screens show it", lambda: texts(".conflicts span"), ["Tea costs 2.90, but till-1 had set 2.70."] * 3)
    walk.stage.picture(page, "shop-healed")
    check_looks(page, "shop")
    page.click("#kitchen .take")
    expect("one screen takes the lost price for all",
           lambda: texts(".conflicts li, .stock li:has([value=tea]) span"), ["Tea 2.70"] * 3)

    Client(f"http://127.0.0.1:{port + 1}", "till-1").ask("PATCH", "/api/products/tea", {"name": MARKUP[:30]})
    expect("markup stays text", lambda: sum(MARKUP[:30] in text for text in texts(".stock span")), 3)
    faults = page.events_named("Runtime.exceptionThrown") + page.events_named("Log.entryAdded")
    check("no script failed, and the console is empty", faults == [], faults)
    page.close()
