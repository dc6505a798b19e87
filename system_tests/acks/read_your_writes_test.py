"""ListOffsets(latest) covers every acknowledged record while an in-sync follower holds the high watermark back."""

import json
import time
from concurrent import futures
from contextlib import closing
from dataclasses import dataclass
from functools import partial

from confluent_kafka import Consumer, IsolationLevel, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, OffsetSpec  # type: ignore[attr-defined]

from harness.admin.reassignment import lead, reassign
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.recording.metrics import scrape, total
from harness.recording.segments import end_offset
from harness.spec.rackspan_level import at_level
from system_tests.lib import acks
from system_tests.lib.base import RackTest
from system_tests.lib.held_follower import SECONDS, HeldFollower, holding

QUORUM, SCOPE = "quorum", "scope"  # topics written with acks=-2, and with acks=all under acks.all.scope
SLOW = 3  # the broker in rack c
RECORDS = 5
BYTES_OUT = "kafka_server_BrokerTopicMetrics_BytesOutPerSec_total"
EARLY_S = 1.0  # time for a broker to return a stale offset before the follower is released
COMMITTED, UNCOMMITTED = IsolationLevel.READ_COMMITTED, IsolationLevel.READ_UNCOMMITTED
RETRIABLE = (KafkaError.OFFSET_NOT_AVAILABLE, KafkaError.LEADER_NOT_AVAILABLE, KafkaError.NOT_LEADER_FOR_PARTITION)
SETTINGS: dict[str, object] = {
    "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    "offsets.topic.replication.factor": 1,
    "transaction.state.log.replication.factor": 1,
    "transaction.state.log.min.isr": 1,
}


class ReadYourWrites(RackTest):
    """Two topics with replicas 1, 2, 3 and min.insync.replicas=2. Broker 3 fetches only when it is released."""

    def test_level_1(self) -> None:
        """The leader holds the request until the high watermark covers the acknowledged records."""
        self.play(1)

    def test_level_2(self) -> None:
        """The leader returns the acknowledged offset without waiting for the follower."""
        self.play(2)

    def play(self, level: int) -> None:
        """Lists offsets after plain writes, in a transaction, from a follower's consumer and after a leader move."""
        spec = self.spec("a:1,b:1,c:1", **holding("c1", settings=SETTINGS), **at_level(level))
        with self.racks(spec, shared=False) as kafka:
            topics = self.topics(kafka)
            partitions = _Partitions(self, kafka, HeldFollower(kafka.bootstrap, topics, SLOW, [1, 2]))
            topics.create(QUORUM, [[1, 2, SLOW]], min_insync_replicas=2)
            topics.create(SCOPE, [[1, 2, SLOW]], min_insync_replicas=2, acks_all_scope=acks.QUORUM)
            partitions.follower.release()
            for isolation in (UNCOMMITTED, COMMITTED):
                ends = partitions.write()
                found = partitions.latest(isolation, may_wait=level == 1)
                assert found == ends, f"{isolation.name}: latest offsets are {found}, acknowledged {ends}"
            partitions.check_consumer_of_follower()
            partitions.check_leader_move()
            partitions.check_open_transaction()
            partitions.check_idle_consumer()


