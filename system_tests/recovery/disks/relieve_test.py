"""rebalance moves replicas off a full disk, and into log directories with room. Needs root."""

from pathlib import Path

from confluent_kafka import KafkaError, Producer

from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.file_system import disk_low, mount_disks, reserve_of
from system_tests.lib import outages, printed
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.kafka_racks import ask
from system_tests.lib.mounted_disks import add_second_disk, needs_disks, wait_warning
from system_tests.lib.outages import SECONDS, TWO_RACKS

_BYTES = 1024**3
_PARTITIONS, _RECORDS, _RECORD_BYTES = 8, 15, 900_000  # A partition has two thirds of the size of the reserve.
_SETTINGS = {"log.dir.reserve.percent": 2, "log.initial.task.delay.ms": 1000, "log.segment.delete.delay.ms": 1000}


class Relieve(RackTest):
    """Broker 1 fills up. Broker 2 is in its rack, and has a second disk that Kafka would choose, but that is small."""

    @needs_disks("ext4")
    def test_writes_resume_and_the_small_disk_gets_nothing(self) -> None:
        """The full follower has left the ISRs. Kafka's tool moves the rest with a plan that names the directories."""
        with self.racks(self.spec("a:2,b:1", settings=PATIENT | _SETTINGS), outages.ALLOWED, shared=False) as kafka:
            kafka.kafka.stop("a2")
            mount_disks(kafka.kafka, "a1", "ext4", _BYTES)
            self.topics(kafka).create("orders", [[3, 1]] * _PARTITIONS, **TWO_RACKS)
            _write(kafka, _RECORDS, "all")
            with disk_low(kafka.kafka, "a1", 0.3, events=self.run):
                _, warning = wait_warning(kafka, "full-directory", kafka.node("a1").data_dir)
                assert "rebalance --dry-run" in warning and "delete records" in warning, warning
                _write(kafka, 1, "1")
                wait_for("the follower to leave", lambda: all(len(isr) == 1 for isr in _isrs(kafka)), SECONDS)
                code, answer = ask(kafka, "rebalance", "--throttle", "50000000")
                assert (code, [each["broker"] for each in answer["notRelieved"]]) == (1, [1]), answer

                small = add_second_disk(kafka, "a2", _BYTES)
                small.leave_free(int(2.5 * reserve_of(small)))
                printed.run(kafka.node("a1"), printed.page("rebalance.md", kafka.bootstrap), "rebalance --throttle")
                assert not list(small.directory.glob("orders-*"))
                kafka.kafka.wait_in_sync()
                _write(kafka, 1, "all")

            options = ("--empty", "1", "--throttle", "5000000", "--plan-file", str(self.folder / "plan.json"))
            printed.run(kafka.node("a1"), kafka.tool("kafka-racks.sh", "rebalance", *options), "--execute")
            wait_for("the large disk to have all replicas", lambda: _is_on_first_disk(kafka), SECONDS)
            for partition in range(_PARTITIONS):
                assert self.topics(kafka).high_watermark("orders", partition) == _RECORDS + 2


def _write(kafka: KafkaRacks, records: int, acks: str) -> None:
    errors: list[KafkaError | None] = []
    settings = {"acks": acks, "enable.idempotence": acks == "all", "log_level": 0}
    producer = Producer({"bootstrap.servers": kafka.bootstrap, **settings})
    for index in range(records * _PARTITIONS):
        producer.produce(
            "orders", bytes(_RECORD_BYTES), partition=index % _PARTITIONS, on_delivery=lambda e, _: errors.append(e)
        )
    producer.flush(SECONDS)
    assert errors == [None] * records * _PARTITIONS, errors


def _isrs(kafka: KafkaRacks) -> list[set[int]]:
    return [set(each.isr) for each in kafka.kafka.view().partitions if each.topic == "orders"]


def _is_on_first_disk(kafka: KafkaRacks) -> bool | Pending:
    stored = [path.name for path in Path(kafka.node("a2").data_dir).glob("orders-?")]
    isrs = _isrs(kafka)
    return (len(stored) == _PARTITIONS and isrs == [{2, 3}] * _PARTITIONS) or Pending(f"{stored}, ISRs {isrs}")
