"""Distributions of earlier releases, ours and Apache Kafka's, cached in build/releases."""

import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path

from ducktape.mark import ignore, parametrize

from harness.common.errors import RackspanError
from harness.common.paths import locked_wait, project_root
from harness.common.subprocesses import run
from harness.distribution.build import gradle_command
from harness.distribution.locate import Distribution, find
from harness.judge.kafka_tests.classes import artifacts
from system_tests.lib.networks import Test

UNVERSIONED = "first"  # the release without rackspan.version
# The commit of every release, oldest first.
COMMITS = {
    UNVERSIONED: "d2a541629b",
    "4.3.1-1": "261ad5f",
    "4.3.1-2": "20069cf",
    "4.3.1-3": "18fb57f6",
    "4.3.1-4": "51e7c603",
    "4.3.1-5": "01aacb4d",
}
# The only release whose nodes run beside those of this build.
PREVIOUS_VERSION, PREVIOUS = list(COMMITS.items())[-1]
_RESOLVED = Path("build", "artifacts.json")


def needs_release(commit: str) -> Callable[[Test], Test]:
    """Skips a test if the release is neither cached nor in the history, as in a shallow clone or a source archive.

    Ducktape reports no reason for an ignored test, so the reason becomes a parameter in the name of the test.
    """

    def mark(test: Test) -> Test:
        if has_release(commit):
            return test
        skipped: Test = ignore(parametrize(skipped=f"commit_{commit}_is_not_in_the_git_history")(test))
        return skipped

    return mark


def every_release(test: Test) -> Test:
    """Runs a test with each key of COMMITS as its parameter `version`, and skips the releases that are missing."""
    for version, commit in COMMITS.items():
        test = parametrize(version=version)(test)
        if not has_release(commit):
            test = ignore(version=version)(test)
    return test


def has_release(commit: str) -> bool:
    """True if the release is cached or can be built."""
    return _cache(commit).is_dir() or _is_in_history(commit)


def release(commit: str) -> Distribution:
    """Returns the distribution of a commit. The first call builds it, which takes minutes. Raises RackspanError."""
    cache = _cache(commit)
    with locked_wait(cache.with_suffix(".lock")):
        if not cache.is_dir():
            _build(commit, cache)
    return find(str(cache))


def older_stock() -> Distribution:
    """Returns the official broker jars of Kafka 3.9 with the scripts of the stock distribution. It has no tools."""
    jars = artifacts("oldbroker")
    (broker,) = (jar.file for jar in jars if jar.name == "kafka_2.13")
    cache = project_root() / "build" / "releases" / f"stock-{broker.stem}"
    with locked_wait(cache.with_name(f"{cache.name}.lock")), tempfile.TemporaryDirectory(dir=cache.parent) as folder:
        if not cache.is_dir():
            home = Path(folder, "home")
            for part in ("bin", "config"):
                shutil.copytree(find("stock").home / part, home / part)
            (home / "libs").mkdir()
            for jar in jars:
                shutil.copy(jar.file, home / "libs")
            home.rename(cache)
    return find(str(cache))


def _cache(commit: str) -> Path:
    return project_root() / "build" / "releases" / f"rackspan-{commit}"


def _is_in_history(commit: str) -> bool:
    command = ["git", "-C", str(project_root()), "cat-file", "-e", f"{commit}^{{commit}}"]
    return shutil.which("git") is not None and subprocess.run(command, capture_output=True).returncode == 0


def _build(commit: str, cache: Path) -> None:
    source = cache.with_suffix(".source")
    shutil.rmtree(source, ignore_errors=True)
    _step(commit, ["git", "clone", "--quiet", "--shared", "--no-checkout", str(project_root()), str(source)])
    _step(commit, ["git", "-C", str(source), "checkout", "--quiet", "--detach", commit])
    # Earlier releases knew only Gradle 4 and the lints of JDK 17. Neither change affects their classes.
    compiler = source / "kafka-patch" / "kpatch" / "compile.py"
    compiler.write_bytes(compiler.read_bytes().replace(b'"-Werror", ', b""))
    built = _compile_changes(commit, source) if _has_our_libraries(source) else _run_gradle(commit, source)
    find("rackspan", built).home.rename(cache)
    shutil.rmtree(source)


def _has_our_libraries(source: Path) -> bool:
    """True if this checkout has resolved all that the release locks, and ships no other libraries."""
    theirs, ours = (root / "gradle" / "artifacts.lock" for root in (source, project_root()))
    if not (theirs.is_file() and (project_root() / _RESOLVED).is_file()):
        return False
    then, now = _locked(theirs), _locked(ours)
    return then <= now and not {role for _, role in now - then} & {"runtime", "updates"}


def _locked(lock: Path) -> set[tuple[str, str]]:
    """Each artifact with each of its roles, because a later build may give an artifact further roles."""
    lines = (line.rpartition(" ") for line in lock.read_text(encoding="utf-8").splitlines() if not line.startswith("#"))
    return {(artifact, role) for artifact, _, roles in lines for role in roles.split(",")}


def _compile_changes(commit: str, source: Path) -> Path:
    """Compiles only the patched files, as `gradle devDist` does. The other classes are the official ones anyway."""
    (source / _RESOLVED).parent.mkdir()
    shutil.copyfile(project_root() / _RESOLVED, source / _RESOLVED)
    kpatch = ["env", "-u", "KPATCH_BASE", f"PYTHONPATH={source / 'kafka-patch'}", sys.executable, "-m", "kpatch"]
    _step(commit, [*kpatch, "apply"])
    _step(commit, [*kpatch, "build", "--work"])
    return source / "build" / "dev"


def _run_gradle(commit: str, source: Path) -> Path:
    metadata = project_root() / "gradle" / "pom-metadata.gradle"
    _step(commit, gradle_command(["--init-script", str(metadata), "--project-dir", str(source), "dist"]))
    return source / "build" / "dist"


def _step(commit: str, command: Sequence[str]) -> None:
    done = run(command, lambda line: None)
    if done.code:
        raise RackspanError(
            f"cannot build release {commit}",
            observed=f"`{' '.join(command)}` exited with {done.code}: " + "\n".join(done.reported[-20:]),
            do=f"correct the error, or unpack the distribution of that release as {_cache(commit)}",
        )
