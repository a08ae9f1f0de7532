"""A headless Chromium, driven by the DevTools protocol over a pipe."""
import base64, fcntl, json, os, select, shutil, subprocess, time

from .nodes import PATIENCE_SECONDS, Failure

KEY_CODES = {"Tab": 9, "Enter": 13, "Escape": 27, " ": 32, "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40,
             "Delete": 46, "n": 78, "/": 191}

# Keeps the next click from all but the wanted element. `endClick()` tells whether that element got it.
GUARD_CLICK = """(wanted) => {
    const guard = new AbortController();
    let hasReached = false;
    window.endClick = () => (guard.abort(), hasReached);
    const judge = (event) => {
        if (!wanted()?.contains(event.target)) {
            event.preventDefault();
            event.stopImmediatePropagation();
        } else if (event.type === "click") {
            hasReached = true;
            guard.abort();
        }
    };
    for (const type of ["mousedown", "click"]) addEventListener(type, judge, { capture: true, signal: guard.signal });
}"""


def eventually(condition, seconds=PATIENCE_SECONDS):
    """The first true value of `condition`, or its false value at the deadline."""
    end = time.monotonic() + seconds
    while not (value := condition()) and time.monotonic() < end:
        time.sleep(0.05)
    return value


def element(selector):
    """The JavaScript expression for the first element that matches."""
    return f"document.querySelector({json.dumps(selector)})"


