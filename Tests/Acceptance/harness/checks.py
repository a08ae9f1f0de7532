"""The frame of a walk, and the checks that hold for every page."""
import contextlib, pathlib, shutil, tempfile, urllib.parse

from .browser import Browser, eventually
from .nodes import require

# The text of a todo: markup, and characters that mean something to a shell, a URL or JSON.
MARKUP = """<img src=x onerror=alert(1)></script><!-- it's "quoted" $HOME `id` \\ % & 🛒"""
NAMED_ROLES = {"button", "checkbox", "combobox", "dialog", "image", "link", "radio", "radiogroup", "searchbox",
               "textbox"}
MEMORY = "/dev/shm"

# Finds visible text whose contrast with its background is below 4.5 to 1 (WCAG 2.2 §1.4.3).
CONTRAST = """(() => {
    const colour = (text) => { const [r, g, b, a = 1] = text.match(/[\\d.]+/g).map(Number); return { r, g, b, a }; };
    const light = ({ r, g, b }) => [r, g, b].map((part) => part / 255)
        .map((part) => (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4))
        .reduce((sum, part, index) => sum + part * [0.2126, 0.7152, 0.0722][index], 0);
    const pale = [];
    document.getAnimations().forEach((animation) => animation.finish());
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
        const element = walker.currentNode.parentElement;
        if (!walker.currentNode.textContent.trim() || !element.checkVisibility()) continue;
        if (element.closest(":disabled, script")) continue;
        let behind = element;
        while (behind && colour(getComputedStyle(behind).backgroundColor).a === 0) behind = behind.parentElement;
        const back = behind ? getComputedStyle(behind).backgroundColor : "rgb(255, 255, 255)";
        const [low, high] = [light(colour(getComputedStyle(element).color)), light(colour(back))].sort((a, b) => a - b);
        const ratio = (high + 0.05) / (low + 0.05);
        if (ratio < 4.5) pale.push(`${walker.currentNode.textContent.slice(0, 30)} ${ratio.toFixed(2)}`);
    }
    return [...new Set(pale)];
})()"""


def check(claim, holds, seen=""):
    require(holds, f"not true: {claim}: {seen}")
    print(f"  ok    {claim}", flush=True)


def expect(claim, look, wanted):
    """Checks that `look()` comes to return `wanted`. A function as `wanted` judges the value."""
    seen = None

    def holds():
        nonlocal seen
        seen = look()
        return wanted(seen) if callable(wanted) else seen == wanted

    check(claim, eventually(holds), repr(seen))


def check_looks(tab, name):
    wide = tab.run("document.documentElement.scrollWidth - innerWidth")
    check(f"{name}: nothing is wider than the page", wide <= 0, f"{wide} px more")
    pale = tab.run(CONTRAST)
    check(f"{name}: contrast is at least 4.5", pale == [], pale[:5])


def check_names(tab, name):
    """Reads the tree that the browser gives to a screen reader."""
    controls = [(node["role"]["value"], node.get("name", {}).get("value", "").strip())
                for node in tab.call("Accessibility.getFullAXTree")["nodes"]
                if not node["ignored"] and node["role"]["value"] in NAMED_ROLES]
    unnamed = [role for role, title in controls if not title]
    # The browser takes a placeholder as a name, but the placeholder vanishes with the first letter.
    unnamed += tab.run("""[...document.querySelectorAll("input, select, textarea")]
        .filter(field => field.labels.length === 0 && !field.ariaLabel).map(field => field.outerHTML)""")
    check(f"{name}: every control has a name", controls and not unnamed, unnamed)
    ids = tab.run("[...document.querySelectorAll('[id]')].map(one => one.id)")
    named = tab.run("""[...document.querySelectorAll("[aria-labelledby], label[for]")]
        .flatMap(one => (one.htmlFor || one.getAttribute("aria-labelledby")).split(" "))""")
    wrong = [one for one in ids + named if ids.count(one) != 1]
    check(f"{name}: every id is there once", wrong == [], wrong)


def check_quiet(tab, url, excused=()):
    """`excused` are parts of the browser's messages about failures that a walk has caused on purpose."""
    complaints = tab.run("[...document.querySelectorAll('main img, main script')].map(one => one.outerHTML)")
    for name in ["Page.javascriptDialogOpening", "Runtime.exceptionThrown", "Runtime.consoleAPICalled"]:
        complaints += tab.events_named(name)
    complaints += [one["entry"] for one in tab.events_named("Log.entryAdded")
                   if not any(part in one["entry"]["text"] for part in excused)]
    check("no markup became an element, no script failed, and the console is empty", complaints == [], complaints)
    hosts = {urllib.parse.urlsplit(event["request"]["url"]).netloc
             for event in tab.events_named("Network.requestWillBeSent")} - {""}
    check("no request went elsewhere", hosts <= {urllib.parse.urlsplit(url).netloc}, hosts)
    tab.happened.clear()


class Stage(contextlib.ExitStack):
    """A browser and a temporary directory. The stage ends all that has entered it."""

    def __init__(self, pictures):
        super().__init__()
        self.pictures = pictures
        # A node takes no writes while its disk hangs, and a disk can hang beside a linker. Walks are not about disks.
        has_memory = pathlib.Path(MEMORY).is_dir() and shutil.disk_usage(MEMORY).free > 1 << 30
        self.directory = self.enter_context(
            tempfile.TemporaryDirectory(dir=MEMORY if has_memory else None, ignore_cleanup_errors=True))
        self.browser = self.enter_context(Browser(self.directory))

    def picture(self, tab, name):
        if self.pictures:
            self.pictures.mkdir(parents=True, exist_ok=True)
            (self.pictures / f"{name}.png").write_bytes(tab.picture())
