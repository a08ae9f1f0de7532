"""Compares a cluster of real nodes with one ideal node, over all requests and commands that touch records.

    pytest -s Tests/Acceptance/test_model.py --model-minutes 20 --seed 7 -k 'ideal and udp and long'

A seed fixes the choices, but not the timing of the nodes. model/__init__.py tells how to add a step.
"""

import pathlib

import pytest
from harness.namespaces import hosts_denial
from harness.nodes import ROOT, Node
from model import differences, surface
from model.hosts import DECLARATIONS, RETENTIONS, make_network, protect
from model.invariants import Caveat
from model.ledger import RareCase
from model.loss_scripts import LOSSES
from model.machine import Run
from model.repeat_ends import ENDS, delete_beside_repeated_assignment
from model.repeat_scripts import REPEATS
from model.scenes import scene
from model.scripts import BREACHES, DIFFERENCES


def prepare_network() -> None:
    if cause := hosts_denial():
        pytest.skip(f"needs named network namespaces: {cause}")
    make_network()


@pytest.mark.exhaustive
@pytest.mark.isolated("net")
@pytest.mark.parametrize("retention", RETENTIONS)
def test_a_cluster_equals_one_ideal_node(transport: str, retention: str, pytestconfig: pytest.Config) -> None:
    prepare_network()
    Run("ideal", transport, retention, pytestconfig.option.seed, pytestconfig.option.model_minutes).finish()


@pytest.mark.exhaustive
@pytest.mark.isolated("net")
@pytest.mark.parametrize("retention", RETENTIONS)
def test_clients_alone_lose_no_value(transport: str, retention: str, pytestconfig: pytest.Config) -> None:
    """The ledger judges the run above too. This one has only default declarations, and many more merges a minute."""
    prepare_network()
    Run("alone", transport, retention, pytestconfig.option.seed, pytestconfig.option.model_minutes).finish()


@pytest.mark.exhaustive
@pytest.mark.isolated("net")
def test_repeats_change_nothing(transport: str, pytestconfig: pytest.Config) -> None:
    """Behind each cut, both sides execute requests for each record. Fewer other steps leave more time for that."""
    prepare_network()
    Run("nothing", transport, "long", pytestconfig.option.seed, pytestconfig.option.model_minutes).finish()


@pytest.mark.isolated("net")
@pytest.mark.parametrize("name", LOSSES)
def test_a_lost_value_leaves_a_trace_when(name: str) -> None:
    prepare_network()
    with scene() as played:
        LOSSES[name](played, *played.world.hosts)
        assert played.world.tally.fates, "no value has lost"
        assert not played.world.tally.rare_cases


@pytest.mark.isolated("net")
@pytest.mark.parametrize("row", differences.Row, ids=lambda row: row.value)
def test_a_scripted_history_provokes_the_row(row: differences.Row) -> None:
    prepare_network()
    with scene() as played:
        DIFFERENCES[row](played, *played.world.hosts)
        assert played.world.tally.excused[row], "the model has not needed this excuse"


@pytest.mark.isolated("net")
@pytest.mark.parametrize("name", BREACHES)
def test_the_invariants_hold_when(name: str) -> None:
    prepare_network()
    with scene() as played:
        BREACHES[name](played, *played.world.hosts)
        assert not played.world.tally.caveats


@pytest.mark.isolated("net")
@pytest.mark.parametrize("name", REPEATS | ENDS)
def test_a_request_with_a_key_counts_once_when(name: str) -> None:
    prepare_network()
    with scene() as played:
        (REPEATS | ENDS)[name](played, *played.world.hosts)
        assert played.world.tally.twins, "no second node has executed the request"
        assert not played.world.tally.rare_cases


@pytest.mark.isolated("net")
def test_a_deleted_count_may_lack_an_increment_that_only_a_repeat_has_seen() -> None:
    prepare_network()
    with scene() as played:
        delete_beside_repeated_assignment(played, *played.world.hosts)
        assert list(played.world.tally.rare_cases) == [RareCase.MISCOUNTED]


def test_each_route_and_command_has_a_step_or_a_reason(tmp_path: pathlib.Path) -> None:
    node = Node(tmp_path, "alone")
    node.settings.update(DECLARATIONS)
    protect(node)
    with node.running():
        offered = surface.routes(node) | surface.commands()
    assert offered - surface.claimed() == surface.exempt()
    assert surface.claimed() <= offered


def test_the_excuses_are_the_rows_of_the_table() -> None:
    assert [row.value for row in differences.Row] == differences.rows_of_table()
    assert list(DIFFERENCES) == list(differences.Row)


def test_the_manual_warns_of_each_exception_from_the_invariants() -> None:
    for page, words in [*(caveat.value for caveat in Caveat), *(("rare-cases.md", case.value) for case in RareCase)]:
        assert words in " ".join((ROOT / "docs" / page).read_text().split()), f"docs/{page} no longer says: {words}"
