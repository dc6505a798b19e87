"""Reports on other tools' summaries. The .txt samples are real output of Kafka 4.3.1; the JSON has made-up figures."""

import json
from pathlib import Path
from typing import Any

import pytest

from spark_analysis import cli
from spark_analysis.errors import ENVIRONMENT, OK, USAGE
from spark_analysis.summaries import comparison, files
from spark_analysis.summaries.summary import Summary

DATA = Path(__file__).parent / "data" / "summaries"
PLAIN, METRICS, RESULT = DATA / "plain.txt", DATA / "metrics.txt", DATA / "openmessaging.json"
PROGRESS = "10 records sent, 2.0 records/sec (0.00 MB/sec), 3.0 ms avg latency, 4.0 ms max latency.\n"


def read(folder: Path, text: str, encoding: str = "utf-8") -> list[Summary]:
    (folder / "plain.txt").write_bytes(text.encode(encoding))
    return files.read([folder / "plain.txt"])


def changed(**fields: Any) -> str:
    return json.dumps(json.loads(RESULT.read_text()) | fields)


def test_the_total_of_the_perf_test_is_read() -> None:
    plain, metrics = files.read([PLAIN, METRICS, PLAIN])
    assert (plain.records, plain.records_per_s, plain.mib_per_s) == (1500, 79.88922, 0.02)
    assert list(plain.latency_ms.values()) == [1231.68, 1211, 1434, 1509, 1536, 16628]
    assert (plain.intervals_ms, plain.details, plain.warnings) == ([16628, 1203.1], {}, [])
    assert metrics.latency_ms["p99"] == 841 and metrics.details["average batch size, bytes"] == "15,755"


def test_other_locales_are_read_and_the_steady_state_replaces_the_total() -> None:
    german, arabic = files.read([DATA / "german.txt", DATA / "arabic.txt"])
    assert (german.records, german.records_per_s, german.latency_ms["average"]) == (1000, 309.885342, 1916.18)
    assert (german.details["warm-up records left out"], german.details["average request latency, ms"]) == ("500", "446")
    assert (arabic.records, arabic.records_per_s, arabic.latency_ms["p99"]) == (1500, 49.958368, 1650)


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "latin-1"])
@pytest.mark.parametrize("first", ["Zürich", '{"level": "INFO"}'])
def test_encodings_line_ends_and_log_lines_change_nothing(tmp_path: Path, encoding: str, first: str) -> None:
    text = "".join(f"2026-01-01T10:00:00Z {line}\r\n" for line in PLAIN.read_text().splitlines())
    assert read(tmp_path, f"{first}\r\n{text}", encoding) == files.read([PLAIN])


def test_appended_runs_are_separate_and_an_unfinished_one_is_named(tmp_path: Path) -> None:
    first, second = read(tmp_path, PLAIN.read_text() + METRICS.read_text() + PROGRESS)
    assert [(run.name, run.latency_ms["p99"]) for run in (first, second)] == [
        ("plain.txt, run 1", 1509),
        ("plain.txt, run 2", 841),
    ]
    assert not first.details and "has no total" in second.warnings[0]


def test_a_run_in_which_every_record_failed_has_no_latency(tmp_path: Path) -> None:
    text = "org.apache.kafka.common.errors.TimeoutException: Expiring 1 record(s)\n" * 2
    text += "0 records sent, 0.000000 records/sec (0.00 MB/sec), NaN ms avg latency, 0.00 ms max latency, "
    text += "0 ms 50th, 0 ms 95th, 0 ms 99th, 0 ms 99.9th.\n"
    document = comparison.build([*files.read([METRICS]), *read(tmp_path, text)])
    assert document["headline"][0].startswith("p99 latency is unknown in plain.txt, compared with 841 ms")
    assert "errors (2 TimeoutException)" in " ".join(document["warnings"])
    assert set(document["ratios"][0]["latency"].values()) == {None}


