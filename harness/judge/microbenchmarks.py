"""Runs the JMH benchmarks that a custom build's patches add, on the build and on its base."""

import json
import os
import re
import signal
import subprocess
import tempfile
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, closing
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from harness.common.errors import RackspanError
from harness.common.jvm_flags import coverage_agent
from harness.common.progress import Progress
from harness.distribution.artifacts import artifacts
from harness.judge.check import Build, Result
from harness.judge.kafka_tests.compiler import compile_sources
from harness.judge.kafka_tests.junit import jdk_tool
from harness.judge.kafka_tests.published import PublishedTests, Source
from harness.judge.kafka_tests.session import NO_TIME, OutOfTimeError, Session, open_session
from harness.judge.kafka_tests.variants import libraries
from kpatch import diffs, hunks
from kpatch.errors import KpatchError
from kpatch.git import git

NAME = "JMH"
_SOURCE = re.compile(r"(?:[^/]+/)?jmh-benchmarks/src/main/java/((?:\w+/)*\w+\.java)")
_PROCESSOR = "org.openjdk.jmh.generators.BenchmarkProcessor"
_SECONDS = 180
# Each round has new JVMs, because two JVMs can compile the same code very differently. Six give an interval.
_ROUNDS = 6
_TIMED = ("-f", "1", "-wi", "2", "-w", "500ms", "-i", "1", "-r", "500ms")
_UNTIMED = ("-f", "0", "-wi", "0", "-i", "1", "-r", "100ms")
_EXCEPTION = re.compile(r"^(?:\w+\.)+\w*(?:Exception|Error)\b.*", re.MULTILINE)

Row = dict[str, Any]


class _FailedError(Exception):
    """JMH has failed on a build, with this exception or this last line of its output."""

    def __init__(self, build: Build, reason: str) -> None:
        super().__init__(reason)
        self.build = build


@dataclass(frozen=True)
class _Side:
    """The benchmarks, as compiled against one build."""

    build: Build
    class_path: list[Path]
    session: Session

    def cases(self) -> dict[str, list[str]]:
        """Each benchmark method with the last value of each parameter, as `name=value`."""
        if not (self.class_path[0] / "META-INF" / "BenchmarkList").is_file():
            return {}
        listed = re.findall(r"^([\w.$]+)\n((?: +param .*\n)*)", self._jmh(["-lp"]), re.MULTILINE)
        last = re.compile(r'"(\w+)" = \{(?:.*, )?(.*)\}')
        return {name: [f"{key}={value}" for key, value in last.findall(lines)] for name, lines in listed}

    def nanoseconds(self, name: str, parameters: Sequence[str], plan: Sequence[str]) -> float:
        """The time of one operation in a new JVM."""
        file = self.session.work / "result.json"
        options = [f"^{re.escape(name)}$", *(word for value in parameters for word in ("-p", value)), *plan]
        self._jmh([*options, "-wf", "0", "-bm", "avgt", "-tu", "ns", "-foe", "true", "-rf", "json", "-rff", str(file)])
        return float(json.loads(file.read_bytes())[0]["primaryMetric"]["score"])

    def _jmh(self, options: Sequence[str]) -> str:
        work, seconds = self.session.work, self.session.remaining(_SECONDS)
        jvm = [jdk_tool("java"), f"-Djava.io.tmpdir={work}", *coverage_agent()]
        with subprocess.Popen(
            [*jvm, "-cp", os.pathsep.join(map(str, self.class_path)), "org.openjdk.jmh.Main", *options],
            cwd=work,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            errors="replace",
            start_new_session=True,
        ) as process:
            try:
                printed = process.communicate(timeout=seconds)[0]
            except subprocess.TimeoutExpired:
                raise OutOfTimeError from None
            finally:
                if process.returncode is None:
                    os.killpg(process.pid, signal.SIGKILL)
        self.session.record(f"{self.build.label}: {' '.join(options)}", printed)
        if process.returncode:
            found = _EXCEPTION.search(printed)
            raise _FailedError(self.build, (found[0] if found else printed.strip().rpartition("\n")[2])[:300])
        return printed


def has_microbenchmarks(build: Build) -> bool:
    """True if a patch names a source of Kafka's JMH module."""
    return any(map(_changes, build.distribution.custom_patches))


