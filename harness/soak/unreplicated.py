"""A pause of a leader that has acknowledged unreplicated records. Kafka keeps them while the leader's session lasts."""

import shlex
from contextlib import closing

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Message, Producer, TopicPartition

from harness.admin.topics import Topics
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import RackspanError
from harness.common.wait import pause, wait_for
from harness.faults.base import fault as recorded
from harness.faults.process import heal
from harness.soak.place import FaultPlace
from harness.soak.schedule import ScheduledFault

_AHEAD_SECONDS = 0.2
_PAUSE_SECONDS = 1.5  # between the timeout of early fencing and the session of the soak's clusters
_SECONDS = 60


def pause_with_acks_1(place: FaultPlace, fault: ScheduledFault) -> None:
    """Writes with acks=1 to two topics of its own, which require two racks and one.

    Raises RackspanError if an acknowledged record is lost, and the session of its leader has not expired.
    """
    cluster = place.cluster
    paused = [n for n in cluster.plan.brokers if n.rack == fault.target]
    others = [n for n in cluster.plan.brokers if n.rack != fault.target]
    leader, followers = [n.name for n in paused], [n.name for n in others]
    cluster.backend.enter()
    topics = Topics(cluster.bootstrap, seconds=_SECONDS)
    names = {f"{place.topic}-acks-1-racks-{racks}": racks for racks in (1, 2)}
    for name, racks in names.items():
        topics.create(name, [[n.id for n in (*paused, *others)]], min_insync_racks=racks)
        topics.wait_served(name, 1, _SECONDS)
    place.wait_in_sync()
    expired = _expired_sessions(cluster, paused[0].id)
    writer = _Writer(cluster.bootstrap, list(names))
    wait_for("writes with acks=1", lambda: writer.write(fault.seconds), _SECONDS)
    is_in_place = all(p.leader == paused[0].id for p in cluster.view().partitions if p.topic in names)
    nodes = leader + followers
    with recorded(
        fault.kind, lambda: cluster.pause(followers), lambda: heal(cluster, nodes), place.run, {"nodes": nodes}
    ):
        writer.write(_AHEAD_SECONDS)
        cluster.pause(leader)
        cluster.resume(followers)
        pause(_PAUSE_SECONDS)
        cluster.resume(leader)
    place.wait_in_sync()
    lost = {name: len(values - _read(cluster.bootstrap, name)) for name, values in writer.acknowledged.items()}
    is_promised = is_in_place and _expired_sessions(cluster, paused[0].id) == expired
    place.run.event("note", "acks=1", "point", {"lost": lost, "promised": is_promised})
    if is_promised and any(lost.values()):
        raise RackspanError(
            "records that were acknowledged with acks=1 are lost, although the session of their leader has lasted",
            observed=f"lost by topic: {lost}",
            do=f"read the events of run {place.run.path.name}, and the log of the controller",
        )
    for name in names:
        topics.delete(name)


class _Writer:
    """Writes numbers with acks=1."""

    def __init__(self, bootstrap: str, topics: list[str]) -> None:
        self._producer = Producer({"bootstrap.servers": bootstrap, "acks": 1, "linger.ms": 0, "log_level": 0})
        self._number = 0
        self.acknowledged: dict[str, set[bytes | None]] = {topic: set() for topic in topics}

    def write(self, seconds: float) -> bool:
        """Writes every 10 ms, and returns True once each topic has acknowledged a record."""
        for _ in range(round(seconds * 100)):
            self._number += 1
            for topic in self.acknowledged:
                self._producer.produce(topic, str(self._number), on_delivery=self._delivered)
            pause(0.01)
            self._producer.poll(0)
        return all(self.acknowledged.values())

    def _delivered(self, error: KafkaError | None, message: Message) -> None:
        if error is None:
            self.acknowledged[str(message.topic())].add(message.value())


def _expired_sessions(cluster: KafkaCluster, broker: int) -> int:
    line = shlex.quote(f"Fencing broker {broker} .*because its session has timed out")
    logs = [(node, shlex.quote(f"{node.logs_dir}/controller.log")) for node in cluster.select("controllers")]
    return sum(int(node.host.shell(f"cat {log}* | grep -c {line}").out) for node, log in logs)


def _read(bootstrap: str, topic: str) -> set[bytes | None]:
    """All values up to a last one that is written with acks=all."""
    producer = Producer({"bootstrap.servers": bootstrap, "log_level": 0})
    producer.produce(topic, b"end")
    producer.flush(_SECONDS)
    found: set[bytes | None] = set()
    with closing(Consumer({"bootstrap.servers": bootstrap, "group.id": "unused", "log_level": 0})) as consumer:
        consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])

        def is_at_end() -> bool:
            found.update(message.value() for message in consumer.consume(1000, 0.2) if message.error() is None)
            return b"end" in found

        wait_for(f"the end of {topic}", is_at_end, _SECONDS, every=0.01)
    return found
