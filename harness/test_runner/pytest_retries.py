"""A pytest plugin that lets pytest-rerunfailures retry a test only if every error of the attempt is retryable."""

from collections.abc import Generator
from functools import partial

import pytest

from harness.common.retry_policy import is_retryable
from harness.ducktape_support.set_up import raised_in_set_up

# For each failure of the current attempt, in any phase: whether it is retryable.
_FAILURES = pytest.StashKey[list[bool]]()


def pytest_itemcollected(item: pytest.Item) -> None:
    """Adds the condition for a retry, which takes precedence over a `flaky` mark of the test."""
    reruns = item.config.getoption("reruns") or 0
    item.add_marker(pytest.mark.flaky(reruns=reruns, condition=partial(_may_retry, item)), append=False)


# The innermost wrapper, so that a failure is recorded before pytest-rerunfailures evaluates the condition.
@pytest.hookimpl(wrapper=True, trylast=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Records whether the failure of a phase is retryable."""
    report = yield
    in_set_up = call.when == "setup"
    if in_set_up:
        item.stash[_FAILURES] = []
    if report.failed:
        error = call.excinfo.value if call.excinfo else None
        retryable = error is not None and is_retryable(error, in_set_up=in_set_up or raised_in_set_up(error))
        item.stash[_FAILURES].append(retryable)
    return report


def _may_retry(item: pytest.Item) -> bool:
    failures = item.stash.get(_FAILURES, [])
    return bool(failures) and all(failures)
