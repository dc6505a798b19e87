"""Throughput at the knee: the steps of rate that each mode went through, and its highest throughput."""

from collections.abc import Sequence
from statistics import median
from typing import Any

from spark_analysis.report.benchmark.blocks import RAMP, spoilt
from spark_analysis.report.benchmark.rounds import Rounds, divided, noise_and_verdict, noise_of, per_round


def steps(events: Sequence[dict[str, Any]], invalid: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    """Valid steps in the order in which they ran: role, mode, pair, rate, results, and ``spoilt``: another step of
    the block is invalid.
    """
    blocks = spoilt(invalid)
    skipped = {(b["block"], b["part"]) for b in invalid}
    ended = [e["data"] for e in events if (e["kind"], e["name"], e["state"]) == ("phase", "block", "end")]
    kept = ("block", "part", "pair", "mode", "role", "rate", "acked_per_s", "p99_us", "lag_p99_us", "beyond")
    return [
        {name: data.get(name) for name in kept} | {"spoilt": data["block"] in blocks}
        for data in ended
        if "rate" in data and (data["block"], data["part"]) not in skipped
    ]


def knee(modes: Sequence[dict[str, Any]], found: Sequence[dict[str, Any]], measured: Rounds) -> dict[str, Any]:
    """Per mode and rate the medians over rounds; per mode its capacity: the most answers a second of any step, and the
    highest rate that was sustained, each the median over rounds; and the ratios of the former by round.
    """
    # Without its highest step a block would count with the rate of a lower one.
    most = _most([step for step in found if not step.get("spoilt")])

    def not_shown(*roles: str) -> str:
        return measured.not_shown(*((role, RAMP) for role in roles))

    ratios = {
        role: per_round(most, (role, RAMP), ("baseline", RAMP), _per_s, not_shown(role, "baseline"))
        for role in (m["role"] for m in modes)
        if role != "baseline"
    }
    noise = noise_of(ratios.get("control"))
    return {
        "steps": [row for mode in modes for row in _table(mode, [s for s in found if s["role"] == mode["role"]])],
        "capacity": [
            {
                "mode": mode["label"],
                "role": mode["role"],
                "per_s": median(r["per_s"] for r in mine),
                "knee_rate": median(r["knee_rate"] for r in mine),
                "rounds": len(mine),
                "ended": sum(r["ended"] for r in mine),
            }
            for mode in modes
            if (mine := [r for r in most if r["role"] == mode["role"]])
        ],
        "ratios": {role: found and _with_verdict(role, found, noise) for role, found in ratios.items()},
        # The other way: the patched brokers over the unpatched ones.
        "over_stock": per_round(most, ("baseline", RAMP), ("stock", RAMP), _per_s, not_shown("baseline", "stock")),
        "stock_again": per_round(
            most, ("stock-control", RAMP), ("stock", RAMP), _per_s, not_shown("stock-control", "stock")
        ),
    }


def _with_verdict(role: str, row: dict[str, Any], noise: float | None) -> dict[str, Any]:
    """The row with its noise and its verdict: that of the inverse, since more answers are better, as less time is."""
    low, high = (None if row[end] is None else divided(1.0, row[end]) for end in ("high", "low"))
    return row | noise_and_verdict(role, row | {"low": low, "high": high}, noise)


def _per_s(row: dict[str, Any]) -> float:
    return float(row["per_s"])


def _most(found: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    rounds: dict[tuple[str, int], list[dict[str, Any]]] = {}
    for step in found:
        rounds.setdefault((step["role"], step["pair"]), []).append(step)
    return [
        {
            "role": role,
            "pair": pair,
            "part": RAMP,
            "per_s": max(s["acked_per_s"] for s in mine),
            "knee_rate": max((s["rate"] for s in mine if not s["beyond"]), default=0.0),
            "ended": any(s["beyond"] for s in mine),
        }
        for (role, pair), mine in rounds.items()
    ]


def _table(mode: dict[str, Any], found: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    out = []
    for rate in sorted({s["rate"] for s in found}):
        mine = [s for s in found if s["rate"] == rate]
        beyond = [s["beyond"] for s in mine if s["beyond"]]
        place = {"mode": mode["label"], "role": mode["role"], "rate": rate, "rounds": len(mine)}
        middles = {name: _median([s[name] for s in mine]) for name in ("acked_per_s", "p99_us", "lag_p99_us")}
        out.append({**place, **middles, "beyond": len(beyond), "why": beyond[0] if beyond else ""})
    return out


def _median(values: list[float | None]) -> float | None:
    known = [v for v in values if v is not None]
    return median(known) if known else None
