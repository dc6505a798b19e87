"""Logs that only look as if they had lost records keep all of them and get leaders, as on stock Kafka."""

from functools import partial

from ducktape.mark import matrix

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib import acks, outages, values
from system_tests.lib.base import RackTest
from system_tests.lib.outages import SECONDS

# Every segment stays above the stored recovery point, as in the minute after its roll.
SETTINGS = {**acks.CALM, "log.initial.task.delay.ms": 3_600_000, "log.cleaner.backoff.ms": 500}
# Each segment holds one record, so the cleaner cannot close a gap by joining segments.
COMPACT = {"cleanup_policy": "compact", "internal_segment_bytes": 100, "min_cleanable_dirty_ratio": 0}
GAPS = "rackspan-gap-checkpoint"
BROKERS = ("a1", "b1")


class HarmlessGaps(RackTest):
    """Two brokers in two racks. Each event hits both, so no replica can repair the other."""

    @matrix(distribution=["stock", "rackspan"])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_copies_and_lost_checkpoints(self, distribution: str) -> None:
        """Compaction has left a gap after the first segment of every compacted topic."""
        spec = self.spec("a:1,b:1", distribution=distribution, settings=SETTINGS)
        minimums = {} if distribution == "stock" else {"min_insync_racks": 2}
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            logs = self._write(kafka, minimums)

            # A file backup of running brokers, with lists of gaps that are old or missing.
            for name in BROKERS:
                values.in_data_dir(kafka.node(name), "cp -a . ../backup")
            kafka.kafka.kill(list(BROKERS))
            for name in BROKERS:
                node = kafka.node(name)
                values.in_data_dir(node, "find . -mindepth 1 -delete && cp -a ../backup/. .")
                values.in_data_dir(node, f"rm -f unlisted-0/{GAPS} formerly-0/{GAPS}")
                node.host.write(f"{node.data_dir}/outdated-0/{GAPS}", "0\n0\n")
            self._restart(kafka, logs)

            # An operator frees space, and deletes all checkpoints.
            kafka.kafka.kill(list(BROKERS))
            for name in BROKERS:
                values.in_data_dir(kafka.node(name), "rm trimmed-0/00000000000000000000.* && rm -f *-checkpoint")
            self._restart(kafka, logs | {"trimmed": logs["trimmed"][1:]})

    def _write(self, kafka: KafkaRacks, minimums: dict[str, int]) -> dict[str, list[str]]:
        topics = self.topics(kafka)
        compacted = {"outdated": [1, 2], "unlisted": [1, 2], "formerly": [2, 1], "single": [2]}
        logs: dict[str, list[str]] = {}
        for topic, replicas in compacted.items():
            topics.create(topic, [replicas], **COMPACT, **(minimums if len(replicas) > 1 else {}))
            keys = ("first", "again", "again", "again", "last", "active")
            written = [values.write(kafka, topic, f"v{n}", 1, key=key)[0] for n, key in enumerate(keys)]
            logs[topic] = [written[0], *written[3:]]
        for topic, replicas in compacted.items():
            for node in map(kafka.broker, replicas):
                cleaned = partial(values.in_data_dir, node, f"grep -x '{topic} 0 5' cleaner-offset-checkpoint || true")
                wait_for(f"{topic} to be compacted", cleaned, SECONDS)
        topics.set("formerly", "cleanup.policy", "delete")
        topics.create("trimmed", [[1, 2]], segment_ms=1, **minimums)
        logs["trimmed"] = [values.write(kafka, "trimmed", f"v{n}", 1)[0] for n in range(3)]
        values.expect_logs(kafka, logs)
        return logs

    def _restart(self, kafka: KafkaRacks, logs: dict[str, list[str]]) -> None:
        kafka.kafka.start(list(BROKERS))
        kafka.kafka.wait_in_sync(SECONDS)
        values.expect_logs(kafka, logs)
