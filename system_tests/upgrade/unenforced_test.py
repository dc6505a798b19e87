"""A value in server.properties is enforced, stops its node, or is overridden (docs/reference/configuration.md)."""

from harness.admin.cluster_defaults import set_default
from harness.admin.topics import MIN_RACKS
from harness.common.wait import wait_for
from harness.recording.log_errors import Allowed
from system_tests.lib import expect
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.failed_starts import run_to_its_end

NOTE = f"{MIN_RACKS}=2 in server.properties of node 1 is not enforced, because only the cluster default applies"
GAUGE = "kafka_server_ReplicaManager_UnenforcedSettingCount"
REFUSAL = f"This node does not start, because {MIN_RACKS}=2 in its server.properties would not be enforced"
EXITS = Allowed(
    "ERROR .*(Fatal error during broker startup|Exiting Kafka due to fatal exception|This node does not start)",
    "two nodes are started with a value that they must refuse",
)


class Unenforced(RackTest):
    """Broker 1 alone has min.insync.racks=2 in its server.properties."""

    def test_a_new_cluster_takes_the_value_and_reports_a_default_that_overrides_it(self) -> None:
        """Topics are described with the value in force."""
        spec = self.spec("a:1", settings=PATIENT, nodes={"a1": {"settings": {MIN_RACKS: 2}}})
        with self.racks(spec, shared=False) as kafka:
            topics = self.topics(kafka)
            topics.create("orders", [[1]])
            assert topics.config("orders")[MIN_RACKS].value == "2"
            self.wait_metric(kafka, GAUGE, 0)

            set_default(kafka.bootstrap.split(","), MIN_RACKS, "1")
            self.wait_metric(kafka, GAUGE, 1)
            assert topics.config("orders")[MIN_RACKS].value == "1"
            for command in (
                ("kafka-configs.sh", "--describe", "--entity-type", "brokers", "--entity-name", "1"),
                ("kafka-racks.sh", "status"),
                ("kafka-racks.sh", "audit"),
                ("kafka-racks.sh", "preflight", "--set", "min.insync.replicas=1"),
            ):
                shown = kafka.try_tool(*command)
                assert NOTE in shown.out + shown.err, shown
            wait_for("rackspan status to report it", lambda: NOTE in "".join(kafka.kafka.status().unenforced), 60)
            warning = f"WARN {MIN_RACKS}=2 in server.properties is ignored"
            wait_for("the warning", lambda: bool(kafka.logged("brokers", warning, ["server.log"])), 60)

            set_default(kafka.bootstrap.split(","), MIN_RACKS, "3")
            self.wait_metric(kafka, GAUGE, 0)
            assert kafka.kafka.status().unenforced == ()

    def test_leaving_level_0_takes_the_value_and_no_node_starts_without_a_default(self) -> None:
        """Level 0 is the state in the middle of an upgrade from stock Kafka."""
        nodes = {"a1": {"settings": {MIN_RACKS: 2}}}
        spec = self.spec("a:1,b:1", 3, settings=PATIENT, nodes=nodes, features={"rackspan.version": 0})
        with self.racks(spec, [EXITS], shared=False) as kafka:
            self.topics(kafka).create("orders", [[1, 2]])
            kafka.tool("kafka-features.sh", "upgrade", "--feature", "rackspan.version=4")
            kafka.kafka.stop("b1")
            kafka.wait_in_sync("orders", {1})
            expect.all_ended_with(self.produce(kafka, "one-rack", "orders", 5, retries=0), 5, expect.REFUSED)
            kafka.kafka.start("b1")

            for value in ("1", None):
                set_default(kafka.bootstrap.split(","), MIN_RACKS, value)
            for name in ("a1", "ctrl-3"):
                node = kafka.node(name)
                kafka.kafka.stop(name)
                text = node.host.read(node.properties_file)
                node.host.write(node.properties_file, f"{text}{MIN_RACKS}=2\n")
                code, printed = run_to_its_end(node)
                assert code == 1 and REFUSAL in printed, printed[-2000:]
                node.host.write(node.properties_file, text)
            set_default(kafka.kafka.alive_brokers(), MIN_RACKS, "2")
            kafka.kafka.start("ctrl-3")
            kafka.kafka.start("a1")
            kafka.wait_in_sync("orders")
