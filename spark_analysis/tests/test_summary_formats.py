"""The output of kafka-e2e-latency.sh and rdkafka_performance, and damaged or mixed output of every tool.

The samples are real output of Kafka 4.3.1, and of the rdkafka_performance of librdkafka 2.8.0.
"""

import json
import re
from itertools import zip_longest
from pathlib import Path

import pytest

from spark_analysis.errors import AnalysisError
from spark_analysis.summaries import comparison, files, formats
from spark_analysis.summaries.summary import Summary

DATA = Path(__file__).parent / "data" / "summaries"
SAMPLES = ("plain", "consumer", "e2e", "rdkafka-producer", "rdkafka-latency", "rdkafka-latency-table")


def sample(name: str) -> str:
    return (DATA / f"{name}.txt").read_text()


def read(text: str) -> list[Summary]:
    return formats.read("f", text)


def figures(runs: list[Summary]) -> list[object]:
    return [(run.tool, run.records, run.records_per_s, run.latency_ms, run.end_to_end_ms) for run in runs]


def warnings(runs: list[Summary]) -> str:
    return " ".join(text for run in runs for text in run.warnings)


def test_end_to_end_latency_is_read_and_compared() -> None:
    runs = files.read([DATA / "e2e.txt", DATA / "e2e-german.txt"])
    assert runs[0].end_to_end_ms == {"average": 4.4153, "p50": 2, "p99": 26, "p99.9": 46}
    assert (runs[0].records_per_s, runs[0].latency_ms, runs[1].end_to_end_ms["average"]) == (None, {}, 2.9212)
    document = comparison.build(runs)
    assert document["headline"] == [
        "End-to-end p99 latency is 8 ms in e2e-german.txt, compared with 26 ms in e2e.txt. "
        "The average latency is 2.92 ms, compared with 4.42 ms."
    ]
    assert document["ratios"][0]["range_end_to_end"]["p99"] == [8 / 27, 9 / 26]
    assert "record count (1,001 to 2,000 and 2,001 to 3,000)" in document["warnings"][0]


def test_a_slow_first_record_and_percentiles_below_the_resolution() -> None:
    runs = read("0\t900.5\nAvg latency: 1.2000 ms\nPercentiles: 50th = 0, 99th = 0, 99.9th = 900\n")
    assert "The first record took 900 ms" in warnings(runs)
    assert "p99 latency is below 1 ms" in comparison.build(runs)["headline"][0]


@pytest.mark.parametrize(
    ("name", "records", "rate", "latency", "end_to_end"),
    [
        ("producer", 3000, 747, {}, {}),
        ("producer-table", 3000, 747, {"average": 537.22, "maximum": 1006.95}, {}),
        ("group", 5000, 807493, {}, {}),
        ("latency", 3000, 998, {}, {"average": 539.04, "maximum": 1008.9}),
        ("latency-table", 3000, 998, {}, {"average": 540.47, "maximum": 1011.5}),
    ],
)
def test_the_last_line_of_librdkafka_is_its_result(
    name: str, records: int, rate: int, latency: dict[str, float], end_to_end: dict[str, float]
) -> None:
    (run,) = read(sample(f"rdkafka-{name}"))
    assert (run.records, run.records_per_s, run.latency_ms, run.end_to_end_ms) == (records, rate, latency, end_to_end)
    assert (run.mib_per_s, run.is_consumer, run.warnings) == (rate * 100 / 2**20, "producer" not in name, [])


def test_librdkafka_headlines() -> None:
    names = ("producer", "interrupted", "latency", "latency-table")
    assert comparison.build(files.read([DATA / f"rdkafka-{name}.txt" for name in names]))["headline"] == [
        "The producer delivered 700 records/s in rdkafka-interrupted.txt, compared with 747 in rdkafka-producer.txt.",
        "The consumer read 998 records/s in rdkafka-latency-table.txt, compared with 998 in rdkafka-latency.txt. "
        "The average end-to-end latency is 540 ms, compared with 539 ms.",
    ]


def test_failed_idle_and_interrupted_runs_of_librdkafka_are_named() -> None:
    (stopped,) = read(sample("rdkafka-interrupted"))
    assert stopped.warnings == ["The run was interrupted or the file is cut: line 9 covers 1,741 of 30,000 records."]
    assert (stopped.details["record size, bytes"], stopped.settings) == ("100", {"compression.type": "lz4"})
    failed = sample("rdkafka-producer").replace("3000 delivered (offset 6699, 0", "2990 delivered (offset 6699, 10")
    assert "10 record(s) failed" in warnings(read(failed))
    (idle,) = read(
        "% 1000 messages (100000 bytes) consumed in 1000ms: 1000 msgs/s (0.10 MB/s)\n"
        "% INTERVAL: 1000 messages (100000 bytes) consumed in 1000ms: 1000 msgs/s (0.10 MB/s)\n"
        "% 1000 messages (100000 bytes) consumed in 4000ms: 250 msgs/s (0.03 MB/s)\n"
    )
    assert "Lines 1 to 3 are taken for the progress of one run" in idle.warnings[0]
    assert "nothing in its last 3 s. Until then, its rate was 1,000" in idle.warnings[1]


