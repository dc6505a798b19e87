"""The test classes of jars: which there are, which start clusters, which a tier wants."""

import tomllib
import zipfile
from collections.abc import Iterable
from dataclasses import dataclass
from fnmatch import fnmatchcase
from functools import cached_property
from pathlib import Path

from harness.common.paths import project_root
from harness.distribution.artifacts import Artifact as Artifact
from harness.distribution.artifacts import artifacts as artifacts
from kpatch.classfile import ABSTRACT, INTERFACE, ClassFile

# What classes name that start brokers: their tests go one class a JVM.
_CLUSTERS = (
    *("kafka/server/QuorumTestHarness", "kafka/common/test/api/Cluster", "kafka/common/test/KafkaCluster"),
    *("/EmbeddedKafkaCluster", "/EmbeddedConnect"),
)


@dataclass(frozen=True)
class Selection:
    """`kafka-patch/upstream-tests.toml`, and the classes of which a custom build has `rewritten` versions."""

    quick: tuple[str, ...]
    limits: dict[str, float]
    skipped: dict[str, str]
    differs: dict[str, str]
    rewritten: frozenset[str] = frozenset()

    def limit(self, name: str) -> float:
        """Seconds that a class may take."""
        return self.own_limit(name) or self.limits["default"]

    def own_limit(self, name: str) -> float | None:
        """Seconds of a class that is listed as slow; None for any other."""
        return max((seconds for pattern, seconds in self.limits.items() if fnmatchcase(name, pattern)), default=None)

    def reason_to_skip(self, name: str) -> str | None:
        """The reason why a class does not run here; None if it does."""
        return next((why for pattern, why in self.skipped.items() if fnmatchcase(name, pattern)), None)


def selection(level: int, file: Path | None = None) -> Selection:
    """Reads the list of tiers, limits and known differences of clusters at that level of rackspan.version."""
    raw = tomllib.loads((file or project_root() / "kafka-patch" / "upstream-tests.toml").read_text(encoding="utf-8"))
    differs = raw["differs"] | raw["differs_at"]["raised" if level else "zero"]
    return Selection(tuple(raw["quick"]), raw["limits"], raw["skipped"], differs)


class JarClasses:
    """The classes of some jars."""

    def __init__(self, jars: Iterable[Path]) -> None:
        self._classes: dict[str, ClassFile] = {}
        for jar in jars:
            with zipfile.ZipFile(jar) as content:
                for entry in content.namelist():
                    if entry.endswith(".class") and "$" not in entry:
                        self._classes.setdefault(entry.removesuffix(".class"), ClassFile(content.read(entry)))

    @cached_property
    def tests(self) -> list[str]:
        """Names of the test classes that are no bases of others only."""
        named = {n: c for n, c in self._classes.items() if n.endswith("Test")}
        return sorted(n.replace("/", ".") for n, c in named.items() if not c.flags & (ABSTRACT | INTERFACE))

    def starts_cluster(self, name: str) -> bool:
        """True if a class, or one that it extends, names what starts brokers."""
        entry = name.replace(".", "/")
        while (found := self._classes.get(entry)) is not None:
            if names_cluster(found.strings):
                return True
            entry = found.parents[0]
        return False


def names_cluster(texts: Iterable[str]) -> bool:
    """True if the texts of a class name something that starts brokers."""
    return any(mark in text for text in texts for mark in _CLUSTERS)


def matching(names: Iterable[str], patterns: Iterable[str]) -> list[str]:
    """Names that match at least one shell pattern; a simple class name matches in any package."""
    wanted = [p if "." in p or "*" in p else f"*.{p}" for p in patterns]
    return [n for n in names if any(fnmatchcase(n, p) for p in wanted)]
