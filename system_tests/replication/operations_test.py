"""Level 3 under ordinary operations: a forgotten throttle, consumers that read from a follower, changed settings."""

import json
from contextlib import closing

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from ducktape.mark import matrix

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.process import nodes_down
from harness.spec.profiles import TIMEOUTS_ONLY
from system_tests.lib import acks
from system_tests.lib.base import RackTest
from system_tests.lib.outages import TWO_RACKS

SECONDS = 60.0
RACKS = "a:1,b:1,c:1"
TOPIC = "orders"
STREAMS = "kafka_server_ReplicaManager_FetchStreamCount"
READ_AHEADS = "kafka_server_ReplicaManager_ProduceReadAheadsPerSec_total"
REMOVALS = "kafka_server_ReplicaManager_EarlyIsrRemovalsPerSec_total"
STREAMING = {**acks.LASTING, "replica.fetch.stream.min.rtt.ms": 0}
SET_DEFAULT = ("kafka-configs.sh", "--alter", "--entity-type", "brokers", "--entity-default", "--add-config")


class Operations(RackTest):
    """Broker 1 leads one partition. None of Kafka's timeouts expires while a test waits."""

    @matrix(streams=[True, False])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_a_removed_follower_returns_despite_a_throttle(self, streams: bool) -> None:
        """At the throttled rate of either side, the follower would need hours."""
        settings = {
            **STREAMING,
            "replica.fetch.stream.enable": streams,
            "replica.early.removal.enable": True,
            "replication.quota.window.size.seconds": 60,
        }
        with self.racks(self.spec(RACKS, settings=settings), shared=False) as kafka:
            topics = self.topics(kafka)
            throttled = {"leader_replication_throttled_replicas": "*", "follower_replication_throttled_replicas": "*"}
            topics.create(TOPIC, [[1, 2, 3]], **TWO_RACKS, **throttled)
            topics.set_broker(1, "leader.replication.throttled.rate", 100)
            topics.set_broker(3, "follower.replication.throttled.rate", 100)
            writer = _Writer(kafka)
            writer.write(b"before")
            self.wait_metric(kafka, STREAMS, 2 if streams else 0, SECONDS)
            with nodes_down(kafka.kafka, "c1", how="pause", events=self.run):
                for _ in range(10):
                    writer.write(bytes(500_000))
                kafka.wait_in_sync(TOPIC, {1, 2}, SECONDS)
            kafka.wait_in_sync(TOPIC, {1, 2, 3}, SECONDS)

    def test_a_follower_learns_of_offsets_without_further_records(self) -> None:
        """No fetch expires, so a consumer of the follower and DeleteRecords depend on a response for the offsets."""
        settings = {
            **STREAMING,
            "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
            "replica.fetch.wait.max.ms": 200_000,
            "replica.socket.timeout.ms": 240_000,
            "request.timeout.ms": 240_000,
        }
        with self.racks(self.spec(RACKS, settings=settings), shared=False) as kafka:
            self.topics(kafka).create(TOPIC, [[1, 2, 3]], **TWO_RACKS)
            writer = _Writer(kafka)

            def streams_after_a_write() -> bool:
                """A follower starts its stream only when an ordinary fetch returns, which here takes a record."""
                writer.write(b"before")
                return kafka.metric(STREAMS) == 2

            wait_for("both followers to stream", streams_after_a_write, SECONDS)
            start = writer.written
            sources: list[int] = []

            def note_source(statistics: str) -> None:
                for topic in json.loads(statistics)["topics"].values():
                    sources.extend(partition["broker"] for partition in topic["partitions"].values())

            near = {"bootstrap.servers": kafka.bootstrap, "group.id": "unused", "client.rack": "b"}
            watched = {"enable.auto.commit": False, "statistics.interval.ms": 100, "stats_cb": note_source}
            with closing(Consumer({**near, **watched})) as consumer:
                consumer.assign([TopicPartition(TOPIC, 0, start)])
                wait_for("the consumer to use broker 2", lambda: consumer.poll(0.1) is None and 2 in sources, SECONDS)
                for value in (b"first", b"second", b"third"):
                    writer.write(value)
                    assert [record.value() for record in consumer.consume(1, SECONDS)] == [value]
            admin = AdminClient({"bootstrap.servers": kafka.bootstrap})
            (deleted,) = admin.delete_records([TopicPartition(TOPIC, 0, start + 1)]).values()
            assert deleted.result(SECONDS).low_watermark == start + 1

    def test_settings_change_without_a_restart(self) -> None:
        """Every node, including the controller, starts with all parts of level 3 turned off."""
        switches = [*TIMEOUTS_ONLY, "replica.fetch.stream.enable", "produce.read.ahead.enable"]
        settings = {**acks.LASTING, **dict.fromkeys(switches, False)}
        with self.racks(self.spec(RACKS, settings=settings), shared=False) as kafka:
            self.topics(kafka).create(TOPIC, [[1, 2, 3]], **TWO_RACKS)
            writer = _Writer(kafka)
            writer.write(b"off")
            assert (kafka.metric(STREAMS), kafka.metric(READ_AHEADS)) == (0, 0)

            (controller,) = kafka.kafka.select("controller")
            direct = ("--bootstrap-controller", controller.node.endpoint)
            rejected = controller.tool(*SET_DEFAULT, "replica.early.removal.lag.ms=7", *direct)
            assert rejected.code != 0 and "at least 50" in rejected.out + rejected.err, rejected

            values = ["replica.fetch.stream.min.rtt.ms=0", "broker.early.fencing.timeout.ms=5000"]
            kafka.tool(*SET_DEFAULT, ",".join(values + [f"{name}=true" for name in switches]))
            self.wait_metric(kafka, STREAMS, 2, SECONDS)
            writer.write(b"on")
            with nodes_down(kafka.kafka, "c1", how="pause", events=self.run):
                writer.write(b"paused")
                wait_for("broker 3 to be fenced", lambda: set(kafka.kafka.view().racks) == {1, 2}, SECONDS)
            kafka.wait_in_sync(TOPIC, {1, 2, 3}, SECONDS)
            assert kafka.metric(REMOVALS) > 0

            kafka.tool(*SET_DEFAULT, ",".join(f"{name}=false" for name in switches))
            self.wait_metric(kafka, STREAMS, 0, SECONDS)
            read_aheads = kafka.metric(READ_AHEADS)
            writer.write(b"off again")
            assert kafka.metric(READ_AHEADS) == read_aheads > 0


class _Writer:
    """An idempotent producer that waits for each acknowledgement."""

    def __init__(self, kafka: KafkaRacks) -> None:
        leader = kafka.broker(1).node.endpoint
        self._producer = Producer({"bootstrap.servers": leader, "enable.idempotence": True, "log_level": 0})
        self.written = 0

    def write(self, value: bytes) -> None:
        results: list[KafkaError | None] = []
        self._producer.produce(TOPIC, value, on_delivery=lambda error, _: results.append(error))
        self._producer.flush(SECONDS)
        assert results == [None], f"the write was not acknowledged: {results}"
        self.written += 1
