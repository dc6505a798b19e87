"""A replaced disk: a node returns with an empty, newly formatted data directory that has a new directory id."""

import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from harness.backends.host import ProcessState
from harness.cluster.disk_image import DiskImage
from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.members import Targets
from harness.cluster.node import KafkaNode, names_of
from harness.cluster.readiness import FOLLOWS_MS
from harness.cluster.server_properties import AUTO_JOIN
from harness.cluster.storage import meta_properties, random_id
from harness.common.errors import RackspanError, usage_error
from harness.common.wait import Pending, wait_for
from harness.faults.base import Events, NoEvents, fault
from harness.faults.process import heal, reported

__all__ = ["brokers_among", "disk_replaced", "replace_disk", "replaceable", "wait_voters_missed"]


@contextmanager
def disk_replaced(
    cluster: KafkaCluster,
    targets: Targets,
    *,
    events: Events | None = None,
    name: str = "disk_replaced",
    controllers: bool = False,
) -> Iterator[list[str]]:
    """Kills the brokers among the targets and replaces their disks; the block gets their names. Healed: they run again.

    `controllers` includes the controllers among the targets, which rejoin the quorum as new voters.
    Each replacement is an event `NAME replaced` with the new directory id. Raises RackspanError.
    """
    chosen, data = reported(cluster, [n.name for n in replaceable(cluster, targets, controllers=controllers)])
    names = [n.name for n in chosen]

    def begin() -> None:
        cluster.kill(names)
        for node in chosen:
            replaced = {"node": node.name, "id": node.node.id, "directory": replace_disk(node)}
            (events or NoEvents()).event("fault", f"{name} replaced", "point", replaced)
        wait_voters_missed(cluster, chosen)

    with fault(name, begin, lambda: heal(cluster, names), events, data | {"how": "disk replaced"}):
        yield names


def replaceable(cluster: KafkaCluster, targets: Targets, *, controllers: bool) -> list[KafkaNode]:
    """The nodes that get new disks. Raises RackspanError (exit code 2) if the quorum would not survive that."""
    if not controllers:
        return brokers_among(cluster, targets)
    chosen = cluster.select(targets)
    lost = [n for n in chosen if n.node.role == "controller"]
    if 2 * len(lost) >= len(cluster.plan.controllers):
        raise usage_error(
            f"cannot replace the disk of {names_of(lost)}",
            observed=f"a majority of the {len(cluster.plan.controllers)} controller(s) must keep their disks",
            do="choose fewer controllers, or start a cluster with more",
        )
    for node in lost:
        _require_dynamic_quorum(node)
    return chosen


def brokers_among(cluster: KafkaCluster, targets: Targets) -> list[KafkaNode]:
    """The brokers that the targets name. Raises RackspanError (exit code 2) if they name only controllers."""
    chosen = cluster.select(targets)
    brokers = [n for n in chosen if n.node.role == "broker"]
    if not brokers:
        raise _not_a_broker(names_of(chosen))
    return brokers


def replace_disk(node: KafkaNode) -> str:
    """Replaces the log directories of a stopped node with empty, formatted ones, and returns the id of the first.

    Raises RackspanError if the node runs or is a controller of a static quorum.
    """
    if node.node.role != "broker":
        _require_dynamic_quorum(node)
    what, state = f"cannot replace the disk of {node.name}", node.look()[1]
    if state is not ProcessState.GONE:
        raise RackspanError(what, observed=f"it is {state.value}", do="stop or kill it first")
    disks = [DiskImage(Path(directory)) for directory in node.log_dirs]
    for image in disks:
        if image.fault:
            image.unmount()
            image.mount()
    meta = f"{node.data_dir}/meta.properties"
    old = dict(line.split("=", 1) for line in node.host.read(meta).splitlines() if "=" in line)
    if "cluster.id" not in old:
        raise RackspanError(what, observed=f"{meta} has no cluster.id", do="format it with kafka-storage.sh format")
    # The directory itself stays, because it may be a mount point.
    emptied = node.host.shell(
        shlex.join(["find", *(f"{each}/" for each in node.log_dirs), "-mindepth", "1", "-delete"])
    )
    if emptied.code != 0:
        raise RackspanError(what, observed=emptied.err.strip()[-300:], do=f"check the permissions of {node.data_dir}")
    if disks[0].file.exists():
        return _format(node, old["cluster.id"])
    ids = {directory: random_id() for directory in node.log_dirs}
    for directory, new in ids.items():
        node.host.write(f"{directory}/meta.properties", meta_properties(old["cluster.id"], node.node.id, new))
    return ids[node.data_dir]


def _format(node: KafkaNode, cluster_id: str) -> str:
    """Formats an emptied file system as docs/operations/replace.md says, and returns its directory id."""
    quorum = () if node.plan.spec.has_static_quorum else ("--no-initial-controllers",)
    done = node.tool(
        "kafka-storage.sh", "format", f"--cluster-id={cluster_id}", "--config", node.properties_file, *quorum
    )
    if done.code != 0:
        observed = (done.err or done.out).strip()[-300:]
        raise RackspanError(f"cannot format {node.name}", observed=observed, do=f"check {node.properties_file}")
    node.host.run(["sync", "--file-system", *node.log_dirs])  # the tool does not flush bootstrap.checkpoint
    return node.host.read(f"{node.data_dir}/meta.properties").partition("directory.id=")[2].split()[0]


def wait_voters_missed(cluster: KafkaCluster, killed: list[KafkaNode]) -> None:
    """Waits until the quorum, if it still has a majority, has gone on without the controllers among these nodes.

    Kafka stops a new controller that is told that it leads, and the old voter's last fetch would make it look ready.
    """
    lost = {n.node.id for n in killed if n.node.role == "controller"}
    running = [n for n in cluster.select("controllers") if n.look()[1] is ProcessState.RUNNING]
    if not lost or 2 * len(running) <= len(cluster.plan.controllers) or not cluster.alive_brokers():
        return

    def missed() -> bool | Pending:
        view = cluster.view()
        following = {v.id for v in view.voters if 0 <= v.silent_ms < FOLLOWS_MS}
        return (view.leader >= 0 and not lost & following) or Pending(f"active voters: {sorted(following)}")

    wait_for("the quorum to go on without the lost controllers", missed, 60)


def _require_dynamic_quorum(controller: KafkaNode) -> None:
    if f"{AUTO_JOIN}=true" not in controller.host.read(controller.properties_file).splitlines():
        raise usage_error(
            f"cannot replace the disk of {controller.name}",
            observed=f"its quorum is static or {AUTO_JOIN} is off, so it cannot rejoin safely by itself",
            do="start a new cluster without kraft.version 0 and without that setting",
        )


def _not_a_broker(names: str) -> RackspanError:
    return usage_error(
        f"cannot replace the disk of {names}",
        observed="only the disks of brokers are replaced by default",
        do="add --controllers (controllers=True in Python), or choose a broker",
    )
