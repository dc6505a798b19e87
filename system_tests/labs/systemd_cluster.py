"""A cluster on three machines of the systemd lab, set up and operated with the commands of the documentation."""

import re
import textwrap
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from harness.cluster.cluster_view import View, view
from harness.common.paths import project_root
from harness.common.wait import Pending, wait_for
from harness.distribution.locate import Distribution
from system_tests.labs.sandbox import Sandbox
from system_tests.labs.stage import SLOW
from system_tests.labs.systemd_machine import Machine

HOSTS = ("kafka-a", "kafka-b", "kafka-c")
HOME = "/usr/share/rackspan-kafka"
PACKAGE = "/root/rackspan-kafka.deb"  # where the upgrade command of README.Debian expects it
BROKER_UNIT = "rackspan-kafka"
CONTROLLER_UNIT = "rackspan-kafka-controller"
# Six nodes share the processors of one machine.
JVM = {"KAFKA_HEAP_OPTS": "-Xmx384m", "KAFKA_JVM_PERFORMANCE_OPTS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}
EXPORTS = "".join(f"export {name}='{value}'\n" for name, value in JVM.items())


def readme_commands(heading: str) -> list[str]:
    """The indented blocks of a section of README.Debian."""
    text = (project_root() / "kafka-patch/debian/README.Debian").read_text(encoding="utf-8")
    section = re.split(r"\n.+\n-+\n", text.split(f"\n{heading}\n-", 1)[1])[0]
    return [textwrap.dedent(block) for block in re.findall(r"(?m)(?:^    .*\n)+", section)]


@dataclass(frozen=True)
class SystemdCluster:
    """`distribution` has the clients that run outside the machines. A combined node is broker and controller."""

    box: Sandbox
    distribution: Distribution
    combined: bool
    name: str = "systemd"

    @property
    def machines(self) -> list[Machine]:
        """The machines of the racks a, b and c."""
        return [Machine(self.box, host) for host in HOSTS]

    @property
    def bootstrap(self) -> str:
        """All brokers."""
        return ",".join(f"{host}:9092" for host in HOSTS)

    @property
    def brokers(self) -> Mapping[int, str]:
        """The name of each broker: its host and its folder below /var/lib/rackspan-kafka."""
        folder = "server" if self.combined else "broker"
        return {number: f"{host}.{folder}" for number, host in enumerate(HOSTS, 1)}

    @property
    def controllers(self) -> Mapping[int, str]:
        """The name of each controller, as for a broker."""
        dedicated = {number: f"{host}.controller" for number, host in enumerate(HOSTS, 101)}
        return self.brokers if self.combined else dedicated

    def log_dir(self, node: str) -> Path:
        """The node's log directory, as a folder of this machine."""
        host, folder = node.split(".")
        return Machine(self.box, host).file(f"/var/lib/rackspan-kafka/{folder}")

    def install(self, package: str) -> None:
        """Installs a package of the sandbox on all machines."""
        for machine in self.machines:
            machine.copy(package, PACKAGE)
            machine.run(f"dpkg --install {PACKAGE}")

    def administer(self, script: str) -> str:
        """Runs commands in the sandbox itself, which has this build's package and runs no node."""
        return self.box.run("sh", "-ec", f"exec 2>&1\n{EXPORTS}cd {HOME}\n{script}", seconds=SLOW)

    def pids(self) -> dict[tuple[str, str], str]:
        """The main process of each node, by host and unit."""
        units = (BROKER_UNIT,) if self.combined else (BROKER_UNIT, CONTROLLER_UNIT)
        return {(each.name, unit): each.unit(unit)["MainPID"] for each in self.machines for unit in units}

    def seen(self, host: str = HOSTS[1]) -> View:
        """The cluster as one broker sees it. Raises RackspanError."""
        return view([f"{host}:9092"], 10)

    def wait_healthy(self) -> View:
        """Waits until all brokers are in their ISRs and all controllers are voters that fetch. Raises WaitTimeout."""

        def probe() -> View | Pending:
            now = self.seen()
            following = {voter.id for voter in now.voters if 0 <= voter.silent_ms < 3000}
            healthy = now.racks.keys() == self.brokers.keys() and following == self.controllers.keys()
            return now if healthy and not now.under_replicated else Pending(f"{now}, {now.under_replicated[:3]}")

        return wait_for(
            "all nodes to be in sync", probe, SLOW / 3, every=2, do="read the machines' logs in the results"
        )