def test_a_result_of_the_openmessaging_benchmark_is_read(tmp_path: Path) -> None:
    (run,) = files.read([RESULT])
    assert (run.records_per_s, run.mib_per_s, run.latency_ms["p99"], run.end_to_end_ms["p99"]) == (10240, 10, 8.5, 11)
    assert (run.details["p99 delay before the send, ms"], run.warnings) == ("0.12", [])
    (late,) = read(tmp_path, changed(publishErrorRate=[0, 5.5, 0], aggregatedPublishDelayLatency99pct=2_000_000))
    assert "1 of 3 intervals" in late.warnings[0] and "by 2,000 ms" in late.warnings[1]
    least = {"publishRate": [5], "aggregatedPublishLatency50pct": 1, "aggregatedPublishLatency99pct": 2}
    (old,) = read(tmp_path, json.dumps(least | {"aggregatedEndToEndLatencyAvg": "NaN"}))
    assert (old.latency_ms, old.end_to_end_ms, old.mib_per_s) == ({"p50": 1, "p99": 2}, {}, None)


def test_runs_are_compared_with_the_first_of_their_tool(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    other = tmp_path / "linger" / RESULT.name
    other.parent.mkdir()
    other.write_text(changed(aggregatedPublishLatency99pct=17, messageSize=100))
    assert cli.main(["report", *map(str, (PLAIN, RESULT, METRICS, other)), "--out", str(tmp_path)]) == OK
    assert capsys.readouterr().out.splitlines() == [
        "p99 latency is 841 ms in metrics.txt, compared with 1,509 ms in plain.txt, at 135 and 79.9 records/s.",
        "p99 latency is 17 ms in linger/openmessaging.json, compared with 8.5 ms in summaries/openmessaging.json, "
        "at 10,240 and 10,240 records/s.",
        str(tmp_path / "report.html"),
    ]
    document = json.loads((tmp_path / "report.json").read_text())
    assert [row["range_latency"]["p99"] for row in document["ratios"]] == [[840 / 1510, 842 / 1508], [2, 2]]
    for name in ("report.html", "report.md"):
        text = (tmp_path / name).read_text()
        for shown in ("differ in throughput", "differ in record size", "no confidence interval", "whole milliseconds"):
            assert shown in text


def test_text_from_a_file_stays_text(tmp_path: Path) -> None:
    file = tmp_path / "<b>{{7*7}}.json"
    file.write_text(changed(workload="<script>alert(1)</script>", driver="a|b\n# [c](d) \x1b\ud800"))
    assert cli.main(["report", str(RESULT), str(file), "--out", str(tmp_path)]) == OK
    page, markdown = ((tmp_path / name).read_text() for name in ("report.html", "report.md"))
    assert "<script" not in page and "<b>" not in page and "&lt;script&gt;alert(1)" in page and "{{7*7}}" in page
    assert r"\<script>alert(1)" in markdown and r"| a\|b \# \[c](d) |" in markdown


@pytest.mark.parametrize(
    ("text", "observed"),
    [
        ("", "it is empty"),
        ("\0\1name: x\n", "it begins with: name: x"),
        ("[1, 2]", "it begins with: [1, 2]"),
        (PROGRESS, "1 progress line(s) and no total"),
        (PLAIN.read_text()[:-20], "line 3 is incomplete or damaged"),
        (RESULT.read_text()[:300], "invalid JSON at line"),
        ('{"a":' * 100_000, "nested too deeply"),
        ('{"runs": []}', "no field publishRate"),
        (changed(publishRate=[]), "publishRate is empty"),
        (changed(publishRate=7), "publishRate is 7, expected a list"),
        (changed(aggregatedPublishLatency99pct="fast"), 'aggregatedPublishLatency99pct has "fast"'),
        (changed(aggregatedPublishLatencyMax=-1), "aggregatedPublishLatencyMax has -1"),
        (changed(publishRate=[float("inf")]), "publishRate has Infinity"),
        (None, "No such file"),
    ],
    ids=lambda value: str(value)[:20].replace("\0", ""),
)
def test_a_bad_file_gets_one_error_and_no_page(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], text: str | None, observed: str
) -> None:
    if text is not None:
        (tmp_path / "bad").write_text(text)
    assert cli.main(["report", str(PLAIN), str(tmp_path / "bad"), "--out", str(tmp_path / "out")]) == ENVIRONMENT
    what, seen, _ = capsys.readouterr().err.splitlines()
    assert what == "cannot read bad as a benchmark summary" and observed in seen
    assert not (tmp_path / "out").exists()


