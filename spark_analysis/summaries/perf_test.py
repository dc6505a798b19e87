"""Reads the output of kafka-producer-perf-test.sh, which formats its numbers for the JVM's locale."""

import math
import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from spark_analysis.summaries import failed_sends
from spark_analysis.summaries.lines import DECIMAL, Line, Reading, decimal, may_match
from spark_analysis.summaries.summary import PERF_TEST, Summary, number, printable, require_few, unreadable

_MARKER = "records sent"
_NUMBER = rf"{DECIMAL}|NaN|Infinity"
_RESULT = re.compile(
    # The tool groups no digits. The last group of a number that a user has grouped is not the number of records.
    r"(?<![\d.,'\u2019-])(?!(?:(?<=^\d )|(?<=^\d\d )|(?<=^\d{3} )|(?<= \d{3} ))\d{3} )"
    rf"(?P<records>\d{{1,19}})(?P<steady> steady state)? {_MARKER}, (?P<rate>{_NUMBER}) records/sec "
    rf"\((?P<mib>{_NUMBER}) MB/sec\), (?P<average>{_NUMBER}) ms avg latency, (?P<maximum>{_NUMBER}) (?:ms )?max latency"
    r"(?:\.|, (?P<p50>\d{1,10}) ms 50th, (?P<p95>\d{1,10}) ms 95th, (?P<p99>\d{1,10}) ms 99th, "
    r"(?P<p999>\d{1,10}) ms 99\.9th)"
)
_RESEMBLES = re.compile(
    r"\d (?:steady state )?records sent(?:,? \d|,?$)|^\d+ (?:steady|rec)[a-z ]*$|\d records/sec \("
    r"|\d ms (?:avg|max) latency|\d ms (?:50|95|99|99[.,]9)th",
    re.IGNORECASE,
)
_WARM_UP = re.compile(r"Warmup first (\d{1,19}) records")
_GROUPS = {"average": "average", "p50": "p50", "p95": "p95", "p99": "p99", "p99.9": "p999", "maximum": "maximum"}
_METRIC = re.compile(rf"producer-metrics:([a-z-]{{1,60}}):\{{[^}}]{{0,300}}\}} ?: ({_NUMBER})")
_METRICS = {
    "record-error-total": "failed records",
    "record-retry-total": "retried records",
    "batch-size-avg": "average batch size, bytes",
    "record-queue-time-avg": "average time in the send buffer, ms",
    "request-latency-avg": "average request latency, ms",
}
_MOST_AT_ONCE = 100  # producers whose totals may lie between the two totals of another
_DO = f"let {PERF_TEST} finish, and save all of its output unchanged"


@dataclass
class _Pending:
    """The output since the last total."""

    first_line: int = 0
    records: int = 0
    least_seconds: float = 0
    intervals_ms: list[float] = field(default_factory=list)

    def add(self, line: Line, progress: re.Match[str]) -> None:
        self.first_line = self.first_line or line.number
        self.records += int(progress["records"])
        if (rate := decimal(progress["rate"])) >= 0:
            self.least_seconds += int(progress["records"]) / (rate + 0.05)  # the rate is rounded to one decimal
        self.intervals_ms += filter(math.isfinite, [decimal(progress["average"])])

    def exceeds(self, run: Summary) -> bool:
        """True if the progress lines cover more records or time than the total does."""
        return self.records > (run.records or 0) or self.least_seconds > 1.1 * (run.seconds or math.inf) + 1


def resembles(text: str) -> bool:
    """True if a line looks like a progress line or a total, or like a part of one."""
    return may_match(text, (_MARKER, "records/sec", " latency", " ms 5", " ms 9")) and bool(_RESEMBLES.search(text))


