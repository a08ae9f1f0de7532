"""The live page `/`, as a reader sees and uses it."""
import json
from typing import Any

from .browser import Tab, element
from .checks import check_looks, check_names, check_quiet, expect

DESK, TELEPHONE = (1280, 800), (360, 740)
IDS = "#page-grid-rows button"


def row(text, part):
    """The selector of a control in the row of a todo. `part` is "input", ".text" or ".remove"."""
    return f".todo:has([aria-label={json.dumps('Edit: ' + text, ensure_ascii=False)}]) {part}"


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
        return self.shown(".todo .text")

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

    def focus(self):
        """The name of the control that has the focus."""
        return self.run("""(({ ariaLabel, labels, innerText }) => ariaLabel ?? labels?.[0]?.innerText ?? innerText)
            (document.activeElement)""")

    def value(self, selector):
        return self.run(f"{element(selector)}.value")

    def watch(self, selector):
        """Returns a function for all texts that the element has had since. Some last only for a moment."""
        texts = f"window[{json.dumps('texts of ' + selector)}]"
        self.run(f"""((watched) => {{
            {texts} = [];
            new MutationObserver(() => {texts}.push(watched.textContent))
                .observe(watched, {{ childList: true, characterData: true, subtree: true }});
        }})({element(selector)})""")
        return lambda: self.run(texts)

    def add(self, text):
        self.fill("#page-new", text)
        self.press("Enter")

    def edit(self, text, draft):
        """Opens the editor and types. The editor stays open."""
        self.click(row(text, ".text"))
        self.fill("#page-draft", draft)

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
