"""The notice that a command prints when it is interrupted."""

import os
import threading

work_begun = threading.Event()
_end_announced = threading.Event()


def announce_end() -> None:
    """Reports an interrupt at once if any step has begun, because cleaning up after it takes time."""
    if work_begun.is_set() and not _end_announced.is_set():
        _end_announced.set()
        # a signal handler may interrupt any lock of the console
        os.write(2, b"\ninterrupted: stopping and cleaning up; this can take a minute\n")
