"""`gradle simulate`: many seeded histories of a cluster of the real classes, in one JVM without JUnit."""

import os
import re
import subprocess
from pathlib import Path

from kpatch import compile as compiler
from kpatch import junit
from kpatch.errors import KpatchError

_JAVA = junit.TESTS / "java"
# These have to be in the packages of the real classes.
_ADAPTERS = [
    *sorted(_JAVA.glob("org/apache/kafka/controller/Simulated*.java")),
    _JAVA / "org/apache/kafka/controller/Reassignments.java",
    _JAVA / "io/rackspan/replication/SimulatedStream.java",
    *sorted(_JAVA.glob("io/rackspan/relay/Simulated*.java")),
]


def seeds(text: str) -> tuple[int, int]:
    """The first and the last seed of `FROM..TO`, or of `COUNT`, which begins with 0. Raises KpatchError."""
    match = re.fullmatch(r"(\d+)(?:\.\.(\d+))?", text)
    if match is None:
        raise KpatchError(
            "invalid seeds", f"{text!r} is neither FROM..TO nor COUNT", "Use a range such as -Pseeds=0..9999"
        )
    first, last = match.groups()
    low, high = (0, int(first) - 1) if last is None else (int(first), int(last))
    if low > high:
        raise KpatchError("invalid seeds", f"{text!r} selects no seed", "Use a range such as -Pseeds=0..9999")
    return low, high


def run(libs: Path, out: Path, seed_range: tuple[int, int], perils: str, rules: str) -> int:
    """Compiles the simulation and plays the histories of these seeds. Returns 0, or 1 if one violates something."""
    path = junit.classpath(libs)
    classes = out / "classes"
    package = _JAVA / "io/rackspan/simulation"
    sources = [*_ADAPTERS, *(p for p in sorted(package.glob("*.java")) if not p.name.endswith("Test.java"))]
    compiler.compile_strict("the simulation", sources, classes, path)
    command = [compiler.tools().java, "-Xmx1g", "-XX:+UseSerialGC", "-cp", os.pathsep.join(map(str, [classes, *path]))]
    command += ["io.rackspan.simulation.Simulate", *map(str, seed_range), perils, rules]
    return subprocess.run(command, cwd=out, check=False).returncode
