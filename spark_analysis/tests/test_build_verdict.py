"""The verdict on a custom build: failed checks come first, and only a clear difference counts."""

import copy
import json

import pytest

from spark_analysis.cli import main
from spark_analysis.input.folders import read_folder
from spark_analysis.report import document, render
from spark_analysis.report.benchmark.rounds import noise_and_verdict, ratios
from spark_analysis.report.checks_raw import ChecksRaw
from spark_analysis.report.markdown import summary
from spark_analysis.tests import plain_counts
from spark_analysis.tests.generated import folder
from spark_analysis.tests.generated_bench import bench_run
from spark_analysis.tests.test_report import Text

CAMPAIGN = {"id": "judge-1"}
CPU_S = dict.fromkeys(("minisr", "all", "again", "one"), 1.0)
LOAD = {"name": "Load with faults", "state": "passed", "summary": "all 9 records survived", "details": []}
LOST = LOAD | {"state": "failed", "summary": "it lost acknowledged records (3 lost-write)", "details": ["<b>a log</b>"]}


def checks_run(path, *checks, benchmarks=("made",), **more):
    spec = {
        "campaign": CAMPAIGN,
        "build": {"label": "acme", "version": "rackspan-acme-1"},
        "base": {"label": "Rackspan", "version": "rackspan-1"},
        "benchmarks": list(benchmarks),
        "checks": list(checks),
        **more,
    }
    return folder(path / "checks", acks=[], events=[], kind="checks", name="checks", spec=spec)


def checks_part(path, *checks, **more):
    return document.part(ChecksRaw(read_folder(checks_run(path, *checks, **more)).manifest)).data


def bench_part(path, **more):
    part = plain_counts.part(bench_run(path / "bench", cpu_s=CPU_S, **more))
    return part | {"spec": part["spec"] | {"campaign": CAMPAIGN}}


@pytest.fixture(scope="module")
def faster(tmp_path_factory):
    """The candidate has a third of the baseline's latency, and the same CPU time."""
    return bench_part(tmp_path_factory.mktemp("faster"))


def compared(by_round, noise):
    row = ratios(by_round)
    assert row
    return row | noise_and_verdict("candidate", row, noise)


def with_cpu_time(part, ratio):
    cpu = next(mode for mode in part["bench"]["processor_time"]["modes"] if mode["role"] == "candidate")
    cpu["ratio"] = compared(around(ratio), 1.02)
    return part


def with_median(part, by_round, noise):
    part = copy.deepcopy(part)
    median = next(r for r in part["bench"]["ratios"] if (r["role"], r["per_thousand"]) == ("candidate", 500))
    median |= compared(by_round, noise)
    return part


def around(ratio, rounds=6):
    return [ratio * (1 + n / 200) for n in range(rounds)]


def verdict(*parts):
    found = document.build(list(parts), [])["verdict"]
    return found["state"], found["text"]


@pytest.mark.parametrize(
    ("by_round", "noise", "state", "text"),
    [
        (around(2.7), 1.6, "failed", "acme is slower than Rackspan: median latency is 2.73 times as high ("),
        (around(1.2), 1.02, "failed", "acme is slower than Rackspan: median latency is 21 % higher ("),
        (
            around(0.36),
            1.6,
            "passed",
            "acme passed all checks, and is faster than Rackspan: median latency is 64 % low",
        ),
        (around(1.06), 1.01, "passed", "acme passed all checks, and is not clearly slower or faster than Rackspan."),
        (around(1.4), 1.6, "passed", "The noise could hide a change of median latency by a factor of up to 1.62."),
        (around(2.7, rounds=5), 1.02, "unknown", "There is no verdict on acme. Speed: there are too few rounds"),
    ],
    ids=["slower in noise", "slower", "faster in noise", "the luck of a JVM", "within noise", "too few rounds"],
)
def test_only_a_difference_beyond_the_noise_and_a_tenth_counts(tmp_path, faster, by_round, noise, state, text):
    found = verdict(checks_part(tmp_path, LOAD), with_median(faster, by_round, noise))
    assert found[0] == state and text in found[1]


@pytest.mark.parametrize(
    ("ratio", "text"), [(0.5, "is slower than Rackspan: throughput is 49 % lower"), (1.5, "faster")]
)
def test_more_throughput_is_better(tmp_path, faster, ratio, text):
    part = copy.deepcopy(faster)
    capacity = [{"role": "candidate", "per_s": 1000 * ratio}, {"role": "baseline", "per_s": 1000}]
    row = compared(around(ratio), 1.05)
    part["bench"]["knee"] = {"capacity": capacity, "ratios": {"candidate": row}}
    assert text in verdict(checks_part(tmp_path, LOAD), part)[1]


@pytest.mark.parametrize(
    ("latency", "state", "text"), [(0.5, "passed", "In return, CPU"), (1, "failed", "Rackspan: CPU")]
)
def test_more_cpu_time_fails_a_build_unless_it_buys_speed(tmp_path, faster, latency, state, text):
    part = with_cpu_time(with_median(faster, around(latency), 1.02), 1.5)
    found = verdict(checks_part(tmp_path, LOAD), part)
    assert found[0] == state and f"{text} time per record at a steady rate is 52 % higher" in found[1]


def test_the_verdict_names_the_first_change_and_counts_the_others(tmp_path, faster):
    part = with_cpu_time(with_median(faster, around(2), 1.02), 1.5)
    assert verdict(checks_part(tmp_path, LOAD), part)[1].endswith(" ms), and 1 other measure is worse.")