def test_folders_and_their_options_are_rejected(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    for more in ([str(tmp_path)], ["--gate", "gates.yaml"], ["--master", "yarn"]):
        assert cli.main(["report", str(PLAIN), *more, "--out", str(tmp_path / "out")]) == USAGE
        assert "with the summaries of other tools" in capsys.readouterr().err
    assert files.summary_files([tmp_path, Path(__file__).with_name("conftest.py")]) == [], "a stray file is skipped"


def test_a_backlog_may_be_negative(tmp_path: Path) -> None:
    (run,) = read(tmp_path, changed(backlog=[4, -3]))
    assert run.details["consumer backlog at the end, records"] == "0"


def test_errors_beside_a_total_may_be_part_of_it(tmp_path: Path) -> None:
    (run,) = read(tmp_path, "org.apache.kafka.common.errors.TimeoutException: x\n" + PLAIN.read_text())
    assert "3.4" in run.warnings[0] and "counts failed records" in run.warnings[0]


@pytest.mark.parametrize(
    "prefix",
    [
        "",
        "2026-03-04T10:15:42.1234567Z ",
        "[10:15:42] ",
        "producer-1  | ",
        "Mar 04 10:15:42 ",
        "load test\tRun the producer\t2026-03-04T10:15:42.1234567Z ",
        "[2026-03-04, 10:15:42 UTC] {subprocess.py:93} INFO - ",
        '{"severity": "ERROR", "textPayload": "',
    ],
)
def test_failed_sends_are_counted_behind_any_prefix(tmp_path, prefix):
    failure = "org.apache.kafka.common.errors.TimeoutException: Expiring 16 record(s)"
    cause = "Caused by: org.apache.kafka.common.errors.NetworkException: Disconnected"
    lines = [failure, failure, cause, *PLAIN.read_text().splitlines()]
    (run,) = read(tmp_path, "".join(f"{prefix}{line}\n" for line in lines))
    assert "errors (2 TimeoutException)" in run.warnings[0]


def test_failed_sends_that_belong_to_no_single_run_are_named(tmp_path):
    failure = "org.apache.kafka.common.errors.TimeoutException: Expiring 16 record(s)\n"
    prefixed = "".join(f"p{n}: {line}\n" for line in PLAIN.read_text().splitlines() for n in (1, 2))
    for text in (PLAIN.read_text() + failure, failure + prefixed):
        assert "(1 TimeoutException)" in read(tmp_path, text)[-1].warnings[-1]
    mixed = read(tmp_path, failure + (DATA / "interleaved.txt").read_text())
    assert ["(1 TimeoutException)" in run.warnings[0] for run in mixed] == [True, True]


def test_an_error_that_the_client_logs_and_retries_is_no_failed_send(tmp_path):
    retried = (
        "[10:15:42,001] WARN Going to retry due to org.apache.kafka.common.errors.NetworkException: Disconnected\n"
    )
    assert read(tmp_path, retried + PLAIN.read_text())[0].warnings == []


@pytest.mark.parametrize(("field", "words"), [("publishFailed", "500 send(s)"), ("consumeFailed", "500 read(s)")])
def test_failures_in_redpandas_fork_of_openmessaging_are_named(tmp_path, field, words):
    (run,) = read(tmp_path, changed(**{field: [0, 200, 300]}))
    assert any(f"{words} failed" in warning for warning in run.warnings)
