"""All of Kafka in memory: the sources and the jar entries of each module, and the relations between them.

Files have the paths of the work tree: `artifact/package/File.java` and `artifact/package/File.class`.
"""

import re
import zipfile
from collections import defaultdict
from collections.abc import Iterable, Mapping
from functools import cache
from pathlib import Path

from kpatch.classfile import ClassFile
from kpatch.errors import KpatchError

SOURCE_SUFFIXES = (".java", ".scala")
# The changes of some jars: path -> content, or None for an entry that is removed.
Changes = Mapping[str, bytes | None]

_WORD = re.compile(rb"\w+")
_PACKAGE = re.compile(rb"^package +([\w.]+)", re.MULTILINE)


def read_jars(jars: Mapping[str, Path], suffixes: tuple[str, ...] = ("",)) -> dict[str, bytes]:
    """The files of some jars (artifact -> jar) whose names have one of the suffixes."""
    found: dict[str, bytes] = {}
    for artifact, file in jars.items():
        with zipfile.ZipFile(file) as jar:
            names = (name for name in jar.namelist() if name.endswith(suffixes) and not name.endswith("/"))
            found |= {f"{artifact}/{name}": jar.read(name) for name in names}
    return found


def write_files(files: Mapping[str, bytes], folder: Path) -> None:
    """Writes files below a folder."""
    for parent in {path.rpartition("/")[0] for path in files}:
        (folder / parent).mkdir(parents=True, exist_ok=True)
    for path, data in files.items():
        (folder / path).write_bytes(data)


def artifact_of(path: str) -> str:
    """The module that a path belongs to."""
    return path.partition("/")[0]


def file_name(path: str) -> str:
    """The last part of a path, or the name of a class without its package."""
    return path.rpartition("/")[2]


@cache
def parsed(data: bytes) -> ClassFile:
    """Parses a class file once."""
    return ClassFile(data)


@cache
def words(source: bytes) -> frozenset[str]:
    """The identifiers of a source, including those in its comments and strings."""
    return frozenset(word.decode() for word in set(_WORD.findall(source)))


def _may_come_from(data: bytes, sources: set[str]) -> bool:
    """Saves parsing most classes, unless searching for the names would take longer."""
    return len(sources) > 30 or any(name.encode(errors="surrogateescape") in data for name in sources)


def _mentions(data: bytes, name: str) -> bool:
    """Whether a class file has a name as a whole constant, or in a descriptor or a generic signature."""
    text = name.encode(errors="surrogateescape")
    return any(form in data for form in (len(text).to_bytes(2) + text, b"L%s;" % text, b"L%s<" % text))


class Program:
    """Sources, and jar entries that may not have been compiled from them yet."""

    def __init__(self, sources: Mapping[str, bytes], entries: Mapping[str, bytes], deleted: Iterable[str] = ()) -> None:
        """`deleted` are the paths of former sources whose classes are still among the entries."""
        self.sources, self.entries = dict(sources), dict(entries)
        self._named: dict[tuple[str, str], list[str]] = defaultdict(list)
        for path in sorted({*sources, *deleted}):
            self._named[artifact_of(path), file_name(path)].append(path)
        self._compiled_from: dict[str, str] = {}
        self._users: dict[str, list[str]] = {}
        self._subclasses: dict[str, list[str]] = {}
        self._seeing: dict[str, set[str]] = {}
        self.scala_sources = {path for path in sources if path.endswith(".scala")}

    def update(self, changes: Changes, sources: Iterable[str] = ()) -> None:
        """Replaces and removes entries. `sources` are those that the new classes were compiled from."""
        self._users.clear()
        self._subclasses.clear()
        among = set(sources)
        for path, data in changes.items():
            self._compiled_from.pop(path, None)
            if data is None:
                self.entries.pop(path, None)
                continue
            self.entries[path] = data
            if among and path.endswith(".class"):
                self._compiled_from[path] = self.source_of(path, data, among)

    def source_of(self, path: str, data: bytes, among: set[str] | None = None) -> str:
        """The source of a class. Raises KpatchError if it has none."""
        if among is None and path in self._compiled_from:
            return self._compiled_from[path]
        name, folder = parsed(data).source, path.rpartition("/")[0]
        found = [source for source in self._named[artifact_of(path), name] if among is None or source in among]
        if f"{folder}/{name}" in found:
            return f"{folder}/{name}"
        # The folder of a source need not match its package.
        package = folder.partition("/")[2].replace("/", ".").encode()
        declaring = [s for s in found if b".".join(_PACKAGE.findall(self.sources.get(s, b""))) == package]
        if len(declaring or found) != 1:
            raise KpatchError(
                f"{path.removesuffix('.class')} cannot be compiled again",
                f"its source {name} is {'not unique' if found else 'not published'}",
                "Leave the classes that it uses unchanged",
            )
        return (declaring or found)[0]

    def classes_of(self, sources: Iterable[str]) -> dict[str, bytes]:
        """The present classes of some sources."""
        wanted = set(sources)
        modules, names = tuple({f"{artifact_of(source)}/" for source in wanted}), set(map(file_name, wanted))
        return {
            path: data
            for path, data in self.entries.items()
            if path.startswith(modules) and path.endswith(".class") and "/shaded/" not in path
            if _may_come_from(data, names) and parsed(data).source in names and self.source_of(path, data) in wanted
        }

    def find(self, name: str, artifacts: Iterable[str]) -> ClassFile | None:
        """The class of that name in the first of the modules that has one."""
        found = (self.entries.get(f"{artifact}/{name}.class") for artifact in artifacts)
        return next((parsed(data) for data in found if data), None)

    def users(self, name: str) -> list[str]:
        """The classes that mention a class, as a parent, in their code or in the type of a member."""
        if name not in self._users:
            package = name[: name.rfind("/") + 1]
            if package not in self._users:  # Few classes name the package, and only these are searched again.
                self._users[package] = self._containing(package, (p for p in self.entries if p.endswith(".class")))
            found = self._containing(name, self._users[package])
            self._users[name] = [path for path in found if _mentions(self.entries[path], name)]
        return self._users[name]

    def _containing(self, text: str, paths: Iterable[str]) -> list[str]:
        needle = text.encode()
        return [path for path in paths if needle in self.entries[path]]

    def subclasses(self, name: str) -> list[str]:
        """The classes that extend or implement a class, directly or not."""
        if name not in self._subclasses:
            direct = [path for path in self.users(name) if name in parsed(self.entries[path]).parents]
            below = (path for child in direct for path in self.subclasses(parsed(self.entries[child]).name))
            self._subclasses[name] = [*direct, *below]
        return self._subclasses[name]

    def sources_seeing(self, package: str) -> set[str]:
        """The sources that may name the classes of a package. These include Scala's, whose imports can be relative."""
        if package not in self._seeing:
            needle = package.replace("/", ".").encode()
            self._seeing[package] = self.scala_sources | {p for p, text in self.sources.items() if needle in text}
        return self._seeing[package]

    def sources_with(self, word: str, among: Iterable[str]) -> set[str]:
        """Those of some sources that contain an identifier."""
        needle = word.encode()
        return {path for path in among if needle in (text := self.sources[path]) and word in words(text)}
