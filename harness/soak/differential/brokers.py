"""Logs and heap of brokers on this machine. Files are read directly, because a draw can have 3,000 replicas."""

import json
import re
import time
from collections.abc import Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Any

import pyarrow as pa

from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.node import KafkaNode
from harness.common.errors import RackspanError
from harness.common.wait import WaitTimeout, wait_for
from harness.recording.replica_logs import rows_of
from harness.run_folder.run_folder import RunFolder, arrow_schema
from harness.soak.differential.rdkafka import Background, Row

LOG_SIZE = "kafka_log_Log_Size"
_SAMPLE_SECONDS = 0.25


def log_bytes(node: KafkaNode, topic: str, partition: int) -> int:
    total = 0
    for file in _segments(node, topic, partition):
        with suppress(FileNotFoundError):
            total += file.stat().st_size
    return total


class LogSizes(Background):
    """Samples the size of every replica of some partitions into the run's metrics."""

    def __init__(self, cluster: KafkaCluster, run: RunFolder, logs: Sequence[tuple[str, int]]) -> None:
        self._brokers, self._run, self._logs = cluster.select("brokers"), run, logs

    def _work(self) -> None:
        rows: list[Row] = []
        while not self._ended.wait(_SAMPLE_SECONDS):
            for topic, partition in self._logs:
                labels = json.dumps({"topic": topic, "partition": str(partition)})
                sample = {"t_ns": time.time_ns(), "name": LOG_SIZE, "labels": labels}
                for node in self._brokers:
                    size = log_bytes(node, topic, partition)
                    rows.append(sample | {"node": node.name, "rack": node.node.rack, "value": size})
        self._run.add_metrics(rows, "sizes")


def file_replicas(cluster: KafkaCluster, run: RunFolder, topic: str, partitions: int) -> dict[int, int]:
    """Files every broker's logs of an idle topic. Returns the offset of each partition's last data record."""
    brokers = cluster.select("brokers")

    def alike() -> bool:
        return all(len({log_bytes(node, topic, p) for node in brokers}) == 1 for p in range(partitions))

    with suppress(WaitTimeout):  # the checker reports how they differ
        wait_for(f"the replicas of {topic} to have the same size", alike, 60)
    tables, last = [], {}
    for partition in range(partitions):
        parse = cache(rows_of)  # replicas mostly have the same bytes
        for node in brokers:
            files = _segments(node, topic, partition)
            place = {"topic": topic, "partition": partition, "node": node.name, "broker": node.node.id}
            rows: list[dict[str, Any]] = [row | place for row in parse(b"".join(file.read_bytes() for file in files))]
            tables.append(pa.Table.from_pylist(rows, arrow_schema("replicas")))
            end = rows[-1]["offset"] + 1 if rows else 0 if files else -1
            run.event("note", "replica", "point", place | {"end_offset": end})
            last[partition] = next((row["offset"] for row in reversed(rows) if not row["control"]), -1)
    run.add_replicas(pa.concat_tables(tables), topic)
    return last


def live_heap_bytes(node: KafkaNode) -> int:
    """The heap in use after a full collection. Raises RackspanError."""
    process, _ = node.look()
    done = node.host.shell(f"jcmd {process.pid} GC.class_histogram") if process else None
    total = re.search(r"(?m)^Total +\d+ +(\d+)", done.out) if done else None
    if total is None:
        raise RackspanError(
            f"cannot measure the heap of {node.name}",
            observed=(done.out + done.err).strip()[:300] if done else "it is not running",
            do="read its log, and check that the JDK's jcmd is on the PATH",
        )
    return int(total[1])


def _segments(node: KafkaNode, topic: str, partition: int) -> list[Path]:
    return sorted(Path(node.data_dir, f"{topic}-{partition}").glob("*.log"))
