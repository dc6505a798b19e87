"""Writes continue after the loss or isolation of the leader's rack, although no session and no lag limit expires."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from harness.backends.host import Output
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.load_service import LoadService
from harness.faults.network import cut
from harness.faults.process import nodes_down
from harness.recording.metrics import scrape, total
from system_tests.lib import acks, expect, printed
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.electable_set import is_led
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_RACKS

RACKS = "q:0,a:2,b:1,c:1"
MODES = {"all": "all", "quorum": acks.QUORUM}
SETTINGS = {
    # Much longer than the tests wait.
    "broker.session.timeout.ms": 900000,
    "replica.lag.time.max.ms": 900000,
    # A busy machine must not use up the one early fencing that a broker gets in ten minutes.
    "broker.early.fencing.timeout.ms": 3000,
}
FENCINGS = "kafka_controller_KafkaController_EarlyFencingCount"
HANDOVERS = "kafka_controller_KafkaController_IsolatedLeaderHandoverCount"
OK_TO_STOP = ("kafka-racks.sh", "ok-to-stop", "--rack", "a", "--controller-racks", "101=q")
RECORDS = 50


class EarlyFailover(RackTest):
    """Brokers 1 and 2 are in rack a, broker 3 is in rack b, broker 4 is in rack c, and the controller is in rack q."""

    def test_a_silent_rack_is_fenced_early(self) -> None:
        """Both of its brokers are fenced, and they return as followers."""
        with self.racks(self.spec(RACKS, settings=SETTINGS), [expect.OVERTAKEN], shared=False) as kafka:
            with self.writing(kafka) as producers, nodes_down(kafka.kafka, "rack:a", how="pause", events=self.run):
                wait_for("both brokers to be fenced", lambda: set(kafka.kafka.view().racks) == {3, 4}, SECONDS)
                assert counted(kafka, FENCINGS) == 2
                self.wait_acknowledged(producers)
            assert counted(kafka, HANDOVERS) == 0

    @needs_networks
    def test_leadership_leaves_an_isolated_rack(self) -> None:
        """The rack still reaches the controller and the clients, so nobody is fenced."""
        spec = self.spec(RACKS, backend="netns", settings=SETTINGS)
        with self.racks(spec, [expect.OVERTAKEN, expect.REPLICAS_REFUSED], shared=False) as kafka:
            with self.writing(kafka) as producers, self.rack_a_isolated(kafka):
                self.wait_acknowledged(producers)
                assert {p.leader for p in kafka.kafka.view().partitions} <= {3, 4}
                operate(kafka, "kafka-leader-election.sh", "--election-type", "preferred", "--all-topic-partitions")
                self.wait_acknowledged(producers)
                assert {p.leader for p in kafka.kafka.view().partitions} <= {3, 4}
                assert operate(kafka, *OK_TO_STOP, "--wait", "30").code == 0
            assert (counted(kafka, HANDOVERS), counted(kafka, FENCINGS)) == (len(MODES), 0)

    @needs_networks
    def test_without_the_handover_the_tools_lead_to_the_cure(self) -> None:
        """The leaders stay and reject writes, until the operator stops their rack."""
        off = {**PATIENT, "leader.isolation.handover.enable": False}
        spec = self.spec(RACKS, backend="netns", settings=off)
        with (
            self.racks(spec, [expect.OVERTAKEN, expect.REPLICAS_REFUSED], shared=False) as kafka,
            self.writing(kafka) as producers,
            self.rack_a_isolated(kafka),
        ):
            for topic in MODES:
                wait_for(f"{topic} to be in rack a only", partial(is_in_rack_a, kafka, topic), SECONDS)
                assert is_led(kafka, topic, 1) is True
            status = operate(kafka, "kafka-racks.sh", "status", "--controller-racks", "101=q").out
            assert "accepted with acks=1 since the cut then waits for them" in status, status
            printed.run(kafka.node("b1"), status, "ok-to-stop --rack a")
            with nodes_down(kafka.kafka, "rack:a", how="stop", events=self.run):
                self.wait_acknowledged(producers)

    @contextmanager
    def rack_a_isolated(self, kafka: KafkaRacks) -> Iterator[None]:
        """Cuts rack a from racks b and c."""
        with cut(kafka.kafka, "a", "b", events=self.run), cut(kafka.kafka, "a", "c", events=self.run):
            yield

    @contextmanager
    def writing(self, kafka: KafkaRacks) -> Iterator[list[LoadService]]:
        """Writes to one topic for each acks mode, led by broker 1. After the block, checks every record."""
        for topic in MODES:
            self.topics(kafka).create(topic, [[1, 2, 3, 4]], **TWO_RACKS)
        quick = {"request.timeout.ms": "5000"}
        producers = [
            self.producer(kafka, topic, topic, acks=mode, rate=50, delivery_timeout_ms=240000, properties=quick)
            for topic, mode in MODES.items()
        ]
        self.wait_acknowledged(producers)
        yield producers
        for topic in MODES:
            kafka.wait_in_sync(topic, seconds=SECONDS)
        for topic, producer in zip(MODES, producers, strict=True):
            sent = producer.end()
            expect.all_acknowledged(sent, len(sent))
            read = self.read(kafka, topic)
            expect.once_each([sent], read)
            expect.in_order(read)

    def wait_acknowledged(self, producers: list[LoadService]) -> None:
        """Waits until each producer has had records acknowledged that it sent after this call."""
        now = self.run.event("note", "waiting for acknowledgements", "point", {})
        for producer in producers:
            acks.wait_acknowledged(producer, now, RECORDS)


def operate(kafka: KafkaRacks, script: str, *args: str) -> Output:
    """Runs kafka-racks.sh inside rack b, and Kafka's own tools on the controller's host, which reaches every rack."""
    (node,) = kafka.kafka.select("b1" if script == "kafka-racks.sh" else "controller")
    return node.tool(script, *args, "--bootstrap-server", kafka.bootstrap, seconds=SECONDS)


def counted(kafka: KafkaRacks, metric: str) -> float:
    """The value of a metric of the controller."""
    (controller,) = kafka.kafka.select("controller")
    return total(scrape(controller.node), metric)


def is_in_rack_a(kafka: KafkaRacks, topic: str) -> bool:
    """Checks whether only brokers of rack a are in sync."""
    return kafka.in_sync(topic)[0] <= {1, 2}
