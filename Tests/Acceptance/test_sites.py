"""Runs shops behind NAT from the office, by the manual's commands, on Debian systems under systemd with WireGuard
and OpenSSH. They begin with a release. Needs root, as test_drill.py does. `-s` shows the commands.
"""

import concurrent.futures
import os
import pathlib
import re
import shutil
import time
from typing import Any

import pytest
from harness import shops
from harness.machines import PROJECT, WORK, Failure, Machine, eventually, make_network, run
from harness.manual import blocks
from harness.nodes import executable
from harness.shops import HUB, HUB_ADDRESS, Internet
from test_drill import DATA, NAME, PACKAGE, Desk, make_package, make_released_package
from trial.filler import Filler

pytestmark = [pytest.mark.exhaustive, pytest.mark.isolated("net", "cgroup")]

RELEASE: str = "0.8.0"
FULL: str = "cannot_store"
# For a command that visits all hosts.
ROLLOUT_SECONDS: int = 900
SHOPS: dict[str, list[str]] = {"north": ["north-1", "north-2"], "south": ["south"], "west": ["west"], "east": ["east"]}
COLLECTIONS: str = """
collections:
  sales:
    fields: {total: integer}
  prices:
    fields: {price: integer}
    access: {read: [buyer, manager], write: [buyer, manager]}
"""
FIREWALL: str = """
flush ruleset
table inet filter {
    chain input { type filter hook input priority 0; policy drop; iif lo accept; ct state established accept; }
    chain forward { type filter hook forward priority 0; policy drop; }
}
"""
SSH_CONFIGURATION: str = f"""
IdentityFile {WORK}/key
UserKnownHostsFile {WORK}/known_hosts
StrictHostKeyChecking accept-new
BatchMode yes
LogLevel ERROR
"""


class SiteMachine(Machine):
    """A machine in a namespace of the `Internet`. It starts its services at a boot."""

    target = "multi-user.target"
    # It sets up a tunnel in its own network.
    nspawn = ("env", "SYSTEMD_NSPAWN_API_VFS_WRITABLE=network", "systemd-nspawn", "--capability=CAP_NET_ADMIN")

    def __init__(self, name: str, internet: Internet, libraries: set[str]) -> None:
        self.name, self.internet, self.libraries = name, internet, libraries
        self.directory = WORK / name
        self.root, self.console = self.directory / "root", self.directory / "console"
        self.is_attended = True
        self.boot()

    def names(self) -> str:
        return self.internet.names(self.name)

    def power_on(self) -> None:
        (self.root / "root/.ssh").mkdir(exist_ok=True)
        shutil.copy(WORK / "key.pub", self.root / "root/.ssh/authorized_keys")
        super().power_on()

    def power_off(self) -> None:
        """The network namespace stays, but a machine's tunnel and firewall do not."""
        super().power_off()
        for command in "ip link delete wg0", "nft flush ruleset":
            run("ip", "netns", "exec", self.name, *command.split(), check=False)

    def wait_for_boot(self) -> None:
        eventually(f"{self.name} has booted", lambda: Machine.run(self, f"systemctl is-active {self.target}"))

    def reboot(self) -> None:
        self.power_on()
        self.wait_for_boot()

    def run(self, script: str, check: bool = True) -> str:
        assert self.is_attended, f"nobody is at {self.name}"
        return super().run(script, check)

    def processes(self, unit: str = NAME) -> str:
        return run("sh", "-c", f"cat $(find /sys/fs/cgroup/{self.name} -path '*/{unit}.service/cgroup.procs')")

    def has_new_package(self) -> bool:
        return run("dpkg-query", f"--admindir={self.root}/var/lib/dpkg", "--show", NAME).endswith("+1")


