"""Rolling upgrades from the previous release, and rollbacks to it, under load."""

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib import acks, outages, printed, values
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.kafka_racks import ask
from system_tests.lib.outages import EVERY_ORDER, TWO_RACKS
from system_tests.lib.releases import PREVIOUS, needs_release, release
from system_tests.lib.upgrades import FEATURES, level, roll
from system_tests.lib.writers import Writers

FLUSH = "flush.before.ack"
RAISE = "upgrade --feature rackspan.version=4"
LOWER = "downgrade --feature rackspan.version=3"


def follow_manual(kafka: KafkaRacks, words: str) -> None:
    """Runs the command of the upgrade page that has these words."""
    printed.run(kafka.node("a1"), printed.page("upgrade-rackspan.md", kafka.bootstrap), words)


def is_flushed(kafka: KafkaRacks, broker: int, topic: str) -> bool:
    """Checks for the token that a broker keeps in the folder of a flushed log."""
    return ".rackspan-journal-" in values.in_data_dir(kafka.broker(broker), f"ls -a {topic}-0")


class ReleaseUpgrade(RackTest):
    """Producers with acks=all and acks=min.insync.replicas write throughout."""

    @needs_release(PREVIOUS)
    def test_nothing_is_lost_and_crashes_are_recovered_afterwards(self) -> None:
        """The controller is upgraded between the brokers, so each version of it serves both versions of brokers."""
        current = self.spec("a:2,b:1").distribution
        spec = self.spec("a:2,b:1", distribution=str(release(PREVIOUS).home), settings=PATIENT)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("all", EVERY_ORDER, "all", **TWO_RACKS)
            writers.add("quorum", EVERY_ORDER, acks.QUORUM, **TWO_RACKS)
            writers.add("quorum-without-racks", EVERY_ORDER, acks.QUORUM, min_insync_replicas=2)
            writers.wait_writable()
            for name in ("a1", "ctrl-1", "b1", "a2"):
                kafka.kafka.stop(name)
                kafka.kafka.start(name, distribution=current)
                kafka.kafka.wait_in_sync()
                writers.wait_writable()

            outages.crash(kafka, "a1", "b1")
            assert outages.leaderless(kafka, ["quorum"]), "no electable set consisted of the two crashed brokers"
            kafka.kafka.start(["a1", "b1"])
            outages.wait_leaders(kafka)
            writers.wait_writable()
            writers.finish()

    @needs_release(PREVIOUS)
    def test_level_4_is_reached_and_left_again(self) -> None:
        """The level changes as the manual says. One topic opts out before it is raised, and one opts in at it."""
        current, previous = self.spec("a:1").distribution, str(release(PREVIOUS).home)
        spec = self.spec("a:1,b:1,c:1", distribution=previous, settings=PATIENT)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            writers, topics = Writers(self, kafka), self.topics(kafka)
            writers.add("all", EVERY_ORDER, "all", **TWO_RACKS)
            writers.add("quorum", EVERY_ORDER, acks.QUORUM, **TWO_RACKS)
            topics.create("plain", [[1, 2, 3]])
            topics.create("clicks", [[1, 2, 3]], **TWO_RACKS)
            for name in ("ctrl-1", "a1", "b1"):
                writers.wait_writable()
                roll(kafka, name, current)
            refused = kafka.try_tool(FEATURES, *RAISE.split())
            assert "do not support this level: broker 3" in refused.out + refused.err, refused
            kafka.tool("kafka-configs.sh", "--alter", "--topic", "clicks", "--add-config", f"{FLUSH}=false")
            roll(kafka, "c1", current)
            assert level(kafka) == 3

            follow_manual(kafka, RAISE)
            writers.wait_writable()
            assert ask(kafka, "status")[1]["unflushedTopics"] == ["clicks", "plain"]
            assert all(is_flushed(kafka, broker, "all") for broker in (1, 2, 3))
            topics.set("plain", FLUSH, "true")
            wait_for("flushes", lambda: all(is_flushed(kafka, broker, "plain") for broker in (1, 2, 3)), 60)
            assert not any(is_flushed(kafka, broker, "clicks") for broker in (1, 2, 3))
            refused = kafka.try_tool(FEATURES, *LOWER.split())
            assert f"topic plain {FLUSH}=true" in refused.out + refused.err, refused

            topics.unset("plain", FLUSH)
            follow_manual(kafka, LOWER)
            for name in ("a1", "ctrl-1", "b1", "c1"):
                writers.wait_writable()
                roll(kafka, name, previous)
            writers.wait_writable()
            writers.finish()

    @needs_release(PREVIOUS)
    def test_a_rolling_rollback_loses_nothing(self) -> None:
        """This build has formatted the cluster at level 4. The controller is rolled back between the brokers."""
        previous = str(release(PREVIOUS).home)
        with self.racks(self.spec("a:1,b:1", settings=PATIENT), outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("all", [[1, 2], [2, 1]], "all", **outages.TWO_SITES)
            writers.wait_writable()
            follow_manual(kafka, LOWER)
            for name in ("a1", "ctrl-1", "b1"):
                kafka.kafka.stop(name)
                kafka.kafka.start(name, distribution=previous)
                kafka.kafka.wait_in_sync()
                writers.wait_writable()
            writers.finish()

    @needs_release(PREVIOUS)
    def test_the_previous_release_is_upgraded_and_starts_again_after_a_crash(self) -> None:
        """It reads the metadata of a missed deletion, and the files that a clean shutdown would have removed."""
        current, earlier = self.spec("a:1").distribution, str(release(PREVIOUS).home)
        spec = self.spec("a:1,b:1,c:1", distribution=earlier, settings=PATIENT)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("all", EVERY_ORDER, "all", **TWO_RACKS)
            writers.add("quorum", EVERY_ORDER, acks.QUORUM, **TWO_RACKS)
            self.topics(kafka).create("trimmed", [[1, 2, 3]], **TWO_RACKS)
            written = values.write(kafka, "trimmed", "record", 10)
            for name in ("a1", "ctrl-1", "b1", "c1"):
                writers.wait_writable()
                kafka.kafka.stop(name)
                if name == "c1":
                    values.delete(kafka, {"trimmed": 4})
                kafka.kafka.start(name, distribution=current)
                kafka.kafka.wait_in_sync()
            values.expect_logs(kafka, {"trimmed": written[4:]})

            kafka.kafka.kill("all")
            kafka.kafka.start("all", distribution=earlier)
            kafka.kafka.wait_in_sync(outages.SECONDS)
            writers.wait_writable()
            writers.finish()
            values.expect_logs(kafka, {"trimmed": written[4:]})
