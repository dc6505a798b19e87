"""Starts the `rackspan` command. It checks the system first, because the rest of the harness needs Linux to load."""

import sys
from typing import NoReturn

from harness.common.errors import RackspanError, environment_error
from harness.common.installation import source_root
from harness.common.text_encoding import use_utf8


def main() -> NoReturn:
    """Runs the command and exits with its code."""
    use_utf8()
    try:
        _require_linux(sys.platform)
        source_root()
    except RackspanError as e:
        print(f"error: {e}", file=sys.stderr)
        sys.exit(e.code)
    from harness.cli import app

    app.main()


def _require_linux(platform: str) -> None:
    if platform != "linux":
        raise environment_error(
            "Rackspan runs only on Linux",
            observed=f"this system is {platform}",
            do="use a Linux machine, a virtual machine or a container; Debian 12 is tested",
        )
