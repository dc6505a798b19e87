"""Reads the output of kafka-consumer-perf-test.sh: a row for each run, or with --show-detailed-stats for each interval.

A row starts with two dates, or with a date and a thread id. Dates have the user's format, so a row is read from its
end. Numbers are formatted for the JVM's locale.
"""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from spark_analysis.summaries.summary import CONSUMER_PERF_TEST, Summary, number, printable, unreadable

_COLUMNS = (
    "data.consumed.in.MB",
    "MB.sec",
    "data.consumed.in.nMsg",
    "nMsg.sec",
    "rebalance.time.ms",
    "fetch.time.ms",
    "fetch.MB.sec",
    "fetch.nMsg.sec",
)
# The tool's own separator, and those with which a spreadsheet saves its output.
_SEPARATORS = (", ", ";", "\t", ",")
_DECIMAL = r"-?\d{1,20}(?:[.,\u066b]\d+)?|NaN|-?Infinity"
_WHOLE = r"-?\d{1,19}(?:[.,]0+)?"
_PATTERNS = [re.compile(_WHOLE if name.endswith(("nMsg", "ms")) else _DECIMAL) for name in _COLUMNS]
_ROW_START = re.compile(r"\d[.,\u066b]\d{4}, \d{1,20}[.,\u066b]\d")  # the first two figures, as the tool writes them
_TIMEOUT = re.compile(r"Exiting before consuming the expected number of \w+: timeout \((\d{1,19}) ms\)")
_METRIC = re.compile(rf"consumer-[a-z-]+-metrics:([a-z-]+):\{{client-id=[^,}}]*\}} *: ({_DECIMAL})")
_METRICS = {
    "fetch-latency-avg": "average fetch latency, ms",
    "fetch-latency-max": "maximum fetch latency, ms",
    "fetch-size-avg": "average fetch size, bytes",
    "fetch-throttle-time-avg": "average throttle time, ms",
    "rebalance-total": "rebalances",
}
_LONGEST_LINE = 2000
_LONG_JOIN = 0.1  # share of a run


@dataclass(frozen=True)
class _Row:
    """`mib` and `records` count from the start of the run. The other figures are those of the row's own period."""

    is_interval: bool
    mib: float
    mib_per_s: float
    records: int
    records_per_s: float
    join_ms: int
    fetch_ms: int

    @property
    def seconds(self) -> float:
        return (self.join_ms + self.fetch_ms) / 1000

    def agrees(self, records: int) -> bool:
        """True if the rate is that of so many records, apart from rounding."""
        return math.isclose(self.records_per_s * self.seconds, records, rel_tol=0.005, abs_tol=1)


@dataclass
class _Run:
    rows: list[_Row] = field(default_factory=list)
    details: dict[str, str] = field(default_factory=dict)
    timeout_ms: int | None = None

    def continues_with(self, row: _Row) -> bool:
        return not self.rows or (row.is_interval and self.rows[-1].is_interval and row.records > self.rows[-1].records)


def recognises(text: str) -> bool:
    """True if the text has the tool's header or one of its rows."""
    return _COLUMNS[0] in text or any(map(_row, _lines(text)))


def read(name: str, text: str) -> list[Summary]:
    """One summary for each run in the text; log lines between them are skipped. Raises AnalysisError without any."""
    runs = [_Run()]
    damaged: list[tuple[int, str]] = []
    for line_number, line in enumerate(_lines(text), 1):
        if _COLUMNS[0] in line:
            _check_header(name, line_number, line)
            runs.append(_Run())
        elif row := _row(line):
            if not runs[-1].continues_with(row):
                runs.append(_Run())
            runs[-1].rows.append(row)
        elif timeout := _TIMEOUT.search(line):
            # The warning precedes the row of a total, and follows the rows of intervals.
            if runs[-1].rows and not runs[-1].rows[-1].is_interval:
                runs.append(_Run())
            runs[-1].timeout_ms = int(timeout[1])
        elif "-metrics:" in line:
            if (metric := _METRIC.search(line)) and metric[1] in _METRICS and math.isfinite(_float(metric[2])):
                runs[-1].details[_METRICS[metric[1]]] = number(_float(metric[2]))
        elif _ROW_START.search(line):
            damaged.append((line_number, printable(line)))
    found = [_summary(name, run) for run in runs if run.rows]
    if not found and damaged:
        observed = f"line {damaged[-1][0]} is incomplete or damaged: {damaged[-1][1]}"
        raise unreadable(name, observed, f"let {CONSUMER_PERF_TEST} finish, and save its output unchanged")
    if not found:
        raise unreadable(
            name,
            f"it has the header of {CONSUMER_PERF_TEST} and no complete row of figures",
            "let the tool finish, and save its output unchanged; --show-detailed-stats prints no row for a run that is "
            "shorter than --reporting-interval",
        )
    if damaged:
        found[-1].warnings.append(f"{len(damaged)} damaged line(s) were skipped, starting at line {damaged[0][0]}.")
    if empty := sum(not run.rows for run in runs[1:]):
        found[-1].warnings.append(f"{empty} run(s) in the file have no figures and are left out.")
    return found if len(found) == 1 else [replace(run, name=f"{name}, run {n}") for n, run in enumerate(found, 1)]


