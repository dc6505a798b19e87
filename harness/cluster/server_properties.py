"""Rendering server.properties of a node: pure."""

import javaproperties

from harness.spec.profiles import SMALL_MACHINE, TIMEOUTS, internal_topics
from harness.spec.topology import SECURE_PORT, Node, Plan

FROM_FILES = {  # lets a value be ${file:PATH:KEY}
    "config.providers": "file",
    "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
}
AUTO_JOIN = "controller.quorum.auto.join.enable"
SECRETS, STORE = "secrets.properties", "store.pem"  # beside the data folder of a broker with users


def server_properties(plan: Plan, node: Node, data_dir: str) -> dict[str, str]:
    """All settings of a node: sizes, profile, the spec's own (cluster, role, node; later wins), then what the plan
    fixes.
    """
    spec = plan.spec
    settings: dict[str, str] = {}
    settings |= SMALL_MACHINE
    settings |= internal_topics(len(plan.brokers))
    settings |= TIMEOUTS[spec.profile]
    if node.role == "controller" and not spec.has_static_quorum:
        settings[AUTO_JOIN] = "true"
    settings |= spec.settings
    settings |= spec.broker if node.role == "broker" else spec.controller
    if node.name in spec.nodes:
        settings |= spec.nodes[node.name].settings
    return settings | _fixed(plan, node, data_dir)


def log_dirs(plan: Plan, node: Node, data_dir: str) -> list[str]:
    """The log directories of a node. The first one holds the metadata log."""
    count = plan.spec.disks.count if node.role == "broker" else 1
    return [data_dir, *(f"{data_dir}-{number}" for number in range(2, count + 1))]


def _fixed(plan: Plan, node: Node, data_dir: str) -> dict[str, str]:
    fixed = {
        "process.roles": node.role,
        "node.id": str(node.id),
        "controller.listener.names": "CONTROLLER",
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
        "log.dirs": ",".join(log_dirs(plan, node, data_dir)),
    }
    if plan.spec.has_static_quorum:
        fixed["controller.quorum.voters"] = plan.voters
    else:
        fixed["controller.quorum.bootstrap.servers"] = ",".join(n.endpoint for n in plan.controllers)
    if plan.spec.users:
        fixed |= {
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS",  # whoever comes without encryption: brokers, controllers, the harness
        }
    if node.role == "controller":
        return fixed | {"listeners": f"CONTROLLER://{node.endpoint}"}
    fixed |= {
        "listeners": f"PLAINTEXT://{node.endpoint}",
        "advertised.listeners": f"PLAINTEXT://{node.endpoint}",
        "inter.broker.listener.name": "PLAINTEXT",
    }
    if plan.spec.users:
        fixed |= _secure(fixed, node, data_dir.rpartition("/")[0])
    return fixed | ({"broker.rack": node.broker_rack} if node.broker_rack else {})


def _secure(fixed: dict[str, str], node: Node, root: str) -> dict[str, str]:
    """The second listener, whose secrets are in a file of the broker's own."""
    more = f",SECURE://{node.address}:{SECURE_PORT}"
    return {
        "listeners": fixed["listeners"] + more,
        "advertised.listeners": fixed["advertised.listeners"] + more,
        "listener.security.protocol.map": fixed["listener.security.protocol.map"] + ",SECURE:SASL_SSL",
        **FROM_FILES,
        "listener.name.secure.sasl.enabled.mechanisms": "PLAIN",
        "listener.name.secure.plain.sasl.jaas.config": "${file:" + f"{root}/{SECRETS}:" + "logins}",
        "listener.name.secure.ssl.keystore.type": "PEM",
        "listener.name.secure.ssl.keystore.location": f"{root}/{STORE}",
    }


def to_text(settings: dict[str, str]) -> str:
    """Java properties text, one sorted key a line."""
    return javaproperties.dumps(settings, timestamp=False, sort_keys=True)
