"""The program of a lab leaves the result by which `rackspan test` counts its stage."""

import pytest

from harness.common.errors import Exit
from harness.test_runner.test_counts import Counts, count
from system_tests.labs import kubernetes_stage, stage, systemd_stage


@pytest.fixture(autouse=True)
def without_set_up(monkeypatch):
    monkeypatch.setattr(stage, "obstacle", lambda: None)
    monkeypatch.setattr(stage, "install", lambda needs, progress: None)
    monkeypatch.setattr(stage, "end_on_signals", lambda announce: None)


@pytest.mark.parametrize(
    ("holds", "code", "counts"), [(True, Exit.OK, Counts(passed=1)), (False, Exit.FAILED, Counts(failed=1))]
)
def test_the_outcome_is_counted(tmp_path, holds, code, counts):
    assert stage.run_stage(lambda progress: stage.expect(holds, "a pod", "none"), tmp_path / "lab") == code
    assert count(tmp_path) == counts


@pytest.mark.parametrize("program", [kubernetes_stage, systemd_stage])
def test_a_machine_that_cannot_run_a_lab_counts_it_as_skipped(tmp_path, monkeypatch, program):
    monkeypatch.setattr(stage, "obstacle", lambda: "a lab needs root")
    monkeypatch.setattr("sys.argv", ["stage", "--results", str(tmp_path)])
    assert program.main() == Exit.OK
    assert count(tmp_path) == Counts(skipped=1)