class Firm:
    def __init__(self, released: str, layout: dict[str, list[str]] = SHOPS) -> None:
        make_network()
        with (WORK / "hosts").open("a") as names:
            names.write(f"{HUB_ADDRESS} {HUB}\n")
        # The desk is on the internet. It reaches the office, and no shop.
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", WORK / "key")
        (WORK / "ssh_config").write_text(SSH_CONFIGURATION)
        (WORK / "bin/ssh").write_text(f'#!/bin/sh\nexec /usr/bin/ssh -F {WORK}/ssh_config "$@"\n')
        self.internet = Internet("switch", layout)
        libraries = set(re.findall(r"=> (\S+)/libswiftCore", run("ldd", executable(), released)))
        self.machines = {host: SiteMachine(host, self.internet, libraries) for host in self.internet.hosts}
        (WORK / "new").mkdir()
        run("cp", "-R", "README.md", "configs", "deploy", "docs", "scripts", WORK / "new", cwd=PROJECT)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            old = pool.submit(make_released_package, released, RELEASE)
            make_package(WORK / "new", executable(), run(executable(), "--version") + "+1", PACKAGE)
            self.old_package = old.result()
        for machine in self.machines.values():
            machine.wait_for_boot()
        self.desk = Desk("desk", executable())

    def perform(self, *commands: str) -> str:
        """One task at the desk."""
        lines = [line for text in commands for line in text.splitlines()]
        assert len(lines) <= 3
        return "\n".join(self.desk.type(line, ROLLOUT_SECONDS) for line in lines)

    def fail_at(self, status: int, *commands: str) -> str:
        with pytest.raises(Failure, match=f"ended with status {status}:") as failure:
            self.perform(*commands)
        return str(failure.value)

    def visit(self, install: str) -> None:
        """The first install of a shop, and the last command there."""
        machine = self.machines[install.split("/")[1]]
        machine.run(f"cd /mnt/desk; {install} --here")
        machine.is_attended = False

    def ask(self, host: str, request: str, body: object = None, tokens: str = "tokens") -> tuple[int, Any]:
        return shops.ask(host, self.desk.read(f"firm/{host}/{tokens}"), request, body)

    def sell(self, host: str, sale: str, **fields: object) -> None:
        request = f"PUT /api/sales/{sale}"
        eventually(f"{host} takes {sale}", lambda: self.ask(host, request, {"total": 1, **fields})[0] in (200, 201))

    def await_sale(self, sale: str, *hosts: str) -> None:
        for host in hosts:
            eventually(f"{host} has {sale}", lambda host=host: self.ask(host, f"GET /api/sales/{sale}")[0] == 200)

    def await_synced(self, *hosts: str) -> None:
        def is_synced(host: str) -> bool:
            status, info = self.ask(host, "GET /health/info")
            return status == 200 and info["synced"]

        for host in hosts:
            eventually(f"{host} is synced", lambda host=host: is_synced(host))

    def address(self, host: str) -> str:
        return re.findall(r"Address = (.*)/24", self.desk.read(f"firm/{host}/wg0.conf"))[0]

    def set_price(self, host: str, role: str) -> int:
        return self.ask(host, "PUT /api/prices/tea", {"price": 3}, f"{role}.tokens")[0]


def set_up(firm: Firm, released: str, transport: str) -> None:
    """With the release's own `init` and package."""
    (firm.desk.folder / "collections.yaml").write_text(COLLECTIONS)
    [init] = blocks("sites.md", "Setting up")
    printed = firm.desk.type(f"{init.strip().replace(NAME, released)} --transport {transport}")
    printed = printed.replace(f"{NAME}_*.deb", f"../{firm.old_package.name}")
    office, *installs, wait = (line for line in printed.splitlines() if line and not line.startswith("#"))
    firm.perform(office)
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        assert len(list(pool.map(firm.visit, installs))) == 4
    firm.perform(wait)
    firm.await_synced(HUB, "north-1", "north-2", "south", "west")
    firm.sell("south", "first")
    firm.await_sale("first", HUB, "north-1", "north-2", "west")
    assert firm.set_price("south", "buyer") == 201


def upgrade_without_south(firm: Firm) -> None:
    output = firm.fail_at(3, *blocks("upgrading.md", f"From {RELEASE}"))
    assert "Could not reach: south." in output
    assert re.findall(r"(\S+): the node runs", output) == [HUB, "north-1", "north-2", "west"]
    for host in HUB, "north-1", "north-2", "west":
        assert firm.machines[host].has_new_package() and "warnings" in firm.ask(host, "GET /health/info")[1]
        assert "PostUp" not in (firm.machines[host].root / "etc/wireguard/wg0.conf").read_text()
    assert shops.reaches("west", firm.address(HUB), 7946)
    assert not any(shops.reaches("west", firm.address(host), 22) for host in [HUB, "north-1"])


def finish_the_upgrade(firm: Firm) -> None:
    done = [firm.machines[host] for host in [HUB, "north-1", "north-2", "east"]]
    processes = [machine.processes() for machine in done]
    output = firm.perform(blocks("sites.md", "Upgrades, tokens and roles")[0])
    assert "west: left out" in output and output.count("Unpacking") == 1
    assert [machine.processes() for machine in done] == processes
    assert firm.machines["south"].has_new_package() and "warnings" in firm.ask("south", "GET /health/info")[1]


