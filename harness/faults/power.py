"""A power cut: processes end at once, and what they had written but not flushed is gone.

`kill -9` alone proves little about durability: the operating system still writes what the process had handed to it.
"""

import shlex
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import asdict
from fnmatch import fnmatch
from pathlib import Path
from signal import SIGSTOP

from harness.backends.host import ProcessState
from harness.cluster.disk_image import DiskImage, images
from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.members import Targets
from harness.cluster.node import KafkaNode
from harness.common.errors import RackspanError, usage_error
from harness.common.wait import wait_for
from harness.faults.base import Events, NoEvents, fault
from harness.faults.process import heal, reported
from harness.recording.log_files import Loss, Tail, loss, recovery_points

__all__ = ["CLEAN", "DISK_STATE", "POINTS", "lose_unflushed", "power_cut", "rack_power_cut"]

CLEAN = ".kafka_cleanshutdown"
DISK_STATE = ".rackspan_disk_state"
POINTS = "recovery-point-offset-checkpoint"
SEGMENT_LIST = ".rackspan-segments.deleted"
# Patterns of the journal's files in a log directory, and of the token in the folder of each log that is flushed.
JOURNAL, TOKEN = ".rackspan_journal-*", ".rackspan-journal-*"


@contextmanager
def power_cut(
    cluster: KafkaCluster,
    targets: Targets,
    *,
    tail: Tail = "none",
    events: Events | None = None,
    name: str = "power_cut",
    flushed_too: bool = False,
) -> Iterator[list[str]]:
    """Takes the power from nodes (`rack:a`, names, `leader:orders-0`). Healed: they run and serve again, with what was
    left to them.

    `tail`: what lies behind the flushed part of each log: nothing, half a batch (`torn`), or the length without the
    content (`zeros`). What each log lost is an event `NAME lost`. `flushed_too` is as in `lose_unflushed`.
    """
    chosen, data = reported(cluster, targets)
    names = [n.name for n in chosen]

    def begin() -> None:
        switch_off(cluster, chosen)
        for node in chosen:
            lost = lose_unflushed(node, tail, flushed_too=flushed_too)
            logs = {"node": node.name, "id": node.node.id, "logs": [asdict(cut) for cut in lost.cuts]}
            (events or NoEvents()).event("fault", f"{name} lost", "point", logs)

    with fault(name, begin, lambda: heal(cluster, names), events, data | {"how": "power cut", "tail": tail}):
        yield names


def rack_power_cut(
    cluster: KafkaCluster, rack: str, *, tail: Tail = "none", events: Events | None = None, flushed_too: bool = False
) -> AbstractContextManager[list[str]]:
    """Cuts the power of all nodes of a rack."""
    name = f"rack_power_cut {rack}"
    return power_cut(cluster, f"rack:{rack}", tail=tail, events=events, name=name, flushed_too=flushed_too)


def lose_unflushed(node: KafkaNode, tail: Tail = "none", *, flushed_too: bool = False) -> Loss:
    """Takes from a node that does not run all that it had not flushed, and its mark of a clean shutdown.

    A node that had been shut down cleanly has flushed everything, and loses nothing. A file that was rolled since the
    recovery points were last written (log.flush.offset.checkpoint.interval.ms) counts as not flushed: pessimistic.
    A log that is flushed before each acknowledgement loses nothing: optimistic. With `flushed_too`, the disk has
    ignored those flushes, so that such a log is cut like any other, and the journal is lost.
    A broker's lists of segments stay, as they may in a real power cut. They show no damage, because only ends are lost.
    Every node loses the file in which it keeps the kernel's boot id, because a real power cut changes that id.
    On a disk from `mount_disks`, the real file system decides what is lost, and the result lists nothing.
    Raises RackspanError if the node runs.
    """
    if node.look()[1] is not ProcessState.GONE:
        raise RackspanError(
            f"cannot discard the unflushed data of {node.name}",
            observed=f"it is {node.look()[1].value}",
            do="kill it first",
        )
    losses = [_lose_in(node, directory, tail, flushed_too) for directory in node.log_dirs]
    _forget_quorum_leader(node)
    return Loss(
        tuple(size for lost in losses for size in lost.sizes),
        tuple(zeros for lost in losses for zeros in lost.zeroed),
        tuple(path for lost in losses for path in lost.removed),
        tuple(cut for lost in losses for cut in lost.cuts),
    )


