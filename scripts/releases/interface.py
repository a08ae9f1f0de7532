"""The names that users of an executable rely on, as the executable itself tells them. One name is one line."""
import json, pathlib, re, subprocess, tempfile
from typing import Any, Iterator

from harness.nodes import PATIENCE_SECONDS, ROOT, Node, eventually, require, run, start_cluster

METHODS: list[str] = ["get", "head", "post", "put", "patch", "delete", "options"]
# Not every release has these in its OpenAPI document.
PAGES: list[str] = ["/", "/docs", "/metrics", "/openapi.json", "/openapi.yaml"]
# The values of these labels differ between nodes or builds.
OPEN_LABELS: set[str] = {"address", "peer", "version", "transport", "le"}
# Users choose the keys of these sections. A line has the given name in place of each.
NAMED_SECTIONS: dict[str, str] = {"collections": "things", "collections.things.fields": "label", "node.http.roles": "clerk",
    "views": "report"}
# Its routes stand for those of any collection.
COLLECTIONS: dict[str, Any] = {"things": {"fields": {"label": "string"}, "ttl": "1h"}}
# The user docs, and the files that they tell users to copy.
USER_DOCS: list[str] = ["README.md", ":(glob)docs/*.md", "configs", "deploy/alerts.yml", "deploy/grafana.json"]
# The words that lines have of their own.
OWN_WORDS: set[str] = {"command", "flag", "metric", "route", "setting", "by", "takes", "answers", "field", "query", "path",
    "header", "counter", "gauge", "histogram", *NAMED_SECTIONS.values()}


def documented(lines: list[str], commit: str) -> list[str]:
    """The lines whose words all occur in the user docs of a commit. In doubt a line stays."""
    def words(text: str) -> set[str]:
        return set(re.findall(r"[\w-]+", text))

    known = words(run("git", "-C", ROOT, "grep", "-h", "", commit, "--", *USER_DOCS)) | OWN_WORDS
    return [line for line in lines if words(re.sub(r"{\w+}", "", line)) <= known]


def interface(executable: str) -> list[str]:
    with tempfile.TemporaryDirectory(prefix="acs-interface-") as name:
        directory = pathlib.Path(name)
        lines = set(flags(json.loads(run(executable, "--experimental-dump-help"))["command"], []))
        lines.update(settings(executable, directory / "settings.yaml", []))
        history = {"history": "1h"} if "setting collections.things.history" in lines else {}
        # Some metrics have series only on a node with a peer.
        with Node(directory, "one") as one, Node(directory, "two") as two:
            if "setting collections_file" in lines:
                one.settings["collections"] = two.settings["collections"] = {"things": COLLECTIONS["things"] | history}
            start_cluster([one, two], executable)
            document = one.ask("GET", "/openapi.json")
            lines.update(routes(document))
            if "route GET /health/info answers 200 links" in lines:
                eventually("the link has its series", lambda: 'state="direct"' in one.metrics())
            call_operations(one, document)
            lines.update(f"route GET {path}" for path in PAGES if one.request("GET", path)[0] == 200)
            lines.update(metrics(one.metrics()))
    return sorted(lines)


def call_operations(node: Node, document: dict[str, Any]) -> None:
    """An operation has no series before its first request. The node refuses this Host before it acts."""
    for path, item in [*document["paths"].items(), *((path, {"get": {}}) for path in ["/client.js", "/nowhere"])]:
        for method in filter(item.__contains__, METHODS):
            node.exchange(method.upper(), re.sub(r"{\w+}", "a", path), None, {"Host": "elsewhere.example"})


def flags(command: dict[str, Any], path: list[str]) -> Iterator[str]:
    """Commands, and each spelling of their flags."""
    if path:
        yield " ".join(["command", *path])
    for argument in command.get("arguments", []):
        for name in argument.get("names", []):
            yield " ".join(["flag", *path, ("--" if name["kind"] == "long" else "-") + name["name"]])
    for subcommand in command.get("subcommands", []):
        yield from flags(subcommand, [*path, subcommand["commandName"]])


def settings(executable: str, file: pathlib.Path, path: list[str]) -> Iterator[str]:
    """The settings below a path. The executable answers an unknown key of a section with the keys that it knows."""
    if chosen := NAMED_SECTIONS.get(".".join(path)):
        yield from settings(executable, file, [*path, chosen])
        return
    content: dict[str, Any] = {"unknown": 1}
    for name in reversed(path):
        content = {name: content}
    file.write_text(json.dumps(content))
    result = subprocess.run([executable, "-config", file], capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    require(result.returncode == 2, f"{content} is no fault of a configuration: {result.stderr}")
    known = re.search(r"unknown key; expected one of ([\w, ]+)", result.stderr)
    if not known:
        yield "setting " + ".".join(path)
        return
    for name in known[1].split(", "):
        yield from settings(executable, file, [*path, name])


def routes(document: dict[str, Any]) -> Iterator[str]:
    """Routes with their parameters, their statuses of success, and the JSON fields of requests and answers."""
    def resolved(part: dict[str, Any]) -> dict[str, Any]:
        while "$ref" in part:
            target = document
            for name in part["$ref"].split("/")[1:]:
                target = target[name]
            part = target
        return part

    def fields(schema: dict[str, Any], prefix: str) -> Iterator[str]:
        schema = resolved(schema)
        for name, inner in schema.get("properties", {}).items():
            yield prefix + name
            yield from fields(inner, f"{prefix}{name}.")
        parts = [part for kind in ["oneOf", "anyOf", "allOf"] for part in schema.get(kind, [])]
        for part in parts + ([schema["items"]] if "items" in schema else []):
            yield from fields(part, prefix)

    def body(message: dict[str, Any]) -> Iterator[str]:
        return fields(resolved(message).get("content", {}).get("application/json", {}).get("schema", {}), "")

    for path, item in document["paths"].items():
        for method in filter(item.__contains__, METHODS):
            route, operation = f"route {method.upper()} {path}", item[method]
            yield route
            for parameter in map(resolved, item.get("parameters", []) + operation.get("parameters", [])):
                yield f"{route} takes {parameter['in']} {parameter['name']}"
            yield from (f"{route} takes field {field}" for field in body(operation.get("requestBody", {})))
            for status, answer in operation["responses"].items():
                if status.startswith("2"):
                    yield f"{route} answers {status}"
                    yield from (f"{route} answers {status} {field}" for field in body(answer))


def metrics(text: str) -> Iterator[str]:
    """Metrics with their types, their labels, and the fixed values of those."""
    for line in text.splitlines():
        if line.startswith("# TYPE "):
            name, kind = line.split()[2:]
            yield f"metric {name} {kind}"
        elif not line.startswith("#"):
            for label, value in re.findall(r'[{,](\w+)="([^"]*)"', line):
                yield f"metric {name} by {label}" + ("" if label in OPEN_LABELS else f" {value}")
