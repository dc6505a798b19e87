"""Compares the replicas of a log byte for byte, and record for record where compaction has rewritten batches. Pure."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import Literal

from kafka.record.default_records import DefaultRecordBatch

from harness.recording.log_files import batches

Cleanup = Literal["", "delete", "compact"]
Batches = Mapping[int, bytes]  # by base offset


@dataclass(frozen=True)
class _Record:
    """All that compaction keeps of a record."""

    key: bytes | None
    value: bytes | None
    headers: tuple[tuple[str, bytes | None], ...]
    timestamp: int
    batch: tuple[int, int, int, int]  # leader epoch, producer id, producer epoch, base sequence
    is_transactional: bool
    is_control: bool


def first_difference(replicas: Sequence[Sequence[bytes]], cleanup: Cleanup = "") -> int | None:
    """The first offset at which the segments of these replicas differ in a way that the cleanup does not explain."""
    logs = [
        {b.first: data[b.position : b.position + b.size] for data in log for b in batches(data)} for log in replicas
    ]
    rolled_end = max((b.last + 1 for log in replicas for data in log[:-1] for b in batches(data)), default=0)
    different = [at for at in sorted(set().union(*logs)) if len({log.get(at) for log in logs}) > 1]
    if cleanup == "delete":
        different = [at for at in different if len({log.get(at) for log in logs if min(log, default=0) <= at}) > 1]
    if cleanup == "compact" and (cleaned := [at for at in different if at < rolled_end]):
        different = _different_records(logs, cleaned) + different[len(cleaned) :]
    for log in replicas:  # a repeated or misplaced batch
        in_order = (b for data in log for b in batches(data))
        different += [later.first for earlier, later in pairwise(in_order) if later.first <= earlier.last]
    return min(different, default=None)


def _different_records(logs: Sequence[Batches], bases: Sequence[int]) -> list[int]:
    """The offsets in these batches with different records, or with a record that a replica must not lack."""
    parsed = {data: _records(data) for data in {data for log in logs for data in log.values()}}
    newest: dict[bytes | None, int] = {}
    for records in parsed.values():
        for offset, record in records.items():
            if not record.is_control:
                newest[record.key] = max(offset, newest.get(record.key, offset))
    found = []
    for base in bases:
        copies = [parsed[log[base]] if base in log else {} for log in logs]
        for offset in set().union(*copies):
            kept = [copy[offset] for copy in copies if offset in copy]
            one = kept[0]
            may_be_removed = one.is_transactional or one.value is None or offset < newest[one.key]
            if len(set(kept)) > 1 or (len(kept) < len(copies) and not may_be_removed):
                found.append(offset)
    return found


def _records(data: bytes) -> dict[int, _Record]:
    batch = DefaultRecordBatch(data)
    origin = (batch.leader_epoch, batch.producer_id, batch.producer_epoch, batch.base_sequence)
    kind = (batch.is_transactional, batch.is_control_batch)
    return {r.offset: _Record(r.key, r.value, tuple(r.headers), r.timestamp, origin, *kind) for r in batch}
