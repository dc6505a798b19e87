"""A large disk that other files have nearly filled takes writes, and still stops no broker. Needs root."""

import shutil
from contextlib import ExitStack

from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.file_system import disks_of, mount_disks
from system_tests.lib import outages
from system_tests.lib.base import RackTest
from system_tests.lib.bulk import BulkProducer, expect_once_in_order
from system_tests.lib.kafka_racks import ask
from system_tests.lib.mounted_disks import directory_gauge, needs_disks, set_log_dirs
from system_tests.lib.outages import SECONDS

_BYTES = 30 * 1000**3  # Its full reserve is twice the free space.
_FREE = 300 * 1000**2
_RECORD_BYTES = 900_000
_PARTITIONS = 4


class CrowdedDisk(RackTest):
    """The end of the test checks that no node has exited or logged an error."""

    @needs_disks("ext4")
    def test_two_directories_take_half_of_the_free_space(self) -> None:
        """The reserve survives a restart and follows its setting, and preflight predicts both."""
        with self.racks(self.spec("a:1"), outages.ALLOWED, shared=False) as kafka:
            kafka.kafka.stop("a1")
            mount_disks(kafka.kafka, "a1", "ext4", _BYTES)
            (disk,) = disks_of(kafka.kafka, "a1")
            _split_directory(kafka)
            disk.leave_free(_FREE)
            kafka.kafka.start("a1")
            self.topics(kafka).create("bulk", [[1]] * _PARTITIONS)
            bulk = [BulkProducer(kafka.bootstrap, "bulk", partition, _RECORD_BYTES) for partition in range(_PARTITIONS)]
            with ExitStack() as load:
                for producer in bulk:
                    load.enter_context(producer)
                _wait_full(kafka)
                kafka.kafka.stop("a1")
                kafka.kafka.start("a1")
                _wait_full(kafka)
                assert 0.4 < shutil.disk_usage(disk.directory).free / _FREE < 0.55
                for producer in bulk:
                    producer.stop()
                disk.make_room()
            expect_once_in_order(kafka.bootstrap, bulk)
            assert kafka.logged("a1", "log.dir.reserve.bytes and") and not kafka.logged("a1", "file system of type")

            _set_level(kafka, "downgrade", 2)
            disk.leave_free(_FREE // 3)
            assert _predicted_full(kafka) == (1, 2)
            disk.make_room()
            disk.leave_free(3 * _FREE // 2)
            assert _predicted_full(kafka) == (0, 0)
            everywhere = ("--entity-type", "brokers", "--entity-default")
            kafka.tool("kafka-configs.sh", "--alter", *everywhere, "--add-config", "log.dir.reserve.percent=2")
            assert _predicted_full(kafka) == (1, 2)
            _set_level(kafka, "upgrade", 3)
            _wait_full(kafka)


def _split_directory(kafka: KafkaRacks) -> None:
    """Gives the stopped broker two new log directories on its disk."""
    node = kafka.node("a1")
    set_log_dirs(node, f"{node.data_dir}/one", f"{node.data_dir}/two")
    options = ("--cluster-id", kafka.kafka.state.cluster_id, "--config", node.properties_file)
    done = node.tool("kafka-storage.sh", "format", *options, "--no-initial-controllers", "--ignore-formatted")
    assert done.code == 0, done


def _wait_full(kafka: KafkaRacks) -> None:
    def full() -> bool | Pending:
        found = directory_gauge(kafka.node("a1"), "LogDirectoryFull")
        return sum(found.values()) == 2 or Pending(str(found))

    wait_for("both directories to be full", full, SECONDS)


def _set_level(kafka: KafkaRacks, verb: str, level: int) -> None:
    kafka.tool("kafka-features.sh", verb, "--feature", f"rackspan.version={level}", seconds=SECONDS)


def _predicted_full(kafka: KafkaRacks) -> tuple[int, int]:
    """Returns the exit code of preflight, and the number of directories that it expects to be full."""
    code, answer = ask(kafka, "preflight", "--level", "3")
    return code, sum(each["full"] for each in answer["lowDirectories"])
