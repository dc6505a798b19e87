"""Faults in which one broker or rack loses flushed records, and nothing but its logs can show that."""

from contextlib import ExitStack

from harness.admin.reassignment import lead
from harness.common.wait import pause, wait_for
from harness.faults.process import nodes_down
from harness.faults.settings import changed
from harness.faults.snapshot import roll_back, take_snapshot
from harness.recording.segment_files import log_folder, segment_names
from harness.soak.place import FaultPlace
from harness.soak.schedule import ScheduledFault

_SEGMENTS = 5


def damage_segment(place: FaultPlace, fault: ScheduledFault) -> None:
    """Deletes or halves one segment of a stopped broker, in the partition that it leads again afterwards.

    Raises RackspanError.
    """
    cluster = place.cluster
    node = cluster.node(fault.target)
    mine = [p for p in cluster.view().partitions if p.topic == place.topic and p.replicas[0] == node.node.id]
    log = f"{place.topic}-{mine[0].partition}"
    cluster.backend.enter()
    with changed(cluster, place.topic, "segment.ms", 500, events=place.run):
        wait_for(f"{_SEGMENTS} segments of {log}", lambda: len(segment_names(node, log)) >= _SEGMENTS, 60)
    with nodes_down(cluster, node.name, how="stop", events=place.run, name=fault.kind):
        folder = log_folder(node, log)
        sizes = node.host.run(["find", folder, "-maxdepth", "1", "-name", "*.log", "-size", "+0", "-printf", "%p %s\n"])
        segments = sorted(line.rsplit(" ", 1) for line in sizes.splitlines())
        path, size = segments[{"oldest": 0, "middle": len(segments) // 2, "newest": -1}[fault.much]]
        if fault.what == "cut_segment":
            node.host.run(["truncate", f"--size={int(size) // 2}", path])
        else:
            base = path.rpartition("/")[2].removesuffix("log")
            node.host.run(["find", folder, "-maxdepth", "1", "-name", f"{base}*", "-delete"])
        place.run.event("fault", "data lost", "point", {"nodes": [node.name], "loses": path})
    place.wait_in_sync()
    lead(cluster, place.topic, [mine[0].partition])
    pause(fault.seconds)


def roll_back_last_leader(place: FaultPlace, fault: ScheduledFault) -> None:
    """The other racks stop in turn. The last one crashes, goes back to a snapshot, and returns first.

    Raises RackspanError.
    """
    cluster = place.cluster
    racks: dict[str, list[str]] = {}
    for broker in cluster.plan.brokers:
        racks.setdefault(broker.rack, []).append(broker.name)
    last = racks.pop(fault.target)
    take_snapshot(cluster, last, events=place.run)
    place.wait_in_sync()
    with ExitStack() as stopped:
        for rack, names in racks.items():
            pause(fault.seconds)
            stopped.enter_context(nodes_down(cluster, names, how="stop", events=place.run, name=f"stop rack {rack}"))
        with nodes_down(cluster, last, how="kill", events=place.run, name=fault.kind):
            for node in cluster.select(last):
                roll_back(node)
            place.run.event("fault", "data lost", "point", {"nodes": last, "loses": "all since the snapshot"})
        pause(fault.seconds)
