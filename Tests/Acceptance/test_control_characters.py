"""Control characters in the texts of users stay data."""

import contextlib
import json
import os
import subprocess
import tty
import urllib.parse

import pytest
from harness.clients import Client, cluster
from harness.nodes import PATIENCE_SECONDS, executable

TEXT = "é\x1b[2J\x9b2J\x07\r\u202eend"


@pytest.fixture(scope="module")
def node():
    collections = {"notes": {"fields": {"text": "string"}}, "sets": {"fields": {"tags": "set"}}}
    with cluster(1, {"collections": collections}) as nodes:
        nodes[0].ask("PUT", "/api/notes/a", {"text": TEXT})
        yield nodes[0]


def on_terminal(command):
    """The output of a command, which has to fit into the terminal's buffer."""
    screen, device = os.openpty()
    tty.setraw(device)
    shown = b""
    with open(screen, "rb", buffering=0) as reader:
        with open(device, "wb") as writer:
            subprocess.run(command, stdout=writer, check=True, timeout=PATIENCE_SECONDS)
        # The end of a terminal's output is an error.
        with contextlib.suppress(OSError):
            while piece := reader.read(4096):
                shown += piece
    return shown.decode()


def test_an_export_as_csv_escapes_them_only_for_a_terminal(node):
    command = [executable(), "export", "--collection", "notes", "--url", node.url, "--format", "csv"]
    piped = subprocess.check_output(command, timeout=PATIENCE_SECONDS).decode()
    assert TEXT in piped
    assert on_terminal(command) == piped.replace(TEXT, r"é\u001b[2J\u009b2J\u0007\u000d\u202eend")


def test_an_export_as_json_is_printable_on_a_terminal_and_keeps_its_values(node):
    shown = on_terminal([executable(), "export", "--collection", "notes", "--url", node.url])
    assert shown.removesuffix("\n").isprintable()
    assert json.loads(shown)["text"] == TEXT


def test_has_compares_whole_elements_with_nul(node):
    elements = ["a", "a\0", "a\0b\0cde", "a\0c", "\0", "", r"a\u0000"]
    client = Client(node)
    client.load("sets", [{"id": str(number), "tags": [element, "all"]} for number, element in enumerate(elements)])
    for number, element in enumerate(elements):
        assert client.get(f"/api/sets?tags:has={urllib.parse.quote(element)}").ids == [str(number)]
    assert len(client.get("/api/sets?tags:has=all").ids) == len(elements)
