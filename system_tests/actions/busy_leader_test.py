"""A leader whose request handlers are busy for seconds keeps its partitions, as in stock Kafka."""

from __future__ import annotations

import math
import random
import time
from collections.abc import Sequence

from confluent_kafka import KafkaError, Producer
from ducktape.mark import matrix

from system_tests.lib.base import RackTest
from system_tests.lib.outages import SECONDS, TWO_RACKS

BUSY_S = 4.5  # Twice the limit of an isolated leader, and the wait of the last fetch.
SLOW_TO_COMPRESS = bytes(random.Random(1).choices(b"ab", k=60_000))
SETTINGS = {"num.io.threads": 1, "auto.leader.rebalance.enable": False}
EARLY = {"broker.early.fencing.enable": False}  # A busy machine can pause a whole broker for a second.


class BusyLeader(RackTest):
    """Broker 1 leads everything, so its followers hear nothing from it but the responses to their fetches."""

    @matrix(stock=[True, False])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_a_burst_of_writes_moves_no_leader(self, stock: bool) -> None:
        """The fetches queue behind batches that the leader has to compress. The bursts grow until that takes long."""
        spec = self.spec(
            "a:1,b:1,c:1",
            distribution="stock" if stock else "",
            profile="kafka-defaults",
            settings=SETTINGS if stock else SETTINGS | EARLY,
        )
        with self.racks(spec, shared=False) as kafka:
            topics = self.topics(kafka)
            topics.create("orders", [[1, 2, 3]], **({} if stock else TWO_RACKS))
            topics.create("bulk", [[1]], compression_type="gzip", compression_gzip_level=9)
            self.produce(kafka, "before", "orders")
            settings = {"bootstrap.servers": kafka.bootstrap, "acks": "1", "log_level": 0}
            producers: list[Producer] = []
            busy_s = 0.0
            while busy_s < BUSY_S:
                producers += [Producer(settings) for _ in range(math.ceil(len(producers) / 3) or 4)]
                _write_at_once(producers, b"connect")
                busy_s = _write_at_once(producers, SLOW_TO_COMPRESS)
                self.logger.info(f"{len(producers)} writes took {busy_s:.1f} s")
            self.produce(kafka, "after", "orders")
            leaders = {partition.topic: partition.leader for partition in kafka.kafka.view().partitions}
            assert leaders["orders"] == 1, f"broker 1 was replaced after it had been busy for {busy_s:.1f} s"


def _write_at_once(producers: Sequence[Producer], value: bytes) -> float:
    """Returns the seconds until the last acknowledgement."""
    errors: list[KafkaError | None] = []
    started = time.monotonic()
    for producer in producers:
        producer.produce("bulk", value, on_delivery=lambda error, _: errors.append(error))
    unanswered = sum(producer.flush(SECONDS) for producer in producers)
    assert not unanswered and not any(errors), f"{unanswered} unanswered, errors: {errors}"
    return time.monotonic() - started
