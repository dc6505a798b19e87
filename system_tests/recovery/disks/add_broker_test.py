"""The procedure of docs/operations/rebalance.md that adds a broker."""

import json

from harness.admin.reassignment import places, wait_reassigned
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib import expect, printed
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.kafka_racks import ask
from system_tests.lib.new_disks import format_new_disk
from system_tests.lib.outages import SECONDS

_REASSIGN = "kafka-reassign-partitions.sh"


class AddBroker(RackTest):
    """A broker in each of three racks, and a new broker 4 in the last one."""

    def test_replicas_move_to_a_new_broker_without_a_failed_write(self) -> None:
        """rebalance fills the broker, and Kafka's tool empties it again with a plan of rebalance."""
        spec = self.spec("a:1,b:1,c:2", settings=PATIENT)
        with self.racks(spec, [expect.OVERTAKEN, expect.NEW_REPLICA], shared=False) as kafka:
            kafka.kafka.stop("c2")
            done = kafka.node("a1").tool("kafka-cluster.sh", "unregister", "-b", kafka.bootstrap, "--id", "4")
            assert done.code == 0, done
            self.topics(kafka).create("orders", [[1, 2, 3]] * 4, min_insync_replicas=2, min_insync_racks=2)
            writer = self.producer(kafka, "during", "orders", rate=100, duration=3600)
            format_new_disk(kafka, kafka.node("c2"))
            kafka.kafka.start("c2")

            wait_for("records in every partition", lambda: self._is_written(kafka), SECONDS)
            node, page = kafka.node("a1"), printed.page("rebalance.md", kafka.bootstrap)
            assert "Dry run: would move" in printed.run(node, page, "rebalance --dry-run")
            printed.run(node, page, "rebalance --throttle")
            assert {replicas[2] for replicas in places(kafka.kafka, "orders").values()} == {3, 4}

            plan = self.folder / "plan.json"
            options = ("--empty", "4", "--throttle", "1000000", "--plan-file", str(plan))
            advice = kafka.tool("kafka-racks.sh", "rebalance", *options)
            wanted = {p["partition"]: p["replicas"] for p in json.loads(plan.read_text())["partitions"]}
            code, preview = ask(kafka, "what-if", "--all-racks", "1", "--reassignment", str(plan))
            assert code == 0, preview
            printed.run(node, advice, "--execute")
            wait_reassigned(kafka.kafka, "orders", wanted)
            assert "Clearing" in kafka.tool(_REASSIGN, "--verify", "--reassignment-json-file", str(plan))

            sent = writer.end()
            assert ask(kafka, "audit")[1]["findings"] == []
            expect.all_acknowledged(sent, len(sent))
            expect.once_each([sent], self.read(kafka, "orders"))

    def _is_written(self, kafka: KafkaRacks) -> bool:
        return all(self.topics(kafka).high_watermark("orders", partition) > 100 for partition in range(4))
