"""The versions of libraries that a user's patches set in Kafka's Gradle files, which the build does not run."""

import re
from collections.abc import Iterable
from dataclasses import dataclass

from kpatch import diffs, libraries, upstream
from kpatch.errors import KpatchError

_FORMS = (
    re.compile(r"""(\w+)\s*[:=]\s*["'](\d[\w.+-]*)["']"""),
    re.compile(r"""["']([\w.-]+:[\w.-]+):(\d[\w.+-]*)["':]"""),
    re.compile(r"^(scalaVersion)=(\S+)"),
)


@dataclass(frozen=True)
class Update:
    """The last patch that sets a version. `old` is the version before the first one, or empty for a new library."""

    patch: str
    old: str
    new: str


def collect(patch: str, change: diffs.FileChange, updates: dict[str, Update]) -> None:
    """Adds the versions that a change sets to `updates`, by their names in the Gradle file."""
    removed, added = (_versions(change, sign) for sign in (b"-", b"+"))
    for name in removed.keys() - added.keys():
        updates.pop(name, None)
    for name, new in added.items():
        if new != removed.get(name):
            updates[name] = Update(patch, updates[name].old if name in updates else removed.get(name, ""), new)


def require_shipped(updates: dict[str, Update], up: upstream.Upstream) -> None:
    """Raises KpatchError if the archive would lack one of these versions or a listed library."""
    assert up.custom
    shaded = {library: module for module in up.modules for library in module.shaded_libraries}
    for library, module in shaded.items():
        for own in up.custom.libraries:
            if _name(library) in (_name(own.coordinates), own.replaces):
                observed = f"{library} is relocated into {module.artifact}, where a custom build cannot replace it"
                raise KpatchError(f"{libraries.FILE}: cannot use {own.coordinates}", observed, "Remove that entry")
    if not updates:
        return
    before = _by_name([*(a.coordinates for a in upstream.libraries("stock") if a.group != "org.apache.kafka"), *shaded])
    after = _by_name([*(a.coordinates for a in upstream.libraries(up.kind)), *shaded])
    for own in up.custom.libraries:
        after |= {name: own.coordinates.split(":")[2] for name in (_name(own.coordinates), own.replaces)}
    for name, update in updates.items():
        if missing := _missing(name, update, before, after):
            raise KpatchError(
                f"{update.patch} sets {name} to {update.new}, but Kafka's Gradle build is not used",
                f"the archive would have {missing}",
                f"List the jars of that version in {libraries.FILE}, or remove the change from the patch",
            )


def _missing(name: str, update: Update, before: dict[str, str], after: dict[str, str]) -> str:
    """What the archive has instead. Nothing for a tool of Kafka's build or tests, whose old version no jar has."""
    if not update.old and name not in before:
        return "" if update.new in after.values() else "no such library"
    affected = [library for library, version in before.items() if library == name or version == update.old]
    # Unrelated libraries can have the same version, so the group of an updated jar decides where there is one.
    groups = {library.partition(":")[0] for library in affected if after.get(library) == update.new}
    affected = [library for library in affected if not groups or library.partition(":")[0] in groups]
    return ", ".join(f"{library}:{after[library]}" for library in affected if after[library] != update.new)


def _versions(change: diffs.FileChange, sign: bytes) -> dict[str, str]:
    lines = (line[1:].decode(errors="replace") for hunk in change.hunks for line in hunk.lines if line[:1] == sign)
    code = [line for line in lines if not line.lstrip().startswith(("//", "#"))]
    return {name: version for line in code for form in _FORMS for name, version in form.findall(line)}


def _by_name(coordinates: Iterable[str]) -> dict[str, str]:
    return {_name(each): each.split(":")[2] for each in coordinates}


def _name(coordinates: str) -> str:
    return ":".join(coordinates.split(":")[:2])
