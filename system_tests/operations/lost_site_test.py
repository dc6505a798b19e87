"""The steps that replace-rack and ledger print when a lost site has taken records with it."""

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib import expect, outages, printed
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.kafka_racks import ask
from system_tests.lib.outages import SECONDS, TWO_SITES

RECORDS = 20


class LostSite(RackTest):
    """Broker 2 in site b writes alone during a degrade, and is then lost. Broker 3 in site c replaces it."""

    def test_only_the_announced_records_are_lost(self) -> None:
        """One topic needs an election, one has no other replica, and one is complete in site a."""
        spec = self.spec("a:1,b:1,c:1", settings=PATIENT)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            topics, node = self.topics(kafka), kafka.node("a1")
            page = printed.page("two-sites.md", kafka.bootstrap)
            topics.create("complete", [[2, 1]], **TWO_SITES)
            topics.create("behind", [[2, 1]], **TWO_SITES)
            topics.create("single", [[2]], min_insync_replicas=1)
            sent = {topic: self.produce(kafka, topic, topic, RECORDS) for topic in ("complete", "behind")}
            kafka.kafka.stop("a1")
            outages.degrade(topics, "behind", "1h")
            alone = self.produce(kafka, "alone", "behind", RECORDS)
            for records in (*sent.values(), alone):
                expect.all_acknowledged(records, RECORDS)
            outages.crash(kafka, "b1")
            kafka.kafka.start("a1")
            outages.wait_leaders(kafka, "complete")

            blocked = printed.run(node, page, "replace-rack", code=1)
            assert "2 cannot move" in blocked and "discards the records of all its partitions" in blocked, blocked
            wait_for("broker 1 to report its log", lambda: has_candidate(kafka), SECONDS)
            printed.run(node, blocked, "recover", code=1)
            runbook = printed.page("outage.md", kafka.bootstrap).replace("my-topic", "behind")
            printed.run(node, runbook, "behind --elect --accept-data-loss")
            topics.delete("single")
            done = printed.run(node, page, "replace-rack")
            printed.run(node, done, "restore --all")
            ledger = printed.run(node, done, "ledger", code=1)
            assert "Produce the records of the truncated ranges again" in ledger, ledger
            assert ask(kafka, "ledger")[1]["ranges"][0]["truncatedAt"] == RECORDS
            again = self.produce(kafka, "again", "behind", RECORDS)

            kafka.kafka.start("b1")  # The returning broker must not change the moved partitions.
            kafka.kafka.wait_in_sync(SECONDS)
            assert sorted(p.replicas for p in kafka.kafka.view().partitions) == [(3, 1), (3, 1)]
            expect.once_each([sent["complete"]], self.read(kafka, "complete"))
            expect.all_acknowledged(again, RECORDS)
            read = self.read(kafka, "behind")
            expect.once_each([sent["behind"], again], read)
            assert len(read) == 2 * RECORDS, f"{len(read)} records"


def has_candidate(kafka: KafkaRacks) -> bool:
    """True if recover could elect broker 1."""
    return any(partition["candidate"] == 1 for partition in ask(kafka, "recover")[1]["partitions"])
