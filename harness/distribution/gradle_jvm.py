"""Chooses the JVM that runs Gradle, because a Gradle fails on a Java that is newer than itself."""

import os
import re
from pathlib import Path

from harness.common.errors import environment_error
from harness.distribution import jdk

# The newest Java for each Gradle version and its successors.
_NEWEST_JAVA = {
    (0, 0): 17,
    (7, 5): 18,
    (7, 6): 19,
    (8, 3): 20,
    (8, 5): 21,
    (8, 8): 22,
    (8, 10): 23,
    (8, 14): 24,
    (9, 1): 25,
}
# Debian adapts this version to newer versions of Java.
_OF_DEBIAN = (4, 4)


def gradle_version(program: str) -> tuple[int, int] | None:
    """The major and minor version, from the names of Gradle's jars. None for a wrapper that hides them."""
    for jar in Path(program).resolve().parent.parent.glob("lib/gradle-core-*.jar"):
        if found := re.search(r"-(\d+)\.(\d+)", jar.name):
            return int(found[1]), int(found[2])
    return None


def older_java(program: str, installed: Path = jdk.DEBIAN) -> Path | None:
    """The Java for a Gradle that cannot run on JAVA_HOME, or None if it can. Raises RackspanError (exit code 4)."""
    gradle, java = gradle_version(program), jdk.runtime_version(Path(os.environ.get("JAVA_HOME", "")))
    if gradle is None or java is None:
        return None
    newest = max(limit for since, limit in _NEWEST_JAVA.items() if since <= gradle)
    if java <= newest:
        return None
    for home in sorted(installed.glob("*")):
        if _NEWEST_JAVA[0, 0] <= (jdk.runtime_version(home) or 0) <= newest:
            return home
    if gradle == _OF_DEBIAN:
        return None
    raise environment_error(
        f"Gradle {gradle[0]}.{gradle[1]} does not run on Java {java}",
        observed=f"{program} needs Java {newest} or older, and {installed} has none",
        do="install Gradle 9.1 or later",
    )
