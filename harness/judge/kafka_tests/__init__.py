"""Upstream's own compiled tests, on the official jars and on the patched ones."""

import sys

from harness.common.installation import KPATCH_PARENT

sys.path.append(str(KPATCH_PARENT))  # These modules read patches and class files with the package `kpatch`.
