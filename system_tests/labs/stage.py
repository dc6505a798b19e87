"""What the programs of the lab stages share: prerequisites, signals, errors, exit codes and results."""

import signal
import subprocess
import sys
from collections.abc import Callable, Sequence
from pathlib import Path

from junitparser import Failure, Skipped, TestCase

from harness.cli.interrupt_notice import announce_end
from harness.cli.output import ConsoleProgress
from harness.cli.system_packages import BUILD, LAB, install
from harness.common.errors import Exit, RackspanError
from harness.common.paths import project_root
from harness.common.process_tree import end_on_signals, end_with_parent
from harness.common.progress import Progress
from harness.test_runner.test_counts import write_cases
from system_tests.labs.sandbox import obstacle

SLOW = 1800  # seconds for a start or a rolling restart on a busy machine


class LabUnavailable(Exception):
    """This machine cannot run the lab, so its stage is skipped."""


def expect(holds: object, what: str, observed: object) -> None:
    """Raises RackspanError unless the first argument is true."""
    if not holds:
        raise RackspanError(f"expected {what}", observed=str(observed), do="read the logs of the nodes in the results")


def run_child(command: Sequence[str], what: str, do: str) -> None:
    """Runs a part of a stage in a process that ends with this one. Raises RackspanError with its exit code."""
    if code := subprocess.call(command, cwd=project_root(), preexec_fn=lambda: end_with_parent(signal.SIGKILL)):
        known = Exit(code) if code in tuple(Exit) else Exit.FAILED
        raise RackspanError(f"{what} failed", observed=f"exit code {code}", do=do, code=known)


def run_stage(work: Callable[[Progress], None], results: Path | None = None) -> int:
    """Runs `work` and returns the exit code. `results` receives the outcome as one JUnit test case."""
    progress = ConsoleProgress()
    case, code = TestCase("all phases"), Exit.OK
    try:
        if reason := obstacle():
            raise LabUnavailable(reason)
        end_on_signals(announce_end)
        install((*BUILD, LAB), progress)
        work(progress)
    except LabUnavailable as e:
        progress.note(f"skipped: {e}")
        case.result = [Skipped(str(e))]
    except RackspanError as e:
        print(e, file=sys.stderr)
        case.result, code = [Failure(e.what)], e.code
    except KeyboardInterrupt:
        return 130
    if results:
        write_cases(results, results.name, [case])
    return code
