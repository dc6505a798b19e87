"""The phases of the Kubernetes stage that run under load, and the installations that they need."""

import json
import re
from functools import partial
from pathlib import Path

from harness.common.progress import Progress
from harness.common.wait import wait_for
from harness.distribution.helm import CONFIG
from system_tests.labs.judged_load import judged_load
from system_tests.labs.kubernetes import Object
from system_tests.labs.kubernetes_cluster import BROKERS, CONTROLLERS, WAIT, ZONES, Cluster, expect_failure
from system_tests.labs.stage import SLOW, expect
from system_tests.lib.releases import PREVIOUS, release

_CLUSTER_ID = "u1f0mCSBTk6UBl3gqAEYdg"


def install_release(cluster: Cluster, out: Path, progress: Progress) -> None:
    """Installs the manifests and the image of the previous release, as its documentation says."""
    old = release(PREVIOUS)
    cluster.lab.import_distribution(old)
    cluster.create_namespace()
    cluster.lab.kubectl("create", "configmap", "kafka-cluster-id", f"--from-literal=CLUSTER_ID={_CLUSTER_ID}")
    cluster.apply_manifests(old.home / "config" / "kubernetes")
    cluster.wait_ready()


def upgrade(cluster: Cluster, out: Path, progress: Progress) -> None:
    """Applies today's manifests over those of the release."""
    before = cluster.pods()
    with judged_load(cluster, "upgrade", out, progress, planned=True), progress.step("pods replaced"):
        cluster.apply_manifests(CONFIG / "kubernetes")
        brokers = "app.kubernetes.io/component=broker,app.kubernetes.io/name=kafka"
        cluster.lab.kubectl("annotate", "statefulset", "-l", brokers, "rackspan.io/defaults=6")
        cluster.lab.kubectl("rollout", "status", "deployment/kafka-roller", seconds=SLOW)
        expect(not cluster.unready(), "ready pods once the roller is ready", cluster.unready())
    for name, pod in cluster.pods().items():
        images = [each["spec"]["containers"][0]["image"] for each in (before[name], pod)]
        expect(images[0] != images[1], f"a new image in {name}", images)
    evicted = re.findall(r"Evicted (\S+)\.", cluster.lab.kubectl("logs", "deployment/kafka-roller"))
    in_order = sorted(evicted[:3]) + evicted[3:] == [*CONTROLLERS.values(), *BROKERS.values()]
    expect(in_order, "one eviction of each pod, controllers first", evicted)


def adopt(cluster: Cluster, out: Path, progress: Progress) -> None:
    """Hands the installation over to Helm, which restarts no node. Then removes it."""
    before = cluster.uids()
    cluster.helm("install", "--take-ownership", "--server-side=false")
    expect(cluster.uids() == before, "the same pods", cluster.uids())
    expect(cluster.cluster_id() == _CLUSTER_ID, "the same cluster id", cluster.cluster_id())
    # With server-side apply, this would conflict with kubectl's claim to the setting.
    cluster.helm("upgrade", values={"minInsyncRacks": 1, "roller": {"enabled": False}}, wait=False)
    settings = cluster.lab.get("configmap", "kafka-node")["data"]
    expect(settings["KAFKA_MIN_INSYNC_RACKS"] == "1", "a setting that Helm has changed", settings)
    cluster.stop_brokers()
    cluster.lab.helm("uninstall", "kafka", "--wait", "--cascade=foreground")


def install(cluster: Cluster, out: Path, progress: Progress) -> None:
    """Creates a cluster with one `helm install`."""
    cluster.create_namespace()
    cluster.helm("install")
    expect(not cluster.unready(), "ready pods once Helm returns", cluster.unready())
    cluster.tool("kafka-racks.sh", "status")


def drain(cluster: Cluster, out: Path, progress: Progress) -> None:
    """Drains two nodes without a pause in between, so that only the budgets and readiness hold back the second."""
    before, nodes = cluster.pods(), cluster.lab.nodes[:2]
    with judged_load(cluster, "drain", out, progress, planned=True):
        for node in nodes:
            with progress.step(f"{node.name} drained"):
                cluster.lab.kubectl("drain", node.name, "--delete-emptydir-data", seconds=SLOW)
                own = {name for name, pod in before.items() if pod["spec"]["nodeName"] == node.name}
                expect(cluster.unready() == own, f"only {own} to be down", cluster.unready())
                cluster.lab.kubectl("uncordon", node.name)
        cluster.wait_ready()


