"""Checks the stripped executable and the Debian package, on three machines with systemd and without Swift.

The test needs root. It installs nothing on this machine. The root of the machines stays in .build/debian.
After scripts/make-test-root has made it, the test needs no network.
"""
import http.client, itertools, json, os, re, socket, ssl, subprocess, threading

import pytest
from harness.machines import PATIENCE, PROJECT, SHARED, WORK, Failure, Machine, eventually, make_network, run
from harness.visitors import PROXY_PORT, Visitor, admin_routes, plain_nginx

pytestmark = [pytest.mark.extended, pytest.mark.isolated("net", "cgroup")]

NAME = "auto-cluster-sync"
CONFIGURATION = f"/etc/{NAME}/config.yaml"
DATA = f"/var/lib/{NAME}"
BACKUPS = f"/var/backups/{NAME}"
TOKEN = "the-token-of-the-clients"
LIBRARIES = {"libcrypto", "libsqlite3", "libzmq", "libsodium"}
# Every Debian has these: dpkg and apt need them.
BASE_LIBRARIES = {"libc", "libm", "libstdc++", "libgcc_s", "libz", "ld-linux-x86-64", "ld-linux-aarch64"}


def expect(claim, seen, wanted):
    if seen != wanted:
        raise Failure(f"{claim}: expected {wanted!r}, found {seen!r}")


def step(text):
    print(f"  ok    {text}", flush=True)


def call(machine, method, path, body=None):
    trust = ssl.create_default_context(cafile=WORK / "shop/ca.pem")
    connection = http.client.HTTPSConnection(machine.name, 8080, timeout=30, context=trust)
    try:
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {TOKEN}"}
        connection.request(method, path, body and json.dumps(body), headers)
        answer = connection.getresponse()
        return answer.status, json.load(answer)
    except http.client.HTTPException as error:
        raise Failure(f"{machine.name} broke off its answer: {error!r}")
    finally:
        connection.close()


def unit(machine, name):
    return machine.run(f"systemctl show --value --property={name} {NAME}")


def wait_until_ready(machine):
    eventually(f"{machine.name} is ready", lambda: machine.run(f"{NAME} probe"))


def stored_ids(machine, status=0):
    lines = machine.run(f"ended=0; {NAME} export 2>/dev/null || ended=$?; test $ended = {status}").splitlines()
    return {json.loads(line)["extern_id"] for line in lines}


class Load:
    """Creates todos on all machines in turn, and notes each todo that a node has acknowledged."""

    def __init__(self, machines):
        self.acknowledged = {machine: [] for machine in machines}
        self.stopped = threading.Event()
        self.threads = [threading.Thread(target=self.write, args=[machine], daemon=True) for machine in machines]
        for thread in self.threads:
            thread.start()

    def write(self, machine):
        for number in itertools.count():
            if self.stopped.wait(0.02):
                return
            name = f"{machine.name}-{number}"
            try:
                if call(machine, "POST", "/todos", {"extern_id": name, "todo": "Upgrade"})[0] == 201:
                    self.acknowledged[machine].append(name)
            except (Failure, OSError):
                pass  # The node restarts.

    def wait_for_more(self):
        for machine, names in self.acknowledged.items():
            wanted = len(names) + 20
            eventually(f"{machine.name} accepts writes", lambda: len(names) >= wanted)

    def stop(self):
        self.stopped.set()
        for thread in self.threads:
            thread.join()
        return set().union(*self.acknowledged.values())


