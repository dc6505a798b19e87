"""`rackspan run --distribution`: what fails a build, and what is not held against it."""

import json
from pathlib import Path

import pytest

from harness.benchmark.run import cluster_spec
from harness.common.errors import Exit, RackspanError
from harness.common.progress import Progress
from harness.ducktape_support import session
from harness.judge import applicable_tests, checked_load, run
from harness.judge.check import Build, Result
from harness.judge.kafka_tests.session import NO_TIME, SuiteResult
from harness.judge.speed import benchmarks
from harness.soak.results import Cycle, Soak
from harness.tests.judge.kafka_tests.custom_builds import custom_build
from harness.tests.support.commands import rackspan

TOTALS = {"sent": 9, "acknowledged": 9, "refused": 0, "unknown": 0, "longest_silence_ms": 1}
STOPPED = RackspanError("timed out waiting for 40 acknowledgements", observed="0 acknowledged", do="read the logs")


@pytest.fixture
def acme(tmp_path):
    return Build("acme", custom_build(tmp_path, []))


@pytest.fixture
def base():
    return Build.named("rackspan")


def soak(verdict="ok", counts=None, **more):
    found = {"verdict": verdict, "counts": counts or {}, "totals": TOTALS, **more}
    return Soak({}, [Cycle(1, "run", list(checked_load.CYCLES[0]), found)])


@pytest.mark.parametrize(
    ("done", "state", "summary"),
    [
        (soak(), "passed", "all 9 acknowledged records survived 5 faults"),
        (soak("anomalies", {"lost-write": 3}), "failed", "it lost acknowledged records (3 lost-write)"),
        (soak("anomalies", {"duplicate": 2}), "failed", "the checker found anomalies (2 duplicate)"),
        (soak("unknown", unread=["the log of b1"]), "unknown", "not every record could be checked"),
    ],
)
def test_the_load_passes_only_if_every_record_was_checked(done, state, summary):
    result = checked_load.result_of(done, Path("out"))
    assert (result.state, result.summary) == (state, summary)


@pytest.mark.parametrize(("stops_on", "state"), [({"acme"}, "failed"), ({"acme", "Rackspan"}, "unknown")])
def test_a_cluster_that_stops_is_blamed_only_if_the_base_works(monkeypatch, acme, base, stops_on, state):
    def play(build, *_):
        if build.label in stops_on:
            raise STOPPED
        return soak()

    monkeypatch.setattr(checked_load, "_soak", play)
    result = checked_load.check_load(acme, base, Path("runs"), Path("out"), Progress())
    assert result.state == state and STOPPED.brief in result.details


def test_a_loss_is_named_although_the_cluster_stopped_afterwards(monkeypatch, tmp_path, acme, base):
    def play(*_):
        lost = soak("anomalies", {"lost-write": 3})
        Soak({"build": acme.distribution.digest}, lost.cycles).write(tmp_path)
        raise STOPPED

    monkeypatch.setattr(checked_load, "_soak", play)
    assert "3 lost-write" in checked_load.check_load(acme, base, tmp_path, tmp_path, Progress()).summary


@pytest.mark.parametrize(
    ("found", "state", "named"),
    [
        ({"passed": 4, "excused": {"Flaky.test": "passed when it was repeated"}}, "passed", "4 passed"),
        ({"passed": 4, "failed": {"LogTest.testAppend": "expected 1"}}, "failed", "LogTest.testAppend"),
        ({"errors": {"LogTest.java": "does not compile"}}, "failed", "LogTest.java"),
        ({"left_out": {"LogTest": NO_TIME}}, "skipped", "time limit"),
    ],
)
def test_a_suite_names_its_failures_and_needs_a_passed_test(found, state, named):
    result = applicable_tests.result_of(SuiteResult(Path("log"), **found))
    assert result.state == state and named in result.summary


@pytest.mark.parametrize(
    ("passed", "left_out", "state"), [(0, NO_TIME, "unknown"), (3, NO_TIME, "passed"), (0, "deleted", "skipped")]
)
def test_there_is_no_verdict_if_none_of_the_patches_own_tests_finished(monkeypatch, acme, passed, left_out, state):
    found = SuiteResult(Path("log"), passed, left_out={"AcmeTest": left_out})
    monkeypatch.setattr(applicable_tests, "run_patch_tests", lambda *_: found)
    result = applicable_tests.of_patches(acme, Path("results"), Progress())
    assert result.state == state and "AcmeTest" in result.details[0]


