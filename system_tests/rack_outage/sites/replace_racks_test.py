"""rebalance and replace-rack replace a running and a lost rack under load, beside the work of other operators."""

import json
from signal import SIGKILL

from harness.admin.reassignment import places, submit
from harness.backends.host import Output, ProcessState
from harness.common.wait import wait_for
from system_tests.lib import expect, outages, permissions
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.outages import SECONDS
from system_tests.lib.site_operator import SCRIPT
from system_tests.lib.writers import Writers

RATE = "follower.replication.throttled.rate"
THROTTLED = "follower.replication.throttled.replicas"
FAST = ("--throttle", "50000000")
EMPTY_C = ("rebalance", "--empty", "c", "--with", "d")
REPLACE_B = ("replace-rack", "b", "--with", "c", *FAST)
# Broker 4 has a throttle that nothing uses, and broker 5 has one that another reassignment depends on.
RATES = {4: "777", 5: "5000000"}


class ReplaceRacks(RackTest):
    """Racks a, b and c have brokers 1, 2 and 3. Rack d with brokers 4 and 5 is new."""

    def test_racks_are_replaced_without_a_rejected_write(self) -> None:
        """The user `mover` has the documented ACLs, and `team` has them only for the topic `orders`."""
        settings = {**PATIENT, "replica.fetch.max.bytes": 1024}  # A throttle lets the first fetch pass.
        spec = self.spec("a:1,b:1,c:1,d:2", users=["mover", "team"], settings=settings)
        with self.racks(spec, [*outages.ALLOWED, expect.OVERTAKEN, expect.NEW_REPLICA], shared=False) as kafka:
            self.kafka, self.admin = kafka, self.topics(kafka)
            acls = permissions.documented("mover", "rebalance")
            permissions.create(kafka, acls + permissions.documented("team", "replace-rack", ["orders"]))
            writers = Writers(self, kafka)
            writers.add(
                "orders", [[1, 2, 3], [2, 3, 1], [3, 1, 2]] * 2, "all", min_insync_replicas=2, min_insync_racks=2
            )
            writers.wait_writable()
            self.produce(kafka, "backlog", "orders", 300, size=1000)
            self.start_another_reassignment()
            self.replace_the_running_rack()
            writers.wait_writable()
            self.replace_the_lost_rack()
            writers.wait_writable()
            assert not [error for error in kafka.errors() if "NOT_ENOUGH" in error], kafka.errors()
            writers.finish()

    def start_another_reassignment(self) -> None:
        """It is throttled on both sides, as Kafka's tool does it, and its leader's rate keeps it from ending."""
        throttles = {"leader_replication_throttled_replicas": "0:1", "follower_replication_throttled_replicas": "0:5"}
        self.admin.create("foreign", [[1]], min_insync_replicas=1, **throttles)
        self.produce(self.kafka, "foreign", "foreign", 100, size=1000)
        self.admin.set_broker(1, "leader.replication.throttled.rate", 1)
        for broker, rate in RATES.items():
            self.admin.set_broker(broker, RATE, rate)
        submit(self.kafka.kafka, "foreign", {0: [5]})

    def replace_the_running_rack(self) -> None:
        """The first run cannot finish with its throttle, and is killed."""
        before = places(self.kafka.kafka, "orders")
        assert "Nothing was moved" in self.ask("mover", 2, "rebalance", "--empty", "a,b,c", *FAST).err
        assert places(self.kafka.kafka, "orders") == before

        node = self.kafka.node("a1")
        slow = [*EMPTY_C, "--throttle", "1", "--batch", "1", "--bootstrap-server", self.kafka.bootstrap]
        process = node.host.start(
            [node.distribution.script(SCRIPT), *slow],
            pid_file=f"{node.logs_dir}/rebalance.pid",
            output=f"{node.logs_dir}/rebalance.out",
            env=node.tool_environment(),
        )
        try:
            wait_for("progress", lambda: " left." in node.host.read(f"{node.logs_dir}/rebalance.out"), SECONDS)
            wait_for("a completed move", lambda: self.count(3) < len(before), SECONDS)
        finally:
            node.host.signal(process, SIGKILL)
            wait_for("rebalance to end", lambda: node.host.state(process) is ProcessState.GONE, SECONDS)
        assert "Broker 5 keeps the throttle" in node.host.read(f"{node.logs_dir}/rebalance.out")
        assert self.count(4) == 1 and ":4" in str(self.admin.own("orders", THROTTLED))

        done = self.ask("mover", 0, *EMPTY_C, *FAST)
        assert "No replica is left on broker 3" in done.out, done
        assert (self.count(3), self.count(4) + self.count(5)) == (0, len(before))
        assert (self.admin.own("orders", THROTTLED), self.admin.own("foreign", THROTTLED)) == (None, "0:5")
        assert sorted(places(self.kafka.kafka, "foreign")[0]) == [1, 5]
        described = self.kafka.tool("kafka-configs.sh", "--describe", "--entity-type", "brokers")
        assert "rackspan.throttle" not in described, described
        assert all(f"{RATE}={rate} sensitive" in described for rate in RATES.values()), described

    def replace_the_lost_rack(self) -> None:
        """`secret` is in the new rack already, so it needs rack d, in which broker 4 is cordoned."""
        self.admin.create("secret", [[1, 2, 3]] * 2, min_insync_replicas=2, min_insync_racks=2)
        self.admin.set_broker(4, "cordoned.log.dirs", "*")
        outages.crash(self.kafka, "b1")
        partial = json.loads(self.ask("team", 3, *REPLACE_B, "-o", "json").out)
        assert (partial["partitions"], partial["unregistered"]) == (6, False), partial
        assert "secret" in partial["unreadableTopics"] and self.count(2) == 0, partial
        assert "are unregistered" in self.ask("mover", 0, *REPLACE_B).out
        assert places(self.kafka.kafka, "secret") == {0: [1, 5, 3], 1: [1, 5, 3]}

    def count(self, broker: int) -> int:
        """The broker's replicas of `orders`."""
        return sum(broker in replicas for replicas in places(self.kafka.kafka, "orders").values())

    def ask(self, user: str, code: int, *command: str) -> Output:
        """Runs a verb that must exit with this code."""
        done = self.kafka.as_user(user, SCRIPT, *command, seconds=3 * SECONDS)
        self.logger.info("%s: %s\n%s%s", user, command, done.out, done.err)
        assert done.code == code, done
        return done
