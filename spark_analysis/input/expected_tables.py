"""The tables that must have rows, according to a run's own notes.

Git and object stores do not keep empty folders, so a missing table is empty unless it is one of these.
"""

from collections.abc import Mapping, Sequence
from typing import Any


def expected_tables(manifest: Mapping[str, Any], events: Sequence[Mapping[str, Any]]) -> dict[str, str]:
    """The names of these tables, each with its evidence."""

    def notes(name: str) -> list[dict[str, Any]]:
        return [e["data"] for e in events if (e["kind"], e["name"]) == ("note", name)]

    workload = manifest["spec"].get("workload")
    workload = workload if isinstance(workload, dict) else {}
    is_counted, has_timeline = workload.get("record") == "histogram", bool(notes("partitions-read"))
    has_logs = any(note["end_offset"] > 0 for note in notes("replica"))
    has_reads = any(any(note["end_offsets"].values()) for note in notes("read-back"))
    evidence = [
        ("histograms" if is_counted else "acks", notes("producer") or has_logs or has_reads, "producers ran"),
        ("reads", has_reads, "a topic was read back"),
        ("replicas", has_logs, "replicas were read"),
        ("partitions", has_timeline, "the metadata log was read"),
        ("fetches", notes("awaited-sets"), "follower fetches were collected"),
        ("polls", workload.get("consume") and not is_counted, "consumers ran"),
    ]
    return {table: reason for table, holds, reason in evidence if holds}
