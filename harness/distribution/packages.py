"""What labs download, cached in build/lab: a Debian root folder and programs from conda-forge."""

import hashlib
import re
import shutil
import subprocess
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from harness.common.errors import environment_error
from harness.common.paths import locked_wait, project_root
from harness.common.progress import Progress

RELEASE = "bookworm"
DEBIAN_PACKAGES = (
    *("systemd", "systemd-sysv", "systemd-container", "dbus", "init-system-helpers"),  # machines with systemd
    *("adduser", "default-jre-headless"),  # the dependencies of our package
    *("containerd", "runc", "containernetworking-plugins", "iptables", "nftables", "catatonit"),  # Kubernetes nodes
    *("procps", "iproute2", "openssl", "tini"),
)
_APT = Path("/etc/apt")


def cache_folder() -> Path:
    """Holds the downloads. Checkouts can share it through a symbolic link."""
    return (project_root() / "build" / "lab").resolve()


def debian_root(progress: Progress) -> Path:
    """A Debian with DEBIAN_PACKAGES, which labs only read. Raises RackspanError (exit code 4)."""

    def command(folder: Path) -> list[str]:
        program = _program("mmdebstrap", "install it (Debian, Ubuntu: sudo apt-get install mmdebstrap)")
        # Its mounts end with it, so that removing an unfinished folder cannot reach the devices of this machine.
        own = ["unshare", "--mount", "--propagation=private", "--pid", "--fork", "--kill-child", "--mount-proc"]
        options = ["--mode=root", "--variant=apt", f"--include={','.join(DEBIAN_PACKAGES)}"]
        return [*own, program, *options, RELEASE, str(folder), mirror()]

    return _cached("debian", (RELEASE, *DEBIAN_PACKAGES), command, progress)


def conda_programs(name: str, packages: Sequence[str], progress: Progress) -> Path:
    """The folder of programs of these conda-forge packages. Raises RackspanError (exit code 4)."""

    def command(folder: Path) -> list[str]:
        program = _program("micromamba", "install it from https://mamba.readthedocs.io, and put it on PATH")
        channel = ["--override-channels", "--channel", "conda-forge"]
        return [program, "create", "--quiet", "--yes", "--prefix", str(folder), *channel, *packages]

    return _cached(name, packages, command, progress) / "bin"


def cached_programs(name: str, packages: Sequence[str]) -> Path | None:
    """The result of `conda_programs` if it needs no download."""
    folder = _folder(name, packages)
    return folder / "bin" if folder.with_suffix(".done").exists() else None


def mirror(apt: Path = _APT) -> str:
    """Where this machine's own apt has the release from. Raises RackspanError (exit code 4) if it has it not."""
    for uri, suites in _sources(apt):
        if RELEASE in suites:
            return uri
    raise environment_error(
        f"cannot make an empty machine of Debian {RELEASE}",
        observed=f"no source in {apt} has it",
        do=f"run it on Debian {RELEASE}",
    )


def _sources(apt: Path) -> Iterator[tuple[str, list[str]]]:
    """First address and suites of every source, in both formats of apt."""
    for file in sorted(apt.glob("**/*.sources")):
        for stanza in re.split(r"\n\s*\n", file.read_text(encoding="utf-8")):
            fields = dict(re.findall(r"^([A-Za-z-]+):\s*(.*?)\s*$", stanza, re.MULTILINE))
            if "deb" in fields.get("Types", "").split() and fields.get("Enabled", "yes") != "no":
                yield fields["URIs"].split()[0], fields.get("Suites", "").split()
    for file in sorted(apt.glob("**/*.list")):
        for line in file.read_text(encoding="utf-8").splitlines():
            if found := re.match(r"deb\s+(?:\[.*?\]\s+)?(\S+)\s+(\S+)", line):
                yield found[1], [found[2]]


def _folder(name: str, packages: Sequence[str]) -> Path:
    return cache_folder() / f"{name}-{hashlib.sha256(' '.join(packages).encode()).hexdigest()[:12]}"


def _cached(name: str, packages: Sequence[str], command: Callable[[Path], list[str]], progress: Progress) -> Path:
    folder = _folder(name, packages)
    done, log = folder.with_suffix(".done"), folder.with_suffix(".log")
    with locked_wait(folder.with_suffix(".lock")):
        if not done.exists():
            arguments = command(folder)
            with progress.step(f"packages for {name} installed in {folder} (once)"), log.open("wb") as out:
                shutil.rmtree(folder, ignore_errors=True)
                if subprocess.run(arguments, stdin=subprocess.DEVNULL, stdout=out, stderr=out).returncode:
                    raise environment_error(
                        f"cannot install the packages for {name}",
                        observed="\n".join(log.read_text(errors="replace").splitlines()[-20:]),
                        do=f"read {log}, and check that this machine reaches the registry",
                    )
            done.touch()
    return folder


def _program(name: str, do: str) -> str:
    found = shutil.which(name)
    if found is None:
        raise environment_error(f"the lab needs {name}", observed="it is not on PATH", do=do)
    return found
