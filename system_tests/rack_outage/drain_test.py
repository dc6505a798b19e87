"""kafka-racks.sh drain moves leadership off a rack and back, under load and with automatic leader balancing."""

from functools import partial
from pathlib import Path
from typing import Any

from harness.admin.reassignment import places, submit, wait_reassigned
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.spec.profiles import TIMEOUTS_ONLY
from system_tests.lib import acks, expect
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.electable_set import electable_set
from system_tests.lib.kafka_racks import ask
from system_tests.lib.outages import SECONDS, TWO_RACKS

# Each fetch of broker 4 takes 300 ms, so it is outside the electable set and can lead only after a hand-over.
SLOW = {"c1": {"settings": {"replica.fetch.min.bytes": 1_000_000, "replica.fetch.wait.max.ms": 300}}}
BALANCING = {"auto.leader.rebalance.enable": True, "leader.imbalance.check.interval.seconds": 1}
ORDERS = {0: [1, 3, 4], 1: [1, 3, 4]}


class Drain(RackTest):
    """Brokers 1 and 2 are in rack a, broker 3 is in rack b and broker 4 is in rack c."""

    def test_leadership_leaves_a_rack_and_returns(self) -> None:
        """No record is lost, the partitions that cannot move are named, and a running reassignment keeps its target."""
        spec = self.spec("a:2,b:1,c:1", settings={**PATIENT, **TIMEOUTS_ONLY, **BALANCING}, nodes=SLOW)
        with self.racks(spec, [expect.OVERTAKEN, expect.NEW_REPLICA], shared=False) as kafka:
            drain = partial(ask, kafka, "drain", "--state-file", str(Path(kafka.kafka.folder) / "drain.json"))
            topics = self.topics(kafka)
            topics.create("orders", list(ORDERS.values()), **TWO_RACKS)
            topics.create("single", [[1]], min_insync_replicas=1)
            topics.create("moving", [[1, 3]], min_insync_replicas=1)
            kafka.kafka.stop("a2")
            submit(kafka.kafka, "moving", {0: [1, 2]})  # cannot finish while broker 2 is down
            producer = self.producer(
                kafka, "writer", "orders", acks=acks.QUORUM, rate=100, delivery_timeout_ms=240000, close_seconds=60
            )
            wait_for("the electable set 1, 3", lambda: electable_set(kafka, "orders").members == {1, 3}, SECONDS)

            code, planned = drain("--rack", "a", "--dry-run")
            assert (code, sorted(move["to"] for move in planned["moved"])) == (1, [3, 4]), planned
            assert places(kafka.kafka, "orders") == ORDERS

            code, done = drain("--rack", "a")
            assert (code, blocked(done)) == (1, {"single": "NO_OTHER_REPLICA", "moving": "REASSIGNING"}), done
            assert len(done["moved"]) == len(ORDERS), done
            # Three seconds of writes, during which the controller balances leaders several times.
            acks.wait_acknowledged(producer, self.run.event("note", "drained", "point", {}), 300)
            wait_for("leaders outside rack a", partial(is_led_by, kafka, {3, 4}), SECONDS)
            drained = places(kafka.kafka, "orders")
            assert all(replicas in ([3, 4, 1], [4, 3, 1]) for replicas in drained.values()), drained

            kafka.kafka.start("a2")
            wait_reassigned(kafka.kafka, "moving", {0: [1, 2]})
            code, undone = drain("--undo", "--wait", "30")
            assert (code, undone["drained"]) == (0, []), undone
            wait_reassigned(kafka.kafka, "orders", ORDERS)
            wait_for("broker 1 to lead again", partial(is_led_by, kafka, {1}), SECONDS)

            acks.wait_acknowledged(producer, self.run.event("note", "restored", "point", {}), 100)
            sent = producer.end()
            expect.all_acknowledged(sent, len(sent))
            expect.once_each([sent], self.read(kafka, "orders"))


def blocked(document: dict[str, Any]) -> dict[str, str]:
    """Returns the reason for each topic that could not move."""
    return {entry["topic"]: entry["reason"] for entry in document["blocked"]}


def is_led_by(kafka: KafkaRacks, brokers: set[int]) -> bool | Pending:
    """Checks that only these brokers lead partitions of the topic under load."""
    leaders = {p.leader for p in kafka.kafka.view().partitions if p.topic == "orders"}
    return leaders <= brokers or Pending(f"{leaders}")
