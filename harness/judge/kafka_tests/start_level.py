"""Upstream's clusters at another level of rackspan.version than new clusters have.

Its tests ask the class Feature for the levels of a new cluster, and no setting changes the answer. A jar in front of
the distribution's holds that class with one line more; all else is what the distribution has.
"""

from pathlib import Path

from harness.common.paths import project_root
from harness.judge.kafka_tests.front_jar import front_jar

_NAME = "org/apache/kafka/server/common/Feature"
_SOURCE = Path("build", "kafka-src", "kafka-server-common", f"{_NAME}.java")
_BEGINS = "    public FeatureVersion defaultVersion(MetadataVersion metadataVersion) {\n"


def start_level_jar(level: int, libs: Path, jar: Path, source: Path | None = None) -> Path:
    """Writes the jar of a level and returns it. ``libs`` is the folder of the jars that it goes in front of.

    Raises RackspanError: without the patched source (exit code 4), or where it cannot be changed and compiled.
    """
    # Feature rejects a default whose dependencies an older metadata version lacks.
    chosen = f"fromFeatureLevel((short) {level}, true)"
    applies = f"this == RACKSPAN_VERSION && metadataVersion.isAtLeast({chosen}.bootstrapMetadataVersion())"
    line = f"        if ({applies}) return {chosen};\n"
    edits = {source or project_root() / _SOURCE: {_BEGINS: _BEGINS + line}}
    return front_jar(edits, libs, jar, "another level")
