"""A cluster of 4.3.1-4, which has no relay, is upgraded and rolled back under load with the relay's setting stored."""

from __future__ import annotations

from typing import Any

from harness.admin.reassignment import lead
from harness.cluster.dynamic_defaults import set_default
from system_tests.lib import acks, outages
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.releases import FOURTH, needs_release, release
from system_tests.replication.relay import meters
from system_tests.replication.relay.trials import ENABLE, RelayTest, Trials

ALL = [1, 2, 3]
LEADER, RELAY, MATE, CONTROLLER = "a1", "b1", "b2", "ctrl-1"


class MixedBuilds(RelayTest):
    """Each of leader, relay and mate is once the only broker of the earlier release."""

    @needs_release(FOURTH)
    def test_release_4_is_upgraded_and_rolled_back(self) -> dict[str, Any]:
        """The rollback of the relay follows a crash. Producers of both acks values write throughout."""
        current, fourth = self.spec("a:1").distribution, str(release(FOURTH).home)
        with self.racks(self.cluster("a:1,b:2", {}, distribution=fourth), outages.ALLOWED, shared=False) as kafka:
            cluster, trials = kafka.kafka, Trials(self, kafka, "b")
            trials.load("all", [ALL, ALL])
            trials.writers.add("quorum", [ALL], acks.QUORUM, **TWO_RACKS)
            trials.writers.wait_writable()

            def restart(name: str, distribution: str, *, relayed: bool = False, crash: bool = False) -> None:
                build = "the current build" if distribution == current else "4.3.1-4"
                with trials.trial(
                    f"{len(trials.figures) + 1}: {name} on {build}", [kafka.node(name).node.id], relayed=relayed
                ):
                    (cluster.kill if crash else cluster.stop)(name)
                    cluster.start(name, distribution=distribution)
                    for topic in ("all", "quorum"):
                        lead(cluster, topic, [0, 1], SECONDS)

            restart(CONTROLLER, current)
            restart(MATE, current)
            set_default(cluster.alive_brokers(), ENABLE, "true")
            meters.wait_unserved(kafka, MATE, RELAY)
            restart(RELAY, current)
            assert meters.traffic(*cluster.select([RELAY, MATE])).relayed == 0, "an old leader cannot refer"
            restart(LEADER, current, relayed=True)

            restart(RELAY, fourth, crash=True)
            restart(RELAY, current, relayed=True)
            restart(MATE, fourth)

            for name in (LEADER, RELAY, CONTROLLER):
                restart(name, fourth)
            everywhere = ("--entity-type", "brokers", "--entity-default")
            kafka.tool("kafka-configs.sh", *everywhere, "--alter", "--delete-config", ENABLE, seconds=SECONDS)
            return trials.finish()
