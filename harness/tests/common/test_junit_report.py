"""The JUnit XML of a run: one path, never an earlier run's result, and valid whatever a test printed."""

from pathlib import Path

import pytest

from harness.common import junit_report
from harness.common.errors import RackspanError
from harness.common.junit_report import Case
from harness.test_runner.test_counts import Counts, cases, count

PASSED = {"suite": [Case("a.B", "test", "passed", 1.5)]}


@pytest.fixture
def latest(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(junit_report, "output_root", lambda: tmp_path)
    return tmp_path / "results" / "latest"


def test_a_run_that_ends_early_does_not_show_the_pass_before_it(latest: Path) -> None:
    junit_report.write(junit_report.start(latest.with_name("earlier")), PASSED)
    assert cases(latest) == PASSED["suite"]
    folder = junit_report.start()
    assert latest.samefile(folder) and count(latest) == Counts(failed=1)


def test_a_folder_elsewhere_is_not_the_latest_and_can_be_used_again(latest: Path, tmp_path: Path) -> None:
    for _ in range(2):
        assert junit_report.write(junit_report.start(tmp_path / "mine"), PASSED) == tmp_path / "mine" / "junit.xml"
    assert not latest.parent.exists()


def test_files_of_the_user_are_kept(latest: Path) -> None:
    latest.mkdir(parents=True)
    (latest / "junit.xml").write_text('<testsuites name="pytest"/>')
    for folder in (None, latest):
        with pytest.raises(RackspanError, match="would be overwritten"):
            junit_report.start(folder)
    assert "pytest" in (latest / "junit.xml").read_text()


def test_any_message_gives_valid_xml(tmp_path: Path) -> None:
    text = "\x1b[31m<red> & Z\u00fcrich\0\udc80\nsecond line"
    junit_report.write(
        tmp_path, {text: [Case(text, text, state, 0, text) for state in ("failed", "unknown", "skipped")]}
    )
    assert count(tmp_path) == Counts(failed=2, skipped=1)
    assert all("<red> & Z\u00fcrich" in case.message and "second line" in case.message for case in cases(tmp_path))
