"""System packages that verbs need beside Python: installed by a checkout as root on Debian and Ubuntu, else named.

A verb calls `install` after it has checked its options, so that a typing error installs nothing.
"""

import contextlib
import os
import shutil
import subprocess
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from harness.backends.network.namespaces import was_restarted
from harness.common.errors import RackspanError, environment_error
from harness.common.installation import is_installed
from harness.common.progress import Progress
from harness.distribution.jdk import PACKAGE, use_jdk

_SYSTEMD = Path("/run/systemd/system")
_POLICY = Path("/usr/sbin/policy-rc.d")  # asked by Debian's packages before they start a service
_LOG_LINES = 20
_WAIT_FOR_LOCK = "-oDPkg::Lock::Timeout=300"  # seconds; a new machine often installs its updates meanwhile
_DEBIAN = "Debian, Ubuntu: sudo apt-get install"


@dataclass(frozen=True)
class Need:
    """Packages, and how their presence is checked. `without` is what is skipped where they are missing; with "" the
    verb cannot run. Packages with a `service` are skipped where something could start it for this machine. `named`: an
    ordinary user reads of them together with what the verb cannot run without.
    """

    packages: tuple[str, ...]
    present: Callable[[], bool]
    without: str = ""
    service: bool = False
    named: bool = False


def _on_path(*programs: str) -> Callable[[], bool]:
    def found() -> bool:
        path = os.pathsep.join([os.environ.get("PATH", os.defpath), "/usr/sbin", "/sbin"])
        return all(shutil.which(program, path=path) for program in programs)

    return found


JAVA = Need((PACKAGE,), use_jdk)
GIT = Need(("git",), _on_path("git"))
BUILD = (JAVA, Need(("gradle",), _on_path("gradle")), GIT)
SHELLCHECK = Need(("shellcheck",), _on_path("shellcheck"), "the check of shell scripts")
DEBIAN = Need(("dpkg",), _on_path("dpkg-deb"))
NETWORKS = Need(("iptables",), _on_path("iptables"), "clusters on the netns backend", named=True)
PROCESSES = Need(("procps",), _on_path("ps"), "Kafka's own system tests")
KCAT = Need(("kcat",), _on_path("kcat"), "the kcat client")
BACKENDS = (
    Need(("openssh-server", "openssh-client"), _on_path("sshd"), "tests of the ssh backend", service=True),
    Need(("docker.io", "iproute2"), _on_path("dockerd"), "tests of the docker backend", service=True),
)
FILE_SYSTEMS = Need(("e2fsprogs", "xfsprogs"), _on_path("mkfs.ext4", "mkfs.xfs"), "tests on ext4 and XFS")
PROMETHEUS = Need(("prometheus",), _on_path("prometheus", "promtool"), "tests of alert rules", service=True)
DEBIAN_TESTS = replace(DEBIAN, without="tests of the Debian package")
DEBIAN_CHECKS = (
    Need(("debootstrap",), _on_path("debootstrap"), "the test that installs the Debian package"),
    Need(("lintian",), _on_path("lintian"), "the lintian check of the Debian package"),
)
LAB = Need(("mmdebstrap",), _on_path("mmdebstrap"))
BROWSER = Need(("chromium",), _on_path("chromium"), "the test that opens a report in a browser")


def install(needs: Sequence[Need], progress: Progress) -> None:
    """Installs what is missing. Raises RackspanError (exit code 4) if something is missing without which the verb
    cannot run, and this is not root on Debian, or apt-get fails.
    """
    missing = _missing(needs)
    required = [package for need in missing if not need.without for package in need.packages]
    if not _can_install():
        _name(missing, required, progress)
    elif required:
        _apt(required, progress)
    for need in missing:
        if need.without and _can_install() and not (need.service and _SYSTEMD.is_dir()):
            try:
                with _no_services() if need.service else contextlib.nullcontext():
                    _apt(need.packages, progress)
            except RackspanError as e:
                progress.note(f"skipped: {need.without}; {e.brief}")
    use_jdk()


def _name(missing: Sequence[Need], required: Sequence[str], progress: Progress) -> None:
    """Says to who cannot install packages what is skipped. Raises RackspanError if something is required."""
    if required:
        names = " ".join([*required, *(package for need in missing if need.named for package in need.packages)])
        raise environment_error(
            "required system packages are not installed",
            observed=f"missing: {names}",
            do=f"install them ({_DEBIAN} {names})" + ("" if is_installed() else ", or run this command as root"),
        )
    for need in missing:
        names = " ".join(need.packages)
        progress.note(f"skipped: {need.without}; missing: {names} ({_DEBIAN} {names})")


def _missing(needs: Sequence[Need]) -> list[Need]:
    return [need for need in needs if not need.present()]


def _can_install() -> bool:
    return not is_installed() and os.geteuid() == 0 and not was_restarted() and shutil.which("apt-get") is not None


def _apt(packages: Sequence[str], progress: Progress) -> None:
    """Installs packages; what apt-get prints is shown only when it fails."""
    names = " ".join(packages)
    with progress.step(f"system packages: {names}"):
        for arguments in (["update"], ["install", "-y", "--no-install-recommends", _WAIT_FOR_LOCK, *packages]):
            done = subprocess.run(
                ["apt-get", *arguments],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                errors="replace",
                env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"},
            )
            if done.returncode:
                raise environment_error(
                    f"could not install {names}",
                    observed="\n".join(done.stdout.splitlines()[-_LOG_LINES:]),
                    do="install them manually and try again",
                )


@contextlib.contextmanager
def _no_services() -> Iterator[None]:
    """Has packages start no service while they are installed, unless the machine has a policy of its own."""
    if _POLICY.exists():
        yield
        return
    _POLICY.write_text("#!/bin/sh\nexit 101\n", encoding="ascii")
    _POLICY.chmod(0o755)
    try:
        yield
    finally:
        _POLICY.unlink()
