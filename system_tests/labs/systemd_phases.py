"""The phases of the systemd stage. Commands that the documentation shows run word for word."""

import re
from contextlib import closing
from pathlib import Path

from confluent_kafka import Consumer, TopicPartition

from harness.common.paths import project_root
from harness.common.progress import Progress
from harness.common.wait import Pending, wait_for
from system_tests.labs.judged_load import judged_load
from system_tests.labs.stage import expect
from system_tests.labs.systemd_cluster import (
    BROKER_UNIT,
    EXPORTS,
    HOME,
    PACKAGE,
    SystemdCluster,
    readme_commands,
)
from system_tests.labs.systemd_machine import Machine
from system_tests.lib.releases import PREVIOUS_VERSION

CURRENT = "/lab/current.deb"
RELEASED = "/lab/released.deb"
_AUTOPILOT = "rackspan-autopilot"
_INTERNAL = ("__consumer_offsets", "__transaction_state")
_SETTINGS = "/etc/rackspan-kafka/server.properties"

# Three machines run three combined nodes, which the other lab does not cover.
_COMBINED = f"""
printf '%s\\n' node.id=$BROKER_ID broker.rack=$RACK \\
  listeners=PLAINTEXT://$HOST:9092,CONTROLLER://$HOST:9093 advertised.listeners=PLAINTEXT://$HOST:9092 \\
  controller.quorum.bootstrap.servers=kafka-a:9093,kafka-b:9093,kafka-c:9093 min.insync.replicas=2 min.insync.racks=2 \\
  offsets.topic.replication.factor=3 transaction.state.log.replication.factor=3 transaction.state.log.min.isr=2 \\
  >> {_SETTINGS}
setpriv --reuid=rackspan-kafka --regid=rackspan-kafka --init-groups {HOME}/bin/kafka-storage.sh format \\
  --cluster-id="$CLUSTER_ID" --config {_SETTINGS} --initial-controllers "$VOTERS"
"""


def install(cluster: SystemdCluster, out: Path, progress: Progress) -> None:
    """Follows README.Debian, which must give three voters and internal topics in all racks."""
    ids, _, settings, format_nodes, start_broker, check = readme_commands("A cluster in three racks")
    with progress.step("package installed"):
        cluster.install(CURRENT)
    with progress.step("nodes formatted and started"):
        shared = cluster.machines[0].run(EXPORTS + ids)
        for number, machine in enumerate(cluster.machines):
            machine.run(EXPORTS + shared + _own_values(number) + settings + format_nodes)
        for machine in cluster.machines:
            machine.run(start_broker)
        cluster.wait_healthy()
    with judged_load(cluster, "install", out, progress, planned=True) as load:
        with closing(Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "lab"})) as consumer:
            partition = TopicPartition(load.run.path.name, 0)
            wait_for("a group coordinator", lambda: consumer.committed([partition], timeout=30), 300, every=2)
        view = cluster.wait_healthy()
        for topic in _INTERNAL:
            replicas = {frozenset(each.replicas) for each in view.partitions if each.topic == topic}
            expect(replicas == {frozenset(cluster.brokers)}, f"{topic} on all brokers", replicas)
        status = cluster.machines[0].run(EXPORTS + check)
        expect("Warning" not in status, "a status without a warning", status)
        progress.note(f"voters: {sorted(voter.id for voter in view.voters)}\n{status}")


def fail(cluster: SystemdCluster, out: Path, progress: Progress) -> None:
    """systemd restarts a killed broker. Writes continue without the first machine, whose nodes start when it boots."""
    first, second, _ = cluster.machines
    with judged_load(cluster, "failures", out, progress, planned=False) as load:
        with progress.step("killed broker restarted"):
            killed = second.unit(BROKER_UNIT)["MainPID"]
            load.run.event("fault", "kill", "begin", {"nodes": [cluster.brokers[2]], "how": "kill"})
            second.run(f"kill -KILL {killed}")
            wait_for("broker 2 to be fenced", lambda: 2 not in cluster.seen(first.name).racks, 120, every=0.5)
            load.wait_for_writes()
            cluster.wait_healthy()
            load.run.event("fault", "kill", "end", {"nodes": [cluster.brokers[2]], "how": "kill"})
            unit = second.unit(BROKER_UNIT)
            expect(unit["MainPID"] != killed and unit["NRestarts"] != "0", "a restart by systemd", unit)
        lost = {"nodes": [cluster.brokers[1], cluster.controllers[101]], "how": "kill"}
        with progress.step(f"writes without {first.name}"):
            load.run.event("fault", "rack_down a", "begin", lost)
            first.fail()
            wait_for("broker 1 to be fenced", lambda: 1 not in cluster.seen().racks, 300, every=1)
            load.wait_for_writes()
        with progress.step(f"{first.name} booted"):
            first.boot()
            cluster.wait_healthy()
            load.run.event("fault", "rack_down a", "end", lost)


