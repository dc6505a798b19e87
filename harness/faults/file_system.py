"""Faults of real file systems: a hung disk and I/O errors. They need root, the local backend and `mount_disks`."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from harness.cluster.disk_image import DiskImage, FileSystem, images, obstacle
from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.members import Targets
from harness.cluster.node import names_of
from harness.common.errors import environment_error, usage_error
from harness.faults.base import Events, fault
from harness.faults.process import heal, reported
from harness.hosts.host import ProcessState


def mount_disks(cluster: KafkaCluster, targets: Targets, file_system: FileSystem = "ext4") -> None:
    """Moves the data of nodes to file systems of their own, and restarts those that ran. Raises RackspanError."""
    chosen, backend = cluster.select(targets), cluster.state.spec.backend
    what = f"cannot mount a disk for {names_of(chosen)}"
    if reason := obstacle(file_system) if backend == "local" else f"the backend is {backend}":
        do = "use the local backend as root, with e2fsprogs or xfsprogs installed"
        raise environment_error(what, observed=reason, do=do)
    if mounted := [n for n in chosen if DiskImage(Path(n.data_dir)).file.exists()]:
        raise usage_error(what, observed=f"already mounted: {names_of(mounted)}", do="name only the other nodes")
    running = [n.name for n in chosen if n.look()[1] is not ProcessState.GONE]
    cluster.stop(running)
    try:
        for node in chosen:
            DiskImage(Path(node.data_dir)).create(file_system)
    finally:
        heal(cluster, running)


def disks_of(cluster: KafkaCluster, targets: Targets) -> list[DiskImage]:
    """Returns the images of nodes. Raises RackspanError (exit code 2) if a node has none."""
    found = {n.name: images(cluster.folder, n.name) for n in cluster.select(targets)}
    if plain := " ".join(name for name, own in found.items() if not own):
        raise usage_error(
            f"cannot inject a disk fault into {plain}",
            observed="the data is not on a file system of its own",
            do=f"run `rackspan fault mount-disk {plain}` as root first",
        )
    return [image for own in found.values() for image in own]


def disk_hung(
    cluster: KafkaCluster, targets: Targets, *, events: Events | None = None, name: str = "disk_hung"
) -> AbstractContextManager[list[str]]:
    """Blocks all writes to the nodes' mounted disks. Healed: the writes continue."""
    return _held(cluster, targets, DiskImage.freeze, events, name)


def disk_failed(
    cluster: KafkaCluster, targets: Targets, *, events: Events | None = None, name: str = "disk_failed"
) -> AbstractContextManager[list[str]]:
    """Fails all I/O of the nodes' mounted disks. Healed: the nodes restart with the data that had reached the disk."""
    return _held(cluster, targets, DiskImage.fail, events, name)


def repair_disks(cluster: KafkaCluster, targets: Targets) -> None:
    """Thaws hung disks, and kills the nodes with failed ones, which their next start mounts again."""
    for node in cluster.select(targets):
        for image in images(cluster.folder, node.name):
            image.thaw()
            if image.fault:
                cluster.kill(node.name)


@contextmanager
def _held(
    cluster: KafkaCluster, targets: Targets, inject: Callable[[DiskImage], None], events: Events | None, name: str
) -> Iterator[list[str]]:
    chosen, data = reported(cluster, targets)
    names = [n.name for n in chosen]
    disks = disks_of(cluster, names)

    def begin() -> None:
        for disk in disks:
            inject(disk)

    def end() -> None:
        repair_disks(cluster, names)
        heal(cluster, names)

    with fault(name, begin, end, events, data):
        yield names
