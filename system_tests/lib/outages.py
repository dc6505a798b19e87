"""Steps of recovery tests: crashes that the controller has noticed, degrades, and waits for leaders."""

import re
import time
from collections.abc import Collection
from datetime import datetime

from harness.admin.topics import Topics
from harness.cluster.cluster_view import Partition
from harness.common.wait import Pending, pause, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.recording.log_errors import Allowed
from system_tests.lib import expect

SECONDS = 120.0
DEGRADE = "min.insync.racks.degrade"
TWO_RACKS = {"min_insync_replicas": 2, "min_insync_racks": 2}
TWO_SITES = {"min_insync_replicas": 1, "min_insync_racks": 2}
EVERY_ORDER = [[1, 2, 3], [1, 3, 2], [2, 1, 3], [2, 3, 1], [3, 1, 2], [3, 2, 1]]  # an assignment of three brokers
_OBSERVED_S = 5.0  # many heartbeat intervals: time for an election that must not happen
_ELECTED = "a replica that may lack acknowledged records was elected"

EARLY_ASSIGNMENT = Allowed(
    r"AssignmentsManager id=\d+\] handleResponse: .* STALE_BROKER_EPOCH\. Retrying\."
    r"|ControllerApis nodeId=\d+\] Unexpected error handling request RequestHeader\(apiKey=ASSIGN_REPLICAS_TO_DIRS",
    "a broker on a new disk may assign its replicas to directories under its previous registration; it retries",
)
CONTROLLER_STARTS = Allowed(
    r"ControllerApis nodeId=\d+\] Unexpected error handling request RequestHeader\(apiKey="
    r"(BROKER_HEARTBEAT|BROKER_REGISTRATION|ALTER_PARTITION|ALLOCATE_PRODUCER_IDS)",
    "a controller that has started and is not active yet rejects the requests of brokers, which retry",
)
# Error lines that stock Kafka also writes in these outages.
NEW_DISK = (expect.NEW_REPLICA, EARLY_ASSIGNMENT)
ALLOWED = (expect.OVERTAKEN, expect.REPLICAS_REFUSED, CONTROLLER_STARTS, *NEW_DISK)


def crash(kafka: KafkaRacks, *brokers: str) -> None:
    """Kills brokers at the same moment. If another broker runs, waits until the controller has fenced them."""
    kafka.kafka.kill(list(brokers))
    killed = {kafka.node(name).node.id for name in brokers}

    def fenced() -> bool | Pending:
        listed = killed & kafka.kafka.view().racks.keys()
        return Pending(f"{sorted(listed)} are not") if listed else True

    if kafka.running():
        wait_for(f"{', '.join(brokers)} to be fenced", fenced, SECONDS, every=0.3)


def leaderless(kafka: KafkaRacks, topics: Collection[str] = ()) -> list[str]:
    """Returns the partitions without a leader, of some topics or of all."""
    found = kafka.kafka.view().leaderless
    return sorted(f"{p.topic}-{p.partition}" for p in found if not topics or p.topic in topics)


def wait_leaders(kafka: KafkaRacks, *topics: str) -> None:
    """Waits until all partitions of the topics, or of the cluster, have a leader. Raises WaitTimeout."""

    def elected() -> bool | Pending:
        waiting = leaderless(kafka, topics)
        return Pending(f"no leader: {waiting}") if waiting else True

    wait_for("leaders to be elected without an operator", elected, SECONDS / 2, every=0.3)


def expect_no_leader(kafka: KafkaRacks, *names: str) -> None:
    """Checks for some seconds that these topics, or partitions such as orders-0, get no leader.

    A killed broker leads until its session ends, so the seconds start after that. No running broker may lead meanwhile.
    """

    def fenced() -> bool | Pending:
        led, running = _led(kafka, names), {broker.node.id for broker in kafka.running()}
        assert running.isdisjoint(p.leader for p in led), f"{_ELECTED}: {led}"
        return Pending(f"still led: {led}") if led else True

    wait_for("killed leaders to be fenced", fenced, SECONDS, every=0.3, at_once=AssertionError)
    end = time.monotonic() + _OBSERVED_S
    while time.monotonic() < end:
        pause(0.5)
        led = _led(kafka, names)
        assert not led, f"{_ELECTED}: {led}"


def _led(kafka: KafkaRacks, names: Collection[str]) -> list[Partition]:
    named = [p for p in kafka.kafka.view().partitions if p.topic in names or f"{p.topic}-{p.partition}" in names]
    assert named, f"the cluster has none of {names}"
    return [p for p in named if p.leader >= 0]


def degrade(topics: Topics, topic: str, duration: str) -> None:
    """Lowers min.insync.racks of a topic to 1 for a duration such as 20s or 1h."""
    topics.set(topic, DEGRADE, f"to=1,for={duration},reason=a rack is down")


def degrade_end(topics: Topics, topic: str) -> float:
    """Returns the end of the topic's degrade in seconds since the epoch. Raises WaitTimeout."""
    found = wait_for(
        f"the degrade of {topic}", lambda: re.search(r"until=([^,]+)", topics.own(topic, DEGRADE) or ""), 20
    )
    assert found is not None
    return datetime.fromisoformat(found[1]).timestamp()
