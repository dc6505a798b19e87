"""The failover benchmark: what counts as a stall, the table and its files, and one real trial."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.experiments import failover, failover_table
from harness.experiments.failover_faults import FAULTS, OURS, STOCK, TUNED, Fault, spec
from harness.experiments.failover_table import REPORT_FILE, TRIALS_FILE, Results, Trial, table
from harness.experiments.failover_trial import SECOND, longest_gap, measure, slowest_write
from harness.network.netns_support import attempt


def trials(fault: str, distribution: str, *stalls: float | None) -> list[Trial]:
    return [
        Trial(fault, distribution, n, dict.fromkeys(FAULTS[fault].goals, stall), 0, 0.5, 0.0)
        for n, stall in enumerate(stalls)
    ]


def cells(found: list[Trial]) -> list[str]:
    return [cell.strip() for cell in table(found).splitlines()[2].split("|")[3:-1]]


def test_a_gap_counts_if_it_ends_after_the_fault_and_is_over() -> None:
    times = [s * SECOND for s in (0, 20, 21, 26, 27, 28, 29)]
    assert longest_gap(times, 22 * SECOND, 29 * SECOND) == 5.0
    assert longest_gap(times[:5], 22 * SECOND, 27 * SECOND) is None, "it ended only a second ago"
    assert longest_gap(times, 22 * SECOND, 40 * SECOND) is None, "a longer stall has begun"


def test_the_slowest_write_is_unknown_while_an_older_record_is_pending() -> None:
    def record(due: int, done: int, result: str = "OK") -> dict[str, object]:
        return {"due_ns": due * SECOND, "done_ns": done * SECOND, "result": result}

    records = [record(0, 9), record(10, 12), record(11, 15), record(20, 0, "")]
    assert slowest_write(records, 10 * SECOND, 21 * SECOND) == 4.0
    assert slowest_write([*records, record(12, 0, "")], 10 * SECOND, 21 * SECOND) is None
    assert slowest_write([*records, record(12, 13, "TIMEOUT")], 10 * SECOND, 21 * SECOND) is None


def test_the_median_of_six_valid_trials_decides() -> None:
    stock = trials("leader-killed", STOCK, *[10.0] * 6)
    ours = trials("leader-killed", OURS, 1.0, 1.5, 1.5, 2.5, 3.0, None)
    assert cells(ours + stock) == [
        "2.00 (1.00 to over 75)",
        "10.00 (10.00 to 10.00)",
        "0.20",
        "6 of 6 and 6 of 6",
        "0 and 0",
        "2 s",
        "met",
    ]
    assert cells(trials("leader-killed", OURS, 1.0, 1.0, 1.0, None, None, None))[-1] == "**missed**"
    assert cells([replace(ours[0], cpu_busy=0.99), *ours[1:]])[-1] == "inconclusive"
    assert cells([replace(ours[0], lost=1), *ours[1:]])[-1] == "**missed**: records lost"


@pytest.mark.parametrize(
    ("stock", "verdict"), [([10.0] * 6, "met"), ([9.0] * 6, "**missed**"), ([10.0], "inconclusive")]
)
def test_a_relative_goal_needs_the_trials_of_stock(stock: list[float], verdict: str) -> None:
    found = trials("many-partitions", OURS, *[4.0] * 6) + trials("many-partitions", STOCK, *stock)
    assert cells(found)[-1] == verdict


def test_clusters_have_default_timeouts_and_no_tcp_cap() -> None:
    for cluster in (spec(fault, name) for fault in FAULTS.values() for name in (OURS, STOCK)):
        assert (cluster.profile, cluster.fast_reconnect) == ("kafka-defaults", False)
        assert ("min.insync.racks" in cluster.broker) == (cluster.distribution == OURS)


def test_distributions_take_turns_and_a_failed_trial_keeps_the_others(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def measured(fault: Fault, distribution: str, number: int, partitions: int) -> Trial:
        if number == 2 and distribution == OURS:
            raise RackspanError("no cluster", observed="a full disk", do="free some space")
        return trials(fault.name, distribution, 1.0)[0]

    monkeypatch.setattr(failover, "measure", measured)
    assert failover.main(["--faults", "leader-dark", "--trials", "3", "--out", str(tmp_path)]) == 1
    assert "not measured: trial 3 of 3, leader-dark, rackspan" in capsys.readouterr().err
    assert [t.distribution for t in failover_table.read(tmp_path).trials] == [OURS, STOCK, STOCK, OURS, STOCK]
    written = (tmp_path / REPORT_FILE).read_text()
    (tmp_path / REPORT_FILE).unlink()
    assert failover.main(["--from-counts", str(tmp_path)]) == 0
    assert (tmp_path / REPORT_FILE).read_text() == written
    (tmp_path / TRIALS_FILE).write_text("{")
    assert failover.main(["--from-counts", str(tmp_path)]) == 2


@pytest.mark.parametrize("arguments", ["--faults leader", "--trials 0", "--from-counts x --trials 1"])
def test_bad_options_are_rejected(arguments: str) -> None:
    with pytest.raises(SystemExit, match="2"):
        failover.main(arguments.split())


def test_written_and_published_reports_follow_from_their_trials(tmp_path: Path) -> None:
    Results(conditions={"Machine": "2 CPUs"}, trials=trials("leader-cut", OURS, 3.0, None)).write(tmp_path)
    published = (project_root() / "docs/results/counts").glob(f"*/{TRIALS_FILE}")
    for file in (tmp_path / TRIALS_FILE, project_root() / "harness/tests/data/failover" / TRIALS_FILE, *published):
        assert file.with_name(REPORT_FILE).read_text() == failover_table.report(failover_table.read(file.parent))


def test_the_clients_page_has_the_measured_settings() -> None:
    page = (project_root() / "docs/reference/clients.md").read_text()
    assert [
        name for settings in TUNED.values() for name, value in settings.items() if f"`{name}={value}`" not in page
    ] == []


@pytest.mark.cluster
@pytest.mark.variant
@pytest.mark.timeout(900)
def test_a_real_trial_ends_every_stall_and_loses_nothing() -> None:
    if skip_reason := attempt().skip_reason:
        pytest.skip(f"this machine cannot have networks: {skip_reason}")
    trial = measure(FAULTS["other-clients"], OURS, 0, 1)
    assert trial.stalls.keys() == TUNED.keys() and None not in trial.stalls.values()
    assert trial.lost == 0
