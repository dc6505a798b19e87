"""The notice that a command prints when it is interrupted."""

# mypy: allow-untyped-defs, allow-untyped-calls

import subprocess
import sys

import pytest

from harness.common.paths import project_root

PROGRAM = """
import signal
from harness.cli.interrupt_notice import announce_end
from harness.cli.output import ConsoleProgress
from harness.common.process_tree import end_on_signals

def interrupt():
    try:
        signal.raise_signal(signal.SIGTERM)
    except KeyboardInterrupt:
        pass

end_on_signals(announce_end)
progress = ConsoleProgress()
"""


@pytest.mark.parametrize(
    ("steps", "notices"),
    [
        ("interrupt()", 0),
        ("with progress.step('first'): interrupt()", 1),
        ("with progress.step('first'): pass\ninterrupt()", 1),
        ("with progress.step('first'): interrupt()\nwith progress.step('clean-up'): interrupt()", 1),
    ],
    ids=["before any step", "in a step", "between steps", "twice"],
)
def test_the_notice_is_printed_once_if_work_has_begun(steps, notices):
    done = subprocess.run([sys.executable, "-c", PROGRAM + steps], cwd=project_root(), capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    assert done.stderr.count("\ninterrupted: ") == notices
