"""Builds a custom distribution: the classes of Rackspan or of Apache Kafka, brought up to date with more patches."""

import hashlib
import json
import shutil
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from kpatch import affected, custom, dist, files, incremental, libraries, patched, paths, schemas, upstream
from kpatch import compile as compiler
from kpatch.changed_lines import ChangedLines, Lines
from kpatch.errors import KpatchError
from kpatch.git import git
from kpatch.origins import Origins, is_resource
from kpatch.program import SOURCE_SUFFIXES, Program, artifact_of, read_jars, write_files

_TREE, _CLASSES = paths.BUILD / "kafka-src", paths.BUILD / "kafka-classes"
_STEPS = (
    *("changed_lines", "custom", "custom_build", "diffs", "dist", "files", "hunks", "layout", "libraries"),
    *("origins", "schemas"),
)


def inputs() -> str:
    """The digest of everything that a custom build depends on, except its patch folder."""
    found = hashlib.sha256(compiler.inputs().encode())
    for artifact in upstream.artifacts("updates"):
        found.update(artifact.sha256.encode())
    for step in _STEPS:
        found.update(Path(__file__).with_name(f"{step}.py").read_bytes())
    return found.hexdigest()


def check(up: upstream.Upstream) -> None:
    """Raises KpatchError for what is wrong with a patch folder and can be seen without a download or a compiler."""
    assert up.custom
    if not upstream.is_resolved():
        custom.named_paths(up)
        return
    own = [(library, libraries.artifact(library, Path())) for library in up.custom.libraries]
    libraries.combined(upstream.libraries(up.kind), own)
    _patched(up, lambda _: None)


def build(up: upstream.Upstream, out: Path, progress: compiler.Progress) -> Path:
    """Builds into `out` unless that is done, makes the build the current one of its name, and returns its archive."""
    assert up.custom
    folder = out / "dist" / dist.name(up, up.custom.on)
    archive = folder.with_name(f"{folder.name}.tgz")
    if folder.is_dir() and archive.is_file():
        progress(f"{folder.name} is up to date")
    else:
        contents = _contents(up, progress)
        progress(f"writing {archive.name}")
        _write(up, folder, contents)
    custom.keep_patches(up.custom.patches, folder)
    with files.replacing(out / "current") as current:
        current.symlink_to(folder.relative_to(out))
    return archive


def of_distribution(up: upstream.Upstream, folder: Path) -> upstream.Upstream:
    """The build that made an unpacked distribution, without its patch files. Raises KpatchError."""
    try:
        facts = json.loads((folder / "rackspan.json").read_bytes())
        version, kind, up = facts["base"]["version"], facts["distribution"], replace(up, build=facts["build"])
    except (OSError, ValueError, KeyError) as e:
        raise KpatchError(f"{folder} is not a build of Rackspan", f"rackspan.json: {e}", "Name another one") from None
    if version != up.version:
        raise KpatchError(f"cannot package {folder.name}", f"its base is not {up.version}", "Build it again")
    if "custom" not in facts:
        return up
    name, _, digest = facts["custom"].rpartition("-")
    own = tuple(upstream.Library(*(row[key] for key in libraries.KEYS[:5])) for row in facts.get("libraries", ()))
    return replace(up, custom=upstream.Custom(name, digest, (), kind, own))


def _write(up: upstream.Upstream, folder: Path, contents: dist.Contents) -> None:
    is_new = not folder.exists()
    try:
        dist.archive(dist.assemble(up, up.kind, folder.parent, contents))
    except BaseException:
        if is_new:
            shutil.rmtree(folder, ignore_errors=True)
        raise


def _contents(up: upstream.Upstream, progress: compiler.Progress) -> dist.Contents:
    assert up.custom
    own = [(library, libraries.downloaded(library)) for library in up.custom.libraries]
    shipped = libraries.combined(upstream.libraries(up.kind), own)
    named, by_patch = _patched(up, progress)
    official = incremental.official_entries(up)
    sources, classes = _base(up, progress)
    before = sources | {path: data for path, data in official.items() if is_resource(path)}
    after = {path: data for path, data in (before | named).items() if data is not None}
    if up.custom.patches and before == after:
        progress("note: the patches change nothing in the archive")
    try:
        after = schemas.regenerate(up, before, after, progress)
        entries = _compiled(up, official | classes, before, after, shipped, progress)
    except KpatchError as e:
        names = [file.name for file in up.custom.patches] + [libraries.FILE] * bool(up.custom.libraries)
        raise KpatchError(f"with {', '.join(names)}, {e.what}", e.observed, e.todo) from None
    changed = sorted(_differing(before, after))
    facts = {
        "changed_sources": [path for path in changed if path.endswith(SOURCE_SUFFIXES)],
        "changed_lines": {file.name: lines for file, lines in by_patch.items()},
        "changed_resources": [path for path in changed if not path.endswith(SOURCE_SUFFIXES)],
        "patches_by_module": {
            artifact: [dist.patch_name(up.custom, f) for f, names in by_patch.items() if artifact in _modules(names)]
            for artifact in sorted(_modules(changed))
        },
        "libraries": [_described(library) for library in up.custom.libraries],
    }
    return dist.Contents(shipped, {path: entries.get(path) for path in _differing(official, entries)}, facts)


