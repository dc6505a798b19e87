"""The document of a report on summaries: figures side by side, and the limits of such a comparison."""

from __future__ import annotations

import statistics
from collections.abc import Sequence
from dataclasses import asdict
from typing import Any

from spark_analysis.summaries.perf_test import FAILED_RECORDS
from spark_analysis.summaries.repeats import Setup, grouped
from spark_analysis.summaries.summary import CONSUMER_PERF_TEST, MEASURES, OPENMESSAGING, PERF_TEST, Summary, number

_LIMITS = (
    "Whether a difference is real. Each file is one run, without alternating rounds or a control, so there is no "
    "confidence interval and no verdict. Repeat each setting to see how much it varies.",
    "Whether acknowledged records were lost or duplicated. None of the tools compares them with the topic's contents.",
    "Whether the runs are alike. The files record neither acks, the cluster's settings nor the load on the machines.",
    "Percentiles over several runs or producers. Percentiles cannot be added or averaged, so repeats show the median "
    "and the range of their runs' figures.",
)
_LIMITS_OF_TOOL = {
    PERF_TEST: (
        f"The effect of errors, because {PERF_TEST} does not print its version. {FAILED_RECORDS}",
        f"The full effect of a stall. {PERF_TEST} times a record from its actual send, not from its scheduled time. "
        "With --throughput -1, its latency is mostly time spent in the producer's buffer.",
        f"Differences below 1 ms. {PERF_TEST} measures whole milliseconds, and computes percentiles from a sample of "
        "the records in runs of a million or more.",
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
_SAME_RATE = 1.1
_COLD_START = 2.0


def build(runs: Sequence[Summary], ignored: Sequence[str] = ()) -> dict[str, Any]:
    """The document. The first set-up of each tool is the baseline of its others. `ignored` files had no results."""
    setups = grouped(runs)
    typical = [setup.typical for setup in setups]
    baselines = {run.tool: run for run in reversed(typical)}
    pairs = [(run, baselines[run.tool]) for run in typical if run is not baselines[run.tool]]
    compared = {run.tool for run, _ in pairs}
    warnings = [f"{run.name}: {text}" for run in runs for text in _warnings(run)]
    warnings += [text for run, baseline in pairs if not run.is_consumer for text in _unlike(run, baseline)]
    warnings += _unlike_records([run for run in runs if run.is_consumer])
    if ignored:
        warnings.append(f"{len(ignored)} file(s) without results were ignored, starting with {', '.join(ignored[:5])}.")
    if len(baselines) > 1:
        warnings.append("The tools measure differently, so runs of different tools have no ratio.")
    return {
        "kind": "summaries",
        "headline": [_compared(*pair) for pair in pairs] + [_alone(run) for run in typical if run.tool not in compared],
        "warnings": warnings,
        "cannot_show": [*_LIMITS, *(text for tool in sorted(baselines) for text in _LIMITS_OF_TOOL[tool])],
        "summaries": [asdict(run) for run in runs],
        "setups": list(map(_setup, setups)),
        "ratios": [_ratios(*pair) for pair in pairs],
    }


def _setup(setup: Setup) -> dict[str, Any]:
    values = {name: [run.latency_ms[name] for run in setup.runs] for name in setup.typical.latency_ms}
    rates = [run.records_per_s for run in setup.runs]
    return {
        "name": setup.typical.name,
        "tool": setup.typical.tool,
        "records_per_s": setup.typical.records_per_s,
        "range_records_per_s": [min(rates), max(rates)],
        "runs": [run.name for run in setup.runs],
        "latency_ms": setup.typical.latency_ms,
        "range_ms": {name: [min(each), max(each)] for name, each in values.items()},
    }


def _p99(run: Summary) -> str:
    return f"{number(run.latency_ms['p99'])} ms" if "p99" in run.latency_ms else "unknown"


def _alone(run: Summary) -> str:
    if run.is_consumer:
        return f"The consumer read {number(run.records_per_s)} records/s in {run.name}{_while_fetching(run)}."
    return f"p99 latency is {_p99(run)} in {run.name}, at {number(run.records_per_s)} records/s."


def _while_fetching(*runs: Summary) -> str:
    rates = [number(run.fetch_records_per_s) for run in runs if run.fetch_records_per_s]
    return f" ({' and '.join(rates)} without the time to join the group)" if len(rates) == len(runs) else ""


def _compared(run: Summary, baseline: Summary) -> str:
    if run.is_consumer:
        return (
            f"The consumer read {number(run.records_per_s)} records/s in {run.name}, compared with "
            f"{number(baseline.records_per_s)} in {baseline.name}{_while_fetching(run, baseline)}."
        )
    return (
        f"p99 latency is {_p99(run)} in {run.name}, compared with {_p99(baseline)} in {baseline.name}, "
        f"at {number(run.records_per_s)} and {number(baseline.records_per_s)} records/s."
    )


def _ratios(run: Summary, baseline: Summary) -> dict[str, Any]:
    """A ratio is None if a latency is missing or 0, which means below the tool's resolution."""

    def ratio(above: float | None, below: float | None) -> float | None:
        return above / below if above and below and above < below * 1e18 else None

    return {
        "name": run.name,
        "tool": run.tool,
        "baseline": baseline.name,
        "records_per_s": ratio(run.records_per_s, baseline.records_per_s),
        "fetch_records_per_s": ratio(run.fetch_records_per_s, baseline.fetch_records_per_s),
        "latency": {name: ratio(run.latency_ms.get(name), baseline.latency_ms.get(name)) for name in MEASURES},
    }


def _warnings(run: Summary) -> list[str]:
    if run.is_consumer:
        return run.warnings if run.records else ["No record was read.", *run.warnings]
    if not run.latency_ms:
        return ["No latency was measured, because no record was acknowledged.", *run.warnings]
    found = list(run.warnings)
    if run.records and (thin := [name for name, one_in in _TAILS.items() if run.records < one_in * _ENOUGH_BEYOND]):
        found.append(f"{run.records:,} records are too few for a stable {thin[0]}.")
    if len(run.intervals_ms) >= 3:
        first, later = run.intervals_ms[0], statistics.median(run.intervals_ms[1:])
        if first > _COLD_START * later and first > later + 1:
            found.append(
                f"The average latency was {number(first)} ms in the first interval and typically {number(later)} ms "
                "afterwards, so the figures probably include a warm-up."
            )
    return found


def _unlike_records(consumers: Sequence[Summary]) -> list[str]:
    """A warning if consumers read records of different sizes."""
    sizes = {
        run.name: run.mib_per_s * 2**20 / run.records_per_s for run in consumers if run.mib_per_s and run.records_per_s
    }
    if not sizes or max(sizes.values()) <= _SAME_RATE * min(sizes.values()):
        return []
    ends = (
        f"{number(sizes[name])} bytes in {name}"
        for name in (min(sizes, key=sizes.__getitem__), max(sizes, key=sizes.__getitem__))
    )
    return [f"The average record has {' and '.join(ends)}, which also affects the rate."]


def _unlike(run: Summary, baseline: Summary) -> list[str]:
    """Reasons why the latencies of two runs were not measured under the same load."""
    low, high = sorted((run.records_per_s, baseline.records_per_s))
    differences = ["throughput"] if low and high > _SAME_RATE * low else []
    for detail in ("record size, bytes", "topics", "partitions per topic", "producers per topic"):
        if len({each.details[detail] for each in (run, baseline) if detail in each.details}) > 1:
            differences.append(detail.removesuffix(", bytes"))
    if not differences:
        return []
    return [f"{run.name} and {baseline.name} differ in {', '.join(differences)}, which also affects latency."]
