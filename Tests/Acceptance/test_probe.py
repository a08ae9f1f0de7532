"""`probe --wait`, and the probe for balancers."""

import json
import pathlib
import socket
import subprocess

import pytest
from harness.importing import command, has
from harness.nodes import PATIENCE_SECONDS, TETHERED, Node, eventually, executable, require
from harness.ports import free_port


def test_a_probe_waits_for_a_node_that_starts_later(tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, "late") as node, socket.create_server(("127.0.0.1", node.port)) as stand_in:
        words = [*TETHERED, executable(), "probe", "--synced", "--json", "--wait", "2m", "--url", node.url]
        with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as probe:
            stand_in.settimeout(PATIENCE_SECONDS)
            stand_in.accept()[0].close()
            stand_in.close()
            node.start()
            output = probe.communicate(timeout=PATIENCE_SECONDS)[0]
    require(probe.returncode == 0 and json.loads(output) == {"ready": True, "synced": True}, output)


def test_a_probe_that_gives_up_names_what_the_node_waits_for(tmp_path: pathlib.Path) -> None:
    seed = f"127.0.0.1:{free_port()}"
    with Node(tmp_path, "alone") as node:
        for join_timeout, options, state in [(600, [], "503"), (0.1, ["--synced"], "ready, but not synced")]:
            node.settings["cluster"].update(seeds=[seed], join_timeout=join_timeout)
            node.start()
            node.await_state("ready" if options else "cluster_mode")
            eventually("the node seeks its seed", lambda: node.info().get("waits_for"))
            has(command(node, "probe", "--wait", "1s", *options, status=1)[1], state, f"the seed {seed}")
            node.stop()


def test_a_probe_gives_up_on_a_listener_that_never_answers() -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        port = silent.getsockname()[1]
        has(command(None, "probe", "--wait", "1", "--timeout", "1h", "--port", port, status=1)[1], "no answer")


@pytest.mark.parametrize("time", ["soon", "8d", "=-1", ""])
def test_a_wrong_time_is_refused(time: str) -> None:
    words = [f"--wait{time}"] if time.startswith("=") else ["--wait", time]
    has(command(None, "probe", *words, "--port", free_port(), status=2)[1], "--wait")


def test_the_probe_for_balancers_needs_no_token(tmp_path: pathlib.Path) -> None:
    node = Node(tmp_path, "guarded")
    node.settings["node"]["http"]["token"] = "the-token-of-the-clients"
    with node.running():
        statuses = [node.request("GET", f"/health/ready?writes={value}")[0] for value in ["true", "false", "maybe"]]
    require(statuses == [200, 200, 422], f"the answers are {statuses}")
