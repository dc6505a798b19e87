"""An effect that exceeds the noise gets a verdict in either direction. Otherwise the page names the true cause."""

import json

import pytest

from spark_analysis.report import gates
from spark_analysis.report.benchmark.goals import PROCESSOR_TIME
from spark_analysis.report.benchmark.headline import headline
from spark_analysis.report.benchmark.rounds import ratios
from spark_analysis.report.benchmark.verdicts import against_stock
from spark_analysis.report.gate_file import Gates
from spark_analysis.statistics.verdict_words import BEYOND, GOAL_MET, IMPROVED, NOISY, NOT_SHOWN, REGRESSED
from spark_analysis.tests import plain_counts
from spark_analysis.tests.generated_bench import MODES, bench_run
from spark_analysis.tests.test_bench_report import goal
from spark_analysis.tests.test_success import ratio

CPU_S = {"minisr": 3.0, "all": 1.0, "again": 1.0, "one": 1.0}
ROLES = [mode["role"] for mode in MODES]


def part_of(path, rounds, busy, **more):
    """`busy` has, by role, the rounds in which other programs kept the machine busy."""
    reasons = {
        (4 * n + (ROLES.index(role) if n % 2 == 0 else 3 - ROLES.index(role)), role): ["the CPUs were 95% busy"]
        for role, numbers in busy.items()
        for n in numbers
    }
    keep_noisy = more.pop("keep_noisy", True)
    run = bench_run(path / "run", rounds=rounds, invalid=reasons, rtt_ms={"b": 2.0, "c": 2.0}, cpu_s=CPU_S, **more)
    manifest = json.loads((run / "manifest.json").read_text())
    manifest["spec"]["workload"]["limits"]["keep_noisy"] = keep_noisy
    (run / "manifest.json").write_text(json.dumps(manifest))
    return plain_counts.part(run)


def cpu_verdict(data, role):
    return next(row["ratio"]["verdict"] for row in data["processor_time"]["modes"] if row["role"] == role)


def test_a_control_whose_invalid_rounds_were_replaced_measures_the_noise(tmp_path):
    data = part_of(tmp_path, 8, {"control": {1, 4}})["bench"]
    assert (len(data["invalid"]), data["noisy"]) == (2, [])
    assert (ratio(data, "candidate")["verdict"], cpu_verdict(data, "candidate")) == (IMPROVED, REGRESSED)
    assert goal(data, "P1")["verdict"] == GOAL_MET


@pytest.mark.parametrize(
    ("rounds", "busy"),
    [
        (8, {"candidate": {1, 4}}),
        (8, {"baseline": {1, 4}}),
        (8, {"control": {1, 4, 5}}),
        (8, {"candidate": {0}, "baseline": {1}, "control": {2, 3}}),
        (6, {role: set(range(6)) for role in ROLES}),
    ],
    ids=["candidate", "baseline", "no spare round left", "spread over the modes", "every block"],
)
def test_a_large_effect_is_decided_over_all_blocks_if_the_valid_ones_cannot(tmp_path, rounds, busy):
    part = part_of(tmp_path, rounds, busy)
    data = part["bench"]
    assert ratio(data, "candidate")["rounds"] == rounds and data["noisy"]
    assert (ratio(data, "candidate")["verdict"], cpu_verdict(data, "candidate")) == (IMPROVED, REGRESSED)
    assert goal(data, "P1")["verdict"] == GOAL_MET and "% lower" in headline([part])[0]
    assert cpu_verdict(data, "least") == NOISY, "a noisy run does not show that two modes are equal"


def test_a_control_with_too_few_rounds_is_named_as_the_cause(tmp_path):
    part = part_of(tmp_path, 8, {"control": {1, 4, 5}}, keep_noisy=False)
    data, cause = part["bench"], f"{NOT_SHOWN}the control has 5 valid rounds, and the noise needs 6"
    assert ratio(data, "candidate")["verdict"] == cpu_verdict(data, "candidate") == goal(data, "P1")["verdict"] == cause
    required = Gates.model_validate({"gates": [{"name": "faster", "of": "ratio", "quantile": "p50", "at_most": 0.5}]})
    (result,) = gates.evaluate(required, {"runs": [part]})
    assert not result.met and result.observed.startswith(cause)


def test_a_control_that_failed_records_is_named_as_the_cause(tmp_path):
    verdict = ratio(part_of(tmp_path, 6, {}, refuses={"control": 0.1})["bench"], "candidate")["verdict"]
    assert verdict.startswith(f"{NOT_SHOWN}the control is unusable: ") and "acknowledged" in verdict


@pytest.mark.parametrize(("of", "worse"), [(PROCESSOR_TIME, 2.3), (500, 2.3), ("throughput", 0.3)])
def test_a_large_loss_against_stock_is_decided_despite_much_noise(of, worse):
    assert against_stock(of, ratios([worse + n / 100 for n in range(6)]), 1.6)["verdict"] == BEYOND
    assert against_stock(of, ratios([1.2 + n / 100 for n in range(6)]), 1.6)["verdict"].startswith(NOT_SHOWN)
