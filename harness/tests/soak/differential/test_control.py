"""The control, the margins that follow from it, and the clusters on which a campaign plays, without real clusters."""

import json
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from harness.cli.differential import run_differential
from harness.common.errors import Exit, RackspanError
from harness.common.own_files import require_own
from harness.common.progress import Progress
from harness.soak.differential import campaign
from harness.soak.differential.draws import WARM_UP, Draw
from harness.soak.differential.limits import Limit
from harness.soak.differential.margins import CONTROL_DRAWS, LIGHTER, compare
from harness.soak.differential.results import (
    LIMITED,
    OK,
    SIGNATURES,
    UNKNOWN,
    WORSE,
    Attempt,
    Campaign,
    Control,
    Played,
)
from harness.spec.cluster_spec import ClusterSpec, parse

LATENCY = "main producer median s"
PLAIN = Draw(1, 1, "java", "steady", 100_000, 1, (20, 20), "leader", (), ())
DRAWS = [replace(PLAIN, number=number) for number in range(1, CONTROL_DRAWS + 1)]
OURS, THEIRS = (parse({"name": name, "racks": "a:1"}) for name in ("ours", "theirs"))


def control_of(figure: str, one: float, other: float) -> Control:
    """The sides differ only in the first draw."""
    attempts = {draw: Attempt(Played("run", {figure: one}), Played("run", {figure: one})) for draw in DRAWS}
    return Control(attempts | {PLAIN: Attempt(Played("run", {figure: one}), Played("run", {figure: other}))})


@pytest.mark.parametrize(
    ("figure", "sides", "baseline", "passes", "fails"),
    [
        (LATENCY, (0.09, 0.09), 0.09, 0.1, 0.101),
        (LATENCY, (0.09, 0.12), 0.09, 0.13, 0.131),
        (LATENCY, (0.12, 0.09), 0.09, 0.13, 0.131),
        (LATENCY, (0.09, 9), 0.09, 0.2, 0.201),
        ("under-replicated s", (0, 0), 0, 1, 1.1),
        ("MB/s", (4.9, 6), 13, 9.9, 9.8),
        ("MB/s", (1, 9), 10, 5, 4.9),
    ],
)
def test_a_margin_follows_from_the_control_up_to_its_widest(
    figure: str, sides: tuple[float, float], baseline: float, passes: float, fails: float
) -> None:
    noise = control_of(figure, *sides).noise
    assert not compare(PLAIN, {figure: passes}, {figure: baseline}, noise)
    assert compare(PLAIN, {figure: fails}, {figure: baseline}, noise)


def test_a_control_counts_only_for_its_kind_of_load_and_with_enough_complete_draws() -> None:
    control = control_of(LATENCY, 0.09, 0.09)
    assert control.noise == {LIGHTER: {LATENCY: 1}}
    assert not compare(replace(PLAIN, load="saturating"), {LATENCY: 0.2}, {LATENCY: 0.09}, control.noise)
    control.attempts[PLAIN] = Attempt(Played(failure="a1 exited"), Played("run", {LATENCY: 1}))
    assert not control.noise
    assert "Draw 1 is not used" in control.report()


def test_a_stored_control_is_read_only_for_the_same_baseline(tmp_path: Path) -> None:
    control = control_of(LATENCY, 0.09, 0.12)
    Campaign(1, "ours", "theirs", 1, [], control).write(tmp_path)
    assert Control.read(tmp_path, "theirs") == control
    with pytest.raises(RackspanError) as raised:
        Control.read(tmp_path, "another")
    assert "theirs" in raised.value.observed


def test_a_stored_control_is_read_only_for_the_same_settings(tmp_path: Path) -> None:
    control, settings = control_of(LATENCY, 0.09, 0.12), {"socket.send.buffer.bytes": "-1"}
    Campaign(1, "ours", "theirs", 1, [], control, settings).write(tmp_path)
    assert Control.read(tmp_path, "theirs", settings) == control
    with pytest.raises(RackspanError) as raised:
        Control.read(tmp_path, "theirs", {"socket.send.buffer.bytes": "102400"})
    assert "socket.send.buffer.bytes was -1, and is now 102400" in raised.value.observed


def test_a_file_without_settings_opens_but_sets_no_margins_of_a_new_campaign(tmp_path: Path) -> None:
    baseline, control = campaign.spec_of("theirs", "stock"), control_of(LATENCY, 0.09, 0.12)
    Campaign(1, "ours", campaign.build_of(baseline), 1, [], control).write(tmp_path)
    stored = json.loads((file := tmp_path / "differential.json").read_text())
    del stored["settings"]
    file.write_text(json.dumps(stored))

    assert Control.read(tmp_path, campaign.build_of(baseline)) == control
    with pytest.raises(RackspanError) as raised:
        run_differential("rackspan", "stock", None, 1, [1], tmp_path, tmp_path)
    assert raised.value.code == Exit.USAGE and "Kafka's socket buffers" in raised.value.observed


def test_both_sides_leave_the_buffers_of_replication_to_the_kernel() -> None:
    ours, theirs = (campaign.settings_of(campaign.spec_of("side", name)) for name in ("rackspan", "stock"))
    assert ours == theirs | {"min.insync.racks": "2", "flush.before.ack": "false"}
    assert theirs["socket.send.buffer.bytes"] == theirs["replica.socket.receive.buffer.bytes"] == "-1"


@pytest.mark.parametrize(
    ("text", "observed"),
    [
        (None, "No such file"),
        ("mine", "not the result"),
        ("[]", "not the result"),
        ('{"baseline": "theirs", "control": [{"draw": 1}]}', "not the result"),
        ('{"seed": 1, "candidate": "ours", "baseline": "theirs", "planned": 30, "draws": []}', "no control"),
    ],
)
def test_other_files_are_no_control(tmp_path: Path, text: str | None, observed: str) -> None:
    if text:
        (tmp_path / "differential.json").write_text(text)
    with pytest.raises(RackspanError) as raised:
        Control.read(tmp_path, "theirs")
    assert raised.value.code == Exit.USAGE and observed in raised.value.observed


