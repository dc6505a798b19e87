"""Who reaches the chart's brokers and on which ports, and that no upgrade changes this unannounced."""

import os
import shutil
import subprocess

import kubernetes_validate
import pytest
import yaml

from harness.common.errors import RackspanError
from harness.distribution.helm import CHART, CONFIG
from harness.tests.support.chart import pod, pods, rendered, variables_of
from harness.tests.support.kubernetes_api import serving

pytestmark = pytest.mark.variant

SASL = {"tls": {"secretName": "a"}, "sasl": {"secretName": "b"}}
POLICY = "NetworkPolicy/kafka-brokers"
OWN_NAMESPACE: object = {"podSelector": {}}
OPEN_METRICS = {"monitoring": {"allowedNamespaces": ["*"]}}


def outside(**more):
    return SASL | {"external": {"enabled": True, "host": "kafka-{id}.example.com"} | more}


def sources(objects):
    """Who may reach each port of a broker; None for everyone."""
    kubernetes_validate.validate(objects[POLICY], "1.32", strict=True)
    selector = objects[POLICY]["spec"]["podSelector"]["matchLabels"]
    assert selector.items() <= pod(objects, "StatefulSet/kafka-a")["metadata"]["labels"].items()
    return {port["port"]: rule.get("from") for rule in objects[POLICY]["spec"]["ingress"] for port in rule["ports"]}


def admitted(objects, name, port, earlier_release=False):
    """Who may reach a port of a StatefulSet's pods, by all policies together; None for everyone."""
    labels = dict(pod(objects, f"StatefulSet/{name}")["metadata"]["labels"])
    if earlier_release:
        labels.pop("rackspan.io/defaults", None)

    def selects(selector):
        expressions = selector.get("matchExpressions", [])
        assert all(each["operator"] == "DoesNotExist" for each in expressions)
        absent = all(each["key"] not in labels for each in expressions)
        return absent and selector["matchLabels"].items() <= labels.items()

    specs = [found["spec"] for found in objects.values() if found["kind"] == "NetworkPolicy"]
    specs = [spec for spec in specs if selects(spec["podSelector"])]
    rules = [rule for spec in specs for rule in spec["ingress"] if {"port": port} in rule["ports"]]
    if not specs or any("from" not in rule for rule in rules):
        return None
    return [source for rule in rules for source in rule["from"]]


def namespaces(*names):
    expression = {"key": "kubernetes.io/metadata.name", "operator": "In", "values": list(names)}
    return {"namespaceSelector": {"matchExpressions": [expression]}}


