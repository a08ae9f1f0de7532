"""Machines for the package: containers with Debian 12 and systemd, on a network of their own.

Their processes, mounts, addresses and changed files exist only in the namespaces of the test. The kernel removes them
when the test ends, even by SIGKILL. Only empty control groups stay then, and the next run removes them.
"""
import contextlib, fcntl, os, pathlib, shlex, shutil, signal, subprocess, time

from .namespaces import enter_group, in_namespaces
from .nodes import ROOT as PROJECT, Failure

CACHE = PROJECT / ".build/debian"
ROOT = CACHE / "root"
PACKAGES = "ca-certificates,libsqlite3-0,libzmq5,libsodium23,systemd,iproute2,wireguard-tools,wireguard-go"
PACKAGES += ",nftables,openssh-server"
# A file system in memory, which only the test sees. The machines can read SHARED, at /mnt.
WORK = pathlib.Path("/run/check")
SHARED = WORK / "shared"
# The seconds that a condition may take. Only a failure waits so long.
PATIENCE = 120
ENTER = "nsenter --mount --pid --net --uts --ipc --root --wd --target"
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive"}
HOSTS = "127.0.0.1 localhost\n192.0.2.1 a\n192.0.2.2 b\n192.0.2.3 c\n"
SSH = f"""#!/bin/sh
while [ "$1" = -o ]; do shift 2; done
exec env -i PATH={ENVIRONMENT["PATH"]} {ENTER} "$(cat "{WORK}/$1/pid")" /bin/sh -c "$2"
"""


def run(*command, check=True, **options):
    """Returns the output of a command, with its errors."""
    result = subprocess.run(
        command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", **options)
    if check and result.returncode != 0:
        raise Failure(f"{shlex.join(map(str, command))} ended with status {result.returncode}:\n{result.stdout}")
    return result.stdout.strip()


def eventually(claim, condition):
    """Waits until the condition returns a true value, and returns the value. A condition may fail until then."""
    deadline = time.monotonic() + PATIENCE
    while True:
        try:
            if seen := condition():
                return seen
        except (Failure, OSError) as error:
            seen = error
        if time.monotonic() > deadline:
            raise Failure(f"not true after {PATIENCE} s: {claim}: {seen}")
        time.sleep(0.2)


def prepare_root():
    """Makes the root of the machines, unless it is there. Returns a lock, which keeps other runs waiting."""
    CACHE.mkdir(parents=True, exist_ok=True)
    lock = open(CACHE / "lock", "w")
    fcntl.flock(lock, fcntl.LOCK_EX)
    done = CACHE / "packages"
    if done.exists() and done.read_text() == PACKAGES:
        return lock
    print("Making a root with Debian 12", flush=True)
    done.unlink(missing_ok=True)
    shutil.rmtree(ROOT, ignore_errors=True)
    mirror = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian", "Codename: bookworm").split()
    environment = dict(os.environ)
    for scheme in "http", "https":
        proxy = run("apt-config", "dump", "--format", "%v%n", f"Acquire::{scheme}::Proxy").split("\n")[0]
        if "://" in proxy:
            environment[f"{scheme}_proxy"] = proxy
    # dpkg would flush each file to the disk.
    (ROOT / "etc/dpkg/dpkg.cfg.d").mkdir(parents=True)
    (ROOT / "etc/dpkg/dpkg.cfg.d/unsafe-io").write_text("force-unsafe-io\n")
    run(*in_namespaces(), "debootstrap", "--variant=minbase", f"--include={PACKAGES}", "bookworm", ROOT, *mirror[:1],
        env=environment)
    for package in (ROOT / "var/cache/apt/archives").glob("*.deb"):
        package.unlink()
    # Each machine makes an id of its own.
    (ROOT / "etc/machine-id").write_text("")
    done.write_text(PACKAGES)
    return lock


def make_network():
    """Only for a process in namespaces of its own. Its `ssh` then enters the machines a, b and c as root."""
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    SHARED.mkdir(parents=True)
    run("mount", "-t", "cgroup2", "cgroup2", "/sys/fs/cgroup")
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "switch", "up", "type", "bridge")
    run("ip", "address", "add", "192.0.2.254/24", "dev", "switch")
    (WORK / "hosts").write_text(HOSTS)
    run("mount", "--bind", WORK / "hosts", "/etc/hosts")
    (WORK / "bin").mkdir()
    (WORK / "bin/ssh").write_text(SSH)
    (WORK / "bin/ssh").chmod(0o700)
    os.environ.update(PATH=f"{WORK}/bin:{os.environ['PATH']}", TMPDIR=str(WORK))


