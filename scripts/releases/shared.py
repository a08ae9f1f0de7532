"""The database of a node that follows the declarations of its cluster. `ReleaseTests` goes on from these values."""

import json
import pathlib
import shutil
from typing import Any

from harness.clients import same
from harness.nodes import Node, await_equal, eventually, run, start_cluster

TOKEN: str = "the-token-of-the-operator"
FIRST: dict[str, Any] = {"collections": {"notices": {"fields": {"text": "string"}}}}
SECOND: dict[str, Any] = {
    "collections": {
        "notices": {"fields": {"text": "string", "reads": "counter"}, "indexes": [["text"]], "history": "36500d"},
        "salaries": {"fields": {"amount": "integer"}, "access": {"read": ["office"], "write": ["office"]}},
    },
    "views": {"totals": {"sql": "SELECT 'all' AS id, sum(reads) AS reads FROM notices"}},
}


def record(executable: str, file: pathlib.Path, directory: pathlib.Path) -> dict[str, Any]:
    """Each of two nodes applies a file. Keeps the database of the node that got the second file from its peer."""
    tokens = directory / "shared.tokens"
    tokens.touch(0o600)
    tokens.write_text(TOKEN)
    with Node(directory, "follower") as follower, Node(directory, "office") as office:
        for node in [follower, office]:
            node.settings["cluster"]["declarations"] = "shared"
            node.settings["node"]["http"]["admin_token"] = TOKEN
        start_cluster([follower, office], executable)
        for node, declarations in [(follower, FIRST), (office, SECOND)]:
            target = ["--url", node.url, "--token-file", tokens]
            run(executable, "apply", "-", "--yes", *target, text=json.dumps(declarations))
            await_equal([follower, office])
        eventually("the second file is in force", lambda: follower.request("GET", "/api/totals")[0] == 200)
        follower.ask("PUT", "/api/notices/first", {"text": "Closed on Monday", "reads": 7})
        same(follower.request("GET", "/api/salaries")[0], 403, "the status of a visitor's read")
        text = run(executable, "declare", "--url", follower.url, "--token-file", tokens)
        follower.stop()
        shutil.copyfile(follower.database, file)
    return {"token": TOKEN, "declarations": text}
