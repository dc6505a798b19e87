"""Assembles a distribution: bin/ config/ docker/ libs/ licenses/ LICENSE NOTICE, as a folder and as an archive."""

import gzip
import hashlib
import json
import shutil
import tarfile
import zipfile
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from kpatch import jars, licences, own_files, paths, scripts, series, upstream
from kpatch.files import replacing
from kpatch.program import Changes

TEMPLATES = paths.KAFKA_PATCH / "dist"
VERSION_SCRIPT = "rackspan-kafka.sh"
_NOTICE = """{title}
This is a modified work: {name} {version} with the changes listed in rackspan.json.
It is not {name} and is not endorsed by The Apache Software Foundation.

The notices of {name} follow.

"""


@dataclass(frozen=True)
class Contents:
    """What makes a distribution: its jars, the changes in them, and more entries for rackspan.json."""

    libraries: Sequence[upstream.Artifact]
    changes: Changes = field(default_factory=dict)
    facts: Mapping[str, object] = field(default_factory=dict)


def name(up: upstream.Upstream, kind: str) -> str:
    """Folder name of a distribution; kind is `rackspan` or `stock`."""
    return f"{kind}-kafka_2.13-{up.version}" + (f"-{up.label}" if kind == "rackspan" or up.custom else "")


def assemble(up: upstream.Upstream, kind: str, out: Path, contents: Contents) -> Path:
    """Writes the folder `out/<name>/` and returns it."""
    target = out / name(up, kind)
    new = target.with_name(f".{target.name}.new")
    shutil.rmtree(new, ignore_errors=True)
    try:
        _write_jars(up, kind, contents, new / "libs")
        _write_scripts(kind, new)
        _write_licences(up, kind, contents, new)
        facts = _facts(up, kind, new / "libs") | dict(contents.facts)
        (new / "rackspan.json").write_text(json.dumps(facts, indent=2) + "\n")
        # The umask of whoever builds must not show in the archive.
        for file in [new, *new.rglob("*")]:
            file.chmod(0o755 if file.is_dir() or file.suffix == ".sh" else 0o644)
        own_files.replace_distribution(new, target)
    finally:
        shutil.rmtree(new, ignore_errors=True)
    return target


def _write_jars(up: upstream.Upstream, kind: str, contents: Contents, libs: Path) -> None:
    libs.mkdir(parents=True)
    # The client's jar is the first on the class path that names the commit, and with it the build.
    over: dict[str, dict[str, bytes | None]] = {"kafka-clients": {}} if up.custom else {}
    for path, data in contents.changes.items():
        module, _, entry = path.partition("/")
        over.setdefault(module, {})[entry] = data
    for artifact in contents.libraries:
        if artifact.name in over:
            jars.overlay(artifact.file, libs / artifact.file.name, over[artifact.name], up.label, kind)
        else:
            shutil.copyfile(artifact.file, libs / artifact.file.name)


def _write_scripts(kind: str, new: Path) -> None:
    for folder in ("bin", "config", "docker"):
        shutil.copytree(TEMPLATES / folder, new / folder)
    if kind == "stock":
        (new / "bin" / VERSION_SCRIPT).unlink()
    for script, text in scripts.generate(TEMPLATES / "scripts.toml", kind == "rackspan").items():
        (new / "bin" / script).write_text(text)


def _write_licences(up: upstream.Upstream, kind: str, contents: Contents, new: Path) -> None:
    with zipfile.ZipFile(upstream.official("kafka_2.13")) as jar:
        licence, notice = jar.read("LICENSE"), jar.read("NOTICE")
    (new / "LICENSE").write_bytes(licence)
    title = "Rackspan" if kind == "rackspan" else up.custom and up.custom.name
    head = _NOTICE.format(title=title, name=up.name, version=up.version).encode() if title else b""
    (new / "NOTICE").write_bytes(head + notice)
    (new / "licenses").mkdir()
    own = up.custom.libraries if up.custom else ()
    others = [a for a in contents.libraries if a.group != "org.apache.kafka" or "custom" in a.roles]
    texts = {library.licence: library.licence_text for library in own if library.licence_text}
    licences.write(others, licence_table(own), licences.spdx_jar(), new / "licenses", texts)


def licence_table(own: Iterable[upstream.Library] = ()) -> dict[str, tuple[str, str]]:
    """Name of a jar -> its licence and its copyright notice, with those of a patch folder's libraries."""
    named = licences.table(TEMPLATES / "licenses.toml")
    return named | {one.coordinates.split(":")[1]: (one.licence, one.copyright) for one in own if one.licence}


def _facts(up: upstream.Upstream, kind: str, libs: Path) -> dict[str, object]:
    patches = {p: text.encode() for p, text in series.read(paths.PATCHES).items()} if kind == "rackspan" else {}
    if up.custom:
        patches |= {patch_name(up.custom, file): file.read_bytes() for file in up.custom.patches}
    facts: dict[str, object] = {
        "distribution": kind,
        "name": name(up, kind),
        "base": {"name": up.name, "version": up.version, "scala": up.scala},
        "build": up.build if kind == "rackspan" else 0,
        "patches": {p: hashlib.sha256(data).hexdigest() for p, data in patches.items()},
        "jars": {p.name: _sha256(p) for p in sorted(libs.iterdir())},
    }
    return facts | ({"custom": f"{up.custom.name}-{up.custom.digest}"} if up.custom else {})


def patch_name(custom: upstream.Custom, file: Path) -> str:
    """The name of a user's patch in rackspan.json."""
    return f"{custom.name}/{file.stem}.patch"


def archive(folder: Path) -> Path:
    """`<folder>.tgz`, the same bytes for the same content: sorted, no times, no owners."""
    target = folder.with_name(folder.name + ".tgz")
    with replacing(target) as aside:
        _pack(folder, aside)
    checksums(target)
    return target


def _pack(folder: Path, target: Path) -> None:
    with (
        target.open("wb") as raw,
        gzip.GzipFile("", "wb", compresslevel=6, fileobj=raw, mtime=0) as packed,
        tarfile.open(fileobj=packed, mode="w", format=tarfile.PAX_FORMAT) as tar,
    ):
        for file in [folder, *sorted(folder.rglob("*"))]:
            tar.add(file, file.relative_to(folder.parent).as_posix(), recursive=False, filter=_anonymous)


def bill(folder: Path) -> Path:
    """The bill of materials beside the archive of a distribution."""
    return folder.with_name(folder.name + ".cdx.json")


def _anonymous(info: tarfile.TarInfo) -> tarfile.TarInfo:
    info.uid = info.gid = 0
    info.uname = info.gname = "root"
    info.mtime = 315532800  # 1980-01-01, as in the jars
    return info


def checksums(archive: Path) -> None:
    """Writes `<archive>.sha256` and `<archive>.sha512`, as `sha256sum -c` and `sha512sum -c` read them."""
    for kind in ("sha256", "sha512"):
        with archive.open("rb") as data:
            digest = hashlib.file_digest(data, kind).hexdigest()
        archive.with_name(f"{archive.name}.{kind}").write_text(f"{digest}  {archive.name}\n")


def _sha256(file: Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()
