"""Compiles Java and Scala test sources, and tells which of them the compilers reject."""

import os
import re
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from harness.common.errors import environment_error
from harness.common.paths import project_root
from harness.judge.kafka_tests.classes import artifacts
from harness.judge.kafka_tests.junit import jdk_tool
from harness.judge.kafka_tests.published import Source
from harness.judge.kafka_tests.session import BRIEF, OutOfTimeError, Session
from kpatch import upstream
from kpatch.compile import SCALAC_LINTS, warnings

_ERROR = re.compile(r"^(.+?\.(?:java|scala)):(\d+): error: (.*)(?:\n.*\n.*\n +(symbol: .*))?", re.MULTILINE)


def compile_sources(
    sources: Mapping[Source, bytes], path: Sequence[Path], target: Path, session: Session, processor: str = ""
) -> dict[Source, str]:
    """Compiles as many sources as possible into `target`, and returns the first error of each of the others.

    `processor` names an annotation processor on the class path.
    Raises OutOfTimeError, or RackspanError (exit code 4) if a compiler fails without naming a source.
    """
    target.mkdir(exist_ok=True)
    rejected: dict[Source, str] = {}
    modules = {module.artifact: module for module in upstream.load().modules}
    with tempfile.TemporaryDirectory(dir=session.work) as temporary:
        folder = Path(temporary)
        files = {f"{source.module or 'other'}/{source.path}": source for source in sources}
        for name, source in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            module = modules.get(source.module)  # Its tests name the shaded packages as its sources do.
            (folder / name).write_bytes(module.relocated(sources[source]) if module else sources[source])
        while files and (errors := _compile(sorted(files), [target, *path], folder, session, processor)):
            # An error in another file comes from one of Rackspan's own test helpers, which javac finds itself.
            named = errors.keys() & files.keys() or set(files)
            rejected |= {files.pop(name): errors.get(name) or next(iter(errors.values())) for name in sorted(named)}
    return rejected


def _compile(files: list[str], path: list[Path], folder: Path, session: Session, processor: str) -> dict[str, str]:
    """Writes the classes to the first entry of the class path. Returns the first error of each file."""
    common = ["-encoding", "UTF-8", "-d", str(path[0]), "-cp", os.pathsep.join(map(str, path))]
    if any(file.endswith(".scala") for file in files):
        # scalac reads the Java sources for their signatures only.
        jars = os.pathsep.join(str(artifact.file) for artifact in artifacts("scalac"))
        scalac = [jdk_tool("java"), "-Xss8m", "-Xmx2g", "-XX:+UseSerialGC", *BRIEF, "-cp", jars, "scala.tools.nsc.Main"]
        if errors := _run("scalac", [*scalac, "-nobootcp", *SCALAC_LINTS, *common, *files], folder, session):
            return errors
    java = [file for file in files if file.endswith(".java")]
    javac = [jdk_tool("javac"), *(f"-J{option}" for option in ("-XX:+UseSerialGC", "-Duser.language=en", *BRIEF))]
    javac += ["-processor", processor] if processor else ["-proc:none"]
    # Like Kafka's build, keep the names of parameters: some tests read them from their own display name.
    javac += ["-g", "-parameters", "-sourcepath", str(project_root() / "kafka-patch/src/test/java")]
    return _run("javac", [*javac, "-nowarn", *common, *java], folder, session) if java else {}


def _run(compiler: str, command: list[str], folder: Path, session: Session) -> dict[str, str]:
    try:
        done = subprocess.run(
            command, cwd=folder, capture_output=True, text=True, errors="replace", timeout=session.remaining(3600)
        )
    except subprocess.TimeoutExpired:
        raise OutOfTimeError from None
    printed = done.stderr + done.stdout
    session.record(f"{compiler} {' '.join(command[command.index('-d') + 4 :])}", printed)
    for warning in warnings(printed) if compiler == "scalac" and not done.returncode else ():
        session.progress.note(f"Kafka's own build would fail on this warning: {warning}")
    errors: dict[str, str] = {}
    for file, line, message, symbol in _ERROR.findall(printed):
        errors.setdefault(file, " ".join(f"{Path(file).name}:{line}: {message} {symbol[7:]}".split()))
    if done.returncode and not errors:
        raise environment_error(
            f"{compiler} failed on the tests",
            observed=f"exit code {done.returncode}: {printed.strip()[-500:]}",
            do="check the JDK and the free memory with `rackspan doctor`",
        )
    return errors
