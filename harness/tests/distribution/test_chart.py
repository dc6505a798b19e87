"""The Helm chart, as far as `helm template` shows it. The Kubernetes stage installs Helm and runs these tests."""

import shutil
from pathlib import Path
from typing import Any

import kubernetes_validate
import pytest
import yaml

from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.distribution.helm import CHART, CONFIG
from harness.distribution.manifests import manifests
from harness.tests.support.chart import pod, rendered
from harness.tests.support.entry_point import Container
from harness.tests.support.history import unpack

pytestmark = pytest.mark.variant

TWO_SITES = yaml.safe_load((CHART / "two-sites.yaml").read_text())
POLICY = yaml.safe_load((CONFIG / "autopilot" / "policy.yaml").read_text())
A, B, C = yaml.safe_load((CHART / "values.yaml").read_text())["zones"]
ODD = "a: b # \"c\" 'd' {{ e }} $(POD_NAME) \\n [f]"
EVERYTHING = {
    "image": {"repository": "registry.example:5000/kafka", "tag": "1", "pullSecrets": ["123"]},
    "zones": [A | {"zone": "1"}, B | {"zone": "true", "firstId": 1000000}, C | {"zone": "no"}],
    "settings": {"log.retention.bytes": 10737418240, "auto.create.topics.enable": False, "odd_name-x": ODD},
    "settingsSecretName": "true",
    "brokers": {"storage": {"className": "1"}, "nodeSelector": {"a": "1"}, "tolerations": [{"operator": "Exists"}]},
    "controllers": {"replicas": 5, "zones": list("12345")},
    "podAnnotations": {"note": ODD + "\nsecond line"},
    "tls": {"secretName": "1", "clientAuth": True},
    "sasl": {"secretName": "null", "superUsers": ["admin", "root"]},
    "monitoring": {"podMonitor": {"enabled": True, "labels": {"release": "1"}}},
    "roller": {"acceptTopics": ["-scratch"]},
    "autopilot": {"enabled": True, "policy": {"leaders": [{"topics": [ODD], "racks": ["1"]}]}, "saslSecretName": "own"},
}


def test_the_plain_manifests_are_those_of_the_chart(helm: Path) -> None:
    expected = manifests(helm)
    files = [*(CONFIG / "kubernetes").glob("*.yaml"), CONFIG / "autopilot" / "kubernetes.yaml"]
    assert {file: file.read_text() for file in files} == expected, "run `python -m harness.distribution.manifests`"


@pytest.mark.parametrize(
    "values", [EVERYTHING, TWO_SITES, {"monitoring": {"enabled": False}, "tls": {"secretName": "a"}}]
)
def test_objects_are_right_by_the_schemas_and_fit_each_other(helm: Path, values: dict[str, Any]) -> None:
    objects = rendered(helm, values)
    for name, found in objects.items():
        if found["kind"] != "PodMonitor":
            kubernetes_validate.validate(found, "1.32", strict=True)
        if found["kind"] in ("StatefulSet", "Deployment"):
            spec = pod(objects, name)["spec"]
            volumes = {volume["name"] for volume in spec["volumes"]}
            assert {mount["name"] for mount in spec["containers"][0]["volumeMounts"]} - {"data"} == volumes
            maps = {f"ConfigMap/{volume['configMap']['name']}" for volume in spec["volumes"] if "configMap" in volume}
            assert maps <= objects.keys()


def test_text_and_numbers_arrive_unchanged(helm: Path, tmp_path: Path) -> None:
    objects = rendered(helm, EVERYTHING)
    assert pod(objects, "StatefulSet/kafka-a")["metadata"]["annotations"]["note"] == ODD + "\nsecond line"
    assert pod(objects, "StatefulSet/kafka-b")["metadata"]["labels"]["zone"] == "true"
    assert objects["StatefulSet/kafka-b"]["spec"]["ordinals"] == {"start": 1000000}
    assert yaml.safe_load(objects["ConfigMap/kafka-autopilot"]["data"]["policy.yaml"])["leaders"][0]["topics"] == [ODD]
    data = objects["ConfigMap/kafka-node"]["data"]
    own = {name: value for name, value in data.items() if any(word in name for word in ("RETENTION", "AUTO_", "ODD"))}
    settings = Container(tmp_path).settings(**own)
    assert (settings["log.retention.bytes"], settings["auto.create.topics.enable"]) == ("10737418240", "false")
    assert settings["odd_name-x"] == ODD.replace("\\", "\\\\")  # as a properties file spells it


