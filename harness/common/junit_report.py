"""The JUnit XML of a test run: `junit.xml` in its results folder, of which the newest is `results/latest`."""

import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Literal

from junitparser import Error, Failure, JUnitXml, Skipped, TestCase, TestSuite

from harness.common.atomic_files import write_aside
from harness.common.errors import usage_error
from harness.common.own_files import require_own
from harness.common.paths import output_root

FILE = "junit.xml"
SIGNATURE = r'<testsuites[^>]* name="rackspan"|upstream\'s tests'  # Earlier releases wrote the second form.
# "unknown": it could not decide. "skipped": it had nothing to check, or did not run.
State = Literal["passed", "failed", "unknown", "skipped"]
_RESULTS = {"failed": Failure, "unknown": Error, "skipped": Skipped}
_NOT_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
_SUMMARY = 300  # characters of the attribute `message`; the element's text has all of it


@dataclass(frozen=True)
class Case:
    """One test. `group` is its class, and `message` says why it did not pass."""

    group: str
    name: str
    state: State
    seconds: float = 0.0
    message: str = ""

    @classmethod
    def of(cls, case: TestCase, suite: str) -> Case:
        """A test of another program's JUnit XML."""
        results = [(state, found) for state, kind in _RESULTS.items() for found in case.result if type(found) is kind]
        state: State = results[0][0] if results else "passed"  # type: ignore[assignment]
        message = "\n".join(_message(found.message or "", found.text or "") for _, found in results)
        return cls(case.classname or suite, case.name or "", state, float(case.time or 0.0), message)


UNFINISHED = {"rackspan": [Case("rackspan", "the run ends", "unknown", message="it is still running, or ended early")]}


def results_folder() -> Path:
    """A new folder's path for logs and reports of now."""
    return _latest().with_name(f"{datetime.now(UTC):%Y%m%dT%H%M%SZ}")


def start(folder: Path | None = None, option: str = "--results") -> Path:
    """Marks the run as unfinished, so that no earlier report passes for its own, and returns its results folder.

    `option` is how the user chooses that folder. Raises RackspanError (exit code 2) if a user's file is in the way.
    """
    folder = folder or results_folder()
    require_own(folder, {FILE: SIGNATURE}, option)
    write(folder, UNFINISHED)
    return folder


def forget_latest() -> None:
    """Removes the link to the newest results. Raises RackspanError (exit code 2) if it is no link."""
    if not _latest().is_symlink() and _latest().exists():
        raise usage_error(f"{_latest()} would be overwritten", observed="Rackspan did not write it", do="move it away")
    _latest().unlink(missing_ok=True)


def write(folder: Path, suites: Mapping[str, Sequence[Case]]) -> Path:
    """Writes the suites to the folder's junit.xml, and returns its path. A folder in `results/` becomes the newest."""
    write_aside(folder / FILE, as_xml(suites))
    if folder.resolve().parent == _latest().parent.resolve():
        link = _latest().with_name(f".latest.{os.getpid()}")
        name = folder.resolve().name
        if name != _latest().name:
            forget_latest()
            link.symlink_to(name)
            link.replace(_latest())  # Another run may have made the link since.
    return folder / FILE


def as_xml(suites: Mapping[str, Sequence[Case]]) -> str:
    """The text of a report with these suites."""
    report = JUnitXml("rackspan")
    for name, cases in suites.items():
        suite = TestSuite(_text(name))
        suite.add_testcases([_element(case) for case in cases])
        report.add_testsuite(suite)
    report.update_statistics()  # type: ignore[no-untyped-call]
    text: bytes = report.tostring()  # type: ignore[no-untyped-call]
    return text.decode()


def _message(summary: str, text: str) -> str:
    return text if text.startswith(summary) else f"{summary}\n{text}"


def _element(case: Case) -> TestCase:
    element = TestCase(_text(case.name), _text(case.group), round(case.seconds, 3))
    if case.state != "passed":
        result = _RESULTS[case.state](_text(case.message).strip().partition("\n")[0][:_SUMMARY])
        result.text = _text(case.message)
        element.result = [result]
    return element


def _text(text: str) -> str:
    """Tests print characters that XML cannot hold, such as those of colours."""
    return _NOT_XML.sub("\ufffd", text)


def _latest() -> Path:
    return output_root() / "results" / "latest"
