"""A user's patch folder: the name and digest of its build, and how its patches are ordered and applied."""

from __future__ import annotations

import hashlib
import os
import re
import shutil
from collections import defaultdict
from collections.abc import Callable
from dataclasses import replace
from itertools import groupby
from pathlib import Path

from kpatch import diffs, layout, libraries, paths, versions
from kpatch.errors import KpatchError
from kpatch.git import git
from kpatch.layout import Outside
from kpatch.program import SOURCE_SUFFIXES
from kpatch.upstream import Custom, Upstream

KINDS = ("rackspan", "stock")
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
    found = sorted(file for pattern in ("*.patch", "*.diff") for file in folder.glob(pattern))
    if unreadable := [file.name for file in found if not file.is_file() or not os.access(file, os.R_OK)]:
        raise KpatchError(f"cannot read {', '.join(unreadable)}", "it is not a readable file", "Correct or remove it")
    letters = [file for file in found if diffs.is_cover_letter(file.read_bytes())]
    found, series = [file for file in found if file not in letters], folder / "series"
    if not series.is_file():
        return tuple(found)
    lines = (line.partition("#")[0].strip() for line in series.read_text("utf-8-sig", "replace").splitlines())
    listed = [folder / line for line in lines if line and folder / line not in letters]
    if sorted(listed) != found:
        raise KpatchError(
            f"{series} does not match the folder",
            f"it lists {[file.name for file in listed]}, and the folder has {[file.name for file in found]}",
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
    """The names in a patch folder that the build does not read."""
    assert up.custom
    used = {"series", libraries.FILE, *(file.name for file in up.custom.patches)}
    used |= {library.licence_file.partition("/")[0] for library in up.custom.libraries}
    return sorted(file.name for file in folder.iterdir() if file.name not in used and not file.name.startswith("."))


def apply(tree: Path, up: Upstream, progress: Callable[[str], None]) -> dict[Path, set[str]]:
    """Applies the custom patches to the files of a git repository. Returns the paths that each one changes.

    Raises KpatchError.
    """
    assert up.custom
    changed, has_effect = {}, bool(up.custom.libraries)
    updates: dict[str, versions.Update] = {}
    for file in up.custom.patches:
        inside, outside = _sorted_changes(file, up, updates)
        _require_buildable(file, outside, up.custom)
        try:
            for _, commit in groupby(inside, key=lambda change: change.commit):
                _apply_commit(tree, list(commit))
        except KpatchError as e:
            base = " with Rackspan's patches (`rackspan patch apply`)" if up.custom.on == "rackspan" else ""
            todo = f"Make the patch with context lines, against {up.name} {up.version}{base}"
            raise KpatchError(f"{file.name} does not apply", e.observed, todo) from None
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
        changes = diffs.parse(file.read_bytes())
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
            inside.append(diffs.FileChange(old, None, commit=change.commit))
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


def _apply_commit(tree: Path, changes: list[diffs.FileChange]) -> None:
    """As in git, a copied or renamed file starts from its source as that was before the commit."""
    moved = [(change.old, change.is_copy) for change in changes if change.old and change.old != change.name]
    sources = {name: _content(tree, name) for name, _ in moved}
    for name in {name for name, is_copy in moved if not is_copy}:
        (tree / name).unlink()
    for change in changes:
        is_moved = change.old != change.name
        _apply_change(tree, change, sources.get(change.old or "", b"") if is_moved else _content(tree, change.name))


def _content(tree: Path, name: str) -> bytes:
    if not (tree / name).is_file():
        raise KpatchError("a file is missing", f"{name} does not exist", "")
    return (tree / name).read_bytes()


def _apply_change(tree: Path, change: diffs.FileChange, before: bytes) -> None:
    """Raises KpatchError if the change does not fit, or if the place of a hunk is a guess."""
    if change.new and change.new != change.old:
        if (tree / change.new).exists():
            raise KpatchError("a file exists", f"{change.new} already exists", "")
        (tree / change.new).parent.mkdir(parents=True, exist_ok=True)
        (tree / change.new).write_bytes(before)
    file = tree / change.name
    hunks = [_normalized(hunk) for hunk in change.hunks] if change.name.endswith(SOURCE_SUFFIXES) else change.hunks
    options = ["--whitespace=nowarn"]
    if change.old_blob and git(tree, "hash-object", "--", change.name).startswith(change.old_blob):
        options.append("--unidiff-zero")  # The patch was made against this very file, so its line numbers hold.
    elif change.old:
        _require_one_place(file, hunks)
    name = os.fsencode(change.name)
    if change.binary and change.new:
        header = b"diff --git a/%s b/%s\n" % (name, name)
        if not change.old:
            file.unlink()
            header += b"new file mode 100644\n"
        git(tree, "apply", stdin=header + change.binary)
    elif hunks:
        lines = [b"--- a/%s\t" % name, b"+++ b/%s\t" % name, *(x for h in hunks for x in (h.header, *h.lines))]
        git(tree, "apply", *options, stdin=b"".join(line + b"\n" for line in lines))
    if not change.new:
        file.unlink(missing_ok=True)


def _normalized(hunk: diffs.Hunk) -> diffs.Hunk:
    """Every line of a source in the tree ends with a line feed alone, even the last one."""
    return replace(hunk, lines=tuple(line.removesuffix(b"\r") for line in hunk.lines if not line.startswith(b"\\")))


def _require_one_place(file: Path, hunks: list[diffs.Hunk]) -> None:
    """Git puts a hunk at the match nearest to its line number, but Rackspan's patches have moved the lines."""
    source = b"\n" + file.read_bytes().removesuffix(b"\n") + b"\n"
    for hunk in hunks:
        old = [line for line in hunk.lines if line[:1] in (b" ", b"-")]
        wanted = b"\n" + b"".join(line[1:] + b"\n" for line in old)
        if wanted != source and all(line.startswith(b"-") for line in old):
            problem = "has no context lines"
        elif source.find(wanted) != source.rfind(wanted):
            problem = "fits in several places and needs more context lines"
        else:
            continue
        observed = f"the hunk at line {hunk.start} of {file.name} {problem}, unless it is made against the work tree"
        raise KpatchError("a hunk has no certain place", observed, "Add context lines")
