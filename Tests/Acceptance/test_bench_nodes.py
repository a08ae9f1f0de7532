"""The nodes that benchmarks start."""

import pathlib
import subprocess

import pytest
from harness.nodes import TETHERED, eventually, executable


@pytest.mark.exhaustive
@pytest.mark.parametrize("benchmark", ["transports", "compare"])
def test_the_nodes_of_both_clusters_have_a_key(benchmark: str, tmp_path: pathlib.Path) -> None:
    def configurations() -> list[str]:
        return [text for path in tmp_path.rglob("*.yaml") if "seeds" in (text := path.read_text())]

    options = [executable(), "--rounds=1"] if benchmark == "compare" else ["--seconds=0.02"]
    with subprocess.Popen([*TETHERED, executable(), "bench", benchmark, *options, f"--directory={tmp_path}"]) as bench:
        try:
            eventually("two clusters have started", lambda: len(configurations()) >= 6)
            assert {"encrypt_key" in text for text in configurations()} == {True}
        finally:
            bench.terminate()
