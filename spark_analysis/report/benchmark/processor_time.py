"""Processor time of the brokers per acknowledged record: what a mode costs them, whatever else runs (P0)."""

import math
from collections.abc import Mapping, Sequence
from statistics import median
from typing import Any

from spark_analysis.report.benchmark.blocks import FAULT, spoilt
from spark_analysis.report.benchmark.rounds import Rounds, divided, noise_and_verdict, noise_of, per_round

_COST = "cost"


def processor_time(
    modes: Sequence[Mapping[str, Any]], blocks: Sequence[Mapping[str, Any]], measured: Rounds, part: str
) -> dict[str, Any] | None:
    """Per mode the seconds per million acknowledged records, the median over rounds, and their ratio to the baseline;
    the ratios of the baseline to stock, and of stock to itself. Of each round that part counts, of those without a
    fault, in which most was acknowledged: of a ramp that is full speed. None where a valid block does not have it.
    Two modes are compared where their ``part`` can be.
    """
    invalid = spoilt(blocks)
    valid = [b for b in blocks if b["block"] not in invalid and b["part"] != FAULT]
    if not valid or any(b["brokers_cpu_s"] is None or b["acked"] is None for b in valid):
        return None
    rows = _of_rounds(valid)

    def ratio(above: str, below: str) -> dict[str, Any] | None:
        not_shown = measured.not_shown((above, part), (below, part))
        return per_round(rows, (above, _COST), (below, _COST), _seconds, not_shown)

    again = ratio("control", "baseline")
    found = []
    for mode in modes:
        mine = [r["seconds"] for r in rows if r["role"] == mode["role"]]
        if mine:
            row = {"mode": mode["label"], "role": mode["role"], "seconds": median(mine), "rounds": len(mine)}
            row["first_over_last"] = _first_over_last(mine)
            beside = None if mode["role"] == "baseline" else ratio(mode["role"], "baseline")
            found.append({**row, "ratio": beside and beside | noise_and_verdict(mode["role"], beside, noise_of(again))})
    return {
        "modes": found,
        "again": again,
        "over_stock": ratio("baseline", "stock"),
        "stock_again": ratio("stock-control", "stock"),
    }


def _first_over_last(by_round: Sequence[float]) -> float | None:
    """The median of the first quarter of the rounds, two at least, over that of the last; None below six rounds."""
    quarter = max(2, len(by_round) // 4)
    return divided(median(by_round[:quarter]), median(by_round[-quarter:])) if len(by_round) >= 3 * quarter else None


def _of_rounds(valid: Sequence[Mapping[str, Any]]) -> list[dict[str, Any]]:
    """Of each mode and round the seconds per million records of the part with most of them, infinite without any."""
    most: dict[tuple[str, int], Mapping[str, Any]] = {}
    for block in valid:
        key = block["role"], block["pair"]
        if key not in most or block["acked"] > most[key]["acked"]:
            most[key] = block
    return [
        {"role": role, "pair": pair, "part": _COST, "seconds": _per_million(block)}
        for (role, pair), block in most.items()
    ]


def _per_million(block: Mapping[str, Any]) -> float:
    return float(block["brokers_cpu_s"] / block["acked"] * 1e6) if block["acked"] else math.inf


def _seconds(row: Mapping[str, Any]) -> float:
    return float(row["seconds"])
