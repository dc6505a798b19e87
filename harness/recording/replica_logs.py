"""Every replica of a topic as it is on disk, from start to end, as rows of a run folder."""

from __future__ import annotations

import zlib
from collections.abc import Mapping
from functools import cache
from typing import Any

import pyarrow as pa
from kafka.record.default_records import DefaultRecordBatch

from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.node import KafkaNode
from harness.common.errors import RackspanError
from harness.common.wait import Pending, wait_for
from harness.recording.log_files import batches
from harness.recording.payload import content
from harness.recording.segment_files import segments, settled_segments
from harness.run_folder.run_folder import RunFolder, arrow_schema

Row = dict[str, Any]
Assignment = Mapping[int, list[int]]  # partition -> broker ids


def read_replicas(
    cluster: KafkaCluster, run: RunFolder, topic: str, assignment: Assignment, seconds: float = 60.0
) -> bool:
    """Files the log of every replica, once they have all come to the same end; nothing may write to the topic.

    Returns whether they came to the same end in time: if not, they are filed as they are, for the checker to say how
    they differ. A log that cannot be read gets no note, so that the check counts as not made.
    """
    same = True
    try:
        wait_for(
            f"the replicas of {topic} to reach the same end offset",
            lambda: _alike(cluster, topic, assignment),
            seconds,
            every=0.5,
        )
    except RackspanError:
        same = False
    for partition, brokers in sorted(assignment.items()):
        parsed = cache(_records)  # replicas mostly have the same bytes
        for broker in brokers:
            node = _broker(cluster, broker)
            read = settled_segments(node, f"{topic}-{partition}")
            records = parsed(tuple(read))
            place = {"topic": topic, "partition": partition, "node": node.name, "broker": broker}
            if len(records):
                run.add_replicas(_at(place, records), f"{topic}-{partition}-{broker}")
            run.event("note", "replica", "point", place | {"end_offset": _end_of(records, read)})
    return same


def _end_of(records: pa.Table, read: list[bytes]) -> int:
    """The offset behind the last record; 0 for an empty log, -1 where there is none."""
    return int(records["offset"][-1].as_py()) + 1 if len(records) else 0 if read else -1


def _records(log: tuple[bytes, ...]) -> pa.Table:
    """The rows of these segments; the columns that name the replica are null."""
    return pa.Table.from_pylist([row for data in log for row in rows_of(data)], arrow_schema("replicas"))


def _at(place: Row, records: pa.Table) -> pa.Table:
    """The rows with the columns that name the replica."""
    same = {name: pa.repeat(value, len(records)) for name, value in place.items()}
    return pa.table({name: same.get(name, records[name]) for name in records.column_names}, records.schema)


def rows_of(data: bytes) -> list[Row]:
    """The rows of one segment, without the columns that name the replica. A batch cut short at its end is skipped."""
    rows: list[Row] = []
    for at in batches(data):
        batch = DefaultRecordBatch(data[at.position : at.position + at.size])
        common = {"leader_epoch": batch.leader_epoch, "batch_crc": batch.crc, "control": int(batch.is_control_batch)}
        for record in batch:
            value = None if batch.is_control_batch else record.value
            producer, seq, due_ns = content(value)
            own = {"offset": record.offset, "producer": producer, "seq": seq, "due_ns": due_ns}
            rows.append(common | own | {"timestamp_ms": record.timestamp, "value_crc": zlib.crc32(value or b"")})
    return rows


def _alike(cluster: KafkaCluster, topic: str, assignment: Assignment) -> bool | Pending:
    for partition, brokers in sorted(assignment.items()):
        ends = {broker: _end(_broker(cluster, broker), topic, partition) for broker in brokers}
        if len(set(ends.values())) > 1:
            return Pending(f"{topic}-{partition} end offsets by broker: {ends}")
    return True


def _end(node: KafkaNode, topic: str, partition: int) -> int:
    found = [b for data in segments(node, f"{topic}-{partition}") for b in batches(data)[-1:]]
    return found[-1].last + 1 if found else 0


def _broker(cluster: KafkaCluster, broker: int) -> KafkaNode:
    return cluster.node(next(n.name for n in cluster.plan.brokers if n.id == broker))
