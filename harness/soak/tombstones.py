"""Faults in which a rack misses tombstones and transaction markers for longer than Kafka keeps them."""

from harness.admin.cluster_defaults import default_of
from harness.admin.topics import MIN_RACKS, Topics
from harness.faults.process import nodes_down
from harness.faults.snapshot import roll_back, take_snapshot
from harness.soak.missed_deletions import MissedDeletions
from harness.soak.place import FaultPlace
from harness.soak.schedule import ScheduledFault

CLEANER_SETTINGS = {"log.cleaner.backoff.ms": "2000"}


def outlast_tombstones(place: FaultPlace, fault: ScheduledFault) -> None:
    """The rack is stopped, or stays in sync and is rolled back afterwards. It leads in the end.

    Uses a topic of its own, because the checker knows no tombstones. Raises RackspanError on a wrong result.
    """
    cluster = place.cluster
    absent = [n for n in cluster.select("brokers") if n.node.rack == fault.target]
    others = [n for n in cluster.select("brokers") if n.node.rack != fault.target]
    names = [n.name for n in absent]
    cluster.backend.enter()
    racks_left = len({n.node.rack for n in others})
    can_commit = len(others) > 1 and racks_left >= int(default_of(cluster.alive_brokers(), MIN_RACKS) or 1)
    replicas = [n.node.id for n in (*absent, *others)]
    missed = MissedDeletions(cluster, f"{place.topic}-tombstones", replicas, transactions=can_commit)
    missed.begin(min_insync_replicas=1, min_insync_racks=min(2, racks_left))
    if fault.what == "roll_back_tombstones":
        take_snapshot(cluster, names, events=place.run)
        missed.end()
        place.wait_in_sync()
        missed.compact([*absent, *others])
        with nodes_down(cluster, names, how="kill", events=place.run, name=fault.kind):
            for node in absent:
                roll_back(node)
    else:
        with nodes_down(cluster, names, how="stop", events=place.run, name=fault.kind):
            missed.end()
            missed.compact(others)
    place.wait_in_sync()
    missed.verify()
    Topics(cluster.bootstrap).delete(missed.topic)
