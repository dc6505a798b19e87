"""A jar in front of the distribution's, with a few lines changed that Kafka's tests cannot reach by a setting."""

import os
import subprocess
import tempfile
import zipfile
from collections.abc import Mapping
from pathlib import Path

from harness.common.errors import RackspanError, environment_error

_BUILD = "build with `./rackspan build`"


def front_jar(edits: Mapping[Path, Mapping[str, str]], libs: Path, jar: Path, purpose: str) -> Path:
    """Compiles each source against `libs` with its replacements, and returns the jar.

    Raises RackspanError if a source is missing (exit code 4), or cannot be changed and compiled.
    """
    with tempfile.TemporaryDirectory() as folder:
        for source, replacements in edits.items():
            changed = Path(folder, source.name)
            changed.write_text(_replaced(source, replacements, purpose), encoding="utf-8")
            command = ["javac", "-proc:none", "-nowarn", "-cp", f"{libs}/*", "-d", folder, str(changed)]
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            if done.returncode:
                raise _refused(source, purpose, done.stderr.strip())
        pack(Path(folder), jar, "*.class")
    return jar


def _replaced(source: Path, replacements: Mapping[str, str], purpose: str) -> str:
    try:
        text = source.read_text(encoding="utf-8")
    except OSError as e:
        raise environment_error(f"the patched source of {source.stem} is missing", observed=str(e), do=_BUILD) from None
    for old, new in replacements.items():
        if old not in text:
            raise _refused(source, purpose, f"it has no line `{old.strip()}`")
        text = text.replace(old, new)
    return text


def pack(classes: Path, jar: Path, pattern: str = "*") -> None:
    """Writes a folder's files to a jar. The entries have no dates, because outcomes are stored under its digest."""
    jar.parent.mkdir(parents=True, exist_ok=True)
    part = jar.with_name(f".{jar.name}.{os.getpid()}.part")
    with zipfile.ZipFile(part, "w") as target:
        for file in sorted(filter(Path.is_file, classes.rglob(pattern))):
            target.writestr(zipfile.ZipInfo(file.relative_to(classes).as_posix()), file.read_bytes())
    part.replace(jar)


def _refused(source: Path, purpose: str, observed: str) -> RackspanError:
    return RackspanError(
        f"{source} cannot be compiled for {purpose}", observed=observed, do=f"{_BUILD}, or leave out that option"
    )