def _lose_in(node: KafkaNode, directory: str, tail: Tail, flushed_too: bool) -> Loss:
    data = shlex.quote(directory)
    image = DiskImage(Path(directory))
    if image.file.exists():
        if tail != "none":
            what = f"cannot leave a {tail} tail on {node.name}"
            raise usage_error(what, observed="its mounted disk decides what is lost", do="omit the tail")
        image.fail()
        image.unmount()
        image.mount()
    node.host.run(["rm", "-f", "--", f"{directory}/{DISK_STATE}"])
    if image.file.exists() or node.host.shell(f"test -e {data}/{CLEAN}").code == 0:
        return Loss((), (), (), ())
    if flushed_too:
        node.host.run(["sh", "-c", f"cd {data} && rm -f -- {JOURNAL} */{TOKEN}"])
    listed = node.host.shell(f"cd {data} && find . -mindepth 2 -maxdepth 2 -type f -printf '%P\\t%s\\n'").out
    sizes = dict(line.rsplit("\t", 1) for line in listed.splitlines())
    flushed = {path.partition("/")[0] for path in sizes if fnmatch(path, f"*/{TOKEN}")}
    files = {path: int(size) for path, size in sizes.items() if path.partition("/")[0] not in flushed}
    points = recovery_points(node.host.read(f"{directory}/{POINTS}"))
    with tempfile.TemporaryDirectory(prefix="rackspan-power-") as folder:

        def read(path: str) -> bytes:
            local = Path(folder, "segment")
            node.host.fetch(f"{directory}/{path}", str(local))
            return local.read_bytes()

        lost = loss(files, points, read, voter=node.node.role == "controller", tail=tail)
    done = node.host.shell(_script(directory, lost))
    if done.code != 0:
        raise RackspanError(
            f"cannot discard the unflushed data of {node.name}",
            observed=done.err.strip()[-300:],
            do="check the ownership of its files",
        )
    return lost


def switch_off(cluster: KafkaCluster, nodes: Sequence[KafkaNode]) -> None:
    """Kills nodes. Their mounted disks fail first, because a killed process still completes a flush that has begun."""
    running = [node for node in nodes if node.look()[1] is not ProcessState.GONE]
    if disks := [image for node in running for image in images(cluster.folder, node.name)]:
        for node in running:  # No node may react to the failure of a disk.
            node.signal(SIGSTOP)
        wait_for(
            "the nodes to pause", lambda: all(n.look()[1] is not ProcessState.RUNNING for n in running), 60, every=0.001
        )
        for image in disks:
            image.fail()
    cluster.kill([node.name for node in nodes])


def _forget_quorum_leader(node: KafkaNode) -> None:
    """Does what an operator must do for a stock broker that has lost the voters of a dynamic quorum from its log.

    Such a broker exits at every start while `quorum-state` names a leader. A patched broker gets no help.
    """
    repairs_itself = "damaged-logs.patch" in node.distribution.patches
    if node.node.role == "broker" and not repairs_itself and not node.plan.spec.has_static_quorum:
        node.host.run(["rm", "-f", "--", node.quorum_state_file])


def _script(data_dir: str, lost: Loss) -> str:
    lines = ["set -e", f"cd {shlex.quote(data_dir)}"]
    lines += [f"truncate -s {size} -- {shlex.quote(path)}" for path, size in lost.sizes]
    # Cut off and made long again, a file has zeros there.
    lines += [
        f"truncate -s {begin} -- {shlex.quote(path)}; truncate -s {end} -- {shlex.quote(path)}"
        for path, begin, end in lost.zeroed
    ]
    lines += [f"rm -f -- {shlex.quote(path)}" for path in lost.removed]
    return "\n".join(lines)
