"""The benchmark of crash recovery: the start of its clock and its verdict."""

from __future__ import annotations

from datetime import datetime

import pytest

from harness.experiments.crash_recovery import OURS, STOCK, Recovery, logs_loaded_at, main, summary

LOG = """[2026-01-05 10:00:01,250] INFO Loaded 0 logs in 12ms (kafka.log.LogManager)
[2026-01-05 10:03:00,000] INFO Completed load of Log(dir=topic-0-1) (2000/2000 completed) (kafka.log.LogManager)
[2026-01-05 10:03:02,500] INFO Loaded 2000 logs in 9000ms (unclean log dirs = ArrayBuffer(data)) (kafka.log.LogManager)
"""


def test_the_clock_starts_at_the_last_log_recovery() -> None:
    assert logs_loaded_at(LOG) == datetime(2026, 1, 5, 10, 3, 2, 500000).astimezone().timestamp()
    assert logs_loaded_at(LOG.splitlines()[1]) is None


def test_a_slow_or_lossy_recovery_misses_the_goal() -> None:
    table = summary(
        [
            Recovery(OURS, 0, 15.0, 17.0, 0, 0.5),
            Recovery(OURS, 1, 15.1, 17.0, 0, 0.5),
            Recovery(OURS, 2, 3.0, 4.0, 1, 0.5),
            Recovery(STOCK, 0, 20.0, 21.0, 0, 1.0),
        ]
    )
    assert [line.split("|")[-2].strip() for line in table.splitlines()[2:]] == ["met", "missed", "missed", ""]


def test_zero_rounds_are_rejected(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit, match="2"):
        main(["--rounds", "0"])
    assert "must be at least 1" in capsys.readouterr().err
