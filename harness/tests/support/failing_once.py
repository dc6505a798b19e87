"""Ways for a test to fail on its first attempt only, shared by the retry tests of pytest and of ducktape."""

import subprocess
from collections.abc import Callable
from pathlib import Path

from harness.common.errors import RackspanError, environment_error
from harness.common.wait import wait_for


def on_first_attempt(marker: Path, failure: Callable[[], object]) -> None:
    """Calls `failure` unless the marker file shows that an earlier attempt has done so."""
    if not marker.exists():
        marker.touch()
        failure()


def time_out() -> None:
    """A condition does not come true."""
    wait_for("a leader", lambda: False, 0)


def lose_record() -> None:
    """A safety assertion fails."""
    raise AssertionError("record 7 is lost")


def fail_command() -> None:
    """The harness reports an error that is not a time-out."""
    raise RackspanError("broker a1 ended", observed="exit code 1", do="read its log")


def _raise(error: BaseException) -> None:
    raise error


def _then_time_out(failure: Callable[[], object]) -> None:
    try:
        failure()
    finally:
        time_out()


def _fail_to_connect() -> None:
    try:
        raise ConnectionRefusedError
    finally:
        fail_command()


def _hide_lost_record() -> None:
    try:
        lose_record()
    except AssertionError:
        raise TimeoutError from None


# Retried if they happen in the set-up. In the body of a test, every failure is final.
RETRIED: dict[str, Callable[[], object]] = {
    "harness_error": fail_command,
    "wait": time_out,
    "refused_connection_in_wait": lambda: wait_for("a port", _fail_to_connect, 0),
    "slow_program": lambda: _raise(subprocess.TimeoutExpired("java", 1)),
    "environment": lambda: _raise(environment_error("no free port", observed="all in use", do="stop a cluster")),
    "two_time_outs": lambda: _then_time_out(time_out),
}
FINAL: dict[str, Callable[[], object]] = {
    "assertion": lose_record,
    "unknown_error": lambda: _raise(KeyError("offset")),
    "assertion_in_wait": lambda: wait_for("all records", lose_record, 0),
    "assertion_then_time_out": lambda: _then_time_out(lose_record),
    "unknown_error_then_time_out": lambda: _then_time_out(lambda: _raise(KeyError("offset"))),
    "hidden_assertion": _hide_lost_record,
    "group": lambda: _raise(ExceptionGroup("two", [TimeoutError(), AssertionError("record 7 is lost")])),
}
