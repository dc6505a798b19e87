"""The values that fit the Helm chart to a Kubernetes cluster or to another chart."""

import shutil
from pathlib import Path
from typing import Any

import kubernetes_validate
import pytest
import yaml

from harness.common.errors import RackspanError
from harness.distribution.helm import CHART, CONFIG
from harness.tests.support.chart import pod, pods, rendered, variables_of

pytestmark = pytest.mark.variant

AUTOPILOT = {"autopilot": {"enabled": True, "policy": yaml.safe_load((CONFIG / "autopilot/policy.yaml").read_text())}}
NO_IDS = {"podSecurityContext": dict.fromkeys(("runAsUser", "runAsGroup", "fsGroup"))}
BROKERS, CONTROLLERS = "StatefulSet/kafka-a", "StatefulSet/kafka-controller"


def claims(objects: dict[str, Any], name: str) -> dict[str, Any]:
    return {claim["metadata"]["name"]: claim["spec"] for claim in objects[name]["spec"]["volumeClaimTemplates"]}


@pytest.mark.parametrize("size", ["1.5Ti", "1024Gi", "5e11", "1E", "+.5Pi", "104857600Ki", "100000000k", 107374182400])
def test_any_quantity_is_a_size(helm: Path, size: str | int) -> None:
    objects = rendered(helm, {"brokers": {"storage": {"size": size}}})
    assert claims(objects, BROKERS)["data"]["resources"]["requests"]["storage"] == size


@pytest.mark.parametrize(
    ("too_small", "enough"),
    [
        ("1G", "1.1G"),
        ("0.5Gi", "1.5Gi"),
        ("1048576Ki", "1048577Ki"),
        (2**30, 2**30 + 1),
        ("1e9", "2E9"),
        ("1073741824000m", "1E"),
    ],
)
def test_the_heap_is_compared_with_the_value_of_the_limit(helm: Path, too_small: str | int, enough: str | int) -> None:
    objects = rendered(helm, {"brokers": {"resources": {"limits": {"memory": enough}}}})
    assert pod(objects, BROKERS)["spec"]["containers"][0]["resources"]["limits"] == {"memory": enough}
    with pytest.raises(RackspanError) as caught:
        rendered(helm, {"brokers": {"resources": {"limits": {"memory": too_small}}}})
    assert "does not fit the memory limit" in caught.value.observed


def test_any_heap_fits_without_a_limit(helm: Path) -> None:
    objects = rendered(helm, {"brokers": {"heap": "64g", "resources": {"limits": None}}})
    assert variables_of(objects, "kafka-a")["KAFKA_HEAP_OPTS"] == "-Xms64g -Xmx64g"


def test_tools_take_their_heap_from_their_limit(helm: Path) -> None:
    objects = rendered(helm, AUTOPILOT)
    for name in ("Deployment/kafka-autopilot", "Deployment/kafka-roller"):
        variables = pod(objects, name)["spec"]["containers"][0]["env"]
        assert {"name": "KAFKA_HEAP_OPTS", "value": "-XX:MaxRAMPercentage=60"} in variables


@pytest.mark.parametrize("repository", ["team/kafka", "registry.example:5000/team/kafka", "localhost/team/kafka"])
def test_global_values_apply(helm: Path, repository: str) -> None:
    shared = {"imageRegistry": "mirror.example", "imagePullSecrets": ["a", {"name": "b"}], "storageClass": "fast"}
    image = {"repository": repository, "tag": "1", "pullSecrets": ["a"]}
    values = {"global": shared, "image": image, "controllers": {"storage": {"className": "own"}}}
    objects = rendered(helm, AUTOPILOT | values)
    for template in pods(objects).values():
        assert template["spec"]["containers"][0]["image"] == "mirror.example/team/kafka:1"
        assert template["spec"]["imagePullSecrets"] == [{"name": "a"}, {"name": "b"}]
    assert [claims(objects, name)["data"]["storageClassName"] for name in (BROKERS, CONTROLLERS)] == ["fast", "own"]


@pytest.mark.parametrize(
    ("values", "ids"),
    [
        (NO_IDS, []),
        ({"podSecurityContext": None}, []),
        ({"podSecurityContext": {"runAsUser": 1000680000, "runAsGroup": 0, "fsGroup": None}}, [1000680000, 0]),
    ],
)
def test_the_ids_of_all_pods_can_be_set_or_removed(helm: Path, values: dict[str, Any], ids: list[int]) -> None:
    for template in pods(rendered(helm, AUTOPILOT | values | {"securityContext": {"capabilities": None}})).values():
        context = template["spec"]["securityContext"]
        assert [context[name] for name in NO_IDS["podSecurityContext"] if name in context] == ids
        assert template["spec"]["containers"][0]["securityContext"].keys() == {
            "allowPrivilegeEscalation",
            "readOnlyRootFilesystem",
        }


