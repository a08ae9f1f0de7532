"""A host that gets its folder from `init` by `install`, and runs the node as a plain process."""

import contextlib
import os
import pathlib
import shutil
import struct
import subprocess
import time

from harness.clients import Client, Record
from harness.nodes import ROOT, Node, eventually, executable, keep_logs, require, run
from harness.shops import ip
from harness.sites import in_network
from harness.stand_ins import NAME, make_system, write_scripts

from .filler import Filler
from .notes import Period

# A file system in memory that ends with the test's namespaces.
WORK = pathlib.Path("/run")
FOLDERS = WORK / "firm"
SHIMS = WORK / "shims.so"


def build_shims() -> None:
    """The library that gives a process its machine's clock and slow disk."""
    sources = [ROOT / "Tests/ProcessTests/Shims" / name for name in ["clock.c", "slow_syncs.c"]]
    run("cc", "-shared", "-fPIC", "-O1", "-o", SHIMS, *sources, "-ldl")


class Machine(Node):
    """It has a network, a tunnel, a clock and a disk of its own. Requests come from a program beside the node."""

    def __init__(self, name: str, names: str, sync_milliseconds: int) -> None:
        """`names` is its /etc/hosts."""
        self.home = WORK / name
        super().__init__(self.home, name)
        self.folder = FOLDERS / name
        self.port = 8080
        self.token = (self.folder / "tokens").read_text().strip()
        self.has_battery = True
        self.sync_milliseconds = sync_milliseconds
        # From the start of its last process to the signal that ends it.
        self.life = Period(name, 0, 0)
        # Its `systemctl` makes this file, and waits until it is gone.
        self.restart_request = self.home / "restart"
        self.filler: Filler | None = None
        (self.home / "sockets").mkdir(parents=True)
        (self.home / "wireguard").mkdir()
        (self.home / "hosts").write_text(names)
        (self.home / "clock").write_bytes(bytes(8))
        self.environment = {
            "LD_PRELOAD": str(SHIMS),
            "CLOCK_OFFSET_FILE": str(self.home / "clock"),
            "SYNC_MILLISECONDS": str(sync_milliseconds),
        }

    @property
    def data(self) -> pathlib.Path:
        """The data directory, on the disk of `on_disk`."""
        return self.database.parent / "data"

    def inside(self) -> contextlib.AbstractContextManager[None]:
        return in_network(f"/run/netns/{self.name}")

    def exchange(self, *request, **options):
        with self.inside():
            return super().exchange(*request, **options)

    def records(self, collection: str) -> list[Record]:
        records, path = [], f"/api/{collection}?limit=1000"
        with self.inside():
            while path:
                page = Client(self, self.token).get(path)
                records += page.json
                path = page.next
        return records

    def admin_command(self, *words: object) -> list[str]:
        """The command line for these words of the executable, to be run `inside`."""
        variables = [f"{name}={value}" for name, value in self.environment.items()]
        target = ["--url", "http://127.0.0.1:8080", "--token-file", self.folder / "admin-tokens"]
        return list(map(str, ["env", *variables, executable(), *words, *target]))

    def install(self) -> None:
        """Also writes `shell`, which runs a command on this host. The test starts the tunnel and the node itself."""
        restart = f"touch {self.restart_request}; while [ -e {self.restart_request} ]; do sleep 0.1; done"
        stand_ins = {
            NAME: f'exec {executable()} "$@"',
            "systemctl": f'if [ "$*" = "restart {NAME}" ] && [ -e {self.log} ]; then {restart}; fi',
            **dict.fromkeys(["apt-get", "dpkg-query"], "false"),
        }
        mounts = make_system(self.home / "system", stand_ins, (self.home / "hosts").read_text())
        self.data.mkdir()
        (self.home / "system/var/lib" / NAME).mkdir()
        mounts += f"; mount --bind {self.data} /var/lib/{NAME}"
        enter = f"exec env -i PATH=/usr/bin:/usr/sbin ip netns exec {self.name}"
        write_scripts(self.home, {"shell": f"""{enter} sh -ec '{mounts}; exec sh -c "$0"' "$1" """})
        run(str(self.home / "shell"), f"{self.folder}/install --here")

    def start_node(self) -> None:
        command = [executable(), "-config", self.home / "system/etc" / NAME / "config.yaml"]
        self.life = Period(self.name, time.monotonic())
        environment = os.environ | self.environment | {"AUTO_CLUSTER_SYNC_BACKUPS": str(self.data / "backups")}
        with self.log.open("a") as log, self.inside():
            self.process = subprocess.Popen(command, cwd=self.data, env=environment, stdout=log, stderr=log)
        keep_logs(self.log)

    def signal_node(self, number: int) -> None:
        require(self.process.poll() is None, f"{self.name} has ended by itself, with {self.process.returncode}")
        self.life.ended = time.monotonic()
        self.process.send_signal(number)

    def start_tunnel(self) -> None:
        mounts = f"mount --bind {self.home}/hosts /etc/hosts; mount --bind {self.home}/sockets /run/wireguard"
        mounts += f"; mount --bind {self.home}/wireguard /etc/wireguard"
        run("ip", "netns", "exec", self.name, "sh", "-ec", f"{mounts}; {self.folder}/tunnel")

    def end_tunnel(self) -> None:
        ip(f"-n {self.name} link delete wg0")
        eventually("wireguard-go has ended", lambda: not any((self.home / "sockets").iterdir()))

    def clock(self) -> float:
        return time.time() + struct.unpack("q", (self.home / "clock").read_bytes())[0] / 1_000

    def set_clock(self, now: float) -> None:
        """Writes in place, since a running process has the file mapped."""
        with (self.home / "clock").open("r+b") as file:
            file.write(struct.pack("q", round((now - time.time()) * 1_000)))

    def set_ipv6(self, is_on: bool) -> None:
        ip(f"netns exec {self.name} sysctl net.ipv6.conf.all.disable_ipv6={int(not is_on)}")

    def fill_disk(self) -> None:
        self.filler = Filler(self.data.with_name("filler"))

    def free_disk(self) -> None:
        if self.filler:
            self.filler.remove()
        self.filler = None

    def put_back(self, image: pathlib.Path) -> None:
        """The files keep their inodes, as in the image of a whole card. A full disk stays full."""
        was_full = self.filler is not None
        self.free_disk()
        for file in list(self.data.rglob("*")):
            if file.is_file() and not (image / file.relative_to(self.data)).exists():
                file.unlink()
        shutil.copytree(image, self.data, dirs_exist_ok=True)
        if was_full:
            self.fill_disk()