def _lines(text: str) -> list[str]:
    return [line[:_LONGEST_LINE] for line in re.split(r"\r\n|\r|\n", text)]


def _cells(line: str, separator: str) -> list[str]:
    return [cell.strip().strip('"').strip() for cell in line.rstrip(" \t,;").split(separator)]


def _check_header(name: str, line_number: int, line: str) -> None:
    """Rows are read by position, so another order of the columns would be misread."""
    if not any(tuple(_cells(line, separator)[-len(_COLUMNS) :]) == _COLUMNS for separator in _SEPARATORS):
        raise unreadable(
            name,
            f"line {line_number} has other columns than {CONSUMER_PERF_TEST} prints: {printable(line)}",
            f"pass that tool's unchanged output, whose rows end with {', '.join(_COLUMNS)}",
        )


def _row(line: str) -> _Row | None:
    for separator in _SEPARATORS:
        if line.count(separator) <= len(_COLUMNS):
            continue
        cells = _cells(line, separator)
        before, figures = cells[: -len(_COLUMNS)], cells[-len(_COLUMNS) :]
        if len(before) < 2 or not all(map(re.Pattern.fullmatch, _PATTERNS, figures)):
            continue
        mib, mib_per_s, records, rate, join_ms, fetch_ms = map(_float, figures[:6])
        is_thread_id = len(before[-1]) == 1 and before[-1].isdecimal()
        row = _Row(is_thread_id, mib, mib_per_s, int(records), rate, int(join_ms), int(fetch_ms))
        if row.seconds > 0 and all(0 <= value < math.inf for value in (mib, mib_per_s, records, rate)):
            return row if row.is_interval or row.agrees(row.records) else None
    return None


def _float(text: str) -> float:
    return float(re.sub(r"[,\u066b]", ".", text))


def _summary(name: str, run: _Run) -> Summary:
    rows, last = run.rows, run.rows[-1]
    seconds = sum(row.seconds for row in rows)
    rate = sum(row.records_per_s * (row.seconds / seconds) for row in rows)
    mib_per_s = sum(row.mib_per_s * (row.seconds / seconds) for row in rows)
    found = Summary(name, CONSUMER_PERF_TEST, rate, {}, last.records, mib_per_s, details={"seconds": number(seconds)})
    join_s = sum(row.join_ms for row in rows) / 1000
    # Some releases of the tool print a time stamp as the rebalance time, and a negative fetch time.
    if 0 <= join_s < seconds:
        found.fetch_records_per_s = rate * seconds / (seconds - join_s)
        found.details["time to join the group, s"] = number(join_s)
        if last.records and join_s > _LONG_JOIN * seconds:
            found.warnings.append(
                f"Joining the group took {number(join_s)} of {number(seconds)} s. Without that time, the rate is "
                f"{number(found.fetch_records_per_s)} records/s."
            )
    else:
        found.warnings.append("The rebalance time is not plausible, so the rate without it is unknown.")
    if last.is_interval:
        _add_intervals(found, rows)
    if run.timeout_ms is not None:
        waited = "" if last.is_interval else ", and that wait lowers its rates"
        found.warnings.append(f"The consumer gave up after {run.timeout_ms:,} ms without a record{waited}.")
    found.details |= run.details
    return found


def _add_intervals(found: Summary, rows: Sequence[_Row]) -> None:
    rates = [row.records_per_s for row in rows]
    found.details["intervals"] = f"{len(rows):,}"
    found.details["range of the intervals, records/s"] = f"{number(min(rates))} to {number(max(rates))}"
    earlier = [0, *(row.records for row in rows)]
    if not all(row.agrees(row.records - before) for row, before in zip(rows, earlier, strict=False)):
        found.warnings.append("Some intervals are missing or damaged, so the rates cover only a part of the records.")
