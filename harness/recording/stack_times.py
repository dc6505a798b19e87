"""The rows of the table `profiles`: microseconds by stack, from samples, waits and the CPU time of threads. Pure."""

import re
from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Any

from harness.recording.jvm_profile import ThreadTime

Row = dict[str, Any]
_SAMPLE = "jdk.ExecutionSample"
_KINDS = {
    "jdk.JavaMonitorEnter": "lock",
    "jdk.FileForce": "flush",
    "jdk.FileRead": "file",
    "jdk.FileWrite": "file",
    "jdk.ThreadSleep": "sleep",
}
_LOCK = re.compile(r"\.locks\.(Reentrant\w*Lock|StampedLock)")
# A thread that sleeps or waits anywhere else has nothing to do.
_AT_WORK = re.compile(
    r"\bKafkaApis\.|\.processPartitionData\b|\bUnifiedLog\.|\bDelayedOperation\.|\bkafka\.network\.Processor\."
    r"|\bCoordinatorRuntime\$Coordinator\w+Event\."
)
# The profilers' own threads, and the compilers, which they make compile again.
_OF_PROFILER = re.compile(r"JFR |Attach Listener|Async-profiler|C[12] Compiler|Sweeper thread")
_NATIVE = "[native]"


def stack_times(events: Iterable[Row], names: Mapping[str, str], threads: Mapping[int, ThreadTime]) -> list[Row]:
    """The kind, stack, events and µs of one node in one window. `names` are Java's names of the threads by their ids.

    The interval between samples depends on the kernel's timers. So the CPU time that the kernel measured for a pool of
    threads is shared among its samples.
    """
    pools = {tid: _pool(names.get(str(tid), time.name)) for tid, time in threads.items()}
    counts: Counter[tuple[str, str]] = Counter()
    times: dict[tuple[str, str], float] = {}
    samples: dict[str, Counter[str]] = {}
    for event in events:
        pool = pools.get(event["thread"]) or _pool(names.get(str(event["thread"]), "unnamed"))
        if event["type"] == _SAMPLE:
            samples.setdefault(pool, Counter())[event["stack"]] += event["events"]
        elif (kind := _kind(event)) and not _OF_PROFILER.match(pool):
            key = (kind, f"{pool};{event['stack']}")
            counts[key] += event["events"]
            times[key] = times.get(key, 0) + event["ns"] / 1000
    rows = [_row(kind, stack, counts[kind, stack], us) for (kind, stack), us in times.items()]
    for pool in sorted(name for name in set(pools.values()) if not _OF_PROFILER.match(name)):
        rows += _cpu(pool, sum(threads[tid].us for tid in pools if pools[tid] == pool), samples.get(pool, Counter()))
    return [row for row in rows if row["us"] > 0]


def _cpu(pool: str, us: float, samples: Counter[str]) -> list[Row]:
    counted = samples or Counter({"": 1})
    total = counted.total()
    return [_row("cpu", f"{pool};{stack or _NATIVE}", count, us * count / total) for stack, count in counted.items()]


def _kind(event: Row) -> str:
    """The kind of a wait; empty for the idle time of a thread."""
    if event["type"] == "jdk.ThreadPark":
        kind = "lock" if _LOCK.search(event["parked_on"]) else "wait" if event["parked_on"] else "sleep"
    else:
        kind = _KINDS.get(event["type"], "wait")
    return "" if kind in ("sleep", "wait") and not _AT_WORK.search(event["stack"]) else kind


def _pool(thread: str) -> str:
    """The name of a thread without its numbers and its listener."""
    return re.sub(r"-ListenerName.*|[-#_ ]\d+|;", "", thread)


def _row(kind: str, stack: str, events: int, us: float) -> Row:
    return {"kind": kind, "stack": stack, "events": events, "us": us}
