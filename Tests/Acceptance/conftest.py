"""The options and markers of the acceptance tests. AUTO_CLUSTER_SYNC names the executable under test."""

import contextlib
import errno
import functools
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
from collections.abc import Generator, Iterator
from xml.etree import ElementTree

import pytest
from harness.checks import Stage
from harness.machines import new_group
from harness.namespaces import denial, enter_group, in_namespaces, is_isolated, is_root, isolated_environment
from harness.nodes import LOGS
from harness.walk import Walk

SHOWN_LOG_CHARACTERS = 4_000


def absolute(text: str) -> pathlib.Path:
    return pathlib.Path(text).resolve()


def pytest_addoption(parser: pytest.Parser) -> None:
    add = parser.getgroup("acceptance").addoption
    add("--seed", type=int, default=1, help="tests with random choices, such as test_model.py: their seed")
    add("--pairs", type=int, default=2_000, help="test_effects.py: the pairs of declarations in its long run")
    add("--model-minutes", type=float, default=0, help="test_model.py: the least time for each transport")
    add("--chinook", type=absolute, metavar="FOLDER", help="test_queries.py: the folder of ChinookData.json[.gz]")
    add("--database", type=absolute, metavar="FILE", help="test_init.py: the SQLite database that goes to three hosts")
    add("--release", metavar="VERSION", help="test_upgrade.py: the release to upgrade from; default: the last one")
    add("--pair", default="", metavar="TEXT", help="test_machines.py: only the pairs with this text in their names")
    add("--pictures", type=absolute, metavar="FOLDER", help="browser walks: where pictures of each state are kept")
    add("--url", help="test_docs_page.py: a node that runs already; its todos are changed")


def pytest_configure() -> None:
    # Like Ctrl-C, these let the running test end its processes.
    for number in [signal.SIGTERM, signal.SIGHUP]:
        signal.signal(number, signal.default_int_handler)
    # Debian gives only root the folders of nft and sysctl.
    os.environ["PATH"] += ":/usr/sbin:/sbin"


def pytest_collection_modifyitems(session: pytest.Session, config: pytest.Config, items: list[pytest.Item]) -> None:
    unasked = [item for item in items if item.get_closest_marker("on_demand") and not session.isinitpath(item.path)]
    config.hook.pytest_deselected(items=unasked)
    items[:] = [item for item in items if item not in unasked]


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Adds the nodes' logs to the text of a failure, which also goes into a JUnit file."""
    report = yield
    if report.failed and hasattr(report.longrepr, "addsection"):
        for path, log in LOGS.items():
            report.longrepr.addsection(f"the end of {path}", log.read()[-SHOWN_LOG_CHARACTERS:])
    while report.when == "teardown" and LOGS:
        LOGS.popitem()[1].close()
    return report


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Hands an `isolated` test to a second pytest in new namespaces. Both set up the test's fixtures.

    If the test has a fixture `control_group`, the second pytest starts in that group.
    """
    marker = pyfuncitem.get_closest_marker("isolated")
    if not marker or is_isolated():
        return None
    isolate = in_namespaces(*marker.args)
    if cause := denial(*isolate, "true"):
        pytest.skip(f"needs namespaces: {cause}")
    database, group = pyfuncitem.config.option.database, pyfuncitem.funcargs.get("control_group")
    with tempfile.TemporaryDirectory(prefix="acs-isolated-") as folder:
        report = pathlib.Path(folder, "report.xml")
        command = [*isolate, sys.executable, "-m", "pytest", f"{pyfuncitem.path}::{pyfuncitem.name}"]
        command += ["-qqs", "--no-summary", f"--junitxml={report}"]
        command += [f"--database={database}"] if database else []
        command += [f"{name}={pyfuncitem.config.getoption(name)}" for name in ["--seed", "--model-minutes", "--pair"]]
        enter = functools.partial(enter_group, group) if group else None
        status = subprocess.run(command, env=isolated_environment(), preexec_fn=enter).returncode
        outcomes = ElementTree.parse(report).findall(".//testcase/*[@message]") if report.exists() else []
    if status != 0:
        texts = [outcome.text or "" for outcome in outcomes]
        pytest.fail("\n".join(texts) or f"the isolated pytest ended with {status}", pytrace=False)
    if outcomes:
        pytest.skip(outcomes[0].attrib["message"])
    return True


@pytest.fixture
def tmp_path() -> Iterator[pathlib.Path]:
    """pytest's own folder has the user's name, so the root of a user namespace would meet that of the real root."""
    with tempfile.TemporaryDirectory(prefix="acs-test-") as name:
        yield pathlib.Path(name)


@pytest.fixture
def control_group() -> Iterator[pathlib.Path | None]:
    if not is_root():
        pytest.skip("needs root, for machines with systemd")
    if cause := denial(*in_namespaces(), "true"):
        pytest.skip(f"needs namespaces: {cause}")
    with contextlib.ExitStack() as ends:
        try:
            group = None if is_isolated() else ends.enter_context(new_group())
        except OSError as error:
            if error.errno in (errno.EACCES, errno.EPERM, errno.EROFS) and "cgroup" in str(error.filename):
                pytest.skip(f"needs a control group: {error}")
            raise
        yield group


@pytest.fixture(params=["udp", "zmq"])
def transport(request: pytest.FixtureRequest) -> str:
    return request.param


@pytest.fixture(params=[False, pytest.param(True, marks=pytest.mark.measured)], ids=["unmeasured", "measured"])
def is_measured(request: pytest.FixtureRequest) -> bool:
    """Runs a test twice: in CI for its behaviour, and with the marker `measured` for its bounds on time or memory."""
    return request.param


@pytest.fixture
def stage(pytestconfig: pytest.Config) -> Iterator[Stage]:
    with Stage(pytestconfig.option.pictures) as stage:
        yield stage


@pytest.fixture
def walk(stage: Stage) -> Walk:
    return Walk(stage)
