"""Verdicts with their former arguments. Without a control, the first release assumed that there was no noise."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from spark_analysis.report.benchmark import comparison, goals
from spark_analysis.report.benchmark import knee as current_knee
from spark_analysis.report.benchmark.goals import Goal
from spark_analysis.report.benchmark.rounds import Rounds, Variant
from spark_analysis.statistics import stats
from spark_analysis.statistics.counts import QUANTILES, carried

Row = dict[str, Any]
PRIMARY = (500, 990)


def ratio_verdict(low: float | None, high: float | None, noise: float = 1.0) -> str:
    """The verdict on a ratio of latencies."""
    return stats.verdict(low, high, noise)


def goal_verdict(goal: Goal, low: float | None, high: float | None) -> str:
    """The verdict on a goal."""
    return goals.verdict(goal, low, high, _no_noise(goal))


def judged(goal: Goal, found: Row | None, *, why_not: str = "", note: str = "") -> Row:
    """The row of a goal; `found` has estimate, low, high and rounds."""
    return goals.evaluated(goal, found and {"not_shown": "", **found}, _no_noise(goal), why_not=why_not, note=note)


def compared(modes: list[Row], measured: Rounds, noise: list[Row]) -> list[Row]:
    """Every mode against the baseline, with the candidate's p50 and p99 as the primary endpoints."""
    known = {(row.get("part", "quiet"), row["per_thousand"]): row for row in noise}
    places = [{"part": part, "per_thousand": q} for part in comparison.PARTS for q in QUANTILES]
    noise = [{"factor": 1.0, **place, **known.get((place["part"], place["per_thousand"]), {})} for place in places]
    endpoints = [{"mode": "candidate", "against": "baseline", **p} for p in places if p["per_thousand"] in PRIMARY]
    return comparison.compared(modes, measured, noise, endpoints)


def knee(modes: Sequence[Row], found: Sequence[Row]) -> Row:
    """Steps, capacities and ratios of a ramp."""
    return current_knee.knee(modes, found, Rounds({}, {}))


def carries(self: Rounds, side: Variant, per_thousand: float) -> bool:
    """Whether the pooled sample of a variant is large enough for a quantile."""
    return carried(sum(sum(counts.values()) for counts in self.histograms[side].values()), per_thousand)


def _no_noise(goal: Goal) -> float:
    return 0.0 if goal.additive else 1.0
