"""A leader whose request handlers are busy for seconds keeps its partitions, as in stock Kafka."""

import math
import random
import socket
import time
from collections.abc import Sequence
from contextlib import ExitStack

from confluent_kafka import KafkaError, Producer
from ducktape.mark import matrix

from harness.common.wait import pause
from system_tests.lib.base import RackTest
from system_tests.lib.outages import SECONDS, TWO_RACKS

BUSY_S = 4.5  # Twice the limit of an isolated leader, and the wait of the last fetch.
SLOW_TO_COMPRESS = bytes(random.Random(1).choices(b"ab", k=60_000))
SETTINGS = {"num.io.threads": 1, "auto.leader.rebalance.enable": False}
# A few requests fill the queue, which blocks the network thread. The newcomers then fill the listen backlog.
SMALL_QUEUES = {"queued.max.requests": 2, "num.network.threads": 1}
NEWCOMERS = 150
EARLY = {"broker.early.fencing.enable": False}  # A busy machine can pause a whole broker for a second.


class BusyLeader(RackTest):
    """Broker 1 leads everything, so its followers hear nothing from it but the responses to their fetches."""

    @matrix(stock=[True, False], storm=[False, True])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_a_burst_of_writes_moves_no_leader(self, stock: bool, storm: bool) -> None:
        """The fetches queue behind batches that the leader has to compress. The bursts grow until that takes long.

        In a storm, so many clients connect meanwhile that the leader answers no TCP handshake either.
        """
        spec = self.spec(
            "a:1,b:1,c:1",
            distribution="stock" if stock else "",
            profile="kafka-defaults",
            settings=SETTINGS | ({} if stock else EARLY) | (SMALL_QUEUES if storm else {}),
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
                pause(1.5)  # A silence that directly follows another is excused as the rest of a shared fault.
                busy_s = _write_at_once(producers, SLOW_TO_COMPRESS, NEWCOMERS if storm else 0)
                self.logger.info(f"{len(producers)} writes took {busy_s:.1f} s")
            self.produce(kafka, "after", "orders")
            leaders = {partition.topic: partition.leader for partition in kafka.kafka.view().partitions}
            assert leaders["orders"] == 1, f"broker 1 was replaced after it had been busy for {busy_s:.1f} s"


def _write_at_once(producers: Sequence[Producer], value: bytes, newcomers: int = 0) -> float:
    """Opens that many further connections after the writes. Returns the seconds until the last acknowledgement."""
    leader = producers[0].list_topics("bulk", timeout=SECONDS).brokers[1]
    errors: list[KafkaError | None] = []
    started = time.monotonic()
    for producer in producers:
        producer.produce("bulk", value, on_delivery=lambda error, _: errors.append(error))
    pause(0.3)  # The writes have to arrive before the newcomers, and those before a follower's handshake.
    with ExitStack() as stack:
        for _ in range(newcomers):
            connection = stack.enter_context(socket.socket())
            connection.setblocking(False)
            connection.connect_ex((leader.host, leader.port))
        unanswered = sum(producer.flush(SECONDS) for producer in producers)
    assert not unanswered and not any(errors), f"{unanswered} unanswered, errors: {errors}"
    return time.monotonic() - started