def check_executable(machine):
    run(PROJECT / "scripts/make-dist", SHARED)
    executable = SHARED / NAME
    needed = set(re.findall(r"NEEDED +(\S+?)\.so", run("objdump", "--private-headers", executable)))
    expect("the libraries of the executable", needed - BASE_LIBRARIES, LIBRARIES)
    sections = lambda path: set(re.findall(r"\.symtab|\.gnu_debuglink", run("readelf", "--wide", "--sections", path)))
    expect("the sections of the executable", sections(executable), {".gnu_debuglink"})
    expect("the sections of the symbols", sections(f"{executable}.debug"), {".symtab"})

    machine.wait_for_boot()
    machine.run(f"systemd-run --unit=bare /mnt/{NAME} -db /root/todos.db")
    machine.run(f"/mnt/{NAME} probe --wait 60; /mnt/{NAME} todos add 'Run without Swift'")
    expect("the list of todos", machine.run(f"/mnt/{NAME} todos list --json").count("Run without Swift"), 1)
    machine.run("systemctl stop bare")
    step("the stripped executable needs four libraries, and serves on a machine without Swift")


def make_packages():
    """Makes old.deb, and new.deb with a higher version. Returns this version."""
    # Compression and the package of symbols would take most of the time.
    run(PROJECT / "scripts/make-deb", WORK, env={
        **os.environ, "AUTO_CLUSTER_SYNC": SHARED / NAME, "DEB_BUILD_OPTIONS": "noautodbgsym",
        "DPKG_DEB_COMPRESSOR_TYPE": "none"})
    [package] = WORK.glob("*.deb")
    run("lintian", "--allow-root", "--fail-on", "error,warning", "--suppress-tags",
        "uses-no-compression-for-control-tarball,uses-no-compression-for-data-tarball", package)
    step("lintian finds no errors and no warnings")

    version = run("dpkg-deb", "--field", package, "Version") + "+1"
    run("dpkg-deb", "--raw-extract", package, WORK / "new")
    run("sed", "-i", f"s/^Version: .*/Version: {version}/", WORK / "new/DEBIAN/control")
    run("dpkg-deb", "-Znone", "--build", WORK / "new", SHARED / "new.deb")
    package.rename(SHARED / "old.deb")
    return version


def check_installation(machine):
    machine.wait_for_boot()
    machine.run("dpkg --install /mnt/old.deb")
    # systemd calls a unit of this type active only after the node has said so.
    expect("the unit", [unit(machine, name) for name in ("Type", "ActiveState", "UnitFileState", "WatchdogUSec")],
           ["notify", "active", "enabled", "30s"])
    wait_until_ready(machine)
    expect("the user of the node", machine.run(f"stat -c %U /proc/{unit(machine, 'MainPID')}/"), NAME)
    check_modes(machine)
    try:
        socket.create_connection((machine.address, 8080), 30).close()
        raise Failure("a node with the default configuration answers other machines")
    except ConnectionRefusedError:
        pass
    machine.run(f"""cd /usr/share
        ls man/man1/{NAME}.1.gz man/man1/{NAME}-todos-add.1.gz doc/{NAME}/examples/reference.yaml
        ls man/man1/{NAME}-bench-shop.1.gz && {NAME} simulate transports
        ls doc/{NAME}/docs/deploy.md doc/{NAME}/deploy/alerts.yml
        ls zsh/vendor-completions/_{NAME} fish/vendor_completions.d/{NAME}.fish
        bash -c '. bash-completion/completions/{NAME} && complete -p {NAME}'""")


def check_proxy(machine):
    with plain_nginx(["ip", "netns", "exec", machine.name], WORK / "nginx"):
        proxy = Visitor(f"http://{machine.address}:{PROXY_PORT}")
        proxy.await_ready()
        expect("the admin operations that a proxy opens", proxy.admitted(admin_routes(proxy.routes())), {})
    machine.run(f"{NAME} export")
    step("a proxy opens no admin operation, and root's commands find the admin token")


def check_modes(machine):
    expect("owners and modes", machine.run(f"stat -c '%U:%G %a' /etc/{NAME} {CONFIGURATION} {DATA}").splitlines(),
           [f"root:{NAME} 750", f"root:{NAME} 640", f"{NAME}:{NAME} 700"])