def add_a_role(firm: Firm) -> None:
    """The first attempt stops at a faulty host. A hook of the operator restarts two tunnels below their ssh."""
    firm.perform(f"sed -i '/^Address/a PostUp = touch /run/hook' firm/{{{HUB},south}}/wg0.conf")
    firm.perform("echo 'mistake: 1' >>firm/north-2/config.yaml")
    assert "stopped at north-2" in firm.fail_at(1, blocks("sites.md", "Upgrades, tokens and roles")[1])

    def has_role(host: str) -> bool:
        return firm.ask(host, "GET /api/prices", tokens="cashier.tokens")[0] == 403

    assert [has_role(host) for host in [HUB, "east", "north-1", "north-2", "south"]] == [True] * 3 + [False] * 2
    firm.perform("sed -i /^mistake/d firm/north-2/config.yaml", "firm/install")
    assert has_role("north-2") and has_role("south")
    assert os.path.exists(f"/proc/{firm.machines['south'].systemd()}/root/run/hook")


def spoil_a_tunnel(firm: Firm) -> None:
    """The new file would cut the shop off, below the ssh that brings it."""
    firm.perform("cp firm/east/wg0.conf good.conf", "sed -i 's|0/24|200/32|' firm/east/wg0.conf")
    output = firm.fail_at(1, "firm/install")
    assert "has the former again" in output and "stopped at east" in output and "north-1: " not in output
    firm.perform("cp good.conf firm/east/wg0.conf", "firm/east/install")


def renew_keys(firm: Firm) -> None:
    def keys(host: str) -> set[str]:
        """Those that the running tunnel has or accepts."""
        return set(re.findall(r"(?:public key|peer): (\S+)", Machine.run(firm.machines[host], "wg show wg0")))

    [commands] = blocks("sites.md", "New keys for the tunnel")
    hosts = [HUB, "east", "north-1", "north-2", "south"]
    before = keys(HUB)
    firm.machines["east"].power_off()
    assert f"still count for: {HUB}\n" in firm.fail_at(3, commands.replace(HUB, f"{HUB},north-1"))
    assert len(before - keys(HUB)) == 1
    firm.machines["east"].reboot()
    firm.perform("firm/install")
    former = before - keys(HUB)
    assert len(former) == 2 and not any(former & keys(host) for host in hosts)
    assert "# next" not in firm.desk.type(f"cat firm/{{{','.join(hosts)}}}/wg0.conf")
    firm.sell("north-1", "first", note="renewed")
    for host in hosts:
        eventually("the sale arrives", lambda host=host: "renewed" in str(firm.ask(host, "GET /api/sales/first")))


def suffer_three_faults(firm: Firm) -> None:
    """south boots in 1970 with a new address, east gets a narrow path, and the disk of north-2 is full."""
    south, full = firm.machines["south"], firm.machines["north-2"]
    full.power_off()
    disk = full.root / DATA.lstrip("/")
    run("cp", "-a", disk, WORK / "data")
    run("mount", "-t", "tmpfs", "-o", "size=256m", "tmpfs", disk)
    run("cp", "-aT", WORK / "data", disk)
    full.reboot()
    # The office knows a till's time only if the till has begun a handshake. At a new address, it has to.
    south.power_off()
    firm.internet.change_address("south", 32)
    south.reboot()
    firm.sell("north-2", "last")
    firm.await_sale("last", HUB, "south", "east")

    def forgettings() -> int:
        return firm.machines[HUB].run(f"journalctl --unit {NAME}-tunnel").count("south is silent")

    before = forgettings()
    south.power_off()
    firm.internet.change_address("south", 33)
    clock = shops.make_clock_of_1970(south.root / "opt/1970", pathlib.Path("/opt/1970"))
    shutil.copy(south.root / "opt/1970/wg-quick", south.root / "usr/bin")
    settings = south.root / f"etc/systemd/system/{NAME}.service.d/clock.conf"
    settings.parent.mkdir()
    settings.write_text("[Service]\n" + "".join(f"Environment={name}={value}\n" for name, value in clock.items()))
    firm.internet.set_link("east", is_up=False)
    firm.internet.narrow("east")
    began = time.monotonic()
    south.reboot()
    filler = Filler(disk / "filler")
    try:
        sales = [(host, f"{host}-{number}") for host in ["south", "east"] for number in range(20)]
        for host, sale in sales:
            firm.sell(host, sale, note=os.urandom(8_000).hex())
        assert "days behind" in str(firm.ask("south", "GET /health/info"))
        # After a restart, only a comparison finds what the office lacks.
        firm.machines["east"].power_off()
        firm.machines["east"].reboot()
        firm.internet.set_link("east", is_up=True)
        large = {"total": 1, "note": os.urandom(20_000).hex()}
        eventually("north-2 refuses sales", lambda: firm.ask("north-2", "PUT /api/sales/last", large)[0] == 507)
        for _, sale in sales:
            firm.await_sale(sale, HUB)

        def is_named() -> bool:
            members = {member["name"]: member for member in firm.ask(HUB, "GET /health/info")[1]["members"]}
            messages = [each["message"] for each in members["north-2"]["warnings"] if each["kind"] == FULL]
            status = firm.machines[HUB].run(f"{NAME} status")
            return bool(messages) and any("north-2" in line and messages[0] in line for line in status.splitlines())

        eventually("the office names north-2", is_named)
        seconds = time.monotonic() - began
        print(f"The office has the sales and the warning after {seconds:.0f} s")
        assert seconds < 180
        assert forgettings() > before, "the tunnel has never refused the till"
    finally:
        filler.remove()
    firm.sell("north-2", "last")


