"""Computes the scorecard's rows from its samples, and puts them into words."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median
from typing import Any

from spark_analysis.report.scorecard.cells import CELLS, Cell, Result
from spark_analysis.report.scorecard.raw import Sample
from spark_analysis.statistics.stats import signed_rank, signed_rank_ratio

MET, MISSED, INCONCLUSIVE, TOO_FEW = "met", "missed", "inconclusive", "too few rounds"
HEAD = ("load and measure", "Rackspan", "stock", "result", "95 % interval", "control / stock", "goal", "verdict")
_POINT = ("role", "acked_per_s", "latency_p50_ms", "latency_p99_ms")


def scorecard(samples: Sequence[Sample]) -> dict[str, Any]:
    """The run's part of the document. `missing` names the rows without a complete round."""
    found = [(cell, _row(cell, samples)) for cell in CELLS]
    curve = [sample for sample in samples if sample["load"] == "curve" and "latency_p50_ms" in sample]
    return {
        "rows": [row for _, row in found if row],
        "missing": [cell.title for cell, row in found if not row],
        "curve": [{name: sample[name] for name in _POINT} for sample in curve],
        "fetchers": {s["load"]: s["fetchers"] for s in samples if s["role"] == "control"},
        "failover_rates": [[s["role"], s["rate"]] for s in samples if s["load"] == "failover"],
    }


def _row(cell: Cell, samples: Sequence[Sample]) -> dict[str, Any] | None:
    own = [sample for sample in samples if sample["load"] == cell.load and sample.get(cell.figure)]
    ours, stock, control = (
        {sample["round"]: sample[cell.figure] for sample in own if sample["role"] == role}
        for role in ("rackspan", "stock", "control")
    )
    rounds = sorted(ours.keys() & stock.keys())
    if not rounds:
        return None
    rtt_ms = max(sample["rtt_ms"] for sample in own)
    results = [cell.result.of(ours[n], stock[n], rtt_ms) for n in rounds]
    estimator = signed_rank_ratio if cell.result is Result.RATIO else signed_rank
    interval = estimator(results)
    controlled = [n for n in rounds if n in control]
    again = estimator([cell.result.of(ours[n], control[n], rtt_ms) for n in controlled])
    ends = [interval.low, interval.high, again.low, again.high] if interval and again else []
    return {
        "title": cell.title,
        "rackspan": median(ours[n] for n in rounds),
        "stock": median(stock[n] for n in rounds),
        "unit": cell.unit,
        "by_round": results,
        "result": interval.estimate if interval else median(results),
        "result_unit": cell.result.value,
        "interval": interval and [interval.low, interval.high],
        "control": median(control[n] / stock[n] for n in controlled) if controlled else None,
        "goal": cell.goal,
        "verdict": _verdict(cell, ends),
    }


def _verdict(cell: Cell, ends: Sequence[float]) -> str:
    """A verdict must hold for the intervals against both stock Kafka and its control."""
    if cell.goal is None:
        return ""
    if not ends:
        return TOO_FEW
    reached = [end >= cell.goal if cell.more_is_better else end <= cell.goal for end in ends]
    return MET if all(reached) else INCONCLUSIVE if any(reached) else MISSED


def texts(data: dict[str, Any]) -> list[list[str]]:
    """The cells below `HEAD`."""
    return [
        [
            row["title"],
            *(f"{_digits(row[side])} {row['unit']}" for side in ("rackspan", "stock")),
            f"{row['result']:.2f} {row['result_unit']}",
            " to ".join(f"{end:.2f}" for end in row["interval"] or ()) or "-",
            "-" if row["control"] is None else f"{row['control']:.2f}",
            "-" if row["goal"] is None else f"{row['goal']:g}",
            row["verdict"] or "-",
        ]
        for row in data["rows"]
    ]


def findings(data: dict[str, Any]) -> list[str]:
    lists = {
        "Not measured": data["missing"],
        "Fetchers of stock Kafka": [f"{load} {count}" for load, count in data["fetchers"].items()],
        "Records/s during the failovers": [f"{side} {rate:,}" for side, rate in data["failover_rates"]],
    }
    return [f"{title}: {'; '.join(items)}." for title, items in lists.items() if items]


def _digits(value: float) -> str:
    return f"{value:,.0f}" if value >= 99.95 else f"{value:#.3g}"
