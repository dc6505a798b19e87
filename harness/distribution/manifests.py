"""Generates the plain Kubernetes manifests from the chart's defaults: `python -m harness.distribution.manifests`."""

import re
import sys
from pathlib import Path

import yaml

from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.distribution.helm import CONFIG, install_helm, installed_helm, render

_HEADER = "# Generated from the defaults of the Helm chart in config/kubernetes/chart.\n"
# Helm sets this after its check of an upgrade. kubectl checks nothing, so the roller waits until the operator sets it.
_AGREED = ', rackspan.io/defaults: "6"}\n'
_POLICY = """# Create the policy before you apply this file:
#
#     kubectl create configmap kafka-autopilot --from-file=policy.yaml
#
"""


def manifests(helm: Path) -> dict[Path, str]:
    """The text of each generated file. Raises RackspanError."""
    policy = yaml.safe_load((CONFIG / "autopilot" / "policy.yaml").read_text(encoding="utf-8"))
    with_autopilot = render(
        helm, "--no-hooks", values=yaml.safe_dump({"autopilot": {"enabled": True, "policy": policy}})
    )
    [autopilot] = [text for source, text in _documents(with_autopilot) if source == "autopilot" and "replicas:" in text]
    files = {CONFIG / "autopilot" / "kubernetes.yaml": [_POLICY + autopilot]}
    for source, text in _documents(render(helm, "--no-hooks")):
        if source == "brokers":
            source += yaml.safe_load(text)["metadata"]["name"].removeprefix("kafka")
            text = text.replace(_AGREED, "}\n", 1)
        files.setdefault(CONFIG / "kubernetes" / f"{source}.yaml", []).append(text)
    return {file: _HEADER + "---\n".join(texts) for file, texts in files.items()}


def _documents(rendered: str) -> list[tuple[str, str]]:
    """The name of the template and the text of each document."""
    _, *parts = re.split(r"(?m)^---\n# Source: .*/(.*)\.yaml\n", rendered)
    return [(source, text.strip() + "\n") for source, text in zip(parts[::2], parts[1::2], strict=True)]


if __name__ == "__main__":
    try:
        for path, content in manifests(installed_helm() or install_helm(Progress())).items():
            path.write_text(content, encoding="utf-8")
    except RackspanError as e:
        print(e, file=sys.stderr)
        sys.exit(e.code)