def test_a_failed_check_outweighs_any_gain_and_opens_the_page(tmp_path, faster):
    made = document.build([checks_part(tmp_path, LOST), faster], [])
    text = "acme failed. Load with faults: it lost acknowledged records (3 lost-write)."
    assert (made["verdict"]["state"], made["verdict"]["text"]) == ("failed", text)
    page = render.page(made)
    body = Text(page[page.index("<body>") :]).text
    assert " ".join(body.split()).startswith(f"acme compared with Rackspan ✗ {text}") and "<b>a log</b>" in body
    assert summary(made).startswith(f"- **✗ {text}**") and "| median latency |" in summary(made)


def patch(subject, lines, timed, changes_archive=True):
    return {
        "subject": subject,
        "changes_archive": changes_archive,
        "lines": lines,
        "ran": {"tests": min(lines, 2), "faults": 0, "benchmarks": timed},
        "benchmarks": ["share-groups-0a1b2c3d"] if timed else [],
        "methods_not_run": ["Quota.find"] if lines > 2 else [],
    }


UNREACHED, REACHED = patch("<i>Quotas</i>", 7, 0), patch("Shares", 2, 1)


@pytest.mark.parametrize(
    ("patches", "latency", "text"),
    [
        ([UNREACHED, patch("Test", 0, 0, False)], 1, "acme passed all checks. Its speed was not measured, because"),
        ([UNREACHED, REACHED], 1, 'than Rackspan. The speed of "<i>Quotas</i>" was not measured'),
        ([UNREACHED] * 5 + [REACHED], 0.5, '"<i>Quotas</i>" and 2 other patches was not measured'),
        ([patch("Limit", 0, 0)], 1, 'It is not known whether a benchmark reaches "Limit"'),
        ([UNREACHED], 2, "acme is slower than Rackspan"),
    ],
)
def test_the_verdict_says_what_no_benchmark_reaches(tmp_path, faster, patches, latency, text):
    found = verdict(checks_part(tmp_path, LOAD, patches=patches), with_median(faster, around(latency), 1.02))
    assert text in found[1] and "Shares" not in found[1]


@pytest.mark.parametrize(
    ("times", "state", "text"),
    [
        (around(300), "failed", "slower than Rackspan: time of Quota.find with users=9 is 3.04 times as high (304 ns"),
        (around(50), "passed", "is faster than Rackspan: time of Quota.find with users=9 is 49 % lower"),
        ([*around(300, rounds=5), 100], "passed", "is not clearly slower or faster"),
    ],
    ids=["slower", "faster", "one JVM is as fast"],
)
def test_a_jmh_benchmark_is_part_of_the_verdict(tmp_path, faster, times, state, text):
    timed = {"name": "Quota.find", "parameters": ["users=9"], "nanoseconds": {"build": times, "base": [100] * 6}}
    parts = [checks_part(tmp_path, LOAD, microbenchmarks=[timed]), with_median(faster, around(1), 1.02)]
    found = verdict(*parts)
    assert found[0] == state and text in found[1]
    assert "<td>time of Quota.find with users=9</td>" in render.page(document.build(parts, []))


def test_the_page_lists_each_patch_with_its_coverage(tmp_path, faster):
    made = document.build([checks_part(tmp_path, LOAD, patches=[UNREACHED, REACHED]), faster], [])
    assert [row["speed"] for row in made["build"]["patches"]] == ["not measured", "measured"]
    page = render.page(made)
    body = Text(page[page.index("<body>") :]).text
    assert all(text in body for text in ("<i>Quotas</i>", "Nothing ran the changes in Quota.find."))
    assert "| Shares | 2 | 2 | 0 | 1 | measured by share groups |" in summary(made)


def test_a_build_that_rejects_records_without_a_fault_fails(tmp_path):
    state, text = verdict(checks_part(tmp_path, LOAD), bench_part(tmp_path, refuses={"candidate": 0.1}))
    assert state == "failed" and "it acknowledged 89.20 %" in text and "against 100.00 %" in text


def test_nothing_passes_while_a_part_is_missing(tmp_path, faster):
    undecided = LOAD | {"state": "unknown", "summary": "not every record could be checked"}
    assert verdict(checks_part(tmp_path / "a", undecided), faster)[0] == "unknown"
    state, text = verdict(checks_part(tmp_path / "b", LOAD, benchmarks=("made", "throughput")), faster)
    assert state == "unknown" and "Benchmark throughput" in text
    assert verdict(checks_part(tmp_path / "c", LOAD) | {"state": "failed"}, faster)[0] == "unknown"
    of_another_run = faster | {"spec": faster["spec"] | {"campaign": {"id": "judge-0"}}}
    assert verdict(checks_part(tmp_path / "d", LOAD), of_another_run)[0] == "unknown"


@pytest.mark.variant
def test_checks_alone_give_a_page_that_can_be_recomputed(spark, tmp_path):
    assert main(["report", str(checks_run(tmp_path, LOST)), "--out", str(tmp_path / "page")]) == 0
    assert main(["recompute", str(tmp_path / "page"), "--out", str(tmp_path / "again")]) == 0
    first, again = (json.loads((tmp_path / name / "report.json").read_text()) for name in ("page", "again"))
    assert first["verdict"]["state"] == "failed" and again["build"] == first["build"]
