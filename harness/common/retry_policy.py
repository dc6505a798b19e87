"""Decides whether a failed test may run again. Only set-up failures qualify; anything else is final.

A race that loses a record or leaves a partition offline may show up in one run out of many, so a retry would hide it.
"""

import subprocess
from collections.abc import Iterator

from harness.common.errors import RackspanError

TIMEOUTS: tuple[type[BaseException], ...] = (TimeoutError, subprocess.TimeoutExpired)


def is_retryable(
    error: BaseException, *, in_set_up: bool = False, timeouts: tuple[type[BaseException], ...] = TIMEOUTS
) -> bool:
    """True if the error is a set-up failure, and no other failure is chained to it.

    A set-up failure is a timeout, or an error of the harness or the operating system, while `in_set_up`. The explicit
    cause of such an error, like the refused connection behind a timeout, may be anything but an assertion. An error
    that was already propagating when this one was raised must be retryable itself.
    """
    if not in_set_up or any(_is_assertion(e) for e in _linked(error, set(), with_causes=True)):
        return False
    linked = list(_linked(error, set(), with_causes=False))
    causes = {id(e.__cause__) for e in linked}
    kinds = (*timeouts, RackspanError, OSError, BaseExceptionGroup)  # the members of a group are judged one by one
    return all(isinstance(e, kinds) for e in linked if e is error or id(e) not in causes)


def _is_assertion(error: BaseException) -> bool:
    # pytest.fail() and pytest.raises() raise an exception that is not an Exception, as does an interrupt.
    return isinstance(error, AssertionError) or not isinstance(error, Exception)


def _linked(error: BaseException | None, seen: set[int], *, with_causes: bool) -> Iterator[BaseException]:
    """The error and all errors reachable from it through contexts, members of groups and optionally causes."""
    if error is None or id(error) in seen:
        return
    seen.add(id(error))
    yield error
    members = error.exceptions if isinstance(error, BaseExceptionGroup) else ()
    for other in (error.__cause__ if with_causes else None, error.__context__, *members):
        yield from _linked(other, seen, with_causes=with_causes)
