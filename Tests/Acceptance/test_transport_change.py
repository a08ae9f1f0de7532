"""Runs the commands of "Changing the transport" in docs/transports.md on real nodes with the files of deploy/.

harness/platform stands in for ssh, systemd, Docker and Kubernetes.
"""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.network import make_hosts
from harness.nodes import NO_ANSWER, PATIENCE_SECONDS, ROOT, Endpoint, eventually, executable, keep_logs, run

pytestmark = [pytest.mark.exhaustive, pytest.mark.isolated("net")]

NAME: str = "auto-cluster-sync"
TOKEN: str = "0123456789abcdef"
# In the order of the manual's blocks.
HOSTS: dict[str, list[str]] = {
    "package": ["a", "b", "c"], "compose": ["node-1", "node-2", "node-3"],
    "kubernetes": [f"{NAME}-{number}" for number in range(3)],
}
FIRST_START: dict[str, str] = {
    "package": f'for host in $HOSTS; do ssh root@$host "systemctl start {NAME}"; done',
    "compose": "docker compose up --detach --wait --force-recreate",
    "kubernetes": "kubectl apply -f deploy/kubernetes.yaml && kubectl delete pod $HOSTS",
}
# In a file system that ends with the namespaces.
SCENE: pathlib.Path = pathlib.Path("/run/scene")


class Deployment:
    """Three nodes that begin with udp."""

    def __init__(self, platform: str) -> None:
        self.platform: str = platform
        self.acknowledged: list[str] = []
        self.nodes: list[Endpoint] = []
        for host in make_hosts(*HOSTS[platform]):
            self.nodes.append(Endpoint(8080, host.name, None if platform == "package" else TOKEN))
            self.nodes[-1].host = host.address
        self.make_files()
        os.environ.update(SCENE=str(SCENE), HOSTS=" ".join(HOSTS[platform]), PATH=f"{SCENE}/bin:{os.environ['PATH']}")
        self.shell(FIRST_START[platform])
        self.await_whole("udp")

    def make_files(self) -> None:
        shutil.copytree(ROOT / "deploy", SCENE / "deploy")
        # These mounts keep the machine's own folders unchanged.
        for folder in "bin", f"etc/{NAME}":
            (SCENE / folder).mkdir(parents=True)
        peers = f"{NAME}-peers"
        names = "".join(f"{node.host} {node.name} {node.name}.{peers} {peers}\n" for node in self.nodes)
        (SCENE / "etc/hosts").write_text(f"127.0.0.1 localhost\n{names}")
        for file in "passwd", "group", "ld.so.cache":
            shutil.copy(f"/etc/{file}", SCENE / "etc")
        run("mount", "--bind", SCENE / "etc", "/etc")
        run("mount", "-t", "tmpfs", "tmpfs", "/var/lib")
        os.mkdir(f"/var/lib/{NAME}")
        (SCENE / "bin" / NAME).symlink_to(executable())
        for program in "ssh", "systemctl", "docker", "kubectl":
            (SCENE / "bin" / program).symlink_to(ROOT / "Tests/Acceptance/harness/platform")
        os.umask(0o077)
        os.makedirs(f"/run/secrets/{NAME}")
        key = run(executable(), "-keygen").strip()
        for file, secret in ("cluster-key", key), ("tokens", TOKEN), ("admin-tokens", f"admin-{TOKEN}"):
            for folder in "", NAME:
                pathlib.Path("/run/secrets", folder, file).write_text(secret)
        packaged = (ROOT / "deploy/debian/config.yaml").read_text()
        packaged = packaged.replace("host: 127.0.0.1", "host: 0.0.0.0\n    allow_open: true")
        packaged += f'cluster:\n  seeds: ["a:7946", "b:7946", "c:7946"]\n  encrypt_key: "{key}"\n'
        for node in self.nodes:
            for folder in "etc", "data":
                (SCENE / node.name / folder).mkdir(parents=True)
            (SCENE / node.name / "etc/config.yaml").write_text(packaged)
            (SCENE / node.name / "log").touch()
            keep_logs(SCENE / node.name / "log")

    def shell(self, script: str, succeeds: bool = True) -> str:
        folder = SCENE / "deploy" if self.platform == "compose" else SCENE
        command = ["sh", "-c", script]
        result = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
        assert (result.returncode == 0) == succeeds, result.stdout + result.stderr
        return result.stderr

    def change(self, kind: str, succeeds: bool = True) -> None:
        manual = (ROOT / "docs/transports.md").read_text()
        section = manual.partition("## Changing the transport\n")[2].partition("\n## ")[0]
        blocks = dict(zip(HOSTS, re.findall(r"^```sh\n(.*?)^```", section, re.MULTILINE | re.DOTALL), strict=True))
        before = len(self.events())
        self.shell(blocks[self.platform].replace("kind=zmq", f"kind={kind}"), succeeds)
        assert self.events()[before:] == (["stop"] * 3 + ["start"] * 3 if succeeds else [])

    def events(self) -> list[str]:
        return (SCENE / "events").read_text().split()[::2]

    def await_whole(self, kind: str) -> None:
        def holds() -> bool:
            try:
                infos = [node.ask("GET", "/health/info") for node in self.nodes]
            except NO_ANSWER:
                return False
            return len({info.get("fingerprint") for info in infos}) == 1 and all(
                info["ready"] and info["synced"] and info["transport"] == kind
                and [member["status"] for member in info["members"]] == ["alive"] * 3 for info in infos)

        eventually(f"the nodes are one cluster over {kind}", holds)
        for node in self.nodes:
            assert set(self.acknowledged) <= {todo["extern_id"] for todo in node.ask("GET", "/todos")}

    def write(self) -> None:
        for node in self.nodes:
            key = os.urandom(8).hex()
            with contextlib.suppress(*NO_ANSWER):
                if node.request("POST", "/todos", {"extern_id": key, "todo": "x"})[0] == 201:
                    self.acknowledged.append(key)

    @contextlib.contextmanager
    def writing(self) -> Iterator[None]:
        done = threading.Event()
        before = len(self.acknowledged)

        def keep_writing() -> None:
            while not done.wait(0.1):
                self.write()

        with ThreadPoolExecutor() as pool:
            writer = pool.submit(keep_writing)
            try:
                eventually("writes are acknowledged", lambda: len(self.acknowledged) > before)
                yield
            finally:
                done.set()
            writer.result()


