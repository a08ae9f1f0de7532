"""Runs jobs side by side from one queue."""

import contextlib
import os
import re
import signal
import subprocess
import time
from collections.abc import Generator
from pathlib import Path

from .jobs import Job, Kind

CORES: list[int] = sorted(os.sched_getaffinity(0))
# Most suites wait for timers of the protocol, so several share a core.
SUITES_PER_CORE: int = 6
# A job that takes longer hangs. The trial is a measurement, and waits for a narrow line on each transport.
LIMIT_SECONDS: dict[Kind, int] = {
    Kind.SUITE: 1200, Kind.MEASUREMENT: 5400, Kind.BACKGROUND: 3600, Kind.PREPARATION: 3600,
}
# Swift's runtime raises the priority of its threads if it may. `Headroom` would take their time for that of suites.
KEEPS_PRIORITY: list[str] = ["setpriv", "--bounding-set=-sys_nice", "--inh-caps=-sys_nice"] if os.geteuid() == 0 else []
IN_BACKGROUND: list[str] = [*KEEPS_PRIORITY, "nice", "-n", "19", "chrt", "--idle", "0"]


def namespace_launcher() -> tuple[list[str], str]:
    """A command prefix for a network, mounts and process ids of one's own; or none, and the system's reason.

    The shell stays as process 1. It collects orphans, and its end kills all that a suite has left behind.
    """
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    namespaces = ["--net", "--mount-proc", "--pid", "--kill-child"]
    launcher = ["unshare", *user, *namespaces, "sh", "-c", 'ip link set lo up && "$@"; exit $?', "sh"]
    trial = subprocess.run([*launcher, "true"], capture_output=True, text=True, check=False)
    return (launcher, "") if trial.returncode == 0 else ([], trial.stderr.strip())


def kill_tree(pid: int) -> None:
    """Nodes have process groups of their own. A stopped process starts no further child."""
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, signal.SIGSTOP)
        with contextlib.suppress(FileNotFoundError):
            for file in Path(f"/proc/{pid}/task").glob("*/children"):
                for child in file.read_text().split():
                    kill_tree(int(child))
        os.kill(pid, signal.SIGKILL)


def children_seconds() -> float:
    """The processor time of all jobs whose end has been noticed."""
    times = os.times()
    return times.children_user + times.children_system


class Run:
    """The process of a job, and its files."""

    def __init__(self, job: Job, stem: Path, launcher: list[str]) -> None:
        self.job = job
        self.log, self.report = Path(f"{stem}.log"), Path(f"{stem}.xml")
        self.seconds: float = 0
        self.processor_seconds: float = 0
        self.began = time.monotonic()
        command = {
            Kind.SUITE: [*launcher, *job.command, str(self.report)],
            Kind.MEASUREMENT: [*launcher, *job.command, str(self.report)],
            Kind.BACKGROUND: [*IN_BACKGROUND, *job.command],
            Kind.PREPARATION: job.command,
        }[job.kind]
        with self.log.open("ab") as log:
            # In a session of its own, a job would get a full share of the processor whatever its priority.
            self.process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=os.setpgrp
            )

    def has_ended(self) -> bool:
        self.seconds = time.monotonic() - self.began
        before = children_seconds()
        if self.process.poll() is None:
            if self.seconds < LIMIT_SECONDS[self.job.kind]:
                return False
            with self.log.open("a") as log:
                log.write(f"\nKilled after {self.seconds:.0f} s.\n")
        self.kill()
        self.processor_seconds = children_seconds() - before
        return True

    def kill(self) -> None:
        if self.process.poll() is None:
            kill_tree(self.process.pid)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


class Headroom:
    """Keeps suites that compute from piling up, since others beside them would miss their deadlines."""

    def __init__(self) -> None:
        self.time, self.ticks = time.monotonic(), self.read()
        # The spare share of about the last two seconds. A busy machine has short pauses too.
        self.average: float = 1

    @staticmethod
    def read() -> tuple[int, int]:
        """The spare ticks of our cores, and all their ticks. Background jobs count as spare: see proc_stat(5)."""
        rows = {words[0]: words[1:9] for words in map(str.split, Path("/proc/stat").read_text().splitlines())}
        ticks = [list(map(int, rows.get(f"cpu{core}", rows["cpu"]))) for core in CORES]
        return sum(row[1] + row[3] + row[4] for row in ticks), sum(map(sum, ticks))

    def admits_one(self) -> bool:
        """Whether a quarter of the processor was spare, both since the last look and on average.

        It looks five times a second at most.
        """
        seconds: float = time.monotonic() - self.time
        if seconds < 0.2:
            return False
        before, self.ticks, self.time = self.ticks, self.read(), time.monotonic()
        spare: float = (self.ticks[0] - before[0]) / max(1, self.ticks[1] - before[1])
        self.average += (spare - self.average) * min(1, seconds / 2)
        return min(spare, self.average) >= 0.25


def run_all(jobs: list[Job], folder: Path, launcher: list[str], width: int) -> Generator[Run, None, None]:
    """Yields each run at its end. At most `width` suites run at once. Closing the generator kills all runs."""
    waiting = list(jobs)
    running: list[Run] = []
    headroom = Headroom()

    def has_room(kind: Kind) -> bool:
        if kind == Kind.MEASUREMENT:
            is_alone = all(run.job.kind == Kind.BACKGROUND for run in running)
            return is_alone and all(job.kind in (kind, Kind.BACKGROUND) for job in waiting)
        count = sum(run.job.kind == kind for run in running)
        if kind != Kind.SUITE:
            return count < len(CORES)
        if any(job.kind == Kind.PREPARATION for job in [*waiting, *(run.job for run in running)]):
            return False
        return (headroom.admits_one() or count < len(CORES)) and count < width

    def lacks_machines(job: Job) -> bool:
        return job.needs_machines and any(run.job.needs_machines for run in running)

    try:
        while waiting or running:
            for kind in Kind:
                job = next((job for job in waiting if job.kind == kind and not lacks_machines(job)), None)
                if job and has_room(kind):
                    waiting.remove(job)
                    name = re.sub(r"[^\w.]+", "-", job.name)[:100]
                    running.append(Run(job, folder / f"{len(jobs) - len(waiting):03}-{name}", launcher))
            time.sleep(0.05)
            for run in [run for run in running if run.has_ended()]:
                running.remove(run)
                yield run
                if run.job.kind == Kind.PREPARATION and run.process.returncode != 0:
                    return
    finally:
        for run in running:
            run.kill()
