"""The last check of a soak: the replicas of the internal topics, which have lived through every fault, are equal."""

from collections.abc import Sequence
from contextlib import suppress

from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.wait import WaitTimeout, wait_for
from harness.recording.segment_files import settled_segments
from harness.soak.equal_logs import first_difference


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
    """True if the segments of these replicas of a compacted log differ only as compaction explains it."""
    return first_difference(replicas, "compact") is None
