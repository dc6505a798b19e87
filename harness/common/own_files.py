"""Recognizes the files that the harness wrote by their contents, so that it never replaces a user's file."""

import re
from collections.abc import Mapping
from pathlib import Path

from harness.common.errors import RackspanError, usage_error


def has_signature(file: Path, pattern: str) -> bool:
    """True for a file that contains the pattern."""
    return file.is_file() and bool(re.search(pattern, file.read_text(encoding="utf-8", errors="replace")))


def require_own(folder: Path, signatures: Mapping[str, str], option: str = "--out") -> None:
    """Raises RackspanError (exit code 2) if a named file exists and lacks its pattern.

    A pattern must also match the file as earlier releases wrote it.
    """
    for name, pattern in signatures.items():
        if (folder / name).exists() and not has_signature(folder / name, pattern):
            raise not_ours(folder / name, option)


def not_ours(path: Path, option: str) -> RackspanError:
    """The error for a user's file or folder that is in the way. `option` selects another place."""
    return usage_error(
        f"{path} would be overwritten or deleted",
        observed="Rackspan did not write it",
        do=f"move it away, or choose another place with {option}",
    )
