"""A full disk stops no broker: writes are rejected, reads and deletions continue, and writes resume. Needs root."""

import json
import re
import shutil
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing
from pathlib import Path

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition

from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.file_system import disk_low, disks_of, mount_disks, reserve_of
from system_tests.lib import acks, expect, outages, printed, values
from system_tests.lib.base import RackTest
from system_tests.lib.bulk import BulkProducer, expect_once_in_order
from system_tests.lib.kafka_racks import ask
from system_tests.lib.mounted_disks import add_second_disk, directory_gauge, mount_brokers, needs_disks, wait_warning
from system_tests.lib.outages import EVERY_ORDER, SECONDS, TWO_RACKS
from system_tests.lib.transactions import Transactions
from system_tests.lib.writers import Writers

_BYTES = 1024**3
_RECORD_BYTES = 900_000
_SETTINGS = {
    "broker.session.timeout.ms": 12000,
    "replica.lag.time.max.ms": 600000,  # Only the rule for full followers can remove one in time.
    "broker.early.fencing.enable": False,  # A busy machine moves no leader.
    "auto.leader.rebalance.enable": False,
    "log.initial.task.delay.ms": 1000,
    "log.retention.check.interval.ms": 1000,
    "log.cleaner.backoff.ms": 1000,
    "log.segment.delete.delay.ms": 0,
    "replica.fetch.stream.min.rtt.ms": 0,
}
_ROLLING = {"segment_bytes": 4 << 20}
_OLD, _NEW = 60, 5  # records of a topic that frees space
_DAY_S = 86400


