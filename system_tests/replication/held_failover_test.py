"""Leaders and followers keep Kafka's timing where an earlier action would lose records."""

from concurrent.futures import ThreadPoolExecutor

from harness.admin.reassignment import lead, submit
from harness.common.wait import pause, wait_for
from harness.faults.network import cut, slowed
from harness.faults.process import nodes_down
from system_tests.lib import acks, expect, values
from system_tests.lib.base import RackTest
from system_tests.lib.controllers import ask, wait_warning
from system_tests.lib.electable_set import is_led
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.transactions import TRANSACTION_LOG, begun

RACKS = "q:0,a:1,b:1,c:1"
# Much longer than the tests wait.
SETTINGS = {"broker.session.timeout.ms": 900000, "replica.lag.time.max.ms": 900000}
FAULT_SECONDS = 5
HELD = "failover-held-back"


class HeldFailover(RackTest):
    """Broker 1 in rack a leads at first, and the controller is in rack q."""

    @needs_networks
    def test_a_cut_and_an_election_lose_no_record_with_acks_1(self) -> None:
        """The leader stays during the cut. The election waits for the records that a slow follower lacks."""
        with self.racks(
            self.spec(RACKS, backend="netns", settings=SETTINGS), [expect.OVERTAKEN], shared=False
        ) as kafka:
            self.topics(kafka).create("orders", [[1, 2, 3]], **TWO_RACKS)
            producer = self.producer(kafka, "weak", "orders", acks="1", rate=200, delivery_timeout_ms=240000)
            acks.wait_acknowledged(producer, 0, 50)
            wait_warning(kafka, "status", HELD, "broker 1, because it could lose recent writes to orders", 0)
            with cut(kafka.kafka, "a", events=self.run):
                pause(FAULT_SECONDS)
            assert is_led(kafka, "orders", 1) is True
            kafka.wait_in_sync("orders", seconds=SECONDS)
            with slowed(kafka.kafka, "b1", "150ms", events=self.run):
                submit(kafka.kafka, "orders", {0: [2, 1, 3]})
                lead(kafka.kafka, "orders", [0])
            acknowledged = {row["seq"] for row in producer.end().rows if row["result"] == "OK"}
            kafka.wait_in_sync("orders", seconds=SECONDS)
            lost = acknowledged - {row["seq"] for row in self.read(kafka, "orders")}
            assert not lost, f"{len(lost)} of {len(acknowledged)} acknowledged records are lost"

    @needs_networks
    def test_a_producer_that_starts_during_a_cut_writes_to_the_next_leader(self) -> None:
        """The controller cannot learn of it, so the leader moves, and acknowledges nothing meanwhile."""
        with self.racks(
            self.spec(RACKS, backend="netns", settings=SETTINGS), [expect.OVERTAKEN], shared=False
        ) as kafka:
            self.topics(kafka).create("orders", [[1, 2, 3]], **TWO_RACKS)
            written = values.write(kafka, "orders", "before", 5)
            pause(FAULT_SECONDS)  # The witnesses' heartbeats must have been steady.
            with ThreadPoolExecutor(1) as pool:
                with cut(kafka.kafka, "a", events=self.run):
                    late = pool.submit(values.write, kafka, "orders", "during", 1, acks="1")
                    pause(FAULT_SECONDS)
                written += late.result()
            wait_for("broker 1 to be replaced", lambda: is_led(kafka, "orders", 2), SECONDS)
            kafka.wait_in_sync("orders", seconds=SECONDS)
            assert set(values.read(kafka, "orders")) == set(written)

    def test_a_transaction_coordinator_holds_nothing_back(self) -> None:
        """It does not wait for its Complete records, but they may be lost. Only the client's topic is named."""
        settings = SETTINGS | {"transaction.state.log.num.partitions": 1}
        with self.racks(self.spec(RACKS, settings=settings), shared=False) as kafka:
            self.topics(kafka).create(TRANSACTION_LOG, [[1, 2, 3]], cleanup_policy="compact", **TWO_RACKS)
            self.topics(kafka).create("orders", [[1, 2, 3]], **TWO_RACKS)
            for _ in range(2):  # The second producer waits for the Complete record of the first.
                begun(kafka, "job", "orders").commit_transaction(SECONDS)
            values.write(kafka, "orders", "early", 1, acks="1")
            wait_warning(kafka, "status", HELD, "orders", 0)
            texts = [each["text"] for each in ask(kafka, "status")[1]["warnings"] if each["kind"] == HELD]
            assert len(texts) == 1 and TRANSACTION_LOG not in texts[0], texts

    def test_a_follower_stays_in_sync_if_only_the_controller_allows_unclean_elections(self) -> None:
        """Neither its leader nor the controller removes it early."""
        nodes = {"ctrl-1": {"settings": {"unclean.leader.election.enable": True}}}
        with self.racks(self.spec(RACKS, settings=SETTINGS, nodes=nodes), shared=False) as kafka:
            self.topics(kafka).create("orders", [[1, 2, 3]], **TWO_RACKS)
            producer = self.producer(kafka, "all", "orders", rate=50, delivery_timeout_ms=240000)
            acks.wait_acknowledged(producer, 0, 50)
            with nodes_down(kafka.kafka, "c1", how="pause", events=self.run):
                pause(FAULT_SECONDS)
                assert kafka.in_sync("orders")[0] == {1, 2, 3}
            producer.end()
