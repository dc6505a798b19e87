"""One draw on real clusters, with a candidate that is worse in a way that no timing can hide."""

from pathlib import Path

import pytest

from harness.backends.network.netns_support import attempt
from harness.common.errors import Exit
from harness.common.progress import Progress
from harness.soak.differential.campaign import run_campaign, spec_of
from harness.soak.differential.draws import Draw
from harness.soak.differential.margins import margins

pytestmark = pytest.mark.cluster


@pytest.mark.timeout(900)
def test_a_candidate_that_rejects_large_records_is_worse(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    if skip_reason := attempt().skip_reason:
        pytest.skip(f"this machine cannot have networks: {skip_reason}")
    monkeypatch.setenv("RACKSPAN_HOME", str(tmp_path / "home"))
    spec = spec_of("candidate", "rackspan")
    strict = spec.model_copy(update={"broker": spec.broker | {"message.max.bytes": "50000"}})
    draw = Draw(0, 1, "librdkafka", "trickle", 100_000, 1, (2, 20), "leader", ("compaction", "TLS"), ())

    done = run_campaign(tmp_path / "runs", tmp_path / "out", strict, spec_of("baseline", "stock"), [draw], Progress())

    (outcome,) = done.outcomes
    (played,) = outcome.attempts
    assert not played.problems()
    assert done.exit_code == Exit.FAILED
    assert played.candidate.figures["failed records"] > played.baseline.figures["failed records"] == 0
    for side in (played.candidate, played.baseline):
        assert side.figures.keys() >= margins(draw).keys() - {"MB/s", "transactional median s"}
        assert side.figures["acknowledged records"] > 0 < side.figures["live heap MB"]
        assert side.figures["lost records"] == side.figures["other anomalies"] == 0
        assert (tmp_path / "runs" / side.run / "logs" / "a1" / "server.log").is_file()
    assert "failed records" in (tmp_path / "out" / "differential.md").read_text()
