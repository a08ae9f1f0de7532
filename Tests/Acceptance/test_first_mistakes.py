"""What commands say to a newcomer: a URL without a port, and a file of declarations in place of a configuration."""

import json
import pathlib
import shlex

import pytest
from harness.nodes import executable, run

DECLARATIONS = """\
collections:
  visits:
    fields: {nurse: string}
    owner: nurse
    access: {read: [doctor, owner], write: [owner]}
"""


def output(*arguments: object, status: int = 0) -> str:
    return run("sh", "-c", shlex.join([executable(), *map(str, arguments)]) + " 2>&1", statuses=(status,))


@pytest.mark.isolated("net")
def test_a_url_without_a_port_at_which_nobody_answers_suggests_8080() -> None:
    run("ip", "link", "set", "lo", "up")
    for url, tried, suggested in [
        ("127.0.0.1", 80, "http://127.0.0.1:8080"),
        ("https://localhost/shop/", 443, "https://localhost:8080/shop"),
        ("[::1]", 80, "http://[::1]:8080"),
    ]:
        text = output("status", "--url", url, status=1)
        assert f"means port {tried}." in text and text.rstrip().endswith(f"--url {suggested}")
    assert "8080" not in output("status", "--url", "127.0.0.1:80", status=1)


def test_check_config_takes_the_declarations_that_init_takes(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "collections.yaml"
    file.write_text(DECLARATIONS)
    output("init", tmp_path / "clinic", "--hosts", "10.9.0.1", "--from", file)
    text = output("check-config", file)
    assert "valid as a file of declarations" in text and "for: doctor" in text and "need node.http.jwt." in text
    assert json.loads(output("check-config", file, "--json")) == {"valid": True, "roles": ["doctor"], "needs_jwt": True}


def test_check_config_still_refuses_faulty_declarations_and_a_node_without_its_roles(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "collections.yaml"
    file.write_text(DECLARATIONS)
    assert "doctor" in output("check-config", file, "--port", 8080, status=2)
    file.write_text(DECLARATIONS + "node: {name: clinic}\n")
    assert "doctor" in output("check-config", file, status=2)
    for field, fault in [("strung", "strung"), ("{type: string, references: staff}", "visits.fields.nurse.references")]:
        file.write_text(DECLARATIONS.replace("string", field))
        text = output("check-config", file, status=2)
        assert fault in text and "doctor" not in text
