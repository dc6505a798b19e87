"""The tables on the price: the goals, the ratios with equal settings, and every variant with its bytes."""

from collections.abc import Sequence
from typing import Any

from spark_analysis.report.scorecard.variants import FIGURES, STOCK
from spark_analysis.report.tuning import named

Table = tuple[Sequence[str], list[list[str]]]
_LOADS = {
    **dict.fromkeys(("no-delay", "near"), "ordinary"),
    "peak-no-delay": "peak",
    "events": "lz4 events",
    "crossing": "2,000 records/s",
    "crossing-light": "50 records/s",
    "narrow": "full speed over 40 Mbit/s",
}
_TWO_SITES = ("crossing", "crossing-light", "narrow")
_GOALS = ("price", "round trip", "case", "result", "95 % interval or range", "rounds", "goal", "verdict")
_EQUAL = ("equal settings: Rackspan / stock", "client settings", "best for", "p50 or cycle", "records/s", "CPU")
_EACH = ("broker", "settings", "rounds", "p50, ms", "records/s", "CPU, µs", "bytes between racks", "bytes on disk")


def tables(data: dict[str, Any]) -> list[Table]:
    """The heads and cells; a table can be empty."""
    three = [row for row in data["variants"] if row["load"] not in _TWO_SITES]
    two = [row for row in data["variants"] if row["load"] in _TWO_SITES]
    return [
        (_GOALS, [_goal(row) for row in data["goals"]]),
        ([*_EQUAL, *_EACH[-2:]], [_equal(row) for row in data["equal"] if row["load"] not in _TWO_SITES]),
        (["each variant, per record", *_EACH, "JIT / CPU"], [[*_each(r), f"{r['jit_share']:.0%}"] for r in three]),
        (
            ["two sites, per record", *_EACH, "bytes into the far site per byte"],
            [[*_each(row), _number(row["crossings"])] for row in two],
        ),
    ]


def load_name(row: dict[str, Any]) -> str:
    return f"{_LOADS.get(row['load'], row['load'])} at {row['rtt_ms']:g} ms"


def _goal(row: dict[str, Any]) -> list[str]:
    ends = row["interval"] or [min(row["by_round"]), max(row["by_round"])]
    result = [_ratio(row["estimate"]), " to ".join(map(_ratio, ends)), str(len(row["by_round"]))]
    return [row["title"], f"{row['rtt_ms']:g} ms", row["case"], *result, row["goal"], row["verdict"]]


def _equal(row: dict[str, Any]) -> list[str]:
    def cell(found: dict[str, Any] | None) -> str:
        if found is None:
            return "-"
        interval = f" ({' to '.join(map(_ratio, found['interval']))})" if found["interval"] else ""
        return _ratio(found["estimate"]) + interval

    names = [load_name(row), named(row["settings"]) or "the defaults", " and ".join(row["best_of"]) or "-"]
    return [*names, *(cell(row["ratios"][figure]) for figure in FIGURES)]


def _each(row: dict[str, Any]) -> list[str]:
    names = [load_name(row), "stock" if row["role"] in STOCK else "Rackspan", named(row["settings"]) or "the defaults"]
    return [*names, str(row["rounds"]), *(_number(row[figure]) for figure in FIGURES)]


def _ratio(value: float) -> str:
    return f"{value:,.0f}" if value >= 20 else f"{value:.2f}"


def _number(value: float | None) -> str:
    return "-" if value is None else f"{value:,.0f}" if value >= 99.95 else f"{value:#.3g}"
