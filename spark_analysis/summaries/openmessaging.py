"""Reads the result file of the OpenMessaging Benchmark: one JSON object with totals and per-interval lists."""

import json
import statistics
from collections import Counter
from collections.abc import Mapping
from functools import partial
from typing import Any

from spark_analysis import limits
from spark_analysis.summaries.summary import OPENMESSAGING, RECORD_SIZE, Summary, number, printable, unreadable

_PUBLISH, _END_TO_END = "aggregatedPublishLatency", "aggregatedEndToEndLatency"
_SUFFIXES = {"average": "Avg", "p50": "50pct", "p95": "95pct", "p99": "99pct", "p99.9": "999pct", "maximum": "Max"}
_DELAY = "aggregatedPublishDelayLatency99pct"  # in microseconds, unlike the latencies
_DETAILS = {
    "workload": "workload",
    "driver": "driver",
    "messageSize": RECORD_SIZE,
    "topics": "topics",
    "partitions": "partitions per topic",
    "producersPerTopic": "producers per topic",
    "consumersPerTopic": "consumers per subscription",
}
_DO = f"pass the JSON file that the {OPENMESSAGING} wrote at the end of the run"
_LARGEST = 1e18
_LONGEST = 8 << 20


def recognises(text: str) -> bool:
    """True if the text starts like a JSON object."""
    return text.lstrip().startswith("{")


def read(name: str, text: str) -> Summary:
    """The summary of the run. Raises AnalysisError that names the line or the field."""
    if len(text) > _LONGEST:
        raise unreadable(name, f"the JSON is larger than {_LONGEST >> 20} MiB, which is the limit", _DO)
    try:
        result = limits.parsed(text, object_pairs_hook=partial(_without_duplicates, name))
    except json.JSONDecodeError as e:
        raise unreadable(name, f"invalid JSON at line {e.lineno}, column {e.colno}: {e.msg}", _DO) from e
    except ValueError as e:
        raise unreadable(name, f"invalid JSON: {e}", _DO) from e
    for key in ("publishRate", f"{_PUBLISH}50pct", f"{_PUBLISH}99pct"):
        if key not in result:
            raise unreadable(name, f"the JSON has no field {key}", _DO)
    rates = _series(name, result, "publishRate")
    if not rates:
        raise unreadable(name, "publishRate is empty, so the run measured nothing", _DO)
    rate = statistics.fmean(rates)
    size = _value(name, "messageSize", result.get("messageSize"))
    run = Summary(
        name,
        OPENMESSAGING,
        rate,
        _latencies(name, result, _PUBLISH),
        mib_per_s=rate * size / 2**20 if size else None,
        end_to_end_ms=_latencies(name, result, _END_TO_END),
        intervals_ms=[value for value in _series(name, result, "publishLatencyAvg") if value],
        details={label: _text(result[key]) for key, label in _DETAILS.items() if result.get(key) is not None},
    )
    run.details["reporting intervals"] = f"{len(rates):,}"
    if missing := len(result["publishRate"]) - len(rates):
        run.warnings.append(f"{missing} value(s) of publishRate are null or NaN, and are not part of the rate.")
    if errors := [value for value in _series(name, result, "publishErrorRate") if value]:
        run.warnings.append(
            f"Sends failed in {len(errors)} of {len(rates)} intervals, at up to {number(max(errors))} records/s. "
            "Failed records are not part of the latencies."
        )
    for key, what in (("publishFailed", "send"), ("consumeFailed", "read")):  # counts in Redpanda's fork
        if failed := sum(_series(name, result, key)):
            run.warnings.append(f"{failed:,.0f} {what}(s) failed. Failed records are not part of the latencies.")
    if backlog := _series(name, result, "backlog"):
        run.details["consumer backlog at the end, records"] = number(max(0, backlog[-1]))
    if (delay_us := _value(name, _DELAY, result.get(_DELAY))) is not None:
        run.details["p99 delay before the send, ms"] = number(delay_us / 1000)
        if run.latency_ms and delay_us / 1000 > run.latency_ms.get("p99", _LARGEST):
            run.warnings.append(
                f"The producers fell behind their schedule by {number(delay_us / 1000)} ms at p99, which the publish "
                "latency does not include."
            )
    return run


def _without_duplicates(name: str, fields: list[tuple[str, Any]]) -> dict[str, Any]:
    """A JSON object. A second value of a field that is read would silently replace the first."""
    for key, count in Counter(key for key, _ in fields).items():
        if count > 1 and (key in _DETAILS or key.startswith(("publish", "aggregated"))):
            raise unreadable(name, f"the JSON has the field {printable(key)} {count} times", _DO)
    return dict(fields)


def _text(value: Any) -> str:
    """A detail as it is compared between runs, so that 1024.0 equals 1024."""
    return printable(str(int(value) if isinstance(value, float) and value.is_integer() else value))


def _value(name: str, key: str, value: Any) -> float | None:
    """The number, or None if it is absent or "NaN", as Java writes the average of no samples."""
    if value is None or value == "NaN" or value != value:  # only NaN differs from itself
        return None
    least = -_LARGEST if key == "backlog" else 0  # the difference of two counters that are read at different times
    if isinstance(value, bool) or not isinstance(value, int | float) or not least <= value < _LARGEST:
        raise unreadable(name, f"{key} has {printable(json.dumps(value), 60)}, expected a non-negative number", _DO)
    return float(value)


def _series(name: str, result: Mapping[str, Any], key: str) -> list[float]:
    values = [] if result.get(key) is None else result[key]
    if not isinstance(values, list):
        raise unreadable(name, f"{key} is {printable(json.dumps(values), 60)}, expected a list of numbers", _DO)
    return [found for value in values if (found := _value(name, key, value)) is not None]


def _latencies(name: str, result: Mapping[str, Any], prefix: str) -> dict[str, float]:
    """Empty if all are 0, which the benchmark writes when it has no samples."""
    found = {measure: _value(name, prefix + end, result.get(prefix + end)) for measure, end in _SUFFIXES.items()}
    return {measure: value for measure, value in found.items() if value is not None} if any(found.values()) else {}
