"""The live page `/`, as a reader sees and uses it."""
import json
from typing import Any

from .browser import Tab, element
from .checks import check_looks, check_names, check_quiet, expect

DESK, TELEPHONE = (1280, 800), (360, 740)
IDS = "#page-grid-rows button"


class LivePage(Tab):
    def __init__(self, stage, node, blocked=(), tab=""):
        """`blocked` are patterns of URLs that the page cannot reach. `tab` is the fragment of the page's URL."""
        super().__init__(stage.browser)
        self.stage, self.node = stage, node
        self.size(*DESK)
        self.call("Network.setBlockedURLs", urls=list(blocked))
        self.open(node.url + "/" + tab)

    def shown(self, selector):
        """The texts of the visible elements that match."""
        return self.run(f"""[...document.querySelectorAll({json.dumps(selector)})]
            .filter(one => one.checkVisibility()).map(one => one.innerText.replace(/\\s+/g, " ").trim())""")

    def says(self, selector, words):
        return any(words in text for text in self.shown(selector))

    def todos(self):
        return self.shown("#page-grid-rows [data-title=todo]")

    def members(self):
        """The cells of each member, by its name."""
        return self.run("""Object.fromEntries([...document.querySelectorAll("#page-members tr")].map(({ cells }) => [
            cells[0].firstChild.textContent, {
                address: cells[0].lastChild.textContent, link: cells[0].querySelector("a")?.href ?? null,
                state: cells[1].textContent, figures: [2, 3, 4].map(index => cells[index].textContent),
                print: cells[5].querySelector("code")?.textContent.replace(" ", "") ?? null,
                emblem: cells[5].querySelector("svg")?.innerHTML ?? null,
                remark: cells[5].querySelector("small").textContent, standsOut: !!cells[5].querySelector(".warn"),
            }]))""")

    def health(self):
        """The tile of each member, by its name, in the order of the page."""
        return dict(self.run("""[...document.querySelectorAll("#page-health > li")].map((tile) => [
            tile.querySelector("b").textContent, {
                word: tile.querySelector("p span").textContent, facts: tile.querySelector("small").textContent,
                warnings: [...tile.querySelectorAll("[data-kind]")].map((one) => one.textContent),
            }])"""))

    def focus(self):
        """The name of the control that has the focus."""
        return self.run("""(({ ariaLabel, labels, innerText }) => ariaLabel ?? labels?.[0]?.innerText ?? innerText)
            (document.activeElement)""")

    def value(self, selector):
        return self.run(f"{element(selector)}.value")

    def add(self, text):
        """Saves a new todo in the table of the todos."""
        self.click("#page-record-new")
        self.fill("#page-field-todo", text)
        self.press("Enter")

    def open_todo(self, text):
        """Opens the form of a todo in the table of the todos."""
        expect(f"the table shows “{text}”", self.todos, lambda texts: text in texts)
        self.click(f"#page-grid-rows > :nth-child({self.todos().index(text) + 1}) button")

    def expect(self, claim, selector, words):
        expect(claim, lambda: self.shown(selector), lambda texts: any(words in text for text in texts))

    def expect_live(self):
        self.expect(f"the page of {self.node.name} is live", "#page-link", "Live")

    def check_quiet(self, *excused):
        check_quiet(self, self.node.url, excused)

    def audit(self, name):
        """Checks the present state in both themes, on a desk and on a telephone."""
        for device, (width, height) in [("telephone", TELEPHONE), ("desk", DESK)]:
            for scheme in ["dark", "light"]:
                self.size(width, height, scheme)
                check_looks(self, f"{name}, {device}, {scheme}")
                if self.stage.pictures:
                    self.size(width, self.run("document.documentElement.scrollHeight"), scheme)
                    self.stage.picture(self, f"{name}-{device}-{scheme}")
            self.size(width, height)
            check_names(self, f"{name}, {device}")


def expect_agreement(page, nodes):
    def look():
        # A collection of tombstones changes the fingerprint at any time.
        fingerprint, shown = page.node.ask("GET", "/health/info")["fingerprint"], page.members()
        return len({one["emblem"] for one in shown.values()} - {None}), {
            name: (one["state"], one["print"] == fingerprint[:8], one["remark"], one["standsOut"])
            for name, one in shown.items()}

    expect(f"{page.node.name} shows all members alive, with its fingerprint and one emblem", look,
           (1, {node.name: ("alive", True, "this node" if node is page.node else "equal", False) for node in nodes}))
    page.expect("the verdict says so", "#page-verdict", "Fingerprints are equal")


def glance(page: Any, name: str) -> None:
    check_names(page, name)
    for device, size, scheme in [("telephone", TELEPHONE, "dark"), ("desk", DESK, "light")]:
        page.size(*size, scheme)
        check_looks(page, f"{name}, {device}")
        page.stage.picture(page, f"{name}-{device}")
