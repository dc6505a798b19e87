"""Checks of what this machine has of what a cluster needs."""

import contextlib
import os
import re
import shutil
import socket
import subprocess
from dataclasses import dataclass
from importlib import metadata
from pathlib import Path

import psutil
lazy import docker.errors

from harness.backends.network.netns_support import attempt
from harness.common.errors import RackspanError
from harness.common.installation import fitted
from harness.common.paths import output_root, project_root, state_home
from harness.distribution import jdk
from harness.distribution.build import gradle_command
from harness.distribution.gradle_jvm import gradle_version
from harness.distribution.locate import KINDS, find

DEFAULT_CLUSTER_MB = 2300  # resident memory of 6 brokers and 3 controllers with default heaps, and some room
DEFAULT_CLUSTER = f"the default cluster ({DEFAULT_CLUSTER_MB} MB)"
DISK_MB = 2000
_BUILDING = "build, run and test"


@dataclass(frozen=True)
class Check:
    """The result of one check: `disables` is what cannot be used without it, `needed` makes `doctor` fail."""

    name: str
    ok: bool
    needed: bool
    observed: str
    disables: str


def examine() -> list[Check]:
    """Runs all checks; never raises."""
    own = [
        _java(),
        _compiler(),
        _gradle(),
        _git(),
        _spark(),
        _commands(),
        *_folders(),
        _loopback(),
        _cores(),
        _memory(),
        _disk(),
    ]
    return [*own, *(_distribution(kind) for kind in KINDS), _networks(), _docker()]


def _java() -> Check:
    home = os.environ.get("JAVA_HOME")
    java = f"{home}/bin/java" if home else shutil.which("java")
    text = ""
    if java:
        try:
            text = subprocess.run([java, "-version"], capture_output=True, text=True, timeout=30).stderr
        except OSError as e:
            text = f"{java}: {e.strerror}"
    version = re.search(r'version "(\d+)', text)
    ok = version is not None and int(version[1]) >= 17
    observed = text.splitlines()[0] if text else "no java in JAVA_HOME or on PATH"
    return Check("java 17 or later", ok, True, observed, "everything")


def _compiler() -> Check:
    home = jdk.find_jdk()
    observed = f"version {jdk.version(home)} in {home}" if home else _install(jdk.PACKAGE)
    return Check(f"JDK {jdk.VERSION}", home is not None, True, observed, "builds, clusters and reports")


def _gradle() -> Check:
    try:
        gradle_command([])
    except RackspanError as e:
        return Check("gradle", False, True, f"{e.brief}; {e.do}", _BUILDING)
    program = str(shutil.which("gradle"))
    version = ".".join(map(str, gradle_version(program) or ["unknown"]))
    return Check("gradle", True, True, f"version {version} at {program}", _BUILDING)


def _git() -> Check:
    program = shutil.which("git")
    return Check("git", program is not None, True, program or _install("git"), _BUILDING)


def _install(package: str) -> str:
    return f"not found; install it (Debian, Ubuntu: sudo apt-get install {package})"


def _spark() -> Check:
    try:
        observed = f"version {metadata.version('pyspark')}"
    except metadata.PackageNotFoundError:
        return Check("pyspark", False, True, "not found; install Rackspan with its dependencies", "reports")
    ignored = "; SPARK_HOME is not used" if os.environ.get("SPARK_HOME") else ""
    return Check("pyspark", True, True, observed + ignored, "reports")


def _folders() -> list[Check]:
    checks = []
    for use, folder in {"builds": project_root() / "build", "clusters": state_home(), "runs": output_root()}.items():
        nearest = _nearest(folder)
        ok = nearest.is_dir() and os.access(nearest, os.W_OK)
        observed = str(folder) if ok else f"{nearest} is not a writable folder"
        checks.append(Check(f"folder for {use}", ok, use != "runs", observed, use))
    return checks


def _nearest(folder: Path) -> Path:
    return next(path for path in (folder, *folder.parents) if os.access(path, os.F_OK))


def _commands() -> Check:
    missing = [name for name in ("bash", "setsid", "env") if shutil.which(name) is None]
    return Check(
        "bash, setsid", not missing, True, f"missing: {', '.join(missing)}" if missing else "found", "everything"
    )


def _loopback() -> Check:
    try:
        with socket.socket() as s:
            s.bind(("127.77.1.1", 0))
    except OSError as e:
        return Check("loopback addresses", False, True, f"127.77.1.1: {e.strerror}", "backend local")
    return Check("loopback addresses", True, True, "127.77.1.1 can be bound", "backend local")


def _cores() -> Check:
    cores = len(os.sched_getaffinity(0))
    return Check("2 cores", cores >= 2, False, str(cores), "reliable benchmarks, and cluster startup within 10 s")


def _memory() -> Check:
    free = psutil.virtual_memory().available >> 20
    return Check("memory", free >= DEFAULT_CLUSTER_MB, False, f"{free} MB available", DEFAULT_CLUSTER)


def _disk() -> Check:
    home = state_home()
    free = shutil.disk_usage(_nearest(home)).free >> 20
    return Check("disk", free >= DISK_MB, False, f"{free} MB free at {home}", "runs of more than a few minutes")


def _distribution(kind: str) -> Check:
    try:
        return Check(f"distribution {kind}", True, False, find(kind).version, f"{kind} clusters")
    except RackspanError as e:
        return Check(f"distribution {kind}", False, False, f"{e.brief}; {fitted(e.do)}", f"{kind} clusters")


def _networks() -> Check:
    trial = attempt()
    return Check(
        "network namespaces",
        not trial.skip_reason,
        False,
        trial.skip_reason or trial.observed,
        "backend netns",
    )


def _docker() -> Check:

    try:
        with contextlib.closing(docker.from_env(timeout=5)) as engine:
            version = engine.version()["Version"]
    except docker.errors.DockerException as e:
        return Check("docker engine", False, False, " ".join(str(e).split())[:120], "backend docker")
    return Check("docker engine", True, False, f"version {version}", "backend docker")
