"""The overload experiment disturbs a real cluster and reports how it reacted."""

# mypy: allow-untyped-defs, allow-untyped-calls

import pytest

from harness.backends.network.netns_support import attempt
from harness.benchmark.scorecard import overload
from harness.common.wait import wait_for


def test_every_result_but_an_acknowledgement_counts_as_failed():
    outcome = overload.Outcome(60, 1.0, {"brokers": 30}, 0, 0, 12, {"OK": 1000, "NOT_ENOUGH_RACKS": 2, "TIMEOUT": 1})
    assert "| records not acknowledged (goal 0) | 3 |" in outcome.table()


@pytest.mark.parametrize("arguments", ["--seconds 0", "--busy-processes -1"])
def test_bad_options_are_rejected(arguments):
    with pytest.raises(SystemExit, match="2"):
        overload.main(arguments.split())


@pytest.mark.cluster
@pytest.mark.variant
@pytest.mark.timeout(900)
def test_a_pause_beyond_the_timeout_shows_as_an_early_fencing(monkeypatch):
    if skip_reason := attempt().skip_reason:
        pytest.skip(f"this machine cannot have networks: {skip_reason}")

    def pause_one_broker(cluster, *unused):
        cluster.pause(["a1"])
        wait_for("broker 1 to be fenced", lambda: 1 not in cluster.view().racks, 120)
        cluster.resume(["a1"])
        return {"brokers": 1}

    monkeypatch.setattr(overload, "_overload", pause_one_broker)
    outcome = overload.run(1, 0, 1)
    assert outcome.early_fencings == 1 and outcome.records["OK"] > 0
