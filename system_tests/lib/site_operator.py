"""Runs kafka-racks.sh on the host of one node, so that it sees the network as that node's site does."""

import json
import re
import shlex
import time
from dataclasses import replace
from signal import SIGKILL
from typing import Any

from harness.backends.host import Output, Process, ProcessState
from harness.cluster.security import client_file
from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.recording.metrics import scrape
from system_tests.lib.outages import SECONDS

SCRIPT = "kafka-racks.sh"
PAGE = project_root() / "docs" / "operations" / "two-sites.md"
# Brokers 1 and 2 are in site a, and brokers 3 and 4 in site b. Each leads one partition.
ASSIGNMENT = [[1, 3, 2, 4], [2, 4, 1, 3], [3, 1, 4, 2], [4, 2, 3, 1]]
_METRICS_PORT = 7072
_METRICS_PREFIX = "kafka_tools_Autopilot_"


class Operator:
    """An operator who names the brokers of all sites as bootstrap servers. `seconds` has each verb's longest run."""

    def __init__(self, kafka: KafkaRacks, node: str) -> None:
        self.seconds: dict[str, float] = {}
        self._kafka = kafka
        self._node = kafka.node(node)
        self._autopilot: Process | None = None

    def path(self, name: str) -> str:
        """The path of one of the operator's files."""
        return f"{self._node.logs_dir}/{name}"

    def run(self, verb: str, *args: str) -> Output:
        """Runs a verb, whatever its exit code."""
        began = time.monotonic()
        done = self._node.tool(SCRIPT, verb, *args, "--bootstrap-server", self._kafka.bootstrap, seconds=2 * SECONDS)
        self.seconds[verb] = max(self.seconds.get(verb, 0), round(time.monotonic() - began, 1))
        self._kafka.logger.info("%s %s: exit %s\n%s%s", verb, shlex.join(args), done.code, done.out, done.err)
        return done

    def expect(self, code: int, verb: str, *args: str) -> str:
        """Returns the output of a verb that must exit with this code."""
        done = self.run(verb, *args)
        assert done.code == code, done
        return done.out

    def wait(self, code: int, text: str, verb: str, *args: str) -> str:
        """Repeats a verb until it exits with this code and prints the text. Raises WaitTimeout."""

        def probe() -> str | Pending:
            done = self.run(verb, *args)
            return done.out if done.code == code and text in done.out else Pending(str(done))

        return wait_for(f"{verb} to exit with {code}", probe, SECONDS)

    def documented(self, start: str) -> list[str]:
        """The arguments of the page's one command that starts with these words."""
        (line,) = re.findall(rf'^ *{SCRIPT} ({start}.*) --bootstrap-server "\$BROKERS"$', PAGE.read_text(), re.M)
        return [self.path(word) if word.endswith((".json", ".yaml")) else word for word in shlex.split(line)]

    def write_policy(self, text: str) -> str:
        """Writes the policy file and returns its path."""
        self._node.host.write(self.path("policy.yaml"), text)
        return self.path("policy.yaml")

    def start_autopilot(self, user: str = "", *, exports_metrics: bool = False) -> None:
        """Starts the autopilot unless it has been started, as one of the spec's users if one is named."""
        if self._autopilot is None:
            cluster, distribution = self._kafka.kafka, self._node.distribution
            options = ["--policy", self.path("policy.yaml"), "-o", "json", "--bootstrap-server"]
            if user:
                options += [cluster.plan.secure_bootstrap, "--command-config", str(client_file(cluster.folder, user))]
            else:
                options.append(self._kafka.bootstrap)
            listener = f"{self._node.node.address}:{_METRICS_PORT}"
            agent = f"-javaagent:{distribution.metrics_agent}={listener}:{distribution.metrics_rules}"
            self._autopilot = self._node.host.start(
                [distribution.script(SCRIPT), "autopilot", *options],
                pid_file=self.path("autopilot.pid"),
                output=self.path("autopilot.out"),
                env=self._node.tool_environment() | ({"KAFKA_OPTS": agent} if exports_metrics else {}),
            )

    def wait_metrics(self, **wanted: int) -> None:
        """Waits until these metrics of the autopilot have these values. Raises WaitTimeout."""

        def probe() -> bool | Pending:
            try:
                samples = scrape(replace(self._node.node, metrics_port=_METRICS_PORT))
            except RackspanError as e:
                return Pending(str(e))
            found = {s.name.removeprefix(_METRICS_PREFIX): s.value for s in samples if _METRICS_PREFIX in s.name}
            return wanted.items() <= found.items() or Pending(str(found))

        wait_for(f"the autopilot to report {wanted}", probe, SECONDS, every=1)

    def kill_autopilot(self) -> None:
        """Kills the autopilot, which must not have exited by itself."""
        process, self._autopilot = self._autopilot, None
        if process is not None:
            log = self._node.host.read(self.path("autopilot.out"))
            self._kafka.logger.debug("autopilot on %s:\n%s", self._node.name, log)
            assert self._node.host.signal(process, SIGKILL), f"the autopilot has exited: {log[-2000:]}"
            wait_for("the autopilot to end", lambda: self._node.host.state(process) is ProcessState.GONE, SECONDS)

    def decisions(self, action: str) -> list[dict[str, Any]]:
        """The autopilot's log entries with this action."""
        lines = re.findall(r"^\{.*\}$", self._node.host.read(self.path("autopilot.out")), re.M)
        return [entry for entry in map(json.loads, lines) if entry["action"] == action]


def wait_leaders(kafka: KafkaRacks, topic: str, leaders: list[int]) -> None:
    """Waits until these are the leaders of the topic's partitions, in any order. Raises WaitTimeout."""

    def probe() -> bool | Pending:
        found = sorted(p.leader for p in kafka.kafka.view().partitions if p.topic == topic)
        return found == leaders or Pending(f"leaders {found}")

    wait_for(f"{leaders} to lead {topic}", probe, SECONDS)
