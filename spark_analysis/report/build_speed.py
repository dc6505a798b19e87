"""The speed of a custom build compared with its base: one row for each measure of its benchmarks."""

from collections.abc import Callable, Iterator
from dataclasses import asdict
from statistics import median
from typing import Any

from spark_analysis.report import causes, words
from spark_analysis.statistics.stats import signed_rank_ratio
from spark_analysis.statistics.verdict_words import IMPROVED, NOISY, NOT_ENOUGH, NOT_SHOWN, REGRESSED, WITHIN_NOISE

BETTER, WORSE, SAME, UNKNOWN = "better", "worse", "no clear difference", "inconclusive"
PRICE = "higher for that gain"
# A new JVM can be a few per cent faster or slower than another of the same build for its whole life. One control
# samples that only once, so a smaller difference is never blamed on a patch.
LEAST_CLEAR = 1.1
# The other methods of a profile are a yardstick that this luck and the neighbours hardly change.
LEAST_PROFILED = 1.06
_CPU = "CPU time per record"
_ROLES = ("candidate", "baseline")
_CAUSES = {NOT_ENOUGH: "there are too few rounds for a verdict"}

Row = dict[str, Any]


def measures(data: dict[str, Any]) -> Iterator[Row]:
    """The rows of one benchmark. A build has no verdict without the `required` ones.

    A clear difference has an `explanation` and a `first_cause`, if the benchmark was profiled.
    """
    profile = next((each for each in data.get("profiles", []) if each["role"] == "candidate"), None)
    for row in _measures(data, profile):
        row |= {"explanation": "", "first_cause": ""}
        # A profile shows typical requests, and not the slowest.
        if profile and row["required"] and row["result"] in (BETTER, WORSE, PRICE):
            asked = {"is_worse": row["result"] != BETTER, "of_cpu": row["name"].startswith(_CPU)}
            row["explanation"] = causes.explanation(profile, **asked)
            row["first_cause"] = next(iter(causes.causes(profile, **asked)), "")
        yield row


def microbenchmark(timed: Row) -> Row:
    """The row of a JMH method. Each round has new JVMs, so the interval contains the noise."""
    ours, theirs = (timed["nanoseconds"][side] for side in ("build", "base"))
    name = f"time of {timed['name']}" + (f" with {', '.join(timed['parameters'])}" if timed["parameters"] else "")
    found = signed_rank_ratio([own / other for own, other in zip(ours, theirs, strict=True)])
    ratio = found and asdict(found) | {"noise": 1.0, "verdict": WITHIN_NOISE}
    row = _row(name, ratio or None, [f"{words.short(median(times))} ns" for times in (ours, theirs)])
    return row | {"noise": None, "required": False, "explanation": "", "first_cause": ""}


def _measures(data: dict[str, Any], profile: Row | None) -> Iterator[Row]:
    knee, cpu = data["knee"], data["processor_time"] or {"modes": []}
    if knee:
        values = _values(knee["capacity"], "per_s", lambda rate: f"{words.short(rate)} records/s")
        yield (speed := _row("throughput", knee["ratios"].get("candidate"), values, more_is_better=True))
    else:
        yield (speed := _latency("median latency", data, 500))
        if any(row["per_thousand"] == 990 for row in data["ratios"]):
            yield _latency("p99 latency", data, 990) | {"required": False}
        if data["end_to_end"]:
            yield _latency("median time to a consumer", data["end_to_end"], 500)
    ratio = next((row["ratio"] for row in cpu["modes"] if row["role"] == "candidate"), None)
    # Seconds per million records are microseconds per record.
    values = _values(cpu["modes"], "seconds", lambda us: f"{words.short(us)} µs")
    cost = _row(f"{_CPU} at {'full speed' if knee else 'a steady rate'}", ratio, values)
    # At full speed, the luck of the batch sizes moves time between methods.
    finer = _by_profile(profile, cost) if profile and not knee and cost["result"] == SAME else None
    for row in filter(None, (cost, finer)):
        # A faster broker gets smaller batches, which alone can raise the CPU time of a record.
        yield row | {"result": PRICE} if (speed["result"], row["result"]) == (BETTER, WORSE) else row


def _by_profile(profile: Row, timed: Row) -> Row | None:
    """The CPU time if all methods without a clear difference cost as much as in the base. None unless that is clear.

    The timed rounds must point the same way, because a patch can also move work from many methods into one.
    """
    clear = [row["us"] for row in profile["methods"] if row["kind"] == causes.CPU and row["clear"]]
    if not clear:
        return None
    totals = profile["flames"][causes.CPU]["us"]
    ours, theirs = (1 - sum(us[side] for us in clear) / totals[side] for side in (0, 1))
    if min(ours, theirs) < 0.5:  # Too little is left for a yardstick.
        return None
    ratio = theirs / ours
    if max(ratio, 1 / ratio) < LEAST_PROFILED or (ratio > 1) != (timed["estimate"] > 1):
        return None
    return timed | {
        "name": f"{_CPU} in the profile",
        "values": [f"{words.short(us)} µs" for us in (totals[1] * ratio, totals[1])],
        "estimate": ratio,
        **dict.fromkeys(("low", "high", "noise")),
        "result": WORSE if ratio > 1 else BETTER,
    }


def _latency(name: str, data: dict[str, Any], per_thousand: int) -> Row:
    ratios, pooled = ([r for r in data[table] if r["per_thousand"] == per_thousand] for table in ("ratios", "pooled"))
    ratio = next((row for row in ratios if row["role"] == "candidate"), None)
    return _row(name, ratio, _values(pooled, "value_us", words.milliseconds))


def _values(rows: list[Row], column: str, text: Callable[[float], str]) -> list[str]:
    return [next((text(row[column]) for row in rows if row["role"] == role), "-") for role in _ROLES]


def _row(name: str, ratio: Row | None, values: list[str], *, more_is_better: bool = False) -> Row:
    numbers = {key: ratio[key] if ratio else None for key in ("estimate", "low", "high", "noise")}
    result, cause = _result(ratio, more_is_better) if ratio else (UNKNOWN, "it was not measured")
    return {"name": name, "values": values, **numbers, "result": result, "cause": cause, "required": True}


def _result(ratio: Row, more_is_better: bool) -> tuple[str, str]:
    verdict = ratio["verdict"]
    is_measured = verdict in (IMPROVED, REGRESSED, WITHIN_NOISE, NOISY) and None not in (ratio["low"], ratio["noise"])
    if not is_measured:
        return UNKNOWN, _CAUSES.get(verdict, verdict.removeprefix(NOT_SHOWN))
    least = max(ratio["noise"], LEAST_CLEAR)
    if ratio["low"] > least or ratio["high"] < 1 / least:
        return BETTER if (ratio["low"] > least) == more_is_better else WORSE, ""
    return SAME, ""


def change(row: Row) -> str:
    """A clause such as "median latency is 2.5 times as high (5.00 ms against 2.00 ms)"."""
    ratio = row["estimate"]
    if ratio >= 2:
        size = f"{words.short(ratio)} times as high"
    else:
        size = f"{abs(ratio - 1) * 100:.0f} % {'higher' if ratio > 1 else 'lower'}"
    return "{} is {} ({} against {})".format(row["name"], size, *row["values"])


def least_visible(row: Row) -> float:
    """The factor by which a measure would have had to change for a clear difference."""
    spread = (row["high"] / row["low"]) ** 0.5 if row["low"] else float("inf")
    return float(max(row["noise"], LEAST_CLEAR) * spread)