def run_microbenchmarks(
    build: Build, base: Build, folder: Path, progress: Progress, covered: Callable[[], AbstractContextManager[object]]
) -> tuple[Result, list[Row]]:
    """Returns the check, and the `nanoseconds` of each method in each round. Raises RackspanError.

    Each method that was timed runs once more inside `covered`.
    """
    rows: list[Row] = []
    with open_session(folder / "jmh.log", progress, _SECONDS) as session:
        found = session.result
        try:
            sources = _sources(build, session)
            ours, theirs = (_compiled(sources, side, session) for side in (build, base))
            cases, shared = ours.cases(), theirs.cases()
        except OutOfTimeError:
            return Result("unknown", "they were not compiled within the time limit"), []
        except _FailedError as e:
            raise RackspanError("JMH cannot list the benchmarks", observed=str(e), do=f"read {found.log}") from None
        for name in filter(shared.__contains__, cases):
            if row := _timed(name, cases[name], ours, theirs, covered):
                rows.append(row)
        found.passed = len(rows)
        session.finish()
    counts = {"timed": len(rows), "failed": len(found.failed), "left out": len(found.left_out)}
    summary = ", ".join(f"{count} {what}" for what, count in counts.items() if count) or "the patches add none"
    details = [*found.lines(), f"log: {found.log}"]
    return Result("failed" if found.failed else "passed" if rows else "skipped", summary, details), rows


def _timed(
    name: str, parameters: list[str], ours: _Side, theirs: _Side, covered: Callable[[], AbstractContextManager[object]]
) -> Row | None:
    """Enters a method that cannot be timed in the session's result."""
    session, short = ours.session, ".".join(name.split(".")[-2:])
    times: dict[str, list[float]] = {"base": [], "build": []}
    order = [("base", theirs), ("build", ours)]  # A method that fails on both is not blamed on the build.
    try:
        with session.progress.step(f"{short} timed with JMH"):
            for _ in range(_ROUNDS):
                for role, side in order:
                    times[role].append(side.nanoseconds(name, parameters, _TIMED))
                order.reverse()
            with covered():
                ours.nanoseconds(name, parameters, _UNTIMED)
    except OutOfTimeError:
        session.result.left_out[short] = NO_TIME
    except _FailedError as e:
        group = session.result.failed if e.build is ours.build else session.result.left_out
        group[short] = f"it fails on {e.build.label}: {e}"
    else:
        return {"name": short, "parameters": parameters, "nanoseconds": times}
    return None


def _changes(patch: Path) -> list[diffs.FileChange]:
    """The changes of JMH sources, with their paths below the source folder."""

    def inside(name: str | None) -> str | None:
        return found[1] if name and (found := _SOURCE.fullmatch(name)) else None

    try:
        parsed = diffs.parse(diffs.read(patch))
    except KpatchError:
        return []  # The tests in the patches report it.
    changes = (replace(each, old=inside(each.old), new=inside(each.new)) for each in parsed)
    return [change for change in changes if change.old or change.new]


def _sources(build: Build, session: Session) -> dict[Source, bytes]:
    tree = session.work / "tree"
    tree.mkdir()
    git(tree, "init", "-q")
    for patch in build.distribution.custom_patches:
        for change in _changes(patch):
            try:
                hunks.apply(tree, [change])
            except KpatchError:
                why = "Kafka does not publish the sources of its benchmarks, so the patch must add it as a new file"
                session.result.left_out[Path(change.name).name] = why
    return {Source("", str(file.relative_to(tree))): file.read_bytes() for file in tree.rglob("*.java")}


def _compiled(sources: dict[Source, bytes], build: Build, session: Session) -> _Side:
    classes = Path(tempfile.mkdtemp(dir=session.work))
    with closing(PublishedTests(classes)) as tests:
        path = [*libraries(build.distribution), *tests.class_path(""), *(each.file for each in artifacts("jmh"))]
    rejected = compile_sources(sources, path, classes, session, _PROCESSOR)
    for source, error in rejected.items():
        session.result.left_out.setdefault(source.name, f"it does not compile on {build.label}: {error}")
    if rejected:  # JMH has already listed their methods.
        return _compiled({source: text for source, text in sources.items() if source not in rejected}, build, session)
    return _Side(build, [classes, *path], session)
