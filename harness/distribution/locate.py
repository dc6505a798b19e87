"""Finding Kafka distributions that the build has unpacked."""

import hashlib
import json
import os
import re
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

from harness.common.errors import environment_error
from harness.common.paths import project_root

__all__ = ["KINDS", "UNDER_TEST", "Distribution", "anchored", "find"]

KINDS = ("rackspan", "stock")
# Set for system tests that run with a distribution: the build that the name `rackspan` stands for.
UNDER_TEST = "RACKSPAN_UNDER_TEST"


@dataclass(frozen=True)
class Distribution:
    """An unpacked distribution: bin/, config/, libs/."""

    home: Path

    def script(self, name: str) -> str:
        """Path of bin/NAME."""
        return str(self.home / "bin" / name)

    @property
    def version(self) -> str:
        """The folder's name, such as stock-kafka_2.13-4.3.1."""
        return self.home.name

    @property
    def patches(self) -> list[str]:
        """Names of its patches in order, from rackspan.json; none in a distribution that has no such file."""
        return list(self._facts.get("patches", []))

    @property
    def kind(self) -> str:
        """`rackspan` if it has Rackspan's patches, otherwise `stock`. A custom build has the kind it was built on."""
        return str(self._facts.get("distribution", "stock"))

    @property
    def custom_name(self) -> str | None:
        """The name that `rackspan build --name` gave it, or None if it is no custom build."""
        custom = self._facts.get("custom")
        return str(custom).rpartition("-")[0] if custom else None

    @property
    def custom_patches(self) -> list[Path]:
        """The user's patches in order. The build keeps copies beside the distribution, and does not ship them."""
        series = self.home.with_name(f"{self.home.name}.patches") / "series"
        names = series.read_text(encoding="utf-8").splitlines() if series.is_file() else []
        return [series.with_name(name) for name in names]

    @property
    def changed_sources(self) -> list[str]:
        """The sources that a user's patches change, add, delete or generate, as `artifact/package/File.java`."""
        return list(self._facts.get("changed_sources", []))

    @property
    def changed_lines(self) -> dict[str, dict[str, list[int]]]:
        """By the name of each of the user's patches, the files that it changes, with their changed lines of code."""
        return dict(self._facts.get("changed_lines", {}))

    @property
    def _facts(self) -> dict[str, Any]:
        file = self.home / "rackspan.json"
        return dict(json.loads(file.read_text(encoding="utf-8"))) if file.is_file() else {}

    @property
    def has_dynamic_quorums(self) -> bool:
        """False for Kafka before 3.9."""
        return not any((self.home / "libs").glob("kafka-raft-3.[0-8].*"))

    @cached_property
    def digest(self) -> str:
        """A digest of all files but logs, 12 hexadecimal digits: two builds that differ have different ones."""
        found = hashlib.sha256()
        logs = self.home / "logs"
        for path in sorted(p for p in self.home.rglob("*") if p.is_file() and not p.is_relative_to(logs)):
            found.update(f"{path.relative_to(self.home)}\0{path.stat().st_mode & 0o100:o}\0".encode())
            with path.open("rb") as f:
                found.update(hashlib.file_digest(f, "sha256").digest())
        return found.hexdigest()[:12]

    def versions(self, key: str) -> dict[str, str]:
        """The entries of a run manifest's `versions` that tell this build from any other."""
        return {key: self.version, f"{key} digest": f"sha256:{self.digest}"}

    @property
    def metrics_agent(self) -> Path | None:
        """The JMX exporter's agent jar, if the distribution has one."""
        return next(iter(sorted((self.home / "libs").glob("jmx_prometheus_javaagent-*.jar"))), None)

    @property
    def metrics_rules(self) -> Path:
        """The JMX exporter's rules."""
        return self.home / "config" / "jmx-exporter.yml"


def anchored(distribution: str) -> str:
    """Returns the name of a distribution, or its absolute path, which means the same from every folder."""
    named = distribution in KINDS or _custom_build(distribution)
    return distribution if named else str(Path(distribution).absolute())


def _custom_build(name: str) -> Path | None:
    folder = project_root() / "build" / "custom" / name / "current"
    return folder if "/" not in name and folder.is_dir() else None


def find(distribution: str, built: Path | None = None) -> Distribution:
    """The newest built distribution of a kind (rackspan, stock), the custom build of a name, or the one at a path.

    In a system test, `rackspan` is the build under test. Raises RackspanError (exit code 4).
    """
    if distribution == "rackspan" and built is None:
        distribution = os.environ.get(UNDER_TEST) or distribution
    built = built or project_root() / "build" / "dist"
    if distribution in KINDS:
        homes = [p for p in built.glob(f"{distribution}-kafka_*") if (p / "libs").is_dir()]
        if not homes:
            raise environment_error(
                f"distribution {distribution} not found",
                observed=f"no folder {distribution}-kafka_* in {built}",
                do="build it with `./rackspan build`",
            )
        home = max(homes, key=lambda p: [int(n) for n in re.findall(r"\d+", p.name)])
    else:
        home = (_custom_build(distribution) or Path(distribution)).resolve()
        if not distribution or not home.exists():
            links = (project_root() / "build" / "custom").glob("*/current")
            custom = ", ".join(sorted(link.parent.name for link in links if link.is_dir()))
            raise environment_error(
                f"distribution {distribution!r} not found",
                observed=f"no custom build or folder has that name; custom builds: {custom or 'none'}",
                do="use rackspan, stock, a custom build or the folder of an unpacked distribution; "
                "`rackspan build --patches FOLDER --name NAME` makes a custom build",
            )
    missing = [
        name for name in ("bin/kafka-server-start.sh", "bin/kafka-storage.sh", "libs") if not (home / name).exists()
    ]
    if missing:
        raise environment_error(
            f"{home} is not a usable distribution",
            observed=f"{', '.join(missing)} missing",
            do="rebuild it with `./rackspan build`, or use rackspan, stock or the folder of an unpacked distribution",
        )
    return Distribution(home)
