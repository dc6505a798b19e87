"""Pictures as inline SVG whose colours are CSS variables of the page, so that they follow its light or dark theme."""

import html
import io
import re
import statistics
import warnings
import zlib
from collections.abc import Sequence
from typing import Any

import matplotlib

matplotlib.use("svg")
from matplotlib import pyplot as plt
from matplotlib.ticker import LogLocator

# Stand-in colours, replaced by CSS variables in the SVG text.
INK, GRID, SHADE, MARK = "#010101", "#020202", "#030303", "#040404"
SERIES = [f"#0505{n:02x}" for n in range(10, 18)]
_LABEL_WIDTH = 0.09  # of a peak's label, as a share of the time axis
VARIABLES = {
    INK: "var(--ink)",
    GRID: "var(--grid)",
    SHADE: "var(--shade)",
    MARK: "var(--mark)",
    **{colour: f"var(--s{n})" for n, colour in enumerate(SERIES)},
}
_EVENTS = 12  # that get a label
_KINDS, _OTHER = 5, "other outcomes"
GOOD, SECOND = SERIES[0], SERIES[1]
_ROLES = {"candidate": GOOD, "baseline": SECOND, "least": SERIES[3], "control": SERIES[7], "stock": SERIES[4]}
STYLE: Any = {
    "svg.fonttype": "none",
    "text.parse_math": False,
    "font.family": "sans-serif",
    "font.size": 10,
    "text.color": INK,
    "axes.edgecolor": GRID,
    "axes.labelcolor": INK,
    "axes.grid": True,
    "axes.axisbelow": True,
    "axes.spines.top": False,
    "axes.spines.right": False,
    "axes.titlesize": 10,
    "axes.titlelocation": "left",
    "grid.color": GRID,
    "grid.linewidth": 0.6,
    "xtick.color": INK,
    "ytick.color": INK,
    "legend.frameon": False,
    "legend.fontsize": 9,
}


def fate_names(rows: Sequence[dict[str, Any]]) -> list[str]:
    """Outcomes in the order of drawing: acknowledged, then by number of records; the rarest are drawn as one."""
    totals: dict[str, int] = {}
    for row in rows:
        totals[_fate(row)] = totals.get(_fate(row), 0) + row["records"]
    names = sorted(totals, key=lambda n: (n != "OK", -totals[n], n))
    return names if len(names) <= _KINDS + 1 else [*names[:_KINDS], _OTHER]


def fate_colours(names: Sequence[str]) -> list[str]:
    """A colour for each of these outcomes: always the same one for acknowledged records, the last one for the rest."""
    others = iter(SERIES[2:])
    return [GOOD if name == "OK" else next(others, SERIES[-1]) for name in names]


def shown_fate(row: dict[str, Any], names: Sequence[str]) -> str:
    """The one of these outcomes that a row of records is drawn as."""
    return _fate(row) if _fate(row) in names else _OTHER


def mode_colour(data: dict[str, Any], role: str) -> str:
    """The colour of a benchmark's mode in all pictures."""
    others = [m["role"] for m in data["modes"] if m["role"] not in _ROLES]
    return _ROLES.get(role) or SERIES[5 + others.index(role) % 2]


def marked(segments: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    """The segments whose begin is marked by a line."""
    return [segment for segment in segments if segment["kind"] in ("config", "isr-restored")]


def span_within(rows: Sequence[dict[str, Any]], end: float) -> list[dict[str, Any]]:
    """The samples of the ISR that lie on the time axis; sampling begins before the first record."""
    return [row for row in rows if 0 <= row["at_s"] <= end]


def event_rows(data: dict[str, Any]) -> list[dict[str, Any]]:
    """The first faults and marked changes of an outage, in order of time."""
    rows = [{"label": w["label"], "at_s": w["begin_s"], "end_s": w["end_s"], "fault": True} for w in data["windows"]]
    rows += [{"label": s["label"], "at_s": s["at_s"], "fault": False} for s in marked(data["segments"])]
    return sorted(rows, key=lambda row: row["at_s"])[:_EVENTS]


def log_steps(low: float, high: float) -> tuple[int, ...]:
    """The steps between powers of ten that get a label on a logarithmic axis."""
    return (1, 2, 5) if high < 50 * low else (1,)


def _fate(row: dict[str, Any]) -> str:
    return str(row["outcome"]) + (f" ({row['cause']})" if row["cause"] else "")


def peaks(totals: Sequence[float], limit: float) -> list[tuple[int, float]]:
    """The last bucket and the highest total of each group above the limit that has room for only one label."""
    found: list[tuple[int, float]] = []
    for bucket, total in enumerate(totals):
        if total > limit:
            is_close = found and bucket - found[-1][0] <= max(1, _LABEL_WIDTH * len(totals))
            found.append((bucket, max(total, found.pop()[1]) if is_close else total))
    return found


def rate_limit(totals: Sequence[float]) -> float:
    """A little above the highest total, or above the usual ones if it is far higher."""
    return 1.1 * min(max(totals), 3 * statistics.median([t for t in totals if t > 0] or [1.0]))


def legend(name: str) -> str:
    """An outcome in words."""
    return {"OK": "acknowledged", "UNANSWERED": "no response"}.get(name, name)


def log_ms(axis: Any) -> None:
    axis.set_yscale("log")
    axis.set_ylabel("ms")
    low, high = axis.get_ylim()
    axis.yaxis.set_major_locator(LogLocator(subs=log_steps(low, high), numticks=9))
    axis.yaxis.set_major_formatter(lambda value, _: f"{value:g}")
    axis.yaxis.set_minor_formatter(lambda value, _: "")


def svg(figure: Any, title: str, variant: str = "") -> str:
    out = io.StringIO()
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "Glyph .* missing")  # the browser draws the text, with its own fonts
        figure.savefig(
            out, format="svg", transparent=True, bbox_inches="tight", metadata={"Date": None, "Creator": None}
        )
    plt.close(figure)
    return inline(out.getvalue(), title, variant)


def inline(text: str, title: str, variant: str = "") -> str:
    """An SVG file as an element that scales with the page, and has its colours."""
    text = text[text.index("<svg") :]
    text = re.sub(r"<metadata>.*?</metadata>", "", text, flags=re.DOTALL)
    text = re.sub(r'<svg ([^>]*?)height="[^"]*"', r"<svg \1", text, count=1)
    text = re.sub(r'<svg ([^>]*?)width="[^"]*"', r"<svg \1", text, count=1)
    text = text.replace("<svg ", f'<svg role="img" aria-label="{html.escape(title)}" ', 1)
    # Names inside the file must be unique on a page that holds several pictures.
    salt = f"c{zlib.crc32((title + variant).encode()):x}"
    for colour, variable in VARIABLES.items():
        text = text.replace(colour, variable)
    text = re.sub(r'(\bid="|href="#|url\(#)', rf"\g<1>{salt}-", text)
    return text