def change_declarations(firm: Firm) -> None:
    [apply] = blocks("sites.md", "Changing fields and rights")
    firm.perform("sed -i 's/{total: integer}/{total: integer, note: string}/' collections.yaml", apply)
    firm.sell("north-1", "noted", note="a gift")
    firm.perform(r"sed -i 's/write: \[buyer, /write: [/' collections.yaml", apply)
    eventually("the buyer has lost the right", lambda: firm.set_price("north-2", "buyer") == 403)


def add_shop(firm: Firm) -> None:
    process = firm.machines[HUB].processes()
    *commands, install = blocks("sites.md", "Adding a shop")[0].splitlines()
    printed = [line for line in firm.perform(*commands).splitlines() if line.startswith("firm/")]
    assert printed == [*commands[1:], install]
    firm.visit(install)
    assert firm.machines[HUB].processes() == process
    firm.await_synced("east")
    firm.sell("east", "eastern")
    firm.await_sale("eastern", HUB, "north-1")


def lock_out(firm: Firm) -> None:
    assert "stay valid" in firm.perform(*blocks("sites.md", "A lost machine"))
    assert firm.ask("west", "PUT /api/sales/stolen?w=majority", {"total": 1})[0] == 202
    for host in HUB, "north-1":
        for tokens in "tokens", "admin-tokens", "manager.tokens":
            assert shops.ask(host, firm.desk.read(f"firm/west/{tokens}"), "GET /api/prices")[0] == 401
    # The thief has the cluster key, and the hub's public address.
    knock = ["ip", "netns", "exec", "west", "bash", "-c", f": </dev/tcp/{HUB_ADDRESS}/7946"]
    assert "refused" in run(*knock, check=False)


def follows_the_office(firm: Firm, host: str) -> None:
    firm.await_sale("eastern", host)
    eventually("the shop has the field", lambda: firm.ask(host, "GET /api/sales/noted")[1].get("note") == "a gift")
    eventually("the buyer has lost the right", lambda: firm.set_price(host, "buyer") == 403)
    assert firm.set_price(host, "manager") == 200


def reboot_a_till_offline(firm: Firm) -> None:
    till = firm.machines["north-2"]
    firm.internet.set_link("north", is_up=False)
    till.power_off()
    (till.root / "etc/hosts").write_text(firm.internet.names(till.name, knows_hub=False))
    till.reboot()
    firm.sell("north-2", "offline")
    firm.await_sale("offline", "north-1")
    assert firm.ask(HUB, "GET /api/sales/offline")[0] == 404
    (till.root / "etc/hosts").write_text(till.names())
    firm.internet.set_link("north", is_up=True)
    firm.await_sale("offline", HUB, "south")


