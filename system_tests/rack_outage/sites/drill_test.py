"""Two sites get through a series of failures under load, with an autopilot in each and no operator.

The autopilots have only the documented ACLs. A consumer group and an exactly-once job read the selected topic.

`--global cycles=20` of harness.ducktape_support.session sets the number of failures.
"""

import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from itertools import cycle, islice
from typing import Any

from harness.admin.topics import MIN_RACKS
from harness.cluster.cluster_view import View, view
from harness.common.errors import RackspanError
from harness.common.wait import wait_for
from harness.ducktape_support.consume_service import ConsumeService
from harness.ducktape_support.copy_service import CopyService
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.steered_service import Row
from harness.faults.network import cut
from harness.faults.process import nodes_down
from harness.load.command import Consume, Copy
from harness.recording.degrades import ledger_ranges
from system_tests.lib import outages, permissions
from system_tests.lib.base import RackTest
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.site_operator import ASSIGNMENT, Operator, wait_leaders
from system_tests.lib.upgrades import RESTARTS
from system_tests.lib.writers import Writers

SELECTED, COPIES, STRICT = "orders", "order-copies", "payments"
OFFSETS, TRANSACTIONS = "__consumer_offsets", "__transaction_state"
USER = "autopilot"
POLICY = """
degrade: [{topics: ['ord.*'], after: 4s, restoreAfter: 3s, lease: 15s, site: a}]
leaders: [{topics: ['ord.*'], racks: [b, a], returnAfter: 2s}]
"""
SETTINGS = {"replica.lag.time.max.ms": 6000, "offsets.topic.num.partitions": 1}
SETTINGS |= {"transaction.state.log.num.partitions": 1}
# The job cannot recover from a timeout or an expired transaction.
JOB = {"request.timeout.ms": "5000", "retry.backoff.ms": "500", "metadata.recovery.strategy": "none"}
JOB |= dict.fromkeys(("max.block.ms", "delivery.timeout.ms", "transaction.timeout.ms"), "600000")
FAILURES = (
    *("killed autopilot", "cut that fences a", "dead b", "cut"),
    *("dead a", "cut b to a", "cut a to b", "dead third controller"),
)
# The rack of the active controller. The other failures find the controller that the last election chose.
ACTIVE_IN = {"cut": "w", "cut that fences a": "b"}
DEFAULT_CYCLES = 1
RATE = 25  # records per second and partition