def lose_zone(cluster: Cluster, out: Path, progress: Progress) -> None:
    """Loses the zone of the active controller. Writes continue, but not for a topic that is left with one zone."""
    pods = cluster.pods()
    name = pods[CONTROLLERS[int(cluster.quorum()["LeaderId"])]]["spec"]["nodeName"]
    [node] = [node for node in cluster.lab.nodes if node.name == name]
    lost = {pod for pod in pods if pods[pod]["spec"]["nodeName"] == name}
    with judged_load(cluster, "zone", out, progress, planned=False) as load:
        narrow = f"{load.run.path.name}-narrow"
        replicas = sorted(BROKERS, key=lambda broker: BROKERS[broker] not in lost)[:2]
        load.create_topic(narrow, [replicas], min_insync_replicas=1)  # only the minimum of racks protects it
        load.start(narrow, {"no-retry": "narrow"})
        load.required_rules = {"aborted-write", "ack-under-racks"}
        wait_for("a write to both zones", lambda: load.producers["narrow"].totals(60)["acked"], 300, every=1)
        with progress.step(f"writes without {node.zone}"):
            load.run.event("fault", f"rack_down {node.zone}", "begin", {"nodes": sorted(lost), "how": "kill"})
            node.fail()
            cluster.lab.wait_for_nodes(down=[node])
            load.wait_for_writes()
            rejected = load.rejected("narrow")
            wait_for("writes to one zone to be rejected", lambda: load.rejected("narrow") > rejected, 300, every=1)
            wait_for("only the lost pods to be unready", lambda: cluster.unready() == lost, 300, every=3)
            for budget in cluster.lab.get("poddisruptionbudgets")["items"]:
                expect(budget["status"]["disruptionsAllowed"] == 0, "no eviction to be allowed", budget["status"])
        with progress.step(f"{node.zone} back"):
            load.run.event("fault", f"rack_down {node.zone}", "end", {"nodes": sorted(lost), "how": "kill"})
            node.start()
            cluster.lab.wait_for_nodes()
            killed = _containers({pod: pods[pod] for pod in lost})
            wait_for("new containers", lambda: not killed & _containers(cluster.pods()), SLOW, every=3)
            cluster.wait_ready()


def lose_volumes(cluster: Cluster, out: Path, progress: Progress) -> None:
    """Loses a broker's volume, and then that of the first controller, which must not create a second quorum."""
    with judged_load(cluster, "volumes", out, progress, planned=False) as load:
        for pod in (BROKERS[200], CONTROLLERS[0]):
            with progress.step(f"volume of {pod} replaced"):
                cluster.replace_volume(pod)
                load.wait_for_writes()
    expect_voters(cluster)


def roll_back(cluster: Cluster, out: Path, progress: Progress) -> None:
    """Helm rejects impossible changes. A change that breaks brokers stops after the first, and is rolled back."""
    a, b, c = ZONES
    impossible: dict[str, Object] = {
        "cannot change in a StatefulSet": {"brokers": {"storage": {"size": "200Gi"}}},
        "has the zone zone-c": {"zones": [a, b, c | {"zone": "zone-d"}]},
        "these values leave 0": {"zones": [a, b, c | {"name": "d"}]},
        "Keep controllers.replicas": {"controllers": {"replicas": 5, "zones": list("abcde")}},
    }
    for error, values in impossible.items():
        expect_failure(error, partial(cluster.helm, "upgrade", values=values, wait=False))
    before, first = cluster.uids(), BROKERS[100]

    def keeps_crashing() -> bool:
        pod = cluster.pods()[first]
        return bool(
            pod["metadata"]["uid"] != before[first] and pod["status"]["containerStatuses"][0]["restartCount"] > 1
        )

    with judged_load(cluster, "rollback", out, progress, planned=True), progress.step("a bad change rolled back"):
        cluster.helm("upgrade", values={"brokers": {"heap": "1m"}}, wait=False)
        wait_for(f"{first} to keep crashing", keeps_crashing, SLOW, every=5)
        cluster.lab.helm("rollback", "kafka", *WAIT, seconds=SLOW + 60)
        replaced = {name for name, uid in cluster.uids().items() if uid != before[name]}
        expect(replaced == {first} and not cluster.unready(), f"ready pods, of which only {first} is new", replaced)


def expect_voters(cluster: Cluster, *options: str) -> None:
    """Raises RackspanError unless the voters are the controllers with their current volumes."""
    voters = {voter["id"]: voter["directoryId"] for voter in json.loads(cluster.quorum(*options)["CurrentVoters"])}
    files = {number: (cluster.log_dir(pod) / "meta.properties").read_text() for number, pod in CONTROLLERS.items()}
    volumes = {number: re.findall(r"directory\.id=(\S+)", text)[0] for number, text in files.items()}
    expect(voters == volumes, f"the voters {volumes}", voters)


def _containers(pods: dict[str, Object]) -> set[str]:
    return {status["containerID"] for pod in pods.values() for status in pod["status"]["containerStatuses"]}
