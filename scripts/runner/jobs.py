"""Finds the jobs of each group of tests. Paths are relative to the project's root."""

import collections
import dataclasses
import enum
import itertools
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

from .quarters import quarter_of

PYTEST: str = ".build/checkers/bin/pytest"
ACCEPTANCE: str = "Tests/Acceptance"
# These Swift suites try many inputs or faults. They belong to the group `extended`.
FAULT_SUITES: set[str] = {
    "FuzzTests.FuzzTests",
    *(f"ProcessTests.{name}Tests" for name in ["Attack", "OpenAPI", "SerfMember"]),
    *(f"ProcessTests.{name}FaultTests" for name in ["Disk", "Network", "Process"]),
}
# These run many seeds of the simulator. They belong to the group `campaigns`.
SEED_SUITES: set[str] = {f"SimulationTests.{name}Tests" for name in ["Crowd", "Detection", "Meeting", "VirtualDisk"]}
LONG_SUITES: set[str] = FAULT_SUITES | SEED_SUITES
# These files wait for minutes, so they begin first.
SLOW_FILES: set[str] = {
    f"test_{name}.py"
    for name in ["drill", "links", "model", "package", "sites", "till", "trial", "turns", "warnings", "wireguard"]
}
# The tests of these files share one lock. The wait for it must not count against the time limit of a job.
MACHINE_FILES: set[str] = {f"test_{name}.py" for name in ["drill", "image", "package", "sites"]}
# The start of the test program takes longer than most suites, so several suites of a module share one.
SUITES_PER_PROCESS: int = 8
# The variable from which each sanitizer reads its options, and ours. Those of the caller come later, and so win.
SANITIZER_OPTIONS: dict[str, tuple[str, str]] = {
    "thread": ("TSAN_OPTIONS", "halt_on_error=1"),
    "address": ("ASAN_OPTIONS", "halt_on_error=1"),
}
# This suite tests our replacement of `open`. A sanitizer brings its own, which the linker prefers.
UNSANITIZED_SUITES: set[str] = {"NodeTests.DescriptorTests"}


class Kind(enum.Enum):
    # Tests that may use sockets and have deadlines. The command takes the path of a JUnit report as its last argument.
    SUITE = enum.auto()
    # A suite that bounds time or memory. It runs after all other suites, with only background jobs beside it.
    MEASUREMENT = enum.auto()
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
    expected_status: int = 0
    # The Swift module whose suites may share a process with this one.
    module: str | None = None
    # Only one such job runs at a time.
    needs_machines: bool = False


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


def swift_suites(build: Path, kind: Kind = Kind.SUITE) -> Iterator[Job]:
    program = swift_testing(build, "auto-cluster-sync")
    # A line is Module.Suite/Nested/test(label:), or Module.test() outside of a suite.
    tests = lines_of(*program, "--list-tests")
    function = ("measured" if kind == Kind.MEASUREMENT else "(?!measured)") + r"[^/.]*\("
    suites = collections.Counter(match[1] for test in tests if (match := re.match(rf"([^(]*[/.]){function}", test)))
    # Suites with real nodes take longest. The short ones fill the gaps at the end.
    for suite in sorted(suites, key=lambda name: (not name.startswith("ProcessTests."), name)):
        options = ["--filter", f"^{re.escape(suite)}{function}", "--xunit-output"]
        module = suite.partition(".")[0]
        shares = kind == Kind.SUITE and module != "ProcessTests" and suite[:-1] not in LONG_SUITES
        yield Job(suite[:-1], kind, program + options, suites[suite], module=module if shares else None)


def swift(build: Path) -> Iterator[Job]:
    return (job for job in swift_suites(build) if job.name not in LONG_SUITES)


def batched(jobs: list[Job]) -> Iterator[Job]:
    """Joins neighbouring suites of one module into one job."""
    for module, neighbours in itertools.groupby(jobs, key=lambda job: job.module):
        if module is None:
            yield from neighbours
            continue
        suites = list(neighbours)
        for start in range(0, len(suites), SUITES_PER_PROCESS):
            batch = suites[start : start + SUITES_PER_PROCESS]
            *program, _, report_option = batch[0].command
            pattern = "^(?:" + "|".join(job.command[-2].removeprefix("^") for job in batch) + ")"
            name = f"{module}." + ",".join(job.name.removeprefix(f"{module}.") for job in batch)
            yield Job(name, Kind.SUITE, [*program, pattern, report_option], sum(job.test_count or 0 for job in batch))


