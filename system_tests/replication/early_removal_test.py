"""A paused follower leaves the ISR early, but only where the remaining replicas meet both minimums."""

from contextlib import closing

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.process import nodes_down
from system_tests.lib import acks
from system_tests.lib.base import RackTest

SECONDS = 90.0
PAUSED = 3
SPARE, NEEDED = "spare", "needed"  # topics that require two and three of the three racks
INTERNAL = ("__consumer_offsets", "__transaction_state")
REMOVALS = "kafka_server_ReplicaManager_EarlyIsrRemovalsPerSec_total"
REMOVED = "kafka_server_ReplicaManager_EarlyRemovedReplicaCount"
SETTINGS = {
    **acks.LASTING,  # nothing else takes the paused broker out of an ISR
    "replica.early.removal.enable": True,
    "min.insync.racks": 2,
    "min.insync.replicas": 2,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
}


class EarlyRemoval(RackTest):
    """Broker 1 leads every partition, including those of the coordinators."""

    def test_clients_continue_while_a_follower_is_paused(self) -> None:
        """A write, a transaction, a read and an offset commit complete. The follower rejoins after the pause."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=SETTINGS), shared=False) as kafka:
            topics = self.topics(kafka)
            for topic in (*INTERNAL, SPARE):
                topics.create(topic, [[1, 2, PAUSED]])
            topics.create(NEEDED, [[1, 2, PAUSED]], min_insync_racks=3)
            with closing(_Clients(kafka)) as clients:
                clients.use("before")
                waiting = _Writer(kafka, NEEDED)
                waiting.write("before")

                with nodes_down(kafka.kafka, "c1", how="pause", events=self.run):
                    waiting.send("paused")
                    wait_for("broker 2 to have the record", lambda: acks.holds(kafka, 2, NEEDED, 2), SECONDS)
                    clients.use("paused")
                    for topic in (*INTERNAL, SPARE):
                        kafka.wait_in_sync(topic, {1, 2}, SECONDS)
                    assert kafka.metric(REMOVED) == 3 <= kafka.metric(REMOVALS)
                    assert kafka.in_sync(NEEDED) == {0: {1, 2, PAUSED}}, "the follower's rack is required"
                    assert waiting.results(0) == [None], "a write completed without a required rack"

                assert waiting.results(SECONDS) == [None, None]
                kafka.kafka.wait_in_sync()
                self.wait_metric(kafka, REMOVED, 0)
                clients.use("after")
            assert kafka.errors().keys() <= {"CONCURRENT_TRANSACTIONS"}, f"rejected writes: {kafka.errors()}"


def _connection(kafka: KafkaRacks) -> dict[str, str | int]:
    return {"bootstrap.servers": kafka.broker(1).node.endpoint, "log_level": 0}


class _Writer:
    """A producer with acks=all that does not retry."""

    def __init__(self, kafka: KafkaRacks, topic: str) -> None:
        self._topic = topic
        self._results: list[KafkaError | None] = []
        patient = {"request.timeout.ms": 200_000, "socket.timeout.ms": 210_000}
        self._producer = Producer({**_connection(kafka), **patient, "acks": "all", "retries": 0})

    def send(self, value: str) -> None:
        self._producer.produce(self._topic, value.encode(), on_delivery=lambda error, _: self._results.append(error))

    def results(self, seconds: float) -> list[KafkaError | None]:
        """Waits for outstanding responses, and returns the error of each record that has one, None if acknowledged."""
        self._producer.flush(seconds)
        return self._results

    def write(self, value: str) -> None:
        acknowledged = len(self._results) + 1
        self.send(value)
        assert self.results(SECONDS) == [None] * acknowledged, f"{value}: {self._results}"


class _Clients:
    """One client of each kind that waits for the high watermark."""

    def __init__(self, kafka: KafkaRacks) -> None:
        self._writer = _Writer(kafka, SPARE)
        self._transactional = Producer({**_connection(kafka), "transactional.id": "orders"})
        self._transactional.init_transactions(SECONDS)
        reading = {"group.id": "readers", "enable.auto.commit": False, "isolation.level": "read_committed"}
        self._consumer = Consumer({**_connection(kafka), **reading})
        self._consumer.assign([TopicPartition(SPARE, 0, 0)])

    def use(self, label: str) -> None:
        """Writes a record and a transaction, reads both and commits the offset. Raises KafkaException."""
        self._writer.write(label)
        self._transactional.begin_transaction()
        self._transactional.produce(SPARE, f"{label} in a transaction".encode())
        self._transactional.commit_transaction(SECONDS)
        read = self._consumer.consume(2, SECONDS)
        assert [record.value() for record in read] == [label.encode(), f"{label} in a transaction".encode()]
        committed = self._consumer.commit(message=read[-1], asynchronous=False)
        assert [partition.error for partition in committed] == [None]

    def close(self) -> None:
        self._consumer.close()
