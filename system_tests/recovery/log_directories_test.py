"""A broker that lost only part of its disk is not mistaken for a complete replica."""

import re
import shlex

from harness.cluster.node import KafkaNode
from harness.recording.log_errors import Allowed
from system_tests.lib import acks, outages
from system_tests.lib.base import RackTest
from system_tests.lib.mounted_disks import set_log_dirs
from system_tests.lib.new_disks import format_directory
from system_tests.lib.outages import EVERY_ORDER, TWO_RACKS, TWO_SITES
from system_tests.lib.writers import Writers

_REPAIR = Allowed("Could not find offset index file", "Kafka recovers a damaged segment after a clean shutdown")
_REPAIR_ALLOWED = (*outages.ALLOWED, _REPAIR)


class LogDirectories(RackTest):
    """Broker 1 is the last to go down and the first to return. The other brokers keep their disks."""

    def test_logs_are_deleted_after_a_crash(self) -> None:
        """A partition directory is deleted with the checkpoint files. Later it is deleted after a clean shutdown."""
        with self.racks(self.spec("a:1,b:1", settings=acks.CALM), outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("orders", [[1, 2]], "all", **TWO_SITES)
            for end, pattern in ((kafka.kafka.kill, "orders-0 *-checkpoint"), (kafka.kafka.stop, "orders-0")):
                writers.wait_writable()
                outages.crash(kafka, "b1")
                end("a1")
                delete(kafka.node("a1"), pattern)
                kafka.kafka.start("a1")
                outages.expect_no_leader(kafka, "orders")
                kafka.kafka.start("b1")
            writers.wait_writable()
            writers.finish()

    def test_a_log_is_cut_after_a_clean_shutdown(self) -> None:
        """The broker registers before it loads its logs, so it has to notice the loss in the files."""
        with self.racks(self.spec("a:1,b:1", settings=acks.CALM), _REPAIR_ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("orders", [[1, 2]], "all", **TWO_SITES)
            writers.wait_writable()
            outages.crash(kafka, "b1")
            kafka.kafka.stop("a1")
            resize(kafka.node("a1"), "orders", "0")
            kafka.kafka.start("a1")
            outages.expect_no_leader(kafka, "orders")
            kafka.kafka.start("b1")
            writers.wait_writable()
            writers.finish()

    def test_a_damaged_log_is_repaired_before_it_grows(self) -> None:
        """Kafka skips recovery after a clean shutdown, and would append behind the damage."""
        sizes = {"torn": "-10", "before-its-index": "100", "padded": "+100"}
        with self.racks(self.spec("a:1,b:1", settings=acks.CALM), _REPAIR_ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            for topic in sizes:
                writers.add(topic, [[1, 2]], "all", index_interval_bytes=1, **TWO_SITES)
            writers.wait_writable()
            kafka.kafka.stop("a1")
            for topic, size in sizes.items():
                resize(kafka.node("a1"), topic, size)
            kafka.kafka.start("a1")
            writers.wait_writable()
            # The repaired replica becomes the leader, which is read. Its high watermark needs the follower back.
            kafka.kafka.stop("b1")
            kafka.kafka.start("b1")
            writers.wait_writable()
            assert [p.leader for p in kafka.kafka.view().partitions if p.topic in sizes] == [1] * len(sizes)
            writers.finish()

    def test_one_of_two_directories_is_lost(self) -> None:
        """The second directory is replaced after a crash. Later it is removed from log.dirs after a clean shutdown."""
        with self.racks(self.spec("a:2,b:1", settings=acks.CALM), outages.ALLOWED, shared=False) as kafka:
            node = kafka.node("a1")
            second = f"{node.host.root}/second"
            kafka.kafka.stop("a1")
            format_directory(node, second)
            set_log_dirs(node, node.data_dir, second)
            kafka.kafka.start("a1")
            writers = Writers(self, kafka)
            writers.add("quorum", EVERY_ORDER, acks.QUORUM, **TWO_RACKS)
            writers.add("all", EVERY_ORDER, "all", **TWO_RACKS)
            for is_clean in (False, True):
                kafka.kafka.wait_in_sync()
                writers.wait_writable()
                lost = {name for name in node.host.run(["ls", second]).split() if re.fullmatch(r"\w+-\d+", name)}
                assert lost, "the second directory has no partition"
                outages.crash(kafka, "a2", "b1")
                if is_clean:
                    kafka.kafka.stop("a1")
                    set_log_dirs(node, node.data_dir)
                else:
                    outages.crash(kafka, "a1")
                    format_directory(node, second)
                kafka.kafka.start("a1")
                outages.expect_no_leader(kafka, *lost)
                kafka.kafka.start(["a2", "b1"])
                outages.wait_leaders(kafka)
            writers.wait_writable()
            writers.finish()


def resize(node: KafkaNode, topic: str, size: str) -> None:
    """Changes the size of the segment of partition 0, given as for truncate(1)."""
    node.host.run(["sh", "-c", f"truncate --size={size} {shlex.quote(node.data_dir)}/{topic}-0/*.log"])


def delete(node: KafkaNode, patterns: str) -> None:
    """Deletes the files that match shell patterns from the data directory. Raises RackspanError if none does."""
    node.host.run(["sh", "-c", f"cd {shlex.quote(node.data_dir)} && rm -r {patterns}"])
