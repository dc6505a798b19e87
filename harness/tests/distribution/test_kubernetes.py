"""The manifests of config/kubernetes: right by the schemas of Kubernetes, fitting each other, and settings that Kafka
takes. They are generated from the chart, and system_tests/labs runs them on Kubernetes.
"""

import copy
import os
import re
import shutil
import subprocess
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import kubernetes_validate
import pytest
import yaml

from harness.common.paths import project_root
from harness.common.wait import Pending, wait_for
from harness.distribution import container_image
from harness.distribution.locate import find
from harness.tests.support.chart import ID, free_ports, variables_of
from harness.tests.support.entry_point import Container
from harness.tests.support.limits import STUCK
from harness.tests.support.markdown_pages import table_rows

FOLDER = project_root() / "kafka-patch" / "dist" / "config" / "kubernetes"
PAGE = project_root() / "docs" / "operations" / "kubernetes.md"
VERSIONS = ("1.32", kubernetes_validate.latest_version())  # the page names the first

Object = dict[str, Any]


def objects() -> list[Object]:
    return [found for file in sorted(FOLDER.glob("*.yaml")) for found in yaml.safe_load_all(file.read_text())]


def named(kind: str) -> dict[str, Object]:
    return {found["metadata"]["name"]: found for found in objects() if found["kind"] == kind}


def keys(value: Any, path: tuple[Any, ...] = ()) -> Iterator[tuple[Any, ...]]:
    """The path of each field below a value."""
    for key, below in value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ():
        if isinstance(value, dict):
            yield (*path, key)
        yield from keys(below, (*path, key))


@pytest.mark.parametrize("version", VERSIONS)
def test_manifests_are_right_by_the_schemas(version: str) -> None:
    assert f"Kubernetes {VERSIONS[0]}" in PAGE.read_text()
    for found in objects():
        kubernetes_validate.validate(found, version, strict=True)


def test_the_autopilot_manifest_fits_the_cluster() -> None:
    found = yaml.safe_load((FOLDER.parent / "autopilot" / "kubernetes.yaml").read_text())
    kubernetes_validate.validate(found, VERSIONS[0], strict=True)
    (container,) = found["spec"]["template"]["spec"]["containers"]
    assert container["image"] == named("StatefulSet")["kafka-a"]["spec"]["template"]["spec"]["containers"][0]["image"]
    assert container["args"][-1].partition(":")[0] in named("Service")


def test_a_misspelt_field_is_found() -> None:
    """Any field of the broker's set, but for names that are the user's own."""
    broker = named("StatefulSet")["kafka-a"]
    own = ("labels", "matchLabels", "requests", "limits")
    paths = [path for path in keys(broker) if not set(path[:-1]) & set(own) and path[-1] not in ("apiVersion", "kind")]
    assert len(paths) > 100
    for path in paths[::7]:
        wrong = copy.deepcopy(broker)
        parent = wrong
        for key in path[:-1]:
            parent = parent[key]
        parent[f"{path[-1]}s"] = parent.pop(path[-1])
        with pytest.raises(kubernetes_validate.ValidationError):
            kubernetes_validate.validate(wrong, VERSIONS[0], strict=True)
            pytest.fail(f"not found: {path}")


def test_zones_differ_in_their_name_and_first_number_only() -> None:
    def general(file: Path, letter: str, first: int) -> str:
        text = re.sub(rf"\bzone-{letter}\b", "ZONE", file.read_text())
        return re.sub(rf"\b{first}\b", "FIRST", re.sub(rf"\bkafka-{letter}\b", "NAME", text))

    found = {general(FOLDER / f"brokers-{z}.yaml", z, n) for z, n in {"a": 100, "b": 200, "c": 300}.items()}
    assert len(found) == 1 and found.pop().count("ZONE") == 4


