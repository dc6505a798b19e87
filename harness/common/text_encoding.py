"""Makes the command independent of the character set of the user's locale."""

from __future__ import annotations

import codecs
import io
import locale
import os
import sys
from contextlib import suppress

_WORDS = {"✓": "ok", "✗": "FAILED"}


def use_utf8() -> None:
    """Replaces an ASCII locale with UTF-8, here and in child processes. In ASCII, a JVM cannot open other file names.

    The terminal keeps its encoding, and gets a word or a question mark for a character that it lacks.
    """
    codecs.register_error("rackspan", _substitute)
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper) and codecs.lookup(stream.encoding).name != "utf-8":
            stream.reconfigure(errors="rackspan")
    if codecs.lookup(locale.getencoding()).name == "ascii":
        os.environ["PYTHONUTF8"] = "1"
        with suppress(locale.Error):
            os.environ["LC_ALL"] = locale.setlocale(locale.LC_CTYPE, "C.UTF-8")


def _substitute(error: UnicodeError) -> tuple[str, int]:
    assert isinstance(error, UnicodeEncodeError)
    return _WORDS.get(error.object[error.start], "?"), error.start + 1
