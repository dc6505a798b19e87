"""Rules for topics whose records retention or compaction may remove. They replace the rules that expect every record.

A note `cleanup` names such a topic. With `retention_records`, each partition must keep that many of its newest records.
Otherwise the topic is compacted: the producer `overwriting` uses one key, and all other keys are unique. The producers
are idempotent, and each topic is evaluated in the driver's memory.
"""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence

import numpy as np
import pyarrow.compute as pc
import pyarrow.parquet as pq

from spark_analysis.checker.findings import Findings
from spark_analysis.checker.history import History, Row
from spark_analysis.checker.transactions import COMMITTED
from spark_analysis.locations import parquet

REPLACED = ("lost-write", "divergent-replicas", "offset-gap")
Log = Mapping[int, Row]  # the records of a replica, by offset
Removable = Callable[[Row], bool]  # whether a replica may lack a record
_CONTENT = ("producer", "seq", "leader_epoch", "control", "value_crc")  # compaction changes the CRC of a batch


def evaluate(history: History, found: Findings) -> Counter[str]:
    """Replaces the findings on these topics. Returns the numbers of acknowledged records that were rightly removed."""
    removed: Counter[str] = Counter()
    for note in history.cleanups:
        found.drop(note["topic"], REPLACED)
    for note in history.cleanups:
        unsettled = {
            (one["producer"], seq)
            for one in history.transactions
            if one["topic"] == note["topic"] and one["outcome"] != COMMITTED
            for seq in range(one["first"], one["last"] + 1)
        }
        for place, nodes in history.read.items():
            if place[0] != note["topic"] or not nodes:
                continue
            acks = [row for row in _rows(history, "acks", *place) if row["result"] == "OK" and row["offset"] >= 0]
            stored = _rows(history, "replicas", *place)
            logs = {node: {row["offset"]: row for row in stored if row["node"] == node} for node in nodes}
            if keep := note.get("retention_records"):
                rules = {node: _by_retention(log, acks, keep) for node, log in logs.items()}
            else:
                rules = {node: _by_compaction(log, note["overwriting"], unsettled) for node, log in logs.items()}
            _compare_replicas(logs, rules, found)
            if len(nodes) >= history.replicas_of(place):
                removed["removed_by_retention" if keep else "removed_by_compaction"] += _lost(acks, logs, rules, found)
    return removed


def _rows(history: History, table: str, topic: str, partition: int) -> list[Row]:
    mine = (pc.field("topic") == topic) & (pc.field("partition") == partition)
    return [row for file in history.files[table] for row in pq.read_table(**parquet(file), filters=mine).to_pylist()]


def _by_retention(log: Log, acks: Sequence[Row], keep: int) -> Removable:
    start = min(min(log, default=0), max((row["offset"] + 1 for row in acks), default=0) - keep)
    return lambda row: bool(row["offset"] < start)


def _by_compaction(log: Log, overwriting: str, unsettled: set[tuple[str, int]]) -> Removable:
    newest = max((offset for offset, row in log.items() if row["producer"] == overwriting), default=-1)
    return lambda row: (
        row["offset"] < newest if row["producer"] == overwriting else (row["producer"], row["seq"]) in unsettled
    )


def _compare_replicas(logs: Mapping[str, Log], rules: Mapping[str, Removable], found: Findings) -> None:
    for offset, row in {offset: row for log in logs.values() for offset, row in log.items()}.items():
        if lacking := [node for node, log in logs.items() if offset not in log and not rules[node](row)]:
            _add(found, "divergent-replicas", row, f"missing on {', '.join(lacking)}, and no cleanup explains it")
        elif any(log.get(offset, row)[name] != row[name] for log in logs.values() for name in _CONTENT):
            _add(found, "divergent-replicas", row, "the replicas have different records")


def _lost(acks: Sequence[Row], logs: Mapping[str, Log], rules: Mapping[str, Removable], found: Findings) -> int:
    """Adds the lost records, and returns the number of removed ones.

    A truncation shows even after the cleanup, because later records were acknowledged at the same or lower offsets.
    """
    present = {(row["producer"], row["seq"]) for log in logs.values() for row in log.values()}
    lowest_later: dict[str, int] = {}
    removed = 0
    for row in sorted(acks, key=lambda row: -row["seq"]):
        offset = row["offset"]
        later = lowest_later.get(row["producer"], offset + 1)
        lowest_later[row["producer"]] = min(later, offset)
        if (row["producer"], row["seq"]) in present:
            continue
        if later <= offset or any(offset in log for log in logs.values()):
            _add(found, "lost-write", row, "acknowledged, but its offset was used again")
        elif not all(removable(row) for removable in rules.values()):
            _add(found, "lost-write", row, "acknowledged, in no replica, and no cleanup explains it")
        else:
            removed += 1
    return removed


def _add(found: Findings, kind: str, row: Row, detail: str) -> None:
    where = (row["topic"], row["partition"], np.array([row["offset"]]))
    found.add(kind, *where, lambda _: detail, producers=lambda _: row["producer"], seqs=np.array([row["seq"]]))
