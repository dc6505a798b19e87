"""The Helm chart's hook, and its listener for clients outside Kubernetes. The Kubernetes stage runs both."""

import os
import subprocess
from pathlib import Path
from typing import Any

import kubernetes_validate
import pytest

from harness.common.errors import RackspanError
from harness.distribution.locate import find
from harness.tests.support.chart import pod, rendered, variables_of

pytestmark = pytest.mark.variant

SECURE = {"tls": {"secretName": "a"}, "sasl": {"secretName": "b"}}
OUTSIDE = {"enabled": True, "host": "kafka-{id}.{zone}.example.com"}


def hook(objects: dict[str, Any]) -> Any:
    [name] = [name for name in objects if name.startswith("Job/")]
    return pod(objects, name)["spec"]


def test_the_hook_names_the_brokers_and_needs_no_other_object(helm: Path) -> None:
    objects = rendered(helm, SECURE)
    hooks = {name: found["metadata"]["annotations"] for name, found in objects.items() if "removal-check" in name}
    assert [annotations["helm.sh/hook"] for annotations in hooks.values()] == ["pre-upgrade,pre-rollback"] * 4
    spec = hook(objects)
    assert f"ServiceAccount/{spec['serviceAccountName']}" in hooks
    sources = [volume[kind] for volume in spec["volumes"] for kind in ("secret", "configMap") if kind in volume]
    assert [source["optional"] for source in sources] == [True] * 3
    pods = ",".join(
        f"kafka-{zone}-{first + n}" for zone, first in {"a": 100, "b": 200, "c": 300}.items() for n in (0, 1)
    )
    assert {"name": "RACKSPAN_BROKER_PODS", "value": pods} in spec["containers"][0]["env"]
    assert rendered(helm, SECURE | {"removalCheck": {"enabled": False}}).keys() == objects.keys() - hooks.keys()


@pytest.mark.parametrize(("kind", "code", "text"), [("rackspan", 2, "is not set"), ("stock", 0, "cannot check")])
def test_the_hook_passes_only_if_the_image_lacks_it(
    helm: Path, kind: str, code: int, text: str, tmp_path: Path
) -> None:
    home = find(kind).home
    command = [word.replace("/opt/kafka", str(home)) for word in hook(rendered(helm, {}))["containers"][0]["args"]]
    variables = os.environ | {"PATH": f"{home}/bin:{os.environ['PATH']}", "LOG_DIR": str(tmp_path)}
    done = subprocess.run(command, env=variables, capture_output=True, text=True)
    assert done.returncode == code and text in done.stdout + done.stderr


@pytest.mark.parametrize(
    ("external", "field", "address"),
    [
        ({"nodePort": "30{id}"}, "nodePort", "kafka-201.zone-b.example.com:30201"),
        ({"host": "{hostIP}", "nodePort": "31{id}"}, "nodePort", "192.0.2.1:31201"),
        ({"type": "LoadBalancer", "port": 443}, "port", "kafka-201.zone-b.example.com:443"),
    ],
)
def test_a_broker_advertises_its_service(helm: Path, external: dict[str, Any], field: str, address: str) -> None:
    more = {"annotations": {"name": "{id} in {zone}"}, "serviceSpec": {"externalTrafficPolicy": "Local"}}
    objects = rendered(helm, SECURE | {"external": OUTSIDE | external | more})
    variables, service = variables_of(objects, "kafka-b", "201"), objects["Service/kafka-b-201-external"]
    assert variables["KAFKA_ADVERTISED_LISTENERS"].endswith(f",EXTERNAL://{address}")
    assert "EXTERNAL:SASL_SSL" in variables["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"]
    [port] = service["spec"]["ports"]
    assert address.endswith(f":{port[field]}")
    assert variables["KAFKA_LISTENERS"].endswith(f",EXTERNAL://:{port['targetPort']}")
    assert service["spec"]["selector"]["statefulset.kubernetes.io/pod-name"] == "kafka-b-201"
    assert service["metadata"]["annotations"] == {"name": "201 in zone-b"}
    services = [found for name, found in objects.items() if name.endswith("-external")]
    assert [found["spec"]["externalTrafficPolicy"] for found in services] == ["Local"] * 7
    for found in services:
        kubernetes_validate.validate(found, "1.32", strict=True)


@pytest.mark.parametrize(
    "values",
    [{"tls": {"secretName": "a", "clientAuth": True}}, {"external": OUTSIDE | {"allowUnauthenticated": True}}],
)
def test_certificates_or_an_explicit_choice_replace_sasl(helm: Path, values: dict[str, Any]) -> None:
    variables = variables_of(rendered(helm, {"external": OUTSIDE} | values), "kafka-a")
    assert variables.get("KAFKA_LISTENER_NAME_EXTERNAL_SSL_CLIENT_AUTH") == ("required" if "tls" in values else None)


@pytest.mark.parametrize(
    ("values", "error"),
    [
        ({"external": OUTSIDE}, "allowUnauthenticated"),
        ({"external": OUTSIDE, "tls": {"secretName": "a"}}, "allowUnauthenticated"),
        (SECURE | {"external": {"enabled": True}}, "external.host is empty"),
        (SECURE | {"external": OUTSIDE | {"host": "kafka-{pod}"}}, "host"),
        (SECURE | {"external": OUTSIDE | {"host": "kafka", "type": "LoadBalancer"}}, "a name of its own"),
        (SECURE | {"external": OUTSIDE | {"nodePort": "30100"}}, "nodePort"),
        (SECURE | {"external": OUTSIDE | {"nodePort": "300{id}"}}, "the port 300100"),
        (SECURE | {"external": OUTSIDE | {"bootstrapNodePort": 30028}}, "the port of broker 200"),
        (SECURE | {"external": OUTSIDE | {"serviceSpec": {"ports": []}}}, "ports"),
    ],
)
def test_bad_external_values_are_rejected(helm: Path, values: dict[str, Any], error: str) -> None:
    with pytest.raises(RackspanError) as caught:
        rendered(helm, values)
    assert error in caught.value.observed
