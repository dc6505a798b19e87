"""`python -m kpatch`."""

import locale
import signal
import sys
from contextlib import suppress

from kpatch.cli import main

# Gradle ends a step with SIGTERM when its user or its client goes; what the step has started must end with it.
signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
with suppress(locale.Error):  # Patches and licences are UTF-8 in every locale.
    locale.setlocale(locale.LC_CTYPE, "C.UTF-8")
raise SystemExit(main())
