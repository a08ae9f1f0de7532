"""The public Swift symbols of the library products, from their symbol graphs. One symbol is one line."""

import json
import pathlib
import re
import tempfile
from collections.abc import Iterator

from harness.nodes import require, run

# The compiler adds these conformances by itself, and differently from version to version.
IMPLICIT: set[str] = {"Swift.BitwiseCopyable", "Swift.Copyable", "Swift.Escapable", "Swift.SendableMetatype"}
MANIFEST: pathlib.Path = pathlib.Path(__file__).resolve().parents[2] / "Package.swift"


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


def symbols(build: pathlib.Path) -> list[str]:
    """Extracts the graphs from the modules in a directory such as .build/debug."""
    options = compiler_options(build)
    products = re.findall(r"\.library\(name: \S+ targets: \[(.*?)\]", MANIFEST.read_text())
    with tempfile.TemporaryDirectory(prefix="acs-symbols-") as name:
        for module in sorted(set(re.findall(r"\w+", " ".join(products)))):
            output = pathlib.Path(name, module)
            output.mkdir()
            places = ["-I", build / "Modules", "-module-cache-path", f"{name}/cache", "-output-dir", output]
            run("swift", "symbolgraph-extract", "-module-name", module, "-skip-synthesized-members", *options, *places)
        return read_graphs(pathlib.Path(name))


def read_graphs(directory: pathlib.Path) -> list[str]:
    """The directory has a folder for each module."""
    return sorted({line for file in directory.glob("*/*.symbols.json") for line in lines(file)})


def lines(file: pathlib.Path) -> Iterator[str]:
    """A mangled name has the types of a symbol; `swift demangle` reads it."""
    graph = json.loads(file.read_text())
    names: dict[str, str] = {}
    for symbol in graph["symbols"]:
        identifier = symbol["identifier"]["precise"]
        name = names[identifier] = ".".join([graph["module"]["name"], *symbol["pathComponents"]])
        yield f"{name} {identifier.replace('s:', '$s', 1)}"
        declaration = "".join(fragment["spelling"] for fragment in symbol["declarationFragments"])
        if re.search(r"\bvar\b", declaration) and not re.search(r"\{ get[^}]*(?<!set) \}$", declaration):
            yield f"{name} can be set"
    for relation in graph["relationships"]:
        if relation["kind"] == "conformsTo" and relation["source"] in names:
            protocol = relation.get("targetFallback") or names[relation["target"]]
            if protocol not in IMPLICIT:
                yield f"{names[relation['source']]} conforms to {protocol}"
