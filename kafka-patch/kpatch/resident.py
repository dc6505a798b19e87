"""javac and scalac in one long-lived JVM. A warm compiler is several times faster than a new process."""

import os
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from kpatch import paths

# Takes "javac" or "scalac" and the arguments; returns the exit code and the compiler's text.
Compile = Callable[[str, Sequence[str]], tuple[int, str]]

_SOURCE = paths.KAFKA_PATCH / "src/tools/java/io/rackspan/compile/ResidentCompilers.java"


@contextmanager
def compilers(java: str, scalac: Sequence[Path], flags: Sequence[str] = ("-XX:+UseParallelGC",)) -> Iterator[Compile]:
    """Starts the JVM with the jars of scalac, and ends it after the block."""
    path = os.pathsep.join(map(str, scalac))
    command = [java, "-Xss8m", "-Xmx3g", *flags, "-cp", path, str(_SOURCE)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as jvm:
        try:
            yield lambda compiler, arguments: _compile(jvm, [compiler, *arguments])
        finally:
            jvm.kill()


def _compile(jvm: subprocess.Popen[bytes], words: Sequence[str]) -> tuple[int, str]:
    assert jvm.stdin and jvm.stdout
    with suppress(BrokenPipeError):  # The JVM's last words follow.
        os.write(jvm.stdin.fileno(), "\0".join(words).encode() + b"\n")
    text = ""
    for line in jvm.stdout:
        if line.startswith(b"\0"):
            return int(line[1:]), text
        text += line.decode(errors="replace")
    return 1, f"{text}\nthe compilers' JVM ended with exit code {jvm.wait()}"
