"""pytest retries a test after a set-up failure and names it; every other failure is final."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from junitparser import JUnitXml

from harness.cli.test import report_failures
from harness.common.paths import project_root
from harness.test_runner import test_counts
from harness.test_runner.second_attempts import OPTIONS, flaky
from harness.test_runner.test_counts import Counts
from harness.tests.support.failing_once import FINAL, RETRIED
from harness.tests.support.limits import STUCK

HEADER = """
import time
from pathlib import Path

import pytest

from harness.backends.network import link_measurement
from harness.tests.support.failing_once import FINAL, RETRIED, fail_command, lose_record, on_first_attempt, time_out


def once(name, failure):
    on_first_attempt(Path(__file__).with_name(name), failure)
"""
COUNTED = """
@pytest.fixture
def made():
    once("made", fail_command)


def test_passes_then():
    once("called", lambda: link_measurement.check(time_out, 1, 1))


def test_is_made_then(made):
    pass


def test_fails_again():
    print("PASSED test_made.py::test_fails_again")
    link_measurement.check(time_out, 1, 1)


def test_passes():
    pass


@pytest.mark.timeout(1)
def test_takes_too_long():
    once("late", lambda: time.sleep(60))
"""
KINDS = """
@pytest.fixture(scope="module", autouse=True)
def cluster():
    yield
    Path(__file__).with_name("torn-down").touch()


@pytest.mark.parametrize("kind", [*RETRIED, *FINAL])
def test_body(kind):
    once(kind, (RETRIED | FINAL)[kind])


@pytest.fixture(params=[*RETRIED, *FINAL])
def failing(request):
    once(f"set-up {request.param}", (RETRIED | FINAL)[request.param])


def test_set_up(failing):
    pass


def test_pytest_fail():
    once("fail", lambda: pytest.fail("record 7 is lost"))


@pytest.mark.flaky(reruns=3)
def test_marked_flaky():
    once("marked", lose_record)


def test_assertion_then_time_out_in_tear_down(request):
    request.addfinalizer(lambda: once("slow tear-down", time_out))
    once("first assertion", lose_record)


def test_time_out_then_assertion_in_tear_down(request):
    request.addfinalizer(lambda: once("last assertion", lose_record))
    once("slow set-up", lambda: link_measurement.check(time_out, 1, 1))
"""


def run_pytest(folder: Path, tests: str) -> Path:
    """Runs failing tests with the options of a stage, and returns the log."""
    file, log = folder / "test_made.py", folder / "logs" / "made.log"
    file.write_text(HEADER + tests)
    log.parent.mkdir()
    command = [sys.executable, "-m", "pytest", "-q", *OPTIONS, "-p", "no:cacheprovider", file.name]
    command.append(f"--junitxml={folder / 'results' / 'junit.xml'}")
    environment = os.environ | {"PYTHONPATH": str(project_root())}
    with log.open("w") as out:
        done = subprocess.run(command, cwd=folder, env=environment, stdout=out, timeout=STUCK)
    assert done.returncode == 1, log.read_text()
    return log


@pytest.mark.variant
def test_a_test_that_passes_at_the_second_attempt_is_counted_and_named(
    tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    log = run_pytest(tmp_path, COUNTED)
    assert "gave up waiting for a leader" in log.read_text(), "why it failed first"
    assert flaky(log) == ["test_made.py::test_passes_then", "test_made.py::test_is_made_then"]
    counts = test_counts.count(tmp_path / "results")
    assert counts == Counts(3, 2, 0), "a test that reached its time limit is not tried again"
    report_failures(tmp_path)
    named = [line for line in capfd.readouterr().err.splitlines() if line.startswith("FLAKY ")]
    assert named == ["FLAKY test_made.py::test_passes_then", "FLAKY test_made.py::test_is_made_then"]


def test_only_set_up_failures_are_retried(tmp_path: Path) -> None:
    log = run_pytest(tmp_path, KINDS)
    assert flaky(log) == [f"test_made.py::test_set_up[{kind}]" for kind in RETRIED]
    report = JUnitXml.fromfile(str(tmp_path / "results" / "junit.xml"))
    assert {case.name for suite in report for case in suite if case.result} == {
        *(f"test_body[{kind}]" for kind in RETRIED | FINAL),
        *(f"test_set_up[{kind}]" for kind in FINAL),
        "test_pytest_fail",
        "test_marked_flaky",
        "test_assertion_then_time_out_in_tear_down",
        "test_time_out_then_assertion_in_tear_down",
    }
    assert (tmp_path / "torn-down").exists(), "a retry that is called off still tears down the module's fixtures"
