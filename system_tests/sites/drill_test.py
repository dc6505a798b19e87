"""Two sites get through a series of failures under load, with an autopilot in each and no operator.

`--global cycles=20` of harness.ducktape_support.session sets the number of failures.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from itertools import cycle, islice
from typing import Any

from harness.admin.topics import MIN_RACKS
from harness.cluster.cluster_view import View, view
from harness.common.errors import RackspanError
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.steered_service import Row
from harness.faults.network import cut
from harness.faults.process import nodes_down
from harness.recording.degrades import ledger_ranges
from system_tests.lib import outages
from system_tests.lib.base import RackTest
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.site_operator import ASSIGNMENT, Operator, wait_leaders
from system_tests.lib.writers import Writers
from system_tests.upgrade.rolling_test import RESTARTS

SELECTED, STRICT, OFFSETS = "orders", "payments", "__consumer_offsets"
POLICY = """
degrade: [{topics: ['ord.*'], after: 4s, restoreAfter: 3s, lease: 15s, site: a}]
leaders: [{topics: ['ord.*'], racks: [b, a], returnAfter: 2s}]
"""
SETTINGS = {"replica.lag.time.max.ms": 6000, "offsets.topic.num.partitions": 1}
# The third controller is active during "cut". The other cuts find the controller that the last election chose.
FAILURES = ("killed autopilot", "dead b", "cut", "dead a", "cut b to a", "cut a to b", "dead third controller")
DEFAULT_CYCLES = 1
RATE = 25  # records per second and partition


class Drill(RackTest):
    """The leaders belong in site b, but site a continues after a cut. The third controller is in rack w."""

    @needs_networks
    def test_failures_need_no_operator(self) -> list[dict[str, Any]]:
        """Returns, for each failure, the seconds from the first rejection until every partition acknowledged again."""
        cycles = int(self.test_context.globals.get("cycles", DEFAULT_CYCLES))
        spec = self.spec("a:2,b:2,w:0", controllers=3, backend="netns", profile="kafka-defaults", settings=SETTINGS)
        with self.racks(spec, [*outages.ALLOWED, *RESTARTS], shared=False) as kafka, ExitStack() as stack:
            self.kafka, self.writers = kafka, Writers(self, kafka, {"request.timeout.ms": "2000"}, RATE)
            self.sites = {site: Operator(kafka, f"{site}1") for site in "ab"}
            self.topics(kafka).create(OFFSETS, ASSIGNMENT[:1], cleanup_policy="compact", **TWO_RACKS)
            for topic in (SELECTED, STRICT):
                self.writers.add(topic, ASSIGNMENT, "all", **TWO_RACKS)
            for site in self.sites.values():
                site.write_policy(POLICY)
                stack.callback(site.kill_autopilot)
            self.wait_normal()
            results = []
            for failure in islice(cycle(FAILURES), cycles):
                results.append(self.survive(failure))
                self.logger.info("cycle %d of %d: %s", len(results), cycles, results[-1])
            logged = [entry for site in self.sites.values() for entry in site.decisions("degrade")]
            assert STRICT not in {topic for entry in logged for topic in entry["subjects"]}, logged
            self.writers.finish()
        return results

    def survive(self, failure: str) -> dict[str, Any]:
        """One failure, and the return to the normal state."""
        if failure == "cut":
            wait_for("the third controller to be active", self.try_third_controller, 3 * SECONDS)
        result: dict[str, Any] = {"failure": failure, "controller": self.kafka.kafka.view().leader}
        alone: list[Row] = []
        with self.broken(failure):
            began_ns = time.time_ns()
            if failure == "dead third controller":
                self.writers.wait_writable()
            else:
                wait_for("writes to be rejected", lambda: is_rejecting(self.kafka), SECONDS, every=0.2)
                rejected_ns = time.time_ns()
                self.writers.wait_writable(SELECTED)
                alone = self.writers.records(SELECTED, began_ns).ok
                first = [min(r["done_ns"] for r in alone if r["partition"] == p) for p in range(len(ASSIGNMENT))]
                result["seconds"] = round((max(first) - rejected_ns) / 1e9, 1)
                result["leaders"] = sorted(
                    {p.leader for seen in views(self.kafka) for p in seen.partitions if p.topic == SELECTED}
                )
                if failure.startswith("dead"):
                    self.wait_min_racks(OFFSETS, 1)
                if failure == "killed autopilot":
                    self.restart_autopilots()
                alone = self.writers.records(SELECTED, began_ns).ok
                assert not self.writers.records(STRICT, began_ns).ok, f"{STRICT} acknowledged in one site"
        self.wait_normal()
        self.expect_in_ledger(alone)
        return result | {"records in one site": len(alone)}

    def try_third_controller(self) -> bool:
        """Checks whether the third controller is active, and otherwise causes an election."""
        (active,) = self.kafka.kafka.select("controller")
        if active.node.rack != "w":
            self.kafka.kafka.kill(active.name)
            self.kafka.kafka.start(active.name)
            self.wait_normal()
        return active.node.rack == "w"

    @contextmanager
    def broken(self, failure: str) -> Iterator[None]:
        """Causes the failure for the time of a block. A dead site takes its autopilot along."""
        cluster = self.kafka.kafka
        with ExitStack() as stack:
            match failure.split():
                case ["dead", "third", "controller"]:
                    stack.enter_context(nodes_down(cluster, "rack:w", events=self.run))
                case ["dead", site]:
                    self.sites[site].kill_autopilot()
                    stack.enter_context(nodes_down(cluster, f"rack:{site}", events=self.run))
                case ["cut", source, "to", target]:
                    stack.enter_context(cut(cluster, source, target, one_way=True, events=self.run))
                case _:
                    stack.enter_context(cut(cluster, "a", "b", events=self.run))
            yield

    def restart_autopilots(self) -> None:
        """Kills both autopilots during a degrade, and waits until a new one has renewed it."""

        def renewals() -> int:
            return sum(len(site.decisions("renew")) for site in self.sites.values())

        for site in self.sites.values():
            site.kill_autopilot()
        before = renewals()
        for site in self.sites.values():
            site.start_autopilot()
        wait_for("a renewal", lambda: renewals() > before, SECONDS)
        self.writers.wait_writable(SELECTED)

    def wait_normal(self) -> None:
        """Waits until the guarantee and the leaders are back."""
        for site in self.sites.values():
            site.start_autopilot()
        self.kafka.kafka.wait_healthy(SECONDS)
        for topic in (SELECTED, OFFSETS):
            self.wait_min_racks(topic, 2)
        wait_leaders(self.kafka, SELECTED, [3, 3, 4, 4])
        self.writers.wait_writable()

    def wait_min_racks(self, topic: str, racks: int) -> None:
        """Waits until this minimum is in force."""
        topics = self.topics(self.kafka)
        wait_for(f"{topic} to require {racks}", lambda: topics.own(topic, MIN_RACKS) == str(racks), SECONDS)

    def expect_in_ledger(self, records: list[Row]) -> None:
        """The ledger is settled, and covers these records."""
        document = self.sites["a"].wait(0, "ranges", "ledger", "-o", "json")
        ranges = [each for each in ledger_ranges(document) if each["topic"] != OFFSETS]
        assert {each["topic"] for each in ranges} == {SELECTED}, ranges
        covered = {(each["partition"], offset) for each in ranges for offset in range(each["from"], each["to"])}
        assert {(r["partition"], r["offset"]) for r in records} <= covered, ranges


def views(kafka: KafkaRacks) -> Iterator[View]:
    """The cluster as each site sees it, if that site reaches the active controller."""
    for name in ("a1", "b1"):
        with suppress(RackspanError):
            yield view([kafka.node(name).node.endpoint], seconds=1)


def is_rejecting(kafka: KafkaRacks) -> bool:
    """Checks whether a partition of the selected topic is in sync in one site only."""
    isrs = (set(p.isr) for seen in views(kafka) for p in seen.partitions if p.topic == SELECTED)
    return any(isr <= {1, 2} or isr <= {3, 4} for isr in isrs)
