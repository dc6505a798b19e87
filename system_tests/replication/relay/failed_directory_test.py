"""A failed log directory takes only its own replicas out of the ISR, and the other directory keeps relaying."""

from pathlib import Path
from typing import Any

from harness.cluster.node import KafkaNode
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.file_system import disk_failed
from system_tests.lib import outages
from system_tests.lib.mounted_disks import DISK_FAILED, add_second_disk, needs_disks
from system_tests.lib.outages import SECONDS
from system_tests.replication.relay import meters
from system_tests.replication.relay.trials import ON, SECOND_DIRECTORY, RelayTest, Trials

TOPICS = {"fetched": [1, 3, 4], "streamed": [2, 3, 4]}
PARTITIONS = 2  # one for each directory


class FailedDirectory(RelayTest):
    """Broker 1 serves ordinary fetches and broker 2 streams. Each broker of rack b is the relay for one of them."""

    @needs_disks("ext4")
    def test_only_its_replicas_leave(self) -> dict[str, Any]:
        """The second disk of each broker in rack b fails in turn, and is replaced by an empty one."""
        nodes = {"a1": {"settings": {"replica.fetch.stream.enable": False}}}
        spec = self.cluster("a:2,b:2", ON | {"replica.fetch.stream.min.rtt.ms": 0}, nodes=nodes)
        with self.racks(spec, (*outages.ALLOWED, DISK_FAILED), shared=False) as kafka:
            rack, trials = kafka.kafka.select("rack:b"), Trials(self, kafka, "b")
            for broker in rack:
                add_second_disk(kafka, broker.name)
            with trials.trial("start"):
                for topic, replicas in TOPICS.items():
                    trials.load(topic, [replicas] * PARTITIONS)
            for broker in rack:
                name, lost = broker.name, {(log, broker.node.id) for log in _logs_on_second_disk(broker)}
                with trials.trial(name, [broker.node.id]), disk_failed(kafka.kafka, name, events=self.run):
                    _wait_missing(kafka, lost)
                    trials.writers.wait_writable()
                    for mate in rack:
                        _wait_copying(mate)
                    add_second_disk(kafka, name)
            return trials.finish()


def _logs_on_second_disk(broker: KafkaNode) -> list[str]:
    second = Path(broker.host.root, SECOND_DIRECTORY)
    logs = sorted(log.name for topic in TOPICS for log in second.glob(f"{topic}-*"))
    assert [log.split("-")[0] for log in logs] == list(TOPICS), f"{second} should hold one log of each topic: {logs}"
    return logs


def _wait_missing(kafka: KafkaRacks, replicas: set[tuple[str, int]]) -> None:
    def probe() -> bool | Pending:
        partitions = kafka.kafka.view().partitions
        missing = {(f"{p.topic}-{p.partition}", b) for p in partitions for b in p.replicas if b not in p.isr}
        return missing == replicas or Pending(f"out of sync: {sorted(missing)}")

    wait_for(f"exactly {sorted(replicas)} to be out of sync", probe, SECONDS, every=0.5)


def _wait_copying(mate: KafkaNode) -> None:
    before = meters.traffic(mate).relayed
    wait_for(f"{mate.name} to copy from its relay", lambda: meters.traffic(mate).relayed > before, SECONDS, every=1)
