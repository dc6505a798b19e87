"""A new replica equals its leader, although its relay has other bytes or none."""

import tempfile
from pathlib import Path
from typing import Any

from harness.admin.reassignment import reassign
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.process import nodes_down
from harness.recording.log_errors import Allowed
from system_tests.lib import outages
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.tiered import tiered_settings
from system_tests.lib.values import fill
from system_tests.recovery.disks.damage import DAMAGES, RECORD_BYTES, RECORDS, SEGMENT_BYTES
from system_tests.replication.relay import meters
from system_tests.replication.relay.trials import ON, RelayTest, Trials, log_bytes, wait_equal

LEADER, RELAY, MATE = 1, 2, 3
OLD, NEW = [LEADER, RELAY], [LEADER, RELAY, MATE]
DAMAGED = {
    "overwritten": DAMAGES[0],
    "zeroed": DAMAGES[1],
    "renumbered": DAMAGES[3],
    "with-a-hole": DAMAGES[7],
    "without-its-start": DAMAGES[9],
    "diverged": DAMAGES[10],
}
COMPACTED = {"compacted-on-the-relay": RELAY, "compacted-on-the-leader": LEADER}
CLEANER, IDLE, BUSY = "log.cleaner.backoff.ms", 3_600_000, 200
NOTHING_TIERED = Allowed(
    r"storage\.ConsumerTask\)\n\S+IllegalStateException: Consumer is not subscribed to any topics",
    "Kafka's reader of remote log metadata polls once more when a broker without tiered partitions shuts down",
)


class BadRelayLogs(RelayTest):
    """Each topic starts on the leader and the relay. The mate gets its replica last."""

    def test_the_mate_equals_the_leader(self) -> dict[str, Any]:
        """The relay's log is damaged, compacted differently, or partly in tiered storage."""
        with tempfile.TemporaryDirectory(prefix="rackspan-tiered-") as store:
            nodes = {"b1": {"settings": {"log.local.retention.bytes": 1}}}
            spec = self.cluster("a:1,b:2", tiered_settings(store) | ON | {CLEANER: IDLE}, nodes=nodes)
            with self.racks(spec, (*outages.ALLOWED, NOTHING_TIERED), shared=False) as kafka:
                trials = Trials(self, kafka, "b")
                self._damaged(kafka, trials)
                self._compacted(kafka, trials)
                self._tiered(kafka, trials)
                return trials.finish(unequal=[*DAMAGED, *COMPACTED, "tiered-on-the-relay"])

    def _fill(self, kafka: KafkaRacks, topic: str, **settings: object) -> int:
        self.topics(kafka).create(topic, [OLD], segment_bytes=SEGMENT_BYTES, **TWO_RACKS, **settings)
        return fill(kafka, topic, RECORDS, RECORD_BYTES)

    def _damaged(self, kafka: KafkaRacks, trials: Trials) -> None:
        """The relay does not notice its damage, so it stays in the ISR and the leader refers to it."""
        with trials.trial("start", [RELAY]):
            for topic in ("intact", *DAMAGED):
                self._fill(kafka, topic)
            with nodes_down(kafka.kafka, "b1", how="stop", events=self.run):
                for topic, damage in DAMAGED.items():
                    damage.apply(Path(kafka.broker(RELAY).data_dir, f"{topic}-0"))
            trials.load("orders", [NEW])
        _copy_from_relay(kafka, trials, "intact")
        _copy_from_leader(kafka, trials, *DAMAGED)

    def _compacted(self, kafka: KafkaRacks, trials: Trials) -> None:
        """Only one broker's cleaner runs at a time. It leaves gaps between the records of a segment."""
        for topic, broker in COMPACTED.items():
            written = self._fill(kafka, topic, cleanup_policy="compact", min_cleanable_dirty_ratio=0.0)
            self.topics(kafka).set_broker(broker, CLEANER, BUSY)
            _wait_shorter(kafka, broker, topic, written - 2 * RECORD_BYTES)
            self.topics(kafka).set_broker(broker, CLEANER, IDLE)
            _copy_from_leader(kafka, trials, topic)

    def _tiered(self, kafka: KafkaRacks, trials: Trials) -> None:
        """The relay keeps only its active segments. The leader keeps all segments of the first topic."""
        self._fill(kafka, "tiered-on-the-relay", remote_storage_enable="true")
        self._fill(kafka, "tiered-everywhere", remote_storage_enable="true", local_retention_bytes=1)
        _wait_shorter(kafka, RELAY, "tiered-on-the-relay", SEGMENT_BYTES)
        for broker in OLD:
            _wait_shorter(kafka, broker, "tiered-everywhere", SEGMENT_BYTES)
        _copy_from_relay(kafka, trials, "tiered-everywhere")
        _copy_from_leader(kafka, trials, "tiered-on-the-relay")


def _wait_shorter(kafka: KafkaRacks, broker: int, topic: str, size: int) -> None:
    def is_shorter() -> bool:
        return 0 < len(log_bytes(kafka.broker(broker), f"{topic}-0")) <= size

    wait_for(f"{topic} on broker {broker} to shrink to {size} bytes", is_shorter, SECONDS, every=1)


def _copy_from_relay(kafka: KafkaRacks, trials: Trials, topic: str) -> None:
    mate = kafka.broker(MATE)
    with trials.trial(topic):
        before = meters.traffic(mate)
        reassign(kafka.kafka, topic, {0: NEW})
        wait_equal(kafka, f"{topic}-0", NEW)
        copied = meters.traffic(mate) - before
        assert copied.relayed >= len(log_bytes(mate, f"{topic}-0")) > 0, f"it did not come from the relay: {copied}"
    trials.expect_no_fallback(topic)


def _copy_from_leader(kafka: KafkaRacks, trials: Trials, *topics: str) -> None:
    with trials.trial(", ".join(topics)):
        for topic in topics:
            log = f"{topic}-0"
            assert log_bytes(kafka.broker(RELAY), log) != log_bytes(kafka.broker(LEADER), log), f"{log} is intact"
            reassign(kafka.kafka, topic, {0: NEW})
            wait_equal(kafka, log, [LEADER, MATE])
            fallback = rf"Falling back from relay {RELAY} to the leader for {log} .*\((mismatch|missing)\)"
            assert kafka.logged("b2", fallback, ["server.log"]), f"the mate did not try the relay for {log}"
