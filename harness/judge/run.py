"""Runs all checks and benchmarks of a build, and records them in run folders. The analysis gives the verdict."""

import time
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

from confluent_kafka import KafkaException

from harness.benchmark.run import run_bench
from harness.benchmark.workload import Workload
from harness.common.errors import RackspanError
from harness.common.junit_report import Case
from harness.common.progress import Progress
from harness.judge import applicable_tests, microbenchmarks
from harness.judge.check import Build, Result
from harness.judge.checked_load import check_load
from harness.judge.coverage.recording import FAULTS, TESTS, recording
from harness.run_folder.run_folder import RunFolder

_LOAD, _JMH = "Load with faults", "JMH benchmarks in the patches"


def judge(
    build: Build,
    base: Build,
    benchmarks: Sequence[Workload],
    further: Sequence[Workload],
    runs: Path,
    results: Path,
    progress: Progress,
) -> tuple[list[Path], dict[str, list[Case]]]:
    """Returns the run folders, with that of the checks first, and the tests of each check. Logs go to `results`.

    The `further` benchmarks run only if they reach changed code that the others do not.
    """
    suites: dict[str, list[Case]] = {}
    tests: dict[str, Callable[[], Result]] = {
        "Tests in the patches": partial(applicable_tests.of_patches, build, results / "patch-tests", progress),
        "Kafka's tests of the changed classes": partial(applicable_tests.of_kafka, build, results / "kafka", progress),
        "System tests": partial(applicable_tests.of_system, build, base, results, progress),
    }
    campaign = {"id": f"judge-{time.time_ns()}"}
    spec = {
        "campaign": campaign,
        "build": {"label": build.label, "version": build.distribution.version},
        "base": {"label": base.label, "version": base.distribution.version},
        "benchmarks": [each.name for each in benchmarks],
        "warnings": warnings(build, base),
        "checks": [],
    }
    versions = build.distribution.versions("build") | base.distribution.versions("base")
    with RunFolder.create(
        runs, "checks", kind="checks", spec=spec, versions=versions, patches=build.distribution.patches
    ) as run:

        def record(name: str, result: Result) -> Result:
            progress.note(f"{name}: {result.state}: {result.summary}")
            suites[name] = result.cases(name)
            check = {"name": name, "state": result.state, "summary": result.summary, "details": result.details}
            checks = [*run.manifest["spec"]["checks"], check]
            run.update(spec=run.manifest["spec"] | {"checks": checks})
            return result

        def failed_load(workload: Workload, error: RackspanError | KafkaException) -> None:
            record(f"Load {workload.name}", _unknown(error))

        folders = [run.path]
        with recording(build.distribution, results / "coverage.log") as coverage:
            with coverage.of(FAULTS):
                load = check_load(build, base, runs, results / "load", progress)
            if record(_LOAD, load).state == "failed":
                # They would wait for their timeouts, and the speed of an unsafe broker means nothing.
                record("Tests and benchmarks", Result("skipped", "not run, because the load with faults failed"))
                return folders, suites
            with coverage.of(TESTS):
                for name, test in tests.items():
                    try:
                        record(name, test())
                    except RackspanError as e:
                        record(name, _unknown(e))
            benchmarks = coverage.choose_benchmarks(benchmarks, further, progress, failed_load)
            if microbenchmarks.has_microbenchmarks(build):
                covered = partial(coverage.of_benchmark, microbenchmarks.NAME)
                try:
                    check, timed = microbenchmarks.run_microbenchmarks(build, base, results, progress, covered)
                except RackspanError as e:
                    check, timed = _unknown(e), []
                record(_JMH, check)
                run.update(spec=run.manifest["spec"] | {"microbenchmarks": timed})
            found = {"patches": coverage.rows(), "benchmarks": [each.name for each in benchmarks]}
            run.update(spec=run.manifest["spec"] | found)
        for workload in benchmarks:
            try:
                folders.append(run_bench(runs, workload, campaign=campaign, progress=progress))
            except (RackspanError, KafkaException) as e:
                record(f"Benchmark {workload.name}", _unknown(e))
    return folders, suites


def _unknown(error: RackspanError | KafkaException) -> Result:
    if isinstance(error, RackspanError):
        return Result("unknown", error.what, [error.observed, error.do])
    return Result("unknown", "a request to the cluster failed", [str(error)])


def warnings(build: Build, base: Build) -> list[str]:
    """A warning if a custom build is compared with another release or kind than it was built on."""
    ours, theirs = build.distribution, base.distribution
    if ours.custom_name and not theirs.custom_name and not ours.version.startswith(f"{theirs.version}-"):
        return [f"{ours.version} was not built on {theirs.version}, so they differ in more than its patches."]
    return []
