"""Checks the programs of Examples/sessions and Examples/tcp-transport, which must be built into .build/release."""

import subprocess

import pytest
from harness.nodes import ROOT, run

pytestmark = pytest.mark.extended


def test_a_session_outlives_the_instance_that_made_it() -> None:
    assert subprocess.run([ROOT / "Examples/sessions/test", ROOT / ".build/release/sessions"]).returncode == 0


def test_a_node_with_its_own_transport_links_no_libzmq() -> None:
    assert "libzmq" not in run("ldd", ROOT / ".build/release/tcp-node")
