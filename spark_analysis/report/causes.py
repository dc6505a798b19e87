"""The causes of a difference in words, from the comparison of two profiles."""

import re
from collections.abc import Iterator
from typing import Any

from spark_analysis.report import words
from spark_analysis.statistics.verdict_words import IMPROVED, REGRESSED

Row = dict[str, Any]
CPU, LOCK = "cpu", "lock"
KINDS = {
    CPU: "CPU time",
    LOCK: "waiting for a lock",
    "sleep": "sleeping",
    "wait": "waiting for another thread",
    "flush": "flushing",
    "file": "file I/O",
}
PHASES = {
    "queue_us": "queue",
    "local_us": "local",
    "remote_us": "remote",
    "throttle_us": "throttle",
    "response_queue_us": "response queue",
    "send_us": "send",
}
_NAMED = 3
# Many threads can wait for the one that holds a lock. What that one does is the cause, so their waits count less.
_WEIGHT_OF_LOCKS = 0.1


def method_name(method: str) -> str:
    """Such as LocalLog.append, or "native code (GC Thread)"."""
    if native := re.fullmatch(r"\[native] (.*)", method):
        return f"native code ({native[1]})"
    return ".".join(method.split(".")[-2:])


def signed(us: float) -> str:
    """Such as +1,230 or -4.5."""
    return f"{'+' if us >= 0 else '-'}{words.short(abs(us))}"


def causes(profile: Row, *, is_worse: bool, of_cpu: bool) -> list[str]:
    """The clear differences in that direction, such as "flushing in FileRecords.flush (+950 µs per record)"."""
    sign = 1 if is_worse else -1
    rows = [r for r in profile["methods"] if r["clear"] and sign * r["more"] > 0 and (r["kind"] == CPU or not of_cpu)]
    rows.sort(key=lambda row: -abs(row["more"]) * (_WEIGHT_OF_LOCKS if row["kind"] == LOCK else 1))
    return [
        f"{KINDS[row['kind']]} in {method_name(row['method'])} ({signed(row['more'])} µs per record)"
        for row in rows[:_NAMED]
    ]


def explanation(profile: Row, *, is_worse: bool, of_cpu: bool) -> str:
    """Sentences on the methods, and for anything but CPU time on the phase of produce requests that differs most."""
    first, *others = causes(profile, is_worse=is_worse, of_cpu=of_cpu) or [""]
    rest = f", followed by {' and '.join(others)}" if others else ""
    text = f"The first cause is {first}{rest}." if first else "No method differs clearly in the profile."
    produce = next((row for row in profile["phases"] if row["api"] == "PRODUCE"), None)
    if of_cpu or produce is None:
        return text
    more = {
        name: (produce[column][0] - produce[column][1]) * (1 if is_worse else -1) for column, name in PHASES.items()
    }
    phase = max(more, key=more.__getitem__)
    if sum(more.values()) <= 0:
        return text
    amount = f"{words.short(more[phase])} µs {'more' if is_worse else 'less'}"
    return f"{text} A record spends {amount} in the {phase} phase of its produce request."


def findings(data: Row) -> list[str]:
    """An explanation for each clear difference between a profiled mode and the baseline."""
    return [
        f"Why {measure} is {'worse' if verdict == REGRESSED else 'better'} with {profile['mode']}: "
        + _lowered(explanation(profile, is_worse=verdict == REGRESSED, of_cpu=measure == KINDS[CPU]))
        for profile in data.get("profiles", [])
        for measure, verdict in _verdicts(data, profile["role"])
        if verdict in (IMPROVED, REGRESSED)
    ]


def _verdicts(data: Row, role: str) -> Iterator[tuple[str, str]]:
    if data["knee"] and (row := data["knee"]["ratios"].get(role)):
        yield "throughput", row["verdict"]
    for row in data["ratios"]:
        if (row["role"], row["part"], row["per_thousand"]) == (role, "quiet", 500):
            yield "median latency", row["verdict"]
    for row in data["processor_time"]["modes"] if data["processor_time"] else []:
        if row["role"] == role and row["ratio"]:
            yield KINDS[CPU], row["ratio"]["verdict"]


def _lowered(sentence: str) -> str:
    return sentence[0].lower() + sentence[1:]