class Drill(RackTest):
    """The leaders belong in site b, but site a continues after a cut. The third controller is in rack w."""

    @needs_networks
    def test_failures_need_no_operator(self) -> list[dict[str, Any]]:
        """Returns, for each failure, the seconds from the first rejection until every partition acknowledged again."""
        cycles = int(self.test_context.globals.get("cycles", DEFAULT_CYCLES))
        spec = self.spec(
            "a:2,b:2,w:0", controllers=3, backend="netns", profile="kafka-defaults", settings=SETTINGS, users=[USER]
        )
        with self.racks(spec, [*outages.ALLOWED, *RESTARTS], shared=False) as kafka, ExitStack() as stack:
            self.kafka, self.writers = kafka, Writers(self, kafka, {"request.timeout.ms": "2000"}, RATE)
            self.sites = {site: Operator(kafka, f"{site}1") for site in "ab"}
            permissions.create(kafka, permissions.documented(USER, "autopilot"))
            # Each site has one of the coordinators.
            self.topics(kafka).create(OFFSETS, ASSIGNMENT[:1], cleanup_policy="compact", **TWO_RACKS)
            self.topics(kafka).create(TRANSACTIONS, ASSIGNMENT[2:3], cleanup_policy="compact", **TWO_RACKS)
            self.topics(kafka).create(COPIES, ASSIGNMENT[:2], **TWO_RACKS)
            for topic in (SELECTED, STRICT):
                self.writers.add(topic, ASSIGNMENT, "all", **TWO_RACKS)
            for site in self.sites.values():
                site.write_policy(POLICY)
                stack.callback(site.kill_autopilot)
            self.start_applications()
            self.wait_normal()
            results = []
            for failure in islice(cycle(FAILURES), cycles):
                results.append(self.survive(failure))
                self.logger.info("cycle %d of %d: %s", len(results), cycles, results[-1])
            logged = [entry for site in self.sites.values() for entry in site.decisions("degrade")]
            assert STRICT not in {topic for entry in logged for topic in entry["subjects"]}, logged
            self.writers.finish()
            self.finish_applications()
        return results

    def start_applications(self) -> None:
        """Starts the job and the consumer."""
        distribution, bootstrap = self.kafka.kafka.distribution, self.kafka.bootstrap
        copy = Copy("job", bootstrap, SELECTED, COPIES, properties=JOB)
        self.job = CopyService(self.test_context, distribution, copy, self.run)
        self.job.start()
        consume = Consume("readers", bootstrap, SELECTED, {"request.timeout.ms": "5000"})
        self.reader = ConsumeService(self.test_context, distribution, consume, self.run)
        self.reader.start()

    def wait_applications(self) -> None:
        """Waits until each application has made a commit that began after this call."""
        for name, service in (("the job", self.job), ("the group", self.reader)):
            service.wait_totals(f"{name} to commit", partial(has_commits, service.last["commits"] + 3), SECONDS)

    def finish_applications(self) -> None:
        """Checks that the group has read every record, and that the job has copied each of them once."""
        source = sorted(row["seq"] for row in self.read(self.kafka, SELECTED))
        self.reader.wait_totals("the group to read all", lambda totals: totals["consumed"] >= len(source), SECONDS)
        self.reader.stop()
        self.job.finish()
        copies = sorted(row["seq"] for row in self.read(self.kafka, COPIES, committed=True))
        assert copies == source, f"{len(copies)} copies of {len(source)} records"

    def survive(self, failure: str) -> dict[str, Any]:
        """One failure, and the return to the normal state."""
        if rack := ACTIVE_IN.get(failure):
            wait_for(f"the controller in {rack} to be active", partial(self.try_controller, rack), 5 * SECONDS)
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
                self.wait_applications()
                if failure == "killed autopilot":
                    self.restart_autopilots()
                alone = self.writers.records(SELECTED, began_ns).ok
                assert not self.writers.records(STRICT, began_ns).ok, f"{STRICT} acknowledged in one site"
        self.wait_normal()
        self.expect_in_ledger(alone)
        return result | {"records in one site": len(alone)}

    def try_controller(self, rack: str) -> bool:
        """Checks whether the controller of this rack is active, and otherwise causes an election."""
        (active,) = self.kafka.kafka.select("controller")
        if active.node.rack != rack:
            self.kafka.kafka.kill(active.name)
            self.kafka.kafka.start(active.name)
            self.wait_normal()
        return active.node.rack == rack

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
            site.start_autopilot(USER)
        wait_for("a renewal", lambda: renewals() > before, SECONDS)
        self.writers.wait_writable(SELECTED)

    def wait_normal(self) -> None:
        """Waits until the guarantee and the leaders are back."""
        for site in self.sites.values():
            site.start_autopilot(USER)
        self.kafka.kafka.wait_healthy(SECONDS)
        for topic in (SELECTED, COPIES, OFFSETS, TRANSACTIONS):
            self.wait_min_racks(topic, 2)
        wait_leaders(self.kafka, SELECTED, [3, 3, 4, 4])
        self.writers.wait_writable()
        self.wait_applications()

    def wait_min_racks(self, topic: str, racks: int) -> None:
        """Waits until this minimum is in force."""
        topics = self.topics(self.kafka)
        wait_for(f"{topic} to require {racks}", lambda: topics.own(topic, MIN_RACKS) == str(racks), SECONDS)

    def expect_in_ledger(self, records: list[Row]) -> None:
        """The ledger is settled, and covers these records."""
        document = self.sites["a"].wait(0, "ranges", "ledger", "-o", "json")
        ranges = [each for each in ledger_ranges(document) if each["topic"] not in (COPIES, OFFSETS, TRANSACTIONS)]
        assert {each["topic"] for each in ranges} == {SELECTED}, ranges
        covered = {(each["partition"], offset) for each in ranges for offset in range(each["from"], each["to"])}
        assert {(r["partition"], r["offset"]) for r in records} <= covered, ranges


def has_commits(count: int, totals: Row) -> bool:
    """Checks whether an application has made this many commits."""
    return bool(totals["commits"] >= count)


def views(kafka: KafkaRacks) -> Iterator[View]:
    """The cluster as each site sees it, if that site reaches the active controller."""
    for name in ("a1", "b1"):
        with suppress(RackspanError):
            yield view([kafka.node(name).node.endpoint], seconds=1)


def is_rejecting(kafka: KafkaRacks) -> bool:
    """Checks whether a partition of the selected topic is in sync in one site only."""
    isrs = (set(p.isr) for seen in views(kafka) for p in seen.partitions if p.topic == SELECTED)
    return any(isr <= {1, 2} or isr <= {3, 4} for isr in isrs)
