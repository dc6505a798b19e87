"""Producers that offer more than a link carries wait in their connections, not in the leader's log."""

import statistics
from contextlib import ExitStack
from pathlib import Path

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib.base import RackTest
from system_tests.lib.bulk import SECONDS, BulkProducer, expect_once_in_order
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import TWO_RACKS

READ_AHEADS = "kafka_server_ReplicaManager_ProduceReadAheadsPerSec_total"
SHRINKS = "kafka_server_ReplicaManager_IsrShrinksPerSec_total"
REQUEST_BYTES = 900_000
PRODUCERS = 2
RECORDS = 20


class BulkLoad(RackTest):
    """Two racks, 20 ms apart. A small socket buffer limits replication to a few MB/s."""

    @needs_networks
    def test_the_queue_in_the_log_stays_short(self) -> None:
        """Without flow control, each producer has at least five requests in the log that the follower lacks."""
        narrow = {"replica.socket.receive.buffer.bytes": 60_000}
        spec = self.spec("a:1,b:1", backend="netns", links={"a-b": "20ms"}, profile="kafka-defaults", settings=narrow)
        with self.racks(spec, shared=False) as kafka:
            assert self.measure_queue(kafka, "plain", idempotent=False) <= 1.1
            assert kafka.metric(READ_AHEADS) == 0
            assert self.measure_queue(kafka, "idempotent", idempotent=True) <= 3
            assert kafka.metric(READ_AHEADS) > 0
            assert kafka.metric(SHRINKS) == 0

    def measure_queue(self, kafka: KafkaRacks, topic: str, *, idempotent: bool) -> float:
        """Loads and checks a new topic. Returns the median of unreplicated requests for each producer."""
        self.topics(kafka).create(topic, [[1, 2]], **TWO_RACKS)
        bootstrap = kafka.kafka.bootstrap
        queued = []

        def sample() -> bool:
            queued.append(_log_bytes(kafka, 1, topic) - _log_bytes(kafka, 2, topic))
            return sum(producer.acknowledged for producer in producers) >= RECORDS

        with BulkProducer(bootstrap, topic, 0, 100, idempotent=idempotent) as first:
            first.wait_progress()
        with ExitStack() as stack:
            producers = [
                stack.enter_context(BulkProducer(bootstrap, topic, 0, REQUEST_BYTES, idempotent=idempotent))
                for _ in range(PRODUCERS)
            ]
            wait_for(f"{RECORDS} records in {topic}", sample, SECONDS, every=0.1)
        expect_once_in_order(bootstrap, producers)
        requests = statistics.median(queued) / REQUEST_BYTES / PRODUCERS
        self.logger.info(f"{topic}: {requests:.1f} unreplicated requests for each producer")
        return requests


def _log_bytes(kafka: KafkaRacks, broker: int, topic: str) -> int:
    return sum(file.stat().st_size for file in Path(kafka.broker(broker).data_dir).rglob(f"{topic}-0/*.log"))
