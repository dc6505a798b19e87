"""A patch is blamed only for a failure that repeats, and that the base does not have."""

import contextlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

import pytest

from harness.common.progress import Progress
from harness.judge.kafka_tests import trial
from harness.judge.kafka_tests.junit import FAILED, PASSED, SKIPPED, ClassResult
from harness.judge.kafka_tests.overlay import open_overlay
from harness.judge.kafka_tests.session import NO_TIME, SuiteResult, open_session
from harness.tests.judge.kafka_tests.custom_builds import custom_build

CLASS = "org.apache.kafka.server.BrokerFeaturesTest"
TEST, LISTED = "testSome(int)[2]", "testDefaultFinalizedFeatures()"
RESULTS = {
    "pass": ClassResult({TEST: PASSED}),
    "fail": ClassResult({TEST: FAILED}, messages={TEST: "wrong"}),
    "listed": ClassResult({LISTED: FAILED}, messages={LISTED: "wrong"}),
    "skip": ClassResult({TEST: SKIPPED}),
    "none": ClassResult(),
    "hang": ClassResult(failure="timed out after 9 s"),
}
Play = Callable[..., SuiteResult]


@dataclass
class ScriptedJvm:
    result: ClassResult

    def outcomes(self, seconds: float) -> dict[str, ClassResult]:
        return {CLASS: self.result}

    def stacks(self) -> dict[str, list[tuple[str, str]]]:
        return {}

    def end(self) -> None:
        """Nothing runs."""

    def printed(self) -> str:
        return ""


@pytest.fixture
def play(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Play:
    """Runs a trial whose JVMs must start in the order of a script, such as "custom:fail base:pass"."""

    def run(script: str, seconds: float | None = None, kind: str = "rackspan") -> SuiteResult:
        steps = [step.split(":") for step in script.split()]
        custom = custom_build(tmp_path, [], kind=kind)

        def start(path: Sequence[Path], *_: object, **options: object) -> ScriptedJvm:
            side, result = steps.pop(0)
            assert (side == "custom") == any(jar.is_relative_to(custom.home) for jar in path)
            return ScriptedJvm(RESULTS[result])

        monkeypatch.setattr(trial, "JvmRun", start)
        with open_session(tmp_path / "log", Progress(), seconds) as session, open_overlay(custom, session) as overlay:
            monkeypatch.setattr(overlay, "refresh", lambda names: None)
            trial.Trial(overlay, CLASS.replace(".", "/"), "kafka-server").run()
        assert not steps
        return session.result

    return run


def test_a_failure_that_repeats_is_blamed(play: Play) -> None:
    assert play("custom:fail base:pass custom:fail base:pass custom:fail").failed == {f"{CLASS}.{TEST}": "wrong"}


def test_a_class_that_hangs_twice_is_blamed(play: Play) -> None:
    assert play("custom:hang base:pass custom:hang").failed == {CLASS: "timed out after 9 s"}


@pytest.mark.parametrize(
    ("script", "reason"),
    [
        ("custom:listed", "is known to differ"),
        ("custom:fail base:fail", "without the patches too"),
        ("custom:fail base:pass custom:pass", "passed when it was repeated"),
        ("custom:fail base:pass custom:fail base:fail", "without the patches too"),
        ("custom:fail base:pass custom:fail base:pass custom:pass", "passed when it was repeated"),
        ("custom:hang base:hang", "without the patches either"),
        ("custom:skip", "all its tests are skipped"),
        ("custom:none", "no test ran"),
    ],
)
def test_other_results_are_named_but_not_blamed(play: Play, script: str, reason: str) -> None:
    result = play(script)

    assert result.ok and len(result.lines()) == 1 and reason in result.lines()[0]


def test_the_known_differences_do_not_apply_on_stock(play: Play) -> None:
    assert not play("custom:listed base:pass custom:listed base:pass custom:listed", kind="stock").ok


@pytest.mark.parametrize(
    ("script", "seconds"), [("", 0), ("custom:hang", 300), ("custom:fail base:pass custom:hang", 300)]
)
def test_the_budget_never_causes_a_failure(play: Play, script: str, seconds: float) -> None:
    result = play(script, seconds)

    assert result.ok and result.left_out[CLASS].startswith(NO_TIME)
    assert ("wrong" in result.left_out[CLASS]) == ("fail" in script)


@pytest.mark.parametrize(
    ("script", "seconds", "states"),
    [
        ("custom:pass", None, ["passed"]),
        ("custom:fail base:fail", None, ["skipped"]),
        ("custom:fail base:pass custom:fail base:pass custom:fail", None, ["failed"]),
        ("custom:hang base:pass custom:hang", None, ["failed"]),
        ("custom:fail base:pass custom:hang", 300, ["unknown", "skipped"]),
    ],
)
def test_the_cases_for_junit_xml(play: Play, script: str, seconds: float | None, states: list[str]) -> None:
    assert [case.state for case in play(script, seconds).cases()] == states


@pytest.mark.parametrize(("script", "ticks"), [("custom:pass", 1), ("custom:none", 0), ("custom:fail base:fail", 0)])
def test_only_a_run_that_passed_has_a_tick(
    play: Play, monkeypatch: pytest.MonkeyPatch, script: str, ticks: int
) -> None:
    ended = []

    @contextlib.contextmanager
    def step(_: Progress, label: str) -> Iterator[None]:
        yield
        ended.append(label)

    monkeypatch.setattr(Progress, "step", step)
    play(script)

    assert len(ended) == ticks
