"""Every replica of a topic as it is on disk, from start to end, as rows of a run folder."""

import zlib
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache, partial
from typing import Any

import pyarrow as pa
from kafka.record.default_records import DefaultRecordBatch

from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import RackspanError
from harness.common.wait import Pending, wait_for
from harness.recording.log_files import batches
from harness.recording.payload import content
from harness.recording.segment_files import settled_segments
from harness.run_folder.run_folder import RunFolder, arrow_schema

Row = dict[str, Any]
Assignment = Mapping[int, Sequence[int]]  # partition -> broker ids


@dataclass(frozen=True)
class BrokerLogs:
    """A broker's name, and a function that returns the segments of one of its logs, such as `orders-0`."""

    node: str
    segments: Callable[[str], list[bytes]]


def read_replicas(
    cluster: KafkaCluster, run: RunFolder, topic: str, assignment: Assignment, seconds: float = 60.0
) -> bool:
    """Files the log of every replica, once they have all come to the same end; nothing may write to the topic.

    Returns whether they came to the same end in time: if not, they are filed as they are, for the checker to say how
    they differ. A log that cannot be read gets no note, so that the check counts as not made.
    """
    logs = {n.id: BrokerLogs(n.name, partial(settled_segments, cluster.node(n.name))) for n in cluster.plan.brokers}
    return file_replicas(logs, run, topic, assignment, seconds)


def file_replicas(
    logs: Mapping[int, BrokerLogs], run: RunFolder, topic: str, assignment: Assignment, seconds: float
) -> bool:
    """Like `read_replicas`, for any brokers whose logs can be read. `logs` has them by broker id."""
    same = True
    try:
        wait_for(
            f"the replicas of {topic} to reach the same end offset",
            lambda: _alike(logs, topic, assignment),
            seconds,
            every=0.5,
        )
    except RackspanError:
        same = False
    for partition, brokers in sorted(assignment.items()):
        parsed = cache(_records)  # replicas mostly have the same bytes
        for broker in brokers:
            read = logs[broker].segments(f"{topic}-{partition}")
            records = parsed(tuple(read))
            place = {"topic": topic, "partition": partition, "node": logs[broker].node, "broker": broker}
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


def _alike(logs: Mapping[int, BrokerLogs], topic: str, assignment: Assignment) -> bool | Pending:
    for partition, brokers in sorted(assignment.items()):
        ends = {broker: _end(logs[broker].segments(f"{topic}-{partition}")) for broker in brokers}
        if len(set(ends.values())) > 1:
            return Pending(f"{topic}-{partition} end offsets by broker: {ends}")
    return True


def _end(segments: list[bytes]) -> int:
    found = [b for data in segments for b in batches(data)[-1:]]
    return found[-1].last + 1 if found else 0
