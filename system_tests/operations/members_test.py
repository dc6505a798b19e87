"""The procedures and warnings of docs/operations/controllers.md for a quorum that has a leader."""

from harness.cluster.node import KafkaNode
from harness.cluster.server_properties import AUTO_JOIN
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.recording.metrics import scrape
from system_tests.lib import acks, controllers, outages
from system_tests.lib.base import RackTest
from system_tests.lib.outages import SECONDS, TWO_SITES
from system_tests.lib.writers import Writers

_CONVERT = "kraft.version=1"


class Members(RackTest):
    """Two brokers and three controllers. A producer runs throughout."""

    def test_a_wrong_address_blocks_the_conversion_and_is_reported_afterwards(self) -> None:
        """The address is first unused, and then that of another controller."""
        spec = self.spec("a:1,b:1,c:0", 3, features={"kraft.version": 0}, settings=acks.CALM)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            writers = self._write(kafka)
            wrong, other = _followers(kafka)
            unused = f"{wrong.node.address}:{wrong.node.port + 100}"
            _restart(kafka, wrong, {"advertised.listeners": f"CONTROLLER://{unused}"})
            named = f"Controller {wrong.node.id} advertises {unused}"
            warning = controllers.wait_warning(kafka, "status", "static-quorum", named, code=0)
            assert "kafka-features.sh" not in warning["text"]
            refused = controllers.attempt(kafka, wrong, _CONVERT)
            assert refused.code == 1 and named in refused.out + refused.err, refused

            _restart(kafka, wrong, {"advertised.listeners": ""})
            wait_for("the conversion", lambda: controllers.attempt(kafka, wrong, _CONVERT).code == 0, SECONDS)
            wrong, other = _followers(kafka)
            _restart(kafka, wrong, {"advertised.listeners": f"CONTROLLER://{other.node.endpoint}"})
            controllers.wait_warning(
                kafka, "audit", "wrong-controller-address", "belongs to another controller", code=1
            )
            _wait_metric(kafka, "UnreachableVoterCount", 1)

            kafka.kafka.stop(wrong.name)
            controllers.configure(wrong, {"advertised.listeners": "", "listeners": f"CONTROLLER://{unused}"})
            wrong.start()  # The harness would wait at the old port.
            endpoints = [f"CONTROLLER://{unused}"]
            wait_for("the rename", lambda: controllers.voters(kafka)[wrong.node.id]["endpoints"] == endpoints, SECONDS)
            kafka.kafka.kill("controller")
            self.topics(kafka).create("later", [[1]])
            writers.wait_writable()
            writers.finish()

    def test_a_removed_controller_stays_out_until_it_is_added(self) -> None:
        """The controllers join by themselves, and two of them are in rack a."""
        with self.racks(self.spec("a:1,b:1,c:0", 3, settings=acks.CALM), outages.ALLOWED, shared=False) as kafka:
            writers = self._write(kafka)
            everyone = kafka.kafka.select("controllers")
            moved, other = _followers(kafka)
            assert f"{AUTO_JOIN}=true" in moved.host.read(moved.properties_file)
            for node in (other, moved):
                _restart(kafka, node, {"broker.rack": "a"})
            controllers.wait_warning(kafka, "status", "controllers-share-rack", "in rack a", code=0)
            _wait_metric(kafka, "CrowdedControllerRackCount", 1)

            directory = controllers.voters(kafka)[moved.node.id]["directoryId"]
            controllers.run(kafka, moved, "remove-controller", ID=str(moved.node.id), DIRECTORY_ID=directory)
            wait_for("its attempt to join", lambda: kafka.logged(moved.name, "removed from the voters"), SECONDS)
            controllers.wait_warning(
                kafka, "status", "too-few-voters", f"Controller {moved.node.id} runs without", code=1
            )
            _wait_metric(kafka, "ObserverControllerCount", 1)
            assert moved.node.id not in controllers.voters(kafka)
            controllers.run(kafka, moved, "add-controller")
            controllers.wait_voters(kafka, everyone)

            kafka.kafka.kill(moved.name)
            controllers.wait_warning(kafka, "audit", "controller-down", f"Controller {moved.node.id} is down", code=0)
            _wait_metric(kafka, "OfflineVoterCount", 1)
            controllers.lose_disk(moved)
            controllers.configure(moved, {"broker.rack": "c"})
            controllers.run(kafka, moved, "kafka-storage.sh format")
            kafka.kafka.start(moved.name)
            status = controllers.ask(kafka, "status")[1]
            racks = {voter["id"]: voter["rack"] for voter in status["cluster"]["voters"]}
            assert (racks[other.node.id], racks[moved.node.id]) == ("a", "c"), status
            assert controllers.voters(kafka)[moved.node.id]["directoryId"] != directory
            writers.wait_writable()
            writers.finish()

    def _write(self, kafka: KafkaRacks) -> Writers:
        writers = Writers(self, kafka)
        writers.add("orders", [[1, 2], [2, 1]], "all", **TWO_SITES)
        return writers


def _followers(kafka: KafkaRacks) -> list[KafkaNode]:
    (leader,) = kafka.kafka.select("controller")
    return [node for node in kafka.kafka.select("controllers") if node.name != leader.name]


def _restart(kafka: KafkaRacks, node: KafkaNode, settings: dict[str, str]) -> None:
    kafka.kafka.stop(node.name)
    controllers.configure(node, settings)
    kafka.kafka.start(node.name)


def _wait_metric(kafka: KafkaRacks, name: str, value: int) -> None:
    def has_value() -> bool | Pending:
        (active,) = kafka.kafka.select("controller")
        found = [s.value for s in scrape(active.node) if s.name == f"kafka_controller_KafkaController_{name}"]
        return found == [value] or Pending(str(found))

    wait_for(f"{name} to be {value}", has_value, SECONDS, every=1)
