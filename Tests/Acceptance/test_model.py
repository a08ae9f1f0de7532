"""Compares a cluster of real nodes with one ideal node, over all requests and commands that touch records.

    pytest -s Tests/Acceptance/test_model.py --model-minutes 20 --seed 7 -k udp

A seed fixes the choices, but not the timing of the nodes. model/__init__.py tells how to add a step.
"""

import pathlib

import pytest
from harness.namespaces import hosts_denial
from harness.nodes import Node
from model import differences, surface
from model.hosts import DECLARATIONS, make_network, protect
from model.machine import Run


@pytest.mark.exhaustive
@pytest.mark.isolated("net")
def test_a_cluster_equals_one_ideal_node(transport: str, pytestconfig: pytest.Config) -> None:
    if cause := hosts_denial():
        pytest.skip(f"needs named network namespaces: {cause}")
    make_network()
    Run(transport, pytestconfig.option.seed, pytestconfig.option.model_minutes).finish()


def test_each_route_and_command_has_a_step_or_a_reason(tmp_path: pathlib.Path) -> None:
    node = Node(tmp_path, "alone")
    node.settings.update(DECLARATIONS)
    protect(node)
    with node.running():
        offered = surface.routes(node) | surface.commands()
    assert offered - surface.claimed() == surface.exempt()
    assert surface.claimed() <= offered


def test_the_excuses_are_the_rows_of_the_manual() -> None:
    assert [row.value for row in differences.Row] == differences.rows_of_manual()
