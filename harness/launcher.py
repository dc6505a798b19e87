"""Starts the installed `rackspan` command, also where PYTHONPATH has a user's own package named `harness`.

The wheel has this file as the top-level module `rackspan_launcher`, beside the packages.
"""

import runpy
import sys
from pathlib import Path


def main() -> None:
    """Runs the harness that was installed with this module."""
    sys.path.insert(0, str(Path(__file__).parent))
    runpy.run_module("harness")
