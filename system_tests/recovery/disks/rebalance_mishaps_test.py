"""rebalance on a cluster that changes meanwhile, and that has the forgotten throttles of earlier work."""

import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from signal import SIGKILL

from confluent_kafka.admin import AdminClient, NewPartitions  # type: ignore[attr-defined]  # exported without saying so

from harness.admin.reassignment import places, submit
from harness.backends.host import ProcessState
from harness.common.wait import wait_for
from harness.recording.log_errors import Allowed
from system_tests.lib import outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.outages import SECONDS, TWO_SITES
from system_tests.lib.site_operator import SCRIPT, Operator
from system_tests.lib.writers import Writers

RATE = "follower.replication.throttled.rate"
THROTTLED = "follower.replication.throttled.replicas"
FAST = ("--throttle", "50000000")
OFFSETS = "__consumer_offsets"
_UNLOADED = Allowed(
    r"(?s)(Could not delete offsets for|Unable to cleanup state for the) deleted topics.*not the correct coordinator",
    "the test deletes the offsets topic, so Kafka can unload a coordinator before it cleans up",
)


class RebalanceMishaps(RackTest):
    """Broker 1 is in rack a, and brokers 2, 3 and 4 are in rack b. Broker 3 has a rate of its own."""

    def test_moves_end_well_and_leave_no_throttle(self) -> None:
        """Each part deletes its topics. A throttle of one byte per second holds the partitions with a backlog."""
        settings = {**PATIENT, "replica.fetch.max.bytes": 1024}  # A throttle lets the first fetch pass.
        allowed = [*outages.ALLOWED, _UNLOADED]
        with self.racks(self.spec("a:1,b:3", settings=settings), allowed, shared=False) as kafka:
            self.kafka, self.admin, self.operator = kafka, self.topics(kafka), Operator(kafka, "a1")
            self.admin.set_broker(3, RATE, 777)
            self.run_twice_at_once()
            self.change_the_cluster_meanwhile()
            self.lose_a_new_broker()

    def run_twice_at_once(self) -> None:
        """The second run starts when the first is under way, so its plan has other partitions."""
        self.admin.create("wide", [[1, 2]] * 36, **TWO_SITES)
        with self.background_run("--batch", "1", *FAST) as finish:
            wait_for("a move", lambda: self.replicas("wide")[3], SECONDS)
            self.operator.expect(0, "rebalance", "--batch", "1", *FAST)
            assert "cannot move" not in finish()
        counts = self.replicas("wide")
        assert all(11 <= counts[broker] <= 13 for broker in (2, 3, 4)), counts  # The last moves can start together.
        self.expect_no_throttle("wide")
        self.admin.delete("wide")

    def change_the_cluster_meanwhile(self) -> None:
        """Topics come, go and grow, a new broker is cordoned, and another reassignment begins to use the rate."""
        self.admin.create("held", [[1, 2]] * 2, **TWO_SITES)
        self.admin.create("single", [[2]] * 2, min_insync_replicas=1)
        self.admin.create(OFFSETS, [[2, 1]] * 2, cleanup_policy="compact", **TWO_SITES)
        throttles = {"leader_replication_throttled_replicas": "0:1", "follower_replication_throttled_replicas": "0:3"}
        self.admin.create("foreign", [[1]], min_insync_replicas=1, **throttles)
        for topic in ("held", "foreign"):
            self.produce(self.kafka, topic, topic, 400, size=1000)
        self.admin.set_broker(1, "leader.replication.throttled.rate", 1)
        with self.background_run("--empty", "2", "--throttle", "1") as finish:
            wait_for("the first batch", lambda: self.replicas("held")[3], SECONDS)
            submit(self.kafka.kafka, "foreign", {0: [3]})
            self.admin.set_broker(4, "cordoned.log.dirs", "*")
            self.admin.create("born", [[2, 1]], **TWO_SITES)
            client = AdminClient({"bootstrap.servers": self.kafka.bootstrap})
            client.create_partitions([NewPartitions("born", 2, replica_assignment=[[1, 2]])])["born"].result(SECONDS)
            self.admin.delete("held")
            output = finish()
        assert "No replica is left on broker 2" in output and "The throttle stays on broker 3." in output, output
        assert 2 not in self.replicas("single", OFFSETS)
        assert places(self.kafka.kafka, "born") == {0: [3, 1], 1: [1, 3]}
        assert self.admin.own("foreign", THROTTLED) == "0:3"
        self.admin.delete("foreign")
        self.operator.expect(0, "rebalance", "--finish", *FAST)
        self.expect_no_throttle("single", OFFSETS, "born")
        for topic in ("single", OFFSETS, "born"):
            self.admin.delete(topic)
        broker = ("--entity-type", "brokers", "--entity-name", "4")
        self.kafka.tool("kafka-configs.sh", "--alter", *broker, "--delete-config", "cordoned.log.dirs")

    def lose_a_new_broker(self) -> None:
        """The run is killed, and broker 4 dies with copies under way. The topic has old entries of Kafka's tool."""
        old = {"leader_replication_throttled_replicas": "0:2,1:2", "follower_replication_throttled_replicas": "0:3,1:3"}
        writers = Writers(self, self.kafka)
        writers.add("orders", [[1, 2], [2, 1]], "all", **TWO_SITES, **old)
        self.produce(self.kafka, "backlog", "orders", 400, size=1000)
        with self.background_run("--empty", "2", "--throttle", "1"):
            wait_for("both moves", lambda: self.replicas("orders") == {1: 2, 2: 2, 3: 1, 4: 1}, SECONDS)
        outages.crash(self.kafka, "b3")
        assert "No replica is left on brokers 2, 4" in self.operator.expect(0, "rebalance", "--empty", "2,4", *FAST)
        assert places(self.kafka.kafka, "orders") == {0: [1, 3], 1: [3, 1]}
        assert self.admin.own("orders", THROTTLED) == "0:3,1:3"
        writers.wait_writable()
        writers.finish()

    @contextmanager
    def background_run(self, *options: str) -> Iterator[Callable[[], str]]:
        """Runs rebalance, and kills it when the block ends. The function waits for its end and returns its output."""
        node, output = self.kafka.node("a1"), self.operator.path(f"rebalance-{time.time_ns()}.out")
        process = node.host.start(
            [node.distribution.script(SCRIPT), "rebalance", *options, "--bootstrap-server", self.kafka.bootstrap],
            pid_file=f"{output}.pid",
            output=output,
            env=node.tool_environment(),
        )

        def finish() -> str:
            wait_for("rebalance to end", lambda: node.host.state(process) is ProcessState.GONE, SECONDS)
            return node.host.read(output)

        try:
            yield finish
        finally:
            if node.host.state(process) is not ProcessState.GONE:
                node.host.signal(process, SIGKILL)
            self.logger.info("rebalance %s:\n%s", options, finish())

    def replicas(self, *topics: str) -> Counter[int]:
        """The number of replicas on each broker, including those that are being added."""
        lists = [replicas for topic in topics for replicas in places(self.kafka.kafka, topic).values()]
        return Counter(broker for replicas in lists for broker in replicas)

    def expect_no_throttle(self, *topics: str) -> None:
        """Asserts that the topics list no replica, and that only broker 3 has a follower rate, which is its own."""
        assert not [listed for topic in topics if (listed := self.admin.own(topic, THROTTLED))]
        described = self.kafka.tool("kafka-configs.sh", "--describe", "--entity-type", "brokers")
        rates = [line.split()[0] for line in described.splitlines() if line.strip().startswith(RATE)]
        assert rates == [f"{RATE}=777"] and "rackspan.throttle" not in described, described
