"""Repacks the official jars with other classes; the same inputs give the same bytes."""

import re
import zipfile
from collections.abc import Iterable, Mapping
from pathlib import Path

from kpatch.files import replacing

# The earliest time that a zip entry can hold: entries carry no time of the build.
_TIME = (1980, 1, 1, 0, 0, 0)
MANIFEST = "META-INF/MANIFEST.MF"
VERSION = "kafka/kafka-version.properties"  # what --version of Kafka's tools and the AppInfo metrics read


def class_files(classes: Path) -> dict[str, Path]:
    """Entry name -> file of every class below a folder of classes."""
    return {p.relative_to(classes).as_posix(): p for p in sorted(classes.rglob("*.class"))}


def belongs(entry: str, source: str) -> bool:
    """Returns whether a class entry comes from a source `package/Name.ext`, nested and companion classes included."""
    stem = source.rsplit(".", 1)[0]
    name = entry.removesuffix(".class")
    return name == stem or name.startswith(stem + "$")


def top_level(entry: str) -> str:
    """The outermost class of a class entry, without the suffix."""
    return entry.removesuffix(".class").split("$", 1)[0]


def build_named(properties: bytes, build: int | str, kind: str = "rackspan") -> bytes:
    """The entry VERSION with the build behind the commit; the version, which clients send, stays that of Kafka."""
    return re.sub(rb"(?m)^(commitId=\w+)", rb"\1-" + f"{kind}-{build}".encode(), properties)


def overlay(
    official: Path, target: Path, replace: Mapping[str, Path | bytes | None], build: int | str, kind: str = "rackspan"
) -> None:
    """Writes `target`: the official jar's entries with `replace` over them, and VERSION with the build.

    `replace` maps an entry to its file or its content, or to None if it is removed.
    """
    with zipfile.ZipFile(official) as source:
        names = {n for n in source.namelist() if not n.endswith("/")} | replace.keys()
        names -= {name for name, content in replace.items() if content is None}

        def data(name: str) -> bytes:
            if (content := replace.get(name)) is not None:
                return content if isinstance(content, bytes) else content.read_bytes()
            return build_named(source.read(name), build, kind) if name == VERSION else source.read(name)

        _write(target, ((name, data(name)) for name in _order(names)))


def pack(classes: Path, target: Path) -> None:
    """Writes a jar of a folder of classes."""
    pack_files(class_files(classes), target)


def pack_files(files: dict[str, Path], target: Path) -> None:
    """Writes a jar of files (entry -> file)."""
    manifest = (MANIFEST, b"Manifest-Version: 1.0\r\n\r\n")
    _write(target, [manifest, *((n, files[n].read_bytes()) for n in _order(files))])


def _order(names: Iterable[str]) -> list[str]:
    return sorted(names, key=lambda n: (n != MANIFEST, n))


def _write(target: Path, entries: Iterable[tuple[str, bytes]]) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    with replacing(target) as aside, zipfile.ZipFile(aside, "w", zipfile.ZIP_DEFLATED, compresslevel=6) as jar:
        for name, data in entries:
            info = zipfile.ZipInfo(name, _TIME)
            info.compress_type = zipfile.ZIP_DEFLATED
            info.external_attr = 0o644 << 16
            info.create_system = 3
            jar.writestr(info, data)
