"""The procedure "Rescue the quorum" in docs/operations/controllers.md. RescueTest has the cases of damaged files."""

from __future__ import annotations

from collections.abc import Sequence

from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.load_service import Acks
from harness.recording.log_files import METADATA
from system_tests.lib import acks, controllers, expect, outages
from system_tests.lib.base import RackTest
from system_tests.lib.failed_starts import EXITS, start_fails, wait_exit
from system_tests.lib.outages import EVERY_ORDER, SECONDS, TWO_SITES

_ALLOWED = (*outages.ALLOWED, EXITS)
_ASSIGNMENT = [[1, 2], [2, 1]]
_ELECTED = "Completed transition to Leader"
_FORMAT = "kafka-storage.sh format"
_REBUILD = "rescue.sh rebuild"


class Rescue(RackTest):
    """Every test ends by writing again and reading all acknowledged records."""

    def test_one_rack_of_three_survives(self) -> None:
        """The first attempt is interrupted, and one new controller is first formatted as a quorum of its own."""
        with self.racks(self.spec("a:1,b:1,c:1", 3, settings=acks.CALM), _ALLOWED, shared=False) as kafka:
            sent = self._fill(kafka, "orders", EVERY_ORDER, min_insync_replicas=2, min_insync_racks=3)
            first, second, third = kafka.kafka.select("controllers")
            refused = controllers.attempt(kafka, first, _REBUILD, COPY=first.data_dir)
            assert refused.code == 1 and "A running node uses" in refused.err, refused
            kafka.kafka.kill("all")
            for node in kafka.kafka.select(["rack:b", "rack:c"]):
                controllers.lose_disk(node)

            copy = controllers.copy_metadata(controllers.newest(kafka, kafka.kafka.select("rack:a")), first)
            controllers.run(kafka, first, _REBUILD, COPY=copy)
            first.host.run(["mv", f"{first.data_dir}/{METADATA}", f"{first.data_dir}/{METADATA}.rescued"])
            first.start()
            wait_exit(first, "A rescue of the controller quorum was interrupted")
            controllers.run(kafka, first, _REBUILD, COPY=copy)
            kafka.kafka.start("rack:a")

            cluster = f"--cluster-id={kafka.kafka.state.cluster_id}"
            assert third.tool("kafka-storage.sh", "format", cluster, "-c", third.properties_file, "-s").code == 0
            start_fails(kafka, third.name, "It stops instead of leading a second quorum")
            controllers.lose_disk(third)
            for node in (second, third, kafka.node("b1"), kafka.node("c1")):
                controllers.run(kafka, node, _FORMAT)
            kafka.kafka.start("all")
            kafka.kafka.stop(first.name)  # The quorum now needs the new voters.
            self.topics(kafka).create("later", [[1]])
            self._expect_working(kafka, orders=sent)

    def test_a_broker_has_the_only_copy_and_two_old_controllers_return(self) -> None:
        """The two are a majority of the voters that their logs name."""
        with self.racks(self.spec("a:1,b:1,c:0", 3, settings=acks.CALM), _ALLOWED, shared=False) as kafka:
            sent = self._fill(kafka, "orders", _ASSIGNMENT, **TWO_SITES)
            kafka.kafka.kill("all")
            first, *old = kafka.kafka.select("controllers")
            controllers.lose_disk(first)
            copy = controllers.copy_metadata(controllers.newest(kafka, kafka.kafka.select("brokers")), first)
            controllers.run(kafka, first, _REBUILD, COPY=copy)
            kafka.kafka.start([first.name, "a1", "b1"])
            newer = self._fill(kafka, "newer", _ASSIGNMENT, **TWO_SITES)

            names = [node.name for node in old]
            elections = kafka.logged("controllers", _ELECTED, ["server.log"])
            kafka.kafka.start(names)
            controllers.wait_voters(kafka, [first, *old])
            later = kafka.logged("controllers", _ELECTED, ["server.log"])
            assert not [line for line in later if line not in elections and _is_old_epoch(line)], later
            self._expect_working(kafka, orders=sent, newer=newer)

    def _fill(self, kafka: KafkaRacks, topic: str, assignment: Sequence[Sequence[int]], **settings: int) -> Acks:
        self.topics(kafka).create(topic, assignment, **settings)
        sent = self.produce(kafka, topic, topic)
        expect.all_acknowledged(sent, 20)
        return sent

    def _expect_working(self, kafka: KafkaRacks, **topics: Acks) -> None:
        kafka.kafka.wait_in_sync(SECONDS)
        for topic, sent in topics.items():
            again = self.produce(kafka, f"{topic}-again", topic)
            expect.all_acknowledged(again, 20)
            expect.once_each([sent, again], self.read(kafka, topic))


def _is_old_epoch(line: str) -> bool:
    """Tells whether the first state in a log line has an epoch from before the rescue."""
    return int(line.split("epoch=")[1].split(",")[0]) < 1_000_000
