"""Events that look like lost metadata to a node, but after which stock Kafka serves all records."""

from ducktape.mark import matrix

from harness.cluster.node import METADATA, KafkaNode
from harness.common.wait import wait_for
from harness.recording.segment_files import segments
from harness.spec.topology import CONTROLLER_PORT
from system_tests.lib import backups, expect, outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.failed_starts import EXITS, wait_exit
from system_tests.lib.outages import SECONDS

_SETTINGS = {**PATIENT, "metadata.max.idle.interval.ms": 500}  # Kafka's default


class MetadataGuard(RackTest):
    """One broker and the only controller."""

    @matrix(stock=[False, True])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_a_broker_serves_after_the_controller_has_lost_no_ops(self, stock: bool) -> None:
        """Kafka stops the broker once, because it must truncate below its high watermark."""
        spec = self.spec("a:1", distribution="stock" if stock else "", settings=_SETTINGS)
        with self.racks(spec, [*outages.ALLOWED, EXITS], shared=False) as kafka:
            self.topics(kafka).create("orders", [[1]])
            sent = self.produce(kafka, "before", "orders")
            expect.all_acknowledged(sent, 20)
            broker, controller = kafka.node("a1"), kafka.node("ctrl-1")
            backups.back_up(controller, "backup")
            _wait_for_no_ops(broker)
            kafka.kafka.kill(controller.name)
            backups.restore(controller, "backup")
            controller.start()
            wait_exit(broker, "below the current high watermark")
            kafka.kafka.start("all")
            kafka.kafka.wait_in_sync()
            expect.once_each([sent], self.read(kafka, "orders"))

    @matrix(stock=[False, True])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_a_single_node_starts_with_a_metadata_log_that_is_older_than_its_other_files(self, stock: bool) -> None:
        """A backup copied the metadata log first, and a topic was created before it copied the rest."""
        spec = self.spec("a:1", distribution="stock" if stock else "", settings=_SETTINGS)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            node = kafka.node("a1")
            kafka.kafka.kill("all")
            _format_as_single_node(node, kafka.kafka.state.cluster_id)
            kafka.kafka.start(node.name)
            self.topics(kafka).create("orders", [[1]])
            sent = self.produce(kafka, "before", "orders")
            expect.all_acknowledged(sent, 20)
            log, older = f"{node.data_dir}/{METADATA}", f"{node.host.root}/older"
            node.host.run(["cp", "-a", log, older])
            self.topics(kafka).create("meanwhile", [[1]])
            kafka.kafka.kill(node.name)
            node.host.remove(log)
            node.host.run(["mv", older, log])
            kafka.kafka.start(node.name)
            kafka.kafka.wait_in_sync()
            expect.once_each([sent], self.read(kafka, "orders"))
            assert bool(kafka.logged(node.name, "This node continues without it")) != stock


def _wait_for_no_ops(node: KafkaNode) -> None:
    """Waits until the node's metadata log has grown by several batches."""

    def size() -> int:
        return sum(map(len, segments(node, METADATA)))

    enough = size() + 300
    wait_for("no-op records", lambda: size() > enough, SECONDS, every=0.5)


def _format_as_single_node(broker: KafkaNode, cluster_id: str) -> None:
    """Makes a stopped broker a new cluster with both roles, which a spec cannot describe."""
    controller = f"{broker.node.address}:{CONTROLLER_PORT}"
    changed = (
        "process.roles=broker,controller",
        f"listeners=PLAINTEXT://{broker.node.endpoint},CONTROLLER://{controller}",
        f"controller.quorum.bootstrap.servers={controller}",
    )
    broker.host.write(broker.properties_file, broker.host.read(broker.properties_file) + "\n".join(changed))
    broker.host.run(["find", broker.data_dir, "-mindepth", "1", "-delete"])
    done = broker.tool(
        "kafka-storage.sh", "format", f"--cluster-id={cluster_id}", "--config", broker.properties_file, "--standalone"
    )
    assert done.code == 0, done
