"""The leader's rack drops off the network without resetting a connection. Rackspan's Java clients move to the new
leader and coordinators, although their requests would time out only long after the end of the test.
"""

import time
from typing import Any

from harness.common.wait import wait_for
from harness.ducktape_support.consume_service import ConsumeService
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.load_service import LoadService
from harness.faults.network import dark_rack
from harness.load.command import Consume
from harness.recording.log_errors import Allowed
from system_tests.lib import acks, expect
from system_tests.lib.base import RackTest
from system_tests.lib.networks import needs_networks

TOPIC, TRANSACTIONS = "orders", "payments"
# Brokers 1 and 2 are in rack a, which goes dark. Rack q has the controller.
RACKS = "q:0,a:2,b:1,c:1"
REPLICAS = [[1, 3, 4], [2, 4, 3]]
LONG_MS = "900000"
NO_TIMEOUTS = {
    "request.timeout.ms": LONG_MS,
    "socket.connection.setup.timeout.ms": LONG_MS,
    "socket.connection.setup.timeout.max.ms": LONG_MS,
    "metadata.max.age.ms": LONG_MS,
}
CHECK_OFF = {"unreachable.leader.check.enable": "false"}
BROKER = {
    "min.insync.racks": 2,
    "min.insync.replicas": 2,
    "offsets.topic.num.partitions": len(REPLICAS),
    "transaction.state.log.num.partitions": len(REPLICAS),
}
INTERNAL = ("__consumer_offsets", "__transaction_state")

DARK_COORDINATOR = Allowed(
    r"\[GroupCoordinator id=[12] |TransactionCoordinator id=[12]\]",
    "a coordinator in the dark rack expires its members and transactions, and cannot replicate that",
)


class DarkRack(RackTest):
    """Rack a leads every partition, including those of the group and transaction coordinators."""

    @needs_networks
    def test_clients_leave_the_dark_rack(self) -> None:
        """Clients with the check continue without loss, duplicates or reordering. Those without it keep waiting."""
        spec = self.spec(RACKS, backend="netns", fast_reconnect=False, settings=acks.CALM, broker=BROKER)
        with self.racks(spec, [expect.OVERTAKEN, expect.REPLICAS_REFUSED, DARK_COORDINATOR], shared=False) as kafka:
            for topic in (TOPIC, TRANSACTIONS, *INTERNAL):
                self.topics(kafka).create(topic, REPLICAS, cleanup_policy="compact" if topic in INTERNAL else "delete")
            idempotent = self.writer(kafka, "idempotent", TOPIC)
            plain = self.writer(kafka, "plain", TOPIC, {"enable.idempotence": "false"})
            transactional = self.writer(kafka, "transactional", TRANSACTIONS, rate=5, transaction_records=2)
            waiting_writer = self.writer(kafka, "check-off", TOPIC, CHECK_OFF)
            readers = [self.reader(kafka, name, {"group.protocol": name}) for name in ("classic", "consumer")]
            waiting_reader = self.reader(kafka, "check-off-reader", CHECK_OFF)
            for writer in (idempotent, plain, transactional, waiting_writer):
                writer.wait_totals("the first acknowledgements", lambda totals: totals["acked"] >= 4, 120)
            for reader in (*readers, waiting_reader):
                reader.wait_totals("the first commits", lambda totals: totals["commits"] > 0)

            with dark_rack(kafka.kafka, "a", events=self.run):
                dark_ns = time.time_ns()
                for writer in (idempotent, plain):
                    acks.wait_acknowledged(writer, dark_ns, 40)
                # Only the new leaders have the records at these offsets.
                ends = [max(r["offset"] for r in idempotent.records().ok if r["partition"] == p) for p in (0, 1)]
                for reader in readers:
                    self.wait_read_and_committed(reader, sum(ends))
                # The first of them may have been in flight when the rack went dark.
                wait_for("two transactions to commit", lambda: commits_since(transactional, dark_ns) >= 2, 120)
                assert not waiting_writer.records().due(dark_ns).ok, "the producer without the check continued"
                assert waiting_reader.last["consumed"] < sum(ends), "the consumer without the check continued"
                sent = idempotent.end()
                for client in (plain, waiting_writer, waiting_reader, *readers):
                    client.stop()
            # Ending starts a new producer, which would wait for a dark bootstrap server until its connection timeout.
            in_transactions = transactional.end()
            kafka.wait_in_sync(TOPIC, seconds=120)

            read = [r for r in self.read(kafka, TOPIC) if r["producer"] == "idempotent"]
            for written, found in ((sent, read), (in_transactions, self.read(kafka, TRANSACTIONS, committed=True))):
                expect.all_acknowledged(written, len(written))
                expect.once_each([written], found)
                expect.in_order(found)

    def writer(
        self, kafka: KafkaRacks, name: str, topic: str, properties: dict[str, str] | None = None, **settings: Any
    ) -> LoadService:
        """Starts a producer whose requests do not time out."""
        patient = NO_TIMEOUTS | {"delivery.timeout.ms": LONG_MS, "max.block.ms": "60000"} | (properties or {})
        return self.producer(kafka, name, topic, close_seconds=40, properties=patient, **{"rate": 10, **settings})

    def reader(self, kafka: KafkaRacks, group: str, properties: dict[str, str]) -> ConsumeService:
        """Starts a consumer whose requests do not time out."""
        consume = Consume(group, kafka.bootstrap, TOPIC, NO_TIMEOUTS | properties)
        service = ConsumeService(self.test_context, kafka.kafka.distribution, consume, self.run)
        service.start()
        return service

    def wait_read_and_committed(self, reader: ConsumeService, records: int) -> None:
        """Waits until the consumer has read that many records, and for a commit after that."""
        group = reader.consume.group
        commits = reader.wait_totals(f"{group} to read", lambda totals: totals["consumed"] >= records)["commits"]
        reader.wait_totals(f"{group} to commit", lambda totals: totals["commits"] > commits + 1)


def commits_since(producer: LoadService, since_ns: int) -> int:
    """The number of transactions that committed after that time."""
    return sum(line.get("outcome") == "COMMITTED" and line["t_ns"] > since_ns for line in producer.process.lines)
