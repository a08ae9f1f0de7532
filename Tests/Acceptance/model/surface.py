"""All routes and commands of the executable. Each has a step, or a reason here."""

import re

from harness.nodes import Node, executable, run

from .hosts import DECLARATIONS
from .machine import PASTS, STEPS

REASONS: dict[str, list[str]] = {
    "only for todos, whose clients the simulator has": [
        "todos", "GET /todos", "POST /todos", "GET /events", "GET /admin/export", "POST /admin/import",
        "GET /todos/{id}", "PUT /todos/{id}", "DELETE /todos/{id}", "GET /todos/by-extern-id/{extern_id}",
        "PUT /todos/by-extern-id/{extern_id}", "DELETE /todos/by-extern-id/{extern_id}",
    ],
    "tells the state of a node, and no record": [
        "status", "probe", "GET /health/live", "GET /health/ready", "GET /health/info", "GET /health/rates",
    ],
    "only for the cluster's keys": [
        "keys", "GET /admin/keys", "POST /admin/keys/add", "POST /admin/keys/use", "POST /admin/keys/remove",
    ],
    "works without a node": ["check-config", "completions", "init", "token"],
    "measures with data of its own": ["bench", "simulate"],
    "changes only timestamps of a wrong clock, and the model's nodes share a right one": ["clock"],
}


def exempt() -> set[str]:
    return {name for names in REASONS.values() for name in names}


def claimed() -> set[str]:
    return {name for step in (STEPS | PASTS).values() for name in step.covers}


def routes(node: Node) -> set[str]:
    general = dict.fromkeys(DECLARATIONS["collections"], "{name}") | dict.fromkeys(DECLARATIONS["views"], "{view}")
    return {
        f"{method.upper()} {'/'.join(general.get(part, part) for part in path.split('/'))}"
        for path, methods in node.ask("GET", "/openapi.json")["paths"].items() for method in methods
    }


def commands(*words: str) -> set[str]:
    """The commands below these words. A group with a reason counts as one."""
    listing = "" if " ".join(words) in exempt() else run(executable(), *words, "--help").partition("COMMANDS:")[2]
    names = re.findall(r"^  ([a-z][a-z-]*)\b", listing, re.MULTILINE)
    return {command for name in names for command in commands(*words, name)} or {" ".join(words)}
