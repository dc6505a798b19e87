"""Real nodes with the settings of the chart's pods, without Kubernetes."""

import os
import subprocess
from pathlib import Path

import pytest
from confluent_kafka import KafkaError, Producer
from confluent_kafka.admin import AdminClient, NewTopic  # type: ignore[attr-defined]

from harness.admin.topics import Topics
from harness.common.wait import wait_for
from harness.tests.support.chart import rendered
from harness.tests.support.limits import STUCK
from harness.tests.support.local_pods import CONTROLLER, SMALL, local_pods

pytestmark = pytest.mark.cluster

USER = 1000680000  # from a range that OpenShift gives a namespace
JAAS = """
KafkaServer {
  org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="a" user_admin="a";
  org.apache.kafka.common.security.scram.ScramLoginModule required;
};
"""
CERTIFICATE = """openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=kafka \
  -addext subjectAltName=DNS:localhost -keyout tls.key -out tls.crt && cp tls.crt ca.crt"""


def write(settings: dict[str, str], topic: str, partitions: int) -> list[KafkaError | None]:
    """The outcome of one write to each partition."""
    outcomes: list[KafkaError | None] = []
    producer = Producer(settings | {"acks": "all"})
    for partition in range(partitions):
        producer.produce(topic, b"record", partition=partition, on_delivery=lambda error, _: outcomes.append(error))
    producer.flush(STUCK)
    return outcomes


def is_connected(port: int) -> bool:
    rows = (line.split() for file in Path("/proc/net").glob("tcp*") for line in file.read_text().splitlines())
    return any(row[1].endswith(f":{port:04X}") and row[3] == "01" for row in rows)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can run a node as another user")
def test_nodes_of_any_user_fill_both_volumes_while_they_move_to_the_replication_listener(helm: Path) -> None:
    values = SMALL | {"brokers": {"heap": "256m", "storage": {"volumes": 2}}}
    before, after = (
        rendered(helm, values | {"replicationListener": {"enabled": True, "used": u}}) for u in (False, True)
    )
    with local_pods() as pods:
        for objects, name in ((after, CONTROLLER), (before, "kafka-a"), (after, "kafka-b")):
            pods.start(objects, name, USER)
        pods.wait_ready()
        bootstrap = f"localhost:{pods.port('kafka-a', 9092)}"
        Topics(bootstrap).create("orders", [[100, 200], [200, 100]])
        assert write({"bootstrap.servers": bootstrap}, "orders", 2) == [None, None]
        assert is_connected(pods.port("kafka-a", 9091)) and not is_connected(pods.port("kafka-b", 9091))
        logs = list(pods.folder.glob("kafka-a/var/lib/kafka/*/log/orders-*"))
        assert {(log.parents[1].name, log.stat().st_uid) for log in logs} == {("data", USER), ("data-1", USER)}


def test_the_external_listener_admits_only_known_users(helm: Path, tmp_path: Path) -> None:
    for folder in ("tls", "sasl"):
        (tmp_path / folder).mkdir()
    (tmp_path / "sasl" / "jaas.conf").write_text(JAAS)
    subprocess.run(CERTIFICATE, shell=True, cwd=tmp_path / "tls", check=True, capture_output=True)
    secure = {"tls": {"secretName": "a"}, "sasl": {"secretName": "b"}, "external": {"enabled": True, "host": "outside"}}
    objects = rendered(helm, SMALL | secure | {"minInsyncRacks": 1, "minInsyncReplicas": 1})
    with local_pods() as pods:
        for name in (CONTROLLER, "kafka-a"):
            pods.start(objects, name, secrets=tmp_path)
        pods.wait_ready()
        settings = {
            "bootstrap.servers": f"localhost:{pods.port('kafka-a', 9094)}",
            "security.protocol": "SASL_SSL",
            "ssl.ca.location": str(tmp_path / "tls" / "ca.crt"),
            "sasl.mechanism": "PLAIN",
            "sasl.username": "admin",
            "sasl.password": "a",
        }
        admin = AdminClient(dict(settings))
        admin.create_topics([NewTopic("orders", 1, 1)])["orders"].result(STUCK)
        assert write(settings, "orders", 1) == [None]
        errors: list[KafkaError] = []
        stranger = Producer(settings | {"sasl.password": "b", "error_cb": errors.append})

        def is_rejected() -> bool:
            stranger.poll(0.1)
            return "_AUTHENTICATION" in [error.name() for error in errors]

        wait_for("the wrong password to be rejected", is_rejected, STUCK)
