"""States in which a tool or a response could wrongly say that all is well."""

from confluent_kafka import KafkaError, KafkaException, TopicPartition
from confluent_kafka.admin import AdminClient

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.recording.log_errors import Allowed
from system_tests.lib import expect, outages, values
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.kafka_racks import ask

UNCLEAN = "unclean.leader.election.enable"
INDEX_BYTES = "log.index.size.max.bytes"
MIB = 1 << 20
SECONDS = 90
GIVEN_UP = Allowed(
    "ERROR .*Unexpected error occurred while processing data for partition large-0",
    "the indexes of broker 3 have no room for an entry",
)


class FalseAnswers(RackTest):
    """Three racks of one broker."""

    def test_each_risk_is_named(self) -> None:
        """Only the controller's file allows unclean elections."""
        spec = self.spec("a:1,b:1,c:1", settings=PATIENT, controller={UNCLEAN: "true"})
        with self.racks(spec, [*outages.ALLOWED, GIVEN_UP], shared=False) as kafka:
            self.topics(kafka).create("orders", [[1, 2, 3]], **outages.TWO_RACKS)
            self.unclean_elections(kafka)
            self.failed_replica(kafka)
            kafka.kafka.stop("c1")
            kafka.wait_in_sync("orders", {1, 2})
            expect.all_acknowledged(self.produce(kafka, "sent", "orders", 20), 20)
            self.unrecorded_deletion(kafka)
            self.last_copies(kafka)

    def unclean_elections(self, kafka: KafkaRacks) -> None:
        """No broker describes the controller's value."""
        for expected, *verb in ((1, "audit"), (1, "preflight", "--set", "min.insync.racks=2"), (0, "status")):
            code, answer = ask(kafka, *map(str, verb))
            assert (code, [each["setting"] for each in answer["voidingSettings"]]) == (expected, [UNCLEAN]), answer
        self.topics(kafka).set("orders", UNCLEAN, "false")
        assert ask(kafka, "audit")[0] == 0

    def failed_replica(self, kafka: KafkaRacks) -> None:
        """The fetcher of broker 3 gives up a partition, because it cannot open the indexes of a new segment."""
        topics = self.topics(kafka)
        topics.create("large", [[1, 3]], segment_bytes=MIB, min_insync_replicas=1)
        kafka.wait_in_sync("large", {1, 3}, SECONDS)
        topics.set_broker(3, INDEX_BYTES, 4)
        values.fill(kafka, "large", 4, 600_000, acks="1")
        kafka.wait_in_sync("large", {1}, SECONDS)
        code, answer = ask(kafka, "status")
        texts = [each["text"] for each in answer["warnings"] if each["kind"] == "failed-replica"]
        assert code == 1 and len(texts) == 1, answer
        assert "Broker 3 has stopped copying large-0" in texts[0] and "Invalid max index size" in texts[0], texts
        topics.delete("large")
        topics.set_broker(3, INDEX_BYTES, MIB)

    def unrecorded_deletion(self, kafka: KafkaRacks) -> None:
        """Broker 3 is down, so only the controller can keep the deletion for it."""
        admin = AdminClient({"bootstrap.servers": kafka.node("a1").node.endpoint, "log_level": 0})

        def delete() -> int:
            (deletion,) = admin.delete_records([TopicPartition("orders", 0, 10)], operation_timeout=5).values()
            try:
                return 0 if deletion.result(SECONDS).low_watermark == 10 else KafkaError.UNKNOWN
            except KafkaException as e:
                return int(e.args[0].code())

        kafka.kafka.stop("controllers")
        error = delete()
        kafka.kafka.start("controllers")
        assert error == KafkaError.REQUEST_TIMED_OUT, error
        wait_for("the deletion to be recorded", lambda: delete() == 0, SECONDS)

    def last_copies(self, kafka: KafkaRacks) -> None:
        """Brokers 1 and 2 alone have the records, and are shut down."""
        kafka.kafka.stop("b1")
        kafka.kafka.stop("a1")
        kafka.kafka.start("c1")
        outages.expect_no_leader(kafka, "orders")
        code, answer = ask(kafka, "ok-to-stop", "1", "2")
        assert code == 1 and "last copy" in answer["obstacles"][0]["reason"], answer
        assert ask(kafka, "ok-to-stop", "1", "2", "--restart")[0] == 0
        kafka.kafka.start("a1")
        kafka.kafka.start("b1")
        kafka.wait_in_sync("orders")