def restart(cluster: SystemdCluster, out: Path, progress: Progress) -> None:
    """Rolls the services with the command of the operator guide, and then the machines with that of README.Debian."""
    page = (project_root() / "docs/operations/rolling-restart.md").read_text(encoding="utf-8")
    (command,) = re.findall(r"(?s)```sh\n(bin/kafka-racks\.sh roll .*?)```", page)
    with judged_load(cluster, "restart", out, progress, planned=True):
        _roll(cluster, command.replace("HOST:9092", "kafka-a:9092"), progress)
        _roll(cluster, readme_commands("Upgrades and removal")[0], progress)


def install_release(cluster: SystemdCluster, out: Path, progress: Progress) -> None:
    """Installs the package of the previous release, with an autopilot on the first machine."""
    cluster.install(RELEASED)
    ids = readme_commands("A cluster in three racks")[0].replace("=101@", "=1@").replace(",10", ",")
    shared = cluster.machines[0].run(EXPORTS + ids)
    for number, machine in enumerate(cluster.machines):
        machine.run(EXPORTS + shared + _own_values(number) + _COMBINED)
    for machine in cluster.machines:
        machine.run(f"systemctl enable --now {BROKER_UNIT}")
    cluster.wait_healthy()
    source, target = f"/etc/rackspan-kafka/autopilot/{_AUTOPILOT}.service", f"/etc/systemd/system/{_AUTOPILOT}.service"
    first = cluster.machines[0]
    first.run(f"sed s/localhost:9092/{cluster.bootstrap}/ {source} > {target}\nsystemctl enable --now {_AUTOPILOT}")
    _wait_for_autopilot(first)


def upgrade(cluster: SystemdCluster, out: Path, progress: Progress) -> None:
    """Upgrades the package with the command of README.Debian. The autopilot then runs on the new files."""
    first = cluster.machines[0]
    autopilot, settings = first.unit(_AUTOPILOT)["MainPID"], first.file(_SETTINGS).read_text()
    version = f"{HOME}/bin/rackspan-kafka.sh --version"
    expect(first.run(version).startswith(f"rackspan-kafka {PREVIOUS_VERSION}:"), PREVIOUS_VERSION, first.run(version))
    for machine in cluster.machines:
        machine.copy(CURRENT, PACKAGE)
    with judged_load(cluster, "upgrade", out, progress, planned=True):
        printed = _roll(cluster, readme_commands("Upgrades and removal")[0], progress)
    expect("still use files" not in printed, "no warning of the package", printed)
    expect(first.file(_SETTINGS).read_text() == settings, "unchanged settings", first.file(_SETTINGS))
    expect(first.unit(_AUTOPILOT)["MainPID"] != autopilot, "a new autopilot", first.unit(_AUTOPILOT))
    _wait_for_autopilot(first)
    for machine in cluster.machines:
        expect(machine.run(version) == cluster.administer(version), "this build", machine.run(version))
        deleted = machine.run(f"find /proc/[0-9]*/fd -lname '{HOME}/* (deleted)' 2> /dev/null || true")
        expect(not deleted, f"no process on {machine.name} to use a deleted file", deleted)


def _own_values(number: int) -> str:
    """Step 2 of README.Debian, with the values of a machine."""
    line, rack = readme_commands("A cluster in three racks")[1], "abc"[number]
    line = line.replace("kafka-a", f"kafka-{rack}").replace("RACK=a", f"RACK={rack}")
    return re.sub(r"_ID=(\d+)", lambda found: f"_ID={int(found[1]) + number}", line)


def _roll(cluster: SystemdCluster, command: str, progress: Progress) -> str:
    """Runs a roll, which must give every node a new process and leave it in sync. Returns its output."""
    before = cluster.pids()
    with progress.step("rolled"):
        printed = cluster.administer(command)
    progress.note("\n".join(line for line in printed.splitlines() if re.match(r"\[\d+:|Restarted", line)))
    after = cluster.pids()
    expect(all(after[node] not in (pid, "0") for node, pid in before.items()), "new processes", (before, after))
    return printed


def _wait_for_autopilot(machine: Machine) -> None:
    def probe() -> bool | Pending:
        pid = machine.unit(_AUTOPILOT)["MainPID"]
        log = machine.run(f"journalctl --output=cat _SYSTEMD_UNIT={_AUTOPILOT}.service _PID={pid}")
        return " watch" in log or Pending(log[-500:])

    wait_for("the autopilot to watch the cluster", probe, 300, every=2)
