"""Kafka's tests as they would be if they were compiled from the patched sources.

A folder in front of the published test jars holds the files that the patches change, and the published tests that were
compiled against a member or constant that the patches change.
"""

import contextlib
import re
import zipfile
from collections.abc import Collection, Iterator, Mapping
from functools import cached_property
from pathlib import Path

from harness.distribution.locate import Distribution, find
from harness.judge.kafka_tests.compiler import compile_sources
from harness.judge.kafka_tests.edits import Edit, apply_edits
from harness.judge.kafka_tests.incompatibilities import Incompatibilities
from harness.judge.kafka_tests.published import PublishedTests, Source, defines
from harness.judge.kafka_tests.session import NoTickError, Session
from harness.judge.kafka_tests.variants import libraries
from kpatch import upstream
from kpatch.program import write_files

# Libraries of Kafka's tests that are not downloaded. They need an engine of containers, or serve a single class.
_UNAVAILABLE = re.compile(
    rb"^import (?:static )?(org\.testcontainers|dasniko\.testcontainers|org\.keycloak|no\.nav\.security|com\.nimbusds"
    rb"|org\.jfree|org\.junit\.platform\.suite|edu\.umd\.cs\.findbugs)\b",
    re.MULTILINE,
)

_GRADLE_THREAD = "Test worker"
_THREAD_NAMER = f"""public class ThreadNamer implements org.junit.platform.launcher.LauncherSessionListener {{
    public ThreadNamer() {{ Thread.currentThread().setName("{_GRADLE_THREAD}"); }}
}}"""


