"""The example Examples/shop: its script, and clicks on its page between the script's steps."""
import functools
import json
import os
import pathlib
import re
import subprocess
from typing import Any

import pytest
from harness.browser import PATIENCE_SECONDS, Tab, element
from harness.checks import MARKUP, check, check_looks, check_names, expect
from harness.live_page import DESK
from harness.nodes import ROOT, Endpoint, executable, keep_logs
from harness.ports import free_port

pytestmark = pytest.mark.extended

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
    pytest.fail(f"the shop's script has ended:\n{text}")


def next_step(script: subprocess.Popen[str]) -> str:
    print(file=script.stdin, flush=True)
    return until_prompt(script)


def test_the_shop_trades_through_a_cut_and_a_kill(stage: Any) -> None:
    port = free_ports(10)
    command = [str(ROOT / "Examples/shop/run"), "--port", str(port)]
    environment = os.environ | {"AUTO_CLUSTER_SYNC": executable(), "TMPDIR": stage.directory}
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment) as script:
        try:
            until_prompt(script)
            check_configuration(next(pathlib.Path(stage.directory).glob("shop-*/kitchen.yaml")))
            page = Tab(stage.browser)
            page.size(*DESK)
            page.open(f"http://127.0.0.1:{port}/")
            trade(stage, page, script, port)
            household(page, port)
            ratings(page, port)
            contact(stage, page, port)
            customers(stage, page, script, port)
            page.close()
            print(file=script.stdin, flush=True)
            check("the script ends well", script.wait(PATIENCE_SECONDS) == 0)
        finally:
            keep_logs(*pathlib.Path(stage.directory).glob("*/*.log"))
            script.terminate()


def check_configuration(path: pathlib.Path) -> None:
    result = subprocess.run([executable(), "check-config", str(path)], capture_output=True, text=True)
    output = result.stdout + result.stderr
    check("check-config has no warning", result.returncode == 0 and "warn" not in output.lower(), output)


def lose_answers(page: Any, path: str, count: int) -> None:
    """The next POSTs to this path arrive, but their answers do not. The client's probes pass."""
    page.run(f"""window.realFetch = fetch, window.losses = {count}, window.fetch = async (url, options) => {{
        const answer = await realFetch(url, options);
        if (options.method !== "POST" || !url.endsWith("{path}")) return answer;
        if (--losses === 0) window.fetch = realFetch;
        throw new TypeError();
    }}""")


def texts_of(page: Any, selector: str) -> Any:
    return page.run(f"[...document.querySelectorAll({json.dumps(selector)})].map(one => one.textContent)")


def choose(page: Any, selector: str, value: str) -> None:
    page.middle(selector)
    page.run(f"Object.assign({element(selector)}, {{ value: '{value}' }}).dispatchEvent(new Event('change'))")


def log_in(page: Any, name: str) -> None:
    choose(page, "#customer header select", name)
    expect(f"the lists of {name} are live", lambda: page.text("#customer .link"), "on till-1")


def client_of(user: str, port: int) -> Endpoint:
    """A client of the kitchen's node, with a token from the shop's files."""
    status, token = Endpoint(port, "shop").request("GET", f"/tokens/{user}")
    check(f"the shop has a token for {user}", status == 200, status)
    return Endpoint(port + 3, "kitchen", token.decode())


def status_of(client: Endpoint, method: str, path: str, body: object = None) -> int:
    return client.request(method, path, body)[0]