def test_selectors_names_and_ports_fit_each_other() -> None:
    sets = named("StatefulSet")
    for name, found in sets.items():
        template, spec = found["spec"]["template"], found["spec"]["template"]["spec"]
        labels, container = template["metadata"]["labels"], spec["containers"][0]
        component = labels["app.kubernetes.io/component"]
        assert found["spec"]["selector"]["matchLabels"] == {
            k: v for k, v in labels.items() if k != "rackspan.io/defaults"
        }
        apart = spec["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"][0]
        budget = named("PodDisruptionBudget")[f"kafka-{component}s"]["spec"]["selector"]["matchLabels"]
        service = named("Service")[found["spec"]["serviceName"]]["spec"]
        policy = named("NetworkPolicy")["kafka-controllers"]["spec"]["podSelector"]["matchLabels"]
        for selector in (apart["labelSelector"]["matchLabels"], budget, service["selector"]):
            assert selector.items() <= labels.items(), name
        assert (policy.items() <= labels.items()) == (component == "controller")
        assert service["publishNotReadyAddresses"] and service["clusterIP"] == "None"
        assert {p["targetPort"] for p in service["ports"]} == {p["name"] for p in container["ports"]} - {"metrics"}
        claims = {c["metadata"]["name"] for c in found["spec"]["volumeClaimTemplates"]}
        assert {m["name"] for m in container["volumeMounts"]} == claims | {v["name"] for v in spec["volumes"]}
        assert spec["enableServiceLinks"] is False  # a service `kafka` would be a variable KAFKA_PORT
    voters = named("ConfigMap")["kafka-node"]["data"]["RACKSPAN_CONTROLLERS"].split(",")
    pods = range(sets["kafka-controller"]["spec"]["replicas"])
    assert voters == [f"{n}@kafka-controller-{n}.kafka-controllers:9093" for n in pods]


def test_containers_are_those_of_the_image() -> None:
    kafka = find("rackspan")
    for found in named("StatefulSet").values():
        spec = found["spec"]["template"]["spec"]
        container, security = spec["containers"][0], spec["securityContext"]
        assert kafka.version.endswith(container["image"].removeprefix("rackspan:"))
        assert (security["runAsUser"], security["fsGroup"], security["runAsNonRoot"]) == (container_image.USER,) * 2 + (
            True,
        )
        for probe, script in {"startupProbe": "healthcheck.sh", "readinessProbe": "readiness.sh"}.items():
            assert container[probe]["exec"]["command"] == [f"{container_image.KAFKA}/docker/{script}"]
            assert (kafka.home / "docker" / script).is_file()
        mounts = {m["mountPath"] for m in container["volumeMounts"]}
        assert mounts == {"/var/lib/kafka/data", "/tmp", f"{container_image.KAFKA}/logs", "/mnt/shared/config"}


def pod_variables(name: str, index: str = "") -> dict[str, str]:
    """The environment of a StatefulSet's pod, by default the first, in the namespace `prod`."""
    return variables_of({f"{found['kind']}/{found['metadata']['name']}": found for found in objects()}, name, index)


@pytest.mark.parametrize(("name", "index"), [("kafka-a", "100"), ("kafka-controller", "1")])
def test_kafka_takes_the_settings_of_a_pod(name: str, index: str, tmp_path: Path) -> None:
    """Formats the storage with the variables that the pod has."""
    container = Container(tmp_path)
    variables = pod_variables(name, index)
    assert variables["KAFKA_LOG_DIRS"].startswith("/var/lib/kafka/data/")
    settings = container.settings(**variables | {"KAFKA_LOG_DIRS": str(container["DATA"])})
    assert (settings["node.id"], settings["min.insync.racks"]) == (index, "2")
    if name == "kafka-a":
        assert settings["broker.rack"] == "zone-a"
        assert settings["advertised.listeners"] == "PLAINTEXT://kafka-a-100.kafka-brokers.prod.svc:9092"
    assert f"cluster.id={ID}\n" in (container["DATA"] / "meta.properties").read_text()


