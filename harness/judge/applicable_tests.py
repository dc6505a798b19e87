"""The tests that apply to a build: those in its patches, Kafka's for the changed classes, and system tests."""

from collections.abc import Sequence
from functools import partial
from pathlib import Path

from harness.common.junit_report import State
from harness.common.paths import project_root
from harness.common.progress import Progress
from harness.ducktape_support.session import SessionResult, failures, run_suite
from harness.judge.check import Build, Result
from harness.judge.kafka_tests.patch_tests import run_patch_tests
from harness.judge.kafka_tests.related_tests import run_related_tests
from harness.judge.kafka_tests.session import NO_TIME, SuiteResult

# These limits keep a run without further loads within 15 minutes. Classes that they leave out are named.
_PATCH_TESTS_SECONDS, _KAFKA_TESTS_SECONDS = 100, 60
_SUITES = {"stock": ["any_broker.yml"], "rackspan": ["any_broker.yml", "rack_guarantee.yml"]}
_NAMED_IN_SUMMARY = 3
_NO_PATCHES = Result("skipped", "its patches are not known, because it is no custom build of this installation")


def of_patches(build: Build, folder: Path, progress: Progress) -> Result:
    """Runs the tests that the user's patches add or change. Raises RackspanError."""
    if not build.distribution.custom_name:
        return _NO_PATCHES
    found = run_patch_tests(build.distribution, folder, progress, _PATCH_TESTS_SECONDS)
    return Result("skipped", "the patches have no tests") if found is None else result_of(found, if_late="unknown")


def of_kafka(build: Build, folder: Path, progress: Progress) -> Result:
    """Runs Kafka's unit tests of the classes that the user's patches change. Raises RackspanError."""
    if not build.distribution.custom_name:
        return _NO_PATCHES
    return result_of(run_related_tests(build.distribution, folder, progress, _KAFKA_TESTS_SECONDS))


def result_of(found: SuiteResult, if_late: State = "skipped") -> Result:
    """A suite in which no test passed has not passed either. `if_late` is its state if the time limit is the cause."""
    result = partial(Result, details=[*found.lines(), f"log: {found.log}"], tests=found.cases())
    if not found.ok:
        return result("failed", f"{found.summary()} ({_first([*found.errors, *found.failed])})")
    if found.passed:
        return result("passed", found.summary())
    if any(reason.startswith(NO_TIME) for reason in found.left_out.values()):
        return result(if_late, "no test finished within the time limit")
    return result("skipped", "no test applies")


def of_system(build: Build, base: Build, folder: Path, progress: Progress) -> Result:
    """Runs system tests on real clusters. A failure is blamed on the build only if the base passes that test."""

    def run(on: Build, tests: Sequence[str], results: Path) -> SessionResult:
        return run_suite(tests, results, {"distribution": on.home}, progress, attempts=2)

    suites = [str(project_root() / "system_tests" / "suites" / name) for name in _SUITES[build.distribution.kind]]
    session = run(build, suites, folder / "system")
    result = partial(Result, details=[*failures(session.outcomes), *session.not_run], tests=session.cases())
    failed = session.failed
    passed = sum(outcome.status in ("PASS", "FLAKY") for outcome in session.outcomes)
    if not failed and session.code:
        return result("unknown", f"{passed} passed, and then ducktape ended early")
    if not failed:
        return result("passed" if passed else "unknown", f"{passed} passed")
    summary = f"{passed} passed, {len(failed)} failed ({_first([outcome.test for outcome in failed])})"
    if base.distribution.kind == build.distribution.kind:
        on_base = run(base, [outcome.symbol for outcome in failed], folder / "system-on-base")
        if len(on_base.failed) == len(failed):
            return result("unknown", f"{summary}, but also on {base.label}")
    return result("failed", summary)


def _first(names: Sequence[str]) -> str:
    return ", ".join([*names[:_NAMED_IN_SUMMARY], *(["and others"] if names[_NAMED_IN_SUMMARY:] else [])])
