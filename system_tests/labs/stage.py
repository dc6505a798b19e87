"""What the programs of the lab stages share: prerequisites, signals, errors and exit codes."""

from __future__ import annotations

import sys
from collections.abc import Callable

from harness.cli.output import ConsoleProgress, announce_end
from harness.cli.system_packages import BUILD, LAB, install
from harness.common.errors import Exit, RackspanError
from harness.common.process_tree import end_on_signals
from harness.common.progress import Progress
from harness.lab.sandbox import obstacle


def run_stage(work: Callable[[Progress], None]) -> int:
    """Runs `work` and returns the exit code. A machine that cannot run a lab skips it and says why."""
    progress = ConsoleProgress()
    if reason := obstacle():
        progress.note(f"skipped: {reason}")
        return Exit.OK
    end_on_signals(announce_end)
    try:
        install((*BUILD, LAB), progress)
        work(progress)
    except RackspanError as e:
        print(e, file=sys.stderr)
        return e.code
    except KeyboardInterrupt:
        return 130
    return Exit.OK