def test_the_comment_of_two_sites_turns_the_relay_on(helm: Path, tmp_path: Path) -> None:
    values = yaml.safe_load((CHART / "two-sites.yaml").read_text().replace("# settings:", "settings:"))
    data = rendered(helm, values)["ConfigMap/kafka-node"]["data"]
    own = {name: value for name, value in data.items() if "RELAY" in name}
    assert Container(tmp_path).settings(**own)["replica.fetch.relay.enable"] == "true"
    assert "KAFKA_SOCKET_CONNECTION_SETUP_TIMEOUT_MS" in data, "the chart's own settings were replaced"


@pytest.mark.parametrize("values", [{}, EVERYTHING, TWO_SITES])
@pytest.mark.parametrize("commit", ["51e7c603", "01aacb4d"])
def test_earlier_values_give_the_same_nodes(helm: Path, commit: str, values: dict[str, Any], tmp_path: Path) -> None:
    """Those of 4.3.1-4 and 4.3.1-5, also with the release's defaults, which `helm upgrade --reuse-values` keeps."""
    former = unpack(f"{commit}:{CHART.relative_to(project_root())}", tmp_path / "former")
    reused = shutil.copytree(CHART, tmp_path / "reused")
    shutil.copy(CHART / "Chart.yaml", former)
    shutil.copy(former / "values.yaml", reused)

    def compared(chart: Path) -> dict[str, Any]:
        objects = rendered(helm, values, chart).items()
        return {name: found for name, found in objects if "removal-check" not in name and "NetworkPolicy" not in name}

    before = compared(former)
    for chart in (CHART, reused):
        after = compared(chart)
        assert after.keys() == before.keys()
        for name, found in before.items():
            if found["kind"] == "StatefulSet":
                del pod(after, name)["metadata"]["labels"]["rackspan.io/defaults"]
                assert after[name]["spec"] == found["spec"]
            elif found["kind"] != "Deployment":
                assert after[name] == found


def test_two_sites_get_two_replicas_each_and_a_third_controller(helm: Path) -> None:
    objects = rendered(helm, TWO_SITES)
    assert "StatefulSet/kafka-c" not in objects
    factors = {value for name, value in objects["ConfigMap/kafka-node"]["data"].items() if "REPLICATION" in name}
    assert factors == {"4"}
    affinity = pod(objects, "StatefulSet/kafka-controller")["spec"]["affinity"]["nodeAffinity"]
    [term] = affinity["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"]
    assert term["matchExpressions"][0]["values"] == ["zone-a", "zone-b", "zone-c"]


@pytest.mark.parametrize(
    ("values", "restarted"),
    [
        ({"settings": {"num.io.threads": 4}}, {"a", "b", "c", "controller"}),
        ({"minInsyncRacks": 1}, {"a", "b", "c", "controller"}),
        ({"brokers": {"heap": "768m"}}, {"a", "b", "c"}),
        ({"zones": [A | {"brokers": 3}, B, C]}, set()),
        ({"autopilot": {"enabled": True, "policy": POLICY}}, set()),
    ],
)
def test_a_change_outdates_only_the_pods_that_it_affects(
    helm: Path, values: dict[str, Any], restarted: set[str]
) -> None:
    before, after = rendered(helm, {}), rendered(helm, values)
    sets = [name for name in before if name.startswith("StatefulSet/")]
    assert {name.partition("-")[2] for name in sets if pod(before, name) != pod(after, name)} == restarted
    [revision] = {after[name]["metadata"]["annotations"]["rackspan.io/revision"] for name in sets}
    variable = {"name": "RACKSPAN_REVISION", "value": revision}
    assert variable in pod(after, "Deployment/kafka-roller")["spec"]["containers"][0]["env"]
    assert variable not in pod(before, "Deployment/kafka-roller")["spec"]["containers"][0]["env"]


