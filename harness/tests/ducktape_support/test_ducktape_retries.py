"""ducktape retries a test after a set-up failure; every other failure is final."""

from pathlib import Path

from harness.common.errors import Exit
from harness.ducktape_support.session import run_suite

TESTS = """
from pathlib import Path

from ducktape.mark import matrix
from ducktape.tests.test import Test
from ducktape.utils.util import wait_until

from harness.ducktape_support.kafka_service import KafkaRacks
from harness.tests.support.failing_once import FINAL, RETRIED, fail_command, lose_record, on_first_attempt


def once(name, failure):
    on_first_attempt(Path(__file__).with_name(name), failure)


class ClusterThatFailsToStart:
    _clusters = None
    _bring_up = staticmethod(fail_command)


class Body(Test):
    @matrix(kind=["assertion", "wait", "harness_error", "assertion_then_time_out"])
    def test_final(self, kind):
        once(kind, (RETRIED | FINAL)[kind])

    def test_wait_until(self):
        once("wait_until", lambda: wait_until(lambda: False, 0))

    def test_cluster_start(self):
        once("start", lambda: KafkaRacks.start(ClusterThatFailsToStart()))

    def test_assertion_on_second_attempt(self):
        once("first", lambda: KafkaRacks.start(ClusterThatFailsToStart()))
        once("second", lose_record)


class SetUp(Test):
    def setup(self):
        once("set-up", fail_command)

    def test_set_up(self):
        pass


class TearDown(Test):
    def teardown(self):
        once("tear-down", lose_record)

    def test_assertion_in_tear_down(self):
        once("body", lambda: KafkaRacks.start(ClusterThatFailsToStart()))
"""


def test_only_set_up_failures_are_retried(suite_folder: Path, tmp_path: Path) -> None:
    (suite_folder / "retries_test.py").write_text(TESTS)
    session = run_suite([suite_folder], tmp_path, attempts=3)
    outcomes = {outcome.test.partition(".test_")[2]: outcome for outcome in session.outcomes}
    assert {name: outcome.status for name, outcome in outcomes.items()} == {
        "final.kind=assertion": "FAIL",
        "final.kind=harness_error": "FAIL",
        "final.kind=assertion_then_time_out": "FAIL",
        "assertion_on_second_attempt": "FAIL",
        "assertion_in_tear_down": "FAIL",
        "final.kind=wait": "FAIL",
        "wait_until": "FAIL",
        "cluster_start": "FLAKY",
        "set_up": "FLAKY",
    }
    assert outcomes["assertion_on_second_attempt"].why == "AssertionError('record 7 is lost')"
    assert session.code is Exit.FAILED
