"""Walks through /docs of a node with a headless Chromium, as a reader would. Needs chromium and curl.

    --url=http://127.0.0.1:8080   a node that runs already; its todos are changed
    --pictures=FOLDER             keeps pictures of the page: desktop, dark, telephone
"""
import json, os, subprocess

import jwt
import pytest
from harness.browser import PATIENCE_SECONDS, Tab, element, eventually
from harness.checks import MARKUP, check, check_looks, check_names, check_quiet
from harness.nodes import todo_path
from harness.walk import declared, new_node

pytestmark = pytest.mark.extended


class Walk:
    def __init__(self, stage, url):
        self.stage, self.url, self.tab = stage, url, Tab(stage.browser)

    def part(self, operation, selector):
        return f"#{operation} .try {selector}"

    def fill(self, operation, field, text):
        self.tab.fill(f'[id="{operation}-{field}"]', text)

    def send(self, operation):
        """Clicks and waits: the status, the headers and the body that are shown."""
        self.tab.click(self.part(operation, ".primary"))
        self.tab.wait(element(self.part(operation, ".primary:not([aria-disabled])")))
        status = self.tab.text(self.part(operation, ".result"))
        headers = self.tab.run(
            f"[...document.querySelectorAll({json.dumps(self.part(operation, '.answer dt'))})]"
            ".map(name => [name.textContent, name.nextSibling.textContent])")
        return status, dict(headers), self.tab.text(self.part(operation, ".answer pre"))

    def curl(self, operation):
        """What the button copies, carried out by a shell: the status and the body."""
        button = self.part(operation, ".buttons .quiet")
        label = f"{element(button)}.textContent"
        self.tab.wait(f"{label} === 'Copy as curl'")
        self.tab.click(button)
        self.tab.wait(f"{label} === 'Copied'")
        command = self.tab.run("navigator.clipboard.readText()")
        check(f"{operation}: what is copied is what is shown",
              command == self.tab.text(self.part(operation, "form .code")))
        answer = subprocess.run(
            ["/bin/sh", "-c", command + " -s -w '\\n%{http_code}'"], capture_output=True, text=True,
        timeout=PATIENCE_SECONDS).stdout
        body, _, status = answer.rpartition("\n")
        return status, body

    # The steps of a reader.

    def load(self):
        self.tab.size(1440, 1000)
        self.tab.open(self.url + "/docs")
        requests = [event["request"]["url"] for event in self.tab.events_named("Network.requestWillBeSent")]
        others = [url for url in requests if not url.startswith("data:")]
        check("reading the page takes one request", others == [self.url + "/docs"], requests)
        document = json.loads(subprocess.run(
            ["curl", "-s", self.url + "/openapi.json"], capture_output=True, text=True).stdout or "{}")
        operations = [one.get("operationId") for item in document.get("paths", {}).values() for one in item.values()
                      if isinstance(one, dict) and "responses" in one]
        shown = self.tab.run("[...document.querySelectorAll('.operation')].map(one => one.id)")
        check("every operation is there", set(operations) <= set(shown) and len(shown) > 0, (operations, shown))
        permissions = ["clipboardReadWrite", "clipboardSanitizedWrite"]
        self.tab.call("Browser.grantPermissions", origin=self.url, permissions=permissions)

    def todos(self):
        name = f"walk {os.getpid()}/ü?#%'\""
        body = json.dumps({"extern_id": name, "todo": MARKUP}, indent=2, ensure_ascii=False)
        self.fill("create-todo", "body", body)
        status, headers, shown = self.send("create-todo")
        check("create answers 201", status.startswith("201"), status)
        todo = json.loads(shown)
        check("what was typed is what is stored", (todo["todo"], todo["extern_id"]) == (MARKUP, name), shown)
        check("its location is shown", headers.get("location") == todo_path(name), headers)
        self.stage.picture(self.tab, "created")

        status, _, shown = self.send("list-todos")
        check("list shows it", status.startswith("200") and todo in json.loads(shown), status)
        self.fill("get-todo", "path-id", str(todo["id"]))
        status, headers, shown = self.send("get-todo")
        check("get answers 200", status.startswith("200") and json.loads(shown) == todo, shown)
        code, raw = self.curl("get-todo")
        check("its curl answers the same", (code, json.loads(raw)) == ("200", todo), (code, raw))
        self.fill("get-todo-by-extern-id", "path-extern_id", name)
        status, _, shown = self.send("get-todo-by-extern-id")
        check("get by any extern_id", status.startswith("200") and json.loads(shown) == todo, status + shown)
        code, raw = self.curl("get-todo-by-extern-id")
        check("its curl answers the same", (code, json.loads(raw or "null")) == ("200", todo), (code, raw))

        self.fill("update-todo", "path-id", str(todo["id"]))
        if "etag" in headers:
            self.tab.click(self.part("update-todo", ".offer"))
            check("one click takes the entity tag over", self.tab.run(
                "document.getElementById('update-todo-header-If-Match').value") == headers["etag"])
        self.fill("update-todo", "body", json.dumps({"todo": "line 1\nline 'two'", "completed": True}))
        status, _, shown = self.send("update-todo")
        check("update answers 200", status.startswith("200") and json.loads(shown)["completed"] is True, status + shown)
        if "etag" in headers:
            status, _, _ = self.send("update-todo")
            check("an entity tag of before answers 412", status.startswith("412"), status)
            self.fill("update-todo", "header-If-Match", "")
        # Indented JSON, so that the copied command contains line breaks and quotes.
        self.fill("update-todo", "body", json.dumps({"todo": MARKUP + "\nit''s"}, indent=2, ensure_ascii=False))
        code, raw = self.curl("update-todo")
        check("the curl of update changes the same",
              (code, json.loads(raw)["todo"]) == ("200", MARKUP + "\nit''s"), raw)

        self.fill("create-todo", "body", '{"extern_id": ""}')
        status, _, shown = self.send("create-todo")
        check("a body with faults shows all of them",
              status.startswith("422") and len(json.loads(shown)["errors"]) == 2, shown)
        self.stage.picture(self.tab, "refused")
        self.fill("create-todo", "body", "")
        status, _, _ = self.send("create-todo")
        check("no body can be sent too", status.startswith("400"), status)

        self.fill("delete-todo", "path-id", str(todo["id"]))
        status, _, shown = self.send("delete-todo")
        check("delete answers 204 without a body", status.startswith("204") and shown == "", status)
        status, _, _ = self.send("get-todo")
        check("then get answers 404", status.startswith("404"), status)

    def faults(self):
        self.fill("get-todo", "path-id", "")
        self.tab.click(self.part("get-todo", ".primary"))
        check("a missing parameter is named and focused",
              self.tab.text(self.part("get-todo", ".fault")) == "id is needed."
              and self.tab.run("document.activeElement.id") == "get-todo-path-id")
        self.fill("get-todo-by-extern-id", "path-extern_id", "..")
        self.tab.click(self.part("get-todo-by-extern-id", ".primary"))
        check("what a browser cannot send is said",
              ". or .." in self.tab.text(self.part("get-todo-by-extern-id", ".fault")))
        code, raw = self.curl("get-todo-by-extern-id")
        check("but curl can", code == "404" and "todo not found" in raw, raw)
        network = dict(offline=False, downloadThroughput=-1, uploadThroughput=-1)
        self.tab.call("Network.emulateNetworkConditions", latency=60000, **network)
        self.tab.click(self.part("list-todos", ".primary"))
        self.tab.wait(element(self.part("list-todos", ".primary[aria-disabled]")))
        self.tab.click(self.part("list-todos", ".buttons button:nth-child(2)"))
        check("a request can be cancelled", self.tab.wait(
            f"{element(self.part('list-todos', '.result'))}.textContent === 'Cancelled.'"))
        self.tab.call("Network.emulateNetworkConditions", latency=0, **{**network, "offline": True})
        status, _, _ = self.send("list-todos")
        check("a node that cannot be reached is said so", status.startswith("Failed: "), status)
        self.tab.call("Network.emulateNetworkConditions", latency=0, **network)
        self.tab.forget_log()

    def finding(self):
        self.tab.run("document.activeElement.blur()")
        self.tab.press("/")
        check("/ goes to the filter", self.tab.run("document.activeElement.id") == "page-filter")
        self.tab.fill("#page-filter", "put extern")
        check("the filter leaves what has the words", self.tab.run(
            "[...document.querySelectorAll('nav li:not([hidden])')].map(one => one.textContent)")
            == ["PUT/todos/by-extern-id/{extern_id}"])
        self.tab.press("Enter")
        check("Enter goes there", self.tab.wait("location.hash === '#update-todo-by-extern-id'"))
        self.tab.fill("#page-filter", "")
        self.tab.open("about:blank")
        self.tab.open(self.url + "/docs#delete-todo")
        check("a link to an operation shows it", self.tab.wait(
            "Math.abs(document.getElementById('delete-todo').getBoundingClientRect().top - 72) < 4"),
            self.tab.run("document.getElementById('delete-todo').getBoundingClientRect().top"))
        check("and the list marks it", self.tab.wait(
            "document.querySelector('nav [aria-current]')?.textContent === 'DELETE/todos/{id}'"))
        check_names(self.tab, "the page")
        self.fill("update-todo", "path-id", "1")
        reached = []
        for _ in range(8):
            self.tab.press("Tab")
            reached.append(self.tab.run(
                "document.activeElement.id || document.activeElement.textContent.slice(0, 12)"))
        check("the keyboard reaches body and buttons",
              {"update-todo-body", "Send", "Copy as curl"} <= set(reached), reached)

    def folding(self):
        def is_shown(name: str) -> bool:
            return self.tab.run(f"document.getElementById('{name}').checkVisibility()")

        self.tab.open("about:blank")
        self.tab.open(self.url + "/docs/")
        check("operations for admins and schemas are folded",
              [is_shown(name) for name in ["list-todos", "admin-backup", "schema-Todo"]] == [True, False, False])
        self.stage.picture(self.tab, "top")
        self.tab.click("#create-todo a[href='#schema-CreateTodo']")
        check("a link unfolds its schema", eventually(lambda: is_shown("schema-CreateTodo")))
        self.tab.fill("#page-filter", "/admin/backup")
        self.tab.click("nav li:not([hidden]) a")
        check("the filter finds a folded operation", eventually(lambda: is_shown("admin-backup")))
        links = self.tab.run("[...document.querySelectorAll('#page-home, .intro a')].map(one => one.href)")
        check("links lead to the live page and the document", links == [self.url + "/", self.url + "/openapi.json"],
              links)

    def looks(self):
        for name, width, height, scheme in [("desktop", 1440, 1000, "light"), ("dark", 1440, 1000, "dark"),
                                            ("tablet", 900, 1000, "light"), ("telephone", 360, 800, "light"),
                                            ("telephone-dark", 360, 800, "dark")]:
            self.tab.size(width, height, scheme)
            self.tab.open("about:blank")
            self.tab.open(self.url + "/docs#create-todo")
            self.tab.run("document.querySelectorAll('details').forEach(one => { one.open = true; })")
            self.send("list-todos")
            self.tab.run("document.getElementById('create-todo').scrollIntoView()")
            check_looks(self.tab, name)
            self.stage.picture(self.tab, name)
        self.tab.click("#page-menu")
        check("telephone: the menu opens", self.tab.run("document.querySelector('nav').offsetHeight > 300"))
        self.stage.picture(self.tab, "telephone-menu")

    def quiet(self):
        check_quiet(self.tab, self.url, excused=["Failed to load resource: the server responded"])


