"""The machines of a ducktape cluster file as hosts of the ssh backend."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ducktape.cluster.cluster_node import ClusterNode

from harness.common.errors import environment_error, usage_error
from harness.common.validation import validated
from harness.ducktape_support.rack_cluster import Slot
from harness.spec import inventory
from harness.spec.cluster_spec import ClusterSpec


def reserve(cluster: Any, spec: ClusterSpec) -> list[tuple[ClusterNode, str]]:
    """Allocates the machines that `spec` needs from a test's cluster, and returns each with its rack.

    Returns nothing if the cluster has no machines. Raises RackspanError (exit code 2) if too few are free.
    """
    if not any(_is_machine(node) for node in getattr(cluster, "nodes", ())):
        return []
    # ducktape drops `node_type` from the nodes that it gives to a test, so they cannot be requested by rack.
    free = cluster.do_alloc(cluster.available())
    chosen: list[tuple[ClusterNode, str]] = []
    try:
        machines = [node for node in free if _is_machine(node)]
        types = [node.account.node_type for node in machines]
        labels = [kind if kind in spec.racks else inventory.ANY_RACK for kind in types]
        racks = inventory.fill_racks(spec.racks, spec.controllers, labels)
        chosen = [(node, rack) for node, rack in zip(machines, racks, strict=True) if rack is not None]
    except ValueError as e:
        raise usage_error(
            "the test has too few machines for its cluster",
            observed=f"{e}; {len(free)} of the test's {len(cluster)} nodes are free",
            do="add nodes to the cluster file, or raise num_nodes in the test's @cluster",
        ) from None
    finally:
        cluster.free([node for node in free if all(node is not taken for taken, _ in chosen)])
    cluster.max_used_nodes = max(cluster.max_used_nodes, len(cluster.used()))
    return chosen


def hosts(reserved: Sequence[tuple[ClusterNode, str]]) -> list[inventory.Machine]:
    """The inventory of reserved machines. Raises RackspanError if one cannot be used."""
    found = [_host(node.account, rack) for node, rack in reserved]
    inventory.require_distinct(found, "the cluster file")
    return found


def _is_machine(node: ClusterNode) -> bool:
    """False for slots, and for the nodes of ducktape's LocalhostCluster, which have no address of their own."""
    account = node.account
    if isinstance(node, Slot):
        return False
    return bool(account.externally_routable_ip) or account.ssh_config.hostname != "localhost"


def _host(account: Any, rack: str) -> inventory.Machine:
    ssh = account.ssh_config
    if ssh.password and not ssh.identityfile:
        raise usage_error(
            f"cannot log in to {ssh.hostname} with a password",
            observed="its ssh_config has a password and no identityfile",
            do="give a key as identityfile in the cluster file",
        )
    data = {
        "address": account.externally_routable_ip or ssh.hostname,
        "ssh_address": ssh.hostname,
        "rack": rack,
        "user": ssh.user or "",
        "port": ssh.port,
        "key": str(Path(ssh.identityfile).absolute()) if ssh.identityfile else "",
        "host_key": _host_key(account),
    }
    where = f"node {ssh.host or ssh.hostname} of the cluster file"
    return validated(inventory.Machine, data, where=where, what="node", begin="give it an ssh_config", do="correct it")


def _host_key(account: Any) -> str:
    """The host key that ducktape's own connection accepted; a cluster file has no field for one."""
    ssh = account.ssh_config
    try:
        key = account.ssh_client.get_transport().get_remote_server_key()
    except Exception as e:  # paramiko raises socket errors, its own errors and those of the key parsers
        raise environment_error(
            f"cannot connect to {ssh.hostname} on port {ssh.port} with ssh",
            observed=str(e) or type(e).__name__,
            do="check hostname, port, user and identityfile of that node in the cluster file",
        ) from e
    return f"{key.get_name()} {key.get_base64()}"
