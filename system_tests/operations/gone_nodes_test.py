"""Nodes that no longer exist are removed, as the rejections of a level and of a rack minimum advise."""

import json
import re

from harness.admin.topics import MIN_RACKS
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.spec.rackspan_level import FEATURE
from system_tests.lib import expect, outages, printed
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.writers import Writers

NODES = {"a2": {"distribution": "stock"}, "b2": {"rack": ""}, "ctrl-3": {"distribution": "stock"}}
RAISE = "upgrade --feature rackspan.version=4"
UNREGISTER = "no longer exist with kafka-cluster.sh unregister"
QUORUM = "kafka-metadata-quorum.sh"


class GoneNodes(RackTest):
    """Broker 2 and controller 103 run stock Kafka, and broker 4 has no rack. Both brokers have replicas."""

    def test_removing_them_keeps_every_record(self) -> None:
        """The producer runs throughout."""
        spec = self.spec(
            "a:2,b:2", controllers=3, profile="kafka-defaults", settings=PATIENT, features={FEATURE: 0}, nodes=NODES
        )
        allowed = [*outages.ALLOWED, expect.CHANGE_REFUSED, expect.LEFT_BEFORE_CONNECTED]
        with self.racks(spec, allowed, shared=False) as kafka:
            writers, topics = Writers(self, kafka), self.topics(kafka)
            writers.add("orders", [[2, 1, 3], [4, 3, 1]], "all", min_insync_replicas=2)
            writers.wait_writable()
            kafka.kafka.stop(list(NODES))

            refused = kafka.try_tool("kafka-features.sh", *RAISE.split())
            said = refused.out + refused.err
            assert "broker 2, controller 103" in said and UNREGISTER in said and "remove-controller" in said, refused
            unregister(kafka, 2)
            remove_controller(kafka, 103)
            printed.run(kafka.node("a1"), printed.page("upgrade.md", kafka.bootstrap), RAISE)

            said = expect.refusal(lambda: topics.set("orders", MIN_RACKS, 2))
            assert "brokers [4] have no broker.rack" in said and UNREGISTER in said, said
            unregister(kafka, 4)
            topics.set("orders", MIN_RACKS, 2)
            writers.wait_writable()
            writers.finish()


def unregister(kafka: KafkaRacks, broker: int) -> None:
    """Unregisters a broker with Kafka's tool."""
    done = kafka.node("a1").tool("kafka-cluster.sh", "unregister", "-b", kafka.bootstrap, "--id", str(broker))
    assert done.code == 0, done


def remove_controller(kafka: KafkaRacks, controller: int) -> None:
    """Removes a voter with Kafka's tool."""
    described = kafka.tool(QUORUM, "describe", "--status")
    (voters,) = re.findall(r"^CurrentVoters:\s*(.*)$", described, re.M)
    (directory,) = (voter["directoryId"] for voter in json.loads(voters) if voter["id"] == controller)
    kafka.tool(QUORUM, "remove-controller", "--controller-id", str(controller), "--controller-directory-id", directory)
