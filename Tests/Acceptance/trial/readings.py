"""The readings of a wind turbine, which one shop imports and all hosts must get."""

import datetime
import random
import subprocess
import time

from harness.clients import Record
from harness.nodes import NO_ANSWER, PATIENCE_SECONDS, eventually, require

from .firm import HOSTS, LINE_KILOBITS, Firm
from .machine import WORK, Machine
from .office import READING_FIELDS

FILE = WORK / "readings.csv"
# The readings may take so many times as long as their file would take on the narrowest line. That is about twice what
# they need: the limit finds a host that never gets them, and is no promise of speed.
SLOWDOWN = 10


def generate(count: int, chance: random.Random) -> dict[str, Record]:
    """One every ten minutes. A row of the file has about 60 bytes."""
    readings, speed, direction = {}, 8.0, 180.0
    for number in range(count):
        speed = min(25, abs(speed + chance.gauss((8 - speed) / 50, 0.6)))
        direction = (direction + chance.gauss(0, 5)) % 360
        expected = min(3_600, 2.5 * speed**3)
        at = datetime.datetime(2018, 1, 1) + datetime.timedelta(minutes=10 * number)
        values = [round(value, 2) for value in [expected * chance.uniform(0.8, 1), speed, expected, direction]]
        readings[f"t1-{number:05}"] = dict(zip(READING_FIELDS, [f"{at.isoformat()}.000Z", *values], strict=True))
    return readings


def import_at(firm: Firm, till: str, count: int, seed: float) -> None:
    readings = generate(count, random.Random(seed))
    rows = [["id", *READING_FIELDS], *([key, *reading.values()] for key, reading in readings.items())]
    FILE.write_text("".join(",".join(map(str, row)) + "\n" for row in rows))
    machine = firm.machines[till]
    command = machine.admin_command("import", FILE, "--collection", "readings")
    with machine.inside():
        process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    with process:
        try:
            has_ended = firm.holds_within(allowed_seconds(), lambda: process.poll() is not None)
        finally:
            process.kill()
        output = process.stdout.read()
    require(has_ended and process.returncode == 0, f"the import has ended with {process.returncode}: {output}")
    firm.notes.readings.update(readings)


def allowed_seconds() -> float:
    return PATIENCE_SECONDS + SLOWDOWN * FILE.stat().st_size * 8 / (min(LINE_KILOBITS) * 1_000)


def count_at(machine: Machine) -> int | None:
    try:
        status, headers, _ = machine.exchange("GET", "/api/readings?limit=1&count=true")
    except NO_ANSWER:
        return None
    return int(headers["X-Total-Count"]) if status == 200 else None


def await_everywhere(firm: Firm) -> None:
    """Waits until each host has all readings, or for long enough that the verdict objects."""
    began, lacking = time.monotonic(), list(HOSTS)

    def have_all() -> bool:
        for host in list(lacking):
            if count_at(firm.machines[host]) == len(firm.notes.readings):
                print(f"{host} has them after {time.monotonic() - began:.0f} s", flush=True)
                lacking.remove(host)
        return not lacking

    firm.holds_within(allowed_seconds(), have_all)
    for host, machine in firm.machines.items():
        records = machine.records("readings")
        firm.notes.copies[host] = {each["id"]: {name: each[name] for name in READING_FIELDS} for each in records}


def await_quiet(firm: Firm) -> None:
    """A host may have all readings while other peers still send them. The office's comparisons wait behind those."""

    def has_asked_all() -> bool:
        status, headers, _ = firm.office.machine.exchange("GET", "/api/sales?limit=1", None, {"Sync-Token": "latest"})
        return status == 200 and not headers["Sync-Missing"]

    eventually("the office has compared with all tills", has_asked_all, pause=1)
