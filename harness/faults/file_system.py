"""Faults of real file systems: hung, slow, failing and full disks. They need root and `mount_disks`."""

import shutil
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from pathlib import Path

from harness.backends.host import ProcessState
from harness.cluster.disk_image import DiskImage, FileSystem, images, obstacle
from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.members import Targets
from harness.cluster.node import names_of
from harness.common.errors import environment_error, usage_error
from harness.common.wait import Pending, wait_for
from harness.faults.base import Events, fault
from harness.faults.process import heal, reported
from harness.spec.disks import BYTES, Speed

__all__ = [
    "disk_failed",
    "disk_filled",
    "disk_hung",
    "disk_low",
    "disk_slowed",
    "disks_of",
    "mount_disks",
    "repair_disks",
    "require_mountable",
    "reserve_of",
]

_RESERVE_BYTES, _RESERVE_SHARE = 1024**3, 0.02  # the defaults of log.dir.reserve.bytes and log.dir.reserve.percent
_SMALLEST_RESERVE = 16 * 1024**2
_STALL_SECONDS, _GAP_SECONDS = 1.2, 0.8


def require_mountable(what: str, backend: str, file_system: FileSystem) -> None:
    """Raises RackspanError (exit code 4), which starts with `what`, unless nodes can get such a file system."""
    if reason := obstacle(file_system) if backend in ("local", "netns") else f"the backend is {backend}":
        do = "use the local or netns backend as root, with e2fsprogs or xfsprogs installed"
        raise environment_error(what, observed=reason, do=do)


def mount_disks(
    cluster: KafkaCluster,
    targets: Targets,
    file_system: FileSystem = "ext4",
    size: int = BYTES,
    *,
    speed: Speed | None = None,
) -> None:
    """Moves each log directory of nodes to a file system of its own, and restarts those that ran.

    With `speed`, the file systems are on emulated devices. Raises RackspanError.
    """
    chosen, backend = cluster.select(targets), cluster.state.spec.backend
    what = f"cannot mount a disk for {names_of(chosen)}"
    require_mountable(what, backend, file_system)
    if mounted := [n for n in chosen if DiskImage(Path(n.data_dir)).file.exists()]:
        raise usage_error(what, observed=f"already mounted: {names_of(mounted)}", do="name only the other nodes")
    running = [n.name for n in chosen if n.look()[1] is not ProcessState.GONE]
    cluster.stop(running)
    try:
        for node in chosen:
            for directory in node.log_dirs:
                DiskImage(Path(directory)).create(file_system, size, speed)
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


def flushes_hung(
    cluster: KafkaCluster, targets: Targets, *, events: Events | None = None, name: str = "flushes_hung"
) -> AbstractContextManager[list[str]]:
    """Stops the nodes' emulated devices, while their page caches still take writes. Healed: the devices continue."""
    return _held(cluster, targets, DiskImage.stall, events, name)


@contextmanager
def at_speed(cluster: KafkaCluster, targets: Targets, speed: Speed) -> Iterator[None]:
    """Gives the nodes' emulated devices another speed during the block. Raises RackspanError."""
    with ExitStack() as stack:
        for disk in disks_of(cluster, targets):
            stack.callback(disk.set_speed, disk.speed)
            disk.set_speed(speed)
        yield


def disk_hung(
    cluster: KafkaCluster, targets: Targets, *, events: Events | None = None, name: str = "disk_hung"
) -> AbstractContextManager[list[str]]:
    """Blocks all writes to the nodes' mounted disks. Healed: the writes continue."""
    return _held(cluster, targets, DiskImage.freeze, events, name)


@contextmanager
def disk_slowed(
    cluster: KafkaCluster, targets: Targets, *, events: Events | None = None, name: str = "disk_slowed"
) -> Iterator[list[str]]:
    """Stalls the nodes' mounted disks again and again, each time too briefly for a hang. Healed: the stalls end."""
    ended = threading.Event()

    def stall(disk: DiskImage) -> None:
        while not ended.wait(_GAP_SECONDS):
            disk.freeze()
            ended.wait(_STALL_SECONDS)
            disk.thaw()

    with _held(cluster, targets, lambda _: None, events, name) as names:
        disks = disks_of(cluster, names)
        with ThreadPoolExecutor(len(disks)) as pool:
            stalling = pool.map(stall, disks)
            try:
                yield names
            finally:
                ended.set()
            list(stalling)  # raises their errors


def reserve_of(disk: DiskImage) -> int:
    """Returns the bytes that a broker with default settings keeps free on this disk from level 3, given its logs."""
    stored = 0
    for segment in disk.directory.glob("*/*.log"):
        if not segment.parent.name.startswith("__cluster_metadata-"):
            with suppress(FileNotFoundError):  # The broker has just deleted it.
                stored += segment.stat().st_size
    share = int(_RESERVE_SHARE * shutil.disk_usage(disk.directory).total)
    return min(_RESERVE_BYTES, share, max(_SMALLEST_RESERVE, stored))


def disk_low(
    cluster: KafkaCluster, targets: Targets, reserves: float, *, events: Events | None = None, name: str = "disk_low"
) -> AbstractContextManager[list[str]]:
    """Leaves that multiple of `reserve_of` free on the nodes' mounted disks. Healed: the space is free again."""
    return _held(cluster, targets, lambda disk: disk.leave_free(int(reserves * reserve_of(disk))), events, name)


def disk_failed(
    cluster: KafkaCluster, targets: Targets, *, events: Events | None = None, name: str = "disk_failed"
) -> AbstractContextManager[list[str]]:
    """Fails all I/O of the nodes' mounted disks. Healed: the nodes restart with the data that had reached the disk."""
    return _held(cluster, targets, DiskImage.fail, events, name)


@contextmanager
def disk_filled(
    cluster: KafkaCluster, targets: Targets, *, events: Events | None = None, name: str = "disk_filled"
) -> Iterator[list[str]]:
    """Fills the mounted disks of nodes, reserves too, until the nodes exit. Healed: they restart with free space."""
    with _held(cluster, targets, DiskImage.fill, events, name) as names:

        def ended() -> bool | Pending:
            running = [n.name for n in cluster.select(names) if n.look()[1] is not ProcessState.GONE]
            for disk in disks_of(cluster, running):
                disk.fill()  # retention frees blocks
            return not running or Pending(f"{', '.join(running)} still running")

        wait_for("the nodes to exit on a full disk", ended, 60)
        yield names


def repair_disks(cluster: KafkaCluster, targets: Targets) -> None:
    """Thaws hung disks, frees full ones, and kills the nodes with failed ones, which their next start mounts again."""
    for node in cluster.select(targets):
        for image in images(cluster.folder, node.name):
            image.thaw()
            if image.fault:
                cluster.kill(node.name)
            else:
                image.make_room()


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
