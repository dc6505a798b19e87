"""A user's patch folder: the name and digest of its build, and how its patches are ordered and applied."""

import hashlib
import os
import re
import shutil
from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from kpatch import diffs, files, hunks, layout, libraries, paths, versions
from kpatch.errors import KpatchError
from kpatch.layout import Outside
from kpatch.upstream import KINDS, Custom, Upstream

_PATTERNS = ("*.patch", "*.diff")
_SERIES_LIMIT_KIB = 1024
_NAME = re.compile(r"[a-z][a-z0-9-]{0,31}")


def customized(up: Upstream, name: str, folder: Path, inputs: str, on: str = "rackspan") -> Upstream:
    """The base with a custom build. `inputs` is the digest of Rackspan's own sources. Raises KpatchError."""
    if not _NAME.fullmatch(name) or name in KINDS:
        raise KpatchError(
            f"{name!r} cannot name a build",
            f"a name has 1 to 32 lowercase letters, digits or dashes, starts with a letter and is not {KINDS}",
            "Choose a name such as acme",
        )
    patches, own = patch_files(folder), libraries.read(folder)
    if not patches and not own:
        observed = f"it has no *.patch or *.diff file, and no library in {libraries.FILE}"
        raise KpatchError(
            f"no patches in {folder}",
            observed if folder.is_dir() else "it is not a folder",
            "Name a folder with the output of git format-patch",
        )
    digest = hashlib.sha256(f"{inputs} {on} {own}".encode())
    templates = sorted(file for file in (paths.KAFKA_PATCH / "dist").rglob("*") if file.is_file())
    for file in [*templates, *patches]:
        digest.update(os.fsencode(f"{file.name}\0") + hashlib.sha256(file.read_bytes()).digest())
    custom = Custom(name, digest.hexdigest()[:8], patches, on, own, (folder / libraries.FILE).is_file())
    return replace(up, custom=custom)


def patch_files(folder: Path) -> tuple[Path, ...]:
    """The patches in the order of the folder's file `series`, or else by name. Raises KpatchError."""
    found = sorted(file for pattern in _PATTERNS for file in folder.glob(pattern))
    if unreadable := [file.name for file in found if not file.is_file() or not os.access(file, os.R_OK)]:
        raise KpatchError(f"cannot read {', '.join(unreadable)}", "it is not a readable file", "Correct or remove it")
    letters = [file for file in found if diffs.is_cover_letter(diffs.read(file))]
    found, series = [file for file in found if file not in letters], folder / "series"
    if not series.is_file():
        return tuple(found)
    text = files.read_text(series, _SERIES_LIMIT_KIB)
    lines = (re.sub(r"(^|\s)#.*", "", line).strip() for line in text.splitlines())
    listed = [folder / line for line in lines if line and folder / line not in letters]
    if sorted(listed) != found:
        problems = {
            "lacks": set(found) - set(listed),
            "has no patch file for": set(listed) - set(found),
            "repeats": {file for file, count in Counter(listed).items() if count > 1},
        }
        named = (f"it {what} {sorted(f.name[:200] for f in some)[:10]}" for what, some in problems.items() if some)
        raise KpatchError(
            f"{series} does not match the folder",
            ", and ".join(named),
            "List each patch exactly once, or delete the file to apply the patches by name",
        )
    return tuple(listed)


def keep_patches(patches: tuple[Path, ...], distribution: Path) -> None:
    """Copies the patches to a folder beside their distribution, from which their tests are built."""
    folder = distribution.with_name(f"{distribution.name}.patches")
    folder.mkdir(exist_ok=True)
    for file in patches:
        shutil.copyfile(file, folder / file.name)
    (folder / "series").write_text("".join(f"{file.name}\n" for file in patches), encoding="utf-8")


def unused_files(folder: Path, up: Upstream) -> list[str]:
    """The names in a patch folder that the build does not read, except cover letters."""
    assert up.custom
    used = {"series", libraries.FILE, *(file.name for pattern in _PATTERNS for file in folder.glob(pattern))}
    used |= {library.licence_file.partition("/")[0] for library in up.custom.libraries}
    return sorted(file.name for file in folder.iterdir() if file.name not in used and not file.name.startswith("."))


def named_paths(up: Upstream) -> set[str]:
    """The paths of the work tree that the custom patches read or write. Raises KpatchError for an unusable patch."""
    assert up.custom
    found: set[str] = set()
    for file in up.custom.patches:
        inside, outside = _sorted_changes(file, up, {})
        _require_buildable(file, outside, up.custom)
        found |= {name for change in inside for name in (change.old, change.new) if name}
    return found