@pytest.mark.parametrize(
    ("values", "error"),
    [
        ({"minInsyncRack": 2}, "minInsyncRack"),
        ({"brokers": {"storage": {"class": "fast"}}}, "class"),
        ({"brokers": {"heap": "1 g"}}, "heap"),
        ({"brokers": {"resources": {"limits": {"memory": "2GB"}}}}, "memory"),
        ({"controllers": {"replicas": 2}}, "replicas"),
        ({"zones": [A | {"firstId": 2}, B, C]}, "firstId"),
        ({"zones": [A | {"zone": "a b"}, B, C]}, "zone"),
        ({"settings": {"a.b": "c\nnode.id=7"}}, "a.b"),
        ({"settings": {"log.retention.ms": 2**63 - 1}}, "log.retention.ms"),
        ({"autopilot": {"policy": {"leaders": [{"topics": ["a"], "rack": ["zone-a"]}]}}}, "rack"),
        ({"zones": [A, B, C | {"zone": "zone-a"}]}, "List each zone once"),
        ({"zones": [A, B, C | {"name": "controller"}]}, "Choose another name"),
        ({"zones": [A, B | {"firstId": 101}, C]}, "zones a and b overlap"),
        ({"zones": [A, B]}, "needs a zone of its own"),
        ({"controllers": {"replicas": 5}}, "needs a zone of its own"),
        ({"minInsyncRacks": 4}, "every write would be rejected"),
        ({"replicationFactor": 7}, "there are 6 brokers"),
        ({"minInsyncReplicas": 3}, "every restart would stop writes"),
        (TWO_SITES | {"replicationFactor": 3}, "replicationFactor to at least 4"),
        (TWO_SITES | {"zones": [A | {"brokers": 3}, B | {"brokers": 1}]}, "at least 2 brokers"),
        ({"brokers": {"heap": "2048m"}}, "does not fit the memory limit"),
        ({"controllers": {"heap": "1G"}}, "does not fit the memory limit"),
        ({"brokers": {"storage": {"size": "0Gi"}}}, "size is 0"),
        ({"brokers": {"storage": {"size": "-1Gi"}}}, "size"),
        ({"controllers": {"storage": {"volumes": 2}}}, "only one log"),
        ({"enabled": False}, "condition: rackspan.enabled"),
        ({"podLabels": {"zone": "a"}}, "selects pods"),
        ({"extraEnv": [{"name": "KAFKA_HEAP_OPTS", "value": "-Xmx9g"}]}, "already set"),
        ({"brokers": {"extraEnv": [{"name": "KAFKA_LOG_DIRS", "value": "/tmp"}]}}, "already set"),
        ({"extraEnv": [{"name": "A", "value": 1}]}, "value"),
        ({"extraVolumes": [{"name": "data", "emptyDir": {}}]}, "name of another volume"),
        ({"serviceAccount": {"annotations": {"a": "b"}}}, "Set serviceAccount.create"),
        ({"serviceAccount": {"name": "kafka-roller"}}, "may delete pods"),
        ({"replicationListener": {"enabled": True}, "settings": {"inter.broker.listener.name": "A"}}, "chart sets"),
        ({"settings": {"min.insync.racks": 1}}, "which the chart sets"),
        ({"settings": {"broker.rack": "a"}}, "which the chart sets"),
        ({"settings": {"ssl.key.password": "a"}}, "KAFKA_SSL_KEY_PASSWORD into the Secret"),
        ({"sasl": {"secretName": "a"}}, "passwords in the clear"),
        ({"sasl": {"superUsers": ["root"]}}, "need SASL"),
        ({"tls": {"clientAuth": True}}, "needs TLS"),
        ({"monitoring": {"enabled": False, "podMonitor": {"enabled": True}}}, "nothing to scrape"),
        ({"autopilot": {"enabled": True}}, "has no rule"),
        ({"autopilot": {"policy": {"degrade": [POLICY["degrade"][0] | {"site": "a"}]}}}, "names the rack 'a'"),
    ],
)
def test_bad_values_are_rejected(helm: Path, values: dict[str, Any], error: str) -> None:
    with pytest.raises(RackspanError) as caught:
        rendered(helm, values)
    assert error in caught.value.observed
    assert "execution error" in caught.value.observed or "schema" in caught.value.observed
