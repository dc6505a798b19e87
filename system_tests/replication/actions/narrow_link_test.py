"""A narrow link removes no follower that is still receiving, and moves no leader. A follower that hangs does leave."""

from confluent_kafka import KafkaError, Producer

from harness.common.wait import pause, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.network import bandwidth_limited
from harness.faults.process import nodes_down
from system_tests.lib.base import RackTest
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_RACKS, degrade

REMOVALS = "kafka_server_ReplicaManager_EarlyIsrRemovalsPerSec_total"
TOPIC, PARTITIONS = "orders", 30
BYTES = 900_000
NARROW = "1mbit"  # over 7 s for those bytes
# The node behind the link, the partitions that get the bytes, and whether the topic is degraded.
NARROW_LINKS = (("c1", 1, False), ("b1", PARTITIONS, False), ("a1", 1, False), ("c1", 1, True))
NARROW_MEMORY = 10  # seconds for which a leader is more patient after a slow response
SETTINGS = {
    # No timeout of Kafka expires, and a busy machine pauses no broker for as long as the early limits.
    "broker.session.timeout.ms": 240000,
    "replica.lag.time.max.ms": 240000,
    "replica.early.removal.lag.ms": 2000,
    "broker.early.fencing.timeout.ms": 2500,
    "broker.early.fencing.enable": False,  # It would take the paused broker out of the ISR too.
    "auto.leader.rebalance.enable": False,
    "replica.fetch.stream.min.rtt.ms": 60,
}


class NarrowLink(RackTest):
    """Broker 1 leads. Broker 2 is near and uses ordinary fetches, and broker 3 is far and uses a stream."""

    @needs_networks
    def test_only_a_hung_follower_leaves(self) -> None:
        """Each response takes several times as long as the limits of early removal and of an isolated leader.

        The last narrow link meets a topic that is still degraded, although all racks are up.
        """
        spec = self.spec(
            "q:0,a:1,b:1,c:1", backend="netns", links={"a-c": "100ms"}, profile="kafka-defaults", settings=SETTINGS
        )
        with self.racks(spec, shared=False) as kafka:
            self.topics(kafka).create(TOPIC, [[1, 2, 3]] * PARTITIONS, **TWO_RACKS)
            writer, burst = _Writer(kafka, "all"), _Writer(kafka, "1")
            for _ in range(5):
                writer.write(PARTITIONS, PARTITIONS)
            kafka.wait_in_sync(TOPIC, seconds=SECONDS)
            changes = {}
            for node, partitions, is_degraded in NARROW_LINKS:
                if is_degraded:
                    degrade(self.topics(kafka), TOPIC, "1h")
                    pause(NARROW_MEMORY)
                before = _state(kafka)
                with bandwidth_limited(kafka.kafka, node, NARROW, events=self.run):
                    burst.write(BYTES, partitions)
                    writer.write(partitions, partitions)
                if (after := _state(kafka)) != before:
                    changes[node, is_degraded] = f"from {before} to {after}"
                kafka.wait_in_sync(TOPIC, seconds=SECONDS)
            assert not changes, f"narrow links changed the removals, leaders or ISRs: {changes}"

            with bandwidth_limited(kafka.kafka, "c1", NARROW, events=self.run):
                writer.send(BYTES, 1)
                pause(2)
                with nodes_down(kafka.kafka, "c1", how="pause", events=self.run):
                    writer.finish()
                    wait_for("the removal", lambda: kafka.in_sync(TOPIC)[0] == {1, 2}, SECONDS)
            kafka.wait_in_sync(TOPIC, seconds=SECONDS)


def _state(kafka: KafkaRacks) -> tuple[float, set[tuple[int, frozenset[int]]]]:
    return kafka.metric(REMOVALS), {(p.leader, frozenset(p.isr)) for p in kafka.kafka.view().partitions}


class _Writer:
    """A producer that does not retry."""

    def __init__(self, kafka: KafkaRacks, acks: str) -> None:
        patient = {"request.timeout.ms": 200_000, "socket.timeout.ms": 210_000, "retries": 0, "acks": acks}
        self._producer = Producer({"bootstrap.servers": kafka.bootstrap, "log_level": 0, **patient})
        self._errors: list[KafkaError | None] = []

    def send(self, size: int, partitions: int) -> None:
        """Spreads that many bytes over the first partitions."""
        for partition in range(partitions):
            value = bytes(size // partitions)
            self._producer.produce(TOPIC, value, partition=partition, on_delivery=lambda e, _: self._errors.append(e))

    def finish(self) -> None:
        unanswered = self._producer.flush(SECONDS)
        assert not unanswered and not any(self._errors), f"{unanswered} unanswered, errors: {set(self._errors)}"

    def write(self, size: int, partitions: int) -> None:
        self.send(size, partitions)
        self.finish()