@contextlib.contextmanager
def new_group():
    """An empty control group for the machines. Other runs wait until it is removed."""
    with prepare_root():
        mount = run("findmnt", "--types", "cgroup2", "--first-only", "--noheadings", "--output", "TARGET")
        own = pathlib.Path("/proc/self/cgroup").read_text().split("0::")[1].strip()
        group = pathlib.Path(f"{mount}{own}/auto-cluster-sync-check-{CACHE.stat().st_ino}")
        eventually("the processes of an earlier run have ended", lambda: remove_group(group))
        group.mkdir()
        try:
            yield group
        finally:
            eventually("the processes of the test have ended", lambda: remove_group(group))


def remove_group(group):
    for directory, _, _ in os.walk(group, topdown=False):
        os.rmdir(directory)
    return True


class Machine:
    """A container that runs systemd. It has its own copy of the root, its own host name and its own address."""

    # What systemd starts at a boot.
    target = "basic.target"
    # The start of the command that boots it.
    nspawn = ("systemd-nspawn",)

    def __init__(self, number, libraries=()):
        """The machine can read the folders `libraries` of this one."""
        self.name, self.address, self.libraries = "abc"[number - 1], f"192.0.2.{number}", libraries
        self.directory = WORK / self.name
        self.root, self.console = self.directory / "root", self.directory / "console"
        run("ip", "netns", "add", self.name)
        run("ip", "link", "add", f"port{number}", "up", "master", "switch",
            "type", "veth", "peer", "eth0", "netns", self.name)
        run("ip", "-n", self.name, "address", "add", f"{self.address}/24", "dev", "eth0")
        for link in "lo", "eth0":
            run("ip", "-n", self.name, "link", "set", link, "up")
        self.boot()

    def names(self):
        """As on Debian, a host's own name leads to a loopback address."""
        return HOSTS.replace(self.address, "127.0.1.1")

    def boot(self):
        for name in "root", "upper", "work":
            (self.directory / name).mkdir(parents=True)
        run("mount", "-t", "overlay", "overlay", self.root,
            "-o", f"lowerdir=.,upperdir={self.directory}/upper,workdir={self.directory}/work", cwd=ROOT)
        (self.root / "etc/hostname").write_text(self.name + "\n")
        (self.root / "etc/hosts").write_text(self.names())
        # apt reaches no mirror, and would take seconds to read its list.
        (self.root / "etc/apt/sources.list").write_text("")
        # On a busy machine, apt loses the end of what dpkg writes to a terminal.
        (self.root / "etc/apt/apt.conf").write_text('Dpkg::Use-Pty "false";\n')
        self.power_on()

    def power_on(self):
        # Each systemd needs a control group of its own.
        group = pathlib.Path("/sys/fs/cgroup") / self.name
        group.mkdir()
        self.process = subprocess.Popen(
            [*self.nspawn, "--boot", "--register=no", "--keep-unit", "--link-journal=no", "--console=read-only",
             f"--machine={self.name}", f"--directory={self.root}", f"--bind-ro={SHARED}:/mnt",
             *(f"--bind-ro={folder}" for folder in self.libraries),
             f"--network-namespace-path=/run/netns/{self.name}", "--", f"systemd.unit={self.target}"],
            stdin=subprocess.DEVNULL, stdout=self.console.open("w"), stderr=subprocess.STDOUT,
            preexec_fn=lambda: enter_group(group))

    def power_off(self):
        os.kill(int(self.systemd()), signal.SIGKILL)
        self.process.wait(PATIENCE)
        eventually(f"{self.name} has ended", lambda: remove_group(f"/sys/fs/cgroup/{self.name}"))

    def destroy(self):
        """Cuts the power, and erases the disk. `boot` then gives a new machine with this name and address."""
        self.power_off()
        run("umount", self.root)
        shutil.rmtree(self.directory)

    def wait_for_boot(self):
        eventually(f"{self.name} has booted", lambda: self.run(f"systemctl is-active {self.target}"))
        (self.directory / "pid").write_text(self.systemd())

    def systemd(self):
        pid = self.process.pid
        children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        # Until systemd runs, the child of systemd-nspawn may still have the files of this machine as its root.
        if len(children) != 1 or pathlib.Path(f"/proc/{children[0]}/comm").read_text() != "systemd\n":
            raise Failure(f"{self.name} does not run:\n{self.console.read_text()}")
        return children[0]

    def run(self, script, check=True):
        """Runs a shell script on the machine, as root."""
        return run(*ENTER.split(), self.systemd(), "/bin/sh", "-ec", script,
                   check=check, stdin=subprocess.DEVNULL, timeout=PATIENCE, env=ENVIRONMENT)
