"""Patches of another base that differ from the main base's only in line numbers and blob ids.

The base stores just those lines, in its file `positions`. Each section starts with a patch's name and a digest of the
other lines, which come from the main base.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Mapping
from pathlib import Path

from kpatch.errors import KpatchError

FILE = "positions"
_POSITION = re.compile(r"^(?:index [0-9a-f]{40}\.\.[0-9a-f]{40}|@@ -\d).*$", re.MULTILINE)
_SECTION = re.compile(r"^(\S+\.patch) ([0-9a-f]+)\n((?:(?:index|@@) .*\n)*)", re.MULTILINE)


def names(folder: Path) -> set[str]:
    """The patches for which a folder has only positions."""
    return {name for name, _, _ in _sections(folder)}


def expand(folder: Path, main: Path) -> dict[str, str]:
    """The complete texts of those patches, by name. Raises KpatchError if one has changed in the main base."""
    return {name: _moved(main / name, digest, lines) for name, digest, lines in _sections(folder)}


def condense(patches: Mapping[str, str], main: Path) -> dict[str, str]:
    """The files that store these patches, by name: those that really differ, and the positions of the others."""
    shared = [
        name
        for name, text in patches.items()
        if (main / name).is_file() and _digest((main / name).read_text()) == _digest(text)
    ]
    lines = [
        line for name in shared for line in (f"{name} {_digest(patches[name])}", *_POSITION.findall(patches[name]))
    ]
    different = {name: text for name, text in patches.items() if name not in shared}
    return different | {FILE: "".join(f"{line}\n" for line in lines)}


def _sections(folder: Path) -> list[tuple[str, str, str]]:
    file = folder / FILE
    return _SECTION.findall(file.read_text()) if file.is_file() else []


def _moved(patch: Path, digest: str, positions: str) -> str:
    text = patch.read_text() if patch.is_file() else ""
    lines = positions.splitlines()
    if _digest(text) != digest or len(_POSITION.findall(text)) != len(lines):
        raise KpatchError(
            f"{patch.name} has not been ported",
            "the main base's patch has changed since this base stored its positions",
            "Port the change, as 'Moving the base' in kafka-patch/README.md describes",
        )
    remaining = iter(lines)
    return _POSITION.sub(lambda _: next(remaining), text)


def _digest(patch: str) -> str:
    return hashlib.sha256(_POSITION.sub("", patch).encode()).hexdigest()[:12]
