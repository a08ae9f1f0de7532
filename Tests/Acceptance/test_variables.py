"""The manual's examples of environment variables."""

import pathlib

from harness.manual import blocks
from harness.nodes import Node


def test_variables_are_replaced_in_settings_and_stay_literal_in_declarations(tmp_path: pathlib.Path) -> None:
    node = Node(tmp_path, "shop")
    node.environment = {"NAME": "replaced"}
    node.settings["node"]["name"] = "${NAME}"
    (tmp_path / "collections.yaml").write_text(blocks("configuration.md", "Environment variables")[1])
    node.settings["collections_file"] = str(tmp_path / "collections.yaml")
    node.settings["collections"] = {"own": {"fields": {"text": {"type": "string", "default": "${NAME} $${"}}}}
    with node.running():
        assert node.info()["node_name"] == "replaced"
        assert node.ask("POST", "/api/letters", {})["greeting"] == "Dear ${NAME}"
        assert node.ask("POST", "/api/own", {})["text"] == "${NAME} $${"
