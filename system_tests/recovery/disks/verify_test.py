"""`kafka-racks.sh verify` under load, on each kind of damage, after a rebuild and beside a silent broker."""

import shutil
from pathlib import Path

from confluent_kafka import Producer

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.process import nodes_down
from harness.recording.log_errors import Allowed
from harness.spec.profiles import TIMEOUTS_ONLY
from system_tests.lib import outages
from system_tests.lib.base import RackTest
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.transactions import Transactions
from system_tests.lib.upgrades import RESTARTS
from system_tests.lib.verify import verify, wait_in_sync
from system_tests.recovery.disks.damage import DAMAGES, RECORD_BYTES, RECORDS, SEGMENT_BYTES, Damage

_USER = "verifier"
_BAD = 2
_CLEANING = {"log.cleaner.backoff.ms": 300, "log.retention.check.interval.ms": 500, "log.initial.task.delay.ms": 9000}
_BUSY = {"segment_ms": 500, "min_cleanable_dirty_ratio": 0.01, "delete_retention_ms": 500, **TWO_RACKS}
_LOST_KEYS = Damage(4, 8, lambda _: b"", "missing", (4, 8))
_THROTTLE = 1_000_000
_ALLOWED = (
    *outages.ALLOWED,
    *RESTARTS,
    Allowed(r"Error processing fetch .* on partition \S*damaged-", "the broker cannot read the damaged segments"),
)


class Verify(RackTest):
    """Three racks with a broker each. The run under load uses SASL_SSL and only the documented permissions."""

    def test_damage_is_found_and_cured_without_false_alarms(self) -> None:
        """Broker 2 gets every kind of damage, as a follower and as a leader. Broker 3 never compacts."""
        nodes = {"c1": {"settings": {"log.cleaner.backoff.ms": 3_600_000}}}
        settings = TIMEOUTS_ONLY | _CLEANING
        spec = self.spec("a:1,b:1,c:1", users=[_USER], profile="kafka-defaults", settings=settings, nodes=nodes)
        with self.racks(spec, _ALLOWED, shared=False) as kafka:
            rights = ("--operation", "Read", "--operation", "DescribeConfigs", "--topic", "*")
            kafka.tool("kafka-acls.sh", "--add", "--allow-principal", f"User:{_USER}", *rights)
            self._verify_under_load(kafka)
            damaged = self._damage(kafka)
            self._rebuild(kafka, damaged)
            self._verify_beside_a_silent_broker(kafka)

    def _verify_under_load(self, kafka: KafkaRacks) -> None:
        topics = self.topics(kafka)
        topics.create("compacted", [[1, 2, 3], [3, 2, 1]], cleanup_policy="compact", **_BUSY)
        topics.create("expiring", [[1, 2, 3], [3, 2, 1]], retention_ms=3000, **_BUSY)
        first_segment = Path(kafka.node("a1").data_dir, "expiring-0", f"{0:020}.log")
        with Transactions(kafka.bootstrap, "compacted", 2, 5000) as keyed, Transactions(kafka.bootstrap, "expiring", 2):
            keyed.wait_commits(16)
            wait_for("retention", lambda: not first_segment.exists(), SECONDS)
            cleaned = Path(kafka.node("a1").data_dir, "cleaner-offset-checkpoint")
            wait_for("compaction", lambda: "compacted" in cleaned.read_text(), SECONDS)
            found = verify(kafka, 0, "--throttle", str(_THROTTLE), user=_USER)
        assert 0 < found["bytesRead"] <= _THROTTLE * (found["elapsedMs"] / 1000 + 1), found

    def _damage(self, kafka: KafkaRacks) -> list[str]:
        topics, settings = self.topics(kafka), {"segment_bytes": SEGMENT_BYTES, **TWO_RACKS}
        topics.create("damaged", [[2, 1, 3]] + [[1, 2, 3]] * (len(DAMAGES) - 1), **settings)
        topics.create("keys", [[1, 2, 3]], cleanup_policy="compact", min_compaction_lag_ms=3_600_000, **settings)
        damages = {("damaged", index): damage for index, damage in enumerate(DAMAGES)} | {("keys", 0): _LOST_KEYS}
        producer = Producer({"bootstrap.servers": kafka.bootstrap, "enable.idempotence": True, "log_level": 0})
        for key in range(RECORDS):
            for topic, partition in damages:
                producer.produce(topic, bytes(RECORD_BYTES), f"{key:02}", partition)
            assert producer.flush(SECONDS) == 0
        kafka.kafka.stop("b1")
        for (topic, partition), damage in damages.items():
            damage.apply(Path(kafka.broker(_BAD).data_dir, f"{topic}-{partition}"))
        kafka.kafka.start("b1")
        wait_in_sync(kafka)
        kafka.tool("kafka-leader-election.sh", "--election-type", "preferred", "--topic", "damaged", "--partition", "0")

        findings = verify(kafka, 1)["findings"]
        own = [f for f in findings if f["broker"] == _BAD]
        found = [((f["topic"], f["partition"]), f["kind"], (f["from"], f["to"])) for f in own]
        assert found == [(place, damage.kind, damage.offsets) for place, damage in damages.items()], found
        for finding in findings:
            is_proven = finding["topic"] == "damaged" and finding["kind"] in ("corrupt", "missing")
            assert (finding["intact"], finding["cure"]) == (([1, 3], "rebuild") if is_proven else ([], "inspect"))
            assert finding in own or finding["kind"] in ("extra", "contradicted"), finding
        return [f"{topic}-{partition}" for topic, partition in damages]

    def _rebuild(self, kafka: KafkaRacks, partitions: list[str]) -> None:
        kafka.kafka.stop("b1")
        outages.wait_leaders(kafka)
        node = kafka.broker(_BAD)
        for name in partitions:
            shutil.move(Path(node.data_dir, name), node.host.root)
        kafka.kafka.start("b1")
        wait_in_sync(kafka)
        assert verify(kafka, 0)["bytesRead"] > 3 * len(partitions) * RECORDS * RECORD_BYTES

    def _verify_beside_a_silent_broker(self, kafka: KafkaRacks) -> None:
        with nodes_down(kafka.kafka, "c1", how="pause", events=self.run):
            unchecked = verify(kafka, 3, "--topic", "damaged")["unchecked"]
        wait_in_sync(kafka)
        assert [each["broker"] for each in unchecked] == [3] * len(DAMAGES), unchecked
