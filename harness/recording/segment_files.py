"""Segments of a log on a node's disk: their names, and their bytes fetched from it."""

import shlex
import tempfile
from pathlib import Path

from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.node import METADATA, KafkaNode
from harness.common.wait import Pending, wait_for


def log_folder(node: KafkaNode, log: str) -> str:
    """The folder of a log such as `orders-0`, in whichever log directory has it."""
    folders = [f"{directory}/{log}" for directory in node.log_dirs]
    return next((each for each in folders[1:] if node.host.shell(f"test -d {shlex.quote(each)}").code == 0), folders[0])


def segment_names(node: KafkaNode, log: str) -> list[str]:
    """Names of the segments of a log such as `orders-0`, in order; none if the node has no such log."""
    folder = shlex.quote(log_folder(node, log))
    return sorted(node.host.shell(f"cd {folder} 2>/dev/null && ls | grep '[.]log$'").out.split())


def segments(node: KafkaNode, log: str) -> list[bytes]:
    """The segments of a log, in order; none if the node has no such log."""
    found, folder = [], log_folder(node, log)
    with tempfile.TemporaryDirectory(prefix="rackspan-segments-") as local:
        for name in segment_names(node, log):
            node.host.fetch(f"{folder}/{name}", f"{local}/{name}")
            found.append(Path(local, name).read_bytes())
    return found


def settled_segments(node: KafkaNode, log: str) -> list[bytes]:
    """The segments of a log, read while neither retention nor compaction replaces any. Raises WaitTimeout."""

    def listing() -> str:
        return node.host.shell(f"ls -i {shlex.quote(log_folder(node, log))} | grep -E '[.]log([.]swap)?$'").out

    def read() -> tuple[list[bytes]] | Pending:
        before, found = listing(), segments(node, log)
        return (found,) if before == listing() and ".swap" not in before else Pending("its segments change")

    return wait_for(f"the cleanup of {log} on {node.name}", read, 60)[0]


def longest_metadata_log(cluster: KafkaCluster) -> KafkaNode:
    """The controller with the longest metadata log: its last records may not be committed, all others are."""
    nodes = cluster.select("controllers")
    return max(
        nodes, key=lambda n: int(n.host.shell(f"cat {shlex.quote(n.data_dir)}/{METADATA}/*.log | wc -c").out or 0)
    )
