"""The procedures of docs/operations/replace.md for controllers and whole racks."""

from harness.cluster.node import KafkaNode
from harness.cluster.server_properties import AUTO_JOIN
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.new_disk import wait_voters_missed
from harness.recording.log_errors import Allowed
from system_tests.lib import acks, backups, expect, outages
from system_tests.lib.base import RackTest
from system_tests.lib.controllers import outvote, standby
from system_tests.lib.failed_starts import LOST_METADATA, start_fails
from system_tests.lib.kafka_racks import ask
from system_tests.lib.new_disks import format_new_disk
from system_tests.lib.outages import TWO_SITES
from system_tests.lib.upgrades import RESTARTS

_RACKS = "a:1,b:1,c:0"
_STATIC = {"kraft.version": 0}
_ALLOWED = (*outages.ALLOWED, *RESTARTS)


class Replace(RackTest):
    """Two sites with a broker each, and three controllers that start as a static quorum."""

    def test_records_survive_a_lost_rack_before_and_after_the_conversion(self) -> None:
        """Both times, one controller is stale when a broker and a controller lose their disks and the others crash."""
        spec = self.spec(_RACKS, controllers=3, features=_STATIC, settings=acks.CALM)
        stops = Allowed(f"{LOST_METADATA}|[Ff]atal (error|exception)|while starting SharedServer", "the broker stops")
        with self.racks(spec, [*_ALLOWED, stops], shared=False) as kafka:
            self._lose_metadata_and_restore_it(kafka)
            self._convert_and_replace_a_rack(kafka)

    def _lose_metadata_and_restore_it(self, kafka: KafkaRacks) -> None:
        stale, emptied = (kafka.node(name) for name in standby(kafka))
        (complete,) = (n for n in kafka.kafka.select("controllers") if n not in (stale, emptied))
        kafka.kafka.kill(stale.name)
        self.topics(kafka).create("orders", [[1, 2], [2, 1]], **TWO_SITES)
        sent = self.produce(kafka, "before", "orders")
        expect.all_acknowledged(sent, 20)
        kafka.kafka.kill("all")
        a1, b1 = kafka.kafka.select("brokers")
        for node in (a1, emptied):
            format_new_disk(kafka, node)
        outvote(kafka, complete, stale, emptied)
        kafka.kafka.start(["a1", stale.name, emptied.name])
        assert "Recover from lost metadata" in start_fails(kafka, b1.name, LOST_METADATA)
        assert kafka.kafka.node_states(["b1"]) == {"b1": "failed"}

        kafka.kafka.kill("all")
        backups.give_metadata(backups.newest([complete, b1]), kafka.kafka.select("all"))
        format_new_disk(kafka, a1)
        kafka.kafka.start("all")
        kafka.kafka.wait_in_sync()
        expect.once_each([sent], self.read(kafka, "orders"))

    def _convert_and_replace_a_rack(self, kafka: KafkaRacks) -> None:
        assert _is_static(kafka, "audit")
        upgrade = ("kafka-features.sh", "upgrade", "--feature", "kraft.version=1")
        wait_for("the upgrade of kraft.version", lambda: kafka.try_tool(*upgrade).code == 0, outages.SECONDS)
        wait_for("the warning to end", lambda: not _is_static(kafka, "status"), outages.SECONDS)
        for node in kafka.kafka.select("all"):
            use_bootstrap_servers(node)
        kafka.kafka.stop("ctrl-3")
        self.topics(kafka).create("newer", [[1, 2], [2, 1]], **TWO_SITES)
        sent = self.produce(kafka, "newer", "newer")
        expect.all_acknowledged(sent, 20)
        kafka.kafka.kill("all")
        lost = kafka.kafka.select("rack:a")
        for node in lost:
            format_new_disk(kafka, node)
        kafka.kafka.start(["rack:b", "rack:c"])
        wait_voters_missed(kafka.kafka, lost)
        kafka.kafka.start("rack:a")
        kafka.kafka.wait_in_sync()
        kafka.kafka.stop("ctrl-2")  # The quorum now needs the new voter.
        self.topics(kafka).create("later", [[1, 2]])
        kafka.kafka.start("ctrl-2")
        expect.once_each([sent], self.read(kafka, "newer"))


def _is_static(kafka: KafkaRacks, verb: str) -> bool:
    return "static-quorum" in [warning["kind"] for warning in ask(kafka, verb)[1]["warnings"]]


def use_bootstrap_servers(node: KafkaNode) -> None:
    """Replaces the static voters in a node's settings for its next start."""
    lines = [line for line in node.host.read(node.properties_file).splitlines() if "quorum.voters" not in line]
    lines.append("controller.quorum.bootstrap.servers=" + ",".join(n.endpoint for n in node.plan.controllers))
    if node.node.role == "controller":
        lines.append(f"{AUTO_JOIN}=true")
    node.host.write(node.properties_file, "\n".join([*lines, ""]))
