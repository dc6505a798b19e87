"""A power cut of all racks, after which each rack's disks are checked without the help of the others."""

from collections import Counter
from contextlib import ExitStack

from harness.cluster.node import KafkaNode
from harness.common.wait import pause
from harness.faults.file_system import at_speed
from harness.faults.new_disk import replace_disk
from harness.faults.power import lose_unflushed, power_cut
from harness.recording.segments import stored
from harness.soak.disk_copies import Kept, Record
from harness.soak.place import FaultPlace
from harness.soak.schedule import ScheduledFault
from harness.spec.disks import Speed

# An acknowledgement that does not wait for such a disk is far ahead of it. Its flushes do not count as hung.
_SLOW = Speed(write_latency=60, flush_latency=30)


def blackout(place: FaultPlace, fault: ScheduledFault) -> None:
    """Adds the records that N racks have on disk to `place.kept`. Raises RackspanError.

    Only the first N - 1 racks of the order have fast disks before the cut, and it is they that may lose them after it.
    """
    cluster = place.cluster
    racks = [[n for n in cluster.select("brokers") if n.node.rack == rack] for rack in fault.order.split(",")]
    fast = [node for rack in racks[: place.min_racks - 1] for node in rack]
    slow = [node.name for rack in racks[place.min_racks - 1 :] for node in rack]
    with ExitStack() as cut:
        with at_speed(cluster, slow, _SLOW):
            pause(fault.seconds)
            cut.enter_context(power_cut(cluster, "all", events=place.run, name=fault.kind))
        cut_ns = place.run.event("fault", "racks start one at a time", "point", {"order": fault.order})
        copies = Counter(record for rack in racks for record in _recovered_alone(place, rack))
        place.kept.append(
            Kept(cut_ns, frozenset(record for record, found in copies.items() if found >= place.min_racks))
        )
        if fault.loses:
            for node in fast:
                replace_disk(node)
            place.run.event("fault", "data lost", "point", {"nodes": [n.name for n in fast], "loses": "disk"})


def _recovered_alone(place: FaultPlace, rack: list[KafkaNode]) -> set[Record]:
    """Starts a rack so that it replays its journals, reads its logs, and cuts its power again."""
    names, partitions = [node.name for node in rack], range(len(place.cluster.plan.brokers))
    place.cluster.start([*names, "controllers"])
    found = {(r.producer, r.seq) for node in rack for p in partitions for r in stored(node, place.topic, p)}
    place.cluster.kill(names)
    for node in rack:
        lose_unflushed(node)
    return found
