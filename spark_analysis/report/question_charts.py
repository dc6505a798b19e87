"""The pictures of questions.py. Their vertical unit is a line of text, and they are narrow enough for a phone."""

from typing import Any

from matplotlib import pyplot as plt
from matplotlib.patches import Patch

from spark_analysis.report.charts import GOOD, GRID, INK, SECOND, SERIES, STYLE, svg
from spark_analysis.report.site_loss import KEPT, LOST, REJECTED, UNCHECKED, WAITING

NARROW, WIDE, _LINE = 3.6, 8.0, 0.2  # inches
_STATES: dict[str, dict[str, Any]] = {
    KEPT: {"label": "acknowledged", "facecolor": GOOD},
    LOST: {"label": "acknowledged, then lost", "facecolor": SERIES[2], "hatch": "xxx", "edgecolor": INK},
    UNCHECKED: {"label": "not read back", "facecolor": SECOND},
    REJECTED: {"label": "rejected", "facecolor": SERIES[3]},
    WAITING: {"label": "no response", "facecolor": GRID},
}
_BARS = {"stock": SERIES[7], "tuned": SERIES[4], "no-flush": SERIES[3], "baseline": SECOND, "candidate": GOOD}


def picture(question: dict[str, Any], width: float = NARROW) -> str:
    """The SVG text, with the answer as its description."""
    with plt.rc_context({**STYLE, "svg.hashsalt": question["id"], "axes.grid": False, "hatch.linewidth": 0.4}):
        figure = plt.figure()
        axis = figure.add_axes((0, 0, 1, 1))
        lines = _timelines(axis, question, width) if "setups" in question else _bars(axis, question["groups"])
        figure.set_size_inches(width, lines * _LINE)
        axis.set_ylim(lines, 0)
        axis.set_yticks([])
        axis.spines["left"].set_visible(False)
        return svg(figure, question["answer"])


def _text(axis: Any, line: float, text: str, x: float = 0, **style: Any) -> None:
    axis.text(x, line - 0.25, text, transform=axis.get_yaxis_transform(), **style)


def _timelines(axis: Any, question: dict[str, Any], width: float) -> float:
    """One strip for each set-up, with the events below. Returns the height."""
    setups, events, line = question["setups"], question["events"], 0.0
    stretches = [stretch for row in setups for stretch in row["stretches"]]
    end = max([1.0, *(stretch["end_s"] for stretch in stretches)])
    for row in setups:
        lost = "not checked" if row["lost"] is None else f"{row['lost']:,} records lost"
        _text(axis, line + 1, row["label"], weight="bold")
        _text(axis, line + 2, lost, weight="bold", color=GOOD if row["lost"] == 0 else SERIES[2])
        _text(axis, line + 2, f"no writes for {row['unavailable_s']:,.0f} s", 1, ha="right")
        for stretch in row["stretches"]:
            span = (stretch["begin_s"], stretch["end_s"] - stretch["begin_s"])
            axis.broken_barh([span], (line + 2.2, 1.4), linewidth=0, **_STATES[stretch["state"]])
        axis.vlines([event["at_s"] for event in events], line + 2.1, line + 3.8, color=INK, linewidth=1)
        line += 4.1
    for number, event in enumerate(events):
        is_left = event["at_s"] < 0.7 * end
        bottom = line + (len(events) - number if is_left else len(events))
        axis.vlines(event["at_s"], line - 0.4, bottom, color=INK, linewidth=1)
        x = event["at_s"] / end + (0.01 if is_left else -0.01)
        _text(axis, bottom, event["label"], x, fontsize=9, ha="left" if is_left else "right")
    line += len(events) + 0.3
    axis.set_xlim(0, end)
    axis.xaxis.set_major_formatter("{x:g} s")
    shown = [
        Patch(linewidth=0, **style) for state, style in _STATES.items() if state in {s["state"] for s in stretches}
    ]
    place = {"loc": "upper left", "bbox_to_anchor": (0, -1.6 / line), "borderaxespad": 0, "borderpad": 0}
    axis.legend(handles=shown, ncols=2 if width < WIDE else len(_STATES), handlelength=1.2, **place)
    return line


def _bars(axis: Any, groups: list[dict[str, Any]]) -> float:
    """Labelled bars from zero, each group on its own scale. Returns the height."""
    line = 0.0
    for group in groups:
        _text(axis, line + 1, group["title"], weight="bold")
        line += 1.3
        longest = max(bar["value"] for bar in group["bars"]) or 1
        for bar in group["bars"]:
            _text(axis, line + 1, bar["label"], fontsize=9.5)
            _text(axis, line + 1, bar["text"], 1, ha="right", fontsize=9.5)
            axis.broken_barh([(0, max(bar["value"] / longest, 0.004))], (line + 1.1, 1.1), facecolor=_BARS[bar["role"]])
            line += 2.5
        line += 0.8
    axis.set_xlim(0, 1)
    axis.set_axis_off()
    return line - 0.8
