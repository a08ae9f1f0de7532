"""Release 0.7.0 reads no compressed sums. Nodes on 127.0.0.1 compress nothing, so these have hosts of their own."""

import pathlib

import pytest
from harness.network import HostedNode, make_hosts
from harness.nodes import await_settled, build_released, executable, run
from harness.returns import COLLECTIONS, sell

pytestmark = [pytest.mark.exhaustive, pytest.mark.isolated("net")]


@pytest.mark.parametrize("transport", ["udp", "zmq"])
@pytest.mark.parametrize("old_name", ["office", "till"])
def test_a_till_returns_beside_release_0_7(tmp_path: pathlib.Path, transport: str, old_name: str) -> None:
    key = run(executable(), "-keygen").strip()
    office, till = nodes = [HostedNode(tmp_path, host, transport, key) for host in make_hosts("office", "till")]
    programs = {node: build_released("0.7.0") if node.name == old_name else executable() for node in nodes}
    with office, till:
        for node in nodes:
            node.settings["collections"] = COLLECTIONS
            node.settings["cluster"] |= {"seeds": [office.address, till.address], "profile": "wan"}
            node.start(programs[node])
        await_settled(nodes)
        sell(office, "tea", 300)
        await_settled(nodes)
        till.kill()
        sell(office, "tea", 600)
        # The office can no longer send those sales again, so only a comparison brings them.
        office.kill()
        for node in nodes:
            node.start(programs[node])
        await_settled(nodes)
        for node in nodes:
            assert node.info()["record_count"] == 900 and "broke the protocol" not in node.log.read_text()
