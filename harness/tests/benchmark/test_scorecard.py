"""The plan and the exit code of the scorecard. The stage `scorecard` runs it on real clusters."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from pathlib import Path

import pytest

from harness.benchmark import campaign
from harness.benchmark.campaign import Scorecard
from harness.cli.measured import require_measured
from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.experiments.failover_stalls import Stalls
from harness.run_folder.run_folder import RunFolder, read_events
from harness.scorecard import failovers, loads, tuning
from harness.scorecard.forecast import expected_seconds

SESSION = "broker.session.timeout.ms"


def test_the_options_change_the_plan() -> None:
    shipped = campaign.load("scorecard").with_controls().on(None)
    assert shipped.changed(rounds=2, seconds=None, warmup=0).parts == (replace(Scorecard(), rounds=2, warmup=0),)
    with pytest.raises(RackspanError, match="netns"):
        shipped.on("local")


def test_a_missing_row_fails_the_command() -> None:
    run = {"name": "scorecard", "scorecard": {"missing": ["Peak: throughput"]}}
    with pytest.raises(RackspanError, match="Peak: throughput"):
        require_measured({"skipped": [], "runs": [run]}, Path("report.html"))


def test_a_failed_part_fails_the_command() -> None:
    run = {"name": "scorecard", "scorecard": {"missing": [], "failures": ["trial 3: records are missing"]}}
    with pytest.raises(RackspanError, match="records are missing"):
        require_measured({"skipped": [], "runs": [run]}, Path("report.html"))


def test_a_campaign_can_choose_sections(tmp_path: Path) -> None:
    file = tmp_path / "some.yaml"
    file.write_text("name: some\nparts: [{scenario: scorecard, sections: [transactions]}]\n")
    (part,) = campaign.load(str(file)).parts
    assert part == Scorecard(sections=("transactions",))
    assert isinstance(part, Scorecard) and expected_seconds(part) < expected_seconds(Scorecard())
    file.write_text("name: some\nparts: [{scenario: outage, sections: [transactions]}]\n")
    with pytest.raises(RackspanError, match="only the scenario scorecard"):
        campaign.load(str(file))


@pytest.mark.parametrize("load", [loads.ORDINARY, loads.PEAK, loads.BUSY, *loads.EXACTLY_ONCE], ids=lambda x: x.name)
def test_both_distributions_try_the_same_client_settings(load: loads.Load) -> None:
    ours, stock = (
        [settings for step in tuning.steps(load, name) for each in step if (settings := tuning.of_clients(each))]
        for name in ("rackspan", "stock")
    )
    assert ours and ours == stock


@pytest.mark.parametrize(
    ("stall_by_session", "best"),
    [({"1000": 1.2, "500": 0.7}, "500"), ({"1000": 1.2}, "1000"), ({"1000": 1.2, "500": 3}, "1000"), ({}, "2000")],
)
def test_the_best_session_is_measured_again(
    stall_by_session: dict[str, float], best: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A trial with a session that has no stall here fails."""
    seconds = {"default": 9.0, "2000": 2.5} | stall_by_session

    def trial(distribution: str, rate: float | None, folder: Path, settings: dict[str, str], *_: object) -> Stalls:
        if (stall := seconds.get(settings.get(SESSION, "default"))) is None:
            raise RackspanError("the fault did not happen as planned", observed="a healthy broker was fenced", do="")
        return Stalls(stall, stall, stall, rate or 100)

    monkeypatch.setattr(failovers, "stalls", trial)
    monkeypatch.setattr(failovers, "count_fencings", lambda *_: {})
    with RunFolder.create(tmp_path, "scorecard", kind="scorecard") as run:
        failovers.Failovers(run, Scorecard(), Progress()).measure_all()
    events = read_events(run.path)
    trials = [e["data"] for e in events if e["name"] == "sample" and e["data"]["load"] == "failover"]
    assert Counter(each["role"] for each in trials) == {"rackspan": 6, "tuned": 2, "stock": 1}
    assert {each["settings"][SESSION] for each in trials if each["role"] == "tuned"} == {best}
    assert [e["data"]["expected"] for e in events if e["name"] == "failure"] == [True] * (2 - len(stall_by_session))
