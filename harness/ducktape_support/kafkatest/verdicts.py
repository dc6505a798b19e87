"""What the repetitions of a failed test say about the build."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from harness.common.junit_report import Case
from harness.ducktape_support.kafkatest import settings
from harness.ducktape_support.session import TestOutcome

BROKEN, ALSO_ON_BASE, FLAKY, FAILED = "broken by the build", "fails on the base too", "flaky", "failed"
PASSED, SKIPPED = "passed", "skipped"
ORDER = (BROKEN, FAILED, ALSO_ON_BASE, FLAKY, SKIPPED, PASSED)


@dataclass(frozen=True)
class Judged:
    """A test, with its other runs on the build, and its runs on the base."""

    outcome: TestOutcome
    again: Sequence[TestOutcome] = ()
    on_base: Sequence[TestOutcome] = ()

    @property
    def verdict(self) -> str:
        """One of ORDER. A failure is only FAILED if it could not be repeated on a base."""
        if self.outcome.status != "FAIL":
            return SKIPPED if self.outcome.status == "IGNORE" else PASSED
        if any(run.status == "PASS" for run in self.again):
            return FLAKY
        on_base = {run.status for run in self.on_base}
        if "FAIL" in on_base:
            return ALSO_ON_BASE
        return BROKEN if "PASS" in on_base and self.again else FAILED

    @property
    def topics_with_racks(self) -> int:
        """The number of topics to which --racks gave min.insync.racks=2."""
        file = self.outcome.folder / settings.TOPICS_FILE
        return len(set(file.read_text(encoding="utf-8").split())) if file.is_file() else 0

    def case(self) -> Case:
        """The test for JUnit XML. A failure stays one, and its message starts with the verdict."""
        case = self.outcome.case()
        return replace(case, message=f"{self.verdict}: {case.message}") if case.state == "failed" else case


def counts(tests: Sequence[Judged]) -> str:
    """The number of tests with each verdict, as a line."""
    verdicts = [test.verdict for test in tests]
    return ", ".join(f"{verdicts.count(verdict)} {verdict}" for verdict in ORDER if verdict in verdicts)
