"""The headline of benchmarks: latency with acks=min.insync.replicas against acks=all, and what each promises."""

import math
from typing import Any

from spark_analysis.report import tuning, words
from spark_analysis.report.benchmark.rounds import BY_ROUND
from spark_analysis.report.promises import promise, topic_settings
from spark_analysis.statistics.verdict_words import IMPROVED, NOISY, NOT_ENOUGH, NOT_SHOWN, REGRESSED, WITHIN_NOISE

_MEDIAN, _TAIL = 500, 990


def headline(parts: list[dict[str, Any]]) -> list[str]:
    """One entry for each benchmark that compares a candidate with the baseline, or a distant rack with stock."""
    return [sentence for part in parts if part["bench"] for sentence in _beside(part)]


def _beside(part: dict[str, Any]) -> list[str]:
    data = part["bench"]
    modes = {m["role"]: m for m in data["modes"]}
    if "candidate" not in modes:
        return _round_trips(part["name"], data, modes)
    new, old = modes["candidate"], modes["baseline"]
    if data.get("knee"):
        return _knee(part["name"], data, new, old)
    broken = "fault" if data["fault"] else "quiet"
    found = {r["per_thousand"]: r for r in data["ratios"] if (r["role"], r["part"]) == ("candidate", broken)}
    if _MEDIAN not in found:
        return []
    during = words.during(broken)
    if refusal := _not_compared(part["name"], new, old, during, found[_MEDIAN]):
        return [refusal]

    def latencies(per_thousand: int) -> list[str]:
        rows = {r["role"]: r for r in data["pooled"] if (r["part"], r["per_thousand"]) == (broken, per_thousand)}
        return [_latency(rows[role]) for role in ("candidate", "baseline")]

    ours, theirs = latencies(_MEDIAN)
    text = (
        f"{part['name']}: median latency{during} is {ours} with {tuning.described(data, new)}, "
        f"compared with {theirs} for {tuning.described(data, old)}{_difference(found[_MEDIAN])}"
    )
    if _TAIL in found and _is_telling(found[_TAIL]):
        text += " At p99 it is {}, compared with {}".format(*latencies(_TAIL)) + _difference(found[_TAIL])
    return [text]


def _is_telling(tail: dict[str, Any]) -> bool:
    """True if every block has enough samples for the percentile, or if the pooled samples show a difference.

    One disturbed block can decide a pooled percentile, so the absence of a difference says little there.
    """
    return bool(tail["method"] == BY_ROUND or tail["verdict"] in (IMPROVED, REGRESSED))


def _round_trips(name: str, data: dict[str, Any], modes: dict[str, dict[str, Any]]) -> list[str]:
    """The median latencies of both distributions, if all follower racks are equally far away."""
    distances = set(data["rtt_ms"].values())
    if len(distances) != 1 or not all(distances) or data["knee"] or "stock" not in modes:
        return []
    (rtt_ms,) = distances
    medians = {
        row["role"]: f"{_latency(row)} ({row['value_us'] / 1000 / rtt_ms:.2f} round trips)"
        for row in data["pooled"]
        if (row["part"], row["per_thousand"]) == ("quiet", 500) and math.isfinite(row["value_us"] or math.inf)
    }
    if not {"baseline", "stock"} <= medians.keys():
        return []
    stock = [mode for mode in (modes["stock"], *tuning.tuned_stock(data)) if mode["role"] in medians]
    theirs = " and ".join(f"{medians[mode['role']]} for {tuning.described(data, mode)}" for mode in stock)
    ours = tuning.described(data, modes["baseline"])
    return [f"{name}: median latency is {medians['baseline']} with {ours}, compared with {theirs}."]


def _latency(row: dict[str, Any]) -> str:
    text = words.latency(row)
    return f"∞ ({text})" if row["value_us"] == math.inf else text


def _difference(row: dict[str, Any]) -> str:
    """The end of the sentence: the size of a difference that was shown, or why none was."""
    verdict = row["verdict"]
    ends = [row[name] for name in ("estimate", "low", "high")]
    if verdict == IMPROVED:
        middle, most, least = map(_percent_lower, ends)
        return f" ({middle} % lower; 95 % interval {least} to {most} %)."
    if verdict == REGRESSED and math.isfinite(row["estimate"]):
        return (
            f" ({words.ratio(ends[0])} times as high; 95 % interval {words.ratio(ends[1])} to {words.ratio(ends[2])})."
        )
    if verdict.startswith(NOT_SHOWN):
        return f". There is no verdict: {verdict.removeprefix(NOT_SHOWN)}."
    plain = {NOT_ENOUGH: "There are too few rounds for a verdict", WITHIN_NOISE: "The difference is within noise"}
    return f". {plain.get(verdict, f'Latency has {verdict}')}."


def _percent_lower(ratio: float) -> str:
    """0.16 as 84. Values near 0 % and 100 % have decimals, so that they are not rounded to either."""
    ratio = float(words.number(ratio))  # as in the tables, so that both agree
    digits = 2 if ratio < 0.01 else 1 if ratio < 0.05 or ratio > 0.9 else 0
    return f"{min(100 * (1 - ratio), 99.99):.{digits}f}"


def _not_compared(name: str, new: dict[str, Any], old: dict[str, Any], during: str, row: dict[str, Any]) -> str:
    """The sentence in place of a ratio that is not shown; empty for one that is."""
    of = f"{name}: {new['label']} and {old['label']} are not compared{during}"
    return f"{of}; {words.verdict(row['not_shown'])}." if row["not_shown"] not in ("", NOISY) else ""


def _span(row: dict[str, Any]) -> str:
    """The interval of a ratio and its verdict."""
    if row["low"] is None:
        return NOT_ENOUGH
    return f"95 % interval {words.number(row['low'])} to {words.number(row['high'])}: {words.verdict(row['verdict'])}"


def promises(parts: list[dict[str, Any]]) -> list[str]:
    """The promise of an acknowledgement in each of the compared modes, each once."""
    lines = [line for part in parts if part["bench"] for line in _promises(part["bench"])]
    return list(dict.fromkeys(lines))


def _promises(data: dict[str, Any]) -> list[str]:
    modes = [m for m in data["modes"] if m["role"] in ("candidate", "baseline")]
    found = [promise(m["acks"], topic_settings(data["workload"], m), m.get("level")) for m in modes]
    return [line for line in found if line]


def _knee(name: str, data: dict[str, Any], new: dict[str, Any], old: dict[str, Any]) -> list[str]:
    found = data["knee"]["ratios"].get("candidate")
    if found is None:
        return []
    ours, theirs = (tuning.described(data, mode) for mode in (new, old))
    reaches = f"throughput with {ours} is {words.number(found['estimate'])} times that with {theirs}"
    return [_not_compared(name, new, old, "", found) or f"{name}: {reaches}; {_span(found)}."]
