"""Builds the first example of docs/swift.md as a user would, in a package outside of this repository.

The page's manifest gets the URL of a clone without tags. The package also gets modules with everyday names, which
must not collide with ours. The test takes a first build's time.
"""

import re
import subprocess
from pathlib import Path

import pytest
from harness.library import block, check_contents, manual_example, run_cluster
from harness.nodes import ROOT

pytestmark = pytest.mark.on_demand

OWN_MODULES = ["Benchmarks", "CSQLite", "Commands", "Operations", "Prometheus", "Runtime", "Store", "TestSupport"]


def install(folder: Path, example: str) -> Path:
    manifest = block("docs/swift.md", "// swift-tools-version")
    url, branch = re.findall(r'url: "(.*?)", branch: "(.*?)"', manifest)[0]
    clone, package = folder / "auto-cluster-sync", folder / "shop"
    subprocess.run(["git", "clone", "--quiet", "--no-tags", ROOT, clone], check=True)
    subprocess.run(["git", "-C", clone, "checkout", "--quiet", "-B", branch], check=True)
    for name in ["shop", *OWN_MODULES]:
        (package / "Sources" / name).mkdir(parents=True)
    for name in OWN_MODULES:
        (package / "Sources" / name / "Own.swift").write_text(f"public let own{name}: Int = 1\n")
        manifest += f'package.targets.append(.target(name: "{name}"))\n'
        manifest += f'package.targets[0].dependencies.append("{name}")\n'
    (package / "Package.swift").write_text(manifest.replace(url, clone.as_uri()))
    (package / "Sources/shop/main.swift").write_text(example)
    subprocess.run(["swift", "build", "--package-path", package], check=True)
    return package / ".build/debug/shop"


def test_a_package_that_depends_on_a_clone_builds_and_runs_as_a_cluster(tmp_path: Path) -> None:
    executable = install(tmp_path, manual_example())
    check_contents(executable)
    run_cluster(tmp_path, executable)
