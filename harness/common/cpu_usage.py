"""The load of this machine's processors between two moments."""

import ctypes
import os
import time
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import psutil

_PER_SECOND = os.sysconf("SC_CLK_TCK")
_LIBC = ctypes.CDLL(None)


@dataclass(frozen=True)
class CpuTicks:
    """Clock ticks of all processors since a fixed moment; `own`: those of single processes by pid, where known.

    Busy is all time that was not idle. A tickless kernel measures idle time, but samples user and system time at its
    ticks, with which evenly spaced records can stay in step.
    """

    busy: float
    stolen: float
    all: float
    own: Mapping[int, float] | None = None

    @classmethod
    def now(cls, pids: Iterable[int] | None = None) -> CpuTicks:
        """Reads the kernel's counters; `pids` are processes of this machine."""
        own = None if pids is None else {pid: ticks for pid in pids if (ticks := _of_process(pid)) is not None}
        times = psutil.cpu_times()
        elapsed = time.monotonic() * psutil.cpu_count()
        return cls(
            (elapsed - times.idle - times.iowait) * _PER_SECOND, times.steal * _PER_SECOND, elapsed * _PER_SECOND, own
        )

    def until(self, later: CpuTicks) -> dict[str, float]:
        """Shares of the time between two readings, 0 to 1: in use, taken away by the machine's host, and in use by the
        processes named, where these are known.

        Near 1 in use, the machine rather than Kafka decides the latency.
        """
        span = max(1, later.all - self.all)
        shares = {
            "cpu_busy": round(max(0, later.busy - self.busy) / span, 3),  # idle time is rounded to ticks
            "steal": round((later.stolen - self.stolen) / span, 3),
        }
        if self.own is None or later.own is None:
            return shares
        own = sum(max(0, ticks - self.own.get(pid, 0)) for pid, ticks in later.own.items())
        return {**shares, "cpu_own": min(1.0, round(own / span, 3))}  # read one after the other

    def seconds_of(self, pids: Iterable[int], later: CpuTicks) -> float | None:
        """Processor time of these processes between two readings, s; None where one of them was not read both times."""
        before, after = self.own or {}, later.own or {}
        wanted = list(pids)
        if any(pid not in before or pid not in after for pid in wanted):
            return None
        return round(sum(after[pid] - before[pid] for pid in wanted) / _PER_SECOND, 6)


def compiler_seconds(pids: Iterable[int]) -> dict[int, float]:
    """The CPU time so far of the JIT compiler threads of these JVMs, by thread id."""
    found = {}
    for thread in (thread for pid in pids for thread in Path(f"/proc/{pid}/task").glob("*")):
        with suppress(OSError):  # it has ended
            if b" CompilerThre" in (thread / "comm").read_bytes():
                found[int(thread.name)] = int((thread / "schedstat").read_bytes().split()[0]) / 1e9
    return found


def _of_process(pid: int) -> float | None:
    """Ticks of a process and all its threads; None if it has ended.

    They are read from its clock: /proc rounds to ticks of 10 ms, which is several percent of a short block.
    """
    clock = ctypes.c_int()
    if _LIBC.clock_getcpuclockid(pid, ctypes.byref(clock)) == 0:
        with suppress(OSError):
            return time.clock_gettime(clock.value) * _PER_SECOND
    return None