class Browser:
    def __init__(self, directory):
        if not shutil.which("chromium"):
            raise Failure("chromium is not installed")
        commands, self.commands = os.pipe()
        self.answers, answers = os.pipe()
        # The browser reads from descriptor 3 and writes to 4. The pipes' own descriptors first move to higher numbers.
        ends = [fcntl.fcntl(end, fcntl.F_DUPFD, 20) for end in (commands, answers)]
        self.process = subprocess.Popen(
            ["chromium", "--headless", "--no-sandbox", "--disable-gpu", "--hide-scrollbars", "--disable-dev-shm-usage",
             "--disable-background-networking", "--disable-component-update", "--disable-lcd-text",
             "--remote-debugging-pipe", "--no-startup-window", f"--user-data-dir={directory}/chromium"],
            preexec_fn=lambda: (os.dup2(ends[0], 3), os.dup2(ends[1], 4)), pass_fds=(3, 4),
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        for end in [commands, answers, *ends]:
            os.close(end)
        self.buffer, self.number, self.tabs = b"", 0, {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait(PATIENCE_SECONDS)

    def call(self, method, parameters, session=None):
        self.number += 1
        self.send(self.number, method, parameters, session)
        while (message := self.read()).get("id") != self.number:
            if tab := self.tabs.get(message.get("sessionId")):
                tab.happened.append(message)
            # An alert would block the page. `check_quiet` reports the alert later.
            if message.get("method") == "Page.javascriptDialogOpening":
                self.send(0, "Page.handleJavaScriptDialog", {"accept": True}, message["sessionId"])
        if "error" in message:
            raise Failure(f"{method}: {message['error']}")
        return message["result"]

    def send(self, number, method, parameters, session):
        message = {"id": number, "method": method, "params": parameters} | ({"sessionId": session} if session else {})
        os.write(self.commands, json.dumps(message).encode() + b"\0")

    def read(self):
        while b"\0" not in self.buffer:
            if not select.select([self.answers], [], [], PATIENCE_SECONDS)[0]:
                raise Failure("chromium does not answer")
            if not (data := os.read(self.answers, 1 << 16)):
                raise Failure("chromium ended")
            self.buffer += data
        message, self.buffer = self.buffer.split(b"\0", 1)
        return json.loads(message)


class Tab:
    """A page in a window of its own, so all pages are visible at once."""

    def __init__(self, browser):
        self.browser, self.happened = browser, []
        self.target = browser.call("Target.createTarget", {"url": "about:blank", "newWindow": True})
        self.session = browser.call("Target.attachToTarget", self.target | {"flatten": True})["sessionId"]
        browser.tabs[self.session] = self
        for domain in ["Page", "Runtime", "Network", "Log"]:
            self.call(f"{domain}.enable")
        self.call("Emulation.setFocusEmulationEnabled", enabled=True)

    def close(self):
        self.browser.call("Target.closeTarget", self.target)
        del self.browser.tabs[self.session]

    def call(self, method, **parameters):
        return self.browser.call(method, parameters, self.session)

    def events_named(self, name):
        self.run("0")
        return [event["params"] for event in self.happened if event.get("method") == name]

    def forget_log(self):
        """Forgets the browser's messages about failures that a walk has caused on purpose."""
        self.run("0")
        self.happened = [event for event in self.happened if event.get("method") != "Log.entryAdded"]

    def run(self, expression):
        """The value of a JavaScript expression, which is awaited."""
        answer = self.call(
            "Runtime.evaluate", expression=expression, awaitPromise=True, returnByValue=True, userGesture=True)
        if "exceptionDetails" in answer:
            raise Failure(f"{expression}: {answer['exceptionDetails']}")
        return answer["result"].get("value")

    def wait(self, expression):
        return eventually(lambda: self.run(f"Boolean({expression})"))

    def text(self, selector):
        return self.run(f"{element(selector)}?.textContent ?? ''")

    def open(self, url):
        self.call("Page.navigate", url=url)
        self.wait("document.readyState === 'complete'")

    def reload(self, by="location.reload()"):
        """Runs a script that loads a page, and waits for that page. No script can run between the two pages."""
        def loads():
            self.browser.call("Browser.getVersion", {})
            return sum(event.get("method") == "Page.loadEventFired" for event in self.happened)

        before = len(self.events_named("Page.loadEventFired"))
        self.call("Runtime.evaluate", expression=by)
        if not eventually(lambda: loads() > before):
            raise Failure(f"{by} loads no page")

    def middle(self, selector):
        """Waits until an element is visible, and brings the element into view."""
        place = eventually(lambda: self.run(f"""(() => {{
            const element = {element(selector)};
            if (!element?.checkVisibility()) return;
            element.scrollIntoView({{ block: "nearest" }});
            // The middle of a link that wraps may lie between its lines.
            const box = element.getClientRects()[0] ?? element.getBoundingClientRect();
            return {{ x: box.x + box.width / 2, y: box.y + box.height / 2 }};
        }})()"""))
        if not place:
            raise Failure(f"the page does not show {selector}")
        return place

    def click(self, selector):
        """A real click, in the middle of an element. The element may be disabled or behind a dialog for a while, or
        move from under the pointer. Such a click reaches nothing, and is made again."""
        def reaches():
            place = self.middle(selector)
            self.run(f"({GUARD_CLICK})(() => {element(selector)})")
            for kind in ["mousePressed", "mouseReleased"]:
                self.call("Input.dispatchMouseEvent", type=kind, button="left", clickCount=1, **place)
            return self.run("endClick()")

        if not eventually(reaches):
            raise Failure(f"no click reaches {selector}")

    def fill(self, selector, text):
        """Types over the content of a field."""
        self.run(f"{element(selector)}.focus(), {element(selector)}.select()")
        if text:
            self.type(text)
        else:
            self.press("Delete")

    def type(self, text):
        self.call("Input.insertText", text=text)

    def press(self, *keys):
        for key in keys:
            text = "\r" if key == "Enter" else key if len(key) == 1 else ""
            for event in [{"type": "keyDown", "text": text}, {"type": "keyUp"}]:
                self.call("Input.dispatchKeyEvent", key=key, windowsVirtualKeyCode=KEY_CODES[key], **event)

    def size(self, width, height, scheme="light"):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def picture(self):
        """A PNG of the viewport."""
        self.run("""document.getAnimations().forEach((animation) => animation.finish()),
            new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))""")
        return base64.b64decode(self.call("Page.captureScreenshot")["data"])
