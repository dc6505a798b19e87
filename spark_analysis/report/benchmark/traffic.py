"""The bytes between racks and on disk for each record of a benchmark, where its backend counted them."""

from collections.abc import Mapping, Sequence
from statistics import median
from typing import Any

from spark_analysis.statistics.per_record import bytes_per_record


def traffic(events: Sequence[Mapping[str, Any]], modes: Sequence[Mapping[str, Any]]) -> list[dict[str, Any]]:
    """For each mode, the medians over rounds. Of a ramp, the step with the most records counts."""
    blocks = [e["data"] for e in events if e["name"] == "block" and bytes_per_record(e["data"].get("bytes"))]
    fullest = {block["block"]: block for block in sorted(blocks, key=lambda block: block["bytes"]["records"])}
    return [
        {"role": mode["role"], "mode": mode["label"]} | {name: median(each[name] for each in own) for name in own[0]}
        for mode in modes
        if (own := [bytes_per_record(block["bytes"]) for block in fullest.values() if block["role"] == mode["role"]])
    ]


def findings(rows: Sequence[Mapping[str, Any]]) -> list[str]:
    each = "; ".join(f"{row['between_racks']:,.0f} and {row['on_disk']:,.0f} with {row['mode']}" for row in rows)
    return [f"Bytes per record between racks, and on the disk of one replica: {each}."] if rows else []
