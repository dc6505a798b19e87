"""Folders of the clusters of this state home, and the lock of each."""

import contextlib
import re
import shutil
from pathlib import Path

from harness.common.own_files import has_signature
from harness.common.paths import clusters_folder, locked
from harness.spec import cluster_state
from harness.spec.cluster_spec import NAME

_MARKER = ".rackspan-cluster"


def names() -> list[str]:
    """Names of all clusters of this state home."""
    return [name for name in remains() if (clusters_folder() / name / cluster_state.FILE).exists()]


def remains() -> list[str]:
    """Names of all clusters, and of folders whose state file is missing or unreadable."""
    folder = clusters_folder()
    return sorted(p.name for p in folder.iterdir() if is_own(p)) if folder.is_dir() else []


def create(folder: Path) -> None:
    """Creates the folder of a cluster, and marks it as Rackspan's."""
    folder.mkdir(parents=True)
    (folder / _MARKER).touch()


def is_own(folder: Path) -> bool:
    """True for a folder that Rackspan made for a cluster, or an empty one. Earlier releases wrote no marker."""
    if not folder.is_dir() or not re.fullmatch(NAME, folder.name):
        return False
    has_state = has_signature(folder / cluster_state.FILE, r'"block": ?\d+,\s*"cluster_id"')
    return has_state or (folder / _MARKER).exists() or not any(folder.iterdir())


def delete(folder: Path) -> None:
    """Deletes the folder of a cluster. The marker goes last, so that an interrupted deletion can be repeated."""
    (folder / _MARKER).touch()
    for entry in sorted(folder.iterdir(), key=lambda entry: entry.name == _MARKER):
        if entry.is_dir() and not entry.is_symlink():
            shutil.rmtree(entry)
        else:
            entry.unlink()
    folder.rmdir()


def alone(name: str) -> contextlib.AbstractContextManager[None]:
    """Keeps other commands off a cluster for the time of a `with` block. Raises RackspanError if one works on it."""
    return locked(_locks() / name, busy=f"cluster {name!r} is busy")


def running_alone(name: str) -> contextlib.AbstractContextManager[None]:
    """Keeps other runs off a name for the time of a `with` block. Raises RackspanError if a run has it."""
    return locked(_locks() / f"{name}.run", busy=f"cluster {name!r} is in use by a run in progress")


def _locks() -> Path:
    return clusters_folder().parent / "locks"
