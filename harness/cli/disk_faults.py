"""The commands of `rackspan fault` for real file systems."""

from typing import Annotated

import typer

from harness.cli.options import ClusterOption, TargetsArgument, chosen
from harness.cli.output import out, table
from harness.cluster.disk_image import DiskImage, FileSystem
from harness.faults.file_system import disks_of, mount_disks


def mount_disk(
    targets: TargetsArgument,
    file_system: Annotated[FileSystem, typer.Option(metavar="ext4|xfs", help="Type of the file system.")] = "ext4",
    cluster: ClusterOption = None,
) -> None:
    """Restart nodes on 8 GiB file systems of their own, for real disk faults and power cuts. Needs root."""
    here = chosen(cluster)
    names = [node.name for node in here.select(targets)]
    mount_disks(here, names, file_system)
    _show(disks_of(here, names))


def disk_hang(targets: TargetsArgument, cluster: ClusterOption = None) -> None:
    """Block all writes to disks from `fault mount-disk`."""
    disks = disks_of(chosen(cluster), targets)
    for disk in disks:
        disk.freeze()
    _show(disks)


def disk_error(targets: TargetsArgument, cluster: ClusterOption = None) -> None:
    """Fail all reads and writes of disks from `fault mount-disk`."""
    disks = disks_of(chosen(cluster), targets)
    for disk in disks:
        disk.fail()
    _show(disks)


def _show(disks: list[DiskImage]) -> None:
    out.print(table(("NODE", "DISK"), [(disk.directory.parent.name, disk.fault or "mounted") for disk in disks]))