@pytest.mark.cluster
def test_a_pod_serves_metrics_and_writes_no_log_file_but_the_gc_log(tmp_path: Path) -> None:
    """Runs a controller as a quorum of one, with the paths and ports of its pod replaced by local ones."""
    container, logs, console = Container(tmp_path), tmp_path / "logs", tmp_path / "console"
    shutil.copy(find("rackspan").home / "bin" / "kafka-server-start.sh", container.home / "bin")
    for name, text in named("ConfigMap")["kafka-logging"]["data"].items():
        (container["MOUNTED"] / name).write_text(text)
    listener, metrics = (f"127.0.0.1:{port}" for port in free_ports(2))
    variables = pod_variables("kafka-controller")
    agent = variables["EXTRA_ARGS"].replace("/opt/kafka", str(container.home)).replace("=7071:", f"={metrics}:")
    variables |= {"EXTRA_ARGS": agent, "KAFKA_LOG_DIRS": str(container["DATA"]), "LOG_DIR": str(logs)}
    variables |= {"RACKSPAN_CONTROLLERS": f"0@{listener}", "KAFKA_LISTENERS": f"CONTROLLER://{listener}"}
    variables["KAFKA_ADVERTISED_LISTENERS"] = variables["KAFKA_LISTENERS"]
    variables |= {f"RACKSPAN_{name}": str(place) for name, place in container.places.items()}
    variables |= {name: os.environ[name] for name in ("PATH", "JAVA_HOME") if name in os.environ}

    def active() -> bool | Pending:
        if "Becoming the active controller" not in (output := console.read_text()):
            return Pending(output[-2000:])
        with urllib.request.urlopen(f"http://{metrics}/metrics", timeout=60) as response:
            return b"KafkaController_ActiveControllerCount 1" in response.read() or Pending("not active")

    with console.open("w") as output:
        node = subprocess.Popen(
            [container.home / "docker" / "entrypoint.sh"], env=variables, stdout=output, stderr=output
        )
    try:
        wait_for("the controller to be active", active, STUCK, every=0.5)
    finally:
        node.kill()
        node.wait()
    assert [file.name for file in logs.iterdir()] == ["kafkaServer-gc.log"]


def test_only_kafka_reaches_the_controllers_listener_and_the_exporters_use_the_named_port() -> None:
    rules = named("NetworkPolicy")["kafka-controllers"]["spec"]["ingress"]
    assert {port["port"]: "from" in rule for rule in rules for port in rule["ports"]} == {"controller": True}
    for name, found in named("StatefulSet").items():
        ports = {p["name"]: p["containerPort"] for p in found["spec"]["template"]["spec"]["containers"][0]["ports"]}
        assert f".jar={ports['metrics']}:" in pod_variables(name)["EXTRA_ARGS"]


def test_kubernetes_never_restarts_a_node_for_an_update_or_puts_two_controllers_in_a_zone() -> None:
    sets = named("StatefulSet")
    assert {found["spec"]["updateStrategy"]["type"] for found in sets.values()} == {"OnDelete"}
    controllers = sets["kafka-controller"]["spec"]
    [spread] = controllers["template"]["spec"]["topologySpreadConstraints"]
    assert (spread["minDomains"], spread["maxSkew"]) == (controllers["replicas"], 1)


def test_the_example_policy_names_the_racks_of_the_manifests() -> None:
    policy = yaml.safe_load((FOLDER.parent / "autopilot" / "policy.yaml").read_text())
    racks = {rule["site"] for rule in policy["degrade"]} | {r for rule in policy["leaders"] for r in rule["racks"]}
    assert racks <= {pod_variables(name)["KAFKA_BROKER_RACK"] for name in named("StatefulSet")}


def test_the_fields_that_kubernetes_cannot_change_are_those_of_4_3_1_3() -> None:
    expected = {f"kafka-{z}": ({"zone": f"zone-{z}"}, "broker", "100Gi") for z in "abc"}
    expected["kafka-controller"] = ({}, "controller", "10Gi")
    for name, (zone, component, size) in expected.items():
        spec = named("StatefulSet")[name]["spec"]
        labels = {"app.kubernetes.io/name": "kafka", "app.kubernetes.io/component": component, **zone}
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}
        assert spec["selector"] == {"matchLabels": labels}
        assert spec["volumeClaimTemplates"] == [{"metadata": {"name": "data"}, "spec": claim}]
        assert (spec["serviceName"], spec["podManagementPolicy"]) == (f"kafka-{component}s", "Parallel")


def test_the_chart_has_the_version_of_the_distribution() -> None:
    chart = yaml.safe_load((FOLDER / "chart" / "Chart.yaml").read_text())
    assert chart["version"] == chart["appVersion"]
    assert find("rackspan").version.endswith(f"-{chart['version']}")


def test_the_page_describes_every_value() -> None:
    values = yaml.safe_load((FOLDER / "chart" / "values.yaml").read_text())
    described = {name.strip() for row in table_rows(PAGE.read_text(), "Value") for name in row[0].split(",")}
    names = {".".join(map(str, path)) for path in keys(values)}
    assert described <= names
    groups = {name for name in names if any(other.startswith(f"{name}.") for other in names)}
    assert [name for name in names - groups if not any(f"{name}.".startswith(f"{d}.") for d in described)] == []
