"""The cluster that ducktape hands to tests: slots by rack, and slots for clients.

Named on ducktape's command line (`--cluster harness.ducktape_support.rack_cluster.RackCluster`). A slot stands for a
machine. It is an isolated node, unless one of Rackspan's services takes it and binds it to a host of its own.
"""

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
from harness.ducktape_support.nodes.account import NodeAccount
from harness.ducktape_support.nodes.network import address_of
from harness.input_files import limits

CLIENT = "client"
SLOTS = {"a": 24, "b": 24, "c": 24, "d": 24, CLIENT: 160}
_MOST_SLOTS = 10_000


class Slot(ClusterNode):  # type: ignore[misc]  # ducktape has no types
    """A node whose `account` is `isolated`, or `on_host` while one of Rackspan's services has it."""

    def __init__(self, name: str, node_type: str, addresses: Mapping[str, str]) -> None:
        self.isolated = NodeAccount(name, node_type, addresses)
        self.on_host = HostAccount(name, node_type, LocalHost(name, "127.0.0.1", str(state_home() / "hosts" / name)))
        # ducktape looks for the type on the node, not on its account
        super().__init__(self.isolated, node_type=node_type)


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
        counts = _slots(data, cluster_file)
        types = {f"{kind}-{number}": kind for kind, count in counts.items() for number in range(1, count + 1)}
        addresses = {name: address_of(number) for number, name in enumerate(types, 1)}
        self._free.add_nodes([Slot(name, kind, addresses) for name, kind in types.items()])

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
    """The request of a service of Rackspan for one slot of each type named, with repetition."""
    spec = NodesSpec(nodes=[NodeSpec("linux", node_type) for node_type in types])
    spec.is_for_hosts = True
    return spec


def has_slots(cluster: Any, types: Iterable[str]) -> bool:
    """Whether a test's cluster has slots of all these types."""
    nodes = getattr(cluster, "nodes", ())
    return set(types) <= {node.node_type for node in nodes if isinstance(node, Slot)}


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
