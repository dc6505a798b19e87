"""The state of one test run on a custom build: its scratch folder, log, deadline and result."""

import contextlib
import math
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from harness.common.junit_report import Case, State
from harness.common.progress import Progress

# Compilers and tests run for seconds, most of which the optimising compiler would take.
BRIEF = ("-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=240m")
NO_TIME = "the time budget was used up"


class OutOfTimeError(Exception):
    """The time budget is used up."""


class NoTickError(Exception):
    """Ends a `Session.step` without its tick."""


@dataclass
class SuiteResult:
    """The result of some tests on a custom build. The dictionaries map a test, class or file to one line."""

    log: Path
    passed: int = 0
    skipped: int = 0  # disabled, or ended by an assumption
    failed: dict[str, str] = field(default_factory=dict)  # in every attempt, and not on the base
    errors: dict[str, str] = field(default_factory=dict)  # does not apply or compile
    excused: dict[str, str] = field(default_factory=dict)  # failed, but not because of the patches
    left_out: dict[str, str] = field(default_factory=dict)  # did not run, or not to the end
    first: dict[tuple[str, str], str] = field(default_factory=dict)  # class and test -> state in the first attempt

    @property
    def ok(self) -> bool:
        """True if nothing speaks against the patches. Check `passed` to see whether anything speaks for them."""
        return not self.failed and not self.errors

    def summary(self) -> str:
        """The counts, such as "41 passed, 1 failed, 2 left out"."""
        counts = {"failed": len(self.failed), "could not be built": len(self.errors), "skipped": self.skipped}
        counts |= {"failed for other reasons": len(self.excused), "left out": len(self.left_out)}
        return ", ".join([f"{self.passed} passed", *(f"{count} {what}" for what, count in counts.items() if count)])

    def lines(self) -> list[str]:
        """A line for each entry of the dictionaries, the worst first."""
        groups = {"error": self.errors, "failed": self.failed, "excused": self.excused, "left out": self.left_out}
        return [f"{label}: {name}: {why}" for label, group in groups.items() for name, why in group.items()]

    def cases(self) -> list[Case]:
        """Each test that ran, and each class or file that did not, for JUnit XML."""
        groups: list[tuple[State, dict[str, str]]] = [("skipped", self.left_out | self.excused)]
        groups.append(("failed", self.errors | self.failed))
        verdicts = {name: (state, why) for state, group in groups for name, why in group.items()}
        plain: dict[str, tuple[State, str]] = {"passed": ("passed", ""), "skipped": ("skipped", "JUnit skipped it")}
        found = []
        for (group, test), first in self.first.items():
            unconfirmed: tuple[State, str] = ("unknown", f"it failed once, and {NO_TIME}")
            state, why = verdicts.pop(f"{group}.{test}", plain.get(first, unconfirmed))
            found.append(Case(group, test, state, message=why))
        return found + [Case(name, name, state, message=why) for name, (state, why) in verdicts.items()]


@dataclass(frozen=True)
class Session:
    """`work` is deleted at the end. `deadline` is a value of time.monotonic()."""

    work: Path
    result: SuiteResult
    progress: Progress
    deadline: float

    def remaining(self, limit: float) -> float:
        """The seconds until the deadline, at most `limit`. Raises OutOfTimeError after the deadline."""
        seconds = self.deadline - time.monotonic()
        if seconds <= 0:
            raise OutOfTimeError
        return min(seconds, limit)

    @contextlib.contextmanager
    def step(self, label: str) -> Iterator[None]:
        """A step of the progress, which is shown as failed if it raises NoTickError."""
        with contextlib.suppress(NoTickError), self.progress.step(label):
            yield

    def record(self, title: str, text: str) -> None:
        """Appends a section to the log."""
        self.result.log.parent.mkdir(parents=True, exist_ok=True)
        with self.result.log.open("a", encoding="utf-8", errors="replace") as log:
            log.write(f"=== {title}\n{text}\n")

    def finish(self) -> SuiteResult:
        """Ends the log with the result, and returns the result."""
        self.record(self.result.summary(), "\n".join(self.result.lines()))
        return self.result


@contextlib.contextmanager
def open_session(log: Path, progress: Progress, seconds: float | None = None) -> Iterator[Session]:
    """Deletes the log of an earlier session. The new one is created by its first section."""
    log.unlink(missing_ok=True)
    deadline = math.inf if seconds is None else time.monotonic() + seconds
    with tempfile.TemporaryDirectory(prefix="rackspan-tests-", ignore_cleanup_errors=True) as work:
        yield Session(Path(work), SuiteResult(log.absolute()), progress, deadline)
