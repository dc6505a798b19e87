"""JMH's results of several rounds, side by side."""

import json
import math
from pathlib import Path

import pytest

from kpatch import benchmark, dist, paths, upstream
from kpatch.benchmark import Group
from kpatch.benchmark_table import Cell, Round, interval, parse, read_rounds, table, verdict
from kpatch.errors import KpatchError


def _cell(feature: str, ns: float, memory: float = 500.0) -> Cell:
    return Cell("LeaderBenchmark.append", 3, feature, ns, memory)


def test_a_result_of_jmh_is_read() -> None:
    row = {
        "benchmark": "io.rackspan.cluster.LeaderBenchmark.append",
        "params": {"replicas": "3", "feature": "off"},
        "primaryMetric": {"score": 1000.0, "scoreError": "NaN"},
        "secondaryMetrics": {"gc.alloc.rate.norm": {"score": 500.0, "scoreError": "NaN"}},
    }
    assert parse(json.dumps([row])) == [_cell("off", 1000.0)]


def test_each_cell_is_beside_stock_of_its_own_round() -> None:
    rounds = [
        Round(
            [_cell("off", 1000.0 * n)],
            [_cell("off", 990.0 * n)],
            [_cell("off", 1010.0 * n), _cell("on", (1100 + n) * n, 504.0)],
        )
        for n in (1, 3, 2, 5, 4, 6)  # the machine gets slower and faster; what is compared is of one round
    ]
    assert table(rounds).splitlines()[2:] == [
        "| append to a leader | 3 | stock | 3,500 | 500.0 | | | | |",
        "| append to a leader | 3 | stock once more | 3,465 | 500.0 | 0.990 | 0.990 to 0.990 | noise | 0.0 |",
        "| append to a leader | 3 | patched, off | 3,535 | 500.0 | 1.010 | 1.010 to 1.010 | 1.02: inconclusive | 0.0 |",
        "| append to a leader | 3 | patched, on | 3,862 | 504.0 | 1.103 | 1.101 to 1.106 | 1.15: met | +4.0 |",
    ]


@pytest.mark.parametrize(
    ("ratios", "reported"),
    [
        ([1.0] * 5, "not enough runs"),
        ([1.0] * 6, "met"),
        ([1.0] * 5 + [1.2], "not shown"),
        ([1.2] * 6, "missed"),
        ([1.0] * 18 + [1.2] * 2, "met"),
        ([1.0] * 14 + [1.2] * 6, "not shown"),
        ([1.2] * 15 + [1.0] * 5, "missed"),
    ],
)
def test_a_bound_is_met_if_the_interval_is_within_it(ratios: list[float], reported: str) -> None:
    assert verdict(ratios, [1.0] * len(ratios), 1.15) == reported


@pytest.mark.parametrize("ratio", [1.1, 1.2])
@pytest.mark.parametrize("again", [0.9, 1.1])
def test_no_verdict_is_given_within_the_noise_of_stock(ratio: float, again: float) -> None:
    assert verdict([ratio] * 6, [1.0] * 5 + [again], 1.15) == "not shown"


def test_a_cell_without_a_bound_is_not_omitted() -> None:
    with pytest.raises(ValueError, match="list"):
        table([Round([_cell("off", 1.0)], [_cell("off", 1.0)], [_cell("new", 1.0)])])


@pytest.mark.parametrize("rounds", [6, 8, 9, 12, 20, 31])
def test_the_interval_holds_the_median_in_95_of_100_cases_and_no_narrower_one_does(rounds: int) -> None:
    least, greatest = interval([float(i) for i in range(rounds)]) or (0.0, 0.0)
    assert least + greatest == rounds - 1

    def outside(k: int) -> float:  # fewer than k of all rounds are above the median, or below it
        return float(sum(math.comb(rounds, i) for i in range(k)) / 2**rounds * 2)

    k = int(least) + 1
    assert outside(k) <= 0.05 < outside(k + 1)


LISTING = """Benchmarks:
a.Leader.append
  param "replicas" = {3, 9}
  param "feature" = {off, on, set}
a.Request.request
  param "replicas" = {3}
  param "feature" = {off, on}
"""


def test_a_benchmark_gets_only_the_chosen_values_that_it_declares() -> None:
    chosen, others = benchmark.parameters(["-p", "replicas=3", "-wi", "1", "-p", "feature=on,set", "Leader"])
    assert others == ["-wi", "1", "Leader"]
    expected = [Group("a.Leader.append", "3", ("on", "set")), Group("a.Request.request", "3", ("on",))]
    assert benchmark.groups(LISTING, chosen) == expected
    assert [group.replicas for group in benchmark.groups(LISTING, {"feature": ["set"]})] == ["3", "9"]


@pytest.mark.parametrize(
    ("listing", "chosen", "observed"),
    [
        (LISTING, {"feature": ["on", "of"]}, "no selected benchmark has feature=of"),
        (LISTING, {"racks": ["3"]}, "no selected benchmark has racks=3"),
        ("Benchmarks:\n", {}, "the options select no benchmark"),
    ],
)
def test_a_choice_that_no_benchmark_has_is_refused(listing: str, chosen: dict[str, list[str]], observed: str) -> None:
    with pytest.raises(KpatchError, match="nothing to measure") as e:
        benchmark.groups(listing, chosen)
    assert observed in str(e.value)


def test_the_published_rows_are_those_of_the_rounds_beside_the_page() -> None:
    results = Path(__file__).parent / "data" / "steps"
    tables = [table(read_rounds(file.read_text())) for file in results.glob("*.json")]
    published = {line for line in (results / "report.md").read_text().splitlines() if line.startswith("|")}
    assert published and published == {line for text in tables for line in text.splitlines()}


def test_what_was_not_measured_on_stock_has_no_row() -> None:
    assert len(table([Round([], [], [_cell("on", 1100.0)])]).splitlines()) == 2


def test_no_round_is_refused(tmp_path: Path) -> None:
    with pytest.raises(KpatchError, match="nothing to measure") as e:
        benchmark.run(tmp_path, tmp_path, tmp_path, [], 0)
    assert "0 rounds were requested" in str(e.value)


@pytest.mark.skipif(not paths.ARTIFACTS.is_file(), reason="artifacts are not resolved: gradle verifyArtifacts")
@pytest.mark.variant
def test_the_benchmarks_compile_with_the_fixtures_that_they_use(tmp_path: Path) -> None:
    """An unknown value is found only after JMH has listed the compiled benchmarks, so nothing is measured."""
    libs = paths.BUILD / "dist" / dist.name(upstream.load(), "rackspan") / "libs"
    with pytest.raises(KpatchError, match="no selected benchmark has replicas=99"):
        benchmark.run(libs, libs, tmp_path, ["-p", "replicas=3,99"], 1)
