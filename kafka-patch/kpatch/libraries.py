"""The file `libraries.toml` of a patch folder: third-party jars that a custom build adds or replaces."""

import hashlib
import json
import os
import re
import tomllib
import zipfile
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from kpatch import files, licences
from kpatch.errors import KpatchError
from kpatch.upstream import Artifact, Library

FILE = "libraries.toml"
KEYS = ("coordinates", "sha256", "replaces", "license", "copyright", "license_file")
_LIMIT_KIB, _LICENCE_LIMIT_KIB, _DEPTH = 64, 1024, 100
_COORDINATES = re.compile(r"\w[\w.-]*(:\w[\w.-]*){2,3}", re.ASCII)
_MOVING = re.compile(r"latest\..*|.*-SNAPSHOT|LATEST|RELEASE")
_EXAMPLE = 'Write a table [[library]] with coordinates = "GROUP:NAME:VERSION" and sha256 = "..." for each jar'


def read(folder: Path) -> tuple[Library, ...]:
    """The libraries of a patch folder, which need not have the file. Raises KpatchError."""
    file = folder / FILE
    if not file.exists():
        return ()
    text = files.read_text(file, _LIMIT_KIB)
    too_deep = KpatchError(
        f"{file} is nested too deeply", f"the limit is {_DEPTH} dots or brackets in a line", _EXAMPLE
    )
    if any(sum(map(line.count, ".[{")) > _DEPTH for line in text.split("\n")):
        raise too_deep  # The time and the memory of tomllib grow with the square of a key's parts.
    try:
        raw = tomllib.loads(files.as_bytes(text).decode())
    except RecursionError:
        raise too_deep from None
    except ValueError as e:
        raise KpatchError(f"cannot read {file}", str(e), _EXAMPLE) from None
    rows = raw.pop("library", [])
    if raw or not isinstance(rows, list) or not all(isinstance(row, dict) for row in rows):
        raise KpatchError(
            f"{file} is not a list of libraries", f"it has {', '.join(raw) or 'no [[library]]'}", _EXAMPLE
        )
    return tuple(_library(row, folder) for row in rows)


def _library(row: dict[str, object], folder: Path) -> Library:
    what = f"{FILE}: {row.get('coordinates', 'a library')} is invalid"
    if wrong := [key for key, value in row.items() if key not in KEYS or not isinstance(value, str)]:
        raise KpatchError(what, f"it has {', '.join(wrong)}", f"Use only {', '.join(KEYS)}, each with a string")
    coordinates, sha256, replaces, licence, notice, file = (" ".join(str(row.get(k, "")).split()) for k in KEYS)
    if not _COORDINATES.fullmatch(coordinates) or _MOVING.fullmatch(coordinates.split(":")[2]):
        raise KpatchError(what, "coordinates is not GROUP:NAME:VERSION[:CLASSIFIER] with a fixed version", _EXAMPLE)
    if not re.fullmatch(r"[0-9a-fA-F]{64}", sha256):
        raise KpatchError(
            what, "sha256 does not have 64 hexadecimal digits", "Give the output of sha256sum for the jar"
        )
    if not re.fullmatch(r"[\w.+-]*", licence, re.ASCII) or ((notice or file) and not licence):
        raise KpatchError(what, f"license is {licence!r}", "Give one SPDX identifier, or one word with license_file")
    try:
        text = files.read_text(folder / file, _LICENCE_LIMIT_KIB) if file else ""
    except KpatchError as e:
        observed = f"license_file cannot be read: {e.observed}"
        raise KpatchError(what, observed, "Name a text file in the patch folder") from None
    text = files.as_bytes(text).decode(errors="replace").replace("\r\n", "\n")
    return Library(coordinates, sha256.lower(), replaces, licence, notice, file, text)


def artifact(library: Library, folder: Path) -> Artifact:
    """A library whose jar is in a folder."""
    group, name, version, classifier = (*library.coordinates.split(":"), "")[:4]
    file = folder / ("-".join(library.coordinates.split(":")[1:]) + ".jar")
    return Artifact(group, name, version, classifier, ("custom",), library.sha256, file)


def downloaded(library: Library) -> Artifact:
    """The jar that Gradle has resolved, once its checksum is verified. Raises KpatchError."""
    found = json.loads(os.environ.get("KPATCH_LIBRARIES", "{}")).get(library.coordinates, {})
    if "file" not in found:
        observed = str(found.get("error", "Gradle has not resolved it")).splitlines()[0].rstrip(".")
        raise KpatchError(f"{library.coordinates} is not available", observed, f"Check the coordinates in {FILE}")
    file = Path(found["file"])
    if (observed := hashlib.sha256(file.read_bytes()).hexdigest()) != library.sha256:
        raise KpatchError(
            f"{library.coordinates} does not match {FILE}",
            f"its SHA-256 is {observed}, expected {library.sha256}",
            "Check where the jar comes from before you change the checksum",
        )
    if not zipfile.is_zipfile(file):
        raise KpatchError(f"{library.coordinates} is not a jar", f"{file} is no zip file", f"Correct {FILE}")
    return replace(artifact(library, file.parent), file=file)


def combined(base: Iterable[Artifact], own: Iterable[tuple[Library, Artifact]]) -> list[Artifact]:
    """The jars of a distribution with those of a patch folder. Raises KpatchError."""
    found = list(base)
    for library, new in own:
        what = f"{FILE}: cannot use {library.coordinates}"
        wanted = library.replaces or f"{new.group}:{new.name}"
        same = [a for a in found if f"{a.group}:{a.name}" == wanted]
        old = next((a for a in same if library.replaces or a.classifier == new.classifier), None)
        if library.replaces and not old:
            raise KpatchError(what, f"the archive has no library {wanted}", 'Write replaces = "GROUP:NAME"')
        if old and "custom" in old.roles:
            raise KpatchError(what, f"the file also lists {old.coordinates}", "List each library once")
        if old and old.group == "org.apache.kafka":
            raise KpatchError(what, f"{old.name} is a module of Kafka", "Change it with a patch")
        found = [a for a in found if a is not old]
        if twin := next((a for a in found if a.name == new.name and a.group != new.group), None):
            todo = f'Add replaces = "{twin.group}:{twin.name}"'
            raise KpatchError(what, f"the archive has {twin.coordinates}", todo)
        _require_licence(what, library, is_known=old is not None and old.name == new.name)
        found.append(new)
    return found


def _require_licence(what: str, library: Library, is_known: bool) -> None:
    if not library.licence and not is_known:
        raise KpatchError(what, "a new library needs a license", 'Add its SPDX identifier, such as license = "MIT"')
    if library.licence and not library.licence_text and not licences.is_listed(library.licence):
        raise KpatchError(what, f"{library.licence} is not an SPDX identifier", "Correct it, or add license_file")
