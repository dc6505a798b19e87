"""The advice of a node that stops for lost metadata, and "Recover from lost metadata" in docs/operations/replace.md.

recovery/disks/replace_test.py returns to the log of a controller, after a broker has served the wrong history.
"""

import re

from harness.admin.reassignment import lead, reassign
from harness.cluster.node import METADATA
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.load_service import Acks
from harness.recording.segment_files import segments
from harness.recording.segments import parse
from system_tests.lib import acks, backups, expect, outages, transactions, wire
from system_tests.lib.base import RackTest
from system_tests.lib.controllers import outvote, standby
from system_tests.lib.failed_starts import EXITS, LOST_METADATA, start_fails
from system_tests.lib.new_disks import format_new_disk
from system_tests.lib.outages import SECONDS, TWO_SITES
from system_tests.lib.verify import verify

_ASSIGNMENT = [[1, 2], [2, 1]]
_LOST_EPOCHS = 6
_ALLOWED = (*outages.ALLOWED, EXITS)


class LostMetadata(RackTest):
    """The controllers return with a log that lacks a topic."""

    def test_the_only_controller_gets_the_metadata_back_from_a_broker(self) -> None:
        """No record is lost, although the topic and a move of leaders are newer than the controller's backup."""
        with self.racks(self.spec("a:1,b:1", settings=acks.CALM), _ALLOWED, shared=False) as kafka:
            sent = self._fill(kafka, "old")
            backups.back_up(kafka.node("ctrl-1"), "backup")
            newer = self._fill(kafka, "new")
            kafka.kafka.stop("a1")
            _restore_controller(kafka)
            assert "'Recover from lost metadata'" in start_fails(kafka, "b1", LOST_METADATA)

            kafka.kafka.kill("all")
            backups.give_metadata(backups.newest(kafka.kafka.select("brokers")), kafka.kafka.select("all"))
            kafka.kafka.start("all")
            self._expect_working(kafka, "old", sent)
            self._expect_working(kafka, "new", newer)

    def test_brokers_accept_the_loss_as_their_message_says(self) -> None:
        """The topic that the controller knows keeps all records. The other one stays on the disks."""
        with self.racks(self.spec("a:1,b:1", settings=acks.CALM), _ALLOWED, shared=False) as kafka:
            self.topics(kafka).create("old", _ASSIGNMENT, **TWO_SITES)
            # A backup that names a leader lets that broker lead for a moment, which erases its later epochs.
            kafka.kafka.stop("brokers")
            backups.back_up(kafka.node("ctrl-1"), "backup")
            kafka.kafka.start("brokers")
            kafka.kafka.wait_in_sync(SECONDS)
            newer = self._fill(kafka, "new")
            for replicas in [[2, 1], [1, 2]] * (_LOST_EPOCHS // 2):
                reassign(kafka.kafka, "old", {0: replicas})
                lead(kafka.kafka, "old", [0])
            sent = self._write(kafka, "old", "old")  # In leader epochs that the controller forgets
            forgotten_ids = _new_producer_ids(kafka)
            _restore_controller(kafka)
            _accept_loss(kafka)
            _raise_leader_epoch(kafka, "old-0")
            assert min(_new_producer_ids(kafka)) > max(forgotten_ids), "producer ids are allocated again"
            self._expect_working(kafka, "old", sent)
            verify(kafka, 0)
            assert {p.topic for p in kafka.kafka.view().partitions} == {"old"}
            b1 = kafka.node("b1")
            strays = [name for name in b1.host.run(["ls", b1.data_dir]).split() if name.endswith("-stray")]
            assert sum(len(parse(data)) for name in strays for data in segments(b1, name)) == len(newer)

    def test_verify_finds_lost_elections_that_no_follower_notices(self) -> None:
        """Until the coordinator has its former epoch again, the topic would reject the markers of a known job."""
        with self.racks(self.spec("a:1", settings=acks.CALM), _ALLOWED, shared=False) as kafka:
            self.topics(kafka).create("old", [[1]])
            _commit(kafka, "old")
            backups.back_up(kafka.node("ctrl-1"), "backup")
            for _ in range(2):
                _restart(kafka, "a1")
            _commit(kafka, "old")
            transactions.expect_committed(self, kafka, "old", 2)
            verify(kafka, 0)
            _restore_controller(kafka)
            _accept_loss(kafka)
            kafka.kafka.wait_in_sync(SECONDS)
            lost = {name.rpartition("-")[0] for name in verify(kafka, 1)["lostElections"]}
            assert lost == {"old", "__transaction_state"}, lost

            _restart(kafka, "a1")
            kafka.kafka.wait_in_sync(SECONDS)
            verify(kafka, 0)
            _commit(kafka, "old")
            transactions.expect_committed(self, kafka, "old", 3)

    def test_a_controller_keeps_its_log_until_the_operator_replaces_it(self) -> None:
        """The operator lets two controllers outvote the complete one, which later takes over their history."""
        spec = self.spec("a:1", controllers=3, features={"kraft.version": 0}, settings=acks.CALM)
        with self.racks(spec, _ALLOWED, shared=False) as kafka:
            self.topics(kafka).create("old", [[1]])
            sent = self._write(kafka, "old", "old")
            stale, emptied = map(kafka.node, standby(kafka))
            (complete,) = (n for n in kafka.kafka.select("controllers") if n not in (stale, emptied))
            commit_file = f"{complete.data_dir}/rackspan-metadata-commit"
            before = complete.host.read(commit_file)
            kafka.kafka.kill([stale.name, "a1"])
            wait_for("the partition to lose its leader", lambda: complete.host.read(commit_file) != before, SECONDS)
            kafka.kafka.kill("all")
            format_new_disk(kafka, emptied)
            outvote(kafka, complete, stale, emptied)
            kafka.kafka.start(["a1", stale.name, emptied.name])
            log = segments(complete, METADATA)
            advice = start_fails(kafka, complete.name, LOST_METADATA)
            assert advice.endswith(f"keep {complete.data_dir}/{METADATA}."), advice
            assert segments(complete, METADATA) == log

            backups.give_metadata(kafka.kafka.select("controller")[0], [complete])
            kafka.kafka.start(complete.name)
            kafka.kafka.stop(stale.name)  # The quorum now needs the repaired controller.
            self.topics(kafka).create("later", [[1]])
            self._expect_working(kafka, "old", sent)

    def _fill(self, kafka: KafkaRacks, topic: str) -> Acks:
        self.topics(kafka).create(topic, _ASSIGNMENT, **TWO_SITES)
        return self._write(kafka, topic, topic)

    def _write(self, kafka: KafkaRacks, name: str, topic: str) -> Acks:
        sent = self.produce(kafka, name, topic)
        expect.all_acknowledged(sent, 20)
        return sent

    def _expect_working(self, kafka: KafkaRacks, topic: str, sent: Acks) -> None:
        """The topic accepts writes and has kept its records."""
        kafka.kafka.wait_in_sync(SECONDS)
        expect.once_each([sent, self._write(kafka, f"{topic}-again", topic)], self.read(kafka, topic))


def _accept_loss(kafka: KafkaRacks) -> None:
    for node in kafka.kafka.select("brokers"):
        advice = re.search(r"move (.+) and (.+) out of the log", start_fails(kafka, node.name, LOST_METADATA))
        assert advice is not None
        node.host.run(["mv", *advice.groups(), node.host.root])
    kafka.kafka.start("all")


def _restart(kafka: KafkaRacks, broker: str) -> None:
    kafka.kafka.stop(broker)
    kafka.kafka.start(broker)


def _commit(kafka: KafkaRacks, topic: str) -> None:
    assert transactions.ended(transactions.begun(kafka, "job", topic), SECONDS) == ""


def _new_producer_ids(kafka: KafkaRacks) -> list[int]:
    return [wire.new_producer_id(endpoint) for endpoint in kafka.bootstrap.split(",")]


def _raise_leader_epoch(kafka: KafkaRacks, partition: str) -> None:
    """Restarts the leader for as long as its follower keeps logging the symptom that the page names."""

    def symptoms() -> int:
        return len(kafka.logged("brokers", f"for partition {partition} is out of range", ["server.log"]))

    def is_stuck() -> bool:
        before = symptoms()
        wait_for(
            f"the follower of {partition} to rejoin or fail",
            lambda: symptoms() > before + 2 or not kafka.kafka.view().under_replicated,
            SECONDS,
            every=0.5,
        )
        return symptoms() > before + 2

    restarts = 0
    while is_stuck():
        restarts += 1
        assert restarts <= _LOST_EPOCHS, "a restart did not raise the leader epoch"
        (leader,) = kafka.kafka.select(f"leader:{partition}")
        _restart(kafka, leader.name)
    assert restarts, "the follower rejoined although its log is in a later epoch than the metadata"


def _restore_controller(kafka: KafkaRacks) -> None:
    """Kills all nodes and starts the controller from its backup. The harness could only wait for it with a broker."""
    kafka.kafka.kill("all")
    controller = kafka.node("ctrl-1")
    backups.restore(controller, "backup")
    controller.start()
