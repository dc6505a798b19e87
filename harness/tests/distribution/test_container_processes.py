"""The processes of a container: probes leave none behind, and the first process reaps orphans and passes signals."""

import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from harness.common.wait import Pending, wait_for
from harness.tests.support.entry_point import SOURCE
from harness.tests.support.limits import STUCK

_NAMESPACE = ("unshare", "--map-root-user", "--pid", "--fork", "--kill-child")
# Like a JVM, it reaps nothing, and it handles no signal that was ignored when it started.
_SERVER = """
import os, select, signal, sys
for number in map(int, sys.argv[1:]):
    if signal.getsignal(number) != signal.SIG_IGN:
        signal.signal(number, lambda received, _: os.write(1, b"%d\\n" % received))
os.write(1, b"started\\n")
while not select.select([0], [], [], 0.05)[0]:  # Python delays the handler of a signal that just precedes a read.
    pass
sys.exit(int(input()))
"""
_SIGNALS = (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGUSR1, signal.SIGUSR2, signal.SIGTERM)


def _children(pid: int) -> list[int]:
    return [int(child) for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


def _default_signals() -> None:
    for number in _SIGNALS:
        signal.signal(number, signal.SIG_DFL)


@contextmanager
def _container(output: Path) -> Iterator[tuple[subprocess.Popen[bytes], int]]:
    """Runs the server through the entry point in a process namespace. Also gives the id of the first process."""
    if subprocess.run([*_NAMESPACE, "true"], capture_output=True).returncode:
        pytest.skip("this user cannot create a process namespace")
    command = [*_NAMESPACE, str(SOURCE / "entrypoint.sh"), sys.executable, "-c", _SERVER, *map(str, _SIGNALS)]
    with (
        output.open("wb") as out,
        subprocess.Popen(command, stdin=subprocess.PIPE, stdout=out, preexec_fn=_default_signals) as outer,
    ):
        try:
            _wait_printed(output, "started")
            yield outer, _children(outer.pid)[0]
        finally:
            outer.kill()


def _wait_printed(output: Path, last: str) -> None:
    wait_for(last, lambda: output.read_text().split()[-1:] == [last] or Pending(output.read_text()), STUCK, every=0.02)


def _wait_received(output: Path, start: int, number: signal.Signals) -> None:
    wait_for(number.name, lambda: str(number) in output.read_text()[start:].split(), STUCK, every=0.002)


def test_no_script_of_a_container_uses_process_substitution() -> None:
    """Bash does not wait for such a subshell, so now and then it outlives its parent."""
    scripts = [*SOURCE.glob("*sh"), *(SOURCE.parent / "config").rglob("*sh"), *(SOURCE.parent / "bin").glob("*sh")]
    assert len(scripts) > 5
    assert [script.name for script in scripts if re.search(r"\s[<>]\(", script.read_text())] == []


def test_orphans_are_reaped(tmp_path: Path) -> None:
    with _container(tmp_path / "output") as (_, first):
        before = _children(first)
        enter = ["nsenter", f"--target={first}", "--user", "--preserve-credentials", "--pid"]
        subprocess.run([*enter, "sh", "-c", "sleep 600 & sleep 600 &"], check=True)
        orphans = set(_children(first)) - set(before)
        assert len(orphans) == 2
        for orphan in orphans:
            os.kill(orphan, signal.SIGKILL)
        wait_for("no zombie", lambda: _children(first) == before or Pending(str(_children(first))), 10, every=0.02)


@pytest.mark.parametrize("code", [0, 1, 143])
def test_signals_and_input_reach_the_server_and_its_exit_code_is_kept(tmp_path: Path, code: int) -> None:
    with _container(tmp_path / "output") as (outer, first):
        for number in _SIGNALS:
            os.kill(first, number)
            _wait_printed(tmp_path / "output", str(number))
        outer.communicate(b"%d\n" % code, timeout=STUCK)
        assert outer.returncode == code


def test_a_burst_of_signals_does_not_end_the_container_before_the_server(tmp_path: Path) -> None:
    """The end of the first process kills all others, so a broker would lose its clean shutdown."""
    with _container(tmp_path / "output") as (outer, first):
        for _ in range(2000):
            os.kill(first, signal.SIGTERM)
            os.kill(first, signal.SIGHUP)
            time.sleep(0.0001)  # spreads the signals over the states of the first process
        os.kill(first, signal.SIGUSR1)
        _wait_received(tmp_path / "output", 0, signal.SIGUSR1)
        outer.communicate(b"7\n", timeout=STUCK)
        assert outer.returncode == 7


def test_no_signal_is_lost_behind_others(tmp_path: Path) -> None:
    output = tmp_path / "output"
    with _container(output) as (_outer, first):
        for last in (signal.SIGUSR1, signal.SIGQUIT, signal.SIGTERM) * 100:
            before = output.stat().st_size
            for _ in range(2):
                os.kill(first, signal.SIGUSR2)
                os.kill(first, signal.SIGHUP)
                time.sleep(0.0001)
            os.kill(first, last)
            _wait_received(output, before, last)


def test_a_killed_server_ends_the_container(tmp_path: Path) -> None:
    with _container(tmp_path / "output") as (outer, first):
        [server] = _children(first)
        os.kill(server, signal.SIGKILL)
        assert outer.wait(STUCK) == 128 + signal.SIGKILL
