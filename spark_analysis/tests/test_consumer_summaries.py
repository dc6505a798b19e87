"""Reports on the output of kafka-consumer-perf-test.sh. The samples are real output of Kafka 4.3.1."""

import json
from pathlib import Path

import pytest

from spark_analysis import cli
from spark_analysis.errors import ENVIRONMENT, OK, AnalysisError
from spark_analysis.summaries import comparison, files
from spark_analysis.summaries.summary import Summary

DATA = Path(__file__).parent / "data" / "summaries"
TOTAL, METRICS, DETAILED = (DATA / f"consumer{end}.txt" for end in ("", "-metrics", "-detailed"))
HEADER, ROW = TOTAL.read_text().splitlines(keepends=True)
DETAILED_HEADER, *INTERVALS = DETAILED.read_text().splitlines(keepends=True)


def read(folder: Path, text: str, encoding: str = "utf-8") -> list[Summary]:
    (folder / TOTAL.name).write_bytes(text.encode(encoding))
    return files.read([folder / TOTAL.name])


def test_the_total_and_the_metrics_are_read() -> None:
    total, metrics = files.read([TOTAL, METRICS])
    assert (total.records, total.records_per_s, total.mib_per_s, total.latency_ms) == (60000, 39603.9604, 7.5539, {})
    assert total.fetch_records_per_s == pytest.approx(83333.3333)
    assert total.warnings == [
        "Joining the group took 0.795 of 1.51 s. Without that time, the rate is 83,333 records/s."
    ]
    assert (metrics.details["average fetch latency, ms"], metrics.details["rebalances"]) == ("17.9", "1")


def test_intervals_add_up_to_a_total() -> None:
    (run,) = files.read([DETAILED])
    assert (run.records, run.details["intervals"], len(run.warnings)) == (43437, "2", 1)
    assert (run.records_per_s, run.fetch_records_per_s) == pytest.approx((43437 / 0.759, 43437 / 0.444))


def test_other_locales_a_date_format_with_commas_no_header_and_a_timeout() -> None:
    german, arabic = files.read([DATA / "consumer-german.txt", DATA / "consumer-arabic.txt"])
    assert (german.records, german.details["average fetch latency, ms"]) == (40437, "15.3")
    assert german.records_per_s == pytest.approx(40437 / 0.9)
    assert (arabic.records, arabic.records_per_s) == (60000, 12050.6126)
    assert arabic.warnings == ["The consumer gave up after 4,000 ms without a record, and that wait lowers its rates."]


@pytest.mark.parametrize(
    "text",
    [
        ROW,
        f"[main] INFO a, b, c\r\npod-1 | {HEADER}pod-1 | {ROW}",
        (HEADER + ROW).replace(", ", ","),
        (HEADER + ROW).replace(", ", "\t"),
        HEADER.replace(", ", ";") + ROW.replace(", ", ";").replace(".", ","),
        "".join(",".join([*reversed(line.strip().split(", ")), "", "note\n"]) for line in (HEADER, ROW)),
    ],
    ids=["no header", "log lines", "commas", "tabs", "semicolons", "moved columns"],
)
def test_other_forms_of_a_file_change_nothing(tmp_path: Path, text: str) -> None:
    assert read(tmp_path, text, "utf-16") == files.read([TOTAL])


@pytest.mark.parametrize("order", [(1, 0, *range(2, 10)), (0, 1, -1, *range(2, 10)), tuple(range(9, -1, -1))])
def test_intervals_are_read_with_moved_and_empty_columns(tmp_path: Path, order: tuple[int, ...]) -> None:
    rows = [[*line.split(","), ""] for line in DETAILED.read_text().splitlines()]
    (run,) = read(tmp_path, "".join(",".join(row[at] for at in order) + "\n" for row in rows))
    assert (run.records, run.details["intervals"]) == (43437, "2")


def test_the_runs_of_one_file_stay_apart(tmp_path: Path) -> None:
    text = "".join([(DATA / "plain.txt").read_text(), HEADER, ROW, ROW, *INTERVALS, *INTERVALS, HEADER])
    runs = read(tmp_path, text)
    assert [run.records for run in runs] == [1500, 60000, 60000, 43437, 43437]
    assert len({run.name for run in runs}) == 5 and "1 run(s) in the file have no figures" in runs[-1].warnings[-1]


def test_figures_that_cannot_be_trusted_are_named(tmp_path: Path) -> None:
    (late,) = read(tmp_path, DETAILED_HEADER + INTERVALS[1].replace("43437", "90000"))
    assert "Some intervals are missing" in late.warnings[0]
    (stamped,) = read(tmp_path, ROW.replace("795, 720", "1700000000000, -1699999998485"))
    assert stamped.fetch_records_per_s is None and "not plausible" in stamped.warnings[0]
    empty = read(tmp_path, "a, b, 0.0000, 0.0000, 0, 0.0000, 0, 10000, 0.0000, 0.0000\n")
    assert comparison.build(empty)["warnings"] == ["consumer.txt: No record was read."]


@pytest.mark.parametrize(
    ("text", "observed"),
    [
        (DETAILED_HEADER, "no complete row"),
        (HEADER + ROW[:-30], "line 2 is incomplete or damaged"),
        (HEADER + ROW.replace("60000", "600"), "line 2 is incomplete or damaged"),
        (HEADER.replace("data.consumed.in.nMsg, nMsg.sec", "nMsg.sec, data.consumed.in.nMsg") + ROW, "other columns"),
    ],
    ids=["short run", "cut off", "edited", "other columns"],
)
def test_a_bad_file_gets_one_error(tmp_path: Path, text: str, observed: str) -> None:
    with pytest.raises(AnalysisError, match=observed) as raised:
        read(tmp_path, text)
    assert raised.value.code == ENVIRONMENT


def test_a_folder_of_producers_and_consumers_is_reported(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    samples = {"a-1": TOTAL, "a-2": METRICS, "b": DETAILED, "producer": DATA / "plain.txt"}
    for name, sample in samples.items():
        (tmp_path / f"{name}.txt").write_bytes(sample.read_bytes())
    assert cli.main(["report", str(tmp_path), "--repeats", "a-*.txt", "--out", str(tmp_path / "out")]) == OK
    assert capsys.readouterr().out.splitlines()[:2] == [
        "The consumer read 57,229 records/s in b.txt, compared with 52,553 in a-*.txt (median of 2 runs) "
        "(97,831 and 90,928 without the time to join the group).",
        "p99 latency is 1,509 ms in producer.txt, at 79.9 records/s.",
    ]
    document = json.loads((tmp_path / "out" / "report.json").read_text())
    assert not [text for text in document["warnings"] if "latency was measured" in text or "differ in" in text]
    assert "| 52,553 | 39,604 | 65,502 |" in (tmp_path / "out" / "report.md").read_text()
    assert "<strong>57,229 records/s</strong> b.txt" in (tmp_path / "out" / "report.html").read_text()


def test_records_of_different_sizes_are_named(tmp_path: Path) -> None:
    larger = read(tmp_path, ROW.replace("11.4441, 7.5539", "57.2205, 37.7695"))
    warnings = comparison.build([*files.read([METRICS]), *larger])["warnings"]
    assert "200 bytes in consumer-metrics.txt and 1,000 bytes in consumer.txt" in warnings[-1]
