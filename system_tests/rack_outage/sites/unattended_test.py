"""An autopilot that runs beside other tools, as its metrics and its log show it."""

import json

from harness.common.wait import wait_for
from harness.faults.process import nodes_down
from harness.recording.degrades import ledger_ranges
from harness.spec.profiles import TIMEOUTS_ONLY
from system_tests.lib import outages, permissions
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.outages import SECONDS, TWO_SITES
from system_tests.lib.site_operator import Operator, wait_leaders
from system_tests.lib.writers import Writers

USER, TOPIC, OFFSETS = "autopilot", "orders", "__consumer_offsets"
POLICY = """
degrade: [{topics: [orders], after: 2s, restoreAfter: 2s, lease: 30s}]
leaders: [{topics: [orders], racks: [a, b], returnAfter: 1s}]
"""


class Unattended(RackTest):
    """One broker in each site. At first, the autopilot has no permission on the internal topic."""

    def test_permissions_renewals_and_undone_moves(self) -> None:
        """It reports the missing permission, backs off from a balancer, and renews without new ledger ranges."""
        spec = self.spec("a:1,b:1", users=[USER], settings=TIMEOUTS_ONLY | PATIENT)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            permissions.create(kafka, permissions.documented(USER, "autopilot", [TOPIC]))
            a, writers = Operator(kafka, "a1"), Writers(self, kafka)
            self.topics(kafka).create(OFFSETS, [[1, 2]], cleanup_policy="compact", **TWO_SITES)
            writers.add(TOPIC, [[2, 1]], "all", **TWO_SITES)
            a.write_policy(POLICY)
            a.start_autopilot(USER, exports_metrics=True)
            try:
                a.wait_metrics(Active=1, FailureCount=1, SelectedTopicCount=1, LeaderMoves_total=1)
                assert [OFFSETS] in [entry["subjects"] for entry in a.decisions("failed")]
                permissions.create(kafka, permissions.documented(USER, "autopilot", [OFFSETS]))
                a.wait_metrics(FailureCount=0, SelectedTopicCount=2)

                wait_leaders(kafka, TOPIC, [1])
                plan = self.folder / "reorder.json"
                plan.write_text(json.dumps({"partitions": [{"topic": TOPIC, "partition": 0, "replicas": [2, 1]}]}))
                kafka.tool("kafka-reassign-partitions.sh", "--execute", "--reassignment-json-file", str(plan))
                wait_for("the autopilot to back off", lambda: a.decisions("back-off"), SECONDS)
                a.wait_metrics(BackedOffCount=1)

                with nodes_down(kafka.kafka, "b1", how="stop", events=self.run):
                    a.wait_metrics(DegradedTopicCount=2, TopicDegrades_total=2, BackedOffCount=0)
                    writers.wait_writable()
                    renewals = len(a.decisions("renew"))
                    wait_for("a renewal", lambda: len(a.decisions("renew")) > renewals, SECONDS)
                    writers.wait_writable()
                a.wait_metrics(DegradedTopicCount=0, TopicRestores_total=2)
            finally:
                a.kill_autopilot()
            ranges = ledger_ranges(a.wait(0, "ranges", "ledger", TOPIC, "-o", "json"))
            assert len(ranges) == 1, ranges
            writers.finish()
