"""Builds deploy/Dockerfile with buildah, and starts the image. Local stand-ins replace the two base images.

    pytest Tests/Acceptance/test_image.py -m exhaustive     the runtime stage, around the executable under test
    pytest Tests/Acceptance/test_image.py -m on_demand -s   both stages, which compiles the program and needs a network
"""

import contextlib
import ctypes
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator

import pytest
from harness import machines
from harness.namespaces import is_isolated, is_root
from harness.nodes import PATIENCE_SECONDS, ROOT, Endpoint, eventually, executable, run

pytestmark = [pytest.mark.skipif(not is_root(), reason="needs root, for the users of an image"), pytest.mark.isolated]

NAME = "auto-cluster-sync"
DOCKERFILE = ROOT / "deploy/Dockerfile"
SWIFT_BASE, DEBIAN_BASE = re.findall(r"^FROM (\S+)", DOCKERFILE.read_text(), re.MULTILINE)
# What the toolchain needs by itself. The Dockerfile has to install the rest.
SWIFT_PACKAGES = "binutils ca-certificates gcc git libc6-dev libcurl4-openssl-dev libedit2 libncurses6 libsqlite3-0"
SWIFT_PACKAGES += " libstdc++-12-dev libxml2-dev pkg-config tzdata"
TOOLCHAIN = "/toolchain/usr"
SYSTEM_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
STEP_SECONDS = 3600
COMPILE_SECONDS = 8 * 3600
CLONE_NEWNET = 0x40000000


