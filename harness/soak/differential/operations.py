"""The operations of a draw, and the links that it runs on."""

from collections.abc import Callable
from contextlib import closing

from confluent_kafka import KafkaException, Producer
from kafka import KafkaAdminClient
from kafka.admin import ACL, ACLOperation, ACLPermissionType, ResourcePattern, ResourceType
from kafka.protocol.admin.client_quotas import AlterClientQuotasRequest

from harness.admin.reassignment import lead, places, submit
from harness.admin.topics import Topics
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import RackspanError
from harness.common.wait import pause, wait_for
from harness.faults.network import bandwidth_limited, cut
from harness.faults.process import nodes_down
from harness.faults.rolling import rolling_restart
from harness.run_folder.run_folder import RunFolder
from harness.soak.differential import draws
from harness.soak.differential.brokers import log_bytes
from harness.soak.differential.draws import Draw
from harness.soak.differential.rdkafka import DRAIN_SECONDS, Writer
from harness.soak.differential.workload import BACKLOG_BYTES, MAIN, TENANT, USER, rdkafka_settings, replicas_of

# A broker that returns after the others counts as paused, and so does one whose TCP connections are still backing off.
PAUSE_COUNTS = {draws.PAUSES: 3, draws.THROTTLE: 1, draws.LEADER_PAUSE: 1, draws.SHARED_PAUSE: 2, draws.LINKS: 2}
PAUSE_COUNTS |= {draws.LONG_PAUSE: 2, draws.SHORT_CUT: 4}
ELECTION_COUNTS = {draws.MOVES: 4, draws.RESTART: 3, draws.OUTAGE: 1}
_DISTURBED, _LEADER = "c1", "a1"
_PAUSE_SECONDS = 0.7
# Both are beyond the timeout of early fencing, and together they are far below Kafka's session.
_SHARED_SECONDS, _LATE_SECONDS = 2.5, 1.5
_SETTLE_SECONDS = 3
HOLD_SECONDS = 5
# Saturating loads fill these links, because the two clusters would otherwise compete for the CPU.
_BANDWIDTH, _NARROW = "80mbit", "8mbit"
_THROTTLE_BYTES = 20_000
_QUOTA_BYTES = 300_000
_QUOTA_BURST_SECONDS = 11  # quota.window.num
_TRANSACTION_LOG = "__transaction_state"
_ROLES = ("leader", "follower")


def prepare(cluster: KafkaCluster) -> None:
    """Admits the user of TLS, and sets the replication throttle for the topics that will list throttled replicas."""
    kinds = (ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)
    allowed = (f"User:{USER}", "*", ACLOperation.ALL, ACLPermissionType.ALLOW)
    with _admin(cluster) as admin:
        if failed := admin.create_acls([ACL(*allowed, ResourcePattern(kind, "*")) for kind in kinds])["failed"]:
            raise RackspanError("cannot create ACLs", observed=str(failed[0]), do="read the log of the controller")
    for broker in cluster.plan.brokers:
        for role in _ROLES:
            Topics(cluster.bootstrap).set_broker(broker.id, f"{role}.replication.throttled.rate", _THROTTLE_BYTES)


def place_coordinators(cluster: KafkaCluster) -> None:
    """Kafka places the transaction log at random, which would put a coordinator's load on another broker of each side.

    Raises RackspanError.
    """
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "first", "log_level": 0})
    try:
        producer.init_transactions(DRAIN_SECONDS)
    except KafkaException as e:
        raise RackspanError("cannot create the transaction log", observed=str(e), do="read the brokers' logs") from e
    cluster.wait_in_sync()
    wanted = {p.partition: replicas_of(p.partition) for p in cluster.view().partitions if p.topic == _TRANSACTION_LOG}
    _assign(cluster, _TRANSACTION_LOG, wanted)
    lead(cluster, _TRANSACTION_LOG, list(wanted))


def shape_links(cluster: KafkaCluster, draw: Draw) -> None:
    near, far = draw.round_trips_ms
    for one, other, ms in (("a", "b", near), ("a", "c", far), ("b", "c", far)):
        cluster.links.set_delay(one, other, f"{ms}ms")
    for broker in cluster.plan.brokers:
        cluster.links.limit_bandwidth(broker.name, _BANDWIDTH)


def heal(cluster: KafkaCluster, draw: Draw) -> None:
    """Ends delays, bandwidth limits and throttles, so that clients and replicas catch up quickly."""
    for role in _ROLES if {draws.REASSIGNMENT, draws.THROTTLE} & set(draw.operations) else ():
        Topics(cluster.bootstrap).unset(draw.topic(), f"{role}.replication.throttled.replicas")
    cluster.links.heal()