def parse(name: str, lines: Sequence[Line]) -> Reading:
    """The runs that have a total."""
    found, pending = Reading(_DO), _Pending()
    warm_ups: set[int] = set()
    whole: list[int] = []  # the runs whose steady-state total may still follow
    errors: list[Counter[str]] = [Counter()]
    metrics: dict[int, dict[str, list[float]]] = {}  # by the run that they follow
    for line in lines:
        for result in _RESULT.finditer(line.text) if _MARKER in line.text else ():
            if result["p50"] is None:
                pending.add(line, result)
            elif result["steady"] and (at := _whole_of(result, found.runs, whole, warm_ups, pending)) is not None:
                found.runs[at] = _without_warm_up(found.runs[at], result)
                whole.remove(at)
            else:
                whole = whole[-_MOST_AT_ONCE:] + ([] if result["steady"] else [len(found.runs)])
                _add_total(found, replace(_figures(name, result), line=line.number), pending)
                require_few(name, len(found.runs))
                pending = _Pending()
                errors.append(Counter())
        if "Exception" in line.text:
            errors[-1].update(failed_sends.in_text(line.text))
        if line.is_marked and resembles(_RESULT.sub("", line.text)):
            found.damaged.append(line)
        elif warm_up := _WARM_UP.search(line.text):
            warm_ups.add(int(warm_up[1]))
        elif (
            found.runs and (metric := _METRIC.search(line.text)) and metric[1] in _METRICS and metric[2][0].isdecimal()
        ):
            metrics.setdefault(len(found.runs) - 1, {}).setdefault(metric[1], []).append(decimal(metric[2]))
    _add_errors(found, errors)
    for at, own in metrics.items():
        _add_metrics(found.runs[at], own, found.is_mixed)
    if pending.first_line and found.runs:
        found.problems.append(f"The run that starts at line {pending.first_line} has no total, and is left out.")
    elif pending.first_line:
        found.problems.append(
            f"A run with {len(pending.intervals_ms)} progress line(s) and no total starts at line {pending.first_line}."
        )
    return found


def _whole_of(
    steady: re.Match[str], runs: Sequence[Summary], whole: Sequence[int], warm_ups: set[int], pending: _Pending
) -> int | None:
    """The run to which a steady-state total belongs. Lines of another producer may lie between its two totals."""
    for at in reversed(whole):
        left_out = (runs[at].records or 0) - int(steady["records"])
        if left_out in warm_ups or (left_out >= 0 and at == len(runs) - 1 and not pending.first_line):
            return at
    return None


def _figures(name: str, found: re.Match[str]) -> Summary:
    records, rate, mib = int(found["records"]), decimal(found["rate"]), decimal(found["mib"])
    latencies = {measure: decimal(found[group]) for measure, group in _GROUPS.items()}
    if records and not all(map(math.isfinite, [rate, mib, *latencies.values()])):
        raise unreadable(name, f"a total is not finite: {printable(found[0])}", "repeat the run with more records")
    if not records:
        return Summary(name, PERF_TEST, 0.0, {}, 0, 0.0)
    return Summary(name, PERF_TEST, rate, latencies, records, mib, seconds=records / rate if rate > 1e-9 else None)


def _add_total(found: Reading, run: Summary, pending: _Pending) -> None:
    found.runs.append(run)
    if pending.exceeds(run):
        found.is_mixed = True
        found.problems.append(
            f"The progress lines from line {pending.first_line} cover more than the total in line {run.line}. Either "
            "an earlier run was interrupted and is left out, or several producers wrote to the file at once, and their "
            "totals belong in --parallel."
        )
    if not found.is_mixed:
        run.intervals_ms = pending.intervals_ms


def _without_warm_up(whole: Summary, found: re.Match[str]) -> Summary:
    """With --warmup-records, a second total covers only the records after the warm-up. It replaces the first."""
    steady = _figures(whole.name, found)
    left_out = (whole.records or 0) - (steady.records or 0)
    details = {"warm-up records left out": f"{left_out:,}"}
    return replace(steady, details=details, warm_up_records=left_out, seconds=whole.seconds, line=whole.line)


def _add_errors(found: Reading, errors: Sequence[Counter[str]]) -> None:
    """`errors` has those before each total, and those after the last, where a separate stderr may have ended up."""
    total: Counter[str] = Counter()
    for each in errors:
        total.update(each)
    if found.is_mixed and total:
        own = [f"The mixed output of these producers contains errors ({failed_sends.named(total)})."] * len(found.runs)
    else:
        own = [f"The output contains errors ({failed_sends.named(each)})." if each else "" for each in errors[:-1]]
        if errors[-1]:
            found.problems.append(
                f"Errors follow the last total ({failed_sends.named(errors[-1])}), and may belong to any run in the "
                f"file. {failed_sends.EFFECT}"
            )
    for run, text in zip(found.runs, own, strict=True):
        run.warnings += [f"{text} {failed_sends.EFFECT}"] if text else []


def _add_metrics(run: Summary, metrics: dict[str, list[float]], is_mixed: bool) -> None:
    """Metrics are left out if they may be those of another producer, but failures are always named."""
    is_own = not is_mixed and all(len(values) == 1 for values in metrics.values())
    if is_own:
        run.details |= {_METRICS[metric]: number(values[0]) for metric, values in metrics.items()}
    if failed := sum(metrics.get("record-error-total", ())):
        who = "The producer" if is_own else "The producers in this file"
        run.warnings.append(f"{who} counted {number(failed)} failed record(s). {failed_sends.EFFECT}")
