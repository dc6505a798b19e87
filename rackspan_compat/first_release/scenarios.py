"""Steps of the benchmark and the soak with their former arguments."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness.admin.topics import Topics
from harness.benchmark.cpu_usage import CpuTicks
from harness.benchmark.load_clients import resident_of
from harness.benchmark.workload import Mode
from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.node import KafkaNode
from harness.load.client import LoadClient
from harness.recording.replica_logs import rows_of
from harness.recording.segment_files import segments
from harness.soak import cycle, run
from harness.soak.place import FaultPlace
from harness.soak.schedule import ScheduledFault

Row = dict[str, Any]


@dataclass(frozen=True)
class Side:
    """A mode with the cluster that it writes to and its client."""

    mode: Mode
    cluster: KafkaCluster
    topics: Topics
    client: LoadClient


def parse_ticks(cls: type[CpuTicks], stat: str) -> CpuTicks:
    """The ticks in the text of /proc/stat, whose sum stands for the elapsed time."""
    values = [int(value) for value in stat.splitlines()[0].split()[1:9]]
    idle, waiting, stolen = values[3], values[4], values[7]
    return cls(sum(values) - idle - waiting, stolen, sum(values))


def replica_rows(node: KafkaNode, topic: str, partition: int) -> list[Row]:
    """The rows of one replica's log; none if the node has no such log."""
    return [row for data in segments(node, f"{topic}-{partition}") for row in parse(data, node, topic, partition)]


def parse(data: bytes, node: KafkaNode, topic: str, partition: int) -> list[Row]:
    """The rows of one segment of a replica."""
    replica = {"node": node.name, "broker": node.node.id, "topic": topic, "partition": partition}
    return [replica | row for row in rows_of(data)]


def play(runs: Path, cluster: KafkaCluster, number: int, faults: Sequence[ScheduledFault], **options: Any) -> Path:
    """One soak cycle with these faults and a load client of its own."""
    with resident_of(cluster) as resident:
        return run.play(runs, cluster, resident, number, faults, **options)


def run_cycle(
    runs: Path,
    name: str,
    cluster: KafkaCluster,
    story: Callable[[FaultPlace], None],
    *,
    told: Row | None = None,
    **options: Any,
) -> Path:
    """One soak cycle around `story`, with a load client of its own."""
    with resident_of(cluster) as resident:
        return cycle.run_cycle(runs, name, cluster, resident, story, reported=told, **options)
