"""Runs shops behind NAT from the office, by the manual's commands, on Debian systems under systemd with WireGuard.
Needs root, as test_drill.py does. `-s` shows the commands.
"""

import concurrent.futures
import re
from typing import Any

import pytest
from harness import shops
from harness.machines import PROJECT, WORK, Machine, eventually, make_network, run
from harness.manual import blocks
from harness.nodes import executable
from harness.shops import HUB, HUB_ADDRESS, Internet
from test_drill import NAME, PACKAGE, Desk, make_package, process_of

pytestmark = [pytest.mark.exhaustive, pytest.mark.isolated("net", "cgroup")]

SHOPS: dict[str, list[str]] = {"north": ["north-1", "north-2"], "south": ["south"], "west": ["west"], "east": ["east"]}
COLLECTIONS: str = """
collections:
  sales:
    fields: {total: integer}
  prices:
    fields: {price: integer}
    access: {read: [buyer, manager], write: [buyer, manager]}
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
        self.boot()

    def names(self) -> str:
        return self.internet.names(self.name)

    def close_ssh(self) -> None:
        (self.directory / "pid").unlink()

    def reboot_unattended(self) -> None:
        self.power_on()
        self.wait_for_boot()
        self.close_ssh()


class Firm:
    def __init__(self) -> None:
        make_network()
        with (WORK / "hosts").open("a") as names:
            names.write(f"{HUB_ADDRESS} {HUB}\n")
        self.internet = Internet("switch", SHOPS)
        libraries = set(re.findall(r"=> (\S+)/libswiftCore", run("ldd", executable())))
        self.machines = {host: SiteMachine(host, self.internet, libraries) for host in self.internet.hosts}
        (WORK / "new").mkdir()
        run("cp", "-R", "README.md", "configs", "deploy", "docs", "scripts", WORK / "new", cwd=PROJECT)
        make_package(WORK / "new", executable(), run(executable(), "--version") + "+1", PACKAGE)
        for machine in self.machines.values():
            machine.wait_for_boot()
        self.desk = Desk("desk", executable())

    def perform(self, *commands: str) -> str:
        """One task. A shop that it installs takes no command afterwards."""
        lines = [line for text in commands for line in text.splitlines()]
        assert len(lines) <= 3
        output = "\n".join(self.desk.type(line) for line in lines)
        for host in re.findall(r"^firm/(\S+)/install", "\n".join(lines), re.MULTILINE):
            if host != HUB:
                self.machines[host].close_ssh()
        return output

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

    def set_price(self, host: str, role: str) -> int:
        return self.ask(host, "PUT /api/prices/tea", {"price": 3}, f"{role}.tokens")[0]


def set_up(firm: Firm, transport: str) -> None:
    (firm.desk.folder / "collections.yaml").write_text(COLLECTIONS)
    [init] = blocks("sites.md", "Setting up")
    printed = firm.desk.type(f"{init.strip()} --transport {transport}").splitlines()
    *installs, wait = (line for line in printed if line and not line.startswith("#"))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        assert len(list(pool.map(firm.perform, installs))) == 5
    firm.perform(wait)
    firm.await_synced(HUB, "north-1", "north-2", "south", "west")
    firm.sell("south", "first")
    firm.await_sale("first", HUB, "north-1", "north-2", "west")
    assert firm.set_price("south", "buyer") == 201


def change_declarations(firm: Firm) -> None:
    [apply] = blocks("sites.md", "Changing fields and rights")
    firm.perform("sed -i 's/{total: integer}/{total: integer, note: string}/' collections.yaml", apply)
    firm.sell("north-1", "noted", note="a gift")
    firm.perform(r"sed -i 's/write: \[buyer, /write: [/' collections.yaml", apply)
    eventually("the buyer has lost the right", lambda: firm.set_price("north-2", "buyer") == 403)


def add_shop(firm: Firm) -> None:
    process = process_of(firm.machines[HUB])
    [commands] = blocks("sites.md", "Adding a shop")
    printed = [line for line in firm.perform(commands).splitlines() if line.startswith("firm/")]
    assert printed == commands.splitlines()[1:]
    assert process_of(firm.machines[HUB]) == process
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
    till.reboot_unattended()
    firm.sell("north-2", "offline")
    firm.await_sale("offline", "north-1")
    assert firm.ask(HUB, "GET /api/sales/offline")[0] == 404
    (till.root / "etc/hosts").write_text(till.names())
    firm.internet.set_link("north", is_up=True)
    firm.await_sale("offline", HUB, "south")


def replace_the_disk_of_the_office(firm: Firm) -> None:
    for action in Machine.destroy, Machine.boot, Machine.wait_for_boot:
        action(firm.machines[HUB])
    firm.perform(f"firm/{HUB}/install {NAME}_*.deb")
    firm.await_synced(HUB)
    assert {sale["id"] for sale in firm.ask(HUB, "GET /api/sales")[1]} == {"first", "noted", "eastern", "offline"}
    roster = ["east", "north-1", "north-2", HUB, "south"]
    eventually("each counts once", lambda: firm.ask(HUB, "GET /health/info")[1]["collection"]["roster"] == roster)
    follows_the_office(firm, HUB)


def test_the_office_changes_rules_and_shops_while_one_is_off(control_group: object, transport: str) -> None:
    shops.skip_without_tunnels()
    firm = Firm()
    try:
        set_up(firm, transport)
        firm.machines["south"].power_off()
        change_declarations(firm)
        add_shop(firm)
        lock_out(firm)
        firm.machines["south"].reboot_unattended()
        for host in "south", "east":
            follows_the_office(firm, host)
        reboot_a_till_offline(firm)
        replace_the_disk_of_the_office(firm)
    except Exception:
        for machine in firm.machines.values():
            units = [f"--unit={NAME}", "--unit=wg-quick@wg0"]
            print(machine.name, run("journalctl", "--root", machine.root, *units, "--lines=20", "-ocat", check=False))
        raise
