"""Makes the command independent of the character set of the user's locale."""

import codecs
import io
import locale
import os
import sys
from contextlib import suppress


def use_utf8() -> None:
    """Replaces an ASCII locale with UTF-8, here and in child processes. In ASCII, a JVM cannot open other file names.

    The terminal keeps its encoding, and gets a question mark for a character that it lacks.
    """
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="replace")
    if codecs.lookup(locale.getencoding()).name == "ascii":
        with suppress(locale.Error):
            os.environ["LC_ALL"] = locale.setlocale(locale.LC_CTYPE, "C.UTF-8")
