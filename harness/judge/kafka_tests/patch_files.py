"""Lists the files of a user's patch, and applies it to one file at a time."""

from __future__ import annotations

import codecs
import hashlib
import os
import re
import subprocess
from collections.abc import Callable
from pathlib import Path

# Leading folders to remove: one from git's a/ and b/, none with --no-prefix, and two if the repository is in a folder.
_STRIP_LEVELS = (1, 0, 2)


class PatchFile:
    """A patch in any encoding and with any prefixes that the build accepts.

    `paths` are the files that it names, with the prefix removed that leaves the most of them `is_known`. `error` says
    why git cannot read the patch, and is empty otherwise.
    """

    def __init__(self, file: Path, is_known: Callable[[str], bool]) -> None:
        self.name = file.name
        self.text = _normalized(file.read_bytes())
        listings = {level: self._listing(level) for level in _STRIP_LEVELS}
        self._level = max(listings, key=lambda level: sum(map(is_known, listings[level])))
        self.paths = listings[self._level]
        self.error = "" if self.paths else _first_error(self._git(Path("/"), self._level, "--numstat"))

    def apply(self, tree: Path, path: str) -> str:
        """Applies the changes of one file. Returns git's first error, or an empty string."""
        options = ["--include=" + re.sub(r"([][*?\\])", r"\\\1", path)]
        content = (tree / path).read_bytes() if (tree / path).is_file() else b""
        blob = hashlib.sha1(b"blob %d\0%s" % (len(content), content), usedforsecurity=False).hexdigest()
        if f"\nindex {blob[:7]}".encode() in self.text:
            options.append("--unidiff-zero")  # The patch was made against this very file, so it needs no context.
        done = self._git(tree, self._level, *options)
        error = _first_error(done).replace(
            f"patch failed: {path}:", "the published file differs from the hunk at line "
        )
        return error.replace(f"{path}: No such file or directory", "Kafka has no such file").replace(f"{path}: ", "")

    def _listing(self, level: int) -> set[str]:
        """Only the reversed patch lists the old name of a moved file."""
        listings = (self._git(Path("/"), level, "--numstat", "-z", *more).stdout for more in ([], ["-R"]))
        return {os.fsdecode(entry.split(b"\t", 2)[2]) for text in listings for entry in text.split(b"\0") if entry}

    def _git(self, folder: Path, level: int, *options: str) -> subprocess.CompletedProcess[bytes]:
        """Runs `git apply` without a repository and without the user's configuration."""
        environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        environment |= dict.fromkeys(("GIT_DIR", "GIT_CONFIG_GLOBAL", "GIT_CONFIG_SYSTEM"), os.devnull)
        command = ["git", "apply", "--whitespace=nowarn", f"-p{level}", *options]
        return subprocess.run(
            command, input=self.text, cwd=folder, env=environment | {"LC_ALL": "C"}, capture_output=True
        )


def _normalized(patch: bytes) -> bytes:
    """Undoes the changes of Windows tools."""
    if patch.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        patch = patch.decode("utf-16", "replace").encode()
    return patch.removeprefix(codecs.BOM_UTF8).replace(b"\r\n", b"\n").removesuffix(b"\n") + b"\n"


def _first_error(done: subprocess.CompletedProcess[bytes]) -> str:
    first = done.stderr.decode(errors="replace").partition("\n")[0].removeprefix("error: ")
    return (first or f"git exited with {done.returncode}") if done.returncode else ""
