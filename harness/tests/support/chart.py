"""The objects that the Helm chart renders, and the environment of their pods."""

import json
import re
import socket
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import yaml

from harness.distribution.helm import CHART, render

ID = "u1f0mCSBTk6UBl3gqAEYdg"


def rendered(helm: Path, values: dict[str, Any], chart: Path = CHART, options: Sequence[str] = ()) -> dict[str, Any]:
    """The objects by KIND/NAME."""
    found = yaml.safe_load_all(render(helm, *options, values=json.dumps(values), chart=chart))
    return {f"{each['kind']}/{each['metadata']['name']}": each for each in found if each}


def pod(objects: dict[str, Any], name: str) -> Any:
    return objects[name]["spec"]["template"]


def pods(objects: dict[str, Any]) -> dict[str, Any]:
    """The pod template of each object that has one."""
    return {name: pod(objects, name) for name, found in objects.items() if "template" in found.get("spec", {})}


def variables_of(objects: dict[str, Any], name: str, index: str = "") -> dict[str, str]:
    """The environment of a StatefulSet's pod, by default the first, in the namespace `prod`."""
    spec = objects[f"StatefulSet/{name}"]["spec"]
    index = index or str(spec.get("ordinals", {}).get("start", 0))
    fields = {"metadata.name": f"{name}-{index}", "metadata.labels['apps.kubernetes.io/pod-index']": index}
    fields |= {"metadata.namespace": "prod", "status.hostIP": "192.0.2.1"}
    fields["metadata.labels['topology.kubernetes.io/zone']"] = ""  # as before Kubernetes 1.35
    variables = dict(objects["ConfigMap/kafka-node"]["data"])
    for entry in spec["template"]["spec"]["containers"][0]["env"]:
        source = entry.get("valueFrom", {})
        value = fields[source["fieldRef"]["fieldPath"]] if "fieldRef" in source else entry.get("value", ID)
        variables[entry["name"]] = re.sub(r"\$\((\w+)\)", lambda m: variables[m[1]], value)
    return variables


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]
