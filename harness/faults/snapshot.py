"""A volume that goes back to a snapshot without a reboot, so that none of its files shows the loss."""

import shlex

from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.members import Targets
from harness.cluster.node import KafkaNode
from harness.faults.base import Events
from harness.faults.process import nodes_down


def take_snapshot(cluster: KafkaCluster, targets: Targets, *, events: Events | None = None) -> None:
    """Copies the data directories of running nodes while those are paused. Raises RackspanError."""
    with nodes_down(cluster, targets, how="pause", events=events, name="snapshot") as names:
        for node in cluster.select(names):
            node.host.remove(_snapshot(node))
            node.host.run(["cp", "-a", f"{node.data_dir}/.", _snapshot(node)])


def roll_back(node: KafkaNode) -> None:
    """Takes a stopped node back to its snapshot. Files that still exist keep their inodes. Raises RackspanError."""
    data, snapshot = shlex.quote(node.data_dir), shlex.quote(_snapshot(node))
    listed = f"(find . -print0 && cd {snapshot} && find . -print0 && find . -print0)"  # only newer files occur once
    newer = f"cd {data} && {listed} | LC_ALL=C sort -z | LC_ALL=C uniq -zu | xargs -0 rm -rf"
    node.host.run(["sh", "-c", f"test -d {snapshot} && {newer} && cp -a {snapshot}/. . && sync --file-system ."])
    node.host.remove(_snapshot(node))


def _snapshot(node: KafkaNode) -> str:
    return f"{node.host.root}/snapshot"
