"""A cycle whose producers do not continue after the healing is still checked for lost records."""

import pytest

from harness.common.errors import Exit, RackspanError
from harness.common.wait import WaitTimeout
from harness.run_folder.run_folder import read_manifest
from harness.soak import cycle
from harness.soak.checker_process import CheckerProcess
from harness.soak.run import run_soak
from harness.soak.saturation import Saturation
from harness.tests.conftest import small

# mypy: allow-untyped-defs, allow-untyped-calls

pytestmark = pytest.mark.cluster


@pytest.mark.parametrize("counts", [{}, {"lost-write": 3}], ids=["complete", "lossy"])
def test_a_loss_is_reported_instead_of_the_stall(monkeypatch, tmp_path, counts):
    checked, verdict = [], CheckerProcess.verdict

    def never(*_):
        raise WaitTimeout("two commits", 120, 1, None, None, "look")

    def with_counts(self, run):
        assert "two commits" in read_manifest(run)["failure"]
        checked.append(verdict(self, run))
        return checked[-1] | ({"verdict": "anomalies", "counts": counts} if counts else {})

    def play():
        spec = small("stalled", "a:1,b:1,c:1")
        quiet = Saturation(0)
        return run_soak(tmp_path, tmp_path, spec, cycles=1, seed=0, rate=20, min_racks=0, saturation=quiet, script=[[]])

    monkeypatch.setattr(cycle, "commits", never)
    monkeypatch.setattr(CheckerProcess, "verdict", with_counts)
    if counts:
        assert play().exit_code == Exit.FAILED
    else:
        with pytest.raises(RackspanError, match="gave up waiting for two commits"):
            play()
    (found,) = checked
    assert found["totals"]["acknowledged"] > 0 and not found["counts"] and not found.get("unread")
