"""Reads the output of kafka-consumer-perf-test.sh: a row for each run, or with --show-detailed-stats for each interval.

A row starts with two dates, or with a date and a thread id. Dates have the user's format, so a row is read from its
end. Numbers are formatted for the JVM's locale.
"""

import math
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from spark_analysis.summaries.lines import DECIMAL, Line, Reading, decimal, moments
from spark_analysis.summaries.summary import CONSUMER_PERF_TEST, Period, Summary, listed, number, printable, unreadable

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
_DECIMAL = rf"-?{DECIMAL}|NaN|-?Infinity"
_WHOLE = r"-?\d{1,19}(?:[.,]0+)?"
_PATTERNS = [re.compile(_WHOLE if name.endswith(("nMsg", "ms")) else _DECIMAL) for name in _COLUMNS]
_FIGURES = re.compile(r"[.,\u066b]\d{4}[,;] ?\d{1,20}[.,\u066b]\d")  # two decimals, as the tool writes them
_FIGURES_IN_ROW = 2
_DATE = re.compile(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d:\d{3}(?:[,;]|$)")  # the default format
_TIMEOUT = re.compile(r"Exiting before consuming the expected number of \w+: timeout \((\d{1,19}) ms\)")
_METRIC = re.compile(
    rf"consumer-[a-z-]{{1,40}}-metrics:([a-z-]{{1,60}}):\{{client-id=[^,}}]{{0,300}}\}} ?: ({_DECIMAL})"
)
_METRICS = {
    "fetch-latency-avg": "average fetch latency, ms",
    "fetch-latency-max": "maximum fetch latency, ms",
    "fetch-size-avg": "average fetch size, bytes",
    "fetch-throttle-time-avg": "average throttle time, ms",
    "rebalance-total": "rebalances",
}
_DO = (
    f"let {CONSUMER_PERF_TEST} finish, and save its output unchanged; --show-detailed-stats prints no row for a run "
    "that is shorter than --reporting-interval"
)
_MOST_AT_ONCE = 32  # consumers whose intervals are told apart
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
    header: int | None = None
    last: Line | None = None
    rows: list[_Row] = field(default_factory=list)
    details: dict[str, str] = field(default_factory=dict)
    timeout_ms: int | None = None

    def continues_with(self, row: _Row) -> bool:
        return not self.rows or (row.is_interval and self.rows[-1].is_interval and row.records > self.rows[-1].records)


def resembles(text: str) -> bool:
    """True if a line looks like the tool's header or one of its rows."""
    return _COLUMNS[0] in text or bool(_DATE.match(text) or _FIGURES.search(text) or _row(text))


def parse(name: str, lines: Sequence[Line]) -> Reading:
    """The runs that have a row. Raises AnalysisError for a header with other columns."""
    found, runs, is_interleaved = Reading(_DO), [_Run()], False
    for line in _in_standard_order(name, lines):
        if _COLUMNS[0] in line.text:
            runs.append(_Run(line.number))
        elif row := _row(line.text):
            own = _run_of(row, runs)
            is_interleaved |= own is not runs[-1]
            own.rows.append(row)
            own.last = line
            if ", " in line.text and len(_FIGURES.findall(line.text)) > _FIGURES_IN_ROW:
                found.damaged.append(line)  # it starts with the rest of another row
        elif timeout := _TIMEOUT.search(line.text):
            # The warning precedes the row of a total, and follows the rows of intervals.
            if runs[-1].rows and not runs[-1].rows[-1].is_interval:
                runs.append(_Run())
            runs[-1].timeout_ms = int(timeout[1])
        elif "-metrics:" in line.text:
            if (metric := _METRIC.search(line.text)) and metric[1] in _METRICS and math.isfinite(decimal(metric[2])):
                runs[-1].details[_METRICS[metric[1]]] = number(decimal(metric[2]))
        elif line.is_marked and resembles(line.text):
            found.damaged.append(line)
    found.runs = [_summary(name, run, run.last) for run in runs if run.last]
    empty = [str(run.header) for run in runs if run.header and not run.rows]
    headerless = sum(not run.header for run in runs if run.rows)
    if is_interleaved:
        found.is_mixed = True
        found.problems.append(
            "The intervals of several consumers that ran in parallel are mixed, and were told apart by their counters."
        )
    elif empty and headerless >= len(empty) and runs[-1].rows and not runs[0].rows:
        found.is_mixed = True
        found.problems.append(
            f"The header in line {empty[0]} is followed by another, so several consumers may have run in parallel."
        )
    elif empty:
        found.problems.append(
            f"{len(empty)} run(s) in the file have no figures: no complete row follows the header in line "
            f"{listed(empty)}."
        )
    return found


def _run_of(row: _Row, runs: list[_Run]) -> _Run:
    """The run whose counter an interval continues; otherwise the last run, or a new one, which is appended."""
    if row.is_interval:
        recent = [run for run in runs[-_MOST_AT_ONCE:] if run.rows and run.rows[-1].is_interval]
        errors = [abs(row.records - run.rows[-1].records - row.records_per_s * row.seconds) for run in recent]
        is_first = abs(row.records - row.records_per_s * row.seconds) <= min(errors, default=math.inf)
        if is_first and row.agrees(row.records):
            runs += [_Run()] if runs[-1].rows else []
            return runs[-1]
        if recent:
            best = recent[len(errors) - 1 - errors[::-1].index(min(errors))]  # the latest of equal ones
            if row.agrees(row.records - best.rows[-1].records):
                return best
    if not runs[-1].continues_with(row):
        runs.append(_Run())
    return runs[-1]


def _cells(line: str, separator: str) -> list[str]:
    return [cell.strip().strip('"').strip() for cell in line.rstrip(" \t,;").split(separator)]


def _in_standard_order(name: str, lines: Sequence[Line]) -> Iterator[Line]:
    """The lines, with the columns that a spreadsheet has moved or added put back, because rows are read by position."""
    header, names, separator, rows = None, [""], "", 0
    for line in lines:
        if _COLUMNS[0] in line.text:
            if header and not rows:
                break
            splits = [(_cells(line.text, each), each) for each in _SEPARATORS]
            names, separator = max(splits, key=lambda split: len({*_COLUMNS, "end.time", "threadId"} & {*split[0]}))
            is_standard = any(names[-len(_COLUMNS) - 1 :] == [last, *_COLUMNS] for last in ("end.time", "threadId"))
            header, rows = None if is_standard else line, 0
        elif header and (cells := dict(zip(names, _cells(line.text, separator), strict=False))).keys() >= {*_COLUMNS}:
            before = [cells.get("start.time", cells.get("time", "")), cells.get("end.time", cells.get("threadId", ""))]
            text = ", ".join([*before, *(cells[column] for column in _COLUMNS)])
            line, rows = line._replace(text=text), rows + bool(_row(text))
        yield line
    if header and not rows:
        raise unreadable(
            name,
            f"line {header.number} has other columns than {CONSUMER_PERF_TEST} prints: {printable(header.text)}",
            f"pass that tool's unchanged output, whose rows end with {', '.join(_COLUMNS)}",
        )


def _row(line: str) -> _Row | None:
    for separator in _SEPARATORS:
        if line.count(separator) <= len(_COLUMNS):
            continue
        cells = _cells(line, separator)
        before, figures = cells[: -len(_COLUMNS)], cells[-len(_COLUMNS) :]
        if len(before) < 2 or not all(map(re.Pattern.fullmatch, _PATTERNS, figures, strict=True)):
            continue
        mib, mib_per_s, records, rate, join_ms, fetch_ms = map(decimal, figures[:6])
        is_thread_id = len(before[-1]) == 1 and before[-1].isdecimal()
        row = _Row(is_thread_id, mib, mib_per_s, int(records), rate, int(join_ms), int(fetch_ms))
        if row.seconds > 0 and all(0 <= value < math.inf for value in (mib, mib_per_s, records, rate)):
            return row if row.is_interval or row.agrees(row.records) else None
    return None


def _summary(name: str, run: _Run, line: Line) -> Summary:
    rows, last = run.rows, run.rows[-1]
    seconds = sum(row.seconds for row in rows)
    rate = sum(row.records_per_s * (row.seconds / seconds) for row in rows)
    mib_per_s = sum(row.mib_per_s * (row.seconds / seconds) for row in rows)
    found = Summary(name, CONSUMER_PERF_TEST, rate, {}, last.records, mib_per_s, details={"seconds": number(seconds)})
    found.line, found.seconds = line.number, seconds
    if dates := moments(line.text):
        clock, end = dates[-1]
        found.period = Period(clock, end - seconds, end)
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
