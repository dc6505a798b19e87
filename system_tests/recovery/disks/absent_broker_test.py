"""All racks lose power, and one broker stays down. This test needs root."""

from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.file_system import mount_disks
from harness.faults.power import lose_unflushed
from harness.recording.log_errors import Allowed
from system_tests.lib import expect, outages
from system_tests.lib.base import RackTest
from system_tests.lib.kafka_racks import ask
from system_tests.lib.mounted_disks import needs_disks
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.transactions import Transactions

_ASSIGNMENT = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]
_RECORDS = 300
_DEFAULTS = ("--alter", "--entity-type", "brokers", "--entity-default", "--add-config")
_ALLOWED = (
    *outages.ALLOWED,
    Allowed("Could not find offset index file", "the broker has a segment with an unflushed time index recovered"),
)


class AbsentBroker(RackTest):
    """Three racks with one broker each, on ext4."""

    @needs_disks("ext4")
    def test_one_command_continues_without_a_loss(self) -> None:
        """The command also elects the internal topics, and partitions that have no records."""
        with self.racks(self.spec("a:1,b:1,c:1"), _ALLOWED, shared=False) as kafka:
            kafka.tool("kafka-configs.sh", *_DEFAULTS, "min.insync.racks=2,min.insync.replicas=2")
            kafka.kafka.stop("brokers")
            mount_disks(kafka.kafka, "brokers", "ext4")
            kafka.kafka.start("brokers")
            for topic in ("orders", "payments", "unused"):
                self.topics(kafka).create(topic, _ASSIGNMENT, **TWO_RACKS)
            with Transactions(kafka.bootstrap, "payments", len(_ASSIGNMENT)) as transactions:
                transactions.wait_commits(3)
                sent = self.produce(kafka, "orders", "orders", _RECORDS)
                expect.all_acknowledged(sent, _RECORDS)
                kafka.kafka.kill("brokers")
                transactions.stop()
            for node in kafka.kafka.select("brokers"):
                lose_unflushed(node)
            kafka.kafka.start(["b1", "c1"])

            topics = wait_for("the running replicas to report their logs", lambda: waiting(kafka), SECONDS)
            assert topics == {"orders", "payments", "unused", "__consumer_offsets", "__transaction_state"}
            assert "recover --elect --dry-run" in kafka.try_tool("kafka-racks.sh", "status").out
            text = kafka.tool("kafka-racks.sh", "recover", "--elect", "--accept-data-loss")
            assert "; 0 still have no leader" in text and "Records with acks=all are safe" in text, text
            expect.once_each([sent], self.read(kafka, "orders"))
            transactions.expect_outcomes()
            expect.all_acknowledged(self.produce(kafka, "later", "unused", _RECORDS), _RECORDS)


def waiting(kafka: KafkaRacks) -> set[str] | Pending:
    """The topics, once every partition waits for broker 1 and could be elected without it."""
    answer = ask(kafka, "recover")[1]
    partitions = answer["partitions"]
    states = {(partition["finding"], *partition["awaited"]) for partition in partitions}
    if len(partitions) < answer["partitionsChecked"] or states != {("loss-possible", 1)}:
        return Pending(f"{len(partitions)} partitions without a leader: {states}")
    return {partition["topic"] for partition in partitions}
