"""The bytes that records cost between racks and on disk, on a cluster of the netns backend."""

import os
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness.backends.network.rack_bytes import bytes_into
from harness.cluster.kafka_cluster import KafkaCluster


@dataclass(frozen=True)
class Traffic:
    """One reading: the records acknowledged so far, the bytes into each rack, and the size of each segment."""

    acked: int
    into: Mapping[str, int]
    segments: Mapping[str, int]

    @classmethod
    def now(cls, cluster: KafkaCluster, topics: Iterable[str], acked: int) -> Traffic:
        """Moves this thread into the cluster's network. Raises RackspanError."""
        cluster.backend.enter()
        into = bytes_into(list(cluster.plan.spec.racks), cluster.folder)
        return cls(acked, into, segment_sizes([Path(node.data_dir) for node in cluster.select("brokers")], topics))

    def until(self, later: Traffic, replicas: int) -> dict[str, Any]:
        """The data of an event. Only the growth of segments counts, so retention does not lower it."""
        grown = sum(max(0, size - self.segments.get(name, 0)) for name, size in later.segments.items())
        return {
            "records": later.acked - self.acked,
            "into_racks": {rack: count - self.into[rack] for rack, count in later.into.items()},
            "on_disk": grown,
            "replicas": replicas,
        }


def segment_sizes(log_dirs: Iterable[Path], topics: Iterable[str]) -> dict[str, int]:
    """The sizes of the topics' segments by path. A segment keeps its name while it waits for its deletion."""
    wanted, sizes = set(topics), {}
    for partition in (each for folder in log_dirs for each in folder.iterdir()):
        if partition.name.rpartition("-")[0] in wanted:
            for file in os.scandir(partition):
                if (name := file.path.removesuffix(".deleted")).endswith(".log"):
                    with suppress(FileNotFoundError):
                        sizes[name] = file.stat().st_size
    return sizes
