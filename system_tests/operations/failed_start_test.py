"""The remedies under "A node does not start" in docs/operations/outage.md."""

import json
import re
import shlex

from ducktape.mark import matrix

from harness.cluster.node import METADATA, KafkaNode
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib import expect, outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.controllers import standby
from system_tests.lib.failed_starts import EXITS, start_fails, wait_exit
from system_tests.lib.new_disks import format_new_disk


class FailedStart(RackTest):
    """One broker, which has the only copy of the records."""

    @matrix(stock=[False, True])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_files_that_a_power_cut_has_emptied(self, stock: bool) -> None:
        """The broker loses its metadata log, which only stops stock Kafka, and the controller its bootstrap file."""
        spec = self.spec("a:1", distribution="stock" if stock else "", settings=PATIENT)
        with self.racks(spec, [*outages.ALLOWED, EXITS], shared=False) as kafka:
            self.topics(kafka).create("orders", [[1]])
            sent = self.produce(kafka, "before", "orders")
            expect.all_acknowledged(sent, 20)
            broker, controller = kafka.node("a1"), kafka.node("ctrl-1")

            kafka.kafka.kill(broker.name)
            metadata = f"{broker.data_dir}/{METADATA}"
            assert broker.host.shell(f"truncate --size 0 {shlex.quote(metadata)}/*.log").code == 0
            if stock:
                start_fails(kafka, broker.name, "Expected to be Follower")
                broker.host.remove(broker.quorum_state_file)
            kafka.kafka.start(broker.name)

            kafka.kafka.kill(controller.name)
            bootstrap = f"{controller.data_dir}/bootstrap.checkpoint"
            controller.host.write(bootstrap, "")
            start_fails(kafka, controller.name, "No FeatureLevelRecord")
            controller.host.remove(bootstrap)
            kafka.kafka.start(controller.name)
            kafka.kafka.wait_in_sync()
            expect.once_each([sent], self.read(kafka, "orders"))
            level = "kraft.version.*FinalizedVersionLevel: 1" if stock else "rackspan.version.*FinalizedVersionLevel: 4"
            assert re.search(level, kafka.tool("kafka-features.sh", "describe"))

    @matrix(stock=[False, True])  # type: ignore[untyped-decorator]
    def test_a_defeated_candidate_beside_a_new_disk_stops_only_stock_kafka(self, stock: bool) -> None:
        """The candidate resumes its lost election, and a voter that knows the epoch but no leader rejects that."""
        distribution = "stock" if stock else ""
        spec = self.spec(
            "a:1", distribution=distribution, controllers=3, features={"kraft.version": 0}, settings=PATIENT
        )
        with self.racks(spec, [*outages.ALLOWED, *([EXITS] if stock else [])], shared=False) as kafka:
            self.topics(kafka).create("orders", [[1]])
            sent = self.produce(kafka, "before", "orders")
            expect.all_acknowledged(sent, 20)
            (active,) = kafka.kafka.select("controller")
            candidate, emptied = map(kafka.node, standby(kafka))
            kafka.kafka.kill("all")
            format_new_disk(kafka, emptied)
            election = json.loads(active.host.read(active.quorum_state_file))
            candidate.host.write(candidate.quorum_state_file, json.dumps(election | {"votedId": candidate.node.id}))
            # The emptied voter learns the epoch from the candidate, but only sometimes before the candidate gives up.
            emptied.host.run(["mkdir", "-p", f"{emptied.data_dir}/{METADATA}"])
            emptied.host.write(emptied.quorum_state_file, json.dumps(election | {"votedId": -1, "leaderId": -1}))
            started = _starts(kafka, emptied)
            emptied.start()
            wait_for(f"{emptied.name} to listen", lambda: _starts(kafka, emptied) > started, outages.SECONDS)
            candidate.start()
            if stock:
                wait_exit(candidate, "Received unexpected invalid request error")
            else:
                wait_for("a rejection", lambda: kafka.logged(emptied.name, "with illegal epoch"), outages.SECONDS)

            kafka.kafka.start([active.name, "a1"])
            kafka.kafka.start(candidate.name)
            kafka.kafka.stop(emptied.name)  # The quorum now needs the candidate.
            self.topics(kafka).create("later", [[1]])
            expect.once_each([sent], self.read(kafka, "orders"))


def _starts(kafka: KafkaRacks, node: KafkaNode) -> int:
    return len(kafka.logged(node.name, "Awaiting socket connections", ["server.log"]))