class FullDisk(RackTest):
    """The end of each test checks that no node has exited or logged an error."""

    @needs_disks("ext4")
    def test_all_disks_fill_up_at_full_load(self) -> None:
        """Each way of the runbook to free space lets the writes resume, and deletes only what it names."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=_SETTINGS), outages.ALLOWED, shared=False) as kafka:
            mount_brokers(kafka, _BYTES)
            for topic in ("trimmed", "expired"):
                self._create(kafka, topic)
                _write(kafka, topic, range(_OLD), age_s=2 * _DAY_S)
                _write(kafka, topic, range(_OLD, _OLD + _NEW))
            for topic in ("bulk", "jobs"):
                self.topics(kafka).create(topic, EVERY_ORDER[::2], **TWO_RACKS, **_ROLLING)
            kafka.kafka.wait_in_sync()
            with ExitStack() as load:
                job = load.enter_context(Transactions(kafka.bootstrap, "jobs", 3, size=100))
                job.wait_commits(2)
                with disk_low(kafka.kafka, "brokers", 4, events=self.run):
                    bulk = [BulkProducer(kafka.bootstrap, "bulk", partition, _RECORD_BYTES) for partition in range(3)]
                    for producer in bulk:
                        load.enter_context(producer)
                    _wait_full(kafka)
                    assert _read_as_group(kafka, "trimmed") == list(range(_OLD + _NEW))
                    _expect_resumption(kafka, bulk, lambda: _delete_records(kafka, "trimmed", _OLD))
                    _expect_resumption(kafka, bulk, lambda: _runbook(kafka, "expired", "retention.ms="))
                freed = time.monotonic()
                for producer in bulk:
                    producer.wait_progress()
                self.logger.info(f"all partitions accepted new writes after {time.monotonic() - freed:.1f} s")
            expect_once_in_order(kafka.bootstrap, bulk)
            job.expect_outcomes()
            for topic in ("trimmed", "expired"):
                assert _read_as_group(kafka, topic) == list(range(_OLD, _OLD + _NEW)), topic

    @needs_disks("ext4")
    def test_one_of_two_disks_of_one_broker_fills_up(self) -> None:
        """Other replicas take over, for topics that require one rack too. Deletions continue, and a move waits."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=_SETTINGS), outages.ALLOWED, shared=False) as kafka:
            image = add_second_disk(kafka, "c1", _BYTES)
            writers = Writers(self, kafka)
            writers.add("all", EVERY_ORDER, "all", **TWO_RACKS)
            writers.add("quorum", EVERY_ORDER, acks.QUORUM, **TWO_RACKS)
            writers.add("plain", EVERY_ORDER, "all")
            first = Path(kafka.node("c1").data_dir)
            for topic, records, directory in (("trimmed", 2, image.directory), ("moved", 30, first)):
                self._create(kafka, topic)
                _write(kafka, topic, range(records))
                _move(kafka, topic, directory)
                wait_for(f"{topic} to move", (directory / f"{topic}-0").exists, SECONDS)
            writers.wait_writable()
            kafka.kafka.wait_in_sync()
            with disk_low(kafka.kafka, "c1", 0.3, events=self.run):
                assert wait_warning(kafka, "full-directory", image.directory)[0] == 1
                _move(kafka, "moved", image.directory)
                _write(kafka, "trimmed", [2])
                writers.wait_writable()
                _wait_out_of_sync(kafka, 3, image.directory)
                _delete_records(kafka, "trimmed", 1)
            kafka.kafka.wait_in_sync()
            wait_for("the move to complete", (image.directory / "moved-0").exists, SECONDS)
            writers.wait_writable()
            writers.finish()

    @needs_disks("ext4")
    def test_the_only_broker_with_room_is_not_to_be_stopped(self) -> None:
        """Its ISR looks like that of an isolated leader, but a stop would only discard its acks=1 records."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=_SETTINGS), outages.ALLOWED, shared=False) as kafka:
            mount_brokers(kafka, _BYTES)
            self._create(kafka, "orders")
            kafka.kafka.wait_in_sync()
            with disk_low(kafka.kafka, "b1", 0.3, events=self.run), disk_low(kafka.kafka, "c1", 0.3, events=self.run):
                wait_warning(kafka, "full-directory", *(kafka.node(name).data_dir for name in ("b1", "c1")))
                written = values.write(kafka, "orders", "order", 5, acks="1")
                wait_for("the followers to leave", lambda: self.topics(kafka).in_sync("orders") == 1, SECONDS)
                status = kafka.try_tool("kafka-racks.sh", "status", seconds=SECONDS).out
                assert "is full" in status and "ok-to-stop" not in status, status
                code, answer = ask(kafka, "ok-to-stop", "1")
                assert (code, [each["waitFor"] for each in answer["obstacles"]]) == (1, [[2, 3]]), answer
            kafka.kafka.wait_in_sync()
            values.expect_logs(kafka, {"orders": written})

    @needs_disks("ext4")
    def test_compaction_needs_more_space_than_is_left(self) -> None:
        """The cleaner postpones that log without stopping writes, and frees space by compacting another one."""
        with self.racks(self.spec("a:1", settings=_SETTINGS), shared=False) as kafka:
            mount_brokers(kafka, _BYTES)
            (disk,) = disks_of(kafka.kafka, "a1")
            topics = self.topics(kafka)
            for topic, keys in (("unique", range(_OLD)), ("repeated", [0] * _OLD)):
                topics.create(topic, [[1]], segment_ms=1000 * _DAY_S)
                _write(kafka, topic, keys, age_s=2 * _DAY_S)
                _write(kafka, topic, [_OLD])  # Its timestamp rolls the segment.
            with disk_low(kafka.kafka, "a1", 1.5, events=self.run):
                topics.set("unique", "cleanup.policy", "compact")
                wait_for("a postponed compaction", lambda: kafka.logged("a1", "Postponing the compaction"), SECONDS)
                topics.set("repeated", "cleanup.policy", "compact")
                wait_for("more space", lambda: shutil.disk_usage(disk.directory).free > 2 * reserve_of(disk), SECONDS)
            assert _read_as_group(kafka, "unique") == list(range(_OLD + 1))
            assert _read_as_group(kafka, "repeated") == [0, _OLD]

    @needs_disks("xfs")
    def test_preallocated_blocks_of_xfs_do_not_count_as_used(self) -> None:
        """XFS allocates up to as much again behind each growing segment."""
        with self.racks(self.spec("a:1", settings=_SETTINGS), shared=False) as kafka:
            mount_disks(kafka.kafka, "a1", "xfs", _BYTES)
            (disk,) = disks_of(kafka.kafka, "a1")
            self.topics(kafka).create("bulk", [[1]] * 8)
            disk.leave_free(_BYTES // 2)
            free = shutil.disk_usage(disk.directory).free
            bulk = [BulkProducer(kafka.bootstrap, "bulk", partition, _RECORD_BYTES) for partition in range(8)]

            def is_filled() -> bool | Pending:
                written = _RECORD_BYTES * sum(producer.acknowledged for producer in bulk)
                room = free - reserve_of(disk)
                return written > 0.97 * room or Pending(f"{written} of {room} bytes")

            with ExitStack() as load:
                for producer in bulk:
                    load.enter_context(producer)
                wait_for("records to fill the disk", is_filled, SECONDS)
                for producer in bulk:  # Otherwise they could fill the new room too, while the first one is flushed.
                    producer.stop()
                disk.make_room()
            expect_once_in_order(kafka.bootstrap, bulk)

    def _create(self, kafka: KafkaRacks, topic: str) -> None:
        self.topics(kafka).create(topic, [[1, 2, 3]], **TWO_RACKS, **_ROLLING)


def _write(kafka: KafkaRacks, topic: str, keys: Sequence[int], age_s: int = 0) -> None:
    errors = []
    producer = Producer({"bootstrap.servers": kafka.bootstrap, "enable.idempotence": True, "log_level": 0})
    timestamp = int(1000 * (time.time() - age_s))
    for key in keys:
        value = bytes(_RECORD_BYTES)
        producer.produce(topic, value, str(key), timestamp=timestamp, on_delivery=lambda error, _: errors.append(error))
    producer.flush(SECONDS)
    assert errors == [None] * len(keys), errors


def _read_as_group(kafka: KafkaRacks, topic: str) -> list[int]:
    """Returns the keys of a topic with one partition, and commits the position."""
    settings = {"group.id": "reader", "enable.auto.commit": False, "fetch.queue.backoff.ms": 10, "log_level": 0}
    keys = []
    with closing(Consumer({"bootstrap.servers": kafka.bootstrap, **settings})) as consumer:
        position, end = consumer.get_watermark_offsets(TopicPartition(topic, 0), SECONDS)
        consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
        while position < end:
            record = consumer.poll(SECONDS)
            assert record and not record.error(), f"{topic}: no record at {position} of {end}"
            keys.append(int(record.key() or b""))
            position = (record.offset() or 0) + 1
        if kafka.running()[1:]:  # One broker cannot host the offsets topic.
            wait_for("a commit", lambda: consumer.commit(asynchronous=False), SECONDS)
    return keys


def _wait_full(kafka: KafkaRacks) -> None:
    """Waits until two disks are full, so that the minimums cannot be met without them, and writes are rejected."""

    def full() -> bool | Pending:
        found = [directory_gauge(node, "LogDirectoryFull") for node in kafka.running()]
        return sum(sum(each.values()) for each in found) >= 2 or Pending(str(found))

    wait_for("two disks to be full", full, SECONDS)
    rejected = kafka.errors().get(expect.FEW_REPLICAS, 0)
    wait_for("rejections", lambda: kafka.errors().get(expect.FEW_REPLICAS, 0) > rejected, SECONDS)
    code, status = ask(kafka, "status")
    assert code == 1 and "full-directory" in [each["kind"] for each in status["warnings"]], status["warnings"]


def _expect_resumption(kafka: KafkaRacks, bulk: Sequence[BulkProducer], free_space: Callable[[], object]) -> None:
    """Waits until more records are acknowledged than the reserve could hold, and the disks are full again."""
    wanted = sum(producer.acknowledged for producer in bulk) + _OLD // 2
    free_space()
    wait_for("writes to resume", lambda: sum(producer.acknowledged for producer in bulk) >= wanted, SECONDS)
    _wait_full(kafka)


def _wait_out_of_sync(kafka: KafkaRacks, broker: int, directory: Path) -> None:
    """Waits until the broker is out of sync for exactly the partitions in that directory."""
    stored = {path.name for path in directory.iterdir() if re.fullmatch(r"\w+-\d+", path.name)}

    def left() -> bool | Pending:
        found = {f"{p.topic}-{p.partition}" for p in kafka.kafka.view().partitions if broker not in p.isr}
        return found == stored or Pending(f"{sorted(found)} instead of {sorted(stored)}")

    wait_for(f"broker {broker} to leave the ISRs of its full disk", left, SECONDS)


def _runbook(kafka: KafkaRacks, topic: str, words: str, file: str = "") -> str:
    page = printed.page("disks.md", kafka.bootstrap).replace("my-topic", topic).replace("offsets.json", file)
    return printed.run(kafka.node("a1"), page, words)


def _delete_records(kafka: KafkaRacks, topic: str, offset: int) -> None:
    (example,) = re.findall(r'^ *(\{"version".*)$', printed.page("disks.md", kafka.bootstrap), re.MULTILINE)
    file = _stored(kafka, example.replace("my-topic", topic).replace("1000", str(offset)))
    output = _runbook(kafka, topic, "kafka-delete-records.sh", file)
    assert f"low_watermark: {offset}" in output, output


def _move(kafka: KafkaRacks, topic: str, directory: Path) -> None:
    """Starts to move the replica of broker 3 to another of its directories."""
    partition = {"topic": topic, "partition": 0, "replicas": [1, 2, 3], "log_dirs": ["any", "any", str(directory)]}
    file = _stored(kafka, json.dumps({"version": 1, "partitions": [partition]}))
    kafka.tool("kafka-reassign-partitions.sh", "--execute", "--reassignment-json-file", file, seconds=SECONDS)


def _stored(kafka: KafkaRacks, text: str) -> str:
    host = kafka.node("a1").host
    host.write(f"{host.root}/request.json", text)
    return f"{host.root}/request.json"
