"""The plan and the exit code of the scorecard. The stage `scorecard` runs it on real clusters."""

import math
from collections import Counter
from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock

import pytest

from harness.benchmark import campaign
from harness.benchmark.campaign import Scorecard
from harness.benchmark.scorecard import failovers, loads, tuning
from harness.benchmark.scorecard.failover_stalls import Stalls
from harness.benchmark.scorecard.forecast import expected_seconds
from harness.benchmark.scorecard.grid import Grid
from harness.benchmark.scorecard.needless_fencings import FalseAlarms, false_alarms
from harness.benchmark.scorecard.warm_up import is_steady
from harness.benchmark.search import Found
from harness.benchmark.traffic import Traffic, segment_sizes
from harness.cli.measured import require_measured
from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.recording.metadata_timeline import Record
from harness.run_folder.run_folder import RunFolder, read_events

SESSION = "broker.session.timeout.ms"


def test_the_options_change_the_plan() -> None:
    shipped = campaign.load("scorecard").with_controls().on(None)
    assert shipped.changed(rounds=2, seconds=None, warmup=0).parts[0] == replace(Scorecard(), rounds=2, warmup=0)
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
    monkeypatch.setattr(failovers, "count_false_alarms", lambda *_: FalseAlarms({}, {}))
    with RunFolder.create(tmp_path, "scorecard", kind="scorecard") as run:
        failovers.Failovers(run, Scorecard(), Progress()).measure_all()
    events = read_events(run.path)
    trials = [e["data"] for e in events if e["name"] == "sample" and e["data"]["load"] == "failover"]
    assert Counter(each["role"] for each in trials) == {"rackspan": 6, "tuned": 2, "stock": 1}
    assert {each["settings"][SESSION] for each in trials if each["role"] == "tuned"} == {best}
    assert [e["data"]["expected"] for e in events if e["name"] == "failure"] == [True] * (2 - len(stall_by_session))


def test_the_headline_takes_under_half_an_hour_and_stands_alone(tmp_path: Path) -> None:
    (part,) = campaign.load("headline").parts
    assert isinstance(part, Scorecard) and expected_seconds(part) < 30 * 60 and "headline" not in Scorecard().sections
    file = tmp_path / "some.yaml"
    file.write_text("name: some\nparts: [{scenario: scorecard, sections: [headline, ordinary]}]\n")
    with pytest.raises(RackspanError, match="a part of its own"):
        campaign.load(str(file))


@pytest.mark.parametrize(("cost", "best"), [(5, {"linger.ms": "25"}), (9.9, {"batch.size": "1"})])
def test_a_search_tries_the_winner_of_the_other_side(cost: float, best: dict[str, str]) -> None:
    fetchers = {tuning.FETCHERS: "8"}
    own = Found({"batch.size": "1"} | fetchers, [({}, 20), ({"batch.size": "1"} | fetchers, 10)])
    found = tuning.challenged(own, {"linger.ms": "25"}, lambda _: cost)
    assert found.settings == best | fetchers and found.tries[-1] == ({"linger.ms": "25"} | fetchers, cost)
    assert tuning.challenged(found, {"linger.ms": "25"}, lambda _: 1) == found


@pytest.mark.parametrize(
    ("windows", "steady"),
    [
        ([(1, 100), (0.01, 900), (0.01, 1000)], True),
        ([(0.01, 1000)], False),
        ([(0.01, 700), (0.01, 1000)], False),
        ([(0.01, 1000), (0.2, 1000)], False),
    ],
)
def test_steady_brokers_have_quiet_compilers_and_an_even_rate(windows: list[tuple[float, int]], steady: bool) -> None:
    assert is_steady([{"jit_cpu_s": jit, "brokers_cpu_s": 1, "acked_per_s": rate} for jit, rate in windows]) == steady


def test_a_variant_that_fails_drops_out_and_the_others_continue(tmp_path: Path) -> None:
    good, bad = Mock(settings={}), Mock(settings={})
    good.block.return_value, bad.block.side_effect = {"rtt_ms": 20}, [{"rtt_ms": 20}, OSError("disk full")]
    with RunFolder.create(tmp_path, "scorecard", kind="scorecard") as run:
        Grid(run, Scorecard(), Progress()).take_turns(loads.ORDINARY, [("rackspan", bad), ("stock", good)], 4)
    events = read_events(run.path)
    assert Counter(e["data"]["role"] for e in events if e["name"] == "sample") == {"rackspan": 1, "stock": 4}
    assert ["disk full" in e["data"]["text"] for e in events if e["name"] == "failure"] == [True]
    bad.producer.pause.assert_called_once()


@pytest.mark.parametrize(("deadline", "trials"), [(0, 1), (math.inf, 3)])
def test_known_sessions_fall_back_and_further_trials_need_time(
    deadline: float, trials: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def trial(distribution: str, rate: float | None, folder: Path, settings: dict[str, str], *_: object) -> Stalls:
        if settings.get(SESSION) == "500":
            raise RackspanError("the fault did not happen as planned", observed="a healthy broker was fenced", do="")
        return Stalls(1, 1, 1, 100)

    monkeypatch.setattr(failovers, "stalls", trial)
    monkeypatch.setattr(failovers, "count_false_alarms", lambda *_: FalseAlarms({}, {}))
    with RunFolder.create(tmp_path, "scorecard", kind="scorecard") as run:
        failovers.Failovers(run, Scorecard(), Progress()).measure_known(deadline)
    samples = [e["data"] for e in read_events(run.path) if e["name"] == "sample"]
    assert Counter(s["role"] for s in samples if s["load"] == "failover") == Counter(rackspan=trials, tuned=1, stock=1)
    assert [s["settings"][SESSION] for s in samples if s["role"] == "tuned"] == ["1000", "1000"]


def test_leader_moves_count_without_a_fencing() -> None:
    def change(t_ns: int, kind: str = "PARTITION_CHANGE_RECORD", **fields: int) -> Record:
        return Record(t_ns, kind, {"topicId": "t", "partitionId": 0, **fields})

    log = [change(0, "PARTITION_RECORD", leader=1), change(1), change(2, leader=1), change(3, leader=2)]
    log += [Record(11, "BROKER_REGISTRATION_CHANGE_RECORD", {"fenced": 1}), change(12, leader=-1), change(13, leader=3)]
    found = false_alarms(log, {"short": (0, 10), "long": (10, 20)})
    assert found == FalseAlarms(fencings={"short": 0, "long": 1}, leader_moves={"short": 1, "long": 1})


def test_retention_does_not_lower_the_bytes_on_disk(tmp_path: Path) -> None:
    def reading(acked: int, files: dict[str, int]) -> Traffic:
        for name, size in files.items():
            (tmp_path / str(acked) / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / str(acked) / name).write_bytes(bytes(size))
        folder = (tmp_path / str(acked)).rename(tmp_path / "data")
        sizes = segment_sizes([folder], ["a-b"])
        folder.rename(tmp_path / str(acked))
        return Traffic(acked, {"a": 10 * acked}, sizes)

    first = reading(1, {"a-b-0/0.log": 500, "a-b-0/5.log": 100})
    later = reading(3, {"a-b-0/5.log.deleted": 130, "a-b-0/7.log": 20, "a-b-0/7.index": 999, "a-0/0.log": 999})
    assert first.until(later, 1) == {"records": 2, "into_racks": {"a": 20}, "on_disk": 50, "replicas": 1}
