"""The phase of the Kubernetes stage in which a client outside the pod network works through a rolling restart."""

import secrets
from pathlib import Path
from typing import Any

from harness.common.progress import Progress
from system_tests.labs.kubernetes_cluster import BROKERS, LITTLE_CPU, Cluster
from system_tests.labs.kubernetes_security import ADMIN, create_secrets
from system_tests.labs.outside_client import outside_client
from system_tests.labs.stage import expect

_USER = 1000680000  # from a range that OpenShift gives a namespace
_DOMAIN = "outside.test"
_BOOTSTRAP_PORT = 30094


def serve_outside(cluster: Cluster, out: Path, progress: Progress) -> None:
    """The nodes also run as an arbitrary user with two volumes, and restart to use a replication listener."""
    lab, password = cluster.lab, secrets.token_hex(12)
    cluster.create_namespace()
    values = create_secrets(cluster, secrets.token_hex(12), f"*.{_DOMAIN}") | _values()
    values["tls"]["clientAuth"] = False
    with progress.step("installed"):
        cluster.helm("install", values=values | {"replicationListener": {"enabled": True, "used": False}})
        _add_user(cluster, password)
    for pod in BROKERS.values():
        owner = (lab.volume_of(f"data-1-{pod}") / "log" / "meta.properties").stat().st_uid
        expect(owner == _USER, f"the user {_USER} to have formatted the second volume of {pod}", owner)
    settings = {
        "bootstrap.servers": f"kafka.{_DOMAIN}:{_BOOTSTRAP_PORT}",
        "security.protocol": "SASL_SSL",
        "ssl.ca.location": str(lab.box.files / "tls" / "ca.crt"),
        "sasl.mechanism": "SCRAM-SHA-512",
        "sasl.username": "alice",
        "sasl.password": password,
    }
    before, names = cluster.uids(), {number: f"kafka-{number}.{_DOMAIN}" for number in BROKERS}
    pod_address = cluster.pods()[BROKERS[100]]["status"]["podIP"]
    # The lab's only proxy opens node ports on the first machine.
    addresses = lab.get("node", lab.nodes[0].name)["status"]["addresses"]
    [machine] = [each["address"] for each in addresses if each["type"] == "InternalIP"]
    with outside_client(machine, [f"kafka.{_DOMAIN}", *names.values()], settings, "orders", pod_address) as client:
        with progress.step("writes from outside"):
            advertised = [f"{name}:{30000 + number % 86}" for number, name in names.items()]
            expected = {"brokers": advertised, "reaches_pod": False, "wrong_password_rejected": True}
            expect((found := client.report()) == expected, str(expected), found)
        with progress.step("brokers restarted"):
            cluster.helm("upgrade", values=values | {"replicationListener": {"enabled": True, "used": True}})
            replaced = {name for name, uid in cluster.uids().items() if uid != before[name]}
            expect(replaced == set(BROKERS.values()) and not cluster.unready(), "new and ready brokers", replaced)
        result = client.finish()
    progress.note(f"external: {result}")
    is_whole = not result["errors"] and result["acknowledged"] == result["read"] == result["distinct"] == result["sent"]
    expect(is_whole, "each record to be acknowledged and read once", result)
    # The restart takes minutes, so writes that only resumed afterwards would not pass.
    expect(result["longest_write_seconds"] < 60, "writes throughout the restart", result)
    cluster.discard()


def _values() -> dict[str, Any]:
    return {
        "external": {"enabled": True, "host": f"kafka-{{id}}.{_DOMAIN}", "bootstrapNodePort": _BOOTSTRAP_PORT},
        "podSecurityContext": {"runAsUser": _USER, "runAsGroup": None, "fsGroup": _USER},
        "monitoring": {"enabled": False},
        "settings": {"offsets.topic.num.partitions": 3},
        "controllers": LITTLE_CPU,
        "brokers": LITTLE_CPU | {"heap": "512m", "storage": {"volumes": 2}},
    }


def _add_user(cluster: Cluster, password: str) -> None:
    user = ("--entity-type=users", "--entity-name=alice", f"--add-config=SCRAM-SHA-512=[password={password}]")
    cluster.tool("kafka-configs.sh", *ADMIN, "--alter", *user)
    rights = ("--allow-principal=User:alice", "--producer", "--consumer", "--topic=orders", "--group=orders")
    cluster.tool("kafka-acls.sh", *ADMIN, "--add", *rights)
    cluster.tool("kafka-topics.sh", *ADMIN, "--create", "--topic=orders", "--partitions=3")