def check_cut_off(machine):
    """The token comes from a variable that only the service has."""
    override = f"/run/systemd/system/{NAME}.service.d"
    machine.run(f"""cp -p {CONFIGURATION} /root/shipped.yaml
        sed -i 's/host: 127.0.0.1/host: 0.0.0.0\\n    token: ${{TOKEN}}/' {CONFIGURATION}
        mkdir {override}; printf '[Service]\\nEnvironment=TOKEN={TOKEN}\\n' >{override}/test.conf
        systemctl daemon-reload; systemctl restart {NAME}""")
    pid = unit(machine, "MainPID")
    output = machine.run("if dpkg --install /mnt/new.deb 2>&1; then exit 1; fi")
    expect("the advice", ["allow_clear" in output, "the old one still runs" in output], [True, True])
    expect("the process after the refusal", unit(machine, "MainPID"), pid)
    machine.run(f"sed -i 's/^  http:/&\\n    allow_clear: true/' {CONFIGURATION}; dpkg --configure {NAME}")
    expect("the upgrade has restarted the node", unit(machine, "MainPID") != pid, True)
    machine.run(f"cp -p /root/shipped.yaml {CONFIGURATION}; rm -r {override}; dpkg --install /mnt/old.deb")
    wait_until_ready(machine)
    step("an upgrade that would refuse clients stops, and goes on once the file has the line")


def configure(machines):
    """Gives the running nodes the files of `init`. Returns the configuration of each machine."""
    (WORK / "cities.csv").write_text("id,name\noslo,Oslo\n")
    (WORK / "bin" / NAME).symlink_to(SHARED / NAME)
    commands = run("sh", "-c", f"{NAME} init shop --hosts a,b,c --from cities.csv 2>/dev/null", cwd=WORK)
    for machine in machines:
        (WORK / "shop" / machine.name / "tokens").write_text(TOKEN)
        # Each stop would take 10 s. test_drill.py keeps the drain.
        run("sed", "-i", "/drain:/d", WORK / "shop" / machine.name / "config.yaml")
    run("sh", "-ec", commands, cwd=WORK, timeout=PATIENCE)
    wait_until_equal(machines)
    expect("the imported record", call(machines[2], "GET", "/api/cities/oslo")[1]["name"], "Oslo")
    step("the commands of init make a cluster of three running nodes")
    return {machine: (WORK / "shop" / machine.name / "config.yaml").read_text() for machine in machines}


def wait_until_equal(machines):
    def are_equal():
        infos = [call(machine, "GET", "/health/info")[1] for machine in machines]
        alive = [[member["status"] for member in info.get("members", [])].count("alive") for info in infos]
        if alive != [len(machines)] * len(machines) or not all(info["synced"] for info in infos):
            raise Failure(infos)
        return len({info["fingerprint"] for info in infos}) == 1

    eventually("all nodes are members, and have equal fingerprints", are_equal)


def check_upgrade(machines, version, configurations):
    load = Load(machines)
    load.wait_for_more()
    for machine in machines:
        pid = unit(machine, "MainPID")
        machine.run("dpkg --install /mnt/new.deb")
        eventually(f"{machine.name} is synced", lambda: machine.run(f"{NAME} probe --synced"))
        expect("the version", machine.run(f"dpkg-query --show --showformat='${{Version}}' {NAME}"), version)
        expect("the upgrade has restarted the node", unit(machine, "MainPID") != pid, True)
        expect("the configuration", (machine.root / CONFIGURATION[1:]).read_text(), configurations[machine])
        check_modes(machine)
        load.wait_for_more()
    acknowledged = load.stop()
    wait_until_equal(machines)
    for machine in machines:
        expect(f"the writes that {machine.name} has lost", acknowledged - stored_ids(machine), set())
        expect("failures of the node", machine.run(f"journalctl --unit={NAME}").count("Failed with result"), 0)
    step(f"a rolling upgrade under load keeps the configuration and all {len(acknowledged)} acknowledged writes")
    return acknowledged


