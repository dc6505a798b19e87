"""The remedies for partitions without a leader, as `recover`, the brokers and the runbooks give them."""

import re
from functools import partial

from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.spec.rackspan_level import at_level
from system_tests.lib import acks, outages, printed, values
from system_tests.lib.base import RackTest
from system_tests.lib.new_disks import format_new_disk
from system_tests.lib.outages import SECONDS, TWO_SITES

# Rolled segments stay above the stored recovery point.
SETTINGS = {**acks.CALM, "log.initial.task.delay.ms": 3_600_000}
FIRST_SEGMENT = "00000000000000000000.log"


class Leaderless(RackTest):
    """Each step must destroy what its text announces, and nothing else."""

    def test_the_last_complete_broker_is_lost(self) -> None:
        """Broker 2 has written alone and cannot return. Broker 3 is behind, and broker 1 has a new disk."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=SETTINGS), outages.ALLOWED, shared=False) as kafka:
            logs = self._lose_broker_2(kafka)
            run = partial(printed.run, kafka.node("c1"))

            preview = run(_report(kafka, "behind", "broker 3"), "--dry-run", 1)
            done = run(preview, "--accept-data-loss")
            assert "exist only on broker 2 are lost" in done and "copy the data of broker 2" in done, done
            dump = _dump(kafka, "b1", f"{kafka.node('b1').data_dir}/behind-0/{FIRST_SEGMENT}")
            assert dump == [*logs["behind"], "alone-0"], dump

            skipped = run(_report(kafka, "emptied", "EMPTY disk"), "--dry-run", 1)
            preview = run(skipped, "--allow-empty-disk", 1)
            assert "ALL records on broker 2" in run(preview, "--accept-data-loss")

            # "patient" and "plain" need no election.
            outages.expect_no_leader(kafka, "patient", "plain")
            format_new_disk(kafka, kafka.node("b1"))
            kafka.kafka.start("b1")
            kafka.kafka.wait_in_sync(SECONDS)
            values.expect_logs(kafka, logs | {"emptied": []})

    def test_kafkas_election_picks_the_longest_log_at_level_0(self) -> None:
        """Broker 2 cannot return. The empty replica of broker 1 precedes that of broker 3."""
        spec = self.spec("a:1,b:1,c:1", settings=SETTINGS, **at_level(0))
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            self.topics(kafka).create("plain", [[2, 1, 3]], min_insync_replicas=1)
            written = values.write(kafka, "plain", "plain", 5)
            kafka.kafka.stop(["a1", "c1"])
            kafka.kafka.kill("b1")
            format_new_disk(kafka, kafka.node("a1"))
            kafka.kafka.start(["a1", "c1"])
            outages.expect_no_leader(kafka, "plain")
            printed.run(kafka.node("c1"), _report(kafka, "plain", "longest running log"), "kafka-leader-election.sh")
            kafka.kafka.start("b1")
            kafka.kafka.wait_in_sync(SECONDS)
            values.expect_logs(kafka, {"plain": written})

    def test_a_hole_in_every_replica_and_a_volume_that_went_back(self) -> None:
        """The set-aside records can be read and deleted. The old volume waits for the other."""
        with self.racks(self.spec("a:1,b:1", settings=SETTINGS), outages.ALLOWED, shared=False) as kafka:
            self.topics(kafka).create("holed", [[1, 2]], segment_ms=1, **TWO_SITES)
            self.topics(kafka).create("orders", [[1, 2]], **TWO_SITES)
            holed = [values.write(kafka, "holed", f"v{number}", 1)[0] for number in range(4)]
            orders = values.write(kafka, "orders", "old", 5)
            a1 = kafka.node("a1")
            values.in_data_dir(a1, "mkdir ../snapshot && cp -a --parents .rackspan_* orders-0/*.log ../snapshot")
            orders += values.write(kafka, "orders", "new", 5)
            outages.crash(kafka, "b1")
            outages.crash(kafka, "a1")
            values.in_data_dir(a1, "cp -a ../snapshot/. . && rm -f replication-offset-checkpoint")
            kafka.kafka.start("a1")
            outages.expect_no_leader(kafka, "orders")

            kafka.kafka.kill("a1")
            for name in ("a1", "b1"):
                values.in_data_dir(kafka.node(name), "truncate --size=0 holed-0/00000000000000000001.log")
                values.in_data_dir(kafka.node(name), "rm -f holed-0/.rackspan-segments.deleted")
            kafka.kafka.start(["a1", "b1"])
            kafka.kafka.wait_in_sync(SECONDS)
            advice = r"(\S+) holds records that the partition no longer has"
            found = re.search(advice, wait_for("the advice", partial(kafka.logged, "a1", advice), SECONDS)[0])
            assert found is not None
            segments = a1.host.run(["find", found[1], "-name", "*.log"]).split()
            assert _dump(kafka, "a1", ",".join(sorted(segments))) == holed[2:]
            a1.host.run(["rm", "-r", found[1]])
            later = values.write(kafka, "holed", "later", 2)
            values.expect_logs(kafka, {"holed": [holed[0], *later], "orders": orders})

    def _lose_broker_2(self, kafka: KafkaRacks) -> dict[str, list[str]]:
        """Returns the records that broker 3 has."""
        topics = self.topics(kafka)
        protected = {"behind": [2, 1, 3], "emptied": [2, 1], "patient": [2, 3]}
        plain = {"plain": [2, 3]}
        for topic, replicas in (protected | plain).items():
            topics.create(topic, [replicas], **(TWO_SITES if topic in protected else {"min_insync_replicas": 1}))
        logs = {topic: values.write(kafka, topic, topic, 5) for topic in protected | plain}
        kafka.kafka.stop(["a1", "c1"])
        for topic in protected:
            outages.degrade(topics, topic, "1h")
        values.write(kafka, "behind", "alone", 1)
        for topic in ("emptied", "patient"):
            values.write(kafka, topic, "alone", 1)
        kafka.kafka.kill("b1")
        format_new_disk(kafka, kafka.node("a1"))
        kafka.kafka.start(["a1", "c1"])
        return logs


def _report(kafka: KafkaRacks, topic: str, text: str) -> str:
    """The output of `recover` for a topic, once it contains a text."""

    def report() -> str | Pending:
        output = kafka.try_tool("kafka-racks.sh", "recover", "--topic", topic).out
        return output if text in output and "have not all reported" not in output else Pending(output)

    return wait_for(f"recover to print '{text}' for {topic}", report, SECONDS)


def _dump(kafka: KafkaRacks, broker: str, files: str) -> list[str]:
    """The values in some segments."""
    done = kafka.node(broker).tool("kafka-dump-log.sh", "--print-data-log", "--files", files, seconds=SECONDS)
    return re.findall(r"payload: (\S+)", done.out)