@pytest.fixture
def upgrade(helm, tmp_path):
    """Renders new values while the StatefulSets and pods of old ones run, optionally as made by 4.3.1-5."""

    def render(old, new, earlier_release=False):
        running = [found for found in rendered(helm, old).values() if found["kind"] == "StatefulSet"]
        for found in list(running):
            if earlier_release:
                found["metadata"]["annotations"].pop("rackspan.io/defaults", None)
            first, template = found["spec"].get("ordinals", {}).get("start", 0), found["spec"]["template"]
            for index in range(first, first + found["spec"]["replicas"]):
                metadata = template["metadata"] | {"name": f"{found['metadata']['name']}-{index}"}
                running.append({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": template["spec"]})
        with serving(running, tmp_path) as options:
            return rendered(helm, new, options=options)

    return render


@pytest.mark.parametrize("values", [{}, {"tls": {"secretName": "a"}}])
def test_without_authentication_only_the_own_namespace_reaches_the_brokers(helm, values):
    assert sources(rendered(helm, values)) == {"kafka": [OWN_NAMESPACE], "replication": [OWN_NAMESPACE]}


@pytest.mark.parametrize(
    "values", [SASL, {"tls": {"secretName": "a", "clientAuth": True}}, {"allowedNamespaces": ["*"]}]
)
def test_authentication_or_a_choice_opens_them(helm, values):
    assert admitted(rendered(helm, values), "kafka-a", "kafka") is None
    assert POLICY not in rendered(helm, values | OPEN_METRICS)


@pytest.mark.parametrize(
    ("values", "expected"),
    [
        ({}, [OWN_NAMESPACE]),
        (SASL, [OWN_NAMESPACE]),
        ({"monitoring": {"allowedNamespaces": ["watch"]}}, [OWN_NAMESPACE, namespaces("watch")]),
        (OPEN_METRICS, None),
        (SASL | OPEN_METRICS, None),
    ],
)
def test_only_chosen_namespaces_read_the_metrics_of_new_pods(helm, values, expected):
    objects = rendered(helm, values)
    for name in ("kafka-a", "kafka-controller"):
        assert admitted(objects, name, "metrics") == expected
        assert admitted(objects, name, "metrics", earlier_release=True) is None


def test_named_namespaces_reach_the_listener_of_clients(helm):
    found = sources(
        rendered(helm, outside() | {"allowedNamespaces": ["shop"], "replicationListener": {"enabled": True}})
    )
    assert found == {
        "kafka": [OWN_NAMESPACE, namespaces("shop")],
        "replication": [OWN_NAMESPACE],
        "external": None,
    }


@pytest.mark.parametrize(
    ("old", "implicit", "explicit", "word"),
    [
        ({}, OPEN_METRICS, OPEN_METRICS | {"allowedNamespaces": []}, "Set allowedNamespaces"),
        ({}, OPEN_METRICS, OPEN_METRICS | {"allowedNamespaces": ["*"]}, "Set allowedNamespaces"),
        (outside(nodePort="30{id}"), outside(), outside(nodePort="30{id}") | OPEN_METRICS, "external.nodePort"),
        (SASL, SASL, SASL | {"monitoring": {"allowedNamespaces": []}}, "monitoring.allowedNamespaces"),
    ],
)
def test_an_earlier_release_gets_a_changed_default_only_by_choice(helm, upgrade, old, implicit, explicit, word):
    def question_of_hook(objects):
        [job] = [name for name in objects if name.startswith("Job/")]
        variables = pod(objects, job)["spec"]["containers"][0]["env"]
        return {each["name"]: each["value"] for each in variables}.get("RACKSPAN_CHANGED_DEFAULTS", "")

    with pytest.raises(RackspanError) as caught:
        upgrade(old, implicit, earlier_release=True)
    assert word in caught.value.observed and word in question_of_hook(rendered(helm, implicit))
    assert question_of_hook(upgrade(old, explicit, earlier_release=True)) == ""
    assert upgrade(implicit, implicit).keys() == rendered(helm, implicit).keys()


def test_the_plain_manifests_close_only_new_pods_and_leave_the_choice_to_the_operator():
    policy, brokers = (
        next(yaml.safe_load_all((CONFIG / "kubernetes" / name).read_text()))
        for name in ("network-policy.yaml", "brokers-a.yaml")
    )
    selector = policy["spec"]["podSelector"]["matchLabels"]
    assert "rackspan.io/defaults" in selector
    assert selector.items() <= brokers["spec"]["template"]["metadata"]["labels"].items()
    assert "rackspan.io/defaults" not in brokers["metadata"]["annotations"]


def test_an_earlier_release_with_authentication_and_no_metrics_needs_no_choice(upgrade):
    values = SASL | {"monitoring": {"enabled": False}}
    assert POLICY not in upgrade(values, values, earlier_release=True)


def test_default_node_ports_are_those_that_kubernetes_does_not_allocate(helm, tmp_path):
    zones = [{"name": name, "zone": name, "firstId": 100 * n, "brokers": 14} for n, name in enumerate("abcdef", 1)]
    objects = rendered(helm, outside() | {"zones": zones})
    ports = {name: found["spec"]["ports"][0].get("nodePort") for name, found in objects.items() if "0-external" in name}
    every = {port.get("nodePort") for found in objects.values() for port in found.get("spec", {}).get("ports", [])}
    assert len(every - {None}) == 84 and every - {None} <= set(range(30000, 30086))
    (tmp_path / "entrypoint.sh").write_text('#!/bin/sh\necho "$KAFKA_ADVERTISED_LISTENERS"\n')
    (tmp_path / "entrypoint.sh").chmod(0o755)
    for zone, index in (("a", "100"), ("f", "610")):
        words = pod(objects, f"StatefulSet/kafka-{zone}")["spec"]["containers"][0]["args"]
        command = [word.replace("/opt/kafka/docker", str(tmp_path)) for word in words]
        printed = subprocess.check_output(command, env=os.environ | variables_of(objects, f"kafka-{zone}", index))
        assert printed.decode().endswith(f".example.com:{ports[f'Service/kafka-{zone}-{index}-external']}\n")


def test_two_brokers_cannot_share_a_node_port(helm):
    zones = [
        {"name": name, "zone": name, "firstId": first, "brokers": 1}
        for name, first in zip("abc", (100, 186, 300), strict=True)
    ]
    with pytest.raises(RackspanError) as caught:
        rendered(helm, outside() | {"zones": zones})
    assert "brokers 100 and 186 the port 30014" in caught.value.observed


@pytest.mark.parametrize(
    ("old", "new", "previous", "field", "ports"),
    [
        ({"nodePort": "30{id}"}, {}, "30{id}", "nodePort", [30029, 30201]),
        ({}, {"nodePort": "31{id}"}, "300{slot}", "nodePort", [31201, 30029]),
        ({"type": "LoadBalancer"}, {"type": "LoadBalancer", "port": 443}, 9094, "port", [443, 9094]),
    ],
)
def test_a_port_stays_open_while_a_broker_advertises_it(upgrade, old, new, previous, field, ports):
    with pytest.raises(RackspanError) as caught:
        upgrade(outside(**old), outside(**new))
    assert f"Set external.previousPort to {previous!r}".replace("'", '"') in caught.value.observed
    service = upgrade(outside(**old), outside(**new, previousPort=previous))["Service/kafka-b-201-external"]
    kubernetes_validate.validate(service, "1.32", strict=True)
    assert [(port[field], port["targetPort"]) for port in service["spec"]["ports"]] == [(port, 9094) for port in ports]
    assert len({port["port"] for port in service["spec"]["ports"]}) == 2
    after_the_roll = upgrade(outside(**new, previousPort=previous), outside(**new))
    assert len(after_the_roll["Service/kafka-b-201-external"]["spec"]["ports"]) == 1


def test_a_parent_chart_can_leave_the_ids_to_openshift(helm, tmp_path):
    shutil.copytree(CHART, tmp_path / "charts" / "rackspan")
    dependency = {"name": "rackspan", "version": yaml.safe_load((CHART / "Chart.yaml").read_text())["version"]}
    chart = {"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": [dependency]}
    (tmp_path / "Chart.yaml").write_text(yaml.safe_dump(chart))
    (tmp_path / "values.yaml").write_text("rackspan: {openShift: true}\n")
    contexts = [found["spec"]["securityContext"] for found in pods(rendered(helm, {}, tmp_path)).values()]
    assert {frozenset(each) for each in contexts} == {
        frozenset({"runAsNonRoot", "fsGroupChangePolicy", "seccompProfile"})
    }
