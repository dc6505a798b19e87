"""Producers and settings for faults that hit all brokers, after which no leader may have moved."""

from harness.ducktape_support.kafka_service import KafkaRacks

PRODUCERS = {"idempotent": ("all", "true"), "retried": ("all", "false"), "leader-only": ("1", "false")}
# No timeout of Kafka expires, even on a busy machine.
SETTINGS = {
    "broker.session.timeout.ms": 120000,
    "replica.lag.time.max.ms": 120000,
    "auto.leader.rebalance.enable": False,
}


def leaders(kafka: KafkaRacks) -> dict[tuple[str, int], int]:
    """The leader of each partition."""
    return {(p.topic, p.partition): p.leader for p in kafka.kafka.view().partitions}
