"""The benchmark as a user runs it: a small workload on a real cluster, through to the report."""

import json
from pathlib import Path
from typing import Any

import pytest
import yaml
from typer.testing import CliRunner

from harness.backends.network import link_measurement
from harness.backends.network.netns_support import attempt
from harness.benchmark import workload
from harness.benchmark.run import measure, run_bench
from harness.cli import report
from harness.cli.app import app
from harness.cli.report import Analysis
from harness.cli.run import compare
from harness.cluster import cluster_folders
from harness.common.errors import Exit, RackspanError
from harness.faults.partitions import leaders_moved
from harness.run_folder import run_folder
from harness.spec.profiles import TIMEOUTS_ONLY
from harness.tests.support.commands import rackspan
from harness.tests.support.notes import Notes

SMALL: dict[str, Any] = {
    "name": "small",
    "cluster": {
        "racks": {"a": 1, "b": 1, "c": 1},
        "controllers": 1,
        "profile": "kafka-defaults",
        "metrics": False,
        "settings": {"broker.session.timeout.ms": 60000},
    },
    "topic": {"leaders": ["a"], "settings": {"min.insync.replicas": 2, "min.insync.racks": 2}},
    "load": {"rate": 100},
    "modes": [
        {"name": "minisr", "role": "candidate", "acks": "min.insync.replicas"},
        {"name": "all", "role": "baseline", "acks": "all"},
    ],
    "blocks": {"rounds": 2, "seconds": 2, "settle": 0.5, "warmup": 2, "warmup_in_turns": 1},
    "fault": {"how": "pause", "target": "c1", "seconds": 3, "recover": 0.5},
    "oracle": True,
    "control": False,
    "limits": {"send_lag_p99_ms": 60000, "cpu_busy": 1, "steal": 1},
}
# The last rate is beyond any capacity, by producers that wait for room in their buffer: no record is refused.
COUNTED = {
    "name": "counted",
    "fault": None,
    "oracle": False,
    "record": "histogram",
    "blocks": {"rounds": 1, "seconds": 2, "settle": 0.5, "warmup": 1},
    "consume": True,
    "stalls": {"nodes": ["b1", "c1"], "seconds": 0.2, "every": 0.3},
    "load": {"rate": 100, "connections": 2, "unanswered_kib": 512},
    "ramp": {"rates": [100, 300, 10_000_000], "answered": 0.1, "times": 1e6},
}


