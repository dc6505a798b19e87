"""Records that DeleteRecords or retention has removed stay deleted, whichever replica is elected."""

import tempfile
from functools import partial

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.power import TOKEN
from system_tests.lib import outages, values
from system_tests.lib.base import RackTest
from system_tests.lib.electable_set import is_led
from system_tests.lib.outages import SECONDS, TWO_RACKS, TWO_SITES
from system_tests.lib.tiered import TIERED, tiered_settings

RECORDS, DELETED = 20, 12
NO_CHECKPOINT = {"log.flush.start.offset.checkpoint.interval.ms": 3_600_000}
STALE_FIRST = [[3, 1, 2]]
UNCLEAN = {"unclean_leader_election_enable": "true"}


class DeletedRecords(RackTest):
    def test_a_replica_that_missed_the_deletion_is_elected(self) -> None:
        """Broker 3 is down during the deletions. Brokers 1 and 2 crash as soon as DeleteRecords has returned.

        Broker 3 then leads as a member of the ELR, by an unclean election, and with the longest log.
        """
        with tempfile.TemporaryDirectory(prefix="rackspan-tiered-") as store:
            settings = {**tiered_settings(store), **NO_CHECKPOINT}
            with self.racks(self.spec("a:1,b:1,c:1", settings=settings), outages.ALLOWED, shared=False) as kafka:
                logs = self._write(kafka)
                kafka.kafka.stop("c1")
                self._expire(kafka, logs)
                values.write(kafka, "reused", "missed", RECORDS)
                offsets = dict.fromkeys(("equal", "longest", "eligible", "unclean", "crashed", "tiered"), DELETED)
                offsets |= {"purged": RECORDS, "reused": 2 * RECORDS}
                values.delete(kafka, offsets)
                kafka.kafka.kill(["a1", "b1"])
                logs |= {topic: logs[topic][offset:] for topic, offset in offsets.items()}

                kafka.kafka.start("c1")
                alone = ("eligible", "unclean", "reused", "tiered")
                for topic in alone:
                    wait_for(f"broker 3 to lead {topic}", partial(is_led, kafka, topic, 3), SECONDS)
                assert set(values.read(kafka, "unclean")) <= set(logs["unclean"]), "deleted records are back"
                logs["reused"] = values.write(kafka, "reused", "new", 5, acks="1")
                for name in ("a1", "b1"):  # Without its token, a log is not repaired from the journal.
                    values.in_data_dir(
                        kafka.node(name), f"truncate --size=-10 longest-0/*.log && rm -f longest-0/{TOKEN}"
                    )
                kafka.kafka.start(["a1", "b1"])
                kafka.kafka.wait_in_sync(SECONDS)
                assert is_led(kafka, "longest", 3) is True, "the longest log was not elected"
                values.expect_logs(kafka, logs)

                # The deletion of "reused" reached beyond the new records, and must not return with another leader.
                kafka.kafka.stop("c1")
                outages.wait_leaders(kafka, *logs)
                values.expect_logs(kafka, logs)
                kafka.kafka.start("c1")

    def test_a_follower_is_fenced_while_the_deletion_waits(self) -> None:
        with self.racks(self.spec("a:1,b:1"), outages.ALLOWED, shared=False) as kafka:
            self.topics(kafka).create("pair", [[1, 2]], min_insync_replicas=1)
            written = values.write(kafka, "pair", "record", RECORDS)
            kafka.kafka.kill("b1")
            values.delete(kafka, {"pair": DELETED})
            kafka.kafka.start("b1")
            values.expect_logs(kafka, {"pair": written[DELETED:]})

    def _write(self, kafka: KafkaRacks) -> dict[str, list[str]]:
        topics = self.topics(kafka)
        for topic in ("equal", "longest", "purged", "expired"):
            topics.create(topic, STALE_FIRST, **TWO_RACKS)
        for topic in ("unclean", "reused"):
            topics.create(topic, STALE_FIRST, **UNCLEAN, **TWO_RACKS)
        topics.create("tiered", STALE_FIRST, **TIERED, segment_ms=1, **UNCLEAN, **TWO_RACKS)
        topics.create("eligible", [[1, 3]], **TWO_SITES)
        topics.create("crashed", [[1, 2]], **TWO_SITES)
        names = ("equal", "longest", "purged", "expired", "unclean", "reused", "tiered", "eligible", "crashed")
        logs = {topic: values.write(kafka, topic, topic, RECORDS) for topic in names}
        logs["tiered"] += values.write(kafka, "tiered", "local", 1)
        has_first_segment = partial(values.in_data_dir, command="ls tiered-0 | grep -c '^0*\\.log$' || true")
        wait_for(
            "the first records to be in the remote store only",
            lambda: all(has_first_segment(node).strip() == "0" for node in kafka.running()),
            SECONDS,
        )
        return logs

    def _expire(self, kafka: KafkaRacks, logs: dict[str, list[str]]) -> None:
        """Retention ends again, so that the new leader cannot delete the records by itself."""
        self.topics(kafka).set("expired", "retention.ms", 1)
        wait_for("the records to expire", lambda: not values.read(kafka, "expired"), SECONDS)
        self.topics(kafka).unset("expired", "retention.ms")
        logs["expired"] = []
