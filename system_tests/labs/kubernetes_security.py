"""The phase of the Kubernetes stage that installs the chart again on its volumes, with TLS, SASL and the autopilot."""

import secrets
from pathlib import Path
from typing import Any

import yaml

from harness.common.progress import Progress
from harness.common.wait import wait_for
from harness.distribution.helm import CONFIG
from system_tests.labs.kubernetes_cluster import BROKERS, CONTROLLERS, Cluster, expect_failure
from system_tests.labs.kubernetes_phases import expect_voters
from system_tests.labs.stage import SLOW, expect

_ADMIN_FILE = "/etc/kafka/client/client.properties"
ADMIN = ("--command-config", _ADMIN_FILE)
_JAAS = """
KafkaServer {{
  org.apache.kafka.common.security.plain.PlainLoginModule required
    username="admin" password="{password}" user_admin="{password}";
  org.apache.kafka.common.security.scram.ScramLoginModule required;
}};
KafkaClient {{
  org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="{password}";
}};
"""
_CERTIFICATES = """
mkdir -p /lab/tls && cd /lab/tls
new="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
$new -subj /CN=authority -keyout ca.key -out ca.crt
$new -subj /CN=kafka -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key -addext "subjectAltName=$1" \
  -addext basicConstraints=CA:FALSE
"""
_READ = ("kafka-console-consumer.sh", "--topic=orders", "--partition=0", "--offset=earliest", "--timeout-ms=120000")


def secure(cluster: Cluster, out: Path, progress: Progress) -> None:
    """The cluster id and the records survive, only known users get in, and the roller and the autopilot work."""
    password, cluster_id = secrets.token_hex(12), cluster.cluster_id()
    values = create_secrets(cluster, password)
    cluster.tool("kafka-topics.sh", "--create", "--if-not-exists", "--topic=orders")
    cluster.tool("kafka-console-producer.sh", "--topic=orders", stdin="before\n")
    expect_failure("Keep the values of tls and sasl", lambda: cluster.helm("upgrade", values=values))
    with progress.step("installed again with TLS and SASL"):
        cluster.stop_brokers()
        cluster.lab.helm("uninstall", "kafka", "--wait", "--cascade=foreground")
        cluster.helm("install", values=values)
    expect(cluster.cluster_id() == cluster_id, "the same cluster id", cluster.cluster_id())
    expect(password not in cluster.lab.kubectl("get", "configmaps", "--output=yaml"), "no password in ConfigMaps", "")
    with progress.step("users and ACLs"):
        _check_users(cluster)
    with progress.step("volume of a secured controller replaced"):
        cluster.replace_volume(CONTROLLERS[0])
        expect_voters(cluster, *ADMIN)
    with progress.step("helm upgrade of the brokers, with the autopilot"):
        _check_upgrade(cluster, values)


def create_secrets(cluster: Cluster, password: str, *more_names: str) -> dict[str, Any]:
    """Creates the Secrets as the documentation describes them, and returns the values that name them."""
    lab, namespace = cluster.lab, cluster.lab.namespace
    names = (
        f"*.kafka-brokers.{namespace}.svc",
        "*.kafka-controllers",
        "kafka-brokers",
        "kafka",
        f"kafka.{namespace}.svc",
        *more_names,
    )
    lab.box.run("sh", "-ec", _CERTIFICATES, "sh", ",".join(f"DNS:{name}" for name in names))
    lab.kubectl("delete", "secret", "kafka-tls", "kafka-sasl", "--ignore-not-found")
    files = (f"--from-file=/lab/tls/{name}" for name in ("tls.crt", "tls.key", "ca.crt"))
    lab.kubectl("create", "secret", "generic", "kafka-tls", *files)
    jaas = lab.box.write("jaas.conf", _JAAS.format(password=password))
    lab.kubectl("create", "secret", "generic", "kafka-sasl", f"--from-file={jaas}")
    return {"tls": {"secretName": "kafka-tls", "clientAuth": True}, "sasl": {"secretName": "kafka-sasl"}}


def _check_users(cluster: Cluster) -> None:
    user = ("--entity-type=users", "--entity-name=alice", "--add-config=SCRAM-SHA-512=[password=right]")
    cluster.tool("kafka-configs.sh", *ADMIN, "--alter", *user)
    cluster.tool("kafka-acls.sh", *ADMIN, "--add", "--allow-principal=User:alice", "--operation=Read", "--topic=orders")

    def as_alice(password: str, *arguments: str) -> str:
        login = (
            f'org.apache.kafka.common.security.scram.ScramLoginModule required username="alice" password="{password}";'
        )
        script = f'cat {_ADMIN_FILE} - > /tmp/alice && exec "$@" --command-config /tmp/alice'
        settings = f"sasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config={login}\n"
        return cluster.tool("sh", "-c", script, "sh", *arguments, stdin=settings)

    read = as_alice("right", *_READ, "--max-messages=1")
    expect(read.split()[-1:] == ["before"], "the record from before the installation", read)
    expect_failure("Authorization failed", lambda: as_alice("right", "kafka-topics.sh", "--create", "--topic=other"))
    expect_failure("Authentication failed", lambda: as_alice("wrong", "kafka-topics.sh", "--list"))


def _check_upgrade(cluster: Cluster, values: dict[str, Any]) -> None:
    before = cluster.uids()
    policy = yaml.safe_load((CONFIG / "autopilot" / "policy.yaml").read_text())
    cluster.tool("kafka-topics.sh", *ADMIN, "--alter", "--topic=orders", "--partitions=3")
    more = {"brokers": {"heap": "768m"}, "autopilot": {"enabled": True, "policy": policy}}
    cluster.helm("upgrade", values=values | more)
    replaced = {name for name, uid in cluster.uids().items() if uid != before[name]}
    expect(replaced == set(BROKERS.values()) and not cluster.unready(), "new and ready brokers", replaced)

    def led_in_zone_a() -> bool:
        return cluster.tool("kafka-topics.sh", *ADMIN, "--describe", "--topic=orders").count("Leader: 100") == 3

    wait_for("the autopilot to move the leaders to zone-a", led_in_zone_a, SLOW, every=15)