@pytest.mark.parametrize(("on_base", "state"), [("PASS", "failed"), ("FAIL", "unknown")])
def test_a_system_test_is_blamed_only_if_the_base_passes_it(monkeypatch, acme, base, on_base, state):
    def run_suite(tests, results, given, *_, **__):
        status = "FAIL" if given["distribution"] == acme.home else on_base
        outcome = session.TestOutcome("RackDown.test", status, 1, "lost", results, "rack_down_test.py::RackDown.test")
        return session.SessionResult(results, (outcome,), Exit.FAILED)

    monkeypatch.setattr(applicable_tests, "run_suite", run_suite)
    result = applicable_tests.of_system(acme, base, Path("results"), Progress())
    assert result.state == state and "RackDown.test" in result.summary


def test_system_tests_that_ended_early_have_not_passed(monkeypatch, tmp_path, acme, base):
    outcome = session.TestOutcome("RackDown.test", "PASS", 1, "", tmp_path, "rack_down_test.py::RackDown.test")
    ended = session.SessionResult(tmp_path, (outcome,), Exit.FAILED)
    monkeypatch.setattr(applicable_tests, "run_suite", lambda *_, **__: ended)
    result = applicable_tests.of_system(acme, base, tmp_path, Progress())
    assert (result.state, [case.state for case in result.tests]) == ("unknown", ["passed", "unknown"])


@pytest.mark.parametrize(("kind", "racks"), [("rackspan", {"min.insync.racks": "2"}), ("stock", {})])
def test_the_build_its_base_and_the_control_have_equal_clusters_of_their_own(tmp_path, kind, racks):
    build, base = Build("acme", custom_build(tmp_path, [], kind=kind)), Build.named(kind)
    for workload in benchmarks(build, base, "quick"):
        assert len({mode.cluster_key for mode in workload.modes}) == 3
        specs = [cluster_spec(workload, mode.distribution, None, 0) for mode in workload.modes]
        assert [Build.named(spec.distribution).home for spec in specs] == [build.home, base.home, base.home]
        assert [mode.topic for mode in workload.modes] == [racks] * 3


def test_a_failed_load_ends_the_run_and_is_recorded(monkeypatch, tmp_path, acme, base):
    monkeypatch.setattr(run, "check_load", lambda *_: Result("failed", "it lost acknowledged records"))
    workloads = benchmarks(acme, base, "quick")
    (folder,), suites = run.judge(acme, base, workloads, [], tmp_path / "runs", tmp_path, Progress())
    manifest = json.loads((folder / "manifest.json").read_text())
    assert [check["state"] for check in manifest["spec"]["checks"]] == ["failed", "skipped"]
    assert [case.state for cases in suites.values() for case in cases] == ["failed", "skipped"]
    assert (manifest["state"], manifest["spec"]["build"]["label"]) == ("finished", "acme")


def test_a_build_of_another_release_gets_a_warning(tmp_path, base):
    def warnings(release):
        home = custom_build(tmp_path / release, []).home
        renamed = home.rename(home.with_name(f"{release}-acme-12345678"))
        return run.warnings(Build.named(str(renamed)), base)

    assert warnings(base.distribution.version) == []
    assert "was not built on" in warnings("rackspan-kafka_2.13-4.3.1-4")[0]


@pytest.mark.parametrize(
    ("arguments", "named"),
    [
        (["--distribution", "acmee"], "acmee"),
        (["--distribution", "stock", "--against", "acmee"], "acmee"),
        (["--distribution", "stock", "--skip-tests"], "a verdict needs its tests"),
        (["--distribution", "stock"], "compared with itself"),
    ],
)
def test_bad_input_gets_one_error_and_no_report(home, tmp_path, arguments, named):
    done = rackspan("run", *arguments, "--out", str(tmp_path / "report"), home=home)
    assert done.returncode in (Exit.USAGE, Exit.ENVIRONMENT) and named in done.stderr, done.stderr
    assert not (tmp_path / "report").exists()