@pytest.mark.cluster
@pytest.mark.variant
def test_a_small_run_ends_in_a_report_without_verdicts(
    home: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "small.yaml").write_text(yaml.safe_dump(SMALL))
    file = tmp_path / "both.yaml"
    nowhere = [{**mode, "distribution": "/nowhere"} for mode in SMALL["modes"]]
    changes: list[dict[str, Any]] = [{"modes": nowhere}, {}, COUNTED]
    parts = [{"workload": "small.yaml", "change": change} for change in changes]
    file.write_text(yaml.safe_dump({"name": "both", "parts": parts}))
    done = rackspan("bench", str(file), "--seed", "3", "--out", str(tmp_path / "out"), home=home, seconds=500)
    assert done.returncode == 1, done.stderr
    assert "not measured: small: " in done.stderr and "/nowhere" in done.stderr, "a part that fails stops no other one"
    assert done.stdout.strip() == str(tmp_path / "out/report.html")
    assert "not enough runs" in done.stderr and "meets the goal" not in done.stderr
    run, counted = json.loads((tmp_path / "out/report.json").read_text())["runs"]
    page = (tmp_path / "out/report.html").read_text()
    assert run["seed"] == 3 and "rackspan acks=min.insync.replicas" in page and page.count("<svg") >= 2
    assert "replica.early.removal.enable=false" in page and "<td>log.cleaner.threads</td>" in page

    bench = run["bench"]
    blocks = _complete(bench)
    of_round = {n: [b["part"] for b in blocks if b["pair"] == n] for n in {b["pair"] for b in blocks}}
    plan = run_folder.read_manifest(Path("runs") / run["run_id"])["plan"]
    for number, observed in of_round.items():
        first = ["fault", "quiet"] if number in plan["fault_first"] else ["quiet", "fault"]
        assert observed == first * 2, "every second round has its fault first"
    assert (plan["rounds"], plan["seed"], plan["fault_first"][0]) == (2, 3, 0) and len(plan["order"]) >= 2
    assert run["bench"]["plan"]["planned"] == 2 and 0 < blocks[0]["cpu_own"] <= blocks[0]["cpu_busy"] + 0.05
    roles = [b["role"] for b in bench["blocks"] if b["part"] == "quiet"]
    assert sorted(roles[:2]) == ["baseline", "candidate"] and roles[2:4] == roles[:2][::-1]
    assert {row["outcome"] for row in bench["outcomes"]} == {"OK"}, "the paused follower must not cost a record"
    assert all(b["isr"] == 3 for b in blocks if b["part"] == "fault")
    silent = [p["silence_s"] for p in bench["fault"]["parts"] if (p["role"], p["part"]) == ("baseline", "fault")]
    assert len(silent) >= 2 and min(silent) > 1, "acks=all waits for the paused follower"
    ideal = {m["role"]: m for m in bench["oracle"]["modes"]}
    for mode in ideal.values():
        assert mode["matched"] == mode["records"] > 200, "the logs of the brokers have every record"
        assert mode["early"] == 0, "a fetch is stamped before what it answers"
    manifest = run_folder.read_manifest(Path("runs") / run["run_id"])
    events = map(json.loads, (Path("runs") / run["run_id"] / "events.jsonl").read_text().splitlines())
    warmed = [f"{e['state']} {e['data']['producer']}" for e in events if e["name"] == "warmup"]
    assert warmed[4:] == ["begin minisr", "end minisr", "begin all", "end all"], "one at a time, after both at once"
    assert manifest["state"] == "finished"
    place = manifest["spec"]["campaign"]
    assert (place["name"], place["part"], place["parts"]) == ("both", 2, 3) and place["id"].endswith("Z-both")
    _counted(counted)
    _into_a_document(tmp_path, run["run_id"], monkeypatch)


@pytest.mark.cluster
@pytest.mark.variant
def test_a_background_producer_causes_swaps_that_are_counted_by_mode(home: Path, tmp_path: Path) -> None:
    change = {
        "cluster": {"jvm": "quick"},
        "blocks": {"rounds": 1, "seconds": 8, "warmup": 3, "warmup_in_turns": 0},
        "load": {"rate": 150},  # as the background producer
        "stalls": {"seconds": 1, "every": 1.5},
        "limits": SMALL["limits"],
    }
    file = tmp_path / "swaps.yaml"
    part = {"workload": "electable-neighbour", "modes": ["own", "beside", "none"], "change": change}
    file.write_text(yaml.safe_dump({"name": "swaps", "parts": [part]}))
    done = rackspan(
        "bench", str(file), "--seed", "3", "--no-control", "--out", str(tmp_path / "out"), home=home, seconds=500
    )
    assert done.returncode == 0, done.stderr
    (run,) = json.loads((tmp_path / "out/report.json").read_text())["runs"]
    own, beside, without = (row["swaps"] for row in run["bench"]["swaps"])
    assert own > 0 and beside > 0 and without == 0
    assert all(b["records"] < 1.5 * 150 * b["seconds"] for b in run["bench"]["blocks"]), "one producer is measured"