@dataclass
class _Partitions:
    """The two partitions under test and their slow follower."""

    test: RackTest
    kafka: KafkaRacks
    follower: HeldFollower
    writes: int = 0

    def write(self) -> dict[str, int]:
        """Writes records that the slow follower does not get. Returns the offset after the last one of each topic."""
        ends = {}
        self.writes += 1
        for topic, mode in {QUORUM: acks.QUORUM, SCOPE: "all"}.items():
            sent = self.test.produce(self.kafka, f"{topic}-{self.writes}", topic, RECORDS, acks=mode)
            assert len(sent.ok) == RECORDS, sent.counts
            ends[topic] = max(row["offset"] for row in sent.ok) + 1
            assert end_offset(self.kafka.broker(SLOW), topic) < ends[topic], "the slow follower has the records"
            assert SLOW in self.kafka.in_sync(topic)[0], "the slow follower left the ISR"
        return ends

    def latest(self, isolation: IsolationLevel, *, may_wait: bool = True) -> dict[str, int]:
        """Returns the first successful response for each topic. Releases the follower only if the leader waits."""
        admin = AdminClient({"bootstrap.servers": self.kafka.bootstrap, "log_level": 0})
        admin.list_topics(timeout=SECONDS)
        found: dict[str, int] = {}

        def listed() -> dict[str, int] | Pending:
            latest = OffsetSpec.latest()  # type: ignore[no-untyped-call]
            wanted = {TopicPartition(topic, 0): latest for topic in (QUORUM, SCOPE) if topic not in found}
            responses = admin.list_offsets(wanted, isolation_level=isolation, request_timeout=SECONDS)
            if may_wait and futures.wait(responses.values(), EARLY_S).not_done:
                self.follower.release()
            for partition, response in responses.items():
                try:
                    found[partition.topic] = response.result().offset
                except KafkaException as e:
                    if not may_wait or e.args[0].code() not in RETRIABLE:
                        raise
                    self.follower.release()
            return found if len(found) == len((QUORUM, SCOPE)) else Pending(f"{found}")

        return wait_for("the latest offsets", listed, SECONDS, at_once=KafkaException)

    def check_consumer_of_follower(self) -> None:
        """A consumer of the slow follower seeks to the latest offset, and continues there without an offset reset."""
        settings = {"bootstrap.servers": self.kafka.bootstrap, "group.id": "unused", "enable.auto.commit": False}
        consumer = Consumer({**settings, "client.rack": "c", "auto.offset.reset": "error", "log_level": 0})

        def next_offset() -> int | Pending:
            message = consumer.poll(0.2)
            return Pending("no record") if message is None else -1 if message.error() else message.offset() or 0

        def from_follower() -> bool | Pending:
            consumer.poll(0.2)
            sent = total(scrape(self.kafka.broker(SLOW).node), BYTES_OUT, topic=QUORUM)
            return sent > 0 or Pending("the follower has served no records")

        try:
            self.follower.release()
            consumer.assign([TopicPartition(QUORUM, 0, 0)])
            self.follower.release_until("the consumer to fetch from the follower", from_follower)
            end = self.write()[QUORUM]
            with futures.ThreadPoolExecutor(1) as pool:
                response = pool.submit(consumer.get_watermark_offsets, TopicPartition(QUORUM, 0), SECONDS)
                if futures.wait([response], EARLY_S).not_done:
                    self.follower.release()
                _, latest = response.result()
            assert latest == end, f"the consumer's end offset is {latest}, acknowledged {end}"
            consumer.seek(TopicPartition(QUORUM, 0, latest))
            early = consumer.poll(EARLY_S)
            assert early is None, f"at the end of the log the consumer got {early.error() or early.offset()}"
            self.write()
            first = self.follower.release_until("the next record", next_offset)
            assert first == latest, f"the consumer continued at {first} instead of {latest}"
        finally:
            consumer.close()

    def check_leader_move(self) -> None:
        """Broker 2 takes over with a high watermark below the records that broker 1 acknowledged."""
        for topic in (QUORUM, SCOPE):
            reassign(self.kafka.kafka, topic, {0: [2, 1, SLOW]})
        ends = self.write()
        for topic, end in ends.items():
            wait_for("broker 2 to have the records", partial(acks.holds, self.kafka, 2, topic, end), SECONDS)
            lead(self.kafka.kafka, topic, [0])
        found = self.latest(UNCOMMITTED)
        assert found == ends, f"after the leader move the latest offsets are {found}, acknowledged {ends}"
        ends = self.write()
        found = self.latest(COMMITTED)
        assert found == ends, f"the new leader's latest offsets are {found}, acknowledged {ends}"

    def check_open_transaction(self) -> None:
        """read_committed covers the records before an open transaction, and read_uncommitted its records too."""
        settings = {"bootstrap.servers": self.kafka.bootstrap, "transactional.id": "open", "log_level": 0}
        producer = Producer({**settings, "transaction.timeout.ms": 300_000})
        producer.init_transactions(SECONDS)
        start = self.write()[SCOPE]
        producer.begin_transaction()
        for isolation, wanted in ((COMMITTED, start), (UNCOMMITTED, start + 2)):
            producer.produce(SCOPE, b"open", partition=0)
            assert producer.flush(SECONDS) == 0, "the transactional record was not acknowledged"
            found = self.latest(isolation)[SCOPE]
            assert found == wanted, f"{isolation.name}: {found} instead of {wanted}; a transaction starts at {start}"

    def check_idle_consumer(self) -> None:
        """The leader delays the fetches of a consumer at the latest offset, also above the high watermark."""
        self.write()
        latest = self.latest(UNCOMMITTED)[QUORUM]
        settings = {"bootstrap.servers": self.kafka.bootstrap, "group.id": "unused", "enable.auto.commit": False}
        reports: list[str] = []
        statistics = {"statistics.interval.ms": 1000, "stats_cb": reports.append}
        with closing(Consumer({**settings, **statistics, "fetch.wait.max.ms": 500, "log_level": 0})) as consumer:
            started = time.monotonic()
            consumer.assign([TopicPartition(QUORUM, 0, latest)])

            def fetched() -> int | Pending:
                consumer.poll(0.2)
                brokers = json.loads(reports[-1])["brokers"].values() if reports else ()
                requests: int = sum(broker["req"]["Fetch"] for broker in brokers)
                return requests if requests > 1 else Pending(f"{requests} fetches")

            fetches = wait_for("the consumer to fetch repeatedly", fetched, SECONDS)
            seconds = time.monotonic() - started
        assert fetches <= 2 * seconds + 5, f"{fetches} fetches in {seconds:.1f} s; each should wait for 0.5 s"
