"""How a report on summaries groups its results, with and without options, and what it says about that."""

from __future__ import annotations

import gzip
import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from spark_analysis import cli
from spark_analysis.errors import OK, USAGE

DATA = Path(__file__).parent / "data" / "summaries"
Report = Callable[..., Any]


def save(
    name: str, rate: float = 1000, p99: int = 10, records: int = 100_000, size: int = 1000, before: str = ""
) -> None:
    """Appends a total of kafka-producer-perf-test.sh to a file."""
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    with Path(name).open("a") as file:
        file.write(
            f"{before}{records} records sent, {rate:f} records/sec ({rate * size / 2**20:.2f} MB/sec), "
            f"{p99 / 2:.2f} ms avg latency, {p99 * 3}.00 ms max latency, "
            f"2 ms 50th, 3 ms 95th, {p99} ms 99th, {p99 * 2} ms 99.9th.\n"
        )


@pytest.fixture
def report(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Report:
    """Runs the command in an empty folder, and returns its document."""
    (tmp_path / "in").mkdir()
    monkeypatch.chdir(tmp_path / "in")

    def run(*arguments: str) -> Any:
        assert cli.main(["report", *arguments, "--out", "../out"]) == OK
        return json.loads(Path("../out/report.json").read_text())

    return run


def repeats(document: Any) -> list[list[list[str]]]:
    return [setup["repeats"] for setup in document["setups"]]


def warned(document: Any) -> str:
    return "\n".join(document["warnings"])


def test_a_guess_is_stated_everywhere_and_can_be_turned_off(report: Report, capsys: pytest.CaptureFixture[str]) -> None:
    for n in (1, 2):
        save(f"a-{n}.txt", 1000 + n)
    save("b.txt")
    document = report(".")
    assert document["warnings"] == [] and document["setups"][0]["is_guessed"]
    for text in (
        capsys.readouterr().err,
        *(Path(f"../out/report.{end}").read_text() for end in ("html", "md", "json")),
    ):
        assert "a-1.txt and a-2.txt are taken for repeats" in text and "because it comes first" in text
        assert "Not combined with any other result: b.txt" in text
    assert repeats(report(".", "--separate")) == [[["a-1.txt"]], [["a-2.txt"]], [["b.txt"]]]


def test_parallel_clients_add_their_rates_and_bound_their_percentiles(report: Report) -> None:
    save("alone.txt", 3000, 20)
    save("p-1.txt", 1000, 8, 100_000)
    save("p-2.txt", 3000, 12, 300_000)
    document = report(".", "--parallel", "p-*.txt")
    assert document["headline"] == [
        "p99 latency is between 8 and 12 ms in p-*.txt (2 in parallel), compared with 20 ms in alone.txt, "
        "at 4,000 and 3,000 records/s."
    ]
    assert document["grouping"][0] == "p-1.txt and p-2.txt ran in parallel (--parallel), so their throughput is added."
    (total,), (ratios,) = document["parallel"], document["ratios"]
    assert (total["records"], total["latency_ms"]["average"], total["latency_ms"]["maximum"]) == (400_000, 5.5, 36)
    assert (ratios["latency"]["p99"], ratios["range_latency"]["p99"], ratios["latency"]["p50"]) == (None, [0.4, 0.6], 1)
    assert "cannot be combined" in document["grouping"][-1] and "parallel clients (2 and 1)" in warned(document)
    assert "| 5.5 | 2 | 3 | 8 to 12 | 16 to 24 | 36 |" in Path("../out/report.md").read_text()


@pytest.mark.parametrize(
    ("layout", "options"),
    [
        ("{}/run{}/p{}.txt", ". --parallel {}/run{} --repeats {} --baseline old"),
        ("r/{}/run{}/p{}.txt", "r --parallel {}/run{}/*.txt --repeats new --repeats old --baseline old/run2/p1"),
        ("{}-{}-{}.txt", "--parallel {}-?.txt --repeats ./new-* --repeats ../in/old-[1-3]-* --baseline old-*"),
        ("{}-{}.log", ". --parallel {}.log --repeats {}-*.log --baseline old-1.log"),
    ],
)
def test_repeats_of_parallel_runs(report: Report, layout: str, options: str) -> None:
    for setup, rate in (("new", 2000), ("old", 1000)):
        for run, more in enumerate((0, 100, 10), 1):
            for client in (1, 2):
                save(layout.format(setup, run, client), rate + more + client, 10 * client + run)
    document = report(*options.split())
    new, old = document["setups"]
    assert [list(map(len, setup)) for setup in repeats(document)] == [[2, 2, 2]] * 2 and old["is_baseline"]
    assert (old["records_per_s"], old["range_records_per_s"], new["records_per_s"]) == (2023, [2003, 2203], 4023)
    assert (old["least_latency_ms"]["p99"], old["latency_ms"]["p99"], old["range_ms"]["p99"]) == (12, 22, [11, 23])
    assert document["ratios"][0]["records_per_s"] == 4023 / 2023
    assert "are repeats (--repeats)" in document["grouping"][0] and "throughput is added" in document["grouping"][0]


def test_the_runs_of_one_file_can_be_selected(report: Report) -> None:
    for rate in (1000, 1100, 1200):
        save("all [1].log", rate)
    assert len(report("all [1].log")["setups"]) == 3
    assert report("--repeats", "all [1].log")["setups"][0]["records_per_s"] == 1100
    document = report(".", "--repeats", "*.log, run [12]", "--baseline", "all [1].log, run 3")
    assert document["ratios"][0]["records_per_s"] == 1050 / 1200


def test_a_pattern_adds_files_only_if_it_selects_no_argument(report: Report) -> None:
    for name in ("a-1", "a-2", "a-3", "b"):
        save(name)
    assert repeats(report("a-1", "a-2", "--repeats", "a-*", "--baseline", "b")) == [[["a-1"], ["a-2"]], [["b"]]]


def test_tools_are_never_combined_and_each_has_a_baseline(report: Report) -> None:
    for folder in "ab":
        save(f"{folder}/1.txt")
        save(f"{folder}/2.txt")
        for name in ("consumer", "e2e", "e2e-german"):
            Path(folder, f"{name}.txt").write_bytes((DATA / f"{name}.txt").read_bytes())
    document = report(".", "--parallel", "{}", "--baseline", "b")
    assert [setup["records_per_s"] for setup in document["setups"] if setup["is_baseline"]] == [2000, 39603.9604, None]
    assert document["setups"][2]["least_end_to_end_ms"]["p99"] == 8 and "combined separately" in warned(document)


@pytest.mark.parametrize(
    ("options", "error"),
    [
        ("--parallel a-1 a-2", "put the pattern in quotes"),
        (". --repeats c-*", "matches no result"),
        (". --baseline=", "matches no result"),
        (". --repeats a-* --repeats *-2", "a-2 is in two groups"),
        (". --parallel *-1 --repeats a-*", "it lacks b-1"),
        (". --baseline *-1", "selects several set-ups"),
        ("../out --separate", "can only be used with the summaries"),
        ("", "nothing to report on"),
    ],
)
def test_options_that_do_not_fit_get_one_error(
    report: Report, capsys: pytest.CaptureFixture[str], options: str, error: str
) -> None:
    for name in ("a-1", "a-2", "b-1", "b-2"):
        save(name)
    assert cli.main(["report", *options.split(), "--out", "../out"]) == USAGE
    assert error in capsys.readouterr().err and not Path("../out").exists()


@pytest.mark.parametrize(
    ("names", "second", "is_combined", "warning"),
    [
        ("batch-1 batch-2", {}, False, 'the number after "batch" looks like a setting'),
        ("linger.ms_1.txt linger.ms_2.txt", {}, False, "looks like a setting"),
        ("a-1 a-2", {"before": "linger.ms = 5\n"}, False, "different values of linger.ms (0 and 5)"),
        ("a-1 a-2", {"records": 0}, False, "a-2 measured nothing"),
        ("producer-1 producer-2", {}, True, "--parallel 'producer-*' to add their throughput (2,001 records/s)"),
        ("host0/out host1/out", {}, False, "--parallel 'host*/out'"),
        ("a-1 a-2", {"before": "client.id=two\n"}, True, "The client ids differ (one and two)"),
        ("a-1 a-2", {"before": "2026-01-01T11:00:30+01:00 "}, True, "a-1 and a-2 overlap"),
        ("a b", {"before": "2026-01-01T10:00:30Z "}, False, "a and b overlap"),
        ("a-1 a-2", {"rate": 2000}, True, "far apart for repeats of one set-up (1,000 to 2,000 records/s)"),
        ("a-1 a-2", {"p99": 50}, True, "p99 latency 10 to 50 ms"),
        ("a-1 a-2", {"rate": 1000}, True, "may be copies"),
        ("a-1 a-2", {"records": 200_000}, True, "repeats differ in record count (100,000 and 200,000)"),
        ("a-1 a-2", {"size": 100}, True, "repeats differ in record size"),
        ("a b", {"records": 200_000}, False, "b and a differ in record count"),
        ("a b", {"size": 100}, False, "b and a differ in record size"),
        ("a b", {"before": "--throughput -1\n"}, False, "--throughput (-1 and 1000)"),
    ],
)
def test_files_that_contradict_the_guess_are_named(
    report: Report, names: str, second: dict[str, Any], is_combined: bool, warning: str
) -> None:
    save(names.split()[0], before="--throughput 1000 linger.ms=0 client.id=one\n2026-01-01T10:00:00Z ")
    save(names.split()[1], **{"rate": 1001} | second)
    document = report(".")
    assert warning in warned(document) and len(document["setups"]) == 2 - is_combined


def test_true_repeats_are_not_doubted(report: Report) -> None:
    for n, (rate, minute) in enumerate(((50, 10), (54, 50)), 1):
        save(f"batch-run{n}.txt", rate, size=100, before=f"acks=all\n2026-01-01 10:{minute}:00,000 ")
    document = report(".")
    assert (len(document["setups"]), document["warnings"]) == (1, [])


def test_files_that_contradict_the_options_are_named(report: Report) -> None:
    save("a", 1000, before="acks=1\n2026-01-01T10:00:00Z ")
    save("b", 2000, before="acks=all\n2026-01-01T11:00:00Z ")
    save("c", records=0)
    parallel = warned(report(".", "--parallel", "[ab]"))
    assert "do not overlap" in parallel and "Over the longest time, the rate is 2,000 records/s" in parallel
    repeated = warned(report(".", "--repeats", "."))
    assert "differ in acks (1 and all)" in repeated and "leaves out c, which measured nothing" in repeated


def test_everything_in_a_folder_is_reported_or_named(report: Report) -> None:
    for name in ("x/out.txt", "y/out.txt", ".old/a.txt", ".b.txt", "run/events.jsonl"):
        save(name)
    Path("link").symlink_to("x")
    Path("same.txt").symlink_to("x/out.txt")
    Path("c.gz").write_bytes(gzip.compress(Path("x/out.txt").read_bytes()))
    Path("notes.md").write_text("It had 12 ms 99th.\n")
    for n in range(9):
        Path(f"empty{n}").touch()
    document = report("y/out.txt", str(Path.cwd()))
    assert [run["name"] for run in document["summaries"]] == ["out.txt", "same.txt"]
    assert warned(document).count("was passed 2 times, and counts once") == 2
    page = Path("../out/report.html").read_text()
    for shown in (
        ".old (hidden)",
        ".b.txt (hidden)",
        "run (a run",
        "link (a link",
        "gz (it is compressed",
        "8 (empty)",
    ):
        assert shown in page
    assert "in/notes.md (line 1 is incomplete or damaged: It had 12 ms 99th.)" in document["ignored"]


def test_a_report_inside_its_input_is_not_read_again(report: Report) -> None:
    save("a.txt", before="10 records sent, 2\n")
    for _ in range(2):
        assert cli.main(["report", ".", "--out", "report"]) == OK
    document = json.loads(Path("report/report.json").read_text())
    assert len(document["summaries"]) == 1 and document["ignored"] == []
    assert "a.txt: A result may be missing, because line 1 is incomplete" in warned(document)
