"""The phases of the Kubernetes stage that test the roller and the hook against a broken upgrade and lost brokers."""

import json
from pathlib import Path
from typing import Any

from harness.common.progress import Progress
from harness.common.wait import Pending, wait_for
from system_tests.labs.kubernetes_cluster import BROKERS, LITTLE_CPU, ZONES, Cluster, expect_failure
from system_tests.labs.stage import SLOW, expect

_A, _B, _C = BROKERS.values()
_HOLD = "/var/lib/kafka/data/hold"  # Bash reads this file before the entry point, if it exists.
_READ = ("kafka-console-consumer.sh", "--topic=orders", "--partition=0", "--offset=earliest", "--timeout-ms=120000")
_SOON = 600


def grow(cluster: Cluster, out: Path, progress: Progress) -> None:
    """Installs two brokers as revision 1, and adds the third."""
    cluster.create_namespace()
    cluster.helm("install", values=_values(zones=2))
    before = cluster.uids()
    cluster.helm("upgrade", values=_values(zones=3))
    cluster.wait_ready()
    expect(cluster.uids().items() > before.items(), "no restart for a new zone", cluster.uids())


def break_upgrade(cluster: Cluster, out: Path, progress: Progress) -> None:
    """A change that crashes the first broker does not reach a second one that starts slowly, as in a log recovery."""
    before = cluster.uids()

    def replaced() -> set[str]:
        now = cluster.uids()
        return {name for name in before if now.get(name) != before[name]}

    def has_crashed() -> bool:
        return _A in replaced() and bool(cluster.pods()[_A]["status"]["containerStatuses"][0]["restartCount"])

    def has_decided() -> bool | Pending:
        log = cluster.lab.kubectl("logs", "deployment/kafka-roller")
        return f"Waiting for {_A} before replacing {_B}." in log or _B in replaced() or Pending(log[-500:])

    with progress.step(f"{_A} broken while {_B} starts slowly"):
        cluster.helm("upgrade", values=_values(zones=3, heap="1m"), wait=False)
        wait_for(f"{_A} to crash", has_crashed, _SOON, every=3)
        _restart_slowly(cluster, _B)
        wait_for(f"the roller to decide on {_B}", has_decided, _SOON, every=5)
        expect(replaced() == {_A}, f"only {_A} to have the change", replaced())
    with progress.step(f"{_A} repaired while {_B} still starts"):
        _roll_back(cluster)
        wait_for(f"{_A} to be ready", lambda: _A not in cluster.unready(), _SOON, every=3)
        expect(cluster.unready() == {_B}, f"{_B} to be still starting", cluster.unready())
        _hold_file(cluster, _B).unlink()
        cluster.wait_ready()
        expect(replaced() == {_A}, f"only {_A} to be new", replaced())


def remove_broker(cluster: Cluster, out: Path, progress: Progress) -> None:
    """Helm removes a broker only once it is empty, or if the cluster is down. Then removes the cluster."""
    cluster.tool("kafka-topics.sh", "--create", "--topic=orders", "--replica-assignment=300:100")
    cluster.tool("kafka-console-producer.sh", "--topic=orders", stdin="before\n")
    before, deployed = cluster.uids(), json.loads(cluster.lab.helm("history", "kafka", "--output=json"))[-1]["revision"]
    with progress.step("upgrade and rollback rejected"):
        consent = _values(zones=2) | {"allowBrokerRemoval": True}
        expect_failure("kafka-removal-check", lambda: cluster.helm("upgrade", values=consent, wait=False))
        expect_failure("kafka-removal-check", lambda: _roll_back(cluster, "1"))
        log = _hook_log(cluster)
        expect(log.count("Broker 300 still has replicas of orders-0.") == 2, "the reason from both Jobs", log)
        _roll_back(cluster, str(deployed))  # Helm leaves a rejected rollback pending.
        expect(cluster.uids() == before and not cluster.unready(), "the same ready pods", cluster.uids())
    with progress.step("broker emptied and removed"):
        cluster.tool("kafka-racks.sh", "rebalance", "--empty", "300", "--throttle", "50000000")
        _roll_back(cluster, "1")
        wait_for(f"{_C} to be gone", lambda: _C not in cluster.pods(), _SOON, every=3)
        read = cluster.tool(*_READ, "--max-messages=1")
        expect(read.split()[-1:] == ["before"], "the record of the removed broker", read)
    with progress.step("a cluster that is down rolled back"):
        _hold(cluster, _C)
        holds = [_hold_file(cluster, pod) for pod in BROKERS.values()]
        cluster.helm("upgrade", values=_values(zones=3), wait=False)
        for pod in (_A, _B):
            _restart_slowly(cluster, pod)
        wait_for("all brokers to be down", lambda: cluster.unready() >= {_A, _B, _C}, _SOON, every=3)
        _roll_back(cluster)
        sets = [found["metadata"]["name"] for found in cluster.lab.get("statefulsets")["items"]]
        expect("kafka-c" not in sets, "the rollback to remove kafka-c", sets)
        expect("No broker is ready" in _hook_log(cluster), "a warning of the hook", _hook_log(cluster))
    for file in holds:  # A held process 1 ignores SIGTERM, so its pod would outlast the grace period of minutes.
        file.unlink()
    cluster.discard()


def _values(zones: int, heap: str = "512m") -> dict[str, Any]:
    """A machine takes one broker, so the smaller cluster has two, and needs lower minimums."""
    return {
        "zones": ZONES[:zones],
        "minInsyncRacks": 1,
        "minInsyncReplicas": 1,
        "replicationFactor": 2,
        "monitoring": {"enabled": False},
        "controllers": LITTLE_CPU | {"zones": [zone["zone"] for zone in ZONES]},
        "brokers": LITTLE_CPU | {"heap": heap, "extraEnv": [{"name": "BASH_ENV", "value": _HOLD}]},
    }


def _roll_back(cluster: Cluster, *revision: str) -> None:
    cluster.lab.helm("rollback", "kafka", *revision, seconds=SLOW)


def _hook_log(cluster: Cluster) -> str:
    return cluster.lab.kubectl("logs", "--selector=app.kubernetes.io/name=kafka-removal-check", "--tail=-1")


def _hold_file(cluster: Cluster, pod: str) -> Path:
    return cluster.log_dir(pod).with_name(Path(_HOLD).name)


def _hold(cluster: Cluster, pod: str) -> None:
    """Makes the pod's next container wait, without passing its startup probe, until the file is removed."""
    file = _hold_file(cluster, pod)
    file.write_text(f"while [ -e {_HOLD} ]; do sleep 1; done\n", encoding="utf-8")
    file.chmod(0o644)


def _restart_slowly(cluster: Cluster, pod: str) -> None:
    """Restarts the container, so that the pod keeps its revision."""
    _hold(cluster, pod)
    cluster.lab.kubectl("exec", pod, "--", "sh", "-c", "kill 1")
