"""Read-ahead and fetch streams between distant racks leave the same logs as ordinary replication."""

from collections.abc import Mapping
from typing import Any

from kafka import errors

from harness.admin.reassignment import lead, reassign
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.recording.metrics import scrape, total
from harness.recording.segments import stored
from harness.spec.cluster_spec import ClusterSpec
from harness.spec.rackspan_level import FEATURE, at_level
from system_tests.lib import acks, expect, outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import EVERY_ORDER, TWO_RACKS
from system_tests.lib.streams import STREAMS, wait_same_bytes
from system_tests.lib.wire import produce_sequence
from system_tests.lib.writers import Writers

READ_AHEADS = "kafka_server_ReplicaManager_ProduceReadAheadsPerSec_total"
PROCESSOR = "kafka.network.Processor"
SECONDS = 120.0
IN_FLIGHT = 5
RETAINED_BATCHES = 20
PRODUCER_ID = 4711
QUOTA = 12_000  # bytes per second
RECORD_BYTES = 1000
# Kafka measures a client's rate over at least ten seconds, so that many requests cannot exceed the quota. The headers
# of a request take less than 200 bytes.
WITHIN_QUOTA = 10 * QUOTA // (RECORD_BYTES + 200)


class Streams(RackTest):
    """Three racks of one broker, 30 ms apart."""

    def distant(self, settings: Mapping[str, object] = PATIENT, **more: Any) -> ClusterSpec:
        """The spec of the cluster."""
        return self.spec("a:1,b:1,c:1", backend="netns", links={"default": "30ms"}, settings=settings, **more)

    @needs_networks
    def test_the_level_changes_and_a_leader_crashes_under_load(self) -> None:
        """Both features start at level 3 and stop below it, and no record is lost or duplicated."""
        with self.racks(self.distant(**at_level(2)), outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("all", EVERY_ORDER, "all", **TWO_RACKS)
            writers.add("quorum", EVERY_ORDER, acks.QUORUM, **TWO_RACKS)
            writers.wait_writable()
            assert (kafka.metric(STREAMS), kafka.metric(READ_AHEADS)) == (0, 0)

            kafka.tool("kafka-features.sh", "upgrade", "--feature", f"{FEATURE}=3")
            self.wait_metric(kafka, STREAMS, 6, SECONDS)
            writers.wait_writable()
            assert kafka.metric(READ_AHEADS) > 0

            outages.crash(kafka, "b1")
            kafka.kafka.start("b1")
            kafka.kafka.wait_in_sync()
            writers.wait_writable()

            kafka.tool("kafka-features.sh", "downgrade", "--feature", f"{FEATURE}=2")
            self.wait_metric(kafka, STREAMS, 0, SECONDS)
            writers.wait_writable()
            writers.finish()
            for topic in ("all", "quorum"):
                for partition in range(len(EVERY_ORDER)):
                    wait_same_bytes(kafka, f"{topic}-{partition}")

    def test_appended_batches_are_not_duplicated_after_a_restart(self) -> None:
        """Followers hang, so the leader appends five batches without responding, and then every broker restarts."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=PATIENT), outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("orders", [[1, 2, 3]], "all", **TWO_RACKS)
            writers.wait_writable()
            leader = kafka.broker(1)
            kafka.kafka.pause(["b1", "c1"])
            appended = len(stored(leader, "orders"))
            wait_for("three more batches", lambda: len(stored(leader, "orders")) >= appended + 3, SECONDS)
            outages.crash(kafka, "a1", "b1", "c1")
            kafka.kafka.start(["a1", "b1", "c1"])
            writers.wait_writable()
            writers.finish()

    def test_a_retry_is_recognized_after_later_batches(self) -> None:
        """A producer fills a new leader's history before it retries the batches that the old leader appended."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=PATIENT), outages.ALLOWED, shared=False) as kafka:
            self.topics(kafka).create("orders", [[1, 2, 3]], **TWO_RACKS)
            sequences = list(range(RETAINED_BATCHES))
            first, later = sequences[:5], sequences[5:]
            assert [offset_of(kafka, 1, sequence) for sequence in first] == first
            reassign(kafka.kafka, "orders", {0: [2, 3, 1]}, SECONDS)
            lead(kafka.kafka, "orders", [0], SECONDS)
            assert [offset_of(kafka, 2, sequence) for sequence in later + first] == later + first

            kafka.kafka.stop("b1")
            kafka.kafka.start("b1")
            lead(kafka.kafka, "orders", [0], SECONDS)
            assert [offset_of(kafka, 2, sequence) for sequence in sequences] == sequences
            assert len(stored(kafka.broker(2), "orders")) == RETAINED_BATCHES

            # After a crash the history comes from the log, although the settings no longer allow read-ahead.
            sequences = [RETAINED_BATCHES + sequence for sequence in sequences]
            assert [offset_of(kafka, 2, sequence) for sequence in sequences] == sequences
            self.topics(kafka).set("orders", "min.insync.racks", 1)
            kafka.tool("kafka-features.sh", "downgrade", "--feature", f"{FEATURE}=2")
            outages.crash(kafka, "b1")
            kafka.kafka.start("b1")
            lead(kafka.kafka, "orders", [0], SECONDS)
            assert [offset_of(kafka, 2, sequence) for sequence in sequences] == sequences

    @needs_networks
    def test_a_compacted_log_is_copied_under_a_throttle(self) -> None:
        """The new replica's fetcher streams another topic already, so the gaps reach it in a stream."""
        cleaning = PATIENT | {"log.cleaner.backoff.ms": 200, "log.cleaner.dedupe.buffer.size": 1 << 21}
        with self.racks(self.distant(cleaning), outages.ALLOWED, shared=False) as kafka:
            topics = self.topics(kafka)
            writers = Writers(self, kafka)
            writers.add("busy", [[1, 2, 3]], "all", **TWO_RACKS)
            compacted = {"cleanup_policy": "compact", "min_cleanable_dirty_ratio": 0.0, "segment_ms": 100}
            throttled = {"leader_replication_throttled_replicas": "*", "follower_replication_throttled_replicas": "*"}
            topics.create("table", [[1, 2]], **TWO_RACKS, **compacted, **throttled)
            keyed = ("--topic", "table", "--sync", "--property", "parse.key=true", "--property", "key.separator==")
            lines = [f"{number if number % 3 else 0}={'x' * 2000}\n" for number in range(60)]
            kafka.tool("kafka-console-producer.sh", *keyed, typed="".join(lines), seconds=SECONDS)
            wait_for("compaction", lambda: len(stored(kafka.broker(1), "table")) < 45, SECONDS)
            self.wait_metric(kafka, STREAMS, 2, SECONDS)

            topics.set_broker(1, "leader.replication.throttled.rate", 20_000)
            topics.set_broker(3, "follower.replication.throttled.rate", 20_000)
            reassign(kafka.kafka, "table", {0: [1, 2, 3]}, SECONDS)
            copied = {batch.offset for batch in stored(kafka.broker(3), "table")}
            assert {number for number in range(60) if number % 3} <= copied and len(copied) < 45, sorted(copied)
            writers.finish()
            wait_same_bytes(kafka, "busy-0")

    @needs_networks
    def test_a_leader_without_the_features(self) -> None:
        """Its followers return to ordinary fetches, and the two other brokers still stream from each other."""
        with self.racks(self.distant(), outages.ALLOWED, shared=False) as kafka:
            kafka.kafka.stop("a1")
            a1 = kafka.node("a1")
            off = "replica.fetch.stream.enable=false\nproduce.read.ahead.enable=false\n"
            a1.host.write(a1.properties_file, a1.host.read(a1.properties_file) + off)
            kafka.kafka.start("a1")
            writers = Writers(self, kafka)
            writers.add("orders", EVERY_ORDER, "all", **TWO_RACKS)
            declined = "the leader does not serve streams"
            wait_for("a1 to decline", lambda: all(kafka.logged(node, declined) for node in ("b1", "c1")), SECONDS)
            self.wait_metric(kafka, STREAMS, 2, SECONDS)
            writers.wait_writable()
            writers.finish()
            own = [sample for sample in kafka.samples() if sample.node == "a1"]
            assert (total(own, STREAMS), total(own, READ_AHEADS)) == (0, 0)

    @needs_networks
    def test_a_throttled_producer_re_authenticates_over_tls(self) -> None:
        """Two producers keep five requests in flight through several sessions, without a retry. The quota of one
        ends read-ahead for some of its requests, and every request of the other is read ahead.
        """
        short_sessions = PATIENT | {
            "connections.max.reauth.ms": 15_000,
            "produce.read.ahead.non.idempotent.enable": True,
        }
        # Each user writes to a topic of its name. The topics have different leaders, which count separately.
        replicas = {"throttled": [1, 2, 3], "unlimited": [2, 3, 1]}
        with self.racks(self.distant(short_sessions, users=list(replicas)), shared=False) as kafka:
            for name, assignment in replicas.items():
                self.topics(kafka).create(name, [assignment], **TWO_RACKS)
            rights = [word for name in replicas for word in ("--allow-principal", f"User:{name}", "--topic", name)]
            kafka.tool("kafka-acls.sh", "--add", "--producer", *rights)
            quota = ("--entity-name", "throttled", "--add-config", f"producer_byte_rate={QUOTA}")
            kafka.tool("kafka-configs.sh", "--alter", "--entity-type", "users", *quota)
            kafka.tool("kafka-configs.sh", "--alter", "--broker-logger", "1", "--add-config", f"{PROCESSOR}=DEBUG")
            alone = {"batch.size": "0", "enable.idempotence": "false"}
            load: dict[str, Any] = {"size": RECORD_BYTES, "duration": 35, "retries": 0, "properties": alone}
            # The quota leaves a backlog, which takes time to close.
            producers = {n: self.producer(kafka, n, n, user=n, rate=15, close_seconds=60, **load) for n in replicas}
            requests = {}
            for name, producer in producers.items():
                sent = producer.finish(120)
                # As in stock Kafka, a session can expire while a throttle keeps requests in the socket.
                expired = kafka.logged("a1", f"Disconnecting expired channel.*clientId=load-{name},", ["server.log"])
                cut_off = sent.counts.get(("NETWORK_EXCEPTION", ""), 0)
                assert len(expired) <= 1 and cut_off <= IN_FLIGHT * len(expired), (sent.counts, expired)
                assert len(sent.ok) == len(sent) - cut_off, sent.counts
                read = self.read(kafka, name)
                expect.once_each([sent], read)
                assert [row["seq"] for row in read] == sorted(row["seq"] for row in read), "appended out of order"
                requests[name] = len(sent)
            throttled, unlimited = (total(scrape(kafka.broker(leader).node), READ_AHEADS) for leader in (1, 2))
            counts = f"{throttled:.0f} and {unlimited:.0f} requests were read ahead, of {requests}"
            self.logger.info(counts)
            assert unlimited == requests["unlimited"], counts
            assert WITHIN_QUOTA <= throttled < requests["throttled"], counts


def offset_of(kafka: KafkaRacks, leader: int, sequence: int) -> int:
    """Sends a batch to `orders`, again after retriable errors, and returns the acknowledged offset."""

    def acknowledged() -> tuple[int] | Pending:
        code, offset = produce_sequence(kafka.broker(leader).node.endpoint, "orders", PRODUCER_ID, sequence)
        error = errors.for_code(code)
        assert not code or error.retriable, f"sequence {sequence} failed with {error.__name__}"
        return Pending(error.__name__) if code else (offset,)

    return wait_for(f"sequence {sequence} to be acknowledged", acknowledged, SECONDS, at_once=AssertionError)[0]
