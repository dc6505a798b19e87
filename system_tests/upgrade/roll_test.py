"""kafka-racks.sh roll upgrades a stock cluster under load, through an interruption and a command that does nothing."""

import json
import os
import shlex
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from harness.cluster.security import client_file
from harness.common.wait import Pending, wait_for
from harness.distribution.locate import find
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib import permissions
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.upgrades import RESTARTS
from system_tests.lib.writers import Writers

SECONDS = 600.0
RACKS = {"a1": "a", "a2": "a", "b1": "b", "c1": "c"}


class Roll(RackTest):
    """The command only records its node in a file and returns. The test then restarts that node, or does not."""

    def test_a_stock_cluster_is_upgraded_without_a_rejected_write(self) -> None:
        """The user `operator` has the documented ACLs, and `team` has them only for one topic."""
        users = ["operator", "team"]
        settings = PATIENT | {"auto.leader.rebalance.enable": "false"}
        spec = self.spec("a:2,b:1,c:1", 3, "stock", users=users, settings=settings, backend="local")
        with self.racks(spec, RESTARTS, shared=False) as kafka:
            self.kafka, self.requests, self.served = kafka, self.folder / "requests", 0
            self.requests.write_text("")
            acls = permissions.documented("operator", "roll") + permissions.documented("team", "roll", ["orders"])
            permissions.create(kafka, acls)
            writers = Writers(self, kafka, rate=2)
            writers.add("orders", [[1, 3, 4], [3, 4, 2], [4, 1, 3]], "all", min_insync_replicas=2)
            self.topics(kafka).create("payments", [[2, 3, 4]], min_insync_replicas=2)
            writers.wait_writable()
            before = kafka.processes()

            with self.roll("team") as refused:
                assert (result(refused, 3)["unreadableTopics"], self.requested()) == (["payments"], [])

            with self.roll("operator") as interrupted:
                self.restart(interrupted, {"a1", "a2"})  # The bootstrap server is among them.
                assert self.wait_requested(interrupted, 1) == {"b1"}
                interrupted.send_signal(signal.SIGTERM)
                assert interrupted.wait(SECONDS) == 128 + signal.SIGTERM

            with self.roll("operator", "--resume", "--stop-timeout", "3") as ignored:
                assert self.wait_requested(ignored, 1) == {"b1"}
                stopped = result(ignored, 1)
                assert (stopped["failure"]["kind"], stopped["finished"]) == ("not-restarted", [1, 2]), stopped

            with self.roll("operator", "--resume") as resumed:
                self.restart(resumed, {"b1"})
                self.restart(resumed, {"c1"})
                self.restart_controllers(resumed)
                done = result(resumed, 0)
                assert (done["remaining"], done["leadersNotReturned"]) == ([], 0), done

            assert len(self.requested()) == len(before) + 2, self.requested()
            assert not set(before.values()) & set(kafka.processes().values())
            writers.wait_writable()
            assert not kafka.logged("brokers", "NotEnough(Replicas|Racks)")
            writers.finish()

    @contextmanager
    def roll(self, user: str, *options: str) -> Iterator[subprocess.Popen[str]]:
        """Runs the verb of this build. Its progress goes to roll.log."""
        cluster = self.kafka.kafka
        # The heap of the tool must not reach a node that the command starts.
        record = f'echo "$ROLL_NODE $ROLL_ROLES $ROLL_RACK$KAFKA_HEAP_OPTS" >> {shlex.quote(str(self.requests))}'
        command = [find("rackspan").script("kafka-racks.sh"), "roll", "-o", "json", "--exec", record, *options]
        command += ["--bootstrap-server", cluster.plan.secure_bootstrap.split(",")[0]]
        command += ["--command-config", str(client_file(cluster.folder, user))]
        environment = os.environ | {"KAFKA_JVM_PERFORMANCE_OPTS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}
        with (
            (self.folder / "roll.log").open("a") as log,
            subprocess.Popen(
                command, cwd=self.folder, env=environment, stdout=subprocess.PIPE, stderr=log, text=True
            ) as tool,
        ):
            try:
                yield tool
            finally:
                tool.kill()

    def requested(self) -> list[str]:
        """The names of the nodes for which the command has run, after a check of its other variables."""
        names = {str(node.id): node.name for node in self.kafka.plan.nodes}
        rows = [line.split(" ") for line in self.requests.read_text().splitlines()]
        for node, roles, rack in rows:
            assert (roles, rack) == ("broker", RACKS[names[node]]) if names[node] in RACKS else roles == "controller"
        return [names[row[0]] for row in rows]

    def wait_requested(self, tool: subprocess.Popen[str], count: int) -> set[str]:
        """Waits for further runs of the command, and returns their nodes."""

        def probe() -> bool | Pending:
            return tool.poll() is not None or len(self.requested()) >= self.served + count or Pending("it has not")

        wait_for("the command to run", probe, SECONDS)
        names = self.requested()[self.served :]
        assert len(names) == count, (names, tool.poll(), (self.folder / "roll.log").read_text())
        self.served += count
        return set(names)

    def restart(self, tool: subprocess.Popen[str], expected: set[str]) -> None:
        """Requires these nodes to be the next step, and restarts them from this build."""
        assert self.wait_requested(tool, len(expected)) == expected
        self.expect_preferred_leaders()
        upgrade(self.kafka, sorted(expected))

    def expect_preferred_leaders(self) -> None:
        """Kafka's own balancing is off, so only the roll can have returned them. The broker that is asked may lag."""

        def probe() -> bool | Pending:
            displaced = [each for each in self.kafka.kafka.view().partitions if each.leader != each.replicas[0]]
            return not displaced or Pending(str(displaced))

        wait_for("the preferred leaders", probe, 30)

    def restart_controllers(self, tool: subprocess.Popen[str]) -> None:
        """Requires the active controller to wait for the others."""
        for left in reversed(range(len(self.kafka.plan.controllers))):
            (name,) = self.wait_requested(tool, 1)
            self.expect_preferred_leaders()
            assert not left or name != self.kafka.kafka.select("controller")[0].name
            upgrade(self.kafka, [name])


def upgrade(kafka: KafkaRacks, names: list[str]) -> None:
    """Restarts nodes from this build."""
    kafka.kafka.stop(names)
    kafka.kafka.start(names, distribution="rackspan")


def result(tool: subprocess.Popen[str], code: int) -> dict[str, Any]:
    """The document of a roll that ends with this exit code."""
    out, _ = tool.communicate(timeout=SECONDS)
    assert tool.returncode == code, out
    return dict(json.loads(out))