def pytest_files(marks: str, kind: Kind = Kind.SUITE) -> Iterator[Job]:
    lines = lines_of(PYTEST, ACCEPTANCE, "--collect-only", "--verbosity=-1", "-m", marks)
    files = collections.Counter(line.split("::")[0] for line in lines if ".py::" in line)
    for file in sorted(files, key=lambda name: name not in SLOW_FILES):
        path = f"{ACCEPTANCE}/{file}"
        command = [PYTEST, path, "-m", marks, "--junit-xml"]
        yield Job(path, kind, command, files[file], needs_machines=file in MACHINE_FILES)


def acceptance(_: Path) -> Iterator[Job]:
    return pytest_files("not (extended or measured or exhaustive or on_demand)")


def lint(_: Path) -> Iterator[Job]:
    formatter = "swift format lint --strict --recursive --configuration .swift-format"
    yield Job("swift format", Kind.BACKGROUND, [*formatter.split(), "Package.swift", "Sources", "Tests", "Examples"])
    yield Job("scripts/check-scripts", Kind.BACKGROUND, ["scripts/check-scripts"])


def simulation(build: Path, arguments: str, expected_status: int = 0) -> Job:
    # Each build of an example removes the link `build` for a moment.
    command = [f"{build.resolve()}/simulator", *arguments.split()]
    return Job(f"simulate {arguments}", Kind.BACKGROUND, command, expected_status=expected_status)


def simulator_lines(build: Path, file: str) -> Iterator[str]:
    transports = " ".join(lines_of(f"{build}/simulator", "transports")).split()
    for line in Path("Tests/SimulationTests", file).read_text().splitlines():
        if line and not line.startswith("#"):
            yield from dict.fromkeys(line.replace("EACH", transport) for transport in transports)


def regressions(build: Path) -> Iterator[Job]:
    for line in simulator_lines(build, "regressions.txt"):
        if not (match := re.fullmatch(r"(.*) --without \w+", line)):
            sys.exit(f"regressions.txt: expected --without MECHANISM at the end of: {line}")
        yield simulation(build, match[1])
        yield simulation(build, line, expected_status=1)


def campaigns(build: Path) -> Iterator[Job]:
    yield from (job for job in swift_suites(build) if job.name in SEED_SUITES)
    yield from (simulation(build, line) for line in simulator_lines(build, "campaigns.txt"))


def quarter(build: Path, number: int) -> Iterator[Job]:
    return (simulation(build, line) for line in quarter_of(simulator_lines(build, "campaigns.txt"), number))


def extended(build: Path) -> Iterator[Job]:
    yield Job("scripts/make-test-root", Kind.PREPARATION, ["scripts/make-test-root"])
    yield Job("scripts/build-examples", Kind.PREPARATION, ["scripts/build-examples"])
    yield Job("Examples/tcp-transport", Kind.SUITE, [*swift_testing(build, "tcp-transport"), "--xunit-output"])
    yield from (job for job in swift_suites(build) if job.name in FAULT_SUITES)
    yield from pytest_files("extended and not measured")


def measured(build: Path) -> Iterator[Job]:
    yield from swift_suites(build, Kind.MEASUREMENT)
    yield from pytest_files("measured", Kind.MEASUREMENT)


def exhaustive(_: Path) -> Iterator[Job]:
    # These need the network, which no suite has. Tests run these releases beside the present program.
    for line in ["scripts/make-test-root", "scripts/build-released"]:
        yield Job(line, Kind.PREPARATION, line.split())
    for script in ["scripts/check-traces", "scripts/check-documentation"]:
        yield Job(script, Kind.BACKGROUND, [script])
    yield from pytest_files("exhaustive")


def sanitized(sanitizer: str) -> Iterator[Job]:
    """The suites that `scripts/build-sanitized` has built. A report ends the process, so it is the end of the log."""
    variable, options = SANITIZER_OPTIONS[sanitizer]
    setting = f"{variable}={options} {os.environ.get(variable, '')}"
    leaks = f"LSAN_OPTIONS=suppressions={Path('Tests/Sanitizers/leaks.txt').absolute()}"
    for job in swift_suites(Path(f".build-{sanitizer}/debug").absolute()):
        if job.name in UNSANITIZED_SUITES:
            continue
        name, module = f"{sanitizer}:{job.name}", job.module and f"{sanitizer}:{job.module}"
        yield dataclasses.replace(job, name=name, module=module, command=["env", setting, leaks, *job.command])


GROUPS: dict[str, Callable[[Path], Iterator[Job]]] = {
    "lint": lint,
    "acceptance": acceptance,
    "swift": swift,
    "regressions": regressions,
    "extended": extended,
    "measured": measured,
    "exhaustive": exhaustive,
    "campaigns": campaigns,
    "thread": lambda _: sanitized("thread"),
    "address": lambda _: sanitized("address"),
}
