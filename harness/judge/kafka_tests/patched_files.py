"""Kafka's own test classes for the files that the patches change."""

import re

from harness.common.paths import project_root
from harness.judge.kafka_tests.classes import JarClasses, artifacts, matching, selection

_PATCHED_CLASS = re.compile(r"^\+\+\+ b/.*/(\w+)\.(?:java|scala)$", re.MULTILINE)


def classes_for_patches() -> list[str]:
    """The quick tier and the test class of each patched file, except those that cannot run. Needs a build."""
    patches = (project_root() / "kafka-patch" / "patches").glob("*.patch")
    patched = {name for patch in patches for name in _PATCHED_CLASS.findall(patch.read_text(encoding="utf-8"))}
    listed = selection(level=0)  # only the known differences depend on the level
    jars = JarClasses(artifact.file for artifact in artifacts("test") if artifact.name.startswith("kafka"))
    names = matching(jars.tests, [*listed.quick, *(f"{name}Test" for name in patched)])
    return [name for name in names if not listed.reason_to_skip(name)]
