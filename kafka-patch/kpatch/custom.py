"""A user's own broker: Rackspan with the patches of another folder, under a name and a digest of its own."""

from __future__ import annotations

import hashlib
import os
import re
import shutil
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from kpatch import paths
from kpatch.errors import KpatchError
from kpatch.git import git
from kpatch.upstream import Custom, Upstream

_NAME = re.compile(r"[a-z][a-z0-9-]{0,31}")
_RESERVED = ("rackspan", "stock")
# A line that names files in a patch, and a source folder of Apache Kafka's repository in it.
_FILE_LINE = re.compile(rb"^(?:diff --git a/|--- a/|\+\+\+ b/|(?:rename|copy) (?:from|to) ).*$", re.MULTILINE)
_KAFKA_FOLDER = re.compile(rb"( (?:[ab]/)?)((?:connect/)?[\w-]+)/src/main/(?:java|scala)/")
_BLOB = re.compile(rb"^index ([0-9a-f]{7,})\.\..*\n--- a/(\S+)", re.MULTILINE)
_CHANGED_FILE = re.compile(rb"^--- [^/\s]+/(\S+).*\n\+\+\+ .*\n((?:(?!--- .*\n\+\+\+ ).*\n)*)", re.MULTILINE)
_HUNK = re.compile(rb"^@@ -(\d+)(?:,(\d+))? .*\n((?:(?!@@ ).*\n)*)", re.MULTILINE)
_TESTS = "*/src/test/*"


def customized(up: Upstream, name: str, folder: Path, inputs: str) -> Upstream:
    """The base with a custom build. `inputs` is the digest of Rackspan's own sources. Raises KpatchError."""
    if not _NAME.fullmatch(name) or name in _RESERVED:
        raise KpatchError(
            f"{name!r} cannot name a build",
            f"a name has 1 to 32 lowercase letters, digits or dashes, starts with a letter and is not {_RESERVED}",
            "Choose a name such as acme",
        )
    patches = patch_files(folder)
    digest = hashlib.sha256(inputs.encode())
    templates = sorted(file for file in (paths.KAFKA_PATCH / "dist").rglob("*") if file.is_file())
    for file in [*templates, *patches]:
        digest.update(f"{file.name}\0".encode() + hashlib.sha256(file.read_bytes()).digest())
    return replace(up, custom=Custom(name, digest.hexdigest()[:8], patches))


def patch_files(folder: Path) -> tuple[Path, ...]:
    """The patches in the order of the folder's file `series`, or else by name. Raises KpatchError."""
    found = sorted(file for pattern in ("*.patch", "*.diff") for file in folder.glob(pattern))
    if not found:
        observed = "it has no *.patch or *.diff file" if folder.is_dir() else "it is not a folder"
        raise KpatchError(f"no patches in {folder}", observed, "Name a folder with the output of git format-patch")
    series = folder / "series"
    if not series.is_file():
        return tuple(found)
    lines = (line.partition("#")[0].strip() for line in series.read_text("utf-8-sig", "replace").splitlines())
    listed = [folder / line for line in lines if line]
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


def apply(tree: Path, up: Upstream, progress: Callable[[str], None]) -> None:
    """Applies the custom patches to a tree that has Rackspan's. Raises KpatchError."""
    for file in up.custom.patches if up.custom else ():
        text = _in_tree_layout(file.read_bytes())
        options = ["--whitespace=nowarn", f"--exclude={_TESTS}"]
        try:
            listing = git(tree, "apply", "--numstat", "-z", *options, stdin=text)
            changed = [entry.rpartition("\t")[2] for entry in listing.split("\0") if entry]
            if changed and not (unusable := _not_compiled(changed, up)):
                for part in re.split(rb"(?m)^(?=diff --git )", text):
                    _apply_part(tree, part, options)
        except KpatchError as e:
            raise KpatchError(
                f"{file.name} does not apply",
                e.observed,
                f"Make the patch with context lines, against {up.name} {up.version} with Rackspan's patches "
                "(`rackspan patch apply`)",
            ) from None
        if not changed or unusable:
            raise KpatchError(
                f"{file.name} cannot be built into a broker",
                f"it changes {', '.join(unusable) if changed else 'only tests'}",
                f"Change only Java and Scala sources of {', '.join(module.artifact for module in up.modules)}",
            )
        skipped = "; its tests are not built" if b"/src/test/" in b"".join(_FILE_LINE.findall(text)) else ""
        progress(f"{file.name}: {len(changed)} source file(s) changed{skipped}")


def _apply_part(tree: Path, part: bytes, options: list[str]) -> None:
    """Applies one `diff --git` section, or a plain diff. Raises KpatchError if the place of a hunk is a guess."""
    if not part.startswith(b"diff --git ") and not _HUNK.search(part):
        return  # The commit message.
    blob = _BLOB.search(part)
    if blob and git(tree, "hash-object", "--", os.fsdecode(blob[2]), ok=False).startswith(blob[1].decode()):
        options = [*options, "--unidiff-zero"]  # The patch was made against this very file, so its line numbers hold.
    else:
        for name, hunks in _CHANGED_FILE.findall(part):
            if b"/src/test/" not in name and (file := tree / os.fsdecode(name)).is_file():
                _require_one_place(file, hunks)
    git(tree, "apply", "--index", *options, stdin=part)


def _require_one_place(file: Path, hunks: bytes) -> None:
    """Git puts a hunk at the match nearest to its line number, but Rackspan's patches have moved the lines."""
    source = b"\n" + file.read_bytes()
    for start, count, body in _HUNK.findall(hunks):
        old = [line for line in body.split(b"\n") if line[:1] in (b" ", b"-", b"")][: int(count or 1)]
        wanted = b"\n" + b"".join(line[1:] + b"\n" for line in old)
        if wanted != source and all(line.startswith(b"-") for line in old):
            problem = "has no context lines"
        elif source.find(wanted) != source.rfind(wanted):
            problem = "fits in several places and needs more context lines"
        else:
            continue
        observed = f"the hunk at line {int(start)} of {file.name} {problem}, unless it is made against the work tree"
        raise KpatchError("a hunk has no certain place", observed, "Add context lines")


def _in_tree_layout(patch: bytes) -> bytes:
    """Rewrites the paths of Apache Kafka's repository, such as core/src/main/scala/, to those of the work tree."""

    def artifact(folder: re.Match[bytes]) -> bytes:
        before, name = folder.groups()
        if name.startswith(b"connect/"):
            return before + name.replace(b"/", b"-") + b"/"
        return before + (b"kafka_2.13" if name == b"core" else b"kafka-" + name) + b"/"

    return _FILE_LINE.sub(lambda line: _KAFKA_FOLDER.sub(artifact, line[0]), patch)


def _not_compiled(names: list[str], up: Upstream) -> list[str]:
    suffixes = {module.artifact: (".java", ".scala") if module.scalac else (".java",) for module in up.modules}
    return [name for name in names if not name.endswith(suffixes.get(name.partition("/")[0], ()))]