def trade(stage: Any, page: Any, script: subprocess.Popen[str], port: int) -> None:
    texts = functools.partial(texts_of, page)

    def cakes() -> Any:
        return texts(".stock li:has([value=cake]) b")

    def sell(till: str, *products: str) -> None:
        for product in products:
            page.click(f"#{till} [value={product}]")
        page.click(f"#{till} .sell")

    expect("three screens show the stock", cakes, ["3 left"] * 3)
    lose_answers(page, "/api/_batch", 3)
    sell("till-2", "tea", "tea")
    expect("a lost answer is named", lambda: page.text("#till-2 .fault"), "Not confirmed. Try again.")
    page.click("#till-2 .sell")
    expect("a second attempt sells nothing twice", lambda: texts("#till-2 :is(.fault, .stock li:has([value=tea]) b)"),
           ["", "18 left"])
    expect("a sale reaches the kitchen", lambda: texts(".queue span"), ["till-2: 2 Tea"])
    page.click("#kitchen .queue button")
    expect("a served sale leaves its queue", lambda: texts("#kitchen .queue li"), [])
    expect("and all screens know", lambda: texts(".sales span:last-child"), ["served"] * 3)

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
    page.click("#till-2 .clear")
    page.click("#kitchen .stock [value=cake]")
    expect("a delivery reaches one side", cakes, ["10 left", "0 left", "10 left"])
    anna = client_of("anna", port)
    statuses = [status_of(side, "POST", "/api/ratings", {"product": "tea", "stars": 2})
                for side in [anna, Endpoint(port + 2, "till-2", anna.token)]]
    check("both sides take a rating of the same customer", statuses == [201, 201], statuses)
    stage.picture(page, "shop-cut")

    report = next_step(script)
    check("the script reports equal nodes", report.count("sales: 5   stock: cake 7, coffee 18, tea 16") == 3, report)
    expect("after the cut, all screens have the same stock", lambda: texts(".stock b"),
           ["7 left", "18 left", "16 left"] * 3)
    expect("and the same sales", lambda: [texts(f"#{name} .sales li") for name in SCREENS],
           lambda lists: len(lists[0]) == 5 and lists == [lists[0]] * 3)
    expect("and the same revenue", lambda: texts(".revenue"), ["Sales today: 5, revenue: 40.00"] * 3)
    expect("the kitchen has the sales of both sides", lambda: len(texts("#kitchen .queue li")), 4)
    check("the script reports the conflict", "the price of tea is 290, but till-1 had set 270" in report, report)
    expect("all screens show it", lambda: texts(".conflicts span"), ["Tea costs 2.90, but till-1 had set 2.70."] * 3)
    stage.picture(page, "shop-healed")
    check_looks(page, "shop")
    page.click("#kitchen .take")
    expect("one screen takes the lost price for all",
           lambda: texts(".conflicts li, .stock li:has([value=tea]) span"), ["Tea 2.70"] * 3)

    client_of("staff", port).ask("PATCH", "/api/products/cake", {"name": MARKUP[:30]})
    expect("markup stays text", lambda: sum(MARKUP[:30] in text for text in texts("li span")), lambda count: count >= 4)
    check("no script failed", page.events_named("Runtime.exceptionThrown") == [])
    logged = [event["entry"]["text"] for event in page.events_named("Log.entryAdded")]
    check("the console has only the refused sale", len(logged) == 1 and "status of 422" in logged[0], logged)


def household(page: Any, port: int) -> None:
    def wishes() -> Any:
        return texts_of(page, ".wishes span")

    page.fill(".wish input", "Milk")
    page.press("Enter")
    expect("a customer adds to her list", wishes, ["Milk (anna)"])
    ben, cleo = client_of("ben", port), client_of("cleo", port)
    expect("her household has it on another node", lambda: len(cleo.ask("GET", "/api/wishes")), 1)
    cleo.ask("POST", "/api/wishes", {"text": "Jam"})
    expect("the list is live", wishes, ["Milk (anna)", "Jam (cleo)"])
    log_in(page, "ben")
    status = status_of(ben, "POST", "/api/wishes", {"household": "Elm Street", "text": "Beer"})
    check("another household neither reads nor writes it", (wishes(), status) == ([], 403), (wishes(), status))
    log_in(page, "cleo")
    page.click(".wishes button")
    expect("a member removes the item of another", wishes, ["Jam (cleo)"])


def ratings(page: Any, port: int) -> None:
    tea = ".offers li:has([value=tea])"
    expect("the two ratings of the cut are one", lambda: page.text(f"{tea} small"), "★ 2.0 (1)")
    choose(page, f"{tea} select", "5")
    expect("another customer adds a vote", lambda: page.text(f"{tea} small"), "★ 3.5 (2)")
    log_in(page, "anna")
    expect("a customer sees her own rating", lambda: page.run(f"{element(tea + ' select')}.value"), "2")
    choose(page, f"{tea} select", "4")
    expect("her next rating replaces it", lambda: page.text(f"{tea} small"), "★ 4.5 (2)")
    expect("the kitchen has the products' names", lambda: texts_of(page, "#kitchen .ratings li"),
           ["cleo: Tea★★★★★", "anna: Tea★★★★"])
    check("no other customer sees who voted", client_of("ben", port).ask("GET", "/api/ratings") == [])