class Buildah:
    """buildah without a daemon or a registry. Its images and containers lie in one folder."""

    def __init__(self, folder: pathlib.Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.command = ["env", "BUILDAH_ISOLATION=chroot", "BUILDAH_FORMAT=docker", f"TMPDIR={folder}", "buildah"]
        self.command += [f"--root={folder}/storage", f"--runroot={folder}/run"]
        self.command += ["--storage-driver=overlay", "--storage-opt=overlay.skip_mount_home=true"]

    def __call__(self, *arguments: object) -> str:
        command = [*self.command, *map(str, arguments)]
        output = subprocess.check_output(command, stdin=subprocess.DEVNULL, text=True, timeout=STEP_SECONDS)
        return output.strip()

    @contextlib.contextmanager
    def container(self, image: str) -> Iterator[str]:
        name = self("from", "--pull-never", image)
        try:
            yield name
        finally:
            self("rm", name)

    def build(self, *options: str, seconds: int = STEP_SECONDS) -> None:
        command = [*self.command, "build", "--pull-never", *options, "-f", DOCKERFILE, "-t", NAME, ROOT]
        subprocess.run(command, stdin=subprocess.DEVNULL, check=True, timeout=seconds)


def make_debian_base(buildah: Buildah, script: str) -> None:
    with buildah.container("scratch") as base:
        with machines.prepare_root():
            buildah("copy", base, machines.ROOT, "/")
        buildah("config", f"--env=PATH={SYSTEM_PATH}", base)
        buildah("run", base, "sh", "-ec", script)
        buildah("commit", "--quiet", base, DEBIAN_BASE)


def git_mirrors() -> list[tuple[str, str]]:
    """This machine's replacements for addresses of repositories, each with the address that it replaces."""
    settings = run("git", "config", "--get-regexp", r"^url\..*\.insteadof$", statuses=(0, 1))
    return re.findall(r"^url\.(.*)\.insteadof (.*)$", settings, re.MULTILINE)


def make_swift_base(buildah: Buildah) -> None:
    with buildah.container(DEBIAN_BASE) as base:
        install = f"apt-get update; apt-get install -y --no-install-recommends {SWIFT_PACKAGES}"
        buildah("run", "--env=DEBIAN_FRONTEND=noninteractive", base, "sh", "-ec", install)
        for mirror, address in git_mirrors():
            buildah("run", base, "git", "config", "--system", "--add", f"url.{mirror}.insteadOf", address)
        buildah("config", f"--env=PATH={TOOLCHAIN}/bin:{SYSTEM_PATH}", base)
        buildah("commit", "--quiet", base, SWIFT_BASE)


def lent_folders() -> list[str]:
    """The options that mount this machine's Swift and its local mirrors of repositories."""
    resources = pathlib.Path(json.loads(run("swift", "-print-target-info"))["paths"]["runtimeResourcePath"])
    mirrors = sorted({mirror.removeprefix("file://") for mirror, _ in git_mirrors()})
    mounts = [f"{resources.parents[1]}:{TOOLCHAIN}", *(f"{path}:{path}" for path in mirrors if os.path.isdir(path))]
    return [f"--volume={mount}:ro" for mount in mounts]


def pass_on_apt_proxies() -> None:
    for scheme in ["http", "https"]:
        proxy = run("apt-config", "dump", "--format", "%v%n", f"Acquire::{scheme}::Proxy").split("\n")[0]
        if "://" in proxy:
            os.environ[f"{scheme}_proxy"] = proxy


def leave_network() -> None:
    """The containers share this process's network, and the image has a fixed port. Like Docker's, it has only IPv4."""
    assert is_isolated()
    assert ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0
    pathlib.Path("/proc/sys/net/ipv6/conf/default/disable_ipv6").write_text("1")
    for command in ["link set lo up", "link add eth0 up type bridge", "address add 192.0.2.2/24 dev eth0"]:
        run("ip", *command.split())


@contextlib.contextmanager
def running(buildah: Buildah, container: str) -> Iterator[Endpoint]:
    """Does what an engine does: runs the entry point, awaits the health check, and stops the node with SIGTERM."""
    image = json.loads(buildah("inspect", container))["Docker"]["config"]
    inside = [*buildah.command, "run", container]

    def is_healthy() -> bool:
        check = [*inside, *image["Healthcheck"]["Test"][1:]]
        return subprocess.run(check, stdin=subprocess.DEVNULL, timeout=PATIENCE_SECONDS).returncode == 0

    assert not is_healthy()
    process = subprocess.Popen([*inside, *image["Entrypoint"]], stdin=subprocess.DEVNULL)
    eventually("the container is healthy", is_healthy)
    # Only the test's own processes are visible.
    node = int(run("pgrep", "--uid=10001", "--group=10001", "--full", "--exact", f"(/[^ ]*/)?{NAME}"))
    yield Endpoint(8080, container, buildah("run", container, "cat", "/data/tokens"))
    os.kill(node, signal.SIGTERM)
    assert process.wait(PATIENCE_SECONDS) == 0


def check_image(buildah: Buildah, notice: str) -> None:
    leave_network()
    with buildah.container(NAME) as container:
        with running(buildah, container) as node:
            node.add("Buy milk")
            assert Endpoint(8080, container).request("GET", "/todos")[0] == 401
            assert "Buy milk" in buildah("run", container, NAME, "todos", "list")
            buildah("run", container, NAME, "backup", "backup.db")
        with running(buildah, container) as node:
            assert node.todo("Buy milk")
        assert "Buy milk" in buildah("run", container, NAME, "export", "--from", "backup.db")
        modes = buildah("run", container, "stat", "--format=%u:%a", "/data", "todos.db", "backup.db", "tokens")
        assert modes.split() == ["10001:700", "10001:600", "10001:600", "10001:600"]
        assert "zmq" in buildah("run", container, NAME, "simulate", "transports")
        assert notice in buildah("run", container, "cat", f"/usr/local/share/doc/{NAME}/NOTICES")
        assert "cluster:" in buildah("run", container, "cat", f"/usr/local/share/doc/{NAME}/reference.yaml")


@pytest.mark.exhaustive
def test_the_runtime_stage_serves_saves_a_backup_and_keeps_its_data(tmp_path: pathlib.Path) -> None:
    buildah = Buildah(tmp_path / "buildah")
    # A suite has no network. The root has the packages already.
    make_debian_base(buildah, ": >/etc/apt/sources.list")
    dist = tmp_path / "build/dist"
    dist.mkdir(parents=True)
    shutil.copy(executable(), dist / NAME)
    shutil.copy(pathlib.Path(executable()).resolve().with_name(f"{NAME}-lab"), dist)
    (dist / "NOTICES").write_text("The notices")
    buildah.build(f"--build-context=build={dist.parent}")
    check_image(buildah, "The notices")


@pytest.mark.on_demand
def test_both_stages_build_an_image_that_runs() -> None:
    # After a failure the layers stay, and the next run goes on from them.
    folder = ROOT / ".build/image"
    buildah = Buildah(folder)
    pass_on_apt_proxies()
    if SWIFT_BASE not in buildah("images", "--format={{.Name}}:{{.Tag}}"):
        make_debian_base(buildah, "apt-get purge -y ca-certificates libsodium23 libsqlite3-0 libzmq5")
        make_swift_base(buildah)
    buildah.build("--layers", *lent_folders(), seconds=COMPILE_SECONDS)
    check_image(buildah, "Swift runtime and standard library")
    shutil.rmtree(folder)
