"""Writes `licenses/`: the licences of all jars in `libs/`, with the notices that the jars bring."""

import json
import re
import tomllib
import zipfile
from collections.abc import Iterable, Mapping
from pathlib import Path

from kpatch.upstream import Artifact, artifacts

_APACHE = "Apache-2.0"
_TEXT = "resources/stdlicenses/{}.json"
_OWN = re.compile(r"(?:META-INF/)?(?:LICENSE|LICENCE|NOTICE|COPYING)[^/]*", re.IGNORECASE)


def table(file: Path) -> dict[str, tuple[str, str]]:
    """Name of an artifact that is not under Apache-2.0 -> its licence by the SPDX list, and its copyright notice."""
    rows = tomllib.loads(file.read_text())
    return {name: (licence, notice) for licence, names in rows.items() for name, notice in names.items()}


def spdx_jar() -> Path:
    """The jar of the SPDX library, which has the texts of the licences."""
    return artifacts("licences")[0].file


def is_listed(licence: str) -> bool:
    """Whether a licence is in the SPDX list."""
    with zipfile.ZipFile(spdx_jar()) as jar:
        return _TEXT.format(licence) in jar.namelist()


def write(
    libs: Iterable[Artifact],
    named: dict[str, tuple[str, str]],
    texts: Path,
    folder: Path,
    given: Mapping[str, str] | None = None,
) -> None:
    """Writes to `folder`: a text per licence, `jars.txt`, and a folder per jar with the files that it brings.

    `texts` is the jar of the SPDX library. `given` has the texts of other licences.
    """
    libs = sorted(libs, key=lambda a: a.file.name)
    rows = []
    for artifact in libs:
        licence, notice = named.get(artifact.name, (_APACHE, ""))
        rows.append(f"{artifact.file.name}  {licence}" + (f"  {notice}" if notice else ""))
        with zipfile.ZipFile(artifact.file) as jar:
            for entry in sorted(n for n in jar.namelist() if _OWN.fullmatch(n) and not n.endswith("/")):
                target = folder / artifact.file.stem / entry.rsplit("/", 1)[-1]
                target.parent.mkdir(parents=True, exist_ok=True)
                target.write_bytes(jar.read(entry))
    (folder / "jars.txt").write_text("".join(f"{row}\n" for row in rows), encoding="utf-8")
    with zipfile.ZipFile(texts) as jar:
        for licence in {_APACHE, *(licence for licence, _ in named.values())}:
            text = (given or {}).get(licence) or json.loads(jar.read(_TEXT.format(licence)))["licenseText"]
            (folder / f"{licence}.txt").write_text(text.rstrip() + "\n", encoding="utf-8")
