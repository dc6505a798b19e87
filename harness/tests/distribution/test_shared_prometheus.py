"""The rules and the dashboard in a Prometheus that also scrapes other jobs and other Kafka clusters.

Each scenario changes the series of one healthy cluster. Its neighbours must neither hide the change nor share in it.
"""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from harness.common.paths import project_root

MONITORING = project_root() / "kafka-patch" / "dist" / "config" / "monitoring"
MANAGER = "kafka_server_ReplicaManager_"
CONTROLLER = "kafka_controller_KafkaController_"
LEVEL = "kafka_server_MetadataLoader_FinalizedLevel"
UNCLEAN = "kafka_controller_controllerstats_uncleanleaderelections_total"
OWN = {"job": "events", "cluster": "eu", "namespace": "prod"}
NEIGHBOURS = [OWN | {label: "other"} for label in OWN]

# Samples are a minute apart, which is Prometheus's default. Changes happen after two minutes.
NOW = "18m"
ZERO, ONE, RISING = "0x18", "1x18", "0+60x18"
GONE = "stale"

# The values of each series, by node and by metric with its own labels.
Cluster = dict[str, dict[str, str]]


def healthy() -> Cluster:
    """A broker and a controller in each of three racks. The last letter of a node's name is its rack."""
    node = {"up": ONE, f'{LEVEL},feature="rackspanVersion"': "2x18", f'{LEVEL},feature="metadataVersion"': "30x18"}
    counts = ("UnderMinRackIsr", "AtMinRackIsr", "DegradedMinRackIsr", "UnderMinIsr")
    others = ("RackCheckFailureRate_total", "WouldRefuseRequestsPerSec_total", "AckedAboveHighWatermarkRecords")
    broker = {MANAGER + name: ZERO for name in (*(f"{count}PartitionCount" for count in counts), *others)}
    broker['kafka_cluster_Partition_UnderMinRackIsr,topic="t",partition="0"'] = ZERO
    broker['kafka_cluster_Partition_UnderMinRackIsr,topic="t",partition="1"'] = ZERO
    broker['kafka_server_ProduceAcks_Requests_total,acks="all"'] = RISING
    gauges = ("ActiveControllerCount", "OfflinePartitionsCount", "PartitionsWithoutElectableReplicaCount")
    controller = {CONTROLLER + name: ZERO for name in gauges}
    nodes = {f"broker-{rack}": node | broker for rack in "abc"}
    nodes |= {f"controller-{rack}": node | controller for rack in "abc"}
    nodes["controller-a"][f"{CONTROLLER}ActiveControllerCount"] = ONE
    nodes["broker-a"]['kafka_cluster_Partition_IsrRackCount,topic="t",partition="0"'] = "3x18"
    nodes["broker-b"]['kafka_cluster_Partition_IsrRackCount,topic="t",partition="1"'] = "3x18"
    return nodes


def changed(node: str, metric: str, values: str) -> Cluster:
    nodes = healthy()
    nodes[node][metric] = values
    return nodes


def lost(pattern: str, up: str = "0x16") -> Cluster:
    """The matching nodes stop exporting. With `up=GONE`, service discovery also removes their targets."""
    nodes = healthy()
    for name in filter(re.compile(pattern).search, nodes):
        nodes[name] = {metric: f"{re.split('[x+]', values)[0]}x1 {GONE}" for metric, values in nodes[name].items()}
        nodes[name]["up"] = f"1x1 {up}"
    return nodes


def counting_voters(nodes: Cluster, offline: str) -> Cluster:
    nodes["controller-a"][f"{CONTROLLER}OfflineVoterCount"] = offline
    return nodes


def at_level_0(pattern: str) -> Cluster:
    nodes = healthy()
    for name in filter(re.compile(pattern).search, nodes):
        del nodes[name][f'{LEVEL},feature="rackspanVersion"']
    return nodes


def series(nodes: Cluster, labels: dict[str, str]) -> list[dict[str, str]]:
    found = []
    for node, metrics in nodes.items():
        for metric, values in metrics.items():
            name, *own = metric.split(",")
            target = [f'{key}="{value}"' for key, value in (labels | {"node": node, "rack": node[-1]}).items()]
            found.append({"series": f"{name}{{{','.join(own + target)}}}", "values": values})
    return found


