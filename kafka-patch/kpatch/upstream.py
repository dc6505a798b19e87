"""The pinned base: its versions (`upstream.toml`) and its verified files (`artifacts.json`)."""

import json
import re
import tomllib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from kpatch import paths
from kpatch.errors import KpatchError

KINDS = ("rackspan", "stock")


@dataclass(frozen=True)
class Schemas:
    """The folder of a module's message schemas, and the options with which Kafka's generator reads it."""

    folder: str
    package: str
    messages: tuple[str, ...]
    types: tuple[str, ...]


@dataclass(frozen=True)
class Module:
    """One upstream artifact whose sources may be patched."""

    artifact: str
    release: int
    skip: frozenset[str]
    scalac: tuple[str, ...]
    folder: str = ""
    shaded: tuple[str, ...] = ()
    schemas: Schemas | None = None
    shaded_libraries: dict[str, str] = field(default_factory=dict, compare=False)  # coordinates -> licence

    @property
    def own(self) -> Path:
        """Folder of our own classes that are packed into this artifact (may be absent)."""
        return paths.OWN / self.artifact / "java"

    def relocated(self, source: bytes) -> bytes:
        """A source with the names that the shaded packages have in the jar."""
        for package in self.shaded:
            start = rb"(?<![\w.])(?=" + re.escape(package.encode()) + rb"\b)"
            source = re.sub(start, b"org.apache.kafka.shaded.", source)
        return source


@dataclass(frozen=True)
class Library:
    """A jar that a patch folder adds or replaces. `replaces` is the `group:name` of a library of another name."""

    coordinates: str
    sha256: str
    replaces: str = ""
    licence: str = ""
    copyright: str = ""
    licence_file: str = ""
    licence_text: str = ""


@dataclass(frozen=True)
class Custom:
    """A user's build: its name, the digest of its sources, and what it changes in the distribution that it is `on`."""

    name: str
    digest: str
    patches: tuple[Path, ...]
    on: str = "rackspan"
    libraries: tuple[Library, ...] = ()
    lists_libraries: bool = False


@dataclass(frozen=True)
class Upstream:
    """`upstream.toml`."""

    name: str
    version: str
    scala: str
    build: int
    modules: tuple[Module, ...]
    custom: Custom | None = None

    @property
    def kind(self) -> str:
        """`rackspan`, or `stock` for a build without Rackspan's patches. The stock distribution has the number 0."""
        return self.custom.on if self.custom else "rackspan" if self.build else "stock"

    @property
    def package_version(self) -> str:
        """The version in packages, such as 4.3.1-5+acme.1f0c2a9e. Debian allows no further dash."""
        parts = ["stock"] if self.kind == "stock" else []
        parts += [self.custom.name.replace("-", "."), self.custom.digest] if self.custom else []
        return f"{self.version}-{0 if self.kind == 'stock' else self.build}" + ("+" + ".".join(parts) if parts else "")

    @property
    def description(self) -> str:
        """What the build consists of."""
        changes = ["the patches of Rackspan"] if self.kind == "rackspan" else []
        changes += [f"the changes of the custom build {self.custom.name}"] if self.custom else []
        return f"{self.name} {self.version}" + (f" with {' and '.join(changes)}" if changes else "")

    @property
    def label(self) -> str:
        """What follows the version in the names of a build: Rackspan's number, and a custom name and digest."""
        if self.custom is None:
            return str(self.build)
        return ("" if self.custom.on == "stock" else f"{self.build}-") + f"{self.custom.name}-{self.custom.digest}"

    def module(self, artifact: str) -> Module:
        """The module of that name; KeyError if it is not one."""
        return next(m for m in self.modules if m.artifact == artifact)


def load(file: Path = paths.KAFKA_PATCH / "upstream.toml", base: Path = paths.HOME / "upstream.toml") -> Upstream:
    """Reads `upstream.toml`, overridden by another base's version, Scala, build and omitted modules."""
    if not base.is_file():
        raise KpatchError(f"base {base.parent.name} not found", f"{base} is missing", "Choose a folder in bases/")
    raw = tomllib.loads(file.read_text()) | tomllib.loads(base.read_text())
    modules = tuple(_module(m) for m in raw["module"] if m["artifact"] not in raw.get("without", ()))
    return Upstream(raw["name"], raw["version"], raw["scala"], raw["build"], modules)


def _module(raw: dict[str, Any]) -> Module:
    schemas = None
    if options := raw.get("schemas"):
        generators = (tuple(options.get(key, ())) for key in ("messages", "types"))
        schemas = Schemas(options["folder"], options["package"], *generators)
    skip, scalac, shaded = (tuple(raw.get(key, ())) for key in ("skip", "scalac", "shaded"))
    relocated = raw.get("shaded_libraries", {})
    return Module(raw["artifact"], raw["release"], frozenset(skip), scalac, raw["folder"], shaded, schemas, relocated)


@dataclass(frozen=True)
class Artifact:
    """One verified file: group:name:version[:classifier], where it is used, where it lies."""

    group: str
    name: str
    version: str
    classifier: str
    roles: tuple[str, ...]
    sha256: str
    file: Path

    @property
    def coordinates(self) -> str:
        """Its Maven coordinates."""
        return ":".join(part for part in (self.group, self.name, self.version, self.classifier) if part)


def artifacts(role: str, file: Path = paths.ARTIFACTS) -> list[Artifact]:
    """Verified artifacts of a role (runtime, sources, scalac, agent, test), in the lock file's order."""
    if not file.is_file():
        raise KpatchError("artifacts are not resolved", f"{file.name} is missing", "Run: gradle verifyArtifacts")
    found = []
    for a in json.loads(file.read_text()):
        if role in a["roles"]:
            found.append(
                Artifact(
                    a["group"],
                    a["name"],
                    a["version"],
                    a["classifier"],
                    tuple(a["roles"]),
                    a["sha256"],
                    Path(a["file"]),
                )
            )
    return found


def is_resolved() -> bool:
    """Whether the verified artifacts are those of the lock file, and are still there."""
    if not paths.ARTIFACTS.is_file():
        return False
    rows = json.loads(paths.ARTIFACTS.read_text())
    locked = re.findall(r"(?m)^[0-9a-f]{64}\b", (paths.PROJECT / "gradle" / "artifacts.lock").read_text())
    return locked == [row["sha256"] for row in rows] and all(Path(row["file"]).is_file() for row in rows)


def shipped(role: str = "runtime") -> list[Artifact]:
    """Returns the artifacts of a role as the patched distribution ships them, with updated third-party libraries."""
    updates = {(a.group, a.name): a for a in artifacts("updates")}
    return [updates.get((a.group, a.name), a) for a in artifacts(role)]


def libraries(kind: str) -> list[Artifact]:
    """The jars of the distribution `rackspan` or `stock`, before any patch."""
    return shipped() if kind == "rackspan" else artifacts("runtime")


def runtime() -> list[Path]:
    """The official run-time jars."""
    return [a.file for a in artifacts("runtime")]


def official(artifact: str, role: str = "runtime") -> Path:
    """The official jar (or sources jar) of one artifact."""
    for a in artifacts(role):
        if a.name == artifact:
            return a.file
    raise KpatchError("no such artifact", f"{artifact} has no role {role} in gradle/artifacts.lock", "Add it there")


def source_jars(up: Upstream) -> dict[str, Path]:
    """artifact -> its verified official sources jar."""
    return {m.artifact: official(m.artifact, "sources") for m in up.modules}
