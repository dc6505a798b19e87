"""Applies a load until the brokers are steady under it, and notes whether they were."""

import math
import time
from collections.abc import Sequence
from typing import Any

from harness.benchmark.scorecard.loads import Load
from harness.benchmark.scorecard.side import Side
from harness.benchmark.search import Settings
from harness.common.progress import Progress
from harness.run_folder.run_folder import RunFolder

_WINDOW_S, _WINDOWS = 4.0, 2
# The JIT compilers' share of the brokers' other CPU time, and the factor between the rates of two windows.
_QUIET_SHARE, _STEADY_FACTOR = 0.05, 1.15


def is_steady(windows: Sequence[dict[str, Any]]) -> bool:
    """True if the last two windows had quiet compilers and about the same rate."""
    last = windows[-_WINDOWS:]
    rates = [window.get("acked_per_s", 0) for window in last]
    return (
        len(last) == _WINDOWS
        and all(window["jit_cpu_s"] < _QUIET_SHARE * window["brokers_cpu_s"] for window in last)
        and max(rates) <= _STEADY_FACTOR * min(rates)
    )


def warm_until_steady(
    run: RunFolder, progress: Progress, side: Side, load: Load, settings: Settings, limit_s: float
) -> None:
    """Applies the load for at most `limit_s`. Raises RackspanError."""
    if not limit_s:
        return
    windows: list[dict[str, Any]] = []
    with (
        progress.step(f"{load.name} at {load.rtt_ms} ms: {side.cluster.name} warmed up") as update,
        side.under(load, settings, recorded=False) as loaded,
        loaded.sending(),
    ):
        began, most = time.monotonic(), math.ceil(limit_s / _WINDOW_S)
        while not windows or (not is_steady(windows) and len(windows) < most and time.monotonic() - began < limit_s):
            windows.append(used := loaded.usage(limit_s / most))
            update(f"{used['jit_cpu_s']:.2f} s of compilation beside {used['brokers_cpu_s']:.2f} s of work")
        took = time.monotonic() - began
    note = {"load": load.name, "side": side.name, "rtt_ms": load.rtt_ms, "seconds": took, "steady": is_steady(windows)}
    run.event("note", "warm-up", "point", note | {name: used[name] for name in ("jit_cpu_s", "brokers_cpu_s")})