@pytest.fixture
def reader(stage, pytestconfig):
    url = pytestconfig.option.url or stage.enter_context(new_node(stage, "walked").running()).url
    reader = Walk(stage, url.rstrip("/"))
    reader.load()
    reader.quiet()
    return reader


def test_the_forms_and_their_curl_commands_work(reader):
    reader.todos()
    reader.quiet()


def test_a_write_has_an_idempotency_key_only_if_the_reader_types_one(stage):
    with declared(stage, {"notes": {"fields": {"text": "string"}}}).running() as node:
        reader, create = Walk(stage, node.url), "create-notes-record"
        reader.tab.open(f"{node.url}/docs#{create}")
        reader.tab.middle(reader.part(create, ".primary"))
        reader.fill(create, "body", '{"text": "Tea"}')
        replays = [reader.send(create)[1].get("idempotent-replayed") for _ in range(2)]
        reader.fill(create, "header-Idempotency-Key", "typed")
        replays += [reader.send(create)[1].get("idempotent-replayed") for _ in range(2)]
        assert (replays, len(node.ask("GET", "/api/notes"))) == ([None, None, None, "true"], 3)


def test_the_forms_work_as_they_are_filled_and_follow_the_token_and_a_create(stage, tmp_path):
    secret = tmp_path / "jwt-secret"
    secret.write_text("s" * 48)
    likes = {
        "fields": {"user": "string", "article": "string", "stars": {"type": "integer", "minimum": 3}},
        "key": ["user", "article"], "owner": "user", "access": {"read": ["owner"], "write": ["owner"]},
    }
    claims = {"iss": "https://login.example", "aud": "shop", "sub": "ann", "exp": 2**32}
    login = {"issuer": claims["iss"], "audience": claims["aud"], "secret_file": str(secret)}
    with declared(stage, {"likes": likes}, jwt=login).running() as node:
        reader = Walk(stage, node.url)
        reader.tab.size(1440, 1000)
        reader.tab.open(f"{node.url}/docs")
        reader.fill("patch-likes-record", "body", '{"stars": 5}')
        reader.tab.fill("#page-token", jwt.encode(claims, secret.read_text()))
        answers = [reader.send(f"{verb}-likes-record") for verb in ["create", "get", "put", "patch"]]
        stage.picture(reader.tab, "proposed")
        assert [status[:3] for status, _, _ in answers] == ["201", "200", "200", "200"]
        assert [json.loads(body)["stars"] for _, _, body in answers] == [3, 3, 3, 5]
        assert reader.send("delete-likes-record")[0].startswith("204")
        assert reader.tab.run("document.getElementById('admin-evict-body').value") == ""


def test_a_request_that_fails_is_explained(reader):
    reader.faults()
    reader.quiet()


def test_filter_links_and_keyboard_find_an_operation(reader):
    reader.finding()
    reader.quiet()


def test_folded_parts_open_when_they_are_wanted(reader):
    reader.folding()
    reader.quiet()


def test_the_page_is_legible_on_each_screen(reader):
    reader.looks()
    reader.quiet()
