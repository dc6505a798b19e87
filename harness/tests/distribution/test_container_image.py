"""The image as its users start it, on an engine of the tests: a node for a first try, and one set by variables."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic
from docker.types import IPAMConfig, IPAMPool

from harness.common.jvm_flags import QUICK
from harness.common.progress import Progress
from harness.common.wait import Pending, wait_for
from harness.distribution import container_image
from harness.distribution.locate import find
from harness.tests.support.limits import STUCK

pytestmark = pytest.mark.variant

NET = "198.19.77"
ADDRESS = f"{NET}.10"
ID = "u1f0mCSBTk6UBl3gqAEYdg"
DATA = "/var/lib/kafka/data"
READINESS = "/opt/kafka/docker/readiness.sh"
SMALL = {"KAFKA_HEAP_OPTS": "-Xmx384m", "KAFKA_JVM_PERFORMANCE_OPTS": " ".join(QUICK)}
# As the pods of config/kubernetes have it. A tmpfs of Docker belongs to root; an emptyDir does not.
RESTRICTED: dict[str, Any] = {
    "user": "1000:1000",
    "read_only": True,
    "tmpfs": {"/tmp": "exec", "/opt/kafka/logs": "uid=1000"},
    "cap_drop": ["ALL"],
    "security_opt": ["no-new-privileges"],
}
NODE = {
    **SMALL,
    "CLUSTER_ID": ID,
    "KAFKA_PROCESS_ROLES": "broker,controller",
    "KAFKA_NODE_ID": "7",
    "KAFKA_BROKER_RACK": "a",
    "KAFKA_CONTROLLER_QUORUM_VOTERS": f"7@{ADDRESS}:9093",
    "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
    "KAFKA_LISTENERS": f"PLAINTEXT://:9092,CONTROLLER://{ADDRESS}:9093",
    "KAFKA_ADVERTISED_LISTENERS": f"PLAINTEXT://{ADDRESS}:9092",
    "KAFKA_MIN_INSYNC_RACKS": "2",
    "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1",
    "KAFKA_SOME__UNKNOWN_KEY": "x",
}


@pytest.fixture(scope="module")
def image(engine: Any) -> str:
    return container_image.make(engine, find("rackspan"), Progress())


@contextmanager
def started(engine: Any, image: str, variables: dict[str, str], **more: Any) -> Iterator[Any]:
    """A container for the time of a `with` block, its volumes included."""
    container = engine.containers.run(image, detach=True, environment=variables, **more)
    try:
        yield container
    finally:
        container.remove(force=True, v=True)


def wait_healthy(container: Any) -> None:
    def health() -> bool | Pending:
        container.reload()
        state = container.attrs["State"]
        assert state["Running"], container.logs()[-3000:]
        return state["Health"]["Status"] == "healthy" or Pending(str(state["Health"])[-400:])

    wait_for("a healthy container", health, STUCK, at_once=AssertionError)


def wait_ready(container: Any) -> None:
    def readiness() -> bool | Pending:
        container.reload()
        assert container.attrs["State"]["Running"], container.logs()[-3000:]
        done = container.exec_run(READINESS)
        return done.exit_code == 0 or Pending(done.output.decode())

    wait_for("a ready container", readiness, STUCK, every=1, at_once=AssertionError)


def run(container: Any, script: str, code: int = 0) -> str:
    done = container.exec_run(["bash", "-c", script])
    assert done.exit_code == code, done.output
    return str(done.output.decode())


def printed(container: Any, script: str) -> str:
    """The output of a script that changes nothing. A busy engine loses that of a short command now and then."""
    return wait_for(f"output of {script[:60]}", lambda: run(container, script) or Pending("no output"), STUCK)


def test_a_container_without_variables_is_a_node_that_keeps_its_records(engine: Any, image: str) -> None:
    """Runs as the user 1000, is healthy, and after a clean shutdown starts on the same volume without formatting."""
    kafka = "kafka-console-{}.sh --bootstrap-server localhost:9092 --topic t"
    read = kafka.format("consumer") + " --from-beginning --max-messages 1 --timeout-ms 60000 2> /dev/null"
    with started(engine, image, SMALL) as node:
        wait_healthy(node)
        assert (
            printed(node, "id -u; ps -o user= -p 1; ps -o args= --ppid 1 | grep -o kafka.Kafka")
            == "1000\nappuser\nkafka.Kafka\n"
        )
        run(node, f"echo kept | {kafka.format('producer')}")
        node.stop(timeout=60)
        first = node.logs().decode()
        assert f"Formatting dynamic metadata voter directory {DATA}" in first and "shut down completed" in first
        assert "FeatureLevelRecord(name='rackspan.version', featureLevel=4)" in first
        assert node.wait()["StatusCode"] == 143  # by SIGTERM, not by SIGKILL after the time-out
        node.start()
        wait_healthy(node)
        assert node.logs().decode().count("Formatting") == first.count("Formatting")
        assert printed(node, read) == "kept\n"
        run(node, "sed -i 's/:9092/:9099/' /tmp/kafka/server.properties")
        assert "nothing listens on localhost:9099" in run(node, "/opt/kafka/docker/healthcheck.sh", 1)


def test_variables_make_a_node_of_a_rack(engine: Any, image: str) -> None:
    """The rack and the cluster default are in force, without rights and on a read-only file system; data of another
    cluster is refused, in one line.
    """
    net = engine.networks.create("apart", ipam=IPAMConfig(pool_configs=[IPAMPool(subnet=f"{NET}.0/24")]))
    endpoint = {"apart": engine.api.create_endpoint_config(ipv4_address=ADDRESS)}
    try:
        with started(engine, image, NODE, network="apart", networking_config=endpoint, **RESTRICTED) as node:
            wait_healthy(node)
            assert "some_unknown.key=x" in printed(node, "cat /tmp/kafka/server.properties").splitlines()
            client = AdminClient({"bootstrap.servers": f"{ADDRESS}:9092"})
            assert client.describe_cluster().result().nodes[0].rack == "a"
            topics = [NewTopic("two", 1, 1), NewTopic("one", 1, 1, config={"min.insync.racks": "1"})]
            for created in client.create_topics(topics).values():
                created.result()
            assert "INVALID_CONFIG" in refusal("two") and not refusal("one")  # a single replica is never in two racks
            assert stored("one") == "value"
            other = {**NODE, "CLUSTER_ID": "AnotherIdOfACluster1AA"}
            with started(engine, image, other, volumes_from=[node.id]) as wrong:
                assert wrong.wait()["StatusCode"] == 1
                error = wrong.logs().decode()
                assert error.startswith(
                    "error: CLUSTER_ID is AnotherIdOfACluster1AA, but the data of this node belongs"
                )
                assert f"to cluster {ID}. " in error
    finally:
        net.remove()


def test_a_restarted_node_on_volume_roots_becomes_ready(engine: Any, image: str, tmp_path: Path) -> None:
    """Its log and metadata directories have a lost+found that only root can read. The kill leaves a stale state."""
    volumes = {}
    for name, place in {"data": DATA, "metadata": "/metadata"}.items():
        (tmp_path / name / "lost+found").mkdir(0o700, parents=True)
        os.chown(tmp_path / name, 0, container_image.USER)
        (tmp_path / name).chmod(0o2775)
        volumes[str(tmp_path / name)] = {"bind": place}
    variables = {**SMALL, "KAFKA_METADATA_LOG_DIR": "/metadata"}
    with started(engine, image, variables, volumes=volumes, user="1000:1000") as node:
        wait_ready(node)
        node.kill()
        node.wait()
        node.start()
        is_ready = node.exec_run(READINESS).exit_code == 0
        assert not is_ready or node.logs().count(b"This node is ready") == 2
        wait_ready(node)
        assert "kafka.Kafka" in printed(node, "read -r pid _ < /tmp/kafka/readiness; ps -o args= -p $pid")


def test_java_has_the_modules_for_kerberos_ldap_and_jmx(engine: Any, image: str) -> None:
    with started(engine, image, {}, command=["sleep", "infinity"]) as container:
        modules = {line.partition("@")[0] for line in printed(container, "java --list-modules").splitlines()}
    assert {"jdk.security.auth", "jdk.security.jgss", "java.naming", "jdk.naming.dns", "jdk.naming.rmi"} <= modules


def test_starts_as_testcontainers_does(engine: Any, image: str) -> None:
    """Testcontainers replaces the command, calls the official start script and waits for a log line."""
    variables = {
        **NODE,
        "KAFKA_CONTROLLER_QUORUM_VOTERS": "7@localhost:9094",
        "KAFKA_LISTENERS": "CONTROLLER://:9094,PLAINTEXT://:9092,BROKER://:9093",
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,BROKER:PLAINTEXT",
        "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
        "KAFKA_LOG4J_ROOT_LOGLEVEL": "INFO",
        "KAFKA_JMX_PORT": "9999",
        "KAFKA_JMX_HOSTNAME": "localhost",
    }
    script = "export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092,BROKER://localhost:9093; "
    with started(engine, image, variables, command=["sh", "-c", script + container_image.RUN]) as node:
        wait_healthy(node)
        line = b"Transitioning from RECOVERY to RUNNING"
        wait_for("the log line", lambda: line in node.logs() or Pending(str(node.logs()[-400:])), STUCK)
        assert printed(node, f"stat -c %a {DATA}/__cluster_metadata-0/*.log") == "660\n"
        tool = "kafka-jmx.sh --jmx-url service:jmx:rmi:///jndi/rmi://localhost:9999/jmxrmi --one-time"
        output = printed(node, f"{tool} --object-name kafka.server:type=KafkaServer,name=BrokerState")
        assert "BrokerState:Value" in output


def test_a_controller_is_healthy_once_it_has_a_quorum(engine: Any, image: str) -> None:
    def controller(node_id: int) -> dict[str, str]:
        return {
            **SMALL,
            "CLUSTER_ID": ID,
            "KAFKA_PROCESS_ROLES": "controller",
            "KAFKA_NODE_ID": str(node_id),
            "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9091,2@localhost:9092,3@localhost:9093",
            "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
            "KAFKA_LISTENERS": f"CONTROLLER://localhost:909{node_id}",
        }

    with started(engine, image, controller(1)) as first:

        def waits_for_quorum() -> bool | Pending:
            done = first.exec_run("/opt/kafka/docker/healthcheck.sh")
            assert done.exit_code == 1, "healthy without a quorum"
            return b"has not caught up with the quorum" in done.output or Pending(done.output.decode())

        wait_for("the controller's listener", waits_for_quorum, STUCK)
        network = f"container:{first.id}"
        with (  # The first election of a cluster waits for all voters.
            started(engine, image, controller(2), network_mode=network) as second,
            started(engine, image, controller(3), network_mode=network) as third,
        ):
            for container in (first, second, third):
                wait_healthy(container)


def refusal(topic: str) -> str:
    """The error of a write with acks=all; "" if it was acknowledged."""
    errors: list[str] = []
    settings = {"bootstrap.servers": f"{ADDRESS}:9092", "acks": "all", "retries": 0, "message.timeout.ms": 60000}
    producer = Producer(settings)
    producer.produce(topic, "value", on_delivery=lambda e, _: errors.append(str(e or "")))
    producer.flush()
    return errors[0]


def stored(topic: str) -> str:
    """The first record of a topic."""
    consumer = Consumer({"bootstrap.servers": f"{ADDRESS}:9092", "group.id": "g"})
    consumer.assign([TopicPartition(topic, 0, 0)])
    record = consumer.poll(STUCK)
    consumer.close()
    assert record is not None
    return str((record.value() or b"").decode())
