"""How a report on summaries groups its results, with and without options, and what it says about that."""

import gzip
import json
import shlex
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from spark_analysis import cli
from spark_analysis.errors import OK, USAGE

DATA = Path(__file__).parent / "data" / "summaries"
COMMAND = "kafka-producer-perf-test.sh --producer-props"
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


def test_names_combine_nothing_and_the_options_are_named(report: Report, capsys: pytest.CaptureFixture[str]) -> None:
    for n in (1, 2, 3):
        save(f"producer-{n}.txt", 1000 + n)
    document = report(".")
    assert [setup["records_per_s"] for setup in document["setups"]] == [1001, 1002, 1003]
    for text in (
        capsys.readouterr().err,
        *(Path(f"../out/report.{end}").read_text() for end in ("html", "md", "json")),
    ):
        assert "producer-3.txt may belong together" in text and "because it comes first" in text
    assert report(".", "--separate")["warnings"] == []


@pytest.mark.parametrize(
    ("names", "medians", "sums"),
    [
        ("producer-1.txt producer-2.txt", 1, 1),
        ("a-0 a-1 a-2", 1, 1),
        ("host0/out host1/out", 1, 1),
        ("w-2024-01-01-10-00-00.txt w-2024-01-02-11-30-00.txt", 1, 1),
        ("all.log all.log", 1, 1),
        ("run1/p1 run1/p2 run2/p1 run2/p2", 1, 2),
    ],
)
def test_the_suggested_options_work_as_printed(report: Report, names: str, medians: int, sums: int) -> None:
    for n, name in enumerate(names.split()):
        save(name, 1000 + n)
    (warning,) = report(".")["warnings"]
    words = shlex.split(warning)
    for option, setups in (("--repeats", medians), ("--parallel", sums)):
        assert len(report(".", option, words[words.index(option) + 1])["setups"]) == setups


@pytest.mark.parametrize(("before", "after", "shown"), [(2, 3, "0.667 to 4"), (1, 2, "above 0.5"), (3, 0, "0 to 0.5")])
def test_a_ratio_of_whole_milliseconds_is_a_range(report: Report, before: int, after: int, shown: str) -> None:
    save("a", p99=before)
    save("b", p99=after)
    assert report(".")["ratios"][0]["latency"]["p99"] is None
    assert f"| {shown} |" in Path("../out/report.md").read_text()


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
    assert (ratios["latency"]["p99"], ratios["range_latency"]["p99"]) == (None, [7 / 21, 13 / 19])
    assert ratios["latency"]["average"] == 0.55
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
    ("options", "second", "warning"),
    [
        ("--repeats .", {"before": f"{COMMAND} linger.ms=5\n"}, "repeats differ in linger.ms (0 and 5)"),
        ("--repeats .", {"before": "2026-01-01T11:00:30+01:00 "}, "a and b overlap"),
        ("--repeats .", {"rate": 2000}, "far apart for repeats of one set-up (1,000 to 2,000 records/s)"),
        ("--repeats .", {"p99": 50}, "p99 latency 10 to 50 ms"),
        ("--repeats .", {"rate": 1000}, "may be copies"),
        ("--repeats .", {"records": 200_000}, "repeats differ in record count (100,000 and 200,000)"),
        ("--repeats .", {"size": 100}, "repeats differ in record size"),
        ("", {"before": "2026-01-01T10:00:30Z "}, "a and b overlap"),
        ("", {"records": 200_000}, "b and a differ in record count"),
        ("", {"size": 100}, "b and a differ in record size"),
        ("", {"before": f"{COMMAND} --throughput -1\n"}, "--throughput (-1 and 1000)"),
        ("", {"before": f"{COMMAND} --num-records 105000\n"}, "b: The total counts 100,000 of the 105,000 records"),
    ],
)
def test_files_that_differ_are_named(report: Report, options: str, second: dict[str, Any], warning: str) -> None:
    save("a", before=f"{COMMAND} linger.ms=0 --throughput 1000\n2026-01-01T10:00:00Z ")
    save("b", **dict(second, rate=second.get("rate", 1001)))
    assert warning in warned(report(".", *options.split()))


def test_true_repeats_are_not_doubted(report: Report) -> None:
    for n, (rate, minute) in enumerate(((50, 10), (54, 50)), 1):
        save(f"batch-run{n}.txt", rate, size=100, before=f"{COMMAND} acks=all\n2026-01-01 10:{minute}:00,000 ")
    document = report(".", "--repeats", ".")
    assert (len(document["setups"]), document["warnings"]) == (1, [])


def test_files_that_contradict_the_options_are_named(report: Report) -> None:
    save("a", 1000, before=f"{COMMAND} acks=1\n2026-01-01T10:00:00Z ")
    save("b", 2000, before=f"{COMMAND} acks=all\n2026-01-01T11:00:00Z ")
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


def test_errors_in_a_file_of_their_own_are_named(report: Report) -> None:
    save("a.out")
    Path("a.err").write_text("org.apache.kafka.common.errors.TimeoutException: Expiring\n" * 3)
    assert "a.err (no result, but errors: 3 TimeoutException)" in warned(report("."))


def test_a_report_inside_its_input_is_not_read_again(report: Report) -> None:
    save("a.txt", before="10 records sent, 2\n")
    for _ in range(2):
        assert cli.main(["report", ".", "--out", "report"]) == OK
    document = json.loads(Path("report/report.json").read_text())
    assert len(document["summaries"]) == 1 and document["ignored"] == []
    assert "a.txt: A result may be missing, because line 1 is incomplete" in warned(document)
