"""Compares what each rack had on disk after a power cut of all racks with what was acknowledged before it."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pyarrow.parquet as pq

from harness.run_folder.run_folder import RunFolder, read_events

Record = tuple[str, int]  # producer, seq
LEADER_ONLY = "leader-only"  # the producer with acks=1, which waits for no flush
_NOTE = "copies on disk"
_SHOWN = 5


@dataclass(frozen=True)
class Kept:
    """The records that enough racks had after the power cut at that time."""

    cut_ns: int
    records: frozenset[Record]

    def check(self, acks: Iterable[dict[str, Any]]) -> dict[str, Any]:
        """The records that were `checked`, those in too `few` racks, and the `first` of them."""
        promised = (row for row in acks if row["result"] == "OK" and row["producer"] != LEADER_ONLY)
        before = {(row["producer"], row["seq"]) for row in promised if row["done_ns"] < self.cut_ns}
        few = sorted(before - self.records)
        return {"checked": len(before), "few": len(few), "first": few[:_SHOWN]}


def note_disk_checks(run: RunFolder, topic: str, cuts: Sequence[Kept]) -> None:
    """Needs the filed records of the producers."""
    for kept in cuts:
        acks = pq.read_table(run.path / "acks", filters=[("topic", "=", topic)]).to_pylist()
        run.event("note", _NOTE, "point", kept.check(acks))


def disk_checks_in(run: Path) -> list[dict[str, Any]]:
    """The result of `Kept.check` for each power cut of all racks."""
    return [event["data"] for event in read_events(run) if (event["kind"], event["name"]) == ("note", _NOTE)]