def check_supervision(machine):
    pid = unit(machine, "MainPID")
    machine.run(f"systemctl reload {NAME}")
    fed = unit(machine, "WatchdogTimestampMonotonic")
    eventually("the node feeds the watchdog", lambda: unit(machine, "WatchdogTimestampMonotonic") != fed)
    machine.run(f"""cd /etc/{NAME}; chmod 600 collections.yaml
        if systemctl reload {NAME}; then echo "a file that only root can read has passed"; exit 1; fi
        chmod 640 collections.yaml""")
    expect("the process after a reload", unit(machine, "MainPID"), pid)

    override = f"/run/systemd/system/{NAME}.service.d"
    machine.run(f"""mkdir {override}; printf '[Service]\\nWatchdogSec=3\\n' >{override}/test.conf
        systemctl daemon-reload; systemctl restart {NAME}; systemctl kill --signal=STOP {NAME}""")
    eventually("the watchdog ends the node", lambda: "Watchdog timeout" in machine.run(f"journalctl --unit={NAME}"))
    wait_until_ready(machine)
    machine.run(f"rm -r {override}; systemctl daemon-reload; systemctl restart {NAME}")
    step("the node feeds the watchdog, and systemd restarts a frozen node")


def check_removal(machine, todos):
    machine.run(f"dpkg --remove {NAME}")
    expect("the unit after a removal", unit(machine, "ActiveState"), "inactive")
    machine.run(f"test ! -e /usr/bin/{NAME}; test -s {CONFIGURATION}; test -s {DATA}/todos.db")
    # The other nodes are stopped, so the todos can only come from the disk, and the export warns.
    machine.run("dpkg --install /mnt/new.deb")
    wait_until_ready(machine)
    expect("the todos that a removal has lost", todos - stored_ids(machine, status=3), set())
    step("a removal stops the node and keeps its data; a new installation serves the data")

    machine.run(f"systemctl stop {NAME}")
    database = machine.run(f"sha256sum <{DATA}/todos.db")
    machine.run(f"dpkg --purge {NAME}")
    expect("the database after a purge", machine.run(f"cat {BACKUPS}/purged-*/todos.db | sha256sum"), database)
    expect("the unit after a purge", unit(machine, "ActiveState"), "inactive")
    expect("the files after a purge", machine.run(f"find /etc /usr /var -name '*{NAME}*'").split(),
           [f"/etc/{NAME}", BACKUPS])
    expect("the added files", machine.run(f"ls -A /etc/{NAME}").split(),
           ["admin-tokens", "ca.pem", "collections.yaml", "node.key", "node.pem", "tokens"])
    machine.run(f"ls {BACKUPS}/*.db*")
    expect("the overrides after a purge", NAME in machine.run("dpkg-statoverride --list", check=False), False)
    step("a purge leaves only the database, the backups, and the operator's files")

    machine.run("dpkg --install /mnt/new.deb")
    wait_until_ready(machine)
    machine.run(f"""echo '{{"extern_id": "tea", "todo": "Buy tea"}}' | {NAME} import""")
    eventually("the node makes a backup by itself", lambda: f" ago, {BACKUPS}/" in machine.run(f"{NAME} status"))
    step("the package's own configuration makes backups")


def test_the_package_installs_upgrades_under_load_and_is_purged(control_group):
    make_network()
    machines = []
    try:
        machines += [Machine(number) for number in (1, 2, 3)]
        check_executable(machines[0])
        version = make_packages()
        for machine in machines:
            check_installation(machine)
        step("the package starts a node as a user of its own, for its own machine only")
        check_proxy(machines[0])
        check_cut_off(machines[0])
        todos = check_upgrade(machines, version, configure(machines))
        check_supervision(machines[0])
        wait_until_equal(machines)

        machines[2].run(f"{NAME} leave")
        eventually("a node that has left stays down", lambda: unit(machines[2], "ActiveState") == "inactive")
        step("a node that has left stays down")
        machines[1].run(f"systemctl stop {NAME}")
        check_removal(machines[0], todos)
    except (Failure, OSError, subprocess.TimeoutExpired):
        for machine in machines:
            print(run("journalctl", "--root", machine.root, f"--unit={NAME}", "--unit=bare", "--lines=30", check=False))
        raise
