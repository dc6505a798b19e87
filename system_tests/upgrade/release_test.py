"""Rolling upgrades from earlier releases, and rollbacks to them, under load."""

from __future__ import annotations

from system_tests.lib import acks, outages, values
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.outages import EVERY_ORDER, TWO_RACKS
from system_tests.lib.releases import FIFTH, THIRD, needs_release, release
from system_tests.lib.writers import Writers

PREVIOUS = "261ad5f"  # 4.3.1-1, whose highest level is 2


class ReleaseUpgrade(RackTest):
    """Producers with acks=all and acks=min.insync.replicas write throughout."""

    @needs_release(PREVIOUS)
    def test_nothing_is_lost_and_crashes_are_recovered_afterwards(self) -> None:
        """The controller is upgraded between the brokers, so each version of it serves both versions of brokers."""
        current = self.spec("a:2,b:1").distribution
        spec = self.spec("a:2,b:1", distribution=str(release(PREVIOUS).home), settings=PATIENT)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            assert kafka.kafka.formatted_level == 2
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

            kafka.tool("kafka-features.sh", "upgrade", "--feature", "rackspan.version=3")
            writers.wait_writable()
            outages.crash(kafka, "a1", "b1")
            assert outages.leaderless(kafka, ["quorum"]), "no electable set consisted of the two crashed brokers"
            kafka.kafka.start(["a1", "b1"])
            outages.wait_leaders(kafka)
            writers.wait_writable()
            writers.finish()

    @needs_release(PREVIOUS)
    def test_the_previous_release_starts_after_the_level_is_lowered(self) -> None:
        """The previous release does not support level 3, so it must not have to replay that level."""
        previous = str(release(PREVIOUS).home)
        with self.racks(self.spec("a:1,b:1", settings=PATIENT), outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("all", [[1, 2], [2, 1]], "all", **outages.TWO_SITES)
            writers.wait_writable()
            kafka.tool("kafka-features.sh", "downgrade", "--feature", "rackspan.version=2")
            for name in ("a1", "ctrl-1"):
                kafka.kafka.stop(name)
                kafka.kafka.start(name, distribution=previous)
                kafka.kafka.wait_in_sync()
                writers.wait_writable()
            writers.finish()

    @needs_release(THIRD)
    def test_release_3_is_upgraded_and_starts_again_after_a_crash(self) -> None:
        """It reads the metadata of a missed deletion, and the files that a clean shutdown would have removed."""
        self.upgrade_and_crash(THIRD)

    @needs_release(FIFTH)
    def test_release_5_is_upgraded_and_starts_again_after_a_crash(self) -> None:
        """It also reads the lists of segments, and the metadata log with the promises of brokers."""
        self.upgrade_and_crash(FIFTH)

    def upgrade_and_crash(self, commit: str) -> None:
        current, earlier = self.spec("a:1").distribution, str(release(commit).home)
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
            # Release 3 may lose a log start in a crash.
            assert values.read(kafka, "trimmed") in (written, written[4:])
