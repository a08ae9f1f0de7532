"""The bytes of each kind of message between nodes: the samples of `Tests/FuzzTests/Wire`, encoded by a release."""

import json
import os
import pathlib
import re
import subprocess
import tempfile

from harness.nodes import ROOT, require, run

SAMPLES: pathlib.Path = ROOT / "Tests/FuzzTests/Wire"
MAIN: str = "for sample in try WireSample.all() { print(try sample.line()) }\n"
# The modules that the samples import, and all below them.
MODULES: list[str] = [
    "ACSCluster",
    "ACSMembership",
    "ACSReplicatedData",
    "ACSReplication",
    "ACSRuntime",
    "ACSZMQWire",
    "CACSSockets",
    "CACSZMQGuard",
    "ContainersPreview",
    "DequeModule",
    "HeapModule",
    "InternalCollectionsUtilities",
    "Keys",
    "Transport",
    "TransportKit",
    "TransportUDP",
    "TransportZMQ",
]


def plan_of(build: pathlib.Path) -> str:
    """The commands that have made a directory such as .build/debug."""
    plan = build.resolve().parents[1] / f"{build.resolve().name}.yaml"
    require(plan.exists() and (build / "Modules").is_dir(), f"{build} is no directory that `swift build` has made")
    return plan.read_text()


def compiler_options(build: pathlib.Path) -> list[str]:
    """The target, and the modules in C as the build has given them to the compiler."""
    command = "".join(re.findall(r'"-module-name","(?:ACSExecutable|AutoClusterSyncHummingbird)".*', plan_of(build)))
    options = [word for option in re.findall(r'"-Xcc","([^"]*)"', command) for word in ["-Xcc", option]]
    return [*options, "-target", json.loads(run("swift", "-print-target-info"))["target"]["triple"]]


def messages(build: pathlib.Path) -> str:
    """Links the samples with the objects in a directory such as .build/release, and returns one line for each."""
    [package] = set(re.findall(r'"-module-name","ACSReplication".*?"-package-name","([^"]*)"', plan_of(build)))
    objects = [path for module in MODULES for path in sorted((build / f"{module}.build").rglob("*.o"))]
    with tempfile.TemporaryDirectory(prefix="acs-messages-") as name:
        main, program = pathlib.Path(name, "main.swift"), pathlib.Path(name, "samples")
        main.write_text(MAIN)
        command = ["swiftc", "-swift-version", "6", "-wmo", "-package-name", package, *compiler_options(build)]
        command += ["-I", str(build / "Modules"), "-module-cache-path", f"{name}/cache", "-use-ld=lld"]
        command += map(os.fspath, [main, *sorted(SAMPLES.glob("WireSample*.swift")), *objects])
        result = subprocess.run([*command, "-o", program], capture_output=True, text=True)
        require(result.returncode == 0, f"the samples do not compile against {build}: {result.stderr}")
        return run(str(program))
