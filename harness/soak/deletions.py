"""A deletion that one rack misses, followed by a recovery in which that rack returns first."""

from contextlib import closing

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from harness.admin.topics import MIN_REPLICAS, Topics
from harness.common.errors import RackspanError
from harness.common.wait import pause, wait_for
from harness.faults.process import nodes_down
from harness.soak.leaders import wait_for_leaders
from harness.soak.place import FaultPlace
from harness.soak.schedule import ScheduledFault
from harness.spec.replica_assignment import assignment

_RECORDS, _DELETED = 20, 12  # of each partition
_SECONDS = 60


def delete_behind_rack(place: FaultPlace, fault: ScheduledFault) -> None:
    """Uses a topic of its own, because the checker expects all records of the others.

    Raises RackspanError if the recovery changes the start or the end of that topic.
    """
    cluster, topic = place.cluster, f"{place.topic}-deleted"
    partitions = range(len(cluster.plan.brokers))
    absent = [n.name for n in cluster.plan.brokers if n.rack == fault.target]
    others = [n.name for n in cluster.plan.brokers if n.rack != fault.target]
    cluster.backend.enter()
    topics = Topics(cluster.bootstrap, seconds=_SECONDS)
    topics.create(topic, assignment(cluster.plan.brokers), **{MIN_REPLICAS: place.min_replicas})
    topics.wait_served(topic, len(partitions), _SECONDS)
    _write(cluster.bootstrap, topic, partitions)
    place.wait_in_sync()
    with nodes_down(cluster, absent, how="stop", events=place.run, name=fault.kind):
        running = ",".join(n.node.endpoint for n in cluster.select(others))
        wait_for("the deletion", lambda: _delete(running, topic, partitions), _SECONDS, every=1)
        with nodes_down(cluster, others, how="kill", events=place.run, name="kill the other racks"):
            cluster.start(absent)
            pause(fault.seconds)
    wait_for_leaders(place)
    place.wait_in_sync()
    found = wait_for(f"the offsets of {topic}", lambda: _offsets(cluster.bootstrap, topic, partitions), _SECONDS)
    if set(found) != {(_DELETED, _RECORDS)}:
        raise RackspanError(
            f"a recovery has changed the records of {topic}",
            observed=f"its partitions have the offsets {found} instead of {(_DELETED, _RECORDS)}",
            do=f"read the events of run {place.run.path.name}, and the log of the controller",
        )
    topics.delete(topic)


def _write(bootstrap: str, topic: str, partitions: range) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "log_level": 0})
    for partition in partitions:
        for _ in range(_RECORDS):
            producer.produce(topic, b"record", partition=partition)
    producer.flush(_SECONDS)


def _delete(bootstrap: str, topic: str, partitions: range) -> bool:
    client = AdminClient({"bootstrap.servers": bootstrap, "log_level": 0})
    responses = client.delete_records([TopicPartition(topic, partition, _DELETED) for partition in partitions])
    return all(response.result(_SECONDS).low_watermark == _DELETED for response in responses.values())


def _offsets(bootstrap: str, topic: str, partitions: range) -> list[tuple[int, int]]:
    with closing(Consumer({"bootstrap.servers": bootstrap, "group.id": "unused", "log_level": 0})) as consumer:
        return [consumer.get_watermark_offsets(TopicPartition(topic, each), _SECONDS) for each in partitions]
