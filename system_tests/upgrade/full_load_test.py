"""A rolling upgrade from the previous release at level 3, while producers write as fast as they are acknowledged."""

from contextlib import ExitStack

from harness.admin.reassignment import lead
from system_tests.lib import outages
from system_tests.lib.base import RackTest
from system_tests.lib.bulk import SECONDS, BulkProducer, expect_once_in_order
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import TWO_RACKS
from system_tests.lib.releases import PREVIOUS, needs_release, release

RACKS = "a:1,b:1,c:1"
ASSIGNMENT = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]
PARTITIONS = list(range(len(ASSIGNMENT)))
TOPICS: dict[str, dict[str, str]] = {"all": {}, "quorum": {"acks_all_scope": "min.insync.replicas"}}
REQUEST_BYTES = 2000  # each producer always has five requests in flight


class FullLoadUpgrade(RackTest):
    """Three racks, 100 ms apart, with Kafka's default timeouts and rolling segments."""

    @needs_networks
    @needs_release(PREVIOUS)
    def test_nothing_is_lost_or_duplicated(self) -> None:
        """Leadership returns to each upgraded broker, so it moves between the versions in both directions."""
        current = self.spec(RACKS).distribution
        previous = str(release(PREVIOUS).home)
        spec = self.spec(
            RACKS,
            distribution=previous,
            backend="netns",
            links={"default": "100ms"},
            profile="kafka-defaults",
        )
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            cluster = kafka.kafka
            assert cluster.formatted_level == 3
            for topic, scope in TOPICS.items():
                self.topics(kafka).create(topic, ASSIGNMENT, segment_bytes=1 << 20, **TWO_RACKS, **scope)
            with ExitStack() as stack:
                producers = [
                    stack.enter_context(BulkProducer(cluster.bootstrap, topic, partition, REQUEST_BYTES))
                    for topic in TOPICS
                    for partition in PARTITIONS
                ]
                _wait_progress(producers)
                for name in ("a1", "ctrl-1", "b1", "c1"):
                    cluster.stop(name)
                    cluster.start(name, distribution=current)
                    cluster.wait_in_sync(SECONDS)
                    for topic in TOPICS:
                        lead(cluster, topic, PARTITIONS, SECONDS)
                    _wait_progress(producers)
                assert kafka.metric("kafka_server_ReplicaManager_ProduceReadAheadsPerSec_total") > 0
            self.logger.info(f"acknowledged records: {[producer.acknowledged for producer in producers]}")
            expect_once_in_order(cluster.bootstrap, producers)


def _wait_progress(producers: list[BulkProducer]) -> None:
    for producer in producers:
        producer.wait_progress()
