"""The real file systems of a soak, the faults that take whole disks, and their repair as the manual describes it."""

import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import cycle

from harness.backends.host import ProcessState
from harness.cluster.disk_image import FileSystem, images, obstacle
from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.node import KafkaNode
from harness.cluster.readiness import NodeFailed
from harness.common.wait import pause
from harness.faults.base import fault as recorded
from harness.faults.file_system import disk_hung, disk_low, mount_disks
from harness.faults.new_disk import replace_disk, wait_voters_missed
from harness.faults.power import lose_unflushed, power_cut, switch_off
from harness.faults.process import heal, nodes_down
from harness.soak.place import FaultPlace
from harness.soak.schedule import FLUSHING, MOUNTED, QUORUM, RACK_WITH_CONTROLLER, ScheduledFault
from harness.spec.cluster_spec import ClusterSpec
from harness.spec.disks import Speed
from harness.spec.links import milliseconds
from harness.spec.topology import plan

_BYTES = 2 * 1024**3
_WITH_CACHE = Speed(flush_latency=0.2)
_NOT_RESTORED = (".rackspan_disk_state", ".kafka_cleanshutdown")


def abilities(spec: ClusterSpec, file_systems: Sequence[FileSystem], level: int = 0) -> set[str]:
    """The requirements of disk faults that this cluster meets."""
    quorum = spec.controllers >= 3 and not spec.has_static_quorum
    met = {MOUNTED: bool(file_systems), QUORUM: quorum, RACK_WITH_CONTROLLER: quorum and bool(complete_racks(spec))}
    met[FLUSHING] = bool(file_systems) and level >= 4 and not obstacle(file_systems[0], emulated=True)
    return {name for name, holds in met.items() if holds}


def complete_racks(spec: ClusterSpec) -> list[str]:
    """The racks with brokers and with controllers that the quorum can lose."""
    held = [node.rack for node in plan(spec).controllers]
    return [rack for rack, brokers in spec.racks.items() if brokers and 0 < 2 * held.count(rack) < len(held)]


def mount_all(cluster: KafkaCluster, file_systems: Sequence[FileSystem], *, emulated: bool = False) -> None:
    """Restarts all nodes on file systems of their own, of these types in turn. Raises RackspanError.

    `emulated` puts those of the brokers on emulated devices.
    """
    cluster.stop("all")
    for node, file_system in zip(cluster.plan.nodes, cycle(file_systems)):
        speed = _WITH_CACHE if emulated and node.role == "broker" else None
        mount_disks(cluster, node.name, file_system, size=_BYTES, speed=speed)
    cluster.start("all")


def is_mounted(cluster: KafkaCluster) -> bool:
    """True if the nodes have file systems of their own."""
    return bool(images(cluster.folder))


def cut_power_twice(place: FaultPlace, fault: ScheduledFault, target: str) -> None:
    """Cuts the power again while the nodes start, recover their logs or catch up. Raises RackspanError."""
    with power_cut(place.cluster, target, events=place.run, name=fault.kind) as names:
        nodes = place.cluster.select(names)
        for node in nodes:
            node.start()
        pause(milliseconds(fault.much) / 1000)
        _require_running(nodes)
        switch_off(place.cluster, nodes)
        place.run.event("fault", "power cut again", "point", {"nodes": names})
        for node in nodes:
            lose_unflushed(node)


def run_low(place: FaultPlace, fault: ScheduledFault, target: str) -> None:
    """Leaves little space under load. From level 3, raises NodeFailed if a broker exits. Raises RackspanError."""
    reserves = float(fault.much.removesuffix("%")) / 100
    with disk_low(place.cluster, target, reserves, events=place.run, name=fault.kind) as names:
        pause(fault.seconds)
        if place.cluster.formatted_level >= 3:
            _require_running(place.cluster.select(names))


def restore(place: FaultPlace, fault: ScheduledFault, target: str) -> None:
    """Takes a broker back to a snapshot of some seconds ago, as the manual describes it. Raises RackspanError."""
    (node,) = place.cluster.select(target)
    with tempfile.TemporaryDirectory(dir=node.host.root) as backup:
        with disk_hung(place.cluster, node.name, events=place.run, name="snapshot"):
            node.host.run(["cp", "-a", f"{node.data_dir}/.", backup])
        pause(fault.seconds)
        with nodes_down(place.cluster, node.name, how="kill", events=place.run, name=fault.kind):
            node.host.run(["find", f"{node.data_dir}/", "-mindepth", "1", "-delete"])
            node.host.run(["cp", "-a", f"{backup}/.", node.data_dir])
            node.host.run(["rm", "-f", *(f"{node.data_dir}/{name}" for name in _NOT_RESTORED)])
            node.host.run(["sync", "--file-system", node.data_dir])


def _require_running(nodes: Sequence[KafkaNode]) -> None:
    if failed := [node for node in nodes if node.look()[1] is ProcessState.GONE]:
        raise NodeFailed(failed[0])


def lose_rack(place: FaultPlace, fault: ScheduledFault) -> None:
    """Replaces every disk of a rack. With `all`, the other racks crash too, and start first. Raises RackspanError."""
    cluster = place.cluster
    lost = cluster.select(f"rack:{fault.target}")
    names = [node.name for node in lost]
    others = [node.name for node in cluster.plan.nodes if node.name not in names and fault.whom == "all"]
    down = names + others
    with recorded(fault.kind, lambda: cluster.kill(down), lambda: heal(cluster, down), place.run, {"nodes": down}):
        for node in lost:
            replace_disk(node)
        place.run.event("fault", "data lost", "point", {"nodes": names, "loses": "disk"})
        heal(cluster, others)
        wait_voters_missed(cluster, lost)


@contextmanager
def known_start_failure_repaired(place: FaultPlace) -> Iterator[None]:
    """Repairs brokers that exit with "Expected to be Follower", as "Known limits" says. Raises other failures."""
    try:
        yield
    except NodeFailed:
        failed = [
            node
            for node in place.cluster.select("brokers")
            if node.look()[1] is ProcessState.GONE and "Expected to be Follower" in node.host.tail(node.console_file)
        ]
        if not failed:
            raise
        for node in failed:
            node.host.run(["rm", "--", node.quorum_state_file])
            place.run.event("fault", "quorum-state deleted", "point", {"node": node.name})
        heal(place.cluster, "all")
