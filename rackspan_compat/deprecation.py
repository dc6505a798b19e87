"""The warning for old names."""

import warnings


def warn(old: str, new: str) -> None:
    """Reports `old` at the caller of the function that calls this one."""
    if new.startswith("rackspan_compat.first_release"):
        new = "the steps that docs/reference/compatibility.md names"
    warnings.warn(f"{old} is deprecated; use {new}", DeprecationWarning, stacklevel=3)
