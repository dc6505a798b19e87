"""The document of a report on summaries: figures side by side, and the limits of such a comparison."""

import statistics
from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any

from spark_analysis.locations import Location
from spark_analysis.summaries import doubts, failed_sends, files, grouping, headline, selection, similar_names
from spark_analysis.summaries.repeats import Setup
from spark_analysis.summaries.selection import Choices
from spark_analysis.summaries.summary import (
    CONSUMER_PERF_TEST,
    E2E_LATENCY,
    MEASURES,
    OPENMESSAGING,
    PERF_TEST,
    RDKAFKA_CONSUMER,
    RDKAFKA_PRODUCER,
    Summary,
    listed,
    number,
)

_LIMITS = (
    "Whether a difference is real. The runs had neither alternating rounds nor a control, so there is no "
    "confidence interval and no verdict. Repeat each setting to see how much it varies.",
    "Whether acknowledged records were lost or duplicated. None of the tools compares them with the topic's contents.",
    "Whether the runs are alike. The files record neither the cluster's settings nor the load on the machines, and "
    "have the client's settings only if they include its command line or its log.",
    "Percentiles over several runs or producers. Percentiles cannot be added or averaged, so repeats show the median "
    "and the range of their runs' figures.",
)
_PARALLEL_LATENCY = (
    "The percentiles of parallel clients cannot be combined into one value. Each lies between the lowest and the "
    "highest of the clients' values, and is shown as that range. The maximum is exact, and so is the average if the "
    "files give the numbers of records."
)
_PARALLEL_RATE = (
    "Whether parallel clients ran for the same period, unless the files have time stamps. The sum of their rates holds "
    "only while all of them ran. Consumers in different groups read the same records, which the sum counts each time."
)
_NO_PERCENTILES = "Percentiles of rdkafka_performance. With -l it prints only an average and the extremes."
_LIMITS_OF_TOOL = {
    E2E_LATENCY: (
        f"Throughput, or latency under load. {E2E_LATENCY} sends one record at a time, and waits until it has read it.",
        f"Differences of percentiles below 1 ms. {E2E_LATENCY} rounds them down to whole milliseconds, so their "
        "ratios are ranges.",
    ),
    RDKAFKA_PRODUCER: (_NO_PERCENTILES, "The latency of a producer of rdkafka_performance without both -l and -u."),
    RDKAFKA_CONSUMER: (
        _NO_PERCENTILES,
        "The time that rdkafka_performance needs to join its group. It starts its clock at the first record.",
        "End-to-end latency more precise than the clocks of the producers' and consumers' machines.",
    ),
    PERF_TEST: (
        f"The effect of errors, because {PERF_TEST} does not print its version. {failed_sends.EFFECT}",
        f"The full effect of a stall. {PERF_TEST} times a record from its actual send, not from its scheduled time. "
        "With --throughput -1, its latency is mostly time spent in the producer's buffer.",
        f"Differences below 1 ms. {PERF_TEST} measures whole milliseconds, so the ratios of percentiles and "
        "maxima are ranges. It computes percentiles from a sample of the records in runs of a million or more.",
    ),
    CONSUMER_PERF_TEST: (
        f"The latency of records. {CONSUMER_PERF_TEST} measures only throughput.",
        "Whether the records came from the page cache, from disk or from a running producer.",
        "The end of a run with --show-detailed-stats. The tool then prints no total, so the figures end with the last "
        "complete interval.",
    ),
    OPENMESSAGING: (
        f"The latency of failed records. The {OPENMESSAGING} leaves them out, so a run with errors can look faster.",
        f"The full effect of a stall. The {OPENMESSAGING} reports the delay before a send separately from the publish "
        "latency, and the percentiles of the two cannot be added.",
        "End-to-end latency more precise than the clocks of the producers' and consumers' machines.",
    ),
}
_TAILS = {"p50": 2, "p95": 20, "p99": 100, "p99.9": 1000}  # one record in so many is slower
_ENOUGH_BEYOND = 100  # records beyond a percentile, as in the report on run folders
_COLD_START = 2.0
_SOURCE = ("file", "line", "period")


def of_places(places: Sequence[Location], choices: Choices) -> dict[str, Any] | None:
    """The document for the arguments of `report`; None if they are run folders.

    A pattern that selects none of the arguments' results adds the files that it names.
    """
    ignored: list[str] = []
    paths = files.summary_files(places, ignored)
    if places and not paths:
        return None
    runs, twice = files.read(paths), files.named_twice(paths)
    unmatched = [each for each in choices.patterns if not selection.matching(each, runs, choices.folder)]
    if more := [path for pattern in unmatched for path in selection.on_disk(pattern, choices.folder)]:
        runs = files.read([*paths, *(path for each in more for path in files.summary_files([each], ignored))])
    return build(runs, list(dict.fromkeys(ignored)), choices, twice)


