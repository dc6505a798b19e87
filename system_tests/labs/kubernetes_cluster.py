"""A Rackspan cluster in a namespace of the Kubernetes lab, with one broker in each zone."""

import json
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from harness.common.errors import RackspanError
from harness.common.wait import Pending, wait_for
from harness.distribution.helm import CHART
from harness.distribution.locate import Distribution
from system_tests.labs.kubernetes import KubernetesLab, Object, is_ready
from system_tests.labs.stage import SLOW, expect

BROKERS = {100: "kafka-a-100", 200: "kafka-b-200", 300: "kafka-c-300"}
CONTROLLERS = {number: f"kafka-controller-{number}" for number in range(3)}
WAIT = ("--wait", f"--timeout={SLOW}s")  # options of Helm
ZONES = [zone | {"brokers": 1} for zone in yaml.safe_load((CHART / "values.yaml").read_text())["zones"]]
LITTLE_CPU: Object = {"resources": {"requests": {"cpu": "100m"}}}  # values for nodes that fit beside another cluster
_BOOTSTRAP = ("--bootstrap-server", "kafka:9092")


def expect_failure(text: str, action: Callable[[], object]) -> None:
    """Raises RackspanError unless the action fails with this text."""
    try:
        outcome = f"success: {action()}"
    except RackspanError as e:
        outcome = e.observed
    expect(text in outcome, f"the error '{text}'", outcome)


@dataclass(frozen=True)
class Cluster:
    """`distribution` has the clients and tools that run outside the pods."""

    lab: KubernetesLab
    distribution: Distribution
    name: str = "kubernetes"

    @property
    def bootstrap(self) -> str:
        """The address of the Service."""
        return f"kafka.{self.lab.namespace}.svc:9092"

    @property
    def brokers(self) -> Mapping[int, str]:
        """The pod of each broker."""
        return BROKERS

    @property
    def controllers(self) -> Mapping[int, str]:
        """The pod of each controller."""
        return CONTROLLERS

    def create_namespace(self) -> None:
        """Creates the namespace, which admits only pods of the `restricted` Pod Security Standard."""
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        metadata = {"name": self.lab.namespace, "labels": labels}
        self.lab.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
        self.lab.add_volumes()

    def apply_manifests(self, folder: Path) -> None:
        """Applies plain manifests, changed only in the number of brokers."""
        texts = [file.read_text().replace("replicas: 2\n", "replicas: 1\n") for file in sorted(folder.glob("*.yaml"))]
        self.lab.kubectl("apply", "--filename=-", stdin="---\n".join(texts))

    def helm(self, verb: str, *options: str, values: Mapping[str, Any] | None = None, wait: bool = True) -> None:
        """Installs or upgrades the chart."""
        arguments = (verb, "kafka", str(CHART), "--values=-", *(WAIT if wait else ()), *options)
        self.lab.helm(*arguments, stdin=json.dumps({"zones": ZONES, **(values or {})}), seconds=SLOW + 60)

    def pods(self) -> dict[str, Object]:
        """The pods of brokers and controllers by name."""
        found = self.lab.get("pods", "--selector=app.kubernetes.io/name=kafka")["items"]
        return {pod["metadata"]["name"]: pod for pod in found}

    def uids(self) -> dict[str, str]:
        """The uid of each pod, which changes when the pod is replaced."""
        return {name: pod["metadata"]["uid"] for name, pod in self.pods().items()}

    def unready(self) -> set[str]:
        """The brokers and controllers whose pods are missing, stopping or not ready."""
        pods = self.pods().items()
        ready = {name for name, pod in pods if is_ready(pod) and "deletionTimestamp" not in pod["metadata"]}
        return {*BROKERS.values(), *CONTROLLERS.values()} - ready

    def wait_ready(self) -> None:
        """Waits for all brokers and controllers. Raises WaitTimeout."""

        def probe() -> bool | Pending:
            return Pending(f"not ready: {sorted(left)}") if (left := self.unready()) else True

        wait_for("all pods to be ready", probe, SLOW, every=5, do="read the logs of the pods in the results")

    def cluster_id(self) -> str:
        """The id in the ConfigMap."""
        return str(self.lab.get("configmap", "kafka-cluster-id")["data"]["CLUSTER_ID"])

    def log_dir(self, pod: str) -> Path:
        """The pod's log directory, as a folder of this machine."""
        return self.lab.volume_of(f"data-{pod}") / "log"

    def tool(self, *arguments: str, stdin: str = "") -> str:
        """Runs a Kafka tool in a broker's pod, as the documentation does."""
        return self._exec(*arguments, *_BOOTSTRAP, stdin=stdin)

    def quorum(self, *options: str) -> dict[str, str]:
        """The fields that kafka-metadata-quorum.sh prints, such as LeaderId."""
        printed = self._exec("kafka-metadata-quorum.sh", *_BOOTSTRAP, *options, "describe", "--status")
        return dict(re.findall(r"(?m)^(\w+):\s+(.*)$", printed))

    def _exec(self, *command: str, stdin: str = "") -> str:
        in_broker = ("exec", "--stdin", "service/kafka", "--", "env", "KAFKA_HEAP_OPTS=")
        return self.lab.kubectl(*in_broker, *command, stdin=stdin)

    def replace_volume(self, pod: str) -> None:
        """Kills a pod and gives its successor an empty volume, with the documented commands."""
        self.lab.add_volumes()
        before = self.log_dir(pod)
        self.lab.kubectl("delete", "persistentvolumeclaim", f"data-{pod}", "--wait=false")
        self.lab.kubectl("delete", "pod", pod, "--grace-period=1")
        self.wait_ready()
        expect(self.log_dir(pod) != before, f"a new volume for {pod}", before)

    def stop_brokers(self) -> None:
        """Stops the brokers, which would wait for minutes if the controllers stopped first."""
        selector = "--selector=app.kubernetes.io/component=broker"
        self.lab.kubectl("scale", "statefulset", selector, "--replicas=0")
        wait_for("the brokers to stop", lambda: not self.pods().keys() & BROKERS.values(), SLOW, every=3)

    def discard(self) -> None:
        """Removes the release and kills its pods. The first deletion of a pod decides its grace period."""
        self.lab.helm("uninstall", "kafka", "--cascade=orphan")
        self.lab.kubectl("delete", "replicasets,pods", "--all", "--grace-period=1")

    def save_logs(self, folder: Path) -> None:
        """Writes the events of the namespace and the output of its pods, as far as Kubernetes still has them."""
        folder.mkdir(parents=True, exist_ok=True)
        kubectl = ("kubectl", f"--namespace={self.lab.namespace}", "--request-timeout=20s")
        requests = {"events": ("events",), "pods": ("describe", "pods")}
        for pod in self.lab.box.attempt(*kubectl, "get", "pods", "--output=name").stdout.split():
            requests[pod.removeprefix("pod/")] = ("logs", pod)
        for name, request in requests.items():
            done = self.lab.box.attempt(*kubectl, *request)
            (folder / f"{name}.log").write_text(done.stdout + done.stderr, encoding="utf-8")