class Clusters:
    """Stands in for the clusters. A candidate is slow the first time it meets draw 2, and once by chance in draw 4."""

    def __init__(self) -> None:
        self.started: list[str] = []
        self.met: list[tuple[int, int]] = []
        self.kept_logs: list[str] = []
        self.warm_up = Played("run")

    @contextmanager
    def running_side(self, spec: ClusterSpec, *_: object) -> Iterator[SimpleNamespace]:
        self.started.append(spec.name)
        host = SimpleNamespace(fetch=lambda _source, target: self.kept_logs.append(target))
        nodes = [SimpleNamespace(name="a1", logs_dir="logs", host=host)]
        cluster = SimpleNamespace(name=spec.name, select=lambda _: nodes)
        yield SimpleNamespace(cluster=cluster, pipe=len(self.started) - 1)

    def play_on_all(self, pipes: Sequence[int], draw: Draw) -> list[Played]:
        is_slow = False
        if self.started[pipes[0]] == "ours":
            is_new = (pipes[0], draw.number) not in self.met
            is_slow = (draw.number == 2 and is_new) or (draw.number == 4 and all(n != 4 for _, n in self.met))
            self.met.append((pipes[0], draw.number))
        ours = self.warm_up if draw == WARM_UP else Played("run", {LATENCY: 0.15 if is_slow else 0.1})
        return [ours, Played("run", {LATENCY: 0.1})]


@pytest.fixture
def clusters(monkeypatch):
    clusters = Clusters()
    monkeypatch.setattr(campaign, "running_side", clusters.running_side)
    monkeypatch.setattr(campaign, "play_on_all", clusters.play_on_all)
    monkeypatch.setattr(campaign, "_evaluate", lambda _checker, _draw, played: played)
    monkeypatch.setattr(campaign, "CheckerProcess", nullcontext)
    monkeypatch.setattr(campaign, "build_of", lambda spec: spec.name)
    return clusters


@pytest.mark.parametrize(
    ("warm_up", "verdict", "detail"),
    [
        (Played("run", {"lost records": 3}), WORSE, "warm-up failed: lost records: 3"),
        (Played(failure="a1 exited"), WORSE, "warm-up failed: a1 exited"),
        (Played("run", unchecked=("no log of a1",)), UNKNOWN, "in the warm-up, no log of a1"),
        (Played("run", {LATENCY: 9}), OK, ""),
    ],
)
def test_a_warm_up_may_be_slow_but_must_lose_nothing(tmp_path, clusters, warm_up, verdict, detail):
    clusters.warm_up = warm_up
    (outcome,) = campaign.run_campaign(tmp_path, tmp_path, OURS, THEIRS, [PLAIN], Progress()).outcomes
    assert outcome.verdict == verdict
    assert detail in "".join(outcome.details())


def test_the_logs_of_a_failed_warm_up_are_kept_in_its_own_run_folder(tmp_path, clusters):
    clusters.warm_up = Played(failure="a1 exited")
    for run in ("1-draw-0-ours", "2-draw-1-ours", "3-draw-0-ours"):
        (tmp_path / run).mkdir()
    campaign.run_campaign(tmp_path, tmp_path, OURS, THEIRS, [PLAIN], Progress())
    assert clusters.kept_logs == [str(tmp_path / "3-draw-0-ours/logs/a1")]


def test_a_campaign_applies_the_limits_and_stores_the_settings(tmp_path, clusters, monkeypatch):
    monkeypatch.setattr(campaign, "PUBLISHED", [Limit({"number": 2}, LATENCY, 1.5)])
    ours, theirs = campaign.spec_of("ours", "rackspan"), campaign.spec_of("theirs", "stock")
    control = control_of(LATENCY, 0.1, 0.1)
    done = campaign.run_campaign(tmp_path, tmp_path, ours, theirs, DRAWS[:2], Progress(), control)

    assert ([outcome.verdict for outcome in done.outcomes], done.exit_code) == ([OK, LIMITED], Exit.OK)
    assert clusters.started == ["ours", "theirs"], "nothing is repeated"
    assert Control.read(tmp_path, "theirs", campaign.settings_of(theirs)) == control


@pytest.mark.parametrize("stored", [None, control_of(LATENCY, 0.1, 0.1)], ids=["played", "stored"])
def test_a_campaign_plays_the_control_first_and_repeats_on_fresh_clusters(tmp_path, clusters, stored):
    done = campaign.run_campaign(tmp_path, tmp_path, OURS, THEIRS, DRAWS, Progress(), stored)

    assert clusters.started == ([] if stored else ["theirs-2", "theirs"]) + ["ours", "theirs"] * 3
    assert [number for _, number in clusters.met] == [0, 1, 2, 0, 2, 3, 4, 0, 4, 5], "new clusters warm up first"
    assert [outcome.verdict for outcome in done.outcomes] == [OK, WORSE, OK, OK, OK]
    assert "Repeated on fresh clusters: 2, 4." in done.summary()
    require_own(tmp_path, SIGNATURES)
    attempts = json.loads((tmp_path / "differential.json").read_text())["draws"][3]["attempts"]
    assert [attempt["ratios"] for attempt in attempts] == [{LATENCY: 1.5}, {LATENCY: 1}]
    report = (tmp_path / "differential.md").read_text()
    assert report.count("**1.50**") == 3 and "| 4, repeat |" in report and "1.00 x baseline + 0.01" in report