class Overlay:
    """The tests of a custom build. Files that do not apply or compile are entered in the session's result."""

    def __init__(self, custom: Distribution, session: Session) -> None:
        self.custom, self.base, self.session = custom, find(custom.kind), session
        self.folder, self._base_folder = session.work / "classes", session.work / "base"
        self.folder.mkdir()
        self.tests = PublishedTests(self.folder)
        self._attempted: set[Source] = set()
        self._attempted_on_base: set[Source] = set()
        self._rejected: dict[Source, str] = {}
        self.edits = apply_edits(custom.custom_patches, self.tests, session.work / "tree")
        if not custom.custom_patches and any(name.startswith(f"{custom.custom_name}/") for name in custom.patches):
            self.edits.unusable["the tests in the patches"] = f"the folder {custom.home}.patches is missing"
        session.result.errors |= self.edits.errors
        session.result.left_out |= self.edits.unusable
        for path, hunk in self.edits.conflicts.items():
            session.record(f"the hunk that does not fit {path}", hunk)
            session.progress.note(f"this hunk does not fit {path}:\n{hunk}")
        for edit in self.edits.files:
            if not edit.is_code and edit.new is not None:
                (self.folder / edit.source.path).parent.mkdir(parents=True, exist_ok=True)
                (self.folder / edit.source.path).write_bytes(edit.new)

    def class_path(self, distribution: Distribution, module: str = "") -> list[Path]:
        """The class path of a module's tests on the custom build, or of the published ones on the base."""
        front = self.folder if distribution is self.custom else self._base_folder
        return [self._resources(distribution, module), front, *libraries(distribution), *self.tests.class_path(module)]

    def compile(self, edits: Collection[Edit]) -> None:
        """Compiles changed files. Raises OutOfTimeError."""
        self._compile([edit for edit in edits if edit.is_code and edit.new is not None])

    def classes_of(self, edit: Edit) -> list[str]:
        """The top-level classes that have been compiled from a file."""
        readers = {name: self.tests.reader(name) for name in self.tests.compiled() if "$" not in name}
        return [n for n, reader in readers.items() if reader and defines(edit.source.name, edit.new or b"", n, reader)]

    def edit_of(self, name: str) -> Edit | None:
        """The patches' change to the source of a published class."""
        source = self.tests.source_of(name) if name in self.tests.modules else None
        return next((edit for edit in self.edits.files if edit.source == source), None)

    def refresh(self, names: Collection[str]) -> None:
        """Compiles the published classes that these use, if they no longer fit the build. Raises OutOfTimeError."""
        changes = self._main_changes
        for name in self.tests.modules.keys() & self.tests.compiled():
            changes.add(name, self.tests.original(name), (self.folder / f"{name}.class").read_bytes())
        if shaded := self._with_shaded_names(names):
            self.compile([self.edit_of(name) or edit for name, edit in shaded.items()])
        if not changes:
            return
        constants = re.compile(rf"\b(?:{'|'.join(map(re.escape, changes.constants))})\b".encode())
        stale = {}
        for name in self.tests.reachable(names).difference(self.tests.compiled()):
            reader = self.tests.reader(name)
            affected = reader is not None and changes.affect(reader.strings)
            if (affected or changes.constants) and (source := self.tests.source_of(name)):
                text = self.tests.text(source) or b""
                if affected or constants.search(text):
                    stale[source] = self.edit_of(name) or self._unchanged(source)
        self.compile(stale.values())

    def refresh_base(self, names: Collection[str]) -> None:
        """Compiles the published classes that these use, if they do not fit the base. Raises OutOfTimeError."""
        texts = {edit.source: edit.old or b"" for edit in self._with_shaded_names(names).values()}
        if texts := {source: text for source, text in texts.items() if source not in self._attempted_on_base}:
            self._attempted_on_base |= texts.keys()
            compile_sources(texts, self.class_path(self.base), self._base_folder, self.session)

    def thread_namer(self, name: str) -> list[Path]:
        """More class path for a class that expects the name of Gradle's thread. Raises OutOfTimeError."""
        if not any(_GRADLE_THREAD.encode() in reader.data for reader in self.tests.lineage(name).values()):
            return []
        folder = self.session.work / "thread-namer"
        if not folder.exists():
            sources = {Source("", "ThreadNamer.java"): _THREAD_NAMER.encode()}
            compile_sources(sources, self.tests.class_path(""), folder, self.session)
            service = "META-INF/services/org.junit.platform.launcher.LauncherSessionListener"
            write_files({service: b"ThreadNamer\n"}, folder)
        return [folder]

    def obstacle(self, name: str) -> str:
        """The compiler's error for a source that the class needs; empty if there is none."""
        used = self.tests.reachable([name]) & self.tests.modules.keys() if self._rejected else ()
        sources = {self.tests.source_of(other) for other in used}
        return next((error for source, error in self._rejected.items() if source in sources), "")

    def _with_shaded_names(self, names: Collection[str]) -> dict[str, Edit]:
        """The published classes that these use, and that Kafka compiled before it renamed the shaded packages."""
        packages = [name.replace(".", "/") for module in upstream.load().modules for name in module.shaded]
        unshaded = re.compile(rf"(?<!shaded/)(?:{'|'.join(packages)})/".encode())
        used = self.tests.reachable(names) & self.tests.modules.keys()
        found = {name: self.tests.source_of(name) for name in used if unshaded.search(self.tests.original(name))}
        return {name: self._unchanged(source) for name, source in found.items() if source}

    def _unchanged(self, source: Source) -> Edit:
        text = self.tests.text(source) or b""
        return Edit(f"{source.module}/{source.path}", source, True, text, text)

    def _resources(self, distribution: Distribution, module: str) -> Path:
        """A folder with a module's resources, because some tests open them as files, as Connect's plugins are.

        It also has the subfolders of the other modules' resources, whose helpers the tests may call.
        """
        folder = self.session.work / "resources" / f"{'custom' if distribution is self.custom else 'base'}-{module}"
        if not folder.exists():
            found: dict[Source, bytes | None] = {**self.tests.resources()}
            if distribution is self.custom:
                found |= {edit.source: edit.new for edit in self.edits.files if not edit.is_code}
            files = {source: data for source, data in found.items() if data is not None}
            others = {s.path: data for s, data in files.items() if "/" in s.path and not s.path.startswith("META-INF/")}
            folder.mkdir(parents=True)
            write_files(others | {s.path: data for s, data in files.items() if s.module == module}, folder)
        return folder

    def _compile(self, edits: list[Edit]) -> None:
        wanted = {edit.source: edit for edit in edits if edit.source not in self._attempted}
        if not wanted:
            return
        what = next(iter(wanted)).name if len(wanted) == 1 else f"{len(wanted)} test sources"
        with self.session.step(f"compile {what}"):
            texts = {source: edit.new or b"" for source, edit in wanted.items()}
            rejected = compile_sources(texts, self.class_path(self.custom), self.folder, self.session)
            self._attempted |= wanted.keys()
            self._rejected |= rejected
            self._attribute({wanted[source]: error for source, error in rejected.items()})
            if rejected:
                raise NoTickError

    def _attribute(self, rejected: Mapping[Edit, str]) -> None:
        """Blames the patches for a compiler's error, unless the file needs something that is not available here."""
        originals = {edit.source: edit.old for edit in rejected if edit.old is not None}
        hopeless = compile_sources(originals, self.class_path(self.base), self._base_folder, self.session)
        lacking = {edit.source.stem for edit in rejected if _UNAVAILABLE.search(edit.new or b"")}
        missing = {*lacking, *(source.stem for source in hopeless)} | {
            Path(path).stem for path in self.edits.unusable | self.edits.errors
        }
        result = self.session.result
        for edit, error in rejected.items():
            if edit.source in hopeless:
                result.left_out[edit.path] = f"does not compile without the patches either: {hopeless[edit.source]}"
            elif library := _UNAVAILABLE.search(edit.new or b""):
                result.left_out[edit.path] = f"needs the library {library[1].decode()}, which is not available here"
            elif needed := missing.intersection(re.findall(r"\w+", error)):
                result.left_out[edit.path] = f"needs {min(needed)}, which is left out: {error}"
            else:
                result.errors[edit.path] = f"does not compile: {error}"

    @cached_property
    def _main_changes(self) -> Incompatibilities:
        changes = Incompatibilities()
        for old_jar in libraries(self.base):
            new_jar = self.custom.home / "libs" / old_jar.name
            if not old_jar.name.startswith(("kafka", "connect-", "trogdor")) or not new_jar.is_file():
                continue
            with zipfile.ZipFile(old_jar) as old, zipfile.ZipFile(new_jar) as new:
                checksums = {entry.filename: entry.CRC for entry in new.infolist()}
                for entry in old.infolist():
                    if entry.filename.endswith(".class") and checksums.get(entry.filename) != entry.CRC:
                        after = new.read(entry.filename) if entry.filename in checksums else None
                        changes.add(entry.filename.removesuffix(".class"), old.read(entry), after)
        return changes


@contextlib.contextmanager
def open_overlay(custom: Distribution, session: Session) -> Iterator[Overlay]:
    """An overlay with the patches' resources, and no classes yet. Raises RackspanError (exit code 4) before a build."""
    overlay = Overlay(custom, session)
    with contextlib.closing(overlay.tests):
        yield overlay
