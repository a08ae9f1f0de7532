"""The program with the variables of deploy/Dockerfile, on a host whose gateway stands in for Docker's host.
test_image.py builds the image.
"""

import contextlib
import pathlib
import re

import pytest
from harness.nodes import ROOT, Endpoint, executable, run
from harness.sites import Host, Site, stop

pytestmark = pytest.mark.isolated("net")

VARIABLES: list[str] = re.findall(r"(?m)^ENV (AUTO_CLUSTER_SYNC_\S+)", (ROOT / "deploy/Dockerfile").read_text())


def status(client: Host, container: Host, token: str | None) -> int:
    node = Endpoint(8080, container.name, token)
    node.host = container.addresses[0]
    with client.inside():
        return node.request("GET", "/todos")[0]


def test_the_made_token_lasts_and_counts_without_tls_only_from_the_gateway(tmp_path: pathlib.Path) -> None:
    with contextlib.ExitStack() as ends:
        site = Site(tmp_path, ends, versions=(4,))
        gateway, container, other = map(site.add, ["gateway", "container", "other"])
        container.shell(f"ip route add default via {gateway.addresses[0]}")
        container.prefix = list(VARIABLES)
        file = container.disk / "tokens"
        run(*container.command(executable(), "-keygen"))
        assert not file.exists()

        node = container.start(executable())
        container.probe()
        token = file.read_text().strip()
        log = (container.directory / "log").read_text()
        assert str(file) in log and token not in log and file.stat().st_mode & 0o777 == 0o600
        assert [status(gateway, container, each) for each in (token, None)] == [200, 401]
        assert [status(other, container, each) for each in (token, None)] == [403, 401]
        for words in "status", "probe --synced", "todos add tea", "backup copy.db":
            run(*container.command(executable(), *words.split()))
        stop(node)

        node = container.start("AUTO_CLUSTER_SYNC_ALLOW_CLEAR=192.0.2.0/24,10.0.0.1", executable())
        container.probe()
        assert status(other, container, token) == 200
        stop(node)

        file.unlink()
        (container.disk / "config.yaml").write_text("node: {http: {allow_open: true}}")
        container.start(executable(), "-config", "config.yaml")
        container.probe()
        assert status(other, container, None) == 200 and not file.exists()
