"""An outage compared with stock Kafka: some producers of the run wrote to a stock cluster that had the same faults."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from spark_analysis.report import words

_NOTE = ("note", "stock-comparison")


def note(events: Sequence[dict[str, Any]]) -> dict[str, str] | None:
    """The names of the first stock `producer` and of the one that it is `compared_with`; None without stock."""
    return next((e["data"] for e in events if (e["kind"], e["name"]) == _NOTE), None)


def producers(events: Sequence[dict[str, Any]]) -> list[str]:
    """The names of all producers on stock Kafka."""
    return [e["data"]["producer"] for e in events if (e["kind"], e["name"]) == _NOTE]


def faults(
    segments: Sequence[dict[str, Any]], waits: Sequence[dict[str, Any]], names: dict[str, str]
) -> list[dict[str, Any]]:
    """One row for each fault: the records acknowledged until the next event and their longest wait, on both clusters.

    `waits` are rows of transforms/outage.py longest_waits.
    """
    found = {(row["producer"], row["mark"]): row for row in waits}

    def of(producer: str, mark: int) -> dict[str, Any]:
        row = found.get((producer, mark))
        return {
            "acknowledged": row["records"] if row else 0,
            "longest_s": round(row["longest_ns"] / 1e9, 3) if row else None,
        }

    return [
        {"label": segment["label"], "rackspan": of(names["compared_with"], mark), "stock": of(names["producer"], mark)}
        for mark, segment in enumerate(segments)
        if segment["kind"] == "fault-begin"
    ]


def summary(rows: Sequence[dict[str, Any]]) -> str:
    """One sentence for each row of `faults`."""
    return " ".join(_sentence(row["label"], row["rackspan"], row["stock"]) for row in rows)


def _sentence(label: str, ours: dict[str, Any], stock: dict[str, Any]) -> str:
    start = f"After {label.removesuffix(' down')} failed"
    if not stock["acknowledged"]:
        return f"{start}, stock Kafka acknowledged nothing."
    theirs = words.seconds(stock["longest_s"])
    if not ours["acknowledged"]:
        records = words.records(stock["acknowledged"])
        return f"{start}, stock Kafka acknowledged {records}, the slowest after {theirs}; Rackspan acknowledged none."
    return f"{start}, the slowest write took {words.seconds(ours['longest_s'])}, compared with {theirs} on stock Kafka."