@pytest.mark.cluster
@pytest.mark.variant
def test_a_leader_that_moves_is_named_in_the_warnings(home, tmp_path, monkeypatch):
    def measure_after_a_move(run, planned, mode_runs, *others):
        with leaders_moved(mode_runs[0].cluster, "all", "b1"):
            measure(run, planned, mode_runs, *others)

    monkeypatch.setattr("harness.benchmark.run.measure", measure_after_a_move)
    quiet = SMALL | {"fault": None, "oracle": False, "blocks": {"rounds": 1, "seconds": 1, "settle": 0.5, "warmup": 1}}
    quiet["cluster"] = SMALL["cluster"] | {"broker": TIMEOUTS_ONLY}  # No other leader moves on a busy machine.
    folder = run_bench(tmp_path / "runs", workload.checked(quiet, "a test"))
    assert run_folder.read_manifest(folder)["spec"]["warnings"] == [
        "1 leader(s) moved during the run, which affects latency: all-0 from broker 1 to broker 2 in round 1."
    ]


def _into_a_document(folder: Path, run: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """The tables replace the text between the two lines; the rest of the document stays. The page is there already."""
    document = folder / "page.md"
    document.write_text("# Title\n\n<!-- report -->\nstale\n<!-- end -->\n\nlast\n")
    monkeypatch.setattr(report, "analyse", lambda *others: Analysis(folder / "out" / report.PAGE))
    command = ["report", f"runs/{run}", "--into", str(document)]
    done = CliRunner().invoke(app, command)
    assert done.exit_code == 0, done.output
    written = document.read_text()
    first = "- **? Data loss was not checked: no records were read back.**\n- **bench-small:"
    assert written.startswith(f"# Title\n\n<!-- report -->\n{first}") and "\n### small: " in written
    assert f"Run {run}, started " in written
    assert written.endswith("\n<!-- end -->\n\nlast\n")
    assert "acks=min.insync.replicas | " in written and "seed 3, rackspan-kafka" in written and "stale" not in written
    counts, again = report.counts_of(document), folder / "again"
    done = CliRunner().invoke(app, ["report", "--from-counts", str(counts), "--out", str(again)])
    assert done.exit_code == 0, done.output
    assert (again / "report.md").read_text() == (folder / "out/report.md").read_text()
    document.write_text(f"{written}<!-- report -->\n")
    error = CliRunner().invoke(app, command).exception
    assert isinstance(error, RackspanError) and error.code == Exit.USAGE
    assert document.read_text() == f"{written}<!-- report -->\n"
    assert (
        f"{document} needs exactly one pair of report markers\n  observed: 2 occurrence(s) of <!-- report -->"
        in str(error)
    )
    assert "do:       add a line <!-- report --> followed by a line <!-- end -->" in str(error)


def _complete(bench: dict[str, Any]) -> list[dict[str, Any]]:
    """The blocks of the rounds that count: a round that a busy machine spoiled is repeated."""
    spoiled = {b["pair"] for b in bench["invalid"]}
    found = [b for b in bench["blocks"] if b["pair"] not in spoiled]
    assert found, bench["invalid"]
    return found


def _counted(run: dict[str, Any]) -> None:
    """Histograms stand in for records: none of these is kept, and the report lacks nothing."""
    folder = Path("runs") / run["run_id"]
    assert not list((folder / "acks").iterdir()) and len(list((folder / "histograms").iterdir())) == 2
    bench = run["bench"]
    rates = ["rate-100", "rate-300", "rate-10000000"]
    blocks = _complete(bench)
    assert [b["part"] for b in blocks] == rates * 2
    assert {row["outcome"] for row in bench["outcomes"]} == {"OK"}, "a send waits for room for as long as it takes"
    sent = {(b["block"], b["part"]): b["records"] for b in blocks}
    assert min(sent.values()) > 0, f"how many depends on the machine: {sent}"
    ends = [e["data"] for e in run_folder.read_events(folder) if e["name"] == "block" and e["state"] == "end"]
    steps = [s for s in ends if s["block"] in {b["block"] for b in blocks}]
    for rate in rates:
        due = [s["stall_due_s"]["b1"] for s in ends if s["part"] == rate]
        assert all(a == b for a, b in zip(due[0], due[1], strict=False)), "both modes of a round meet the same stalls"
        assert due[0]
    assert all(s["stalls"] > 0 and s["stall_s"] >= 0.2 and s["acked_per_s"] > 0 for s in steps)
    assert [s["beyond"] == "" for s in steps] == [True, True, False] * 2
    assert {(c["role"], c["knee_rate"]) for c in bench["knee"]["capacity"]} == {("candidate", 300), ("baseline", 300)}
    assert all(c["ended"] == 1 or bench["invalid"] for c in bench["knee"]["capacity"])
    assert all(c["per_s"] > 100 for c in bench["knee"]["capacity"])


@pytest.mark.parametrize(
    ("arguments", "code", "error"),
    [
        (["quite"], 2, "workload 'quite' not found"),
        (["unequal-racks", "--backend", "local"], 4, "local has none\n  do:       run it with --backend netns"),
        (["quiet", "--backend", "lokal"], 2, "no backend 'lokal'; did you mean 'local'?"),
        (["quiet", "--rounds", "0"], 2, "greater than or equal to 1"),
    ],
)
def test_an_impossible_benchmark_is_refused_before_a_cluster_starts(
    tmp_path: Path, arguments: list[str], code: int, error: str
) -> None:
    done = rackspan("bench", *arguments, home=tmp_path)
    assert done.returncode == code and error in done.stderr
    assert not (tmp_path / "clusters").exists()


@pytest.mark.cluster
@pytest.mark.variant
def test_the_main_job_pauses_a_follower_where_delays_are_not_held(
    home: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """No machine holds a round trip of a microsecond."""
    if skip_reason := attempt().skip_reason:
        pytest.skip(f"this machine cannot have networks: {skip_reason}")
    monkeypatch.setattr(link_measurement, "_MORE_TRIES", 0)
    paused = SMALL | {"oracle": False, "blocks": {"rounds": 1, "seconds": 1, "settle": 0.5, "warmup": 1}}
    far = paused | {"name": "far", "cluster": SMALL["cluster"] | {"backend": "netns", "links": {"default": "0.001ms"}}}
    progress = Notes()
    run = compare(tmp_path / "runs", workload.checked(far, "a test"), workload.checked(paused, "a test"), progress)
    notes = [note for note in progress.notes if not note.startswith("warning:")]
    assert run.name.endswith("-bench-small") and not cluster_folders.remains()
    assert notes[0].startswith(
        "cannot simulate a distant rack here (the delays between racks differ from the requested ones: a-b "
    )
    assert notes[0].endswith("paused follower instead")


@pytest.mark.cluster
@pytest.mark.variant
def test_a_link_without_delay_is_not_measured_idle_partitions_exist_and_bytes_are_counted(
    home: Path, tmp_path: Path
) -> None:
    if skip_reason := attempt().skip_reason:
        pytest.skip(f"this machine cannot have networks: {skip_reason}")
    change = {
        "cluster": SMALL["cluster"] | {"backend": "netns", "links": {"a-b": "0ms"}},
        "topic": SMALL["topic"] | {"idle_partitions": 3},
        "blocks": {"rounds": 1, "seconds": 1, "settle": 0, "warmup": 1},
        "fault": None,
        "oracle": False,
    }
    folders: set[str] = set()

    class Watching(Notes):
        def step(self, label: str) -> Any:
            folders.update(path.name for path in home.rglob("all.idle-*"))
            return super().step(label)

    run = run_bench(tmp_path / "runs", workload.checked(SMALL | change, "a test"), progress=Watching())
    assert not any("rtt" in event["data"] for event in run_folder.read_events(run))
    assert folders == {"all.idle-0", "all.idle-1", "all.idle-2"}
    ends = [e["data"] for e in run_folder.read_events(run) if (e["name"], e["state"]) == ("block", "end")]
    assert len(ends) == 2 and all(end["bytes"]["replicas"] == 3 for end in ends)
    counted = next(end["bytes"] for end in ends if end["producer"] == "all")
    # Records that were in flight at the start of the block are counted without their bytes.
    least = 200 * counted["records"] / 2
    assert least > 0 and min(counted["into_racks"]["b"], counted["into_racks"]["c"], counted["on_disk"] / 3) > least
