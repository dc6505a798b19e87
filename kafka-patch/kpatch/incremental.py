"""Compiles changed sources, and then every source that the results affect, until no class is out of date."""

import shutil
import tempfile
import time
import zipfile
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import cached_property
from pathlib import Path

from kpatch import affected, jars, resident, upstream
from kpatch import compile as compiler
from kpatch.errors import KpatchError
from kpatch.program import Program, artifact_of, file_name, read_jars, write_files

# Sources that keep changing each other are compiled with their whole module after this many rounds.
_ROUNDS = 4


class Workshop:
    """Compiles sources of a program against its present classes, in a scratch folder and one JVM.

    With `lint`, `warnings` gets those that Kafka's own build makes fatal. Each begins with the path of its source.
    """

    def __init__(
        self, up: upstream.Upstream, libraries: Sequence[Path], folder: Path, stack: ExitStack, lint: bool
    ) -> None:
        self.up, self._libraries, self._folder, self._stack, self._lint = up, libraries, folder, stack, lint
        self.warnings: list[str] = []
        self._jars: dict[frozenset[tuple[str, bytes]], Path] = {}

    @cached_property
    def tools(self) -> compiler.Tools:
        """The compilers. Their JVM starts when they are first needed."""
        found = compiler.tools()
        warm = self._stack.enter_context(resident.compilers(found.java, found.scalac, compiler.BRIEF))
        return replace(found, resident=warm)

    def compile(self, program: Program, sources: set[str]) -> dict[str, bytes]:
        """The new classes of some sources of one module. Raises KpatchError with the compiler's text."""
        module = self.up.module(artifact_of(min(sources)))
        tree, target = self._folder / "sources", self._folder / "classes"
        for folder in (tree, target):
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
        write_files({path: module.relocated(program.sources[path]) for path in sources}, tree)
        path = [*self._class_path(program, module, set(program.classes_of(sources))), *self._libraries]
        files = [tree / name for name in sorted(sources)]
        try:
            said = compiler.compile_module(self.tools, module, files, [], target, path, lint=self._lint)
        except KpatchError as e:
            raise KpatchError(
                e.what, "\n" + e.observed.replace(f"{tree}/", ""), "\nCorrect the patches, or patch these sources too"
            ) from None
        self.warnings = [warning for warning in self.warnings if warning.partition(":")[0] not in sources]
        self.warnings += compiler.warnings(said.replace(f"{tree}/", ""))
        return {f"{module.artifact}/{name}": file.read_bytes() for name, file in jars.class_files(target).items()}

    def _class_path(self, program: Program, first: upstream.Module, without: set[str]) -> Iterator[Path]:
        modules: dict[str, dict[str, bytes]] = {m.artifact: {} for m in (first, *self.up.modules)}
        for path, data in program.entries.items():
            if path.endswith(".class") and path not in without:
                modules[artifact_of(path)][path.partition("/")[2]] = data
        for artifact, classes in modules.items():
            content = frozenset(classes.items())
            if content not in self._jars:
                self._jars[content] = self._folder / f"{artifact}-{len(self._jars)}.jar"
                with zipfile.ZipFile(self._jars[content], "w") as jar:
                    for name, data in classes.items():
                        jar.writestr(zipfile.ZipInfo(name), data)
            yield self._jars[content]


@contextmanager
def workshop(up: upstream.Upstream, libraries: Sequence[upstream.Artifact], lint: bool = False) -> Iterator[Workshop]:
    """A workshop with the third-party jars among `libraries`."""
    modules = {module.artifact for module in up.modules}
    with tempfile.TemporaryDirectory(prefix="kpatch-") as folder, ExitStack() as stack:
        yield Workshop(up, [a.file for a in libraries if a.name not in modules], Path(folder), stack, lint)


def official_entries(up: upstream.Upstream) -> dict[str, bytes]:
    """The content of the official jars of all modules."""
    return read_jars({module.artifact: upstream.official(module.artifact) for module in up.modules})


def update(program: Program, changed: set[str], shop: Workshop, progress: compiler.Progress) -> None:
    """Brings the classes of a program up to date with its changed, new and deleted sources. Raises KpatchError."""
    deleted = changed - program.sources.keys()
    gone = program.classes_of(deleted)
    program.update(dict.fromkeys(gone))
    pending = (changed | affected.by_classes(program, gone, {})) - deleted
    rounds: Counter[str] = Counter()
    while sources := _next_module(pending, shop.up):
        artifact, begin = artifact_of(min(sources)), time.monotonic()
        rounds.update(sources)
        if max(rounds[source] for source in sources) > 2 * _ROUNDS:
            raise KpatchError(
                f"{file_name(min(sources))} never becomes up to date",
                f"{artifact} and another module keep changing each other's classes",
                "Remove the cyclic dependency between the modules",
            )
        if max(rounds[source] for source in sources) > _ROUNDS:
            sources = {source for source in program.sources if artifact_of(source) == artifact}
        progress(f"{artifact}: compiling {_listed(sources)}")
        pending = (pending | _install(program, sources, shop.compile(program, sources))) - sources
        progress(f"{artifact}: {len(sources)} source(s) in {time.monotonic() - begin:.1f} s")


def stale_classes(official: Program, patched: Mapping[str, bytes], shop: Workshop) -> dict[str, bytes]:
    """The classes of untouched sources that compile differently once the official classes are `patched`.

    `official` has the patched sources. Another javac wrote its classes, so each candidate is compiled twice.
    """
    program = Program(official.sources, official.entries)
    old = {path: official.entries[path] for path in patched if path in official.entries}
    program.update(patched)
    compiled = {program.source_of(path, data) for path, data in patched.items()}
    pending = affected.by_classes(program, old, patched) - compiled
    found: dict[str, bytes] = {}
    while sources := _next_module(pending, shop.up):
        classes = shop.compile(program, sources)
        untouched = sources - compiled
        before = program.classes_of(sources & compiled) | (shop.compile(official, untouched) if untouched else {})
        stale = {program.source_of(path, data, sources) for path, data in classes.items() - before.items()}
        classes = {path: data for path, data in classes.items() if program.source_of(path, data, sources) in stale}
        found |= classes
        compiled |= stale
        pending = (pending | _install(program, stale, classes)) - sources
    return found


def _next_module(pending: set[str], up: upstream.Upstream) -> set[str]:
    groups = ({source for source in pending if artifact_of(source) == module.artifact} for module in up.modules)
    return next((group for group in groups if group), set())


def _install(program: Program, sources: set[str], classes: Mapping[str, bytes]) -> set[str]:
    """Replaces the classes of some sources, and returns the sources that this affects."""
    old = program.classes_of(sources)
    for path in classes.keys() - old.keys():
        if path in program.entries:
            raise KpatchError(
                f"{path.removesuffix('.class')} is defined twice",
                f"in {program.source_of(path, program.entries[path])} and in {_listed(sources)}",
                "Remove one of the definitions",
            )
    program.update(dict.fromkeys(old) | dict(classes), sources)
    return affected.by_classes(program, old, classes)


def _listed(sources: set[str], most: int = 4) -> str:
    names = sorted(map(file_name, sources))
    return ", ".join(names[:most]) + (f" and {len(names) - most} more" if len(names) > most else "")