def apply(
    tree: Path,
    up: Upstream,
    progress: Callable[[str], None],
    cause: Callable[[str, diffs.Hunk], str] | None = None,
    applied: Callable[[Path], None] = lambda patch: None,
) -> dict[Path, set[str]]:
    """Applies the custom patches to the files of a git repository. Returns the paths that each one changes.

    `cause` says why a hunk does not fit the file with a path. `applied` is called after each patch.
    Raises KpatchError.
    """
    assert up.custom
    changed, has_effect = {}, bool(up.custom.libraries)
    updates: dict[str, versions.Update] = {}
    for file in up.custom.patches:
        inside, outside = _sorted_changes(file, up, updates)
        _require_buildable(file, outside, up.custom)
        try:
            hunks.apply(tree, inside)
        except KpatchError as e:
            observed = e.observed
            if isinstance(e, hunks.ConflictError):
                why = cause(e.path, e.hunk) if cause else ""
                observed += f":\n{e.shown()}\n{why or 'An earlier change in the folder wrote this file'}"
            base = " with Rackspan's patches (`rackspan patch apply`)" if up.custom.on == "rackspan" else ""
            todo = f"Make the patch with context lines, against {up.name} {up.version}{base}"
            raise KpatchError(f"{file.name} does not apply", observed, todo) from None
        applied(file)
        changed[file] = {name for c in inside for name in (None if c.is_copy else c.old, c.new) if name}
        has_effect |= bool(inside or outside[Outside.TEST])
        progress(f"{file.name}: {len(changed[file])} file(s) changed")
        if tests := outside[Outside.TEST]:
            progress(f"note: {file.name}: test files are not part of the archive: {_base_names(tests)}")
        if unused := outside[Outside.UNUSED] + outside[Outside.BUILD]:
            progress(f"note: {file.name}: not applied, because the archive does not use them: {', '.join(unused)}")
    versions.require_shipped(updates, up)
    if not has_effect:
        raise KpatchError(
            f"{', '.join(file.name for file in changed)} cannot be built into a broker",
            "no source, resource or test is changed",
            "Add a patch that changes a file below src/main",
        )
    return changed


def _base_names(names: list[str]) -> str:
    return ", ".join(name.rpartition("/")[2] for name in names)


def _sorted_changes(
    file: Path, up: Upstream, updates: dict[str, versions.Update]
) -> tuple[list[diffs.FileChange], dict[Outside, list[str]]]:
    """The changes of the work tree with its paths, and the names of the other files. Adds to `updates`."""
    try:
        changes = diffs.parse(diffs.read(file))
    except KpatchError as e:
        raise KpatchError(f"{file.name} does not apply", f"{e.what}: {e.observed}", e.todo) from None
    inside: list[diffs.FileChange] = []
    outside: dict[Outside, list[str]] = defaultdict(list)
    for change in changes:
        old, new = (layout.place(name, up) if name else None for name in (change.old, change.new))
        if isinstance(old, Outside) and isinstance(new, str):
            todo = "Make the patch with git's option --no-renames"
            raise KpatchError(f"{file.name} does not apply", f"{change.new} comes from {change.old}", todo)
        if isinstance(old, str) and isinstance(new, Outside) and not change.is_copy:
            inside.append(diffs.FileChange(old, None, change.commit))
        if isinstance(kind := new or old, Outside):
            outside[kind].append(change.name)
            if kind == Outside.BUILD:
                versions.collect(file.name, change, updates)
        elif not isinstance(old, Outside) and not isinstance(new, Outside):
            inside.append(replace(change, old=old, new=new))
    return inside, outside


def _require_buildable(file: Path, outside: dict[Outside, list[str]], custom: Custom) -> None:
    if unknown := outside[Outside.UNKNOWN]:
        raise KpatchError(
            f"{file.name} cannot be built into a broker",
            f"it changes {', '.join(unknown)}",
            "Remove that from the patch. Only the sources and resources of the modules in kafka-patch/upstream.toml "
            "are built, and the archive has its own bin/ and config/",
        )
    if outside[Outside.BUILD] and not custom.lists_libraries:
        raise KpatchError(
            f"{file.name} may change the libraries",
            f"it changes {', '.join(outside[Outside.BUILD])}, and Kafka's Gradle build is not used",
            f"List the libraries that it adds or updates in {file.with_name(libraries.FILE)}, "
            "or create that file empty if there are none",
        )
