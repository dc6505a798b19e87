"""The last check of a soak: the replicas of the internal topics, which have lived through every fault, are equal."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.wait import WaitTimeout, wait_for
from harness.recording.log_files import batches
from harness.recording.segment_files import settled_segments


def compare_internal_logs(cluster: KafkaCluster) -> dict[str, bool]:
    """Returns for each internal partition whether its replicas are equal. Raises RackspanError."""
    nodes = {node.node.id: node for node in cluster.select("brokers")}
    logs = {f"{p.topic}-{p.partition}": p.replicas for p in cluster.view().partitions if p.topic.startswith("__")}

    def compare() -> dict[str, bool]:
        return {log: are_equal([settled_segments(nodes[broker], log) for broker in ids]) for log, ids in logs.items()}

    with suppress(WaitTimeout):  # the last records may still be on their way
        wait_for("equal replicas", lambda: all(compare().values()), 30, every=0.5)
    return compare()


def are_equal(replicas: Sequence[Sequence[bytes]]) -> bool:
    """Compares the batches of these segments, except for those that some replica has rolled and may have compacted."""
    start = max((b.last + 1 for log in replicas for data in log[:-1] for b in batches(data)), default=0)
    kept = [
        [data[b.position : b.position + b.size] for data in log for b in batches(data) if b.first >= start]
        for log in replicas
    ]
    return all(one == kept[0] for one in kept)
