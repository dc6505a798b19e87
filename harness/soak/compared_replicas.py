"""The end of a cycle: files the replicas of a topic for the checker, and compares the same bytes with each other."""

from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Any

from harness.cluster.kafka_cluster import KafkaCluster
from harness.recording.replica_logs import BrokerLogs, file_replicas
from harness.recording.segment_files import settled_segments
from harness.run_folder.run_folder import RunFolder, read_events
from harness.soak.equal_logs import Cleanup, first_difference

_NOTE = "replica-bytes"
_SAME_END_SECONDS = 60.0


def file_and_compare(
    cluster: KafkaCluster, run: RunFolder, topic: str, assignment: Sequence[Sequence[int]], cleanup: Cleanup
) -> None:
    """Notes the result for each partition in the run. Nothing may write to the topic. Raises RackspanError."""
    nodes = {node.node.id: node for node in cluster.select("brokers")}
    last_read: dict[tuple[int, str], list[bytes]] = {}

    def read(broker: int, log: str) -> list[bytes]:
        last_read[broker, log] = settled_segments(nodes[broker], log)
        return last_read[broker, log]

    logs = {broker: BrokerLogs(node.name, partial(read, broker)) for broker, node in nodes.items()}
    file_replicas(logs, run, topic, dict(enumerate(assignment)), _SAME_END_SECONDS)
    for partition, brokers in enumerate(assignment):
        log = f"{topic}-{partition}"
        replicas = [last_read[broker, log] for broker in brokers]
        size = sum(len(data) for segments in replicas for data in segments)
        run.event(
            "note", _NOTE, "point", {"log": log, "bytes": size, "differs_at": first_difference(replicas, cleanup)}
        )


def comparisons_in(run: Path) -> dict[str, Any]:
    """The numbers of partitions and bytes that a run compared, and the first offset that differs, by partition."""
    notes = [event["data"] for event in read_events(run) if (event["kind"], event["name"]) == ("note", _NOTE)]
    return {
        "partitions": len(notes),
        "bytes": sum(note["bytes"] for note in notes),
        "different": {note["log"]: note["differs_at"] for note in notes if note["differs_at"] is not None},
    }