def _compiled(
    up: upstream.Upstream,
    entries: Mapping[str, bytes],
    before: Mapping[str, bytes],
    after: Mapping[str, bytes],
    shipped: Sequence[upstream.Artifact],
    progress: compiler.Progress,
) -> dict[str, bytes]:
    """The entries of all jars, after their sources and resources have changed from `before` to `after`."""
    changed = _differing(before, after)
    resources = {path for path in changed if not path.endswith(SOURCE_SUFFIXES)}
    if reserved := sorted(path for path in resources if not is_resource(path)):
        raise KpatchError("a file of the build would be replaced", ", ".join(reserved), "Remove it from the patch")
    program = Program({path: text for path, text in after.items() if path.endswith(SOURCE_SUFFIXES)}, entries, before)
    program.update({path: after.get(path) for path in resources})
    users = _users_of_libraries(program, upstream.libraries(up.kind), shipped, progress)
    with incremental.workshop(up, shipped, lint=True) as shop:
        incremental.update(program, (changed - resources) | users, shop, progress)
    # The user cannot correct the warnings of Rackspan's own changes.
    rackspans = compiler.touched(_TREE) - changed if up.kind == "rackspan" and shop.warnings else set()
    for warning in shop.warnings:
        if warning.partition(":")[0] not in rackspans:
            progress(f"note: Kafka's own build would fail on this warning: {warning}")
    _require_unique(program.entries, entries)
    return program.entries


def _base(up: upstream.Upstream, progress: compiler.Progress) -> tuple[dict[str, bytes], dict[str, bytes]]:
    """The sources that the patches apply to, and their classes where these are not the official ones."""
    if up.kind == "stock":
        return patched.official_sources(up), {}
    patched.compile_all(replace(up, custom=None), _TREE, _CLASSES, progress)
    return patched.sources(up, _TREE), patched.classes(up, _TREE, _CLASSES)


def _patched(up: upstream.Upstream, progress: compiler.Progress) -> tuple[dict[str, bytes | None], dict[Path, Lines]]:
    """The new content of the files that the patches change, or None for deleted ones, and the lines of each patch."""
    origins = Origins(up, custom.named_paths(up))
    with tempfile.TemporaryDirectory(prefix="kpatch-") as scratch:
        tree = Path(scratch)
        git(tree, "init", "-q")
        write_files(origins.files, tree)
        lines = ChangedLines(tree)
        named = set[str]().union(*custom.apply(tree, up, progress, origins.cause, lines.applied).values())
        contents = {path: (tree / path).read_bytes() if (tree / path).is_file() else None for path in named}
        return contents, lines.by_patch()


def _users_of_libraries(
    program: Program, old: Sequence[upstream.Artifact], new: Sequence[upstream.Artifact], progress: compiler.Progress
) -> set[str]:
    """The sources that may compile differently with the new libraries."""
    added = [a for a in new if a not in old]
    before, after = _classes([a for a in old if a not in new]), _classes(added)
    for artifact in added:
        progress(f"library: {artifact.coordinates}")
    return affected.by_library(program, before, after)


def _classes(artifacts: Sequence[upstream.Artifact]) -> dict[str, bytes]:
    found = read_jars({artifact.file.name: artifact.file for artifact in artifacts}, (".class",))
    named = {path.partition("/")[2]: data for path, data in found.items()}
    return {name: data for name, data in named.items() if "-" not in name}  # no module-info or META-INF/versions


def _require_unique(entries: Mapping[str, bytes], base: Mapping[str, bytes]) -> None:
    """The order of the class path would decide between two classes of one name."""
    modules = _modules(entries)
    for path in sorted(entries.keys() - base.keys()):
        name = path.partition("/")[2]
        found = sorted(module for module in modules if f"{module}/{name}" in entries)
        if name.endswith(".class") and not name.endswith("/package-info.class") and len(found) > 1:
            raise KpatchError(
                f"{name.removesuffix('.class')} is defined twice", f"in {' and '.join(found)}", "Remove one of them"
            )


def _described(library: upstream.Library) -> dict[str, str]:
    values = (library.coordinates, library.sha256, library.replaces, library.licence, library.copyright)
    return dict(zip(libraries.KEYS, values, strict=False))


def _differing(old: Mapping[str, bytes], new: Mapping[str, bytes]) -> set[str]:
    return {path for path in old.keys() | new.keys() if old.get(path) != new.get(path)}


def _modules(names: Iterable[str]) -> set[str]:
    return set(map(artifact_of, names))
