"""Judges finished jobs, and tells the progress and the outcome."""

import time
from xml.etree import ElementTree

from .jobs import Kind
from .scheduler import Run

# Causes of skips that even root in CI cannot remove.
EXPECTED_SKIPS: set[str] = {"needs a hard limit of over 70,000 descriptors"}
# Of each failure's message, in the summary.
SHOWN_CHARACTERS: int = 1_500


class Results:
    def __init__(self, job_count: int, forbids_skips: bool) -> None:
        self.job_count, self.forbids_skips = job_count, forbids_skips
        self.ended_count = self.passed_count = 0
        self.skips: list[str] = []
        self.failures: list[str] = []
        self.began = time.monotonic()

    def add(self, run: Run) -> None:
        self.ended_count += 1
        faults = self.read_report(run) if run.job.kind in (Kind.SUITE, Kind.MEASUREMENT) else []
        lines = [line[:400] for line in run.log.read_text(errors="replace").splitlines()]
        if run.process.returncode != run.job.expected_status and not faults:
            faults = [f"ended with status {run.process.returncode}, not {run.job.expected_status}", *lines[-8:]]
        place = f"[{self.ended_count:3}/{self.job_count}, {self.elapsed()}]"
        times = f"{run.seconds:.0f} s, {run.processor_seconds:.0f} s of processor"
        print(f"{place} {'FAILED' if faults else 'ok'} {run.job.name} ({times})", flush=True)
        if faults:
            print(*lines[-80:], sep="\n", flush=True)
            self.failures.append("\n    ".join([f"FAILED {run.job.name}: see {run.log}", *faults[:10]]))

    def read_report(self, run: Run) -> list[str]:
        """Counts the tests of a suite, and returns its faults."""
        try:
            cases = list(ElementTree.parse(run.report).iter("testcase"))
        except (OSError, ElementTree.ParseError) as error:
            # After a crash the log tells more.
            return [f"left no report: {error}"] if run.process.returncode == 0 else []
        faults: list[str] = []
        for case in cases:
            name = case.get("name")
            if problems := [*case.iter("failure"), *case.iter("error")]:
                faults.append(f"{name}: {problems[0].get('message', '')[:SHOWN_CHARACTERS]}")
            elif (skip := case.find("skipped")) is not None:
                cause = skip.get("message") or skip.text or "no cause is given"
                self.skips.append(f"SKIPPED {run.job.name} {name}: {cause}")
                if self.forbids_skips and cause not in EXPECTED_SKIPS:
                    faults.append(f"{name} was skipped, which CI=true forbids: {cause}")
            else:
                self.passed_count += 1
        if not cases or run.job.test_count not in (None, len(cases)):
            faults.append(f"reported {len(cases)} tests, not {run.job.test_count or 'one or more'}")
        return faults

    def elapsed(self) -> str:
        minutes, seconds = divmod(int(time.monotonic() - self.began), 60)
        return f"{minutes}:{seconds:02}"

    def summary(self) -> str:
        """Many readers of a log see only its end, so this repeats each failure."""
        total = (
            f"{self.ended_count} of {self.job_count} jobs ran in {self.elapsed()}, and {len(self.failures)} failed. "
            f"Tests: {self.passed_count} passed, {len(self.skips)} skipped."
        )
        if self.ended_count < self.job_count:
            total += " The run has ended early, and counts as failed."
        return "\n".join([*self.skips, *self.failures, total])
