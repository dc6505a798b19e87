"""The steps of docs/operations/rolling-restart.md and of ok-to-stop, and then those of a rollback, under load."""

from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.process import nodes_down
from system_tests.lib import expect, outages, printed
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.upgrades import level
from system_tests.lib.writers import Writers

RACKS = "kafka-racks.sh"
UNCLEAN = "unclean.leader.election.enable"
RECORDS = 20


class Stops(RackTest):
    """Brokers 1, 2 and 3 are in racks a, b and c. Commands run on the host of broker 1."""

    def test_restarts_and_a_rollback_keep_every_record(self) -> None:
        """Each stop follows a yes of ok-to-stop."""
        spec = self.spec("a:1,b:1,c:1", settings=PATIENT)
        with self.racks(spec, [*outages.ALLOWED, expect.CHANGE_REFUSED], shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("orders", [[1, 2, 3], [2, 3, 1], [3, 1, 2]], "all", **TWO_RACKS)
            writers.wait_writable()
            page = printed.page("rolling-restart.md", kafka.bootstrap)
            printed.run(kafka.node("a1"), page, "status")
            printed.run(kafka.node("a1"), page, "ok-to-stop 2")
            printed.run(kafka.node("a1"), page, "ok-to-stop --rack b")
            with nodes_down(kafka.kafka, "rack:b", how="stop", events=self.run):
                writers.wait_writable()
            self.accept_a_single_replica(kafka, writers)
            self.avoid_an_unclean_election(kafka)
            roll_back(kafka, writers)
            writers.finish()

    def accept_a_single_replica(self, kafka: KafkaRacks, writers: Writers) -> None:
        """The accepted topic is unavailable during the stop, and complete afterwards."""
        writers.add("single", [[3]], "all", min_insync_replicas=1)
        writers.wait_writable()
        kafka.kafka.wait_in_sync(SECONDS)
        printed.run(kafka.node("a1"), kafka.try_tool(RACKS, "ok-to-stop", "3").out, "--accept-topic=single")
        with nodes_down(kafka.kafka, "c1", how="stop", events=self.run):
            writers.wait_writable("orders")
        writers.wait_writable()

    def avoid_an_unclean_election(self, kafka: KafkaRacks) -> None:
        """Broker 2 alone has the records, and broker 3 returns first."""
        topics = self.topics(kafka)
        kafka.kafka.wait_in_sync(SECONDS)
        topics.create("risky", [[2, 3]], min_insync_replicas=1, unclean_leader_election_enable="true")
        kafka.kafka.stop("c1")
        kafka.wait_in_sync("risky", {2}, SECONDS)
        sent = self.produce(kafka, "risky", "risky", RECORDS)
        expect.all_acknowledged(sent, RECORDS)
        topics.set("risky", "min.insync.replicas", 2)  # Waiting for broker 3 is now no way to keep it writable.
        question = (RACKS, "ok-to-stop", "2", "--accept-topic=orders")
        refused = kafka.try_tool(*question).out
        assert f"records of risky. Set {UNCLEAN}=false" in refused, refused
        topics.set("risky", UNCLEAN, "false")
        printed.run(kafka.node("a1"), kafka.try_tool(*question).out, "--accept-topic=orders,risky")
        with nodes_down(kafka.kafka, "b1", how="stop", events=self.run):
            kafka.kafka.start("c1")
            outages.expect_no_leader(kafka, "risky")
        kafka.kafka.wait_in_sync(SECONDS)
        expect.once_each([sent], self.read(kafka, "risky"))


def roll_back(kafka: KafkaRacks, writers: Writers) -> None:
    """Follows preflight from level 4 to level 0."""
    advice = printed.run(kafka.node("a1"), printed.page("upgrade.md", kafka.bootstrap), "0 --bootstrap", code=1)
    printed.run(kafka.node("a1"), advice, "downgrade --feature rackspan.version=2")
    writers.wait_writable()
    assert "removed min.insync.racks=2" in printed.run(kafka.node("a1"), advice, "--remove")
    assert level(kafka) == 0
    writers.wait_writable()
