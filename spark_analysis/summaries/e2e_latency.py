"""Reads the output of kafka-e2e-latency.sh: the latency of every 1,000th record, an average, and percentiles."""

import re
from collections.abc import Sequence
from itertools import takewhile

from spark_analysis.summaries.lines import DECIMAL, Line, Reading, decimal, may_match
from spark_analysis.summaries.summary import E2E_LATENCY, Summary, listed, number

RECORDS = "record count"
_STEP = 1000
_SAMPLE = re.compile(r"(?:^|[ \t:])(0|\d{1,15}000)(?: ?\t ?| )(\d{1,9}[.,]\d{1,20})$")
_AVERAGE = re.compile(rf"Avg latency: ({DECIMAL}) ms")
_PERCENTILES = re.compile(r"Percentiles: 50th = (\d{1,10}), 99th = (\d{1,10}), 99\.9th = (\d{1,10})(?![\d.,])")
_RESEMBLES = re.compile(
    r"Avg latency:(?: ?(?:\d|NaN)|$)|Percentiles:(?: 5|$)|(?:50|99|99[.,]9)th ?= ?\d", re.IGNORECASE
)
_DO = f"let {E2E_LATENCY} finish, and save all of its output unchanged"
_MOST_AT_ONCE = 100  # runs
_NOTICEABLE = 0.1  # share of the average


def resembles(text: str) -> bool:
    """True if a line looks like one of the tool's two totals, or is the latency of a record after the first."""
    return _resembles_total(text) or ("000\t" in text and bool(_SAMPLE.search(text)))


def _resembles_total(text: str) -> bool:
    return may_match(text, ("avg latency", "percentiles", "th =", "th=")) and bool(_RESEMBLES.search(text))


def parse(name: str, lines: Sequence[Line]) -> Reading:
    """The runs that have an average or percentiles."""
    found = Reading(_DO)
    samples: list[tuple[int, int, float]] = []  # the line, the record and its latency
    waiting: list[Summary] = []  # for their percentiles
    for line in lines:
        if average := _AVERAGE.search(line.text):
            run = Summary(name, E2E_LATENCY, None, {}, end_to_end_ms={"average": decimal(average[1])}, line=line.number)
            waiting.append(run)
            found.runs.append(run)
            _add_samples(found, run, samples)
            samples = []
        if (percentiles := _PERCENTILES.search(line.text)) and _ascend(percentiles):
            if not waiting or (samples and not samples[0][1] and not found.is_mixed):
                waiting.append(Summary(name, E2E_LATENCY, None, {}, line=line.number))
                found.runs.append(waiting[-1])
                samples = []
            if waiting[-1] is not found.runs[-1]:
                _leave_out_averages(found, waiting[-1], line)
            waiting.pop().end_to_end_ms |= zip(("p50", "p99", "p99.9"), map(float, percentiles.groups()), strict=True)
        elif percentiles or _resembles_total(_AVERAGE.sub("", line.text, count=1)):
            found.damaged.append(line)
        elif line.text[-1:].isdecimal() and (sample := _SAMPLE.search(line.text)):
            samples.append((line.number, int(sample[1]), decimal(sample[2])))
    for run in found.runs:
        if "p50" not in run.end_to_end_ms:
            run.warnings.append(f"No percentiles follow the average in line {run.line}.")
    if samples:
        found.problems.append(f"The run that starts at line {samples[0][0]} has no total, and is left out.")
    return found


def _leave_out_averages(found: Reading, first: Summary, line: Line) -> None:
    """From the first run on, nothing shows which average belongs to which percentiles."""
    runs = list(takewhile(lambda run: (run.line or 0) >= (first.line or 0), reversed(found.runs[-_MOST_AT_ONCE:])))
    averages = [number(run.end_to_end_ms.pop("average")) for run in runs if "average" in run.end_to_end_ms]
    found.is_mixed = True
    if averages:
        found.problems.append(
            f"The percentiles in line {line.number} do not follow their average, so several runs in parallel may have "
            f"exchanged their averages. These are left out: {listed(averages[::-1])} ms."
        )


def _ascend(percentiles: re.Match[str]) -> bool:
    """False if the line was cut within its last figure."""
    return int(percentiles[1]) <= int(percentiles[2]) <= int(percentiles[3])


def _add_samples(found: Reading, run: Summary, samples: Sequence[tuple[int, int, float]]) -> None:
    """The samples give the number of records to within 1,000, and the cost of the first record."""
    starts = [line for line, record, _ in samples if not record]
    if starts[1:]:
        found.is_mixed = True
        found.problems.append(
            f"Runs start in lines {starts[0]} and {starts[1]} before the total in line {run.line}. Either the first "
            "was interrupted and is left out, or they ran in parallel."
        )
    if found.is_mixed or not samples:
        return
    last = samples[-1][1]
    run.details[RECORDS] = f"{last + 1:,} to {last + _STEP:,}"
    if last + _STEP < 10_000:
        run.warnings.append(f"At most {last + _STEP:,} records are too few for a stable p99.")
    if starts and (added := samples[0][2] / (last + _STEP)) > _NOTICEABLE * run.end_to_end_ms["average"]:
        run.warnings.append(
            f"The first record took {number(samples[0][2])} ms, which adds at least {number(added)} ms to the average."
        )
