"""Removes the output of an earlier build, but no file that the build did not write."""

import hashlib
import json
import re
import shutil
import sys
import tempfile
from pathlib import Path

from kpatch import paths
from kpatch.errors import KpatchError
from kpatch.files import replacing

_COMPILED = re.compile(r".*\.class|made-of|META-INF/(BenchmarkList|CompilerHints)|.*/jmh_generated/.*")
_BROKER_LOG = re.compile(r"logs/[^/]+\.(log|out)[-.\d]*")


def remove_classes(folder: Path) -> None:
    """Removes a compiler's output. Raises KpatchError if the folder has other files."""
    _remove(folder, all(map(_COMPILED.fullmatch, _names(folder))))


def remove_sources(folder: Path) -> None:
    """Removes a scratch copy of Kafka's sources. Raises KpatchError if the folder is something else."""
    _remove(folder, _has_base_tag(folder) or not _names(folder))


def replace_distribution(new: Path, target: Path) -> None:
    """Renames `new` to `target`. Files that a user added or edited there move to a folder `kept-*` beside it.

    Brokers can be started from that folder, so it may hold their settings and data.
    """
    listing = target.with_name(f".{target.name}.files")
    digests = {name: _sha256(new / name) for name in _names(new)}
    old = None
    if target.exists():
        # Removing takes seconds on a busy machine; whoever uses the folder must not find half of it meanwhile.
        old = target.replace(tempfile.mkdtemp(prefix="kept-", dir=target.parent))
    new.rename(target)
    if old:
        _remove_unchanged(old, json.loads(listing.read_bytes()) if listing.is_file() else {})
        if old.exists():
            print(f"kept in {old}: files that were added to {target.name} or edited", file=sys.stderr)
    with replacing(listing) as aside:
        aside.write_text(json.dumps(digests))


def _remove_unchanged(folder: Path, written: dict[str, str]) -> None:
    for name in _names(folder):
        if _BROKER_LOG.fullmatch(name) or (name in written and written[name] == _sha256(folder / name)):
            (folder / name).unlink()
    for found in sorted([folder, *folder.rglob("*")], reverse=True):
        if found.is_dir() and not found.is_symlink() and not any(found.iterdir()):
            found.rmdir()


def _has_base_tag(folder: Path) -> bool:
    """Git's automatic maintenance moves a tag from its own file into `packed-refs`."""
    packed = folder / ".git/packed-refs"
    return (folder / ".git/refs/tags/base").is_file() or (
        packed.is_file() and b"refs/tags/base" in packed.read_bytes().split()
    )


def _remove(folder: Path, is_own: bool) -> None:
    if not is_own and not folder.resolve().is_relative_to(paths.BUILD.resolve()):
        raise KpatchError(
            f"{folder} would be deleted", "it has files that the build did not write", "Choose another --out folder"
        )
    shutil.rmtree(folder, ignore_errors=True)


def _names(folder: Path) -> list[str]:
    return [file.relative_to(folder).as_posix() for file in folder.rglob("*") if file.is_file()]


def _sha256(file: Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()
