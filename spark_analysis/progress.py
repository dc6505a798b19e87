"""Progress as lines on stderr, each with the time since the first."""

import sys
import time
from collections.abc import Callable


def timed() -> Callable[[str], None]:
    """A function that prints a line with the seconds since now."""
    started = time.monotonic()

    def report(text: str) -> None:
        # One write, so that the lines of two threads do not mix.
        print(f"[{time.monotonic() - started:5.1f} s] {text}\n", end="", file=sys.stderr, flush=True)

    return report
