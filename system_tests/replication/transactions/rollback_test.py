"""Pipelined transactions stay open and running while the cluster is rolled back to brokers without pipelining."""

from typing import Any

from harness.admin.topics import MIN_RACKS
from harness.cluster.dynamic_defaults import set_default
from harness.common.wait import wait_for
from harness.ducktape_support.copy_service import CopyService
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib import expect, outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.kafka_racks import TO_STOCK
from system_tests.lib.transactions import LONGEST_TIMEOUT, SECONDS, Transactions, begun, ended, expect_committed

SWITCH = "transaction.pipelining.enable"
EARLY_ADDITIONS = "kafka_server_ReplicaManager_EarlyTransactionAdditionsPerSec_total"
ROTATED = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]
SETTINGS = {**PATIENT, MIN_RACKS: 2, "transaction.state.log.num.partitions": 3, "offsets.topic.num.partitions": 3}
# This transaction never gets full, so it ends with its producer.
ONE_TRANSACTION: dict[str, Any] = {
    "transaction_records": 1_000_000,
    "rate": 2,
    "delivery_timeout_ms": 120_000,
    "close_seconds": SECONDS,
    "properties": LONGEST_TIMEOUT,
}


class Rollback(RackTest):
    """Java clients use transaction version 2, and librdkafka the older protocol. Both keep transactions open."""

    def test_to_stock(self) -> None:
        """The level drops to 0 in the middle of the transactions, and each of them keeps its outcome."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=SETTINGS), outages.ALLOWED, shared=False) as kafka:
            for topic in ("source", "copies", "numbers", "long", "held"):
                self.topics(kafka).create(topic, ROTATED, min_insync_replicas=2)
            source = self.producer(kafka, "source", "source", "stock", rate=5, delivery_timeout_ms=120_000)
            job = self.copy(kafka, "job", "source", "copies", "all")
            keeps_committing(job)
            assert kafka.metric(EARLY_ADDITIONS) > 0, "transactions are not pipelined"
            long = self.producer(kafka, "long", "long", "stock", **ONE_TRANSACTION)
            long.wait_totals("records in every partition", lambda totals: totals["acked"] >= len(ROTATED))
            committed, aborted = begun(kafka, "committed", "held"), begun(kafka, "aborted", "held")

            with Transactions(kafka.bootstrap, "numbers", len(ROTATED), size=10) as numbers:
                numbers.wait_commits(2)
                self.flip_switch(kafka, job)
                kafka.tool(*TO_STOCK, "--remove", seconds=SECONDS)
                for name in ("a1", "ctrl-1", "b1", "c1"):
                    kafka.kafka.stop(name)
                    kafka.kafka.start(name, distribution="stock")
                    kafka.kafka.wait_in_sync(SECONDS)
                    keeps_committing(job)
            numbers.expect_outcomes()

            aborted.abort_transaction(SECONDS)
            assert not ended(committed, SECONDS), "a transaction did not survive the rollback"
            expect_committed(self, kafka, "held", 1)
            written = long.end(SECONDS)
            expect.all_acknowledged(written, len(written))
            expect_committed(self, kafka, "long", len(written))
            sent = source.end()
            job.finish()
            copies = expect_committed(self, kafka, "copies", len(sent))
            assert sorted(row["seq"] for row in copies) == sorted(row["seq"] for row in sent.ok)

    def flip_switch(self, kafka: KafkaRacks, job: CopyService) -> None:
        """Turns pipelining off and on again while the job commits."""

        def is_pipelining() -> bool:
            before = kafka.metric(EARLY_ADDITIONS)
            keeps_committing(job)
            return kafka.metric(EARLY_ADDITIONS) > before

        set_default(kafka.kafka.alive_brokers(), SWITCH, "false")
        wait_for("pipelining to end", lambda: not is_pipelining(), SECONDS)
        set_default(kafka.kafka.alive_brokers(), SWITCH, "true")
        wait_for("pipelining to resume", is_pipelining, SECONDS)


def keeps_committing(job: CopyService) -> None:
    """Waits until the job has committed a few more transactions."""
    before = job.last.get("commits", 0)
    job.wait_totals("the job to commit", lambda totals: totals["commits"] >= before + 5, SECONDS)
