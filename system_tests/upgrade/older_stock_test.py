"""A rolling upgrade straight from Apache Kafka 3.9, under load (docs/operations/upgrade.md)."""

from harness.admin.topics import MIN_RACKS
from system_tests.lib import expect, outages
from system_tests.lib.base import RackTest
from system_tests.lib.bulk import BulkProducer, expect_once_in_order
from system_tests.lib.outages import EVERY_ORDER
from system_tests.lib.releases import older_stock
from system_tests.lib.upgrades import FEATURES, NODES, RATE, roll

RACKS = "a:1,b:1,c:1"
TOPICS = ("orders", "copies", "bulk")
RAISE = ("upgrade", "--feature", "rackspan.version=4")


class OlderStockUpgrade(RackTest):
    """A producer, an exactly-once job and a bulk load run throughout, with Kafka's default timeouts."""

    def test_nothing_is_lost_and_racks_are_enforced_afterwards(self) -> None:
        """The quorum is static, as in most clusters of that age."""
        current = self.spec(RACKS).distribution
        old = str(older_stock().home)
        spec = self.spec(RACKS, distribution=old, features={"kraft.version": 0}, profile="kafka-defaults")
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            topics = self.topics(kafka)
            for topic in TOPICS:
                topics.create(topic, EVERY_ORDER, min_insync_replicas=2, segment_bytes=1 << 20)
            producer = self.producer(kafka, "live", "orders", rate=RATE, delivery_timeout_ms=300_000)
            job = self.copy(kafka, "job", "orders", "copies", "all")
            job.wait_totals("the job to be at work", lambda totals: totals["copied"] >= 50)
            with BulkProducer(kafka.bootstrap, "bulk", 0, 1000) as bulk:
                for name in NODES:
                    roll(kafka, name, current)
                    bulk.wait_progress()
                too_early = kafka.try_tool(FEATURES, *RAISE)
                assert too_early.code == 1 and "eligible.leader" in too_early.out + too_early.err, too_early
                kafka.tool(FEATURES, "upgrade", "--release-version", "4.3")
                kafka.tool(FEATURES, *RAISE)
                for topic in TOPICS:
                    topics.set(topic, MIN_RACKS, 3)
                kafka.kafka.stop("c1")
                kafka.wait_in_sync("orders", {1, 2})
                refused = self.produce(kafka, "refused", "orders", 10, client=current, retries=0)
                expect.all_ended_with(refused, 10, expect.REFUSED)
                kafka.kafka.start("c1")
                bulk.wait_progress()
            expect_once_in_order(kafka.bootstrap, [bulk])
            sent = producer.end()
            job.finish()
            expect.all_acknowledged(sent, len(sent))
            orders = self.read(kafka, "orders")
            expect.once_each([sent], orders)
            copied = sorted(row["seq"] for row in self.read(kafka, "copies", committed=True))
            assert copied == sorted(row["seq"] for row in orders), f"{len(copied)} copies of {len(orders)} records"
