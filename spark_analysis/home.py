"""The version of the analysis and its folder for cached files, in a checkout or when installed from a wheel."""

import tomllib
from importlib import metadata
from pathlib import Path

import platformdirs

_PROJECT = Path(__file__).parents[1] / "pyproject.toml"
_HAS_PROJECT = _PROJECT.with_name("build.gradle").is_file()


def project_version() -> str:
    """The version of Rackspan."""
    if not _HAS_PROJECT:
        return metadata.version("rackspan").replace(".post", "-")
    return str(tomllib.loads(_PROJECT.read_text(encoding="utf-8"))["project"]["version"])


def build_folder() -> Path:
    """The project's `build` folder, or a folder in the user's cache if the analysis runs from site-packages."""
    if _HAS_PROJECT:
        return _PROJECT.with_name("build")
    return platformdirs.user_cache_path("rackspan") / "analysis"