def test_final_lines_that_grep_collected_stay_apart() -> None:
    final = sample("rdkafka-producer").splitlines(keepends=True)[-1]
    assert [run.records_per_s for run in read(final + final.replace("4012ms: 747", "5000ms: 600"))] == [747, 600]


def test_all_tools_and_appended_runs_in_one_file() -> None:
    runs = read("".join(map(sample, SAMPLES)) * 2)
    assert sorted(map(repr, figures(runs))) == sorted(repr(*figures(read(sample(name)))) for name in SAMPLES * 2)
    assert len({run.name for run in runs}) == len(runs)


@pytest.mark.parametrize("name", SAMPLES)
@pytest.mark.parametrize(
    "form",
    [
        "\x1b[1;32m{}\x1b[0m",
        "[2026-01-01T10:00:00.123Z] {}",
        "[10:00:00] {}",
        "perf-1  | {}",
        "Jan  1 10:00:00 host perf[12]: {}",
        "[pod/perf-x7/main] 2026-01-01T10:00:00.123456789Z {}",
        "json",
    ],
)
def test_prefixes_and_colours_change_nothing(name: str, form: str) -> None:
    def written(line: str) -> str:
        entry = {"log": f"{line}\n", "stream": "stdout", "time": "2026-01-01T10:00:00Z"}
        return json.dumps(entry, separators=(",", ":")) if form == "json" else form.format(line)

    assert read("\n".join(map(written, sample(name).splitlines()))) == read(sample(name))


@pytest.mark.parametrize("name", SAMPLES)
@pytest.mark.parametrize("prefix", ["\x1b[36mperf-{}  |\x1b[0m ", "[pod/perf-{}/main] ", "10.0.0.{}: ", "out{}.txt:"])
def test_interleaved_processes_are_told_apart_by_their_prefix(name: str, prefix: str) -> None:
    text = "".join(f"{prefix.format(n)}{line}\n" for line in sample(name).splitlines() for n in (1, 2))
    runs = read(text)
    assert figures(runs) == figures(read(sample(name))) * 2 and runs[0].name != runs[1].name
    assert runs[1].warnings == read(sample(name))[0].warnings


def test_interleaved_processes_without_a_prefix_keep_their_totals_and_are_named() -> None:
    for name, rates in (("interleaved", [1069.74754, 916.086479]), ("rdkafka-interleaved", [746, 427])):
        runs = read(sample(name))
        assert [run.records_per_s for run in runs] == rates and "parallel" in warnings(runs)
    lines = sample("interleaved").splitlines(keepends=True)
    crossed = read("".join([*lines[:7], lines[8], lines[7], lines[10], lines[9], lines[11]]))
    assert sorted(run.latency_ms["p99"] for run in crossed) == [1152, 1461]
    doubled = read("".join(line * 2 for line in sample("consumer").splitlines(keepends=True)))
    assert len(doubled) == 2 and "parallel" in warnings(doubled)
    pairs = zip_longest(*(sample(name).splitlines(keepends=True) for name in ("e2e", "e2e-german")), fillvalue="")
    runs = read("".join(a + b for a, b in pairs))
    assert len(runs) == 2 and "they ran in parallel" in warnings(runs) and "exchanged" in warnings(runs)
    assert not [run for run in runs if "average" in run.end_to_end_ms]


def test_the_intervals_of_consumers_in_one_file_are_not_merged() -> None:
    rows = [(5, 1000, 1000), (5, 3000, 3000), (6, 6000, 3000), (6, 2000, 1000), (7, 9000, 3000), (7, 3000, 1000)]
    runs = read("".join(f"2026-01-01 10:00:0{s}:000, 0, 1.0, 1.0, {n}, {r}.0, 0, 1000, 1.0, 1.0\n" for s, n, r in rows))
    assert [(run.records, round(run.records_per_s or 0)) for run in runs] == [(3000, 1000), (9000, 3000)]
    assert "parallel" in warnings(runs)


def test_the_progress_of_librdkafka_consumers_in_one_file_is_no_result() -> None:
    lines = [
        f"% {rate * s} messages ({rate * s * 100} bytes) consumed in {s}000ms: {rate} msgs/s (0.10 MB/s)\n"
        + "% Average application fetch latency: 10us\n" * (s == 3)
        for s in (1, 2, 3)
        for rate in (3000, 1000)
    ]
    runs = read("".join(lines))
    assert [run.records for run in runs] == [9000, 3000] and "parallel" in warnings(runs)


