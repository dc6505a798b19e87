"""The plot of ratios: estimate, interval, noise, goal and floor of each, on one logarithmic scale."""

import math
import textwrap
from collections.abc import Sequence
from typing import Any

from matplotlib import pyplot as plt
from matplotlib.ticker import NullLocator

from spark_analysis.report import words
from spark_analysis.report.charts import GOOD, GRID, INK, SECOND, SERIES, SHADE, STYLE, svg

_BAD, _OPEN = SERIES[2], SERIES[7]
_COLOURS = {"✓": GOOD, "✗": _BAD}
_SHAPES = {"✓": "o", "✗": "X"}
WIDE, NARROW, _LINE = 10.5, 3.8, 0.19  # inches: of the plot on a desktop and on a phone, and of a line of text
_COLUMNS = 13  # characters in an inch
_STRIP, _GAP = 1.3, 0.6  # heights, in lines


def forest(rows: Sequence[dict[str, Any]], name: str, width: float = WIDE) -> str:
    """The SVG text; empty without a finite ratio. Rows are those of first_screen.ratios."""
    drawn = [row for row in rows if math.isfinite(row["estimate"]) and row["estimate"] > 0]
    if not drawn:
        return ""
    labels = [_label(row, int(width * _COLUMNS)) for row in drawn]
    height = sum(len(lines) + _STRIP + _GAP for lines in labels)
    with plt.rc_context({**STYLE, "svg.hashsalt": name, "axes.grid": False}):
        figure = plt.figure(figsize=(width, _LINE * height))
        axis = figure.add_axes((0, 0, 1, 1))
        low, high = _limits(drawn)
        ticks = _ticks(low, high)
        top = 0.0
        for row, lines in zip(drawn, labels, strict=True):
            for line in lines:
                top += 1
                axis.text(0, top - 0.2, line, transform=axis.get_yaxis_transform())
            _strip(axis, top + _GAP / 2, row, (low, high), ticks)
            top += _STRIP + _GAP
        axis.set_xscale("log")
        axis.set_xlim(low, high)
        axis.set_ylim(height, 0)
        axis.set_yticks([])
        axis.spines["left"].set_visible(False)
        axis.set_xticks(ticks, [f"{t:g}" for t in ticks])
        axis.xaxis.set_minor_locator(NullLocator())
        axis.set_xlabel("ratio (log scale); below 1 is lower than the baseline")
        return svg(figure, f"Ratios of {name}: " + "; ".join(map(_text, drawn)), variant=str(width))


def _label(row: dict[str, Any], columns: int) -> list[str]:
    """The lines above a row's strip: what is compared, then the result."""
    result = _text(row).removeprefix(f"{row['what']}: ")
    return [*textwrap.wrap(f"{row['mark']} {row['run']}: {row['what']}", columns), *textwrap.wrap(result, columns)]


def _ticks(low: float, high: float) -> list[float]:
    steps = (1, 2, 5) if high < 200 * low else (1,)
    return [t for power in range(-4, 4) for step in steps if low <= (t := step * 10.0**power) <= high]


def _strip(axis: Any, top: float, row: dict[str, Any], limits: tuple[float, float], ticks: Sequence[float]) -> None:
    """Draws a row below its label. Vertical lines end with the strip, so that none crosses a label."""
    (low, high), bottom, middle = limits, top + _STRIP, top + _STRIP / 2
    colour, noise = _COLOURS.get(row["mark"], _OPEN), row["noise"]
    if noise is not None:
        axis.fill_betweenx([top, bottom], max(low, 1 / noise), min(high, noise), color=SHADE, linewidth=0)
    axis.hlines(middle, low, high, color=GRID, linewidth=0.6)
    axis.vlines(ticks, top, bottom, color=GRID, linewidth=0.6)
    axis.vlines(1, top, bottom, color=SECOND, linewidth=1.2)
    for name, style in (("goal", "-"), ("floor", ":")):
        if row[name] is not None:
            axis.vlines(row[name], top, bottom, color=INK, linestyle=style, linewidth=1.4)
    if row["low"] is not None:
        ends = [min(max(end, low), high) for end in (row["low"], row["high"])]
        axis.plot(ends, [middle] * 2, color=colour, linewidth=2.4, solid_capstyle="butt")
    axis.plot(row["estimate"], middle, marker=_SHAPES.get(row["mark"], "D"), color=colour, markersize=7)


def _text(row: dict[str, Any]) -> str:
    span = f" ({words.span(row)})" if row["low"] is not None else ""
    return f"{row['what']}: {words.number(row['estimate'])}{span}, {words.verdict(row['verdict'])}"


def _limits(rows: Sequence[dict[str, Any]]) -> tuple[float, float]:
    """Ends of the scale: all estimates and limits, and of intervals what is within a factor of 10 of these."""
    known = [1.0] + [row[name] for row in rows for name in ("estimate", "goal", "floor") if row[name]]
    low, high = min(known), max(known)
    ends = [row[name] for row in rows for name in ("low", "high") if row[name] and math.isfinite(row[name])]
    low, high = max(min([low, *ends]), low / 10), min(max([high, *ends]), high * 10)
    return low / 1.15, high * 1.15
