"""Records that never arrive fail a test for good."""

import pytest

from harness.common.retry_policy import is_retryable
from harness.common.wait import Pending
from system_tests.lib import expect


def test_missing_records_are_not_a_time_out_that_is_retried() -> None:
    with pytest.raises(AssertionError, match="3 missing") as failure:
        expect.arrives("all lines", lambda: Pending("3 missing"), 0)
    assert not is_retryable(failure.value)
