"""The manual's examples of environment variables."""

import json
import pathlib

import pytest
from harness.manual import blocks
from harness.nodes import Node


@pytest.mark.parametrize("has_own_file", [False, True])
def test_variables_are_replaced_in_settings_but_not_in_declarations(has_own_file: bool, tmp_path: pathlib.Path) -> None:
    text = blocks("configuration.md", "Environment variables")[1] + '      sign: {type: string, default: "$${"}\n'
    with Node(tmp_path, "shop") as node:
        node.environment = {"NAME": "replaced"}
        node.settings["node"]["name"] = "${NAME}"
        if has_own_file:
            (tmp_path / "collections.yaml").write_text(text)
            text = f"collections_file: {tmp_path / 'collections.yaml'}\n"
        node.start(text=text + "".join(f"{key}: {json.dumps(value)}\n" for key, value in node.settings.items()))
        node.await_state("ready", path="/health/ready")
        letter = node.ask("POST", "/api/letters", {})
        assert (node.info()["node_name"], letter["greeting"], letter["sign"]) == ("replaced", "Dear ${NAME}", "$${")