def build(
    runs: Sequence[Summary], ignored: Sequence[str] = (), choices: Choices | None = None, notes: Sequence[str] = ()
) -> dict[str, Any]:
    """The document. `ignored` files had no results, and `notes` are further warnings about the input."""
    choices = choices or Choices(folder=Path("/"))
    arranged = grouping.arrange(runs, choices)
    pairs = [(setup.typical, baseline.typical) for setup, baseline in arranged.pairs]
    compared = {run.tool for run, _ in pairs}
    alone = [setup.typical for setup in arranged.setups if setup.typical.tool not in compared]
    warnings = [*arranged.warnings, *notes, *(() if choices.has_grouping else similar_names.warnings(runs))]
    warnings += doubts.of_grouping(arranged, runs)
    warnings += [f"{run.name}: {text}" for run in runs for text in _warnings(run)]
    warnings += doubts.of_record_sizes(runs)
    if ignored:
        ignored = sorted(ignored, key=lambda name: not name.endswith(")"))  # those with a reason are named first
        warnings.append(f"{len(ignored)} file(s) or folder(s) were ignored: {listed(ignored)}.")
    if len(arranged.baselines) > 1:
        warnings.append("The tools measure differently, so runs of different tools have no ratio.")
    parallel = [repeat.total for setup in arranged.setups for repeat in setup.repeats if repeat.runs[1:]]
    limits = [*_LIMITS, *([_PARALLEL_RATE] if parallel else ())]
    limits += [text for tool in sorted(arranged.baselines) for text in _LIMITS_OF_TOOL[tool]]
    has_bounds = any(total.least_latency_ms or total.least_end_to_end_ms for total in parallel)
    return {
        "kind": "summaries",
        "headline": [*(headline.sentence(*pair) for pair in pairs), *map(headline.sentence, alone)],
        "grouping": [*arranged.sentences, *([_PARALLEL_LATENCY] if has_bounds else ())],
        "warnings": warnings,
        "ignored": list(ignored),
        "cannot_show": list(dict.fromkeys(limits)),
        "summaries": list(map(_figures, runs)),
        "sources": list(map(_source, runs)),
        "parallel": list(map(_figures, parallel)),
        "setups": [_setup(setup, arranged.baselines[setup.typical.tool]) for setup in arranged.setups],
        "ratios": [_ratios(*pair) for pair in pairs],
    }


def _figures(run: Summary) -> dict[str, Any]:
    return {key: value for key, value in vars(run).items() if key not in _SOURCE}


def _source(run: Summary) -> dict[str, Any]:
    return {"name": run.name, "file": run.file, "line": run.line, "period": run.period and asdict(run.period)}


def _setup(setup: Setup, baseline: Setup) -> dict[str, Any]:
    typical, totals = setup.typical, [repeat.total for repeat in setup.repeats]
    rates = [run.records_per_s for run in totals if run.records_per_s is not None]

    def ranges(measures: dict[str, float], end_to_end: bool) -> dict[str, list[float]]:
        ends = {name: [end for run in totals for end in run.bounds(name, end_to_end) or ()] for name in measures}
        return {name: [min(each), max(each)] for name, each in ends.items()}

    return {
        "name": typical.name,
        "tool": typical.tool,
        "is_baseline": setup is baseline,
        "records_per_s": typical.records_per_s,
        "range_records_per_s": [min(rates), max(rates)] if rates else None,
        "runs": [run.name for run in setup.runs],
        "repeats": [[run.name for run in repeat.runs] for repeat in setup.repeats],
        "latency_ms": typical.latency_ms,
        "least_latency_ms": typical.least_latency_ms,
        "range_ms": ranges(typical.latency_ms, False),
        "end_to_end_ms": typical.end_to_end_ms,
        "least_end_to_end_ms": typical.least_end_to_end_ms,
        "range_end_to_end_ms": ranges(typical.end_to_end_ms, True),
    }


def _ratio(above: float | None, below: float | None) -> float | None:
    """None if a figure is missing or 0, which means below the tool's resolution."""
    return above / below if above and below and above < below * 1e18 else None


def _ratios(run: Summary, baseline: Summary) -> dict[str, Any]:
    """A latency of parallel clients, or one in whole milliseconds, has a range of ratios and no single ratio.

    The range has no upper end, None, if the baseline's latency may be 0.
    """
    found: dict[str, Any] = {
        "name": run.name,
        "tool": run.tool,
        "baseline": baseline.name,
        "records_per_s": _ratio(run.records_per_s, baseline.records_per_s),
        "fetch_records_per_s": _ratio(run.fetch_records_per_s, baseline.fetch_records_per_s),
    }
    for key, end_to_end in (("latency", False), ("end_to_end", True)):
        found[key], found[f"range_{key}"] = dict.fromkeys(MEASURES), {}
        for name in MEASURES:
            above, below = (each.true_bounds(name, end_to_end) or (None, None) for each in (run, baseline))
            low, high = _ratio(above[0], below[1]), _ratio(above[1], below[0])
            if low or high:
                found[key][name], found[f"range_{key}"][name] = high if low == high else None, [low or 0, high]
    return found


def _warnings(run: Summary) -> list[str]:
    if not run.has_figures:
        nothing = "No latency was measured, because no record was acknowledged."
        return ["No record was read." if run.is_consumer else nothing, *run.warnings]
    found = list(run.warnings)
    if (counted := (run.records or 0) + run.warm_up_records) < (run.requested_records or 0):
        found.append(
            f"The total counts {counted:,} of the {run.requested_records:,} records of --num-records, so the others "
            "failed or were not sent. They are not part of the latencies."
        )
    tails = {name: one_in for name, one_in in _TAILS.items() if name in run.latency_ms}
    if run.records and (thin := [name for name, one_in in tails.items() if run.records < one_in * _ENOUGH_BEYOND]):
        found.append(f"{run.records:,} records are too few for a stable {thin[0]}.")
    if len(run.intervals_ms) >= 3:
        first, later = run.intervals_ms[0], statistics.median(run.intervals_ms[1:])
        if first > _COLD_START * later and first > later + 1:
            found.append(
                f"The average latency was {number(first)} ms in the first interval and typically {number(later)} ms "
                "afterwards, so the figures probably include a warm-up."
            )
    return found