def check(folder: Path, nodes: Cluster, expression: str, expected: dict[str, float], now: str = NOW) -> None:
    """Evaluates the expression with the cluster among its neighbours, and compares the samples by their labels."""
    if not shutil.which("promtool") and not os.environ.get("CI"):
        pytest.skip("promtool is not on PATH: apt-get install prometheus")
    inputs = series(nodes, OWN) + [found for labels in NEIGHBOURS for found in series(healthy(), labels)]
    inputs += series({"db-a": {"up": ZERO}, "db-b": {"up": ONE}}, OWN | {"job": "postgres"})
    inputs += [{"series": 'up{job="web"}', "values": ZERO}]
    samples = [{"labels": labels, "value": value} for labels, value in expected.items()]
    test: dict[str, Any] = {"interval": "1m", "input_series": inputs}
    test["promql_expr_test"] = [{"expr": expression, "eval_time": now, "exp_samples": samples}]
    rules = sorted(map(str, MONITORING.glob("*.yml")))
    # Every other evaluation falls between two scrapes and sees only one sample in the last minute.
    (folder / "test.yml").write_text(
        yaml.safe_dump({"rule_files": rules, "evaluation_interval": "90s", "tests": [test]})
    )
    done = subprocess.run(["promtool", "test", "rules", folder / "test.yml"], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


def own(**labels: str) -> str:
    return "{" + ",".join(f'{key}="{value}"' for key, value in (OWN | labels).items()) + "}"


RACKS_DOWN = ["RackDown a", "RackDown b", "RackDown c"]
ALERTS: dict[str, tuple[Cluster, list[str]]] = {
    "healthy": (healthy(), []),
    "one broker is down": (lost("broker-b"), []),
    "a standby controller is down": (lost("controller-b"), ["ControllerDown"]),
    "a controller was removed from the quorum": (counting_voters(lost("controller-b", GONE), ZERO), []),
    "a controller is cut off from the others": (counting_voters(healthy(), ONE), ["ControllerDown"]),
    "an unclean election": (changed("controller-a", UNCLEAN, "0x10 1x7"), ["UncleanElection"]),
    "a controller restarts long after an unclean election": (changed("controller-b", UNCLEAN, "1x10 0x7"), []),
    "a rack is down": (lost("-b"), ["RackDown b", "ControllerDown"]),
    "the targets of a rack are removed": (lost("-b", GONE), ["RackDown b", "ControllerDown"]),
    "all controllers are down": (lost("controller"), ["NoActiveController"]),
    "the targets of all controllers are removed": (lost("controller", GONE), ["NoActiveController"]),
    "the active controller is down": (lost("controller-a"), ["NoActiveController"]),
    "all nodes are down": (lost("."), ["NoActiveController", *RACKS_DOWN]),
    "all targets are removed": (lost(".", GONE), ["NoActiveController", *RACKS_DOWN]),
    "one node is at level 0": (at_level_0("broker-c"), ["LevelMismatch"]),
    "all nodes are at level 0": (at_level_0("."), []),
    "too few racks": (changed("broker-a", f"{MANAGER}UnderMinRackIsrPartitionCount", ONE), ["WritesRefused"]),
    "just enough racks": (changed("broker-a", f"{MANAGER}AtMinRackIsrPartitionCount", ONE), ["OneRackFromRefusal"]),
    "degraded": (changed("broker-a", f"{MANAGER}DegradedMinRackIsrPartitionCount", ONE), ["Degraded"]),
    "unenforced on a broker": (changed("broker-a", f"{MANAGER}UnenforcedSettingCount", ONE), ["SettingNotEnforced"]),
    "unenforced on a controller": (
        changed("controller-b", f"{CONTROLLER}UnenforcedSettingCount", ONE),
        ["SettingNotEnforced"],
    ),
    "too few replicas": (changed("broker-a", f"{MANAGER}UnderMinIsrPartitionCount", ONE), ["TooFewReplicas"]),
    "rejected writes": (changed("broker-a", f"{MANAGER}RackCheckFailureRate_total", RISING), ["ClientsRefused"]),
    "shadow value": (changed("broker-a", f"{MANAGER}WouldRefuseRequestsPerSec_total", RISING), ["WouldRefuse"]),
    "exposure": (changed("broker-a", f"{MANAGER}AckedAboveHighWatermarkRecords", "2000x18"), ["Exposure a"]),
    "offline": (changed("controller-a", f"{CONTROLLER}OfflinePartitionsCount", ONE), ["NoElectableReplica"]),
    "no electable member": (
        changed("controller-a", f"{CONTROLLER}PartitionsWithoutElectableReplicaCount", ONE),
        ["NoElectableMember"],
    ),
    "a broker stops rejecting writes by dying": (
        changed("broker-a", f"{MANAGER}RackCheckFailureRate_total", f"0+60x15 {GONE}"),
        [],
    ),
    "an exposed broker dies": (changed("broker-a", f"{MANAGER}AckedAboveHighWatermarkRecords", f"2000x15 {GONE}"), []),
}


@pytest.mark.parametrize("scenario", ALERTS)
def test_exactly_the_expected_alerts_fire(scenario: str, tmp_path: Path) -> None:
    nodes, alerts = ALERTS[scenario]
    expected = {}
    for name, *rack in map(str.split, alerts):
        expected[own(alertname=f"Rackspan{name}", **({"rack": rack[0]} if rack else {}))] = 1.0
    firing = 'count by (alertname, job, cluster, namespace, rack) (ALERTS{alertstate="firing"})'
    check(tmp_path, nodes, firing, expected)


def leaderless() -> Cluster:
    return changed("broker-b", 'kafka_cluster_Partition_IsrRackCount,topic="t",partition="1"', f"3x1 {GONE}")


def rejecting() -> Cluster:
    errors = 'kafka_network_RequestMetrics_Errors_total,request="Produce",error="NOT_ENOUGH_RACKS"'
    return changed("broker-a", errors, RISING)


@pytest.mark.parametrize(
    ("nodes", "name", "labels", "value"),
    [
        (healthy(), "topic:kafka_isr_racks:min", {"topic": "t"}, 3),
        (leaderless(), "topic:kafka_isr_racks:min", {"topic": "t"}, 0),
        (healthy(), "job_acks:kafka_produce_requests:rate1m", {"acks": "all"}, 3),
        (rejecting(), "job:kafka_produce_refused:rate1m", {"error": "NOT_ENOUGH_RACKS"}, 1),
    ],
)
def test_series_are_recorded_per_cluster(
    nodes: Cluster, name: str, labels: dict[str, str], value: float, tmp_path: Path
) -> None:
    check(tmp_path, nodes, name + own(), {name + own(**labels): value}, now="16m30s")


def queries() -> dict[str, list[str]]:
    """The queries of each panel, with the cluster selected and with all its racks and topics."""

    def selected(expression: str) -> str:
        return re.sub(r"\$(\w+)", lambda m: OWN.get(m[1], "5m" if m[1] == "__rate_interval" else ".*"), expression)

    panels = json.loads((MONITORING / "rackspan-dashboard.json").read_text())["panels"]
    return {panel["title"]: [selected(target["expr"]) for target in panel["targets"]] for panel in panels}


def test_every_selector_of_the_dashboard_is_limited_to_the_cluster() -> None:
    for title, expressions in queries().items():
        selectors = re.findall(r"\b(?:up|kafka_\w+)\b(\{.*?\})?", " ".join(expressions))
        assert selectors, title
        assert all(f'{key}=~"{value}"' in selector for selector in selectors for key, value in OWN.items()), title


@pytest.mark.parametrize(
    ("nodes", "title", "expected"),
    [
        (healthy(), "Active controllers", {"{}": 1}),
        (lost("controller"), "Active controllers", {"{}": 0}),
        (lost("-b"), "Reachable nodes", {'{rack="a"}': 2, '{rack="b"}': 0, '{rack="c"}': 2}),
        (lost("-b", GONE), "Reachable nodes", {'{rack="a"}': 2, '{rack="b"}': 0, '{rack="c"}': 2}),
        (healthy(), "Racks in sync", {'{topic="t"}': 3}),
        (leaderless(), "Racks in sync", {'{topic="t"}': 0}),
        (healthy(), "Level of rackspan.version", {"{}": 2}),
        (at_level_0("."), "Level of rackspan.version", {"{}": 0}),
        (lost("controller"), "Partitions without a leader", {}),  # unknown, which must not look like 0
        (lost("broker"), "Partitions rejecting writes", {}),
    ],
)
def test_panels_show_the_selected_cluster(
    nodes: Cluster, title: str, expected: dict[str, float], tmp_path: Path
) -> None:
    check(tmp_path, nodes, queries()[title][0], expected)
