"""The figures of one side of a draw, from its run folder and the checker's verdict."""

import json
from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow.parquet as pq
from scipy.stats import trim_mean

from harness.run_folder.run_folder import read_events
from harness.soak.differential.draws import REASSIGNMENT, Draw
from harness.soak.differential.rdkafka import Row
from harness.soak.differential.workload import MAIN, QUIET, SMALL, TRANSACTIONAL

Figures = dict[str, float]
_LOST = ("lost-write", "lost-by-minimal-isr", "lost-without-election")


def measure(run: Path, draw: Draw, verdict: Mapping[str, Any]) -> Figures:
    events = read_events(run)
    begin, end = (e["t_ns"] for e in events if (e["kind"], e["name"]) == ("phase", "load"))
    notes = {e["name"]: e["data"] for e in events if e["kind"] == "note"}
    compaction, counts = notes.get("compaction", {}), verdict["counts"]
    acks = _rows(run / "acks")
    # The new copy is behind on purpose.
    moved = (draw.topic(), 0) if REASSIGNMENT in draw.operations else None
    states = _grouped(_rows(run / "partitions"), "topic", "partition").items()
    sizes = _grouped(_rows(run / "metrics"), "labels").items()
    failed = sum(ack["result"] not in ("OK", "TRANSACTION_ABORTED") for ack in acks)
    duplicated = verdict["allowed"].get("duplicate", 0) + counts.get("duplicate", 0)
    figures = {
        "acknowledged records": verdict["totals"]["acknowledged"],
        "lost records": sum(counts.get(kind, 0) for kind in _LOST) + compaction.get("lost", 0),
        "lost unreplicated records": sum(verdict["allowed"].get(kind, 0) for kind in _LOST),
        "other anomalies": sum(count for kind, count in counts.items() if kind not in _LOST),
        "failed records": failed + compaction.get("failed", 0),
        "duplicated records": duplicated,
        "duplicated batches": duplicated and duplicated_batches(_rows(run / "replicas", broker=1)),
        "MB over quota": notes.get("quota", {}).get("excess", 0) / 1e6,
        "live heap MB": notes["live-heap"]["bytes"] / 1e6,
        "leader changes": max(leader_changes(rows, begin) for _, rows in states),
        "under-replicated s": max(under_replicated(rows, begin, end) for log, rows in states if log != moved),
        "follower lag s": max(follower_lag(rows) for labels, rows in sizes if _log(*labels) != moved),
        **speed(acks, _rows(run / "polls", producer=QUIET), draw, begin, end),
    }
    return {name: round(float(value), 3) for name, value in figures.items()}


def duplicated_batches(log: Sequence[Row]) -> int:
    """The batches whose records were written again. Records would be a poor count, because batches differ in size."""
    records = _grouped((row for row in log if row["producer"]), "producer", "seq")
    return len({(row["leader_epoch"], row["batch_crc"]) for copies in records.values() for row in copies[:-1]})


def leader_changes(states: Sequence[Row], begin_ns: int) -> int:
    """How often one partition has changed or lost its leader since that time."""
    return sum(now["t_ns"] >= begin_ns and now["leader"] != before["leader"] for before, now in pairwise(states))


def under_replicated(states: Sequence[Row], begin_ns: int, end_ns: int) -> float:
    """The seconds between two times in which the ISR of one partition lacked a replica."""
    lasted = np.diff(np.clip([state["t_ns"] for state in states], begin_ns, end_ns), append=end_ns)
    return float(lasted[[state["isr_size"] < state["replicas"] for state in states]].sum() / 1e9)


def follower_lag(samples: Sequence[Row]) -> float:
    """The most seconds for which a replica of one partition lacked bytes that another had."""
    by_time = _grouped(samples, "t_ns")
    times = np.array([t_ns for (t_ns,) in by_time])
    sizes = np.array([[row["value"] for row in rows] for rows in by_time.values()])
    kept = np.minimum.accumulate(sizes.max(axis=1)[::-1])[::-1]  # without bytes that were truncated later
    since = np.minimum(np.searchsorted(kept, sizes.min(axis=1), side="right"), np.arange(len(times)))
    return float((times - times[since]).max() / 1e9)


def speed(acks: Sequence[Row], quiet_polls: Sequence[Row], draw: Draw, begin: int, end: int) -> Figures:
    """Latency and throughput between two times. A record that waits across either of them counts."""
    during = [ack for ack in acks if ack["result"] == "OK" and ack["done_ns"] > begin and ack["sent_ns"] < end]
    main, small, quiet = ([ack for ack in during if ack["producer"] == name] for name in (MAIN, SMALL, QUIET))
    read_ns = {poll["seq"]: poll["read_ns"] for poll in quiet_polls}
    # From the send, because an earlier acknowledgement does not delay a reader.
    delays = [(read_ns[ack["seq"]] - ack["sent_ns"]) / 1e9 for ack in quiet if ack["seq"] in read_ns]
    figures = {
        "small producer median s": _median(_waits(small)),
        "quiet topic median s": _median(_waits(quiet)),
        "longest wait s": max(_waits(small + quiet), default=0),
        # A median would jump between the reads from a leader and the later ones from a follower.
        "read delay s": float(trim_mean(delays or [0], 0.25)),
    }
    # A record is due before it is sent if it has to wait for the previous commit.
    written = (ack for ack in acks if ack["producer"] == TRANSACTIONAL and ack["result"] == "OK")
    if transactional := [ack for ack in written if ack["done_ns"] > begin and ack["due_ns"] < end]:
        figures["transactional median s"] = _median([(ack["done_ns"] - ack["due_ns"]) / 1e9 for ack in transactional])
    if draw.saturates:  # the latency then only shows the length of the producer's own queue
        return figures | {"MB/s": sum(ack["done_ns"] < end for ack in main) * draw.size * 1e3 / (end - begin)}
    return figures | {"main producer median s": _median(_waits(main))}


def _waits(acks: Sequence[Row]) -> list[float]:
    return [(ack["done_ns"] - ack["sent_ns"]) / 1e9 for ack in acks]


def _median(values: list[float]) -> float:
    return float(np.median(values or [0]))


def _rows(table: Path, **equal: object) -> list[Row]:
    filters = [(column, "=", value) for column, value in equal.items()]
    rows: list[Row] = pq.read_table(table, filters=filters or None).to_pylist()
    return rows


def _grouped(rows: Iterable[Row], *columns: str) -> dict[tuple[Any, ...], list[Row]]:
    groups: dict[tuple[Any, ...], list[Row]] = {}
    for row in rows:
        groups.setdefault(tuple(row[column] for column in columns), []).append(row)
    return groups


def _log(labels: str) -> tuple[str, int]:
    parsed = json.loads(labels)
    return parsed["topic"], int(parsed["partition"])
