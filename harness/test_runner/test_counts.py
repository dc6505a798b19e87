"""JUnit XML files: their tests and counts, and the file of a stage without a test framework."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from xml.etree.ElementTree import ParseError

from junitparser import JUnitXml, JUnitXmlError, TestCase, TestSuite

from harness.common.errors import RackspanError
from harness.common.junit_report import FILE, Case


@dataclass(frozen=True)
class Counts:
    """Numbers of tests that passed, failed and were skipped."""

    passed: int = 0
    failed: int = 0
    skipped: int = 0

    def __add__(self, other: Counts) -> Counts:
        return Counts(self.passed + other.passed, self.failed + other.failed, self.skipped + other.skipped)

    def __str__(self) -> str:
        return f"{self.passed} passed, {self.failed} failed" + (f", {self.skipped} skipped" if self.skipped else "")


def count(folder: Path, since: float = 0.0) -> Counts:
    """Sums the JUnit XML files below a folder that were written after `since` (seconds since the epoch)."""
    return sum((_counts(suite) for suite in _suites(folder, since)), Counts())


def cases(folder: Path, since: float = 0.0) -> list[Case]:
    """The tests of the JUnit XML files below a folder that were written after `since`."""
    return [Case.of(case, suite.name or "") for suite in _suites(folder, since) for case in suite]


def write_cases(folder: Path, title: str, cases: Iterable[TestCase]) -> None:
    """Writes the cases to `junit.xml` in the folder, where `count` and `cases` find them."""
    suite = TestSuite(title)
    suite.add_testcases(list(cases))
    folder.mkdir(parents=True, exist_ok=True)
    suite.write(str(folder / FILE))


def _suites(folder: Path, since: float) -> Iterator[TestSuite]:
    # The report of a whole run repeats those below it.
    for file in [folder / FILE] if (folder / FILE).is_file() else sorted(folder.rglob("*.xml")):
        # `latest` links of ducktape lead to the same files once more.
        if file.stat().st_mtime >= since and file.resolve() == folder.resolve() / file.relative_to(folder):
            try:
                found = JUnitXml.fromfile(str(file))
            except JUnitXmlError:
                continue  # XML of another kind
            except ParseError as e:
                raise RackspanError(
                    f"cannot read the test results {file}", observed=str(e), do="run the stage that wrote them again"
                ) from e
            yield from [found] if isinstance(found, TestSuite) else found


def _counts(suite: TestSuite) -> Counts:
    bad, skipped = (suite.failures or 0) + (suite.errors or 0), suite.skipped or 0
    return Counts((suite.tests or 0) - bad - skipped, bad, skipped)
