"""Set-ups that suffered the same faults: the acknowledged records that each lost, and its time without writes."""

from collections.abc import Sequence
from itertools import groupby
from typing import Any

from spark_analysis.report.outage_raw import OutageRaw

KEPT, LOST, UNCHECKED, REJECTED, WAITING = "kept", "lost", "unchecked", "rejected", "waiting"
_SHORTEST_GAP_S = 1.0  # shorter ones lie between two records of a slow producer, or are noise


def setups(events: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    """The set-ups that a run compares; none for other runs."""
    return [e["data"] for e in events if (e["kind"], e["name"]) == ("note", "setup")]


def compared(raw: OutageRaw) -> list[dict[str, Any]]:
    """One row for each set-up. `lost` is None unless all of its producers and its topic were checked."""
    return [_row(raw, setup) for setup in setups(raw.events)]


def _row(raw: OutageRaw, setup: dict[str, Any]) -> dict[str, Any]:
    def own(rows: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
        return [row for row in rows if row["producer"] in setup["producers"]]

    checked, fates = own(raw.durability["producers"]), own(raw.fates.to_pylist())
    is_known = len(checked) == len(setup["producers"])
    states = {row["bucket"]: REJECTED for row in fates if "NOT_ENOUGH" in row["outcome"] + row["cause"]}
    states |= {row["bucket"]: KEPT if is_known else UNCHECKED for row in fates if row["outcome"] == "OK"}
    states |= {row["bucket"]: LOST for row in own(raw.missing) if is_known}
    buckets = [row["bucket"] for row in fates]
    stretches = _stretches(states, range(min(buckets, default=0), max(buckets, default=-1) + 1), raw.period.bucket_s)

    def seconds(*wanted: str) -> float:
        return round(sum((s["end_s"] - s["begin_s"] for s in stretches if s["state"] in wanted), 0.0), 1)

    elected = {e["data"].get("topic") for e in raw.events if e["name"] == "unclean-election"}
    return {
        **{name: setup[name] for name in ("label", "stock", "settings")},
        "acknowledged": sum(row["records"] for row in fates if row["outcome"] == "OK"),
        "failed": sum(row["records"] for row in fates if row["outcome"] != "OK"),
        "lost": sum(row["lost"] for row in checked) if is_known else None,
        "unavailable_s": seconds(REJECTED, WAITING),
        "rejected_s": seconds(REJECTED),
        "unclean_election": setup["topic"] in elected,
        "stretches": stretches,
    }


def _stretches(states: dict[int, str], buckets: range, width: float) -> list[dict[str, Any]]:
    """Runs of buckets in one state. A short gap continues the state before it."""
    found: list[dict[str, Any]] = []
    for state, group in groupby(buckets, lambda bucket: states.get(bucket, WAITING)):
        numbers = list(group)
        is_short = state == WAITING and len(numbers) * width < _SHORTEST_GAP_S
        if not found or not (is_short or found[-1]["state"] == state):
            found.append({"state": state, "begin_s": round(numbers[0] * width, 3)})
        found[-1]["end_s"] = round((numbers[-1] + 1) * width, 3)
    return found
