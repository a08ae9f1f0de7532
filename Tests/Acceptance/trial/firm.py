"""The machines of the firm, their power and their calendar."""

import contextlib
import random
import signal
import time
from collections.abc import Callable

from harness.files import on_disk
from harness.hubs import await_attached
from harness.nodes import PATIENCE_SECONDS, Failure, await_settled, executable, require, run
from harness.shops import HUB, Internet, ip

from .cashier import Cashier, customers
from .machine import FOLDERS, WORK, Machine, build_shims
from .notes import Notes
from .office import DECLARATIONS, Office, write_declarations
from .repeats import Repeats
from .verdict import HANG_SECONDS

SHOPS = {"north": ["north-1", "north-2"], "south": ["south"], "west": ["west"]}
TILLS = [till for tills in SHOPS.values() for till in tills]
HOSTS = [HUB, *TILLS]
DISK_MEGABYTES = 256
# What a sync takes. A till of each shop has the slowest disk, so that packets come during its merges on each line.
SYNC_MILLISECONDS = [5, 10, 20]
SLOWEST_SYNC_MILLISECONDS = 30
# The rate of each shop's line, and the three rates during the import.
USUAL_KILOBITS = 1_000
LINE_KILOBITS = [1_000, 512, 128]
# Cashiers sell without a pause for so long before a kill, so that it meets sales under way.
RUSH_SECONDS = 0.03
POLL_SECONDS = 2


class Firm:
    def __init__(self, transport: str, chance: random.Random, ends: contextlib.ExitStack) -> None:
        run("mount", "-t", "tmpfs", "tmpfs", WORK)
        (WORK / "wireguard").mkdir()
        build_shims()
        ip("link set lo up", "link add internet up type bridge")
        self.internet = Internet("internet", SHOPS)
        for shop in SHOPS:
            self.set_line(shop)
        write_declarations([], is_revised=False)
        hosts = ["--hub", HUB, "--hosts", ",".join(map("+".join, SHOPS.values()))]
        run(executable(), "init", FOLDERS, *hosts, "--from", DECLARATIONS, "--transport", transport)

        self.chance = chance
        self.notes = Notes()
        self.skipped_seconds = 0
        disks = {host: chance.choice(SYNC_MILLISECONDS) for host in HOSTS}
        disks |= {chance.choice(tills): SLOWEST_SYNC_MILLISECONDS for tills in SHOPS.values()}
        print("Milliseconds of a sync:", disks)
        self.machines = {host: Machine(host, self.internet.names(host), disks[host]) for host in HOSTS}
        # A machine runs while it has no reason to be off.
        self.reasons = {host: {"night"} for host in HOSTS}
        self.office = Office(self.machines[HUB], self.notes, chance)
        sales = customers(chance)
        repeats = Repeats(self.now)
        self.cashiers = {
            till: Cashier(self.machines[till], shop, sales, repeats, self.notes, chance.random())
            for shop in SHOPS.values()
            for till in shop
        }
        for machine in self.machines.values():
            ends.enter_context(on_disk(machine, DISK_MEGABYTES))
            ends.callback(machine.free_disk)
        for cashier in self.cashiers.values():
            ends.callback(cashier.end_shift)

    def set_up(self) -> None:
        """Gives all machines the products, and leaves them off."""
        machines = list(self.machines.values())
        for machine in machines:
            machine.install()
            machine.start_tunnel()
            machine.start_node()
        await_settled(machines)
        self.office.import_products()
        await_settled(machines)
        self.halt(HOSTS, signal.SIGTERM)

    def set_line(self, shop: str, kilobits: int = USUAL_KILOBITS) -> None:
        self.internet.throttle(shop, f"{kilobits}kbit")

    def require_answers(self) -> None:
        """Ends the trial if a till hangs. It may use a whole core, and each later step would wait for it in vain."""
        for till, cashier in self.cashiers.items():
            if time.monotonic() - cashier.waiting_since > HANG_SECONDS:
                status = [probe.status for probe in self.notes.probes if probe.life.till == till][-1:]
                raise Failure(f"hung: {till} has not answered a sale for {HANG_SECONDS} s; /health/live says {status}")

    def holds_within(self, seconds: float, condition: Callable[[], object]) -> bool:
        """A wait that takes as long as the lines need, while the tills must answer."""
        end = time.monotonic() + seconds
        while not condition():
            self.require_answers()
            if time.monotonic() > end:
                return False
            time.sleep(POLL_SECONDS)
        return True

    def now(self) -> float:
        return time.time() + self.skipped_seconds

    def running(self, hosts: list[str]) -> list[str]:
        return [host for host in hosts if not self.reasons[host]]

    def skip_days(self, count: int) -> None:
        """A running node would see by its monotonic clock that no day has passed, and would correct the others."""
        require(not self.running(HOSTS), "a machine runs at midnight")
        self.skipped_seconds += count * 86_400

    def switch_on(self, hosts: list[str], reason: str) -> None:
        for host in hosts:
            self.reasons[host].remove(reason)
        for host in self.running(hosts):
            machine = self.machines[host]
            machine.set_clock(self.now() if machine.has_battery else 10)
            # The node's service does not wait for that of the tunnel.
            is_tunnel_late = self.chance.random() < 0.5
            if not is_tunnel_late:
                machine.start_tunnel()
            machine.start_node()
            if host in self.cashiers:
                self.cashiers[host].begin_shift()
            if is_tunnel_late:
                machine.start_tunnel()

    def switch_off(self, hosts: list[str], reason: str, number: signal.Signals) -> None:
        running = self.running(hosts)
        for host in hosts:
            self.reasons[host].add(reason)
        cashiers = [self.cashiers[host] for host in running if host in self.cashiers]
        if number == signal.SIGKILL:
            for cashier in cashiers:
                cashier.hurry.set()
            time.sleep(RUSH_SECONDS)
        for cashier in cashiers:
            cashier.end_shift()
        self.halt(running, number)
        for cashier in cashiers:
            cashier.await_end()

    def halt(self, hosts: list[str], number: signal.Signals) -> None:
        for host in hosts:
            self.machines[host].signal_node(number)
        for host in hosts:
            status = self.machines[host].process.wait(PATIENCE_SECONDS)
            require(status in (0, -number), f"{host} has ended with {status}")
            self.machines[host].end_tunnel()

    def restart(self, host: str) -> None:
        """Only the node. The machine and its tunnel keep running."""
        machine, cashier = self.machines[host], self.cashiers.get(host)
        if cashier:
            cashier.end_shift()
        machine.signal_node(signal.SIGTERM)
        machine.await_end()
        if cashier:
            cashier.await_end()
        machine.start_node()
        if cashier:
            cashier.begin_shift()

    def sell_every(self, seconds: float) -> None:
        for cashier in self.cashiers.values():
            cashier.pause_seconds = seconds

    def await_hub(self) -> None:
        await_attached([self.machines[till] for till in TILLS])

    def stop_selling(self) -> None:
        for cashier in self.cashiers.values():
            cashier.end_shift()
            cashier.await_end()
