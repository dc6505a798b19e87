"""Reads the output of kafka-producer-perf-test.sh, which formats its numbers for the JVM's locale."""

from __future__ import annotations

import math
import re
from collections import Counter
from dataclasses import dataclass, field, replace

from spark_analysis.summaries.summary import PERF_TEST, Summary, number, printable, unreadable

FAILED_RECORDS = (
    "Up to Kafka 3.4, the tool counts failed records as sent, in both throughput and latency; later versions leave "
    "them out."
)
_MARKER = "records sent"
# The tool groups no digits, so a comma inside a number is the decimal separator, as is U+066B in Arabic and Persian.
_NUMBER = r"\d{1,20}(?:[.,\u066b]\d+)?|NaN|Infinity"
_RESULT = re.compile(
    rf"(?<![\d.,-])(?P<records>\d{{1,19}})(?P<steady> steady state)? {_MARKER}, (?P<rate>{_NUMBER}) records/sec "
    rf"\((?P<mib>{_NUMBER}) MB/sec\), (?P<average>{_NUMBER}) ms avg latency, (?P<maximum>{_NUMBER}) (?:ms )?max latency"
    r"(?:\.|, (?P<p50>\d{1,10}) ms 50th, (?P<p95>\d{1,10}) ms 95th, (?P<p99>\d{1,10}) ms 99th, "
    r"(?P<p999>\d{1,10}) ms 99\.9th)"
)
_GROUPS = {"average": "average", "p50": "p50", "p95": "p95", "p99": "p99", "p99.9": "p999", "maximum": "maximum"}
_METRIC = re.compile(rf"producer-metrics:([a-z-]+):\{{[^}}]*\}} *: ({_NUMBER})")
_METRICS = {
    "record-error-total": "failed records",
    "record-retry-total": "retried records",
    "batch-size-avg": "average batch size, bytes",
    "record-queue-time-avg": "average time in the send buffer, ms",
    "request-latency-avg": "average request latency, ms",
}
# The first line of the stack trace that the tool prints for each failed record.
_EXCEPTION = re.compile(r"org\.apache\.kafka\.[a-z.]+\.(\w+Exception)\b")
_LONGEST_LINE = 2000


@dataclass
class _Pending:
    """The output since the last total."""

    intervals_ms: list[float] = field(default_factory=list)
    exceptions: Counter[str] = field(default_factory=Counter)


def recognises(text: str) -> bool:
    """True if the text has a progress line or a total of the tool, complete or not."""
    return _MARKER in text


def read(name: str, text: str) -> list[Summary]:
    """One summary for each run in the text; log lines between them are skipped. Raises AnalysisError without any."""
    runs: list[Summary] = []
    pending = _Pending()
    damaged: list[tuple[int, str]] = []
    for line_number, whole in enumerate(re.split(r"\r\n|\r|\n", text), 1):
        line = whole[:_LONGEST_LINE]
        found = _RESULT.search(line) if _MARKER in line else None
        if found and found["p50"] is None:
            pending.intervals_ms += [value for value in [_float(found["average"])] if math.isfinite(value)]
        elif found and found["steady"] and runs and not pending.intervals_ms:
            runs[-1] = _without_warm_up(runs[-1], found)
        elif found:
            runs.append(_total(name, found, pending))
            pending = _Pending()
        elif _MARKER in line and "records/sec" in line:
            damaged.append((line_number, printable(line)))
        elif exception := _EXCEPTION.match(line):
            pending.exceptions[exception[1]] += 1
        elif runs and (metric := _METRIC.search(line)):
            _add_metric(runs[-1], metric[1], _float(metric[2]))
    if not runs:
        observed = f"{len(pending.intervals_ms)} progress line(s) and no total with percentiles"
        observed += f"; line {damaged[-1][0]} is incomplete or damaged: {damaged[-1][1]}" if damaged else ""
        raise unreadable(name, observed, f"let {PERF_TEST} finish, and save all of its output")
    if damaged:
        runs[-1].warnings.append(f"{len(damaged)} damaged line(s) were skipped, starting at line {damaged[0][0]}.")
    if pending.intervals_ms:
        runs[-1].warnings.append("The file ends with a run that has no total. That run is left out.")
    return runs if len(runs) == 1 else [replace(run, name=f"{name}, run {n}") for n, run in enumerate(runs, 1)]


def _float(text: str) -> float:
    return float(re.sub(r"[,\u066b]", ".", text))


def _figures(name: str, found: re.Match[str]) -> Summary:
    records, rate, mib = int(found["records"]), _float(found["rate"]), _float(found["mib"])
    latencies = {measure: _float(found[group]) for measure, group in _GROUPS.items()}
    if records and not all(map(math.isfinite, [rate, mib, *latencies.values()])):
        raise unreadable(name, f"a total is not finite: {printable(found[0])}", "repeat the run with more records")
    if not records:
        return Summary(name, PERF_TEST, 0.0, {}, 0, 0.0)
    return Summary(name, PERF_TEST, rate, latencies, records, mib)


def _total(name: str, found: re.Match[str], pending: _Pending) -> Summary:
    run = replace(_figures(name, found), intervals_ms=pending.intervals_ms)
    if pending.exceptions:
        named = ", ".join(f"{count:,} {exception}" for exception, count in pending.exceptions.most_common(3))
        run.warnings.append(f"The output contains errors ({named}). {FAILED_RECORDS}")
    return run


def _without_warm_up(whole: Summary, found: re.Match[str]) -> Summary:
    """With --warmup-records, a second total covers only the records after the warm-up. It replaces the first."""
    steady = _figures(whole.name, found)
    left_out = max(0, (whole.records or 0) - (steady.records or 0))
    return replace(steady, details={"warm-up records left out": f"{left_out:,}"}, warnings=whole.warnings)


def _add_metric(run: Summary, metric: str, value: float) -> None:
    if metric in _METRICS and math.isfinite(value):
        run.details[_METRICS[metric]] = number(value)
        if metric == "record-error-total" and value:
            run.warnings.append(f"The producer counted {number(value)} failed record(s). {FAILED_RECORDS}")