@pytest.mark.parametrize("platform", HOSTS)
def test_a_change_there_and_back_keeps_all_writes_and_a_typo_stops_no_node(platform: str) -> None:
    deployment = Deployment(platform)
    for kind in "zmq", "udp":
        with deployment.writing():
            deployment.change(kind)
        deployment.await_whole(kind)
    deployment.change("zqm", succeeds=False)
    deployment.await_whole("udp")


def test_an_upgrade_refuses_to_split_a_cluster_and_the_change_mends_a_split_one() -> None:
    deployment = Deployment("kubernetes")
    deployment.write()
    deployment.await_whole("udp")
    deployment.shell("sed -i 's/kind: udp/kind: zmq/' deploy/kubernetes.yaml")
    deployment.shell("kubectl apply -f deploy/kubernetes.yaml")
    complaint = deployment.shell("ROLLOUT_TRIES=12 deploy/rollout upgrade", succeeds=False)
    assert "stop" not in deployment.events()
    assert "deploy/rollout transport" in complaint
    assert "also change its image" in deployment.shell("IMAGE=new deploy/rollout transport", succeeds=False)
    assert "stop" not in deployment.events()

    deployment.shell(f"kubectl delete pod {NAME}-2 && kubectl exec {NAME}-2 -- {NAME} probe --wait 90")
    deployment.write()
    assert len(deployment.acknowledged) == 6
    deployment.change("zmq")
    deployment.await_whole("zmq")
