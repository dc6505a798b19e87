"""Kafka's published tests of all modules: their classes, their sources, and which classes they use."""

import re
import zipfile
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path, PurePosixPath

from harness.common.errors import environment_error
from harness.judge.kafka_tests.classes import Artifact, artifacts, names_cluster
from kpatch.classfile import ABSTRACT, INTERFACE, ClassFile

_TEST_ANNOTATION = re.compile(
    r"L(?:org/junit|org/apache/kafka/common/test/api|net/jqwik/api)/(?:\w+/)*"
    r"(?:\w*Tests?|TestFactory|\w+Template|Nested|Property|Example);"
)
_TYPE = re.compile(r"L([\w/$]+)[;<]")
_PACKAGE = re.compile(rb"^package\s+([\w.]+)", re.MULTILINE)


@dataclass(frozen=True, order=True)
class Source:
    """A test source or resource: the artifact of its module, and its path below the module's source folder."""

    module: str
    path: str

    @property
    def name(self) -> str:
        """The file's name."""
        return PurePosixPath(self.path).name

    @property
    def stem(self) -> str:
        """The file's name without its suffix."""
        return PurePosixPath(self.path).stem


def defines(file_name: str, text: bytes, name: str, compiled: ClassFile) -> bool:
    """True if the class with this internal name was compiled from the source file."""
    package = _PACKAGE.search(text)
    prefix = f"{package[1].decode().replace('.', '/')}/" if package else ""
    return name.startswith(prefix) and compiled.source == file_name


class PublishedTests:
    """The test jars and their sources. Classes have internal names, such as kafka/cluster/PartitionTest.

    A class in the folder `front` replaces the published one. Raises RackspanError (exit code 4) before a build.
    """

    def __init__(self, front: Path) -> None:
        self._front = front
        self._sources = {a.name: a.file for a in artifacts("testsources")}
        if not self._sources:
            raise environment_error(
                "Kafka's test sources are missing",
                observed="the last build did not download them",
                do="build with `./rackspan build`",
            )
        self.libraries: list[Artifact] = artifacts("test", "junit", "kerberos", "moretests")
        self._jars = {a.name: a.file for a in self.libraries if a.file.name.endswith("-test.jar")}
        self._open: dict[Path, zipfile.ZipFile] = {}
        self._readers: dict[bytes, ClassFile] = {}

    def close(self) -> None:
        """Closes the jars."""
        for jar in self._open.values():
            jar.close()

    @cached_property
    def modules(self) -> dict[str, str]:
        """The module of each published class."""
        entries = ((entry, module) for module, jar in self._jars.items() for entry in self._zip(jar).namelist())
        return {entry.removesuffix(".class"): module for entry, module in entries if entry.endswith(".class")}

    def has_module(self, module: str) -> bool:
        """True if the test sources of this artifact are published."""
        return module in self._sources

    def class_path(self, module: str) -> list[Path]:
        """The jars that tests need. The module's own comes first, because several hold a log4j2.yaml."""
        first = [self._jars[name] for name in (module, "kafka_2.13") if name in self._jars]
        return list(dict.fromkeys([*first, *(a.file for a in self.libraries)]))

    def text(self, source: Source) -> bytes | None:
        """The published content of a source or resource; None if there is none."""
        try:
            return self._zip(self._sources[source.module]).read(source.path)
        except KeyError:
            return None

    def resources(self) -> dict[Source, bytes]:
        """The published resources of all modules."""
        entries = ((module, jar, entry) for module, jar in self._jars.items() for entry in self._zip(jar).namelist())
        skipped = (".class", "/", "META-INF/MANIFEST.MF")
        return {
            Source(m, entry): self._zip(jar).read(entry) for m, jar, entry in entries if not entry.endswith(skipped)
        }

    def published(self, name: str) -> ClassFile:
        """The published class, also if the patches replace it."""
        return self._parsed(self.original(name))

    def original(self, name: str) -> bytes:
        """The published class file."""
        return self._zip(self._jars[self.modules[name]]).read(f"{name}.class")

    def source_of(self, name: str) -> Source | None:
        """The source of a published class; None if the class is generated."""
        module, compiled = self.modules[name], self.published(name)
        wanted = compiled.source
        entries = self._zip(self._sources[module]).namelist()
        found = (Source(module, entry) for entry in entries if entry.rpartition("/")[2] == wanted)
        return next((s for s in found if defines(wanted, self.text(s) or b"", name, compiled)), None)

    def reader(self, name: str) -> ClassFile | None:
        """The class as tests will load it; None if it is not among the tests."""
        file = self._front / f"{name}.class"
        if file.is_file():
            return self._parsed(file.read_bytes())
        return self.published(name) if name in self.modules else None

    def lineage(self, name: str) -> dict[str, ClassFile]:
        """The class and those of its superclasses that are among the tests."""
        found = {}
        while (reader := self.reader(name)) is not None:
            found[name] = reader
            name = reader.parents[0]
        return found

    def has_tests(self, name: str) -> bool:
        """True if the class or a class inside it declares or inherits tests."""
        readers = self.lineage(name).values()
        if any(_TEST_ANNOTATION.fullmatch(text) for reader in readers for text in reader.strings):
            return True
        return any(self.has_tests(text) for reader in readers for text in reader.strings if text.startswith(f"{name}$"))

    def is_runnable(self, name: str) -> bool:
        """True for a concrete top-level class with tests."""
        reader = self.reader(name)
        if reader is None or "$" in name or reader.flags & (ABSTRACT | INTERFACE):
            return False
        return self.has_tests(name)

    def starts_cluster(self, name: str) -> bool:
        """True if the class or a superclass starts brokers."""
        return any(names_cluster(reader.strings) for reader in self.lineage(name).values())

    def mentioning(self, word: str) -> list[str]:
        """The published top-level classes that contain a class name or a file name, the smallest first."""
        wanted = word.encode()
        whole = re.compile(re.escape(wanted) + rb"(?![\w/])")
        return [name for name, data in self._top_level.items() if wanted in data and whole.search(data)]

    def subclasses(self, name: str) -> list[str]:
        """The published classes that extend or implement a class, also indirectly."""
        direct = [n for n in self.mentioning(name) if (reader := self.reader(n)) and name in reader.parents]
        return [found for child in direct for found in (child, *self.subclasses(child))]

    def reachable(self, names: Iterable[str]) -> set[str]:
        """These classes, and all test classes that they use directly or indirectly."""
        known = self.modules.keys() | self.compiled()
        found: set[str] = set()
        ahead = set(names)
        while ahead:
            found |= ahead
            texts = {text for reader in map(self.reader, ahead) if reader for text in reader.strings}
            ahead = ({used for text in texts for used in _TYPE.findall(text)} | texts) & known - found
        return found

    def compiled(self) -> list[str]:
        """The classes in the folder `front`."""
        return sorted(str(file.relative_to(self._front).with_suffix("")) for file in self._front.rglob("*.class"))

    @cached_property
    def _top_level(self) -> dict[str, bytes]:
        found = [(name, self.original(name)) for name in self.modules if "$" not in name]
        return dict(sorted(found, key=lambda item: len(item[1])))

    def _parsed(self, data: bytes) -> ClassFile:
        if data not in self._readers:
            self._readers[data] = ClassFile(data)
        return self._readers[data]

    def _zip(self, file: Path) -> zipfile.ZipFile:
        if file not in self._open:
            self._open[file] = zipfile.ZipFile(file)
        return self._open[file]
