"""Building what the harness runs: distributions and the load client, through Gradle."""

import os
import shutil
import sys
from collections.abc import Sequence
from itertools import dropwhile, takewhile
from pathlib import Path

from harness.common.errors import RackspanError, environment_error
from harness.common.paths import locked_wait, project_root
from harness.common.progress import Progress
from harness.common.subprocesses import run
from harness.distribution import up_to_date
from harness.distribution.gradle_jvm import older_java
from harness.distribution.locate import KINDS, find

TASKS = ("dist", "stockDist", "loadClient")


def gradle_command(tasks: Sequence[str]) -> list[str]:
    """Gradle with some tasks. Raises RackspanError (exit code 4) without Gradle."""
    program = shutil.which("gradle")
    if program is None:
        raise environment_error(
            "cannot build",
            observed="gradle is not on PATH",
            do="install it (Debian, Ubuntu: sudo apt-get install gradle)",
        )
    java = older_java(program)
    start = ["env", f"JAVA_HOME={java}", program, f"-Pjdk={os.environ['JAVA_HOME']}"] if java else [program]
    return [*start, "--no-daemon", "-q", f"-Ppython={sys.executable}", *tasks]


def gradle(tasks: Sequence[str], label: str, progress: Progress, base: str = "") -> str:
    """Runs Gradle tasks and returns their standard output; Gradle itself skips what is up to date.

    With another `base` than the product's the build is apart: neither waits for the other. Raises RackspanError with
    the end of what Gradle said (exit code 1; 4 without Gradle).
    """
    folder = project_root() / "build" / "bases" / base if base else project_root() / "build"
    apart = ["--project-cache-dir", str(folder / "gradle"), f"-Pbase={base}"] if base else []
    command = gradle_command([*apart, *tasks])
    with locked_wait(folder / ".lock"), progress.step(label) as update:
        done = run(command, update)
        if done.code:
            raise RackspanError(
                f"gradle {' '.join(tasks)} failed",
                observed="\n".join(_cause(done.reported)),
                do="fix the reported error and try again",
            )
    for line in done.reported:
        if line.startswith(("kept in ", "note: ")):
            progress.note(line.removeprefix("note: "))
    return done.printed


def _cause(lines: Sequence[str]) -> Sequence[str]:
    """The error of the build tool without Gradle's own report of it, or else the end of the output."""
    error = dropwhile(lambda line: not line.startswith("kpatch: "), lines)
    return [line for line in takewhile(lambda line: not line.startswith("FAILURE: "), error) if line] or lines[-40:]


def build(progress: Progress) -> None:
    """Brings both distributions and the load client up to date."""
    root, label = project_root(), "build: patched distribution, stock distribution, load client"
    if up_to_date.is_up_to_date(root):
        progress.note(f"{label}: up to date")
        return
    before = up_to_date.inputs(root)
    gradle(TASKS, label, progress)
    up_to_date.note(root, before)


def build_custom(name: str, patches: Path, progress: Progress, on: str = "rackspan") -> Path:
    """Builds `rackspan` or `stock` with the patches of a folder under another name, and returns the archive."""
    _check_patches(name, patches, on)
    task = ["customDist", f"-Ppatches={patches.absolute()}", f"-PbuildName={name}", f"-Pon={on}"]
    return Path(gradle(task, f"build: {name}, {on} with the patches of {patches}", progress).strip())


def _check_patches(name: str, patches: Path, on: str) -> None:
    """Raises RackspanError for a folder that cannot be built, in less time than Gradle takes to start."""
    options = ["--check", f"--patches={patches.absolute()}", f"--name={name}", f"--on={on}"]
    environment = {"PYTHONPATH": str(project_root() / "kafka-patch"), "KPATCH_BASE": ""}
    done = run([sys.executable, "-P", "-m", "kpatch", "custom", *options], lambda _: None, environment)
    if done.code:
        observed = "\n".join(_cause(done.reported)).removeprefix("kpatch: ")
        raise RackspanError(f"cannot build {name}", observed=observed, do=f"correct {patches} and build again")


def package(progress: Progress, distribution: str = "rackspan") -> list[Path]:
    """Writes the bill of materials and the Debian package of a distribution; returns both files.

    `rackspan` and `stock` are brought up to date first.
    """
    root = project_root()
    if distribution in KINDS:
        build(progress)
    before = up_to_date.inputs(root)
    task = ["packages"] if distribution == "rackspan" else ["packagesOf", f"-Pdistribution={find(distribution).home}"]
    printed = gradle(task, "packages: bill of materials, Debian package", progress)
    if distribution in KINDS:
        up_to_date.note(root, before)  # the folder of the distribution has got more files
    return [Path(line) for line in printed.splitlines()]


def fetch_object_store(progress: Progress) -> None:
    """Lays out the jars with which Spark reads object stores."""
    gradle(["objectStore"], "object store jars for Spark", progress)


def archive_spark_classes(progress: Progress) -> None:
    """Makes the archive with which a small Spark session starts in half the time, if there is none.

    Making it takes as long as five starts; where that fails reports only start slower.
    """
    archive = [sys.executable, "-m", "spark_analysis.make_class_archive"]
    lock = project_root() / "build" / "cds" / "spark.lock"
    with locked_wait(lock), progress.step("Spark class archive (created once)") as update:
        done = run(archive, update)
    if done.code:
        progress.note(f"no Spark class archive, so sessions start more slowly: {' '.join(done.reported[-1:])}")
