"""An outage compared with stock Kafka: some producers of the run wrote to a stock cluster that had the same faults."""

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


def tuned(events: Sequence[dict[str, Any]]) -> dict[str, Any] | None:
    """The `producer` and `settings` of the tuned stock cluster, which has only the first fault; None without one."""
    return next((e["data"] for e in events if (e["kind"], e["name"]) == _NOTE and e["data"].get("settings")), None)


def faults(
    segments: Sequence[dict[str, Any]],
    waits: Sequence[dict[str, Any]],
    names: dict[str, str],
    third: dict[str, Any] | None = None,
) -> list[dict[str, Any]]:
    """One row for each fault: the records acknowledged until the next event and their longest wait, on both clusters.

    `waits` are rows of transforms/outage.py longest_waits. With a `third` cluster, the first row also has `tuned`.
    """
    found = {(row["producer"], row["mark"]): row for row in waits}

    def of(producer: str, mark: int) -> dict[str, Any]:
        row = found.get((producer, mark))
        return {
            "acknowledged": row["records"] if row else 0,
            "longest_s": round(row["longest_ns"] / 1e9, 3) if row else None,
        }

    labels = {mark: segment["label"] for mark, segment in enumerate(segments) if segment["kind"] == "fault-begin"}
    rows: list[dict[str, Any]] = [
        {"label": label, "rackspan": of(names["compared_with"], mark), "stock": of(names["producer"], mark)}
        for mark, label in labels.items()
    ]
    if rows and third and (waited := of(third["producer"], min(labels)))["acknowledged"]:
        rows[0]["tuned"] = waited | {"settings": third["settings"]}
    return rows


def summary(rows: Sequence[dict[str, Any]]) -> str:
    """One sentence for each row of `faults`."""
    return " ".join(_sentence(row["label"], row["rackspan"], row["stock"]) + _tuned(row) for row in rows)


def _tuned(row: dict[str, Any]) -> str:
    if "tuned" not in row:
        return ""
    return f" With short sessions, the slowest write on stock Kafka took {words.seconds(row['tuned']['longest_s'])}."


def _sentence(label: str, ours: dict[str, Any], stock: dict[str, Any]) -> str:
    start = f"After {label.removesuffix(' down')} failed"
    if not stock["acknowledged"]:
        return f"{start}, stock Kafka acknowledged nothing."
    theirs = words.seconds(stock["longest_s"])
    if not ours["acknowledged"]:
        records = words.records(stock["acknowledged"])
        return f"{start}, stock Kafka acknowledged {records}, the slowest after {theirs}; Rackspan acknowledged none."
    return f"{start}, the slowest write took {words.seconds(ours['longest_s'])}, compared with {theirs} on stock Kafka."