def _restart(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    rolling_restart(cluster, events=run)


def _move_leaders(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    wanted = {partition: replicas_of(partition) for partition in range(min(draw.partitions, 12))}
    for _ in range(ELECTION_COUNTS[draws.MOVES]):
        wanted = {partition: [second, first, third] for partition, (first, second, third) in wanted.items()}
        _assign(cluster, draw.topic(), wanted)
        lead(cluster, draw.topic(), list(wanted))
        pause(2)


def _reassign(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    """Partition 0 gets a new copy on broker 3. Under load, it completes only when the throttle ends with the draw.

    The throttled replicas are those that kafka-reassign-partitions.sh lists. A throttle on the in-sync follower too
    would stop all writes to the partition in stock Kafka, and an idle broker is no baseline.
    """
    *kept, added = replicas_of(0)
    _assign(cluster, draw.topic(), {0: kept})
    _throttle(cluster, draw, leader=",".join(f"0:{broker}" for broker in kept), follower=f"0:{added}")
    submit(cluster, draw.topic(), {0: replicas_of(0)})
    pause(HOLD_SECONDS)


def _forget_throttle(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    _throttle(cluster, draw, leader="*", follower="*")
    pause(2)
    _pause_node(cluster)
    pause(HOLD_SECONDS)


def _pause_repeatedly(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    for _ in range(PAUSE_COUNTS[draws.PAUSES]):
        _pause_node(cluster)
        pause(_SETTLE_SECONDS)


def _pause_leader(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    _pause_node(cluster, _LEADER)
    pause(_SETTLE_SECONDS)


def _pause_leader_for_long(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    _pause_node(cluster, _LEADER, _SHARED_SECONDS)
    pause(_SETTLE_SECONDS)


def _cut_leader_off(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    """Its clients still reach it."""
    with cut(cluster, "a", events=run):
        pause(_SHARED_SECONDS)
    pause(HOLD_SECONDS)


def _pause_controller(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    _pause_node(cluster, "controllers", _SHARED_SECONDS)
    pause(_SETTLE_SECONDS)


def _crash_controller(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    with nodes_down(cluster, "controllers", events=run):
        pause(_LATE_SECONDS)
    pause(_SETTLE_SECONDS)


def _resume_in_turn(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    cluster.pause("all")
    pause(_SHARED_SECONDS)
    cluster.resume([node.name for node in cluster.select("all") if node.name != _LEADER])
    pause(_LATE_SECONDS)
    cluster.resume(_LEADER)
    pause(_SETTLE_SECONDS)


def _return_links_in_turn(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    with cut(cluster, "a", "b", events=run), cut(cluster, "a", "c", events=run):
        with cut(cluster, "b", "c", events=run):
            pause(_SHARED_SECONDS)
        pause(_LATE_SECONDS)
    pause(_SETTLE_SECONDS)


def _pause_during_outage(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    with nodes_down(cluster, _DISTURBED, how="stop", events=run):
        _pause_node(cluster, _LEADER, _SHARED_SECONDS)
        pause(_SETTLE_SECONDS)


def _narrow_link(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    with bandwidth_limited(cluster, _DISTURBED, _NARROW, events=run):
        pause(HOLD_SECONDS)
    cluster.links.limit_bandwidth(_DISTURBED, _BANDWIDTH)


def _limit_clients(cluster: KafkaCluster, draw: Draw, run: RunFolder) -> None:
    """The main producer gets a quota, and so does a new one that arrives with a backlog."""
    topic, size = draw.topic(TENANT), 10_000
    _set_quota(cluster, [MAIN, topic], _QUOTA_BYTES)
    pause(1)
    settings = rdkafka_settings(cluster, draw, tuned=draw.is_tuned)
    with Writer(topic, topic, settings, rate=100_000, size=size, window=BACKLOG_BYTES // size):
        wait_for(f"the first record in {topic}", lambda: log_bytes(cluster.node("a1"), topic, 0), 60)
        pause(HOLD_SECONDS)
        appended = max(log_bytes(node, topic, 0) for node in cluster.select("brokers"))
    allowed = _QUOTA_BYTES * (_QUOTA_BURST_SECONDS + HOLD_SECONDS)
    run.event("note", "quota", "point", {"appended": appended, "excess": max(0, appended - allowed)})
    _set_quota(cluster, [MAIN], None)


def _assign(cluster: KafkaCluster, topic: str, wanted: dict[int, list[int]]) -> None:
    submit(cluster, topic, wanted)
    wait_for(f"the new replicas of {topic}", lambda: wanted.items() <= places(cluster, topic).items(), 60)


def _throttle(cluster: KafkaCluster, draw: Draw, **by_role: str) -> None:
    for role, replicas in by_role.items():
        Topics(cluster.bootstrap).set(draw.topic(), f"{role}.replication.throttled.replicas", replicas)


def _pause_node(cluster: KafkaCluster, target: str = _DISTURBED, seconds: float = _PAUSE_SECONDS) -> None:
    cluster.pause(target)
    pause(seconds)
    cluster.resume(target)


def _admin(cluster: KafkaCluster) -> closing[KafkaAdminClient]:
    return closing(KafkaAdminClient(bootstrap_servers=cluster.alive_brokers(), client_id="rackspan"))


def _set_quota(cluster: KafkaCluster, clients: list[str], rate: float | None) -> None:
    """Neither Python library has a method for this request."""
    change = ("producer_byte_rate", float(rate or 0), rate is None)
    request = AlterClientQuotasRequest(entries=[([("client-id", client)], [change]) for client in clients])
    with _admin(cluster) as admin:

        async def send() -> list[str]:
            return [str(entry) for entry in (await admin._manager.send(request)).entries if entry.error_code]

        if errors := admin._manager.run(send):
            raise RackspanError("cannot change a quota", observed=errors[0], do="read the log of the controller")


ACTIONS: dict[str, Callable[[KafkaCluster, Draw, RunFolder], None]] = {
    draws.RESTART: _restart,
    draws.MOVES: _move_leaders,
    draws.REASSIGNMENT: _reassign,
    draws.THROTTLE: _forget_throttle,
    draws.QUOTA: _limit_clients,
    draws.PAUSES: _pause_repeatedly,
    draws.NARROW: _narrow_link,
    draws.OUTAGE: _pause_during_outage,
    draws.LINKS: _return_links_in_turn,
    draws.SHARED_PAUSE: _resume_in_turn,
    draws.LEADER_PAUSE: _pause_leader,
    draws.CONTROLLER_PAUSE: _pause_controller,
    draws.CONTROLLER_CRASH: _crash_controller,
    draws.LONG_PAUSE: _pause_leader_for_long,
    draws.SHORT_CUT: _cut_leader_off,
}