def test_additions_reach_their_pods_and_leave_the_selectors_alone(helm: Path) -> None:
    variable, volume = {"name": "TZ", "value": "a: {{ b }}"}, {"name": "plugins", "emptyDir": {}}
    mount, copy = {"name": "plugins", "mountPath": "/plugins"}, {"name": "copy", "image": "plugins:1"}
    as_root = {"name": "prepare", "image": "plugins:1", "securityContext": {"runAsUser": 0}}
    own = {"podLabels": {"tier": "2"}, "priorityClassName": "high", "extraVolumes": [volume]}
    values = {
        "podLabels": {"team": "true", "tier": "1"},
        "priorityClassName": "normal",
        "serviceAccount": {"create": True, "annotations": {"role": "a"}, "automount": True},
        "extraEnv": [variable],
        "initContainers": [as_root],
        "brokers": own | {"extraVolumeMounts": [mount], "initContainers": [copy]},
    }
    plain, objects = rendered(helm, AUTOPILOT), rendered(helm, AUTOPILOT | values)
    for found in objects.values():
        kubernetes_validate.validate(found, "1.32", strict=True)
    for name, template in pods(objects).items():
        labels, is_broker = template["metadata"]["labels"], "zone" in template["metadata"]["labels"]
        assert (labels["team"], labels["tier"]) == ("true", "2" if is_broker else "1")
        assert template["spec"]["priorityClassName"] == ("high" if is_broker else "normal")
        if not name.startswith("Job/"):
            assert objects[name]["spec"]["selector"] == plain[name]["spec"]["selector"]
    assert objects["ServiceAccount/kafka"]["metadata"]["annotations"] == {"role": "a"}
    broker, controller = (pod(objects, name)["spec"] for name in (BROKERS, CONTROLLERS))
    for spec in (broker, controller):
        assert (spec["serviceAccountName"], spec["automountServiceAccountToken"]) == ("kafka", True)
        assert variable in spec["containers"][0]["env"]
    assert volume in broker["volumes"] and volume not in controller["volumes"]
    assert mount in broker["containers"][0]["volumeMounts"]
    assert controller["initContainers"] == [as_root]
    assert broker["initContainers"] == [as_root, copy | {"securityContext": broker["containers"][0]["securityContext"]}]


def test_each_data_volume_is_a_log_directory(helm: Path) -> None:
    objects = rendered(helm, {"brokers": {"storage": {"volumes": 3}}})
    mounts = {mount["name"]: mount for mount in pod(objects, BROKERS)["spec"]["containers"][0]["volumeMounts"]}
    assert list(claims(objects, BROKERS)) == ["data", "data-1", "data-2"]
    folders = [f"{mounts[name]['mountPath']}/log" for name in claims(objects, BROKERS)]
    assert variables_of(objects, "kafka-a")["KAFKA_LOG_DIRS"].split(",") == folders
    assert pod(objects, CONTROLLERS) == pod(rendered(helm, {}), CONTROLLERS)


def test_the_replication_listener_is_as_secure_as_the_first_and_changes_only_brokers(helm: Path) -> None:
    secure = {"tls": {"secretName": "a", "clientAuth": True}, "sasl": {"secretName": "b"}}
    before, after = rendered(helm, secure), rendered(helm, secure | {"replicationListener": {"enabled": True}})
    variables = variables_of(after, "kafka-a")
    assert variables["KAFKA_INTER_BROKER_LISTENER_NAME"] == "REPLICATION"
    assert "REPLICATION:SASL_SSL" in variables["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"].split(",")
    assert variables["KAFKA_LISTENER_NAME_REPLICATION_SSL_CLIENT_AUTH"] == "required"
    assert pod(after, CONTROLLERS) == pod(before, CONTROLLERS)
    assert after["ConfigMap/kafka-node"] == before["ConfigMap/kafka-node"]


def test_the_chart_is_an_optional_dependency(helm: Path, tmp_path: Path) -> None:
    shutil.copytree(CHART, tmp_path / "charts" / "rackspan")
    version = yaml.safe_load((CHART / "Chart.yaml").read_text())["version"]
    dependency = {"name": "rackspan", "version": version, "alias": "kafka", "condition": "kafka.enabled"}
    parent = {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [dependency]}
    (tmp_path / "Chart.yaml").write_text(yaml.safe_dump(parent))
    (tmp_path / "values.yaml").write_text(yaml.safe_dump({"global": {"domain": "shop.example"}, "kafka": NO_IDS}))
    assert rendered(helm, {"kafka": {"enabled": False}}, tmp_path) == {}
    objects, alone = rendered(helm, {"kafka": {"enabled": True}}, tmp_path), rendered(helm, NO_IDS)
    assert len(objects) == len(alone)
    assert pod(objects, BROKERS) == pod(alone, BROKERS)
