"""Warnings of a benchmark: blocks that do not count, differences from the plan, errors of the ideal, a busy machine."""

from typing import Any

from spark_analysis.report import words
from spark_analysis.report.benchmark import plan
from spark_analysis.report.benchmark.oracle import early

# Processor time per record, first rounds / last rounds, from which brokers may still have been compiling.
_NOT_WARM = 1.25
# Extra CPU time per record, as a share of the median latency, below which it cannot matter to that latency.
_NEGLIGIBLE = 0.02


def bench_warnings(name: str, data: dict[str, Any]) -> list[str]:
    """One sentence each, the name of the run in front."""
    found = [*_blocks(data), *(f"{sentence}." for sentence in plan.sentences(data["plan"]))]
    modes = data["oracle"]["modes"] if data["oracle"] else []
    found += [f"{text}: the ideal is wrong there." for mode in modes if (text := early(mode))]
    is_full_speed = data.get("knee") and data["workload"]["load"].get("unanswered_kib")
    if not is_full_speed and data["cpu_busy"] is not None and data["cpu_busy"] >= words.SATURATED:
        found.append(words.machine(data))
    return [f"{name}: {sentence}" for sentence in found + _not_warm(data)]


def _not_warm(data: dict[str, Any]) -> list[str]:
    """The mode whose brokers became faster most, if that is much."""
    modes = [row for row in data["processor_time"]["modes"] if _matters(row, data)] if data["processor_time"] else []
    factor, mode = max(((row["first_over_last"] or 0, row["mode"]) for row in modes), default=(0, ""))
    if factor < _NOT_WARM:
        return []
    return [
        f"with {mode}, the brokers used {factor:.2f} times as much CPU time per record in the first rounds as in the "
        "last: they may not have been warmed up. Raise blocks.warmup_in_turns."
    ]


def _matters(row: dict[str, Any], data: dict[str, Any]) -> bool:
    """False if the run measures only latency, and the mode's extra CPU time was too small to change its median.

    Without the optimizing compiler (`jvm: quick`), CPU time says nothing about production.
    """
    if data["workload"].get("cluster", {}).get("jvm") != "quick" or not row["first_over_last"]:
        return True
    medians = [r["value_us"] for r in data["pooled"] if (r["role"], r["per_thousand"]) == (row["role"], 500)]
    # Seconds per million records are microseconds per record.
    extra_us = row["seconds"] * (row["first_over_last"] - 1)
    return not medians or any(median is None or extra_us >= _NEGLIGIBLE * median for median in medians)


def _blocks(data: dict[str, Any]) -> list[str]:
    """Invalid parts with the first reason, and by mode; modes that saturated the machine by themselves."""
    invalid, total, out = data["invalid"], len(data["blocks"]), []
    if noisy := data.get("noisy"):
        out.append(
            f"the figures are noisy, so only effects that exceed the noise have a verdict: they include {len(noisy)} "
            f"of {total} measured periods that were disturbed (first reason: {noisy[0]['noisy'][0]}). Repeat the run "
            "on an idle machine, or lower the rate."
        )
    if invalid:
        first = invalid[0]["invalid"][0]
        of = [(row["invalid"] - row["missing"], row["ran"] - row["missing"], row["mode"]) for row in data["selected"]]
        by_mode = [f"{bad} of {ran} with {mode}" for bad, ran, mode in of if bad]
        out.append(
            f"{len(invalid)} of {total} measured periods are invalid and were skipped ({', '.join(by_mode)}); "
            f"first reason: {first}."
        )
    for row in data["selected"]:
        if row["missing"]:
            out.append(
                f"{row['mode']} has no block in {row['missing']} of {row['ran']} rounds, which count as invalid."
            )
        if row["saturated"]:
            blocks = f"{row['saturated']} of {row['ran']} blocks"
            out.append(f"{row['mode']} saturated the machine by itself in {blocks}, which count as the slowest.")
    return out