@pytest.mark.parametrize(
    ("name", "kept"), [("plain", 2), ("consumer", 1), ("e2e", 3), ("rdkafka-producer", 7), ("rdkafka-latency", 12)]
)
@pytest.mark.parametrize("is_first", [True, False])
def test_an_interrupted_run_beside_a_complete_one_is_named(name: str, kept: int, is_first: bool) -> None:
    whole, part = sample(name), "".join(sample(name).splitlines(keepends=True)[:kept])
    runs = read(part + whole if is_first else whole + part)
    assert figures(read(whole))[0] in figures(runs) and re.search(r"[Ll]ines? \d", warnings(runs))


@pytest.mark.parametrize("name", SAMPLES)
def test_a_cut_or_garbled_result_is_read_correctly_or_its_line_is_named(name: str) -> None:
    lines = sample(name).splitlines()
    expected = read(sample(name))
    at = (expected[0].line or 0) - (name != "e2e")
    line = lines[at].rstrip()
    cut = [line[:end] for end in range(25, len(line) - 6, 3)]
    garbled = [f"{line[: space.start()]}?{line[space.end() :]}" for space in re.finditer(" +", line)]
    for damaged in (*cut, *garbled):
        runs = read("\n".join([*lines, *lines[:at], damaged, *lines[at + 1 :]]))
        assert figures(runs) == figures(expected) * 2 or f"line {len(lines) + at + 1}" in warnings(runs), damaged


@pytest.mark.parametrize("name", SAMPLES)
@pytest.mark.parametrize("encoding", ["utf-8", "cp1252"])
def test_no_break_spaces_are_read_and_named(tmp_path: Path, name: str, encoding: str) -> None:
    (tmp_path / "f").write_text(sample(name).replace(" ", "\u00a0"), encoding)
    runs = files.read([tmp_path / "f"])
    assert figures(runs) == figures(read(sample(name))) and "no-break spaces in line" in warnings(runs)


@pytest.mark.parametrize("separator", [",", ".", " ", "'"])
def test_grouped_digits_are_not_misread(separator: str) -> None:
    with pytest.raises(AnalysisError, match="line 3 is incomplete or damaged"):
        read(sample("plain").replace("1500 records", f"1{separator}500 records"))
    assert read(sample("plain").replace("1500 records", "1\u202f500 records"))[0].records == 1500


def test_two_results_in_one_line_are_both_read_or_named() -> None:
    assert len(read(f"{sample('plain').splitlines()[-1]} " * 2)) == 2
    assert "line 1 is incomplete or damaged" in warnings(read(sample("consumer").splitlines()[1] * 2))


def test_settings_are_taken_from_a_log_and_a_command_line_without_secrets() -> None:
    (logged,) = read(sample("logged"))
    assert [logged.settings[name] for name in ("linger.ms", "acks", "client version")] == ["20", "all", "4.3.1"]
    assert logged.period and (logged.client_id, logged.period.start) == ("perf-producer-client", 1798983079.326)
    command = "+ kafka-producer-perf-test.sh --throughput -1 --producer-props acks=1 ssl.key.password=secret\n"
    first, second = read(command + sample("plain") * 2)
    assert (first.settings, second.settings) == ({"acks": "1", "--throughput": "-1"}, {})


PRODUCER = "kafka-producer-perf-test.sh --producer-props"


@pytest.mark.parametrize(
    ("before", "expected"),
    [
        ("next, try acks=1 and linger.ms = 5", {}),
        (f"# {PRODUCER} acks=1", {}),
        ("kafka-topics.sh --create --config compression.type=zstd", {}),
        ("kafka-consumer-perf-test.sh --command-property receive.buffer.bytes=1", {}),
        ("INFO ConsumerConfig values:\n\treceive.buffer.bytes = 1", {}),
        ("INFO ProducerConfig values:\n\tacks = 1\nINFO AdminClientConfig values:\n\tlinger.ms = 1", {"acks": "1"}),
        ("app-1 | INFO ProducerConfig values:\napp-1 | \tacks = 1", {}),
        (f"root@a:/# {PRODUCER} \\\n> acks=1 linger.ms=5$N | tee batch.size=1 # acks=0", {"acks": "1"}),
        (f"{PRODUCER} acks=1 linger.ms=5 &\n{PRODUCER} acks=0 linger.ms=5 &", {"linger.ms": "5"}),
        (f"{PRODUCER} acks=1\nunknown option\n{PRODUCER} linger.ms=5", {}),
    ],
)
def test_only_the_proved_settings_of_a_process_are_recorded(before: str, expected: dict[str, str]) -> None:
    assert read(f"{before}\n{sample('plain')}")[0].settings == expected


def test_librdkafka_does_not_prove_that_compression_is_off() -> None:
    assert read(sample("rdkafka-producer"))[0].settings == {}


def test_openmessaging_values_are_not_dropped_silently() -> None:
    text = (DATA / "openmessaging.json").read_text()
    assert "1 value(s) of publishRate are null" in warnings(read(text.replace("10250.0", "null")))
    assert read(text.replace(": 1024", ": 1024.0")) == read(text)
    with pytest.raises(AnalysisError, match="publishRate 2 times"):
        read(text.replace('"consumeRate"', '"publishRate"'))
