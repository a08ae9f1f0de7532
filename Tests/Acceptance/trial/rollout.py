"""The manual's commands that give each host a new role, by the real `firm/install`."""

import os
import subprocess
import tempfile
import time

from harness.manual import blocks
from harness.nodes import PATIENCE_SECONDS, eventually, require
from harness.shops import HUB
from harness.stand_ins import write_scripts

from .firm import HOSTS, Firm
from .machine import WORK

SOME_UNREACHED = 3
# It runs at the office. Only the tunnel leads to a shop, and the port of the API stands in for that of ssh.
SSH = f"""
address=
while [ "$1" = -o ]; do
    case $2 in HostName=*) address=${{2#*=}} ;; esac
    shift 2
done
if [ "$1" != {HUB} ]; then
    [ -n "$address" ] && ip -n "$1" link show wg0 >/dev/null || exit 255
    ip netns exec {HUB} timeout 15 bash -c ": </dev/tcp/$address/8080" || exit 255
fi
exec "{WORK}/$1/shell" "$2"
"""


def type_at_office(firm: Firm, commands: str) -> tuple[int, str]:
    """The status and the output. Meanwhile it restarts the nodes, as their systemd would."""
    (WORK / "bin").mkdir(exist_ok=True)
    # A shop that is off does not come back during the pause before the second try.
    write_scripts(WORK / "bin", {"ssh": SSH, "sleep": "true"})
    environment = os.environ | {"PATH": f"{WORK}/bin:{os.environ['PATH']}"}
    end = time.monotonic() + PATIENCE_SECONDS * len(HOSTS)
    with tempfile.TemporaryFile("w+") as output:
        process = subprocess.Popen(
            ["bash", "-ec", commands], cwd=WORK, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
        )
        while process.poll() is None and time.monotonic() < end:
            for host, machine in firm.machines.items():
                if machine.restart_request.exists():
                    firm.restart(host)
                    machine.restart_request.unlink()
            time.sleep(0.05)
        process.kill()
        output.seek(0)
        return process.wait(), output.read()


def has_role(firm: Firm, host: str) -> bool:
    machine = firm.machines[host]
    token = (machine.folder / "cashier.tokens").read_text().strip()
    return machine.exchange("GET", "/api/sales?limit=1", None, {"Authorization": f"Bearer {token}"})[0] != 401


def bring_role(firm: Firm) -> None:
    """Some tills are off."""
    status, output = type_at_office(firm, blocks("sites.md", "Upgrades, tokens and roles")[1])
    require(status == SOME_UNREACHED, f"firm/install has ended with {status}: {output}")
    missed = output.rpartition("Could not reach: ")[2].partition(". Run")[0].split()
    print("It could not reach:", *missed)
    running = firm.running(HOSTS)
    for host in HOSTS:
        is_done = host in running and has_role(firm, host)
        require(is_done != (host in missed), f"firm/install is wrong about {host}: {output}")


def complete(firm: Firm) -> None:
    """All hosts run, but a tunnel may take a while. Only those that lack the role restart."""
    for machine in firm.machines.values():
        machine.await_state("ready", path="/health/ready")
    lacking = [host for host in HOSTS if not has_role(firm, host)]
    require(lacking, "a host has got the role while it was off")
    began = time.monotonic()

    def reaches_all() -> bool:
        status, output = type_at_office(firm, "firm/install")
        require(status in (0, SOME_UNREACHED), f"firm/install has ended with {status}: {output}")
        return status == 0

    eventually("firm/install reaches all hosts", reaches_all)
    restarted = [host for host in HOSTS if firm.machines[host].life.began > began]
    require(restarted == lacking, f"firm/install has restarted {restarted}, but {lacking} lacked the role")
    require(all(has_role(firm, host) for host in HOSTS), "a host lacks the role")