def contact(stage: Any, page: Any, port: int) -> None:
    def send(text: str) -> None:
        page.fill("#contact input", "dora@example.com")
        page.fill("#contact textarea", text)
        page.click("#contact button")

    lose_answers(page, "/api/messages", 3)
    send("Open on Sunday?")
    expect("a lost answer is named", lambda: page.text("#contact .fault"), "Not confirmed. Try again.")
    page.click("#contact button")
    expect("a second click succeeds", lambda: page.text(".thanks"), "Thank you. We have your message.")
    expect("the kitchen has it once", lambda: texts_of(page, ".messages span"), ["dora@example.com: Open on Sunday?"])
    visitor = Endpoint(port + 1, "till-1")
    path = "/api/messages/" + client_of("staff", port).ask("GET", "/api/messages")[0]["id"]
    statuses = [status_of(visitor, "GET", path), status_of(visitor, "PATCH", path, {"text": "No"}),
                status_of(visitor, "DELETE", path), status_of(visitor, "GET", "/todos")]
    check("a visitor can do nothing else", statuses == [401] * 4, statuses)
    for _ in range(5):
        status_of(visitor, "POST", "/api/messages", {"email": "dora@example.com", "text": "Hello?"})
    send("Anyone there?")
    expect("a message beyond the limit has to wait", lambda: page.text("#contact .fault"),
           lambda text: re.fullmatch(r"Refused: too many at once, try again in \d+ s\.", text))
    check_names(page, "shop")
    stage.picture(page, "shop-contact")


def customers(stage: Any, page: Any, script: subprocess.Popen[str], port: int) -> None:
    texts = functools.partial(texts_of, page)

    def orders() -> Any:
        return page.run("""[...document.querySelectorAll(".orders span")]
            .flatMap(one => [...one.childNodes].map(part => part.textContent))""")

    page.fill("#customer input", "CREME cafe")
    expect("a search ignores case and accents", lambda: texts(".offers span"), ["Café crème 3.00"])
    lose_answers(page, "/api/orders", 1)
    page.click(".offers [value=coffee]")
    expect("the client repeats an order whose answer is lost", lambda: [
        event["response"]["status"] for event in page.events_named("Network.responseReceived")
        if event["type"] == "Fetch" and event["response"]["url"].endswith("/api/orders")], [201, 201])
    expect("a customer sees her order, once", orders, ["coffee", "waiting"])
    check("without an error", page.text("#customer .fault") == "", page.text("#customer .fault"))
    page.fill("#customer input", "")
    log_in(page, "ben")
    page.click(".offers [value=tea]")
    expect("the kitchen sees all orders", lambda: texts(".waiting span"), ["anna: 1 Café crème", "ben: 1 Tea"])
    expect("another customer sees only his", orders, ["tea", "waiting"])
    page.click(".waiting button")
    expect("an accepted order counts", lambda: texts(".revenue"), ["Sales today: 6, revenue: 43.00"] * 3)
    ben, hers = client_of("ben", port), client_of("staff", port).ask("GET", "/api/orders?customer=anna")[0]["id"]
    statuses = [status_of(ben, "GET", f"/api/orders/{hers}"), status_of(ben, "GET", f"/api/sales/{hers}"),
                status_of(ben, "PATCH", f"/api/orders/{hers}", {"to_go": True}),
                status_of(ben, "PATCH", "/api/products/tea", {"price": 1})]
    check("the node keeps him from her records, and from the prices", statuses == [404, 404, 404, 403], statuses)

    log_in(page, "anna")
    expect("her order is accepted", orders, ["coffee", "accepted, 3.00"])
    anna = client_of("anna", port)
    statuses = [status_of(anna, "PATCH", f"/api/orders/{hers}", change)
                for change in [{"paid": True}, {"total": 1}]]
    statuses.append(status_of(anna, "DELETE", f"/api/orders/{hers}"))
    check("she cannot mark, price or delete it", statuses == [403, 403, 403], statuses)
    page.click(".orders button")
    expect("but she can take it along", lambda: texts(".queue li:last-child span"), ["anna: 1 Café crème, to go"])
    next_step(script)
    page.click(".offers [value=tea]")
    expect("after that node's kill, her next order arrives", orders, ["tea", "waiting", "coffee", "accepted, 3.00"])
    expect("on the next node", lambda: texts(".link"), ["on till-2", "Connecting…", "Live", "Live"])
    check("without an error", page.text("#customer .fault") == "", page.text("#customer .fault"))
    expect("the kitchen has it once", lambda: texts(".waiting span"), ["ben: 1 Tea", "anna: 1 Tea"])
    page.click(".unpaid button")
    expect("her lists stay live", orders, ["tea", "waiting", "coffee", "paid, 3.00"])
    stage.picture(page, "shop-killed")
    check("no script failed", page.events_named("Runtime.exceptionThrown") == [])
    page.open(f"http://127.0.0.1:{port}/?screen=customer")
    expect("the page also loads without that node", orders, ["tea", "waiting", "coffee", "paid, 3.00"])
