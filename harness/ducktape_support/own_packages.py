"""Lets a user's tests have packages with the names of Rackspan's, such as `system_tests` or `harness`.

Both are merged into one package. Where both have a module of the same name, the user's is imported.
"""

import sys
from collections.abc import Sequence
from importlib.abc import MetaPathFinder
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_file_location
from pathlib import Path
from types import ModuleType

from harness.common.installation import PACKAGES
from harness.common.paths import project_root

_MARK_OF_RACKSPAN = "harness/run_folder/schema.json"


class _OwnPackages(MetaPathFinder):
    """Finds the user's modules below the names of Rackspan's packages."""

    def __init__(self) -> None:
        self.roots: list[Path] = []

    def source(self, name: str) -> Path | None:
        """The user's file for a module, if there is one."""
        files = (file for p in self._places(name) for file in (p / "__init__.py", p.with_name(f"{p.name}.py")))
        return next((file for file in files if file.is_file()), None)

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        ours = project_root().joinpath(*name.split("."))
        folders = [str(place) for place in (*self._places(name), ours) if place.is_dir()]
        if file := self.source(name):
            return spec_from_file_location(name, file, submodule_search_locations=folders or None)
        if ours.is_dir() or ours.with_suffix(".py").is_file() or not folders:
            return None
        without_init = ModuleSpec(name, None, is_package=True)
        without_init.submodule_search_locations = folders
        return without_init

    def _places(self, name: str) -> list[Path]:
        parts = name.split(".")
        return [root.joinpath(*parts) for root in self.roots] if parts[0] in PACKAGES else []


_FINDER = _OwnPackages()


def prefer_own_packages() -> None:
    """Takes the user's packages from the folders that `sys.path` has now. Modules in use keep their imports."""
    roots = [root for root in map(Path, dict.fromkeys(sys.path)) if not (root / _MARK_OF_RACKSPAN).is_file()]
    roots = [root for root in roots if any((root / p).is_dir() or (root / f"{p}.py").is_file() for p in PACKAGES)]
    if roots == _FINDER.roots:
        return
    _FINDER.roots = roots
    if _FINDER not in sys.meta_path:
        sys.meta_path.insert(0, _FINDER)
    for name, module in list(sys.modules.items()):
        if (file := _FINDER.source(name)) and str(file) != getattr(module, "__file__", None):
            del sys.modules[name]
            parent, _, child = name.rpartition(".")
            if getattr(sys.modules.get(parent), child, None) is module:
                delattr(sys.modules[parent], child)
