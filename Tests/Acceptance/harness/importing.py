"""Helpers for the tests of `declare` and `import`."""

import contextlib
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

from .clients import Client, cluster
from .nodes import PATIENCE_SECONDS, Node, executable, require


@contextlib.contextmanager
def node_with(declarations: str) -> Iterator[tuple[Node, pathlib.Path]]:
    """A node, and a folder for files."""
    with tempfile.TemporaryDirectory(prefix="acs-files-") as name:
        file = pathlib.Path(name, "collections.yaml")
        file.write_text(declarations)
        with cluster(1, {"collections_file": str(file)}) as [node]:
            yield node, file.parent


def command(node: Node | None, *arguments: object, text: str = "", status: int = 0) -> tuple[str, str]:
    """The two outputs of a command."""
    words = [executable(), *map(str, arguments), *(["--url", node.url] if node else [])]
    result = subprocess.run(words, input=text, text=True, capture_output=True, timeout=PATIENCE_SECONDS)
    require(result.returncode == status, f"{words[1:]} ended with {result.returncode}: {result.stderr}")
    return result.stdout, result.stderr


def has(text: str, *parts: str) -> None:
    for part in parts:
        require(part in text, f"{part!r} is not in {text!r:.1000}")


def values(node: Node, collection: str) -> list[list[object]]:
    records = Client(node).get(f"/api/{collection}").json
    return [[value for name, value in record.items() if name != "created_at"] for record in records]
