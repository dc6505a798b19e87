"""The cluster that ducktape hands to tests: slots by rack, and slots for clients.

Named on ducktape's command line (`--cluster harness.ducktape_support.rack_cluster.RackCluster`). A slot stands for a
machine; which address and folder it has is settled when a service brings its nodes up.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from ducktape.cluster.cluster import Cluster
from ducktape.cluster.cluster_node import ClusterNode
from ducktape.cluster.cluster_spec import ClusterSpec as NodesSpec
from ducktape.cluster.json import JsonCluster
from ducktape.cluster.node_container import NodeContainer
from ducktape.cluster.node_spec import NodeSpec

from harness.backends.local import LocalHost
from harness.common.errors import usage_error
from harness.common.paths import state_home
from harness.ducktape_support.host_account import HostAccount
from harness.input_files import limits

CLIENT = "client"
SLOTS = {"a": 24, "b": 24, "c": 24, "d": 24, CLIENT: 160}
_MOST_SLOTS = 10_000


class RackCluster(Cluster):  # type: ignore[misc]  # ducktape has no types
    """Slots as node types: racks a to d, and `client`.

    `cluster_file` may give other slots, as JSON {"slots": {"a": 8}}, or machines, as ducktape's {"nodes": [...]}.
    """

    def __init__(self, cluster_file: str | None = None, slots: Mapping[str, int] | None = None, **unused: Any) -> None:
        super().__init__()
        self._free = NodeContainer()
        self._in_use = NodeContainer()
        data = _read(cluster_file) if slots is None else {"slots": dict(slots)}
        if isinstance(data, dict) and "nodes" in data:
            machines = JsonCluster(data)
            self._free.add_nodes(machines.alloc(machines.available()))
            return
        for node_type, count in _slots(data, cluster_file).items():
            for number in range(1, count + 1):
                self._free.add_node(_node(node_type, number))

    def do_alloc(self, cluster_spec: NodesSpec) -> list[ClusterNode]:
        """Takes nodes out. Raises InsufficientResourcesError."""
        nodes, _ = self._free.remove_spec(cluster_spec)
        self._in_use.add_nodes(nodes)
        return list(nodes)

    def free_single(self, node: ClusterNode) -> None:
        """Puts a node back."""
        self._in_use.remove_node(node)
        self._free.add_node(node)
        node.account.close()

    def available(self) -> NodesSpec:
        """The free nodes."""
        return NodesSpec.from_nodes(self._free)

    def used(self) -> NodesSpec:
        """The allocated nodes."""
        return NodesSpec.from_nodes(self._in_use)


def nodes_by_type(types: Iterable[str]) -> NodesSpec:
    """A request for one node of each type named, with repetition."""
    return NodesSpec(nodes=[NodeSpec("linux", node_type) for node_type in types])


def has_slots(cluster: Any, types: Iterable[str]) -> bool:
    """Whether a test's cluster has slots of all these types."""
    nodes = getattr(cluster, "nodes", ())
    return set(types) <= {node.node_type for node in nodes if isinstance(node.account, HostAccount)}


def _node(node_type: str, number: int) -> ClusterNode:
    slot = f"{node_type}-{number}"
    host = LocalHost(slot, "127.0.0.1", str(state_home() / "hosts" / slot))
    # ducktape looks for the type on the node, not on its account
    return ClusterNode(HostAccount(slot, node_type, host), node_type=node_type)


def _read(cluster_file: str | None) -> Any:
    if cluster_file is None or not Path(cluster_file).exists():
        return {"slots": SLOTS}
    try:
        return limits.read_json(Path(cluster_file), limits.SETTINGS_BYTES)
    except (OSError, ValueError) as e:
        raise usage_error(
            f"cannot read {cluster_file}", observed=str(e), do="give a JSON file as --cluster-file"
        ) from e


def _slots(data: Any, cluster_file: str | None) -> dict[str, int]:
    slots = data.get("slots") if isinstance(data, dict) else None
    if not isinstance(slots, dict) or not all(isinstance(n, int) and n >= 0 for n in slots.values()):
        raise usage_error(
            f"{cluster_file} does not describe a test cluster",
            observed=f"slots are {slots!r}",
            do='list the slots by rack, such as {"slots": {"a": 8, "b": 8, "c": 8, "client": 8}}, '
            'or the machines as "nodes"',
        )
    if sum(slots.values()) > _MOST_SLOTS:
        observed = f"{sum(slots.values()):,} slots exceed the limit of {_MOST_SLOTS:,}"
        raise usage_error(f"{cluster_file} is too large", observed=observed, do="list fewer slots")
    return slots