def replace_the_disk_of_the_office(firm: Firm) -> None:
    def sales() -> set[str]:
        return {sale["id"] for sale in firm.ask(HUB, "GET /api/sales?limit=100")[1]}

    office = firm.machines[HUB]
    office.run(f"{NAME} backup /root/monday.db")
    firm.sell("south", "later")
    firm.await_sale("later", HUB)
    before = sales()
    assert len(before) == 46
    # The same data, as another cluster.
    shutil.copy(office.root / "root/monday.db", firm.desk.folder)
    firm.desk.type(f"{NAME} restore monday.db other.db --new-cluster")
    for action in Machine.destroy, Machine.boot, SiteMachine.wait_for_boot:
        action(office)
    [command] = blocks("sites.md", "Replacing the office's disk")
    assert "another cluster" in firm.fail_at(1, command.replace("monday.db", "other.db"))
    for _ in range(2):
        assert "new cluster" not in firm.perform(command)
    firm.await_synced(HUB)
    assert sales() == before
    roster = ["east", "north-1", "north-2", HUB, "south"]
    eventually("each counts once", lambda: firm.ask(HUB, "GET /health/info")[1]["collection"]["roster"] == roster)
    follows_the_office(firm, HUB)


@pytest.fixture
def released() -> str:
    """A fixture, since the first build needs the network."""
    return run(PROJECT / "scripts/build-released", RELEASE).splitlines()[-1]


def test_the_office_runs_its_shops_without_a_visit(released: str, control_group: object, transport: str) -> None:
    shops.skip_without_tunnels()
    firm = Firm(released)
    try:
        set_up(firm, released, transport)
        firm.machines["south"].power_off()
        upgrade_without_south(firm)
        change_declarations(firm)
        add_shop(firm)
        lock_out(firm)
        firm.machines["south"].reboot()
        finish_the_upgrade(firm)
        for host in "south", "east":
            follows_the_office(firm, host)
        # These take minutes, and are the same for each transport.
        if transport == "udp":
            add_a_role(firm)
            spoil_a_tunnel(firm)
            renew_keys(firm)
        reboot_a_till_offline(firm)
        suffer_three_faults(firm)
        replace_the_disk_of_the_office(firm)
    except Exception:
        for machine in firm.machines.values():
            units = [f"--unit={NAME}", f"--unit={NAME}-tunnel", "--unit=wg-quick@wg0"]
            print(machine.name, run("journalctl", "--root", machine.root, *units, "--lines=20", "-ocat", check=False))
        raise


def test_a_busy_host_with_a_firewall_boots_no_tunnel_without_its_filter(control_group: object) -> None:
    shops.skip_without_tunnels()
    firm = Firm(executable(), {"south": ["south"]})
    office, south = firm.machines.values()
    (firm.desk.folder / "collections.yaml").write_text(COLLECTIONS)
    firm.perform(f"{NAME} init firm --hub {HUB} --hosts south --from collections.yaml")
    for machine in office, south:
        (machine.root / "etc/nftables.conf").write_text(FIREWALL)
        machine.run("systemctl enable --now nftables")
    office.run("nft add rule inet filter input iifname wan tcp dport 22 accept")
    # This apt-get holds the lock of dpkg while its hook sleeps.
    office.run("systemd-run apt-get -o 'APT::Install::Pre-Invoke::=touch /run/busy; sleep 20' install")
    eventually("apt is busy", lambda: office.run("ls /run/busy"))
    assert "waiting for another program" in firm.perform(f"firm/{HUB}/install {PACKAGE.name}")
    south.run(f"cd /mnt/desk; firm/south/install --here {PACKAGE.name}")
    firm.sell("south", "first")
    firm.await_sale("first", HUB)

    # ssh reaches the shop through both firewalls, although the office's first address is dead.
    run("ip", "neighbour", "add", "192.0.2.253", "lladdr", "02:00:00:00:00:01", "dev", "switch")
    (WORK / "hosts").write_text(f"192.0.2.253 {HUB}\n{HUB_ADDRESS} {HUB}\n")
    assert run("getent", "ahosts", HUB).startswith("192.0.2.253")
    firm.perform("firm/south/install")

    south.run("mv /usr/sbin/nft /root; sync")
    south.power_off()
    south.reboot()
    eventually("the journal has the cause", lambda: "nft is missing" in south.run("journalctl -b --unit wg-quick@wg0"))
    assert "wg0" not in south.run("ip link")
    firm.sell("south", "second")
    south.run("mv /root/nft /usr/sbin; systemctl start nftables")
    firm.await_sale("second", HUB)

    assert "auto_cluster_sync" in office.run("nft list table inet filter")
    assert "auto_cluster_sync" not in office.run("systemctl stop wg-quick@wg0; nft list table inet filter")
