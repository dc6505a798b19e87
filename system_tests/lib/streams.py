"""Replication streams: their metric, and the check that replicas end with the same bytes."""

from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.recording.segment_files import segments
from system_tests.lib.outages import SECONDS

STREAMS = "kafka_server_ReplicaManager_FetchStreamCount"


def wait_same_bytes(kafka: KafkaRacks, log: str) -> None:
    """Asserts that no replica differs from the longest one, and waits until all have its length."""

    def probe() -> bool | Pending:
        copies = sorted((b"".join(segments(kafka.broker(broker), log)) for broker in (1, 2, 3)), key=len)
        assert copies[-1] and all(copies[-1].startswith(copy) for copy in copies), f"the replicas of {log} differ"
        return len(copies[0]) == len(copies[-1]) or Pending(f"sizes {[len(copy) for copy in copies]}")

    wait_for(f"the replicas of {log} to have the same size", probe, SECONDS, at_once=AssertionError)
