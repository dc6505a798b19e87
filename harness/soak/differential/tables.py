"""The tables of margins and ratios in a campaign's report. Pure."""

import statistics
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from harness.common.markdown import table
from harness.soak.differential.margins import LIGHTER, SATURATING, TIMED_FIGURES, Margin, Noise, timed_margins

_FIGURES = (*TIMED_FIGURES, "live heap MB")


@dataclass(frozen=True)
class Comparison:
    """The figures of both sides in one attempt, and the names of those that are beyond their limits."""

    label: str
    candidate: Mapping[str, float]
    baseline: Mapping[str, float]
    missed: Collection[str] = ()


def ratios(candidate: Mapping[str, float], baseline: Mapping[str, float]) -> dict[str, float]:
    """The candidate's figures divided by the baseline's, where those are not 0."""
    shared = [figure for figure in _FIGURES if figure in candidate and baseline.get(figure)]
    return {figure: round(candidate[figure] / baseline[figure], 3) for figure in shared}


def ratio_table(comparisons: Sequence[Comparison]) -> str:
    """One row for each attempt, and the range of each column."""
    rows = [(one.label, *(_cell(one, figure) for figure in _FIGURES)) for one in comparisons]
    found = [ratios(one.candidate, one.baseline) for one in comparisons]
    columns = [[each[figure] for each in found if figure in each] for figure in _FIGURES]
    rows.append(("Lowest", *(f"{min(column):.2f}" if column else "" for column in columns)))
    rows.append(("Median", *(f"{statistics.median(column):.2f}" if column else "" for column in columns)))
    rows.append(("Highest", *(f"{max(column):.2f}" if column else "" for column in columns)))
    return table(("Draw", *_FIGURES), rows, right=range(1, len(_FIGURES) + 1))


def _cell(one: Comparison, figure: str) -> str:
    if figure not in one.candidate or figure not in one.baseline:
        return ""
    ours, theirs = one.candidate[figure], one.baseline[figure]
    text = f"{ours / theirs:.2f}" if theirs else f"{ours:g} / 0"
    return f"**{text}**" if figure in one.missed else text


def margin_table(noise: Noise) -> str:
    """The factor that the control needed for each timed figure, and the limit that follows from it."""
    rows = []
    for figure in TIMED_FIGURES:
        row = [figure]
        for kind in (LIGHTER, SATURATING):
            needed = noise.get(kind, {})
            row += [f"{needed[figure]:.2f}" if figure in needed else "none", _limit(timed_margins(needed)[figure])]
        rows.append(row)
    return table(("Figure", f"Control, {LIGHTER}", "Limit", f"Control, {SATURATING}", "Limit"), rows, right=(1, 3))


def _limit(margin: Margin) -> str:
    slack = f" {'-' if margin.slack < 0 else '+'} {abs(margin.slack):.3g}" if margin.slack else ""
    return f"{margin.factor:.2f} x baseline{slack}"
