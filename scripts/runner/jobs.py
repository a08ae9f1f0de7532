"""Finds the jobs of each group of tests. Paths are relative to the project's root."""

import collections
import dataclasses
import enum
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

PYTEST: str = ".build/checkers/bin/pytest"
ACCEPTANCE: str = "Tests/Acceptance"


class Kind(enum.Enum):
    # Tests that may use sockets and have deadlines. The command takes the path of a JUnit report as its last argument.
    SUITE = enum.auto()
    # Only computes, so it gets the processor time that the others leave.
    BACKGROUND = enum.auto()
    # Builds or downloads something for the suites, which wait for it.
    PREPARATION = enum.auto()


@dataclasses.dataclass(frozen=True)
class Job:
    name: str
    kind: Kind
    command: list[str]
    # The number of tests that the report must have, if it is known.
    test_count: int | None = None


def lines_of(*command: str) -> list[str]:
    try:
        result = subprocess.run(command, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        sys.exit(f"{command[0]} is missing: run `make build-tests`, or `make quick` for --debug")
    if result.returncode != 0 or not result.stdout.strip():
        sys.exit(f"{result.stdout}{result.stderr}{' '.join(command)} has listed nothing")
    return result.stdout.splitlines()


def swift_testing(build: Path, package: str) -> list[str]:
    return [f"{build}/{package}PackageTests.xctest", "--testing-library", "swift-testing", "--no-parallel"]


def swift(build: Path) -> Iterator[Job]:
    program = swift_testing(build, "auto-cluster-sync")
    # A line is Module.Suite/Nested/test(label:), or Module.test() outside of a suite.
    tests = lines_of(*program, "--list-tests")
    suites = collections.Counter(re.sub(r"[^/.]*\(.*", "", test) for test in tests)
    # Suites with real nodes take longest. The short ones fill the gaps at the end.
    for suite in sorted(suites, key=lambda name: (not name.startswith("ProcessTests."), name)):
        options = ["--filter", rf"^{re.escape(suite)}[^/]*\(", "--xunit-output"]
        yield Job(suite[:-1], Kind.SUITE, program + options, suites[suite])


def pytest_files(marks: str) -> Iterator[Job]:
    lines = lines_of(PYTEST, ACCEPTANCE, "--collect-only", "--verbosity=-1", "-m", marks)
    for file, count in collections.Counter(line.split("::")[0] for line in lines if ".py::" in line).items():
        path = f"{ACCEPTANCE}/{file}"
        yield Job(path, Kind.SUITE, [PYTEST, path, "-m", marks, "--junit-xml"], count)


def acceptance(_: Path) -> Iterator[Job]:
    return pytest_files("not extended and not on_demand")


def lint(_: Path) -> Iterator[Job]:
    formatter = "swift format lint --strict --recursive --configuration .swift-format"
    yield Job("swift format", Kind.BACKGROUND, [*formatter.split(), "Package.swift", "Sources", "Tests", "Examples"])
    yield Job("scripts/check-scripts", Kind.BACKGROUND, ["scripts/check-scripts"])


def simulations(build: Path, file: str) -> Iterator[Job]:
    # Each build of an example removes the link `build` for a moment.
    simulator = f"{build.resolve()}/simulator"
    transports = " ".join(lines_of(simulator, "transports")).split()
    for line in Path("Tests/SimulationTests", file).read_text().splitlines():
        if line and not line.startswith("#"):
            for arguments in dict.fromkeys(line.replace("EACH", transport) for transport in transports):
                yield Job(f"simulate {arguments}", Kind.BACKGROUND, [simulator, *arguments.split()])


def extended(build: Path) -> Iterator[Job]:
    yield Job("scripts/make-test-root", Kind.PREPARATION, ["scripts/make-test-root"])
    yield Job("scripts/check-traces", Kind.BACKGROUND, ["scripts/check-traces"])
    # These share SwiftPM's directory, so they run in turn.
    steps = [f"scripts/{name}" for name in ["check-documentation", "check-symbols", "build-examples"]]
    yield Job(", ".join(steps), Kind.PREPARATION, ["sh", "-exc", "\n".join(steps)])
    yield Job("Examples/tcp-transport", Kind.SUITE, [*swift_testing(build, "tcp-transport"), "--xunit-output"])
    yield from pytest_files("extended")


GROUPS: dict[str, Callable[[Path], Iterator[Job]]] = {
    "lint": lint,
    "acceptance": acceptance,
    "swift": swift,
    "regressions": lambda build: simulations(build, "regressions.txt"),
    "extended": extended,
    "campaigns": lambda build: simulations(build, "campaigns.txt"),
}
