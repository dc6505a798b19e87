"""Where Rackspan reads and writes, in a checkout and when it is installed from a wheel.

Gradle builds next to the sources, and nothing may be written into site-packages. An installed Rackspan therefore
copies its files into the user's cache, in the layout of a checkout, and builds there.
"""

import hashlib
import re
import shutil
import tempfile
from functools import cache
from pathlib import Path

import platformdirs

from harness.common.errors import environment_error

PACKAGES = ("harness", "spark_analysis", "system_tests")
_ROOT = Path(__file__).resolve().parents[2]
# The files of the project that belong to no Python package. Only a wheel has this folder; see pyproject.toml.
_DATA = _ROOT / "harness" / "_project"
# The folder of the package `kpatch`, which a wheel has beside the patches that it builds.
KPATCH_PARENT = (_DATA if _DATA.is_dir() else _ROOT) / "kafka-patch"
# Tells the programs that run from the cached copy that it is not a checkout.
_MARKER = ".installed"


def is_installed() -> bool:
    """True if this program comes from a wheel, and not from a checkout."""
    return _DATA.is_dir() or (_ROOT / _MARKER).exists()


@cache
def source_root() -> Path:
    """The checkout, or the cached copy of the installed files, which is made on first use. Raises RackspanError."""
    if not _DATA.is_dir():
        return _ROOT
    files = _installed_files()
    target = platformdirs.user_cache_path("rackspan").resolve() / _digest(files)
    try:
        if not target.is_dir():
            _copy(files, target)
    except OSError as e:
        raise environment_error(
            f"cannot create the build cache {target}", observed=str(e), do="set XDG_CACHE_HOME to a writable folder"
        ) from e
    return target


def fitted(advice: str) -> str:
    """Adapts the command and the document paths in a piece of advice, if this is an installed copy."""
    if not is_installed():
        return advice
    advice = advice.replace("`./rackspan build`", "`rackspan build`")
    return re.sub(r"(?<= )docs/(operations|reference|results)/", lambda found: f"{source_root()}/{found[0]}", advice)


def _installed_files() -> dict[Path, Path]:
    """Maps the path in a checkout to the installed file."""
    found = (file for package in PACKAGES for file in (_ROOT / package).rglob("*"))
    return {
        file.relative_to(_DATA if file.is_relative_to(_DATA) else _ROOT): file
        for file in found
        if file.is_file() and file.parent.name != "__pycache__"
    }


def _digest(files: dict[Path, Path]) -> str:
    digest = hashlib.sha256()
    for name in sorted(files):
        digest.update(f"{name}\0".encode() + hashlib.sha256(files[name].read_bytes()).digest())
    return digest.hexdigest()[:12]


def _copy(files: dict[Path, Path], target: Path) -> None:
    """Creates the folder completely or not at all. Another process may be doing the same."""
    target.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=target.parent, prefix=".new-") as temporary:
        copy = Path(temporary) / "copy"
        for name, file in files.items():
            (copy / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(file, copy / name)
            (copy / name).chmod(0o755 if file.stat().st_mode & 0o100 else 0o644)
        (copy / _MARKER).touch()
        try:
            copy.rename(target)
        except OSError:
            if not target.is_dir():
                raise
